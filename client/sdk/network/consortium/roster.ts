import { equalBytes, fromHex, personIdOf, type PublicKeys } from '#crypto';
import {
  CONSORTIUM,
  epochAt,
  nodesOf,
  provenReader,
  readAdministratorChanges,
  readCount,
  readFormerNodeKeys,
  readInstitution,
  readItem,
  readPerson,
  stateKeys,
  verifyProof,
  type Genesis,
  type Get,
  type Person,
} from '#consensus/ledger';
import {
  ClientError,
  foundingAdministrators,
  institutionsSchema,
  rosterKeys,
  rosterUpdateKeys,
  toProofError,
} from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { decodeStateEvidence } from '../ledger/proven-state.ts';

/** A current, future or former member institution, as proven by the ledger. */
export interface RosterEntry {
  readonly id: Uint8Array;
  readonly name: string;
  /** The institution's 32-byte public signing key. */
  readonly validatorKey: Uint8Array;
  /** Share index. */
  readonly index: number;
  /** Whether it is a validator at the next height. */
  readonly isMember: boolean;
  /** The first keys of its founding administrators, and of those who were added under version 4 of the rules or later. */
  readonly administrators: readonly PublicKeys[];
  /** Like `administrators`, without those who were suspended under version 4 of the rules or later. */
  readonly activeAdministrators: readonly PublicKeys[];
  /** The epoch in which its current node key took effect; 0 for its first key. */
  readonly keyEpoch: number;
}

/**
 * Lists every institution that has ever been a member, by share index. It needs no session, because an
 * applicant must choose an institution before she has an account.
 *
 * @throws ClientError `proof-invalid` if the node omits an institution or contradicts the proven state
 */
export async function readRoster(connection: Connection, options: CallOptions): Promise<RosterEntry[]> {
  return (await fetchRoster(connection, options)).entries;
}

/**
 * The active administrators of a member with their present keys, to whom profiles are sealed. It needs no session.
 * Undefined for an institution that is not a member.
 */
export async function readProfileReaders(
  connection: Connection,
  institution: Uint8Array,
  options: CallOptions,
): Promise<Pick<Person, 'id' | 'keys'>[] | undefined> {
  const { entries, changedKeysOf } = await fetchRoster(connection, options);
  const member = entries.find(({ id, isMember }) => isMember && equalBytes(id, institution));
  return member?.activeAdministrators.map((first) => {
    const id = personIdOf(first);
    return { id, keys: changedKeysOf(id) ?? first };
  });
}

interface ProvenRoster {
  readonly entries: RosterEntry[];
  /** Undefined if the proof omits this administrator: her keys never changed, or the node is of an earlier release. */
  readonly changedKeysOf: (administrator: Uint8Array) => PublicKeys | undefined;
}

async function fetchRoster({ api, genesis, state }: Connection, options: CallOptions): Promise<ProvenRoster> {
  const askedAtHeight = state.newestHeight;
  let answer;
  try {
    answer = await api.get('/institutions', institutionsSchema, options, 'no-session');
  } catch (error) {
    // Before block 1 there is no certified state, and the members are those in the genesis.
    const code = error instanceof ClientError ? error.api?.code : undefined;
    if (code === 'unavailable' && state.newestHeight === 0)
      return { entries: genesisRoster(genesis), changedKeysOf: () => undefined };
    throw error;
  }
  const institutions = answer.institutions.map((id) => fromHex(id));
  const admissions = answer.admissions.map((id) => fromHex(id));
  const evidence = decodeStateEvidence(answer);
  const { height, stateRoot, version } = await state.acceptHead(
    evidence.header,
    evidence.certificate,
    options,
    askedAtHeight,
  );
  const proven = (keys: readonly Uint8Array[]): Get => {
    try {
      return provenReader(verifyProof(stateRoot, evidence.proof, keys));
    } catch (cause) {
      throw toProofError('institutions', cause);
    }
  };
  const get = proven(rosterKeys(institutions, admissions));
  // Member updates were introduced with version 3 headers. Nodes of earlier releases do not prove that there
  // are none.
  const updates = version >= 3 ? proven(rosterUpdateKeys(institutions)) : () => undefined;
  if (readCount(get, 'institutions', CONSORTIUM) !== institutions.length)
    throw new ClientError('proof-invalid', { what: 'institutions' });
  const { members } = epochAt(get, height + 1);
  const entries = institutions.map((_, i) => {
    const id = readItem(get, 'institutions', CONSORTIUM, i);
    const found = id === undefined ? undefined : readInstitution(get, id);
    if (found === undefined) throw new ClientError('proof-invalid', { what: 'institutions' });
    const isMember = members.some((member) => equalBytes(member.id, found.id));
    const { added, suspended } = readAdministratorChanges(updates, found.id);
    const founders = foundingAdministrators(genesis, get, found.id, admissions);
    if (founders === undefined) throw new ClientError('proof-invalid', { what: 'administrators' });
    const administrators = [...founders, ...added];
    const activeAdministrators = administrators.filter(
      (one) => !suspended.some((other) => equalBytes(other, personIdOf(one))),
    );
    const keyEpoch =
      readFormerNodeKeys(updates).findLast((key) => equalBytes(key.institution, found.id))?.epoch ?? 0;
    const { id: own, name, index, validatorKey } = found;
    return { id: own, name, index, validatorKey, isMember, administrators, activeAdministrators, keyEpoch };
  });
  const changedKeysOf = (id: Uint8Array): PublicKeys | undefined => {
    try {
      return readPerson(proven([stateKeys.person(id)]), id)?.keys;
    } catch (error) {
      if (error instanceof ClientError) return undefined;
      throw error;
    }
  };
  return { entries, changedKeysOf };
}

/** The founding institutions, as listed in the genesis. */
export function genesisRoster(genesis: Genesis): RosterEntry[] {
  return nodesOf(genesis).map(({ id, name, index, validatorKey }) => {
    const administrators = genesis.institutions.find((one) => equalBytes(one.id, id))?.administrators ?? [];
    return {
      id,
      name,
      index,
      validatorKey,
      isMember: true,
      administrators,
      activeAdministrators: administrators,
      keyEpoch: 0,
    };
  });
}
