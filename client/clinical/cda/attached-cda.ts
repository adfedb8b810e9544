/** Reads the CDA document in a Binary or an attachment. */
import { attachedText } from '../datatypes/attached-text.ts';
import type { Layout } from '../datatypes/narrative-lines.ts';
import { RecordsError } from '../records-error.ts';
import { objectsOf, textOf, type JsonObject } from '../resource.ts';
import { extractCdaNarrative, type CdaNarrative } from './narrative.ts';

export const isXml = ({ contentType }: JsonObject): boolean =>
  /^(application|text)\/([\w.+-]+\+)?xml\b/i.test(textOf(contentType) ?? '');

export const xmlAttachments = (reference: JsonObject): JsonObject[] =>
  objectsOf(reference['content'])
    .flatMap(({ attachment }) => objectsOf(attachment))
    .filter(isXml);

/** References to the Binary resources that hold a document's XML, which must be loaded for its sections to be read. */
export const xmlOriginalsOf = (resource: JsonObject): string[] =>
  resource['resourceType'] === 'DocumentReference'
    ? xmlAttachments(resource).flatMap(({ data, url }) => (data === undefined ? (textOf(url) ?? []) : []))
    : [];

/**
 * A cache of parsed documents. Several views read the same document, and parsing is by far their largest
 * cost.
 */
const parsed = new WeakMap<JsonObject, CdaNarrative | undefined>();

export function readCda(file: JsonObject): CdaNarrative | undefined {
  if (!parsed.has(file)) parsed.set(file, parseAttachedCda(file, 'quoted'));
  return parsed.get(file);
}

export function parseAttachedCda(
  { contentType, data }: JsonObject,
  layout: Layout,
): CdaNarrative | undefined {
  const xml = attachedText((textOf(contentType) ?? '').replace(/^[^;]*/, 'application/xml'), data);
  try {
    return xml.includes('ClinicalDocument') ? extractCdaNarrative(xml, layout) : undefined;
  } catch (error) {
    if (error instanceof RecordsError) return undefined;
    throw error;
  }
}
