import type { ImportJournal } from './journal.ts';

/** The in-memory journals that a chart uses when the caller supplies none. */
export class MemoryJournals {
  last: ImportJournal | undefined;
  readonly #lines = new Map<string, string[]>();

  open(fingerprint: string): ImportJournal {
    const lines = this.#lines.get(fingerprint) ?? [];
    this.#lines.set(fingerprint, lines);
    this.last = { read: () => lines, append: (more) => void lines.push(...more) };
    return this.last;
  }
}
