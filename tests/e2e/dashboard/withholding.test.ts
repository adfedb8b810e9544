import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { DashboardFixture } from './support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, openWindow, signInToHome } from './support/journey-steps.ts';
import { axeViolations } from './support/page-checks.ts';
import { openPatientFixture, type PatientFixture } from './support/patient-fixture.ts';
import { openEntryPrivacy, openReader } from './support/record-steps.ts';
import { uiText } from './support/ui-text.ts';

let all: PatientFixture;

beforeAll(async () => {
  all = await openPatientFixture(await DashboardFixture.shared('withholding'));
});
afterAll(() => all.fixture.close());

const click = (within: Pick<Page, 'getByRole'>, key: Parameters<typeof uiText>[0]) =>
  within.getByRole('button', { name: uiText(key) }).click();

async function chartText(page: Page): Promise<string> {
  await page.locator('.holds').getByText('Ramipril').waitFor();
  return (await page.locator('.patient-banner, .holds').allInnerTexts()).join('\n');
}

it('a patient keeps an allergy out, and sees what her colleague sees before and after sharing', async () => {
  const { fixture, page, maria, bob } = all;
  const chart = maria.chart();
  const { recordId } = await chart.create({ resourceType: 'AllergyIntolerance', code: { text: 'Abacavir' } });
  await chart.create({
    resourceType: 'MedicationStatement',
    status: 'active',
    medicationCodeableConcept: { text: 'Ramipril' },
  });
  await chart.create({
    resourceType: 'Consent',
    status: 'active',
    scope: { coding: [{ system: 'http://terminology.hl7.org/CodeSystem/consentscope', code: 'adr' }] },
    category: [{ text: 'Do not resuscitate' }],
    dateTime: '2021-05-04',
  });

  await navigateAndWait(page, `/patient/records/${toHex(recordId)}`);
  await openEntryPrivacy(page);
  await click(page, 'sharing.withhold');
  await page.getByText(uiText('sharing.withhold.risk')).waitFor();
  await click(page.getByRole('dialog'), 'sharing.withhold');
  await page.getByText(uiText('sharing.withheld')).waitFor();

  await navigateAndWait(page, '/patient/sharing/new');
  await page.getByLabel(uiText('sharing.new.who.label')).selectOption(toHex(bob.keys.id));
  await page.getByText(uiText('sharing.new.missing.withheld', { names: 'Allergies' })).waitFor();
  await page.getByLabel(uiText('sharing.new.message')).fill('Please advise.');
  await click(page, 'sharing.preview');
  const preview = await chartText(page);
  expect(preview).toContain(uiText('clinical.gap.partial'));
  expect(preview).toMatch(/2021.*confirm that a directive/is);
  expect(preview).not.toMatch(/Abacavir|Allergies\s*(no information|none known)|may be incomplete/i);
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('link', { name: 'Ramipril' }).click();
  await page.getByRole('heading', { level: 1, name: 'Ramipril' }).waitFor();
  // Her unsent message is named on every page.
  expect(await page.locator('main').getByRole('button').allInnerTexts()).toEqual([uiText('drafts.view')]);
  await page.getByRole('link', { name: uiText('sharing.preview.back') }).click();
  await expect.poll(() => page.getByLabel(uiText('sharing.new.message')).inputValue()).toBe('Please advise.');
  await click(page, 'sharing.new.submit');
  await page.getByText(uiText('patient.share.done')).waitFor();

  await bob.account.addPassphrase({ name: 'bob-withholding', passphrase: JOURNEY_PASSPHRASE });
  const his = await openWindow(fixture, 'north', { timezoneId: 'Europe/Berlin' });
  await signInToHome(his, 'bob-withholding', 'doctor');
  await navigateAndWait(his, `/doctor/shared/${toHex((await chart.shares())[0]!.grant)}`);
  expect(await chartText(his)).toBe(preview);
  await navigateAndWait(page, '/patient/sharing');
  await openReader(page, 'Bob');
  await click(page, 'sharing.preview');
  expect(await chartText(page)).toBe(preview);

  await navigateAndWait(page, '/patient/records');
  await page.getByText(uiText('sharing.withheld')).waitFor();
  await page.getByRole('link', { name: 'Abacavir', exact: true }).click();
  await openEntryPrivacy(page);
  await click(page, 'sharing.allow');
  await click(page.getByRole('dialog'), 'sharing.allow');
  await his.locator('.patient-banner').getByText('Abacavir').waitFor();
  await navigateAndWait(page, '/patient/accesses');
  await page.getByText(uiText('patient.accesses.all'), { exact: true }).click();
  for (const key of ['patient.act.record.withhold', 'patient.act.record.stop-withholding'] as const)
    await page.getByText(uiText(key, { name: uiText('clinical.you') })).waitFor();
});
