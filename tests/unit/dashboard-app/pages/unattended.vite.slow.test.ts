import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { lockWhenIdle } from '../../../../dashboard/app/shell/idle-lock.ts';
import { LockScreen } from '../../../../dashboard/app/shell/lock-screen.tsx';
import { navigate } from '../../../../dashboard/app/router/location.ts';
import { endSession } from '../../../../dashboard/app/state/end-session.ts';
import { subscribeToNodeEvents } from '../../../../dashboard/app/state/event-stream.ts';
import { showNotification } from '../../../../dashboard/app/state/notifications.ts';
import { IDLE_MAX_MS } from '../../../../dashboard/app/state/resume-session.ts';
import { session } from '../../../../dashboard/app/state/session.ts';
import { NOTIFY_STORAGE_KEY, totalTaskCount } from '../../../../dashboard/app/state/tasks.ts';
import { watchTasks } from '../../../../dashboard/app/state/watch-tasks.ts';
import { worklist } from '../../../../dashboard/app/state/worklist.ts';
import { mountHook } from './hooks.ts';

vi.mock('../../../../dashboard/app/router/location.ts', () => ({ navigate: vi.fn<() => void>() }));
vi.mock('../../../../dashboard/app/pages/public/unlock-form.tsx', () => ({ UnlockForm: () => null }));
vi.mock('../../../../dashboard/app/state/end-session.ts', () => ({ endSession: vi.fn<() => void>() }));
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({
  call: async (name) => (name === 'account.pendingAlertKinds' ? ['recovery'] : { '/patient/messages': 2 }),
}));

const signedIn = (id, role = 'patient') => ({ kind: 'signed-in', person: { id, role, state: 'active' } });
const locked = (reason) => ({ kind: 'locked', reason });

beforeAll(() => {
  const stored = new Map();
  vi.useFakeTimers();
  vi.stubGlobal(
    'window',
    Object.assign(new EventTarget(), { setTimeout, clearTimeout, setInterval, clearInterval }),
  );
  vi.stubGlobal('document', Object.assign(new EventTarget(), { hasFocus: () => false }));
  vi.stubGlobal('localStorage', {
    getItem: (key) => stored.get(key) ?? null,
    setItem: stored.set.bind(stored),
  });
});
afterAll(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it.each([
  ['a lock', [locked('idle'), signedIn('ada')], 3],
  ['a switch of user', [locked('switch')], 0],
  ['somebody else’s sign-in', [locked('idle'), signedIn('bo')], 0],
])('keeps task counts only for the same person, after %s', async (_, steps, count) => {
  session.value = signedIn('ada');
  watchTasks();
  await vi.advanceTimersByTimeAsync(0);
  expect(totalTaskCount()).toBe(3);
  for (const step of steps) session.value = step;
  expect(totalTaskCount()).toBe(count);
});

it('keeps the number of open alerts during a lock, and nothing else of them', () => {
  session.value = { kind: 'signed-out' };
  session.value = signedIn('eva', 'doctor');
  worklist.value = { charts: [{ alerts: [{ id: '01' }] }] };
  // The page and its worker both announce the lock.
  for (let i = 0; i < 2; i += 1) session.value = locked('idle');
  expect([totalTaskCount(), worklist.value]).toEqual([1, undefined]);
  session.value = locked('switch');
  expect(totalTaskCount()).toBe(0);
});

it.each([
  ['ada', []],
  ['bo', [['/patient', 'replace']]],
])('when %s signs in elsewhere, Ada’s locked tab navigates to %j', async (id, navigations) => {
  session.value = signedIn('ada');
  session.value = locked('switch');
  await mountHook(() => LockScreen({ reason: 'switch' }));
  navigate.mockClear();
  session.value = signedIn(id);
  expect(navigate.mock.calls).toEqual(navigations);
});

it('locks on time after the clock was set back', () => {
  session.value = signedIn('ada');
  const stop = lockWhenIdle();
  vi.advanceTimersByTime(5_000);
  vi.setSystemTime(Date.now() - 86_400_000);
  vi.advanceTimersByTime(IDLE_MAX_MS + 5_000);
  stop();
  expect(endSession).toHaveBeenCalledExactlyOnceWith('lock');
});

it('announces a notification that replaces an earlier one', () => {
  window.Notification = Object.assign(
    vi.fn(
      class {
        addEventListener = vi.fn<() => void>();
      },
    ),
    { permission: 'granted' },
  );
  vi.stubGlobal('Notification', window.Notification);
  localStorage.setItem(NOTIFY_STORAGE_KEY, 'on');
  showNotification('urgent');
  expect(Notification.mock.lastCall[1]).toMatchObject({ body: 'urgent', renotify: true });
});

it('takes the event stream over from a tab that was frozen before this one opened', () => {
  const request = vi.fn<() => Promise<never>>(() => new Promise(() => undefined));
  vi.stubGlobal('navigator', { locks: { request } });
  vi.stubGlobal(
    'BroadcastChannel',
    class extends EventTarget {
      postMessage = vi.fn<() => void>();
    },
  );
  subscribeToNodeEvents('/events', { needsDetails: () => false });
  vi.advanceTimersByTime(30_000);
  expect(request.mock.calls.map(([, { steal }]) => steal)).toEqual([false, true]);
});
