/**
 * Keeps a summary from before 0.10.0, or from a program that was not updated, from showing results that are no key
 * information. It covers the time until a key holder rewrites that summary. Loaded on demand.
 */
import { utf8 } from '#crypto';
import {
  at,
  composeSummary,
  objectsOf,
  textOf,
  withoutReportAround,
  type JsonObject,
  type Resource,
  type SummaryEntry,
} from '#client/clinical';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { jsonOf } from './summary-document.ts';
import { withoutList } from './summary-remainder.ts';

const RESULT_TYPES = new Set<unknown>(['Observation', 'DiagnosticReport']);
const RESULTS_SECTION = '30954-2';

export function withoutOtherResults(summary: OpenedRecord): OpenedRecord {
  const document = jsonOf(summary.resource);
  const [head, patient, ...entries] = objectsOf(document?.['entry']);
  const [composition] = objectsOf(head?.['resource']);
  if (composition === undefined || patient === undefined) return summary;
  const owner = toSummaryEntry(patient);
  const { entries: listed } = composeSummary({
    documentId: owner.fullUrl,
    compositionId: owner.fullUrl,
    patient: owner,
    author: owner.fullUrl,
    timeMs: summary.hit.timeMs,
    isStored: true,
    entries: entries.map(toSummaryEntry).flatMap(withoutReportAround),
  });
  const listedUrls = new Set(listed.map(({ fullUrl }) => fullUrl));
  const kept = entries.flatMap((entry): JsonObject[] => {
    const whole = toSummaryEntry(entry);
    if (!RESULT_TYPES.has(whole.resource.resourceType) || listedUrls.has(whole.fullUrl)) return [entry];
    return withoutReportAround(whole)
      .filter(({ fullUrl }) => listedUrls.has(fullUrl))
      .map((result) => ({ ...entry, ...result }));
  });
  if (entries.every((entry) => kept.includes(entry))) return summary;
  const urls = new Set(kept.map(({ fullUrl }) => fullUrl));
  const hasAll = (section: JsonObject): boolean =>
    objectsOf(section['entry']).every(({ reference }) => urls.has(reference));
  const section = objectsOf(composition['section']).map((one) =>
    // A panel's line repeats its members, which the section does not name as entries.
    at(one, 'code', 'coding', 'code') === RESULTS_SECTION || !hasAll(one) ? withoutList(urls, one) : one,
  );
  const entry = [{ ...head, resource: { ...composition, section } }, patient, ...kept];
  return { ...summary, resource: utf8(JSON.stringify({ ...document, entry })) };
}

const toSummaryEntry = ({ fullUrl, resource }: JsonObject): SummaryEntry => ({
  fullUrl: textOf(fullUrl) ?? '',
  resource: { resourceType: 'Basic', ...objectsOf(resource)[0] } as Resource,
});
