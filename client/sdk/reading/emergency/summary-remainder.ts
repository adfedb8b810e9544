/** Cuts a summary down to what a reader with the summary scope cannot read in the chart itself. */
import { scopeOfCategory, toHex, utf8 } from '#crypto';
import {
  at,
  categoryOf,
  objectsOf,
  readEntryAuthorship,
  summaryQuotes,
  textOf,
  type JsonObject,
} from '#client/clinical';
import { resourcesOf } from '../checkpoint/key-sources.ts';
import { isOwner } from '../../records/patient/owner-resource.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import type { Hit } from '../../records/search/search.ts';
import { jsonOf } from './summary-document.ts';

/** The chart as a reader with the summary scope finds it. */
export interface LiveScope {
  /** The current records. */
  readonly records: readonly OpenedRecord[];
  /** All versions inside the scope, including replaced ones. */
  readonly hits: readonly Hit[];
  readonly erased: ReadonlySet<string>;
}

/** Keeps the entries from outside the summary scope, the quotes from documents, and the Patient to whom they refer. */
export function summaryRemainder(summary: OpenedRecord, { records, hits, erased }: LiveScope): OpenedRecord {
  const document = jsonOf(summary.resource);
  const [head, patient, ...entries] = objectsOf(document?.['entry']);
  const [composition] = objectsOf(head?.['resource']);
  if (composition === undefined || patient === undefined) return summary;
  const replaced = hits.flatMap(({ previous, corrects }) => (previous && !corrects ? toHex(previous) : []));
  const ids = new Set([...hits.map(entryIdOf), ...replaced]);
  // An entry's type does not say where it is filed, but the oldest summaries name no records.
  const kept = entries.filter((entry) => {
    const id = readEntryAuthorship(entry)?.record;
    return id ? !ids.has(id) && !erased.has(id) : scopeOfCategory(categoryOf(entry['resource'])) === 'full';
  });
  const urls = new Set(kept.map(({ fullUrl }) => fullUrl));
  const section = objectsOf(composition['section']).map((one) => sectionWith(urls, one));
  const owner = resourcesOf(records).find((resource) => isOwner(resource, summary.hit.patient));
  const entry = [
    { ...head, resource: { ...composition, section } },
    owner ? { fullUrl: patient['fullUrl'], resource: owner } : patient,
    ...kept,
  ];
  return { ...summary, resource: utf8(JSON.stringify({ ...document, entry })) };
}

/** Whether a summary's Composition quotes from documents. */
export const hasQuotes = ({ resource }: OpenedRecord): boolean =>
  summaryQuotes(jsonOf(resource) ?? {}).length > 0;

/** A narrative lists the entries, or says that there are none. Quotes and counts follow the list. */
function sectionWith(urls: ReadonlySet<unknown>, section: JsonObject): JsonObject {
  const all = objectsOf(section['entry']);
  return all.length > 0 && all.every(({ reference }) => urls.has(reference))
    ? section
    : withoutList(urls, section);
}

/** A section with only these entries, whose narrative keeps its quotes and counts. */
export function withoutList(urls: ReadonlySet<unknown>, section: JsonObject): JsonObject {
  const entry = objectsOf(section['entry']).filter(({ reference }) => urls.has(reference));
  const { title, code, text } = section;
  const div = textOf(at(text, 'div'))?.replace(/<ul>.*<\/ul>/s, '');
  return { title, code, text: { status: 'additional', div }, ...(entry.length > 0 && { entry }) };
}
