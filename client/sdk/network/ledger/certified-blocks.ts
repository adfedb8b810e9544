import { equalBytes, fromBase64Url } from '#crypto';
import {
  bodyMatchesHeader,
  decodeBlock,
  decodeCertificate,
  encodeHeader,
  hashHeader,
  quorum,
  signersOf,
  type Header,
} from '#consensus';
import {
  decodeAnyTransaction,
  decodeTransaction,
  type DecodedTransaction,
  type UnknownTransaction,
} from '#consensus/ledger';
import { ClientError, isOutsideScope, ledgerBlockSchema, ledgerBlocksSchema } from '#node/api';
import { mapConcurrently } from '../transport/concurrency.ts';
import type { Connection } from '../connection.ts';
import { throwIfAborted, type CallOptions } from '../transport/call-options.ts';

/** A block certified by a quorum, with everything that its header commits to. */
export interface CertifiedBlock {
  readonly header: Header;
  /** 32 bytes. */
  readonly hash: Uint8Array;
  /** The consensus round in which it was decided. */
  readonly round: number;
  /** Ids of the validators whose signatures the certificate holds. */
  readonly signers: readonly Uint8Array[];
  /** Wire form, in order. */
  readonly transactions: readonly Uint8Array[];
  /** Evidence of misbehaviour that nodes reported in this block. */
  readonly evidence: readonly Uint8Array[];
  /** The canonical bytes of the block and its certificate, for independent verification. */
  readonly bytes: Uint8Array;
  readonly certificate: Uint8Array;
}

/** Fetches and verifies the ledger's blocks. */
export class CertifiedBlocks {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Fetches a block, and verifies that it is complete and certified by a quorum of the validators at its height.
   * @throws ClientError `proof-invalid`, `ledger-forked`, `refused` when the node has no block of this height.
   */
  async block(height: number, options: CallOptions = {}): Promise<CertifiedBlock> {
    const answer = await this.#connection.api.get(`/ledger/${height}`, ledgerBlockSchema, options);
    return await this.#verified(answer, height, options);
  }

  /**
   * Returns the number of validators that signed a block. For a block that the caller may not read, it returns the
   * quorum, which every block has at least.
   * @throws ClientError as `block`
   */
  async signers(height: number, options: CallOptions = {}): Promise<number> {
    // Callers usually ask about a head that was just verified, whose certificate is still cached.
    const certificate = this.#connection.state.certificateAt(height);
    if (certificate !== undefined) return decodeCertificate(certificate).signatures.length;
    try {
      return (await this.block(height, options)).signers.length;
    } catch (error) {
      if (isOutsideScope(error)) return quorum(this.#connection.state.validatorsAt(height).length);
      throw error;
    }
  }

  /** Fetches one page of blocks from `first`, dropping any above `last`. @throws ClientError as `block` */
  async #fetchPage(first: number, last: number, options: CallOptions): Promise<CertifiedBlock[]> {
    const { blocks } = await this.#connection.api.get(`/chain/${first}`, ledgerBlocksSchema, options);
    const wanted = blocks.slice(0, last - first + 1).map((answer, i) => ({ answer, height: first + i }));
    return await mapConcurrently(wanted, ({ answer, height }) => this.#verified(answer, height, options));
  }

  async #verified(
    answer: { readonly block: string; readonly certificate: string },
    height: number,
    options: CallOptions,
  ): Promise<CertifiedBlock> {
    const { state } = this.#connection;
    const [bytes, certificate] = [fromBase64Url(answer.block), fromBase64Url(answer.certificate)];
    try {
      const block = decodeBlock(bytes);
      const header = await state.verifiedHead(encodeHeader(block.header), certificate, options);
      if (header.height !== height || !bodyMatchesHeader(block))
        throw new ClientError('proof-invalid', { height });
      const { bitmap, round } = decodeCertificate(certificate);
      const validators = state.validatorsAt(height);
      const signers = (signersOf(bitmap, validators.length) ?? []).flatMap((i) => validators[i]?.id ?? []);
      const hash = hashHeader(header);
      const { transactions, evidence } = block;
      return { header, hash, round, signers, transactions, evidence, bytes, certificate };
    } catch (cause) {
      throw cause instanceof ClientError
        ? cause
        : new ClientError('proof-invalid', { what: 'block', height }, { cause });
    }
  }

  /**
   * Yields the blocks `from` to `to` (default: the newest) in order, and verifies that each follows the previous one. Start
   * at 1 to read the chain's whole history. Only an active professional may do this.
   * @throws ClientError as `block`
   */
  async *blocks(
    range: { readonly from: number; readonly to?: number; readonly parent?: Uint8Array },
    options: CallOptions = {},
  ): AsyncGenerator<CertifiedBlock> {
    const last = range.to ?? (await this.#newestHeight(options));
    const total = Math.max(0, last - range.from + 1);
    let parent = range.from === 1 ? this.#connection.chainId : range.parent;
    for (let first = range.from; first <= last;) {
      const page = await this.#fetchPage(first, last, options);
      for (const block of page) {
        throwIfAborted(options);
        if (parent !== undefined && !equalBytes(parent, block.header.parentHash))
          throw new ClientError('proof-invalid', { what: 'parent', height: block.header.height });
        parent = block.hash;
        yield block;
        options.onProgress?.({ what: 'read', done: block.header.height - range.from + 1, total });
      }
      first += page.length;
    }
  }

  async #newestHeight(options: CallOptions): Promise<number> {
    // Every proven read also returns the newest head.
    const { keys, state } = this.#connection;
    const { height } = await state.read([keys.id], options);
    return height;
  }
}

/**
 * Decodes a transaction of a certified block.
 * @throws ClientError `proof-invalid`, since no quorum certifies a malformed one
 */
export function decodeCertifiedTransaction(wire: Uint8Array): DecodedTransaction {
  try {
    return decodeTransaction(wire);
  } catch (cause) {
    throw new ClientError('proof-invalid', { what: 'transaction' }, { cause });
  }
}

/**
 * Like `decodeCertifiedTransaction`, but a transaction from a later version of the rules gets the kind
 * `unknown`.
 */
export function decodeAnyCertified(wire: Uint8Array): DecodedTransaction | UnknownTransaction {
  try {
    return decodeAnyTransaction(wire);
  } catch (cause) {
    throw new ClientError('proof-invalid', { what: 'transaction' }, { cause });
  }
}
