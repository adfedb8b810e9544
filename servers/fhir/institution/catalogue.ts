/**
 * A catalogue lists the resources of one record without their contents, so that a request can choose which to open. Its
 * labels are short hashes. A collision only makes a part larger.
 */
import { crc32 } from 'node:zlib';
import {
  at,
  authorshipOf,
  objectsOf,
  originOf,
  parseReference,
  resourceKeyOf,
  textOf,
  toR4,
  versionKeyOf,
} from '#client/clinical';
import type { Hit } from '#client/sdk';
import type { BuiltChart, ChartNeed } from '../account/chart-cache.ts';
import {
  conditionFor,
  newestResource,
  type ResourceView,
  type StoredResource,
} from '../account/resource-view.ts';
import { mapReferences } from '../format/exact-json.ts';
import { groupOf, nameOfGroup, outlineTest, searchedVersions, type Outline } from './outline.ts';
import { contentTerms, filterTerms, TERMS } from './terms.ts';

/** One resource with all its versions. It may be superseded, and so not served. */
export interface CatalogueEntry {
  /** The start of its first record's id; see `shortIdOf`. */
  readonly id: number;
  readonly type: string;
  /** The block of its newest version. */
  readonly height: number;
  /** Labels for its keys, its identifiers, its outline groups and the references that may lead to it. */
  readonly terms: readonly number[];
  /** Two entries that share one of these labels may replace or correct each other. */
  readonly kin: readonly number[];
  /** For a device's reading: a label for its code. Another reading with that code may repeat it. */
  readonly series?: number;
  /** See `servedAs`. */
  readonly served: number;
}

export interface Catalogue {
  /** Everything anchored up to this block is listed. */
  readonly height: number;
  readonly entries: readonly CatalogueEntry[];
}

const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const ID_BYTES = 6;

/** Thirty bits, which V8 stores without an allocation. */
export const labelOf = (text: string): number => crc32(text) >>> 2;

export const shortIdOf = ({ id }: StoredResource): number => Number.parseInt(id.slice(0, 2 * ID_BYTES), 16);

export function shortIdOfHit({ recordId }: Hit): number {
  let id = 0;
  for (let i = 0; i < ID_BYTES; i += 1) id = id * 256 + (recordId[i] ?? 0);
  return id;
}

export function catalogueOf({ height, stored, byKey }: BuiltChart): Catalogue {
  const views = new Map([...byKey.values()].map((view) => [view.kept, view]));
  return { height, entries: stored.map((kept) => entryOf(kept, views.get(kept))) };
}

export function entryOf(kept: StoredResource, view: ResourceView | undefined): CatalogueEntry {
  const resource = newestResource(kept);
  const type = resource.resourceType;
  const versions = (view ? searchedVersions(view) : kept.versions).map((version) => version.resource);
  const id = textOf(resource['id']) ?? kept.id;
  const { fullUrl, corrected, correctionOf } = originOf(resource);
  const { record, corrects } = authorshipOf(resource) ?? {};
  const ownKey = resourceKeyOf(toR4(resource));
  const names = [view?.key, ownKey, fullUrl && parseReference(fullUrl).key, ...localNamesOf(kept)];
  const terms = [
    ...names.flatMap((name) => (name ? TERMS.key(name) : [])),
    ...versions.flatMap((one) => [
      TERMS.key(`${type}/${textOf(one['id']) ?? kept.id}`),
      nameOfGroup(groupOf(one)),
      ...contentTerms(one).filter((term) => term !== TERMS.type(type)),
    ]),
  ];
  const kin = [
    kept.id,
    record,
    corrects,
    corrected,
    correctionOf,
    ownKey,
    versionKeyOf(toR4(resource)),
    UUID.test(id) ? id : undefined,
  ];
  const reading = type === 'Observation' ? versions.find(({ device }) => device !== undefined) : undefined;
  return {
    id: shortIdOf(kept),
    type,
    // The two resources of a document that is not FHIR have no hit, and no message can change them.
    height: kept.versions.reduce((max, { hit }) => Math.max(max, hit?.height ?? 0), 0),
    terms: [...new Set(terms)].map(labelOf),
    kin: [...new Set(kin)].flatMap((name) => (name ? labelOf(name) : [])),
    ...(reading && { series: labelOf(textOf(at(reading, 'code', 'coding', 'code')) ?? '') }),
    served: servedAs(view),
  };
}

/** The references by which other resources of its record may mean a resource. */
export function localNamesOf(kept: StoredResource): string[] {
  const { resourceType: type, id, identifier } = newestResource(kept);
  const own = textOf(id) ?? kept.id;
  return [
    `urn:uuid:${own}`,
    `${type}/${own}`,
    `${type}/${kept.id}`,
    ...objectsOf(identifier).map((one) => conditionFor(type, one)),
  ];
}

/**
 * A digest of all that the rest of the record decides about a resource: whether and under which key it is served, and
 * where its references lead.
 */
export function servedAs(view: ResourceView | undefined): number {
  if (view === undefined) return 0;
  const { key, corrects, kept, resource, link } = view;
  const facts: unknown[] = [key, corrects];
  const versions = [...kept.versions.slice(0, -1).map((version) => link(version.resource)), resource];
  mapReferences(versions, (reference) => {
    facts.push(reference);
    return reference;
  });
  // A Patient is completed from the others that describe her.
  if (resource.resourceType === 'Patient') facts.push({ ...resource, meta: undefined });
  return labelOf(JSON.stringify(facts));
}

/** The entries that have one of these labels among their `terms`. */
export function entriesWith({ entries }: Catalogue, labels: ReadonlySet<number>): CatalogueEntry[] {
  return labels.size === 0 ? [] : entries.filter(({ terms }) => terms.some((label) => labels.has(label)));
}

/** Adds the entries that may replace or correct these, and so on. */
export function withKin({ entries }: Catalogue, some: Iterable<CatalogueEntry>): Set<CatalogueEntry> {
  const found = new Set(some);
  for (let fresh = [...found]; fresh.length > 0;) {
    const labels = new Set(fresh.flatMap(({ kin }) => kin));
    fresh = entries.filter((entry) => entry.kin.some((label) => labels.has(label)) && !found.has(entry));
    for (const entry of fresh) found.add(entry);
  }
  return found;
}

/** At least the entries that a request needs, apart from their kin. */
export function selectEntries(
  catalogue: Catalogue,
  { terms = [], searches = [], afterHeight = Infinity }: ChartNeed,
  outline: () => Outline,
): CatalogueEntry[] {
  const { entries } = catalogue;
  const matches = searches.flatMap(({ type, filters }) => {
    // The terms of references depend on the links, which the catalogue does not have.
    const wanted = filters
      .filter(({ parameter }) => parameter.kind === 'token')
      .flatMap((filter) => [filterTerms(type, filter) ?? []].filter(({ length }) => length > 0));
    const test = outlineTest(type, filters);
    if (test) wanted.push(outline().flatMap((group) => (test([group]) ? nameOfGroup(group) : [])));
    const labels = wanted.map((some) => new Set(some.map(labelOf)));
    return entries.filter(
      (entry) => entry.type === type && labels.every((some) => entry.terms.some((one) => some.has(one))),
    );
  });
  const series = new Set(matches.flatMap((entry) => entry.series ?? []));
  return [
    ...matches,
    ...entriesWith(catalogue, new Set(terms.map(labelOf))),
    ...entries.filter(
      (entry) =>
        entry.type === 'Patient' ||
        entry.height > afterHeight ||
        (entry.series !== undefined && series.has(entry.series)),
    ),
  ];
}
