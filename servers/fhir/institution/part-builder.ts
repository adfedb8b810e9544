/** Builds the views of some of a record's resources, with the code that builds the whole record. */
import { toHex } from '#crypto';
import { originOf, parseReference, withOrigin } from '#client/clinical';
import { correctionChains, type Hit } from '#client/sdk';
import type { ChartReading, ViewOptions } from '../account/chart-cache.ts';
import {
  buildResourceViews,
  newestResource,
  type ResourceView,
  type StoredResource,
  type StoredResourceVersion,
} from '../account/resource-view.ts';
import { listReferences, splitVersion } from '../format/exact-json.ts';
import { isWrittenHere } from '../write/meta-tags.ts';
import {
  entriesWith,
  labelOf,
  servedAs,
  shortIdOf,
  shortIdOfHit,
  withKin,
  type Catalogue,
  type CatalogueEntry,
} from './catalogue.ts';
import type { PatientIndex } from './patient-index.ts';
import { TERMS } from './terms.ts';

/** A record's current entries, and a catalogue of the same or an earlier height. */
export interface CataloguedChart {
  readonly patient: string;
  readonly index: Pick<PatientIndex, 'has' | 'outline'>;
  readonly catalogue: Catalogue;
  readonly reading: ChartReading;
}

interface Link {
  readonly name: string;
  readonly from: StoredResourceVersion;
}

const chains = new WeakMap<ChartReading['hits'], Hit[][]>();

/** The hits of a record, grouped into the versions of each resource. */
export function chainsOf({ hits }: ChartReading): Hit[][] {
  const known = chains.get(hits) ?? correctionChains(hits);
  chains.set(hits, known);
  return known;
}

const places = new WeakMap<ChartReading['hits'], Map<number, number[]>>();

/** For the short id of each hit, the positions in `chainsOf` that have it. There are several only if ids collide. */
export function placesOf(reading: ChartReading): ReadonlyMap<number, readonly number[]> {
  let known = places.get(reading.hits);
  if (known !== undefined) return known;
  places.set(reading.hits, (known = new Map()));
  for (const [place, chain] of chainsOf(reading).entries())
    for (const id of chain.map(shortIdOfHit)) known.set(id, [...(known.get(id) ?? []), place]);
  return known;
}

function hitOf(reading: ChartReading, id: number): Hit | undefined {
  const chain = chainsOf(reading)[placesOf(reading).get(id)?.at(-1) ?? -1];
  return chain?.find((hit) => shortIdOfHit(hit) === id);
}

/** @returns undefined if one of them cannot be opened */
export async function openEntries(
  { reading }: CataloguedChart,
  entries: Iterable<CatalogueEntry>,
  options: ViewOptions,
): Promise<StoredResource[] | undefined> {
  const wanted = new Set([...entries].flatMap(({ id }) => placesOf(reading).get(id) ?? []));
  if (wanted.size === 0) return [];
  const hits = [...wanted].toSorted((a, b) => a - b).flatMap((place) => chainsOf(reading)[place] ?? []);
  return await reading.open(hits, options);
}

/**
 * The views of `wanted`, which must include their kin and every Patient. What they refer to is opened too, but is not
 * returned, because its own references are not followed.
 * @param mayGuess whether a target that has no rival is only named, and not opened. The caller must check the links.
 * @returns undefined if a record cannot be opened
 */
export async function buildViews(
  chart: CataloguedChart,
  wanted: readonly StoredResource[],
  { mayGuess = false, isDescribed = false },
  options: ViewOptions,
): Promise<ResourceView[] | undefined> {
  const { patient, catalogue, reading } = chart;
  const present = new Set(wanted.map(shortIdOf));
  const links = new Map(wanted.flatMap(linksOf).map((link) => [labelOf(TERMS.key(link.name)), link]));
  const targets = Map.groupBy(
    entriesWith(catalogue, new Set(links.keys())).flatMap((entry) =>
      entry.terms.flatMap((label) => (links.has(label) ? { label, entry } : [])),
    ),
    ({ label }) => label,
  );
  const guesses = new Map<number, StoredResource>();
  const real: CatalogueEntry[] = [];
  for (const [label, found] of targets)
    for (const { entry } of found.filter((one) => !present.has(one.entry.id))) {
      const guess =
        mayGuess && found.length === 1 && standIn(entry, links.get(label), hitOf(reading, entry.id));
      if (guess) guesses.set(entry.id, guess);
      else real.push(entry);
    }
  const others = [...withKin(catalogue, real)].filter(({ id }) => !present.has(id));
  for (const { id } of others) guesses.delete(id);
  const opened = await openEntries(chart, others, options);
  if (opened === undefined) return undefined;
  const facts = isDescribed ? await reading.factsAbout(wanted, options) : undefined;
  const extra = new Set([...opened, ...guesses.values()]);
  const all = inOrderOf(reading, [...wanted, ...extra]);
  return buildResourceViews(patient, all, Date.now(), facts).filter(({ kept }) => !extra.has(kept));
}

/** Whether each of these entries is served as it was in the whole record. */
export function servesAsListed(views: readonly ResourceView[], entries: Iterable<CatalogueEntry>): boolean {
  const built = Map.groupBy(views, ({ kept }) => shortIdOf(kept));
  return [...entries].every(({ id, type, served }) => {
    const view = built.get(id)?.find(({ kept }) => newestResource(kept).resourceType === type);
    return servedAs(view) === served;
  });
}

/** The references of a resource that are rewritten when it is served. */
const linksOf = ({ versions }: StoredResource): Link[] =>
  versions.flatMap((from) =>
    [...listReferences(from.resource)]
      .filter((reference) => reference.startsWith('urn:uuid:') || !isWrittenHere(from.resource))
      .map((reference) => ({ name: parseReference(splitVersion(reference)[0]).key, from })),
  );

/** An empty resource from the same source as a reference, to which that reference leads. */
function standIn(
  { type }: CatalogueEntry,
  link: Link | undefined,
  hit: Hit | undefined,
): StoredResource | undefined {
  const id = link && /^(?:urn:uuid:|[A-Za-z]+\/)([\w.-]+)$/.exec(link.name)?.[1];
  if (!id || !hit) return undefined;
  const { fullUrl: _url, corrects: _version, correctionOf: _entry, ...origin } = originOf(link.from.resource);
  const resource = withOrigin({ resourceType: type, id }, origin);
  return { id: toHex(hit.recordId), versions: [{ resource, timeMs: hit.timeMs }] };
}

/** Ties between two versions are decided by their order in the record. */
function inOrderOf(reading: ChartReading, stored: readonly StoredResource[]): StoredResource[] {
  const placeOf = (kept: StoredResource): number => placesOf(reading).get(shortIdOf(kept))?.at(-1) ?? 0;
  return stored.toSorted((a, b) => placeOf(a) - placeOf(b));
}
