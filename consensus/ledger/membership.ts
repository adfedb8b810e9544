import {
  DOMAIN,
  encode,
  equalBytes,
  isSealPublicKey,
  nodeIdOf,
  signTagged,
  verifyTagged,
  type Backend,
  type NodeKeys,
} from '#crypto';
import { quorum, validatorsHashOf, type ValidatorSet } from '../block.ts';
import type { Genesis } from './genesis.ts';
import { LedgerError } from './ledger-error.ts';
import {
  readEpoch,
  readInstitution,
  STATE,
  type Applicant,
  type Epoch,
  type Get,
  type InstitutionEntry,
  type MemberChange,
  type Schedule,
} from './schema/index.ts';
import type { Given } from './shape.ts';

/**
 * Minimum number of heights between a decision and its effect. Header h commits to the validators of h+1, so
 * they must be fixed before block h.
 */
export const CHANGE_DELAY_HEIGHTS = 2;

/** More than two thirds of n institutions: 3 of 4, 4 of 5, 5 of 6. */
export function membershipMajority(n: number): number {
  return Math.floor((2 * n) / 3) + 1;
}

/** The last decoded schedule. Every transaction and vote reads it, and it changes only a few times a year. */
let decoded: { readonly bytes: Uint8Array; readonly schedule: Schedule } | undefined;

/** The newest two epochs. Throws LedgerError('state-malformed') for a state without any. */
export function readSchedule(get: Get): Schedule {
  const bytes = get(STATE.schedule.key());
  if (bytes === undefined) throw new LedgerError('state-malformed', { field: 'schedule' });
  if (decoded?.bytes === bytes) return decoded.schedule;
  const schedule =
    decoded !== undefined && equalBytes(decoded.bytes, bytes)
      ? decoded.schedule
      : STATE.schedule.decode(bytes);
  decoded = { bytes, schedule };
  return schedule;
}

/**
 * The epoch whose validators decide `height`. The state after block b has the answer for every height up to b
 * + CHANGE_DELAY_HEIGHTS. Throws LedgerError('state-malformed').
 */
export function epochAt(get: Get, height: number): Epoch {
  const { last, before } = readSchedule(get);
  if (last.fromHeight <= height) return last;
  let epoch = before;
  while (epoch.fromHeight > height && epoch.number > 0) {
    const earlier = readEpoch(get, epoch.number - 1);
    if (earlier === undefined) throw new LedgerError('state-malformed', { field: 'epoch' });
    epoch = earlier;
  }
  return epoch;
}

/** The validators of a height, sorted by id. */
export function validatorsAt(get: Get, height: number): ValidatorSet {
  return validatorsOfEpoch(epochAt(get, height));
}

const setsByEpoch = new WeakMap<Epoch, ValidatorSet>();

/** An epoch's validators. The result is cached for each `Epoch` object. */
export function validatorsOfEpoch(epoch: Epoch): ValidatorSet {
  const set =
    setsByEpoch.get(epoch) ?? epoch.members.map(({ id, validatorKey }) => ({ id, publicKey: validatorKey }));
  setsByEpoch.set(epoch, set);
  return set;
}

/** The 32-byte hash by which headers commit to the validators of a height. */
export function validatorsHashAt(get: Get, height: number): Uint8Array {
  return validatorsHashOf(validatorsAt(get, height));
}

/** The members of a height with names, keys and addresses, sorted by id. */
export function membersAt(get: Get, height: number): InstitutionEntry[] {
  return epochAt(get, height).members.flatMap(({ id }) => readInstitution(get, id) ?? []);
}

export function isMemberAt(get: Get, height: number, institution: Uint8Array): boolean {
  return epochAt(get, height).members.some(({ id }) => equalBytes(id, institution));
}

/**
 * The minimum threshold of a grant among `n` institutions. It differs from the quorum of `n` by as much as
 * the genesis minimum differs from the genesis quorum.
 */
export function grantThresholdLeast(genesis: Genesis, n: number): number {
  const distance = genesis.parameters.grantThresholdMin - quorum(genesis.institutions.length);
  return Math.min(n, Math.max(1, quorum(n) + distance));
}

/**
 * The new threshold when shares move from `before` institutions to `after` institutions. As far as possible,
 * it exceeds the minimum by the same margin that the issuer chose.
 */
export function thresholdAmong(genesis: Genesis, threshold: number, before: number, after: number): number {
  const least = grantThresholdLeast(genesis, after);
  const adjustedThreshold = threshold + least - grantThresholdLeast(genesis, before);
  return Math.min(after, Math.max(least, adjustedThreshold));
}

/**
 * The bytes that an institution signs to join: the chain id, its name, keys, addresses and administrators, and an
 * expiry.
 */
export function admissionBytes(chainId: Uint8Array, applicant: Given<Applicant>): Uint8Array {
  const { name, validatorKey, sealKey, peerId, addresses, administrators, expiresAtMs } = applicant;
  return encode([chainId, name, validatorKey, sealKey, peerId, addresses, administrators, expiresAtMs]);
}

/** The applicant's signature, 64 bytes, with its validator key. */
export function signAdmission(
  backend: Backend,
  chainId: Uint8Array,
  applicant: Given<Applicant>,
  secretKey: Uint8Array,
): Uint8Array {
  return signTagged(backend, DOMAIN.admission, admissionBytes(chainId, applicant), secretKey);
}

export function verifyAdmission(
  backend: Backend,
  chainId: Uint8Array,
  applicant: Given<Applicant>,
  signature: Uint8Array,
): boolean {
  const bytes = admissionBytes(chainId, applicant);
  return verifyTagged(backend, DOMAIN.admission, bytes, signature, applicant.validatorKey);
}

type NewNodeKey = Omit<MemberChange<'node-key'>, 'kind' | 'signature'>;

const nodeKeyChangeBytes = (chainId: Uint8Array, institution: Uint8Array, key: NewNodeKey): Uint8Array =>
  encode([chainId, institution, key.validatorKey, key.sealKey, key.peerId, key.isLost]);

/** Signs, with the new validator key, a statement that these keys belong to this member of this chain. */
export function signNodeKeyChange(
  backend: Backend,
  chainId: Uint8Array,
  { id, validator, seal }: NodeKeys,
  { peerId, isLost }: Pick<NewNodeKey, 'peerId' | 'isLost'>,
): MemberChange<'node-key'> {
  const key = { validatorKey: validator.publicKey, sealKey: seal.publicKey, peerId, isLost };
  const signature = signTagged(
    backend,
    DOMAIN.admission,
    nodeKeyChangeBytes(chainId, id, key),
    validator.secretKey,
  );
  return { kind: 'node-key', ...key, signature };
}

/**
 * Verifies a node key change. It also checks the seal key, because an unusable one would block all grants.
 */
export function verifyNodeKeyChange(
  backend: Backend,
  chainId: Uint8Array,
  institution: Uint8Array,
  change: MemberChange<'node-key'>,
): boolean {
  const bytes = nodeKeyChangeBytes(chainId, institution, change);
  return (
    isSealPublicKey(change.sealKey) &&
    verifyTagged(backend, DOMAIN.admission, bytes, change.signature, change.validatorKey)
  );
}

/** Picks the fields that the applicant signed from a `membership.admit` body. */
export function applicantOf(body: Given<Applicant>): Given<Applicant> {
  const { name, validatorKey, sealKey, peerId, addresses, administrators, expiresAtMs } = body;
  return { name, validatorKey, sealKey, peerId, addresses, administrators, expiresAtMs };
}

/** The id that an applicant will have. */
export function applicantId({ validatorKey, sealKey }: Given<Applicant>): Uint8Array {
  return nodeIdOf(validatorKey, sealKey);
}
