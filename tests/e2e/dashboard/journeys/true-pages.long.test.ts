/** What one person does, as the other person's pages tell it. `PHR_SCREENS=folder` keeps a screenshot of each page. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import { signInWithForm } from '../support/dashboard-fixture.ts';
import { click, inspect, see } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

let fixture: ClockFixture;
let maria: PhrClient, alice: PhrClient, bob: PhrClient, erik: PhrClient;
let office: PhrClient;
let hers: Page, alicePage: Page, officePage: Page;
let chart: string;
let ward: Uint8Array, medicine: Uint8Array;

const admit = (given: string, role) =>
  fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at: 'north' });
const inDays = (days: number) => fixture.nodes.clock.now() + days * DAY_MS;
const mainText = async (page: Page) =>
  (await page.locator('main').innerText()).replaceAll(/[\u2066-\u2069]/g, '');
const count = async (page: Page, text: string) => (await mainText(page)).split(text).length - 1;

async function signIn(name: string, home = 'doctor'): Promise<Page> {
  const page = await fixture.window('north');
  await signInToHome(page, name, home);
  return page;
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey true pages', 29_900);
  [office] = fixture.nodes.administrators('north');
  [maria, alice, bob, erik] = await Promise.all([
    admit('Maria', 'patient'),
    ...['Alice', 'Bob', 'Erik'].map((name) => admit(name, 'doctor')),
  ]);
  await office.care.assign(maria.keys.id, alice.keys.id);
  await maria.care.acceptAssignment(alice.keys.id, { writeName: true });
  ({ recordId: medicine } = await maria.chart().create({
    resourceType: 'MedicationStatement',
    status: 'active',
    medicationCodeableConcept: { text: 'Amoxicillin 500 mg' },
  }));
  await maria.emergencies.allow(maria.keys.id);
  ward = await foundTeam(
    'Ward 4',
    fixture.nodes.administrators('north'),
    [erik, await admit('Nils', 'staff')],
    {},
  );
  chart = `/doctor/patients/${clientIdHex(maria)}`;
  hers = await signIn('maria', 'patient');
  alicePage = await signIn('alice');
  officePage = await signIn(await fixture.administrator('north', 0), 'administrator');
});
afterAll(() => fixture.close());

it('a new allergy marks the current medicine, in the form and in both people’s lists', async () => {
  await navigateAndWait(alicePage, `${chart}?form=allergy`);
  await alicePage.getByLabel(uiText('entry.allergy.name')).fill('Amoxicillin');
  await see(alicePage, uiText('entry.check.taken'));
  await inspect(alicePage, 'allergy-form');
  await alicePage.getByRole('button', { name: uiText('entry.save'), exact: true }).click();
  await see(alicePage, uiText('entry.done'));
  for (const page of [alicePage, hers]) await see(page, /matches a recorded allergy/i);
  await inspect(alicePage, 'allergy-saved');
});

it('a potassium of 41 asks first, and its page says who acknowledged it, with the comment', async () => {
  await navigateAndWait(alicePage, `${chart}?form=result`);
  await alicePage.locator('#test').selectOption('Potassium');
  await alicePage.locator('#value').fill('41');
  const save = alicePage.getByRole('button', { name: uiText('entry.save'), exact: true });
  await save.click();
  await see(alicePage, uiText('entry.result.unlikely.unconfirmed'));
  await inspect(alicePage, 'potassium');
  await alicePage.getByLabel(uiText('entry.result.unlikely.confirm')).check();
  await save.click();
  await see(alicePage, uiText('entry.done'));
  const [{ hit }] = (await alice.alerts.list({ patient: maria.keys.id, sinceMs: 0 })).alerts;
  await navigateAndWait(alicePage, `${chart}/records/${toHex(hit.recordId)}`);
  await alicePage
    .getByRole('button', { name: uiText('urgent.comment') })
    .first()
    .click();
  const dialog = alicePage.getByRole('dialog', { name: /LIND, Maria/ });
  await dialog.getByLabel(uiText('urgent.comment.label'), { exact: true }).fill('Phoned her, repeat today');
  await dialog.getByRole('button', { name: uiText('urgent.acknowledge') }).click();
  await see(alicePage, /Acknowledged by .?Alice Lind/);
  await see(alicePage, 'Phoned her, repeat today');
  await inspect(alicePage, 'acknowledged');
});

it('an extended share is one share, and says what it lacks', async () => {
  const shares = alice.chart({ patient: maria.keys.id });
  const terms = {
    delegate: bob.keys.id,
    categories: ['allergy'],
    letter: { message: 'Second opinion, please' },
  };
  const first = await shares.share({ ...terms, expiresAtMs: inDays(7) });
  const { grant } = await shares.lengthenShare({ grant: first.grant, expiresAtMs: inDays(30) });
  const page = await signIn('bob');
  const base = `/doctor/shared/${toHex(grant)}`;
  for (const path of ['/doctor/patients', base]) {
    await navigateAndWait(page, path);
    await see(page, terms.letter.message);
    expect(await count(page, 'Alice Lind')).toBeLessThanOrEqual(path === base ? 2 : 1);
    expect(await count(page, terms.letter.message)).toBe(1);
  }
  await inspect(page, 'extended-share');
  await navigateAndWait(page, `${base}?tab=timeline&words=fracture`);
  await see(page, uiText('record.list.no-words.shared'));
  await navigateAndWait(page, `${base}/records/${toHex(medicine)}`);
  await see(page, uiText('record.missing.shared'));
  await inspect(page, 'unshared-entry');
  await shares.revoke(grant);
  await navigateAndWait(alicePage, '/doctor/delegations');
  await see(alicePage, uiText('sharing.state.revoked'));
  expect(await count(alicePage, 'Bob Lind')).toBe(1);
});

it('she and an auditor see who looked at what, in one line for a visit', async () => {
  const request = { patient: maria.keys.id, reason: 'ETREAT', text: 'Unconscious.', lifetimeMs: DAY_MS };
  await office.emergencies.countersign((await erik.emergencies.request(request)).emergency);
  const page = await signIn('erik');
  await navigateAndWait(page, '/doctor/emergency');
  await click(page, uiText('doctor.emergency.open'));
  await see(page, /matches a recorded allergy/i);
  await navigateAndWait(hers, '/patient/accesses');
  const lines = [
    uiText('patient.accesses.viewed.emergency', { name: 'Erik Lind' }),
    uiText('patient.accesses.viewed.shared', { name: 'Bob Lind' }),
    uiText('patient.accesses.viewed', { name: 'Alice Lind' }),
    uiText('patient.act.grant.lengthen', { name: 'Alice Lind', subject: 'Bob Lind' }),
  ];
  for (const line of lines) await see(hers, line);
  for (const text of ['opened your emergency summary', 'Alice Lind looked', 'shared with', 'stopped a share'])
    expect.soft(await count(hers, text), text).toBe(1);
  expect.soft(await count(hers, 'Erik Lind’s app')).toBe(0);
  await hers.getByText(uiText('patient.accesses.readers')).click();
  await expect.poll(() => count(hers, 'opened your emergency summary')).toBe(2);
  await hers.locator('summary', { hasText: lines[0] }).click();
  await see(hers, 'Patient summary');
  await inspect(hers, 'history');

  await admit('Audrey', 'auditor');
  const audit = await signIn('audrey', 'auditor');
  await audit.locator('#concerning').fill(clientIdHex(maria));
  await audit.getByText(uiText('auditor.readers'), { exact: true }).first().click();
  await expect.poll(() => count(audit, uiText('auditor.access.view'))).toBe(6);
  await inspect(audit, 'auditor');
});

it('the notice of a failed referral goes when it is sent again', async () => {
  await navigateAndWait(alicePage, `${chart}?form=referral`);
  await alicePage.locator('#team').selectOption(toHex(ward));
  const refusal = { error: { code: 'storage-full', message: 'Full.', safe: '', action: '' } };
  await alicePage
    .context()
    .route('**/api/v1/transactions', (route) => route.fulfill({ status: 507, json: refusal }));
  await click(alicePage, uiText('team.refer.action'));
  await see(alicePage, uiText('team.refer.letter.saved'));
  await inspect(alicePage, 'referral-failed');
  await alicePage.context().unroute('**/api/v1/transactions');
  await navigateAndWait(alicePage, '/doctor');
  await see(alicePage, uiText('unsaved.failed'));
  await inspect(alicePage, 'referral-notice');
  await alicePage.getByRole('link', { name: uiText('unsaved.open') }).click();
  await expect.poll(() => alicePage.locator('#team').inputValue()).toBe(toHex(ward));
  await click(alicePage, uiText('team.refer.action'));
  await see(alicePage, uiText('team.refer.done'));
  await inspect(alicePage, 'referral-sent');
  await navigateAndWait(alicePage, '/doctor');
  expect(await alicePage.getByText(uiText('unsaved.failed')).count()).toBe(0);
});

it('an applicant gets no form of her role, and reads why she was declined', async () => {
  const applicant = fixture.nodes.client(fixture.nodes.person('otto'), 'north');
  const profile = { ...emptyProfile, given: 'Otto', family: 'Lind' };
  await applicant.people.register({ role: 'patient', home: office.nodeId, profile });
  await applicant.account.addPassphrase({ name: 'otto', passphrase: JOURNEY_PASSPHRASE });
  const page = await signIn('otto', 'account/application');
  await navigateAndWait(page, '/patient/records?form=reading');
  await see(page, uiText('account.state.pending'));
  await inspect(page, 'applicant');
  await office.people.refuse(applicant.keys.id, 'The passport has expired.');
  await signInWithForm(page, 'otto', JOURNEY_PASSPHRASE);
  await see(page, 'The passport has expired.');
  await inspect(page, 'declined');
});

it('an administrator is told that a card patient cannot accept a doctor, and that a lead is suspended', async () => {
  const profile = { given: 'Erna', family: 'Vogel', birthDate: '1941-03-02' };
  const { patient } = await erik.cards.enrol({ profile, team: ward, emergency: false });
  await navigateAndWait(officePage, `/administrator/people/${toHex(patient)}/assign`);
  await see(officePage, uiText('administrator.assign.card'));
  await inspect(officePage, 'card-patient');
  await office.people.suspend(erik.keys.id, 'The licence has lapsed.');
  await navigateAndWait(officePage, `/administrator/teams/${toHex(ward)}`);
  await see(officePage, uiText('team.no-lead'));
  await officePage.getByRole('row', { name: /Erik Lind.*Suspended/ }).waitFor();
  await inspect(officePage, 'suspended-lead');
  const page = await fixture.window('north');
  await signInWithForm(page, 'erik', JOURNEY_PASSPHRASE);
  await see(page, 'The licence has lapsed.');
  await inspect(page, 'suspended');
});

it('a researcher’s request says that its participant has withdrawn', async () => {
  const rosa = await admit('Rosa', 'researcher');
  const study = {
    protocol: 'P-1',
    title: 'Pulse',
    summary: 'Why.',
    categories: ['vital-signs'],
    managers: [],
  };
  await rosa.studies.invite({
    patient: maria.keys.id,
    to: maria.keys.id,
    study: { ...study, endsAtMs: inDays(90) },
  });
  await maria.studies.accept((await rosa.sharing.sent())[0].id);
  await maria.chart().revoke((await maria.chart().shares())[0].grant);
  const page = await signIn('rosa', 'researcher');
  await navigateAndWait(page, '/researcher/requests');
  await see(page, uiText('researcher.request.revoked'));
  await inspect(page, 'withdrawn');
  expect(fixture.complaints).toEqual([]);
});
