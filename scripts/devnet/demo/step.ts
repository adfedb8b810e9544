import type { DemoContext } from './context.ts';

/** One claim of the mission, played and asserted. */
export interface DemoStep {
  /** Its place in the mission, counted from 1. */
  number: number;
  title: string;
  /** Steps whose results this one uses. */
  needs: readonly number[];
  /** Plays the step. @returns one readable line with what was measured; @throws DemoAssertionError when a claim does not hold */
  run(world: DemoContext): Promise<string>;
}

/** A claim that did not hold: what was expected, and what came. */
export class DemoAssertionError extends Error {
  override readonly name = 'Untrue';
  readonly expected: string;
  readonly came: string;
  constructor(expected: string, came: string) {
    super(`expected ${expected}; came ${came}`);
    this.expected = expected;
    this.came = came;
  }
}

/** @throws DemoAssertionError unless the claim holds */
export function assertThat(holds: boolean, expected: string, came: string | number): asserts holds {
  if (!holds) throw new DemoAssertionError(expected, String(came));
}

/** @throws DemoAssertionError unless both texts or numbers are the same */
export function assertEqual<T extends string | number>(came: T, expected: T, what: string): void {
  if (came !== expected) throw new DemoAssertionError(`${what}: ${expected}`, String(came));
}

/** @throws DemoAssertionError unless both lists hold the same texts, whatever their order */
export function assertSameItems(came: readonly string[], expected: readonly string[], what: string): void {
  const missing = expected.filter((text) => !came.includes(text));
  const extra = came.filter((text) => !expected.includes(text));
  if (missing.length === 0 && extra.length === 0 && came.length === expected.length) return;
  throw new DemoAssertionError(
    `${what}: exactly ${expected.length}`,
    `${came.length}, of which ${extra.length} unexpected and ${missing.length} missing`,
  );
}
