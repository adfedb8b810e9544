/**
 * Sends concurrent writes under consecutive nonces, so that they share a block. A refused write leaves a gap that
 * blocks those after it, which are then sent again one by one. Their first copies stay in the mempool, so only a kind
 * whose second copy is refused or harmless may be sent this way.
 */
import { ClientError, isLedgerRefusal, ledgerRefusalOf } from '#node/api';
import type { Submitted } from './submission.ts';

export interface PendingWrite {
  readonly signal: AbortSignal | undefined;
  /** Set if further copies are harmless now but not later. The write is then repeated until its gap is closed. */
  readonly mustNotLinger: boolean;
  /** Sends the write under this nonce. `signal` ends the wait for a copy that is no longer needed. */
  send(nonce: number, height: number, signal: AbortSignal): Promise<Submitted>;
  /** Sends it under the next free nonce. */
  submit(): Promise<Submitted>;
  /** The next free nonce, with the height that proves it. */
  nextNonce(): Promise<{ nonce: number; height: number }>;
  resolve(submitted: Submitted): void;
  reject(error: unknown): void;
}

/** Settles every write, and never rejects. */
export async function submitWrites(queued: readonly PendingWrite[]): Promise<void> {
  // If the first caller has aborted, the others still get their turns.
  const first = queued.length > 1 ? await queued[0]?.nextNonce().catch(() => undefined) : undefined;
  // An aborted write is never sent, so a nonce for it would leave a gap.
  const { writes = [], aborted = [] } = Object.groupBy(queued, ({ signal }) =>
    signal?.aborted ? 'aborted' : 'writes',
  );
  for (const write of aborted) write.reject(new ClientError('aborted'));
  const ended = new AbortController();
  const settled = new Set<PendingWrite>();
  const copies = writes.map((write, i) => {
    if (first === undefined) return undefined;
    const sent = write.send(first.nonce + i, first.height, ended.signal).finally(() => settled.add(write));
    sent.catch(() => undefined);
    return { nonce: first.nonce + i, sent };
  });
  let hasGap = false;
  const commit = async (write: PendingWrite, copy: SentCopy | undefined): Promise<Submitted> => {
    if (copy === undefined) return await write.submit();
    if (hasGap && !settled.has(write)) return await overtake(write, copy);
    try {
      return await copy.sent;
    } catch (error) {
      hasGap = true;
      if (!isLedgerRefusal(error, 'nonce-used', 'nonce-ahead', 'expired')) throw error;
      return await write.submit();
    }
  };
  for (const [i, write] of writes.entries()) {
    try {
      write.resolve(await commit(write, copies[i]));
    } catch (error) {
      write.reject(error);
    }
  }
  ended.abort();
}

interface SentCopy {
  readonly nonce: number;
  readonly sent: Promise<Submitted>;
}

/** Sends a write again while its first copy waits behind a gap. If something else fills the gap, that copy may win. */
async function overtake(write: PendingWrite, { nonce, sent }: SentCopy): Promise<Submitted> {
  try {
    const submitted = await write.submit();
    while (write.mustNotLinger && (await write.nextNonce()).nonce < nonce) await write.submit();
    return submitted;
  } catch (refusal) {
    if (ledgerRefusalOf(refusal) === undefined || (await write.nextNonce()).nonce <= nonce) throw refusal;
    return await sent.catch((error: unknown) => {
      throw ledgerRefusalOf(error) === undefined ? error : refusal;
    });
  }
}
