import { toHex } from '#crypto';
import { abortCause, untilAborted } from '../network/frame-stream.ts';
import { NetworkError } from '../network/network-error.ts';
import type { NodeId } from '../network/network.ts';
import { errorName, type Logger } from '../runtime/logger.ts';

export interface ReplicaReceipt {
  readonly node: NodeId;
  /** The node's 64-byte signature over the stored hash, made with its validator key. */
  readonly signature: Uint8Array;
}

/** Default of `stragglerMs`. */
export const STRAGGLER_MS = 2_000;

export interface ReceiptCollectionInit {
  /** Possible holders, in order of preference. */
  readonly candidates: readonly NodeId[];
  /** Target number of receipts, which also limits the requests in flight. */
  readonly wanted: number;
  /** Minimum number of receipts. */
  readonly needed: number;
  /** Gets one verified receipt. Rejects if the node cannot provide it. */
  readonly ask: (node: NodeId) => Promise<ReplicaReceipt>;
  /** How long to wait for slower holders once `needed` have signed. */
  readonly stragglerMs: number;
  readonly signal: AbortSignal;
  readonly logger: Logger;
}

/**
 * Collects receipts from `wanted` candidates at a time, replacing each that fails with the next.
 * @throws NetworkError `not-enough-holders` when the candidates run out below `needed` | `aborted` |
 * `timeout`
 */
export async function collectReplicaReceipts(init: ReceiptCollectionInit): Promise<ReplicaReceipt[]> {
  const { needed, signal, wanted } = init;
  if (signal.aborted) throw abortCause(signal);
  const receipts: ReplicaReceipt[] = [];
  const waiting = [...init.candidates];
  const { promise, resolve, reject } = Promise.withResolvers<ReplicaReceipt[]>();
  let busy = 0;
  let straggling: NodeJS.Timeout | undefined;
  const finish = (): void => resolve(receipts.slice(0, wanted));
  const settle = (): void => {
    while (busy + receipts.length < wanted) {
      const node = waiting.shift();
      if (node === undefined) break;
      busy += 1;
      void work(node);
    }
    if (receipts.length >= wanted || (busy === 0 && receipts.length >= needed)) finish();
    else if (busy === 0) {
      reject(new NetworkError('not-enough-holders', { facts: { given: receipts.length, needed } }));
    } else if (receipts.length >= needed) straggling ??= setTimeout(finish, init.stragglerMs);
  };
  const work = async (node: NodeId): Promise<void> => {
    try {
      receipts.push(await init.ask(node));
    } catch (error) {
      init.logger.warn({ peer: toHex(node), error: codeOf(error) }, 'holder-replaced');
    }
    busy -= 1;
    settle();
  };
  settle();
  try {
    return await untilAborted(promise, signal);
  } finally {
    clearTimeout(straggling);
  }
}

function codeOf(error: unknown): string {
  if (error instanceof NetworkError) return error.remoteCode ?? error.code;
  return errorName(error);
}
