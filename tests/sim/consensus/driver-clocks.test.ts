import { createNativeBackend } from '#crypto/native';
import { describe, expect, test } from 'vitest';
import { ClockGuard } from '../../../node/consensus/clock-guard.ts';
import { HEAD_FRESH_MS } from '../../../node/consensus/head-statements.ts';
import { encodePeerMessage } from '../../../node/consensus/messages.ts';
import { DriverCluster } from './driver-cluster.ts';

const backend = await createNativeBackend();
const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;

async function running(seed: number, prepare?: (cluster: DriverCluster) => void): Promise<DriverCluster> {
  const cluster = new DriverCluster(backend, 4, seed);
  prepare?.(cluster);
  await cluster.startAll();
  return cluster;
}

async function decides(cluster: DriverCluster, through: number, text: string): Promise<boolean> {
  cluster.submit(through, text);
  return cluster.until(() => cluster.nodes.every(({ ledger }) => !ledger.hasWork()), 30_000);
}

describe('wrong clocks', () => {
  test.each([HOUR_MS, -HOUR_MS])(
    'a node whose clock is off by %d ms causes no long delay, and reports the offset once',
    async (offMs) => {
      const cluster = await running(31);
      await cluster.run(3_000);
      cluster.clockAheadMs.set(2, offMs);
      for (let i = 0; i < 8; i++) expect(await decides(cluster, i % 2, `transaction ${i}`)).toBe(true);
      expect(cluster.faults()).toEqual([]);
      await cluster.run(3_000);
      expect(cluster.codes.filter((code) => code.startsWith('2 clock-differs'))).toHaveLength(1);
      expect(cluster.codes.filter((code) => /^[013] clock-/.test(code))).toEqual([]);
      cluster.clockAheadMs.delete(2);
      await cluster.run(10_000);
      expect(cluster.codes.filter((code) => code.startsWith('2 clock-agrees'))).toHaveLength(1);
    },
  );

  test('a node whose clock was far ahead is accepted again within seconds of its correction', async () => {
    const cluster = await running(32);
    cluster.clockAheadMs.set(2, HOUR_MS);
    await cluster.run(3_000);
    expect(cluster.node(1).driver?.freshness().statements).toBe(4);
    cluster.clockAheadMs.delete(2);
    await cluster.run(2 * HEAD_FRESH_MS);
    expect(cluster.node(1).driver?.freshness().statements).toBe(4);
  });

  test('a node whose clock is set back does not treat old head statements as fresh', async () => {
    const cluster = await running(33);
    cluster.clockAheadMs.set(0, HOUR_MS);
    await cluster.run(3_500);
    cluster.cut = (_, to) => to === 0;
    cluster.clockAheadMs.delete(0);
    await cluster.run(2 * HEAD_FRESH_MS);
    expect(cluster.node(0).driver?.freshness().statements).toBe(1);
  });

  test('a node whose own clock is set back catches up and serves others as before', async () => {
    const cluster = await running(34);
    cluster.kill(3);
    for (let i = 0; i < 3; i++) {
      cluster.submit(1, `transaction ${i}`);
      await cluster.until(() => !cluster.node(1).ledger.hasWork());
    }
    cluster.clockAheadMs.set(0, HOUR_MS);
    cluster.node(0).deliver?.(cluster.keys(3).id, encodePeerMessage({ kind: 'sync', from: 1 }));
    await cluster.run(5_000);
    cluster.clockAheadMs.delete(0);
    cluster.cut = (from, to) => to === 3 && from !== 0;
    await cluster.start(3);
    expect(await cluster.until(() => cluster.node(3).ledger.blocks.length >= 3, 30_000)).toBe(true);
    cluster.cut = () => false;
    expect(await decides(cluster, 0, 'last')).toBe(true);
    expect(cluster.faults()).toEqual([]);
  });
});

describe('the measured clock offset', () => {
  const offsets = (cluster: DriverCluster) =>
    cluster.nodes.map(({ driver }) => driver && Math.round(driver.status().othersAheadMs / 100) * 100 + 0);

  test('a clock offset is attributed only to the node with the slow clock, even while another member is down', async () => {
    const cluster = await running(35, (it) => it.clockAheadMs.set(2, -1_500));
    cluster.kill(3);
    await cluster.run(8_000);
    expect(offsets(cluster)).toEqual([0, 0, 1_500, undefined]);
    expect(cluster.codes.filter((code) => code.includes('clock-differs'))).toEqual([
      '2 clock-differs undefined',
    ]);
  });

  test('first statements that arrive late, as on new connections, blame no clock', async () => {
    const cluster = await running(35, (it) => {
      for (const index of [1, 2, 3]) it.clockAheadMs.set(index, -700);
    });
    await cluster.run(2_200);
    cluster.clockAheadMs.clear();
    await cluster.run(8_000);
    expect(cluster.codes.filter((code) => code.includes('clock-differs'))).toEqual([]);
  });

  test('statements that arrive together after an outage blame no clock', async () => {
    const cluster = await running(35);
    await cluster.run(6_000);
    const releaseMs = cluster.now + 8_700;
    cluster.heldBackMs = () => Math.max(700, releaseMs - cluster.now);
    await cluster.run(9_500);
    cluster.heldBackMs = () => 0;
    await cluster.run(5_000);
    expect(cluster.codes.filter((code) => code.includes('clock-differs'))).toEqual([]);
  });

  test.each([15_000, 45_000])('both members of a pilot report a difference of %d ms', async (aheadMs) => {
    const cluster = new DriverCluster(backend, 2, 37);
    cluster.clockAheadMs.set(1, aheadMs);
    await cluster.startAll();
    await cluster.run(8_000);
    expect(offsets(cluster)).toEqual([aheadMs, -aheadMs]);
    expect(cluster.codes.filter((code) => code.includes('clock-differs'))).toHaveLength(2);
  });

  test('a few delayed messages do not inflate the measured clock offset', async () => {
    const cluster = await running(36);
    await cluster.run(6_000);
    cluster.heldBackMs = () => 900;
    await cluster.run(3_000);
    expect(offsets(cluster)).toEqual([0, 0, 0, 0]);
  });
});

describe('clocks that jump', () => {
  const ALL = [0, 1, 2, 3];
  const THREE = [0, 1, 2];

  async function settled(seed: number, prepare?: (cluster: DriverCluster) => void): Promise<DriverCluster> {
    const cluster = await running(seed, prepare);
    await cluster.run(4_000);
    return cluster;
  }
  function set(cluster: DriverCluster, nodes: readonly number[], aheadMs: number): void {
    for (const index of nodes) cluster.clockAheadMs.set(index, aheadMs);
  }
  /** Gives every running node a transaction, and returns whether a block follows. */
  async function makesBlock(cluster: DriverCluster, withinMs = 30_000): Promise<boolean> {
    const height = Math.max(...cluster.heights());
    for (const index of ALL) cluster.submit(index, `at ${cluster.now}`);
    return await cluster.until(() => Math.max(...cluster.heights()) > height, withinMs);
  }
  const paused = (cluster: DriverCluster): number[] => ALL.filter((index) => cluster.node(index).jump);
  const newestTime = (cluster: DriverCluster): number =>
    Math.max(...cluster.nodes.map(({ ledger }) => ledger.head().time));
  async function expectRecovery(cluster: DriverCluster): Promise<void> {
    set(cluster, ALL, 0);
    expect(await makesBlock(cluster, 120_000)).toBe(true);
    expect(newestTime(cluster)).toBeLessThanOrEqual(cluster.now);
    expect([...paused(cluster), ...cluster.faults()]).toEqual([]);
  }

  test('when the clocks of three of four nodes jump together, no block is certified until the clocks are corrected', async () => {
    const cluster = await settled(41);
    set(cluster, THREE, YEAR_MS);
    expect(await makesBlock(cluster)).toBe(false);
    expect(paused(cluster)).toEqual(THREE);
    expect(cluster.node(3).driver?.status().lastSeen).toMatchObject(
      THREE.map(() => ({ isPaused: true, isSilent: false })),
    );
    await expectRecovery(cluster);
  });

  test('control: without the clock guard, the same jump gets a future-dated block certified', async () => {
    const cluster = await settled(41, (it) => ALL.forEach((index) => it.unguarded.add(index)));
    set(cluster, THREE, YEAR_MS);
    expect(await makesBlock(cluster)).toBe(true);
    expect(newestTime(cluster)).toBeGreaterThan(cluster.now + HOUR_MS);
  });

  test.each<[string, number[], (cluster: DriverCluster) => void]>([
    ['all four', ALL, () => undefined],
    ['three nodes of a development network', THREE, (it) => (it.isDevnet = true)],
    ['three nodes, one of them on an earlier release', THREE, (it) => it.unguarded.add(1)],
    ['three nodes, two of them on an earlier release', THREE, (it) => it.unguarded.add(0).add(1)],
  ])('a simultaneous clock jump on %s is not treated as agreement on the time', async (_, nodes, prepare) => {
    const cluster = await settled(42, prepare);
    set(cluster, nodes, YEAR_MS);
    expect(await makesBlock(cluster)).toBe(false);
    await expectRecovery(cluster);
  });

  test('three nodes whose clocks jump one after another under load certify no future-dated block', async () => {
    const cluster = await settled(43);
    for (const index of THREE) {
      await makesBlock(cluster, 15);
      set(cluster, [index], YEAR_MS);
      await cluster.run(2_500);
    }
    await expectRecovery(cluster);
  });

  test('a quick series of small clock steps counts as one jump', async () => {
    const cluster = await settled(44);
    for (let step = 1; step <= 4; step++) {
      set(cluster, THREE, step * 20_000);
      await cluster.run(2_000);
    }
    expect(paused(cluster)).toEqual(THREE);
  });

  test('a clock jump is measured in whole milliseconds, as the status report and the stored file require', () => {
    const time = { nowMs: 0, monotonicMs: 0 };
    const guard = new ClockGuard({
      clock: { now: () => time.nowMs, monotonicMs: () => time.monotonicMs },
      store: { load: () => undefined, save: () => undefined, takeConfirmedMs: () => undefined },
      logger: { debug() {}, info() {}, warn() {}, error() {} },
      isDevnet: false,
    });
    guard.compare([], 1);
    Object.assign(time, { nowMs: 8, monotonicMs: 7 });
    expect(guard.isPaused()).toBe(false);
    time.nowMs = HOUR_MS + 7;
    expect([guard.isPaused(), guard.jump]).toEqual([true, { atMs: 7, byMs: HOUR_MS }]);
  });

  test('nodes that paused after a clock jump stay paused when they are restarted', async () => {
    const cluster = await settled(45);
    set(cluster, THREE, YEAR_MS);
    await cluster.run(2_000);
    for (const index of THREE) cluster.kill(index);
    await cluster.run(120_000);
    for (const index of THREE) await cluster.start(index);
    expect(await makesBlock(cluster)).toBe(false);
    await expectRecovery(cluster);
  });

  test('a restart does not end the pause of a clock that jumped back and then ahead', async () => {
    const cluster = await settled(45);
    for (const offsetMs of [-HOUR_MS, YEAR_MS]) {
      set(cluster, THREE, offsetMs);
      await cluster.run(2_000);
    }
    for (const index of THREE) cluster.kill(index);
    for (const index of THREE) await cluster.start(index);
    await cluster.run(2_000);
    expect(paused(cluster)).toEqual(THREE);
  });

  test('blocks resume when operators confirm a real clock jump, and the other nodes follow', async () => {
    const cluster = await settled(46);
    set(cluster, ALL, HOUR_MS);
    await cluster.run(2_000);
    cluster.node(0).confirmedMs = cluster.now + HOUR_MS;
    // Confirming the wrong time does not unpause the node.
    cluster.node(1).confirmedMs = cluster.now;
    expect(await makesBlock(cluster)).toBe(false);
    expect(paused(cluster)).toEqual([1, 2, 3]);
    cluster.node(1).confirmedMs = cluster.now + HOUR_MS;
    expect(await makesBlock(cluster, 120_000)).toBe(true);
    await cluster.run(3_000);
    expect(paused(cluster)).toEqual([]);
  });

  test('a node that was suspended for an hour votes again, even while another member is down', async () => {
    let lostMs = 0;
    const cluster = await settled(47, (it) => (it.monotonicLostMs = (index) => (index === 2 ? lostMs : 0)));
    cluster.kill(3);
    await cluster.run(20_000);
    lostMs = HOUR_MS;
    expect(await makesBlock(cluster)).toBe(true);
    expect(cluster.codes.filter((code) => /clock-(jumped|accepted)/.test(code))).toEqual([
      '2 clock-jumped-not-voting undefined',
      '2 clock-accepted undefined',
    ]);
  });

  test('a network that was switched off for a year starts, even if its clocks are set after booting', async () => {
    const cluster = await settled(48);
    expect(await makesBlock(cluster)).toBe(true);
    for (const index of ALL) cluster.kill(index);
    for (const index of ALL) set(cluster, [index], YEAR_MS - (index + 1) * 60_000);
    await cluster.startAll();
    await cluster.run(5_000);
    set(cluster, ALL, YEAR_MS);
    expect(await makesBlock(cluster)).toBe(true);
    expect(cluster.codes.filter((code) => code.includes('clock-jumped'))).toEqual([]);
  });

  test.each([[[]], [[3]]])(
    'a development network resumes after its machine sleeps, with nodes %j stopped',
    async (stopped) => {
      const cluster = await settled(49, (it) => (it.isDevnet = true));
      for (const index of stopped) cluster.kill(index);
      set(cluster, ALL, 8 * HOUR_MS);
      expect(await makesBlock(cluster)).toBe(true);
      expect(cluster.codes.filter((code) => code.includes('clock-jumped'))).not.toEqual([]);
    },
  );

  test('block time does not decrease when every clock goes back', async () => {
    const cluster = await settled(50, (it) => (it.isDevnet = true));
    expect(await makesBlock(cluster)).toBe(true);
    const before = newestTime(cluster);
    set(cluster, ALL, -45_000);
    expect(await makesBlock(cluster, 20_000)).toBe(false);
    expect(await makesBlock(cluster, 180_000)).toBe(true);
    expect(newestTime(cluster)).toBeGreaterThan(before);
  });
});
