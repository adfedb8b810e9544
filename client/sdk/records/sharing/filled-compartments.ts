/**
 * Finds the non-empty compartments by looking up each writer's first listing or extract tag. Search hits cannot be used
 * for this: a hit names only one of its record's compartments, and erased records have no hit. Tags survive
 * an erasure, so readers who create the parts of one grant at different times, with or without a log, get the
 * same result.
 */
import { concatBytes, keywordKey, laneIndexKey, searchTag, toHex } from '#crypto';
import { keywordKeysOf, LANE_KEY_WORDS, laneIndexKeysOf, searchTagsOf, wordsOf } from '#crypto/words';
import { readWriters, stateKeys } from '#consensus/ledger';
import { LIST_CATEGORIES } from '#client/clinical';
import type { TagTable } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { RECORD_CATEGORIES } from '../search/local-compartments.ts';
import { isLogUnavailable, patientLogCacheFor } from '../search/record-log.ts';
import { searchSeedsFor } from '../search/search-compartments.ts';
import { search, type SearchCompartment } from '../search/search.ts';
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

interface LogSnapshot {
  readonly height: number;
  readonly lanes: readonly { writer: Uint8Array; tags: TagTable; generations: Set<number> }[];
  /** Writers whose tags are not on this device. */
  readonly others: readonly Uint8Array[];
}

export async function findFilledCompartments(
  connection: Connection,
  keyrings: Keyrings,
  query: FilledQuery,
  options: CallOptions,
): Promise<FilledCompartments> {
  const { patient, compartments } = query;
  const { height, lanes, others } =
    (await readLog(connection, keyrings, patient, options)) ??
    (await listWritersOnly(connection, patient, options));
  const firstCommitted = keyrings.remembered(patient).committed?.firstSerial ?? Infinity;
  const filled = new Set(await proveFilled(connection, query, others, options));
  for (const { writer, tags, generations } of lanes) {
    // Labels, and categories before the first committed generation, each count their own generations.
    const possible = compartments.filter(
      ({ name: { category, generation } }) =>
        generations.has(generation) || generation < firstCommitted || !RECORD_CATEGORIES.has(category),
    );
    const laneKeys = laneIndexKeysOf(wordsOf(concatBytes(...possible.map(({ ix }) => ix))), writer);
    for (const keyword of [LISTING_KEYWORD, EXTRACT_KEYWORD]) {
      const firstTags = searchTagsOf(keywordKeysOf(laneKeys, keyword), 0);
      for (const [i, compartment] of possible.entries())
        if (tags.find(firstTags, i * LANE_KEY_WORDS) >= 0) filled.add(compartment);
    }
  }
  return { filled, height };
}

/** The verified log, with the generations that each writer used. Undefined if this device or its node keeps no log. */
async function readLog(
  connection: Connection,
  keyrings: Keyrings,
  patient: Uint8Array,
  options: CallOptions,
): Promise<LogSnapshot | undefined> {
  if (connection.matching !== 'device') return undefined;
  let log: LogSnapshot;
  try {
    log = await patientLogCacheFor(connection).read(patient, options, ({ height, lanes, streams }) => ({
      height,
      others: streams,
      lanes: [...lanes.values()].map(({ writer, tags, records }) => ({
        writer,
        tags,
        generations: new Set(records.map(({ kitSerial }) => kitSerial)),
      })),
    }));
  } catch (error) {
    if (isLogUnavailable(error)) return undefined;
    throw error;
  }
  // A record may be encrypted under a different generation than its anchor states, so run a search to find
  // the actual one.
  const keyring = keyrings.remembered(patient);
  const categories = keyring.seeds.map(({ category }) => category);
  const seeds = searchSeedsFor(keyring, categories, keyrings.kitSerial(patient));
  const listing = { patient, seeds, held: seeds, keywords: LISTING_KEYWORD, isByPeople: true };
  const { hits } = await search(connection, listing, options);
  const lanes = new Map(log.lanes.map((lane) => [toHex(lane.writer), lane]));
  for (const { writer, compartment } of hits)
    lanes.get(toHex(writer))?.generations.add(compartment.generation);
  return log;
}

async function listWritersOnly(
  { state }: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<LogSnapshot> {
  const { get, height } = await state.read([stateKeys.writers(patient)], options);
  return { height, lanes: [], others: readWriters(get, patient) };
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
