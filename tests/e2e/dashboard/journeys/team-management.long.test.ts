/** Administrators set up a team, and a patient controls her teams and card. `PHR_SCREENS=folder` keeps screenshots. */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import {
  applyAsStaff,
  approveApplication,
  JOURNEY_PASSPHRASE,
  navigateAndWait,
  replaceKeysInBrowser,
  signInToHome,
  waitForApproval,
} from '../support/journey-steps.ts';
import { axeViolations, switchLanguage } from '../support/page-checks.ts';
import { openReader } from '../support/record-steps.ts';
import { uiText } from '../support/ui-text.ts';

let fixture: ClockFixture;
let gp: PhrClient, partner: PhrClient, consultant: PhrClient, nurse: PhrClient, maria: PhrClient;
let practice: Uint8Array, ward: Uint8Array;
let card: string;
let office: Page, colleague: Page, mariaPage: Page;

const admit = (given: string, role: 'patient' | 'doctor' | 'staff', at: NodeName) =>
  fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at });
const shown = (page: Page, text: string | RegExp) =>
  page.locator('main').getByText(text).filter({ visible: true }).first();
const see = (page: Page, text: string | RegExp) => shown(page, text).waitFor();
const click = (page: Page, name: string) => page.getByRole('button', { name }).click();
const follow = (page: Page, name: string) => page.locator('main .page').getByRole('link', { name }).click();
const care = () => gp.carePeriods.of(maria.keys.id);

async function signIn(name: string, role: string): Promise<Page> {
  const page = await fixture.window('north');
  await signInToHome(page, name, role);
  return page;
}

async function confirm(page: Page, action: string, subject?: string): Promise<void> {
  await click(page, subject === undefined ? action : `${action}: ${subject}`);
  await page.getByRole('dialog').getByRole('button', { name: action }).click();
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
}

async function inspect(page: Page, name: string): Promise<void> {
  expect.soft(await axeViolations(page), name).toEqual([]);
  const folder = process.env['PHR_SCREENS'];
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    expect.soft(await page.evaluate('document.documentElement.scrollWidth'), name).toBeLessThanOrEqual(width);
    if (folder !== undefined)
      await page.screenshot({ path: join(folder, `${name}-${width}.png`), fullPage: true });
  }
}

/** Approves the one pending act, which must show `detail`. */
async function approve(
  page: Page,
  role: string,
  detail: string | RegExp,
  name: string,
  done = uiText('team.pending.done'),
): Promise<void> {
  await navigateAndWait(page, role === 'doctor' ? '/doctor' : `/${role}/pending`);
  await see(page, detail);
  await inspect(page, name);
  await confirm(page, uiText('team.approve'));
  await see(page, done);
  await see(page, uiText('team.pending.none'));
  await navigateAndWait(page, '/account');
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey team management', 27_100);
  [gp, partner, consultant, nurse, maria] = await Promise.all([
    admit('Greta', 'doctor', 'north'),
    admit('Sami', 'doctor', 'north'),
    admit('Noor', 'doctor', 'east'),
    admit('Nils', 'staff', 'east'),
    admit('Maria', 'patient', 'north'),
  ]);
  ward = await foundTeam('Ward 4', fixture.nodes.administrators('east'), [consultant, nurse], {});
});
afterAll(() => fixture?.close());

describe('an institution', () => {
  beforeAll(async () => {
    office = await signIn(await fixture.administrator('north', 0), 'administrator');
    colleague = await signIn(await fixture.administrator('north', 1), 'administrator');
  });

  it('registers, approves and counts a nurse, a receptionist and a program', async () => {
    for (const job of ['Nursing', 'Reception', 'Laboratory']) {
      const page = await fixture.window('north');
      const { id } = await applyAsStaff(
        page,
        { account: job.toLowerCase(), given: job, family: 'North' },
        job,
      );
      for (const administrator of [office, colleague]) await approveApplication(administrator, id);
      await waitForApproval(page, 'doctor');
      await page.close();
    }
    await navigateAndWait(office, '/administrator');
    const tile = office.locator('.figures li', { hasText: uiText('administrator.count.staff') });
    expect(await tile.locator('.value').innerText()).toBe('3');
    await inspect(office, 'office-home');
  });

  it('creates a team once a second administrator approves it', async () => {
    await navigateAndWait(office, '/administrator/teams');
    await follow(office, uiText('team.create'));
    await click(office, uiText('team.form.action'));
    await see(office, uiText('team.form.name.missing'));
    await see(office, uiText('archive.field.missing'));
    await office.locator('#archive').selectOption('');
    await office.locator('#team-name').fill('Day Clinic');
    await office.getByRole('checkbox', { name: /Greta Lind/ }).check();
    await inspect(office, 'create');
    await click(office, uiText('team.form.action'));
    await follow(office, uiText('team.pending.title'));
    await see(office, uiText('team.pending.waits.colleague'));
    expect(await gp.teams.mine()).toEqual([]);
    await approve(colleague, 'administrator', 'Greta Lind', 'approve-team');
    practice = (await gp.teams.mine())[0]!.id;
    await gp.teams.addMembers(practice, [partner.keys.id]);
  });

  it('replaces a lead with another member', async () => {
    await navigateAndWait(office, '/administrator/teams');
    await inspect(office, 'teams');
    await follow(office, 'Day Clinic');
    await office.getByRole('checkbox', { name: /Greta Lind/ }).uncheck();
    await office.getByRole('checkbox', { name: /Sami Lind/ }).check();
    expect(await office.getByRole('checkbox').count()).toBe(2);
    await inspect(office, 'settings');
    await click(office, uiText('team.form.action'));
    await see(office, uiText('team.form.done'));
    await approve(colleague, 'administrator', /Currently: .*Greta Lind/, 'approve-leads');
    expect((await gp.teams.mine())[0]?.members.filter(({ isLead }) => isLead)).toMatchObject([
      { person: partner.keys.id },
    ]);
    await colleague.close();
  });

  it('a card issued by an administrator needs a doctor’s approval and is then on hold, and a death needs an administrator’s approval', async () => {
    const profile = { family: 'Vogel', given: 'Erna', birthDate: '1941-03-02' };
    const { patient } = await gp.cards.enrol({ profile, team: practice, emergency: false });
    const issued = await fixture.nodes.administrators('north')[1].cards.issue(patient);
    const gpPage = await signIn('greta', 'doctor');
    await see(gpPage, uiText('team.pending.lead'));
    await approve(gpPage, 'doctor', 'VOGEL, Erna', 'approve-card', uiText('team.pending.done.held'));
    await navigateAndWait(gpPage, '/doctor');
    await see(gpPage, /admits nobody until/);
    await inspect(gpPage, 'card-on-hold');
    expect(await gp.cards.patientOf(issued.card)).toEqual(patient);
    await gp.cards.close(patient, { reason: 'death', survivor: null });
    await approve(office, 'administrator', 'VOGEL, Erna', 'approve-death');
    expect((await gp.carePeriods.of(patient)).closure?.reason).toBe('death');
    await Promise.all([office.close(), gpPage.close()]);
  });
});

describe('patient pages', () => {
  beforeAll(async () => {
    practice = await foundTeam('Elm Street', fixture.nodes.administrators('north'), [gp, partner], {});
  });

  it('lets a patient choose a home team and print a card, and tells her when it is used', async () => {
    const page = (mariaPage = await signIn('maria', 'patient'));
    await navigateAndWait(page, '/patient/sharing');
    await see(page, uiText('team.own.none'));
    await page.getByText(uiText('team.own.choose')).click();
    await page.locator('#team').selectOption(toHex(practice));
    await confirm(page, uiText('team.give-home'));
    await openReader(page, 'Elm Street');
    await see(page, uiText('team.own.no-end'));
    await navigateAndWait(page, '/patient/card');
    await confirm(page, uiText('team.new-card'));
    card = await page.locator('.card-code').innerText();
    await see(page, 'LIND, Maria');
    await inspect(page, 'card');

    await navigateAndWait(page, '/patient');
    await nurse.carePeriods.admit({ card, team: ward });
    await see(page, uiText('team.card-use.title'));
    await inspect(page, 'home');
    await click(page, uiText('team.card-use.seen'));
    await shown(page, uiText('team.card-use.title')).waitFor({ state: 'hidden' });
    await navigateAndWait(page, '/patient/accesses');
    await shown(page, uiText('team.history.keys')).click();
    await see(page, /Nils Lind.* got the keys .*Ward 4/);
    await inspect(page, 'history');
    await shown(page, uiText('team.history.card')).click();
    await shown(page, /Nils Lind.* used your card .*Ward 4/).click();
    await follow(page, uiText('patient.line.unknown.team'));
    await openReader(page, 'Ward 4');
    await see(page, uiText('team.ground.card'));
    await inspect(page, 'own-teams');
  });

  it('lets the patient block a team, unblock it and end its access', async () => {
    await confirm(mariaPage, uiText('team.bar'), 'Ward 4');
    const tag = mariaPage.getByText(uiText('access.team.barred'), { exact: true });
    await tag.waitFor();
    await switchLanguage(mariaPage, 'ar');
    await inspect(mariaPage, 'barred-arabic');
    await switchLanguage(mariaPage, 'en');
    await expect(nurse.carePeriods.admit({ card, team: ward })).rejects.toMatchObject({
      api: { facts: { refusal: 'team-barred' } },
    });
    await openReader(mariaPage, uiText('access.team.barred'));
    await confirm(mariaPage, uiText('team.unbar'));
    await tag.waitFor({ state: 'hidden' });
    await openReader(mariaPage, 'Ward 4');
    await confirm(mariaPage, uiText('team.end'), 'Ward 4');
    expect(await care()).toMatchObject({ barred: [], periods: [{ team: practice }] });
  });

  it('hands the patient over to a new home team with a letter, but only with her card', async () => {
    const gpPage = await signIn('greta', 'doctor');
    await navigateAndWait(gpPage, `/doctor/patients/${clientIdHex(maria)}?form=referral`);
    await gpPage.locator('#team').selectOption(toHex(ward));
    await gpPage.getByLabel(uiText('team.refer.home')).check();
    await gpPage.locator('#letter').fill('Moving east.');
    await click(gpPage, uiText('team.refer.action'));
    await see(gpPage, uiText('team.refer.letter.saved'));
    await inspect(gpPage, 'handover-refused');
    await gpPage.locator('#card').fill(card);
    await click(gpPage, uiText('team.refer.action'));
    await see(gpPage, uiText('team.refer.handed-over'));
    expect((await care()).periods).toMatchObject([{ team: ward, untilMs: null }]);
    await inspect(gpPage, 'handover');
    const { resources } = await consultant.searchResources({
      patient: maria.keys.id,
      type: 'DocumentReference',
    });
    expect(resources).toHaveLength(1);
    expect(await gpPage.locator('main').getByRole('alert').count()).toBe(0);
    await gpPage.close();
  });

  it("shows the guardian when the patient's card was used, and lets him manage the patient's teams and card", async () => {
    const [patient, guardian] = [maria.keys.id, (await admit('Olof', 'patient', 'north')).keys.id];
    const [first, second] = fixture.nodes.administrators('north');
    await first.guardians.propose({ patient, guardian, untilMs: Date.now() + 30 * 86_400_000 });
    await second.guardians.confirm(patient, guardian);
    await maria.guardians.accept(guardian);
    const page = await signIn('olof', 'patient');
    await see(page, /Greta Lind.* used the patient’s card/);
    await follow(page, uiText('team.card-use.unknown'));
    await page.getByText(uiText('team.own.choose')).click();
    await page.locator('#team').selectOption(toHex(practice));
    await inspect(page, 'guardian');
    await confirm(page, uiText('team.bar'), 'Elm Street');
    await follow(page, uiText('access.elsewhere'));
    await confirm(page, uiText('team.cancel-card'));
    expect(await care()).toMatchObject({ card: null, barred: [practice] });
    await confirm(page, uiText('team.new-card'));
    expect(await gp.cards.patientOf(await page.locator('.card-code').innerText())).toEqual(patient);
    await page.close();
  });

  it("lists the patient's team and card after she replaces her keys, and lets her revoke both from that page", async () => {
    const ida = await admit('Ida', 'patient', 'north');
    const patient = ida.keys.id;
    await ida.carePeriods.open({ patient, team: ward });
    await ida.cards.issue(patient);
    const page = await signIn('ida', 'patient');
    await navigateAndWait(page, '/account/keys');
    await page.locator('#current').fill(JOURNEY_PASSPHRASE);
    await page.locator('#current').press('Enter');
    await replaceKeysInBrowser(page, 'ida', 'seven herons under the bridge');
    await see(page, 'Ward 4');
    await inspect(page, 'access-review');
    await confirm(page, uiText('team.bar'), 'Ward 4');
    await confirm(page, uiText('team.cancel-card'));
    await shown(page, uiText('team.cancel-card')).waitFor({ state: 'hidden' });
    expect(await gp.carePeriods.of(patient)).toMatchObject({ card: null, periods: [] });
    expect(fixture.complaints).toEqual([]);
  });
});
