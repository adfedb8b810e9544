import { deriveNodeKeys, fromHex, nobleBackend, toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { PersonSession, type SessionInit } from '../actor/session.ts';
import { DevnetError } from '../devnet-error.ts';
import type { DevnetPlan } from '../plan.ts';
import { poll } from '../poll.ts';
import { genesisFile } from '../prepare.ts';
import { seededNodeRoot, seededPassphrase, seededPersonRoot } from '../seeded-keys.ts';

/** The timeout is long enough for a node on a busy machine. */
const CATCH_UP_TIMEOUT_MS = 30_000;

/**
 * The people of a scenario with their keys, all in this process. Unlike the demo, a scenario makes no
 * security claims, so its people do not need separate processes.
 */
export class ScenarioCast {
  readonly #dataDir: string;
  readonly #plan: DevnetPlan;
  readonly #nodes: SessionInit['nodes'];
  readonly #sessions = new Map<string, PersonSession>();

  constructor(dataDir: string, plan: DevnetPlan) {
    this.#dataDir = dataDir;
    this.#plan = plan;
    this.#nodes = plan.nodes.map(({ name, apiUrl }) => {
      const { id } = deriveNodeKeys(nobleBackend, seededNodeRoot(plan.seed, name));
      return { name, id: toHex(id), url: apiUrl };
    });
  }

  /** Derives the keys of a person or device from the seed. */
  async begin(account: string, home: string): Promise<PersonSession> {
    const session = await PersonSession.begin({
      root: seededPersonRoot(this.#plan.seed, account),
      genesisFile: genesisFile(this.#dataDir),
      home,
      nodes: this.#nodes,
    });
    this.#sessions.set(account, session);
    return session;
  }

  passphrase(account: string): string {
    return seededPassphrase(this.#plan.seed, account);
  }

  client(account: string): PhrClient {
    return this.session(account).client();
  }

  id(account: string): Uint8Array {
    return this.session(account).keys.id;
  }

  nodeId(home: string): Uint8Array {
    const node = this.#nodes.find(({ name }) => name === home);
    if (node === undefined) throw new DevnetError('scenario-failed', [`no node ${home}`]);
    return fromHex(node.id);
  }

  /**
   * Waits until this person's node has a block, since a block committed at one node reaches the others a
   * moment later.
   *
   * @throws DevnetError `scenario-failed` on timeout
   */
  async waitForHeight(account: string, height: number, signal: AbortSignal): Promise<void> {
    const client = this.client(account);
    const there = await poll(
      async () => ((await client.head({ signal })).height >= height ? true : undefined),
      { timeoutMs: CATCH_UP_TIMEOUT_MS, signal },
    );
    if (there === undefined)
      throw new DevnetError('scenario-failed', [`the node of ${account} did not reach block ${height}`]);
  }

  /** The session itself, for access to the keys and the vault. @throws DevnetError `scenario-failed` */
  session(account: string): PersonSession {
    const session = this.#sessions.get(account);
    if (session === undefined) throw new DevnetError('scenario-failed', [`${account} is not signed in`]);
    return session;
  }
}
