/** Writes a measurement as a table with one row: CSV, a workbook or a JSON list. */
import { strToU8, zipSync } from 'fflate';
import { escapeXml, isoTime, printedRange, printedValue, type Wording } from '../wording.ts';

export interface TableDraft {
  /** The lines above the headings. */
  titles: string[];
  /** Each column's heading and cell, by the column's role. */
  columns: Record<string, [heading: string, cell: string]>;
  file: 'csv' | 'xlsx' | 'json';
  separator: string;
  /** Whether a point in a cell is a decimal point. Otherwise it groups thousands. */
  hasDecimalPoint: boolean;
  encoding: 'utf8' | 'utf8-bom' | 'utf16le';
  /** What the user answers if the import asks. */
  dateOrder?: 'dmy' | 'mdy';
  lines?: Record<string, 'ignore' | 'specimen'>;
}

export function writeTable(wording: Wording): TableDraft {
  const { topic, name, unit, flag, comment, person, subject } = wording;
  const columns: TableDraft['columns'] = { time: ['Date', isoTime(wording.timeMs, wording.clock)] };
  if (topic.kind === 'vital')
    columns['value'] = [unit ? `${name} (${unit.text})` : name, printedValue(wording)];
  else {
    columns['test'] = ['Test', name];
    columns['value'] = ['Result', printedValue(wording)];
    columns['unit'] = ['Unit', unit?.text ?? ''];
    columns['range'] = ['Reference range', printedRange(wording)];
    if (flag) columns['flag'] = ['Flag', flag];
    if (comment) columns['comment'] = ['Comment', comment];
  }
  const about: TableDraft['columns'] = {
    family: ['Last name', person.family],
    given: ['First name', person.given],
    born: ['Date of birth', person.birthDate],
  };
  // A table that names nobody is taken for hers, so only hers may name nobody.
  const isNamed = subject !== 'her' || wording.serial % 2 === 1;
  return {
    titles: [],
    columns: { ...(isNamed && about), ...columns },
    file: 'csv',
    separator: ',',
    hasDecimalPoint: wording.print('1.5') === '1.5',
    encoding: 'utf8',
  };
}

/** Whether a workbook or JSON can hold the cell as a number with the same meaning. There, `23.500` would be 23.5. */
const isNumber = (cell: string, { hasDecimalPoint }: TableDraft): boolean =>
  /^(0|[1-9]\d*)(\.\d+)?$/.test(cell) && (hasDecimalPoint || !cell.includes('.'));

/** The smallest workbook of ECMA-376. */
function workbook(rows: readonly string[][], draft: TableDraft): Uint8Array {
  const [main, office] = [
    'http://schemas.openxmlformats.org/spreadsheetml/2006/main',
    'http://schemas.openxmlformats.org/officeDocument/2006/relationships',
  ];
  const link = (type: string, target: string): string =>
    `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships"><Relationship Id="r1" Type="${office}/${type}" Target="${target}"/></Relationships>`;
  const cell = (text: string, place: string): string =>
    isNumber(text, draft)
      ? `<c r="${place}"><v>${text}</v></c>`
      : `<c r="${place}" t="inlineStr"><is><t>${escapeXml(text)}</t></is></c>`;
  const data = rows.map(
    (cells, r) =>
      `<row r="${r + 1}">${cells.map((text, c) => cell(text, String.fromCodePoint(65 + c) + (r + 1))).join('')}</row>`,
  );
  const parts = {
    '[Content_Types].xml': '<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types"/>',
    '_rels/.rels': link('officeDocument', 'xl/workbook.xml'),
    'xl/workbook.xml': `<workbook xmlns="${main}" xmlns:r="${office}"><sheets><sheet name="Sheet1" sheetId="1" r:id="r1"/></sheets></workbook>`,
    'xl/_rels/workbook.xml.rels': link('worksheet', 'worksheets/sheet1.xml'),
    'xl/worksheets/sheet1.xml': `<worksheet xmlns="${main}"><sheetData>${data.join('')}</sheetData></worksheet>`,
  };
  return zipSync(Object.fromEntries(Object.entries(parts).map(([path, xml]) => [path, strToU8(xml)])));
}

export function tableBytes(draft: TableDraft): Uint8Array {
  const { titles, columns, file, separator, encoding } = draft;
  const pairs = Object.values(columns);
  if (file === 'json') {
    // A heading such as `user.name` stands for a nested object.
    const row: Record<string, unknown> = {};
    for (const [heading, cell] of pairs) {
      const [, outer, inner] = /^(\w+)\.(\w+)$/.exec(heading) ?? [];
      if (outer && inner) row[outer] = { ...(row[outer] as object), [inner]: cell };
      else row[heading] = isNumber(cell, draft) ? Number(cell) : cell;
    }
    return Buffer.from(JSON.stringify([row]));
  }
  const rows = [
    ...titles.map((title) => [title]),
    pairs.map(([heading]) => heading),
    pairs.map(([, cell]) => cell),
  ];
  if (file === 'xlsx') return workbook(rows, draft);
  const quoted = (cell: string): string =>
    cell.includes(separator) || cell.includes('"') ? `"${cell.replaceAll('"', '""')}"` : cell;
  const text = rows.map((cells) => `${cells.map(quoted).join(separator)}\r\n`).join('');
  return encoding === 'utf8'
    ? Buffer.from(text)
    : Buffer.from(`\uFEFF${text}`, encoding === 'utf16le' ? encoding : 'utf8');
}
