import type { CompartmentName } from '#crypto';
import { keywordKeysOf, LANE_KEY_WORDS, searchTagsOf } from '#crypto/words';
import type { TagTable } from '#node/api';

/** The keyword that every listed record has. */
export const LISTING_KEYWORD = '*';
/** Marks the parts and the manifest of a file, so that a search can tell them from listed records that it has not found yet. */
export const FILE_PART_KEYWORD = '*part';

/** Lanes of one writer in some compartments: a name and a search key (8 words) for each. */
export interface SearchLanes {
  readonly names: readonly CompartmentName[];
  readonly keys: Int32Array;
}

/** A record that was found, by its place in the lane of a writer. */
export interface LaneMatch {
  readonly compartment: CompartmentName;
  readonly sequence: number;
}

/** The seed of a category's generation: with it every month of that generation can be looked into. */
export interface SearchSeed {
  readonly category: string;
  readonly generation: number;
  readonly seed: Uint8Array;
  /** The serial of the patient's keyring (SCHEME 3) with which it began, if every renewal since was one of all categories. */
  readonly serial?: number;
  /** Derived from a committed generation, whose number is its serial. */
  readonly isCommitted?: boolean;
}

/**
 * Records of one writer that have every term, in one and the same compartment; a term is met by any of its keywords. In the
 * order of the compartments, then of the lane. The first miss ends a row of tags: a writer fills it without gaps (SCHEME 6).
 */
export function findLaneMatches(
  { names, keys }: SearchLanes,
  tags: TagTable,
  terms: readonly (readonly string[])[],
  look = lookUpTagRows,
): LaneMatch[] {
  let left = keys;
  let found = names.map((compartment) => ({ compartment, sequences: undefined as number[] | undefined }));
  for (const alternatives of terms) {
    const rows = alternatives.map((keyword) => look(keywordKeysOf(left, keyword), tags));
    const lanes: number[] = [];
    // What lacks one term needs no look for the next: few lanes have anything at all.
    found = found.flatMap(({ compartment, sequences }, lane) => {
      const met = new Set(rows.flatMap((row) => row.get(lane) ?? []));
      const both = sequences?.filter((one) => met.has(one)) ?? [...met];
      if (both.length === 0) return [];
      lanes.push(lane);
      return { compartment, sequences: both };
    });
    left = selectLaneKeys(left, lanes);
  }
  return found.flatMap(({ compartment, sequences = [] }) =>
    sequences.toSorted((a, b) => a - b).map((sequence) => ({ compartment, sequence })),
  );
}

/** What the tags 0, 1, 2, ... of each keyword key lead to, by the place of the key; keys without any are left out. */
export function lookUpTagRows(keywordKeys: Int32Array, tags: TagTable): Map<number, number[]> {
  const rows = new Map<number, number[]>();
  let keys = keywordKeys;
  let lanes = Array.from({ length: keys.length / LANE_KEY_WORDS }, (_, lane) => lane);
  for (let n = 0; lanes.length > 0; n++) {
    const next = searchTagsOf(keys, n);
    const going = lanes.flatMap((lane, i) => {
      const sequence = tags.find(next, i * LANE_KEY_WORDS);
      if (sequence < 0) return [];
      const row = rows.get(lane);
      if (row === undefined) rows.set(lane, [sequence]);
      else row.push(sequence);
      return [i];
    });
    keys = selectLaneKeys(keys, going);
    lanes = going.map((i) => lanes[i] ?? 0);
  }
  return rows;
}

/** As `lookUpTagRows`, when the first tags of a row may be of records that are not here. */
export function lookUpTagRowsUpTo(
  keywordKeys: Int32Array,
  tags: TagTable,
  positions: number,
): Map<number, number[]> {
  const rows = new Map<number, number[]>();
  for (let n = 0; n < positions; n++) {
    const next = searchTagsOf(keywordKeys, n);
    for (let lane = 0; lane * LANE_KEY_WORDS < next.length; lane++) {
      const sequence = tags.find(next, lane * LANE_KEY_WORDS);
      if (sequence >= 0) rows.set(lane, [...(rows.get(lane) ?? []), sequence]);
    }
  }
  return rows;
}

/** Of one month, category and writer, when the beginning of a lane is not here. */
const PARTIAL_LOG_PROBES = 64;

export const lookUpPartialTagRows = (keywordKeys: Int32Array, tags: TagTable): Map<number, number[]> =>
  lookUpTagRowsUpTo(keywordKeys, tags, PARTIAL_LOG_PROBES);

export function selectLaneKeys(keys: Int32Array, indexes: readonly number[]): Int32Array {
  const some = new Int32Array(indexes.length * LANE_KEY_WORDS);
  for (const [i, index] of indexes.entries())
    some.set(keys.subarray(index * LANE_KEY_WORDS, (index + 1) * LANE_KEY_WORDS), i * LANE_KEY_WORDS);
  return some;
}
