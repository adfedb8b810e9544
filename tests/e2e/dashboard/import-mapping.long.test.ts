import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DashboardFixture, navigateInApp } from './support/dashboard-fixture.ts';
import { press, replaceKeysInBrowser } from './support/journey-steps.ts';
import { axeViolations } from './support/page-checks.ts';
import { openPatientFixture, type PatientFixture } from './support/patient-fixture.ts';
import { uiText } from './support/ui-text.ts';

let all: PatientFixture;

beforeAll(async () => {
  all = await openPatientFixture(await DashboardFixture.shared('column mapping'));
});
afterAll(() => all.fixture.close());

async function choose(page: Page, name: string, row: string): Promise<void> {
  await navigateInApp(page, '/patient/records?form=import');
  const buffer = Buffer.from(`Wann,Masse\n${row}\n`);
  await page.locator('#import').setInputFiles({ name, mimeType: 'text/csv', buffer });
}

async function store(page: Page): Promise<void> {
  await page.getByRole('button', { name: uiText('patient.import.start'), exact: true }).click();
  await page.getByText(uiText('patient.import.done')).waitFor();
}

it('maps the columns of an unknown table on one screen, and stores it', async () => {
  const { page, maria } = all;
  await choose(page, 'march.csv', '2026-03-14,70.5');
  expect(await page.getByLabel(/Wann.*contain/).inputValue()).toBe('time');
  await page.getByLabel(/Masse.*contain/).selectOption('weight');
  await page.getByRole('radio', { name: 'kg' }).check();
  expect(await axeViolations(page)).toEqual([]);
  await press(page, uiText('patient.import.ask.done'));
  await store(page);
  const { entries } = await maria.chart().search({ type: 'Observation' });
  expect(entries).toMatchObject([{ resource: { valueQuantity: { value: 70.5, unit: 'kg' } } }]);
});

it('still undoes that import, and remembers its answers, in a new browser after a recovery', async () => {
  const { page } = await all.fixture.window();
  await page.goto('/recover/code');
  await page.getByLabel(uiText('public.sheet.title'), { exact: true }).fill(all.maria.account.recoveryCode());
  await press(page, uiText('public.recover.action'));
  await replaceKeysInBrowser(page, 'maria-recovered', 'eleven barges under the weir');
  await press(page, uiText('design.continue'));
  await page.waitForURL((url) => url.pathname === '/patient');

  await navigateInApp(page, '/patient/records?form=import');
  await press(page, uiText('patient.import.undo'));
  await press(page, uiText('patient.import.last.erase'));
  await page.getByText(uiText('patient.import.undone')).waitFor();

  await choose(page, 'april.csv', '2026-04-14,71.5');
  await page.getByText(uiText('patient.import.remembered')).waitFor();
  await store(page);
  await choose(page, 'march.csv', '2026-03-14,70.5');
  await store(page);
  expect(await page.locator('.summary dd').first().innerText()).toBe('1');
});
