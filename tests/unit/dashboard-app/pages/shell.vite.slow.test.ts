// @vitest-environment happy-dom
import { queryObjects } from 'node:v8';
import { beforeEach, expect, it, vi } from 'vitest';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { KeepDraftsDialog } from '../../../../dashboard/app/shell/keep-drafts-dialog.tsx';
import { LanguageSwitcher } from '../../../../dashboard/app/shell/language-switcher.tsx';
import { unsentDrafts } from '../../../../dashboard/app/state/end-session.ts';
import { subscribeToNodeEvents } from '../../../../dashboard/app/state/event-stream.ts';
import { interestOf } from '../../../../dashboard/app/state/live-reads.ts';
import { recentBlocks, watchNetwork } from '../../../../dashboard/app/state/network.ts';
import { isStaff } from '../../../../dashboard/app/state/session.ts';
import { refreshUnsavedWrites, unsavedWrites } from '../../../../dashboard/app/state/unsaved-writes.ts';
import { uploads } from '../../../../dashboard/app/state/uploads.ts';
import { alertCountAtLock, alertGroups, worklist } from '../../../../dashboard/app/state/worklist.ts';
import { fill, lock, press, screen, show, signIn, within, worker } from './dom.ts';

vi.mock('../../../../dashboard/app/state/event-stream.ts');
vi.mock('../../../../dashboard/app/i18n/catalogue-ar.ts', () => Promise.reject(new Error('offline')));

beforeEach(() => signIn({ role: 'doctor' }));

it('keeps no urgent value, unsaved work or upload in memory after a switch of user', async () => {
  class Name {
    text = 'Erna';
  }
  async function load(): Promise<number[]> {
    worklist.value = { charts: [{ name: new Name(), alerts: [{ records: [] }] }] };
    uploads.value = [{ name: new Name() }];
    worker.answer('outbox.listWrites', () => [{ name: new Name() }]);
    await refreshUnsavedWrites();
    return [alertGroups, unsavedWrites, uploads].map(({ value }) => value.length);
  }
  expect(await load()).toEqual([1, 1, 1]);
  await lock('switch');
  expect(queryObjects(Name, { format: 'count' })).toBe(0);
});

it('counts an urgent value that cannot be opened as waiting at the lock', async () => {
  worklist.value = { charts: [], hidden: [{}] };
  await lock();
  expect(alertCountAtLock.value).toBe(1);
});

it('keeps the role of a nurse during a lock', async () => {
  await signIn({ role: 'staff' });
  await lock();
  expect(isStaff()).toBe(true);
});

it('keeps asking about drafts that could not be deleted', async () => {
  unsentDrafts.value = { owner: 'eva', count: 1 };
  worker.fail('draft.dropAll');
  await show(KeepDraftsDialog);
  await press(t('shell.drafts.drop'));
  expect(within(screen.getByRole('dialog')).queryByRole('alert')).not.toBeNull();
});

it('shows the language in use after another has failed to load', async () => {
  await show(LanguageSwitcher);
  await fill(screen.getByRole('combobox'), 'ar');
  await expect.poll(() => screen.getByRole('combobox').value).toBe('en');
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
