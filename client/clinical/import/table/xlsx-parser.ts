import { RecordsError } from '../../records-error.ts';
import { parseCsv, type TableImportOptions } from './csv-parser.ts';
import { WarningCounter, type ByteSource, type ParsedItem } from '../import-item.ts';
import { readAllBytes, type ByteCounter } from '../streams/byte-reader.ts';
import { Workbook, WORKBOOK_BYTES_MAX, WORKBOOK_PART_BYTES_MAX } from './xlsx-workbook.ts';
import { verifyZip } from '../archive/zip.ts';

/**
 * The readings on every sheet of an Excel workbook, each with its sheet.
 * @throws RecordsError `file-damaged` before the first reading; as `parseCsv` does, when no sheet is a table of readings
 */
export async function* parseXlsx(
  source: ByteSource,
  options: TableImportOptions,
  counter: ByteCounter,
): AsyncGenerator<ParsedItem> {
  const bytes = await readAllBytes(source, counter, WORKBOOK_BYTES_MAX);
  // Larger parts are refused when they are used.
  await verifyZip(
    () => [bytes],
    ({ size }) => size <= WORKBOOK_PART_BYTES_MAX,
  );
  const { sheets, daysSince } = new Workbook(bytes);
  const [only, ...others] = sheets;
  const known = { daysSince, ...options };
  if (only && others.length === 0) return yield* parseCsv(only.rows(), known, { bytesRead: 0 });
  const warnings = new WarningCounter();
  let failure: RecordsError | undefined;
  let isRead = false;
  /** Of sheets that are no tables of readings: it matters when all are none. */
  const strange: ParsedItem[] = [];
  for (const { name, rows } of sheets) {
    let waiting: ParsedItem[] | undefined = [];
    try {
      for await (const item of parseCsv(rows(), known, { bytesRead: 0 })) {
        const one = { ...item, part: name };
        if (item.kind === 'reject' && waiting) waiting.push(one);
        else {
          yield* waiting ?? [];
          waiting = undefined;
          yield one;
        }
      }
      yield* waiting ?? [];
      isRead = true;
    } catch (error) {
      if (!(error instanceof RecordsError)) throw error;
      strange.push(...(waiting ?? []));
      failure ??= error;
      warnings.add('file-unknown', 1, { column: name });
    }
  }
  if (!isRead) {
    yield* strange;
    throw failure ?? new RecordsError('no-table', { line: 1 });
  }
  yield* warnings.take();
}
