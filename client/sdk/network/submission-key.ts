/** Submission keys, by which an act recognises what an earlier attempt of it has stored. */
import { draftKeys, draftSlot, sha256, toHex, utf8 } from '#crypto';
import { ClientError, hasReason } from '#node/api';
import type { Connection } from './connection.ts';

/** The option that makes a call safe to repeat after a reload. */
export interface SubmissionKey {
  /**
   * An idempotency key, such as a UUID. Calls by one person with the same key and the same arguments take
   * effect once, on any device. Without a key, only this client recognises the repetition of a call that
   * failed. Keys do not carry over a change of the caller's own keys.
   */
  readonly key?: string | undefined;
  /** The user's input, which stands for arguments that differ between attempts, such as generated ids. @internal */
  readonly input?: unknown;
}

export interface Act extends Pick<SubmissionKey, 'key'> {
  readonly patient: Uint8Array;
  /** The kind of act and its arguments. The same key with other content is another act. */
  readonly content: readonly unknown[];
}

export interface Attempt {
  /** False if there was certainly no earlier attempt. */
  readonly mayBeRepeat: boolean;
  /** 32 bytes that are the same in every attempt. They are a PRF under the person's root, so they may be published. */
  derive(label: string): Uint8Array;
}

/** Runs one attempt of an act. An act without a key gets one that this client remembers until the act has ended. */
export async function attemptAct<T>(
  { keys, unansweredNonces, backend }: Connection,
  { patient, key, content }: Act,
  run: (attempt: Attempt) => Promise<T>,
): Promise<T> {
  if (key !== undefined && (typeof key !== 'string' || key === ''))
    throw new ClientError('input-invalid', { what: 'key must be a text that is not empty' });
  // Locking zeroes the root, and anybody could derive the same ids from zeros.
  if (keys.root.every((byte) => byte === 0)) throw new ClientError('no-keys');
  const name = toHex(sha256(utf8(JSON.stringify([patient, content], canonical))));
  const secret = draftKeys(keys.root, keys.id);
  const runWith = (own: string, mayBeRepeat: boolean): Promise<T> =>
    run({
      mayBeRepeat,
      derive: (label) => draftSlot(secret, JSON.stringify(['submission', name, own, label])),
    });
  if (key !== undefined) return await runWith(key, true);
  const earlier = unansweredNonces.get(name);
  const nonce = earlier ?? backend.random(32);
  unansweredNonces.set(name, nonce);
  try {
    const result = await runWith(toHex(nonce), earlier !== undefined);
    unansweredNonces.delete(name);
    return result;
  } catch (error) {
    if (hasReason(error, 'entry-erased') || hasReason(error, 'share-ended')) unansweredNonces.delete(name);
    throw error;
  }
}

/** A replacer that makes JSON independent of the order of fields and of the class of a byte array. */
function canonical(this: Record<string, unknown>, field: string, value: unknown): unknown {
  const given = this[field];
  if (given instanceof Uint8Array) return toHex(given);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
