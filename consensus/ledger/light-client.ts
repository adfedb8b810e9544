import { equalBytes, toHex, type Backend } from '#crypto';
import {
  decodeCertificate,
  decodeHeader,
  hashHeader,
  validatorSetOf,
  validatorsHashOf,
  verifyCertificate,
  type Header,
  type ValidatorSet,
} from '../block.ts';
import { ConsensusError } from '../wire-shape.ts';
import { rootFromTransactionPath, transactionPath } from '../transaction-tree.ts';
import { chainIdOf, validatorsOf, type Genesis } from './genesis.ts';
import { LedgerError } from './ledger-error.ts';
import type { Get } from './schema/index.ts';

/**
 * The proof of one change of validators: the last header that the old set certified, which commits to the hash of the
 * new set, and the new set itself.
 */
export interface SetChange {
  readonly header: Uint8Array;
  readonly certificate: Uint8Array;
  readonly validators: ValidatorSet;
}

interface KnownSet {
  readonly fromHeight: number;
  readonly validators: ValidatorSet;
  readonly hash: Uint8Array;
}

/**
 * The validator sets that a verifier has followed from the genesis, one certified change at a time. Each set is valid
 * only for its own heights, so signatures of removed validators on later heights are rejected. The history only grows.
 */
export class ValidatorHistory {
  readonly genesis: Genesis;
  readonly chainId: Uint8Array;
  readonly #backend: Backend;
  readonly #sets: KnownSet[];
  readonly #changes: SetChange[] = [];
  /** The next set, as announced by a verified header. The current set is not accepted from that height on. */
  #nextSet: { readonly fromHeight: number; readonly hash: Uint8Array } | undefined;

  constructor(backend: Backend, genesis: Genesis) {
    this.genesis = genesis;
    this.chainId = chainIdOf(genesis);
    this.#backend = backend;
    const validators = validatorsOf(genesis);
    this.#sets = [{ fromHeight: 1, validators, hash: validatorsHashOf(validators) }];
  }

  /** The changes followed so far, in order. Another verifier can replay them from the genesis. */
  get changes(): readonly SetChange[] {
    return this.#changes;
  }

  /**
   * Adds the next change. A known change is ignored. One that contradicts a known change is refused, because two
   * certified changes from one set mean that more than f of its validators signed twice. Throws
   * LedgerError('head-invalid').
   */
  follow(change: SetChange): void {
    const header = this.#verified(change.header, change.certificate);
    const fromHeight = header.height + 1;
    const hash = validatorsHashOf(sorted(change.validators));
    check(equalBytes(header.nextValidatorsHash, hash), 'validators');
    const known = this.#sets.find((set) => set.fromHeight === fromHeight);
    if (known !== undefined) return check(equalBytes(known.hash, hash), 'validators');
    check(fromHeight > this.#last().fromHeight, 'order');
    check(!equalBytes(header.validatorsHash, header.nextValidatorsHash), 'no-change');
    this.#nextSet = undefined;
    this.#sets.push({ fromHeight, validators: sorted(change.validators), hash });
    this.#changes.push(change);
  }

  /** The set that decides `height`, as far as this history knows. */
  setAt(height: number): ValidatorSet {
    return this.#setAt(height).validators;
  }

  /** The first height of the set that decides `height`. */
  fromHeightAt(height: number): number {
    return this.#setAt(height).fromHeight;
  }

  /**
   * Returns the header if a quorum of its height's validators committed it. This is the root of a client's trust in the
   * ledger, and needs no trust in the node that answered. It does not show how recent the header is. Throws
   * LedgerError('head-invalid'), with the field `validatorsHash` if a change of validators is not known yet.
   */
  verifyHead(headerBytes: Uint8Array, certificateBytes: Uint8Array): Header {
    return this.#verified(headerBytes, certificateBytes);
  }

  #verified(headerBytes: Uint8Array, certificateBytes: Uint8Array): Header {
    const { header, certificate } = decodeHead(headerBytes, certificateBytes);
    const { validators, hash } = this.#setAt(header.height);
    check(header.height < (this.#nextSet?.fromHeight ?? Number.POSITIVE_INFINITY), 'validatorsHash');
    check(equalBytes(header.chainId, this.chainId), 'chainId');
    check(equalBytes(header.validatorsHash, hash), 'validatorsHash');
    check(certificate.height === header.height, 'height');
    check(equalBytes(certificate.blockHash, hashHeader(header)), 'blockHash');
    check(verifyCertificate(this.#backend, certificate, this.chainId, validators), 'certificate');
    this.#remember(header);
    return header;
  }

  #remember({ height, validatorsHash, nextValidatorsHash }: Header): void {
    const fromHeight = height + 1;
    const next = this.#sets.find((set) => set.fromHeight === fromHeight);
    if (next !== undefined) return check(equalBytes(next.hash, nextValidatorsHash), 'nextValidatorsHash');
    const isLast = this.#setAt(height) === this.#last();
    const stays = equalBytes(validatorsHash, nextValidatorsHash);
    const promise = this.#nextSet;
    if (promise?.fromHeight === fromHeight)
      check(equalBytes(promise.hash, nextValidatorsHash), 'nextValidatorsHash');
    else if (!isLast) check(stays, 'nextValidatorsHash');
    else if (!stays) this.#nextSet = { fromHeight, hash: nextValidatorsHash };
  }

  #last(): KnownSet {
    const last = this.#sets.at(-1);
    if (last === undefined) throw new LedgerError('head-invalid', { field: 'validators' });
    return last;
  }

  #setAt(height: number): KnownSet {
    return this.#sets.findLast(({ fromHeight }) => fromHeight <= height) ?? this.#last();
  }
}

/**
 * Runs `ValidatorHistory.verifyHead` after applying the given changes to the genesis. Throws
 * LedgerError('head-invalid').
 */
export function verifyHead(
  backend: Backend,
  genesis: Genesis,
  headerBytes: Uint8Array,
  certificateBytes: Uint8Array,
  changes: readonly SetChange[] = [],
): Header {
  const history = new ValidatorHistory(backend, genesis);
  for (const change of changes) history.follow(change);
  return history.verifyHead(headerBytes, certificateBytes);
}

function sorted(validators: ValidatorSet): ValidatorSet {
  try {
    return validatorSetOf(validators);
  } catch (error) {
    throw new LedgerError('head-invalid', { field: 'validators' }, error);
  }
}

function check(condition: boolean, field: string): void {
  if (!condition) throw new LedgerError('head-invalid', { field });
}

function decodeHead(headerBytes: Uint8Array, certificateBytes: Uint8Array) {
  try {
    return { header: decodeHeader(headerBytes), certificate: decodeCertificate(certificateBytes) };
  } catch (error) {
    const isNewer = error instanceof ConsensusError && error.code === 'version-unknown';
    throw new LedgerError('head-invalid', { field: isNewer ? 'version' : 'encoding' }, error);
  }
}

/** A Merkle proof that a transaction is in a block. `path` has the 32-byte siblings from the leaf upwards. */
export interface TransactionProof {
  readonly index: number;
  readonly count: number;
  readonly path: readonly Uint8Array[];
}

/** The proof for the transaction at `index` of a block. Throws RangeError when there is none. */
export function transactionProof(transactions: readonly Uint8Array[], index: number): TransactionProof {
  return { index, count: transactions.length, path: transactionPath(transactions, index) };
}

/** Throws LedgerError('inclusion-invalid') unless the wire transaction is in the block of this (verified) header. */
export function verifyTransactionInclusion(
  header: Pick<Header, 'txRoot'>,
  transaction: Uint8Array,
  proof: TransactionProof,
): void {
  const root = rootFromTransactionPath(transaction, proof.index, proof.count, proof.path);
  if (root === undefined || !equalBytes(root, header.txRoot)) throw new LedgerError('inclusion-invalid');
}

/**
 * A `Get` over the result of `verifyProof`. Throws LedgerError('proof-invalid') for a key that was not proven, so that
 * an unproven key is never mistaken for an absent one.
 */
export function provenReader(values: ReadonlyMap<string, Uint8Array | undefined>): Get {
  return (key) => {
    const name = toHex(key);
    if (!values.has(name)) throw new LedgerError('proof-invalid', { field: 'coverage' });
    return values.get(name);
  };
}
