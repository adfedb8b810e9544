/**
 * Tests the front desk's procedures: a duplicate enrolment, a lost card, a death recorded in error, and a
 * claim without a card.
 */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import {
  admit,
  approve,
  click,
  confirm,
  fillIdentity,
  finishClaim,
  inspect,
  see,
  shownCard,
  startClaim,
} from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

let fixture: ClockFixture;
let gp: PhrClient, nurse: PhrClient;
let desk: Page, doctor: Page, office: Page;
let patient: Uint8Array, ward: Uint8Array;
let card: string;

async function signIn(name: string, home: string, at: NodeName = 'north'): Promise<Page> {
  const page = await fixture.window(at);
  await signInToHome(page, name, home);
  return page;
}

async function openRegistration(id = patient): Promise<void> {
  await navigateAndWait(doctor, '/account');
  await navigateAndWait(doctor, `/doctor/patients/${toHex(id)}`);
  await doctor.getByRole('tab', { name: uiText('desk.registration') }).click();
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey desk', 27_900);
  const { nodes } = fixture;
  const hire = (given: string, role: 'doctor' | 'staff') =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at: 'north' });
  let partner: PhrClient;
  [gp, partner, nurse] = await Promise.all([
    hire('Greta', 'doctor'),
    hire('Sami', 'doctor'),
    hire('Nils', 'staff'),
    hire('Rosa', 'staff'),
  ]);
  await foundTeam('Elm Street', nodes.administrators('north'), [gp, partner], {});
  ward = await foundTeam('Ward 4', nodes.administrators('north'), [partner, nurse], {});
  // Only north and east get the key for comparing names; the other two institutions do not have it yet.
  for (const at of ['north', 'east'] as const) await nodes.administrators(at)[0].identities.ensureKey();
  desk = await signIn('rosa', 'doctor');
  doctor = await signIn('greta', 'doctor');
  office = await signIn(await fixture.administrator('north', 0), 'administrator');
});
afterAll(() => fixture?.close());

it('warns about a duplicate record, and copies its entries after two people have closed the duplicate', async () => {
  await navigateAndWait(desk, '/doctor/enrol');
  const enrol = async (warning: 'desk.unchecked' | 'desk.match'): Promise<string> => {
    await fillIdentity(desk);
    await desk.locator('#purpose').check();
    await desk.locator('#team').selectOption({ label: 'Elm Street' });
    await desk.locator('#emergency-no').check();
    await desk.locator('#alert-emails-no').check();
    await click(desk, uiText('desk.enrol.action'));
    await see(desk, uiText(warning));
    await inspect(desk, warning);
    await click(desk, uiText(`${warning}.anyway`));
    const shown = await shownCard(desk);
    await click(desk, uiText('desk.enrol.handed'));
    return shown;
  };
  card = await enrol('desk.unchecked');
  patient = await gp.cards.patientOf(card);
  expect(await gp.carePeriods.of(patient)).toMatchObject({ emergency: null });
  const duplicate = await gp.cards.patientOf(await enrol('desk.match'));
  await gp.createResource(
    { resourceType: 'AllergyIntolerance', code: { text: 'Latex' } },
    { patient: duplicate },
  );

  // A desk outside the team cannot add a name to its list, so the doctor's list has it once she has seen the chart.
  await openRegistration();
  await see(doctor, 'VOGEL, Erna');
  await openRegistration(duplicate);
  await click(doctor, uiText('desk.name'));
  await fillIdentity(doctor, 'Fogel');
  await click(doctor, uiText('administrator.correct.save'));
  await see(doctor, 'FOGEL, Erna');
  await click(doctor, uiText('desk.compare'));
  await doctor.locator('#patient').fill(doctor.url());
  await see(doctor, uiText('error.input-invalid.same-record.message'));
  await doctor.locator('#patient').fill('');
  await doctor.locator('.picks').getByRole('button').first().click();
  await see(doctor, uiText('desk.compare.differs'));
  await inspect(doctor, 'compare');
  await confirm(doctor, uiText('desk.duplicate'));
  await see(doctor, uiText('desk.close.pending'));
  await approve(office);
  await openRegistration(duplicate);
  // Her client merges the records by itself.
  await see(doctor, uiText('desk.merge.finished'));
  await see(doctor, uiText('team.closed.duplicate'));
  expect(await doctor.getByText(uiText('design.gap.duplicate')).count()).toBe(0);
  await inspect(doctor, 'copied');
  await doctor.getByRole('link', { name: uiText('team.closed.survivor') }).click();
  await see(doctor, 'VOGEL, Erna');
  await see(doctor, 'Latex');
  await inspect(doctor, 'survivor');
});

it('cancels a lost card, ends the admission made with it, and issues a replacement', async () => {
  await nurse.carePeriods.admit({ card, team: ward });
  await navigateAndWait(desk, '/doctor/lost-card');
  await click(desk, uiText('doctor.find.open'));
  await fillIdentity(desk);
  await click(desk, uiText('doctor.find.action'));
  await click(desk, 'Erna Vogel');
  await confirm(desk, uiText('desk.cancel'));
  await see(desk, 'Ward 4');
  await inspect(desk, 'lost');
  await desk.close();
  await expect(gp.cards.patientOf(card)).rejects.toMatchObject({ facts: { what: 'card blocked' } });
  await openRegistration();
  await confirm(doctor, uiText('desk.bar'), 'Ward 4');
  expect(await gp.carePeriods.of(patient)).toMatchObject({ barred: [ward] });

  await navigateAndWait(office, `/administrator/people/${toHex(patient)}`);
  await see(office, /A doctor of their home team prints a new one/);
  expect(await office.getByRole('button', { name: uiText('desk.issue') }).count()).toBe(0);
  await confirm(doctor, uiText('desk.issue'));
  card = await shownCard(doctor);
  await inspect(doctor, 'issued');
  const letters = (await doctor.getByText(uiText('card.letters', { letters: '' })).innerText()).slice(-8);
  await navigateAndWait(doctor, '/account');
  await navigateAndWait(office, '/administrator/pending');
  await see(office, letters);
  await confirm(office, uiText('team.approve'));
  // The card is activated once the doctor has navigated to another page.
  await expect
    .poll(() => nurse.cards.status(patient), { timeout: 60_000 })
    .toMatchObject({ state: 'active' });
  expect(await admit(doctor, card)).toContain(toHex(patient));
  await navigateAndWait(doctor, '/doctor/requests/new');
  await doctor.locator('#patient').fill(card);
  await expect.poll(() => doctor.locator('#patient').inputValue()).toBeOneOf([toHex(patient), 'VOGEL, Erna']);
});

it('closes the record after a death, and reopens it if the death was recorded in error', async () => {
  await openRegistration();
  await confirm(doctor, uiText('desk.death'));
  await approve(office);
  await expect(gp.cards.patientOf(card)).rejects.toMatchObject({ facts: { what: 'record closed' } });
  await openRegistration();
  await see(doctor, uiText('team.closed.death'));
  await confirm(doctor, uiText('desk.reopen'));
  await approve(office);
  await openRegistration();
  await confirm(doctor, uiText('desk.emergency-on'));
  expect(await gp.carePeriods.of(patient)).toMatchObject({
    closure: null,
    card: null,
    emergency: expect.anything(),
  });
  await doctor.close();
});

it('lets a patient without a card claim her account with approval from another institution and her doctor', async () => {
  await navigateAndWait(office, `/administrator/people/${toHex(patient)}`);
  await office.getByText(uiText('administrator.lost.title')).click();
  const link = await office.getByText('/recover/clinic#').innerText();
  const code = await startClaim(await fixture.window('north'), office, link);
  const outside = await signIn(await fixture.administrator('east', 0), 'administrator', 'east');
  await navigateAndWait(outside, '/administrator/recovery');
  await outside.locator('#disputed-account').fill(link);
  await confirm(outside, uiText('desk.endorse'));
  await Promise.all([outside.close(), office.close()]);
  const second = await fixture.administrator('north', 1);
  fixture.nodes.pass(8 * 86_400_000);
  const page = await fixture.window('north');
  await finishClaim(page, await signIn(second, 'administrator'), code);
  await see(page, 'Greta Lind');
  expect(await page.locator('#card').count()).toBe(0);
  doctor = await signIn('greta', 'doctor');
  await openRegistration();
  await confirm(doctor, uiText('desk.give'));
  await see(page, uiText('desk.offer'));
  await navigateAndWait(page, '/patient/records');
  await see(page, 'Latex');
  expect(fixture.complaints).toEqual([]);
});
