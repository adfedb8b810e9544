import { closeSync, existsSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { equalBytes, toHex } from '#crypto';
import { readGrant, REPORT_RECORDS_MAX, stateKeys } from '#consensus/ledger';
import {
  auditEventsOf,
  bundleOf,
  CATEGORIES,
  consentOf,
  encodeResource,
  encodeSummary,
  exportEntriesOf,
  exportForResearch,
  ndjsonOf,
  parseResource,
  summaryRecord,
} from '#node/records';
import type { ExportEntry, ResearchReport, Resource } from '#node/records';
import { accountPatient, filesIn, recordedBy } from '#node/client';
import type { CallOptions, Hit, OpenedRecord, PhrClient } from '#node/client';
import { UsageError } from './command.ts';
import { writeBulkFolder } from './export-bulk.ts';
import { writeArchive, writeBundleWithFiles } from './export-files.ts';
import type { FileCounts } from './export-files.ts';

export const EXPORT_FORMATS = [
  'bundle',
  'ndjson',
  'bulk',
  'ips',
  'everything',
  'archive',
  'research',
] as const;
export type ExportFormat = (typeof EXPORT_FORMATS)[number];

/** As many as one line of the patient's audit list names: she gets no more lines for it. */
const OPENED_AT_ONCE = REPORT_RECORDS_MAX;

export interface ExportRun {
  readonly client: PhrClient;
  readonly format: ExportFormat;
  readonly patient: Uint8Array;
  /** What somebody shared with this person; absent: her own records, or those of her patient. */
  readonly grant?: Uint8Array;
  /** `YYYY-MM` and `all`; absent: a whole life. */
  readonly months?: readonly string[];
  readonly timeMs: number;
  readonly options: CallOptions;
  /** At the end, or over what was written at a position. */
  readonly write: (bytes: Uint8Array, position?: number) => void;
  /** Of bulk data, which has a file for each type. */
  readonly folder?: string;
}

export interface ExportReport {
  readonly records: number;
  readonly consents: number;
  readonly auditEvents: number;
  /** Of what the records name: in the formats that hold contents. */
  readonly attached?: FileCounts;
  readonly research?: ResearchReport;
}

/**
 * Opens records and writes them in one of the formats. Somebody else's records are reported on the ledger as exported
 * before a byte of them is written.
 * @throws ClientError, UsageError when a grant is not for research
 */
export async function runExport(run: ExportRun): Promise<ExportReport> {
  const hits = await hitsOf(run);
  const counts = { records: 0, consents: 0, auditEvents: 0 };
  const hasFiles = run.format === 'everything' || run.format === 'archive';
  const naming: OpenedRecord[] = [];
  const entries = entriesIn(run, hits, (record) => {
    counts.records += 1;
    if (hasFiles && filesIn([record]).length > 0) naming.push(record);
  });
  switch (run.format) {
    case 'ndjson':
      for await (const part of ndjsonOf(entries)) run.write(part);
      return counts;
    case 'bulk':
      if (run.folder === undefined) throw new UsageError('bulk data go into a folder');
      await writeBulkFolder(run.folder, run.timeMs, entries);
      return counts;
    case 'bundle':
      for await (const part of bundleOf(entries, { timeMs: run.timeMs })) run.write(part);
      return counts;
    case 'everything':
    case 'archive': {
      const consents = await consentsOf(run);
      const auditEvents = await accessesOf(run);
      const all = followedBy(entries, [...consents, ...auditEvents]);
      const write = run.format === 'archive' ? writeArchive : writeBundleWithFiles;
      const attached = await write(run, all, () => naming);
      return { ...counts, consents: consents.length, auditEvents: auditEvents.length, attached };
    }
    case 'ips':
      run.write(await summaryOf(run, entries));
      return counts;
    case 'research': {
      const { timeMs, client } = run;
      const research = await exportForResearch(resourcesIn(entries), {
        timeMs,
        random: (length) => client.backend.random(length),
        write: (line) => run.write(line),
      });
      return { ...counts, research };
    }
  }
}

/** The records in the clear, some at a time: those of a life with a wearable fit no memory. */
async function* entriesIn(
  { client, grant, options }: ExportRun,
  all: readonly Hit[],
  onRecord: (record: OpenedRecord) => void,
): AsyncGenerator<ExportEntry> {
  for (let at = 0; at < all.length; at += OPENED_AT_ONCE) {
    const hits = all.slice(at, at + OPENED_AT_ONCE);
    const ofAll: CallOptions = {
      ...options,
      onProgress: (step) =>
        options.onProgress?.(
          step.what === 'opened' ? { ...step, done: at + step.done, total: all.length } : step,
        ),
    };
    const records = grant
      ? (await client.sharing.openShared({ grant, hits }, ofAll)).records
      : await client.records.openAll(hits, ofAll);
    for (const record of records) {
      onRecord(record);
      yield* entriesOf(record);
    }
  }
}

async function* followedBy(
  first: AsyncIterable<ExportEntry>,
  rest: readonly ExportEntry[],
): AsyncGenerator<ExportEntry> {
  yield* first;
  yield* rest;
}

async function* resourcesIn(entries: AsyncIterable<ExportEntry>): AsyncGenerator<Resource> {
  for await (const { bytes } of entries) yield parseResource(bytes);
}

async function hitsOf(run: ExportRun): Promise<readonly Hit[]> {
  const { client, patient, options, grant } = run;
  const when = run.months === undefined ? {} : { months: run.months };
  if (grant) {
    const { terms } = await client.sharing.open(grant, options);
    if (run.format === 'research' && terms.purpose !== 'HRESCH')
      throw new UsageError('the grant is not for research: its purpose is not HRESCH');
    const { hits, complete } = await client.sharing.search({ grant, keywords: '*', ...when }, options);
    if (!complete) throw new UsageError('more records than one export takes; name fewer months');
    return hits;
  }
  const { hits, complete } = await client.records.search(
    { patient, categories: CATEGORIES, keywords: '*', ...when },
    options,
  );
  if (!complete) throw new UsageError('more records than one export takes; name fewer months');
  // A version that was amended is history; the newest one is the record.
  const newest = hits.filter(({ amendedBy }) => amendedBy === null);
  if (!equalBytes(patient, client.keys.id)) {
    for (let i = 0; i < newest.length; i += REPORT_RECORDS_MAX) {
      const ids = newest.slice(i, i + REPORT_RECORDS_MAX).map(({ recordId }) => recordId);
      await client.records.report(patient, ids, 'export', options);
    }
  }
  return newest;
}

const entriesOf = ({ mediaType, resource, hit }: OpenedRecord): ExportEntry[] =>
  exportEntriesOf({
    id: toHex(hit.recordId),
    patient: toHex(hit.patient),
    mediaType,
    bytes: resource,
    timeMs: hit.timeMs,
  });

async function accessesOf({ client, patient, options }: ExportRun): Promise<ExportEntry[]> {
  const { lines } = await client.audit.whoHasSeen(patient, options);
  const context = { patient: toHex(patient), chainId: toHex(client.chainId) };
  return lines.flatMap((line) =>
    auditEventsOf({ ...line, recordedBy: recordedBy(line.kind) }, context).map((event) => ({
      bytes: encodeResource(event),
    })),
  );
}

/** Grants that the vault knows the content of; the ledger has only a commitment to it. */
async function consentsOf({ client, patient, options, timeMs }: ExportRun): Promise<ExportEntry[]> {
  const known = client.vault.grants.filter((grant) => equalBytes(grant.patient, patient));
  const proven = await client.read(
    known.map(({ grant }) => stateKeys.grant(grant)),
    options,
  );
  return known.flatMap(({ grant: id, categories, months }) => {
    const grant = readGrant(proven.get, id);
    if (!grant) return [];
    const facts = {
      grant: toHex(id),
      patient: toHex(patient),
      delegate: toHex(grant.delegate),
      issuer: toHex(grant.issuer),
      categories,
      months,
      createdMs: grant.timeMs,
      expiresAtMs: grant.expiresAtMs,
      isRevoked: grant.revokedHeight !== null,
    };
    return [{ bytes: encodeResource(consentOf(facts, timeMs)) }];
  });
}

const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const freshUrl = (): string => `urn:uuid:${crypto.randomUUID()}`;

/** The International Patient Summary of the patient, not of whoever else has a Patient in the record. */
async function summaryOf(run: ExportRun, entries: AsyncIterable<ExportEntry>): Promise<Uint8Array> {
  const { client, patient, timeMs, options, grant } = run;
  const found = new Map<string, Resource>();
  for await (const resource of resourcesIn(entries)) {
    const id = resource['id'];
    found.set(typeof id === 'string' && UUID.test(id) ? `urn:uuid:${id}` : freshUrl(), resource);
  }
  const unique = [...found].map(([fullUrl, resource]) => ({ fullUrl, resource }));
  const known = grant === undefined ? await accountPatient(client, patient, options) : undefined;
  const unknown = {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:phr-mesh:person', value: toHex(patient) }],
  };
  const record = summaryRecord(unique, { known, unknown, nowMs: timeMs, freshUrl });
  const [documentId, compositionId] = [freshUrl(), freshUrl()];
  return encodeSummary({ documentId, compositionId, author: record.patient.fullUrl, timeMs, ...record });
}

/** @throws UsageError when there is something of that name, or no place for it */
export function requireFree(path: string): void {
  if (existsSync(path)) throw new UsageError(`${basename(path)} is there already, and is not overwritten`);
  if (!existsSync(dirname(path))) throw new UsageError(`there is no folder ${dirname(path)}`);
}

/** A file that is there whole or not at all, for its owner alone. @throws UsageError when there is one already */
export async function writeWhole<T>(
  file: string,
  work: (write: ExportRun['write']) => Promise<T>,
): Promise<T> {
  requireFree(file);
  const part = `${file}.part`;
  const handle = openSync(part, 'w', 0o600);
  let end = 0;
  try {
    const result = await work((bytes, position = end) => {
      for (let at = 0; at < bytes.length;)
        at += writeSync(handle, bytes, at, bytes.length - at, position + at);
      end = Math.max(end, position + bytes.length);
    });
    renameSync(part, file);
    return result;
  } catch (error) {
    rmSync(part, { force: true });
    throw error;
  } finally {
    closeSync(handle);
  }
}
