import { RecordsError } from '../../records-error.ts';
import { parseCsv, type TableImportOptions } from './csv-parser.ts';
import { WarningCounter, type ByteSource, type ParsedItem } from '../import-item.ts';
import { readAllBytes, type ByteCounter } from '../streams/byte-reader.ts';
import { openWorkbook, WORKBOOK_BYTES_MAX, type SheetRow } from './xlsx-workbook.ts';

/**
 * The readings on every sheet of an Excel workbook, each with its sheet.
 * @throws RecordsError `file-damaged` before the first reading; as `parseCsv` does, when no sheet is a table of readings
 */
export async function* parseXlsx(
  source: ByteSource,
  options: TableImportOptions,
  counter: ByteCounter,
): AsyncGenerator<ParsedItem> {
  const { sheets, daysSince } = await openWorkbook(await readAllBytes(source, counter, WORKBOOK_BYTES_MAX));
  const [only, ...others] = sheets;
  const known = { daysSince, ...options };
  if (only && others.length === 0) return yield* parseCsv(tabSeparated(only.rows()), known, { bytesRead: 0 });
  const warnings = new WarningCounter();
  let failure: RecordsError | undefined;
  let isRead = false;
  /** Of sheets that are no tables of readings: it matters when all are none. */
  const strange: ParsedItem[] = [];
  for (const { name, rows } of sheets) {
    let waiting: ParsedItem[] | undefined = [];
    try {
      for await (const item of parseCsv(tabSeparated(rows()), known, { bytesRead: 0 })) {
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
      if (!(error instanceof RecordsError) || error.code === 'too-large') throw error;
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

/** Rows as text, with empty lines between them so that lines are counted as the spreadsheet counts them. */
async function* tabSeparated(rows: AsyncIterable<SheetRow>): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  let last = 0;
  for await (const { line, fields } of rows) {
    const quoted = fields.map((text) => (text.includes('"') ? `"${text.replaceAll('"', '""')}"` : text));
    yield encoder.encode(`${'\n'.repeat(line - last - 1)}${quoted.join('\t')}\n`);
    last = line;
  }
}
