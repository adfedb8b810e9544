import type { RecordsError } from '../records-error.ts';

/**
 * The kinds of limit that a file can exceed. A `too-large` error names it in its facts, for example as
 * `depthMax`.
 */
const LIMIT_TEXTS = {
  bytes: 'is larger than the limit of {max}',
  unpackedBytes: 'unpacks to more than the limit of {max}',
  depth: 'is nested deeper than the limit of {max} levels',
  entries: 'has more than the limit of {max} entries',
  files: 'has more than the limit of {max} files',
  sheets: 'has more than the limit of {max} sheets',
  rows: 'has more than the limit of {max} rows',
  columns: 'has more than the limit of {max} columns',
  cells: 'has more than the limit of {max} cells in one sheet',
} as const;

export interface ImportLimit {
  readonly kind: keyof typeof LIMIT_TEXTS;
  readonly max: number;
}

/** Returns the limit that an error reports, as an object to spread into a report. */
export function exceededLimit({ facts }: Pick<RecordsError, 'facts'>): { limit?: ImportLimit } {
  for (const kind of Object.keys(LIMIT_TEXTS) as ImportLimit['kind'][]) {
    const max = facts[`${kind}Max`];
    if (typeof max === 'number') return { limit: { kind, max } };
  }
  return {};
}

/** The English text for a limit, to be placed after a file name or line number. */
export function limitText({ kind, max }: ImportLimit): string {
  const [unit, size] = max >= 2 ** 20 ? ['MiB', 2 ** 20] : ['KiB', 2 ** 10];
  const isBytes = kind === 'bytes' || kind === 'unpackedBytes';
  const amount = Math.round(isBytes ? max / size : max).toLocaleString('en');
  return LIMIT_TEXTS[kind].replace('{max}', isBytes ? `${amount} ${unit}` : amount);
}
