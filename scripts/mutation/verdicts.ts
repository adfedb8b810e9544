/**
 * Stores verdicts on disk as JSON lines, so that a run can be stopped at any time and resumed with the same
 * command.
 */
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Mutant } from './instrument.ts';
import type { MutantVerdict } from './judge.ts';
import { inputsFingerprint, readSource, testInputFiles } from './sources.ts';

/** Stored in the user's cache folder, since a verdict depends only on a file's content, not its location. */
const CACHE = process.env['XDG_CACHE_HOME'] ?? '';
export const VERDICTS_FOLDER = join(CACHE === '' ? join(homedir(), '.cache') : CACHE, 'phr-mesh/mutation');
const PATH = join(VERDICTS_FOLDER, 'verdicts.jsonl');

interface Line {
  readonly key: string;
  /** Fingerprint of the tests. A surviving mutant is judged again when they change. */
  readonly tests: string;
  readonly verdict: MutantVerdict;
}

export class Verdicts {
  readonly #found = new Map<string, MutantVerdict>();
  readonly #keys: ReadonlyMap<number, string>;
  readonly #tests = inputsFingerprint(testInputFiles());

  constructor(mutants: readonly Mutant[]) {
    const sources = new Map<string, string>();
    this.#keys = new Map(mutants.map((mutant) => [mutant.id, keyOf(mutant, sources)]));
    const lines = existsSync(PATH) ? readFileSync(PATH, 'utf8').split('\n') : [];
    for (const text of lines.filter((line) => line.endsWith('}'))) {
      const { key, tests, verdict } = JSON.parse(text) as Line;
      const isDead = verdict.kind === 'killed' || verdict.kind === 'endless';
      if (isDead || tests === this.#tests) this.#found.set(key, verdict);
    }
  }

  of(mutant: Mutant): MutantVerdict | undefined {
    return this.#found.get(this.#keys.get(mutant.id) ?? '');
  }

  add(mutant: Mutant, verdict: MutantVerdict): void {
    const key = this.#keys.get(mutant.id) ?? '';
    this.#found.set(key, verdict);
    mkdirSync(VERDICTS_FOLDER, { recursive: true });
    const line: Line = { key, tests: this.#tests, verdict };
    appendFileSync(PATH, `${JSON.stringify(line)}\n`);
  }
}

export function forgetVerdicts(): void {
  rmSync(PATH, { force: true });
}

/** Identifies a mutant in this version of its file, ignoring comments and line numbers. */
function keyOf(mutant: Mutant, sources: Map<string, string>): string {
  const { file, lineText, operator, original, replacement, ordinal } = mutant;
  const version = sources.get(file) ?? createHash('sha256').update(codeOf(file)).digest('hex').slice(0, 12);
  sources.set(file, version);
  const parts = [version, lineText, operator, original, replacement, ordinal].join('\n');
  return `${file}#${createHash('sha256').update(parts).digest('hex').slice(0, 16)}`;
}

function codeOf(file: string): string {
  return readSource(file).replaceAll(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$|^\s+/gm, '');
}
