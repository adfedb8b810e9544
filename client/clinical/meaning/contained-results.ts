/** Makes the key information inside a report, such as a blood group, count like a result that is stored by itself. */
import { authorshipOf, withAuthorship } from '../identity/authorship.ts';
import { originOf, withOrigin } from '../identity/origin.ts';
import { referenceTextOf } from '../identity/reference.ts';
import { objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { isUnclassifiedFinding, keyInformationSectionFor } from './sections.ts';

const resultsByReport = new WeakMap<JsonObject, readonly Resource[]>();
const reportsByResult = new WeakMap<JsonObject, Resource>();

/**
 * Copies of the contained results of an R4 report or panel that belong in the key information. Each stands alone, so an
 * emergency summary can hold it without the rest of the report. Every call returns the same objects.
 */
export function containedKeyResults(report: Resource): readonly Resource[] {
  if (report['contained'] === undefined) return [];
  const known = resultsByReport.get(report);
  if (known) return known;
  const parents = new Map<Resource, readonly Resource[]>([[report, []]]);
  for (const [parent, above] of parents)
    for (const reference of objectsOf(parent['result'] ?? parent['hasMember'])) {
      const result = containedAt(referenceTextOf(reference), report);
      if (result?.resourceType === 'Observation' && !parents.has(result))
        parents.set(result, [parent, ...above]);
    }
  const results = [...parents]
    .slice(1)
    .filter(([result]) => keyInformationSectionFor(result) !== undefined || isUnclassifiedFinding(result))
    .map(([result, above]) => standalone(result, above, report));
  for (const result of results) reportsByResult.set(result, report);
  resultsByReport.set(report, results);
  return results;
}

/** The stored resource behind an entry of the key information: its report if it is a contained result, or else itself. */
export const storedResourceOf = (resource: Resource): Resource => reportsByResult.get(resource) ?? resource;

const containedAt = (reference: string | undefined, { contained }: Resource): Resource | undefined =>
  objectsOf(contained).find(({ id }) => `#${textOf(id) ?? ''}` === reference) as Resource | undefined;

const timeIn = (resource: Resource): [string, unknown][] =>
  Object.entries(resource).filter(([name]) => name.startsWith('effective'));

/** @param parents the panels and the report around the result, nearest first */
function standalone(result: Resource, parents: readonly Resource[], report: Resource): Resource {
  const all = [result, ...parents];
  const nearest = (member: string): unknown => all.map((one) => one[member]).find(Boolean);
  const [specimen, otherSpecimen] = objectsOf(nearest('specimen'));
  const modifiers = all.flatMap((one) => objectsOf(one['modifierExtension']));
  const members = {
    ...result,
    ...Object.fromEntries(all.map(timeIn).find(({ length }) => length > 0) ?? []),
    // A contained id is unique only within its report.
    id: undefined,
    meta: report['meta'],
    subject: nearest('subject'),
    issued: nearest('issued'),
    specimen: otherSpecimen ? undefined : specimen,
    modifierExtension: modifiers.length > 0 ? modifiers : undefined,
    // The results that it was derived from are no key information.
    derivedFrom: undefined,
  };
  const own = Object.fromEntries(
    Object.entries(members).filter(([, value]) => value !== undefined),
  ) as Resource;
  const needed = new Set([own]);
  for (const one of needed)
    for (const [, reference] of JSON.stringify(one).matchAll(/"reference":"(#[^"]+)"/g))
      needed.add(containedAt(reference, report) ?? own);
  const contained = [...needed].slice(1);
  const { fullUrl: _url, corrected: _corrected, correctionOf: _correction, ...origin } = originOf(report);
  const copy = contained.length > 0 ? { ...own, contained } : own;
  return withAuthorship(withOrigin(copy, origin), authorshipOf(report));
}
