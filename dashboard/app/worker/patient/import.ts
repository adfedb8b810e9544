import { equalBytes, fromHex, toHex } from '#crypto';
import {
  importFailure,
  RecordsError,
  retractionIn,
  type Checkpoint,
  type DocumentPreview,
  type ImportAnswers,
  type ImportDocument,
  type ImportFormat,
  type ImportItem,
  type ImportOverview,
  type OpenedFile,
  type RejectDetails,
} from '#client/clinical';
import {
  blobSource,
  importedRecord,
  restoreFile,
  knownPatients,
  restoreWithdrawn,
  withdrawImported,
  writeOwnerOnce,
  type Progress,
  type UploadedRecord,
  type UploadRecord,
} from '#client/sdk';
import { loadFastGroup } from '../account/worker-backend.ts';
import { currentInstitutions } from '../institutions.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import { tryRefreshSummary } from '../record/refresh-summary.ts';
import { ownChartAccess, patientReference, type ChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';

/** How far a file has come. Plain data: the page keeps it and gives it back to go on. */
export interface BrowserImportReport {
  format: ImportFormat;
  isDone: boolean;
  /** Stored by this import. */
  taken: number;
  /** Of what was stored, to take it back. */
  ids: string[];
  /** The records that hold the contents of its documents. */
  parts?: string[];
  /** The first of the documents that were stored, which `taken` includes. */
  documents: DocumentPreview[];
  /** Documents that were stored or found, from the first on. */
  documentsDone: number;
  /** The versions by which it withdrew what an earlier import stored, and the source deleted or called an error. */
  withdrawn: string[];
  /** In the record before, byte for byte: also what a paused batch brought in whose answer nobody waited for. */
  known: number;
  /** Records after the checkpoint that `taken` includes. A resumed import finds them, and must not count them as known. */
  takenAhead?: number;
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

/** A folder, or several files that were chosen together. */
export interface ChosenFolder {
  name: string;
  /** Bytes of all its files. */
  size: number;
  files: readonly { path: string; file: File }[];
}

export interface ImportPreviewInput extends WriteTarget {
  file: File | ChosenFolder;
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
  const chart = await requireWriteAccess(context, input.patient ?? '');
  const { buildImportOverview, ImportOverviewBuilder } = await import('./importers.ts');
  let file: OpenedFile;
  try {
    file = await opened(input, patientReference(chart), context.signal);
  } catch (error) {
    if (!(error instanceof RecordsError) || error.code !== 'too-large') throw error;
    // Only archives and folders are measured before they are read. The overview names the limit.
    return { ...new ImportOverviewBuilder('').view('zip'), failure: importFailure(error) };
  }
  return await buildImportOverview(file, patientReference(chart), {
    onBytes: (done) => context.progress({ what: 'read', done, total: input.file.size }),
    knownOf: () => knownPatients(chart.client, chart.patient, chart.options),
  });
}

type Undoable = Pick<BrowserImportReport, 'ids' | 'withdrawn' | 'parts'>;

/** What the newest import stored, so that it can be taken back later and on another device. */
export interface LastImport extends Undoable {
  /** Of the file. */
  name: string;
  atMs: number;
}
const LAST = 'last-import';
const isLeft = ({ ids, withdrawn, parts = [] }: Undoable): boolean =>
  ids.length + withdrawn.length + parts.length > 0;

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
  { ids, withdrawn, parts = [] }: Undoable,
): Promise<{ left: string[]; height: number }> {
  const chart = ownChartAccess(context);
  const restored = await restoreWithdrawn(chart.client, chart.patient, withdrawn.map(fromHex), chart.options);
  const all = [...withdrawn, ...ids, ...parts];
  let left = all;
  let height = Math.max(0, ...restored.map((record) => record.height));
  while (left.length > 0 && !context.signal.aborted) {
    const going = left.slice(0, ERASED_MAX);
    ({ height } = await chart.client.erasure.erase(chart.patient, going.map(fromHex), { summary: 'later' }));
    left = left.slice(ERASED_MAX);
    context.progress({ what: 'erased', done: all.length - left.length, total: all.length });
  }
  const last = await loadCachedView<LastImport>(chart.client, LAST);
  saveCachedView(chart.client, LAST, { ...last, ids: left, withdrawn: [], parts: [] });
  await tryRefreshSummary(chart);
  return { left, height };
}

const FILES_MAX = 100_000;
/** Several anchors, so that the SDK seals one while it commits another. */
const BATCH_RECORDS = 256;
const BATCH_BYTES = 8 * 1024 * 1024;
/** From this many records on, WebAssembly saves more time than its download takes. */
const FAST_GROUP_RECORDS_MIN = 64;
const LISTED_MAX = 200;

/**
 * Reads a file bit by bit, seals what is in it and stores it. What was stored when the page stops it stays, and the
 * report says where to go on: nothing is stored twice, and nothing is counted twice.
 */
export async function importFile(context: WorkerContext, input: ImportInput): Promise<BrowserImportReport> {
  const chart = await requireWriteAccess(context, input.patient ?? '');
  // First: else her doctors would take the Patient of the file for her, and her own allergies for somebody else's.
  await writeOwnerOnce(chart.client, chart.patient, chart.options);
  const { name } = input.file;
  const last = isOwn(chart) ? await loadCachedView<LastImport>(chart.client, LAST) : undefined;
  const isAgain = input.isAgain === true || (last?.name === name && !isLeft(last));
  const report = await storeFile(context, chart, { ...input, isAgain });
  rememberImport(chart, name, report);
  return report;
}

/** Undoing an import erases records, which a doctor may not do. */
const isOwn = ({ client, patient }: ChartAccess): boolean => equalBytes(patient, client.keys.id);

function rememberImport(chart: ChartAccess, name: string, report: Undoable): void {
  const { ids, withdrawn, parts = [] } = report;
  if (isOwn(chart) && isLeft(report))
    saveCachedView(chart.client, LAST, { name, atMs: Date.now(), ids, withdrawn, parts });
}

/** Whose the records of each chosen person are. Only a file that names people is read a second time for this. */
async function settledSubjects(context: WorkerContext, { patient = '', file, answers = {} }: ImportInput) {
  const { people: chosen, ...others } = answers;
  if (chosen === undefined) return undefined;
  const { selectPeople, settleSubjects } = await import('./importers.ts');
  const quiet = { ...context, progress: () => undefined };
  const { people } = await previewImport(quiet, { patient, file, answers: others });
  return settleSubjects(selectPeople(people, chosen));
}

async function storeFile(
  context: WorkerContext,
  chart: ChartAccess,
  input: ImportInput,
): Promise<BrowserImportReport> {
  const { client, patient } = chart;
  const { signal } = context;
  const subjects = await settledSubjects(context, input);
  const { format, items, documents } = await opened(input, patientReference(chart), signal, subjects);
  let report: BrowserImportReport =
    input.resume ?? emptyReport(currentInstitutions(client).length, { size: input.file.size, format });
  let batch: UploadRecord[] = [];
  let batchBytes = 0;
  /** What the file has beside records since the last batch: it counts when that batch is stored. */
  let others: ImportItem[] = [];
  let pending: ImportItem | undefined;
  let withdrawing: ImportItem[] = [];
  let failure: BrowserImportReport['failure'];
  const flush = async (): Promise<void> => {
    const uploaded: UploadedRecord[] = [];
    const onUploaded = (record: UploadedRecord): void => void uploaded.push(record);
    const onProgress = ({ what, done, total }: Progress): void => {
      if (what !== 'anchored' || pending === undefined) return;
      const bytes = Math.floor(((pending.bytesRead - report.bytesRead) * done) / total);
      context.progress({ what: 'imported', done: report.bytesRead + bytes, total: report.bytesTotal });
    };
    const init = { patient, records: batch, isRestoring: input.isAgain ?? false, onUploaded };
    try {
      if (batch.length >= FAST_GROUP_RECORDS_MIN) void loadFastGroup();
      if (batch.length > 0) await client.records.uploadOnce(init, { signal, onProgress, summary: 'later' });
    } finally {
      // A pause can come between two anchors of a batch. What is committed must be counted, and possible to undo.
      report = withUploaded(report, uploaded);
    }
    report = counted(report, { others, pending, records: batch.length });
    const withdrawn = await withdrawImported(client, patient, withdrawing, { signal });
    report = { ...report, withdrawn: [...report.withdrawn, ...withdrawn.map(toHex)] };
    [batch, others, withdrawing, batchBytes] = [[], [], [], 0];
    context.progress({ what: 'imported', done: report.bytesRead, total: report.bytesTotal });
  };
  try {
    for await (const item of items) {
      if (item.kind === 'record') {
        const record = importedRecord(item, { author: toHex(client.keys.id) });
        const onPart = (id: Uint8Array): void => {
          report = { ...report, parts: [...(report.parts ?? []), toHex(id)] };
        };
        if (!(await restoreFile(client, { patient, item, record, onPart }, { signal, summary: 'later' })))
          others.push({ ...item, kind: 'reject', code: 'file-missing' });
        batch.push(record);
        batchBytes += record.resource.length;
      } else others.push(item);
      if (retractionIn(item) !== undefined) withdrawing.push(item);
      pending = item;
      if (batch.length >= BATCH_RECORDS || batchBytes >= BATCH_BYTES || batch.length === 0) await flush();
      // Between two batches everything is either stored or not begun.
      if (signal.aborted && batch.length === 0) return report;
    }
    await flush();
  } catch (error) {
    // Stopped by the person: what is stored is stored, the rest comes with the next start.
    if (signal.aborted) return report;
    if (!(error instanceof RecordsError)) throw error;
    // A file that breaks off: what came before the break is whole, and is stored.
    await flush();
    failure = importFailure(error);
  }
  report = await storeDocuments(context, chart, input.file.name, documents, report);
  if (report.documentsDone < documents.length) return report;
  if (report.taken > 0) await tryRefreshSummary(chart);
  // After a failure, the whole file begins anew.
  return {
    ...report,
    isDone: true,
    ...(failure ? { checkpoint: null, failure } : { bytesRead: report.bytesTotal }),
  };
}

/** Stores the documents that the report does not count yet, until the person pauses. */
async function storeDocuments(
  context: WorkerContext,
  chart: ChartAccess,
  name: string,
  all: readonly ImportDocument[],
  before: BrowserImportReport,
): Promise<BrowserImportReport> {
  const { client, patient } = chart;
  const { signal } = context;
  const { importDocuments, previewDocument } = await import('./importers.ts');
  const report = { ...before, ids: [...before.ids], documents: [...before.documents] };
  const parts = new Set(before.parts);
  const documents = all.slice(before.documentsDone);
  const total = documents.reduce((sum, { size }) => sum + size, 0);
  let done = 0;
  const imported = importDocuments(
    client,
    {
      patient,
      documents,
      onPart: (id) => parts.add(toHex(id)),
      onProgress: ({ size }, { stored }) =>
        context.progress({ what: 'imported', done: done + Math.min(stored, size), total }),
    },
    { signal, summary: 'later' },
  );
  try {
    for await (const { document, stored } of imported) {
      done += document.size;
      report.documentsDone += 1;
      report[stored ? 'taken' : 'known'] += 1;
      if (stored === undefined) continue;
      report.ids.push(toHex(stored.recordId));
      report.holders = Math.min(report.holders, stored.holders ?? report.holders);
      report.height = Math.max(report.height, stored.height);
      if (report.documents.length < LISTED_MAX)
        report.documents.push(previewDocument(document, stored.details));
    }
  } catch (error) {
    if (!signal.aborted) {
      // The page gets no report, but what was stored can still be undone.
      rememberImport(chart, name, { ...report, parts: [...parts] });
      throw error;
    }
  }
  return { ...report, parts: [...parts] };
}

/** A column of notes, or a file of the operating system, is reported but is not a record that was lost. */
const NOT_LOST: ReadonlySet<string> = new Set(['column-unknown', 'system-file', 'package-file']);

interface Batch {
  others: readonly ImportItem[];
  /** The last item that is settled with it. */
  pending: ImportItem | undefined;
  /** Number of its records, each of which was either stored or known. */
  records: number;
}

function withUploaded(report: BrowserImportReport, uploaded: readonly UploadedRecord[]): BrowserImportReport {
  return {
    ...report,
    taken: report.taken + uploaded.length,
    takenAhead: (report.takenAhead ?? 0) + uploaded.length,
    ids: [...report.ids, ...uploaded.map(({ recordId }) => toHex(recordId))],
    holders: Math.min(report.holders, ...uploaded.map(({ holders }) => holders)),
    height: Math.max(report.height, ...uploaded.map(({ height }) => height)),
  };
}

function counted(report: BrowserImportReport, batch: Batch): BrowserImportReport {
  const { others, pending, records } = batch;
  const { takenAhead = 0 } = report;
  const rejects = others.flatMap((item) =>
    item.kind === 'reject'
      ? [{ line: item.line, code: item.code, ...(item.about ? { about: item.about } : {}) }]
      : [],
  );
  const lost = rejects.filter(({ code }) => !NOT_LOST.has(code));
  return {
    ...report,
    known: report.known + Math.max(0, records - takenAhead),
    takenAhead: Math.max(0, takenAhead - records),
    duplicates: report.duplicates + others.length - rejects.length,
    rejected: report.rejected + lost.reduce((sum, { about }) => sum + (about?.count ?? 1), 0),
    rejects: [...report.rejects, ...rejects].slice(0, LISTED_MAX),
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
    documents: [],
    documentsDone: 0,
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
  subjects?: ReadonlyMap<string, 'patient' | 'other'>,
): Promise<OpenedFile> {
  const { openFolder, openRecords, seekableFolderFile, sortFolder } = await import('./importers.ts');
  const checkpoint = resume?.checkpoint ?? null;
  const going = checkpoint === null ? {} : { checkpoint };
  const options = {
    ...answers,
    name: file.name,
    subject,
    signal,
    keepsDocuments: true,
    ...going,
    ...(subjects && { subjects }),
  };
  if (!('files' in file)) return await openRecords(blobSource(file), options);
  if (file.files.length > FILES_MAX) throw new RecordsError('too-large', { filesMax: FILES_MAX });
  const files = file.files
    // A checkpoint needs the same order each time.
    .toSorted((a, b) => (a.path < b.path ? -1 : 1))
    .map(({ path, file: one }) => seekableFolderFile(path, blobSource(one), one.lastModified));
  return await openFolder(await sortFolder(files), options);
}
