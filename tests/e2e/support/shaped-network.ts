import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createClient, emptyProfile, listAttachedFiles, type NodeStatus, type PhrClient } from '#client';
import { decodeGenesis, type Institution } from '#consensus/ledger';
import { toHex, type Backend } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { planDevnet, type DevnetPlan } from '../../../scripts/devnet/plan.ts';
import { poll } from '../../../scripts/devnet/poll.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { devnetGenesis, genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { waitReady } from '../../../scripts/devnet/processes/readiness.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import { ShapedLine } from '../../network/shaped-line.ts';
import { LAST_RELEASE, unpackReleasedPhr } from '../../support/released-programs.ts';

const FIRST_PORT = 28_300;
/** A node listens this far above its address in the genesis, so that only the relays lead to it. */
const HIDDEN_PORT_OFFSET = 5;
/** The newest rules that the installed releases know. */
const RELEASED_RULES = 6;
const SAVE_INTERVAL_MS = 5_000;
const WAIT_MS = 600_000;

/** Nodes in processes of their own, which reach each other only through shaped relays on loopback. */
export class ShapedNetwork {
  readonly lines: readonly ShapedLine[];
  readonly #scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-lines-'));
  readonly #dataDir = join(this.#scratch, 'data');
  readonly #plan: DevnetPlan;
  readonly #backend: Backend;

  private constructor(plan: DevnetPlan, backend: Backend) {
    this.#plan = plan;
    this.#backend = backend;
    this.lines = plan.nodes.map(() => new ShapedLine());
  }

  /** @param released the members that run the last release */
  static async start(members: number, released: readonly number[] = []): Promise<ShapedNetwork> {
    const basePort = await findFreeBasePort(members, FIRST_PORT);
    const plan = planDevnet({ seed: 'lines', nodes: members, basePort });
    const network = new ShapedNetwork(plan, await createNativeBackend());
    try {
      await network.#start(released);
      return network;
    } catch (error) {
      await network[Symbol.asyncDispose]();
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await stopNodes(this.#dataDir);
    for (const line of this.lines) line.close();
    rmSync(this.#scratch, { recursive: true, force: true });
  }

  async status(member: number): Promise<NodeStatus> {
    const response = await fetch(`${this.#plan.nodes[member]!.apiUrl}/api/v1/status/details`);
    return (await response.json()) as NodeStatus;
  }

  /** How often any node has logged this event. */
  logged(event: string): number {
    const logs = this.#plan.nodes.map(({ name }) => readFileSync(nodeFiles(this.#dataDir, name).log, 'utf8'));
    return logs.join('').split(`"${event}"`).length - 1;
  }

  /** The bytes that a member has sent to each member so far. */
  sentBy(member: number): number[] {
    return this.lines.map((other) => this.lines[member]!.sentTo(other));
  }

  async enrol(name: string, role: 'patient' | 'doctor', member: number): Promise<PhrClient> {
    const client = this.#client(name, member);
    const profile = { ...emptyProfile, given: name, family: 'Example' };
    await client.people.register({ role, home: client.nodeId, profile });
    for (const administrator of this.#plan.nodes[member]!.administrators)
      if ((await this.#client(administrator, member).people.approve(client.keys.id)).remaining === 0) break;
    return client;
  }

  /** Waits until a member has sent nothing but votes for a few seconds. */
  async untilQuiet(member: number): Promise<void> {
    const total = (): number => this.sentBy(member).reduce((sum, bytes) => sum + bytes);
    for (let before = Number.NEGATIVE_INFINITY; total() - before > 64_000; await delay(4_000))
      before = total();
  }

  /** Waits until the member counts enough copies of every record, including those that were saved last. */
  async untilCopied(member: number): Promise<void> {
    // A record is counted 15 seconds after its commit, and the count runs every 10.
    await delay(30_000);
    await this.#until('the copies', async () => (await this.status(member)).copies?.short === 0);
  }

  #institution(member: number): Institution {
    const { institutions } = decodeGenesis(readFileSync(genesisFile(this.#dataDir)));
    return institutions.find(({ name }) => name === this.#plan.nodes[member]!.name)!;
  }

  #client(name: string, member: number): PhrClient {
    const genesis = new Uint8Array(readFileSync(genesisFile(this.#dataDir)));
    return createClient({
      baseUrl: this.#plan.nodes[member]!.apiUrl,
      genesis,
      nodeId: toHex(this.#institution(member).id),
      backend: this.#backend,
      keys: seededPersonKeys(this.#backend, this.#plan.seed, name),
    });
  }

  async #start(released: readonly number[]): Promise<void> {
    const { nodes } = this.#plan;
    await prepareDevnet(this.#dataDir, this.#plan);
    const older =
      released.length > 0 ? unpackReleasedPhr(LAST_RELEASE, join(this.#scratch, 'release')) : undefined;
    if (older) writeFileSync(genesisFile(this.#dataDir), await devnetGenesis(this.#plan, RELEASED_RULES));
    for (const [from, { name, peerPort }] of nodes.entries()) {
      const peers = [];
      for (const to of nodes.keys()) {
        if (to === from) continue;
        const { id, peerId } = this.#institution(to);
        const relay = await this.lines[from]!.relayTo(
          this.lines[to]!,
          nodes[to]!.peerPort + HIDDEN_PORT_OFFSET,
        );
        peers.push({ node: toHex(id), peerId, addresses: [relay] });
      }
      const { config } = nodeFiles(this.#dataDir, name);
      const listen = [`/ip4/127.0.0.1/tcp/${peerPort + HIDDEN_PORT_OFFSET}`];
      writeFileSync(config, JSON.stringify({ ...JSON.parse(readFileSync(config, 'utf8')), listen, peers }));
      startDevnetNode(this.#dataDir, name, released.includes(from) ? older : undefined);
    }
    await waitReady(
      this.#dataDir,
      nodes.map(({ name }) => name),
    );
    await this.#until('the network key', async () => (await this.status(0)).networkKey?.settled === 1);
  }

  async #until(what: string, isDone: () => Promise<boolean>): Promise<void> {
    const look = async () => (await isDone()) || undefined;
    if (!(await poll(look, { timeoutMs: WAIT_MS }))) throw new Error(`never: ${what}`);
  }
}

/** Saves an allergy every few seconds until `work` ends, and returns how long each save took. A failed save throws. */
export async function saveMeanwhile(patient: PhrClient, work: Promise<unknown>): Promise<number[]> {
  const times: number[] = [];
  const ended = work.then(() => 'ended');
  while ((await Promise.race([ended, delay(SAVE_INTERVAL_MS)])) !== 'ended') {
    const startMs = performance.now();
    await patient
      .chart()
      .create({ resourceType: 'AllergyIntolerance', code: { text: `Pollen ${times.length}` } });
    times.push(performance.now() - startMs);
  }
  return times;
}

/** Shares the patient's documents with a colleague, and returns a function with which he reads a file. */
export async function shareDocuments(
  patient: PhrClient,
  colleague: PhrClient,
): Promise<() => Promise<Buffer>> {
  const share = {
    delegate: colleague.keys.id,
    categories: ['document'],
    expiresAtMs: Date.now() + 86_400_000,
  } as const;
  const { grant } = await patient.chart().share(share);
  // The colleague's node learns of the block a moment later.
  const { height } = await patient.status();
  await poll(async () => (await colleague.status()).height >= height || undefined, { timeoutMs: WAIT_MS });
  return async () => {
    const chart = colleague.chart({ grant });
    const [file] = listAttachedFiles(await chart.records.open((await chart.records.find({})).hits));
    const pieces: Buffer[] = [];
    for await (const piece of (await chart.openFile(file!)).pieces()) pieces.push(Buffer.from(piece));
    return Buffer.concat(pieces);
  };
}
