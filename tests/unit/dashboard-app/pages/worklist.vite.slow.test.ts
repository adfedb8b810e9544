// @vitest-environment happy-dom
import { expect, it } from 'vitest';
import { HEART_RATE, measure } from '#client/clinical';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { AppointmentsPanel, UrgentPanel } from '../../../../dashboard/app/pages/alerts/worklist-panels.tsx';
import { Inbox } from '../../../../dashboard/app/pages/alerts/inbox.tsx';
import { UrgentBanner } from '../../../../dashboard/app/shell/urgent-banner.tsx';
import { WORKLIST_PATH } from '../../../../dashboard/app/state/tasks.ts';
import { worklist } from '../../../../dashboard/app/state/worklist.ts';
import { alertView } from '../../../../dashboard/app/worker/alerts/alert-view.ts';
import { press, screen, settle, show, textOf, visit, worker } from './dom.ts';

function pulseAlert(value, ...records) {
  const hits = records.map((id) => ({ recordId: Uint8Array.of(id), timeMs: 0, amendedBy: null }));
  const resource = measure(
    HEART_RATE,
    { value },
    { subject: 'Patient/1', effective: '2026-01-01T08:00:00Z' },
  );
  return alertView({ resource, timeMs: 0, hit: hits[0], hits, episodes: [] });
}

const acknowledged = () => worker.inputs('alerts.acknowledge').map(({ records }) => records);

it.each([
  ['urgent.none', UrgentPanel],
  ['urgent.review.none', Inbox],
  ['urgent.today.none', AppointmentsPanel],
])('shows %s only when every patient was checked', async (key, panel) => {
  worklist.value = { charts: [], isWhole: true };
  await show(panel);
  expect(screen.queryByText(t(key))).not.toBeNull();
  const withoutKeys = [{ patient: '0a', grant: null, person: { name: '', born: '' } }];
  await settle(() => (worklist.value = { charts: [], isWhole: true, withoutKeys }));
  expect(screen.queryByText(t(key))).toBeNull();
});

it('shows a single button, which names every value, for values from the same record', async () => {
  const alerts = [pulseAlert(191, 1), pulseAlert(192, 2), pulseAlert(193, 3), pulseAlert(25, 1, 2)];
  const chart = { patient: '0a', grant: null, person: { name: 'Erna', born: '' }, alerts };
  worklist.value = { charts: [chart], isWhole: true };
  await show(UrgentPanel);
  expect(screen.getAllByRole('button', { name: /^Acknowledge/ })).toHaveLength(2);
  await press(/^Acknowledge all:.*191.*25.*192/);
  await press(/^Acknowledge:.*193/);
  expect(acknowledged()).toEqual([['01', '02'], ['03']]);
});

it('the banner counts urgent values, except on the worklist', async () => {
  const alerts = [191, 192, 193].map((value, i) => ({ ...pulseAlert(value, i + 1), lastMs: i }));
  const person = { name: 'Erna', born: '' };
  const charts = [
    { patient: '0a', grant: null, person, alerts },
    { patient: '0b', grant: null, person, alerts: [pulseAlert(25, 4)] },
  ];
  worklist.value = { charts, isWhole: true };
  await show(UrgentBanner);
  const bannerAt = (path) => visit(path).then(() => textOf());
  expect(await bannerAt('/doctor/patients')).toContain(t('urgent.banner', { count: 4 }));
  expect(await bannerAt(WORKLIST_PATH)).toBe('');
});
