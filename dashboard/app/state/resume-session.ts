import { effect, signal } from '@preact/signals';
import { call } from '../worker/rpc/call.ts';
import type { CallError } from '../worker/rpc/call-error.ts';
import { endSession, watchSessionEnd, WRAPPED_ACCOUNT } from './end-session.ts';
import { loadFastCryptoIfCheap } from './fast-crypto.ts';
import { connectionState } from './network.ts';
import { session } from './session.ts';

/** The storage key for the time of the last activity in any tab, in Unix milliseconds. */
const TOUCHED = 'phr-touched';
/**
 * The idle time after which the page locks. It is shorter than the node's session idle timeout of 15 minutes.
 */
export const IDLE_MAX_MS = 10 * 60_000;
/**
 * The timeout for resuming a session, after which the sign-in form is shown. A busy computer can be slow to
 * start a page and its worker.
 */
const RETURN_MS_MAX = 60_000;
const RETRY_MS = 5_000;
/** Transient errors, which do not mean that the session is invalid. */
const TEMPORARY: ReadonlySet<string> = new Set(['unreachable', 'timed-out', 'aborted']);

/** The time of the last activity in any tab. It is never in the future, even if the clock was set back. */
export function lastActivityAcrossTabs(ownMs: number): number {
  const storedMs = Number(localStorage.getItem(TOUCHED));
  const lastMs = Math.min(Math.max(ownMs, storedMs), Date.now());
  if (lastMs !== storedMs) localStorage.setItem(TOUCHED, String(lastMs));
  return lastMs;
}

async function resumeSession(): Promise<void> {
  const box = localStorage.getItem(WRAPPED_ACCOUNT);
  if (box === null) return;
  // Lock now if the idle timeout passed while no page was open.
  if (Date.now() - lastActivityAcrossTabs(0) >= IDLE_MAX_MS) return endSession('lock');
  // The lock screen stays until the keys are restored.
  if (session.value.kind === 'signed-out') session.value = { kind: 'returning' };
  loadFastCryptoIfCheap();
  await call('account.restoreSession', { box }, { signal: AbortSignal.timeout(RETURN_MS_MAX) }).catch(
    ({ code }: CallError) => {
      // Keep the wrapped account for other tabs if the node is slow or down. Delete it if the node rejects
      // it.
      if (!TEMPORARY.has(code) && localStorage.getItem(WRAPPED_ACCOUNT) === box)
        localStorage.removeItem(WRAPPED_ACCOUNT);
    },
  );
  if (session.value.kind === 'returning') session.value = { kind: 'signed-out' };
}

/**
 * Resumes another page's session after a reload or in a new tab, and saves this one for the next page.
 * Locking or signing out ends this for all tabs.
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
  // Incremented to retry after the node did not respond.
  const attempt = signal(0);
  effect(() => {
    const now = session.value;
    const isSignedIn = now.kind === 'signed-in';
    const hasEnded = wasSignedIn && !isSignedIn;
    // Record activity at sign-in, so that a new tab can resume. Reconnecting does not count as activity.
    if (isSignedIn && !wasSignedIn) lastActivityAcrossTabs(Date.now());
    wasSignedIn = isSignedIn;
    if (hasEnded && !(now.kind === 'locked' && now.reason === 'other-person'))
      localStorage.removeItem(WRAPPED_ACCOUNT);
    // The node discards the key when no page has been open for a while, so save again after reconnecting.
    if (!isSignedIn || connectionState.value !== 'connected') return;
    const tried = attempt.value;
    call('account.wrapSession', undefined).then(
      (box) => {
        if (session.peek() === now) localStorage.setItem(WRAPPED_ACCOUNT, box);
      },
      ({ code }: CallError) => {
        if (TEMPORARY.has(code)) window.setTimeout(() => (attempt.value = tried + 1), RETRY_MS);
      },
    );
  });
}
