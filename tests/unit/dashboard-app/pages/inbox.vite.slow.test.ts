// @vitest-environment happy-dom
import { expect, it } from 'vitest';
import { HEART_RATE, measure } from '#client/clinical';
import { Inbox } from '../../../../dashboard/app/pages/alerts/inbox.tsx';
import { worklist } from '../../../../dashboard/app/state/worklist.ts';
import { valueView } from '../../../../dashboard/app/worker/alerts/alert-view.ts';
import { until } from '../../../until.ts';
import { press, screen, settle, show, signIn, textOf, worker } from './dom.ts';

const read = valueView(
  measure(HEART_RATE, { value: 70 }, { subject: 'Patient/1', effective: '2026-01-01T08:00:00Z' }),
);

const chartOf = (name: string, records: string[], more: object = {}) => ({
  patient: name,
  grant: null,
  person: { name, born: '' },
  alerts: [],
  silent: [],
  review: { records, marked: [], letters: [], grants: [], categories: [], sinceMs: 0, newestMs: 0, ...more },
});

async function showInbox(...charts: ReturnType<typeof chartOf>[]): Promise<void> {
  await signIn({ role: 'doctor', state: 'active' });
  worklist.value = { charts, isWhole: true };
  worker.answer('alerts.acknowledge', true);
  worker.answer('alerts.getWorklist', () => worklist.value);
  worker.answer('doctor.openResultsToReview', ({ records }: { records: string[] }) => ({
    results: records.map((id) => ({ id, grant: null, read, position: -1 })),
    settled: [],
    left: 0,
  }));
  worker.answer('doctor.openLetterToReview', ({ records: [id, ...rest] }: { records: string[] }) => ({
    letter: { id, grant: null, read },
    own: [],
    left: rest.length,
  }));
  await show(Inbox);
}

const filed = (): string[][] => worker.inputs('alerts.acknowledge').map(({ records }) => records);

const pressKey = (init: KeyboardEventInit): Promise<void> =>
  settle(() =>
    document.activeElement?.dispatchEvent(new KeyboardEvent('keydown', { ...init, bubbles: true })),
  );

it('lists marked results first, then the oldest, and letters apart', async () => {
  await showInbox(
    chartOf('Ann', ['1', '2'], { letters: ['2'], sinceMs: 5 }),
    chartOf('Ben', ['3'], { sinceMs: 1 }),
    chartOf('Cy', ['4'], { marked: ['4'], sinceMs: 9 }),
  );
  expect(textOf()).toMatch(/Results to review.*Oldest.*Cy.*1 abnormal.*Ben.*Ann.*Letters to read.*Ann/s);
  expect(worker.inputs('doctor.openResultsToReview')).toEqual([]);
});

it('files only what it has shown, and then opens what is next', async () => {
  await showInbox(chartOf('Ann', ['1', '2', '3', '4'], { letters: ['3', '4'] }));
  await press(/^Show results/);
  const later = chartOf('Ann', ['1', '2', '3', '4', '5'], { letters: ['3', '4'] });
  await settle(() => (worklist.value = { charts: [later], isWhole: true }));
  await press(/^Mark as reviewed/);
  expect(filed()).toEqual([['1', '2']]);
  expect(worker.inputs('doctor.openResultsToReview').at(-1)).toMatchObject({ records: ['5'] });
});

it('files letters one at a time, by a key that works in Arabic too, and not by one that is held down', async () => {
  await showInbox(chartOf('Ann', ['3', '4'], { letters: ['3', '4'] }));
  await press(/^Read/);
  await until(() => expect(screen.getByRole('group').className).not.toContain('is-new'));
  await pressKey({ key: 'f', code: 'KeyF', repeat: true });
  await pressKey({ key: 'f', code: 'KeyF', ctrlKey: true });
  expect(filed()).toEqual([]);
  await pressKey({ key: 'ب', code: 'KeyF' });
  expect(filed()).toEqual([['3']]);
  expect(worker.inputs('doctor.openLetterToReview').at(-1)).toMatchObject({ records: ['4'] });
});
