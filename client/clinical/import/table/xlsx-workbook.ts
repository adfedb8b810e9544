/** An Excel workbook (ECMA-376, part 1, 18) as sheets of rows. It reports hidden sheets, and cells that are merged or not calculated. */
import { RecordsError } from '../../records-error.ts';
import { numberCellText, readCellFormats } from './xlsx-cells.ts';
import { OfficePackage } from './xlsx-package.ts';
import type { SpreadsheetEpoch } from './serial-date.ts';
import type { SourceRow } from './table-row.ts';

/** Maximum compressed size; tables of measurements are far smaller. */
export const WORKBOOK_BYTES_MAX = 64 * 1024 * 1024;
/** The size of Excel's grid. */
const ROWS_MAX = 1_048_576;
const COLUMNS_MAX = 16_384;
/** Maximum cells per sheet, counting the empty cells to the left of a value. */
const CELLS_MAX = 50_000_000;
const SHEETS_MAX = 1000;

/** A merged cell: `top` and `bottom` are lines, and `left` is its first column, from 0. */
interface MergedCell {
  readonly top: number;
  readonly bottom: number;
  readonly left: number;
}

/** The data shared by all sheets of a workbook. */
interface WorkbookParts {
  readonly parts: OfficePackage;
  readonly texts: readonly string[];
  readonly formats: readonly string[];
  /** The epoch of its serial dates. */
  readonly daysSince: SpreadsheetEpoch;
}

/** @throws RecordsError `file-damaged`, `breaks-off`, `too-large`; `format-unknown` for other Office files */
export async function openWorkbook(archive: Uint8Array) {
  const parts = await OfficePackage.open(archive);
  const main = (await parts.relationships('')).find(({ type }) => type === 'officeDocument');
  const path = main?.path ?? 'xl/workbook.xml';
  if (path.endsWith('.bin'))
    throw new RecordsError('format-unknown', { is: 'a binary Excel workbook: save it as .xlsx or CSV' });
  const sheets: { name: string; id: string; isHidden: boolean }[] = [];
  let daysSince: SpreadsheetEpoch = 1900;
  await parts.read(path, {
    open: (name, attribute) => {
      if (name === 'workbookPr' && /^(?:1|true)$/.test(attribute('date1904') ?? '')) daysSince = 1904;
      if (name !== 'sheet') return;
      const isHidden = (attribute('state') ?? 'visible') !== 'visible';
      if (sheets.push({ name: attribute('name') ?? '', id: attribute('id') ?? '', isHidden }) > SHEETS_MAX)
        throw new RecordsError('too-large', { sheetsMax: SHEETS_MAX });
    },
  });
  if (sheets.length === 0) throw new RecordsError('format-unknown', { is: 'an Office file without sheets' });
  const related = await parts.relationships(path);
  const pathOf = (type: string): string | undefined => related.find((one) => one.type === type)?.path;
  const formats = await readCellFormats(parts, pathOf('styles'));
  const shared = { parts, formats, daysSince, texts: await readSharedTexts(parts, pathOf('sharedStrings')) };
  const rowsOf = (id: string) => () => readRows(shared, related.find((one) => one.id === id)?.path);
  return { daysSince, sheets: sheets.map(({ id, ...sheet }) => ({ ...sheet, rows: rowsOf(id) })) };
}

/** Undoes escapes such as `_x000D_` (part 1, 22.9.2.19), and puts the text on one line. */
const plainText = (text: string): string =>
  text
    .replaceAll(/_x([\da-fA-F]{4})_/g, (_, code: string) => String.fromCodePoint(Number.parseInt(code, 16)))
    .replaceAll(/\s+/g, ' ')
    .trim();

async function readSharedTexts(parts: OfficePackage, path: string | undefined): Promise<string[]> {
  const texts: string[] = [];
  let text = '';
  let isText = false;
  await parts.read(path, {
    open: (name) => {
      if (name === 'si') text = '';
      isText = name === 't';
    },
    text: (part) => void (text += isText ? part : ''),
    close: (name) => {
      if (name === 'si') texts.push(plainText(text));
      isText = false;
    },
  });
  return texts;
}

/** Returns the zero-based column index of an address such as `AB12`. */
function columnOf(address: string): number {
  const letters: string[] = address.toUpperCase().match(/[A-Z]/g) ?? ['A'];
  return letters.reduce((column, letter) => column * 26 + letter.charCodeAt(0) - 64, 0) - 1;
}

const lineOf = (address: string): number => Number(/\d+/.exec(address)?.[0] ?? 0);

/** Tracks the position in a sheet, whose rows and cells may omit their addresses. */
class CellCursor {
  line = 0;
  column = -1;

  /** @throws RecordsError `too-large` outside Excel's grid */
  move(element: string, attribute: (name: string) => string | undefined): void {
    if (element !== 'row' && element !== 'c') return;
    const address = attribute('r');
    if (element === 'row') [this.line, this.column] = [Math.max(lineOf(address ?? ''), this.line + 1), -1];
    else this.column = address === undefined ? this.column + 1 : columnOf(address);
    if (this.line > ROWS_MAX) throw new RecordsError('too-large', { rowsMax: ROWS_MAX });
    if (this.column >= COLUMNS_MAX) throw new RecordsError('too-large', { columnsMax: COLUMNS_MAX });
  }
}

/**
 * Makes a first pass over a sheet to find its merged cells, which are listed after the rows, and to check the
 * limits.
 * @returns them by their first row, last first
 */
async function readMergedCells(parts: OfficePackage, path: string | undefined): Promise<MergedCell[]> {
  const ranges: MergedCell[] = [];
  const cursor = new CellCursor();
  let [cells, width] = [0, 0];
  await parts.read(path, {
    open: (name, attribute) => {
      cursor.move(name, attribute);
      if (name === 'row') width = 0;
      else if (name === 'v' || name === 'is' || name === 'f') {
        cells += Math.max(0, cursor.column + 1 - width);
        width = Math.max(width, cursor.column + 1);
      } else if (name === 'mergeCell') {
        const [from = '', to = from] = (attribute('ref') ?? '').split(':');
        const [top, bottom] = [lineOf(from), lineOf(to)];
        cells += Math.max(0, Math.min(bottom, cursor.line) - top);
        ranges.push({ top, bottom, left: columnOf(from) });
      }
      if (cells > CELLS_MAX) throw new RecordsError('too-large', { cellsMax: CELLS_MAX });
    },
  });
  return ranges.toSorted((a, b) => b.top - a.top);
}

/**
 * Yields a sheet's rows, with each cell on one line, and one empty row for each gap.
 * @throws RecordsError `too-large`, `breaks-off`, before the first row
 */
async function* readRows(
  { parts, texts, formats, daysSince }: WorkbookParts,
  path: string | undefined,
): AsyncGenerator<SourceRow[]> {
  const ranges = await readMergedCells(parts, path);
  const cursor = new CellCursor();
  const rows: SourceRow[] = [];
  let row = { fields: [] as string[], uncalculated: [] as number[] };
  let lastLine = 0;
  let cell: { type: string; style: string; value?: string; hasFormula?: true } = { type: '', style: '' };
  let merged: (MergedCell & { readonly text: string })[] = [];
  let isValue = false;

  const endCell = (): void => {
    const { type, style, value = '', hasFormula } = cell;
    // A formula that evaluates to an empty string still counts as calculated.
    const isUncalculated = hasFormula && value === '' && !(cell.value === '' && type === 'str');
    if (value === '' && !isUncalculated) return;
    while (row.fields.length <= cursor.column) row.fields.push('');
    if (isUncalculated) row.uncalculated.push(cursor.column);
    else if (type === 'e') row.fields[cursor.column] = '#ERROR';
    else if (type === 's') row.fields[cursor.column] = texts[Number(value)] ?? '';
    else if (type !== 'n') row.fields[cursor.column] = plainText(value);
    else row.fields[cursor.column] = numberCellText(Number(value), formats[Number(style)] ?? '', daysSince);
  };
  const endRow = (): void => {
    const { line } = cursor;
    merged = merged.filter(({ bottom }) => bottom >= line);
    for (const next of ranges.splice(ranges.findLastIndex(({ top }) => top > line) + 1).toReversed()) {
      const text = next.top === line && row.fields[next.left] !== '#ERROR' ? row.fields[next.left] : '';
      if (next.bottom >= line) merged.push({ ...next, text: text ?? '' });
    }
    if (row.fields.length === 0) return;
    // An empty row separates tables, and ends the day of a diary.
    if (line > lastLine + 1) rows.push({ line: line - 1, fields: [] });
    lastLine = line;
    const covered = new Map(merged.filter(({ top }) => top < line).map(({ left, text }) => [left, text]));
    rows.push({ ...row, line, covered });
  };

  const pieces = parts.walk(path, {
    open: (name, attribute) => {
      cursor.move(name, attribute);
      if (name === 'row') row = { fields: [], uncalculated: [] };
      else if (name === 'c') cell = { type: attribute('t') ?? 'n', style: attribute('s') ?? '0' };
      else if (name === 'f') cell.hasFormula = true;
      isValue = name === 'v' || name === 't';
      if (isValue) cell.value ??= '';
    },
    text: (text) => void (isValue && (cell.value += text)),
    close: (name) => {
      isValue = false;
      if (name === 'c') endCell();
      else if (name === 'row') endRow();
    },
  });
  for await (const _ of pieces) yield rows.splice(0);
}
