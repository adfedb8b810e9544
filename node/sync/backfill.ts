import { concatBytes, decode, encode, equalBytes, toHex, uint64, utf8, type Backend } from '#crypto';
import {
  asInteger,
  bodyMatchesHeader,
  ConsensusError,
  decodeBlock,
  encodeHeader,
  hashHeader,
  HEIGHT_MAX,
  type Block,
} from '#consensus';
import { hashTransaction, type Genesis, type ValidatorHistory } from '#consensus/ledger';
import type { LedgerStore, PrivateRow, StoredBlock } from '#storage';
import { createTimeSlicer, type Clock } from '../runtime/clock.ts';
import {
  decodePeerMessage,
  encodePeerMessage,
  RANGE_BLOCKS_MAX,
  RANGE_BYTES_MAX,
  type CertifiedBytes,
} from '../consensus/messages.ts';
import type { LedgerApplication } from '../ledger/ledger-application.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';
import { buildValidatorHistory } from '#node/api';

export const BACKFILL_PROTOCOL = '/phr/past/1.0.0';
export const BACKFILL_REQUEST_BYTES_MAX = 16;

/** Holds the progress while blocks are missing: the height up to which the chain is complete, and the snapshot's height. */
const ROW_NAMESPACE = 'past-blocks';
const KEY = utf8('progress');
const RETRY_MS = 5_000;

interface Progress {
  readonly done: number;
  readonly all: number;
}

/** The row that records which blocks a snapshot skipped: those between the heights `from` and `to`. */
export const backfillStartRow = (store: Pick<LedgerStore, 'get'>, from: number, to: number): PrivateRow =>
  progressRow({ done: readBackfillProgress(store)?.done ?? from, all: to });

const progressRow = ({ done, all }: Progress): PrivateRow => [
  ROW_NAMESPACE,
  KEY,
  concatBytes(uint64(done), uint64(all)),
];

/** Progress through the blocks before the snapshot; undefined when the chain is complete. */
export function readBackfillProgress(store: Pick<LedgerStore, 'get'>): Progress | undefined {
  const row = store.get(ROW_NAMESPACE, KEY);
  if (row === undefined) return undefined;
  const view = new DataView(row.buffer, row.byteOffset);
  return { done: Number(view.getBigUint64(0)), all: Number(view.getBigUint64(8)) };
}

/**
 * Returns as many certified blocks as fit, starting at the requested height. Throws if this node lacks the
 * first block.
 */
export function serveBackfill(
  application: Pick<LedgerApplication, 'blockAt'>,
  request: Uint8Array,
): Uint8Array {
  const from = asInteger(decode(request, BACKFILL_REQUEST_BYTES_MAX), 1, HEIGHT_MAX, 'height');
  const blocks: CertifiedBytes[] = [];
  let bytes = 0;
  while (blocks.length < RANGE_BLOCKS_MAX) {
    const found = application.blockAt(from + blocks.length);
    bytes += found === undefined ? 0 : found.block.length + found.certificate.length;
    if (found === undefined || (blocks.length > 0 && bytes > RANGE_BYTES_MAX)) break;
    blocks.push(found);
  }
  if (blocks.length === 0) throw new ConsensusError('malformed', 'no such block');
  return encodePeerMessage({ kind: 'range', blocks });
}

export interface BackfillInit {
  readonly backend: Backend;
  readonly genesis: Genesis;
  readonly application: Pick<LedgerApplication, 'changes'>;
  readonly store: Pick<LedgerStore, 'blockAt' | 'putBlocks' | 'get' | 'writeSoon'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The reachable members. */
  readonly peers: () => readonly Uint8Array[];
  /** Requests a `serveBackfill` response. Rejects if the peer does not have the blocks. */
  readonly ask: (peer: Uint8Array, request: Uint8Array, signal?: AbortSignal) => Promise<Uint8Array>;
  /** Called with each block before it is stored, so again after a failure. */
  readonly onVerified: (block: Block) => void;
  /** Called after blocks were stored. */
  readonly onBlocks: () => void;
}

/**
 * Fetches the blocks that an installed snapshot skipped, oldest first, because the indexes wait for them. Each is certified by
 * a quorum of the validators of its height.
 */
export class Backfill {
  readonly #init: BackfillInit;
  #cancel: (() => void) | undefined;
  #work: Promise<void> = Promise.resolve();
  #stopping = new AbortController();
  #isComplete = true;
  #turn = 0;

  constructor(init: BackfillInit) {
    this.#init = init;
  }

  /** Progress through the blocks before the snapshot; undefined when the chain is complete. */
  get progress(): (Progress & { readonly part: 'blocks' }) | undefined {
    const past = readBackfillProgress(this.#init.store);
    return past && { part: 'blocks', ...past };
  }

  /**
   * Whether the chain is complete; true until `start` has checked. Non-urgent work uses this to wait for the
   * backfill.
   */
  get isWhole(): boolean {
    return this.#isComplete;
  }

  /** Starts backfilling, or resumes it after `stop`. */
  start(): void {
    this.#stopping = new AbortController();
    this.#isComplete = this.progress === undefined;
    this.#schedule(0);
  }

  #schedule(delayMs: number): void {
    if (this.#stopping.signal.aborted || this.#isComplete) return;
    this.#cancel = this.#init.clock.setTimeout(() => void (this.#work = this.#run()), delayMs);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#cancel?.();
    await this.#work;
  }

  /** Fetches certified blocks from a peer, starting at `from`. They are not verified here. */
  async blocksFrom(peer: Uint8Array, from: number, signal?: AbortSignal): Promise<StoredBlock[]> {
    const response = decodePeerMessage(await this.#init.ask(peer, encode(from), signal));
    if (response.kind !== 'range') throw new ConsensusError('malformed', 'past');
    return response.blocks.map((block, i) => ({ height: from + i, ...block }));
  }

  async #run(): Promise<void> {
    const { backend, genesis, application, peers, clock, logger } = this.#init;
    const history = buildValidatorHistory(backend, genesis, application.changes());
    const step = createTimeSlicer(clock);
    let failures = 0;
    while (!this.#stopping.signal.aborted && this.progress !== undefined) {
      const near = peers();
      const peer = near[this.#turn % near.length];
      try {
        await this.#next(peer, history, step);
        failures = 0;
      } catch (error) {
        if (this.#stopping.signal.aborted) return;
        failures += 1;
        this.#turn += 1;
        logger.debug({ ...(peer && { peer: toHex(peer) }), code: errorCode(error) }, 'past-not-taken');
        if (failures >= near.length) return this.#schedule(RETRY_MS);
      }
    }
  }

  /** Stored blocks need no peer, so a node that is cut off can finish rebuilding its indexes. */
  async #next(
    peer: Uint8Array | undefined,
    history: ValidatorHistory,
    step: () => Promise<void>,
  ): Promise<void> {
    const { store, logger, onVerified, onBlocks } = this.#init;
    const { done, all } = this.progress ?? { done: 0, all: 0 };
    const blocks: (StoredBlock & { transactions: Uint8Array[] })[] = [];
    let found = this.#storedBlocks(done + 1, all);
    if (found.length === 0) {
      if (peer === undefined) throw new Error('no member is reachable');
      found = await this.blocksFrom(peer, done + 1, this.#stopping.signal);
    }
    for (const block of found) {
      if (block.height > all) break;
      await step();
      const verified = verifyBackfilledBlocks(block, history, blocks.at(-1) ?? this.#at(done));
      onVerified(verified);
      blocks.push({ ...block, transactions: verified.transactions.map((wire) => hashTransaction(wire)) });
    }
    if (this.#stopping.signal.aborted) return;
    const through = done + blocks.length;
    store.putBlocks(blocks);
    this.#isComplete = through >= all;
    store.writeSoon([this.#isComplete ? [ROW_NAMESPACE, KEY, null] : progressRow({ done: through, all })]);
    if (this.#isComplete) logger.info({ blocks: through }, 'past-taken');
    onBlocks();
  }

  /** Blocks that are already stored, such as the head of a snapshot or those between two snapshots, are not fetched. */
  #storedBlocks(from: number, to: number): StoredBlock[] {
    const blocks: StoredBlock[] = [];
    let bytes = 0;
    for (let at = from; at <= to && blocks.length < RANGE_BLOCKS_MAX && bytes < RANGE_BYTES_MAX; at += 1) {
      const block = this.#at(at);
      if (block === undefined) break;
      blocks.push(block);
      bytes += block.block.length;
    }
    return blocks;
  }

  #at(height: number): StoredBlock | undefined {
    const found = this.#init.store.blockAt(height);
    return found && { height, ...found };
  }
}

/** @throws ConsensusError, LedgerError unless a quorum certified this exact block and it follows `before` */
function verifyBackfilledBlocks(
  { height, block, certificate }: StoredBlock,
  history: ValidatorHistory,
  before: StoredBlock | undefined,
): Block {
  const decoded = decodeBlock(block);
  const { header } = decoded;
  history.verifyHead(encodeHeader(header), certificate);
  const parent = before === undefined ? history.chainId : hashHeader(decodeBlock(before.block).header);
  if (header.height !== height || !equalBytes(header.parentHash, parent) || !bodyMatchesHeader(decoded))
    throw new ConsensusError('malformed', 'past block');
  return decoded;
}
