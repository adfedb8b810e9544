/** Finds the other records that hold a device's readings, which an erasure, a withholding or a retraction must take too. */
import { toHex } from '#crypto';
import { deviceReadingsOf, deviceStreamOf } from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { correctionChains, isReplaced, parseRecordResource } from '../../records/store/versions.ts';
import type { CopyFinder } from './copy-finder.ts';

export interface FoundReadings {
  /** All versions of the entries that share a reading with the given one, each entry's oldest first. */
  readonly records: readonly OpenedRecord[];
  /** The number of readings that only those entries hold. */
  readonly otherReadings: number;
}

interface Entry {
  readonly versions: readonly OpenedRecord[];
  readonly readings: ReadonlySet<string>;
}

const idOf = ({ recordId }: Hit): string => toHex(recordId);
const readingsIn = (records: readonly OpenedRecord[]): Set<string> =>
  new Set(records.flatMap((record) => [...deviceReadingsOf(parseRecordResource(record))]));
const overlap = (a: ReadonlySet<string>, b: ReadonlySet<string>): boolean => [...a].some((one) => b.has(one));

/**
 * The search does not go on from the copies: a day goes with one of its segments, but its other segments stay.
 * @param own versions of one entry
 * @param isProtected marks further entries, and a copy that shares a reading with one of those is left out
 */
export async function findReadingCopies(
  finder: CopyFinder,
  own: readonly OpenedRecord[],
  isProtected: (hit: Hit) => boolean = () => false,
): Promise<FoundReadings> {
  const entries = await openStream(finder, own);
  const readings = readingsIn(own);
  const { sharing = [], apart = [] } = Object.groupBy(entries, (entry) =>
    overlap(readings, entry.readings) ? 'sharing' : 'apart',
  );
  const kept = apart.filter(({ versions }) => versions.some(({ hit }) => isProtected(hit)));
  const copies = sharing.filter((copy) => !kept.some((one) => overlap(one.readings, copy.readings)));
  const staying = new Set(apart.flatMap((entry) => [...entry.readings]));
  const going = new Set(copies.flatMap((entry) => [...entry.readings]));
  return {
    records: copies.flatMap(({ versions }) => versions),
    otherReadings: [...going].filter((one) => !readings.has(one) && !staying.has(one)).length,
  };
}

/** The current versions among the copies. */
export const currentCopies = ({ records }: FoundReadings): OpenedRecord[] =>
  records.filter(({ hit }) => !isReplaced(hit));

/** Opens the other entries with the same source, measure and day. */
async function openStream(finder: CopyFinder, own: readonly OpenedRecord[]): Promise<Entry[]> {
  const [stream] = own.flatMap((record) => deviceStreamOf(parseRecordResource(record)) ?? []);
  if (stream === undefined) return [];
  const scope = { categories: ['vital-signs'], months: [stream.day.slice(0, 7)] };
  const found = await Promise.all([
    finder.find({ ...scope, keywords: [`day:${stream.day}`] }),
    // A person's version, or the copy from a merged duplicate, may lack the gateway's keywords.
    finder.find({ ...scope, keywords: [`loinc:${stream.code}`], isByPeople: true }),
  ]);
  const ownIds = new Set(own.map(({ hit }) => idOf(hit)));
  const chains = correctionChains(uniqueBy(found.flat(), idOf)).filter(
    (chain) => !chain.some((hit) => ownIds.has(idOf(hit))),
  );
  const byId = new Map((await finder.open(chains.flat())).map((record) => [idOf(record.hit), record]));
  return chains.flatMap((chain) => {
    const versions = chain.flatMap((hit) => byId.get(idOf(hit)) ?? []);
    const alike = versions.filter((one) => deviceStreamOf(parseRecordResource(one))?.key === stream.key);
    return alike.length === 0 ? [] : { versions, readings: readingsIn(alike) };
  });
}
