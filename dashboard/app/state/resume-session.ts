import { effect, signal } from '@preact/signals';
import { call } from '../worker/rpc/call.ts';
import type { CallError } from '../worker/rpc/call-error.ts';
import { endSession, watchSessionEnd, WRAPPED_ACCOUNT } from './end-session.ts';
import { connectionState } from './network.ts';
import { session } from './session.ts';

/** When somebody last touched any page of this browser, Unix milliseconds. */
const TOUCHED = 'phr-touched';
/** Shorter than the session at the node lasts without use (15 minutes). */
export const IDLE_MAX_MS = 10 * 60_000;
/** A busy computer needs long to start a page and its worker. After this, the person gets the sign-in form. */
const RETURN_MS_MAX = 60_000;
const RETRY_MS = 5_000;
/** Failures that say nothing about the session itself. */
const TEMPORARY: ReadonlySet<string> = new Set(['unreachable', 'timed-out', 'aborted']);

/** The newest touch of all pages of this browser; never in the future, which a clock that was set back would make it. */
export function lastActivityAcrossTabs(ownMs: number): number {
  const others = Math.min(Number(localStorage.getItem(TOUCHED)), Date.now());
  if (ownMs > others) localStorage.setItem(TOUCHED, String(ownMs));
  return Math.max(ownMs, others);
}

async function resumeSession(): Promise<void> {
  const box = localStorage.getItem(WRAPPED_ACCOUNT);
  if (box === null) return;
  // The lock that was due while no page was running.
  if (Date.now() - lastActivityAcrossTabs(0) >= IDLE_MAX_MS) return endSession('lock');
  // A locked page stays as it is, behind the lock, until its keys are here.
  if (session.value.kind === 'signed-out') session.value = { kind: 'returning' };
  await call('account.come-back', { box }, { signal: AbortSignal.timeout(RETURN_MS_MAX) }).catch(
    ({ code }: CallError) => {
      // A slow or absent node must not cost the other tabs their box. One that the node refuses is of no use to any.
      if (!TEMPORARY.has(code) && localStorage.getItem(WRAPPED_ACCOUNT) === box)
        localStorage.removeItem(WRAPPED_ACCOUNT);
    },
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
  persistSession();
  window.addEventListener('storage', ({ key, newValue }) => {
    const now = session.value;
    if (
      key === WRAPPED_ACCOUNT &&
      newValue !== null &&
      now.kind === 'locked' &&
      now.reason !== 'other-person'
    )
      void resumeSession();
  });
}

function persistSession(): void {
  let wasSignedIn = false;
  // Counts up to try again after the node did not answer.
  const attempt = signal(0);
  effect(() => {
    const now = session.value;
    const isSignedIn = now.kind === 'signed-in';
    const hasEnded = wasSignedIn && !isSignedIn;
    // A tab that is opened now shall know that somebody is here; to be connected again is no touch.
    if (isSignedIn && !wasSignedIn) lastActivityAcrossTabs(Date.now());
    wasSignedIn = isSignedIn;
    if (hasEnded && !(now.kind === 'locked' && now.reason === 'other-person'))
      localStorage.removeItem(WRAPPED_ACCOUNT);
    // The node forgets the key when it has not seen a page for a while: then there is a new one.
    if (!isSignedIn || connectionState.value !== 'connected') return;
    const tried = attempt.value;
    call('account.keep', undefined).then(
      (box) => {
        if (session.peek() === now) localStorage.setItem(WRAPPED_ACCOUNT, box);
      },
      ({ code }: CallError) => {
        if (TEMPORARY.has(code)) window.setTimeout(() => (attempt.value = tried + 1), RETRY_MS);
      },
    );
  });
}
