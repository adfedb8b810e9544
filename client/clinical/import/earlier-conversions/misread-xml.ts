import { BUNDLE_BYTES_MAX } from '../../parse-bundle.ts';
import { readAllBytes, type ByteSource } from '../../streams/byte-reader.ts';
import { parseFhirJson } from '../fhir/json-parser.ts';
import { xmlToJson } from '../fhir/xml-parser.ts';
import type { ParsedItem } from '../import-item.ts';
import { withForm } from './earlier-forms.ts';

/** Parses FHIR XML. A file that releases up to 0.6.0 misread is converted twice, to recognise what they stored. */
export async function* parseXmlWithEarlierForms(
  source: ByteSource,
  encoding?: string,
): AsyncGenerator<ParsedItem> {
  const xml = await readAllBytes(source, BUNDLE_BYTES_MAX);
  let corrections = 0;
  const parse = async (isCorrected: boolean): Promise<AsyncGenerator<ParsedItem, void>> => {
    const corrects = (): boolean => {
      corrections += 1;
      return isCorrected;
    };
    return parseFhirJson([await xmlToJson(xml, corrects, encoding)]);
  };
  const items = await parse(true);
  if (corrections === 0) return yield* items;
  const earlier = await parse(false);
  for await (const item of items) {
    const { done, value: old } = await earlier.next();
    yield done ? item : withForm(item, old);
  }
}
