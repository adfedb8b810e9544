/**
 * Runs the network snapshots of earlier releases in tests/fixtures/released/, and the programs written
 * against those releases.
 */
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { zstdDecompressSync } from 'node:zlib';
import { expect } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import { connect } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { PORTS_PER_NODE } from '../../../scripts/devnet/plan.ts';
import { requireFreePorts } from '../../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { NODE_ENTRY } from '../../../scripts/devnet/entry-points.ts';
import { inspectNodes, waitReady } from '../../../scripts/devnet/processes/readiness.ts';
import { seededPassphrase, seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import { requireDevnetState } from '../../../scripts/devnet/state-file.ts';
import type { InstalledRelease } from '../../support/released-programs.ts';
import { until } from '../../until.ts';

const FIXTURES = join(import.meta.dirname, '../../fixtures/released');
const PORT_WAIT_MS = 300_000;
const START_WAIT_MS = 120_000;

export class ReleasedNetwork {
  readonly #fixture: string;
  readonly scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-released-'));
  readonly dataDir = join(this.scratch, 'data');
  #portLock: Server | undefined;

  /** Unpacks the network of a release into a temporary directory. */
  constructor(release: '0.1.0' | '0.2.0' | InstalledRelease) {
    this.#fixture = join(FIXTURES, release);
    mkdirSync(this.dataDir);
    const input = zstdDecompressSync(readFileSync(this.file('network.tar.zst')));
    execFileSync('tar', ['-x', '-f', '-', '--strip-components=1', '-C', this.dataDir], { input });
  }

  get plan() {
    return requireDevnetState(this.dataDir).plan;
  }

  file(name: string): string {
    return join(this.#fixture, name);
  }

  /** Writes the nodes' keys and configurations, with the permissions that `phr` asks for. */
  async prepare(): Promise<void> {
    await prepareDevnet(this.dataDir, this.plan);
  }

  /**
   * Starts all four nodes with the given `phr`, by default the current one. Unlike `devnet up`, this does not
   * build the dashboard.
   */
  async start(entry = NODE_ENTRY): Promise<void> {
    this.#portLock = await lockPorts(this.plan.basePort);
    await requireFreePorts(this.plan);
    await this.prepare();
    const names = this.plan.nodes.map(({ name }) => name);
    for (const name of names) startDevnetNode(this.dataDir, name, entry);
    await waitReady(this.dataDir, names, { timeoutMs: START_WAIT_MS });
  }

  async stop(): Promise<void> {
    await stopNodes(this.dataDir);
    this.#portLock?.close();
    rmSync(this.scratch, { recursive: true, force: true });
  }

  /** Has the administrators vote for a version of the rules, unless it is in force, and waits until every node applies it. */
  async adoptRules(version: number): Promise<void> {
    const inForce = async () =>
      (await inspectNodes(this.dataDir)).map((view) => view.answers && view.status.rules?.inForce);
    // On a busy machine, a node may miss a probe.
    let current: unknown[] = [];
    await until(async () => expect((current = await inForce())).not.toContain(false));
    if (current.every((one) => one === version)) return;
    // Vote at a single node, so that each voter sees the proposal.
    const names = this.plan.nodes.slice(0, 3).flatMap(({ administrators }) => administrators.slice(0, 2));
    const [proposer, ...voters] = await Promise.all(names.map((name) => this.signIn(name, 0, 'keys')));
    // Retry, because freshly started nodes commit their own blocks, and the chain may pass the proposed
    // height.
    let hash!: Uint8Array;
    await until(async () => {
      const fromHeight = (await proposer!.head()).height + 6;
      ({ hash } = await proposer!.consortium.proposeRules({ version, fromHeight }));
    });
    for (const voter of voters) await voter.consortium.vote(hash);
    // Send a transaction on each attempt to produce a block, since an idle network makes only one a minute.
    const doctor = await this.signIn('alice-berg', 0, 'keys');
    const { id: patient } = seededPersonKeys(doctor.backend, this.plan.seed, 'ove-lindqvist');
    await until(async () => {
      await doctor.createResource({ resourceType: 'Basic', code: { text: 'Vote' } }, { patient });
      expect(await inForce()).toEqual(this.plan.nodes.map(() => version));
    });
  }

  async signIn(name: string, nodeIndex: number, by: 'passphrase' | 'keys' = 'passphrase') {
    const { seed, nodes } = this.plan;
    const backend = await createNativeBackend();
    const unlock = { kind: 'passphrase', name, passphrase: seededPassphrase(seed, name) } as const;
    return await connect({
      node: nodes[nodeIndex]!.apiUrl,
      genesis: new Uint8Array(readFileSync(genesisFile(this.dataDir))),
      backend,
      ...(by === 'keys' ? { keys: seededPersonKeys(backend, seed, name) } : { unlock }),
    });
  }
}

/**
 * A stored network cannot move to other ports, because its genesis contains the nodes' addresses. Test files that start
 * the same network therefore take turns. The lock is the spare port that `findFreeBasePort` reserves until its process
 * ends, so no other test may search for ports between 12,000 and 20,500.
 */
async function lockPorts(basePort: number): Promise<Server> {
  const port = basePort + PORTS_PER_NODE - 1;
  const deadline = performance.now() + PORT_WAIT_MS;
  for (;;) {
    const server = createServer().unref().listen({ port, host: '127.0.0.1', exclusive: true });
    try {
      await once(server, 'listening');
      return server;
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await delay(250);
    }
  }
}

/** Runs Node and returns its standard output. A failure includes that output, where `phr` explains its exit code. */
export async function runNodeProgram(...args: string[]): Promise<string> {
  try {
    return (await promisify(execFile)(process.execPath, args)).stdout;
  } catch (cause) {
    const { message, stdout } = cause as Error & { stdout: string };
    throw new Error(`${message}${stdout}`, { cause });
  }
}

/** Returns the output of `phr status` for a node. Rejects unless the exit code is 0. */
export function releasedStatusOutput(phr: string, network: ReleasedNetwork, node: string): Promise<string> {
  return runNodeProgram(
    phr,
    'status',
    '--config',
    nodeFiles(network.dataDir, node).config,
    '--timeout',
    '60000',
  );
}

/** Runs the program of release 0.1.0, and compares its output with the output recorded at that release. */
export async function expectFirstProgramOutput(network: ReleasedNetwork): Promise<void> {
  type Output = Record<string, { accesses: number }>;
  const { seed, basePort } = network.plan;
  const stdout = await runNodeProgram(network.file('program.ts'), network.dataDir, seed, String(basePort));
  const actual = JSON.parse(stdout) as Output;
  const expected = JSON.parse(readFileSync(network.file('expected.json'), 'utf8')) as Output;
  for (const [name, { accesses, ...unchanged }] of Object.entries(expected)) {
    expect(actual[name], name).toMatchObject(unchanged);
    // Every access is audited, so this list may grow.
    expect(actual[name]!.accesses, name).toBeGreaterThanOrEqual(accesses);
  }
}

/** Runs the program of a later release, and expects exactly the output recorded at that release. */
export async function expectProgramOutput(network: ReleasedNetwork): Promise<void> {
  const stdout = await runNodeProgram(
    `--import=${import.meta.resolve('./package-from-sources.ts')}`,
    network.file('program.mjs'),
    network.dataDir,
    String(network.plan.basePort),
  );
  expect(stdout).toBe(readFileSync(network.file('expected.json'), 'utf8'));
}

/** Signs a patient in with her stored passphrase, adds a record, and finds it beside her earlier ones. */
export async function expectPatientCanWrite(network: ReleasedNetwork): Promise<void> {
  const client = await network.signIn('mei-tanaka', 2);
  const patient = client.keys.id;
  const count = async () =>
    (await client.records.search({ patient, categories: CATEGORIES, keywords: '*' })).hits.length;
  const before = await count();
  expect(before).toBeGreaterThan(5);
  const resource = { resourceType: 'Observation', status: 'final', code: { text: 'Weight' } };
  const record = {
    resource: new TextEncoder().encode(JSON.stringify(resource)),
    category: 'vital-signs',
    month: '2026-12',
    keywords: ['weight'],
  };
  await client.records.upload({ patient, records: [record] });
  expect(await count()).toBe(before + 1);
}
