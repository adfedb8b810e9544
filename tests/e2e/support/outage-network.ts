import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { connect, createClient, emptyProfile, type NodeStatus, type PhrClient, type Unlock } from '#client';
import { decodeGenesis, type PersonRole } from '#consensus/ledger';
import { toHex, type Backend } from '#crypto';
import { planDevnet, type DevnetPlan } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { devnetGenesis, genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import { ShapedLine } from '../../network/shaped-line.ts';
import { WAIT_MS } from '../../tier.ts';
import { LONG_RETRY, NODE_NAMES, type NodeName } from './four-nodes.ts';

/** A node listens this far above its address in the genesis, so that only the relays lead to it. */
const HIDDEN_PORT_OFFSET = 5;
export const WAIT = { timeout: 4 * WAIT_MS, interval: 500 };

/** Four nodes in processes of their own, which can be killed, hung, or cut off from one another. */
export class OutageNetwork {
  readonly scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-outages-'));
  readonly dataDir = join(this.scratch, 'data');
  readonly lines = Object.fromEntries(NODE_NAMES.map((name) => [name, new ShapedLine()])) as Record<
    NodeName,
    ShapedLine
  >;
  readonly #backend: Backend;
  #plan!: DevnetPlan;

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /** @param rules the founding version, which every node's release must know */
  async prepare(firstPort: number, rules: number): Promise<void> {
    this.#plan = planDevnet({ seed: 'outages', nodes: 4, basePort: await findFreeBasePort(4, firstPort) });
    await prepareDevnet(this.dataDir, this.#plan);
    writeFileSync(genesisFile(this.dataDir), await devnetGenesis(this.#plan, rules));
    const portOf = (name: NodeName) => this.#node(name).peerPort + HIDDEN_PORT_OFFSET;
    for (const from of NODE_NAMES) {
      const peers = [];
      for (const to of NODE_NAMES.filter((name) => name !== from)) {
        const { id, peerId } = this.#institution(to);
        peers.push({
          node: toHex(id),
          peerId,
          addresses: [await this.lines[from].relayTo(this.lines[to], portOf(to))],
        });
      }
      this.configure(from, { listen: [`/ip4/127.0.0.1/tcp/${portOf(from)}`], peers });
    }
  }

  async close(): Promise<void> {
    await stopNodes(this.dataDir);
    for (const line of Object.values(this.lines)) line.close();
    rmSync(this.scratch, { recursive: true, force: true });
  }

  get genesis(): Uint8Array {
    return new Uint8Array(readFileSync(genesisFile(this.dataDir)));
  }

  urlOf = (name: NodeName): string => this.#node(name).apiUrl;
  idOf = (name: NodeName): Uint8Array => this.#institution(name).id;
  configOf = (name: NodeName): string => nodeFiles(this.dataDir, name).config;
  start = (name: NodeName, entry?: string): void => void startDevnetNode(this.dataDir, name, entry);
  signal = (name: NodeName, signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT') =>
    signalNode(this.dataDir, name, signal);

  /** Takes effect at the node's next start. */
  configure(name: NodeName, { api, ...more }: Record<string, unknown>): void {
    const before = JSON.parse(readFileSync(this.configOf(name), 'utf8')) as { api: object };
    writeFileSync(
      this.configOf(name),
      JSON.stringify({ ...before, ...more, api: { ...before.api, ...(api as object) } }),
    );
  }

  async status(name: NodeName): Promise<NodeStatus> {
    return (await (await fetch(`${this.urlOf(name)}/api/v1/status/details`)).json()) as NodeStatus;
  }

  /** Waits until these nodes work, and see each other vote. */
  async untilWorking(names: readonly NodeName[] = NODE_NAMES): Promise<void> {
    const working = { condition: 'working', voting: names.length, networkKey: { settled: 1 } };
    for (const name of names)
      await vi.waitFor(async () => expect(await this.status(name)).toMatchObject(working), WAIT);
  }

  logOf(name: NodeName): Record<string, unknown>[] {
    const lines = readFileSync(nodeFiles(this.dataDir, name).log, 'utf8').split('\n');
    return lines
      .filter((line) => line.endsWith('}'))
      .map((line) => JSON.parse(line) as Record<string, unknown>);
  }

  /** A client with a person's keys, as from a keystore. */
  client(name: string, at: NodeName, more: { fetch?: typeof fetch } = {}): PhrClient {
    const backend = this.#backend;
    const keys = seededPersonKeys(backend, this.#plan.seed, name);
    const node = { baseUrl: this.urlOf(at), genesis: this.genesis, nodeId: toHex(this.idOf(at)) };
    return createClient({ ...node, backend, keys, members: 'trust-node', ...more });
  }

  /** Signs in on a new device with a credential alone. */
  async signIn(unlock: Unlock, at: NodeName, send: typeof fetch = fetch): Promise<PhrClient> {
    const node = { node: this.urlOf(at), genesis: this.genesis, members: 'trust-node' };
    const client = await connect({ ...node, backend: this.#backend, unlock, fetch: send });
    await client.signIn();
    return client;
  }

  administrators = (of: NodeName, at = of) =>
    [this.client(`${of}-admin-1`, at), this.client(`${of}-admin-2`, at)] as const;

  async hire(name: string, role: PersonRole, at: NodeName): Promise<PhrClient> {
    const client = this.client(name, at);
    const profile = { ...emptyProfile, given: name, family: 'Berg' };
    await client.people.register({ role, home: this.idOf(at), profile }, LONG_RETRY);
    for (const { people } of this.administrators(at))
      if ((await people.approve(client.keys.id, LONG_RETRY)).remaining === 0) break;
    return client;
  }

  #node(name: NodeName) {
    return this.#plan.nodes.find((node) => node.name === name)!;
  }

  #institution(name: NodeName) {
    return decodeGenesis(this.genesis).institutions.find((institution) => institution.name === name)!;
  }
}
