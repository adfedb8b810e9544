/**
 * Recognises the passphrases and passkeys that open keys which their owner has since replaced at another member, where
 * her client could not remove them. They are refused but kept, because a thief may have made that change.
 *
 * The node cannot see which keys a credential opens. It notes how many changes of keys its owner had when it was stored,
 * and which changes began here. Such a change stores the new passphrase under the old keys, and removes the old one itself.
 */
import { MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import type { LedgerAccount } from '#node/services';
import type { StoredWrap, WrapStore } from './wrap-store.ts';

/** A change of keys stores its two recovery codes at most this long before its passphrase. */
const STAGING_MS = 10 * MINUTE_MS;

type Notes = Pick<WrapStore, 'noteNumber' | 'notedNumber'>;

/** @param earlier the owner's credentials before this one was stored */
export function noteCredential(
  notes: Notes,
  owner: LedgerAccount,
  { lookup, kind, createdAtMs }: Pick<StoredWrap, 'lookup' | 'kind' | 'createdAtMs'>,
  earlier: readonly StoredWrap[],
): void {
  const changes = changesOf(owner);
  const id = toHex(lookup);
  // A change of keys begins by storing two wraps of this kind. A registration stores one, and so does restoring former keys.
  const isSecondCode =
    kind === 'recovery-code' &&
    earlier.every((wrap) => toHex(wrap.lookup) !== id) &&
    earlier.some((wrap) => wrap.kind === kind && wrap.createdAtMs > createdAtMs - STAGING_MS);
  if (isSecondCode) notes.noteNumber(begunHere(owner, changes), 1);
  if (kind !== 'recovery-code') notes.noteNumber(storedAfter(lookup), changes);
}

/**
 * Makes the notes for the credentials of an earlier release or a restore, from the times at which they were stored.
 * @param changeTimes returns when the owner's keys changed, or undefined while the node lacks one of those blocks
 */
export function adoptCredentials(
  notes: Notes,
  owner: LedgerAccount,
  held: readonly StoredWrap[],
  changeTimes: () => readonly number[] | undefined,
): void {
  const codes = held.filter(({ kind }) => kind === 'recovery-code');
  const unknown = held.filter(
    (wrap) => !codes.includes(wrap) && notes.notedNumber(storedAfter(wrap.lookup)) === undefined,
  );
  const times = unknown.length > 0 && changesOf(owner) > 0 ? changeTimes() : [];
  if (times === undefined) return;
  for (const { lookup, createdAtMs } of unknown) {
    const changes = times.filter((timeMs) => timeMs <= createdAtMs).length;
    notes.noteNumber(storedAfter(lookup), changes);
    // The last change stored its codes again when it ended, and they show no further change.
    const endedMs = changes > 0 && changes === times.length ? Math.max(...times) + STAGING_MS : -Infinity;
    const fromMs = Math.max(createdAtMs - STAGING_MS, endedMs);
    if (codes.filter((code) => code.createdAtMs > fromMs).length > 1)
      notes.noteNumber(begunHere(owner, changes), 1);
  }
}

export const forgetCredential = (notes: Notes, lookup: Uint8Array): void =>
  notes.noteNumber(storedAfter(lookup), undefined);

/** A credential from before a recovery still opens, since its keys unlock her record. An erased account's never does. */
export function isReplacedCredential(notes: Notes, owner: LedgerAccount, lookup: Uint8Array): boolean {
  if (owner.role === 'patient' && owner.state === 'revoked') return true;
  const first = notes.notedNumber(storedAfter(lookup));
  if (first === undefined || first < (owner.keyChanges?.untilRecovery ?? 0)) return false;
  for (let change = first; change < changesOf(owner); change += 1)
    if (notes.notedNumber(begunHere(owner, change)) === undefined) return true;
  return false;
}

const changesOf = ({ keyChanges }: LedgerAccount): number => keyChanges?.count ?? 0;
const storedAfter = (lookup: Uint8Array): string => `key-changes/${toHex(lookup)}`;
const begunHere = ({ id }: LedgerAccount, change: number): string => `key-change-here/${toHex(id)}/${change}`;
