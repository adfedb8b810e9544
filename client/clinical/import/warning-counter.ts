import type { ParsedItem, RejectCode, RejectDetails } from './import-item.ts';

/** What is told once with its count, however often a file repeats it. */
export class WarningCounter {
  readonly #told = new Map<string, { line: number; code: RejectCode; about: RejectDetails; count: number }>();

  add(code: RejectCode, line: number, about: RejectDetails): void {
    const key = `${code}|${about.column ?? ''}|${about.unit ?? ''}`;
    const told = this.#told.get(key);
    if (told) told.count += 1;
    else this.#told.set(key, { line, code, about, count: 1 });
  }

  *take(): Generator<ParsedItem> {
    for (const { line, code, about, count } of this.#told.values())
      yield { kind: 'reject', line, code, about: { ...about, ...(count > 1 ? { count } : {}) } };
    this.#told.clear();
  }
}
