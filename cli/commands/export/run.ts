import { equalBytes, toHex } from '#crypto';
import { readGrant, stateKeys } from '#consensus/ledger';
import {
  auditEventsOf,
  bundleOf,
  encodeResource,
  encodeSummary,
  exportEntriesOf,
  exportForResearch,
  ndjsonOf,
  parseResource,
  SummaryCollector,
  type ExportEntry,
  type ResearchReport,
  type Resource,
} from '#client/clinical';
import {
  accountPatient,
  listAttachedFiles,
  recordedBy,
  type CallOptions,
  type Hit,
  type PhrClient,
  type SearchGap,
} from '#client/sdk';
import { UsageError } from '../../command.ts';
import { writeBulkFolder } from './bulk-data.ts';
import { writeBundleWithAttachments, writeTarArchive, type AttachmentCounts } from './attachments.ts';
import { findRecordsToExport, openRecordsToExport, spooledRecord, type ExportedRecord } from './records.ts';
import type { ExportSpool } from './spool.ts';
import { setImmediate } from 'node:timers/promises';
import { consentEntry } from '../audit/render.ts';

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

export interface ExportRun {
  readonly client: PhrClient;
  readonly format: ExportFormat;
  readonly patient: Uint8Array;
  /** What somebody shared with this person; absent: her own records, or those of her patient. */
  readonly grant?: Uint8Array | undefined;
  /** `YYYY-MM` and `all`; absent: a whole life. */
  readonly months?: readonly string[];
  readonly timeMs: number;
  readonly options: CallOptions;
  readonly spool: ExportSpool;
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
  readonly attached?: AttachmentCounts;
  readonly research?: ResearchReport;
  /** Why records may be missing. */
  readonly gap?: SearchGap;
}

/**
 * Opens records and writes them in one of the formats. Somebody else's records are reported on the ledger as exported
 * before a byte of them is written.
 * @throws ClientError, UsageError when a grant is not for research
 */
export async function runExport(run: ExportRun): Promise<ExportReport> {
  const { hits, gap } = await findRecordsToExport(run);
  return { ...(await writeExport(run, hits)), ...(gap === undefined ? {} : { gap }) };
}

async function writeExport(run: ExportRun, hits: readonly Hit[]): Promise<ExportReport> {
  const counts = { records: 0, consents: 0, auditEvents: 0 };
  const hasFiles = run.format === 'everything' || run.format === 'archive';
  const naming: ExportedRecord[] = [];
  async function* records(): AsyncGenerator<ExportedRecord> {
    for await (const record of openRecordsToExport(run, hits)) {
      counts.records += 1;
      if (hasFiles && listAttachedFiles([record]).length > 0) naming.push(record);
      yield record;
    }
  }
  const entries = entriesIn(records());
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
      const write = run.format === 'archive' ? writeTarArchive : writeBundleWithAttachments;
      const attached = await write(run, withLedgerEntries(run, entries, counts), () => naming);
      return { ...counts, attached };
    }
    case 'ips':
      run.write(await exportPatientSummary(run, records()));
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

async function* entriesIn(records: AsyncIterable<ExportedRecord>): AsyncGenerator<ExportEntry> {
  for await (const record of records) yield* exportEntriesOf(record);
}

/** Behind the records what the ledger says of them, counted. */
async function* withLedgerEntries(
  run: ExportRun,
  entries: AsyncIterable<ExportEntry>,
  counts: { consents: number; auditEvents: number },
): AsyncGenerator<ExportEntry> {
  yield* entries;
  const consents = await consentsOf(run);
  counts.consents = consents.length;
  yield* consents;
  const { client, patient, options } = run;
  const context = { patient: toHex(patient), chainId: toHex(client.chainId) };
  for await (const line of client.audit.eachLine(patient, options)) {
    for (const event of auditEventsOf({ ...line, recordedBy: recordedBy(line.kind) }, context)) {
      counts.auditEvents += 1;
      yield { bytes: encodeResource(event) };
    }
  }
}

async function* resourcesIn(entries: AsyncIterable<ExportEntry>): AsyncGenerator<Resource> {
  for await (const { bytes } of entries) yield parseResource(bytes);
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
    return grant ? consentEntry(grant, toHex(patient), timeMs, { categories, months }) : [];
  });
}

const freshUrl = (): string => `urn:uuid:${crypto.randomUUID()}`;

/** The International Patient Summary of the patient, not of whoever else has a Patient in the record. */
async function exportPatientSummary(
  run: ExportRun,
  records: AsyncIterable<ExportedRecord>,
): Promise<Uint8Array> {
  const { client, patient, timeMs, options, grant } = run;
  const collector = new SummaryCollector<Hit>((hit) => resourcesOf(spooledRecord(run, hit)), timeMs);
  for await (const record of records) collector.add(record.hit, resourcesOf(record));
  const known = grant === undefined ? await accountPatient(client, patient, options) : undefined;
  const unknown = {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:phr-mesh:person', value: toHex(patient) }],
  };
  const record = await collector.record({ known, unknown, freshUrl }, async (done, total) => {
    options.onProgress?.({ what: 'read', done, total });
    await setImmediate();
    options.signal?.throwIfAborted();
  });
  const [documentId, compositionId] = [freshUrl(), freshUrl()];
  return encodeSummary({ documentId, compositionId, author: record.patient.fullUrl, timeMs, ...record });
}

const resourcesOf = (record: ExportedRecord | undefined): Resource[] =>
  record === undefined ? [] : exportEntriesOf(record).map(({ bytes }) => parseResource(bytes));
