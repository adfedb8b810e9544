import Papa from 'papaparse';
import type { SourceRow } from './table-row.ts';

/** More than any row of measurements has. What is longer is a quote that does not end. */
const ROW_LENGTH_MAX = 64 * 1024;

const linesIn = (fields: readonly string[]): number =>
  fields.reduce((sum, field) => sum + (field.includes('\n') ? field.split('\n').length - 1 : 0), 1);

/** Where a line begins, counted from the first of a text. */
function placeOf(text: string, lines: number): number {
  let at = 0;
  for (let i = 0; i < lines; i += 1) at = text.indexOf('\n', at) + 1;
  return at;
}

/** Rows of a text that comes in pieces (RFC 4180 with any separator and any line ends), in bounded memory. */
export class CsvRowReader {
  readonly #separator: string;
  #text = '';
  #line: number;
  #endsInReturn = false;
  /** Within a line that is longer than any row. */
  #isSkipping = false;
  /** Columns of the heading: a row that has another number of them and spans lines has a quote too many. */
  width: number | undefined;

  constructor(separator: string, firstLine = 1) {
    this.#separator = separator;
    this.#line = firstLine;
  }

  /** The rows that are whole. */
  *push(piece: string): Generator<SourceRow> {
    // One kind of line end, also where its two characters come in two pieces.
    const text = this.#endsInReturn && piece.startsWith('\n') ? piece.slice(1) : piece;
    this.#endsInReturn = piece === '' ? this.#endsInReturn : piece.endsWith('\r');
    this.#text += text.includes('\r') ? text.replaceAll(/\r\n?/g, '\n') : text;
    if (this.#isSkipping) this.#skip();
    yield* this.#rows(false);
  }

  /** What is left when the text has ended. */
  *end(): Generator<SourceRow> {
    if (this.#text !== '' && !this.#text.endsWith('\n')) this.#text += '\n';
    yield* this.#rows(true);
  }

  *#rows(isLast: boolean): Generator<SourceRow> {
    while (this.#text !== '') {
      const parser = new Papa.Parser({ delimiter: this.#separator, newline: '\n' });
      const { data, meta } = parser.parse(this.#text, 0, true) as {
        data: string[][];
        meta: { cursor: number };
      };
      let lines = 0;
      let isBroken = false;
      for (const fields of data) {
        const spanned = linesIn(fields);
        isBroken = spanned > 1 && this.width !== undefined && fields.length !== this.width;
        if (isBroken) break;
        yield { line: this.#line + lines, fields };
        lines += spanned;
      }
      this.#line += lines;
      this.#text = this.#text.slice(isBroken ? placeOf(this.#text, lines) : meta.cursor);
      if (!isBroken && !isLast && this.#text.length <= ROW_LENGTH_MAX) return;
      if (this.#text === '') return;
      // A quote without its end: its own line is lost, the next one is a row again.
      yield { line: this.#line, fields: null };
      this.#skip();
    }
  }

  #skip(): void {
    const end = this.#text.indexOf('\n') + 1;
    this.#isSkipping = end === 0;
    this.#text = end === 0 ? '' : this.#text.slice(end);
    if (end > 0) this.#line += 1;
  }
}
