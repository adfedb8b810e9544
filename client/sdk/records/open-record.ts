import {
  decodeRecordHeader,
  equalBytes,
  headerSignature,
  openRecord,
  openSlot,
  release,
  toHex,
  verifyRecordHeader,
  type CID,
  type OpenedSlot,
  type OpeningKey,
  type RecordHeader,
} from '#crypto';
import { readPerson, readRecord, readSignKeysAt, stateKeys, type Get } from '#consensus/ledger';
import { markStaffEntry } from '#client/clinical';
import { ClientError } from '#node/api';
import { mapConcurrently } from '../transport/concurrency.ts';
import type { Connection } from '../connection.ts';
import { CONTENT_BYTES_MAX, decodeContent, type RecordContent } from './content.ts';
import { throwIfAborted, type CallOptions } from '../transport/call-options.ts';
import type { Hit } from '../search/search.ts';

/** Shorter blocks may be lists of links, which are looked at to the end. */
const SHORT_BYTES = 64 * 1024;

/** A sealed body of the largest content, with its padding and tags: an eighth more is plenty. */
const BODY_OPENED_MAX = CONTENT_BYTES_MAX + CONTENT_BYTES_MAX / 8;

export interface OpenOptions extends CallOptions {
  /** Told of each record whose blocks the node cannot get, which is then left out. Without it, such a record fails the call. */
  readonly onUnavailable?: (hit: Hit) => void;
}

export interface AnchoredHeader {
  readonly hit: Hit;
  readonly header: RecordHeader;
  /** When a key was given that opens it. */
  readonly opened: OpenedSlot | undefined;
  /** The writer's role on the ledger is `staff`. */
  readonly isByStaff: boolean;
}

/** A decrypted record, with the search hit that led to it. */
export interface OpenedRecord extends RecordContent {
  readonly hit: Hit;
}

/**
 * Fetches the headers of hits and proves that each is the one that was anchored: the anchors are read again from the
 * proven state, the link is the header's hash, the writer is the anchor's signer with the key that the ledger
 * knew then, signature and proof of knowledge hold (SCHEME 4).
 * What was erased since it was found is left out: one record must not close a list. Small bodies then come together.
 * @param keyOf what opens each, of who has it: knowing the scalar of a capsule spares her most of the proof
 * @throws ClientError `proof-invalid`, `record-invalid`, `not-found`.
 */
export async function fetchVerifiedHeaders(
  connection: Connection,
  hits: readonly Hit[],
  options: OpenOptions,
  keyOf: (hit: Hit) => OpeningKey | undefined = () => undefined,
): Promise<AnchoredHeader[]> {
  const keys = hits.flatMap(({ recordId, writer, patient }) => [
    stateKeys.record(recordId),
    stateKeys.person(writer),
    stateKeys.person(patient),
    stateKeys.keyHistory(writer),
  ]);
  const proven = await connection.state.read(keys, options);
  const present = hits.filter((hit) => {
    if (!isErased(hit, proven.get)) return true;
    connection.erased.add(toHex(hit.recordId));
    return false;
  });
  const { blocks } = connection;
  blocks.expect(present.map(({ header }) => header));
  const headers = await mapConcurrently(present, (hit) =>
    unlessErased(connection, hit, options, () =>
      fetchVerifiedHeader(connection, hit, { get: proven.get, key: keyOf(hit) }, options),
    ),
  );
  const found = headers.filter((one) => one !== undefined);
  blocks.expect(found.flatMap(({ header }) => (header.bodyLength <= SHORT_BYTES ? header.bodyCid : [])));
  return found;
}

/** Opens a record by its verified header; undefined when it was erased meanwhile. @throws ClientError */
export async function openUnlessErased(
  connection: Connection,
  { hit, header, isByStaff }: Omit<AnchoredHeader, 'opened'>,
  key: OpeningKey | OpenedSlot,
  options: OpenOptions,
): Promise<OpenedRecord | undefined> {
  const open = (): Promise<RecordContent> => openContent(connection, header, key, options);
  const content = await unlessErased(connection, hit, options, open);
  return content && { ...content, hit, ...(isByStaff && { resource: markStaffEntry(content.resource) }) };
}

/**
 * Undefined when the blocks are gone that `open` needs because the record was erased since the ledger was read.
 * @throws what `open` throws
 */
async function unlessErased<T>(
  connection: Connection,
  hit: Hit,
  options: OpenOptions,
  open: () => Promise<T>,
): Promise<T | undefined> {
  try {
    return await open();
  } catch (error) {
    if (!(error instanceof ClientError) || error.api?.code !== 'block-unavailable') throw error;
    const { get } = await connection.state.read(
      [stateKeys.record(hit.recordId), stateKeys.person(hit.patient)],
      options,
    );
    if (isErased(hit, get)) connection.erased.add(toHex(hit.recordId));
    else if (options.onUnavailable === undefined) throw error;
    else options.onUnavailable(hit);
    return undefined;
  }
}

/** Or replaced: it was found in the ledger, and only its device takes it out of there, see `UploadInit.isProvisional`. */
function isErased({ recordId, patient }: Hit, get: Get): boolean {
  return readRecord(get, recordId)?.erasedHeight !== null || readPerson(get, patient)?.status === 'revoked';
}

async function fetchVerifiedHeader(
  { blocks, backend, chainId, signatures }: Connection,
  hit: Hit,
  { get, key }: { readonly get: Get; readonly key: OpeningKey | undefined },
  options: CallOptions,
): Promise<AnchoredHeader> {
  throwIfAborted(options);
  const record = readRecord(get, hit.recordId);
  const writer = readPerson(get, hit.writer);
  if (!record || !writer) throw new ClientError('not-found', { what: 'record', id: toHex(hit.recordId) });
  const isAnchored =
    record.header.equals(hit.header) &&
    equalBytes(record.writer, hit.writer) &&
    equalBytes(record.patient, hit.patient);
  if (!isAnchored) throw new ClientError('record-invalid', { what: 'another record' });
  const bytes = await blocks.get(record.header, options);
  let header: RecordHeader;
  try {
    header = decodeRecordHeader(bytes);
  } catch (cause) {
    throw new ClientError('record-invalid', { what: 'header' }, { cause });
  }
  const isItsOwn =
    equalBytes(header.chainId, chainId) &&
    equalBytes(header.recordId, record.id) &&
    equalBytes(header.patient, record.patient) &&
    equalBytes(header.writer, record.writer) &&
    header.sequence === record.sequence &&
    (header.previous === null) === (record.previous === null);
  // The writer may have other keys by now: what counts is the one that signed the anchor's block.
  const signKeys = readSignKeysAt(get, record.writer, record.height);
  await signatures.expect(signKeys.map((publicKey) => ({ ...headerSignature(header), publicKey })));
  const opened = key && openSlot(backend, header, key);
  if (!isItsOwn || !signKeys.some((signKey) => verifyRecordHeader(backend, header, signKey, opened))) {
    throw new ClientError('record-invalid', { what: 'header' });
  }
  return { hit, header, opened, isByStaff: writer.role === 'staff' };
}

/** Opens a verified header with a key, fetching body blocks by their links. @throws ClientError */
export async function openContent(
  connection: Connection,
  header: RecordHeader,
  key: OpeningKey | OpenedSlot,
  options: CallOptions,
): Promise<RecordContent> {
  // Bounded before a byte of it is fetched: a writer decides how long a record is.
  if (header.bodyLength > BODY_OPENED_MAX) throw new ClientError('record-invalid', { what: 'too large' });
  let before: Uint8Array | undefined;
  const fetch = async (cid: CID): Promise<Uint8Array> => {
    // A block is used before the next is asked for: its memory is given back at once, not when the collector comes.
    if (before !== undefined && before.length > SHORT_BYTES) release(before);
    before = undefined;
    const block = await connection.blocks.get(cid, options);
    before = block;
    return block;
  };
  let plaintext: Uint8Array;
  try {
    plaintext = await openRecord(connection.backend, { header, fetch, key });
  } catch (cause) {
    throw cause instanceof ClientError
      ? cause
      : new ClientError('record-invalid', { what: 'does not open' }, { cause });
  }
  return decodeContent(plaintext);
}
