import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { showNotification } from '../../../../dashboard/app/state/notifications.ts';
import { session } from '../../../../dashboard/app/state/session.ts';
import { lockedUpdates } from '../../../../dashboard/app/state/tasks.ts';
import { watchUpdates } from '../../../../dashboard/app/state/watch-updates.ts';

vi.mock('../../../../dashboard/app/router/location.ts', () => ({ currentPath: { value: '' } }));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({ actingFor: { value: '' } }));
vi.mock('../../../../dashboard/app/state/live.ts', () => ({ changedAtMs: { peek: () => 0 } }));
vi.mock('../../../../dashboard/app/state/notifications.ts', () => ({
  showNotification: vi.fn<() => void>(),
}));

let answer: object;

beforeAll(() => {
  vi.useFakeTimers();
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('fetch', async () => ({ ok: true, json: async () => answer }));
  watchUpdates();
});
beforeEach(() => void vi.clearAllMocks());
afterAll(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

async function poll(next: object, times = 1) {
  answer = next;
  await vi.advanceTimersByTimeAsync(times * 10_000);
  return lockedUpdates.value;
}

async function lock(role: string, reason: string, token?: string): Promise<void> {
  answer = { token };
  session.value = { kind: 'signed-in', person: { role, state: 'active' } };
  await poll(answer);
  session.value = { kind: 'locked', reason };
}

it('says that checking has stopped beside an announced update, notifies once, and recovers', async () => {
  await lock('staff', 'idle', 'token');
  const updates = { patients: 1, hasUrgent: false };
  expect(await poll({ updates })).toEqual({ ...updates, isStopped: false });
  expect(await poll({ updates: null }, 20)).toEqual({ ...updates, isStopped: true });
  expect(await poll({ updates })).toEqual({ ...updates, isStopped: false });
  expect(showNotification.mock.calls).toEqual([[t('shell.locked.new')], [t('shell.locked.unknown')]]);
});

it.each([
  ['doctor', 'idle', undefined, true],
  ['doctor', 'other-person', 'token', true],
  ['doctor', 'switch', 'token', undefined],
  ['patient', 'idle', undefined, undefined],
])('a %s’s page, locked as %s with the token %s, has stopped: %s', async (role, reason, token, isStopped) => {
  await lock(role, reason, token);
  expect((await poll({}))?.isStopped).toBe(isStopped);
});

it('asks for no token while a doctor is suspended', async () => {
  const requests = vi.spyOn(globalThis, 'fetch');
  session.value = { kind: 'signed-in', person: { role: 'doctor', state: 'suspended' } };
  await poll({}, 3);
  expect(requests).not.toHaveBeenCalled();
});
