/** A hospital enrols a patient for one stay. She loses her card, and later a practice becomes her home team. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { admit, click, confirm, fillIdentity, inspect, scan, see, shownCard } from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

const DAY_MS = 86_400_000;

let fixture: ClockFixture;
let gp: PhrClient, consultant: PhrClient, nurse: PhrClient;
let hospital: Page, surgery: Page;
let patient: Uint8Array, ward: Uint8Array, practice: Uint8Array;
let card: string;

async function signIn(name: string, home: string, at: NodeName): Promise<Page> {
  const page = await fixture.window(at);
  await signInToHome(page, name, home);
  return page;
}

async function openApprovals(at: NodeName): Promise<Page> {
  const page = await signIn(await fixture.administrator(at, 0), 'administrator', at);
  await navigateAndWait(page, '/administrator/pending');
  return page;
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey stay', 27_500);
  const { nodes } = fixture;
  const hire = (given: string, role: 'doctor' | 'staff' | 'auditor', at: NodeName) =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at });
  let partner: PhrClient;
  [gp, partner, consultant, nurse] = await Promise.all([
    hire('Greta', 'doctor', 'north'),
    hire('Sami', 'doctor', 'north'),
    hire('Noor', 'doctor', 'east'),
    hire('Nils', 'staff', 'east'),
    hire('Ada', 'auditor', 'west'),
  ]);
  practice = await foundTeam('Elm Street', nodes.administrators('north'), [gp, partner], {});
  ward = await foundTeam('Ward 4', nodes.administrators('east'), [consultant, nurse], {});
  for (const { name } of nodes.plan.nodes)
    await nodes.administrators(name as NodeName)[0].identities.ensureKey();
  hospital = await signIn('noor', 'doctor', 'east');
});
afterAll(() => fixture?.close());

it('asks for the type of enrolment and for consent to emergency access, with no answer preselected', async () => {
  await navigateAndWait(hospital, '/doctor/enrol');
  await fillIdentity(hospital);
  await click(hospital, uiText('desk.enrol.action'));
  await see(hospital, uiText('desk.enrol.purpose.missing'));
  await see(hospital, uiText('desk.emergency.missing'));
  await inspect(hospital, 'stay-form');
  await hospital.locator('#purpose-stay').check();
  await hospital.locator('#emergency').check();
  await hospital.locator('#alert-emails-no').check();
  await click(hospital, uiText('desk.enrol.action'));
  card = await shownCard(hospital);
  await see(hospital, uiText('card.stay'));
  await inspect(hospital, 'stay-card');
  await click(hospital, uiText('desk.enrol.handed'));
  patient = await gp.cards.patientOf(card);
  await nurse.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } }, { patient });
  await nurse.carePeriods.end(patient, ward);
  expect(await gp.cards.stay(patient)).toEqual({ team: ward, isDormant: true });
});

it('finds the patient by name, and replaces her lost card once another institution has agreed', async () => {
  await navigateAndWait(hospital, '/doctor/lost-card');
  await click(hospital, uiText('doctor.find.open'));
  await fillIdentity(hospital);
  await click(hospital, uiText('doctor.find.action'));
  await confirm(hospital, uiText('desk.cancel'));
  await confirm(hospital, uiText('desk.wake'));
  await see(hospital, uiText('desk.wake.pending'));
  await inspect(hospital, 'stay-lost');

  const outside = await openApprovals('south');
  await see(outside, uiText('team.pending.wake.why'));
  await inspect(outside, 'stay-wake');
  await confirm(outside, uiText('team.approve'));
  await outside.close();

  await confirm(hospital, uiText('desk.issue'));
  card = await shownCard(hospital);
  await see(hospital, uiText('desk.issued'));
  const office = await openApprovals('east');
  await see(office, 'VOGEL, Erna');
  await confirm(office, uiText('team.approve'));
  await see(hospital, uiText('desk.issued.active'));
  await inspect(hospital, 'stay-replaced');
  await Promise.all([office.close(), hospital.close()]);
  await nurse.carePeriods.end(patient, ward);
});

it("lets a practice open the patient's record with the new card, and become her home team once her institution approves", async () => {
  surgery = await signIn('greta', 'doctor', 'north');
  await admit(surgery, card);
  await see(surgery, 'Latex');
  await surgery.getByRole('tab', { name: uiText('desk.registration') }).click();
  await see(surgery, uiText('desk.stay.home'));
  await inspect(surgery, 'stay-home');
  await scan(surgery, card);
  await see(surgery, uiText('desk.stay.home.pending'));
  await inspect(surgery, 'stay-home-asked');

  const office = await fixture.window('east');
  await signInToHome(office, 'east-admin-1', 'administrator');
  await navigateAndWait(office, '/administrator/pending');
  await see(office, uiText('team.pending.home.why'));
  await inspect(office, 'stay-home-approval');
  await confirm(office, uiText('team.approve'));
  await office.close();
  await surgery.getByText(uiText('desk.stay.home.pending')).waitFor({ state: 'detached' });
  await see(surgery, uiText('desk.account.unclaimed'));
  expect(await gp.cards.stay(patient)).toBeUndefined();
});

it('notifies the practice of admissions and emergencies, and alerts another member’s auditor to unusually many emergencies', async () => {
  await nurse.carePeriods.admit({ card, team: ward });
  const [countersigner] = fixture.nodes.administrators('east');
  for (let i = 0; i < 5; i += 1) {
    const init = { patient, reason: 'ETREAT', text: 'Collapsed', lifetimeMs: DAY_MS } as const;
    const { emergency } = await consultant.emergencies.request(init);
    await countersigner.emergencies.countersign(emergency);
    if (i < 4) await consultant.emergencies.end(emergency);
  }
  await navigateAndWait(surgery, '/doctor');
  await see(surgery, uiText('desk.watch.open'));
  await inspect(surgery, 'stay-notices');
  await confirm(surgery, uiText('desk.end-emergency'));
  await confirm(surgery, uiText('desk.bar'));
  await see(surgery, uiText('desk.watch.barred'));
  await surgery
    .getByRole('region', { name: uiText('desk.watch.title') })
    .getByRole('button', { name: uiText('team.card-use.seen') })
    .click();
  await see(surgery, uiText('desk.watch.none'));
  expect(await gp.carePeriods.of(patient)).toMatchObject({ periods: [{ team: practice }], barred: [ward] });

  const auditor = await signIn('ada', 'auditor', 'west');
  await auditor.getByRole('link', { name: uiText('auditor.unusual.open') }).click();
  await auditor
    .getByRole('table', { name: uiText('auditor.unusual') })
    .getByText('Noor')
    .waitFor();
  await inspect(auditor, 'stay-auditor');
  await auditor.close();
});

it("records the patient's consent to a guardian by card at the hospital’s desk", async () => {
  const dad = await fixture.admit('dad', { role: 'patient', given: 'Olof', family: 'Vogel', at: 'east' });
  const [one, two] = fixture.nodes.administrators('east');
  await one.guardians.propose({
    patient,
    guardian: dad.keys.id,
    untilMs: fixture.nodes.clock.now() + 90 * DAY_MS,
  });
  await navigateAndWait(surgery, '/doctor/confirm');
  await scan(surgery, card);
  // The home team belongs to another institution, and may confirm too.
  await see(surgery, toHex(dad.keys.id));
  await surgery.close();
  const desk = await signIn('nils', 'doctor', 'east');
  await navigateAndWait(desk, '/doctor/confirm');
  await scan(desk, card);
  await see(desk, toHex(dad.keys.id));
  await inspect(desk, 'stay-guardian');
  await confirm(desk, uiText('desk.consent-guardian'));
  await see(desk, uiText('desk.confirm.none'));
  await two.guardians.confirm(patient, dad.keys.id);
  expect(fixture.complaints).toEqual([]);
});
