/** Lays out the markup of letters as lines and rows. Elements have CDA's names, to which HTML's are mapped. */
import { ListNumbers } from './list-numbers.ts';

/**
 * `imported` is the text that an import stores. Record ids depend on it, so it keeps its faults. `quoted` gives rows that are
 * compared and listed by themselves. `whole` is for reading a letter, and also numbers its lists and marks its pictures.
 */
export type Layout = 'imported' | 'quoted' | 'whole';

/** A title, a paragraph, an item of a list, or a row of a table. A cell can have several lines. */
export interface NarrativeRow {
  readonly cells: readonly string[];
  /** Whether the row names a table's columns. */
  readonly isHeading: boolean;
  /** Set on the first row of a table, which must not be read under the headings of the table above. */
  readonly isFirst?: true;
  readonly style?: 'title' | 'preformatted';
}

/** Table placeholders: an empty cell, a cell spanned from above, and a cell spanned from the left. */
export const CELL = { empty: '–', above: '″', left: '…' } as const;
/** Begins a text that its author struck out. A bracket ends it. */
export const STRUCK_OUT = '[struck out: ';

/** A row on one line. */
export const rowText = ({ cells }: Pick<NarrativeRow, 'cells'>, between = ' | '): string =>
  cells.join(between).replaceAll('\n', ' / ');

/** Elements that start a new line. */
const LINES = new Set(['paragraph', 'br', 'item', 'caption', 'list', 'table']);
/** Text inserted around an element's content, so that `10` with a superscript `3` is not read as 103. */
const MARKS = new Map([
  ['sup', ['^', '']],
  ['footnote', [' [', ']']],
  ['renderMultiMedia', [' (picture, see the original) ', '']],
]);
const PLACEHOLDER_CELLS = new Set<string>(Object.values(CELL));
const SPAN_MAX = 20;

interface Line {
  text: string;
  row?: NarrativeRow;
  style?: NarrativeRow['style'];
}

interface Table {
  cells: string[];
  /** The lines inside the current row's cells. */
  content: Line[][];
  /** Whether the current row has a `td`, other than the table's empty corner. */
  hasData: boolean;
  hasColumns: boolean;
  hasRows: boolean;
  /** For each column, the number of further rows spanned by a cell above. */
  readonly below: number[];
}

/**
 * Each table row is one line with one cell per column, regardless of spans and cell content, so that a dose
 * never appears beside another drug or under another heading.
 */
export class NarrativeLines {
  /** The style of the text that is written next. */
  style: NarrativeRow['style'];
  readonly #main: Line[] = [];
  readonly #cells: { readonly lines: Line[]; readonly columns: number; readonly rows: number }[] = [];
  readonly #tables: Table[] = [];
  readonly #isAsImported: boolean;
  readonly #numbers: ListNumbers | undefined;
  /** Nesting depths within content that a revision deleted, and content that is struck out. */
  #deleted = 0;
  #struck = 0;
  #isStrikeContinued = false;
  /** The line whose `STRUCK_OUT` has no closing bracket yet. */
  #struckLine: Line | undefined;
  #closed = '';
  /** The block that has just ended, from which the next text must be separated. */
  #ended = '';

  constructor(layout: Layout) {
    this.#isAsImported = layout === 'imported';
    this.#numbers = layout === 'whole' ? new ListNumbers() : undefined;
  }

  open(name: string, said: (attribute: string) => string): void {
    if (this.#deleted > 0 || said('revised') === 'delete') {
      this.#deleted += 1;
      return;
    }
    if (this.#struck > 0 || (!this.#isAsImported && /strike|line-?through/i.test(said('styleCode'))))
      this.#struck += 1;
    const table = this.#tables.at(-1);
    // Many systems write adjacent content elements and leave the spacing to a style sheet.
    if (name === 'content' && this.#closed === 'content') this.#write(' ');
    this.#closed = '';
    if (LINES.has(name)) this.line('');
    this.#numbers?.open(name, said);
    this.#write(MARKS.get(name)?.[0] ?? '');
    if (name === 'table')
      this.#tables.push({
        cells: [],
        content: [],
        hasData: false,
        hasColumns: false,
        hasRows: false,
        below: [],
      });
    else if (name === 'tr' && table) {
      this.#endLooseCells(table);
      table.cells = [];
    } else if ((name === 'td' || name === 'th') && table) {
      fillFromAbove(table);
      // Only the first columns may span any number of rows, which bounds the placeholders in each row.
      const rowsMax = this.#isAsImported || table.cells.length >= SPAN_MAX ? SPAN_MAX : Infinity;
      const span = (attribute: string, max: number): number =>
        Math.min(max, Math.max(1, Math.trunc(Number(said(attribute))) || 1));
      const rows = said('rowspan') === '0' && !this.#isAsImported ? rowsMax : span('rowspan', rowsMax);
      this.#cells.push({ lines: [], columns: span('colspan', SPAN_MAX), rows });
    }
  }

  text(text: string): void {
    if (this.#deleted > 0) return;
    if (text !== '') this.#closed = '';
    const [first = '', ...others] =
      this.style === 'preformatted' ? text.split(/\r\n?|\n/) : [text.replaceAll(/\s+/g, ' ')];
    this.#write(first);
    for (const line of others) this.line(line);
  }

  close(name: string): void {
    if (this.#deleted > 0) {
      this.#deleted -= 1;
      return;
    }
    this.#closed = name;
    this.#numbers?.close(name);
    this.#write(MARKS.get(name)?.[1] ?? '');
    const table = this.#tables.at(-1);
    const isCell = name === 'td' || name === 'th';
    this.#struck = Math.max(0, this.#struck - 1);
    if (!this.#isStruck || isCell) this.#endStrike();
    if (table && name === 'table') {
      this.#endLooseCells(table);
      this.#tables.pop();
      this.line('');
    } else if (table && name === 'tr') this.#endRow(table);
    else if (table && isCell) this.#endCell(table, name);
    else if (table && !this.#isAsImported && /^t(?:head|body|foot)$/.test(name)) table.below.length = 0;
    if (!this.#isAsImported && (LINES.has(name) || name === 'tr' || isCell)) this.#ended = name;
  }

  /** Strikes out the text that follows, although no open element does. */
  continueStrike(isContinued: boolean): void {
    this.#isStrikeContinued = isContinued && !this.#isAsImported;
    if (!this.#isStruck) this.#endStrike();
  }

  /** Starts a new line with this text. */
  line(text: string): void {
    this.#newLine();
    this.#write(text);
  }

  /** The number of lines so far, as a position for `textFrom`. */
  get length(): number {
    return this.#main.length;
  }

  textFrom(position: number): string {
    return this.#main
      .slice(position)
      .map(({ row, text }) => trimmed(row ? `| ${rowText(row)} |${text}` : text))
      .join('\n')
      .replaceAll(/\n{3,}/g, '\n\n')
      .trim();
  }

  rows(): NarrativeRow[] {
    return this.#main.flatMap(({ row, text, style }) => {
      if (row !== undefined || text.trim() === '') return row ?? [];
      const cells = [style === 'preformatted' ? text.trimEnd() : trimmed(text)];
      return { cells, isHeading: false, ...(style && { style }) };
    });
  }

  get #isStruck(): boolean {
    return this.#struck > 0 || this.#isStrikeContinued;
  }

  get #sink(): Line[] {
    return this.#cells.at(-1)?.lines ?? this.#main;
  }

  #newLine(): Line {
    const line = { text: '' };
    this.#sink.push(line);
    this.#ended = '';
    return line;
  }

  #write(text: string): void {
    let line = this.#sink.at(-1) ?? this.#newLine();
    if (text.trim() !== '') {
      const follows = this.#ended !== '' && line.text.trim() !== '';
      if (follows && this.#ended === 'caption') line.text = `${line.text.trimEnd().replace(/:$/, '')}: `;
      else if (follows || (line.row && !this.#isAsImported)) line = this.#newLine();
      this.#ended = '';
      line.style ??= this.style;
      line.text += this.#numbers?.take() ?? '';
      // Each line and cell gets its own mark, because it may be quoted without the others.
      if (this.#isStruck && this.#struckLine !== line) {
        this.#endStrike();
        this.#struckLine = line;
        line.text += STRUCK_OUT;
      }
    }
    line.text += text;
  }

  #endStrike(): void {
    if (this.#struckLine) this.#struckLine.text += ']';
    this.#struckLine = undefined;
  }

  #endCell(table: Table, name: string): void {
    const { lines = [], columns = 1, rows = 1 } = this.#cells.pop() ?? {};
    // A nested table is flattened, so that it adds no columns to the outer table.
    const texts = lines
      .map(({ row, text }) => trimmed(row ? rowText(row, '; ') + text : text))
      .filter(Boolean);
    for (let i = 0; i < columns; i += 1) table.below[table.cells.length + i] = rows - 1;
    table.cells.push(texts.join('\n') || CELL.empty, ...Array.from({ length: columns - 1 }, () => CELL.left));
    if (texts.length > 0) table.content.push(lines);
    table.hasData ||= name === 'td' && (table.hasRows || table.content.length > 0);
  }

  #endRow(table: Table): void {
    fillFromAbove(table);
    const { cells, content, hasData, below } = table;
    // A short row also uses up the spans to its right, which would otherwise shift a later row.
    const width = this.#isAsImported ? 0 : below.findLastIndex((left) => left > 0) + 1;
    while (cells.length < width) {
      cells.push(CELL.empty);
      fillFromAbove(table);
    }
    table.hasColumns ||= content.length > 1;
    const [only = []] = content;
    const isAlone = !table.hasColumns || cells.slice(1).every((cell) => cell === CELL.left);
    // A lone cell around titles or tables only positions them on the paper.
    if (!this.#isAsImported && isAlone && only.some(({ row, style }) => row ?? style))
      for (const line of only) this.#sink.push(line);
    else if (cells.some((cell) => !PLACEHOLDER_CELLS.has(cell))) {
      this.#newLine().row = {
        cells: [...cells],
        isHeading: !hasData,
        ...(!table.hasRows && { isFirst: true }),
      };
      table.hasRows = true;
    }
    if (!this.#isAsImported) Object.assign(table, { cells: [], content: [], hasData: false });
  }

  /** Ends the cells that have no `tr` around them, which would otherwise be lost. */
  #endLooseCells(table: Table): void {
    if (!this.#isAsImported && table.cells.length > 0) this.#endRow(table);
  }
}

/** Fills in the cells that span down into the current row. */
function fillFromAbove({ cells, below }: Table): void {
  for (let left = below[cells.length] ?? 0; left > 0; left = below[cells.length] ?? 0) {
    below[cells.length] = left - 1;
    cells.push(CELL.above);
  }
}

const trimmed = (text: string): string => text.replaceAll(/ +/g, ' ').trim();
