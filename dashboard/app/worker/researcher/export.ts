import { toHex } from '#crypto';
import {
  ClientError,
  currentRecords,
  MemorySpool,
  receivedShares,
  tryParseResource,
  type CallOptions,
  type KnownValue,
  type PhrClient,
  type RecordContent,
} from '#client/sdk';
import {
  cohortTable,
  exportForResearch,
  parseResource,
  type CohortRow,
  type ResearchDates,
  type Resource,
} from '#client/clinical';
import { allInstitutions } from '../institutions.ts';
import { listStudies, type StudyShareRow } from './studies.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

const FHIR = 'application/fhir+json';

export interface StudyExportInput {
  protocol: string;
  /** See `exportForResearch`. */
  dates?: ResearchDates;
}

/** The exported file, and counts of what was left out. */
export interface StudyExportResult {
  name: string;
  bytes: Uint8Array;
  /** The numeric measurements: summarised, and listed individually as CSV. */
  rows: CohortRow[];
  csv: Uint8Array;
  /** Patients whose grants were used. */
  patients: number;
  /** The number of records opened, each of which appears in its patient's audit list. */
  opened: number;
  written: number;
  /** Counts of the resources left out because their type cannot be exported. */
  leftOut: { type: string; count: number }[];
  /** The number rejected by the Safe Harbor check. */
  refused: number;
  /** The number of records that are not FHIR resources. */
  notFhir: number;
  persons: number;
  k: number;
  /** The number of access requests on the ledger. */
  accesses: number;
  /** The institutions that did not take part, without duplicates. */
  withoutNodes: string[];
  /** The number of shares that do not cover all records in their categories and months. */
  incomplete: number;
  /** The number of active shares that failed to open and are left out, including any whose study is unknown. */
  unread: number;
  /**
   * The shared categories in which some participants had no record, with the number of those participants.
   */
  emptyCategories: { category: string; patients: number }[];
}

/**
 * Opens all records of a study through the proxies, and exports them de-identified with new pseudonyms. It
 * all happens in this worker, so no node sees a record.
 *
 * @throws ClientError `no-access` if nothing is currently shared
 */
export async function exportStudy(
  context: WorkerContext,
  { protocol, dates = 'years' }: StudyExportInput,
): Promise<StudyExportResult> {
  const { client, options } = callerOf(context);
  const study = (await listStudies(context)).find(
    (one) => one.protocol === protocol && one.gap === undefined,
  );
  const live = study?.shared.filter(({ state }) => state === 'live') ?? [];
  if (live.length === 0) throw new ClientError('no-access', { what: 'nothing is shared now' });
  const grants = new Set(live.map(({ grant }) => grant));
  const { records, opened, openings, incomplete, unread } = await exportShares(client, grants, options);
  const exported = live.filter(({ grant }) => !unread.has(grant));
  const refusals = new Set(openings.flatMap((one) => one.refusals.map(({ node }) => node)));
  const parts: Uint8Array[] = [];
  const resources = records.flatMap(resourceOf);
  const report = await exportForResearch(resources, {
    random: (length) => client.backend.random(length),
    timeMs: Date.now(),
    dates,
    write: (line) => void parts.push(line),
  });
  const { rows, csv } = cohortTable(
    parts.map((line) => parseResource(line)),
    Date.now(),
  );
  return {
    rows,
    csv: new Uint8Array(await new Blob(csv).arrayBuffer()),
    name: `${protocol.replaceAll(/[^A-Za-z0-9.-]/g, '-')}.ndjson`,
    bytes: new Uint8Array(await new Blob(parts as BlobPart[]).arrayBuffer()),
    patients: new Set(exported.map(({ patient }) => patient)).size,
    opened,
    written: report.written,
    leftOut: Object.entries(report.leftOut).map(([type, count]) => ({ type, count })),
    refused: report.refused.length,
    notFhir: records.length - resources.length,
    persons: report.persons,
    k: report.k,
    accesses: openings.flatMap(({ accesses }) => accesses).length,
    incomplete,
    unread: unread.size,
    emptyCategories: emptyCategories(exported, records),
    withoutNodes: allInstitutions(client).flatMap(({ id, name }) => (refusals.has(toHex(id)) ? [name] : [])),
  };
}

function emptyCategories(
  shares: readonly StudyShareRow[],
  records: readonly RecordContent[],
): StudyExportResult['emptyCategories'] {
  const filled = new Set(records.map(({ hit }) => `${toHex(hit.patient)} ${hit.compartment.category}`));
  const empty = shares
    .flatMap(({ patient, categories }) => categories.map((category) => ({ patient, category })))
    .filter(({ patient, category }) => !filled.has(`${patient} ${category}`));
  return [...Map.groupBy(empty, ({ category }) => category)].map(([category, pairs]) => ({
    category,
    patients: new Set(pairs.map(({ patient }) => patient)).size,
  }));
}

/** Exports the shares that these grants belong to. Where a patient's shares overlap, each entry is opened and counted once. */
async function exportShares(client: PhrClient, grants: ReadonlySet<string>, options: CallOptions) {
  const known = new Map<string, KnownValue>();
  const shares = await receivedShares(client, { ...options, known });
  const charts = new Map(
    shares
      .filter(({ parts }) => parts.some(({ id }) => grants.has(toHex(id))))
      .map(({ grant }) => [toHex(grant.id), client.chart({ grant: grant.id })]),
  );
  const unread = new Set(
    shares.flatMap(({ grant, state, gap }) => (gap && state === 'running' ? toHex(grant.id) : [])),
  );
  const spool = new MemorySpool();
  const byId = new Map<string, RecordContent>();
  let incomplete = 0;
  let failures = 0;
  for (const [grant, chart] of charts) {
    try {
      const exported = await chart.export({}, { ...options, known, spool });
      const records: RecordContent[] = [];
      for await (const record of exported.records()) records.push(record);
      for (const record of records) byId.set(toHex(record.hit.recordId), record);
      if (!exported.complete) incomplete += 1;
      unread.delete(grant);
    } catch (error) {
      failures += 1;
      if (options.signal?.aborted === true || failures === charts.size) throw error;
      unread.add(grant);
    }
  }
  const byPatient = Map.groupBy(byId.values(), ({ hit }) => toHex(hit.patient));
  return {
    // One share may contain a later import of an entry that is in another share.
    records: [...byPatient.values()].flatMap((records) => currentRecords(records)),
    opened: spool.size,
    openings: [...charts.values()].flatMap(({ records }) => records.share?.openings ?? []),
    incomplete,
    unread,
  };
}

/**
 * Normalises the resource's patient reference. Records refer to the same patient in different ways (a chart
 * number, the gateway's identifier), which must all map to one pseudonym.
 */
function resourceOf({ hit, resource, mediaType }: RecordContent): Resource[] {
  const parsed = mediaType === FHIR ? tryParseResource({ resource }) : undefined;
  if (parsed === undefined) return [];
  const patient = toHex(hit.patient);
  const reference = { reference: `Patient/${patient}` };
  if (parsed.resourceType === 'Patient') return [{ ...parsed, id: patient }];
  return [
    {
      ...parsed,
      ...('subject' in parsed ? { subject: reference } : {}),
      ...('patient' in parsed ? { patient: reference } : {}),
    },
  ];
}
