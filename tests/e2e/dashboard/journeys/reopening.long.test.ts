/** Records that were closed under rules version 6 are reopened after the vote, and a patient who has only a card moves. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { RULES } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { NODE_NAMES, pollUntilDefined, type NodeName } from '../../support/four-nodes.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import {
  admit,
  approve,
  click,
  confirm,
  fillIdentity,
  givePassphrase,
  inspect,
  see,
  shownCard,
} from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { openEntryPrivacy } from '../support/record-steps.ts';
import { uiText } from '../support/ui-text.ts';

const DAY_MS = 86_400_000;
const DEATH = { reason: 'death', survivor: null } as const;

let fixture: ClockFixture;
let ada: PhrClient, gp: PhrClient, consultant: PhrClient;
let practice: Uint8Array, ward: Uint8Array;
let mover: Uint8Array, twin: Uint8Array, dead: Uint8Array;
let notes: Uint8Array[];
let her: Page, office: Page, surgery: Page;

async function signIn(name: string, home: string, at: NodeName): Promise<Page> {
  const page = await fixture.window(at);
  await signInToHome(page, name, home);
  return page;
}

const openOffice = async (at: NodeName): Promise<Page> =>
  signIn(await fixture.administrator(at, 0), 'administrator', at);
const follow = (page: Page, name: string) => page.locator('main').getByRole('link', { name }).first().click();
const openRegistration = (patient: Uint8Array) =>
  navigateAndWait(surgery, `/doctor/patients/${toHex(patient)}?tab=registration`);

async function findTwin(): Promise<void> {
  await navigateAndWait(surgery, '/doctor/lost-card');
  await click(surgery, uiText('doctor.find.open'));
  await fillIdentity(surgery, 'Fogel');
  await click(surgery, uiText('doctor.find.action'));
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey reopening', 26_700, undefined, { rules: 6 });
  const { nodes } = fixture;
  const join = (given: string, role: 'doctor' | 'patient', at: NodeName) =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at });
  let partner: PhrClient, registrar: PhrClient;
  [ada, gp, partner, consultant, registrar] = await Promise.all([
    join('Ada', 'patient', 'north'),
    join('Greta', 'doctor', 'north'),
    join('Sami', 'doctor', 'north'),
    join('Noor', 'doctor', 'east'),
    join('Nils', 'doctor', 'east'),
  ]);
  const [one, two] = nodes.administrators('north');
  ward = await foundTeam('Ward 4', nodes.administrators('east'), [consultant, registrar], {});
  practice = await foundTeam('Elm Street', [one, two], [gp, partner], {});
  await one.teams.propose({ team: practice, name: 'Elm Street', leads: [gp.keys.id], successor: ward });
  for (const act of await two.teams.pending(two.nodeId)) await two.teams.approve(act);
  for (const name of NODE_NAMES) await nodes.administrators(name)[0].identities.ensureKey();
  const enrol = async (family: string, stay = false): Promise<Uint8Array> => {
    const profile = { family, given: 'Erna', birthDate: '1941-03-02' };
    const identity = { familyName: family, givenNames: profile.given, birthDate: profile.birthDate };
    const { identifiers } = await gp.identities.check(gp.keys.id, identity);
    return (await gp.cards.enrol({ profile, team: practice, emergency: true, identifiers, stay })).patient;
  };
  [mover, twin, dead] = [await enrol('Vogel'), await enrol('Fogel', true), await enrol('Berg')];

  const patient = ada.keys.id;
  await ada.chart().create({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } });
  await ada.carePeriods.open({ patient, team: practice });
  notes = [];
  for (const text of ['Gout', 'Migraine'])
    notes.push((await gp.chart({ patient }).create({ resourceType: 'Condition', code: { text } })).recordId);
  const closures = [
    [patient, DEATH],
    [dead, DEATH],
    [twin, { reason: 'duplicate', survivor: mover }],
  ] as const;
  for (const [id, closure] of closures) for (const party of [gp, one]) await party.cards.close(id, closure);
  for (const id of [patient, twin]) await gp.carePeriods.end(id, practice, { allowKeyLoss: true });
  [her, office, surgery] = [
    await signIn('ada', 'patient', 'north'),
    await openOffice('north'),
    await signIn('greta', 'doctor', 'north'),
  ];
});
afterAll(() => fixture?.close());

it('says in each place which vote is needed', async () => {
  await see(her, uiText('closure.title'));
  await see(her, 'version 7');
  await inspect(her, 'closed-before-vote');
  await navigateAndWait(office, `/administrator/people/${toHex(mover)}`);
  await see(office, uiText('administrator.handed.needs-vote'));
  await openRegistration(dead);
  await see(surgery, uiText('desk.hand-over.needs-vote'));
  await findTwin();
  await see(surgery, 'version 7');

  const { nodes } = fixture;
  const [first, ...voters] = (['north', 'east', 'south'] as const).flatMap((name) =>
    nodes.administrators(name),
  );
  const { hash } = await first!.consortium.proposeRules({
    version: RULES.reopening,
    fromHeight: (await first!.head()).height + 8,
  });
  for (const voter of voters) await voter.consortium.vote(hash);
  await pollUntilDefined(
    () => nodes.status('north')?.rules?.inForce === RULES.reopening || undefined,
    'the new rules',
  );
});

it('reopens a record whose care has ended at the patient’s request, and a new team reads it', async () => {
  await her.getByRole('button', { name: uiText('closure.ask') }).waitFor();
  await inspect(her, 'closed');
  await click(her, uiText('closure.ask'));
  await inspect(her, 'closed-ask');
  await click(her, uiText('closure.ask.action'));
  await see(her, 'A request to reopen it is waiting');
  await navigateAndWait(office, '/administrator/pending');
  await see(office, uiText('team.pending.reopen.by-patient'));
  await inspect(office, 'reopen-approval');
  await approve(office);

  await see(her, uiText('closure.reopened'));
  await inspect(her, 'reopened');
  await follow(her, uiText('desk.offer.action'));
  await confirm(her, uiText('team.new-card'));
  const card = await shownCard(her);
  await navigateAndWait(her, '/patient');
  await see(her, uiText('closure.reopened.emergency'));
  await follow(her, uiText('patient.home.start.emergency'));
  await her.waitForURL(/patient\/emergency/);

  const hospital = await signIn('noor', 'doctor', 'east');
  await admit(hospital, card);
  await see(hospital, 'Penicillin');
  await see(hospital, 'Gout');
  await hospital.context().close();
});

it('asks for the passphrase once before she erases a doctor’s entries', async () => {
  for (const [i, id] of notes.entries()) {
    await navigateAndWait(her, `/patient/records/${toHex(id)}`);
    await openEntryPrivacy(her);
    await click(her, uiText('ties.erase.patient'));
    const erase = her.getByRole('button', { name: uiText('alerts.complete-erasure.action') });
    if (i === 0) {
      await her.getByText(uiText('ties.erase.confirm')).waitFor();
      expect(await erase.count()).toBe(0);
      await inspect(her, 'erase-passphrase');
      await givePassphrase(her);
    }
    await erase.click();
    await see(her, uiText('ties.erase.patient.done'));
  }
  await her.context().close();
});

it('wakes the team of a closed duplicate, which reopens it, and hands a closed record to the successor', async () => {
  await navigateAndWait(surgery, '/account');
  await findTwin();
  await confirm(surgery, uiText('desk.wake-closed'));
  await see(surgery, uiText('desk.wake.pending'));
  await inspect(surgery, 'wake-duplicate');
  const outside = await openOffice('south');
  await navigateAndWait(outside, '/administrator/pending');
  await see(outside, uiText('team.pending.wake-duplicate.why'));
  await approve(outside);
  await outside.context().close();
  await follow(surgery, uiText('desk.stay.open'));
  await confirm(surgery, uiText('desk.reopen'));
  await approve(office);
  await surgery.getByRole('button', { name: uiText('desk.issue') }).waitFor();
  await surgery.getByRole('button', { name: uiText('desk.emergency-on') }).waitFor();

  await openRegistration(dead);
  await see(surgery, 'Your team’s successor');
  await inspect(surgery, 'hand-over-closed');
  await confirm(surgery, uiText('desk.hand-over'));
  await surgery.waitForURL((url) => url.pathname === '/doctor/patients');
  expect(await gp.carePeriods.of(dead)).toMatchObject({ closure: DEATH, periods: [{ team: ward }] });
  await surgery.context().close();
});

it('moves a patient who has only a card, who is then found by name', async () => {
  await gp.carePeriods.setHomeTeam({ patient: mover, team: ward });
  await navigateAndWait(office, '/administrator/moves');
  await office.getByLabel(uiText('administrator.profile.id')).fill(toHex(mover));
  await inspect(office, 'moves');
  await click(office, uiText('administrator.handed.find.action'));
  await click(office, uiText('administrator.handed.ask', { name: 'east' }));
  await inspect(office, 'move-ask');
  await click(office, uiText('ties.moving.submit'));
  await see(office, uiText('administrator.handed.pending', { name: 'east' }));
  await inspect(office, 'move-pending');
  await office.context().close();

  fixture.nodes.pass(3 * DAY_MS + 60_000);
  await consultant.chart({ patient: mover }).create({ resourceType: 'Condition', code: { text: 'Asthma' } });
  const receiver = await openOffice('east');
  await navigateAndWait(receiver, '/administrator/moves');
  await follow(receiver, 'VOGEL, Erna');
  await click(receiver, uiText('administrator.move.look'));
  await see(receiver, uiText('administrator.move.clear'));
  await inspect(receiver, 'move-accept');
  await click(receiver, uiText('administrator.move.submit'));
  await see(receiver, uiText('administrator.move.done'));
  const identity = { familyName: 'Vogel', givenNames: 'Erna', birthDate: '1941-03-02' };
  const { matches } = await consultant.identities.find(identity, { emergency: true });
  expect(matches).toMatchObject([{ person: mover, institution: fixture.nodes.keysOf('east').id }]);
  await receiver.context().close();
});

it('shows the notice in Arabic', async () => {
  for (const party of [consultant, fixture.nodes.administrators('north')[0]])
    await party.cards.close(ada.keys.id, DEATH);
  const page = await signIn('ada', 'patient', 'north');
  await page.locator('.language select').first().selectOption('ar', { force: true });
  await see(page, 'سجلك مغلق');
  await inspect(page, 'closed-arabic');
  expect(fixture.complaints).toEqual([]);
});
