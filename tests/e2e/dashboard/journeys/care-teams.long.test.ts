/**
 * Follows a patient who never signs in, from enrolment until she claims her account. `PHR_SCREENS=folder`
 * keeps a screenshot of each page.
 */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { HEART_RATE, measure, measureBloodPressure } from '#client/clinical';
import type { PhrClient } from '#client/sdk';
import {
  OXYGEN_SATURATION,
  RESPIRATION,
  TEMPERATURE,
} from '../../../../client/clinical/codes/vital-sign-codes.ts';
import { foundTeam } from '../../../support/jobless-staff.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import {
  admit,
  click,
  confirm,
  fillIdentity,
  finishClaim,
  inspect,
  scan,
  SCREENS,
  see,
  shownCard,
  startClaim,
} from '../support/desk-steps.ts';
import { findWrappedLabels } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

const DAY_MS = 24 * 3_600_000;

let fixture: ClockFixture;
let gp: PhrClient, successor: PhrClient, consultant: PhrClient;
let ward: Uint8Array, patient: Uint8Array;
let card: string, chart: string;
let gpPage: Page, nursePage: Page, consultantPage: Page;

const hire = (given: string, role: 'doctor' | 'staff', at: NodeName) =>
  fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at });

async function signIn(name: string, at: NodeName, home = 'doctor'): Promise<Page> {
  const page = await fixture.window(at);
  await signInToHome(page, name, home);
  return page;
}

async function openCareTeams(page: Page): Promise<void> {
  await navigateAndWait(page, chart);
  await page.getByRole('tab', { name: uiText('team.care.title') }).click();
  await see(page, 'Elm Street');
}

async function writeNote(page: Page, title: string): Promise<void> {
  await navigateAndWait(page, `${chart}?form=note`);
  await page.locator('#note-title').fill(title);
  await page.locator('#note-text').fill('Comfortable.');
  await click(page, uiText('doctor.note.action'));
  await see(page, uiText('doctor.note.done'));
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey teams', 27_300);
  const [desk, nurse] = await Promise.all([hire('Rosa', 'staff', 'north'), hire('Nils', 'staff', 'east')]);
  [gp, successor, consultant] = await Promise.all([
    hire('Greta', 'doctor', 'north'),
    hire('Sami', 'doctor', 'north'),
    hire('Noor', 'doctor', 'east'),
  ]);
  ward = await foundTeam('Ward 4', fixture.nodes.administrators('east'), [consultant, nurse], {});
  await foundTeam('Elm Street', fixture.nodes.administrators('north'), [gp, desk], {});
  await Promise.all(
    fixture.nodes.plan.nodes.map(({ name }) =>
      fixture.nodes.administrators(name as NodeName)[0].identities.ensureKey(),
    ),
  );
});
afterAll(() => fixture?.close());

it('lets the receptionist enrol the patient in one form, and print the card after closing the tab', async () => {
  const first = await signIn('rosa', 'north');
  await navigateAndWait(first, '/doctor/enrol');
  await click(first, uiText('desk.enrol.action'));
  await see(first, uiText('doctor.find.missing'));
  await fillIdentity(first);
  await first.locator('#purpose').check();
  await first.locator('#emergency').check();
  await first.locator('#alert-emails-no').check();
  await click(first, uiText('desk.enrol.action'));
  card = await shownCard(first);
  await first.close();
  await first.context().clearCookies();

  const page = await first.context().newPage();
  await signInToHome(page, 'rosa', 'doctor');
  await navigateAndWait(page, '/doctor/enrol');
  await see(page, uiText('desk.kept'));
  await inspect(page, 'enrol');
  await click(page, uiText('desk.kept.open'));
  expect(await shownCard(page)).toBe(card);
  await page.locator('svg.qr').waitFor();
  await inspect(page, 'card');
  await page.emulateMedia({ media: 'print' });
  expect(await page.locator('body').innerText()).toBe(await page.locator('.card-sheet').innerText());
  if (SCREENS !== undefined) await page.pdf({ path: join(SCREENS, 'card.pdf'), format: 'A4' });
  await page.emulateMedia({ media: 'screen' });
  await click(page, uiText('desk.enrol.handed'));
  await page.locator('#find-family').waitFor();
  patient = await gp.cards.patientOf(card);
  expect((await gp.carePeriods.of(patient)).emergency).not.toBeNull();
  expect(await page.getByText(uiText('desk.kept')).count()).toBe(0);
  await page.close();
});

it("lets the patient's doctor record an allergy and the patient's consent to alerts, and send a referral letter", async () => {
  gpPage = await signIn('greta', 'north');
  await see(gpPage, uiText('urgent.none'));
  await see(gpPage, uiText('news.none'));
  await inspect(gpPage, 'practice-home');
  await navigateAndWait(gpPage, '/doctor/patients');
  await gpPage.getByRole('main').getByRole('searchbox').fill('ogel');
  await see(gpPage, 'Vogel, Erna');
  await inspect(gpPage, 'my-patients-search');
  chart = await admit(gpPage, card);
  await navigateAndWait(gpPage, `${chart}?form=allergy`);
  await gpPage.locator('#name').fill('Penicillin');
  await click(gpPage, uiText('entry.save'));
  await see(gpPage, uiText('entry.done'));
  await openCareTeams(gpPage);
  await confirm(gpPage, uiText('team.consent'));
  expect((await gp.alerts.notices(patient)).isOn).toBe(true);
  await gpPage.getByRole('link', { name: uiText('team.refer.title') }).click();
  await gpPage.locator('#team').selectOption(toHex(ward));
  await gpPage.getByRole('radio', { name: uiText('team.refer.urgent') }).check();
  await gpPage.locator('#letter').fill('Palpitations since Monday.');
  await inspect(gpPage, 'refer');
  await click(gpPage, uiText('team.refer.action'));
  await see(gpPage, uiText('team.refer.done'));
});

it('shows the night nurse the allergy and the letter, but nothing that is for doctors only', async () => {
  nursePage = await signIn('nils', 'east');
  await see(nursePage, 'Palpitations since Monday.');
  await nursePage.locator('nav a[href="/doctor"] .count').waitFor();
  await inspect(nursePage, 'referral-task');
  await navigateAndWait(nursePage, '/doctor/patients');
  await see(nursePage, 'Penicillin');
  await nursePage.locator('tbody [data-level=urgent]').waitFor();
  await inspect(nursePage, 'ward');
  await nursePage.getByRole('main').getByRole('searchbox').fill('vog');
  await nursePage.getByRole('link', { name: 'VOGEL, Erna' }).waitFor();
  await nursePage.getByRole('main').getByRole('searchbox').fill('sandvik');
  await see(nursePage, uiText('doctor.patients.unfound'));
  await inspect(nursePage, 'stranger');
  await nursePage.getByRole('main').getByRole('searchbox').fill('');
  await nursePage.getByRole('link', { name: 'VOGEL, Erna' }).click();
  await see(nursePage, 'Palpitations since Monday.');
  expect(
    await nursePage.locator('a[href*="delegations"], a[href*="/shares"], a[href$="/drug"]').count(),
  ).toBe(0);
  await writeNote(nursePage, 'Night round');
  await navigateAndWait(nursePage, `${chart}?form=referral`);
  await see(nursePage, uiText('entry.unavailable'));
});

it('lets the nurse accept the referral, shows the acceptance to the referrer, and lists the latest observations', async () => {
  await navigateAndWait(nursePage, '/doctor');
  await click(nursePage, uiText('team.referral.accept'));
  await see(nursePage, uiText('team.referral.done'));
  await navigateAndWait(gpPage, '/doctor');
  await openCareTeams(gpPage);
  await see(gpPage, /Accepted by.*Nils Lind/);
  await inspect(gpPage, 'referral-accepted');
  const taken = {
    subject: `Patient/${toHex(patient)}`,
    effective: new Date().toISOString(),
    performer: 'Practitioner/1',
  };
  // The set scores 4 in NEWS2, so only the referral could make the row urgent.
  await consultant.createResource(measure(HEART_RATE, { value: 108 }, taken), { patient });
  for (const [sign, value] of [
    [RESPIRATION, 22],
    [OXYGEN_SATURATION, 94],
    [TEMPERATURE, 37.9],
  ] as const)
    await consultant.createResource(measure(sign, { value }, taken), { patient });
  await consultant.createResource(measureBloodPressure({ value: 128 }, { value: 82 }, taken), { patient });
  await navigateAndWait(nursePage, '/doctor/patients');
  await see(nursePage, '128/82');
  expect(await nursePage.locator('tbody [data-level=urgent]').count()).toBe(0);
  expect(await findWrappedLabels(nursePage)).toEqual([]);
  await inspect(nursePage, 'ward-observations');
});

it('lets the nurse acknowledge an urgent result', async () => {
  await navigateAndWait(nursePage, '/doctor');
  consultantPage = await signIn('noor', 'east');
  await navigateAndWait(consultantPage, `${chart}?form=result`);
  await consultantPage.locator('#test').selectOption('Potassium');
  await consultantPage.locator('#value').fill('7.1');
  await consultantPage.locator('#unit').selectOption('mmol/L');
  await consultantPage.locator('#flag').selectOption('AA');
  await click(consultantPage, uiText('entry.save'));
  await see(nursePage, 'VOGEL, Erna');
  await inspect(nursePage, 'urgent');
  await click(nursePage, uiText('urgent.acknowledge'));
  await see(nursePage, uiText('urgent.none'));
  expect((await consultant.alerts.notices(patient)).open).toEqual([]);
});

it("ends the ward's access to the chart at discharge", async () => {
  await openCareTeams(nursePage);
  await inspect(nursePage, 'care');
  await confirm(nursePage, uiText('team.discharge'));
  await see(nursePage, uiText('doctor.patients.none'));
  await navigateAndWait(nursePage, chart);
  await see(nursePage, uiText('team.no-access'));
  expect(await nursePage.getByText('Penicillin').count()).toBe(0);
});

it("warns that a summary-only referral is about to end, and opens the full record with the patient's card", async () => {
  // The referral form always gives 92 days.
  await gp.carePeriods.open({ patient, team: ward, scope: 'summary', untilMs: Date.now() + 3 * DAY_MS });
  await nursePage.close();
  nursePage = await signIn('nils', 'east');
  await navigateAndWait(nursePage, '/doctor/patients');
  await see(nursePage, uiText('team.ending'));
  await navigateAndWait(nursePage, chart);
  await see(nursePage, uiText('team.summary'));
  await see(nursePage, 'Penicillin');
  await inspect(nursePage, 'summary');
  expect(await nursePage.getByText(uiText('record.results.latest')).count()).toBe(0);
  await writeNote(nursePage, 'Follow-up call');
  await nursePage.getByRole('link', { name: uiText('doctor.note.open') }).click();
  await see(nursePage, 'Comfortable.');
  await navigateAndWait(nursePage, '/doctor/admit');
  await nursePage.locator('#card').fill('not a card');
  await click(nursePage, uiText('team.admit.action'));
  await nursePage
    .locator('main')
    .getByRole('alert')
    .getByText(uiText('error.input-invalid.card-unreadable.message'))
    .waitFor();
  await inspect(nursePage, 'admit');
  await nursePage.locator('#card').fill(card);
  await nursePage.locator('#card').press('Enter');
  await see(nursePage, 'Potassium');
  await nursePage.close();
});

it('lets the consultant request an extension of the care period', async () => {
  const page = consultantPage;
  await openCareTeams(page);
  await confirm(page, uiText('team.extend'));
  await see(page, uiText('team.extend.done'));
  const [office] = fixture.nodes.administrators('east');
  expect(await office.teams.pending(office.nodeId)).toMatchObject([{ kind: 'care.extend' }]);
  await page.close();
});

it("lets the patient's doctor retire and hand over to a colleague", async () => {
  await navigateAndWait(gpPage, '/doctor/team');
  await gpPage.locator('#colleague').selectOption(clientIdHex(successor));
  await confirm(gpPage, uiText('team.add'));
  await confirm(gpPage, uiText('team.promote'), 'Sami Lind');
  await inspect(gpPage, 'members');
  await confirm(gpPage, uiText('team.remove'), 'Greta Lind');
  await see(gpPage, uiText('team.none'));
  await gpPage.close();
  const page = await signIn('sami', 'north');
  await navigateAndWait(page, '/doctor/patients');
  await page.getByRole('radio', { name: 'Elm Street' }).check();
  await see(page, 'Penicillin');
  await expect.poll(() => successor.teams.mine()).toMatchObject([{ keyNumber: 2 }]);
  await page.close();
});

it('shows the patient her whole record and its past key holders when she claims her account a year later', async () => {
  const [first, second] = await Promise.all([
    fixture.administrator('north', 0),
    fixture.administrator('north', 1),
  ]);
  fixture.nodes.pass(365 * DAY_MS);
  const office = await signIn(first, 'north', 'administrator');
  const code = await startClaim(await fixture.window('north'), office, card.toLowerCase());
  await office.close();
  const desk = await signIn('rosa', 'north');
  await navigateAndWait(desk, '/doctor/confirm');
  await scan(desk, card);
  await see(desk, uiText('desk.confirm.claim'));
  await inspect(desk, 'consent');
  await confirm(desk, uiText('desk.consent-claim'));
  await desk.close();
  fixture.nodes.pass(8 * DAY_MS);
  const page = await fixture.window('north');
  await finishClaim(page, await signIn(second, 'north', 'administrator'), code);
  await inspect(page, 'unlock');
  await scan(page, card);
  await see(page, uiText('desk.offer'));
  await navigateAndWait(page, '/patient/records');
  await page.getByRole('tab', { name: uiText('record.timeline') }).click();
  for (const text of [
    'Penicillin',
    uiText('team.refer.letter'),
    'Night round',
    'Potassium',
    'Follow-up call',
  ])
    await see(page, text);
  // Like a worklist that finds nothing to show, this gets the keys and opens no record.
  const checker = fixture.nodes.client(fixture.nodes.person('sami'), 'north');
  await checker.records.search({ patient, categories: ['allergy'], keywords: '*' }, { reports: 'openings' });
  await navigateAndWait(page, '/patient/accesses');
  await see(page, /Automatic checks by Elm Street.*Sami Lind/);
  await inspect(page, 'automatic-checks');
  await page.getByText(uiText('team.history.keys'), { exact: true }).click();
  for (const [name, team] of [
    ['Nils', 'Ward 4'],
    ['Noor', 'Ward 4'],
    ['Greta', 'Elm Street'],
    ['Sami', 'Elm Street'],
  ])
    await see(page, new RegExp(`${name} Lind.*got the keys.*${team}`));
  await inspect(page, 'history');
  await navigateAndWait(page, '/patient');
  await inspect(page, 'claimed');
  await page.getByRole('link', { name: uiText('desk.offer.action') }).click();
  await confirm(page, uiText('team.new-card'));
  expect(await successor.cards.patientOf(await shownCard(page))).toEqual(patient);
  await expect(successor.cards.patientOf(card)).rejects.toMatchObject({ facts: { what: 'card blocked' } });
  expect(fixture.complaints).toEqual([]);
});
