/** Each parser by itself, without the detection of its format and the steps that `openRecords` adds. */
import type { ByteSource, ImportOptions } from '#client/clinical';
import { parseAppleHealthExport } from '../../../../client/clinical/import/apple-health/export-parser.ts';
import { deduplicate } from '../../../../client/clinical/import/deduplicate.ts';
import { attachExportedFiles } from '../../../../client/clinical/import/fhir/exported-files.ts';
import { parseFhirJson, parseFhirNdjson } from '../../../../client/clinical/import/fhir/json-parser.ts';
import { parseCsv } from '../../../../client/clinical/import/table/csv-parser.ts';
import type { TableImportOptions } from '../../../../client/clinical/import/table/table-options.ts';
import { decodeTextStream } from '../../../../client/clinical/streams/text-decoding.ts';

const counter = { bytesRead: 0 };

export const importBundle = (source: ByteSource, options: ImportOptions = {}) =>
  deduplicate('bundle', attachExportedFiles(parseFhirJson(source)), counter, options);

export const importNdjson = (source: ByteSource, options: ImportOptions = {}) =>
  deduplicate('ndjson', parseFhirNdjson(source), counter, options);

export function importAppleHealth(source: ByteSource, options: ImportOptions & { subject: string }) {
  const parsed = parseAppleHealthExport(decodeTextStream(source), options.subject);
  return deduplicate('apple-health', parsed, counter, options);
}

export async function* importCsv(source: ByteSource, options: TableImportOptions) {
  const chunks = await Array.fromAsync(source, (chunk) => new Uint8Array(chunk));
  const parsed = parseCsv(() => decodeTextStream(chunks, options.encoding), options);
  yield* deduplicate('csv', parsed, counter, options);
}
