import { concatBytes, equalBytes, personIdOf, verifyPublicKeys, type Backend } from '#crypto';
import type { Facts, Refusal, RefusalCode } from './ledger-error.ts';
import { verifyDeviceConsent, verifyKeyChange } from './key-change.ts';
import { applicantOf, verifyAdmission, verifyNodeKeyChange } from './membership.ts';
import { anchoredIn, receiptFault, storedHashOf } from './receipt.ts';
import type { BlockContext, VerifiedTransactions } from './rules/rule.ts';
import {
  readInstitution,
  type Get,
  type MembershipAdmitBody,
  type MembershipUpdateBody,
  type RotateKeysBody,
} from './schema/index.ts';
import { verifyTransactionSignature, type DecodedTransaction } from './transaction.ts';

/**
 * Remembers the keys under which a transaction passed `verifyTransaction`, for as long as its decoded object is alive.
 */
export class VerifiedCache implements VerifiedTransactions {
  readonly #keys = new WeakMap<DecodedTransaction, Uint8Array>();

  has(decoded: DecodedTransaction, senderKey: Uint8Array): boolean {
    const key = this.#keys.get(decoded);
    return key !== undefined && equalBytes(key, senderKey);
  }

  add(decoded: DecodedTransaction, senderKey: Uint8Array): void {
    this.#keys.set(decoded, senderKey);
  }
}

/**
 * Runs the checks that depend only on the signers' keys: the sender's signature, proofs of possession of new keys, and
 * storage receipts (`get` supplies the institutions' keys). `context.verified` caches a success so that a node checks
 * nothing twice. Keys can change, so the cache entry includes those of all signers. Returns a refusal, or undefined.
 */
export function verifyTransaction(
  backend: Backend,
  context: Pick<BlockContext, 'chainId' | 'verified'>,
  get: Get,
  decoded: DecodedTransaction,
  senderKey: Uint8Array,
): Refusal | undefined {
  const keys = signerKeys(get, decoded, senderKey);
  if (context.verified?.has(decoded, keys) === true) return undefined;
  const fault = faultOf(backend, { chainId: context.chainId, get }, decoded, senderKey);
  if (fault !== undefined) return { ok: false, ...fault };
  context.verified?.add(decoded, keys);
  return undefined;
}

function signerKeys(get: Get, { transaction }: DecodedTransaction, senderKey: Uint8Array): Uint8Array {
  if (transaction.kind !== 'record.anchor') return senderKey;
  const holders = transaction.body.receipts.flatMap(
    ({ node }) => readInstitution(get, node)?.validatorKey ?? [],
  );
  return concatBytes(senderKey, ...holders);
}

function faultOf(
  backend: Backend,
  { chainId, get }: { chainId: Uint8Array; get: Get },
  decoded: DecodedTransaction,
  senderKey: Uint8Array,
): { code: RefusalCode; facts: Facts } | undefined {
  const { transaction } = decoded;
  if (
    transaction.kind === 'person.register' &&
    !equalBytes(personIdOf(transaction.body.keys), transaction.sender)
  ) {
    return { code: 'sender-not-keys', facts: {} };
  }
  if (!verifyTransactionSignature(backend, decoded, senderKey))
    return { code: 'signature-invalid', facts: {} };
  if (transaction.kind === 'person.register') {
    return verifyPublicKeys(backend, transaction.body.keys) ? undefined : { code: 'keys-invalid', facts: {} };
  }
  if (transaction.kind === 'device.enrol')
    return newKeysFault(backend, chainId, transaction.sender, transaction.body, verifyDeviceConsent);
  if (transaction.kind === 'device.enrol-for')
    return newKeysFault(backend, chainId, transaction.body.patient, transaction.body, verifyDeviceConsent);
  if (transaction.kind === 'person.rotate-keys')
    return newKeysFault(backend, chainId, transaction.sender, transaction.body, verifyKeyChange);
  if (transaction.kind === 'recovery.start')
    return newKeysFault(backend, chainId, transaction.body.person, transaction.body, verifyKeyChange);
  if (transaction.kind === 'record.anchor') {
    const { patient, receipts } = transaction.body;
    return receiptFault(backend, get, storedHashOf(chainId, patient, anchoredIn(transaction)), receipts);
  }
  if (transaction.kind === 'membership.admit') return admissionFault(backend, chainId, transaction.body);
  if (transaction.kind === 'membership.update' && !areKeysProven(backend, chainId, transaction.body))
    return { code: 'keys-invalid', facts: {} };
  return undefined;
}

/**
 * Checks that new keys have a proof of possession and have signed their assignment to `owner`, which `verifyConsent`
 * verifies.
 */
function newKeysFault(
  backend: Backend,
  chainId: Uint8Array,
  owner: Uint8Array,
  { keys, signature }: RotateKeysBody,
  verifyConsent: typeof verifyKeyChange,
): { code: RefusalCode; facts: Facts } | undefined {
  const isGood = verifyPublicKeys(backend, keys) && verifyConsent(backend, chainId, owner, keys, signature);
  return isGood ? undefined : { code: 'keys-invalid', facts: {} };
}

function areKeysProven(
  backend: Backend,
  chainId: Uint8Array,
  { institution, change }: MembershipUpdateBody,
): boolean {
  if (change.kind === 'node-key') return verifyNodeKeyChange(backend, chainId, institution, change);
  return change.kind === 'addresses' || change.appoint.every((keys) => verifyPublicKeys(backend, keys));
}

function admissionFault(
  backend: Backend,
  chainId: Uint8Array,
  body: MembershipAdmitBody,
): { code: RefusalCode; facts: Facts } | undefined {
  if (!verifyAdmission(backend, chainId, applicantOf(body), body.signature))
    return { code: 'admission-invalid', facts: {} };
  const areProven = body.administrators.every((keys) => verifyPublicKeys(backend, keys));
  return areProven ? undefined : { code: 'keys-invalid', facts: {} };
}
