import { fromHex, toHex } from '#crypto';
import { ClientError, type OpenedRecord } from '#client/sdk';
import {
  cohortTable,
  exportForResearch,
  parseResource,
  type CohortRow,
  type ResearchDates,
  type Resource,
} from '#client/clinical';
import { allInstitutions } from '../institutions.ts';
import { listStudies } from './studies.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

const FHIR = 'application/fhir+json';

export interface StudyExportInput {
  protocol: string;
  /** See `exportForResearch`. */
  dates?: ResearchDates;
}

/** What left for research, and what did not. */
export interface StudyExportResult {
  name: string;
  bytes: Uint8Array;
  /** The measured numbers of it: summed up, and one by one as CSV. */
  rows: CohortRow[];
  csv: Uint8Array;
  /** Patients whose grants were used. */
  patients: number;
  /** Records that were opened: each is a line that its patient sees. */
  opened: number;
  written: number;
  /** By type: left out because nothing of the type may pass. */
  leftOut: { type: string; count: number }[];
  /** Refused by the second look. */
  refused: number;
  /** Records that are no FHIR resource. */
  notFhir: number;
  persons: number;
  k: number;
  /** Access requests in the ledger. */
  accesses: number;
  /** Institutions that took no part, each once. */
  withoutNodes: string[];
  /** Grants that do not reach all records in their categories and months. */
  incomplete: number;
}

/**
 * Opens everything of a study through the proxies and writes what may pass, with pseudonyms drawn anew.
 * Everything happens here; no node sees a record. @throws ClientError `no-access` when nothing is shared now
 */
export async function exportStudy(
  context: WorkerContext,
  { protocol, dates = 'years' }: StudyExportInput,
): Promise<StudyExportResult> {
  const { client, options } = callerOf(context);
  const study = (await listStudies(context)).find((one) => one.protocol === protocol);
  const live = study?.shared.filter(({ state }) => state === 'live') ?? [];
  if (live.length === 0) throw new ClientError('no-access', { what: 'nothing is shared now' });
  const opened: { patient: string; record: OpenedRecord }[] = [];
  const seen = new Set<string>();
  const refusals = new Set<string>();
  let [accesses, incomplete] = [0, 0];
  for (const { grant, patient } of live) {
    const found = await client.sharing.search({ grant: fromHex(grant), keywords: '*' }, options);
    if (!found.complete) incomplete += 1;
    // A patient's shares may overlap, and a record that is exported twice would skew the study.
    const hits = found.hits.filter(
      ({ amendedBy, recordId }) => amendedBy === null && !seen.has(toHex(recordId)),
    );
    if (hits.length === 0) continue;
    const opening = await client.sharing.openShared({ grant: fromHex(grant), hits }, options);
    accesses += opening.accesses.length;
    for (const { node } of opening.refusals) refusals.add(node);
    for (const { hit } of opening.records) seen.add(toHex(hit.recordId));
    opened.push(...opening.records.map((record) => ({ patient, record })));
  }
  const parts: Uint8Array[] = [];
  const resources = opened.flatMap(({ patient, record }) => resourceOf(patient, record));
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
    patients: new Set(live.map(({ patient }) => patient)).size,
    opened: opened.length,
    written: report.written,
    leftOut: Object.entries(report.leftOut).map(([type, count]) => ({ type, count })),
    refused: report.refused.length,
    notFhir: opened.length - resources.length,
    persons: report.persons,
    k: report.k,
    accesses,
    incomplete,
    withoutNodes: allInstitutions(client).flatMap(({ id, name }) => (refusals.has(toHex(id)) ? [name] : [])),
  };
}

/**
 * The resource under one name for its patient: records of a patient name her in different ways (a chart's number, the
 * gateway's identifier), and all of them become one pseudonym.
 */
function resourceOf(patient: string, { resource, mediaType }: OpenedRecord): Resource[] {
  if (mediaType !== FHIR) return [];
  const parsed = parseResource(resource);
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
