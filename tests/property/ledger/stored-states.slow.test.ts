import { expect, test } from 'vitest';
import { concatBytes, sha256, toHex, utf8 } from '#crypto';
import { LedgerState, StoredStates, type StateChange } from '#consensus/ledger';
import { everyNth } from '../../tier.ts';

/** A seeded random number generator. */
class Draws {
  #state: number;

  constructor(seed: string) {
    this.#state = Buffer.from(sha256(utf8(seed))).readUInt32BE(0);
  }

  below(end: number): number {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.#state / 2 ** 32) * end);
  }

  bytes(length: number): Uint8Array {
    return Uint8Array.from({ length }, () => this.below(256));
  }
}

/** An in-memory page store. Reading a page after it was declared obsolete fails the test. */
class Pages {
  readonly held = new Map<number, Uint8Array>();
  #last = 0;

  readonly read = (number: number): Uint8Array => this.held.get(number) ?? expect.fail(`no page ${number}`);
  readonly add = (page: Uint8Array): number => {
    this.held.set((this.#last += 1), page.slice());
    return this.#last;
  };
}

const KEYS_PROVEN = 20;
const STEPS = 40;

/** A digest of the keys and values in order, which is cheap to compare. */
const digestOf = (state: LedgerState): string => toHex(sha256(concatBytes(...[...state.entries()].flat())));

/** Generates changes. Some keys share long prefixes, as an attacker could arrange, and some values are large. */
class History {
  readonly #draws: Draws;
  readonly #isCrowded: boolean;
  readonly #keys: Uint8Array[] = [];

  constructor(draws: Draws, isCrowded: boolean) {
    this.#draws = draws;
    this.#isCrowded = isCrowded;
  }

  key(): Uint8Array {
    const draws = this.#draws;
    const known = this.#keys[draws.below(this.#keys.length)];
    if (known !== undefined && draws.below(3) > 0) return known;
    const key = draws.bytes(32);
    if (known !== undefined && this.#isCrowded) key.set(known.subarray(0, draws.below(32)));
    return key;
  }

  /** @param removed the fraction of the changes that are removals, in tenths */
  changes(count: number, removed: number): StateChange[] {
    const draws = this.#draws;
    const changes = Array.from({ length: count }, (): StateChange => {
      const bytes = draws.below(60) === 0 ? 400 + draws.below(9_000) : draws.below(120);
      return [this.key(), draws.below(10) < removed ? null : draws.bytes(bytes)];
    });
    this.#keys.push(...changes.map(([key]) => key));
    return [...new Map(changes.map((change) => [toHex(change[0]), change])).values()];
  }

  everything(): StateChange[] {
    return [...new Map(this.#keys.map((key) => [toHex(key), [key, null] as StateChange])).values()];
  }
}

test.each(
  everyNth(2, [
    ['one', false, 0],
    ['two', true, 0],
    ['three', true, 100_000],
    ['four', false, Number.POSITIVE_INFINITY],
  ]),
)('a paged state equals the in-memory state after any changes: %s', (seed, isCrowded, heldWeightMax) => {
  const draws = new Draws(seed);
  const history = new History(draws, isCrowded);
  const pages = new Pages();
  const states = new StoredStates(pages, new Uint8Array(0), heldWeightMax);
  let [state, plain] = [states.open(), new LedgerState(null)];
  /** The state that is being stored while newer states arrive. */
  let storing = plain;
  const expectSame = (one: LedgerState, other: LedgerState): void => {
    expect(toHex(one.root)).toBe(toHex(other.root));
    const keys = Array.from({ length: KEYS_PROVEN }, () => history.key());
    const valuesOf = (each: LedgerState): string[] =>
      keys.map((key) => toHex(each.get(key) ?? new Uint8Array(0)));
    expect(valuesOf(one)).toEqual(valuesOf(other));
    expect(Buffer.compare(one.prove(keys), other.prove(keys))).toBe(0);
  };
  const write = (pagesMax: number): Uint8Array | undefined => {
    const next = states.write(pagesMax);
    for (const number of next?.obsolete ?? []) expect(pages.held.delete(number)).toBe(true);
    return next?.name;
  };
  for (let step = 0; step < STEPS; step++) {
    const isLast = step === STEPS - 1;
    const changes = isLast ? history.everything() : history.changes(draws.below(300), step < 25 ? 1 : 8);
    const before = [state, plain] as const;
    [state, plain] = [state.with(changes), plain.with(changes)];
    expectSame(state, plain);
    expectSame(...before);
    // Execute a proposed block that is then discarded.
    const other = history.changes(20, 5);
    expectSame(before[0].with(other), before[1].with(other));
    if (!states.isWriting) {
      states.begin(state);
      storing = plain;
    }
    const name = write(isLast ? Number.POSITIVE_INFINITY : draws.below(40));
    if (name === undefined) continue;
    const { stored } = new StoredStates(pages, name, 0);
    const opened = new StoredStates(pages, name, heldWeightMax).open();
    for (const one of [stored, opened]) {
      expectSame(one, storing);
      expect(digestOf(one)).toBe(digestOf(storing));
      expect(one.lastKey()).toEqual(storing.lastKey());
    }
    state = states.renew(state);
    expectSame(state, plain);
  }
  states.begin(state);
  write(Number.POSITIVE_INFINITY);
  expect(toHex(state.root)).toBe('00'.repeat(32));
  // No page has leaked.
  expect(pages.held.size).toBe(0);
});

/** Applies and stores each step in turn, and returns the resulting root page. */
function topPageOf(steps: readonly StateChange[][]): string {
  const pages = new Pages();
  const states = new StoredStates(pages, new Uint8Array(0), 0);
  for (const changes of steps) {
    states.begin(states.stored.with(changes));
    states.write(Number.POSITIVE_INFINITY);
  }
  return toHex([...pages.held.values()].at(-1) ?? new Uint8Array(0));
}

test('a page that is updated key by key equals one that is built from all its keys', () => {
  const draws = new Draws('key by key');
  for (let round = 0; round < 60; round++) {
    const history = new History(draws, round % 2 === 0);
    const changes = [1, 2, 3]
      .flatMap(() => history.changes(7, 0))
      .filter(([, value]) => value !== null && value.length < 120);
    const newest = new Map(changes.map((change) => [toHex(change[0]), change]));
    expect(topPageOf(changes.map((change) => [change]))).toBe(topPageOf([[...newest.values()]]));
  }
});
