/** A covering doctor deals with what was meant for his absent colleague. `PHR_SCREENS=folder` keeps screenshots. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { writeOwnerOnce, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, confirm, inspect, see } from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

let fixture: ClockFixture;
let alice: PhrClient;

const drug = (text: string) => ({
  resourceType: 'MedicationStatement',
  status: 'active',
  medicationCodeableConcept: { text: 'Metoprolol' },
  dosage: [{ text }],
});

async function signIn(name: string, home = 'doctor') {
  const page = await fixture.window('north');
  await signInToHome(page, name, home);
  return page;
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey cover tasks', 29_100);
  const admit = (given: string, role: 'patient' | 'doctor' | 'staff') =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at: 'north' });
  alice = await admit('Alice', 'doctor');
  const [ove, bob, noor, nils] = await Promise.all([
    admit('Ove', 'patient'),
    admit('Bob', 'doctor'),
    admit('Noor', 'doctor'),
    admit('Nils', 'staff'),
  ]);
  const [patient, administrators] = [ove.keys.id, fixture.nodes.administrators('north')];
  const team = await foundTeam('Ward 4', administrators, [noor, nils], {});
  await administrators[0].care.assign(patient, alice.keys.id);
  await writeOwnerOnce(ove, patient);
  await ove.care.acceptAssignment(alice.keys.id);
  await ove.chart().update(await alice.chart({ patient }).create(drug('25 mg')), drug('200 mg'));
  await alice.referrals.send({ patient, team, isUrgent: true, letter: 'Palpitations since Monday.' });
  await alice.guardians.cover({ patient, doctors: [bob.keys.id], untilMs: Date.now() + 14 * DAY_MS });
});
afterAll(() => fixture?.close());

it('tells the patient who is covering', async () => {
  const page = await signIn('ove', 'patient');
  await navigateAndWait(page, '/patient/messages');
  await see(page, /Bob Lind.*is covering for.*Alice Lind/);
  await page.getByLabel(uiText('contact.text')).fill('Thank you for the referral.');
  await click(page, uiText('contact.send'));
  await page.getByRole('log').getByText('Thank you for the referral.').waitFor();
  await inspect(page, 'conversation');
  await page.context().close();
});

it('lets the ward decline the referral with a reason', async () => {
  const page = await signIn('nils');
  await page.getByRole('button', { name: uiText('team.referral.decline') }).click();
  await page.getByRole('dialog').getByRole('textbox').fill('Please refer to cardiology.');
  await inspect(page, 'decline');
  await click(page, uiText('team.referral.decline.action'));
  await see(page, uiText('team.referral.done.declined'));
  await page.context().close();
});

it('lets the covering doctor close the referral, the message and the correction for both', async () => {
  const page = await signIn('bob');
  const open = (text: string) =>
    page.getByRole('listitem').filter({ hasText: text }).getByRole('link').click();
  for (const text of ['Please refer to cardiology.', '1 message to answer', 'Correction to review'])
    await see(page, text);
  await inspect(page, 'cover-home');
  await page.getByRole('button', { name: uiText('team.referral.dismiss') }).click();
  await see(page, uiText('team.referral.done.dismissed'));
  await open('1 message to answer');
  await see(page, uiText('contact.dismiss'));
  await inspect(page, 'cover-conversation');
  await click(page, uiText('contact.dismiss'));
  await see(page, uiText('contact.dismissed'));
  await navigateAndWait(page, '/doctor');
  await open('Correction to review');
  await confirm(page, uiText('entry.correction.reject'));
  expect((await alice.worklist.list()).items).toEqual([]);
});
