/**
 * Tests readiness and clock skew on four real nodes. The status shown to the operator must match whether a
 * save succeeds.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { toHex, utf8, type PersonKeys } from '#crypto';
import { createClient, type NodeStatus } from '#client/sdk';
import { fetchNodeStatus } from '../../cli/fetch-status.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../scripts/devnet/prepare.ts';
import { terminateProcesses, type ProcessId } from '../../scripts/devnet/processes/process-table.ts';
import { nodeFiles, spawnNode } from '../../scripts/devnet/processes/spawn.ts';
import { WAIT_MS } from '../tier.ts';
import { Disaster } from './support/disaster.ts';
import type { Faults } from './support/faulty-machine.ts';
import { NODE_NAMES, type NodeName } from './support/four-nodes.ts';
import { admitPatients, backend, plannedNodeId } from './support/transaction-sender.ts';

const YEAR_MS = 365 * 86_400_000;
const WAIT = { timeout: WAIT_MS, interval: 500 };
const THREE = ['north', 'east', 'south'] as const;

const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-health-'));
const dataDir = join(scratch, 'devnet');
const plan = planDevnet({ seed: 'health', nodes: 4, basePort: await findFreeBasePort(4, 27_700) });
const planOf = (name: NodeName) => plan.nodes[NODE_NAMES.indexOf(name)]!;
const processes = new Map<NodeName, ProcessId>();
const network = {
  plan,
  dataDir,
  start: (name: NodeName) => Promise.resolve(void processes.set(name, spawnNode(dataDir, planOf(name)))),
  stop: async (name: NodeName) => {
    const id = processes.get(name);
    if (id) await terminateProcesses([id], 10_000);
    processes.delete(name);
  },
};
const disaster = new Disaster(network);
const saved: string[] = [];
let genesis: Uint8Array;
let keys: PersonKeys;

function setFaults(names: readonly NodeName[], faults: Faults): void {
  for (const name of names)
    writeFileSync(join(nodeFiles(dataDir, name).directory, 'faults.json'), JSON.stringify(faults));
}

async function restart(names: readonly NodeName[], faults: Faults): Promise<void> {
  await Promise.all(names.map(network.stop));
  setFaults(names, faults);
  await Promise.all(names.map(network.start));
}

async function statusAt(name: NodeName): Promise<NodeStatus | undefined> {
  const answer = await fetchNodeStatus(planOf(name).apiUrl, 5_000);
  return answer.ok ? answer.status : undefined;
}

const readyz = (name: NodeName): Promise<number | undefined> =>
  fetch(`http://127.0.0.1:${planOf(name).apiPort + 1}/readyz`).then(
    ({ status }) => status,
    () => undefined,
  );

async function untilAllReady(): Promise<void> {
  for (const name of NODE_NAMES)
    await vi.waitFor(
      async () => expect([await readyz(name), (await statusAt(name))?.voting]).toEqual([200, 4]),
      WAIT,
    );
}

/** A command's exit code and output, on one line. */
async function run(name: NodeName, ...words: string[]): Promise<string> {
  const { code, out, err } = await disaster.operate(name, ...words);
  return `exit ${code} ${out}${err}`.replaceAll(/\s+/g, ' ');
}

function clientAt(name: NodeName) {
  const nodeId = toHex(plannedNodeId(plan, NODE_NAMES.indexOf(name)));
  return createClient({ baseUrl: planOf(name).apiUrl, genesis, nodeId, backend, keys });
}

async function save(name: NodeName, patienceMs = WAIT_MS): Promise<void> {
  const text = `note ${saved.length}`;
  const records = [{ resource: utf8(text), category: 'vital-signs', month: '2026-11', keywords: ['note'] }];
  await clientAt(name).records.upload({ patient: keys.id, records }, { patienceMs });
  saved.push(text);
}

beforeAll(async () => {
  vi.stubEnv(
    'PHR_DEVNET_NODE_OPTIONS',
    `--import ${new URL('support/faulty-machine.ts', import.meta.url).href}`,
  );
  await prepareDevnet(dataDir, plan);
  for (const name of NODE_NAMES) {
    const { config } = nodeFiles(dataDir, name);
    const monitor = { port: planOf(name).apiPort + 1 };
    writeFileSync(config, JSON.stringify({ ...JSON.parse(readFileSync(config, 'utf8')), monitor }));
    await network.start(name);
  }
  await untilAllReady();
  genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));
  keys = (await admitPatients(plan, genesis, 1))[0]!.keys;
  await save('west');
}, 2 * WAIT_MS);
afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all(NODE_NAMES.map(network.stop));
  rmSync(scratch, { recursive: true, force: true });
});

describe('readiness', { timeout: 2 * WAIT_MS }, () => {
  it('names the members whose disks are full, before any save has failed', async () => {
    setFaults(THREE, { isDiskFull: true });
    await expect.poll(() => readyz('west'), WAIT).toBe(503);
    for (const command of ['status', 'doctor'])
      expect(await run('west', command)).toMatch(
        /^exit 3 .*No records can be saved.*: (\w+ \(disk full\).? ){3}/,
      );
    await expect(save('west', 0)).rejects.toMatchObject({ api: { code: 'not-enough-holders' } });

    setFaults(['east'], {});
    await expect.poll(() => readyz('west'), WAIT).toBe(200);
    await save('west');
    expect(await run('west', 'status')).toMatch(/^exit 0 .*WARNING Refusing to store records/);
    setFaults(THREE, {});
    await untilAllReady();
  });

  it('a node becomes unready when its block store disappears, and is ready again after the recommended restart', async () => {
    rmSync(join(disaster.dataOf('west'), 'blocks'), { recursive: true });
    await expect.poll(() => readyz('west'), WAIT).toBe(503);
    for (const command of ['status', 'doctor'])
      expect(await run('west', command)).toMatch(/^exit 3 .*cannot write to "blocks".*restart the node/);
    await expect(save('west', 0)).rejects.toMatchObject({ api: { code: 'internal' } });
    await expect
      .poll(
        async () => (await statusAt('north'))?.validators.find(({ name }) => name === 'west')?.refusal,
        WAIT,
      )
      .toBe('write-failed');
    expect(await readyz('north')).toBe(200);

    await restart(['west'], {});
    await untilAllReady();
    await save('west');
  });
});

describe('wrong clocks', { timeout: 3 * WAIT_MS }, () => {
  const pausedAt = async (name: NodeName) =>
    (await statusAt(name))?.validators.flatMap((one) => (one.isClockPaused ? [one.name] : [])).toSorted();

  it('a clock that is 1.5 seconds slow causes a warning', async () => {
    setFaults(['south'], { clockAheadMs: -1_500 });
    await expect.poll(async () => (await statusAt('south'))?.othersAheadMs, WAIT).toBeGreaterThan(1_000);
    expect(await run('south', 'doctor')).toMatch(/warning clock This node's clock is 1\.\d+ s behind/);
    setFaults(['south'], {});
  });

  it('three nodes whose clocks jump a year ahead certify no block, even after a restart', async () => {
    setFaults(THREE, { clockAheadMs: YEAR_MS });
    await expect.poll(() => pausedAt('west'), WAIT).toEqual(THREE.toSorted());
    expect(await run('west', 'status')).toMatch(/^exit 3 .*The clock has jumped at(?!.*This node's clock)/);
    expect(await run('north', 'clock')).toMatch(/^exit 3 .*jumped 365 days ahead/);
    expect(await run('north', 'clock', '--confirm', new Date().toISOString())).toMatch(
      /^exit 2 .*Nothing was confirmed/,
    );

    await restart(['north'], { clockAheadMs: YEAR_MS });
    await expect.poll(() => pausedAt('north'), WAIT).toEqual(THREE.toSorted());
    setFaults(THREE, {});
    await untilAllReady();
    await save('north');
    expect((await statusAt('west'))?.timeMs).toBeLessThanOrEqual(Date.now());
  });

  it('an operator can confirm a clock jump', async () => {
    const clockAheadMs = 3_600_000;
    setFaults(['east'], { clockAheadMs });
    await expect.poll(() => pausedAt('east'), WAIT).toEqual(['east']);
    expect(
      await run('east', 'clock', '--confirm', new Date(Date.now() + clockAheadMs).toISOString()),
    ).toMatch(/^exit 0 The clock is confirmed/);
    await untilAllReady();
    await save('east');
    // Correcting the clock is another jump, but it needs no confirmation because the new time agrees with the
    // voting quorum.
    setFaults(['east'], {});
    await expect.poll(async () => Math.abs((await statusAt('east'))!.othersAheadMs!), WAIT).toBeLessThan(500);
    await untilAllReady();
  });

  it('a certified block with a future timestamp is reported immediately, and restoring a backup undoes it', async () => {
    const backup = ['--backup', join(scratch, 'continuous')];
    await run('west', 'backup', 'follow', '--once', ...backup);
    // Nodes that all start with the same wrong time cannot distinguish it from having been switched off for a
    // year.
    await restart(THREE, { clockAheadMs: YEAR_MS });
    await expect
      .poll(async () => (await statusAt('west'))?.timeMs, WAIT)
      .toBeGreaterThan(Date.now() + YEAR_MS / 2);
    expect(await run('west', 'status')).toMatch(/^exit 3 .*the newest block is dated in the future/);
    setFaults(THREE, {});
    for (const name of NODE_NAMES)
      await expect.poll(async () => (await statusAt(name))?.futureBlock?.lastGoodHeight, WAIT).toBeDefined();
    const { height, futureBlock } = (await statusAt('west'))!;
    expect(futureBlock?.lastGoodHeight).toBeLessThan(height);
    // Poll, because for five seconds the node treats head statements with an earlier timestamp as replays.
    await expect.poll(() => readyz('west'), WAIT).toBe(503);
    for (const command of ['status', 'doctor', 'recover'])
      expect(await run('west', command)).toMatch(/^exit 3 .*365 days in the future/);

    // The continuous backup already includes the blocks after the clock jump.
    expect(await run('west', 'backup', 'follow', '--once', ...backup)).toMatch(`height ${height}`);
    await Promise.all(NODE_NAMES.map(network.stop));
    const lastGood = String(futureBlock?.lastGoodHeight);
    for (const name of NODE_NAMES)
      expect(await run(name, 'backup', 'restore', '--yes', '--height', lastGood, ...backup)).toMatch(
        /^exit 0/,
      );
    await Promise.all(NODE_NAMES.map(network.start));
    for (const name of NODE_NAMES)
      await expect
        .poll(() => disaster.look(name), WAIT)
        .toMatchObject({ needsRestart: true, point: expect.stringMatching(`^${lastGood}-`) });
    expect(await run('west', 'status')).toContain('Run "phr recover"');
    await disaster.restart((await disaster.look('west')).point);
    await untilAllReady();
    await save('north');
    const { records } = clientAt('east');
    const { hits } = await records.search({
      patient: keys.id,
      categories: ['vital-signs'],
      keywords: 'note',
    });
    const opened = (await records.openAll(hits)).map(({ resource }) => new TextDecoder().decode(resource));
    expect(opened.toSorted()).toEqual(saved);
  });
});
