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
import { fetchInclusionProof, isSignedBy, verifyInclusionProof } from '../ledger/inclusion-proof.ts';
import { joinedHolders, shareHoldersOf, type ConvertedAccess } from '../threshold/verify-conversion.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { uniqueIds } from '../collections.ts';

/** Everything that shows, without a network, that an access request was committed, by whom, for what. */
export interface AccessProof extends CommittedTransaction {
  /** Grant, access, delegate and records out of the state of this block or a later one. */
  readonly state: StateEvidence;
  /** The sealed header of every record asked for, once each, in the order of the items: they hold the capsules. */
  readonly recordHeaders: readonly Uint8Array[];
  /** Changes of the validators from the genesis to the heads here; none while the set is that of the genesis. */
  readonly changes: readonly SetChange[];
}

export interface VerifiedAccess {
  readonly access: ConvertedAccess;
  /** The block that holds the request. */
  readonly block: Header;
  /** The grant was not revoked at this height or below. */
  readonly provenAtHeight: number;
}

/** Ids of the records of a request, each once, in the order of the items. */
export function requestedRecordIds(body: Pick<AccessRequestBody, 'items'>): Uint8Array[] {
  return uniqueIds(body.items.map(({ record }) => record));
}

/** What has to be proven from the state, in the order in which it is asked; `joined` hold shares and came later. */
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

/** For canonical DAG-CBOR. */
export function accessProofToCbor(proof: AccessProof): object {
  const { state, recordHeaders, changes } = proof;
  return {
    ...committedTransactionFields(proof),
    state: stateEvidenceToCbor(state),
    recordHeaders: [...recordHeaders],
    ...setChangesField(changes),
  };
}

/** Shape only. @throws CryptoError `encoding`, ClientError `proof-invalid` */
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
 * A quorum certified the block; the block holds the request; the delegate signed it; the grant was his and alive; the
 * records are the patient's and these are their headers. @throws ClientError `proof-invalid`, LedgerError, CryptoError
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
  // He may have other keys by the time of the state: what counts is the key of the block.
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
 * Fetches what proves a committed access request to others: its block (of which only head and path are kept) and the
 * state's entries. Two small requests to the node, while the proxies are at work. `sharesHeight` is the grant's in that
 * state: above the access, the holders changed meanwhile, and the proof is none.
 * @throws ClientError `proof-invalid` when the node shows a block without the transaction.
 */
export async function fetchAccessProof(
  connection: Connection,
  init: {
    access: { hash: Uint8Array; height: number };
    body: AccessRequestBody;
    /** Of the records of the body, in the order of its items, each once. */
    headers: readonly RecordHeader[];
    /** Holders of shares that the genesis does not name: the state shows their keys. */
    joined: readonly Uint8Array[];
  },
  options: CallOptions,
): Promise<{ proof: AccessProof; sharesHeight: number }> {
  const { keys, state } = connection;
  const { hash, height } = init.access;
  const committed = await fetchInclusionProof(
    connection,
    height,
    (one) => equalBytes(one.hash, hash),
    options,
  );
  const wanted = accessStateKeys(hash, keys.id, init.body, init.joined);
  const { evidence, values } = await state.readWithEvidence(wanted, options);
  const recordHeaders = init.headers.map(encodeRecordHeader);
  const proof = { ...committed, state: evidence, recordHeaders, changes: state.changes };
  return { proof, sharesHeight: readGrant(provenReader(values), init.body.grant)?.sharesHeight ?? 0 };
}
