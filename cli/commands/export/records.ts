import { setImmediate } from 'node:timers/promises';
import { concatBytes, equalBytes, toHex, utf8 } from '#crypto';
import { REPORT_RECORDS_MAX } from '#consensus/ledger';
import type { CallOptions, Hit, OpenedRecord, SearchResult, StoredFile } from '#client/sdk';
import { CATEGORIES, parseOrigin, type JsonObject } from '#client/clinical';
import { UsageError } from '../../command.ts';
import type { ExportRun } from './run.ts';

/** As many as one line of the patient's audit list names: she gets no more lines for it. */
const OPEN_BATCH_SIZE = REPORT_RECORDS_MAX;

/** As much of a record as an export writes. */
export type ExportedRecord = Pick<OpenedRecord, 'hit' | 'mediaType' | 'resource' | 'origin'>;

/** What is to be exported now: looked for in every run, so that what was erased or amended during a break is left out. */
export async function findRecordsToExport(run: ExportRun): Promise<Pick<SearchResult, 'hits' | 'gap'>> {
  const { client, patient, options, grant } = run;
  const wanted = { keywords: '*', ...(run.months === undefined ? {} : { months: run.months }) };
  if (grant) {
    const { terms } = await client.sharing.open(grant, options);
    if (run.format === 'research' && terms.purpose !== 'HRESCH')
      throw new UsageError('the grant is not for research: its purpose is not HRESCH');
  }
  const found = grant
    ? await client.sharing.search({ grant, ...wanted }, options)
    : await client.records.search({ patient, categories: CATEGORIES, ...wanted }, options);
  if (!found.complete && found.gap === undefined)
    throw new UsageError('too many records for one export; choose fewer months');
  // A version that was amended is history; the newest one is the record.
  return grant ? found : { ...found, hits: found.hits.filter(({ amendedBy }) => amendedBy === null) };
}

/** The records in the clear, some at a time: those of a life with a wearable fit no memory. */
export async function* openRecordsToExport(
  run: ExportRun,
  all: readonly Hit[],
): AsyncGenerator<ExportedRecord> {
  const { options } = run;
  for (let at = 0; at < all.length; at += OPEN_BATCH_SIZE) {
    const hits = all.slice(at, at + OPEN_BATCH_SIZE);
    const spooled = hits.map((hit) => spooledRecord(run, hit));
    const missing = hits.filter((_, i) => spooled[i] === undefined);
    const count = (done: number): void =>
      options.onProgress?.({
        what: 'opened',
        done: at + hits.length - missing.length + done,
        total: all.length,
      });
    const onProgress: CallOptions['onProgress'] = (step) =>
      step.what === 'opened' ? count(step.done) : options.onProgress?.(step);
    const opened = missing.length === 0 ? [] : await open(run, missing, { ...options, onProgress });
    if (missing.length === 0) {
      count(0);
      await setImmediate();
    }
    options.signal?.throwIfAborted();
    const byName = new Map(opened.map((record) => [spoolKey(record.hit), record]));
    yield* hits.flatMap((hit, i) => spooled[i] ?? byName.get(spoolKey(hit)) ?? []);
  }
}

/** Undefined for one that was not opened yet, or is erased. */
export function spooledRecord({ spool }: ExportRun, hit: Hit): ExportedRecord | undefined {
  const bytes = spool.get(spoolKey(hit));
  if (bytes === undefined) return undefined;
  const end = 2 + (((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0));
  const [mediaType = '', origin] = new TextDecoder().decode(bytes.subarray(2, end)).split('\n');
  const record = { hit, mediaType, resource: bytes.subarray(end) };
  return origin === undefined ? record : { ...record, origin: parseOrigin(JSON.parse(origin) as JsonObject) };
}

/** The bytes of an attached file: those that an earlier run has, then the rest. */
export async function* attachmentChunks(
  { spool, options }: ExportRun,
  { file, stored }: { readonly file: string; readonly stored: StoredFile },
): AsyncGenerator<Uint8Array> {
  let from = 0;
  const name = (): string => `file/${file}/${from}`;
  for (let piece = spool.get(name()); piece !== undefined; piece = spool.get(name())) {
    from += piece.length;
    yield piece;
    await setImmediate();
    options.signal?.throwIfAborted();
  }
  for await (const piece of stored.pieces({ from })) {
    spool.put([[name(), piece]]);
    from += piece.length;
    yield piece;
  }
}

async function open(run: ExportRun, hits: readonly Hit[], options: CallOptions): Promise<ExportedRecord[]> {
  const { client, patient, grant, spool } = run;
  const ids = hits.map(({ recordId }) => recordId);
  if (!grant && !equalBytes(patient, client.keys.id))
    await client.records.report(patient, ids, 'export', run.options);
  const records = grant
    ? (await client.sharing.openShared({ grant, hits }, options)).records
    : await client.records.openAll(hits, options);
  spool.put(records.map((record) => [spoolKey(record.hit), encodeSpooledRecord(record)]));
  return [...records];
}

const spoolKey = ({ header }: Hit): string => `record/${toHex(header.bytes)}`;

/** u16 length and a head, then the resource. The head is the media type, with the origin on a second line. */
function encodeSpooledRecord({ mediaType, resource, origin }: ExportedRecord): Uint8Array {
  const type = utf8(
    mediaType.replaceAll('\n', ' ') + (origin === undefined ? '' : `\n${JSON.stringify(origin)}`),
  );
  return concatBytes(Uint8Array.of(type.length >> 8, type.length & 0xff), type, resource);
}
