/** What `phr import --team` remembers between runs: a file of JSON lines, of which the last for a key counts. */
import { appendFileSync, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import { UsageError } from '../../../command.ts';

const HEADING = 'phr import --team 1';
const hex = z.string().regex(/^[0-9a-f]{64}$/);

const lineSchema = z.object({
  key: z.string(),
  /** An enrolment that has begun. Its secret makes the same patient again, and is worthless once the card is blocked. */
  cardRoot: hex.optional(),
  /** The result of a duplicate check that found somebody. Asking again would use up the day's searches. */
  matches: z.array(hex).optional(),
  /** The number of entries that a stored chart left out. */
  rejected: z.number().optional(),
});
type Line = z.infer<typeof lineSchema>;

export class MoveInState {
  readonly #path: string;
  readonly #lines = new Map<string, Line>();

  /** @throws UsageError if the file is something else */
  constructor(path: string) {
    this.#path = path;
    const [heading, ...lines] = (existsSync(path) ? readFileSync(path, 'utf8') : HEADING).split('\n');
    if (heading !== HEADING) throw new UsageError('the checkpoint is not one of "phr import --team"');
    for (const text of lines) {
      try {
        this.#keep(lineSchema.parse(JSON.parse(text)));
      } catch {
        // A kill can cut the last line short. Its step had not begun, or is safe to repeat.
      }
    }
  }

  get(key: string): Line | undefined {
    return this.#lines.get(key);
  }

  /** A line with nothing but a key deletes that key. */
  set(line: Line): void {
    appendFileSync(this.#path, `\n${JSON.stringify(line)}`, { flush: true });
    this.#keep(line);
  }

  /** Writes the file without its replaced lines. Call it before the first `set`. @throws UsageError */
  compact(): void {
    const text = [HEADING, ...[...this.#lines.values()].map((line) => JSON.stringify(line))].join('\n');
    try {
      writeFileSync(`${this.#path}.new`, text, { mode: 0o600, flush: true });
      renameSync(`${this.#path}.new`, this.#path);
    } catch (cause) {
      throw new UsageError('progress cannot be saved there: name a writable file with --checkpoint', {
        cause,
      });
    }
  }

  #keep(line: Line): void {
    if (Object.keys(line).length > 1) this.#lines.set(line.key, line);
    else this.#lines.delete(line.key);
  }
}
