import { createNativeBackend } from '#crypto/native';
import { describe, expect, test } from 'vitest';
import { encodePeerMessage } from '../../../node/consensus/messages.ts';
import { DriverCluster } from './driver-cluster.ts';

const backend = await createNativeBackend();
const MOMENTS = 6;

interface Copy {
  readonly blocks: DriverCluster['nodes'][number]['ledger']['blocks'];
  readonly journal: Uint8Array[];
}

const copyOf = (cluster: DriverCluster, index: number): Copy => ({
  blocks: [...cluster.node(index).ledger.blocks],
  journal: [...cluster.node(index).journal.durable],
});

async function decide(cluster: DriverCluster, text: string): Promise<void> {
  cluster.submit(1, text);
  const done = (): boolean => cluster.nodes.every(({ ledger }) => !ledger.hasWork());
  expect(await cluster.until(() => done() && new Set(cluster.heights()).size === 1)).toBe(true);
}

interface Lost {
  readonly cluster: DriverCluster;
  /** The node that lost its data, and the node that was down at the time. */
  readonly node: number;
  readonly away: number;
}

/**
 * Commits some blocks, and then stalls at a height where one node has proposed and voted: a second node is
 * down, and the first receives no messages. The first node is then killed, and `lose` damages its disk. It
 * restarts with a different pending transaction before the second node returns.
 */
async function forgetful(
  seed: number,
  lose: (node: DriverCluster['nodes'][number], old: Copy) => void,
): Promise<Lost> {
  const cluster = new DriverCluster(backend, 4, seed);
  await cluster.startAll();
  await decide(cluster, 'first');
  const old = cluster.nodes.map((_, index) => copyOf(cluster, index));
  await decide(cluster, 'second');
  await decide(cluster, 'third');
  const height = (cluster.heights()[0] ?? 0) + 1;
  const node = height % 4;
  const away = (node + 3) % 4;
  cluster.kill(away);
  cluster.cut = (_from, to) => to === node;
  for (const index of cluster.nodes.keys()) if (index !== away) cluster.submit(index, 'undecided');
  await cluster.run(20 + 300 * (seed % MOMENTS));
  expect(cluster.said.has(`${node}/pre-prepare/${height}/0`)).toBe(true);
  cluster.kill(node);
  lose(cluster.node(node), old[node]!);
  cluster.cut = () => false;
  await cluster.run(5_000);
  cluster.node(node).ledger.pending = [new TextEncoder().encode('of its own')];
  await cluster.start(node);
  return { cluster, node, away };
}

/** Checks that no earlier vote is contradicted, and that the node votes again once the other node is back. */
async function recovers({ cluster, node, away }: Lost): Promise<void> {
  await cluster.run(20_000);
  expect(cluster.faults()).toEqual([]);
  cluster.node(node).ledger.pending = [];
  await cluster.start(away);
  for (let i = 0; i < 6; i++) await decide(cluster, `more ${i}`);
  expect(cluster.faults()).toEqual([]);
  const last = cluster.heights()[0] ?? 0;
  const votes = [...cluster.said.keys()].filter((slot) => slot.startsWith(`${node}/commit/${last}/`));
  expect(votes).not.toEqual([]);
}

describe('double-sign protection after data loss', () => {
  test('a node does not double-sign after losing its whole data directory', async () => {
    for (let seed = 0; seed < MOMENTS; seed++) {
      const lost = await forgetful(seed, (node) => {
        node.ledger.blocks = [];
        node.journal.durable = [];
      });
      await recovers(lost);
      expect(lost.cluster.codes.some((code) => code.startsWith(`${lost.node} journal-lost-not-voting`))).toBe(
        true,
      );
    }
  });

  test('a node does not double-sign when its journal is gone and its ledger is an old copy', async () => {
    for (let seed = 20; seed < 20 + MOMENTS; seed++) {
      await recovers(
        await forgetful(seed, (node, old) => {
          node.ledger.blocks = [...old.blocks];
          node.journal.durable = [];
        }),
      );
    }
  });

  test('a node does not double-sign when its data directory is an old copy, because peers send its votes back', async () => {
    for (let seed = 40; seed < 40 + MOMENTS; seed++) {
      const lost = await forgetful(seed, (node, old) => {
        node.ledger.blocks = [...old.blocks];
        node.journal.durable = [...old.journal];
      });
      await recovers(lost);
      expect(
        lost.cluster.codes.some((code) => code.startsWith(`${lost.node} own-vote-forgotten-not-voting`)),
      ).toBe(true);
    }
  });

  test('a node does not double-sign when only its journal is an old copy', async () => {
    for (let seed = 60; seed < 60 + MOMENTS; seed++) {
      await recovers(
        await forgetful(seed, (node, old) => {
          node.journal.durable = [...old.journal];
        }),
      );
    }
  });

  test('a node does not double-sign when only its ledger is an old copy, even before it hears from any peer', async () => {
    for (let seed = 80; seed < 80 + MOMENTS; seed++) {
      await recovers(
        await forgetful(seed, (node, old) => {
          node.ledger.blocks = [...old.blocks];
        }),
      );
    }
  });

  test('control: a node that has lost nothing resumes voting at once', async () => {
    for (let seed = 100; seed < 100 + MOMENTS; seed++) {
      const { cluster, away } = await forgetful(seed, () => undefined);
      const head = cluster.node(away).ledger.blocks.length;
      const done = (): boolean => cluster.heights().every((height, index) => index === away || height > head);
      expect(await cluster.until(done, 30_000)).toBe(true);
      expect(cluster.faults()).toEqual([]);
      expect(cluster.codes.filter((code) => /not-voting/.test(code))).toEqual([]);
    }
  });
});

describe('in a quiet network', () => {
  test('blocks continue when the nodes lose their disks one at a time, each loss after all nodes are voting again', async () => {
    const cluster = new DriverCluster(backend, 4, 120);
    await cluster.startAll();
    await decide(cluster, 'first');
    const recall = (): boolean[] => cluster.nodes.map(({ driver }) => driver?.status().recalls ?? true);
    for (const index of [0, 1, 2, 3, 0]) {
      cluster.kill(index);
      await cluster.run(5_000);
      Object.assign(cluster.node(index).ledger, { blocks: [] });
      Object.assign(cluster.node(index).journal, { durable: [] });
      await cluster.start(index);
      expect(recall()[index]).toBe(true);
      expect(await cluster.until(() => !recall().includes(true), 15_000)).toBe(true);
    }
    await decide(cluster, 'last');
    expect(cluster.faults()).toEqual([]);
  });

  test('a member that repeatedly requests new blocks makes the others produce only one', async () => {
    const cluster = new DriverCluster(backend, 4, 121);
    await cluster.startAll();
    await decide(cluster, 'first');
    const before = cluster.heights()[0] ?? 0;
    const { id } = cluster.validators[3]!;
    for (let second = 0; second < 50; second++) {
      const height = (cluster.heights()[0] ?? 0) + 1;
      for (const { deliver } of cluster.nodes.slice(0, 3))
        deliver?.(id, encodePeerMessage({ kind: 'await', height }));
      await cluster.run(1_000);
    }
    expect(cluster.heights()[0]! - before).toBe(1);
  });
});
