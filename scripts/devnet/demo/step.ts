import type { RecordDigest } from '../actor/handlers.ts';
import type { DemoContext } from './context.ts';

/** One claim about the system, demonstrated and asserted. */
export interface DemoStep {
  /** Its position in the demo, counted from 1. */
  number: number;
  /** A one-sentence description of the step. */
  title: string;
  /** Steps whose results this one uses. */
  needs: readonly number[];
  /** @throws DemoAssertionError when a claim does not hold */
  run(demo: DemoContext): Promise<StepResult>;
}

export interface StepResult {
  /** What was checked and measured, in whole sentences. */
  evidence: string[];
  /** Anything that the step could not check on this system. Such a step does not count as passed. */
  unchecked?: string | undefined;
}

/** A failed demo assertion, with the expected and the actual value. */
export class DemoAssertionError extends Error {
  override readonly name = 'DemoAssertionError';
  readonly expected: string;
  readonly actual: string;
  constructor(expected: string, actual: string) {
    super(`expected ${expected}; got ${actual}`);
    this.expected = expected;
    this.actual = actual;
  }
}

/** @throws DemoAssertionError unless the claim holds */
export function assertThat(holds: boolean, expected: string, actual: string | number): asserts holds {
  if (!holds) throw new DemoAssertionError(expected, String(actual));
}

/** @throws DemoAssertionError unless both texts or numbers are the same */
export function assertEqual<T extends string | number>(actual: T, expected: T, what: string): void {
  if (actual !== expected) throw new DemoAssertionError(`${what}: ${expected}`, String(actual));
}

/** @throws DemoAssertionError unless both lists hold the same texts, whatever their order */
export function assertSameItems(actual: readonly string[], expected: readonly string[], what: string): void {
  const missing = expected.filter((text) => !actual.includes(text));
  const extra = actual.filter((text) => !expected.includes(text));
  if (missing.length === 0 && extra.length === 0 && actual.length === expected.length) return;
  throw new DemoAssertionError(
    `${what}: exactly ${expected.length}`,
    `${actual.length}, of which ${extra.length} unexpected and ${missing.length} missing`,
  );
}

type Records = readonly { record: string }[];

export const idsOf = (records: Records): string[] => records.map(({ record }) => record);
export const digestsOf = (records: readonly RecordDigest[]): string[] => records.map(({ digest }) => digest);

/** @throws DemoAssertionError unless both lists name the same records */
export function assertSameRecords(actual: Records, expected: Records, what: string): void {
  assertSameItems(idsOf(actual), idsOf(expected), what);
}

/** @throws DemoAssertionError unless each opened record has the bytes that were uploaded under its id */
export function assertAsUploaded(opened: readonly RecordDigest[], uploaded: readonly RecordDigest[]): void {
  for (const { record, digest } of opened) {
    const expected = uploaded.find((one) => one.record === record)?.digest ?? 'none';
    assertEqual(digest, expected, `content of ${record.slice(0, 8)}`);
  }
}
