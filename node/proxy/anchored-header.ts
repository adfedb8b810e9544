/** Fetches a record's header and verifies it against its anchor before the proxy converts it. */

import { BoundedSet } from '#base';
import {
  decodeRecordHeader,
  equalBytes,
  matchesLink,
  toHex,
  verifyRecordHeader,
  type Backend,
  type CID,
  type RecordHeader,
} from '#crypto';
import { readPerson, readRecord, readSignKeysAt, type LedgerState } from '#consensus/ledger';
import { ProxyRefusal } from './proxy-refusal.ts';

export interface HeaderSource {
  backend: Backend;
  chainId: Uint8Array;
  head(): { state: LedgerState };
  fetchBlock(cid: CID, signal: AbortSignal): Promise<Uint8Array>;
  /** A hint that `fetchBlock` is about to be called for each of these. */
  prefetchBlocks?(cids: readonly CID[], signal: AbortSignal): Promise<void>;
}

/** Maximum number of cached verifications: about 1 MB of keys, enough for the reads of recent hours. */
export const VERIFIED_HEADERS_MAX = 4096;

/**
 * An LRU cache of successful header verifications. Headers and keys are identified by their content, so a
 * result never becomes stale.
 */
export class VerifiedHeaderCache {
  readonly #names: Set<string>;

  constructor(max: number = VERIFIED_HEADERS_MAX) {
    this.#names = new BoundedSet(max);
  }

  /** Returns true if `verify` succeeds now or succeeded before. Failures are not cached. */
  check(name: string, verify: () => boolean): boolean {
    const isKnown = this.#names.delete(name);
    if (!isKnown && !verify()) return false;
    this.#names.add(name);
    return true;
  }
}

/** Fetches in one batch the headers that `loadAnchoredHeader` will need for the items of a request. */
export async function prefetchHeaders(
  source: HeaderSource,
  items: readonly { readonly record: Uint8Array }[],
  patient: Uint8Array,
  signal: AbortSignal,
): Promise<void> {
  if (items.length < 2) return;
  const { state } = source.head();
  const links = items.flatMap((item) => {
    const record = readRecord((key) => state.get(key), item.record);
    return record?.erasedHeight === null && equalBytes(record.patient, patient) ? record.header : [];
  });
  await source.prefetchBlocks?.(links, signal);
}

/**
 * Loads an anchored header, and verifies its writer's signature and the proof that the writer knows every r.
 * Without that proof, an accomplice could anchor a dummy record built on another record's capsule and have it
 * converted (SCHEME 4).
 * @throws ProxyRefusal
 */
export async function loadAnchoredHeader(
  { head, backend, chainId, fetchBlock, verified }: HeaderSource & { verified: VerifiedHeaderCache },
  recordId: Uint8Array,
  patient: Uint8Array,
  signal: AbortSignal,
): Promise<RecordHeader> {
  const { state } = head();
  const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
  const record = readRecord(get, recordId);
  // An erased record is refused even if the request was committed before the erasure.
  if (record === undefined || record.erasedHeight !== null) throw new ProxyRefusal('record-unknown');
  if (!equalBytes(record.patient, patient)) throw new ProxyRefusal('other-patient');
  // Erasing a patient also erases all of the patient's records.
  if (readPerson(get, patient)?.status === 'revoked') throw new ProxyRefusal('record-unknown');
  const signKeys = readSignKeysAt(get, record.writer, record.height);
  const bytes = await fetchBlock(record.header, signal);
  if (signKeys.length === 0 || !matchesLink(record.header, bytes)) throw new ProxyRefusal('header-mismatch');
  const header = decodeRecordHeader(bytes);
  const anchored =
    equalBytes(header.recordId, record.id) &&
    equalBytes(header.patient, record.patient) &&
    equalBytes(header.writer, record.writer) &&
    equalBytes(header.chainId, chainId);
  if (!anchored) throw new ProxyRefusal('header-mismatch');
  const link = record.header.toString();
  const isSigned = signKeys.some((key) =>
    verified.check(`${link}/${toHex(key)}`, () => verifyRecordHeader(backend, header, key)),
  );
  if (!isSigned) throw new ProxyRefusal('header-unproven');
  return header;
}
