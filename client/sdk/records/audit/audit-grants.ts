import { equalBytes, expectBytes, expectInteger, expectList, expectMap, toHex } from '#crypto';
import {
  listCountKey,
  listItemKey,
  readCount,
  readGrant,
  readItem,
  stateKeys,
  type Get,
  type Grant,
} from '#consensus/ledger';
import { ClientError, type StateEvidence } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { readCountedList } from '../../network/ledger/counted-list.ts';
import { isTooLarge } from '../../network/ledger/proven-state.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';

const GRANTS_MAX = 65_536;
/**
 * The maximum number of grants in a segment. Its proof needs two state keys for each grant and one for the
 * count.
 */
export const GRANT_SEGMENT_MAX = 200;

/** Proof of one segment of a patient's list of grants: the list items and the grants that they refer to. */
export interface GrantSegment extends StateEvidence {
  readonly first: number;
  readonly ids: readonly Uint8Array[];
}

/** The state keys that a segment proves, in request order. */
export function grantSegmentKeys(
  patient: Uint8Array,
  first: number,
  ids: readonly Uint8Array[],
): Uint8Array[] {
  const items = ids.map((_, i) => listItemKey('grants-of', patient, first + i));
  const count = first === 0 ? [listCountKey('grants-of', patient)] : [];
  return [...count, ...items, ...ids.map(stateKeys.grant)];
}

/**
 * Reads the grants of a segment.
 * @throws ClientError `proof-invalid` if an item has the wrong id or its grant is missing
 */
export function grantsOfSegment(get: Get, patient: Uint8Array, { first, ids }: GrantSegment): Grant[] {
  return ids.map((id, i) => {
    const item = readItem(get, 'grants-of', patient, first + i);
    const grant = readGrant(get, id);
    if (item === undefined || !equalBytes(item, id) || grant === undefined)
      throw new ClientError('proof-invalid', { what: 'a grant is missing' });
    return grant;
  });
}

/** The total number of grants, which the first segment proves. */
export function grantCount(get: Get, patient: Uint8Array): number {
  return readCount(get, 'grants-of', patient);
}

/**
 * Collects a patient's grants, including revoked ones, for an audit file. It reads the ids first, and then
 * each segment under a single proof.
 */
export async function collectGrants(
  connection: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<GrantSegment[]> {
  const ids = await readCountedList(connection, 'grants-of', patient, options);
  const segments: GrantSegment[] = [];
  let [first, size] = [0, GRANT_SEGMENT_MAX];
  do {
    throwIfAborted(options);
    const part = ids.slice(first, first + size);
    const keys = grantSegmentKeys(patient, first, part);
    const answer = await connection.state.readWithEvidence(keys, options).catch((error: unknown) => {
      if (part.length > 1 && isTooLarge(error)) return undefined;
      throw error;
    });
    if (answer === undefined) {
      size = Math.ceil(part.length / 2);
      continue;
    }
    const get: Get = (key) => answer.values.get(toHex(key));
    // A grant was added between the two reads.
    if (first === 0 && grantCount(get, patient) !== ids.length)
      return await collectGrants(connection, patient, options);
    segments.push({ ...answer.evidence, first, ids: part });
    first += part.length;
  } while (first < ids.length);
  return segments;
}

/** Converts a segment for encoding as canonical DAG-CBOR. */
export function grantSegmentToCbor({ header, certificate, proof, first, ids }: GrantSegment): object {
  return { header, certificate, proof, first, ids: [...ids] };
}

/** Parses a segment without verifying it. @throws CryptoError `encoding`, ClientError `input-invalid` */
export function parseGrantSegment(value: unknown, bytesOf: (value: unknown) => Uint8Array): GrantSegment {
  const map = expectMap(value, ['header', 'certificate', 'proof', 'first', 'ids'], 'grants');
  return {
    header: bytesOf(map.header),
    certificate: bytesOf(map.certificate),
    proof: bytesOf(map.proof),
    first: expectInteger(map.first, 0, GRANTS_MAX, 'first'),
    ids: expectList(map.ids, 0, GRANT_SEGMENT_MAX, 'ids').map((id) => expectBytes(id, 32, 'id')),
  };
}
