/** Matches search terms in whole lanes, and puts a repeated question only to the compartments that have changed. */
import { BoundedMap } from '#base';
import { keywordKeysOf } from '#crypto/words';
import { keysOf, type CompartmentLane } from './lane-index.ts';
import { LISTING_KEYWORD, lookUpTagRows } from './tag-match.ts';

type Terms = readonly (readonly string[])[];

/** A first screen, the worklist and a repair together ask about 30 different questions. */
export const QUESTIONS_MAX = 48;

const NONE: readonly number[] = [];

interface Question {
  readonly answers: WeakMap<CompartmentLane, readonly number[]>;
  /** An upper bound on the number of answers. */
  size: number;
}

export class Answers {
  readonly #questions = new BoundedMap<string, Question>(QUESTIONS_MAX);

  get size(): number {
    return [...this.#questions.values()].reduce((sum, { size }) => sum + size, 0);
  }

  clear(): void {
    this.#questions.clear();
  }

  /** Returns a lookup of the sequences that match every term, in ascending order, for each of these lanes. */
  to(terms: Terms, lanes: readonly CompartmentLane[]): (lane: CompartmentLane) => readonly number[] {
    const name = JSON.stringify(terms);
    const question = this.#questions.get(name) ?? { answers: new WeakMap(), size: 0 };
    this.#questions.delete(name);
    this.#questions.set(name, question);
    const { answers } = question;
    const unasked = lanes.filter((lane) => !answers.has(lane));
    const found = findMatches(unasked, terms);
    for (const lane of unasked) {
      const sequences = found.get(lane);
      answers.set(lane, sequences ? [...sequences].toSorted((a, b) => a - b) : NONE);
    }
    question.size += unasked.length;
    return (lane) => answers.get(lane) ?? NONE;
  }
}

/** A term matches if any of its keywords does. Each keyword is prepared once for all writers. */
function findMatches(lanes: readonly CompartmentLane[], terms: Terms): Map<CompartmentLane, Set<number>> {
  let matched: Map<CompartmentLane, Set<number>> | undefined;
  for (const alternatives of terms) {
    const [before, met] = [matched, new Map<CompartmentLane, Set<number>>()];
    const note = (lane: CompartmentLane, row: readonly number[]): void => {
      for (const sequence of row)
        if (before?.get(lane)?.has(sequence) ?? true)
          met.set(lane, (met.get(lane) ?? new Set()).add(sequence));
    };
    // Most lanes do not match a term, and later terms are not looked up in them.
    let open = before ? [...before.keys()] : lanes;
    for (const keyword of alternatives) {
      if (open.length === 0) break;
      const rows = keyword === LISTING_KEYWORD ? undefined : lookUp(keyword, open);
      for (const [i, lane] of open.entries()) note(lane, rows ? (rows.get(i) ?? NONE) : lane.listed);
      // Further alternatives add nothing to a lane whose candidates all match.
      if (before) open = open.filter((lane) => met.get(lane)?.size !== before.get(lane)?.size);
    }
    matched = met;
  }
  return matched ?? new Map();
}

const lookUp = (keyword: string, lanes: readonly CompartmentLane[]): Map<number, number[]> =>
  lookUpTagRows(
    keywordKeysOf(keysOf(lanes), keyword),
    lanes.map(({ tags }) => tags),
  );
