import { formatSerialDate, type SpreadsheetEpoch } from './serial-date.ts';
import type { OfficePackage } from './xlsx-package.ts';

/** Built-in formats, which have an id but no format code in the file (ECMA-376, part 1, 18.8.30). */
const BUILT_IN = [
  ['0%', [9, 10]],
  ['y', [14, 15, 16, 17, 27, 28, 29, 30, 31, 36, 50, 51, 52, 53, 54, 57, 58]],
  ['h', [18, 19, 20, 21, 22, 32, 33, 34, 35, 45, 46, 47, 55, 56]],
] as const;

/** 31 December 9999. */
const SERIAL_DATE_MAX = 2_958_465;
/** Excel's own limit. */
const FORMAT_LENGTH_MAX = 255;

/** Literal text, colours and locales are not part of the pattern. */
const formatOf = (code: string): string =>
  (code.slice(0, FORMAT_LENGTH_MAX).split(';')[0] ?? '').replaceAll(
    /"[^"]*"|\\.|_.|\*.|\[(?!h+\]|m+\]|s+\])[^\]]*\]/gi,
    '',
  );

/** The cell formats of a workbook, such as `dd.mm.yyyy` or `0%`, in the order of the indexes that its cells use. */
export async function readCellFormats(parts: OfficePackage, path: string | undefined): Promise<string[]> {
  const codes = new Map<string, string>(BUILT_IN.flatMap(([code, ids]) => ids.map((id) => [`${id}`, code])));
  const formats: string[] = [];
  let isOfCells = false;
  await parts.read(path, {
    open: (name, attribute) => {
      const id = attribute('numFmtId') ?? '0';
      if (name === 'numFmt') codes.set(id, attribute('formatCode') ?? '');
      if (name === 'cellXfs') isOfCells = true;
      if (name === 'xf' && isOfCells) formats.push(formatOf(codes.get(id) ?? ''));
    },
    close: (name) => {
      if (name === 'cellXfs') isOfCells = false;
    },
  });
  return formats;
}

/** A cell's displayed value, in a canonical form that the table reader cannot misinterpret. */
export function numberCellText(number: number, format: string, since: SpreadsheetEpoch): string {
  if (/[ydhs]|m{3}/i.test(format) && Math.abs(number) <= SERIAL_DATE_MAX)
    return formatSerialDate(number, since, /[hs]/i.test(format) || number % 1 !== 0);
  const isPercent = format.includes('%');
  // Round away floating-point noise: spreadsheets store 64.3 as 64.299999999999997.
  const shown = String(Number((number * (isPercent ? 100 : 1)).toPrecision(14)));
  // Append a zero to three decimals, which could otherwise be read as a thousands group.
  return `${shown}${/\.\d{3}$/.test(shown) ? '0' : ''}${isPercent ? '%' : ''}`;
}
