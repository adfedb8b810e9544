/** Readings from emulated Bluetooth devices, NEWS2, the rows of a doctor's patients, and a plot's summary. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { convertUnit, GLUCOSE, HEART_RATE, measureBloodPressure, measureSamples } from '#client/clinical';
import { emptyProfile, writeOwnerOnce, type PhrClient } from '#client/sdk';
import { WAIT_MS } from '../../tier.ts';
import { emulateBluetooth } from './support/bluetooth.ts';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { inspect } from './support/desk-steps.ts';
import { JOURNEY_PASSPHRASE } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';

let fixture: DashboardFixture;
let radio: Awaited<ReturnType<typeof emulateBluetooth>>;
let ove: PhrClient, erna: PhrClient;
let page: Page;

const press = (key) => page.getByRole('button', { name: uiText(key), exact: true }).click();
const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
const field = (name: string) => page.locator(`#${name}`);

async function register(role, given, family): Promise<PhrClient> {
  const client = await fixture.client(given);
  await client.people.register({ role, home: client.nodeId, profile: { ...emptyProfile, given, family } });
  await fixture.approve(toHex(client.keys.id));
  return client;
}

async function signIn(name: string, home: string): Promise<void> {
  const account = `vitals-${name.toLowerCase()}`;
  await (await fixture.client(name)).account.addPassphrase({ name: account, passphrase: JOURNEY_PASSPHRASE });
  await signInWithForm(page, account, JOURNEY_PASSPHRASE);
  await page.waitForURL((url) => url.pathname === home);
}

async function connect(kind: 'cuff' | 'thermometer'): Promise<void> {
  await radio.offer(page, kind);
  await press('bluetooth.read');
  await see(uiText('bluetooth.state.waiting'));
}

function storedPressure(systolic: number, user: number, agoMs: number): number[] {
  const at = new Date(Date.now() - agoMs);
  const time = [
    at.getFullYear() % 256,
    at.getFullYear() >> 8,
    at.getMonth() + 1,
    at.getDate(),
    at.getHours(),
    at.getMinutes(),
    at.getSeconds(),
  ];
  return [0x0a, systolic, 0, 58, 0, 0, 0, ...time, user];
}

beforeAll(async () => {
  fixture = await DashboardFixture.shared('vital signs');
  radio = await emulateBluetooth(fixture.browser);
  ({ page } = await fixture.window({ serviceWorkers: 'block' }));
  await radio.attach(page);
  const alice = await register('doctor', 'Alice', 'Berg');
  [ove, erna] = [await register('patient', 'Ove', 'Lindqvist'), await register('patient', 'Erna', 'Adler')];
  const administrator = await fixture.client(fixture.node().administrators[0]!);
  for (const patient of [ove, erna]) {
    await administrator.care.assign(patient.keys.id, alice.keys.id);
    await patient.care.acceptAssignment(alice.keys.id);
    await writeOwnerOnce(patient, patient.keys.id);
  }
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail')
    process.stderr.write(`The page says:\n${await page.innerText('body')}\n`);
});
afterAll(() => fixture?.close());

it('a patient saves her cuff’s new reading, and only the stored ones that she selects', async () => {
  await signIn('Ove', '/patient');
  await navigateInApp(page, '/patient/records?form=reading');
  await connect('cuff');
  await radio.send(page, storedPressure(131, 1, 2 * HOUR_MS));
  await radio.send(page, storedPressure(102, 2, HOUR_MS));
  await radio.send(page, [0, 190, 0, 125, 0, 147, 0]);
  await see(uiText('bluetooth.state.filled'));
  await page.getByLabel(/pressure 131/).check();
  await inspect(page, 'cuff');
  await press('patient.reading.add');
  await see(uiText('patient.reading.added'));
  const { resources } = await ove.searchResources({ type: 'Observation' });
  expect(new Set(resources.map(({ component }) => component[0].valueQuantity.value))).toEqual(
    new Set([131, 190]),
  );
});

it('190/125 reaches the doctor’s worklist, and puts the patient first in her list', async () => {
  await signIn('Alice', '/doctor');
  await see(/190\/125/);
  await navigateInApp(page, '/doctor/patients');
  await see(uiText('team.list.observations.none'));
  await page
    .locator('tbody tr')
    .first()
    .getByText(/190\/125/)
    .waitFor();
});

it('a clinician is never offered the stored readings of a shared cuff', async () => {
  await navigateInApp(page, `/doctor/patients/${toHex(erna.keys.id)}?form=reading`);
  await connect('cuff');
  await radio.send(page, storedPressure(171, 1, HOUR_MS));
  await radio.send(page, storedPressure(177, 1, HOUR_MS / 6));
  await see(uiText('bluetooth.ignored'));
  expect([await field('systolic').inputValue(), await page.getByText(/pressure 177/).count()]).toEqual([
    '',
    0,
  ]);
  await press('bluetooth.stop');
});

it('a clinician can confirm a reading from a cuff whose clock is three minutes slow', async () => {
  await connect('cuff');
  await radio.send(page, storedPressure(123, 1, 3 * MINUTE_MS));
  await see(uiText('bluetooth.clock'));
  await inspect(page, 'cuff clock');
  await press('bluetooth.recent');
  await expect.poll(() => field('systolic').inputValue()).toBe('123');
});

it('a set with a thermometer’s reading scores 9, on the chart, the list and the worklist', async () => {
  await connect('thermometer');
  await radio.send(page, [0, 0x85, 1, 0, 0xff]);
  // A reading that arrives on connecting needs confirming, and one that arrives later does not.
  const confirm = page.getByRole('button', { name: uiText('bluetooth.recent') });
  await confirm.or(page.getByText(uiText('bluetooth.state.filled'))).click();
  for (const [name, value] of Object.entries({
    systolic: 94,
    diastolic: 58,
    pulse: 124,
    respiration: 24,
    oxygen: 92,
  }))
    await field(name).fill(String(value));
  await field('consciousness').selectOption('alert');
  await field('therapy').selectOption('air');
  await inspect(page, 'ward form');
  await press('patient.reading.add');
  await see('Urgent: NEWS2 9');
  await page.locator('.observations').getByText('NEWS2 9').waitFor();
  await inspect(page, 'score');
  await navigateInApp(page, '/doctor/patients');
  await page.locator('.latest-cell').getByText('NEWS2 9').waitFor();
  await inspect(page, 'rows');
  await navigateInApp(page, '/doctor');
  await page
    .locator('main')
    .getByText(/NEWS2 9;/)
    .waitFor();
  await inspect(page, 'worklist');
  expect(fixture.complaints).toEqual([]);
});

it('the timeline gives the range of device readings, and a plot its summary in either unit', async () => {
  const context = { subject: `Patient/${toHex(ove.keys.id)}`, device: 'Device/sensor' };
  const startMs = Date.now() - 10 * DAY_MS;
  const mgPerDl = (i: number): number => [45, 54, 70, 110, 140, 180, 180, 250, 251, 120][Math.floor(i / 48)]!;
  const glucose = measureSamples(
    GLUCOSE,
    {
      startMs,
      periodMs: 15 * MINUTE_MS,
      values: Array.from({ length: 480 }, (_, i) => convertUnit(mgPerDl(i), 'mg/dL', 'mmol/L')!),
    },
    context,
  );
  const pulse = measureSamples(HEART_RATE, { startMs, periodMs: MINUTE_MS, values: [62, 104, 88] }, context);
  const effective = `${new Date(startMs).toISOString().slice(0, 10)}T07:00:00+09:00`;
  const pressure = measureBloodPressure({ value: 158 }, { value: 96 }, { ...context, effective });
  // The second copy stands for an app that was given a new address.
  for (const [i, resource] of [glucose, glucose, pulse, pressure].entries())
    await ove.chart().create({ ...resource, id: `reading-${i}` });
  const base = `/doctor/patients/${toHex(ove.keys.id)}`;
  const textOf = async (selector: string): Promise<string> =>
    (await page.locator(selector).allInnerTexts()).join(' ').replaceAll(/\s+/g, ' ');
  const shows = async (selector: string, text: RegExp) =>
    await expect.poll(() => textOf(selector), { timeout: WAIT_MS }).toMatch(text);

  await navigateInApp(page, `${base}?tab=timeline`);
  await shows('.list-row', /2\.5–13\.9 mmol\/L Urgent: low.*483 readings/i);
  await shows('.list-row', /62–104 \/min high/i);
  await inspect(page, 'device row');
  await navigateInApp(page, `${base}/series/all`);
  await page.getByText(uiText('record.series.period.fortnight')).click();
  await shows('.plot-summary', /Mean 7\.8 mmol\/L Days covered 5 of 14 Time very low 10% \(<3\.0\)/);
  await shows('.plot-summary', /Morning mean, 4:00 to 12:00 \d+\/\d+ mmHg/);
  await inspect(page, 'summaries');
  await page.getByRole('radio', { name: 'mg/dL' }).check();
  await shows(
    '.plot-summary',
    /Mean 140 mg\/dL.* 10% \(54–69\) Time in range 60% \(70–180\) .* 10% \(>250\)/,
  );
  await see('Usual range 70–180');
  await inspect(page, 'summaries in mg');
  expect(fixture.complaints).toEqual([]);
});
