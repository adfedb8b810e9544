/** Each parser by itself, without the detection of its format and the steps that `openRecords` adds. */
import type { ByteSource, ImportOptions } from '#client/clinical';
import { parseAppleHealthExport } from '../../../../client/clinical/import/apple-health/export-parser.ts';
import { deduplicate } from '../../../../client/clinical/import/deduplicate.ts';
import { attachExportedFiles } from '../../../../client/clinical/import/fhir/exported-files.ts';
import { parseFhirJson, parseFhirNdjson } from '../../../../client/clinical/import/fhir/json-parser.ts';
import { parseCsv } from '../../../../client/clinical/import/table/csv-parser.ts';
import type { TableImportOptions } from '../../../../client/clinical/import/table/table-options.ts';

export function importBundle(source: ByteSource, options: ImportOptions = {}) {
  const counter = { bytesRead: 0 };
  return deduplicate('bundle', attachExportedFiles(parseFhirJson(source, counter)), counter, options);
}

export function importNdjson(source: ByteSource, options: ImportOptions = {}) {
  const counter = { bytesRead: 0 };
  return deduplicate('ndjson', parseFhirNdjson(source, counter), counter, options);
}

export function importAppleHealth(source: ByteSource, options: ImportOptions & { subject: string }) {
  const counter = { bytesRead: 0 };
  const parsed = parseAppleHealthExport(source, options.subject, counter);
  return deduplicate('apple-health', parsed, counter, options);
}

export async function* importCsv(source: ByteSource, options: TableImportOptions) {
  const chunks = await Array.fromAsync(source, (chunk) => new Uint8Array(chunk));
  const counter = { bytesRead: 0 };
  yield* deduplicate(
    'csv',
    parseCsv(chunks, options, counter, () => chunks),
    counter,
    options,
  );
}
