import { readNonce, stateKeys } from '#consensus/ledger';
import { ClientError, isLedgerRefusal, ledgerRefusalOf } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { Submitted } from './submission.ts';

/** How `Submission` sends what it signs. */
interface BatchSender<Body> {
  /** Under this nonce, of those that count from `height` on. */
  readonly send: (body: Body, nonce: number, height: number) => Promise<Submitted>;
  /** One alone, under the next nonce that there is. */
  readonly submit: (body: Body) => Promise<Submitted>;
}

/**
 * Sends what needs no order under nonces in a row, so that one block can take it all, and proves that each nonce was used.
 * @returns what became of each, in their order
 */
export async function submitBatch<Body>(
  { keys, state }: Pick<Connection, 'keys' | 'state'>,
  bodies: readonly Body[],
  { send, submit }: BatchSender<Body>,
  options: CallOptions,
): Promise<PromiseSettledResult<Submitted>[]> {
  const nonceKey = stateKeys.nonce(keys.id);
  const { get, height } = await state.read([nonceKey], options);
  const first = readNonce(get, keys.id);
  const sent = await Promise.allSettled(
    bodies.map(async (body, i) => {
      try {
        return await send(body, first + i, height);
      } catch (error) {
        if (isRefused(error))
          await fillNonceGap(bodies.slice(i + 1), (other) => send(other, first + i, height));
        throw error;
      }
    }),
  );
  const after = await state.read([nonceKey], options);
  const next = readNonce(after.get, keys.id);
  return await Promise.allSettled(
    sent.map(async (one, i) => {
      const body = bodies[i];
      if (one.status === 'rejected') {
        if (body === undefined || !isNonceOutOfOrder(one.reason)) throw one.reason;
        return await submit(body);
      }
      if (one.value.height > after.height || first + i >= next)
        throw new ClientError('proof-invalid', { what: 'the transaction is not in the state' });
      return one.value;
    }),
  );
}

/** Another process of the same person was faster, or the node takes one after the other. */
const isNonceOutOfOrder = (error: unknown): boolean => isLedgerRefusal(error, 'nonce-used', 'nonce-ahead');
const isRefused = (error: unknown): boolean =>
  ledgerRefusalOf(error) !== undefined && !isNonceOutOfOrder(error);

/** What comes after one that was refused waits for its nonce: one of those takes it as well, and is there twice. */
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
