import { ClientError, isLedgerRefusal, ledgerRefusalOf } from '#node/api';
import { mapConcurrently } from '../transport/concurrency.ts';
import { isTransientError } from '../transport/retry.ts';
import type { Submitted } from './submission.ts';

/**
 * Maximum concurrent single requests. A browser has six connections, and the page and `fillNonceGap` need
 * some of them.
 */
const SINGLES_CONCURRENT = 4;

/** The functions that `TransactionSubmitter` provides for signing and sending a batch. */
interface BatchSender<Body> {
  /** Sends the whole batch in one request, with consecutive nonces. */
  readonly sendAll: () => Promise<Submitted[]>;
  /** Sends one transaction under the nonce of this position in the batch. */
  readonly send: (body: Body, position: number) => Promise<Submitted>;
  /** Sends one transaction separately, under the next free nonce. */
  readonly submit: (body: Body) => Promise<Submitted>;
}

/**
 * Sends independent transactions under consecutive nonces, so that one block can hold them all.
 *
 * @returns the outcome of each, in order
 */
export async function submitBatch<Body>(
  bodies: readonly Body[],
  { sendAll, send, submit }: BatchSender<Body>,
): Promise<PromiseSettledResult<Submitted>[]> {
  const together = bodies.length > SINGLES_CONCURRENT ? await sendAll().catch(unlessRefused) : undefined;
  if (together) return together.map((value) => ({ status: 'fulfilled', value }));
  return await Promise.allSettled(
    (await sendSingly(bodies, send)).map(async (one, i) => {
      if (one.status === 'fulfilled') return one.value;
      const body = bodies[i];
      if (body === undefined || !isNonceOutOfOrder(one.reason)) throw one.reason;
      return await submit(body);
    }),
  );
}

/**
 * Returns undefined if the batch was refused, which happens when the
 * ledger refuses one of its transactions.
 */
function unlessRefused(error: unknown): undefined {
  if (error instanceof ClientError && error.code === 'refused' && !isTransientError(error)) return undefined;
  throw error;
}

/**
 * Sends the transactions in separate requests. Signatures are deterministic, so one that was already
 * committed as part of the refused batch is not committed twice.
 */
async function sendSingly<Body>(
  bodies: readonly Body[],
  send: (body: Body, position: number) => Promise<Submitted>,
): Promise<PromiseSettledResult<Submitted>[]> {
  let outage: PromiseRejectedResult | undefined;
  const sendOne = async (body: Body, i: number): Promise<PromiseSettledResult<Submitted>> => {
    try {
      return outage ?? { status: 'fulfilled', value: await send(body, i) };
    } catch (reason) {
      if (isRefused(reason)) await fillNonceGap(bodies.slice(i + 1), (other) => send(other, i));
      if (isTransientError(reason)) outage = { status: 'rejected', reason };
      return { status: 'rejected', reason };
    }
  };
  return await mapConcurrently(bodies, sendOne, SINGLES_CONCURRENT);
}

/** Another process of the same person used the nonce first, or the node accepts nonces only in order. */
const isNonceOutOfOrder = (error: unknown): boolean => isLedgerRefusal(error, 'nonce-used', 'nonce-ahead');
const isRefused = (error: unknown): boolean =>
  ledgerRefusalOf(error) !== undefined && !isNonceOutOfOrder(error);

/**
 * Uses up the nonce of a refused transaction, which blocks the transactions after it. One of those is resent
 * under that nonce, and so is committed twice.
 */
async function fillNonceGap<Body>(
  followers: readonly Body[],
  send: (body: Body) => Promise<unknown>,
): Promise<void> {
  for (const body of followers) {
    try {
      return void (await send(body));
    } catch (error) {
      if (!isRefused(error)) return;
    }
  }
}
