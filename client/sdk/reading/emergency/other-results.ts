/**
 * Keeps a summary of 0.10.0 or earlier, or from a program that was not updated, from showing results that are no key
 * information. It covers the time until a key holder rewrites that summary. Loaded on demand.
 */
import { utf8 } from '#crypto';
import {
  at,
  composeSummary,
  objectsOf,
  textOf,
  withoutReportAround,
  withQuotedFields,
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
  const { timeMs } = summary.hit;
  const parts = entries.map((entry) => withoutReportAround(toSummaryEntry(entry)));
  const quoted = withQuotedFields(parts.flat(), timeMs);
  const { entries: listed } = composeSummary({
    documentId: owner.fullUrl,
    compositionId: owner.fullUrl,
    patient: owner,
    author: owner.fullUrl,
    timeMs,
    isStored: true,
    entries: quoted,
  });
  const listedUrls = new Set(listed.map(({ fullUrl }) => fullUrl));
  const resources = new Map(quoted.map(({ fullUrl, resource }) => [fullUrl, resource]));
  const kept = entries.flatMap((entry, index) =>
    (parts[index] ?? [])
      .filter(({ fullUrl, resource }) => !RESULT_TYPES.has(resource.resourceType) || listedUrls.has(fullUrl))
      .map(({ fullUrl }): JsonObject => ({ ...entry, fullUrl, resource: resources.get(fullUrl) })),
  );
  const texts = new Set(kept.map((entry) => JSON.stringify(entry)));
  const unchanged = new Set(
    entries.filter((entry) => texts.has(JSON.stringify(entry))).map(({ fullUrl }) => fullUrl),
  );
  if (entries.every(({ fullUrl }) => unchanged.has(fullUrl))) return summary;
  const urls = new Set(kept.map(({ fullUrl }) => fullUrl));
  const hasAll = (section: JsonObject): boolean =>
    objectsOf(section['entry']).every(({ reference }) => unchanged.has(reference));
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
