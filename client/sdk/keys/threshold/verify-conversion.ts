/** Checks the signature and the proofs in one proxy's answer. */
import {
  conversionVerifier,
  CryptoError,
  encode,
  equalBytes,
  type Backend,
  type ConversionContext,
} from '#crypto';
import {
  nodesOf,
  readInstitution,
  type AccessItem,
  type Genesis,
  type Get,
  type Grant,
  type SetChange,
} from '#consensus/ledger';
import { decodeProxyAnswer, verifyProxyAnswer, type UnverifiedProxyAnswer } from '#node/api';

/** A committed access request with its capsules, against which a proxy's answer is checked. */
export interface ConvertedAccess {
  readonly chainId: Uint8Array;
  readonly grant: Grant;
  /** Hash of the request's transaction. */
  readonly id: Uint8Array;
  /** The block that holds it. */
  readonly height: number;
  readonly items: readonly (AccessItem & { readonly E: Uint8Array })[];
  /** The holders of the grant's shares, with the keys that sign their answers. */
  readonly holders: readonly HolderInstitution[];
}

/** The details of an institution that are needed to check its answers. */
export interface HolderInstitution {
  readonly id: Uint8Array;
  readonly name: string;
  /** Share index. */
  readonly index: number;
  readonly validatorKey: Uint8Array;
}

/** An answer to this request, signed by a node that holds a share of the grant. */
export interface SignedProxyAnswer extends UnverifiedProxyAnswer {
  readonly bytes: Uint8Array;
}

export type ConversionVerdict =
  /** Every item is converted with a valid proof. */
  | { readonly kind: 'honest' }
  /** The node signed a false conversion. `item` is the first one. */
  | { readonly kind: 'false'; readonly item: number }
  /** No conversion is false, but some are missing. */
  | { readonly kind: 'incomplete' };

/**
 * Returns the answer if its node, share index, request and signature are valid. Any other answer proves
 * nothing.
 */
export function authenticateProxyAnswer(
  backend: Backend,
  access: ConvertedAccess,
  bytes: Uint8Array,
): SignedProxyAnswer | undefined {
  return authenticateHolderAnswer(access.holders, {
    read: () => ({ ...decodeProxyAnswer(bytes), bytes }),
    isFor: (answer) => equalBytes(answer.access, access.id) && answer.height === access.height,
    isSigned: (answer, key) => verifyProxyAnswer(backend, answer, key),
  });
}

/**
 * Returns the answer if it is for this request and has a holder's id, index and signature. Any other answer
 * proves nothing.
 */
export function authenticateHolderAnswer<
  Answer extends { readonly node: Uint8Array; readonly index: number },
>(
  holders: readonly HolderInstitution[],
  {
    read,
    isFor,
    isSigned,
  }: {
    readonly read: () => Answer;
    readonly isFor: (answer: Answer) => boolean;
    readonly isSigned: (answer: Answer, validatorKey: Uint8Array) => boolean;
  },
): Answer | undefined {
  try {
    const answer = read();
    const holder = holders.find(({ id }) => equalBytes(id, answer.node));
    const isAuthentic =
      holder?.index === answer.index && isFor(answer) && isSigned(answer, holder.validatorKey);
    return isAuthentic ? answer : undefined;
  } catch (error) {
    // A malformed answer counts as no answer.
    if (error instanceof CryptoError) return undefined;
    throw error;
  }
}

/**
 * Checks the proof of every item (SCHEME 5). A capsule that is not the record's makes it false, just as a
 * wrong point does.
 */
export function judgeProxyAnswer(
  backend: Backend,
  access: ConvertedAccess,
  answer: SignedProxyAnswer,
): ConversionVerdict {
  const { grant } = access;
  const verifiers = grant.rekeys.map((rekey) => conversionVerifier(backend, rekey));
  for (const { item, E, point, proof } of answer.items) {
    const wanted = access.items[item];
    const verify = wanted === undefined ? undefined : verifiers[wanted.rekey];
    if (wanted === undefined || verify === undefined) continue;
    const context: ConversionContext = {
      chainId: access.chainId,
      grantId: grant.id,
      rekey: wanted.rekey,
      recordId: wanted.record,
      slot: wanted.slot,
      delegate: grant.delegate,
      accessId: access.id,
      height: access.height,
    };
    const conversion = { index: answer.index, point, proof };
    const holds = equalBytes(E, wanted.E) && verify({ E, conversion, context });
    if (!holds) return { kind: 'false', item };
  }
  const converted = new Set(answer.items.map(({ item }) => item));
  const isComplete =
    converted.size === access.items.length && access.items.every((_, item) => converted.has(item));
  return isComplete ? { kind: 'honest' } : { kind: 'incomplete' };
}

/**
 * Whether the two accesses are equivalent, so that `judgeProxyAnswer` gives every answer the same verdict
 * under both.
 */
export function isSameAccess(one: ConvertedAccess, other: ConvertedAccess): boolean {
  const statementOf = ({ chainId, grant, id, height, items }: ConvertedAccess): Uint8Array =>
    encode([chainId, grant.id, grant.delegate, grant.rekeys, id, height, items]);
  return equalBytes(statementOf(one), statementOf(other));
}

/** The holders of a grant or deposit. */
interface SharingHolders {
  readonly shares: readonly { readonly node: Uint8Array }[];
}

/** The holders of a grant's shares that are not in the genesis, in share order. */
export function joinedHolders(genesis: Genesis, grant: SharingHolders): Uint8Array[] {
  return grant.shares
    .map(({ node }) => node)
    .filter((node) => !genesis.institutions.some(({ id }) => equalBytes(id, node)));
}

/**
 * All holders of a grant's shares, from the genesis or, for later members, from `get`. Unknown ones are left
 * out. Each has its newest key from the verified `changes`.
 */
export function shareHoldersOf(
  genesis: Genesis,
  grant: SharingHolders,
  get: Get,
  changes: readonly SetChange[],
): HolderInstitution[] {
  const first = nodesOf(genesis);
  const validators = changes.flatMap((change) => change.validators);
  return grant.shares.flatMap(({ node }) => {
    const holder = first.find(({ id }) => equalBytes(id, node)) ?? readInstitution(get, node);
    const newest = validators.findLast(({ id }) => equalBytes(id, node));
    return holder ? { ...holder, validatorKey: newest?.publicKey ?? holder.validatorKey } : [];
  });
}
