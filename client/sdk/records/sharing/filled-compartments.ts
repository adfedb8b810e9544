/**
 * Finds the non-empty compartments by looking up each writer's first listing or extract tag. Search hits cannot be used
 * for this: a hit names only one of its record's compartments, and erased records have no hit. Tags survive
 * an erasure, so readers who create the parts of one grant at different times, with or without a log, get the
 * same result.
 */
import { concatBytes, keywordKey, laneIndexKey, searchTag } from '#crypto';
import { keywordKeysOf, LANE_KEY_WORDS, laneIndexKeysOf, searchTagsOf, wordsOf } from '#crypto/words';
import { readWriters, stateKeys } from '#consensus/ledger';
import { LIST_CATEGORIES } from '#client/clinical';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { LaneHistory, LaneIndex } from '../search/lane-index.ts';
import { RECORD_CATEGORIES } from '../search/local-compartments.ts';
import type { PatientLog } from '../search/patient-log.ts';
import { isLogUnavailable, patientLogCacheFor } from '../search/record-log.ts';
import { compartmentText, searchSeedsFor } from '../search/search-compartments.ts';
import { searchMemoryFor } from '../search/search-memory.ts';
import type { SearchCompartment } from '../search/search.ts';
import { EXTRACT_KEYWORD, LISTING_KEYWORD } from '../search/tag-match.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

interface FilledQuery {
  readonly patient: Uint8Array;
  readonly compartments: readonly SearchCompartment[];
}

interface FilledCompartments {
  readonly filled: ReadonlySet<SearchCompartment>;
  /** The height at which all other compartments were empty. */
  readonly height: number;
}

interface LogSnapshot extends FilledCompartments {
  /** Writers whose tags are not on this device. */
  readonly others: readonly Uint8Array[];
}

export async function findFilledCompartments(
  connection: Connection,
  keyrings: Keyrings,
  query: FilledQuery,
  options: CallOptions,
): Promise<FilledCompartments> {
  const { height, filled, others } =
    (await findInLog(connection, keyrings, query, options)) ??
    (await listWritersOnly(connection, query.patient, options));
  return { filled: new Set([...filled, ...(await proveFilled(connection, query, others, options))]), height };
}

/** Undefined if this device or its node keeps no log. */
async function findInLog(
  connection: Connection,
  keyrings: Keyrings,
  { patient, compartments }: FilledQuery,
  options: CallOptions,
): Promise<LogSnapshot | undefined> {
  if (connection.matching !== 'device') return undefined;
  const keyring = keyrings.remembered(patient);
  const categories = keyring.seeds.map(({ category }) => category);
  const held = searchSeedsFor(keyring, categories, keyrings.kitSerial(patient));
  const firstCommitted = keyring.committed?.firstSerial ?? Infinity;
  const look = (log: PatientLog): LogSnapshot => {
    const indexes = searchMemoryFor(connection).use({ held }, log, ({ written }) =>
      log.shortLanes.map((lane) => [lane, written.of(lane)] as const),
    );
    const found = new Set(indexes.flatMap(([, { lanes }]) => [...lanes.keys()]));
    const filled = new Set(compartments.filter(({ name }) => found.has(compartmentText(name))));
    for (const [lane, index] of indexes.filter(([, { slotsLeft }]) => slotsLeft.size > 0)) {
      const generations = generationsOf(lane, index);
      // Labels, and categories before the first committed generation, each count their own generations.
      const isPossible = ({ name: { category, generation } }: SearchCompartment): boolean =>
        generations.has(generation) || generation < firstCommitted || !RECORD_CATEGORIES.has(category);
      const possible = compartments.filter((one) => isPossible(one) && !filled.has(one));
      for (const one of probe(lane, possible)) filled.add(one);
    }
    return { height: log.height, filled, others: log.longLanes.map(({ writer }) => writer) };
  };
  try {
    return await patientLogCacheFor(connection).read(patient, options, look);
  } catch (error) {
    if (isLogUnavailable(error)) return undefined;
    throw error;
  }
}

/** A record may be sealed under another generation than its anchor states. */
const generationsOf = ({ records }: LaneHistory, { lanes }: LaneIndex): Set<number> =>
  new Set([
    ...records.flatMap(({ kitSerial }) => kitSerial),
    ...Array.from(lanes.values(), ({ name }) => name.generation),
  ]);

/** The compartments in which a writer has a first listing or extract tag. */
function probe(
  { writer, tags }: LaneHistory,
  compartments: readonly SearchCompartment[],
): SearchCompartment[] {
  const laneKeys = laneIndexKeysOf(wordsOf(concatBytes(...compartments.map(({ ix }) => ix))), writer);
  return [LISTING_KEYWORD, EXTRACT_KEYWORD].flatMap((keyword) => {
    const firstTags = searchTagsOf(keywordKeysOf(laneKeys, keyword), 0);
    return compartments.filter((_, i) => tags.find(firstTags, i * LANE_KEY_WORDS) >= 0);
  });
}

async function listWritersOnly(
  { state }: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<LogSnapshot> {
  const { get, height } = await state.read([stateKeys.writers(patient)], options);
  return { height, filled: new Set(), others: readWriters(get, patient) };
}

/** Proves the first keys of the ledger's index for each compartment and writer. */
async function proveFilled(
  { state }: Connection,
  { patient, compartments }: FilledQuery,
  writers: readonly Uint8Array[],
  options: CallOptions,
): Promise<SearchCompartment[]> {
  if (writers.length === 0) return [];
  const keys = compartments.map(({ ix, name }) =>
    [LISTING_KEYWORD, ...(LIST_CATEGORIES.includes(name.category) ? [EXTRACT_KEYWORD] : [])].flatMap(
      (keyword) =>
        writers.map((writer) =>
          stateKeys.index(patient, writer, searchTag(keywordKey(laneIndexKey(ix, writer), keyword), 0)),
        ),
    ),
  );
  const { get } = await state.read(keys.flat(), options);
  return compartments.filter((_, i) => keys[i]?.some((key) => get(key) !== undefined));
}
