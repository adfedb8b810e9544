import {
  decodeRecordHeader,
  equalBytes,
  headerSignature,
  openRecord,
  openSlot,
  release,
  toHex,
  verifyRecordHeader,
  type BodyKey,
  type CID,
  type OpenedSlot,
  type OpeningKey,
  type RecordHeader,
} from '#crypto';
import {
  readPerson,
  readRecord,
  readSignKeysAt,
  stateKeys,
  type Person,
  type RecordEntry,
} from '#consensus/ledger';
import { markStaffEntry, type Resource } from '#client/clinical';
import { ClientError } from '#node/api';
import { memoize } from '../../network/collections.ts';
import type { BlockReader } from '../../network/transport/block-client.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import type { Connection } from '../../network/connection.ts';
import { CONTENT_BYTES_MAX, decodeContent, type RecordContent } from './content.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import type { Hit } from '../search/search.ts';
import { withoutView } from '../../network/ledger/proven-view.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { SUMMARY_KEYWORD } from '../../network/journal/journal-entry.ts';

/**
 * Shorter blocks may be lists of links, which stay in use until the body is read, so they are not released
 * early.
 */
const SHORT_BYTES = 64 * 1024;

/**
 * The size limit for a sealed body. An eighth above the largest content is ample for padding and
 * authentication tags.
 */
const BODY_OPENED_MAX = CONTENT_BYTES_MAX + CONTENT_BYTES_MAX / 8;

export interface OpenOptions extends CallOptions {
  /**
   * Called for each record whose blocks the node cannot get, which is then left out. Without it, such a
   * record fails the call.
   */
  readonly onUnavailable?: (hit: Hit) => void;
  /**
   * Called for each record that its writer damaged, which is then left out. Waiting does not cure it. Without this, such a
   * record fails the call.
   * @internal
   */
  readonly onUnreadable?: (hit: Hit) => void;
}

/** Options with which an opening leaves out the records that the node cannot get, and adds them to `unavailable`. */
export const skippingUnavailable = (options: CallOptions, unavailable: Hit[] = []): OpenOptions => ({
  ...options,
  onUnavailable: (hit) => void unavailable.push(hit),
});

/** Options with which an opening leaves out the damaged records, and adds them to `unreadable`. */
export const skippingUnreadable = (options: CallOptions, unreadable: Hit[] = []): OpenOptions => ({
  ...options,
  onUnreadable: (hit) => void unreadable.push(hit),
});

/** Leaves out a record that does not open, if the caller allows that. @throws `error` otherwise */
export function skipUnreadable(hit: Hit, error: ClientError, options: OpenOptions): undefined {
  if (options.onUnreadable === undefined) throw error;
  options.onUnreadable(hit);
  return undefined;
}

/** The error for a record that does not open. */
export const unreadableError = ({ recordId }: Hit): ClientError =>
  new ClientError('record-invalid', { what: 'does not open', id: toHex(recordId) });

export interface AnchoredHeader {
  readonly hit: Hit;
  readonly header: RecordHeader;
  /** The opened slot, if a key for it was given. */
  readonly opened: OpenedSlot | undefined;
  readonly writerRole: Person['role'];
  /** Reads the body, in a batch with the other small bodies of the same list. */
  readonly blocks: BlockReader;
}

/** A hit with what the proven state says about its record and its writer. */
interface ProvenHit {
  readonly hit: Hit;
  readonly record: RecordEntry;
  /** The writer's keys at the anchor's height. They may have changed since. */
  readonly signKeys: readonly Uint8Array[];
  readonly writerRole: Person['role'];
}

/** A decrypted record, with the search hit that led to it. */
export interface OpenedRecord extends RecordContent {
  readonly hit: Hit;
  /** The writer's role on the ledger. */
  readonly writerRole?: Person['role'] | undefined;
  /** The state of the merges that its content came from, when it was opened; see `Records.hasMergeChanged`. @internal */
  readonly merges?: readonly string[];
  /** True for a copy whose merge was undone. Content that is not FHIR cannot carry the tag. @internal */
  readonly isMergeUndone?: boolean;
  /** The patient as the share through which the record was opened names her. @internal */
  readonly sharedAs?: Resource;
}

/**
 * Fetches the headers of hits and verifies each against its anchor (SCHEME 4). The anchor is read again from
 * proven state, its link must be the header's hash, the writer must be its signer with the key that was valid
 * then, and the signature and proof of knowledge must hold. Records erased since the search are left out, so
 * that one cannot fail a whole list. Small bodies are then fetched in batches.
 *
 * @param keyOf the opening key of a hit, if the caller has it; knowing a capsule's scalar saves most of the
 * proof's cost
 * @throws ClientError `proof-invalid`, `record-invalid`, `not-found`.
 */
export async function fetchVerifiedHeaders(
  connection: Connection,
  hits: readonly Hit[],
  options: OpenOptions,
  keyOf: (hit: Hit) => OpeningKey | undefined = () => undefined,
): Promise<AnchoredHeader[]> {
  // The hits name their headers, so the first of them are fetched while the anchors are proven.
  const headerBlocks = connection.blocks.startReading(
    hits.map(({ header }) => header),
    options,
  );
  const present = await proveHits(connection, hits, options);
  const headers = await mapConcurrently(present, (proven) =>
    tryOpening(connection, proven.hit, options, async () => {
      throwIfAborted(options);
      const bytes = await headerBlocks.get(proven.hit.header, options);
      return await verifyHeader(connection, proven, bytes, keyOf(proven.hit));
    }),
  );
  const found = headers.filter((one) => one !== undefined);
  const blocks = connection.blocks.startReading(
    found.flatMap(({ header }) => (header.bodyLength <= SHORT_BYTES ? header.bodyCid : [])),
    options,
  );
  return found.map((one) => ({ ...one, blocks }));
}

/** Compares the hits with the proven state, and leaves out the erased ones. */
async function proveHits(
  { state, erased, roles }: Connection,
  hits: readonly Hit[],
  options: CallOptions,
): Promise<ProvenHit[]> {
  // Hits of one search share their patient and writer arrays, so deduplicating by reference removes nearly
  // all repeats.
  const [patients, writers] = [
    new Set(hits.map((hit) => hit.patient)),
    new Set(hits.map((hit) => hit.writer)),
  ];
  const keys = [
    ...hits.map(({ recordId }) => stateKeys.record(recordId)),
    ...[...patients, ...writers].map((id) => stateKeys.person(id)),
    ...[...writers].map((id) => stateKeys.keyHistory(id)),
  ];
  const { get } = await state.read(keys, options);
  const personOf = memoize((id: Uint8Array) => readPerson(get, id));
  const signKeysOf = memoize((id: Uint8Array) =>
    memoize((height: number) => readSignKeysAt(get, id, height)),
  );
  for (const { id, role } of [...writers].flatMap((one) => personOf(one) ?? [])) roles.set(toHex(id), role);
  return hits.flatMap((hit) => {
    const [record, writer] = [readRecord(get, hit.recordId), personOf(hit.writer)];
    if (!isPresent(record, personOf(hit.patient))) {
      erased.add(toHex(hit.recordId));
      return [];
    }
    if (!writer) throw new ClientError('not-found', { what: 'record', id: toHex(hit.recordId) });
    const isAnchored =
      record.header.equals(hit.header) &&
      equalBytes(record.writer, hit.writer) &&
      equalBytes(record.patient, hit.patient);
    if (!isAnchored) throw new ClientError('record-invalid', { what: 'another record' });
    return {
      hit,
      record,
      signKeys: signKeysOf(hit.writer)(record.height),
      writerRole: writer.role,
    };
  });
}

/** Opens a record by its verified header; undefined when it was erased meanwhile. @throws ClientError */
export async function openUnlessErased(
  connection: Connection,
  { hit, header, writerRole, blocks }: Omit<AnchoredHeader, 'opened'>,
  key: OpeningKey | OpenedSlot,
  options: OpenOptions,
): Promise<OpenedRecord | undefined> {
  const open = (): Promise<RecordContent> =>
    openContent({ backend: connection.backend, blocks }, header, key, options);
  const content = await tryOpening(connection, hit, options, open);
  if (content === undefined) return undefined;
  const record = {
    ...content,
    hit,
    writerRole,
    ...(writerRole === 'staff' && { resource: markStaffEntry(content.resource) }),
  };
  return mayHoldCopy(record)
    ? await (await loadCopyCheck()).checkCopies(connection.state, record, options)
    : record;
}

/** Only a chart that was merged loads this code. */
export const loadCopyCheck = () => import('../duplicates/undone.ts').catch(throwUnreachable);

const mayHoldCopy = ({ origin, keywords, resource }: RecordContent): boolean =>
  origin?.duplicate !== undefined ||
  (keywords.some(({ keyword }) => keyword === SUMMARY_KEYWORD) &&
    new TextDecoder().decode(resource).includes('duplicate'));

/**
 * Runs `open`. Returns undefined if the record was erased after the ledger was read, or if it is unavailable or damaged
 * and the options allow that.
 *
 * @throws what `open` throws
 */
async function tryOpening<T>(
  connection: Connection,
  hit: Hit,
  options: OpenOptions,
  open: () => Promise<T>,
): Promise<T | undefined> {
  try {
    return await open();
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (error.code === 'record-invalid') return skipUnreadable(hit, error, options);
    if (error.api?.code !== 'block-unavailable') throw error;
    const { get } = await connection.state.read(
      [stateKeys.record(hit.recordId), stateKeys.person(hit.patient)],
      withoutView(options),
    );
    if (!isPresent(readRecord(get, hit.recordId), readPerson(get, hit.patient)))
      connection.erased.add(toHex(hit.recordId));
    else if (options.onUnavailable === undefined) throw error;
    else options.onUnavailable(hit);
    return undefined;
  }
}

/**
 * Whether a record is neither erased nor replaced. A replaced record leaves the state; see
 * `UploadInit.isProvisional`.
 */
function isPresent(record: RecordEntry | undefined, patient: Person | undefined): record is RecordEntry {
  return record?.erasedHeight === null && patient?.status !== 'revoked';
}

async function verifyHeader(
  { backend, chainId, signatures }: Connection,
  { hit, record, signKeys, writerRole }: ProvenHit,
  bytes: Uint8Array,
  key: OpeningKey | undefined,
): Promise<Omit<AnchoredHeader, 'blocks'>> {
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
  if (signatures.isEnabled)
    await signatures.expect(signKeys.map((publicKey) => ({ ...headerSignature(header), publicKey })));
  const opened = key && openSlot(backend, header, key);
  if (!isItsOwn || !signKeys.some((signKey) => verifyRecordHeader(backend, header, signKey, opened))) {
    throw new ClientError('record-invalid', { what: 'header' });
  }
  return { hit, header, opened, writerRole };
}

/** Opens a verified header with a key, fetching body blocks by their links. @throws ClientError */
export async function openContent(
  { backend, blocks }: Pick<Connection, 'backend'> & { readonly blocks: BlockReader },
  header: RecordHeader,
  key: OpeningKey | BodyKey,
  options: CallOptions,
): Promise<RecordContent> {
  // The writer chooses a record's length, so check it before fetching anything.
  if (header.bodyLength > BODY_OPENED_MAX) throw new ClientError('record-invalid', { what: 'too large' });
  let before: Uint8Array | undefined;
  const fetch = async (cid: CID): Promise<Uint8Array> => {
    // Each block is consumed before the next is requested, so release its memory now instead of waiting for
    // the collector.
    if (before !== undefined && before.length > SHORT_BYTES) release(before);
    before = undefined;
    const block = await blocks.get(cid, options);
    before = block;
    return block;
  };
  let plaintext: Uint8Array;
  try {
    plaintext = await openRecord(backend, { header, fetch, key });
  } catch (cause) {
    throw cause instanceof ClientError
      ? cause
      : new ClientError('record-invalid', { what: 'does not open' }, { cause });
  }
  return decodeContent(plaintext);
}
