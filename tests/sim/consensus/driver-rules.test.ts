import { createNativeBackend } from '#crypto/native';
import { describe, expect, test } from 'vitest';
import { DriverCluster } from './driver-cluster.ts';

const backend = await createNativeBackend();

/** The height from which version 2 applies. */
const ACTIVATION = 6;

/** A cluster whose nodes know version 2, except those in `old`. */
async function mixed(n: number, seed: number, old: readonly number[]): Promise<DriverCluster> {
  const cluster = new DriverCluster(backend, n, seed);
  for (const [index, { ledger }] of cluster.nodes.entries()) {
    ledger.rulesAt = (height) => (height < ACTIVATION ? 1 : 2);
    ledger.rulesKnown = old.includes(index) ? 1 : 2;
  }
  await cluster.startAll();
  return cluster;
}

/** Commits blocks one at a time through a node, until that node is at `height`. */
async function upTo(cluster: DriverCluster, height: number, through: number): Promise<void> {
  const { ledger } = cluster.node(through);
  for (let count = 0; ledger.blocks.length < height; count++) {
    const before = ledger.blocks.length;
    cluster.submit(through, `${through} at ${before}, ${count}`);
    expect(await cluster.until(() => ledger.blocks.length > before, 60_000)).toBe(true);
  }
}

/** The heights at which a node signed anything. */
const spoke = (cluster: DriverCluster, index: number): number[] =>
  [...cluster.said.keys()]
    .filter((slot) => slot.startsWith(`${index}/`))
    .map((slot) => Number(slot.split('/')[2]));

/** Simulates an operator who installs the newest release and restarts the node on its existing disk. */
async function update(cluster: DriverCluster, index: number): Promise<void> {
  cluster.kill(index);
  cluster.node(index).ledger.rulesKnown = 2;
  await cluster.start(index);
}

describe('the consensus driver when new rules come into force', () => {
  test('a node that does not know the rules stops signing, keeps its chain, reports why, and continues after its update', async () => {
    const cluster = await mixed(4, 21, [3]);
    const failed = cluster.node(3).driver!.failure.then(() => 'failed');
    await upTo(cluster, 12, 0);
    await cluster.run(20_000);
    expect(cluster.node(3).ledger.blocks).toHaveLength(ACTIVATION - 1);
    expect(Math.max(...spoke(cluster, 3))).toBe(ACTIVATION - 1);
    expect(cluster.node(3).driver?.status().abstains).toBe(true);
    expect(cluster.codes.filter((line) => line.startsWith('3 rules-unknown-not-voting'))).toHaveLength(1);
    expect(await Promise.race([failed, Promise.resolve('running')])).toBe('running');

    await update(cluster, 3);
    expect(await cluster.until(() => new Set(cluster.heights()).size === 1)).toBe(true);
    await upTo(cluster, 16, 3);
    expect(Math.max(...spoke(cluster, 3))).toBeGreaterThan(12);
    expect(cluster.faults()).toEqual([]);
  });

  test('if too few nodes know the rules, the network stalls without losing anything until one more is updated', async () => {
    const cluster = await mixed(4, 22, [2, 3]);
    await upTo(cluster, ACTIVATION - 1, 0);
    cluster.submit(0, 'too early');
    await cluster.run(60_000);
    expect(new Set(cluster.heights())).toEqual(new Set([ACTIVATION - 1]));
    await update(cluster, 2);
    await upTo(cluster, ACTIVATION + 2, 0);
    expect(cluster.faults()).toEqual([]);
  });

  test('random crashes during a change of members cause no fork, and all nodes agree once they are updated', async () => {
    for (let seed = 30; seed < 42; seed++) {
      const cluster = await mixed(5, seed, [2, 4]);
      const [first, ...others] = cluster.validators;
      // The first node leaves when the rules change, or shortly before or after.
      const leaving = ACTIVATION - 2 + (seed % 5);
      cluster.validatorsAt = (height) =>
        height < leaving ? cluster.validators : others.filter((validator) => validator !== first);
      for (let step = 0; step < 14; step++) {
        const index = cluster.random.below(5);
        cluster.submit(1, `step ${step}`);
        await cluster.run(200 + cluster.random.below(3_000));
        cluster.kill(index);
        await cluster.run(cluster.random.below(2_000));
        if (step > 7 && cluster.node(index).ledger.rulesKnown === 1)
          cluster.node(index).ledger.rulesKnown = 2;
        await cluster.start(index);
        for (const [at, { ledger }] of cluster.nodes.entries())
          if (ledger.rulesKnown === 1) expect([at, ledger.blocks.length < ACTIVATION]).toEqual([at, true]);
      }
      for (const index of [2, 4]) await update(cluster, index);
      await upTo(cluster, ACTIVATION + 6, 1);
      expect(await cluster.until(() => new Set(cluster.heights()).size === 1)).toBe(true);
      expect([seed, cluster.faults()]).toEqual([seed, []]);
    }
  });
});
