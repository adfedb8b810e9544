import { equalBytes, toHex } from '#crypto';
import { readGrant, stateKeys } from '#consensus/ledger';
import {
  auditEventsOf,
  bundleOf,
  encodeResource,
  encodeSummary,
  EntryLinker,
  exportEntriesOf,
  exportForResearch,
  ndjsonOf,
  parseResource,
  SummaryCollector,
  withOrigin,
  type ExportEntry,
  type ResearchDates,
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
  type NumberedAuditLine,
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

/** Between these the export looks whether it was interrupted. */
const SPOOL_READS_AT_ONCE = 256;

export interface ExportRun {
  readonly client: PhrClient;
  readonly format: ExportFormat;
  readonly patient: Uint8Array;
  /** What somebody shared with this person; absent: her own records, or those of her patient. */
  readonly grant?: Uint8Array | undefined;
  /** `YYYY-MM` and `all`; absent: a whole life. */
  readonly months?: readonly string[];
  /** For the research format; years by default. */
  readonly dates?: ResearchDates | undefined;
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
  /** Files that the records name, in a format that holds no contents. */
  readonly filesLeftOut?: number;
  /** Resources that the records refer to and that were never in the record. */
  readonly unresolved?: number;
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
  async function* records(): AsyncGenerator<ExportedRecord> {
    for await (const record of openRecordsToExport(run, hits)) {
      counts.records += 1;
      yield record;
    }
  }
  if (run.format === 'ips') {
    run.write(await exportPatientSummary(run, records()));
    return counts;
  }
  if (run.format === 'research') {
    const { timeMs, client, dates = 'years' } = run;
    const research = await exportForResearch(resourcesIn(entriesIn(records())), {
      timeMs,
      dates,
      random: (length) => client.backend.random(length),
      write: (line) => run.write(line),
    });
    return { ...counts, research };
  }
  const linker = new EntryLinker();
  const naming: ExportedRecord[] = [];
  for await (const record of records()) {
    if (listAttachedFiles([record]).length > 0) naming.push(record);
    for (const entry of exportEntriesOf(record)) linker.note(entry);
  }
  const files = await writeWholeRecord(run, { hits, linker, naming, counts });
  return { ...counts, ...files, ...(linker.unresolved > 0 && { unresolved: linker.unresolved }) };
}

interface OpenedExport {
  /** Their records are in the spool, and the linker has noted them. */
  readonly hits: readonly Hit[];
  readonly linker: EntryLinker;
  /** The records that name files. */
  readonly naming: readonly ExportedRecord[];
  readonly counts: { consents: number; auditEvents: number };
}

async function writeWholeRecord(
  run: ExportRun,
  { hits, linker, naming, counts }: OpenedExport,
): Promise<Pick<ExportReport, 'attached' | 'filesLeftOut'>> {
  async function* entries(): AsyncGenerator<ExportEntry> {
    for (const [i, hit] of hits.entries()) {
      if (i % SPOOL_READS_AT_ONCE === 0) await setImmediate();
      run.options.signal?.throwIfAborted();
      const record = spooledRecord(run, hit);
      if (record !== undefined) yield* exportEntriesOf(record);
    }
  }
  async function* linked(all: AsyncIterable<ExportEntry>): AsyncGenerator<ExportEntry> {
    for await (const entry of all) yield linker.link(entry);
    yield* linker.placeholders();
  }
  async function* lines(): AsyncGenerator<ExportEntry> {
    for await (const entry of entries()) yield linker.line(entry);
  }
  if (run.format === 'everything' || run.format === 'archive') {
    const write = run.format === 'archive' ? writeTarArchive : writeBundleWithAttachments;
    return { attached: await write(run, linked(withLedgerEntries(run, entries(), counts)), () => naming) };
  }
  if (run.format === 'bulk') {
    if (run.folder === undefined) throw new UsageError('a bulk export needs a folder');
    await writeBulkFolder(run.folder, run.timeMs, lines());
  } else {
    const parts =
      run.format === 'ndjson' ? ndjsonOf(lines()) : bundleOf(linked(entries()), { timeMs: run.timeMs });
    for await (const part of parts) run.write(part);
  }
  return naming.length === 0 ? {} : { filesLeftOut: naming.length };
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
  yield* consents.map((entry) => ({ ...entry, role: 'ledger' as const }));
  const { client, patient } = run;
  const context = { patient: toHex(patient), chainId: toHex(client.chainId) };
  for await (const line of linesWithRecipients(run)) {
    for (const event of auditEventsOf({ ...line, recordedBy: recordedBy(line.kind) }, context)) {
      counts.auditEvents += 1;
      yield { bytes: encodeResource(event), role: 'ledger' };
    }
  }
}

/** Audit lines whose recipients are read with one request. */
const RECIPIENTS_TOGETHER = 256;

async function* linesWithRecipients({ client, patient, options }: ExportRun) {
  const lines: NumberedAuditLine[] = [];
  const flush = async () => {
    const recipients = await client.audit.recipients(patient, lines, options);
    return lines.splice(0).map((line, i) => ({ ...line, recipient: recipients[i] }));
  };
  for await (const line of client.audit.eachLine(patient, options))
    if (lines.push(line) === RECIPIENTS_TOGETHER) yield* await flush();
  yield* await flush();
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
  record === undefined
    ? []
    : exportEntriesOf(record).map(({ bytes, origin }) =>
        withOrigin(parseResource(bytes), { ...origin, record: toHex(record.hit.recordId) }),
      );
