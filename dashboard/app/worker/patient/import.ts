import { fromHex, toHex } from '#crypto';
import {
  importFailure,
  RecordsError,
  retractionIn,
  type Checkpoint,
  type ImportAnswers,
  type ImportFormat,
  type ImportItem,
  type ImportOverview,
  type OpenedFile,
  type RejectDetails,
} from '#client/clinical';
import {
  blobSource,
  knownPatients,
  restoreWithdrawn,
  withdrawImported,
  writeOwnerOnce,
  type UploadedRecord,
  type UploadRecord,
} from '#client/sdk';
import { currentInstitutions } from '../institutions.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import { openedRecordCache } from '../record/find-and-open.ts';
import { tryRefreshSummary } from '../record/refresh-summary.ts';
import { ownChartAccess, patientReference } from '../record/chart-access.ts';
import { toUploadRecord } from '../record/write-records.ts';

/** How far a file has come. Plain data: the page keeps it and gives it back to go on. */
export interface BrowserImportReport {
  format: ImportFormat;
  isDone: boolean;
  /** Stored by this import. */
  taken: number;
  /** Of what was stored, to take it back. */
  ids: string[];
  /** The versions by which it withdrew what an earlier import stored, and the source deleted or called an error. */
  withdrawn: string[];
  /** In the record before, byte for byte: also what a paused batch brought in whose answer nobody waited for. */
  known: number;
  /** Twice in the file. */
  duplicates: number;
  rejects: { line: number; code: string; about?: RejectDetails }[];
  /** More were rejected than are listed. */
  rejected: number;
  bytesRead: number;
  bytesTotal: number;
  /** Fewest institutions that signed for any of the records. */
  holders: number;
  institutions: number;
  height: number;
  checkpoint: Checkpoint | null;
  /** The file ended here before its end: what stood before is stored. */
  failure?: NonNullable<ImportOverview['failure']>;
}

export interface ImportPreviewInput {
  file: File;
  /** What the file leaves open, said by the person. */
  answers?: ImportAnswers;
}

export interface ImportInput extends ImportPreviewInput {
  /** Of the same file, stopped before. */
  resume?: BrowserImportReport;
  /** An import of it was taken back: what was erased then is stored anew. */
  isAgain?: boolean;
}

/** What is in a file, before anything of it is stored. */
export async function previewImport(
  context: WorkerContext,
  input: ImportPreviewInput,
): Promise<ImportOverview> {
  const chart = ownChartAccess(context);
  const { buildImportOverview } = await import('./importers.ts');
  const file = await opened(input, patientReference(chart), context.signal);
  return await buildImportOverview(file, patientReference(chart), {
    onBytes: (done) => context.progress({ what: 'read', done, total: input.file.size }),
    knownOf: () => knownPatients(chart.client, chart.patient, chart.options),
  });
}

/** What the newest import stored, so that it can be taken back later and on another device. */
export interface LastImport extends Pick<BrowserImportReport, 'ids' | 'withdrawn'> {
  /** Of the file. */
  name: string;
  atMs: number;
}
const LAST = 'last-import';
const isLeft = ({ ids, withdrawn }: Pick<LastImport, 'ids' | 'withdrawn'>): boolean =>
  ids.length + withdrawn.length > 0;

/** Null when nothing of it is left. */
export async function lastImport(context: WorkerContext): Promise<LastImport | null> {
  const last = await loadCachedView<LastImport>(context.signedIn().client, LAST);
  return last !== undefined && isLeft(last) ? last : null;
}

/** Records that one erasure takes (`record.erase`). */
const ERASED_MAX = 64;

/** Takes back what one import stored, and brings back what it withdrew; returns what is left when the person stops it. */
export async function undoBrowserImport(
  context: WorkerContext,
  { ids, withdrawn }: Pick<BrowserImportReport, 'ids' | 'withdrawn'>,
): Promise<{ left: string[]; height: number }> {
  const chart = ownChartAccess(context);
  const restored = await restoreWithdrawn(chart.client, chart.patient, withdrawn.map(fromHex), chart.options);
  const all = [...withdrawn, ...ids];
  let left = all;
  let height = Math.max(0, ...restored.map((record) => record.height));
  while (left.length > 0 && !context.signal.aborted) {
    const going = left.slice(0, ERASED_MAX);
    ({ height } = await chart.client.erasure.erase(chart.patient, going.map(fromHex), { summary: 'later' }));
    for (const id of going) openedRecordCache(chart).delete(id);
    left = left.slice(ERASED_MAX);
    context.progress({ what: 'erased', done: all.length - left.length, total: all.length });
  }
  const last = await loadCachedView<LastImport>(chart.client, LAST);
  saveCachedView(chart.client, LAST, { ...last, ids: left, withdrawn: [] });
  await tryRefreshSummary(chart);
  return { left, height };
}

const BATCH_RECORDS = 32;
const REJECTS_LISTED_MAX = 200;

/**
 * Reads a file bit by bit, seals what is in it and stores it. What was stored when the page stops it stays, and the
 * report says where to go on: nothing is stored twice, and nothing is counted twice.
 */
export async function importFile(context: WorkerContext, input: ImportInput): Promise<BrowserImportReport> {
  const chart = ownChartAccess(context);
  // First: else her doctors would take the Patient of the file for her, and her own allergies for somebody else's.
  await writeOwnerOnce(chart.client, chart.patient, chart.options);
  const { name } = input.file;
  const last = await loadCachedView<LastImport>(chart.client, LAST);
  const isAgain = input.isAgain === true || (last?.name === name && !isLeft(last));
  const report = await storeFile(context, { ...input, isAgain });
  const { ids, withdrawn } = report;
  if (isLeft(report)) saveCachedView(chart.client, LAST, { name, atMs: Date.now(), ids, withdrawn });
  return report;
}

async function storeFile(context: WorkerContext, input: ImportInput): Promise<BrowserImportReport> {
  const chart = ownChartAccess(context);
  const { client, patient } = chart;
  const { signal } = context;
  const { format, items } = await opened(input, patientReference(chart), signal);
  let report: BrowserImportReport =
    input.resume ?? emptyReport(currentInstitutions(client).length, { size: input.file.size, format });
  let batch: UploadRecord[] = [];
  /** What the file has beside records since the last batch: it counts when that batch is stored. */
  let others: ImportItem[] = [];
  let pending: ImportItem | undefined;
  let withdrawing: ImportItem[] = [];
  const flush = async (): Promise<void> => {
    const init = { patient, records: batch, isRestoring: input.isAgain ?? false };
    // No progress is passed on: the page shows that of the whole file, not of a batch.
    const stored =
      batch.length === 0 ? undefined : await client.records.uploadOnce(init, { signal, summary: 'later' });
    report = counted(report, { others, pending, ...stored });
    const withdrawn = await withdrawImported(client, patient, withdrawing, { signal });
    report = { ...report, withdrawn: [...report.withdrawn, ...withdrawn.map(toHex)] };
    [batch, others, withdrawing] = [[], [], []];
    context.progress({ what: 'imported', done: report.bytesRead, total: report.bytesTotal });
  };
  try {
    for await (const item of items) {
      if (item.kind === 'record') batch.push(toUploadRecord(chart, item));
      else others.push(item);
      if (retractionIn(item) !== undefined) withdrawing.push(item);
      pending = item;
      if (batch.length >= BATCH_RECORDS || batch.length === 0) await flush();
      // Between two batches everything is either stored or not begun.
      if (signal.aborted && batch.length === 0) return report;
    }
    await flush();
    if (report.taken > 0) await tryRefreshSummary(chart);
    return { ...report, isDone: true, bytesRead: report.bytesTotal };
  } catch (error) {
    // Stopped by the person: what is stored is stored, the rest comes with the next start.
    if (signal.aborted) return report;
    if (!(error instanceof RecordsError)) throw error;
    // A file that breaks off: what came before the break is whole, and is stored. The whole file begins anew.
    await flush();
    if (report.taken > 0) await tryRefreshSummary(chart);
    return { ...report, isDone: true, checkpoint: null, failure: importFailure(error) };
  }
}

interface Batch {
  others: readonly ImportItem[];
  /** The last item that is settled with it. */
  pending: ImportItem | undefined;
  uploaded?: readonly UploadedRecord[];
  anchored?: number;
}

function counted(report: BrowserImportReport, batch: Batch): BrowserImportReport {
  const { others, pending, uploaded = [], anchored = 0 } = batch;
  const rejects = others.flatMap((item) =>
    item.kind === 'reject'
      ? [{ line: item.line, code: item.code, ...(item.about ? { about: item.about } : {}) }]
      : [],
  );
  // A column of notes is no reading that was lost: it is named apart.
  const lost = rejects.filter(({ code }) => code !== 'column-unknown');
  return {
    ...report,
    taken: report.taken + uploaded.length,
    ids: [...report.ids, ...uploaded.map(({ recordId }) => toHex(recordId))],
    known: report.known + anchored,
    duplicates: report.duplicates + others.length - rejects.length,
    rejected: report.rejected + lost.reduce((sum, { about }) => sum + (about?.count ?? 1), 0),
    rejects: [...report.rejects, ...rejects].slice(0, REJECTS_LISTED_MAX),
    holders: Math.min(report.holders, ...uploaded.map(({ holders }) => holders)),
    height: Math.max(report.height, ...uploaded.map(({ height }) => height)),
    ...(pending === undefined ? {} : { checkpoint: pending.checkpoint, bytesRead: pending.bytesRead }),
  };
}

function emptyReport(
  institutions: number,
  { size, format }: { size: number; format: ImportFormat },
): BrowserImportReport {
  return {
    format,
    isDone: false,
    taken: 0,
    ids: [],
    withdrawn: [],
    known: 0,
    duplicates: 0,
    rejects: [],
    rejected: 0,
    bytesRead: 0,
    bytesTotal: size,
    holders: institutions,
    institutions,
    height: 0,
    checkpoint: null,
  };
}

/** The readers of foreign formats are loaded when the first file is there. */
async function opened(
  { file, answers, resume }: ImportInput,
  subject: string,
  signal: AbortSignal,
): Promise<OpenedFile> {
  const { openRecords } = await import('./importers.ts');
  const checkpoint = resume?.checkpoint ?? null;
  const going = checkpoint === null ? {} : { checkpoint };
  return await openRecords(blobSource(file), { ...answers, name: file.name, subject, signal, ...going });
}
