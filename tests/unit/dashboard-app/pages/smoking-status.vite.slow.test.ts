// @vitest-environment happy-dom
/** The smoking status among a chart's personal details. */
import { expect, it } from 'vitest';
import { createRecordContext } from '#client/clinical';
import { PersonalDetails } from '../../../../dashboard/app/pages/record/personal-details.tsx';
import { resourceDisplayView } from '../../../../dashboard/app/worker/record/resource-view.ts';
import { show, signIn, textOf, worker } from './dom.ts';

const status = {
  code: { coding: [{ system: 'http://loinc.org', code: '72166-2' }], text: 'Smoking' },
  valueCodeableConcept: { text: 'Never smoked' },
};

it.each([
  ['an entry', status],
  ['a panel', { code: { text: 'Lifestyle' }, component: [status] }],
])('has the answer in %s, and says who stated it', async (_, content) => {
  const resource = {
    resourceType: 'Observation',
    status: 'final',
    effectiveDateTime: '2026-03-01',
    ...content,
  };
  const read = {
    ...resourceDisplayView(resource, createRecordContext([resource], { nowMs: Date.now() })),
    author: { kind: 'patient', writer: 'p', isImported: false },
  };
  worker.answer('entry.getSmoking', { newest: [{ record: 'r', read }], isComplete: true });
  await signIn({ role: 'doctor' });
  const chart = { reader: 'doctor', chartRef: { patient: 'p' }, base: '' };
  await show(PersonalDetails, { chart, view: { banner: { gap: null }, proof: {} } });
  expect(textOf()).toMatch(/Never smoked.*01-Mar-2026, stated by the patient/);
});
