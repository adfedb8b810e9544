import { RecordsError } from './records-error.ts';

const LINES_MAX = 20;

interface RowPlace {
  readonly line: number;
  /** Its file or sheet, if the import has several. */
  readonly part: string | undefined;
}

function formatLines(rows: readonly RowPlace[]): string {
  const lines = [...new Set(rows.map(({ line }) => line))].toSorted((a, b) => a - b);
  return lines.slice(0, LINES_MAX).join(', ') + (lines.length > LINES_MAX ? ` … (${lines.length})` : '');
}

/** The error `resembles-removed`. A file's name may be a patient's, so it is not among the facts. */
export class AlikeRowsError extends RecordsError {
  readonly #rows: readonly RowPlace[];

  constructor(rows: readonly RowPlace[]) {
    super('resembles-removed', { lines: formatLines(rows) });
    this.#rows = rows;
  }

  /** The lines with their files, to show to the user. */
  places(): string {
    const byPart = [...Map.groupBy(this.#rows, ({ part }) => part)];
    return byPart.map(([part, own]) => formatLines(own) + (part ? ` (${part})` : '')).join('; ');
  }
}
