import { afterAll, beforeAll, expect, it } from 'vitest';
import { pdfFile } from '../../unit/clinical/import/document-inputs.ts';
import { DashboardFixture, navigateInApp } from './support/dashboard-fixture.ts';
import { axeViolations } from './support/page-checks.ts';
import { openPatientFixture, type PatientFixture } from './support/patient-fixture.ts';
import { uiText } from './support/ui-text.ts';

/** One a month, and more than the timeline's first page and a search open together. */
const STUDIES = 150;
let all: PatientFixture;

beforeAll(async () => {
  all = await openPatientFixture(await DashboardFixture.shared('text search'));
  const chart = all.maria.chart();
  const entry = Array.from({ length: STUDIES }, (_, i) => ({
    resource: {
      resourceType: 'ImagingStudy',
      id: `v${i}`,
      status: 'available',
      description: i === 0 ? 'MRI brain' : 'Foot radiograph',
      started: new Date(Date.UTC(2007, i, 4)).toISOString().slice(0, 10),
      note: [{ text: i === 0 ? 'Ventricles normal. No sign of a stroke.' : `Unchanged at visit ${i}` }],
    },
  }));
  await chart.import({ resourceType: 'Bundle', type: 'collection', entry });
  await chart.create({
    resourceType: 'Condition',
    code: { text: 'Heat stroke' },
    recordedDate: '2021-07-01',
  });
  await chart.addDocument(new File([pdfFile(['Vessels patent. A stroke is unlikely.'])], 'ct.pdf'), {
    title: 'CT head',
  });
  await chart.addDocument(new File([pdfFile([''])], 'scan.pdf'), { title: 'Old notes' });
});
afterAll(() => all.fixture.close());

it('searches the rest of the text on request, and returns to the results without storing the word', async () => {
  const { page } = all;
  const sent: string[] = [];
  page.context().on('request', (request) => sent.push(`${request.url()} ${request.postData()}`));
  await navigateInApp(page, '/patient/records');
  await page.getByRole('tab', { name: uiText('record.timeline') }).click();
  await page
    .getByRole('link', { name: /Foot radiograph/ })
    .first()
    .waitFor();
  await page.getByLabel(uiText('record.search.words')).fill('stroke');
  await page.keyboard.press('Enter');
  await page.getByText(/The text of \d+ entries hasn’t been searched/).waitFor();
  await page.getByText('A stroke is unlikely.').waitFor();
  await page.getByRole('link', { name: 'Old notes' }).waitFor();
  expect(await axeViolations(page)).toEqual([]);

  await page.getByRole('button', { name: uiText('record.search.rest') }).click();
  const hit = page.getByRole('region', { name: uiText('record.search.in-text') }).getByRole('link');
  await hit.waitFor();
  expect(await page.locator('.matched-sentence').last().innerHTML()).toContain(
    'No sign of a <mark>stroke</mark>.',
  );
  expect(await page.getByRole('button', { name: uiText('record.search.rest') }).count()).toBe(0);

  const backLink = page.getByRole('link', { name: uiText('record.search.back') });
  for (const goBack of [() => page.goBack(), () => backLink.click()]) {
    await hit.click();
    await page.getByRole('heading', { level: 1, name: 'MRI brain' }).waitFor();
    await goBack();
    await page.getByRole('heading', { name: '3 entries with “stroke”' }).waitFor();
    await expect.poll(() => hit.evaluate((link) => link === document.activeElement)).toBe(true);
  }
  const kept = await page.evaluate(() =>
    JSON.stringify([
      location.href,
      history.state,
      document.title,
      Object.entries(localStorage),
      Object.entries(sessionStorage),
    ]),
  );
  expect([kept, ...sent].join()).not.toContain('stroke');
});
