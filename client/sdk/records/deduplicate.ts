import { equalBytes, recordIdOf, toHex, type Compartment } from '#crypto';
import { readRecord, readWriters, stateKeys, type Get } from '#consensus/ledger';
import { ClientError } from '#node/api';
import { mapConcurrently } from '../transport/concurrency.ts';
import type { Connection } from '../connection.ts';
import { contentNonceOf } from './content-nonce.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import { fetchVerifiedHeaders, openContent } from './open-record.ts';
import { toSearchHit } from '../search/remote-search.ts';
import type { Hit } from '../search/search.ts';
import type { UploadRecord } from './seal-and-upload.ts';

/** What is to be anchored yet, and what had to be opened to say so. */
export interface UnanchoredRecords {
  readonly fresh: UploadRecord[];
  readonly anchored: number;
  readonly opened: readonly Hit[];
}

/** Erased records of the same bytes after which nobody stores them once more. */
const ATTEMPTS_MAX = 16;

export interface UnanchoredInit {
  readonly patient: Uint8Array;
  readonly records: readonly UploadRecord[];
  /** What was erased is stored anew; otherwise it stays erased, whoever imports it again. */
  readonly isRestoring?: boolean;
}

/**
 * See `Records.withoutAnchored`. What this writer anchored counts. A nonce is no proof of another's content: what
 * another writer of the patient anchored with the same one is opened and compared.
 */
export async function findUnanchored(
  connection: Connection,
  keyrings: Keyrings,
  { patient, records, isRestoring = false }: UnanchoredInit,
  options: CallOptions,
  attempt = 0,
): Promise<UnanchoredRecords> {
  const named = records.map((record) => {
    const compartments = keyrings.compartments(patient, [record.category], [record.month]);
    if (compartments.length === 0) throw new ClientError('no-access', { what: 'no seed' });
    return {
      record,
      slots: compartments.map((one) => ({
        compartment: one,
        nonce: contentNonceOf(one, record.resource, attempt),
      })),
    };
  });
  const { id: own } = connection.keys;
  const listed = readWriters(
    (await connection.state.read([stateKeys.writers(patient)], options)).get,
    patient,
  );
  const writers = [own, ...listed.filter((id) => !equalBytes(id, own))];
  const idsOf = ({ nonce }: NonceSlot): Uint8Array[] =>
    writers.map((writer) => recordIdOf(patient, writer, nonce));
  const keys = named.flatMap(({ slots }) => slots.flatMap(idsOf).map(stateKeys.record));
  const { get } = await connection.state.read(keys, options);
  const opened: Hit[] = [];
  const erased: UploadRecord[] = [];
  const left = await mapConcurrently(named, async ({ record, slots }) => {
    const [first] = slots;
    const others = findForeignAnchors(slots, idsOf, get, own);
    if (others === 'erased') erased.push(record);
    if (first === undefined || others === 'anchored' || others === 'erased') return undefined;
    for (const hit of others) {
      const resource = await resourceOf(connection, hit, options);
      if (resource !== undefined) opened.push(hit);
      if (resource !== undefined && equalBytes(resource, record.resource)) return undefined;
    }
    return { name: toHex(first.nonce), record: { ...record, nonce: first.nonce } };
  });
  // The same bytes twice in one import are one record.
  const fresh = new Map(left.flatMap((one) => (one ? [[one.name, one.record]] : [])));
  const again =
    isRestoring && erased.length > 0 && attempt < ATTEMPTS_MAX
      ? await findUnanchored(
          connection,
          keyrings,
          { patient, records: erased, isRestoring },
          options,
          attempt + 1,
        )
      : { fresh: [], opened: [] };
  return {
    fresh: [...fresh.values(), ...again.fresh],
    anchored: records.length - fresh.size - again.fresh.length,
    opened: [...opened, ...again.opened],
  };
}

interface NonceSlot {
  readonly compartment: Compartment;
  readonly nonce: Uint8Array;
}

type KeyedHit = Hit & { readonly key: Compartment };

/** What other writers anchored with these nonces, or that this writer did, or the patient has erased it. */
function findForeignAnchors(
  slots: readonly NonceSlot[],
  idsOf: (slot: NonceSlot) => readonly Uint8Array[],
  get: Get,
  writer: Uint8Array,
): 'anchored' | 'erased' | readonly KeyedHit[] {
  const found: KeyedHit[] = [];
  for (const slot of slots) {
    for (const entry of idsOf(slot).map((id) => readRecord(get, id))) {
      if (entry === undefined) continue;
      if (entry.erasedHeight !== null) return 'erased';
      if (equalBytes(entry.writer, writer)) return 'anchored';
      found.push({ ...toSearchHit(entry, slot.compartment.name), key: slot.compartment });
    }
  }
  return found;
}

/** Undefined for what does not open as a record of this compartment. */
async function resourceOf(
  connection: Connection,
  { key, ...hit }: KeyedHit,
  options: CallOptions,
): Promise<Uint8Array | undefined> {
  try {
    const [anchored] = await fetchVerifiedHeaders(connection, [hit], options);
    if (anchored === undefined) return undefined;
    const opening = { kind: 'owner', compartment: key } as const;
    return (await openContent(connection, anchored.header, opening, options)).resource;
  } catch (error) {
    if (error instanceof ClientError && error.code === 'record-invalid') return undefined;
    throw error;
  }
}
