import { BUNDLE_BYTES_MAX } from '../../parse-bundle.ts';
import { readAllBytes, type ByteSource } from '../../streams/byte-reader.ts';
import { parseFhirJson } from '../fhir/json-parser.ts';
import { xmlToJson } from '../fhir/xml-parser.ts';
import type { ParsedItem } from '../import-item.ts';
import { withForm } from './earlier-forms.ts';

/** Parses FHIR XML. A file that earlier releases misread is converted again, to recognise what they stored. */
export async function* parseXmlWithEarlierForms(
  source: ByteSource,
  encoding?: string,
): AsyncGenerator<ParsedItem> {
  const xml = await readAllBytes(source, BUNDLE_BYTES_MAX);
  const misread = new Set<string>();
  const parse = async (imitated: readonly string[]): Promise<AsyncGenerator<ParsedItem, void>> => {
    const corrects = (release: string): boolean => misread.add(release) && !imitated.includes(release);
    return parseFhirJson([await xmlToJson(xml, corrects, encoding)]);
  };
  const items = await parse([]);
  const earlier: (typeof items)[] = [];
  if (misread.has('0.10.0')) earlier.push(await parse(['0.10.0']));
  if (misread.has('0.6.0')) earlier.push(await parse(['0.10.0', '0.6.0']));
  for await (const item of items) {
    const olds = await Promise.all(earlier.map((one) => one.next()));
    yield olds.flatMap(({ value }) => value ?? []).reduce(withForm, item);
  }
}
