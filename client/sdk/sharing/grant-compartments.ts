/** Which compartments a grant needs for a condition. */
import { GRANT_REKEYS_MAX, keywordKey, laneIndexKey, searchTag } from '#crypto';
import type { CompartmentName, GrantCondition } from '#crypto';
import { readWriters, stateKeys } from '#consensus/ledger';
import type { Keyrings } from '../keyring/keyring.ts';
import { placesIn, seedsOf } from '../search/search-compartments.ts';
import type { SearchPlace } from '../search/search.ts';
import { LISTED } from '../search/tag-match.ts';
import type { SearchSeed } from '../search/tag-match.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';

interface Wanted {
  readonly patient: Uint8Array;
  readonly condition: GrantCondition;
  /** The serial of the newest generation to include. */
  readonly serial: number;
}

export const compartmentText = ({ category, generation, period }: CompartmentName): string =>
  `${category}/${generation}/${period}`;

/** The compartments of the condition under the seeds that `isWanted`, each once, in an order that all readers agree on. */
function placesOf(
  keyrings: Keyrings,
  { patient, condition }: Wanted,
  isWanted: (seed: SearchSeed) => boolean,
): SearchPlace[] {
  const places = condition.flatMap(({ categories, months }) => {
    const seeds = seedsOf(keyrings.remembered(patient), categories, keyrings.kitSerial(patient)).filter(
      isWanted,
    );
    const ordered = categories.flatMap((name) => seeds.filter(({ category }) => category === name));
    return placesIn(
      ordered.toSorted((a, b) => b.generation - a.generation),
      months,
    );
  });
  return [...new Map(places.map((place) => [compartmentText(place.name), place])).values()];
}

/** The compartments of the one generation that began with `wanted.serial`. */
export const compartmentsOfGeneration = (keyrings: Keyrings, wanted: Wanted): CompartmentName[] =>
  placesOf(keyrings, wanted, ({ serial }) => serial === wanted.serial).map(({ name }) => name);

/**
 * The compartments of all generations up to `wanted.serial`. If one grant cannot hold them, the empty ones of former
 * generations are left out, and `emptyAtHeight` says as of which block they were empty.
 */
export async function compartmentsUpTo(
  { state }: Connection,
  keyrings: Keyrings,
  wanted: Wanted,
  options: CallOptions,
): Promise<{ names: CompartmentName[]; emptyAtHeight?: number }> {
  const { patient } = wanted;
  const places = placesOf(keyrings, wanted, ({ serial = 0 }) => serial <= wanted.serial);
  const newest = new Set(compartmentsOfGeneration(keyrings, wanted).map(compartmentText));
  const former = places.filter(({ name }) => !newest.has(compartmentText(name)));
  if (places.length <= GRANT_REKEYS_MAX || former.length === 0)
    return { names: places.map(({ name }) => name) };
  const first = await state.read([stateKeys.writers(patient)], options);
  const writers = readWriters(first.get, patient);
  const firstRecordsIn = ({ ix }: SearchPlace): Uint8Array[] =>
    writers.map((writer) =>
      stateKeys.index(patient, writer, searchTag(keywordKey(laneIndexKey(ix, writer), LISTED), 0)),
    );
  const keys = new Map(former.map((place) => [place, firstRecordsIn(place)]));
  const { get } = await state.read([...keys.values()].flat(), options);
  const needed = places.filter((place) => keys.get(place)?.some((key) => get(key) !== undefined) ?? true);
  return { names: needed.map(({ name }) => name), emptyAtHeight: first.height };
}
