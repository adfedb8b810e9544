/** A patient erases her own account. A guardian erases her ward's account, into which another person's record was merged by mistake. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ClockFixture } from '../support/clock-fixture.ts';
import { givePassphrase, inspect } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { axeViolations } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

const DAY_MS = 86_400_000;

let time: ClockFixture;
beforeAll(async () => {
  time = await ClockFixture.open('journey erase account', 28_700);
});
afterAll(() => time?.close());

it('lets a patient erase her own account after reauthenticating', async () => {
  const una = await time.admit('una', { role: 'patient', family: 'Berg', given: 'Una', at: 'north' });
  await una.createResource({ resourceType: 'Basic', code: { text: 'An entry' } });
  const page = await time.window('north');
  await signInToHome(page, 'una', 'patient');
  await navigateAndWait(page, '/account');
  await press(page, uiText('access.erase'));
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel(uiText('account.confirm.passphrase')).fill(JOURNEY_PASSPHRASE);
  await inspect(page, 'erase-account');
  await dialog.getByRole('button', { name: uiText('account.confirm.action'), exact: true }).click();
  await press(dialog, uiText('alerts.complete-erasure.action'));
  await page.getByText(uiText('access.erase.done')).waitFor();
  const [administrator] = time.nodes.administrators('north');
  expect(await administrator.people.find(una.keys.id)).toMatchObject({ status: 'revoked' });
  await page.context().close();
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
