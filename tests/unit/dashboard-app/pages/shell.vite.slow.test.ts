import { queryObjects } from 'node:v8';
import { act } from 'preact/test-utils';
import { beforeEach, expect, it, vi } from 'vitest';
import { Page as Messages } from '../../../../dashboard/app/pages/messaging/messages.tsx';
import { KeepDraftsDialog } from '../../../../dashboard/app/shell/keep-drafts-dialog.tsx';
import { LanguageSwitcher } from '../../../../dashboard/app/shell/language-switcher.tsx';
import { unsentDrafts } from '../../../../dashboard/app/state/end-session.ts';
import { subscribeToNodeEvents } from '../../../../dashboard/app/state/event-stream.ts';
import { interestOf } from '../../../../dashboard/app/state/live-reads.ts';
import { recentBlocks, watchNetwork } from '../../../../dashboard/app/state/network.ts';
import { isStaff, session } from '../../../../dashboard/app/state/session.ts';
import { refreshUnsavedWrites, unsavedWrites } from '../../../../dashboard/app/state/unsaved-writes.ts';
import { uploads } from '../../../../dashboard/app/state/uploads.ts';
import { alertCountAtLock, alertGroups, worklist } from '../../../../dashboard/app/state/worklist.ts';
import { mountHook } from './hooks.ts';

const worker = vi.hoisted(() => {
  vi.stubGlobal('addEventListener', () => undefined);
  vi.stubGlobal('BroadcastChannel', EventTarget);
  vi.stubGlobal('navigator', {});
  vi.stubGlobal('document', {});
  return { answer: undefined };
});
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({ call: async () => worker.answer() }));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({}));
vi.mock('../../../../dashboard/app/state/event-stream.ts');
vi.mock('../../../../dashboard/app/i18n/catalogue-ar.ts', () => Promise.reject(new Error('offline')));
vi.mock('../../../../dashboard/app/pages/messaging/conversation.tsx', () => ({ ConversationPage: 'p' }));
vi.mock('../../../../dashboard/app/pages/messaging/contacts.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/record/chart-location.ts', () => ({ chartLocation: () => ({}) }));
vi.mock('../../../../dashboard/app/design/index.ts', () => ({ Button: 'p', Dialog: 'p', ErrorMessage: 'p' }));

const signIn = (role = 'doctor') => void (session.value = { kind: 'signed-in', person: { id: 'eva', role } });
const lock = (reason = 'idle') => void (session.value = { kind: 'locked', reason });

beforeEach(() => signIn());

it('keeps no urgent value, unsaved work or upload in memory after a switch of user', async () => {
  class Name {
    text = 'Erna';
  }
  async function show(): Promise<number[]> {
    worklist.value = { charts: [{ name: new Name(), alerts: [{ records: [] }] }] };
    uploads.value = [{ name: new Name() }];
    worker.answer = () => [{ name: new Name() }];
    await refreshUnsavedWrites();
    return [alertGroups, unsavedWrites, uploads].map(({ value }) => value.length);
  }
  expect(await show()).toEqual([1, 1, 1]);
  lock('switch');
  expect(queryObjects(Name, { format: 'count' })).toBe(0);
});

it('counts an urgent value that cannot be opened as waiting at the lock', () => {
  worklist.value = { charts: [], hidden: [{}] };
  lock();
  expect(alertCountAtLock.value).toBe(1);
});

it.each([
  ['staff', isStaff],
  ['doctor', () => Messages({ parameters: { person: 'erna' } }).key],
])('keeps the page of the role %s during a lock', (role, page) => {
  signIn(role);
  const before = page();
  lock();
  expect(page()).toBe(before);
});

it('keeps asking about drafts that could not be deleted', async () => {
  unsentDrafts.value = { owner: 'eva', count: 1 };
  worker.answer = () => Promise.reject(new Error('storage'));
  const dialog = await mountHook(KeepDraftsDialog);
  await act(async () => {
    dialog.current.props.children.at(-1).props.children.props.onClick();
    await new Promise(setImmediate);
  });
  expect(dialog.current?.props.children[1].props.error.message).toBe('storage');
});

it('shows the language in use after another has failed to load', async () => {
  const select = { value: 'ar' };
  LanguageSwitcher().props.children[1].props.onChange({ currentTarget: select });
  await expect.poll(() => select.value).toBe('en');
});

it('follows a request to any of a guardian’s wards', () => {
  expect(interestOf('patient.getPatientRequest', { id: '01' })).toEqual({ also: [] });
});

it('forgets the blocks that a restart of the network has undone', () => {
  watchNetwork();
  const [, node] = subscribeToNodeEvents.mock.lastCall;
  for (const height of [7, 8, 9]) node.onBlock({ height });
  for (const height of [9, 7]) node.onStatus({ height });
  expect(recentBlocks.value).toEqual([{ height: 7 }]);
});
