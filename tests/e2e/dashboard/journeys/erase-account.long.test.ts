/** A patient erases her doctor's entry and her own account. A guardian erases her ward's account, into which another person's record was merged by mistake. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { ClockFixture } from '../support/clock-fixture.ts';
import { givePassphrase, inspect } from '../support/desk-steps.ts';
import { navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { axeViolations } from '../support/page-checks.ts';
import { openEntryPrivacy } from '../support/record-steps.ts';
import { uiText } from '../support/ui-text.ts';

const DAY_MS = 86_400_000;

let time: ClockFixture;
beforeAll(async () => {
  time = await ClockFixture.open('journey erase account', 28_700);
});
afterAll(() => time?.close());

async function signIn(name: string, role: string, path: string): Promise<Page> {
  const page = await time.window('north');
  await signInToHome(page, name, role);
  await navigateAndWait(page, path);
  return page;
}

/** Completes the only open request, a week after it was made. */
async function completeErasure(patient: PhrClient, screen: string): Promise<Page> {
  await time.nodes.passWithBlock(8 * DAY_MS, patient);
  const page = await signIn('una', 'patient', '/account/alerts');
  await page.getByRole('button', { name: uiText('alerts.complete-erasure') }).click();
  await givePassphrase(page);
  await inspect(page, screen);
  await press(page.getByRole('dialog'), uiText('alerts.complete-erasure.action'));
  return page;
}

it('lets a patient erase her doctor’s entry and then her account, each a week after she has asked', async () => {
  const una = await time.admit('una', { role: 'patient', family: 'Berg', given: 'Una', at: 'north' });
  const doctor = await time.admit('noor', { role: 'doctor', family: 'Lind', given: 'Noor', at: 'north' });
  const [[administrator], patient] = [time.nodes.administrators('north'), una.keys.id];
  await administrator.care.assign(patient, doctor.keys.id);
  await una.care.acceptAssignment(doctor.keys.id, { writeName: true });
  const { recordId } = await doctor.chart({ patient }).create({
    resourceType: 'MedicationStatement',
    status: 'active',
    medicationCodeableConcept: { text: 'Oxycodone' },
  });
  await doctor.chart({ patient }).confirmMedication();

  const asking = await signIn('una', 'patient', `/patient/records/${toHex(recordId)}`);
  await openEntryPrivacy(asking);
  await press(asking, uiText('ties.erase.patient'));
  const dialog = asking.getByRole('dialog');
  await dialog.getByText(uiText('ties.erase.waiting.own')).waitFor();
  await inspect(asking, 'erase-entry-wait');
  await press(dialog, uiText('sharing.withhold'));
  await press(asking.getByRole('dialog', { name: uiText('sharing.withhold') }), uiText('sharing.withhold'));
  await asking.getByText(uiText('ties.erase.meanwhile')).waitFor({ state: 'detached' });
  await press(dialog, uiText('alerts.request-erasure.action'));
  await asking.getByText(uiText('ties.erase.guardian.done')).waitFor();
  await asking.getByText(uiText('shell.alerts.erasure')).waitFor();
  await asking.context().close();

  const warned = await signIn('noor', 'doctor', '/account/alerts');
  await warned.getByText(uiText('alerts.erasure.hers')).waitFor();
  expect(await warned.getByRole('button', { name: uiText('alerts.cancel-erasure') }).count()).toBe(0);
  await inspect(warned, 'erase-doctor-told');
  await warned.context().close();

  const page = await completeErasure(una, 'erase-entry');
  await page.getByText(uiText('alerts.none')).waitFor();
  const chart = await signIn('noor', 'doctor', `/doctor/patients/${toHex(patient)}`);
  await chart.getByText(/1 entry, written by Noor Lind \(doctor\)/).waitFor();
  expect(await chart.locator('main').innerText()).toContain('changed since: 1 no longer listed');
  await chart.context().close();

  await navigateAndWait(page, '/account');
  await press(page, uiText('access.erase'));
  await page.getByText(uiText('access.erase.wait.own')).waitFor();
  await inspect(page, 'erase-account-wait');
  await press(page.getByRole('dialog'), uiText('alerts.request-erasure.action'));
  await page.getByRole('link', { name: uiText('ties.guardian.ward.erasure') }).click();
  await page.getByText(uiText('alerts.erasure.self.text')).waitFor();
  await inspect(page, 'erase-account-requested');
  await page.context().close();

  const last = await completeErasure(una, 'erase-account');
  await last.getByText(uiText('access.erase.done')).waitFor();
  expect(await administrator.people.find(patient)).toMatchObject({ status: 'revoked' });
  await last.context().close();
});

it('reports that a duplicate record cannot be erased yet, and erases only the main account if the patient asks', async () => {
  const admit = (name: string, role: 'patient' | 'doctor') =>
    time.admit(name, { role, family: 'Keller', given: name, at: 'north' });
  const [pia, pina, gwen] = [
    await admit('pia', 'patient'),
    await admit('pina', 'patient'),
    await admit('gwen', 'patient'),
  ];
  const doctor = await admit('alice', 'doctor');
  const [one, two] = time.nodes.administrators('north');
  for (const patient of [pia, pina]) {
    await one.care.assign(patient.keys.id, doctor.keys.id);
    await patient.care.acceptAssignment(doctor.keys.id);
  }
  const [ward, duplicate, guardian] = [pia.keys.id, pina.keys.id, gwen.keys.id];
  for (const client of [doctor, one])
    await client.cards.close(duplicate, { reason: 'duplicate', survivor: ward });
  await one.guardians.propose({ patient: ward, guardian, untilMs: time.nodes.clock.now() + 90 * DAY_MS });
  await two.guardians.confirm(ward, guardian);
  await pia.guardians.accept(guardian);
  await gwen.erasure.request(ward, 'person');
  await pina.erasure.cancel(duplicate);
  time.nodes.pass(8 * DAY_MS);
  await doctor.createResource({ resourceType: 'Basic', code: { text: 'Next block' } }, { patient: ward });

  const page = await time.window('north');
  await signInToHome(page, 'gwen', 'patient');
  await navigateAndWait(page, '/account/alerts');
  await page.getByText(uiText('alerts.duplicates.unrequested')).waitFor();
  expect(await axeViolations(page)).toEqual([]);
  await page.getByRole('button', { name: uiText('alerts.complete-erasure') }).click();
  await givePassphrase(page);
  await press(page.getByRole('dialog'), uiText('alerts.complete-erasure.action'));
  await page.getByText(uiText('error.no-access.duplicates-waiting.message')).waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: uiText('alerts.erase-without-duplicates') }).click();
  await press(page.getByRole('dialog'), uiText('alerts.erase-without-duplicates.action'));
  await page.getByText(uiText('alerts.none')).waitFor();

  expect(await one.people.find(ward)).toMatchObject({ status: 'revoked' });
  expect(await one.people.find(duplicate)).toMatchObject({ status: 'active' });
  expect(time.complaints).toEqual([]);
});
