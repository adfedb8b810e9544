import { concatBytes, linkOf, toHex } from '#crypto';
import { parseResource } from '../parse-bundle.ts';
import { attach, toBase64 } from '../fhir/attachment.ts';
import { encodeResource } from '../fhir/encode-resource.ts';
import { compactJson } from '../json-bytes.ts';
import { textOf, type JsonObject } from '../resource.ts';
import type { EntryDescription } from '../identity/entry-description.ts';
import type { Origin } from '../identity/origin.ts';
import { EXPORT_HOST } from '../identity/reference.ts';
import { readFixedBlocks } from '../streams/text-decoding.ts';

/** A resource as it was stored. */
export interface ExportEntry {
  readonly bytes: Uint8Array;
  /**
   * `urn:uuid:...` or an absolute URL. By default it is derived from the resource's id, or from its bytes if
   * it has none.
   */
  readonly fullUrl?: string;
  readonly origin?: Origin;
  /** Hex id of the source record. */
  readonly record?: string;
  /** Set for an entry that describes a grant or an access rather than a record. */
  readonly role?: 'ledger';
  /** @internal */
  readonly description?: EntryDescription;
  /** `Bundle.entry.extension`, which `EntryLinker` builds from the members above. */
  readonly extension?: readonly JsonObject[];
}

/** A stored record: FHIR, or another kind of document. */
export interface ExportableRecord {
  readonly hit: { readonly recordId: Uint8Array; readonly patient: Uint8Array; readonly timeMs: number };
  readonly mediaType: string;
  readonly resource: Uint8Array;
  readonly origin?: Origin;
}

/**
 * Exports FHIR unchanged, and other documents as DocumentReference and Binary so that FHIR tools can open
 * them.
 */
export function exportEntriesOf({
  hit,
  mediaType,
  resource: bytes,
  origin,
}: ExportableRecord): ExportEntry[] {
  const record = toHex(hit.recordId);
  if (mediaType === FHIR_JSON) return [{ bytes, record, ...(origin && { origin }) }];
  const date = new Date(hit.timeMs).toISOString();
  const { reference, binary } = attach({
    id: toHex(hit.recordId).slice(0, 32),
    subject: `Patient/${toHex(hit.patient)}`,
    contentType: mediaType,
    title: `Document of ${date.slice(0, 10)}`,
    bytes,
    date,
  });
  return [reference, binary].map((one) => ({ bytes: encodeResource(one), record }));
}

/** A file that is streamed into a bundle as a Binary. */
export interface ExportFile {
  /** The URL by which resources in the bundle refer to it. */
  readonly fullUrl: string;
  readonly contentType: string;
  pieces(): AsyncIterable<Uint8Array>;
}

const FHIR_JSON = 'application/fhir+json';
/**
 * Maximum total size of the files in one JSON export. With base64 overhead, common tools can still read this
 * much at once.
 */
export const INLINE_BYTES_MAX = 64 * 1024 * 1024;
/**
 * The chunk size for base64 encoding. It is a multiple of three bytes, so that chunks can be encoded
 * separately and concatenated.
 */
const BASE64_BYTES = 3 * 64 * 1024;
const ADJACENT_ENTRIES = 8_192;
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

/**
 * A base URL that cannot exist (RFC 6761). With a common base, `Patient/12` resolves to the entry with that
 * type and id (http://hl7.org/fhir/R4/bundle.html#references).
 */
export const EXPORT_BASE = `${EXPORT_HOST}/fhir`;
export const FHIR_ID = /^[A-Za-z0-9.-]{1,64}$/;

function urlOf({ bytes, fullUrl }: ExportEntry): string | undefined {
  if (fullUrl !== undefined) return fullUrl;
  const { resourceType, id } = parseResource(bytes);
  const own = textOf(id);
  if (own === undefined || !FHIR_ID.test(own)) return undefined;
  return UUID.test(own) ? `urn:uuid:${own}` : `${EXPORT_BASE}/${resourceType}/${own}`;
}

/**
 * A version 8 UUID (RFC 9562) derived from the content and its position, so that exports are reproducible.
 */
function placeUrl(entry: ExportEntry | ExportFile, place: number): string {
  const content = 'pieces' in entry ? utf8(entry.fullUrl) : entry.bytes;
  const digits = toHex(linkOf('raw', concatBytes(utf8(`${place} `), content)).multihash.digest);
  const [a, b, c, d] = [digits.slice(0, 8), digits.slice(8, 12), digits.slice(13, 16), digits.slice(17, 20)];
  return `urn:uuid:${a}-${b}-8${c}-8${d}-${digits.slice(20, 32)}`;
}

/**
 * Streams a Bundle in chunks, so that a whole record is never held in memory twice. Each resource is copied
 * byte for byte, including white space and number formats, so `parseBundle` returns the same bytes. Every
 * entry has a full URL, as a collection requires; a repeated URL is replaced with a new one (bdl-7).
 * @param init.repeats `adjacent` if duplicate URLs only occur within a few thousand entries of each other, so
 * that older URLs need not be kept in memory
 * @throws RecordsError `not-json`, or `not-a-bundle` for an entry that is not a resource.
 */
export async function* bundleOf(
  entries: AsyncIterable<ExportEntry | ExportFile> | Iterable<ExportEntry | ExportFile>,
  init: { timeMs: number; id?: string; repeats?: 'adjacent' },
): AsyncGenerator<Uint8Array> {
  const head = {
    resourceType: 'Bundle',
    ...(init.id === undefined ? {} : { id: init.id }),
    type: 'collection',
    timestamp: new Date(init.timeMs).toISOString(),
  };
  let [seen, older] = [new Set<string>(), new Set<string>()];
  let count = 0;
  yield utf8(JSON.stringify(head).slice(0, -1));
  for await (const entry of entries) {
    const url = 'pieces' in entry ? entry.fullUrl : urlOf(entry);
    const fullUrl = url === undefined || seen.has(url) || older.has(url) ? placeUrl(entry, count) : url;
    seen.add(fullUrl);
    if (init.repeats === 'adjacent' && seen.size === ADJACENT_ENTRIES) [seen, older] = [new Set(), seen];
    const envelope = JSON.stringify({ extension: 'pieces' in entry ? undefined : entry.extension, fullUrl });
    yield utf8(`${count === 0 ? ',"entry":[' : ','}\n${envelope.slice(0, -1)},"resource":`);
    if ('pieces' in entry) yield* binaryOf(entry);
    else yield entry.bytes;
    yield utf8('}');
    count += 1;
  }
  // FHIR forbids empty arrays, so the member is omitted if there are no entries.
  yield utf8(count === 0 ? '}\n' : '\n]}\n');
}

/** Streams a Binary (http://hl7.org/fhir/R4/binary.html), holding only a few hundred kilobytes in memory. */
async function* binaryOf({ contentType, pieces }: ExportFile): AsyncGenerator<Uint8Array> {
  yield utf8(`{"resourceType":"Binary","contentType":${JSON.stringify(contentType)},"data":"`);
  for await (const block of readFixedBlocks(pieces(), BASE64_BYTES)) yield utf8(toBase64(block));
  yield utf8('"}');
}

/**
 * Writes one resource per line (FHIR Bulk Data). White space between tokens is removed; everything else is
 * unchanged.
 */
export async function* ndjsonOf(
  entries: AsyncIterable<ExportEntry> | Iterable<ExportEntry>,
): AsyncGenerator<Uint8Array> {
  for await (const { bytes } of entries) {
    parseResource(bytes);
    yield compactJson(bytes);
    yield utf8('\n');
  }
}
