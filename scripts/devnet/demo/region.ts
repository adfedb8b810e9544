/** The people in the care teams step, as clients in the demo's own process, with an adjustable clock. */
import { readFileSync } from 'node:fs';
import { derivePersonKeys, fromHex, type Backend, type PersonKeys } from '#crypto';
import { createClient, type PhrClient } from '#client/sdk';
import { poll } from '../poll.ts';
import { genesisFile } from '../prepare.ts';
import { startDevnetNode, stopNodes } from '../processes/lifecycle.ts';
import { waitReady } from '../processes/readiness.ts';
import { seededPersonKeys } from '../seeded-keys.ts';
import type { DemoContext } from './context.ts';
import { assertThat } from './step.ts';

const CATCH_UP_TIMEOUT_MS = 60_000;

export class Region {
  readonly #demo: DemoContext;
  readonly #backend: Backend;
  #aheadMs = 0;

  constructor(demo: DemoContext, backend: Backend) {
    this.#demo = demo;
    this.#backend = backend;
  }

  newKeys(): PersonKeys {
    return derivePersonKeys(this.#backend, this.#backend.random(32));
  }

  /** Creates a client for a person on a new device, connected to the `home` node. */
  client(keys: PersonKeys, home: string): PhrClient {
    const { plan, dataDir } = this.#demo;
    return createClient({
      baseUrl: plan.nodes.find(({ name }) => name === home)?.apiUrl ?? '',
      nodeId: this.#demo.nodeId(home),
      genesis: new Uint8Array(readFileSync(genesisFile(dataDir))),
      backend: this.#backend,
      keys,
      clock: { now: () => Date.now() + this.#aheadMs },
    });
  }

  administrators(home: string): [PhrClient, PhrClient] {
    const one = (n: number): PhrClient =>
      this.client(seededPersonKeys(this.#backend, this.#demo.plan.seed, `${home}-admin-${n}`), home);
    return [one(1), one(2)];
  }

  /** Registers a clinician, and has both administrators approve the application. */
  async hire(role: 'doctor' | 'staff', home: string): Promise<PhrClient> {
    const { signal } = this.#demo;
    const person = this.client(this.newKeys(), home);
    await person.people.register({ role, home: fromHex(this.#demo.nodeId(home)) }, { signal });
    for (const administrator of this.administrators(home))
      await administrator.people.approve(person.keys.id, { signal });
    return person;
  }

  /** Waits until the node of `client` has caught up with the node of `other`. */
  async catchUp(client: PhrClient, other: PhrClient): Promise<void> {
    const { signal } = this.#demo;
    const { height } = await other.head({ signal });
    const head = await poll(
      async () => ((await client.head({ signal })).height >= height ? true : undefined),
      { timeoutMs: CATCH_UP_TIMEOUT_MS, signal },
    );
    assertThat(head !== undefined, `block ${height} at another node`, 'a timeout');
  }

  /** Restarts the nodes with their clocks set ahead, and does the same for the clients. */
  async travel(aheadMs: number): Promise<void> {
    const { dataDir, nodeNames } = this.#demo;
    await stopNodes(dataDir);
    this.#aheadMs = aheadMs;
    for (const name of nodeNames) startDevnetNode(dataDir, name, undefined, aheadMs);
    await waitReady(dataDir, nodeNames);
  }
}
