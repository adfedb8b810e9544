/** Stores each guard's outcome in each test file as JSON lines, so that a run can stop at any time and resume. */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';

/** From best to worst. A guard's verdict is the best of its outcomes. */
export const OUTCOMES = [
  /** A test failed without the guard, passed with it, and then failed without it again. */
  'caught',
  /** A test timed out, looped or ended the process. */
  'hung',
  /** A test failed, but only once, or also with the guard, or without reaching it. */
  'unreliable',
  /** The guard refuses in some tests, which pass without it. */
  'survived',
  /** The guard refuses in no test. */
  'unreached',
] as const;
export type Outcome = (typeof OUTCOMES)[number];

export interface TestFile {
  readonly file: string;
  /** Fingerprint of its text. When that changes, the guards that nothing has caught are tried again. */
  readonly version: string;
}

export interface Entry extends TestFile {
  readonly keys: readonly string[];
  readonly outcome: Outcome;
  /** The test that failed, and its error. */
  readonly detail?: string;
}

export class Journal {
  readonly #path: string;
  /** By guard, and then by test file. */
  readonly #entries = new Map<string, Map<string, Entry>>();

  constructor(path: string) {
    this.#path = path;
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
    for (const line of lines.filter((text) => text.endsWith('}'))) this.#note(JSON.parse(line) as Entry);
  }

  add(entry: Entry): void {
    this.#note(entry);
    appendFileSync(this.#path, `${JSON.stringify(entry)}\n`);
  }

  /** Deletes the outcomes of these guards in `files`. */
  forget(keys: readonly string[], files: readonly TestFile[]): void {
    for (const key of keys) for (const { file } of files) this.#entries.get(key)?.delete(file);
    const kept = Map.groupBy(
      [...this.#entries].flatMap(([key, byFile]) => [...byFile.values()].map((entry) => ({ key, entry }))),
      ({ entry }) => entry,
    );
    const lines = [...kept].map(([entry, rows]) =>
      JSON.stringify({ ...entry, keys: rows.map(({ key }) => key) }),
    );
    writeFileSync(this.#path, `${lines.join('\n')}\n`);
  }

  verdictOf(key: string): Entry | undefined {
    const entries = [...(this.#entries.get(key)?.values() ?? [])];
    return entries.toSorted((a, b) => OUTCOMES.indexOf(a.outcome) - OUTCOMES.indexOf(b.outcome))[0];
  }

  /** Whether this test file has yet to be tried against a guard. */
  isOpen(key: string, { file, version }: TestFile): boolean {
    return (
      this.#entries.get(key)?.get(file)?.version !== version && this.verdictOf(key)?.outcome !== 'caught'
    );
  }

  #note(entry: Entry): void {
    for (const key of entry.keys)
      this.#entries.set(key, (this.#entries.get(key) ?? new Map<string, Entry>()).set(entry.file, entry));
  }
}
