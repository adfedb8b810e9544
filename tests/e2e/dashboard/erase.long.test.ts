import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { attach } from '#client/clinical';
import { DashboardFixture, navigateInApp } from './support/dashboard-fixture.ts';
import { openPatientFixture, type PatientFixture } from './support/patient-fixture.ts';
import { openEntryPrivacy } from './support/record-steps.ts';
import { uiText } from './support/ui-text.ts';

let all: PatientFixture;

beforeAll(async () => {
  all = await openPatientFixture(await DashboardFixture.shared('erase'));
});
afterAll(() => all.fixture.close());

it('lists a shared file before an erasure, and also erases the file if the user asks', async () => {
  const { page, maria } = all;
  const chart = maria.chart();
  const { reference, binary } = attach({
    id: crypto.randomUUID(),
    subject: `Patient/${toHex(maria.keys.id)}`,
    contentType: 'text/plain',
    title: 'Clinic letter',
    date: new Date().toISOString(),
    bytes: utf8('A private matter'),
  });
  const { recordId } = await chart.create(reference);
  for (const resource of [binary, { ...reference, id: 'second' }]) await chart.create(resource);
  await maria.emergencies.optIn({ patient: maria.keys.id });

  await navigateInApp(page, `/patient/records/${toHex(recordId)}`);
  await openEntryPrivacy(page);
  await page.getByRole('button', { name: uiText('ties.erase.patient') }).click();
  await page.getByText(uiText('ties.erase.copy.summary')).waitFor();
  await page.getByText(uiText('ties.erase.kept.file')).waitFor();
  await page.getByLabel(uiText('ties.erase.shared.choice')).check();
  await page.getByRole('button', { name: uiText('alerts.complete-erasure.action') }).click();
  await page.getByText(uiText('ties.erase.patient.done')).waitFor();

  expect(await page.getByText('Clinic letter').count()).toBe(0);
  expect((await chart.search({ type: 'Binary' })).entries).toEqual([]);
  expect((await chart.search({ type: 'DocumentReference' })).entries).toHaveLength(1);
});

it('names the drug that an erased prescription leaves', async () => {
  const { page, maria } = all;
  const chart = maria.chart();
  const order = { resourceType: 'MedicationRequest', status: 'active', intent: 'order' };
  const entry = [
    { resource: { ...order, id: 'o', medicationReference: { reference: 'Medication/m' } } },
    { resource: { resourceType: 'Medication', id: 'm', code: { text: 'Methadone' } } },
  ];
  await chart.import({ resourceType: 'Bundle', type: 'collection', entry });
  const [{ id }] = (await chart.search({ type: 'MedicationRequest' })).entries;

  await navigateInApp(page, `/patient/records/${toHex(id)}`);
  await openEntryPrivacy(page);
  await page.getByRole('button', { name: uiText('ties.erase.patient') }).click();
  await page.getByRole('dialog').getByRole('link', { name: 'Methadone' }).waitFor();
  expect(await page.getByLabel(uiText('ties.erase.shared.choice')).count()).toBe(0);
  await page.getByRole('button', { name: uiText('alerts.complete-erasure.action') }).click();
  await page.getByText(uiText('ties.erase.patient.done')).waitFor();
  await page.getByText(uiText('ties.erase.kept.drug')).waitFor();
  await page.getByRole('link', { name: 'Methadone' }).click();
  await page.getByText(uiText('sharing.withheld')).first().waitFor();
});
