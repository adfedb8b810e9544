import { decodeRecordHeader, recordIdOf, slotFor, utf8 } from '#crypto';
import { readPerson, readRecord, STATE, stateKeys, type RecordEntry } from '#consensus/ledger';
import { PERIOD_ALL } from '#client/clinical';
import type { Connection } from '../../network/connection.ts';
import { contentNonceOf } from './content-nonce.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Hit, SearchCompartment } from '../search/search.ts';
import { searchCompartmentsFor } from '../search/search-compartments.ts';
import { toSearchHit } from '../search/search-hit.ts';
import type { SearchSeed } from '../../keys/keyring/seeds.ts';

/** The number of nonces to try. Each erased record with this name has used one up. */
const NONCES_TRIED = 4;
const VERSIONS_MAX = 16;

export interface RecordName {
  readonly patient: Uint8Array;
  readonly category: string;
  /** Chosen by the software that writes the record and looks for it. */
  readonly name: string;
  /** The writer of the record's first version, if that is not the patient. */
  readonly writer?: Uint8Array;
}

export interface NamedRecord {
  /** The newest version. */
  readonly hit?: Hit;
  /** The nonce with which the patient's client writes the record, in `PERIOD_ALL`. */
  readonly nonce: Uint8Array;
}

/**
 * Finds the record with this name. Its nonce is a PRF of the name under the category's first key, just as an
 * import's nonce is a PRF of its bytes. Anybody with the patient's keys can therefore derive its id and look
 * it up in the state, without reading her log. A node sees the id, as it does when the record is opened.
 *
 * @param seeds the category's seeds, newest first
 */
export async function findNamedRecord(
  connection: Connection,
  seeds: readonly SearchSeed[],
  { patient, name, writer = patient }: RecordName,
  options: CallOptions,
): Promise<NamedRecord> {
  const { backend, state } = connection;
  const compartments = searchCompartmentsFor(seeds, [PERIOD_ALL]);
  const first = compartments.at(-1);
  if (first === undefined) return { nonce: backend.random(32) };
  const nonces = Array.from({ length: NONCES_TRIED }, (_, i) => contentNonceOf(first, utf8(name), i));
  const ids = nonces.map((nonce) => recordIdOf(patient, writer, nonce));
  const { get } = await state.read([...ids.map(stateKeys.record), stateKeys.person(patient)], options);
  // Check the account too, because the ledger keeps an erased patient's index entries.
  const isErased = readPerson(get, patient)?.status === 'revoked';
  const written = isErased ? [] : ids.map((id) => readRecord(get, id));
  // Only the last record that was written under this name counts, because the earlier ones were erased.
  const last = written.findLastIndex((one) => one !== undefined);
  const nonce = nonces[last + 1] ?? backend.random(32);
  const record = await newestOf(connection, written[last], options);
  const hit = record && (await locateRecord(connection, record, compartments, options));
  return hit === undefined ? { nonce } : { nonce, hit };
}

/** Builds the hit of a record whose id is known. Undefined if it is in none of these compartments. */
export async function locateRecord(
  { blocks }: Connection,
  record: RecordEntry,
  compartments: readonly SearchCompartment[],
  options: CallOptions,
): Promise<Hit | undefined> {
  const header = decodeRecordHeader(await blocks.get(record.header, options));
  const compartment = compartments.find((one) => slotFor(header, one) >= 0);
  return compartment && toSearchHit(record, compartment.name);
}

/**
 * Follows corrections to the newest version. Undefined if that is erased, or if there are more than
 * VERSIONS_MAX.
 */
async function newestOf(
  { state }: Connection,
  first: RecordEntry | undefined,
  options: CallOptions,
): Promise<RecordEntry | undefined> {
  let record = first;
  for (let i = 0; i < VERSIONS_MAX && record?.amendedBy; i += 1) {
    const id = record.amendedBy;
    record = await state.entry(STATE.record, id, options);
  }
  return record?.amendedBy === null && record.erasedHeight === null ? record : undefined;
}
