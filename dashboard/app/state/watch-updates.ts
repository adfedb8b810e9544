/**
 * Polls the node for updates while a clinician's page is locked. A locked page has no keys or session, only a
 * token from its sign-in. The token is kept in memory, and gives access only to a count and a flag.
 */
import type { CareUpdates } from '#node/api';
import { t } from '../i18n/translate.ts';
import type { SessionView } from '../worker/rpc/protocol.ts';
import { changedAtMs } from './live.ts';
import { showNotification } from './notifications.ts';
import { session } from './session.ts';
import { lockedUpdates } from './tasks.ts';

const REQUEST_MS_MAX = 10_000;
const POLL_MS = 10_000;
/** The number of failed polls in a row that cause a notification, so that a node's restart causes none. */
const NOTIFIED_FAILURES = 6;
const NO_UPDATES: CareUpdates = { patients: 0, hasUrgent: false };

let token: string | undefined;
/** The first block time that the page had not seen when it was locked; undefined while it is unlocked. */
let sinceMs: number | undefined;
let announced = NO_UPDATES;
let failures = 0;
let isClinician = false;
let isBusy = false;
let isWatching = false;

export function watchUpdates(): void {
  if (isWatching) return;
  isWatching = true;
  session.subscribe(onSessionChange);
  window.setInterval(() => void refresh(), POLL_MS);
}

function onSessionChange(now: SessionView): void {
  if (now.kind === 'signed-in') isClinician = ['doctor', 'staff'].includes(now.person.role);
  const reason = now.kind === 'locked' && isClinician ? now.reason : undefined;
  if ((reason === 'idle' || reason === 'ended') && token !== undefined) {
    if (sinceMs !== undefined) return;
    [sinceMs, announced, failures] = [(changedAtMs.peek() ?? Date.now()) + 1, NO_UPDATES, 0];
  } else {
    [token, sinceMs] = [undefined, undefined];
    const isExpected = reason !== undefined && reason !== 'switch';
    lockedUpdates.value = isExpected ? { ...NO_UPDATES, isStopped: true } : undefined;
  }
  void (now.kind === 'signed-in' ? fetchToken() : refresh());
}

async function refresh(): Promise<void> {
  if (isBusy || (token !== undefined && sinceMs === undefined)) return;
  isBusy = true;
  await (token === undefined ? fetchToken() : fetchUpdates());
  isBusy = false;
}

async function fetchToken(): Promise<void> {
  const now = session.peek();
  if (now.kind !== 'signed-in' || now.person.state !== 'active' || !isClinician) return;
  const answer = await request<{ token: string }>('/updates/token');
  if (session.peek() === now) token ??= answer?.token;
}

async function fetchUpdates(): Promise<void> {
  const asked = { token, sinceMs };
  const updates = (await request<{ updates: CareUpdates | null }>('/updates', asked))?.updates;
  if (asked.token !== token) return;
  // Updates that were already announced stay on the screen.
  lockedUpdates.value = { ...(updates ?? announced), isStopped: !updates };
  failures = updates ? 0 : failures + 1;
  if (failures === NOTIFIED_FAILURES) showNotification(t('shell.locked.unknown'));
  if (!updates) return;
  if (updates.patients > announced.patients || (updates.hasUrgent && !announced.hasUrgent))
    showNotification(t(updates.hasUrgent ? 'shell.locked.urgent' : 'shell.locked.new'));
  announced = updates;
}

async function request<Answer>(path: string, body?: object): Promise<Answer | undefined> {
  const headers = { 'Content-Type': 'application/json' };
  try {
    const response = await fetch(`/api/v1${path}`, {
      ...(body && { method: 'POST', headers, body: JSON.stringify(body) }),
      redirect: 'error',
      signal: AbortSignal.timeout(REQUEST_MS_MAX),
    });
    return response.ok ? ((await response.json()) as Answer) : undefined;
  } catch {
    return undefined;
  }
}
