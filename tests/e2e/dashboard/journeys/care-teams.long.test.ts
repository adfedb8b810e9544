/** A patient who never signs in, from enrolment to her claim. `PHR_SCREENS=folder` keeps a screenshot of each page. */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { signKeyChange } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../../../scripts/devnet/found-team.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { axeViolations } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

const DAY_MS = 24 * 3_600_000;

let fixture: ClockFixture;
let gp: PhrClient, successor: PhrClient, consultant: PhrClient;
let ward: Uint8Array, patient: Uint8Array;
let card: string, chart: string;
let gpPage: Page, nursePage: Page;

const hire = (given: string, role: 'doctor' | 'staff', at: NodeName) =>
  fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at });
const see = (page: Page, text: string | RegExp) =>
  page.locator('main').getByText(text).filter({ visible: true }).first().waitFor();
const click = (page: Page, name: string) => page.getByRole('button', { name }).click();

async function signIn(name: string, at: NodeName, home = 'doctor'): Promise<Page> {
  const page = await fixture.window(at);
  await signInToHome(page, name, home);
  return page;
}

async function confirm(page: Page, action: string, subject?: string): Promise<void> {
  await click(page, subject === undefined ? action : `${action}: ${subject}`);
  await page.getByRole('dialog').getByRole('button', { name: action }).click();
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
}

async function openCareTeams(page: Page): Promise<void> {
  await navigateAndWait(page, chart);
  await page.getByRole('tab', { name: uiText('team.care.title') }).click();
  await see(page, 'Elm Street');
}

async function writeNote(page: Page, title: string): Promise<void> {
  await navigateAndWait(page, `${chart}/note`);
  await page.locator('#note-title').fill(title);
  await page.locator('#note-text').fill('Comfortable.');
  await click(page, uiText('doctor.note.action'));
  await see(page, uiText('doctor.note.done'));
}

async function inspect(page: Page, name: string): Promise<void> {
  expect.soft(await axeViolations(page), name).toEqual([]);
  const folder = process.env['PHR_SCREENS'];
  if (folder === undefined) return;
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await page.screenshot({ path: join(folder, `${name}-${width}.png`) });
  }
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
  const team = await foundTeam('Elm Street', fixture.nodes.administrators('north'), [gp, desk], {});
  const profile = { family: 'Vogel', given: 'Erna', birthDate: '1941-03-02' };
  ({ patient, card } = await desk.cards.enrol({ profile, team, emergency: true }));
  chart = `/doctor/patients/${toHex(patient)}`;
  await gp.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } }, { patient });
});
afterAll(() => fixture?.close());

it('lets her doctor record consent to alerts, and refer her with a letter', async () => {
  gpPage = await signIn('greta', 'north');
  await see(gpPage, /checked for urgent values: \D?1/);
  await openCareTeams(gpPage);
  await confirm(gpPage, uiText('team.consent'));
  expect((await gp.alerts.notices(patient)).isOn).toBe(true);
  await gpPage.getByRole('link', { name: uiText('team.refer.title') }).click();
  await gpPage.locator('#team').selectOption(toHex(ward));
  await gpPage.locator('#letter').fill('Palpitations since Monday.');
  await inspect(gpPage, 'refer');
  await click(gpPage, uiText('team.refer.action'));
  await see(gpPage, uiText('team.refer.done'));
});

it('shows the night nurse her allergy and the letter, and nothing that is for doctors only', async () => {
  nursePage = await signIn('nils', 'east');
  await navigateAndWait(nursePage, '/doctor/ward');
  await see(nursePage, 'Penicillin');
  await inspect(nursePage, 'ward');
  await nursePage.getByRole('link', { name: 'VOGEL, Erna' }).click();
  await see(nursePage, 'Palpitations since Monday.');
  expect(await nursePage.locator('a[href*="delegations"], a[href$="/drug"]').count()).toBe(0);
  await writeNote(nursePage, 'Night round');
  await navigateAndWait(nursePage, `${chart}/refer`);
  await see(nursePage, uiText('shell.not-yours.title'));
});

it('lets the nurse acknowledge an urgent result', async () => {
  await navigateAndWait(nursePage, '/doctor');
  await consultant.createResource(
    {
      resourceType: 'Observation',
      status: 'final',
      code: { coding: [{ system: 'http://loinc.org', code: '2823-3' }], text: 'Potassium' },
      effectiveDateTime: new Date().toISOString(),
      valueQuantity: { value: 7.1, unit: 'mmol/L' },
      interpretation: [
        {
          coding: [
            { system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationInterpretation', code: 'HH' },
          ],
        },
      ],
    },
    { patient },
  );
  await see(nursePage, 'VOGEL, Erna');
  await inspect(nursePage, 'urgent');
  await click(nursePage, uiText('urgent.acknowledge'));
  await see(nursePage, uiText('urgent.none'));
  expect((await consultant.alerts.notices(patient)).open).toEqual([]);
});

it('closes the chart to the ward at discharge', async () => {
  await openCareTeams(nursePage);
  await inspect(nursePage, 'care');
  await confirm(nursePage, uiText('team.discharge'));
  await see(nursePage, uiText('team.list.none'));
  await navigateAndWait(nursePage, chart);
  await see(nursePage, uiText('team.no-access'));
  expect(await nursePage.getByText('Penicillin').count()).toBe(0);
});

it('warns of a short summary referral, and opens the full record with her card', async () => {
  await gp.carePeriods.open({ patient, team: ward, scope: 'summary', untilMs: Date.now() + 3 * DAY_MS });
  await nursePage.close();
  nursePage = await signIn('nils', 'east');
  await navigateAndWait(nursePage, '/doctor/ward');
  await see(nursePage, uiText('team.ending'));
  await navigateAndWait(nursePage, chart);
  await see(nursePage, uiText('team.summary'));
  await see(nursePage, 'Penicillin');
  await inspect(nursePage, 'summary');
  expect(await nursePage.getByText(uiText('record.results.empty')).count()).toBe(0);
  await writeNote(nursePage, 'Follow-up call');
  await nursePage.getByRole('link', { name: uiText('doctor.note.open') }).click();
  await see(nursePage, 'Comfortable.');
  await navigateAndWait(nursePage, '/doctor/admit');
  await nursePage.locator('#card').fill('not a card');
  await click(nursePage, uiText('team.admit.action'));
  await nursePage.locator('main').getByRole('alert').waitFor();
  await inspect(nursePage, 'admit');
  await nursePage.locator('#card').fill(card);
  await nursePage.locator('#card').press('Enter');
  await see(nursePage, 'Potassium');
  await nursePage.close();
});

it('lets the consultant ask for an extension', async () => {
  const page = await signIn('noor', 'east');
  await openCareTeams(page);
  await confirm(page, uiText('team.extend'));
  await see(page, uiText('team.extend.done'));
  const [office] = fixture.nodes.administrators('east');
  expect(await office.teams.pending(office.nodeId)).toMatchObject([{ kind: 'care.extend' }]);
  await page.close();
});

it('lets her doctor retire in favour of a colleague', async () => {
  await navigateAndWait(gpPage, '/doctor/team');
  await gpPage.locator('#colleague').selectOption(clientIdHex(successor));
  await confirm(gpPage, uiText('team.add'));
  await confirm(gpPage, uiText('team.promote'), 'Sami Lind');
  await inspect(gpPage, 'members');
  await confirm(gpPage, uiText('team.remove'), 'Greta Lind');
  await see(gpPage, uiText('team.none'));
  await gpPage.close();
  const page = await signIn('sami', 'north');
  await navigateAndWait(page, '/doctor/ward');
  await see(page, 'Penicillin');
  await expect.poll(() => successor.teams.mine(), { timeout: 30_000 }).toMatchObject([{ keyNumber: 2 }]);
  await page.close();
});

it('shows her all of it, and who had her keys, once she claims her account', async () => {
  const { nodes } = fixture;
  const keys = nodes.person('erna');
  const [office] = nodes.administrators('north');
  const signature = signKeyChange(
    nodes.backend,
    office.chainId,
    patient,
    keys.publicKeys,
    keys.sign.secretKey,
  );
  await office.recoveries.start({ person: patient, keys: keys.publicKeys, signature });
  await office.cards.consent({ patient, subject: keys.sign.publicKey, card });
  nodes.pass(8 * DAY_MS);
  await nodes.administrators('north')[1].recoveries.finish(patient);
  const erna = nodes.client({ ...keys, id: patient }, 'north');
  await erna.cards.claimKeys(card);
  await erna.account.addPassphrase({ name: 'erna', passphrase: JOURNEY_PASSPHRASE });
  const page = await signIn('erna', 'north', 'patient');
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
  await navigateAndWait(page, '/patient/accesses');
  await inspect(page, 'history');
  for (const name of ['Nils', 'Sami']) await see(page, new RegExp(`${name} Lind.*got the keys`));
  expect(fixture.complaints).toEqual([]);
});
