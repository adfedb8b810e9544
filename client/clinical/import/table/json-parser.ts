import Papa from 'papaparse';
import { isObject, objectsOf, type JsonObject } from '../../resource.ts';
import { parseCsv, type TableImportOptions } from './csv-parser.ts';
import { BUNDLE_BYTES_MAX } from '../../parse-bundle.ts';
import { parseFhirJson } from '../fhir/json-parser.ts';
import { readAllBytes, type ByteCounter } from '../streams/byte-reader.ts';
import type { ByteSource, ParsedItem } from '../import-item.ts';
import { jsonValueSpan, tryParseJson, withoutBom } from '../../json-bytes.ts';

/** The members of an object as columns; of an object within it, each by its own name. */
function cellsOf(row: JsonObject): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(row).flatMap(([name, value]) => {
      if (isObject(value)) return Object.entries(value).filter(([, inner]) => !isObject(inner));
      return Array.isArray(value) ? [] : [[name, value] as const];
    }),
  );
}

/** Lists of readings: the file itself, or lists that it names. */
function tablesIn(value: unknown): JsonObject[][] {
  const lists = Array.isArray(value)
    ? [value]
    : isObject(value)
      ? Object.values(value).filter(Array.isArray)
      : [];
  return lists.map(objectsOf).filter((rows) => rows.length > 0);
}

const isFhir = (value: unknown): boolean =>
  objectsOf(value).some((one) => typeof one['resourceType'] === 'string');

/**
 * Readings as JSON, as apps and devices write them: a list of objects is a table, whose headings are the names of the
 * members. Lines are counted in readings.
 * @throws RecordsError as `parseCsv`, and as `parseFhirJson` for what has no list
 */
export async function* parseJsonTable(
  source: ByteSource,
  options: TableImportOptions,
  counter: ByteCounter,
): AsyncGenerator<ParsedItem> {
  const bytes = await readAllBytes(source, counter, BUNDLE_BYTES_MAX);
  // What is not JSON is left to the FHIR parser, which says what is wrong.
  const value = tryParseJson(withoutBom(bytes));
  // Refuses nesting that is too deep.
  if (value !== undefined) jsonValueSpan(withoutBom(bytes), 0);
  const tables = isFhir(value) ? [] : tablesIn(value);
  if (tables.length === 0) return yield* parseFhirJson([bytes], { bytesRead: 0 });
  for (const table of tables) {
    const rows = table.map(cellsOf);
    const columns = [...new Set(rows.flatMap(Object.keys))];
    const text = Papa.unparse({ fields: columns, data: rows as unknown[] });
    yield* parseCsv([new TextEncoder().encode(text)], options, { bytesRead: 0 });
  }
}
