import type { TableLayout } from './layout.ts';
import { sampleCells, type SampleRows } from './time-columns.ts';

const isNumeric = (cell = ''): boolean => /^\d/.test(cell);

/**
 * Returns a test for CSV rows whose values may have shifted right, as when a weight is typed as `71,45` in a
 * comma-separated file. A separator inside a trailing remark does not shift any values.
 */
export function shiftedRowTest(
  { columns, values }: TableLayout,
  sample: SampleRows,
): (cells: readonly string[]) => boolean {
  const last = columns.length - 1;
  const endsInValue = values.some(({ index }) => index === last);
  const filled = sample.filter((row) => row.length > 1);
  const exact = filled.filter((row) => row.length === columns.length);
  const isWidthKept = exact.length * 2 >= filled.length;
  const fractional = values.filter(({ index }) =>
    sampleCells(exact, index).some((cell) => /^\d+\.\d/.test(cell)),
  );
  const endsInNumbers = exact.some((row) => isNumeric(row[last]));
  return (cells) => {
    if (cells.length <= columns.length) return false;
    const extra = cells.slice(columns.length).find((cell) => cell !== '');
    const isPushedOut = !endsInValue && isNumeric(cells[last]);
    if (extra !== undefined && (isPushedOut || (isNumeric(extra) && (endsInValue || cells[last] === ''))))
      return true;
    // The extra cell is empty or text, so look for a number that was split in two.
    const isSplit = ({ index }: { index: number }): boolean =>
      /^\d+,\d{1,2}$/.test(`${cells[index]},${cells[index + 1]}`);
    return isWidthKept && (isPushedOut && !endsInNumbers ? values : fractional).some(isSplit);
  };
}

/**
 * Returns a search for `71,45` in a row that is not too wide. Its column must mostly have decimals, and either these
 * have the same length or other rows omit their last cells.
 */
export function splitNumberSearch(
  { columns, values }: TableLayout,
  sample: SampleRows,
): (cells: readonly string[]) => string | undefined {
  const hasShortRows = sample.some((row) => row.length > 1 && row.length < columns.length);
  const fractional = values.flatMap(({ index }) => {
    const cells = sampleCells(sample, index);
    const lengths = cells.flatMap((cell) => /^\d+\.(\d+)$/.exec(cell)?.[1]?.length ?? []);
    const isFractional = lengths.length > 0 && 2 * lengths.length >= cells.length;
    return isFractional ? { index, lengths: new Set(lengths) } : [];
  });
  return (cells) =>
    fractional
      .filter(({ index, lengths }) => hasShortRows || lengths.has(cells[index + 1]?.length ?? 0))
      .map(({ index }) => `${cells[index]},${cells[index + 1]}`)
      .find((text) => /^\d+,\d{1,2}$/.test(text));
}
