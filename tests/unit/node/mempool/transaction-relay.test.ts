import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { decode, encode, toHex } from '#crypto';
import { checkTransaction, hashTransaction, readPerson, TransactionDecoder } from '#consensus/ledger';
import { Mempool } from '../../../../node/mempool/mempool.ts';
import { TransactionRelay } from '../../../../node/mempool/transaction-relay.ts';
import { SubmissionLog } from '#storage';
import type { OpenBlock } from '../../../../node/consensus/ports.ts';
import { FORWARD_ATTEMPTS_MAX, FORWARD_TIMEOUT_MS } from '../../../../node/mempool/transaction-forwarder.ts';
import { decodeBatch } from '../../../../node/mempool/transaction-batch.ts';
import { backend, id32, person, standardConsortium, type Consortium } from '../../ledger/consortium.ts';
import { scratchDirectory } from '../../storage/scratch-directory.ts';

const [SELF, SECOND, THIRD] = [id32('self'), id32('second'), id32('third')];
const NEVER = new AbortController().signal;

/** A node with a manual clock. Without an open block it knows no proposer, and gossips to everybody. */
class Node {
  readonly relay: TransactionRelay;
  readonly mempool: Mempool;
  readonly gossiped: Uint8Array[] = [];
  readonly handed: { to: Uint8Array; bytes: Uint8Array }[] = [];
  readonly rows: [Uint8Array, Uint8Array][] = [];
  open: OpenBlock | undefined;
  reachesAll = true;
  reachesProposer = true;
  isLingering = false;
  works = 0;
  #nowMs = 0;
  readonly #timers = new Set<{ atMs: number; run: () => void }>();

  constructor(chain: Consortium, file = join(scratchDirectory(), 'submissions.log')) {
    const decoder = new TransactionDecoder();
    this.mempool = new Mempool({
      check: (decoded) => checkTransaction(backend, chain.state, chain.context(), decoded),
      decode: (wire) => decoder.decode(wire),
      homeOf: (sender) => toHex(readPerson(chain.get, sender)?.home ?? new Uint8Array(0)),
    });
    this.relay = new TransactionRelay({
      self: SELF,
      mempool: this.mempool,
      log: new SubmissionLog(file),
      store: { writeSoon: (rows) => void this.rows.splice(0, [...rows].length), list: () => this.rows },
      clock: {
        now: () => this.#nowMs,
        setTimeout: (run, ms) => {
          const timer = { atMs: this.#nowMs + ms, run };
          this.#timers.add(timer);
          return () => void this.#timers.delete(timer);
        },
      },
      link: {
        reaches: () => this.reachesProposer,
        send: (to, bytes) => void this.handed.push({ to, bytes }),
      },
      openBlock: () => this.open,
      isLingering: () => this.isLingering,
      hashOf: (wire) => decoder.decode(wire).hash,
      publish: (bytes) => Promise.resolve(void this.gossiped.push(bytes)),
      reachesAll: () => this.reachesAll,
      notifyWork: () => void (this.works += 1),
    });
  }

  async pass(ms: number): Promise<void> {
    for (const end = this.#nowMs + ms; this.#nowMs < end;) {
      this.#nowMs += 10;
      for (const timer of this.#timers)
        if (timer.atMs <= this.#nowMs && this.#timers.delete(timer)) timer.run();
      await Promise.resolve();
    }
  }

  /** Commits a block with these transactions, and opens the next one. */
  commit(chain: Consortium, wires: Uint8Array[], open: OpenBlock): void {
    for (const wire of wires) expect(chain.apply(wire)).toBe('ok');
    const included = wires.map((wire) => ({ hash: hashTransaction(wire), sender: id32('anybody') }));
    this.mempool.committed(chain.height, included);
    this.open = open;
    this.relay.forwarder.committed();
  }
}

const report = (chain: Consortium, sender = 'alice', changed = {}): Uint8Array =>
  chain.sign(
    sender,
    'access.report',
    { patient: person('maria').id, records: [], action: 'search' },
    changed,
  );
const wiresIn = (bytes: Uint8Array): Uint8Array[] | undefined => decodeBatch(bytes)?.transactions;
const near = (height: number, proposer: Uint8Array): OpenBlock => ({ height, proposer, isNear: true });

describe('forwarding to the next proposer', () => {
  test('a single transaction is forwarded immediately, and goes to no other node if its block is committed', async () => {
    const chain = standardConsortium();
    const [from, to] = [new Node(chain), new Node(chain)];
    from.relay.start();
    from.open = near(1, SECOND);
    const wire = report(chain);
    from.relay.submit(wire);
    expect(from.handed.map((one) => [one.to, wiresIn(one.bytes)])).toEqual([[SECOND, [wire]]]);
    to.relay.forwarder.receive(from.handed[0]!.bytes);
    expect([to.mempool.hasReady, to.works]).toEqual([true, 1]);
    from.commit(chain, [wire], near(2, THIRD));
    await from.pass(3_000);
    expect([from.handed.length, from.gossiped.length]).toEqual([1, 0]);
  });

  test('transactions that arrive while a block is prepared are forwarded in one message with those that the block omitted', () => {
    const chain = standardConsortium();
    const node = new Node(chain);
    const first = chain.nonce('alice');
    const [a, b, c, d] = [0, 1, 2, 3].map((i) => report(chain, 'alice', { nonce: first + i }));
    node.open = near(1, SECOND);
    for (const wire of [a!, b!]) node.relay.submit(wire);
    node.open = { height: 2, proposer: THIRD, isNear: false };
    for (const wire of [c!, d!]) node.relay.submit(wire);
    expect(node.handed).toHaveLength(1);
    node.open = near(2, THIRD);
    node.relay.forwarder.locked([a!.slice()]);
    node.commit(chain, [a!], near(2, THIRD));
    expect(node.handed.slice(1).map((one) => [one.to, wiresIn(one.bytes)])).toEqual([[THIRD, [b, c, d]]]);
  });

  test('further transactions are forwarded only while the proposer delays its block, in one message and without repeats', async () => {
    const chain = standardConsortium();
    const node = new Node(chain);
    node.open = near(1, SECOND);
    const [a, b, c] = [0, 1, 2].map((i) => report(chain, 'alice', { nonce: chain.nonce('alice') + i }));
    for (const wire of [a!, b!]) node.relay.submit(wire);
    await node.pass(20);
    expect(node.handed).toHaveLength(1);
    node.isLingering = true;
    node.relay.submit(c!);
    await node.pass(20);
    expect(node.handed.map(({ bytes }) => wiresIn(bytes))).toEqual([[a], [b, c]]);
  });

  test('the next proposer does not forward its own transactions, except those that its block omitted', () => {
    const chain = standardConsortium();
    const node = new Node(chain);
    node.open = near(1, SELF);
    node.relay.submit(report(chain));
    expect([node.handed.length, node.gossiped.length]).toEqual([0, 0]);
    node.commit(chain, [], near(2, SECOND));
    expect(node.handed.map(({ to }) => to)).toEqual([SECOND]);
  });

  test('a transaction is gossiped within a round if the proposer censors it or is down', async () => {
    const chain = standardConsortium();
    const [from, other] = [new Node(chain), new Node(chain)];
    from.open = near(1, SECOND);
    const wires = [report(chain), report(chain, 'maria')];
    from.relay.submit(wires[0]!);
    await from.pass(10);
    from.relay.submit(wires[1]!);
    await from.pass(FORWARD_TIMEOUT_MS - 20);
    expect(from.gossiped).toEqual([]);
    await from.pass(FORWARD_TIMEOUT_MS + 20);
    expect(from.gossiped.flatMap(wiresIn)).toEqual(wires);
    for (const bytes of from.gossiped) other.relay.receive(bytes);
    expect(other.mempool.size).toBe(2);
  });

  test('a transaction is forwarded to each proposer in turn, however slow the blocks, and gossiped once several omit it', async () => {
    const chain = standardConsortium();
    const node = new Node(chain);
    node.open = near(1, SECOND);
    node.relay.submit(report(chain));
    for (let height = 2; height <= FORWARD_ATTEMPTS_MAX + 2; height++) {
      expect([node.handed.length, node.gossiped.length]).toEqual([height - 1, 0]);
      node.open = { height, proposer: THIRD, isNear: false };
      await node.pass(3 * FORWARD_TIMEOUT_MS);
      node.commit(chain, [], near(height, THIRD));
    }
    expect([node.handed.length, node.gossiped.length]).toEqual([FORWARD_ATTEMPTS_MAX + 1, 1]);
  });

  test('a transaction is gossiped at once if the proposer is unreachable or runs an earlier release', () => {
    const chain = standardConsortium();
    const node = new Node(chain);
    node.open = near(1, SECOND);
    node.reachesProposer = false;
    node.relay.submit(report(chain));
    expect([node.handed.length, node.gossiped.length]).toEqual([0, 1]);
  });

  test('a transaction that another block invalidated is reported to its sender as refused, and no longer triggers a block', async () => {
    const chain = standardConsortium();
    const [from, to] = [new Node(chain), new Node(chain)];
    from.open = near(1, SECOND);
    const wire = report(chain);
    const settled = from.mempool.wait(hashTransaction(wire), NEVER);
    from.relay.submit(wire);
    to.relay.forwarder.receive(from.handed[0]!.bytes);
    chain.must('north-admin-1', 'person.suspend', { person: person('alice').id, reason: null });
    await Promise.all([from.pass(FORWARD_TIMEOUT_MS), to.pass(FORWARD_TIMEOUT_MS)]);
    expect(await settled).toMatchObject({ kind: 'refused', refusal: { code: 'sender-not-active' } });
    expect([from.mempool.hasReady, to.mempool.hasReady, from.gossiped.length]).toEqual([false, false, 0]);
  });

  test('malformed data is dropped, as is the rest of a message from its first forged transaction', () => {
    const chain = standardConsortium();
    const node = new Node(chain);
    const forged = report(chain, 'tom', { sender: person('maria').id, nonce: chain.nonce('maria') });
    for (const bytes of [new Uint8Array(9), encode({ transactions: [forged, report(chain)] })])
      node.relay.forwarder.receive(bytes);
    expect([node.mempool.size, node.works]).toEqual([0, 0]);
  });
});

describe('gossip', () => {
  test('a node takes over a forwarded transaction when the client sends it there too', () => {
    const chain = standardConsortium();
    const [failed, next] = [new Node(chain), new Node(chain)];
    const wire = report(chain);
    failed.open = near(1, SECOND);
    failed.relay.submit(wire);
    next.relay.forwarder.receive(failed.handed[0]!.bytes);
    for (let i = 0; i < 2; i++) next.relay.submit(wire);
    expect(next.gossiped.map(wiresIn)).toEqual([[wire]]);
    expect(next.mempool.ownPending()).toEqual([wire]);
  });

  test('a gossiped transaction that another block invalidated does not keep an idle node waiting', async () => {
    const chain = standardConsortium();
    const [from, to] = [new Node(chain), new Node(chain)];
    for (const node of [from, to]) node.relay.start();
    from.relay.submit(report(chain));
    to.relay.receive(from.gossiped[0]!);
    chain.must('north-admin-1', 'person.suspend', { person: person('alice').id, reason: null });
    for (const node of [from, to]) {
      node.commit(chain, [], near(2, SECOND));
      await node.pass(4_000);
      expect(node.mempool.size).toBe(0);
    }
  });

  test('a batch that reached every member is not relayed, but a resent one is relayed once', async () => {
    const chain = standardConsortium();
    const [from, to] = [new Node(chain), new Node(chain)];
    from.relay.start();
    from.relay.submit(report(chain));
    expect(to.relay.receive(from.gossiped[0]!)).toBe('ignore');
    await from.pass(2_000);
    expect(to.relay.receive(from.gossiped[1]!)).toBe('accept');
    expect(to.relay.receive(from.gossiped[1]!)).toBe('ignore');
  });

  test('a batch is relayed at once if its origin does not reach every member, or runs release 0.1.0', () => {
    const chain = standardConsortium();
    const from = new Node(chain);
    from.reachesAll = false;
    from.relay.submit(report(chain));
    expect(new Node(chain).relay.receive(from.gossiped[0]!)).toBe('accept');
    const { transactions } = decode(from.gossiped[0]!, 10_000) as { transactions: Uint8Array[] };
    expect(new Node(chain).relay.receive(encode({ attempt: 0, transactions }))).toBe('accept');
  });
});

describe('after a crash', () => {
  test('pending submissions are restored, but not committed or refused ones', () => {
    const chain = standardConsortium();
    const file = join(scratchDirectory(), 'submissions.log');
    const before = new Node(chain, file);
    before.open = near(1, SELF);
    const wires = [
      report(chain),
      report(chain, 'maria'),
      report(chain, 'alice', { nonce: chain.nonce('alice') + 1 }),
    ];
    for (const wire of wires) expect(before.relay.submit(wire).kind).toBe('new');
    before.commit(chain, [wires[0]!], near(2, SELF));
    before.mempool.refuse(hashTransaction(wires[1]!), { ok: false, code: 'not-permitted', facts: {} });
    for (let starts = 0; starts < 2; starts++) {
      const after = new Node(chain, file);
      after.relay.start();
      expect(after.mempool.ownPending()).toEqual([wires[2]]);
    }
  });

  test('submissions that an earlier release kept in database rows are migrated', () => {
    const chain = standardConsortium();
    const file = join(scratchDirectory(), 'submissions.log');
    const [first, wire] = [new Node(chain, file), report(chain)];
    first.rows.push([hashTransaction(wire), wire]);
    first.relay.start();
    expect(first.rows).toEqual([]);
    const second = new Node(chain, file);
    second.relay.start();
    expect(second.mempool.ownPending()).toEqual([wire]);
  });
});
