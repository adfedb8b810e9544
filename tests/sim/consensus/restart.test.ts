import { describe, expect, test } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import { decodeBlock, decodeCertificate, quorum, termOf } from '#consensus';
import { membershipMajority } from '#consensus/ledger';
import { encodePeerMessage } from '../../../node/consensus/messages.ts';
import { byTier } from '../../tier.ts';
import { DriverCluster } from './driver-cluster.ts';

const backend = await createNativeBackend();
const seeds = (first: number): number[] => Array.from({ length: byTier(2, 60) }, (_, i) => first + i);

type Blocks = DriverCluster['nodes'][number]['ledger']['blocks'];

/** A network with backups of different ages, and a record of everything that was ever sent or certified. */
class Site {
  readonly cluster: DriverCluster;
  readonly all: number[];
  readonly backups: Blocks[] = [];
  readonly sent: Uint8Array[] = [];
  #serial = 0;

  constructor(n: number, seed: number) {
    this.cluster = new DriverCluster(backend, n, seed);
    this.cluster.gossips = seed % 2 === 1;
    this.all = [...this.cluster.nodes.keys()];
    this.cluster.overhear = (_from, bytes) => void (this.sent.at(-1) === bytes || this.sent.push(bytes));
  }

  /** Backs up each node at a different height, commits more blocks, and stops in the middle of one. */
  async work(): Promise<void> {
    await this.cluster.startAll();
    for (const index of this.shuffled(this.all)) {
      expect(await this.decides(this.all)).toBe(true);
      this.backups[index] = [...this.cluster.node(index).ledger.blocks];
    }
    for (let i = 0; i < 4; i++) expect(await this.decides(this.all)).toBe(true);
    for (const index of this.all) this.cluster.submit(index, 'interrupted');
    await this.cluster.run(this.cluster.random.below(30));
  }

  /** Submits a new transaction, and returns whether all of these nodes commit it. */
  async decides(nodes: readonly number[], withinMs = 40_000): Promise<boolean> {
    const text = `work ${this.#serial++}`;
    for (const index of nodes) this.cluster.submit(index, text);
    return await this.cluster.until(
      () => nodes.every((index) => !this.cluster.node(index).ledger.hasWork()),
      withinMs,
    );
  }

  /** Makes the nodes lose their disks together, and restarts them from their backups one by one. */
  async restore(victims: readonly number[]): Promise<void> {
    for (const index of victims) {
      this.cluster.kill(index);
      const { ledger, journal } = this.cluster.node(index);
      Object.assign(ledger, { blocks: [...this.backups[index]!], pending: [], agreement: undefined });
      journal.durable = [];
    }
    for (const index of this.shuffled(victims)) {
      await this.cluster.start(index);
      await this.cluster.run(this.cluster.random.below(6_000));
    }
    await this.cluster.run(6_000);
  }

  /** The restart approvals that these nodes' administrators sign. */
  agreement(approvers: readonly number[], term: number) {
    const { cluster } = this;
    expect(new Set(approvers.map((index) => cluster.heights()[index])).size).toBe(1);
    const approvals = approvers.map((index) => ({
      term,
      institution: cluster.keys(index).id,
      journal: cluster.node(index).driver!.status().journal!,
    }));
    return { hash: cluster.node(approvers[0]!).ledger.head().hash, approvals };
  }

  /** The approvals reach the nodes at different times, and one of the nodes crashes soon after. */
  async deliver(
    agreement: ReturnType<Site['agreement']>,
    nodes: readonly number[],
    between = () => {},
  ): Promise<void> {
    const { cluster } = this;
    for (const index of this.shuffled(nodes)) {
      cluster.node(index).ledger.agreement = agreement;
      await cluster.run(cluster.random.below(1_500));
      between();
      if (cluster.random.below(4) > 0) continue;
      cluster.kill(index);
      await cluster.start(index);
    }
  }

  shuffled(items: readonly number[]): number[] {
    const keyed = items.map((item) => [this.cluster.random.below(1_000_000), item] as const);
    return keyed.toSorted(([a], [b]) => a - b).map(([, item]) => item);
  }

  /**
   * Returns the heights at which the commit votes sent so far could certify two different blocks within one
   * term.
   */
  certifiedTwice(): string[] {
    const signers = new Map<string, Set<string>>();
    for (const [slot, values] of this.cluster.said) {
      const [signer, kind, height, round] = slot.split('/') as [string, string, string, string];
      if (kind !== 'commit') continue;
      for (const [hash] of values.matchAll(/[\da-f]{64}/g)) {
        const key = `${height} ${round} ${hash}`;
        signers.set(key, (signers.get(key) ?? new Set()).add(signer));
      }
    }
    const hashes = new Map<string, Set<string>>();
    for (const [key, { size }] of signers) {
      const [height, round, hash] = key.split(' ') as [string, string, string];
      const place = `height ${height} in term ${termOf(Number(round))}`;
      if (size >= quorum(this.all.length)) hashes.set(place, (hashes.get(place) ?? new Set()).add(hash));
    }
    return [...hashes].filter(([, { size }]) => size > 1).map(([place]) => place);
  }

  expectSafe(): void {
    expect([...this.certifiedTwice(), ...this.cluster.faults()]).toEqual([]);
    expect(this.cluster.codes.filter((code) => /equivocation|consensus-stopped/.test(code))).toEqual([]);
  }
}

describe('after more disks are lost than the network tolerates', () => {
  test.each(seeds(100))(
    'nothing is certified until the members agree, and then blocks resume (seed %i)',
    async (seed) => {
      const site = new Site(seed % 4 === 3 ? 7 : 4, seed);
      const { cluster, all } = site;
      await site.work();
      const tolerated = all.length - quorum(all.length);
      const spared = seed % 2 === 0 ? 0 : cluster.random.below(all.length - tolerated);
      await site.restore(site.shuffled(all).slice(spared));
      expect(await site.decides(all, 15_000)).toBe(false);
      site.expectSafe();

      const kept = [...cluster.node(0).ledger.blocks];
      const approvers = site.shuffled(all).slice(0, membershipMajority(all.length));
      await site.deliver(site.agreement(approvers, 1), all);
      for (let i = 0; i < 4; i++) expect(await site.decides(all)).toBe(true);
      site.expectSafe();
      const { ledger } = cluster.node(0);
      expect(ledger.blocks.slice(0, kept.length)).toEqual(kept);
      expect(ledger.restartTermAfter(decodeBlock(ledger.blocks[kept.length]!.block))).toBe(1);
      // Nodes whose administrators did not approve also vote again, once they are past the heights that they
      // may have signed.
      expect(
        await cluster.until(() => cluster.nodes.every(({ driver }) => !driver!.status().recalls), 90_000),
      ).toBe(true);
    },
  );

  test('control: restored nodes that simply vote again do certify a height twice', async () => {
    const site = new Site(4, 200);
    const { cluster, all } = site;
    await site.work();
    for (const index of all) {
      cluster.kill(index);
      Object.assign(cluster.node(index).ledger, { blocks: [...site.backups[index]!], pending: [] });
      cluster.node(index).journal.durable = [];
    }
    await cluster.startAll();
    expect(await site.decides(all)).toBe(true);
    expect(site.certifiedTwice()).not.toEqual([]);
  });

  test('three nodes with empty disks do not start a new chain while the fourth is offline', async () => {
    const site = new Site(4, 201);
    await site.work();
    site.cluster.kill(3);
    site.backups.fill([]);
    await site.restore([0, 1, 2]);
    expect(await site.decides([0, 1, 2], 15_000)).toBe(false);
    site.expectSafe();
  });

  test.each(seeds(300))(
    'a lying member cannot bring back the abandoned blocks or votes (seed %i)',
    async (seed) => {
      const site = new Site(4, seed);
      const { cluster, all } = site;
      await site.work();
      const abandoned = [...cluster.node(0).ledger.blocks];
      const old = [...site.sent];
      await site.restore(all);
      const from = cluster.heights()[0]!;
      // The dishonest node proposes first in the new term, omits the restart, and sends the abandoned branch
      // to nodes that have joined the new term.
      const liar = (from + 1) % 4;
      const honest = all.filter((index) => index !== liar);
      cluster.node(liar).ledger.hidesRestart = true;
      const lie = (): void => {
        for (const { deliver, driver } of honest.map((index) => cluster.node(index))) {
          if (driver!.status().term === 0) continue;
          deliver?.(
            cluster.keys(liar).id,
            encodePeerMessage({ kind: 'range', blocks: abandoned.slice(from) }),
          );
          for (const bytes of old.slice(-60)) deliver?.(cluster.keys(liar).id, bytes);
        }
      };
      const agreement = site.agreement(all, 1);
      if (seed % 2 === 0) await site.deliver(agreement, all, lie);
      else for (const { ledger } of cluster.nodes) ledger.agreement = agreement;
      await cluster.run(1_100);
      for (let i = 0; i < 3; i++) {
        lie();
        expect(await site.decides(honest)).toBe(true);
      }
      site.expectSafe();
      const { ledger } = cluster.node(honest[0]!);
      expect(termOf(decodeCertificate(ledger.blocks[from]!.certificate).round)).toBe(1);
      expect(ledger.restartTermAfter(decodeBlock(ledger.blocks[from]!.block))).toBe(1);
      expect(cluster.codes.filter((code) => code.includes('own-vote-forgotten'))).toEqual([]);
    },
  );

  test.each(seeds(400))(
    'replaying old restart approvals does not let a node resume voting after a second data loss (seed %i)',
    async (seed) => {
      const site = new Site(4, seed);
      const { all } = site;
      await site.work();
      await site.restore(all);
      const first = site.agreement(all.slice(1), 1);
      await site.deliver(first, all);
      expect(await site.decides(all)).toBe(true);

      await site.restore(all);
      await site.deliver(first, all);
      expect(await site.decides(all, 15_000)).toBe(false);
      await site.deliver(site.agreement(all.slice(0, 3), 2), all);
      expect(await site.decides(all)).toBe(true);
      site.expectSafe();
    },
  );

  test.each(seeds(600))(
    'a network restart is abandoned when a member comes back online with newer blocks (seed %i)',
    async (seed) => {
      const site = new Site(4, seed);
      const { cluster, all } = site;
      await site.work();
      const [late, ...others] = site.shuffled(all) as [number, ...number[]];
      cluster.kill(late);
      await site.restore(others);
      const joined = others.slice(0, 2 - (seed % 2));
      await site.deliver(site.agreement(others, 1), joined);
      await cluster.run(2_000);
      for (const index of joined) expect(cluster.node(index).driver!.status().term).toBe(1);

      const newest = [...cluster.node(late).ledger.blocks];
      await cluster.start(late);
      await cluster.run(30_000);
      // Votes that were in flight may complete one more block of the old term.
      expect(cluster.heights()).toEqual(all.map(() => cluster.heights()[late]));
      expect(await site.decides(all, 10_000)).toBe(false);
      await site.deliver(site.agreement(others, 1), all);
      expect(await site.decides(all)).toBe(true);
      expect(cluster.node(joined[0]!).ledger.blocks[newest.length - 1]!.block).toEqual(newest.at(-1)!.block);
      site.expectSafe();
    },
  );

  test.each([1, 8, 40, 41, 42, 43])(
    'a member that was offline with newer blocks halts, and can rejoin (%i blocks later)',
    async (later) => {
      const site = new Site(4, 500 + later);
      const { cluster } = site;
      const others = [0, 1, 2];
      await site.work();
      cluster.kill(3);
      await site.restore(others);
      await site.deliver(site.agreement(others, 1), others);
      for (let i = 0; i < later; i++) expect(await site.decides(others)).toBe(true);

      const forks: unknown[] = [];
      const returned = await cluster.start(3);
      for (const { driver } of cluster.nodes) driver!.onFork((fork) => forks.push(fork));
      await cluster.run(15_000);
      expect(await Promise.race([returned.failure, Promise.resolve('running')])).toMatchObject({
        code: 'branch-abandoned',
      });
      expect(forks).toEqual([]);

      site.backups[3] = [];
      await site.restore([3]);
      expect(await site.decides(site.all)).toBe(true);
      expect([...site.certifiedTwice(), ...cluster.faults()]).toEqual([]);
    },
  );
});
