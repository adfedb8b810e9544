import { equalBytes, type Backend } from '#crypto';
import {
  evidenceHashOf,
  lastCommitHashOf,
  txRootOf,
  verifyCertificate,
  type Block,
  type CommitCertificate,
} from '#consensus';
import { headerVersionAt, validatorsAt, validatorsHashAt, type Get } from '#consensus/ledger';

/** The context in which a block is validated: the head and the state after it. */
interface Place {
  readonly backend: Backend;
  readonly chainId: Uint8Array;
  readonly get: Get;
  readonly head: {
    readonly height: number;
    readonly hash: Uint8Array;
    readonly time: number;
    /** The certificate with which this node committed the head. */
    readonly certificate: CommitCertificate | null;
  };
}

/** Validates a block on the head without executing its transactions. Returns an error code, or undefined. */
export function findHeaderError(block: Block, place: Place): string | undefined {
  const { header, transactions, evidence } = block;
  const { chainId, get, head } = place;
  if (!equalBytes(header.chainId, chainId)) return 'other-chain';
  if (header.height !== head.height + 1) return 'height';
  if (header.version !== headerVersionAt(get, header.height)) return 'header-version';
  if (!equalBytes(header.parentHash, head.hash)) return 'parent';
  if (header.time <= head.time) return 'time-not-after-parent';
  if (header.proposer >= validatorsAt(get, header.height).length) return 'proposer';
  if (!equalBytes(header.txRoot, txRootOf(transactions))) return 'tx-root';
  if (!equalBytes(header.validatorsHash, validatorsHashAt(get, header.height))) return 'validators-hash';
  if (!equalBytes(header.nextValidatorsHash, validatorsHashAt(get, header.height + 1)))
    return 'next-validators-hash';
  if (!equalBytes(header.evidenceHash, evidenceHashOf(evidence))) return 'evidence-hash';
  return findLastCommitError(block, place);
}

/** Checks that the block's `lastCommit` is a valid certificate of its parent. */
function findLastCommitError(
  { header, lastCommit }: Block,
  { backend, chainId, get, head }: Place,
): string | undefined {
  if (!equalBytes(header.lastCommitHash, lastCommitHashOf(lastCommit))) return 'last-commit-hash';
  if (header.height === 1) return lastCommit === null ? undefined : 'last-commit';
  if (lastCommit === null || lastCommit.height !== header.height - 1) return 'last-commit';
  if (!equalBytes(lastCommit.blockHash, header.parentHash)) return 'last-commit';
  if (equalBytes(header.lastCommitHash, lastCommitHashOf(head.certificate))) return undefined;
  const validators = validatorsAt(get, lastCommit.height);
  return verifyCertificate(backend, lastCommit, chainId, validators) ? undefined : 'last-commit';
}
