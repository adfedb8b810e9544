import { foundInEcg } from './apple-health/ecg.ts';
import { foundInExport } from './apple-health/export-parser.ts';
import { foundInRows } from './table/csv-parser.ts';
import type { TableOptions } from './table/csv-parser.ts';
import { textOf } from './streams/text-decoding.ts';
import { foundInDocument, foundInLines } from './fhir/json-parser.ts';
import type { FileKind } from './detect-format.ts';
import type { ByteSource, Found, ImportFormat } from './import-item.ts';
import type { Reading } from './deduplicate.ts';

export interface OpenOptions extends TableOptions {
  /** Of the file: it decides where the content leaves the format open. */
  readonly name: string;
  /** Said by the person, against what the content looks like. */
  readonly format?: ImportFormat;
}

/** JSON in UTF-16, which some programs on Windows write, as the UTF-8 that it has to be. */
async function* inUtf8(source: ByteSource, reading: Reading): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  for await (const text of textOf(source, reading)) yield encoder.encode(text);
}

/** FHIR as XML in the JSON that says the same. @throws RecordsError `breaks-off`, `too-large` */
export async function jsonOfXml(
  source: ByteSource,
  reading: Reading = { bytesRead: 0 },
): Promise<Uint8Array> {
  const { fhirXmlToJson } = await import('./fhir/xml-parser.ts');
  return fhirXmlToJson(source, reading);
}

/** What is in a file of one kind; readers of rare kinds are loaded when the first such file is there. */
export async function* foundIn(
  kind: Exclude<FileKind, 'gzip' | 'zip'>,
  { source, head }: { readonly source: ByteSource; readonly head: Uint8Array },
  options: OpenOptions,
  reading: Reading,
): AsyncGenerator<Found> {
  const hasHalves = head.subarray(0, 64).includes(0);
  switch (kind) {
    case 'bundle':
      return yield* hasHalves
        ? foundInDocument(inUtf8(source, reading), { bytesRead: 0 })
        : foundInDocument(source, reading);
    case 'ndjson':
      return yield* hasHalves
        ? foundInLines(inUtf8(source, reading), { bytesRead: 0 })
        : foundInLines(source, reading);
    case 'apple-health':
      return yield* foundInExport(source, options.subject, reading);
    case 'csv':
      return yield* foundInRows(source, options, reading);
    case 'xlsx':
      return yield* (await import('./table/xlsx-parser.ts')).foundInWorkbook(source, options, reading);
    case 'json':
      return yield* (await import('./table/json-parser.ts')).foundInJson(
        hasHalves ? inUtf8(source, reading) : source,
        options,
        hasHalves ? { bytesRead: 0 } : reading,
      );
    case 'fhir-xml':
      return yield* foundInDocument([await jsonOfXml(source, reading)], { bytesRead: 0 });
    case 'cda':
      return yield* (await import('./cda/cda-parser.ts')).foundInCda(source, options.subject, reading);
    case 'ecg':
      return yield* foundInEcg(source, options.subject, reading);
  }
}
