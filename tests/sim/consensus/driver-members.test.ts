import { createNativeBackend } from '#crypto/native';
import { describe, expect, test } from 'vitest';
import { decodeBlock, decodeCertificate, signersOf } from '#consensus';
import { DriverCluster } from './driver-cluster.ts';

const backend = await createNativeBackend();

/**
 * Five nodes. The first four are validators from the start, the fifth joins at height 5, and the first leaves at height
 * 9.
 */
async function changing(seed: number): Promise<DriverCluster> {
  const cluster = new DriverCluster(backend, 5, seed);
  const [first, ...others] = cluster.validators;
  const [fifth] = cluster.validators.slice(-1);
  cluster.validatorsAt = (height) =>
    height < 5
      ? cluster.validators.filter((validator) => validator !== fifth)
      : height < 9
        ? cluster.validators
        : others.filter((validator) => validator !== first);
  await cluster.startAll();
  return cluster;
}

/** Commits blocks one at a time until every node is at `height`. */
async function upTo(cluster: DriverCluster, height: number, through = 1): Promise<void> {
  let count = 0;
  while (
    Math.min(...cluster.heights().filter((_, i) => i > 0 && cluster.node(i).driver !== undefined)) < height
  ) {
    cluster.submit(through, `at ${cluster.heights().join()} ${count++}`);
    const before = cluster.node(through).ledger.blocks.length;
    expect(await cluster.until(() => cluster.node(through).ledger.blocks.length > before, 30_000)).toBe(true);
  }
}

describe('the consensus driver while members change', () => {
  test('a joining node starts voting, a leaving node stops voting but still follows the chain, and blocks continue', async () => {
    const cluster = await changing(11);
    await upTo(cluster, 14);
    expect(await cluster.until(() => new Set(cluster.heights()).size === 1)).toBe(true);
    expect(cluster.faults()).toEqual([]);
    const spoke = (index: number): number[] =>
      [...cluster.said.keys()]
        .filter((slot) => slot.startsWith(`${index}/`))
        .map((slot) => Number(slot.split('/')[2]));
    expect(Math.min(...spoke(4))).toBe(5);
    expect(Math.max(...spoke(4))).toBeGreaterThanOrEqual(14);
    expect(Math.max(...spoke(0))).toBe(8);
    for (const [i, { certificate }] of cluster.node(1).ledger.blocks.entries()) {
      const { bitmap } = decodeCertificate(certificate);
      expect(signersOf(bitmap, cluster.validatorsAt(i + 1).length)).toBeDefined();
    }
    expect(cluster.node(1).driver?.freshness().statements).toBe(4);
  });

  test('a node that was down during both changes catches up through validator sets that it did not know, and votes again', async () => {
    const cluster = await changing(12);
    await upTo(cluster, 3);
    cluster.kill(2);
    await upTo(cluster, 12);
    await cluster.start(2);
    expect(await cluster.until(() => cluster.node(2).ledger.blocks.length >= 12, 60_000)).toBe(true);
    const before = cluster.node(2).ledger.blocks.length;
    await upTo(cluster, before + 3);
    expect(cluster.faults()).toEqual([]);
    const heights = [...cluster.said.keys()].filter((slot) => slot.startsWith('2/'));
    expect(heights.some((slot) => Number(slot.split('/')[2]) > before)).toBe(true);
  });

  test('the other four validators commit blocks while the new member is down, and the new member catches up later', async () => {
    const cluster = await changing(13);
    cluster.kill(4);
    await upTo(cluster, 7);
    await cluster.start(4);
    await upTo(cluster, 12);
    expect(await cluster.until(() => new Set(cluster.heights()).size === 1)).toBe(true);
    expect(cluster.faults()).toEqual([]);
  });

  test('a node that restarts during the change votes under the validator set of each height', async () => {
    const cluster = await changing(14);
    for (const height of [4, 5, 8, 9]) {
      await upTo(cluster, height, 3);
      for (const index of [1, 3]) {
        cluster.kill(index);
        await cluster.start(index);
      }
    }
    await upTo(cluster, 12);
    expect(cluster.faults()).toEqual([]);
  });

  test('a removed node that ignores its removal falls behind, signs nothing and does not affect the other nodes', async () => {
    const cluster = await changing(15);
    await upTo(cluster, 8);
    // The node behaves as if it had not left: its view of the validator set never changes.
    const { validators, validatorsAt } = cluster;
    cluster.kill(0);
    const stubborn = cluster.node(0).ledger;
    const { length } = stubborn.blocks;
    expect(length).toBeLessThan(12);
    Object.assign(stubborn, {
      validatorsAt: (height: number) => (height < 5 ? validatorsAt(height) : validators),
    });
    await cluster.start(0);
    cluster.submit(0, 'my own');
    await upTo(cluster, 13);
    const honest = cluster.nodes.slice(1).map(({ ledger }) => ledger.blocks.length);
    expect(Math.min(...honest)).toBeGreaterThanOrEqual(12);
    for (const { block } of cluster.node(1).ledger.blocks.slice(8))
      expect(decodeBlock(block).header.proposer).toBeLessThan(4);
    // The node cannot follow the chain either, because it expects the wrong signers, so it falls behind and
    // signs nothing.
    expect(stubborn.blocks).toHaveLength(length);
    const signed = [...cluster.said.keys()].filter((slot) => slot.startsWith('0/'));
    expect(Math.max(...signed.map((slot) => Number(slot.split('/')[2])))).toBe(8);
  });
});
