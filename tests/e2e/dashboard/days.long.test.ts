/** A diary's days and a device's readings, in browsers west of UTC and far east of it. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { HEART_RATE, measureSamples } from '#client/clinical';
import { WAIT_MS } from '../../tier.ts';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { inspect } from './support/desk-steps.ts';
import { press } from './support/journey-steps.ts';
import { axeViolations } from './support/page-checks.ts';
import { openPatientFixture, PATIENT_PASSPHRASE, type PatientFixture } from './support/patient-fixture.ts';
import { uiText } from './support/ui-text.ts';

let all: PatientFixture;

/** The first of three recent days in UTC. */
const firstMs = (Math.floor(Date.now() / DAY_MS) - 5) * DAY_MS;
const dayOf = (days: number) => new Date(firstMs + days * DAY_MS).toISOString().slice(0, 10);
const shownDay = (days: number) =>
  new Date(firstMs + days * DAY_MS).toUTCString().slice(5, 16).replaceAll(' ', '-');
/** It is still the first day in New York, and already the second in Auckland. */
const faintMs = firstMs + 21 * HOUR_MS;

beforeAll(async () => {
  all = await openPatientFixture(await DashboardFixture.shared('days'));
  const { page, maria } = all;
  await navigateInApp(page, '/patient/records?form=import');
  const rows = [73.1, 73.2, 73.3].map((weight, i) => `${dayOf(i)},${weight}`);
  const buffer = Buffer.from(['Date,Weight (kg)', ...rows, `${dayOf(35)},99`].join('\n'));
  await page.locator('#import').setInputFiles({ name: 'diary.csv', mimeType: 'text/csv', buffer });
  // The row of next month is queried, and then is in none of the tables below.
  await page.getByRole('radio', { name: uiText('patient.import.ask.future.skip') }).check();
  expect(await axeViolations(page)).toEqual([]);
  await press(page, uiText('patient.import.ask.done'));
  await page.getByRole('button', { name: uiText('patient.import.start'), exact: true }).click();
  await page.getByText(uiText('patient.import.done.partly')).waitFor();
  const values = Array.from({ length: 24 }, (_, hour) => (hour === 21 ? 190 : 70));
  const device = { subject: `Patient/${toHex(maria.keys.id)}`, device: 'Device/watch' };
  await maria
    .chart()
    .create(measureSamples(HEART_RATE, { startMs: firstMs, periodMs: HOUR_MS, values }, device));
  const onsetDateTime = new Date(faintMs).toISOString();
  await maria.chart().create({ resourceType: 'Condition', code: { text: 'Faint' }, onsetDateTime });
});
afterAll(() => all.fixture.close());

it.each([
  ['America/New_York', 0],
  ['Pacific/Auckland', 1],
])('shows days as days in %s', async (timezoneId, faintDay) => {
  const { page } = await all.fixture.window({ timezoneId });
  await signInWithForm(page, 'maria-days', PATIENT_PASSPHRASE);
  await page.waitForURL((url) => url.pathname === '/patient');
  const texts = (selector: string) =>
    expect.poll(
      async () => (await page.locator(selector).allInnerTexts()).map((text) => text.replaceAll(/\s+/g, ' ')),
      { timeout: WAIT_MS },
    );

  await navigateInApp(page, '/patient/series/29463-7');
  await page.getByText(uiText('record.series.period.month'), { exact: true }).click();
  await texts('.plot-row figcaption a').toEqual([shownDay(2)]);
  await press(page, uiText('record.plot.table'));
  await texts('.plot tbody th').toEqual([2, 1, 0].map(shownDay));
  await inspect(page, `trend-${faintDay}`);

  await navigateInApp(page, '/patient/records?tab=timeline');
  await texts('div:has(> h2.day):has-text("Urgent")').toEqual([
    expect.stringMatching(new RegExp(`^\\w+ ${shownDay(faintDay)}.*Faint.*70–190`, 'i')),
  ]);
  await inspect(page, `timeline-${faintDay}`);
  expect(all.fixture.complaints).toEqual([]);
});
