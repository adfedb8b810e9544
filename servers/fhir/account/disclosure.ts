/**
 * Writes audit lines for the data that leaves the server. A line is written only for the patients whose data
 * the response reveals.
 */
import { isShared } from '#client/clinical';
import { mapConcurrently } from '#client/sdk';
import { FhirError } from '../fhir-error.ts';
import { isWrittenHere } from '../write/meta-tags.ts';
import { LINES_TOGETHER } from './account.ts';
import { EMPTY_CHART, type ChartViews } from './chart-cache.ts';
import type { RecordSet } from './record-set.ts';
import { newestResource, NO_PATIENT, type ResourceView } from './resource-view.ts';

/** The data that a response reveals. */
interface Revealed {
  readonly sent: readonly ResourceView[];
  /** Resources that are included in the response's total but are not returned. */
  readonly counted?: readonly ResourceView[];
  /** Patients named in the request. Even an empty response reveals something about them. */
  readonly named?: readonly string[] | undefined;
}

/** Must resolve before the answer leaves the server. @throws FhirError 403 if the ledger refuses a line, ClientError */
export async function disclose(records: RecordSet, revealed: Revealed): Promise<void> {
  const [refusal] = (await writeLines(records, revealed)).values();
  if (refusal !== undefined) throw refusal;
}

/**
 * Builds a response from several records and audits it. If the ledger refuses a record's audit line, that
 * record is left out and the response is marked incomplete.
 */
export async function discloseAmong<T extends Revealed>(
  records: RecordSet,
  charts: ChartViews,
  build: (charts: ChartViews) => T,
): Promise<T> {
  const allowed = new Map(charts);
  // A record that failed to load reveals nothing, and its line would need the keys that may have failed.
  const unread = [...charts].filter(([, { height, byKey }]) => height === 0 && byKey.size === 0);
  const withheld = new Set(charts.size > 1 ? unread.map(([patient]) => patient) : []);
  for (;;) {
    const answer = build(allowed);
    const refusals = await writeLines(records, {
      ...answer,
      named: answer.named?.filter((one) => !withheld.has(one)),
    });
    if (refusals.size === 0) return answer;
    for (const [patient, refusal] of refusals) {
      if (charts.size === 1) throw refusal;
      withheld.add(patient);
      allowed.set(patient, EMPTY_CHART);
    }
  }
}

/** @returns the refusals, by patient */
async function writeLines(
  { repository, caller }: RecordSet,
  { sent, counted = [], named = [] }: Revealed,
): Promise<Map<string, FhirError>> {
  // Shared resources, such as staff and drugs, reveal nothing about the patient whose copy was read.
  const isPersonal = ({ resource, kept }: ResourceView): boolean =>
    caller.access.patient !== undefined || !isShared(resource) || !isWrittenHere(newestResource(kept));
  const patients = new Set([
    ...named,
    ...[...sent, ...counted].filter(isPersonal).map(({ patient }) => patient),
  ]);
  patients.delete(NO_PATIENT);
  repository.account.directory?.requireFew(patients.size);
  const byPatient = Map.groupBy(sent, ({ patient }) => patient);
  const refusals = new Map<string, FhirError>();
  const writeLine = async (patient: string): Promise<void> => {
    try {
      await repository.account.report(patient, byPatient.get(patient) ?? [], 'open', caller);
    } catch (error) {
      if (!(error instanceof FhirError)) throw error;
      refusals.set(patient, error);
    }
  };
  await mapConcurrently([...patients], writeLine, LINES_TOGETHER);
  return refusals;
}
