/** North's node dies, and later hangs. Its staff go on working at east, their stand-in, and are led back. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../../../scripts/devnet/found-team.ts';
import { signalNode } from '../../../../scripts/devnet/processes/lifecycle.ts';
import { until } from '../../../until.ts';
import { DashboardFixture } from '../support/dashboard-fixture.ts';
import { click, fillIdentity, inspect, see, shownCard } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, openWindow, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

const NAMES = { home: 'north', here: 'east', name: 'east' };
const FORMER_PASSPHRASE = 'a first attempt at a passphrase';
const NOTES = {
  queued: 'Queued at north before she left.',
  typed: 'Typed at north and left open.',
  saved: 'Comfortable during the outage.',
  stranded: 'Queued at east without a connection.',
  draft: 'Half a sentence at east, when',
};

let fixture: DashboardFixture;
let ada: PhrClient, sam: PhrClient;
/** Ilse is Ada's patient at north, and Erna is Sam's at south. */
let ilse: Uint8Array, erna: Uint8Array;
/** Two tabs of one browser. */
let home: Page, guest: Page;

const chart = (): string => `/doctor/patients/${toHex(ilse)}`;
const shown = (page: Page, key: Parameters<typeof uiText>[0]) =>
  page.getByText(uiText(key, NAMES)).filter({ visible: true }).first().waitFor();
const administrators = (at: string) =>
  Promise.all(fixture.node(at).administrators.map((name) => fixture.client(name, at)));
const adaAtEast = () => fixture.client('Ada', 'east');

async function hire(given: string, at: string): Promise<PhrClient> {
  const client = await fixture.client(given, at);
  const profile = { ...emptyProfile, given, family: 'Lind', speciality: 'Cardiology' };
  await client.people.register({ role: 'doctor', home: client.nodeId, profile });
  await fixture.approve(toHex(client.keys.id), at);
  return client;
}

/** Founds a team, and enrols a patient who has an allergy and can be found by name. */
async function openWard(at: string, lead: PhrClient, given: string, family: string): Promise<Uint8Array> {
  const partner = await hire(`Partner at ${at}`, at);
  const team = await foundTeam(`Ward ${at}`, await administrators(at), [lead, partner], {});
  const birthDate = '1941-03-02';
  const identity = { familyName: family, givenNames: given, birthDate };
  const { identifiers } = await lead.identities.check(lead.keys.id, identity);
  const profile = { given, family, birthDate, sex: 'female' };
  const { patient } = await lead.cards.enrol({ profile, identifiers, team, emergency: true });
  await lead.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } }, { patient });
  return patient;
}

async function signIn(page: Page, passphrase = JOURNEY_PASSPHRASE): Promise<void> {
  await page.locator('#account-name').fill('ada');
  await page.locator('#passphrase').fill(passphrase);
  await page.keyboard.press('Enter');
}

async function typeNote(page: Page, text: string): Promise<void> {
  await navigateAndWait(page, chart());
  await page.getByRole('button', { name: 'Add', exact: true }).first().click();
  await page.getByRole('menuitem', { name: /note/i }).first().click();
  await page.locator('#note-title').fill('Ward round');
  await page.locator('#note-text').fill(text);
}

async function queueNote(page: Page): Promise<void> {
  await click(page, uiText('doctor.note.action'));
  await shown(page, 'outbox.pending.text');
}

async function openStandIn(page: Page): Promise<Page> {
  const link = page.getByRole('link', { name: uiText('stand-in.go.action', NAMES) });
  const [opened] = await Promise.all([page.context().waitForEvent('page'), link.click()]);
  await shown(opened, 'stand-in.welcome');
  return opened;
}

/** How often each note is in the record. */
async function storedNotes(): Promise<Record<string, number>> {
  const reader = (await adaAtEast()).chart({ patient: ilse });
  const counts = Object.entries(NOTES).map(async ([name, text]) => [
    name,
    (await reader.search({ text: `"${text}"` })).entries.length,
  ]);
  return Object.fromEntries(await Promise.all(counts));
}

beforeAll(async () => {
  fixture = await DashboardFixture.open('dead node', 23_300, undefined, { hasStandIn: true });
  for (const { name } of fixture.plan.nodes) await (await administrators(name))[0].identities.ensureKey();
  [ada, sam] = await Promise.all([hire('Ada', 'north'), hire('Sam', 'south')]);
  await ada.account.addPassphrase({ name: 'ada', passphrase: FORMER_PASSPHRASE });
  await ada.account.changePassphrase({ name: 'ada', passphrase: JOURNEY_PASSPHRASE });
  [ilse, erna] = await Promise.all([
    openWard('north', ada, 'Ilse', 'Brandt'),
    openWard('south', sam, 'Erna', 'Vogel'),
  ]);
  await ada.createResource(
    {
      resourceType: 'Observation',
      status: 'final',
      code: { coding: [{ system: 'http://loinc.org', code: '2823-3', display: 'Potassium' }] },
      effectiveDateTime: new Date().toISOString(),
      valueQuantity: { value: 7.1, unit: 'mmol/L', system: 'http://unitsofmeasure.org', code: 'mmol/L' },
    },
    { patient: ilse },
  );
  await until(async () => expect((await ada.status()).standIn?.ready).toBe(1), 500);
  home = await openWindow(fixture, 'north');
  await signInToHome(home, 'ada', 'doctor');
  await home.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
});
afterAll(async () => {
  await signalNode(fixture.dataDir, 'north', 'SIGCONT').catch(() => undefined);
  await fixture.close();
});

describe('while north is dead', () => {
  it('her open tab keeps her notes, and leads to the stand-in', async () => {
    await typeNote(home, NOTES.queued);
    await fixture.kill('north');
    await shown(home, 'stand-in.go');
    await queueNote(home);
    await typeNote(home, NOTES.typed);
    await inspect(home, 'dead-open-tab');
    guest = await openStandIn(home);
    await inspect(guest, 'stand-in-sign-in');
  });

  it('a new tab shows the cached page with the same address', async () => {
    await home.reload();
    await home.getByText(new URL(fixture.node('east').dashboardUrl).host).waitFor();
    await home.goto('/');
    await shown(home, 'stand-in.go.text');
    await inspect(home, 'dead-new-tab');
    await home.close();
  });

  it('her former passphrase is refused with true advice, and her usual one opens the same record', async () => {
    await signIn(guest, FORMER_PASSPHRASE);
    await shown(guest, 'stand-in.refused.unknown.action');
    await inspect(guest, 'stand-in-refused');
    await signIn(guest);
    await see(guest, 'Latex');
    await shown(guest, 'stand-in.guest');
    await guest.getByText(uiText('stand-in.missing')).click();
    await inspect(guest, 'guest-record');
    await guest.getByText(uiText('stand-in.missing')).click();
  });

  it('she writes a note, acknowledges an urgent value and shares the record', async () => {
    await typeNote(guest, NOTES.saved);
    await click(guest, uiText('doctor.note.action'));
    await see(guest, uiText('doctor.note.done'));
    await navigateAndWait(guest, '/doctor');
    const acknowledge = guest.getByRole('button', { name: /^Acknowledge.*Potassium/ });
    await acknowledge.waitFor();
    await inspect(guest, 'guest-home');
    await acknowledge.click();
    const urgent = async () => (await (await adaAtEast()).worklist.list({ kinds: ['urgent-value'] })).items;
    await expect.poll(urgent).toEqual([]);
    await navigateAndWait(guest, chart());
    await guest.locator('main').locator('a, button').getByText('Share', { exact: true }).first().click();
    await guest.getByLabel('Share with', { exact: true }).selectOption(toHex(sam.keys.id));
    await click(guest, 'Share now');
    await see(guest, /institutions each hold one part/);
    await inspect(guest, 'guest-shared');
  });

  it("she finds south's patient by name, and opens her summary in an emergency", async () => {
    await navigateAndWait(guest, '/doctor/emergency');
    await click(guest, uiText('doctor.find.open'));
    await fillIdentity(guest);
    await guest
      .getByRole('search')
      .getByRole('button', { name: uiText('doctor.find.action') })
      .click();
    await see(guest, uiText('doctor.find.unchecked', { names: 'north' }));
    await inspect(guest, 'guest-search');
    await guest
      .getByRole('search')
      .getByRole('button', { name: /Erna Vogel/ })
      .click();
    await guest.getByLabel(uiText('clinical.purpose.BTG')).check();
    await guest.getByLabel(uiText('doctor.emergency.text')).fill('Found unconscious, nobody can be asked.');
    await click(guest, uiText('design.continue'));
    await guest.getByLabel(uiText('account.confirm.passphrase')).fill(JOURNEY_PASSPHRASE);
    await guest.keyboard.press('Enter');
    await see(guest, uiText('doctor.request.done'));
    const administrator = await fixture.client(fixture.node().administrators[0], 'east');
    const [id] = await (await adaAtEast()).emergencies.of(erna);
    await administrator.emergencies.countersign(id);
    await click(guest, uiText('doctor.emergency.open'));
    await see(guest, 'Latex');
    await inspect(guest, 'guest-emergency');
  });

  it("the desk enrols, says what must wait, and prints north's address on the card", async () => {
    await navigateAndWait(guest, '/doctor/enrol');
    await fillIdentity(guest, 'Holm');
    await guest.locator('#purpose').check();
    await guest.locator('#emergency-no').check();
    await guest.locator('#alert-emails-no').check();
    await click(guest, uiText('desk.enrol.action'));
    await shown(guest, 'stand-in.desk');
    await inspect(guest, 'guest-desk');
    await click(guest, uiText('desk.unchecked.anyway'));
    expect(await shownCard(guest)).not.toBe('');
    await see(guest, `${fixture.node().dashboardUrl}/claim`);
    await click(guest, uiText('desk.enrol.handed'));
  });

  it('she cannot change her passphrase there, and is not asked for one after her recovery code', async () => {
    await navigateAndWait(guest, '/account');
    await shown(guest, 'stand-in.passkeys.home');
    await inspect(guest, 'guest-account');
    await navigateAndWait(guest, '/account/passphrase');
    await shown(guest, 'stand-in.passphrase.text');
    const code = ada.account.recoveryCode();
    const other = await openWindow(fixture, 'east');
    await other.goto('/recover/code?next=/account/recovery-code');
    await other.locator('#recovery-code').fill(code);
    await other.keyboard.press('Enter');
    await shown(other, 'stand-in.code.kept');
    await click(other, uiText('design.continue'));
    await navigateAndWait(other, '/account/passkeys');
    await click(other, uiText('account.passkeys.add'));
    await click(other, uiText('stand-in.code.confirm'));
    await other.locator('#current').fill(code);
    await other.locator('#current').press('Enter');
    await other.getByLabel(uiText('account.passkeys.label'), { exact: true }).waitFor();
    await other.goto('/doctor?lang=ar');
    await other.locator('.stand-in-banner summary').click();
    await inspect(other, 'guest-arabic');
    await other.context().close();
  });
});

describe('when north is back', () => {
  it('she is led back even after she has signed out, with her outbox and her draft', async () => {
    await guest.context().route(/\/api\/v1\/(store|transactions)$/, (route) => route.abort());
    await typeNote(guest, NOTES.stranded);
    await queueNote(guest);
    await typeNote(guest, NOTES.draft);
    await fixture.restart('north');
    await shown(guest, 'stand-in.back.text');
    await inspect(guest, 'guest-back');
    await guest.context().clearCookies();
    await guest.reload();
    await guest
      .locator('main')
      .locator('a, button')
      .getByText(uiText('shell.sign-in'), { exact: true })
      .click();
    await guest.context().unrouteAll();
    await signIn(guest);
    await shown(guest, 'stand-in.refused.returned.action');
    await inspect(guest, 'stand-in-closed');
    expect(await storedNotes()).toEqual({ queued: 0, typed: 0, saved: 1, stranded: 0, draft: 0 });
    await click(guest, uiText('stand-in.back.action', NAMES));
    await shown(guest, 'stand-in.arrived.stored');
    expect(guest.url()).toMatch(/^http:\/\/north\.localhost[^#]*$/);
    await guest.locator('#account-name').waitFor();
    await inspect(guest, 'home-again');
    await signIn(guest);
    await expect.poll(() => guest.locator('#note-text').inputValue()).toBe(NOTES.draft);
    await inspect(guest, 'draft-at-home');
    await click(guest, uiText('doctor.note.action'));
    await see(guest, uiText('doctor.note.done'));
    await expect.poll(storedNotes).toEqual({ queued: 1, typed: 0, saved: 1, stranded: 1, draft: 1 });
  });

  it('the draft that she had left at north opens next, and a second return brings nothing twice', async () => {
    await guest.goto(fixture.node('east').dashboardUrl);
    await click(guest, uiText('stand-in.back.action', NAMES));
    await guest.waitForURL(/north\.localhost.*\/doctor$/);
    await navigateAndWait(guest, `${chart()}?form=note`);
    await expect.poll(() => guest.locator('#note-text').inputValue()).toBe(NOTES.typed);
    expect(await storedNotes()).toEqual({ queued: 1, typed: 0, saved: 1, stranded: 1, draft: 1 });
  });

  it('she is asked about work that does not come from the stand-in, and can decline it', async () => {
    const tab = await guest.context().newPage();
    await tab.goto('/account#work=[]');
    await shown(tab, 'stand-in.arrived.unasked');
    await tab.locator('h1').waitFor();
    await inspect(tab, 'other-link');
    await click(tab, uiText('unsaved.dismiss'));
    await tab.locator('.stand-in-banner').waitFor({ state: 'detached' });
    expect(tab.url()).not.toContain('#');
    await tab.close();
  });
});

describe('while north hangs', () => {
  it('its cached page leads to the stand-in, and she returns with one click when it answers again', async () => {
    await signalNode(fixture.dataDir, 'north', 'SIGSTOP');
    await guest.goto(`${fixture.node().dashboardUrl}${chart()}`);
    const tab = await openStandIn(guest);
    await signIn(tab);
    await see(tab, 'Latex');
    // The cached page tries for a minute to resume her session.
    await guest.locator('h1').waitFor();
    await inspect(guest, 'hung');
    await guest.close();
    await signalNode(fixture.dataDir, 'north', 'SIGCONT');
    await click(tab, uiText('stand-in.back.action', NAMES));
    await tab.waitForURL(/north\.localhost/);
    expect(fixture.complaints).toEqual([]);
  });
});
