/** Finds the writers' lanes in compartments that a search names, for a reader who may have no seeds. */
import { concatBytes, type CompartmentName } from '#crypto';
import { keywordKeysOf, laneIndexKeysOf, wordsOf } from '#crypto/words';
import type { TagTable } from '#node/api';
import { LaneIndex, type CompartmentLane, type LaneHistory } from './lane-index.ts';
import type { SearchCompartment } from './search.ts';
import { LISTING_KEYWORD, lookUpTagRows, selectLaneKeys, type SearchLanes } from './tag-match.ts';

interface Candidate {
  readonly id: string;
  readonly compartment: SearchCompartment;
}

/** The compartments of one search, grouped by committed generation. */
export class NamedScope {
  readonly #all: readonly Candidate[];
  readonly #ids: ReadonlySet<string>;
  readonly #groups: ReadonlyMap<number | undefined, readonly Candidate[]>;

  /** @param idOf must differ for different keys, among all searches that share a `NamedCompartments` */
  constructor(
    compartments: readonly SearchCompartment[],
    idOf: (compartment: SearchCompartment) => string,
    isCommitted: (name: CompartmentName) => boolean,
  ) {
    this.#all = compartments.map((compartment) => ({ id: idOf(compartment), compartment }));
    this.#ids = new Set(this.#all.map(({ id }) => id));
    this.#groups = Map.groupBy(this.#all, ({ compartment: { name } }) =>
      isCommitted(name) ? name.generation : undefined,
    );
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  /** The compartments of these committed generations, and all that are not committed. Default: every compartment. */
  within(generations?: readonly number[]): readonly Candidate[] {
    if (generations === undefined) return this.#all;
    return [...new Set(generations), undefined].flatMap((generation) => this.#groups.get(generation) ?? []);
  }
}

/** Given the records that may be in further compartments, the generations to try. Undefined stands for all. */
export type GenerationGuess = (records: LaneHistory['records']) => readonly number[] | undefined;

export const searchLanesOf = (writer: Uint8Array, candidates: readonly Candidate[]): SearchLanes => ({
  names: candidates.map(({ compartment }) => compartment.name),
  keys: laneIndexKeysOf(wordsOf(concatBytes(...candidates.map(({ compartment }) => compartment.ix))), writer),
});

/** Probes each compartment once for each writer, and stops when all slots of the writer's records are found. */
export class NamedCompartments {
  readonly #indexes = new WeakMap<TagTable, LaneIndex>();
  /** An upper bound on the number of remembered lanes. */
  size = 0;

  /** The lanes of the scope in which the writer may have a record. The whole lane must have been fetched. */
  of(lane: LaneHistory, scope: NamedScope, guesses: readonly GenerationGuess[]): CompartmentLane[] {
    const index = this.#indexes.get(lane.tags) ?? new LaneIndex();
    this.#indexes.set(lane.tags, index);
    index.update(lane, () => {
      for (const guess of guesses) {
        const open = [...index.slotsLeft.keys()].flatMap((sequence) => lane.records[sequence] ?? []);
        if (open.length > 0) this.#probe(lane, index, scope.within(guess(open)));
      }
    });
    // A compartment without a listing may still hold an unlisted record, such as an extract.
    const hasUnlisted = index.unlisted.size > 0;
    const lanes: CompartmentLane[] = [];
    for (const [id, one] of index.lanes)
      if ((hasUnlisted || one.listed.length > 0) && scope.has(id)) lanes.push(one);
    return lanes;
  }

  #probe({ writer, tags }: LaneHistory, index: LaneIndex, candidates: readonly Candidate[]): void {
    const untried = candidates.filter(({ id }) => !index.lanes.has(id));
    if (untried.length === 0) return;
    const { keys } = searchLanesOf(writer, untried);
    const rows = lookUpTagRows(keywordKeysOf(keys, LISTING_KEYWORD), tags);
    for (const [
      i,
      {
        id,
        compartment: { name },
      },
    ] of untried.entries())
      index.add(id, { name, key: selectLaneKeys(keys, [i]), tags, listed: rows.get(i) ?? [] });
    this.size += untried.length;
  }
}
