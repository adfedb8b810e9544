import type * as z from 'zod/mini';
import { DOMAIN, equalBytes, fromBase64Url, fromHex, toHex, verifyTagged } from '#crypto';
import { hashHeader, quorum, type Header } from '#consensus';
import { provenReader, verifyProof } from '#consensus/ledger';
import {
  ClientError,
  decodeListHead,
  directoryRootBytes,
  EMPTY_LIST_HEAD,
  toProofError,
  type directorySchema,
  type ListHead,
} from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';

type SignedListHeads = NonNullable<z.infer<typeof directorySchema>['ends']>;

/**
 * Verifies that list heads are signed by a quorum of the validators, the same number as certifies a block.
 */
export class ListHeadVerifier {
  readonly #connection: Connection;
  /** Identifies the block and root that were verified last. */
  #verifiedStatement: Uint8Array | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** @throws ClientError `proof-invalid`, `stale-head` */
  async verify(
    signed: SignedListHeads,
    lists: readonly Uint8Array[],
    askedAtHeight: number,
    options: CallOptions,
  ): Promise<ListHead[]> {
    const [bytes, certificate] = [signed.header, signed.certificate].map(fromBase64Url) as [
      Uint8Array,
      Uint8Array,
    ];
    const header = await this.#connection.state.acceptHead(bytes, certificate, options, askedAtHeight);
    const root = fromHex(signed.root);
    this.#checkSigners(header, root, signed.signatures);
    try {
      const get = provenReader(verifyProof(root, fromBase64Url(signed.proof), [...lists]));
      return lists.map((list) => {
        const end = get(list);
        return end === undefined ? EMPTY_LIST_HEAD : decodeListHead(end);
      });
    } catch (cause) {
      throw toProofError('directory', cause);
    }
  }

  #checkSigners(header: Header, root: Uint8Array, signatures: SignedListHeads['signatures']): void {
    const { backend, state } = this.#connection;
    const statement = directoryRootBytes(hashHeader(header), root);
    if (this.#verifiedStatement !== undefined && equalBytes(this.#verifiedStatement, statement)) return;
    const validators = state.validatorsAt(header.height);
    const given = new Map(signatures.map(({ node, signature }) => [node, fromBase64Url(signature)]));
    const signers = validators.filter(({ id, publicKey }) => {
      const signature = given.get(toHex(id));
      return (
        signature !== undefined && verifyTagged(backend, DOMAIN.listRoot, statement, signature, publicKey)
      );
    });
    if (signers.length < quorum(validators.length))
      throw new ClientError('proof-invalid', { what: 'directory', height: header.height });
    this.#verifiedStatement = statement;
  }
}
