import { readAudit, readAuditCount, stateKeys, type AuditLine } from '#consensus/ledger';
import { CertifiedBlocks, type CertifiedBlock } from '../ledger/certified-blocks.ts';
import type { NewestItems } from '../ledger/counted-list.ts';
import { mapConcurrently } from '../transport/concurrency.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { NonEmptyBlock } from '#node/api';
import { summarizeEvents, type LedgerEventSummary } from './ledger-events.ts';
import { chunks } from '../collections.ts';

/**
 * Page size limits. A page always ends at a block boundary, once it has reached this many events or blocks.
 */
const PAGE_EVENTS = 1_000;
const PAGE_BLOCKS = 256;
const BLOCKS_AT_ONCE = 32;

/** Which page of events to read. */
export interface EventRange {
  /** Only blocks below this height. Take it from `next` of the previous page. */
  readonly before?: number;
  /** The time range: `fromMs` is inclusive and `toMs` is exclusive. */
  readonly fromMs?: number;
  readonly toMs?: number;
  /** Allows skipping blocks that added no line to this patient's audit log. */
  readonly patient?: Uint8Array;
}

/** All events of a run of consecutive blocks. */
export interface LedgerEventPage {
  /** Newest first. */
  readonly entries: readonly LedgerEventSummary[];
  /** The cursor for the next page, and the time of the oldest block so far; null at the end of the range. */
  readonly next: { readonly before: number; readonly timeMs: number } | null;
  /** The number of events in the whole ledger. */
  readonly total: number;
}

/**
 * The blocks to scan, in descending order: first `heights`, taken from a list, and then every block from
 * `rest` down.
 */
interface ScanPlan {
  readonly heights: readonly number[];
  readonly rest: number;
}

/**
 * Reads the newest events of a range. The cost does not depend on the range's age: its end is found by binary
 * search, and lists show which blocks can be skipped.
 *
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

/** Whether one page holds all events of the ledger. */
export const fitsOnePage = ({ entries, older }: NewestItems<NonEmptyBlock>): boolean =>
  entries.length + older <= PAGE_BLOCKS && (entries[0]?.through ?? 0) <= PAGE_EVENTS;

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

/**
 * The newest lines of a patient's audit log up to block `top`: enough to fill a page even if each is in its
 * own block.
 */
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

/**
 * Counts the leading indexes for which `holds` is true, by binary search. It checks the last index first,
 * because `holds` is usually true for all of them.
 */
async function countWhile(count: number, holds: (index: number) => Promise<boolean>): Promise<number> {
  let [low, high] = [0, count];
  for (let index = count - 1; low < high; index = Math.floor((low + high) / 2)) {
    if (await holds(index)) low = index + 1;
    else high = index;
  }
  return low;
}
