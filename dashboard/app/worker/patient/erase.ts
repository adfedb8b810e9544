/** Erasing one entry, as the patient or a guardian. */
import { toHex } from '#crypto';
import { readPerson, readRecord, type Get } from '#consensus/ledger';
import { isClinicianKind } from '#client/clinical';
import { followState, isRefiled, isReplaced, type EntryCopy } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { chartOf, type ChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type RecordLocator } from '../record/resolve-access.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { entryRows, type EntryRow } from '../sharing/late-entries.ts';
import { decidesErasureAlone } from './own-erasure.ts';

interface EraseInput extends RecordLocator {
  /** The hex id of the entry that the page shows this record to correct. */
  corrects?: string | undefined;
  /** See `EraseOptions`. */
  dryRun?: boolean;
  includeShared?: boolean;
  ignoreUnavailable?: boolean;
}

export type CopyKind = EntryCopy['kind'];

/** The result of an erasure, or of a dry run. */
export interface ErasureView {
  erased: CopyKind[];
  waiting: CopyKind[];
  /** The number of records behind `erased` and `waiting`. */
  count: number;
  /** The time from which all pending copies can be erased. */
  fromMs: number;
  /** Whether nobody else can object to what is `waiting`. */
  isOwnDecision: boolean;
  kept: CopyKind[];
  /** The entries behind the kinds `part` and `drug`, without their files and earlier versions. */
  keptRows: Record<'part' | 'drug', EntryRow[]>;
  /** The hex id of the newest emergency summary that is not erased. */
  keptSummary: string | undefined;
  isComplete: boolean;
  /** See `ErasureResult.leavesTrace`. */
  leavesTrace: boolean;
  /** Set by a dry run if a clinician wrote any of what may be erased, including messages, files and appointments. */
  isByClinician: boolean;
  /** See `ErasureResult.otherReadings`. */
  otherReadings: number;
}

export async function eraseEntry(
  context: WorkerContext,
  { patient, record, corrects, ...choices }: EraseInput,
): Promise<ErasureView> {
  const access = await requireWriteAccess(context, patient);
  const seen = { id: parseHexId(record), corrects };
  const result = await chartOf(access).erase(seen, { ...choices, ...access.options });
  const summary = result.kept.findLast(({ kind }) => kind === 'summary');
  const findAuthored = (get: Get): EntryCopy[] =>
    [...result.erased, ...result.kept].filter((copy) => isByClinician(get, copy));
  const byClinicians = choices.dryRun ? await followState(access.client, findAuthored, access.options) : [];
  return {
    erased: kindsOf(result.erased),
    waiting: kindsOf(result.waiting),
    count: result.erased.length + result.waiting.length,
    fromMs: Math.max(0, ...result.waiting.map(({ fromMs }) => fromMs)),
    // The erasure has happened by now, so a failure must cost only this wording.
    isOwnDecision: result.waiting.length > 0 && (await decidesErasureAlone(access).catch(() => false)),
    kept: kindsOf(result.kept),
    keptRows: {
      part: await keptRows(access, result.kept, 'part'),
      drug: await keptRows(access, result.kept, 'drug'),
    },
    keptSummary: summary && toHex(summary.id),
    isComplete: result.complete,
    leavesTrace: result.leavesTrace === true,
    isByClinician: byClinicians.length > 0,
    otherReadings: result.otherReadings ?? 0,
  };
}

/** The erasure has happened by now, so a failure must cost only the names. */
async function keptRows(
  access: ChartAccess,
  kept: readonly EntryCopy[],
  wanted: CopyKind,
): Promise<EntryRow[]> {
  const ids = new Set(kept.flatMap(({ id, kind }) => (kind === wanted ? toHex(id) : [])));
  const hits = [...chartOf(access).records.opened.values()].map(({ hit }) => ({ hit }));
  const current = hits.filter(({ hit }) => ids.has(toHex(hit.recordId)) && !isReplaced(hit));
  return await entryRows(access, current).catch(() => []);
}

/** Copies that stay in any case, or that a doctor's client derives from anybody's entries, as it does refiled versions. */
const UNAUTHORED = new Set<CopyKind>(['duplicate', 'part', 'drug', 'summary', 'extract']);

function isByClinician(get: Get, { id, kind }: EntryCopy): boolean {
  if (UNAUTHORED.has(kind)) return false;
  const record = readRecord(get, id);
  return record !== undefined && !isRefiled(record) && isClinicianKind(readPerson(get, record.writer)?.role);
}

/** The entry itself comes first. */
const kindsOf = (copies: readonly EntryCopy[]): CopyKind[] => [
  ...new Set(copies.map(({ kind }) => kind).toReversed()),
];
