import { effect, signal } from '@preact/signals';
import { navigate } from '../router/location.ts';
import { call } from '../worker/rpc/call.ts';
import type { UnsentDrafts } from '../worker/browser-store/drafts.ts';
import { lastEventAtMs } from './network.ts';
import { forgetProviderSignIn } from './openid.ts';
import { session } from './session.ts';

/**
 * The storage key of the wrapped account for the next page load. Its decryption key is held temporarily by
 * the node.
 */
export const WRAPPED_ACCOUNT = 'phr-session';
/**
 * The storage key of a flag that is set on a lock or a sign-out, and cleared once the node confirms that the
 * session has ended.
 */
const PENDING = 'phr-session-ending';
const REQUEST_MS_MAX = 10_000;

interface SessionEnd {
  readonly kind: 'lock' | 'switch' | 'sign-out';
}

/** The workers use this channel too, to announce who signed in. */
const otherTabs = new BroadcastChannel('phr-session');
let isTellingNode = false;

/** The drafts of the user who just signed out in this tab, until the user decides whether to keep them. */
export const unsentDrafts = signal<UnsentDrafts | undefined>(undefined);

/**
 * Locks or signs out in every tab, and ends the session at the node. The keys are wiped immediately, without
 * waiting for the network, and the node is notified as soon as any tab can reach it.
 */
export function endSession(kind: SessionEnd['kind']): void {
  localStorage.removeItem(WRAPPED_ACCOUNT);
  otherTabs.postMessage({ kind } satisfies SessionEnd);
  void endInThisTab(kind).then((drafts) => (unsentDrafts.value = drafts));
  localStorage.setItem(PENDING, String(Date.now()));
  void endSessionAtNode();
}

/** Applies locks and sign-outs from other tabs, and retries any that has not reached the node. */
export function watchSessionEnd(): void {
  otherTabs.addEventListener('message', ({ data }: MessageEvent<SessionEnd | string>) => {
    if (typeof data !== 'string') void endInThisTab(data.kind);
  });
  window.addEventListener('online', () => void endSessionAtNode());
  // Runs now, and on every event from the node.
  lastEventAtMs.subscribe(() => void endSessionAtNode());
  effect(() => {
    if (session.value.kind !== 'signed-in') return;
    // A new sign-in replaces the old session, so there is nothing left to end.
    localStorage.removeItem(PENDING);
    unsentDrafts.value = undefined;
  });
}

async function endInThisTab(kind: SessionEnd['kind']): Promise<UnsentDrafts | undefined> {
  const now = session.value;
  if (kind !== 'lock') forgetProviderSignIn();
  if (now.kind === 'signed-out') return undefined;
  if (kind === 'switch') {
    if (now.kind !== 'returning') session.value = { kind: 'locked', name: '', reason: 'switch' };
    await call('account.lockBecause', { reason: 'switch' }).catch(() => undefined);
    return undefined;
  }
  if (kind === 'lock') {
    if (now.kind === 'signed-in') session.value = { kind: 'locked', name: now.person.name, reason: 'idle' };
    // Ignore errors: a worker that fails is terminated, which destroys its keys too.
    await call('account.lock', undefined).catch(() => undefined);
    return undefined;
  }
  // Open forms store their last keystrokes as the session changes, which needs the keys.
  session.value = { kind: 'signed-out' };
  const left = call('account.signOut', undefined).catch(() => undefined);
  navigate('/', 'replace');
  return await left;
}

async function endSessionAtNode(): Promise<void> {
  const pending = localStorage.getItem(PENDING);
  if (pending === null || isTellingNode) return;
  isTellingNode = true;
  const answer = await fetch('/api/v1/session', {
    method: 'DELETE',
    redirect: 'error',
    keepalive: true,
    signal: AbortSignal.timeout(REQUEST_MS_MAX),
  }).catch(() => undefined);
  isTellingNode = false;
  if (localStorage.getItem(PENDING) !== pending) return await endSessionAtNode();
  if (answer?.ok === true || answer?.status === 401) localStorage.removeItem(PENDING);
}
