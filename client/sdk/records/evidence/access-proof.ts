import {
  decodeRecordHeader,
  encodeRecordHeader,
  equalBytes,
  expectList,
  expectMap,
  matchesLink,
  RECORD_HEADER_BYTES_MAX,
  toHex,
  type Backend,
  type RecordHeader,
} from '#crypto';
import type { Header } from '#consensus';
import {
  ACCESS_ITEMS_MAX,
  provenReader,
  readAccess,
  readGrant,
  readPerson,
  readRecord,
  readSignKeysAt,
  stateKeys,
  type AccessRequestBody,
  type Genesis,
  type Get,
  type Grant,
  type RecordEntry,
  type SetChange,
} from '#consensus/ledger';
import {
  assertProof,
  buildValidatorHistory,
  COMMITTED_FIELDS,
  committedTransactionFields,
  committedTransactionFromFields,
  expectProofBytes,
  parseSetChanges,
  parseStateEvidence,
  setChangesField,
  setChangesFieldKeys,
  stateEvidenceToCbor,
  verifyStateEvidence,
  type CommittedTransaction,
  type StateEvidence,
} from '#node/api';
import {
  fetchInclusionProof,
  isSignedBy,
  verifyInclusionProof,
} from '../../network/ledger/inclusion-proof.ts';
import {
  joinedHolders,
  shareHoldersOf,
  type ConvertedAccess,
} from '../../keys/threshold/verify-conversion.ts';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { uniqueIds } from '../../network/collections.ts';

/** Offline proof that an access request was committed, who sent it, and which records it named. */
export interface AccessProof extends CommittedTransaction {
  /** The grant, access, delegate and records, proven in the state of this block or a later one. */
  readonly state: StateEvidence;
  /**
   * The sealed header of each requested record, without duplicates, in item order. The headers contain the
   * capsules.
   */
  readonly recordHeaders: readonly Uint8Array[];
  /**
   * The validator set changes from the genesis up to the heads in this proof. Empty if the set has never
   * changed.
   */
  readonly changes: readonly SetChange[];
}

export interface VerifiedAccess {
  readonly access: ConvertedAccess;
  /** The block that holds the request. */
  readonly block: Header;
  /** The grant was not revoked at this height or below. */
  readonly provenAtHeight: number;
}

/** The distinct record ids of a request, in item order. */
export function requestedRecordIds(body: Pick<AccessRequestBody, 'items'>): Uint8Array[] {
  return uniqueIds(body.items.map(({ record }) => record));
}

/**
 * The state keys to prove, in request order. `joined` lists the share holders that joined after the genesis.
 */
export function accessStateKeys(
  accessId: Uint8Array,
  sender: Uint8Array,
  body: Pick<AccessRequestBody, 'grant' | 'items'>,
  joined: readonly Uint8Array[] = [],
): Uint8Array[] {
  return [
    stateKeys.access(accessId),
    stateKeys.grant(body.grant),
    stateKeys.person(sender),
    stateKeys.keyHistory(sender),
    ...requestedRecordIds(body).map((id) => stateKeys.record(id)),
    ...joined.map((id) => stateKeys.institution(id)),
  ];
}

/** Converts a proof for encoding as canonical DAG-CBOR. */
export function accessProofToCbor(proof: AccessProof): object {
  const { state, recordHeaders, changes } = proof;
  return {
    ...committedTransactionFields(proof),
    state: stateEvidenceToCbor(state),
    recordHeaders: [...recordHeaders],
    ...setChangesField(changes),
  };
}

/** Parses a proof without verifying it. @throws CryptoError `encoding`, ClientError `proof-invalid` */
export function parseAccessProof(value: unknown): AccessProof {
  const fields = [...COMMITTED_FIELDS, 'state', 'recordHeaders'];
  const map: Readonly<Record<string, unknown>> = expectMap(
    value,
    [...fields, ...setChangesFieldKeys(value)],
    'access',
  );
  return {
    ...committedTransactionFromFields(map),
    state: parseStateEvidence(map['state']),
    recordHeaders: expectList(map['recordHeaders'], 1, ACCESS_ITEMS_MAX, 'recordHeaders').map(
      expectProofBytes,
    ),
    changes: parseSetChanges(value),
  };
}

/**
 * Verifies that a quorum certified the block, that the block contains the request, and that the delegate
 * signed it. Also verifies that the grant was his and still valid, and that the records are the patient's and
 * match the headers.
 *
 * @throws ClientError `proof-invalid`, LedgerError, CryptoError
 */
export function verifyAccessProof(backend: Backend, genesis: Genesis, proof: AccessProof): VerifiedAccess {
  const history = buildValidatorHistory(backend, genesis, proof.changes);
  const { block, decoded } = verifyInclusionProof(history, proof);
  const { transaction, hash } = decoded;
  assertProof(transaction.kind === 'access.request', 'not an access request');
  const { body, sender } = transaction;
  const state = verifyStateEvidence(history, proof.state);
  assertProof(state.height >= block.height, 'a state before the access');
  const entries = (joined: readonly Uint8Array[]): Get =>
    state.entries(accessStateKeys(hash, sender, body, joined));
  const get = entries([]);
  const [access, grant, person] = [
    readAccess(get, hash),
    readGrant(get, body.grant),
    readPerson(get, sender),
  ];
  assertProof(access !== undefined && grant !== undefined && person !== undefined, 'absent from the state');
  assertProof(access.height === block.height && access.timeMs === block.time, 'the block of the access');
  assertProof(equalBytes(access.delegate, sender) && equalBytes(grant.delegate, sender), 'the delegate');
  assertProof(equalBytes(access.patient, grant.patient) && equalBytes(access.grant, grant.id), 'the grant');
  // The delegate's keys may have changed since, so use those that were valid in the request's block.
  const isSigned = readSignKeysAt(get, sender, block.height).some((key) => isSignedBy(backend, decoded, key));
  assertProof(isSigned, 'the delegate’s signature');
  assertProof(grant.revokedHeight === null || grant.revokedHeight > block.height, 'a grant that was revoked');
  assertProof(grant.expiresAtMs > block.time, 'a grant that was over');
  assertProof(grant.sharesHeight <= block.height, 'shares that others held');
  const capsules = capsulesOf(proof, body, grant, (id) => readRecord(get, id));
  const items = body.items.map((item, i) => ({ ...item, E: capsules[i] ?? new Uint8Array() }));
  const holders = shareHoldersOf(genesis, grant, entries(joinedHolders(genesis, grant)), history.changes);
  const converted = { chainId: transaction.chainId, grant, id: hash, height: block.height, items, holders };
  return { access: converted, block, provenAtHeight: state.height };
}

function capsulesOf(
  proof: AccessProof,
  body: AccessRequestBody,
  grant: Grant,
  recordOf: (id: Uint8Array) => RecordEntry | undefined,
): Uint8Array[] {
  const ids = requestedRecordIds(body);
  assertProof(ids.length === proof.recordHeaders.length, 'number of headers');
  const headers = new Map(
    ids.map((id, i) => {
      const [entry, bytes] = [recordOf(id), proof.recordHeaders[i] ?? new Uint8Array()];
      assertProof(entry !== undefined && bytes.length <= RECORD_HEADER_BYTES_MAX, 'a record');
      assertProof(matchesLink(entry.header, bytes), 'another header');
      assertProof(equalBytes(entry.patient, grant.patient), 'another patient');
      return [toHex(id), decodeRecordHeader(bytes)];
    }),
  );
  return body.items.map(({ record, slot }) => {
    const E = headers.get(toHex(record))?.slots[slot]?.E;
    assertProof(E !== undefined, 'no such slot');
    return E;
  });
}

/**
 * Fetches the proof of a committed access request: its block, of which only the head and the Merkle path are
 * kept, and the state entries. These two small requests run while the proxies convert. The returned
 * `sharesHeight` is the grant's in that state. If it is above the access's height, the holders have changed
 * and the proof is invalid.
 *
 * @throws ClientError `proof-invalid` if the node returns a block without the transaction
 */
export async function fetchAccessProof(
  connection: Connection,
  init: {
    access: { hash: Uint8Array; height: number };
    body: AccessRequestBody;
    /** The headers of the requested records, without duplicates, in item order. */
    headers: readonly RecordHeader[];
    /** Share holders that are not in the genesis, whose keys must be proven from the state. */
    joined: readonly Uint8Array[];
  },
  options: CallOptions,
): Promise<{ proof: AccessProof; sharesHeight: number }> {
  const { keys, state } = connection;
  const { hash, height } = init.access;
  const [committed, { evidence, values }] = await Promise.all([
    fetchInclusionProof(connection, height, (one) => equalBytes(one.hash, hash), options),
    state.readWithEvidence(accessStateKeys(hash, keys.id, init.body, init.joined), options),
  ]);
  const recordHeaders = init.headers.map(encodeRecordHeader);
  const proof = { ...committed, state: evidence, recordHeaders, changes: state.changes };
  return { proof, sharesHeight: readGrant(provenReader(values), init.body.grant)?.sharesHeight ?? 0 };
}
