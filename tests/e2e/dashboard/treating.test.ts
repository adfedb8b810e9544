import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { ago, bundleOf, result, statement } from '../../unit/sdk/sharing/late-scene.ts';
import { until } from '../../until.ts';
import { DashboardFixture, navigateInApp } from './support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, openWindow, signInToHome } from './support/journey-steps.ts';
import { axeViolations } from './support/page-checks.ts';
import { openPatientFixture, type PatientFixture } from './support/patient-fixture.ts';
import { openReader } from './support/record-steps.ts';
import { uiText } from './support/ui-text.ts';

let all: PatientFixture;
let his: Page;

beforeAll(async () => {
  all = await openPatientFixture(await DashboardFixture.shared('treating'));
});
afterAll(() => all.fixture.close());

const click = (within: Pick<Page, 'getByRole'>, key: Parameters<typeof uiText>[0]) =>
  within.getByRole('button', { name: uiText(key), exact: true }).click();

it('a colleague confirms that an allergy is withheld before he changes a dose, and writes a note', async () => {
  const { fixture, page, maria, bob } = all;
  const chart = maria.chart();
  await chart.withhold(
    await chart.create({ resourceType: 'AllergyIntolerance', code: { text: 'Abacavir' } }),
  );
  await chart.create({
    resourceType: 'MedicationStatement',
    status: 'active',
    medicationCodeableConcept: { text: 'Ramipril' },
  });

  await navigateAndWait(page, `/patient/sharing/new?to=${toHex(bob.keys.id)}`);
  await page.locator('input[name=access][value=treat]').check();
  await page.getByText(uiText('sharing.new.details')).click();
  for (const box of await page.locator('input[name=categories]:enabled').all()) await box.uncheck();
  await click(page, 'sharing.new.submit');
  await page.getByText(uiText('patient.share.done')).waitFor();
  const [share] = await chart.shares();
  expect(share).toMatchObject({
    mayTreat: true,
    terms: { categories: ['allergy', 'medication', 'vital-signs'] },
  });

  await bob.account.addPassphrase({ name: 'bob-treating', passphrase: JOURNEY_PASSPHRASE });
  his = await openWindow(fixture, 'north');
  await signInToHome(his, 'bob-treating', 'doctor');
  const base = `/doctor/shared/${toHex(share!.grant)}`;
  await navigateAndWait(his, base);
  await his.locator('.patient-banner').getByText(uiText('clinical.withheld')).waitFor();
  await his.getByRole('link', { name: `${uiText('entry.change.dose')}: Ramipril` }).click();
  const form = his.locator('.workspace');
  await form.getByLabel(uiText('entry.change.dose.new')).fill('2.5 mg');
  await form.getByLabel(uiText('entry.change.reason')).fill('Dizzy');
  await click(form, 'entry.change.dose.action');
  await form.getByText(uiText('entry.check.unconfirmed')).first().waitFor();
  expect.soft(await axeViolations(his)).toEqual([]);
  await form.getByLabel(uiText('entry.check.confirm')).check();
  await click(form, 'entry.change.dose.action');
  await his.locator('.holds').getByText('2.5 mg').waitFor();

  await navigateAndWait(his, `${base}?form=note`);
  await form.locator('[name=note-title]').fill('Your dose');
  await form.locator('[name=note-text]').fill('Take half a tablet.');
  await click(form, 'doctor.note.action');
  await form.getByRole('link', { name: uiText('doctor.note.open') }).click();
  await his.getByText('Take half a tablet.').first().waitFor();
  await navigateAndWait(page, '/patient');
  await page.getByText('Your dose').first().waitFor();
});

it('the patient shares older entries that arrive later, and the colleague is told what his share lacks', async () => {
  const { page, maria } = all;
  const bundle = bundleOf(statement('Amiodarone', 'completed', '2012-03-01', '2012-09-01'));
  await navigateInApp(page, '/patient/records?form=import');
  const buffer = Buffer.from(JSON.stringify(bundle));
  await page
    .locator('input[name=import]')
    .setInputFiles({ name: 'old.json', mimeType: 'application/json', buffer });
  await page.locator('form button[type=submit]').click();
  const notice = page.locator('.notice', { hasText: 'can’t see 1 older entry' });
  await notice.getByRole('link', { name: /Amiodarone/ }).waitFor();
  await navigateAndWait(page, '/patient/records');
  await notice.waitFor();
  expect.soft(await axeViolations(page)).toEqual([]);
  await notice.getByRole('button').click();
  await notice.waitFor({ state: 'detached' });
  const [share] = await maria.chart().shares();
  await navigateAndWait(page, '/patient/sharing');
  await openReader(page, 'Bob');
  await page.getByText(uiText('sharing.months.whole')).waitFor();

  await navigateAndWait(his, `/doctor/shared/${toHex(share!.grant)}?tab=timeline`);
  await his.getByText('Amiodarone').first().waitFor();
  await his.locator('.share-terms summary').click();
  await his.locator('.share-terms details').getByText(uiText('sharing.late.limit')).waitFor();
  await his.getByText(/^Not included in this share: .*Pregnancy/).waitFor();
});

it('the form names the key information that it leaves out, and includes it in one step', async () => {
  const { page, maria, bob } = all;
  await maria.chart().create(result('Pregnant', ago(3), 'social-history', '82810-3'));
  await maria.chart().create(result('Blood group', ago(900), 'laboratory', '882-1'));
  await navigateAndWait(page, `/patient/sharing/new?to=${toHex(bob.keys.id)}`);
  const pregnancy = page.locator('.left-out', { hasText: 'Pregnant' });
  const bloodGroup = page.locator('.left-out', { hasText: 'Blood group' });
  await bloodGroup.getByRole('button', { name: /^Share from/ }).waitFor();
  expect.soft(await axeViolations(page)).toEqual([]);
  await pregnancy.getByRole('button').click();
  await page.locator('input[value=social-history]:checked').waitFor({ state: 'attached' });
  await bloodGroup.waitFor();
  expect(await pregnancy.count()).toBe(0);
  await page.locator('input[name=access][value=treat]').check();
  await page.getByText(/^Added for treatment: Personal details/).waitFor();
  await page.locator('.left-out', { hasText: 'Abacavir' }).waitFor();
  expect(await bloodGroup.count()).toBe(0);
});

it('the patient allows a new pregnancy without the old one, and stops both of a colleague’s shares', async () => {
  const { page, maria, bob } = all;
  const chart = maria.chart();
  const pregnancy = (days: number) => ({
    resourceType: 'Condition',
    code: { text: 'Pregnancy' },
    onsetDateTime: ago(days),
  });
  await chart.withhold(await chart.create(pregnancy(3000)), { withLine: true });
  const { grant } = await chart.share({
    delegate: bob.keys.id,
    categories: ['condition'],
    expiresAtMs: Date.parse(ago(-7)),
  });
  const { recordId } = await chart.create(pregnancy(40));
  await navigateAndWait(page, '/patient/records');
  const notice = page.locator('.notice', { hasText: uiText('sharing.pregnancy') });
  const dialog = page.locator('dialog[open]');
  await click(notice, 'sharing.allow');
  await click(dialog, 'sharing.allow');
  await notice.waitFor({ state: 'detached' });
  await until(async () =>
    expect((await bob.chart({ grant }).search()).entries).toMatchObject([{ id: recordId }]),
  );

  await navigateAndWait(page, '/patient/sharing');
  await openReader(page, 'Bob');
  const stop = page.getByRole('button', { name: /^Stop sharing: Bob/ });
  await stop.first().click();
  await dialog.getByRole('checkbox').check();
  expect.soft(await axeViolations(page)).toEqual([]);
  await click(dialog, 'sharing.revoke');
  await page.getByText(uiText('access.shares.none')).waitFor();
});
