// @vitest-environment happy-dom
/** Whatever loads a patient's content reports the view, without a line in its page. */
import { h } from 'preact';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { MINUTE_MS } from '#base';
import { TabShown } from '../../../../dashboard/app/design/tab-shown.ts';
import { useAction } from '../../../../dashboard/app/state/use-action.ts';
import { useCall } from '../../../../dashboard/app/state/use-call.ts';
import { press, settle, show, signIn, worker } from './dom.ts';

const patient = 'p';
const Loads = ({ name = 'record.getTrend', input = { patient } }) => (useCall(name, input), null);
const use = () => settle(() => document.dispatchEvent(new Event('pointerdown')));

/** The reports so far, once the page has had time to become idle. */
async function reports() {
  await settle(() => vi.advanceTimersByTime(5000));
  return worker.inputs('record.reportViewed');
}

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['Date', 'setInterval', 'clearInterval'] });
  worker.answer('record.reportViewed');
  await signIn({ role: 'doctor' });
});
afterEach(() => void vi.useRealTimers());

const wardRows = [undefined, 'coming', 'unread'].map((gap) => ({ id: gap ?? patient, banner: { gap } }));

it.each([
  ['record.getTrend', { patient }, {}, [{ patient }]],
  ['record.recordView', { patient: '', grant: 'g' }, {}, [{ patient: '', grant: 'g' }]],
  ['entry.listAllergens', { patient }, {}, [{ patient }]],
  ['contact.getConversation', { patient }, {}, [{ patient, part: 'messages' }]],
  ['doctor.openResultsToReview', { patient, grants: [] }, {}, [{ patient, part: 'results' }]],
  ['team.getWardList', { patients: [patient] }, wardRows, [{ patient, part: 'list' }]],
  [
    'team.getLatestObservations',
    { patients: [patient] },
    { p: {}, q: 'unread', r: 'none' },
    [{ patient, part: 'list' }],
  ],
  ['record.getTrend', { patient: '' }, {}, []],
  ['chart.getPatientAlerts', { patient }, { alerts: [] }, []],
  ['team.getCare', { patient }, {}, []],
])('%s for %j reports what it shows', async (name, input, output, expected) => {
  worker.answer(name, output);
  await show(Loads, { name, input });
  expect(await reports()).toEqual(expected);
});

it('an emergency summary is reported, although a button loads it', async () => {
  worker.answer('doctor.openEmergencyAsDoctor', { livePatient: patient });
  await show(() => {
    const { run } = useAction('doctor.openEmergencyAsDoctor');
    return h('button', { onClick: () => run({ id: 'e' }) }, 'Open');
  });
  expect(await reports()).toEqual([]);
  await press('Open');
  expect(await reports()).toEqual([{ patient, part: 'emergency' }]);
});

it('nothing is reported that is loading, has failed, or is in a tab that is not shown', async () => {
  worker.hold('record.recordView');
  await show(Loads, { name: 'record.recordView' });
  worker.fail('record.getResultTable', 'no-access');
  await show(Loads, { name: 'record.getResultTable' });
  worker.answer('record.getTrend', {});
  await show(() => h(TabShown.Provider, { value: false }, h(Loads)));
  await use();
  expect(await reports()).toEqual([]);
});

it('goes on reporting a reader while she uses the page, and not while it is only left open', async () => {
  worker.answer('record.getTrend', {});
  await show(Loads);
  await use();
  vi.advanceTimersByTime(20 * MINUTE_MS);
  expect(await reports()).toHaveLength(1);
  await use();
  expect(await reports()).toHaveLength(2);
});
