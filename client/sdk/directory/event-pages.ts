import { readAudit, readAuditCount, stateKeys, type AuditLine } from '#consensus/ledger';
import { CertifiedBlocks, type CertifiedBlock } from '../ledger/certified-blocks.ts';
import type { NewestItems } from '../ledger/counted-list.ts';
import { mapConcurrently } from '../transport/concurrency.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { NonEmptyBlock } from '#node/api';
import { summarizeEvents, type LedgerEventSummary } from './ledger-events.ts';
import { chunks } from '../collections.ts';

/** A page ends with the block that brings it to this many events or blocks. */
const PAGE_EVENTS = 1_000;
const PAGE_BLOCKS = 256;
const BLOCKS_AT_ONCE = 32;

export interface EventRange {
  /** Blocks below this height alone: `next` of the previous page. */
  readonly before?: number;
  /** From this time on, and before that one. */
  readonly fromMs?: number;
  readonly toMs?: number;
  /** Blocks may be left out of which the audit of this patient has no line. */
  readonly patient?: Uint8Array;
}

/** All events of some blocks that follow each other. */
export interface LedgerEventPage {
  /** Newest first. */
  readonly entries: readonly LedgerEventSummary[];
  /** Where the range goes on, and the time of the oldest block so far; null when it is through. */
  readonly next: { readonly before: number; readonly timeMs: number } | null;
  /** Events of the whole ledger. */
  readonly total: number;
}

/** The blocks to look at, downwards: some that a list names, then every one from `rest` on. */
interface ScanPlan {
  readonly heights: readonly number[];
  readonly rest: number;
}

/**
 * The newest events of a range, as cheap ten years back as today: its end is found by halving, and lists say which blocks can be
 * passed over.
 * @param busy the newest blocks that have transactions
 */
export async function readEventPage(
  connection: Connection,
  busy: NewestItems<NonEmptyBlock>,
  { before = Number.POSITIVE_INFINITY, fromMs = 0, toMs, patient }: EventRange,
  options: CallOptions,
): Promise<LedgerEventPage> {
  const chain = new CertifiedBlocks(connection);
  const { height: newest = 0, through: total = 0 } = busy.entries[0] ?? {};
  let top = Math.min(before - 1, newest);
  if (toMs !== undefined)
    top = await countWhile(top, async (i) => (await chain.block(i + 1, options)).header.time < toMs);
  const listed = patient === undefined ? busy : await auditedUpTo(connection, patient, top, options);
  const blocks: CertifiedBlock[] = [];
  let [events, next]: [number, LedgerEventPage['next']] = [0, null];
  for await (const block of scanBlocks(chain, planScan(listed, top), options)) {
    const { height, time: timeMs } = block.header;
    if (timeMs < fromMs) break;
    if (events >= PAGE_EVENTS || blocks.length >= PAGE_BLOCKS) {
      next = { before: height + 1, timeMs: blocks.at(-1)?.header.time ?? timeMs };
      break;
    }
    blocks.push(block);
    events += block.transactions.length;
  }
  return { entries: await summarizeEvents(connection, blocks, events, options), next, total };
}

function planScan({ entries, older }: NewestItems<{ readonly height: number }>, top: number): ScanPlan {
  const heights = [...new Set(entries.map(({ height }) => height))].filter((height) => height <= top);
  return { heights, rest: older === 0 ? 0 : Math.min(top, (entries.at(-1)?.height ?? 1) - 1) };
}

async function* scanBlocks(
  chain: CertifiedBlocks,
  { heights, rest }: ScanPlan,
  options: CallOptions,
): AsyncGenerator<CertifiedBlock> {
  for (const part of chunks(heights, BLOCKS_AT_ONCE))
    yield* await mapConcurrently(part, (at) => chain.block(at, options));
  for (let to = rest; to > 0; to -= BLOCKS_AT_ONCE) {
    const blocks: CertifiedBlock[] = [];
    const from = Math.max(1, to - BLOCKS_AT_ONCE + 1);
    for await (const block of chain.blocks({ from, to }, options)) blocks.push(block);
    yield* blocks.toReversed();
  }
}

/** The newest lines of a patient's audit in blocks up to `top`: enough for a page, if each has a block of its own. */
async function auditedUpTo(
  { state }: Connection,
  patient: Uint8Array,
  top: number,
  options: CallOptions,
): Promise<NewestItems<{ readonly height: number }>> {
  const linesBefore = async (end: number, count: number): Promise<AuditLine[]> => {
    const positions = Array.from({ length: Math.min(count, end) }, (_, i) => end - 1 - i);
    const { get } = await state.read(
      positions.map((position) => stateKeys.audit(patient, position)),
      options,
    );
    return positions.flatMap((position) => readAudit(get, patient, position) ?? []);
  };
  const counted = await state.read([stateKeys.auditCount(patient)], options);
  const end = await countWhile(readAuditCount(counted.get, patient), async (position) =>
    (await linesBefore(position + 1, 1)).every(({ height }) => height <= top),
  );
  const entries = await linesBefore(end, PAGE_EVENTS);
  return { entries, older: end - entries.length };
}

/** Of how many of `count` things it holds, if those come first. Mostly it holds of all. */
async function countWhile(count: number, holds: (index: number) => Promise<boolean>): Promise<number> {
  let [low, high] = [0, count];
  for (let index = count - 1; low < high; index = Math.floor((low + high) / 2)) {
    if (await holds(index)) low = index + 1;
    else high = index;
  }
  return low;
}
