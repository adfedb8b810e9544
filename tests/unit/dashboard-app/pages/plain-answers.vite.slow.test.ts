// @vitest-environment happy-dom
/** Dialogs that name what they erase, and pages that leave out what says nothing. */
import { h } from 'preact';
import { beforeAll, expect, it } from 'vitest';
import { Page as AdministratorHome } from '../../../../dashboard/app/pages/administrator/home.tsx';
import { DecisionQuestion } from '../../../../dashboard/app/pages/common/decision.tsx';
import { RecordAccessGuard } from '../../../../dashboard/app/pages/record/access-guard.tsx';
import { auditPrinting } from '../../../../dashboard/app/shell/print-audit.ts';
import { screen, settle, show, signIn, textOf, visit, worker } from './dom.ts';

const PATIENT = 'ab'.repeat(32);
const temperature = { type: 'Observation', head: 'Temperature', value: '38.7 °C', parts: [], time: 'Monday' };

beforeAll(auditPrinting);

it.each([
  [['a', 'b'], /these entries from Ove’s record:Temperature 38.7 °C, Monday.*named here: 1/],
  [null, /Ove’s account and whole record/],
])('a guardian who completes the erasure of %j is told what it erases', async (records, text) => {
  await signIn();
  worker.answer('record.listRecordsById', [{ id: 'a', read: temperature }]);
  const decision = { act: 'complete-erasure', person: PATIENT, records };
  await show(DecisionQuestion, { proposal: { decision, name: 'Ove' }, onClose: () => undefined });
  expect(textOf(screen.getByRole('dialog'))).toMatch(text);
});

it.each([
  ['a refusal', { kind: 'failed', error: { code: 'no-access', facts: {} } }, 0],
  ['the record', { kind: 'ready', value: 'Penicillin' }, 1],
])('printing %s is reported only if it discloses something', async (_, state, reports) => {
  await signIn({ role: 'staff' });
  await visit(`/doctor/patients/${PATIENT}`);
  const chart = { reader: 'doctor', chartRef: { patient: PATIENT }, base: '' };
  await show(() =>
    h(
      'main',
      null,
      h(RecordAccessGuard, { state, chart }, (text) => text),
    ),
  );
  await settle(() => window.dispatchEvent(new Event('beforeprint')));
  expect(worker.inputs('record.reportPrinted')).toHaveLength(reports);
});

it('an administrator sees a count of 0 only if it has a remark', async () => {
  await signIn({ role: 'administrator' });
  worker.answer('administrator.getAdministratorHome', {
    waiting: 0,
    waitingForOthers: 0,
    actsToApprove: 0,
    halfApproved: 0,
    emergenciesToCountersign: 0,
    emergenciesToReview: 0,
    olderEmergencies: 3,
    proposalsToReview: 1,
    refusedLogins: 0,
    untagged: 0,
    institution: 'north',
    registered: { patient: 4, doctor: 0 },
  });
  await show(AdministratorHome);
  expect([...document.querySelectorAll('.figures .value')].map((one) => textOf(one))).toEqual([
    '0',
    '1',
    '4',
  ]);
});
