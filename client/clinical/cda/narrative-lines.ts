/** Elements that start a new line. */
const LINES = new Set(['paragraph', 'br', 'item', 'caption', 'list', 'table']);
/** Text inserted around an element's content, so that `10` with a superscript `3` is not read as 103. */
const MARKS = new Map([
  ['sup', ['^', '']],
  ['footnote', [' [', ']']],
  ['renderMultiMedia', [' (picture, see the original) ', '']],
]);
/** Table placeholders: an empty cell, a cell spanned from above, and a cell spanned from the left. */
const [EMPTY, ABOVE, ON] = ['–', '″', '…'];
const PLACEHOLDER_CELLS = new Set([EMPTY, ABOVE, ON]);
const SPAN_MAX = 20;

interface Table {
  cells: string[];
  /** For each column, the number of further rows spanned by a cell above. */
  readonly below: number[];
}

/**
 * Renders the narrative block of a CDA section as lines. Each table row is one line with one cell per column,
 * regardless of spans and cell content, so that a dose never appears beside another drug or under another
 * heading.
 */
export class NarrativeLines {
  /** The output buffers: the main text, and one for each open cell. */
  readonly #sinks = [''];
  readonly #tables: Table[] = [];
  readonly #spans: { readonly columns: number; readonly rows: number }[] = [];
  /** Nesting depth within content that is marked as deleted in a revision. */
  #deleted = 0;
  #closed = '';

  open(name: string, said: (attribute: string) => string): void {
    if (this.#deleted > 0 || said('revised') === 'delete') {
      this.#deleted += 1;
      return;
    }
    const table = this.#tables.at(-1);
    // Many systems write adjacent content elements and leave the spacing to a style sheet.
    if (name === 'content' && this.#closed === 'content') this.#write(' ');
    this.#closed = '';
    if (LINES.has(name)) this.#write('\n');
    this.#write(MARKS.get(name)?.[0] ?? '');
    if (name === 'table') this.#tables.push({ cells: [], below: [] });
    else if (name === 'tr' && table) table.cells = [];
    else if ((name === 'td' || name === 'th') && table) {
      this.#fill(table);
      const span = (attribute: string): number =>
        Math.min(SPAN_MAX, Math.max(1, Math.trunc(Number(said(attribute))) || 1));
      this.#spans.push({ columns: span('colspan'), rows: span('rowspan') });
      this.#sinks.push('');
    }
  }

  text(text: string): void {
    if (this.#deleted > 0) return;
    if (text !== '') this.#closed = '';
    this.#write(text.replaceAll(/\s+/g, ' '));
  }

  close(name: string): void {
    if (this.#deleted > 0) {
      this.#deleted -= 1;
      return;
    }
    this.#closed = name;
    this.#write(MARKS.get(name)?.[1] ?? '');
    const table = this.#tables.at(-1);
    if (name === 'table') {
      this.#tables.pop();
      this.#write('\n');
    } else if (name === 'tr' && table) {
      this.#fill(table);
      const isSaid = table.cells.some((cell) => !PLACEHOLDER_CELLS.has(cell));
      // A nested table is flattened, so that it adds no columns to the outer table.
      const isInner = this.#sinks.length > 1;
      if (isSaid) this.#write(`\n${isInner ? table.cells.join('; ') : `| ${table.cells.join(' | ')} |`}`);
    } else if ((name === 'td' || name === 'th') && table) {
      const { columns = 1, rows = 1 } = this.#spans.pop() ?? {};
      const cell = trimmedLines(this.#sinks.pop() ?? '').filter((line) => line !== '');
      for (let i = 0; i < columns; i += 1) table.below[table.cells.length + i] = rows - 1;
      table.cells.push(cell.join(' / ') || EMPTY, ...Array.from({ length: columns - 1 }, () => ON));
    }
  }

  /** Writes a separate line outside any table. */
  line(text: string): void {
    this.#write(`\n${text}`);
  }

  /** The length of the output so far, as a position for `textFrom`. */
  get length(): number {
    return this.#sinks[0]?.length ?? 0;
  }

  textFrom(position: number): string {
    return trimmedLines(this.#sinks[0]?.slice(position) ?? '')
      .join('\n')
      .replaceAll(/\n{3,}/g, '\n\n')
      .trim();
  }

  #write(text: string): void {
    this.#sinks.push(`${this.#sinks.pop() ?? ''}${text}`);
  }

  /** Fills in the cells that span down into this row. */
  #fill({ cells, below }: Table): void {
    for (let left = below[cells.length] ?? 0; left > 0; left = below[cells.length] ?? 0) {
      below[cells.length] = left - 1;
      cells.push(ABOVE);
    }
  }
}

const trimmedLines = (text: string): string[] =>
  text.split('\n').map((line) => line.replaceAll(/ +/g, ' ').trim());
