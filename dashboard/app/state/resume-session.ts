import { effect } from '@preact/signals';
import { call } from '../worker/rpc/call.ts';
import { endSession, watchSessionEnd } from './end-session.ts';
import { connectionState } from './network.ts';
import { session } from './session.ts';

/** The account as the worker wrapped it: opens with a key that the node forgets. */
const BOX = 'phr-session';
/** When somebody last touched any page of this browser, Unix milliseconds. */
const TOUCHED = 'phr-touched';
/** Shorter than the session at the node lasts without use (15 minutes). */
export const IDLE_MAX_MS = 10 * 60_000;
/** A node that does not answer leaves the person with the sign-in. */
const RETURN_MS_MAX = 10_000;

/** The newest touch of all pages of this browser; never in the future, which a clock that was set back would make it. */
export function lastActivityAcrossTabs(ownMs: number): number {
  const others = Math.min(Number(localStorage.getItem(TOUCHED)), Date.now());
  if (ownMs > others) localStorage.setItem(TOUCHED, String(ownMs));
  return Math.max(ownMs, others);
}

async function resumeSession(): Promise<void> {
  const box = localStorage.getItem(BOX);
  if (box === null) return;
  // The lock that was due while no page was running.
  if (Date.now() - lastActivityAcrossTabs(0) >= IDLE_MAX_MS) return endSession('lock');
  // A locked page stays as it is, behind the lock, until its keys are here.
  if (session.value.kind === 'signed-out') session.value = { kind: 'returning' };
  await call('account.come-back', { box }, { signal: AbortSignal.timeout(RETURN_MS_MAX) }).catch(
    () => undefined,
  );
  if (session.value.kind === 'returning') session.value = { kind: 'signed-out' };
}

/**
 * Goes on, after a reload or in a new tab, with the session that another page has or had; and keeps this one for the
 * next. A lock and a sign-out end that for all of them.
 */
export function resumeAndPersistSession(): void {
  watchSessionEnd();
  void resumeSession();
  let wasSignedIn = false;
  effect(() => {
    const now = session.value;
    // A tab that is opened now shall know that somebody is here; to be connected again is no touch.
    if (now.kind === 'signed-in' && !wasSignedIn) lastActivityAcrossTabs(Date.now());
    wasSignedIn = now.kind === 'signed-in';
    if (now.kind === 'signed-in') {
      // The node forgets the key when it has not seen a page for a while: then there is a new one.
      if (connectionState.value !== 'connected') return;
      const isHere = (box: string): void => {
        if (session.peek() === now) localStorage.setItem(BOX, box);
      };
      call('account.keep', undefined).then(isHere, () => undefined);
    } else if (now.kind === 'signed-out' || (now.kind === 'locked' && now.reason !== 'other-person')) {
      localStorage.removeItem(BOX);
    }
  });
  window.addEventListener('storage', ({ key, newValue }) => {
    const now = session.value;
    if (key === BOX && newValue !== null && now.kind === 'locked' && now.reason !== 'other-person')
      void resumeSession();
  });
}
