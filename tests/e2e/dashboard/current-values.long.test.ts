/** Every page agrees on what is current: stopped medicines, withdrawn values, future dates and units. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { calendarDay } from '#base';
import { toHex } from '#crypto';
import { HEART_RATE, measure, WEIGHT } from '#client/clinical';
import { writeOwnerOnce, type PhrClient } from '#client/sdk';
import { WAIT_MS } from '../../tier.ts';
import { range, result } from '../../unit/clinical/results.ts';
import { letter } from '../../unit/sdk/withholding/letters.ts';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { inspect } from './support/desk-steps.ts';
import { JOURNEY_PASSPHRASE } from './support/journey-steps.ts';
import { openPatientFixture, type PatientFixture } from './support/patient-fixture.ts';
import { uiText } from './support/ui-text.ts';

let fixture: DashboardFixture;
let alice: PhrClient;
let chart: ReturnType<PhrClient['chart']>;
let patient: Page, doctor: Page;
let path: string;
let downloadsOf: PatientFixture['downloadsOf'];

const press = (page: Page, key) => page.getByRole('button', { name: uiText(key), exact: true }).click();
const see = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor();
const day = (days: number): string => calendarDay(Date.now(), days);
const taken = (effective: string) => ({ subject: `Patient/${path.split('/').at(-1)}`, effective });
const weight = (value: number, days: number) => measure(WEIGHT, { value }, taken(day(days)));

async function markAsError({ recordId }: { recordId: Uint8Array }): Promise<void> {
  await navigateInApp(doctor, `${path}/records/${toHex(recordId)}`);
  await press(doctor, 'entry.strike');
  await doctor
    .getByRole('dialog')
    .getByRole('button', { name: uiText('entry.strike') })
    .click();
  await doctor.getByRole('dialog').waitFor({ state: 'hidden' });
}

beforeAll(async () => {
  fixture = await DashboardFixture.shared('current values');
  const opened = await openPatientFixture(fixture);
  const { maria } = opened;
  ({ alice, page: patient, downloadsOf } = opened);
  await maria.care.acceptAssignment(alice.keys.id);
  await writeOwnerOnce(maria, maria.keys.id);
  chart = alice.chart({ patient: maria.keys.id });
  path = `/doctor/patients/${toHex(maria.keys.id)}`;
  await alice.account.addPassphrase({ name: 'current-alice', passphrase: JOURNEY_PASSPHRASE });
  ({ page: doctor } = await fixture.window({ serviceWorkers: 'block' }));
  await signInWithForm(doctor, 'current-alice', JOURNEY_PASSPHRASE);
  await doctor.waitForURL((url) => url.pathname === '/doctor');
});
afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail') return;
  for (const page of [doctor, patient])
    process.stderr.write(`A page says:\n${await page.innerText('main')}\n`);
});
afterAll(() => fixture?.close());

it('the list of patients has no observations once the only weight is withdrawn', async () => {
  await markAsError(await chart.create(weight(37, -1)));
  await navigateInApp(doctor, '/doctor/patients');
  await see(doctor, uiText('team.list.observations.none'));
  await inspect(doctor, 'no observations');
});

it('a doctor’s Home says that an urgent value was withdrawn', async () => {
  const potassium = result('2823-3', [7.1, 'mmol/L'], { effectiveDateTime: new Date().toISOString() });
  await markAsError(await chart.create(potassium));
  await navigateInApp(doctor, '/doctor');
  await see(doctor, uiText('urgent.withdrawn'));
  await inspect(doctor, 'withdrawn value');
});

it('a doctor stops a letter’s medicine by its row, and the patient sees that on the row', async () => {
  const row = (...cells: string[]) => `<tr>${cells.map((cell) => `<td>${cell}</td>`).join('')}</tr>`;
  const rows = [
    row('Medication', 'Dose', 'Status'),
    row('Ferrous sulfate 200 mg', 'Twice a day', 'Active'),
    row('Ramipril 5 mg', 'Once a day', 'Active'),
  ];
  await chart.import(letter(new Date().getFullYear() - 1, { Medicines: `<table>${rows.join('')}</table>` }));
  await navigateInApp(doctor, `${path}?form=stop`);
  await doctor.locator('#name').fill('Ferous sulfate');
  await doctor.locator('#reason').fill('Rash');
  // The form refuses in other words while its lists are loading.
  await vi.waitUntil(async () => {
    await press(doctor, 'entry.change.stop.action');
    return await doctor.getByText(uiText('entry.change.name.unknown')).count();
  }, WAIT_MS);

  await doctor.getByRole('link', { name: 'Stop: Ferrous sulfate 200 mg' }).click();
  await doctor.locator('#name').waitFor({ state: 'detached' });
  await doctor.locator('#reason').fill('Rash');
  await inspect(doctor, 'stop by row');
  await press(doctor, 'entry.change.stop.action');
  await see(doctor, uiText('entry.change.stop.done'));

  const quoted = patient.locator('.quote-row');
  await quoted.getByText(/Stopped on/).waitFor();
  expect(await quoted.allInnerTexts()).toEqual([
    expect.stringMatching(/^(?!.*Active)Ferrous.*Stopped on/s),
    expect.stringMatching(/^(?!.*Stopped)Ramipril.*Active/s),
  ]);
});

it('the patient’s Home has the change in her weight, and her summary no weight of next month', async () => {
  for (const one of [weight(75, -9), weight(74.5, -6), weight(73.3, -3), weight(99, 30)])
    await chart.create(one);
  await see(patient, /Down \W*1\.2\W*kg\W* since/);
  await inspect(patient, 'home with a stopped row');
  await navigateInApp(patient, '/patient/download');
  await press(patient, 'patient.summary.file');
  const { bytes } = await downloadsOf(() => patient.getByText(uiText('patient.download.save')).click());
  const summary = new TextDecoder().decode(bytes);
  expect(summary).toMatch(/73\.3.kg/);
  expect(summary).not.toMatch(/99.kg/);
  expect(summary).toContain('with a stop in the record: Ferrous sulfate 200 mg');
});

it('a row of results has one unit, and each value its range', async () => {
  await chart.create(result('2160-0', [0.75, 'mg/dL'], range('0.5-1.1'), { effectiveDateTime: day(-40) }));
  await chart.create(result('14682-9', [68, 'umol/L'], range('45-90'), { effectiveDateTime: day(-2) }));
  await navigateInApp(doctor, `${path}?tab=laboratory`);
  await doctor.getByText(uiText('record.table.year')).click();
  await doctor.locator('.result-table').getByText(/66\.3/).waitFor();
  expect(await doctor.locator('.result-table tr', { hasText: 'Creatinine' }).innerText()).toMatch(
    /68.umol.*45.*90.*66\.3.umol.*reported as \W*0\.75.mg.*44\.2.*97\.2/s,
  );
  await inspect(doctor, 'one unit');
});

it('a saved limit is confirmed, and the patient’s open plot names it', async () => {
  await chart.create(measure(HEART_RATE, { value: 72 }, taken(new Date().toISOString())));
  await navigateInApp(patient, '/patient');
  await patient.locator('.vital', { hasText: '72' }).first().click();
  await patient.locator('.plot').first().waitFor();
  await navigateInApp(doctor, `${path}?form=limits`);
  await doctor.locator(`#high-${HEART_RATE.code}`).fill('115');
  await press(doctor, 'urgent.limits.save');
  await see(doctor, uiText('urgent.limits.saved'));
  await see(patient, /Own alert limits:.*115/);
  await inspect(doctor, 'limit saved');
  await inspect(patient, 'plot with a limit');
});

it('a recall lists a diabetic patient whose HbA1c is high', async () => {
  await chart.create({ resourceType: 'Condition', code: { text: 'T2DM' } });
  await chart.create(result('4548-4', [8.5, '%'], { effectiveDateTime: day(-20) }));
  await navigateInApp(doctor, '/doctor/recall');
  await press(doctor, 'recall.run');
  await see(doctor, /Due: 1/);
  await see(doctor, /older than 6 months\W* or \W*without a result/);
  expect(await doctor.locator('tbody').innerText()).toMatch(/KELLER.*T2DM.*69\.4.*Above the limit/s);
  await inspect(doctor, 'recall');
});
