/** RECOVERY.md's drill, at an institution that requires the second factor, so that no passphrase works at its stand-in. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { emptyProfile, newRecoveryCode, type PhrClient } from '#client/sdk';
import { addStaff, foundTeam } from '../../../../scripts/devnet/found-team.ts';
import { byTier } from '../../../tier.ts';
import { until } from '../../../until.ts';
import { DashboardFixture } from '../support/dashboard-fixture.ts';
import { click, inspect, see } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, openWindow } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

const NAMES = { home: 'north', here: 'east', name: 'east' };
const NOTES = {
  home: 'Typed at north and left open.',
  saved: 'Comfortable during the outage.',
  draft: 'Half a sentence at east, when',
};

let fixture: DashboardFixture;
let ada: PhrClient, nurse: PhrClient, administrator: PhrClient, applicant: PhrClient;
let ilse: Uint8Array;
/** Two tabs of Ada's browser. The first stays open throughout. */
let home: Page, guest: Page;

const chart = (): string => `/doctor/patients/${toHex(ilse)}`;
const shown = (page: Page, key: Parameters<typeof uiText>[0]) =>
  page.getByText(uiText(key, NAMES)).filter({ visible: true }).first().waitFor();
const noteText = (page: Page) => page.locator('#note-text');

async function apply(given: string, role: 'doctor' | 'staff' | 'patient'): Promise<PhrClient> {
  const client = await fixture.client(given);
  const profile = { ...emptyProfile, given, family: 'Lind', birthDate: '1970-01-01' };
  await client.people.register({ role, home: client.nodeId, profile });
  return client;
}

async function hire(given: string, role: 'doctor' | 'staff'): Promise<PhrClient> {
  const client = await apply(given, role);
  await fixture.approve(toHex(client.keys.id));
  return client;
}

async function enterCode(page: Page, { account }: PhrClient): Promise<void> {
  await page.locator('#recovery-code').fill(account.recoveryCode());
  await page.locator('#recovery-code').press('Enter');
}

async function signInAtHome(page: Page): Promise<void> {
  await page.locator('#account-name').fill('ada');
  await page.locator('#passphrase').fill(JOURNEY_PASSPHRASE);
  await page.keyboard.press('Enter');
  await enterCode(page, ada);
}

async function signInAsGuest(page: Page, person: PhrClient): Promise<void> {
  await page.getByRole('link', { name: uiText('stand-in.code.confirm') }).click();
  await enterCode(page, person);
  await shown(page, 'stand-in.code.kept');
  await click(page, uiText('design.continue'));
  await shown(page, 'stand-in.guest');
}

async function typeNote(page: Page, text: string): Promise<void> {
  await page.getByRole('button', { name: 'Add', exact: true }).first().click();
  await page.getByRole('menuitem', { name: /note/i }).first().click();
  await page.locator('#note-title').fill('Ward round');
  await noteText(page).fill(text);
}

async function saveNote(page: Page): Promise<void> {
  await click(page, uiText('doctor.note.action'));
  await see(page, uiText('doctor.note.done'));
}

/** How often each note is in the record. */
async function storedNotes(): Promise<Record<string, number>> {
  const reader = (await fixture.client('Ada', 'east')).chart({ patient: ilse });
  const counts = Object.entries(NOTES).map(async ([name, text]) => [
    name,
    (await reader.search({ text: `"${text}"` })).entries.length,
  ]);
  return Object.fromEntries(await Promise.all(counts));
}

/** The failures that these pages show. */
async function failuresOn(page: Page, paths: string[]): Promise<Record<string, string[]>> {
  const failures = {};
  for (const path of paths) {
    await navigateAndWait(page, path);
    const texts = await page.locator('main .failure-what').allInnerTexts();
    if (texts.length > 0) failures[path] = texts;
  }
  return failures;
}

const pagesOf = (base: string, names: string): string[] => names.split(' ').map((name) => `${base}/${name}`);

beforeAll(async () => {
  fixture = await DashboardFixture.open('drill', 23_400, undefined, {
    hasStandIn: true,
    hasSecondFactor: true,
  });
  const [first, second] = await Promise.all(
    fixture.node().administrators.map((name) => fixture.client(name)),
  );
  administrator = first;
  await first.identities.ensureKey();
  ada = await hire('Ada', 'doctor');
  nurse = await hire('Nils', 'staff');
  applicant = await apply('Erna', 'patient');
  await ada.account.addPassphrase({ name: 'ada', passphrase: JOURNEY_PASSPHRASE });
  const team = await foundTeam('Ward 4', [first, second], [ada, await hire('Ben', 'doctor')], {});
  await addStaff(ada, team, nurse, 'clinician', {});
  const profile = { given: 'Ilse', family: 'Brandt', birthDate: '1941-03-02' };
  ({ patient: ilse } = await ada.cards.enrol({ profile, team, emergency: true }));
  await ada.createResource(
    { resourceType: 'AllergyIntolerance', code: { text: 'Latex' } },
    { patient: ilse },
  );
  await until(async () => expect((await ada.status()).standIn?.url).toBeDefined(), 500);
  home = await openWindow(fixture, 'north');
  await home.goto(`/?next=${chart()}`);
  await signInAtHome(home);
  await see(home, 'Latex');
});
afterAll(() => fixture.close());

describe('a doctor', () => {
  it('is led to the stand-in, where her recovery code opens the same record', async () => {
    await typeNote(home, NOTES.home);
    await fixture.kill('north');
    const link = home.getByRole('link', { name: uiText('stand-in.go.action', NAMES) });
    [guest] = await Promise.all([home.context().waitForEvent('page'), link.click()]);
    await shown(guest, 'stand-in.lapsed');
    expect(await guest.locator('#recovery-code').count()).toBe(0);
    await inspect(guest, 'drill-sign-in');
    await signInAsGuest(guest, ada);
    await see(guest, 'Latex');
    await inspect(guest, 'drill-record');
  });

  it('saves a note, and gets an unfinished one back after a change of user', async () => {
    await typeNote(guest, NOTES.saved);
    await saveNote(guest);
    await typeNote(guest, NOTES.draft);
    await guest.getByRole('button', { name: uiText('shell.signed-in-as') }).click();
    await guest.getByRole('menuitem', { name: uiText('shell.switch-user') }).click();
    await guest.locator('#recovery-code').waitFor();
    await inspect(guest, 'drill-switch');
    await enterCode(guest, ada);
    await expect.poll(() => noteText(guest).inputValue()).toBe(NOTES.draft);
  });

  it('cannot replace her keys at another member', async () => {
    const away = await fixture.client('Ada', 'south');
    await expect(away.rotation.replaceKeys({ recoveryCode: newRecoveryCode() })).rejects.toMatchObject({
      reason: 'away-from-home',
    });
  });
});

describe('a nurse', () => {
  let page: Page;

  it('types the address, and finds her ward and what has changed', async () => {
    page = await openWindow(fixture, 'east');
    await page.clock.install();
    await page.goto('/');
    await signInAsGuest(page, nurse);
    await see(page, 'Latex');
    const paths = pagesOf('/doctor', byTier('messages', 'messages team desk arrivals enrol admit'));
    expect(await failuresOn(page, [...paths, '/account', '/doctor', '/doctor/patients'])).toEqual({});
    await see(page, 'Ilse');
    await inspect(page, 'drill-ward');
  });

  it('unlocks the pages with her code, and then with a passkey that she adds there', async () => {
    const lock = async (): Promise<void> => {
      await page.clock.fastForward('10:30');
      await page.getByRole('dialog', { name: uiText('shell.locked.title') }).waitFor();
      await page.clock.setSystemTime(Date.now());
    };
    await lock();
    await inspect(page, 'drill-locked');
    await enterCode(page, nurse);
    await see(page, 'Ilse');

    const devtools = await page.context().newCDPSession(page);
    await devtools.send('WebAuthn.enable');
    await devtools.send('WebAuthn.addVirtualAuthenticator', {
      options: {
        protocol: 'ctap2',
        ctap2Version: 'ctap2_1',
        transport: 'usb',
        hasResidentKey: true,
        hasUserVerification: true,
        hasPrf: true,
        isUserVerified: true,
      },
    });
    await page.getByRole('link', { name: uiText('account.second-factor.action') }).click();
    await click(page, uiText('account.passkeys.add'));
    await click(page, uiText('stand-in.code.confirm'));
    await page.locator('#current').fill(nurse.account.recoveryCode());
    await page.locator('#current').press('Enter');
    await page.getByLabel(uiText('account.passkeys.label'), { exact: true }).fill('Badge');
    await click(page, uiText('account.passkeys.add'));
    await see(page, 'Badge');
    await lock();
    await click(page, uiText('public.sign-in.passkey'));
    await see(page, 'Badge');
    expect(await page.getByText(uiText('account.second-factor.guest')).count()).toBe(0);
    await page.context().close();
  });
});

describe('an administrator', () => {
  it('has her Home, and is told what must wait for her own site', async () => {
    const page = await openWindow(fixture, 'east');
    await page.goto('/');
    await signInAsGuest(page, administrator);
    await shown(page, 'administrator.home.away');
    await inspect(page, 'drill-administrator');
    const names =
      'approvals moves guardians people pending teams recovery sign-in emergencies proposals node';
    const waits = [uiText('error.forbidden.home.message')];
    expect(
      await failuresOn(page, pagesOf('/administrator', `${names} backups people/duplicate-checks`)),
    ).toEqual({
      '/administrator/backups': waits,
      '/administrator/people/duplicate-checks': waits,
    });
    await navigateAndWait(page, `/administrator/approvals/${toHex(applicant.keys.id)}`);
    await click(page, uiText('administrator.move.look'));
    await shown(page, 'error.forbidden.home.action');
    await inspect(page, 'drill-approval');
    await navigateAndWait(page, '/account/keys');
    await shown(page, 'keys.obstacle.away-from-home');
    await page.context().close();
  });
});

describe('when her node is back', () => {
  it('the doctor has both unfinished notes, and each is stored once', async () => {
    await fixture.restart('north');
    await home.getByText(uiText('stand-in.go', NAMES)).first().waitFor({ state: 'hidden' });
    await click(guest, uiText('stand-in.back.action', NAMES));
    await guest.waitForURL(/north\.localhost/);
    // She must sign in, unless the first tab has renewed its session by now.
    await Promise.race([noteText(guest).waitFor(), signInAtHome(guest)]);
    await expect.poll(() => noteText(guest).inputValue()).toBe(NOTES.draft);
    await inspect(guest, 'drill-home-again');
    await saveNote(home);
    await guest.reload();
    await expect.poll(() => noteText(guest).inputValue()).toBe(NOTES.draft);
    await saveNote(guest);
    await expect.poll(storedNotes).toEqual({ home: 1, saved: 1, draft: 1 });
    expect(fixture.complaints).toEqual([]);
  });
});
