import { concatBytes, linkOf, toHex } from '#crypto';
import { parseResource } from '../parse-bundle.ts';
import { attach, toBase64 } from '../fhir/attachment.ts';
import { encodeResource } from '../fhir/encode-resource.ts';
import { compactJson } from '../json-bytes.ts';
import { textOf, type JsonObject } from '../resource.ts';
import type { Origin } from '../identity/origin.ts';
import { EXPORT_HOST } from '../identity/reference.ts';
import { readFixedBlocks } from '../import/streams/text-decoding.ts';

/** A resource as it was kept. */
export interface ExportEntry {
  readonly bytes: Uint8Array;
  /** `urn:uuid:...` or an absolute URL; made from the resource's id, from its bytes when it has none. */
  readonly fullUrl?: string;
  readonly origin?: Origin;
  /** Hex id of the record that it is from. */
  readonly record?: string;
  /** It is no record, but tells of a grant or an access. */
  readonly role?: 'ledger';
  /** `Bundle.entry.extension`; `EntryLinker` makes it of the three members above. */
  readonly extension?: readonly JsonObject[];
}

/** A record as it was kept: FHIR, or a document of another kind. */
export interface ExportableRecord {
  readonly hit: { readonly recordId: Uint8Array; readonly patient: Uint8Array; readonly timeMs: number };
  readonly mediaType: string;
  readonly resource: Uint8Array;
  readonly origin?: Origin;
}

/** FHIR as it was kept; a document of another kind as DocumentReference and Binary, so that FHIR tools open it. */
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

/** A file that goes into a bundle as Binary, in pieces. */
export interface ExportFile {
  /** By which a resource of the bundle names it. */
  readonly fullUrl: string;
  readonly contentType: string;
  pieces(): AsyncIterable<Uint8Array>;
}

const FHIR_JSON = 'application/fhir+json';
/** Of files within one JSON text: with the third that base64 adds this is what common tools still read in one go. */
export const INLINE_BYTES_MAX = 64 * 1024 * 1024;
/** A multiple of three bytes, so that the base64 of pieces is that of the whole. */
const BASE64_BYTES = 3 * 64 * 1024;
const ADJACENT_ENTRIES = 8_192;
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

/**
 * A server that cannot be (RFC 6761): under one base `Patient/12` leads to the entry that has this type and id
 * (http://hl7.org/fhir/R4/bundle.html#references).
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

/** A UUID of version 8 (RFC 9562) out of the content and its place: the same export has the same bytes. */
function placeUrl(entry: ExportEntry | ExportFile, place: number): string {
  const content = 'pieces' in entry ? utf8(entry.fullUrl) : entry.bytes;
  const digits = toHex(linkOf('raw', concatBytes(utf8(`${place} `), content)).multihash.digest);
  const [a, b, c, d] = [digits.slice(0, 8), digits.slice(8, 12), digits.slice(13, 16), digits.slice(17, 20)];
  return `urn:uuid:${a}-${b}-8${c}-8${d}-${digits.slice(20, 32)}`;
}

/**
 * A Bundle in pieces that are written one after the other, so that a whole record never lies in memory twice.
 *
 * Every resource stands in it byte for byte as it was kept, white space and number forms included: `parseBundle`
 * gives the same bytes back. Every entry has a full URL, as a collection demands; one that occurs twice gets
 * another the second time (bdl-7).
 * @param init.repeats `adjacent`: the same URL comes again within some thousand entries or never, so older ones are forgotten
 * @throws RecordsError `not-json`, `not-a-bundle` for an entry that is no resource.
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
  // An empty list is no FHIR; the member is left out then.
  yield utf8(count === 0 ? '}\n' : '\n]}\n');
}

/** http://hl7.org/fhir/R4/binary.html, with a few hundred kilobytes of it in memory. */
async function* binaryOf({ contentType, pieces }: ExportFile): AsyncGenerator<Uint8Array> {
  yield utf8(`{"resourceType":"Binary","contentType":${JSON.stringify(contentType)},"data":"`);
  for await (const block of readFixedBlocks(pieces(), { bytesRead: 0 }, BASE64_BYTES))
    yield utf8(toBase64(block));
  yield utf8('"}');
}

/** One resource a line (FHIR Bulk Data): white space between tokens goes, everything else stays as it was kept. */
export async function* ndjsonOf(
  entries: AsyncIterable<ExportEntry> | Iterable<ExportEntry>,
): AsyncGenerator<Uint8Array> {
  for await (const { bytes } of entries) {
    parseResource(bytes);
    yield compactJson(bytes);
    yield utf8('\n');
  }
}
