import Papa from 'papaparse';
import type { SourceRow } from './table-row.ts';

/**
 * Maximum row length. No row of measurements is this long, so a longer row indicates an unterminated quote.
 */
const ROW_LENGTH_MAX = 64 * 1024;

/** A date and numbers with spaces for their separator. A lone 8.30 may be the date's time. */
const SPACED = /^(?:\d{8}|\d+([-./])\d+\1\d+)(?! +[012]?\d[.:][0-5]\d *$)(?: +\d[\d.,:/]*)+ *$/;

const linesIn = (fields: readonly string[]): number =>
  fields.reduce((sum, field) => sum + (field.includes('\n') ? field.split('\n').length - 1 : 0), 1);

export interface CsvDialect {
  readonly separator: string;
  /** Whether each whole row is in quotes, as when a spreadsheet opened the file with another separator and saved it. */
  readonly isWrapped: boolean;
}

/** Reads rows from chunked text in bounded memory (RFC 4180, with any separator and line ending). */
export class CsvRowReader {
  readonly #dialect: CsvDialect;
  #text = '';
  #line = 1;
  #endsInReturn = false;
  /** Set while skipping an overlong line. */
  #isSkipping = false;
  readonly #widthOf: (() => number | undefined) | undefined;

  /** @param widthOf gives the number of columns under the current heading; omitted while the dialect is tried */
  constructor(dialect: CsvDialect, widthOf?: () => number | undefined) {
    this.#dialect = dialect;
    this.#widthOf = widthOf;
  }

  /** Adds a chunk and yields the complete rows. */
  *push(piece: string): Generator<SourceRow> {
    // Normalise line endings, even when a CRLF is split across two chunks.
    const text = this.#endsInReturn && piece.startsWith('\n') ? piece.slice(1) : piece;
    this.#endsInReturn = piece === '' ? this.#endsInReturn : piece.endsWith('\r');
    this.#text += text.includes('\r') ? text.replaceAll(/\r\n?/g, '\n') : text;
    if (this.#isSkipping) this.#skip();
    yield* this.#rows(false);
  }

  /** Yields the remaining rows at the end of the text. */
  *end(): Generator<SourceRow> {
    if (this.#text !== '' && !this.#text.endsWith('\n')) this.#text += '\n';
    yield* this.#rows(true);
  }

  *#rows(isLast: boolean): Generator<SourceRow> {
    while (this.#text !== '') {
      const parser = new Papa.Parser({ delimiter: this.#dialect.separator, newline: '\n' });
      const { data, errors, meta } = parser.parse(this.#text, 0, true) as Papa.ParseResult<string[]>;
      let lines = 0;
      let isBroken = false;
      const misquoted = new Set(errors.map(({ row }) => row));
      for (const [row, fields] of data.entries()) {
        const spanned = linesIn(fields);
        isBroken = spanned > 1 && this.#hasStrayQuote(fields, misquoted.has(row));
        if (isBroken) break;
        yield { line: this.#line + lines, fields: this.#unwrap(fields) };
        lines += spanned;
      }
      if (isBroken) for (let i = 0; i < lines; i += 1) this.#skip();
      else [this.#line, this.#text] = [this.#line + lines, this.#text.slice(meta.cursor)];
      if (!isBroken && !isLast && this.#text.length <= ROW_LENGTH_MAX) return;
      if (this.#text === '') return;
      // An unterminated quote: its line is lost, and parsing resumes at the next line.
      yield { line: this.#line, fields: null };
      this.#skip();
    }
  }

  #unwrap(fields: string[]): string[] {
    const [row = ''] = fields;
    const cells =
      this.#widthOf && SPACED.test(row) && fields.join('') === row ? row.trim().split(/ +/) : undefined;
    if (cells && cells.length === (this.#widthOf?.() ?? cells.length)) return cells;
    if (!this.#dialect.isWrapped || fields.length > 1) return fields;
    return Papa.parse<string[]>(row, { delimiter: this.#dialect.separator }).data[0] ?? fields;
  }

  /** Whether a row of several lines is malformed, and may have swallowed other rows. */
  #hasStrayQuote(fields: readonly string[], isMisquoted: boolean): boolean {
    const width = this.#widthOf?.();
    if (width === undefined) return false;
    const holds = (cells: number): boolean =>
      fields.some((field) => field.includes('\n') && field.split(this.#dialect.separator).length >= cells);
    return fields.length === width ? isMisquoted && holds(width) : fields.length > width || holds(2);
  }

  #skip(): void {
    const end = this.#text.indexOf('\n') + 1;
    this.#isSkipping = end === 0;
    this.#text = end === 0 ? '' : this.#text.slice(end);
    if (end > 0) this.#line += 1;
  }
}
