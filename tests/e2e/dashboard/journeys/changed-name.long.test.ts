/** A patient marries, and is referred for good. `PHR_SCREENS=folder` keeps a screenshot of each page. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { writeOwnerOnce, type PhrClient } from '#client/sdk';
import { addStaff, foundTeam } from '../../../support/jobless-staff.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, fillIdentity, inspect, see, shownCard } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

let fixture: ClockFixture;
let gp: PhrClient;
let bob: PhrClient;
let practice: Uint8Array;
let service: Uint8Array;
let patient: Uint8Array;
let desk: Page;
let gpPage: Page;

async function signIn(name: string, role = 'doctor', at: NodeName = 'north'): Promise<Page> {
  const page = await fixture.window(at);
  await signInToHome(page, name, role);
  return page;
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey changed name', 26_100);
  const { nodes } = fixture;
  const hire = (given: string, role: 'doctor' | 'staff', at: NodeName = 'north') =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Aho', at });
  gp = await hire('Greta', 'doctor');
  bob = await hire('Bob', 'doctor', 'east');
  practice = await foundTeam(
    'Elm Street',
    nodes.administrators('north'),
    [gp, await hire('Sami', 'doctor')],
    {},
  );
  await addStaff(gp, practice, await hire('Rosa', 'staff'), 'receptionist', {});
  const colleague = await hire('Ines', 'doctor', 'east');
  service = await foundTeam('Diabetes service', nodes.administrators('east'), [bob, colleague], {});
  for (const { name } of nodes.plan.nodes)
    await nodes.administrators(name as NodeName)[0].identities.ensureKey();
  const profile = { family: 'Holm', given: 'Erna', birthDate: '1941-03-02', number: 'P-4411' };
  ({ patient } = await gp.cards.enrol({ profile, team: practice, emergency: true }));
  await gp.chart({ patient }).create({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } });
});
afterAll(() => fixture?.close());

it('lets a receptionist change a surname and a phone number, and find her under both names', async () => {
  desk = await signIn('rosa');
  await navigateAndWait(desk, `/doctor/patients/${toHex(patient)}`);
  await click(desk, uiText('entry.details.title'));
  await click(desk, uiText('administrator.correct.save'));
  await desk.getByRole('dialog').getByText(uiText('desk.details.empty')).first().waitFor();
  await desk.getByLabel(uiText('desk.details.new.family')).fill('Lind');
  await desk.getByLabel(uiText('desk.details.new.phone')).fill('030 2222');
  await inspect(desk, 'change-form');
  await click(desk, uiText('administrator.correct.save'));
  await see(desk, uiText('desk.details.waiting'));
  await see(desk, 'LIND, Erna');
  await inspect(desk, 'change-waiting');

  await navigateAndWait(desk, '/doctor/patients');
  await desk.getByRole('main').getByRole('searchbox').fill('holm');
  await expect
    .poll(() => desk.locator('tbody tr').allInnerTexts())
    .toEqual([expect.stringMatching(/LIND, Erna.*Holm/s)]);
  await inspect(desk, 'former-name');
});

it('marks the new name in an emergency search, and warns while the summary has the former one', async () => {
  const page = await signIn('bob', 'doctor', 'east');
  await navigateAndWait(page, '/doctor/emergency');
  await press(page, uiText('doctor.find.open'));
  await fillIdentity(page, 'Lind');
  await press(page.getByRole('main').getByRole('search'), uiText('doctor.find.action'));
  await see(page, uiText('doctor.find.alias'));
  await inspect(page, 'alias');
  await page.locator('.picks').getByRole('button', { name: 'Erna Lind' }).click();
  await page.getByLabel(uiText('clinical.purpose.BTG')).check();
  await page.getByLabel(uiText('doctor.emergency.text')).fill('Found unconscious, nobody can be asked.');
  await press(page, uiText('design.continue'));
  await page.getByLabel(uiText('account.confirm.passphrase')).fill(JOURNEY_PASSPHRASE);
  await press(page, uiText('account.mail.confirm'));
  await see(page, uiText('doctor.request.done'));
  const [request] = await gp.emergencies.of(patient);
  await fixture.nodes.administrators('east')[0].emergencies.countersign(request!);
  await press(page, uiText('doctor.emergency.open'));
  await see(page, 'Penicillin');
  await see(page, uiText('doctor.emergency.surname'));
  await inspect(page, 'other-surname');
  await page.context().close();
});

it('brings the change to the chart once a doctor signs in, and shows it to an administrator', async () => {
  await navigateAndWait(desk, `/doctor/patients/${toHex(patient)}`);
  await see(desk, uiText('desk.details.waiting'));
  gpPage = await signIn('greta');
  await desk.getByText(uiText('desk.details.waiting')).waitFor({ state: 'detached', timeout: 90_000 });
  await navigateAndWait(gpPage, `/doctor/patients/${toHex(patient)}`);
  for (const text of ['LIND, Erna', '030 2222']) await see(gpPage, text);
  await inspect(gpPage, 'changed-chart');

  const office = await signIn(await fixture.administrator('north', 0), 'administrator');
  await navigateAndWait(office, '/administrator/people');
  await office.getByRole('link', { name: 'LIND, Erna (Holm)' }).click();
  await see(office, '030 2222');
  await see(office, uiText('entry.details.forget'));
  await inspect(office, 'changed-person');
  await office.context().close();
});

it('warns of a patient number that is taken, prints a phone number, and leads from the duplicate to the kept record', async () => {
  await navigateAndWait(desk, '/doctor/enrol');
  await fillIdentity(desk, 'Linde');
  await desk.getByLabel(uiText('administrator.profile.number')).fill('p 4411');
  for (const choice of ['#purpose', '#emergency', '#alert-emails']) await desk.locator(choice).check();
  await click(desk, uiText('desk.enrol.action'));
  await see(desk, /already belongs to .*LIND, Erna/);
  await inspect(desk, 'number-taken');
  await click(desk, uiText('desk.match.anyway'));
  const duplicate = await gp.cards.patientOf(await shownCard(desk));
  await desk.getByLabel(uiText('card.phone')).fill('030 9999');
  await expect.poll(() => desk.locator('.card-faces').innerText()).toMatch(/north.*030\s9999/s);
  await inspect(desk, 'card-phone');

  for (const one of [gp, fixture.nodes.administrators('north')[0]])
    await one.cards.close(duplicate, { reason: 'duplicate', survivor: patient });
  await gp.cards.merge(duplicate);
  await navigateAndWait(desk, `/doctor/patients/${toHex(duplicate)}`);
  await see(desk, uiText('team.closed.duplicate'));
  await see(desk, 'LINDE, Erna');
  await inspect(desk, 'merged-duplicate');
  await desk.getByRole('link', { name: uiText('team.closed.survivor') }).click();
  await see(desk, 'LIND, Erna');
  await navigateAndWait(desk, '/doctor/enrol');
  await desk.locator('#find-family').waitFor();
  await expect.poll(() => desk.locator('body').innerText()).not.toMatch(/Linde/i);
});

it('lets the home team refer a patient for good, and tells her so', async () => {
  const ida = await fixture.admit('ida', { role: 'patient', given: 'Ida', family: 'Berg', at: 'north' });
  await writeOwnerOnce(ida, ida.keys.id, {});
  await ida.carePeriods.setHomeTeam({ patient: ida.keys.id, team: practice });
  await navigateAndWait(gpPage, `/doctor/patients/${toHex(ida.keys.id)}`);
  await gpPage.getByRole('tab', { name: uiText('team.care.title') }).click();
  await gpPage.getByRole('link', { name: uiText('team.refer.title') }).click();
  await gpPage.locator('#team').selectOption(toHex(service));
  await gpPage.getByRole('radio', { name: uiText('team.refer.ongoing') }).check();
  await inspect(gpPage, 'refer-ongoing');
  await click(gpPage, uiText('team.refer.action'));
  await see(gpPage, uiText('team.refer.done'));
  await bob.referrals.accept({ patient: ida.keys.id, team: service });

  const page = await signIn('ida', 'patient');
  await navigateAndWait(page, '/patient/sharing');
  await page.locator('summary').getByText(uiText('team.referral.ongoing')).click();
  await see(page, uiText('team.own.ongoing'));
  await inspect(page, 'ongoing');
});

it('tells a lead beforehand why the last colleague with the key cannot be removed', async () => {
  await navigateAndWait(gpPage, '/doctor/team');
  await click(gpPage, `${uiText('team.remove')}: Sami Aho`);
  await gpPage.getByRole('dialog').getByText(uiText('team.remove.last.now')).waitFor();
  await inspect(gpPage, 'last-colleague');
  expect(fixture.complaints).toEqual([]);
});
