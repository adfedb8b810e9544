import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { zipSync } from 'fflate';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { FOLDER } from '../../unit/clinical/import/document-inputs.ts';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { openPatientFixture, PATIENT_PASSPHRASE, type PatientFixture } from './support/patient-fixture.ts';
import { uiText } from './support/ui-text.ts';

const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-folder-'));
const folder = join(scratch, 'Health');
let all: PatientFixture;

beforeAll(async () => {
  for (const [path, bytes] of Object.entries(FOLDER)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
  all = await openPatientFixture(await DashboardFixture.shared('folder import'));
});

afterAll(async () => {
  await all.fixture.close();
  rmSync(scratch, { recursive: true, force: true });
});

it('imports a folder under the content security policy, and finds the text of its PDFs', async () => {
  const { page } = all;
  const origins = new Set<string>();
  page.context().on('request', (request) => origins.add(new URL(request.url()).origin));
  const start = page.getByRole('button', { name: uiText('patient.import.start') });
  await navigateInApp(page, '/patient/records?form=import');
  await page.locator('#import-folder').setInputFiles(folder);
  await page.getByRole('row', { name: /Rheumatology letter.*You can search its text/ }).waitFor();
  await page.getByRole('row', { name: /IMG_.*\(estimated\)/ }).waitFor();
  await start.click();
  await page.getByText(uiText('patient.import.done')).waitFor();

  const buffer = Buffer.from(zipSync(FOLDER));
  await page.locator('#import').setInputFiles({ name: 'all.zip', mimeType: 'application/zip', buffer });
  await page.getByRole('row', { name: /Discharge summary/ }).waitFor();
  await start.click();
  await page.getByText(uiText('patient.import.done')).waitFor();
  expect((await page.locator('.summary dd').allInnerTexts()).slice(0, 2)).toEqual(['0', '5']);

  await navigateInApp(page, '/patient/records');
  await page.getByRole('tab', { name: uiText('record.timeline') }).click();
  await page.getByLabel(uiText('record.search.words')).fill('gout');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: /with “gout”/ }).waitFor();
  await page.getByRole('link', { name: /Rheumatology letter/ }).waitFor();
  expect(await page.getByRole('link', { name: /Discharge summary/ }).count()).toBe(0);
  await page.getByLabel(uiText('record.search.words')).fill('jpg');
  await page.keyboard.press('Enter');
  await page.getByRole('link', { name: /date estimated/ }).waitFor();
  expect([...origins]).toEqual([new URL(page.url()).origin]);
});

it('undoes the import after a reload, and reports that a corrected record is kept', async () => {
  const { page, maria } = all;
  const chart = maria.chart();
  const [reading] = (await chart.search({ type: 'Observation' })).entries;
  await chart.update(reading, { ...reading.resource, status: 'corrected' });
  await page.reload();
  await signInWithForm(page, 'maria-folder-import', PATIENT_PASSPHRASE);
  await page.waitForURL((url) => url.pathname.startsWith('/patient'));
  await navigateInApp(page, '/patient/records?form=import');
  await page.getByRole('button', { name: uiText('patient.import.undo') }).click();
  await page.getByRole('button', { name: uiText('patient.import.last.erase') }).click();
  await page.getByText(/changed after the import: 1/).waitFor();
  expect((await chart.search({ type: 'DocumentReference' })).entries).toEqual([]);
});
