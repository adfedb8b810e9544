// @vitest-environment happy-dom
import { expect, it } from 'vitest';
import { HEART_RATE, measure } from '#client/clinical';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { SilentDevicesPanel, UrgentPanel } from '../../../../dashboard/app/pages/alerts/worklist-panels.tsx';
import { Inbox } from '../../../../dashboard/app/pages/alerts/inbox.tsx';
import { worklist } from '../../../../dashboard/app/state/worklist.ts';
import { valueView } from '../../../../dashboard/app/worker/alerts/alert-view.ts';
import { screen, show, signIn } from './dom.ts';

const pulse = measure(
  HEART_RATE,
  { value: 148 },
  { subject: 'Patient/1', effective: '2026-01-01T08:00:00Z' },
);
const review = {
  records: ['02'],
  grants: ['g'],
  marked: [],
  letters: [],
  categories: [],
  sinceMs: 0,
  newestMs: 0,
};
const silence = { device: 'd', hasSent: true, records: ['03'], lastMs: 0 };

/** Whether each panel names the patient, whom a share has put on the doctor's worklist. */
async function panelsWith(work: object) {
  await signIn({ role: 'doctor', state: 'active' });
  const alert = {
    id: '01',
    records: ['01'],
    read: valueView(pulse),
    when: 0,
    firstMs: 0,
    lastMs: 0,
    episodes: [],
  };
  const chart = { patient: '0a', grant: 'g', person: { name: 'Carlos', born: '' }, alerts: [alert] };
  worklist.value = { charts: [{ ...chart, review, silent: [silence], ...work }], isWhole: true };
  const names = async (panel) => (await show(panel)).text().includes('Carlos');
  return {
    urgent: await names(UrgentPanel),
    review: await names(Inbox),
    silent: await names(SilentDevicesPanel),
  };
}

it('lists everything for a colleague who can close it', async () => {
  expect(await panelsWith({ isReadOnly: false })).toEqual({ urgent: true, review: true, silent: true });
});

it('lists only the urgent values for a colleague who can close nothing', async () => {
  expect(await panelsWith({ isReadOnly: true })).toEqual({ urgent: true, review: false, silent: false });
});

it('keeps her results if an urgent episode has moved among them', async () => {
  expect(await panelsWith({ isReadOnly: true, review: { ...review, hasEpisodes: true } })).toMatchObject({
    review: true,
  });
});

it.each([
  [null, true],
  ['g', false],
])('links a silent device to the page of devices only outside a share (%s)', async (grant, isLinked) => {
  await panelsWith({ grant, silent: [{ ...silence, records: [] }] });
  expect(screen.queryByRole('link', { name: t('urgent.devices') }) !== null).toBe(isLinked);
});
