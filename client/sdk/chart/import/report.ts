import {
  TABLE_DOUBTS,
  type Checkpoint,
  type DocumentPreview,
  type FilePerson,
  type ImportFormat,
  type ImportOverview,
  type RejectCode,
  type SkippedImportItem,
  type UncheckedReason,
  type UnmappedCode,
} from '#client/clinical';
import type { UploadedRecord } from '../../records/store/seal-and-upload.ts';

/**
 * The result of an import, as plain JSON. Its lists are limited to 200 items of each kind, but its counts are
 * complete.
 */
export interface ImportReport {
  format: ImportFormat;
  /** False if the import is unfinished and can be resumed. */
  isDone: boolean;
  /** Records and documents that this import stored. */
  stored: number;
  /** Records and documents that were stored before. That includes records which the patient has erased: they stay erased. */
  alreadyPresent: number;
  /** Older records that are now marked as entered in error, because the file deletes or retracts them. */
  withdrawn: number;
  /** The number of duplicate records within the file. */
  duplicates: number;
  /** Records and values that were not imported. `skipped` says why. */
  rejected: number;
  /** Counts by reason. They include notices that involve no loss, such as an ignored column of notes. */
  rejectedByCode: Partial<Record<RejectCode, number>>;
  /** The first rejected and repeated items, in the order in which they were read. */
  skipped: (SkippedImportItem | { readonly line: number; readonly code: 'duplicate' })[];
  /** The number of rejected and duplicate items that did not fit in `skipped`. */
  unlisted: number;
  /** The first documents that were stored, each with its file's id in hex. */
  documents: (DocumentPreview & { file: string })[];
  /** Everybody whom the file is about. `isTaken` says whose records were imported. */
  people: readonly FilePerson[];
  /** The file's tables, with what each column was read as. */
  tables: ImportOverview['tables'];
  /** What the file leaves open. Answer it in the options, and import the file again to store the rest. */
  questions: ImportOverview['questions'];
  /** Records that are converted from another FHIR version when read, and those that cannot be read safely. */
  readability: { converted: number; unsafe: number };
  /** Stored records that raised an urgent alert. */
  urgent: number;
  /** Stored results that were not checked for urgent values, by reason. Vital signs of earlier months are not counted. */
  unchecked: Partial<Record<UncheckedReason, number>>;
  /** The first test codes and flags that had no known meaning. */
  unmapped: UnmappedCode[];
  /** The offset up to which the file has been processed. */
  bytesRead: number;
  /** The newest block with a stored record, or null. */
  height: number | null;
  /** The lowest number of institutions that hold a copy of any stored record, or null. */
  holders: number | null;
  /**
   * Whether `chart.undoImport` would undo this import. If a repeated import stored nothing, an undo applies
   * to the earlier import instead.
   */
  canUndo: boolean;
  /** The reason why the file could not be read to its end. The records before that point are stored. */
  failure?: NonNullable<ImportOverview['failure']>;
  /** Where a resumed import continues to read. */
  checkpoint: Checkpoint | null;
  /**
   * Used for counting after a resume: the items processed, and the hex ids of records that were sent without
   * a response.
   */
  position: { records: number; documents: number; unconfirmed: string[] };
}

export const LISTED_MAX = 200;
/** Codes that are reported but do not mean that a record was lost. */
const NO_LOSS: ReadonlySet<RejectCode> = new Set([
  'document-alone',
  'file-erased',
  'earlier-state',
  'column-unknown',
  'system-file',
  'package-file',
  'hl7-problem',
  'alert-limits',
  ...TABLE_DOUBTS,
]);

export const emptyReport = (format: ImportFormat): ImportReport => ({
  format,
  isDone: false,
  stored: 0,
  alreadyPresent: 0,
  withdrawn: 0,
  duplicates: 0,
  rejected: 0,
  rejectedByCode: {},
  skipped: [],
  unlisted: 0,
  documents: [],
  people: [],
  tables: [],
  questions: [],
  readability: { converted: 0, unsafe: 0 },
  urgent: 0,
  unchecked: {},
  unmapped: [],
  bytesRead: 0,
  height: null,
  holders: null,
  canUndo: false,
  checkpoint: null,
  position: { records: 0, documents: 0, unconfirmed: [] },
});

export function countSkipped(report: ImportReport, item: ImportReport['skipped'][number]): void {
  const listedDuplicates = Math.min(report.duplicates, LISTED_MAX);
  const listed = item.code === 'duplicate' ? listedDuplicates : report.skipped.length - listedDuplicates;
  if (listed < LISTED_MAX) report.skipped.push(item);
  else report.unlisted += 1;
  if (item.code === 'duplicate') {
    report.duplicates += 1;
    return;
  }
  const count = item.about?.count ?? 1;
  report.rejectedByCode[item.code] = (report.rejectedByCode[item.code] ?? 0) + count;
  if (!NO_LOSS.has(item.code)) report.rejected += count;
}

export function countStored(
  report: ImportReport,
  id: string,
  {
    height,
    holders = null,
    screening,
  }: Pick<UploadedRecord, 'height' | 'screening'> & { readonly holders?: number | null },
): void {
  if (screening !== undefined) countScreening(report, screening);
  report.stored += 1;
  report.position.unconfirmed = report.position.unconfirmed.filter((one) => one !== id);
  report.height = Math.max(report.height ?? 0, height);
  if (holders !== null) report.holders = Math.min(report.holders ?? holders, holders);
}

function countScreening(report: ImportReport, screening: NonNullable<UploadedRecord['screening']>): void {
  if (screening.isUrgent) report.urgent += 1;
  for (const reason of screening.unchecked) report.unchecked[reason] = (report.unchecked[reason] ?? 0) + 1;
  for (const code of screening.unmapped) {
    const isListed = report.unmapped.some(
      (one) =>
        one.code === code.code &&
        one.kind === code.kind &&
        one.facility === code.facility &&
        one.system === code.system,
    );
    if (!isListed && report.unmapped.length < LISTED_MAX) report.unmapped.push(code);
  }
}

/**
 * Advances the position past items that are now in the chart. Items that this import did not store count as
 * already present.
 */
export function countSettled(report: ImportReport, kind: 'records' | 'documents', count: number): void {
  const { position } = report;
  position[kind] += count;
  report.alreadyPresent = Math.max(0, position.records + position.documents - report.stored);
}
