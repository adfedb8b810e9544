import { decodeCertificate } from '#consensus';
import { createNativeBackend } from '#crypto/native';
import { describe, expect, test } from 'vitest';
import { STANDBY_BLOCK_BYTES_MAX, STANDBY_TIMEOUT_MS } from '../../../node/consensus/standby-validators.ts';
import { DriverCluster } from './driver-cluster.ts';

const backend = await createNativeBackend();
/** Shorter than every timer except the standby timeout. */
const SOON_MS = STANDBY_TIMEOUT_MS + 15;

const top = (cluster: DriverCluster): number => Math.max(...cluster.heights());
const everybody = (cluster: DriverCluster): number[] => [...cluster.nodes.keys()];

/** Returns the validator that will propose `turn` heights after the next height. */
const inTurn = (cluster: DriverCluster, turn: number): number =>
  (top(cluster) + 1 + turn) % cluster.nodes.length;

/** Commits the next block, and expects the nodes listed in `at` to have it within `withinMs`. */
async function decide(
  cluster: DriverCluster,
  { at = everybody(cluster), withinMs = SOON_MS, bytes = 0 } = {},
) {
  const height = top(cluster) + 1;
  cluster.submit(inTurn(cluster, 0), `for ${height}`.padEnd(bytes));
  const isDone = (): boolean => at.every((index) => (cluster.heights()[index] ?? 0) >= height);
  expect(await cluster.until(isDone, withinMs), `block ${height}`).toBe(true);
}

/** The nodes that sent no prepare at the newest height. */
const silent = (cluster: DriverCluster): number[] =>
  everybody(cluster).filter((index) => !cluster.said.has(`${index}/prepare/${top(cluster)}/0`));

/**
 * Starts a low-latency cluster and commits enough fast blocks to enable standby. It returns just after a
 * tick, so no head statement is due for a second.
 */
async function quick(n = 4, seed = 1): Promise<DriverCluster> {
  const cluster = new DriverCluster(backend, n, seed);
  cluster.delayMsMax = 2;
  await cluster.startAll();
  await cluster.run(4_010);
  for (let i = 0; i < 2 * n; i++) await decide(cluster);
  return cluster;
}

describe('standby validators', () => {
  test.each([
    [3, [2]],
    [4, [3]],
    [7, [5, 6]],
  ] as const)(
    'with %i validators, the nodes at proposer turns %j stand by and receive each block shortly after its commit',
    async (n, turns) => {
      const cluster = await quick(n);
      for (let i = 0; i < n; i++) {
        const expected = turns.map((turn) => inTurn(cluster, turn));
        const receivers: number[] = [];
        cluster.cut = (_from, to) => receivers.push(to) < 0;
        await decide(cluster, { withinMs: 9 });
        expect(silent(cluster)).toEqual(expected.toSorted((a, b) => a - b));
        // Each standby validator gets one message.
        expect(receivers.filter((to) => expected.includes(to)).toSorted((a, b) => a - b)).toEqual(
          silent(cluster),
        );
      }
      expect([cluster.faults(), cluster.codes]).toEqual([[], []]);
    },
  );

  test('no validator stands by for a large block', async () => {
    const cluster = await quick();
    await decide(cluster, { bytes: STANDBY_BLOCK_BYTES_MAX });
    expect(silent(cluster)).toEqual([]);
  });

  test('no validator stands by when the latency between members is high', async () => {
    const cluster = await quick();
    cluster.heldBackMs = () => Math.ceil(STANDBY_TIMEOUT_MS / 2);
    await decide(cluster, { withinMs: 200 });
    for (let i = 0; i < 12; i++) {
      await decide(cluster, { withinMs: 200 });
      expect(silent(cluster)).toEqual([]);
    }
  });

  test('neither the next proposer nor a node with a waiting client stands by', async () => {
    const cluster = await quick();
    const waitAt = (turn: number): void =>
      cluster.node(inTurn(cluster, 0)).driver?.notifyWork(cluster.keys(inTurn(cluster, turn)).id);
    const other = inTurn(cluster, 2);
    waitAt(3);
    await decide(cluster);
    expect(silent(cluster)).toEqual([other]);
    waitAt(2);
    waitAt(3);
    await decide(cluster);
    expect(silent(cluster)).toEqual([]);
  });

  test('a standby validator replaces a crashed one within the same round, and the outage causes no further delay', async () => {
    const cluster = await quick();
    const dead = inTurn(cluster, 2);
    const at = everybody(cluster).filter((index) => index !== dead);
    cluster.kill(dead);
    await decide(cluster, { at });
    expect(decodeCertificate(cluster.node(at[0]!).ledger.blocks.at(-1)!.certificate).round).toBe(0);
    for (let i = 0; i < 16; i++) {
      if (inTurn(cluster, 0) !== dead) await decide(cluster, { at, withinMs: 9 });
      else {
        const height = top(cluster) + 1;
        for (const index of at) cluster.submit(index, `for ${height}`);
        expect(await cluster.until(() => at.every((index) => cluster.heights()[index] === height))).toBe(
          true,
        );
      }
    }
    expect(cluster.faults()).toEqual([]);
  });

  test('a standby validator receives the block even if the proposer crashes after committing it', async () => {
    const cluster = await quick();
    const [proposer, standby] = [inTurn(cluster, 0), inTurn(cluster, 3)];
    cluster.cut = (from, to) => from === proposer && to === standby;
    await decide(cluster, { at: [proposer] });
    cluster.kill(proposer);
    expect(await cluster.until(() => new Set(cluster.heights()).size === 1, 2_100)).toBe(true);
  });

  test('a standby validator buffers a block that arrives before its parent', async () => {
    const cluster = await quick(7);
    const [proposer, standby] = [inTurn(cluster, 0), inTurn(cluster, 6)];
    cluster.heldBackMs = (from, to) => (from === proposer && to === standby ? 20 : 0);
    await decide(cluster, { at: [inTurn(cluster, 1)] });
    await decide(cluster);
    expect([silent(cluster).includes(standby), cluster.codes]).toEqual([true, []]);
  });

  test('a standby validator receives the block even if only the proposer timed out', async () => {
    const cluster = await quick();
    const proposer = inTurn(cluster, 0);
    const [one, other] = [inTurn(cluster, 1), inTurn(cluster, 2)];
    // Drop everything that the standby validator sends, so that it can get the block only from the proposer.
    cluster.cut = (from) => from !== proposer && from !== one && from !== other;
    const begun = cluster.now;
    cluster.heldBackMs = () => (cluster.now === begun ? STANDBY_TIMEOUT_MS : 0);
    await decide(cluster);
    expect(silent(cluster)).toEqual([]);
  });

  test.each([4, 7])(
    'standing by does not affect agreement among %i validators under crashes, cut links and delays',
    async (n) => {
      for (let seed = 1; seed <= 24 / n; seed++) {
        const cluster = await quick(n, seed);
        const { random } = cluster;
        for (let step = 0; step < 8; step++) {
          const [victim, other, lateMs] = [random.below(n), random.below(n), random.below(60)];
          cluster.submit(inTurn(cluster, 0), `trouble ${step}`);
          await cluster.run(random.below(8));
          const trouble = random.below(3);
          if (trouble === 0) cluster.kill(victim);
          else if (trouble === 1) cluster.cut = (from, to) => from === victim && to !== other;
          else cluster.heldBackMs = (from, to) => (from === victim || to === other ? lateMs : 0);
          await cluster.run(random.below(80));
          [cluster.cut, cluster.heldBackMs] = [() => false, () => 0];
          if (trouble === 0) await cluster.start(victim);
          const isCalm = (): boolean =>
            new Set(cluster.heights()).size === 1 &&
            cluster.nodes.every(
              ({ ledger, driver }) => !ledger.hasWork() && driver?.status().abstains === false,
            );
          expect(await cluster.until(isCalm, 20_000), `seed ${seed}`).toBe(true);
          for (let i = 0; i < n + 3; i++) await decide(cluster, { withinMs: 5_000 });
        }
        expect(cluster.faults(), `seed ${seed}`).toEqual([]);
      }
    },
  );
});

test('a node too far behind to buffer the newest block’s votes fetches that block without waiting for the next tick', async () => {
  const cluster = await quick();
  const late = inTurn(cluster, 3);
  const at = everybody(cluster).filter((index) => index !== late);
  const bytes = STANDBY_BLOCK_BYTES_MAX;
  // The node misses the first block's commits, buffers the second block's votes and drops the third block's.
  const first = inTurn(cluster, 0);
  cluster.cut = (from, to) => to === late && from !== first;
  await decide(cluster, { at, bytes });
  cluster.cut = () => false;
  await decide(cluster, { at, bytes });
  await decide(cluster, { at, bytes });
  expect(await cluster.until(() => new Set(cluster.heights()).size === 1, 200)).toBe(true);
});

test('a driver that is stopped in the middle of a commit sends nothing afterwards', async () => {
  const cluster = await quick();
  const late = inTurn(cluster, 3);
  const { driver, ledger } = cluster.node(late);
  const at = everybody(cluster).filter((index) => index !== late);
  const [first, last] = [inTurn(cluster, 0), top(cluster) + 2];
  const commit = ledger.commit.bind(ledger);
  let stopped: Promise<void> | undefined;
  // The driver's next step would be to request the block whose votes it dropped.
  ledger.commit = async (block, certificate) => {
    await commit(block, certificate);
    if (block.header.height === last) stopped = driver?.stop();
  };
  cluster.cut = (from, to) => to === late && from !== first;
  for (let i = 0; i < 3; i++) {
    await decide(cluster, { at, bytes: STANDBY_BLOCK_BYTES_MAX });
    cluster.cut = () => false;
  }
  expect(await cluster.until(() => stopped !== undefined, 200)).toBe(true);
  const senders: number[] = [];
  cluster.cut = (from) => senders.push(from) < 0;
  await cluster.run(2_000);
  expect(new Set(senders)).toEqual(new Set(at));
});
