import { DOMAIN, equalBytes, fromBase64Url, verifyTagged, type Backend } from '#crypto';
import {
  bodyMatchesHeader,
  decodeBlock,
  encodeHeader,
  hashHeader,
  type Block,
  type Header,
} from '#consensus';
import {
  decodeTransaction,
  isKnownTransaction,
  transactionProof,
  verifyTransactionInclusion,
  type DecodedTransaction,
  type ValidatorHistory,
} from '#consensus/ledger';
import { assertProof, ClientError, ledgerBlockSchema, type CommittedTransaction } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { decodeAnyCertified } from './certified-blocks.ts';

/**
 * Fetches the block at a height and extracts the inclusion proof of one transaction.
 *
 * @throws ClientError `proof-invalid` if the node returns another block, or one without the transaction
 */
export async function fetchInclusionProof(
  { api, state }: Connection,
  height: number,
  isWanted: (transaction: DecodedTransaction) => boolean,
  options: CallOptions,
): Promise<CommittedTransaction> {
  const answer = await api.get(`/ledger/${height}`, ledgerBlockSchema, options);
  const certificate = fromBase64Url(answer.certificate);
  const block = blockOf(fromBase64Url(answer.block));
  const header = encodeHeader(block.header);
  const certified = await state.verifiedHead(header, certificate, options);
  const isIt =
    certified.height === height &&
    equalBytes(hashHeader(certified), hashHeader(block.header)) &&
    bodyMatchesHeader(block);
  const isMatch = (wire: Uint8Array): boolean => {
    const decoded = decodeAnyCertified(wire);
    return isKnownTransaction(decoded) && isWanted(decoded);
  };
  const index = isIt ? block.transactions.findIndex(isMatch) : -1;
  const transaction = block.transactions[index];
  if (transaction === undefined) throw new ClientError('proof-invalid', { what: 'the block', height });
  const { count, path } = transactionProof(block.transactions, index);
  return { transaction, header, certificate, place: { index, count: minimalLeafCount(index, count), path } };
}

function blockOf(bytes: Uint8Array): Block {
  try {
    return decodeBlock(bytes);
  } catch (cause) {
    throw new ClientError('proof-invalid', { what: 'block' }, { cause });
  }
}

/**
 * Verifies that a quorum certified the block and that the block contains the transaction. Use `isSignedBy` to
 * check the transaction's signature.
 *
 * @throws ClientError `proof-invalid`, LedgerError, CryptoError
 */
export function verifyInclusionProof(
  history: ValidatorHistory,
  { transaction, header, certificate, place }: CommittedTransaction,
): { readonly block: Header; readonly decoded: DecodedTransaction } {
  const block = history.verifyHead(header, certificate);
  verifyTransactionInclusion(block, transaction, place);
  // Several leaf counts give the same Merkle path, so a file must state the smallest.
  assertProof(place.count === minimalLeafCount(place.index, place.count), 'place in the block');
  const decoded = decodeTransaction(transaction);
  assertProof(equalBytes(decoded.transaction.chainId, history.chainId), 'another chain');
  return { block, decoded };
}

/** True when this key signed the transaction. Never throws. */
export function isSignedBy(
  backend: Backend,
  { signedBytes, signature }: DecodedTransaction,
  signKey: Uint8Array,
): boolean {
  return verifyTagged(backend, DOMAIN.transactionSignature, signedBytes, signature, signKey);
}

/** The smallest number of transactions for which `index` has the same path as for `count`. */
function minimalLeafCount(index: number, count: number): number {
  let base = 0;
  let width = count;
  // A step to the right fixes the size of the left subtree. A step to the left shows only that the right one
  // is not empty.
  for (;;) {
    if (width === 1) return base + 1;
    let split = 1;
    while (split * 2 < width) split *= 2;
    if (index - base < split) return base + split + 1;
    base += split;
    width -= split;
  }
}
