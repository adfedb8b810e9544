import { createNativeBackend } from '#crypto/native';
import { describe, expect, test } from 'vitest';
import { STANDBY_BLOCK_BYTES_MAX } from '../../../node/consensus/standby-validators.ts';
import { bitmapOf, encodeBlock, encodeCertificate, hashHeader, quorum, voteBytes } from '#consensus';
import { DOMAIN, signTagged } from '#crypto';
import { encodePeerMessage } from '../../../node/consensus/messages.ts';
import { CHAIN, DriverCluster } from './driver-cluster.ts';
import { Random } from './random.ts';

const backend = await createNativeBackend();

async function running(seed: number, n = 4): Promise<DriverCluster> {
  const cluster = new DriverCluster(backend, n, seed);
  await cluster.startAll();
  return cluster;
}

describe('the consensus driver', () => {
  test('commits the same blocks at every node, one after the other', async () => {
    const cluster = await running(1);
    for (let i = 0; i < 20; i++) {
      cluster.submit(i % 4, `transaction ${i}`);
      expect(await cluster.until(() => cluster.nodes.every(({ ledger }) => !ledger.hasWork()))).toBe(true);
    }
    expect(await cluster.until(() => new Set(cluster.heights()).size === 1)).toBe(true);
    expect(Math.min(...cluster.heights())).toBeGreaterThanOrEqual(10);
    expect(cluster.faults()).toEqual([]);
  });

  test('does not send a block to validators whose votes arrive just after the decision, if they keep up', async () => {
    const cluster = await running(4);
    for (let i = 0; i < 20; i++) {
      // The block is so large that no validator is on standby.
      for (const index of cluster.nodes.keys())
        cluster.submit(index, `transaction ${i}`.padEnd(STANDBY_BLOCK_BYTES_MAX));
      expect(await cluster.until(() => cluster.nodes.every(({ ledger }) => !ledger.hasWork()))).toBe(true);
    }
    expect(cluster.heights()).toEqual([20, 20, 20, 20]);
    expect(cluster.carriedBytes.get('range')).toBeUndefined();
  });

  test('yields to the event loop after each block while it catches up', async () => {
    const cluster = await running(3);
    cluster.cut = (from, to) => from === 0 || to === 0;
    const heightOf = (index: number): number => cluster.node(index).ledger.blocks.length;
    for (let i = 0; heightOf(1) < 40; i += 1) {
      cluster.submit(1 + (i % 3), `transaction ${i}`);
      await cluster.run(200);
    }
    expect(heightOf(0)).toBe(0);
    cluster.cut = () => false;
    let [before, most] = [0, 0];
    const isBack = await cluster.until(() => {
      most = Math.max(most, heightOf(0) - before);
      before = heightOf(0);
      return before >= 40;
    });
    expect([isBack, most]).toEqual([true, 1]);
  });

  test('produces no blocks while idle, and still proves that its view of the chain is fresh', async () => {
    const cluster = await running(2);
    await cluster.run(20_000);
    expect(cluster.heights()).toEqual([0, 0, 0, 0]);
    expect(cluster.node(0).driver?.freshness()).toEqual({ statements: 4, newest: 0 });
    cluster.cut = (from, to) => from === 0 || to === 0;
    await cluster.run(6_000);
    expect(cluster.node(0).driver?.freshness().statements).toBe(1);
    expect(cluster.node(1).driver?.freshness().statements).toBe(3);
  });

  test('produces no blocks when the only pending work cannot be included in a block', async () => {
    const cluster = await running(13);
    for (let i = 0; i < 20; i++) {
      cluster.node(i % 4).driver?.notifyWork();
      await cluster.run(1_000);
    }
    expect(cluster.heights()).toEqual([0, 0, 0, 0]);
  });

  test('does not treat a head statement as fresh if it was delayed in transit', async () => {
    const cluster = await running(2);
    await cluster.run(20_000);
    // An attacker who delays all of a node's incoming traffic delays blocks and statements equally, so the node sees no
    // gap.
    cluster.heldBackMs = (_from, to) => (to === 0 ? 60_000 : 0);
    await cluster.run(120_000);
    expect(cluster.node(0).driver?.freshness().statements).toBe(1);
    expect(cluster.node(1).driver?.freshness().statements).toBe(4);
    cluster.heldBackMs = () => 0;
    await cluster.run(80_000);
    expect(cluster.node(0).driver?.freshness().statements).toBe(4);
  });

  test('commits a block even if the proposer is silent', async () => {
    const cluster = await running(3);
    cluster.kill(1); // This is the proposer of height 1, round 0.
    cluster.submit(2, 'one');
    expect(await cluster.until(() => cluster.node(2).ledger.blocks.length > 0, 10_000)).toBe(true);
    expect(cluster.faults()).toEqual([]);
  });

  test('commits nothing while two of four validators are down, and resumes within seconds when one returns', async () => {
    const cluster = await running(4);
    cluster.submit(0, 'first');
    await cluster.until(() => cluster.heights().every((height) => height > 0));
    cluster.kill(2);
    cluster.kill(3);
    const before = cluster.heights();
    cluster.submit(0, 'second');
    await cluster.run(300_000);
    expect(cluster.heights()).toEqual(before);
    await cluster.start(3);
    expect(await cluster.until(() => !cluster.node(0).ledger.hasWork(), 10_000)).toBe(true);
    expect(cluster.faults()).toEqual([]);
  });

  test('no node double-signs after all nodes are killed at once, at any moment', async () => {
    for (let moment = 0; moment < 40; moment++) {
      const cluster = await running(100 + moment);
      cluster.submit(moment % 4, 'before');
      await cluster.run(moment);
      for (const index of cluster.nodes.keys()) cluster.kill(index);
      await cluster.startAll();
      for (const node of cluster.nodes) node.ledger.pending = [new TextEncoder().encode(`after ${moment}`)];
      expect(await cluster.until(() => cluster.nodes.every(({ ledger }) => !ledger.hasWork()))).toBe(true);
      expect(cluster.faults()).toEqual([]);
    }
  });

  test('commits a locked block after a power cut that outlasts the age limit for new blocks', async () => {
    const cluster = await running(1);
    cluster.submit(1, 'before');
    const locked = () => cluster.nodes.filter(({ driver }) => driver?.status().phase === 'committing');
    expect(await cluster.until(() => locked().length === 2)).toBe(true);
    for (const index of cluster.nodes.keys()) cluster.kill(index);
    await cluster.run(60_000);
    await cluster.startAll();
    expect(await cluster.until(() => cluster.heights().every((height) => height > 0))).toBe(true);
    expect(cluster.faults()).toEqual([]);
  });

  test('never forks and always recovers under random crashes and cut links', async () => {
    for (let seed = 1; seed <= 15; seed++) {
      const cluster = await running(seed);
      const random = new Random(seed);
      for (let i = 0; i < 12; i++) {
        cluster.submit(random.below(4), `${seed}/${i}`);
        const victim = random.below(4);
        const deaf = random.below(4);
        cluster.cut = (from, to) => (random.chance(0.1) || to === deaf) && from !== to;
        await cluster.run(random.below(1_500));
        cluster.kill(victim);
        await cluster.run(random.below(800));
        await cluster.start(victim);
      }
      cluster.cut = () => false;
      const done = (): boolean =>
        cluster.nodes.every(({ ledger }) => !ledger.hasWork()) && new Set(cluster.heights()).size === 1;
      expect(await cluster.until(done, 120_000)).toBe(true);
      expect(cluster.faults()).toEqual([]);
    }
  });

  test('a node that was down for a long time fetches what it missed and votes again', async () => {
    const cluster = await running(5);
    cluster.kill(0);
    for (let i = 0; i < 70; i++) {
      cluster.submit(1, `transaction ${i}`);
      await cluster.until(() => !cluster.node(1).ledger.hasWork());
    }
    expect(cluster.node(1).ledger.blocks.length).toBeGreaterThan(64);
    await cluster.start(0);
    expect(await cluster.until(() => new Set(cluster.heights()).size === 1, 20_000)).toBe(true);
    // Before it signs again, the node waits for peers to send back any votes that it cast earlier.
    await cluster.until(() => cluster.node(0).driver?.status().abstains === false, 5_000);
    expect(cluster.node(0).driver?.status()).toMatchObject({ syncing: false, abstains: false });
    cluster.kill(3);
    cluster.submit(1, 'needs all three');
    expect(await cluster.until(() => !cluster.node(1).ledger.hasWork())).toBe(true);
    expect(cluster.faults()).toEqual([]);
  });

  test('a node rejects a forged chain from one peer and fetches the real chain from another', async () => {
    const cluster = await running(6);
    cluster.kill(0);
    cluster.submit(1, 'true');
    await cluster.until(() => cluster.node(1).ledger.blocks.length > 0);
    const forger = 2;
    const args = { height: 1, parentHash: CHAIN, time: cluster.now, proposer: 1, lastCommit: null };
    const block = cluster.node(0).ledger.build(args);
    const blockHash = hashHeader(block.header);
    const message = voteBytes(CHAIN, 'commit', 1, 0, blockHash);
    const signature = signTagged(backend, DOMAIN.vote, message, cluster.keys(forger).secretKey);
    const certificate = {
      height: 1,
      round: 0,
      blockHash,
      scheme: 1 as const,
      bitmap: bitmapOf([0, 1, 2], 4),
      signatures: Array.from({ length: quorum(4) }, () => signature),
    };
    await cluster.start(0);
    const forged = { block: encodeBlock(block), certificate: encodeCertificate(certificate) };
    cluster
      .node(0)
      .deliver?.(cluster.keys(forger).id, encodePeerMessage({ kind: 'range', blocks: [forged] }));
    await cluster.until(() => cluster.codes.some((code) => code.includes('sync-refused')));
    expect(cluster.codes.some((code) => code.includes('sync-refused'))).toBe(true);
    expect(await cluster.until(() => cluster.node(0).ledger.blocks.length > 0, 20_000)).toBe(true);
    expect(cluster.faults()).toEqual([]);
  });

  test('a node that lost its journal signs nothing until it is past every height that it may have signed', async () => {
    const cluster = await running(7);
    cluster.submit(0, 'first');
    await cluster.until(() => cluster.heights().every((height) => height === 1));
    cluster.kill(0);
    cluster.node(0).journal.durable = [];
    const driver = await cluster.start(0);
    cluster.said.clear();
    cluster.submit(1, 'second');
    expect(await cluster.until(() => cluster.heights().every((height) => height === 2))).toBe(true);
    expect([...cluster.said.keys()].filter((slot) => slot.startsWith('0/'))).toEqual([]);
    cluster.submit(1, 'third');
    await cluster.until(() => cluster.heights().every((height) => height === 3));
    await cluster.until(() => !driver.status().abstains, 5_000);
    cluster.submit(1, 'fourth');
    await cluster.until(() => cluster.heights().every((height) => height === 4));
    expect([...cluster.said.keys()].filter((slot) => slot.startsWith('0/commit/4'))).not.toEqual([]);
  });

  test.each([
    {
      isNewKey: true,
      heights: [2, 1, 2, 2],
      what: 'is new votes at once, so blocks continue while another node is down',
    },
    {
      isNewKey: false,
      heights: [1, 1, 1, 1],
      what: 'is old and has no journal stays silent in the same situation',
    },
  ])('a late-starting node whose key $what', async ({ isNewKey, heights }) => {
    const cluster = new DriverCluster(backend, 4, 11);
    for (const index of [0, 1, 2]) await cluster.start(index, { isNewKey: true });
    cluster.submit(0, 'first');
    await cluster.until(() =>
      cluster
        .heights()
        .slice(0, 3)
        .every((height) => height === 1),
    );
    cluster.kill(1);
    await cluster.start(3, { isNewKey });
    await cluster.until(() => cluster.heights()[3] === 1);
    cluster.submit(0, 'second');
    await cluster.until(() => cluster.heights().every((height, i) => i === 1 || height === 2), 20_000);
    expect(cluster.heights()).toEqual(heights);
    expect(cluster.faults()).toEqual([]);
  });

  test('a node refuses to use another node’s journal', async () => {
    const cluster = await running(8);
    cluster.kill(0);
    cluster.node(0).journal.durable = cluster.node(1).journal.durable;
    await expect(cluster.start(0)).rejects.toMatchObject({ code: 'journal-foreign' });
  });

  test('a disk failure stops the node before it sends anything that it signed', async () => {
    const cluster = await running(9);
    const { driver, journal } = cluster.node(1);
    journal.fails = true;
    cluster.submit(1, 'one');
    await cluster.run(5_000);
    expect(await driver?.failure).toBeInstanceOf(Error);
    expect([...cluster.said.keys()].filter((slot) => slot.startsWith('1/'))).toEqual([]);
  });

  test('a node whose state differs from the quorum’s stops instead of continuing to sign', async () => {
    const cluster = await running(10);
    cluster.node(0).ledger.diverges = true;
    cluster.submit(1, 'one');
    let failure: unknown;
    void cluster.node(0).driver?.failure.then((error) => (failure = error));
    // The others may commit the block before this node does.
    await cluster.until(() => failure !== undefined && cluster.heights().join() === '0,1,1,1');
    expect(failure).toMatchObject({ code: 'state-diverged' });
    expect(cluster.heights()).toEqual([0, 1, 1, 1]);
  });

  test('a single validator commits blocks on its own, before and after a restart', async () => {
    const cluster = await running(12, 1);
    cluster.submit(0, 'one');
    expect(await cluster.until(() => cluster.heights()[0] === 1)).toBe(true);
    cluster.kill(0);
    await cluster.start(0);
    cluster.submit(0, 'two');
    expect(await cluster.until(() => cluster.heights()[0] === 2)).toBe(true);
    expect(cluster.faults()).toEqual([]);
  });

  test('malformed messages from a peer are dropped and have no effect', async () => {
    const cluster = await running(11);
    const random = new Random(11);
    for (let i = 0; i < 300; i++) {
      const bytes = Uint8Array.from({ length: random.below(200) }, () => random.below(256));
      cluster.node(0).deliver?.(cluster.keys(1).id, bytes);
    }
    cluster.submit(0, 'one');
    expect(await cluster.until(() => cluster.heights().every((height) => height === 1))).toBe(true);
    // The error is logged each time its count doubles: 1, 2, 4 ... 256.
    expect(cluster.codes.filter((code) => code.includes('message-refused')).length).toBe(9);
  });
});
