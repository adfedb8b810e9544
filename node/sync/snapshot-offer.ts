import { decode, equalBytes, type Backend } from '#crypto';
import {
  asArray,
  asBytes,
  BLOCK_BYTES_MAX,
  bodyMatchesHeader,
  CERTIFICATE_BYTES_MAX,
  ConsensusError,
  decodeBlock,
  encodeHeader,
} from '#consensus';
import { piecesOf, ValidatorHistory, type Genesis, type Piece, type SetChange } from '#consensus/ledger';
import { parseSetChanges } from '#node/api';
import type { StoredBlock } from '#storage';
import { SNAPSHOT_CHUNKS_MAX, SNAPSHOT_RESPONSE_BYTES_MAX } from './snapshot-server.ts';

/** The state after a certified block, as a member offers it. */
export interface SnapshotOffer {
  readonly by: Uint8Array;
  readonly head: StoredBlock;
  readonly root: Uint8Array;
  /** The validators from the genesis up to that block. */
  readonly history: ValidatorHistory;
  readonly pieces: readonly Piece[];
}

interface Known {
  readonly backend: Backend;
  readonly genesis: Genesis;
  /** Of the validators, as this node's own ledger has them: who has left since the genesis certifies no other past. */
  readonly changes: readonly SetChange[];
}

/**
 * What `SnapshotServer.answer` says to the first question; undefined from a member that offers nothing.
 * @throws ConsensusError, CryptoError, LedgerError unless a quorum certified the block, and the pieces lead to its root
 */
export function verifySnapshotOffer(
  known: Known,
  by: Uint8Array,
  bytes: Uint8Array,
): SnapshotOffer | undefined {
  const answer = decode(bytes, SNAPSHOT_RESPONSE_BYTES_MAX);
  if (answer === null) return undefined;
  const [first, second, third, nodes] = asArray(answer, 4, 4, 'state offer');
  const block = asBytes(first, 1, BLOCK_BYTES_MAX, 'block');
  const certificate = asBytes(second, 1, CERTIFICATE_BYTES_MAX, 'certificate');
  const decoded = decodeBlock(block);
  const history = new ValidatorHistory(known.backend, known.genesis);
  for (const change of [...known.changes, ...parseSetChanges(third)]) history.follow(change);
  const { height, stateRoot: root } = history.verifyHead(encodeHeader(decoded.header), certificate);
  if (!bodyMatchesHeader(decoded)) throw new ConsensusError('malformed', 'body');
  const pieces = piecesOf(nodes, root, SNAPSHOT_CHUNKS_MAX);
  // Else rows of an earlier attempt would stay before the first piece.
  if (!equalBytes(pieces[0]?.from ?? root, new Uint8Array(root.length)))
    throw new ConsensusError('malformed', 'first piece');
  return { by, head: { height, block, certificate }, root, history, pieces };
}
