import { bodyMatchesHeader, decodeBlock, decodeCertificate, hashHeader, verifyCertificate } from '#consensus';
import { ValidatorHistory, type Genesis, type LedgerState } from '#consensus/ledger';
import { equalBytes, toHex, type Backend } from '#crypto';
import { createTimeSlicer, systemClock } from '#node/runtime/clock.ts';
import { readBackfillProgress } from '#node/sync/backfill.ts';
import { readValidatorSetChanges } from '#node/ledger/validator-set-changes.ts';
import { StateStore } from '#node/ledger/state-store.ts';
import type { LedgerReader, StatePages, StoredBlock } from '#storage';
import type { CheckFinding } from './command.ts';
import type { ProgressContext } from '../../terminal/progress.ts';

/** The number of blocks checked: the first, the last, and evenly spaced ones in between. */
export const BLOCKS_SAMPLED_MAX = 64;

type ChainSource = Pick<LedgerReader, 'blockAt' | 'get' | 'stateRows'>;

interface ChainCheck {
  readonly backend: Backend;
  readonly genesis: Genesis;
  readonly store: ChainSource;
  readonly head: StoredBlock;
  /** Scratch pages for rebuilding the state: empty, or left by an interrupted check of the same ledger. */
  readonly pages: StatePages;
}

/**
 * Makes two checks. Every sampled block must be intact, belong to this chain, follow its parent and have a
 * quorum certificate. The stored state rows must have the root in the head's header; for this the state is
 * rebuilt in pages on disk, so memory use does not grow with it.
 */
export async function checkChain(
  { backend, genesis, store, head, pages }: ChainCheck,
  { signal, show }: ProgressContext,
): Promise<CheckFinding[]> {
  const rebuilt = new StateStore({ store, pages, limits: { heldBytesMax: 0 } });
  const pause = createTimeSlicer(systemClock);
  let keys = 0;
  for (const { height, rows } of rebuilt.storeAll()) {
    keys += rows;
    show?.(() => `state: block ${height} of ${head.height}, ${keys} keys written`);
    await pause();
    signal?.throwIfAborted();
  }
  const state = rebuilt.stored;
  return [checkBlocks(backend, store, genesis, head.height, state), checkState(state, head)];
}

function checkBlocks(
  backend: Backend,
  store: ChainSource,
  genesis: Genesis,
  height: number,
  state: LedgerState,
): CheckFinding {
  const past = readBackfillProgress(store);
  const isAwaitingBackfill = (at: number): boolean => past !== undefined && at > past.done && at < past.all;
  const heights = sampleHeights(height).filter((at) => !isAwaitingBackfill(at));
  const history = new ValidatorHistory(backend, genesis);
  try {
    const changes = readValidatorSetChanges(store, (key) => state.get(key), height);
    for (const change of changes) history.follow(change);
  } catch {
    return { part: 'blocks', state: 'failed', text: 'a membership change is not certified' };
  }
  for (const at of heights) {
    const fault =
      blockProblem(backend, store, history, at) ??
      (isAwaitingBackfill(at - 1) ? undefined : parentProblem(store, at));
    if (fault !== undefined) return { part: 'blocks', state: 'failed', text: `height ${at}: ${fault}` };
  }
  return {
    part: 'blocks',
    state: 'ok',
    text: `${heights.length} of ${height} checked: hash, parent, certificate${past ? '; the node has yet to fetch or verify the older ones' : ''}`,
  };
}

function checkState({ root }: LedgerState, head: StoredBlock): CheckFinding {
  const expected = decodeBlock(head.block).header.stateRoot;
  return equalBytes(expected, root)
    ? { part: 'state', state: 'ok', text: `root ${toHex(root)}` }
    : { part: 'state', state: 'failed', text: `root ${toHex(root)}, the head says ${toHex(expected)}` };
}

export function sampleHeights(height: number): number[] {
  const count = Math.min(height, BLOCKS_SAMPLED_MAX);
  const picked = Array.from({ length: count }, (_, index) =>
    count === 1 ? height : 1 + Math.round((index * (height - 1)) / (count - 1)),
  );
  return [...new Set(picked)];
}

/**
 * Whether a stored block is well-formed and matches the hash in its certificate. No signature is verified.
 */
export function isBlockConsistent({ height, block, certificate }: StoredBlock): boolean {
  try {
    const decoded = decodeBlock(block);
    const isNamed = equalBytes(decodeCertificate(certificate).blockHash, hashHeader(decoded.header));
    return isNamed && decoded.header.height === height && bodyMatchesHeader(decoded);
  } catch {
    return false;
  }
}

function blockProblem(
  backend: Backend,
  store: ChainSource,
  history: ValidatorHistory,
  height: number,
): string | undefined {
  const stored = store.blockAt(height);
  if (stored === undefined) return 'the block is missing';
  const { chainId } = history;
  try {
    const block = decodeBlock(stored.block);
    const certificate = decodeCertificate(stored.certificate);
    if (block.header.height !== height || !equalBytes(block.header.chainId, chainId))
      return 'the block belongs to another chain';
    if (!bodyMatchesHeader(block)) return 'the block does not match its header';
    if (certificate.height !== height || !equalBytes(certificate.blockHash, hashHeader(block.header))) {
      return 'the certificate is for another block';
    }
    if (!verifyCertificate(backend, certificate, chainId, history.setAt(height)))
      return 'the certificate is not valid';
  } catch {
    return 'the block cannot be decoded';
  }
  return undefined;
}

function parentProblem(store: ChainSource, height: number): string | undefined {
  const [stored, parent] = [store.blockAt(height), store.blockAt(height - 1)];
  if (height === 1 || stored === undefined) return undefined;
  if (parent === undefined) return 'the parent is missing';
  try {
    return equalBytes(
      hashHeader(decodeBlock(parent.block).header),
      decodeBlock(stored.block).header.parentHash,
    )
      ? undefined
      : 'the parent hash does not match';
  } catch {
    return 'the parent cannot be decoded';
  }
}
