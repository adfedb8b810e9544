/** Brings a catalogue up to date without opening the rest of its record, if the newest resources allow that. */
import type { Resource } from '#client/clinical';
import type { ChartReading, ViewOptions } from '../account/chart-cache.ts';
import { isRecordOwner, newestResource, type ResourceView } from '../account/resource-view.ts';
import { canonicalJson } from '../format/exact-json.ts';
import { hasSource, isWrittenHere } from '../write/meta-tags.ts';
import { entryOf, localNamesOf, shortIdOf, shortIdOfHit, withKin, type Catalogue } from './catalogue.ts';
import {
  buildViews,
  chainsOf,
  openEntries,
  placesOf,
  servesAsListed,
  type CataloguedChart,
} from './part-builder.ts';
import { TERMS } from './terms.ts';

/** More new resources than this are usually an import, which needs the whole record anyway. */
const ADDITIONS_MAX = 512;

export interface Additions {
  /** The resources that were written after the earlier catalogue's height. */
  readonly added: readonly ResourceView[];
  readonly catalogue: Catalogue;
}

/** By catalogue and listing. A write's response and its indexing need the same additions. */
const lastRead = new WeakMap<Catalogue, WeakMap<ChartReading['hits'], Additions>>();

/** Undefined if the id or the links of any resource could differ in the whole record, as they can after an import. */
export async function readAdditions(
  chart: CataloguedChart,
  options: ViewOptions,
): Promise<Additions | undefined> {
  const { catalogue, reading } = chart;
  if (reading.height < catalogue.height || !reading.viewOf([]).isComplete) return undefined;
  const found = lastRead.get(catalogue)?.get(reading.hits) ?? (await findAdditions(chart, options));
  if (found === undefined) return undefined;
  lastRead.set(catalogue, new WeakMap([[reading.hits, found]]));
  return { ...found, catalogue: { ...found.catalogue, height: reading.height } };
}

async function findAdditions(chart: CataloguedChart, options: ViewOptions): Promise<Additions | undefined> {
  const { patient, index, catalogue, reading } = chart;
  const { height } = catalogue;
  // A device's provisional records leave the log when they are replaced.
  const listed = placesOf(reading);
  const remaining = catalogue.entries.filter(({ id }) => listed.has(id));
  if (catalogue.entries.some(({ id, series }) => series === undefined && !listed.has(id))) return undefined;
  if (reading.hits.every((hit) => hit.height <= height))
    return { added: [], catalogue: { height: reading.height, entries: remaining } };

  const chains = chainsOf(reading).filter((chain) => chain.some((hit) => hit.height > height));
  if (chains.length > ADDITIONS_MAX) return undefined;
  const changed = new Set(chains.flat().map(shortIdOfHit));
  const unchanged = { height, entries: remaining.filter(({ id }) => !changed.has(id)) };
  const people = unchanged.entries.filter(({ type }) => type === 'Patient');
  const fresh = await reading.open(chains.flat(), options);
  const others = await openEntries(chart, people, options);
  if (!fresh || !others || fresh.length !== chains.length) return undefined;
  const views = await buildViews({ ...chart, catalogue: unchanged }, [...fresh, ...others], {}, options);
  const added = views?.filter(({ kept }) => changed.has(shortIdOf(kept)));
  if (!views || added?.length !== fresh.length || !servesAsListed(views, people)) return undefined;

  const entries = added.map((view) => entryOf(view.kept, view));
  const isCited = (name: string): boolean => index.has(patient, TERMS.reference(name));
  const hasKin = withKin(unchanged, entries).size > entries.length;
  return !hasKin && added.every((view) => standsAlone(view, height, isCited))
    ? { added, catalogue: { height: reading.height, entries: [...unchanged.entries, ...entries] } }
    : undefined;
}

/** Whether a new resource or version leaves the older resources as they are served. */
function standsAlone(view: ResourceView, height: number, isCited: (name: string) => boolean): boolean {
  const { key, kept, resource } = view;
  if (kept.versions.some(({ hit }) => !hit || (hit.corrects ?? hit.upheld ?? hit.refiled))) return false;
  if (resource.resourceType === 'Patient') return keepsIdentity(view, height);
  // A document and an import both decide whom other imported resources are about.
  if (resource.resourceType === 'Composition' || hasSource(newestResource(kept))) return false;
  const ids = new Set(kept.versions.map((version) => version.resource['id']));
  return ids.size === 1 && !localNamesOf(kept).some((name) => name !== key && isCited(name));
}

/** The owner's details decide which imported resources are about her. */
function keepsIdentity(view: ResourceView, height: number): boolean {
  const { versions } = view.kept;
  const from = versions.findLastIndex(({ hit }) => hit !== undefined && hit.height <= height);
  const since = versions.slice(from).map(({ resource }) => resource);
  return (
    isRecordOwner(view) && from >= 0 && since.every(isWrittenHere) && new Set(since.map(identity)).size === 1
  );
}

const identity = ({ identifier, name, birthDate, gender }: Resource): string =>
  canonicalJson({ identifier, name, birthDate, gender });
