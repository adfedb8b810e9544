import { toHex } from '#crypto';
import {
  blobSource,
  ClientError,
  FILE_BYTES_MAX,
  resourceRecord,
  type FileProgress,
  type UploadRecord,
} from '#client/sdk';
import { documentReference, encodeResource, type DocumentText, type TextCoverage } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { ownChartAccess, patientReference, type ChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { addDocument, isInlineDocument, singleDayPeriod, type WriteResult } from '../record/write-records.ts';

const UNNAMED_TYPE = 'application/octet-stream';
/** A node that is away for longer is left to the person: what is stored stays, and she goes on later. */
const PATIENCE_MS = 15 * 60_000;

export interface DocumentInput extends WriteTarget {
  /** Made by the page, for `setUploadPaused`. */
  upload: string;
  file: File;
  title: string;
  date: string;
  /** Hex: the upload that goes on. Another file is refused. */
  resumes?: string;
}

type IndexedInput = DocumentInput & { text: DocumentText | undefined };

export interface UploadResult extends WriteResult {
  /** Of a PDF: how much of its text can be searched. */
  text?: TextCoverage;
}

/** What a file that is on its way is known by. */
export type DiscardInput = Pick<DocumentInput, 'title' | 'date'> & { file: string; size: number };

/** Uploads that wait until the person goes on, by the name that the page gave them. */
const paused = new Map<string, PromiseWithResolvers<void>>();

/** Nothing more is sent of an upload, or it goes on; what is on its way arrives. */
export function setUploadPaused(
  _context: WorkerContext,
  { upload, isPaused }: { upload: string; isPaused: boolean },
): void {
  if (isPaused) {
    if (!paused.has(upload)) paused.set(upload, Promise.withResolvers<void>());
    return;
  }
  paused.get(upload)?.resolve();
  paused.delete(upload);
}

/**
 * A document of the patient: short ones that the page can show as one record, everything else as a file in parts. The
 * same file again goes on behind what is stored.
 */
export async function uploadDocument(context: WorkerContext, input: DocumentInput): Promise<UploadResult> {
  const chart = await requireWriteAccess(context, input.patient ?? '');
  const text = await pdfText(input.file);
  const written = await storeDocument(context, chart, { ...input, text });
  return { ...written, ...(text && { text: text.coverage }) };
}

/** Undefined for a file that is not a PDF. */
async function pdfText(file: File): Promise<DocumentText | undefined> {
  if (file.type !== 'application/pdf' && file.type !== '') return undefined;
  const { readPdf } = await import('./importers.ts');
  return (await readPdf(blobSource(file)))?.text;
}

async function storeDocument(
  context: WorkerContext,
  chart: ChartAccess,
  input: IndexedInput,
): Promise<WriteResult> {
  const { file, upload } = input;
  if (isInlineDocument(file)) return await addDocument(chart, input);
  if (file.size === 0 || file.size > FILE_BYTES_MAX)
    throw new ClientError('input-invalid', { what: 'size of the file' });
  const { signal } = context;
  // Who stops or locks is not kept waiting by a pause.
  const onAbort = (): void => setUploadPaused(context, { upload, isPaused: false });
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await send(context, chart, input);
  } finally {
    signal.removeEventListener('abort', onAbort);
    onAbort();
  }
}

async function send(context: WorkerContext, chart: ChartAccess, input: IndexedInput): Promise<WriteResult> {
  const { file, upload, resumes } = input;
  const contentType = file.type === '' ? UNNAMED_TYPE : file.type;
  const uploaded = await chart.client.files.upload(
    {
      patient: chart.patient,
      source: blobSource(file),
      mediaType: contentType,
      describe: (place) => shownAs(chart, { ...input, ...place, contentType }),
      ...(resumes === undefined ? {} : { resumes }),
      gate: async () => await paused.get(upload)?.promise,
      onProgress: (progress) => context.progress(stepOf(progress)),
    },
    { signal: context.signal, patienceMs: PATIENCE_MS },
  );
  return {
    id: toHex(uploaded.recordId),
    height: uploaded.height,
    holders: uploaded.holders,
    institutions: uploaded.institutions,
  };
}

/** The record that shows the file, and in whose compartment the parts lie: by its date alone. */
function shownAs(
  chart: ChartAccess,
  file: {
    url: string;
    size: number;
    contentType: string;
    title: string;
    date: string;
    text?: DocumentText | undefined;
  },
): UploadRecord {
  const subject = patientReference(chart);
  const reference = documentReference({
    ...file,
    id: crypto.randomUUID(),
    subject,
    period: singleDayPeriod(file.date),
  });
  return resourceRecord(reference, { bytes: encodeResource(reference), author: toHex(chart.client.keys.id) });
}

/**
 * Erases what is stored of a file that was never finished. Resolves with the number of its parts, and the block in which that was agreed: null when
 * nothing was stored.
 */
export async function eraseUnfinishedUpload(
  context: WorkerContext,
  { file, size, title, date }: DiscardInput,
): Promise<{ parts: number; height: number | null }> {
  const chart = ownChartAccess(context);
  const url = `urn:phr-mesh:file:${file}`;
  const { category, month } = shownAs(chart, { url, size, contentType: UNNAMED_TYPE, title, date });
  const { client, patient, options } = chart;
  return await client.files.discard({ patient, file, category, month }, options);
}

const stepOf = ({ phase, file, stored, size, holders, institutions }: FileProgress) => ({
  what: `file-${phase}`,
  done: stored,
  total: size,
  ...(file === null ? {} : { file }),
  ...(holders === null ? {} : { holders, institutions }),
});
