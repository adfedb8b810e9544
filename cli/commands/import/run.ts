import { readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import {
  DATE_ORDERS,
  IMPORT_FORMATS,
  isObject,
  previewDocument,
  RecordsError,
  retractionIn,
  SPREADSHEET_EPOCHS,
  type Checkpoint,
  type DocumentPreview,
  type ImportAnswers,
  type ImportDocument,
  type ImportItem,
  type RejectDetails,
} from '#client/clinical';
import {
  ClientError,
  importDocuments,
  importedRecord,
  restoreFile,
  withdrawImported,
  type PhrClient,
  type Progress,
  type UploadRecord,
} from '#client/sdk';
import { UsageError } from '../../command.ts';
import { toHex } from '#crypto';

/** Records that are sealed and anchored before the next checkpoint is written. */
const BATCH_RECORDS = 256;
const BATCH_BYTES = 8 * 1024 * 1024;
/** Rejects and duplicates that are listed one by one; all are counted. */
const LISTED_MAX = 200;
const CHECKPOINT_BYTES_MAX = 1024 * 1024;

/** Files are read otherwise than under version 1: an import of then begins anew, and finds what it stored. */
const checkpointSchema = z.strictObject({
  version: z.literal(2),
  patient: z.string().regex(/^[0-9a-f]{64}$/),
  checkpoint: z.strictObject({
    format: z.enum([...IMPORT_FORMATS, 'folder']),
    items: z.number().int().min(0),
    fingerprint: z.string().regex(/^[0-9a-f]{16}$/),
  }),
  /** What was said of the file: read otherwise, it would be another one. */
  answers: z
    .strictObject({
      zone: z.string(),
      units: z.array(z.strictObject({ measure: z.string().optional(), unit: z.string() })),
      dateOrder: z.enum(DATE_ORDERS),
      daysSince: z.literal(SPREADSHEET_EPOCHS),
      columns: z.record(z.string(), z.string()),
      people: z.array(z.string()),
    })
    .partial()
    .optional(),
});

export interface ImportReport {
  uploaded: number;
  /** The same reading or resource twice in this file. */
  duplicates: number;
  /** On the network already, byte for byte, by proof of the ledger. */
  anchoredBefore: number;
  /** Stored by an earlier import, and now deleted or entered in error. */
  withdrawn: number;
  /** The first of the files that were stored as they are; they count as uploaded. Absent when there are none. */
  documents?: (DocumentPreview & { file: string })[];
  /** By code. */
  rejected: Record<string, number>;
  /** The first of them, with lines. */
  listed: { line: number; what: string; about?: RejectDetails }[];
  /** Lines that were left out beyond those. */
  unlisted: number;
  bytes: number;
  /** Newest block that holds one of the records; null when nothing was uploaded. */
  height: number | null;
}

export const emptyImportReport = (): ImportReport => ({
  uploaded: 0,
  duplicates: 0,
  anchoredBefore: 0,
  withdrawn: 0,
  rejected: {},
  listed: [],
  unlisted: 0,
  bytes: 0,
  height: null,
});

/** Where an earlier run stopped; undefined when there was none. @throws UsageError */
export function readImportCheckpoint(
  file: string,
  patient: string,
): (Checkpoint & { readonly answers?: ImportAnswers }) | undefined {
  let text: string;
  try {
    if (statSync(file).size > CHECKPOINT_BYTES_MAX) throw new UsageError('the checkpoint is too long');
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if (error instanceof UsageError) throw error;
    return undefined;
  }
  let parsed: z.infer<typeof checkpointSchema>;
  try {
    const value: unknown = JSON.parse(text);
    if (isObject(value) && value['version'] === 1) return undefined;
    parsed = checkpointSchema.parse(value);
  } catch {
    throw new UsageError('the checkpoint is not valid; remove it to start again');
  }
  if (parsed.patient !== patient)
    throw new UsageError('the checkpoint belongs to an import for another patient');
  const { checkpoint, answers } = parsed;
  return answers === undefined ? checkpoint : { ...checkpoint, answers: answers as ImportAnswers };
}

function writeCheckpoint(
  file: string,
  patient: string,
  checkpoint: Checkpoint,
  answers?: ImportAnswers,
): void {
  writeFileSync(`${file}.new`, JSON.stringify({ version: 2, patient, checkpoint, answers }), { mode: 0o600 });
  renameSync(`${file}.new`, file);
}

export interface ImportRun {
  readonly client: PhrClient;
  readonly patient: Uint8Array;
  /** Hex of the same. */
  readonly patientId: string;
  /** Studies for which every record is sealed too. */
  readonly labels?: readonly string[];
  readonly items: AsyncIterable<ImportItem>;
  /** Stored after the items. */
  readonly documents?: readonly ImportDocument[];
  /** Rewritten after every batch, removed at the end. */
  readonly checkpointFile: string;
  /** With which the items are read; kept with the place. */
  readonly answers?: ImportAnswers;
  readonly signal: AbortSignal;
  /** How long to wait for a node that is away or busy. */
  readonly patienceMs?: number;
  /** Store anew what was erased, because an import of this file was taken back. */
  readonly isAgain?: boolean;
  /** Told of every record that this import stored, by its id. */
  onStored?(ids: readonly Uint8Array[]): void;
  /** And of the versions by which it withdrew what an earlier one stored. */
  onWithdrawn?(versions: readonly Uint8Array[]): void;
  /** And of the records that hold the contents of its documents. */
  onPart?(id: Uint8Array): void;
  onDocumentProgress?(document: ImportDocument, storedBytes: number): void;
  onProgress?(report: ImportReport, progress: ImportProgress): void;
}

export interface ImportProgress {
  /** Of the file: everything before is on the network, known or left out. */
  readonly safeBytes: number;
  /** What is done with the records that are on their way; null while the file is read. */
  readonly step: Progress | null;
}

function countSkipped(report: ImportReport, item: Exclude<ImportItem, { kind: 'record' }>): void {
  const about = item.kind === 'reject' ? item.about : undefined;
  if (item.kind === 'duplicate') report.duplicates += 1;
  else report.rejected[item.code] = (report.rejected[item.code] ?? 0) + (about?.count ?? 1);
  const what = item.kind === 'duplicate' ? 'duplicate' : item.code;
  if (report.listed.length < LISTED_MAX)
    report.listed.push({ line: item.line, what, ...(about === undefined ? {} : { about }) });
  else report.unlisted += 1;
}

/**
 * Uploads what an importer hands over, in batches, and keeps count in `report`, which stays true when this throws.
 *
 * A batch is on the ledger before its checkpoint is on the disk: after a crash between the two the next run finds
 * that batch anchored and goes on behind it.
 * @throws ClientError, RecordsError
 */
export async function runImport(run: ImportRun, report: ImportReport): Promise<void> {
  let batch: UploadRecord[] = [];
  let batchBytes = 0;
  /** Items that take back what an earlier import stored. */
  let withdrawing: ImportItem[] = [];
  let newest: Checkpoint | undefined;
  const authorId = toHex(run.client.keys.id);
  let safeBytes = 0;
  const flush = async (isLast = false): Promise<void> => {
    if (batch.length > 0) await uploadBatch(run, report, batch, safeBytes);
    const withdrawn = await withdrawImported(run.client, run.patient, withdrawing, { signal: run.signal });
    run.onWithdrawn?.(withdrawn);
    report.withdrawn += withdrawn.length;
    withdrawing = [];
    batch = [];
    batchBytes = 0;
    if (newest && !isLast) writeCheckpoint(run.checkpointFile, run.patientId, newest, run.answers);
    safeBytes = report.bytes;
    run.onProgress?.(report, { safeBytes, step: null });
  };
  const take = async (item: ImportItem): Promise<void> => {
    report.bytes = item.bytesRead;
    newest = item.checkpoint;
    if (retractionIn(item) !== undefined) withdrawing.push(item);
    if (item.kind === 'record') {
      const record = importedRecord(item, { author: authorId, labels: run.labels ?? [] });
      const file = { patient: run.patient, item, record, onPart: (id: Uint8Array) => run.onPart?.(id) };
      if (!(await restoreFile(run.client, file, { signal: run.signal, summary: 'later' })))
        countSkipped(report, { ...item, kind: 'reject', code: 'file-missing' });
      batch.push(record);
      batchBytes += item.bytes.length;
      return;
    }
    countSkipped(report, item);
  };
  const finish = async (): Promise<void> => {
    await flush(true);
    // Without a checkpoint, the next run goes through the file anew and finds what is stored.
    rmSync(run.checkpointFile, { force: true });
    await uploadDocuments(run, report);
    await refreshSummary(run);
  };
  try {
    for await (const item of run.items) {
      run.signal.throwIfAborted();
      await take(item);
      if (batch.length >= BATCH_RECORDS || batchBytes >= BATCH_BYTES) await flush();
      else run.onProgress?.(report, { safeBytes, step: null });
    }
  } catch (error) {
    // A file that breaks off: what came before the break is whole, and is stored.
    if (error instanceof RecordsError) await finish();
    throw error;
  }
  await finish();
}

async function uploadDocuments(run: ImportRun, report: ImportReport): Promise<void> {
  const { client, patient, documents = [], labels = [], signal, patienceMs } = run;
  const imported = importDocuments(
    client,
    {
      patient,
      documents,
      labels,
      onPart: (id) => run.onPart?.(id),
      onProgress: (document, { stored }) => run.onDocumentProgress?.(document, stored),
    },
    { signal, summary: 'later', ...(patienceMs === undefined ? {} : { patienceMs }) },
  );
  for await (const { document, stored } of imported) {
    if (stored === undefined) {
      report.anchoredBefore += 1;
      continue;
    }
    run.onStored?.([stored.recordId]);
    report.uploaded += 1;
    report.height = Math.max(report.height ?? 0, stored.height);
    report.documents ??= [];
    if (report.documents.length < LISTED_MAX)
      report.documents.push({ ...previewDocument(document, stored.details), file: stored.file });
  }
}

async function uploadBatch(
  run: ImportRun,
  report: ImportReport,
  records: UploadRecord[],
  safeBytes: number,
): Promise<void> {
  const { client, patient, signal, patienceMs } = run;
  let sent = 0;
  const options = {
    signal,
    summary: 'later' as const,
    ...(patienceMs === undefined ? {} : { patienceMs }),
    onProgress: (step: Progress) => {
      if (step.what === 'anchored') sent = step.done;
      run.onProgress?.(report, { safeBytes, step });
    },
  };
  const once = client.records.uploadOnce({ patient, records, isRestoring: run.isAgain === true }, options);
  const { uploaded, anchored } = await once.catch((error: unknown) => {
    // This much of the batch is on the ledger; the next run finds it there.
    report.uploaded += sent;
    throw error;
  });
  report.anchoredBefore += anchored;
  report.uploaded += uploaded.length;
  run.onStored?.(uploaded.map(({ recordId }) => recordId));
  for (const { height } of uploaded) report.height = Math.max(report.height ?? 0, height);
}

/** The import stands even if this fails: the summary is then marked as behind, and the next write tries again. */
async function refreshSummary({ client, patient, signal }: ImportRun): Promise<void> {
  try {
    await client.emergencies.refresh(patient, { signal });
  } catch (error) {
    if (!(error instanceof ClientError || error instanceof RecordsError)) throw error;
  }
}
