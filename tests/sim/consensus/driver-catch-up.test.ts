import { createNativeBackend } from '#crypto/native';
import { describe, expect, test } from 'vitest';
import type { Backend } from '#crypto';
import { encodePeerMessage, RANGE_BLOCKS_MAX } from '../../../node/consensus/messages.ts';
import { DriverCluster } from './driver-cluster.ts';

const backend = await createNativeBackend();

async function withBlocks(seed: number, away: number, height: number): Promise<DriverCluster> {
  const cluster = new DriverCluster(backend, 4, seed);
  await cluster.startAll();
  cluster.kill(away);
  while (cluster.node(1).ledger.blocks.length < height) {
    cluster.submit(1, `transaction ${cluster.now}`);
    await cluster.until(() => !cluster.node(1).ledger.hasWork());
  }
  return cluster;
}

/** Wraps the backend to count its signature verifications. */
function counting(): { backend: Backend; count: () => number } {
  let count = 0;
  const { signatures } = backend;
  const verify: typeof signatures.verify = (...args) => {
    count += 1;
    return signatures.verify(...args);
  };
  return { backend: { ...backend, signatures: { ...signatures, verify } }, count: () => count };
}

describe('catching up', () => {
  test('transfers each block about once', async () => {
    const cluster = await withBlocks(21, 0, 60);
    const { blocks } = cluster.node(1).ledger;
    const chainBytes = blocks.reduce(
      (sum, { block, certificate }) => sum + block.length + certificate.length,
      0,
    );
    cluster.carriedBytes.clear();
    await cluster.start(0);
    expect(await cluster.until(() => new Set(cluster.heights()).size === 1, 20_000)).toBe(true);
    await cluster.run(1_000);
    expect(cluster.carriedBytes.get('range')).toBeLessThan(3 * chainBytes);
    expect(cluster.faults()).toEqual([]);
  });

  test('rate-limits its answers to a peer that keeps asking for blocks', async () => {
    const cluster = await withBlocks(22, 0, 20);
    cluster.carriedBytes.clear();
    const from = cluster.keys(2).id;
    for (let i = 0; i < 500; i++)
      cluster.node(1).deliver?.(from, encodePeerMessage({ kind: 'sync', from: 1 }));
    await cluster.run(10);
    const { blocks } = cluster.node(1).ledger;
    const chainBytes = blocks.reduce(
      (sum, { block, certificate }) => sum + block.length + certificate.length,
      0,
    );
    expect(cluster.carriedBytes.get('range')).toBeGreaterThan(chainBytes);
    expect(cluster.carriedBytes.get('range')).toBeLessThan(2 * chainBytes);
  });

  test('verifies no signatures when a peer keeps resending blocks that it already has', async () => {
    const cluster = await withBlocks(23, 0, 20);
    const { blocks } = cluster.node(1).ledger;
    cluster.kill(3);
    const counted = counting();
    await cluster.start(3, { backend: counted.backend });
    await cluster.run(100);
    const before = counted.count();
    const wire = encodePeerMessage({ kind: 'range', blocks: blocks.slice(0, RANGE_BLOCKS_MAX) });
    for (let i = 0; i < 100; i++) cluster.node(3).deliver?.(cluster.keys(1).id, wire);
    await cluster.run(10);
    expect(counted.count() - before).toBeLessThan(20);
    cluster.submit(3, 'still at work');
    expect(await cluster.until(() => !cluster.node(3).ledger.hasWork(), 10_000)).toBe(true);
  });
});
