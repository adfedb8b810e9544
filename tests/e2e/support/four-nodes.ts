import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  deriveNodeKeys,
  derivePersonKeys,
  sha256,
  toHex,
  utf8,
  type Backend,
  type NodeKeys,
  type PersonKeys,
} from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { decodeGenesis, OBJECTION_WINDOW_MS, stateKeys, type Genesis } from '#consensus/ledger';
import { createDashboard } from '#dashboard';
import { conversionsSchema, createClient, type NodeStatus, type PhrClient, type Vault } from '#client/sdk';
import { dataLayout, loadConfig } from '#node/config';
import { readNodeKeyFile } from '#node/node-key.ts';
import { createLogger } from '../../../node/runtime/logger.ts';
import { systemClock } from '../../../node/runtime/clock.ts';
import { createNode } from '../../../node/node.ts';
import { nodeFiles, spawnNode } from '../../../scripts/devnet/processes/spawn.ts';
import { planDevnet, type DevnetPlan } from '../../../scripts/devnet/plan.ts';
import { poll } from '../../../scripts/devnet/poll.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { signalProcess, waitForExit } from '../../../scripts/devnet/processes/process-table.ts';
import { devnetGenesis, genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { seededNodeRoot, seededPersonRoot } from '../../../scripts/devnet/seeded-keys.ts';
import type { MailOptions } from '../../../dashboard/mail/smtp-client.ts';
import { WAIT_MS } from '../../tier.ts';

export const NODE_NAMES = ['north', 'east', 'south', 'west'] as const;
export type NodeName = (typeof NODE_NAMES)[number];

/** A long retry timeout, because nodes on a busy machine may briefly lose contact with each other. */
export const LONG_RETRY = { patienceMs: 180_000 };

interface Running {
  status(): NodeStatus;
  stop(): Promise<void>;
}

/**
 * Four complete nodes (libp2p, consensus, disk, HTTP) in this process, so that their clock can be advanced,
 * for example over a seven-day veto window. They share nothing but the clock.
 */
export class FourNodes {
  readonly backend: Backend;
  readonly plan: DevnetPlan;
  readonly dataDir: string;
  readonly genesisBytes: Uint8Array;
  readonly genesis: Genesis;
  /** Added to the system time, for both nodes and clients. */
  #offsetMs = 0;
  /** One mail server for all nodes. */
  #mail: MailOptions | undefined;
  readonly clock = {
    now: () => Date.now() + this.#offsetMs,
    setTimeout: (run: () => void, ms: number) => systemClock.setTimeout(run, ms),
  };
  readonly #running = new Map<string, Running>();

  private constructor(backend: Backend, plan: DevnetPlan, dataDir: string) {
    this.backend = backend;
    this.plan = plan;
    this.dataDir = dataDir;
    this.genesisBytes = new Uint8Array(readFileSync(genesisFile(dataDir)));
    this.genesis = decodeGenesis(this.genesisBytes);
  }

  /** A `size` of 5 adds the founder `n5`, so that a member can leave. `rules` is the founding version. */
  static async open(
    seed: string,
    basePort: number,
    mail?: MailOptions,
    { size = 4, rules }: { size?: number; rules?: number | undefined } = {},
  ): Promise<FourNodes> {
    const dataDir = join(mkdtempSync(join(tmpdir(), `phr-e2e-${seed}-`)), 'data');
    const plan = planDevnet({ seed, nodes: size, basePort: await findFreeBasePort(size, basePort) });
    await prepareDevnet(dataDir, plan);
    if (rules !== undefined) writeFileSync(genesisFile(dataDir), await devnetGenesis(plan, rules));
    const nodes = new FourNodes(await createNativeBackend(), plan, dataDir);
    nodes.#mail = mail;
    const names = plan.nodes.map(({ name }) => name as NodeName);
    await Promise.all(names.map((name) => nodes.start(name)));
    for (const name of names)
      await pollUntilDefined(() => nodes.status(name)?.reachable === size || undefined, 'together');
    for (const name of names)
      await pollUntilDefined(() => nodes.status(name)?.networkKey?.settled === 1 || undefined, 'network key');
    return nodes;
  }

  async start(name: NodeName): Promise<void> {
    const config = loadConfig(nodeFiles(this.dataDir, name).config);
    const { backend, clock } = this;
    const logger = createLogger({ level: 'silent', name }, process.stdout);
    const { root: nodeRoot, lineage } = readNodeKeyFile(config.nodeKeyFile);
    const node = await createNode({
      config,
      genesis: this.genesisBytes,
      nodeRoot,
      lineage,
      backend,
      clock,
      logger,
    });
    const { host, port, behindProxy } = config.api;
    const dashboard = createDashboard({
      services: node.services,
      backend,
      host,
      port,
      name,
      behindProxy,
      accountsFile: dataLayout(config.dataDir).accounts,
      gatewayAccount: config.gatewayAccount,
      ...(this.#mail && { mail: this.#mail }),
      clock,
      logger,
    });
    await node.start();
    await dashboard.start();
    this.#running.set(name, {
      status: () => node.services.status(),
      stop: async () => {
        await dashboard.stop();
        await node.stop();
      },
    });
  }

  async stop(name: NodeName): Promise<void> {
    await this.#running.get(name)?.stop();
    this.#running.delete(name);
  }

  /** Runs a node in a separate process, and kills it when `meanwhile` has finished. */
  async kill(name: NodeName, meanwhile: () => Promise<void>): Promise<void> {
    const node = this.plan.nodes.find((one) => one.name === name);
    if (node === undefined) throw new Error(`no ${name}`);
    await this.stop(name);
    const id = spawnNode(this.dataDir, node);
    try {
      await pollUntilDefined(async () => {
        const answer = await fetch(`${node.apiUrl}/api/v1/status`);
        return ((await answer.json()) as NodeStatus).condition === 'working' || undefined;
      }, `${name} works as a process`);
      await meanwhile();
    } finally {
      signalProcess(id, 'SIGKILL');
      await waitForExit(id, 10_000);
    }
  }

  /** Stops everything; `keep` leaves the data for debugging. */
  async close(keep: boolean): Promise<void> {
    await Promise.all(this.plan.nodes.map(({ name }) => this.stop(name as NodeName)));
    if (!keep) rmSync(join(this.dataDir, '..'), { recursive: true, force: true });
  }

  /** The status of a running node. */
  status(name: NodeName): NodeStatus | undefined {
    return this.#running.get(name)?.status();
  }

  pass(ms: number): void {
    this.#offsetMs += ms;
  }

  /** Asks to erase a patient's own records or account, and lets the wait pass. The erasure itself then takes one call. */
  async makeErasable(patient: PhrClient, what: readonly Uint8Array[] | 'person'): Promise<void> {
    await patient.erasure.request(patient.keys.id, what);
    await this.passWithBlock(OBJECTION_WINDOW_MS, patient);
  }

  /** Clients go by the time of the newest block. After a jump, a node refuses a report until it has heard the others again. */
  async passWithBlock(ms: number, patient: PhrClient): Promise<void> {
    this.pass(ms);
    const report = { patient: patient.keys.id, records: [], action: 'search' } as const;
    await pollUntilDefined(() => patient.submit('access.report', report), 'a block after the jump');
  }

  keysOf(name: NodeName): NodeKeys {
    return deriveNodeKeys(this.backend, seededNodeRoot(this.plan.seed, name));
  }

  /** A node's data directory. */
  directoryOf(name: NodeName): string {
    return nodeFiles(this.dataDir, name).directory;
  }

  person(name: string): PersonKeys {
    return derivePersonKeys(this.backend, sha256(utf8(`person ${this.plan.seed} ${name}`)));
  }

  client(
    keys: PersonKeys,
    at: NodeName,
    changed: { fetch?: typeof fetch; vault?: Vault; members?: string } = {},
  ): PhrClient {
    const plan = this.plan.nodes.find(({ name }) => name === at);
    const baseUrl = plan?.apiUrl ?? '';
    const nodeId = toHex(this.keysOf(at).id);
    const { genesisBytes: genesis, backend, clock } = this;
    return createClient({ baseUrl, genesis, nodeId, backend, keys, clock, ...changed });
  }

  /** Sends a raw request for releases to the nodes, bypassing the client's own checks. */
  async askReleases(
    keys: PersonKeys,
    at: NodeName,
    json: object,
  ): Promise<{ answers: string[]; refusals: { node: string; code: string }[] }> {
    let token = '';
    const spying: typeof fetch = (input, init) => {
      token = new Headers(init?.headers).get('authorization') ?? token;
      return fetch(input, init);
    };
    await this.client(keys, at, { fetch: spying }).read([stateKeys.person(keys.id)]);
    const url = this.plan.nodes.find(({ name }) => name === at)?.apiUrl ?? '';
    const response = await fetch(`${url}/api/v1/releases`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: token },
      body: JSON.stringify(json),
    });
    return conversionsSchema.parse(await response.json());
  }

  administrators(at: NodeName): [PhrClient, PhrClient] {
    const of = (which: number): PhrClient => {
      const root = seededPersonRoot(this.plan.seed, `${at}-admin-${which}`);
      return this.client(derivePersonKeys(this.backend, root), at);
    };
    return [of(1), of(2)];
  }

  /** Registers a person, and collects the required approvals from her institution's administrators. */
  async admit(name: string, role: 'patient' | 'doctor' | 'staff', home: NodeName): Promise<PhrClient> {
    const client = this.client(this.person(name), home);
    await client.people.register({ role, home: this.keysOf(home).id }, LONG_RETRY);
    for (const administrator of this.administrators(home)) {
      const { remaining } = await administrator.people.approve(client.keys.id, LONG_RETRY);
      if (remaining === 0) break;
    }
    return client;
  }
}

/** Polls until `look` returns a value. An exception counts as "not yet". */
export async function pollUntilDefined<T>(
  look: () => Promise<T | undefined> | T | undefined,
  what: string,
  timeoutMs = WAIT_MS,
): Promise<T> {
  const found = await poll(async () => await Promise.resolve(look()).catch(() => undefined), { timeoutMs });
  if (found === undefined) throw new Error(`never: ${what}`);
  return found;
}
