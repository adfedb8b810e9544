import { DOMAIN, encode, equalBytes, hash, sha256, toHex, utf8, type Backend } from '#crypto';
import {
  decodeBlock,
  decodeCertificate,
  encodeBlock,
  encodeCertificate,
  evidenceHashOf,
  hashHeader,
  lastCommitHashOf,
  quorum,
  txRootOf,
  validatorSetOf,
  validatorsHashOf,
  verifyCertificate,
  type Block,
  type CommitCertificate,
  type ValidatorSet,
} from '#consensus';
import { decodeMessage } from '#consensus/pbft';
import { ClockGuard, type ClockJump } from '../../../node/consensus/clock-guard.ts';
import { createConsensusDriver } from '../../../node/consensus/driver.ts';
import type {
  ConsensusApplication,
  ConsensusDriver,
  ConsensusPorts,
  RestartApproval,
} from '../../../node/consensus/ports.ts';
import { decodePeerMessage } from '../../../node/consensus/messages.ts';
import { Queue } from './queue.ts';
import { Random } from './random.ts';

export const CHAIN = sha256(new Uint8Array([1, 2, 3]));
const START_MS = 1_700_000_000_000;

/** An in-memory journal that loses its unsynced records when its node is killed. */
export class MemoryJournal {
  durable: Uint8Array[] = [];
  fails = false;
  #open: Uint8Array[] = [];

  get bytes(): number {
    return this.durable.reduce((sum, record) => sum + record.length, 0);
  }

  append(record: Uint8Array): void {
    this.#open.push(record);
  }

  async sync(): Promise<void> {
    if (this.fails) throw new Error('disk');
    this.durable.push(...this.#open);
    this.#open = [];
  }

  replay(): Uint8Array[] {
    return [...this.durable];
  }

  async rewrite(records: Iterable<Uint8Array>): Promise<void> {
    this.durable = [...records];
    this.#open = [];
  }

  lose(): void {
    this.#open = [];
  }
}

/** A ledger that only hashes: its state root is the hash of the previous root and the transactions. */
export class HashLedger implements ConsensusApplication {
  blocks: { block: Uint8Array; certificate: Uint8Array }[] = [];
  pending: Uint8Array[] = [];
  /** Simulates an execution bug, so that this node computes different roots. */
  diverges = false;
  /** The restart approvals of a majority of the members, and the hash of the block that they approve. */
  agreement: { readonly hash: Uint8Array; readonly approvals: readonly RestartApproval[] } | undefined;
  /** Makes this node a dishonest proposer that omits the restart from its blocks. */
  hidesRestart = false;
  /** The newest version of the rules that this node knows, and the version that applies at each height. */
  rulesKnown = 1;
  rulesAt: (height: number) => number = () => 1;
  /** Returns the validator set at a height. The set is constant unless a test overrides this. */
  readonly validatorsAt: (height: number) => ValidatorSet;
  #head: { readonly of: Uint8Array; readonly is: ReturnType<ConsensusApplication['head']> } | undefined;

  constructor(validatorsAt: (height: number) => ValidatorSet) {
    this.validatorsAt = validatorsAt;
  }

  head(): ReturnType<ConsensusApplication['head']> {
    const last = this.blocks.at(-1);
    if (last === undefined) return { height: 0, hash: CHAIN, time: START_MS, certificate: null };
    if (this.#head?.of === last.block) return this.#head.is;
    const { header } = decodeBlock(last.block);
    const certificate = decodeCertificate(last.certificate);
    const is = { height: header.height, hash: hashHeader(header), time: header.time, certificate };
    this.#head = { of: last.block, is };
    return is;
  }

  knowsRules(): boolean {
    return this.rulesAt(this.blocks.length + 1) <= this.rulesKnown;
  }

  hasWork(): boolean {
    return this.pending.length > 0 || this.agreedRestart().length > 0;
  }

  agreedRestart(): readonly RestartApproval[] {
    const { agreement } = this;
    return agreement !== undefined && equalBytes(agreement.hash, this.head().hash) ? agreement.approvals : [];
  }

  restartTermAfter({ transactions }: Block): number {
    return Number(/^restart (\d+)$/.exec(new TextDecoder().decode(transactions[0]))?.[1] ?? 0);
  }

  build(args: Parameters<ConsensusApplication['build']>[0]): Block {
    const restart = this.agreedRestart().slice(0, this.hidesRestart ? 0 : 1);
    const transactions = [
      ...restart.map(({ term }) => utf8(`restart ${term}`)),
      ...this.pending.slice(0, 10),
    ];
    const header = {
      version: 1 as const,
      chainId: CHAIN,
      height: args.height,
      parentHash: args.parentHash,
      time: args.time,
      proposer: args.proposer,
      txRoot: txRootOf(transactions),
      stateRoot: this.#rootAfter(transactions),
      validatorsHash: validatorsHashOf(this.validatorsAt(args.height)),
      nextValidatorsHash: validatorsHashOf(this.validatorsAt(args.height + 1)),
      lastCommitHash: lastCommitHashOf(args.lastCommit),
      evidenceHash: evidenceHashOf([]),
    };
    return { header, transactions, lastCommit: args.lastCommit, evidence: [] };
  }

  validate(block: Block): { ok: true } | { ok: false; code: string } {
    const head = this.head();
    if (block.header.height !== head.height + 1) return { ok: false, code: 'height' };
    if (!equalBytes(block.header.parentHash, head.hash)) return { ok: false, code: 'parent' };
    const same = equalBytes(block.header.stateRoot, this.#rootAfter(block.transactions));
    return same ? { ok: true } : { ok: false, code: 'state-root' };
  }

  async commit(block: Block, certificate: CommitCertificate): Promise<void> {
    if (!this.validate(block).ok) throw new Error('does not apply');
    this.blocks.push({ block: encodeBlock(block), certificate: encodeCertificate(certificate) });
    const done = new Set(block.transactions.map(toHex));
    this.pending = this.pending.filter((transaction) => !done.has(toHex(transaction)));
  }

  blockAt(height: number): { block: Uint8Array; certificate: Uint8Array } | undefined {
    return this.blocks[height - 1];
  }

  #rootAfter(transactions: readonly Uint8Array[]): Uint8Array {
    const { hash: parent } = this.head();
    return hash(DOMAIN.stateNode, parent, encode([transactions, this.diverges]));
  }
}

interface Node {
  readonly ledger: HashLedger;
  readonly journal: MemoryJournal;
  driver: ConsensusDriver | undefined;
  deliver: ((from: Uint8Array, message: Uint8Array) => void) | undefined;
  incarnation: number;
  /** In-memory stand-ins for the files that the clock guard stores. */
  jump?: ClockJump | undefined;
  confirmedMs?: number | undefined;
}

/**
 * A cluster of real drivers, with real codecs, signatures and journal format, running on virtual time and an
 * in-memory network.
 */
export class DriverCluster {
  readonly nodes: Node[] = [];
  readonly validators: ValidatorSet;
  readonly random: Random;
  /** Returns the validator set at a height. All nodes are validators unless a test overrides this. */
  validatorsAt: (height: number) => ValidatorSet = () => this.validators;
  /** Every vote that a node sent, as a map from `validator/kind/height/round` to its content. */
  readonly said = new Map<string, string>();
  readonly codes: string[] = [];
  /** How far each node's clock is ahead, in ms. Timers use the true time. */
  readonly clockAheadMs = new Map<number, number>();
  /** Time that a node's monotonic clock has missed while its machine was suspended. */
  monotonicLostMs: (index: number) => number = () => 0;
  /** Bytes sent over the links, by kind of message. */
  readonly carriedBytes = new Map<string, number>();
  /** Called for every message that is sent over a link. */
  overhear: (from: number, bytes: Uint8Array) => void = () => undefined;
  /** Whether a link drops all messages. */
  cut: (from: number, to: number) => boolean = () => false;
  /** How long an attacker on the network delays a message. */
  heldBackMs: (from: number, to: number) => number = () => 0;
  /** The maximum delay of a message, in ms. The minimum is 1 ms. */
  delayMsMax = 10;
  /**
   * Whether certified blocks are gossiped. Off by default, so that lagging nodes have to use the catch-up
   * protocol.
   */
  gossips = false;
  isDevnet = false;
  /**
   * Nodes that run without the clock guard, like an earlier release, and so keep voting after a clock jump.
   */
  readonly unguarded = new Set<number>();
  now = START_MS;
  readonly #backend: Backend;
  readonly #keys: { id: Uint8Array; publicKey: Uint8Array; secretKey: Uint8Array }[];
  readonly #queue = new Queue<() => void>();

  constructor(backend: Backend, n: number, seed: number) {
    this.#backend = backend;
    this.random = new Random(seed);
    const keys = Array.from({ length: n }, (_, i) => {
      const seedBytes = sha256(new Uint8Array([i]));
      return { id: sha256(seedBytes), ...backend.signatures.keyPair(seedBytes) };
    });
    this.validators = validatorSetOf(keys);
    this.#keys = this.validators.map(({ id }) => keys.find((key) => equalBytes(key.id, id))!);
    for (let i = 0; i < n; i++) {
      this.nodes.push({
        ledger: new HashLedger((height) => this.validatorsAt(height)),
        journal: new MemoryJournal(),
        driver: undefined,
        deliver: undefined,
        incarnation: 0,
      });
    }
  }

  node(index: number): Node {
    return this.nodes[index]!;
  }

  keys(index: number): { id: Uint8Array; publicKey: Uint8Array; secretKey: Uint8Array } {
    return this.#keys[index]!;
  }

  /** Starts every node: with a new key the first time, and from its disk afterwards. */
  async startAll(): Promise<void> {
    for (const index of this.nodes.keys())
      await this.start(index, { isNewKey: this.node(index).journal.durable.length === 0 });
  }

  async start(index: number, changes: Partial<ConsensusPorts> = {}): Promise<ConsensusDriver> {
    const node = this.node(index);
    const driver = createConsensusDriver({ ...this.#ports(index, node), ...changes });
    node.driver = driver;
    await driver.start();
    return driver;
  }

  /** Kills a node as SIGKILL would, losing whatever was not synced. */
  kill(index: number): void {
    const node = this.node(index);
    node.incarnation++;
    node.deliver = undefined;
    node.journal.lose();
    void node.driver?.stop();
    node.driver = undefined;
  }

  submit(index: number, text: string): void {
    this.node(index).ledger.pending.push(new TextEncoder().encode(text));
    this.node(index).driver?.notifyWork();
  }

  /** Runs until `done`, or for `withinMs` of virtual time. Returns whether `done` became true. */
  async until(done: () => boolean, withinMs = 60_000): Promise<boolean> {
    const end = this.now + withinMs;
    await settled();
    while (!done()) {
      const next = this.#queue.pop();
      if (next === undefined || next.at > end) {
        if (next !== undefined) this.#queue.push(next.at, next.item);
        this.now = end;
        return false;
      }
      this.now = next.at;
      next.item();
      await settled();
    }
    return true;
  }

  async run(ms: number): Promise<void> {
    await this.until(() => false, ms);
  }

  heights(): number[] {
    return this.nodes.map(({ ledger }) => ledger.blocks.length);
  }

  /** Lists violations: chains that disagree, invalid certificates, and two different votes in one slot. */
  faults(): string[] {
    const found: string[] = [];
    const longest = this.nodes.toSorted((a, b) => b.ledger.blocks.length - a.ledger.blocks.length)[0];
    for (const { ledger } of this.nodes) {
      for (const [position, item] of ledger.blocks.entries()) {
        const { header } = decodeBlock(item.block);
        const certificate = decodeCertificate(item.certificate);
        if (!equalBytes(certificate.blockHash, hashHeader(header)))
          found.push('certificate of another block');
        const set = this.validatorsAt(header.height);
        if (!verifyCertificate(this.#backend, certificate, CHAIN, set)) found.push('certificate');
        if (certificate.signatures.length !== quorum(set.length)) found.push('certificate size');
        const other = longest?.ledger.blocks[position]?.block;
        if (other === undefined || !equalBytes(hashHeader(decodeBlock(other).header), hashHeader(header))) {
          found.push(`fork at ${position + 1}`);
        }
      }
    }
    return [...found, ...[...this.said.values()].filter((value) => value.includes('|'))];
  }

  #at(ms: number, action: () => void): void {
    this.#queue.push(this.now + ms, action);
  }

  #ports(index: number, node: Node): ConsensusPorts {
    const { incarnation } = node;
    const alive = (): boolean => node.incarnation === incarnation;
    const log = (facts: Record<string, unknown>, event: string): void => {
      this.codes.push(`${index} ${event} ${JSON.stringify(facts['code'])}`);
    };
    const logger = { debug: log, info: log, warn: log, error: log };
    const time = {
      now: () => this.now + (this.clockAheadMs.get(index) ?? 0),
      monotonicMs: () => this.now - this.monotonicLostMs(index),
    };
    const store = {
      load: () => node.jump,
      save: (jump: ClockJump | undefined) => void (node.jump = jump),
      takeConfirmedMs: () => {
        const { confirmedMs } = node;
        node.confirmedMs = undefined;
        return confirmedMs;
      },
    };
    const clockGuard = new ClockGuard({ clock: time, store, logger, isDevnet: this.isDevnet });
    return {
      backend: this.#backend,
      identity: this.keys(index),
      chainId: CHAIN,
      ...(!this.unguarded.has(index) && { clockGuard }),
      clock: {
        ...time,
        setTimeout: (fn, ms) => {
          let active = true;
          this.#at(ms, () => {
            if (active && alive()) fn();
          });
          return () => {
            active = false;
          };
        },
      },
      journal: node.journal,
      application: node.ledger,
      transport: {
        send: (to, message) => {
          const target = this.validators.findIndex(({ id }) => equalBytes(id, to));
          if (alive()) this.#carry(index, target, message);
        },
        broadcast: (message, except = []) => {
          if (!alive()) return;
          for (const [target, { id }] of this.validators.entries())
            if (target !== index && !except.some((one) => equalBytes(one, id)))
              this.#carry(index, target, message);
        },
        onMessage: (fn) => {
          node.deliver = fn;
        },
      },
      publishBlock: async (message) => {
        if (this.gossips && alive()) this.#gossip(index, message, new Set([index]));
      },
      logger,
    };
  }

  #carry(from: number, to: number, bytes: Uint8Array): void {
    this.#listen(bytes);
    this.overhear(from, bytes);
    if (this.cut(from, to)) return;
    const delayMs = 1 + this.random.below(this.delayMsMax) + this.heldBackMs(from, to);
    this.#at(delayMs, () => this.node(to).deliver?.(this.keys(from).id, bytes));
  }

  #gossip(from: number, bytes: Uint8Array, seen: Set<number>): void {
    for (const [to, node] of this.nodes.entries()) {
      if (seen.has(to) || this.cut(from, to)) continue;
      this.#at(1 + this.random.below(this.delayMsMax) + this.heldBackMs(from, to), () => {
        if (seen.has(to)) return;
        seen.add(to);
        if (node.driver?.receiveGossip(this.keys(from).id, bytes) === 'accept') this.#gossip(to, bytes, seen);
      });
    }
  }

  #listen(bytes: Uint8Array): void {
    const wire = decodePeerMessage(bytes);
    this.carriedBytes.set(wire.kind, (this.carriedBytes.get(wire.kind) ?? 0) + bytes.length);
    if (wire.kind !== 'vote') return;
    const { vote } = decodeMessage(wire.message);
    const signer = this.validatorsAt(vote.height)[vote.validator];
    const index = this.validators.findIndex(({ id }) => signer !== undefined && equalBytes(id, signer.id));
    const slot = `${index}/${vote.kind}/${vote.height}/${vote.round}`;
    const value = `${vote.hash}@${vote.preparedRound}`;
    const earlier = this.said.get(slot);
    this.said.set(
      slot,
      earlier === undefined || earlier === value ? value : `${slot}: ${earlier} | ${value}`,
    );
  }
}

/** Waits for the next turn of the event loop, so that pending promise callbacks run. */
async function settled(): Promise<void> {
  await new Promise((resolve) => {
    setImmediate(resolve);
  });
}
