/**
 * The paper's story on a distant, busy network: a colleague treats the patient while her doctor is away.
 * `PHR_SCREENS=folder` keeps a screenshot of each page.
 */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { deviceAnswer, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../../../scripts/devnet/found-team.ts';
import { monthOf, resourceOf } from '../../../sim/lifetimes/entries.ts';
import { byTier } from '../../../tier.ts';
import { startTraffic } from '../support/busy-network.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, inspect, see } from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

const DIAGNOSIS = 'Depression';
const NEW_DOSE = '50 mg twice daily';
const ADVICE = 'Take two tablets from tonight.';

let fixture: ClockFixture;
let traffic: ReturnType<typeof startTraffic>;
let alice: PhrClient, bob: PhrClient, erik: PhrClient;

async function signIn(name: string, at: 'north' | 'east' | 'south', role = 'doctor'): Promise<Page> {
  const page = await fixture.window(at);
  await signInToHome(page, name, role);
  return page;
}

const panelOf = (page: Page, title: Parameters<typeof uiText>[0]) =>
  page.getByRole('region', { name: uiText(title), exact: true });

async function registerMaria(): Promise<Uint8Array> {
  const maria = await fixture.admit('maria', {
    role: 'patient',
    given: 'Maria',
    family: 'Keller',
    at: 'north',
  });
  const patient = maria.keys.id;
  await fixture.nodes.administrators('north')[0].care.assign(patient, alice.keys.id);
  await maria.care.acceptAssignment(alice.keys.id, { writeName: true });
  await maria.emergencies.allow(patient);
  return patient;
}

async function enrolErna(): Promise<Uint8Array> {
  const nurse = await fixture.admit('nils', { role: 'staff', given: 'Nils', family: 'Ekberg', at: 'north' });
  const team = await foundTeam('Elm Street', fixture.nodes.administrators('north'), [alice], {});
  await alice.teams.addMembers(team, [nurse.keys.id], { job: 'clinician' });
  const profile = { given: 'Erna', family: 'Vogel', birthDate: '1941-03-02' };
  return (await nurse.cards.enrol({ profile, team, emergency: true })).patient;
}

async function connectWatch(patient: Uint8Array): Promise<PhrClient> {
  const keys = fixture.nodes.person(`watch ${toHex(patient)}`);
  await alice.care.enrolDevice({
    ...deviceAnswer(alice.backend, { chainId: alice.chainId, patient }, keys),
    patient,
    categories: ['vital-signs'],
    months: [monthOf(Date.now())],
  });
  return fixture.nodes.client(keys, 'north');
}

beforeAll(async () => {
  fixture = await ClockFixture.openDistant('journey doctor away', 27_350);
  [alice, bob, erik] = await Promise.all([
    fixture.admit('alice', { role: 'doctor', given: 'Alice', family: 'Moreno', at: 'north' }),
    fixture.admit('bob', { role: 'doctor', given: 'Bob', family: 'Whitfield', at: 'east' }),
    fixture.admit('erik', { role: 'doctor', given: 'Erik', family: 'Dahl', at: 'south' }),
  ]);
  traffic = startTraffic(
    await fixture.admit('sam', { role: 'patient', given: 'Sam', family: 'Stranger', at: 'west' }),
  );
});
beforeEach(() => traffic.nextBlock());
afterAll(async () => {
  await traffic?.stop();
  await fixture?.close();
});

const PATIENTS = [
  { has: 'an account', name: 'maria', arrive: registerMaria },
  { has: 'only a card', name: 'erna', arrive: enrolErna },
];

describe.each(PATIENTS.slice(0, byTier(1, Infinity)))('a patient with $has', ({ name, arrive }) => {
  let patient: Uint8Array, diagnosis: Uint8Array;
  let watch: PhrClient;
  let his: Page;
  let shared: string;

  beforeAll(async () => {
    patient = await arrive();
    const chart = alice.chart({ patient });
    await chart.create(resourceOf('allergy', 'Penicillin'));
    await chart.create(resourceOf('medicine', 'Metoprolol'));
    diagnosis = (await chart.create(resourceOf('condition', DIAGNOSIS))).recordId;
    watch = await connectWatch(patient);
  });

  it('Alice shares vital signs, allergies and medicines, and signs out', async () => {
    const page = await signIn('alice', 'north');
    await navigateAndWait(page, `/doctor/delegations/new?patient=${toHex(patient)}`);
    await page.locator('#delegate').selectOption(toHex(bob.keys.id));
    await page.locator('input[name=access][value=treat]').check();
    await page.getByText(uiText('sharing.new.details')).click();
    for (const box of await page.locator('input[name=categories]:enabled').all()) await box.uncheck();
    await inspect(page, `away-${name}-share`);
    await click(page, uiText('sharing.new.submit'));
    await see(page, uiText('doctor.delegate.done'));
    await click(page, uiText('shell.signed-in-as'));
    await page.getByRole('menuitem', { name: uiText('shell.sign-out') }).click();
    await page.getByLabel(uiText('public.sign-in.name')).waitFor();
    await page.context().close();

    const [share] = await alice.chart({ patient }).shares();
    expect(share!.terms!.categories.toSorted()).toEqual(['allergy', 'medication', 'vital-signs']);
    shared = `/doctor/shared/${toHex(share!.grant)}`;
  });

  it("an urgent reading reaches Bob's open page, and he acknowledges it", async () => {
    his = await signIn('bob', 'east');
    await see(his, uiText('urgent.none'));
    await watch.createResource(resourceOf('urgent', 'Heart rate'), { patient });
    await panelOf(his, 'urgent.title').getByRole('link', { name: /192/ }).click();
    const acknowledge = his.getByRole('button', {
      name: `${uiText('urgent.acknowledge')}: ${uiText('urgent.banner.this')}`,
    });
    await acknowledge.click();
    await acknowledge.waitFor({ state: 'detached' });
  });

  it('Bob finds the medicine by keyword, changes its dose and tells the patient', async () => {
    await navigateAndWait(his, shared);
    await his.getByRole('tab', { name: uiText('record.timeline') }).click();
    await his.getByLabel(uiText('record.search.words')).fill('metoprolol');
    await his.keyboard.press('Enter');
    await his.getByRole('heading', { name: /1 entry with/ }).waitFor();
    await his
      .getByRole('tabpanel')
      .getByRole('link', { name: /Metoprolol/ })
      .click();
    await his.getByRole('link', { name: uiText('entry.change.dose') }).click();
    const form = his.locator('.workspace');
    await form.getByLabel(uiText('entry.change.dose.new')).fill(NEW_DOSE);
    await form.getByLabel(uiText('entry.change.reason')).fill('Fast pulse');
    await form.getByRole('button', { name: uiText('entry.change.dose.action'), exact: true }).click();
    await see(his, NEW_DOSE);

    await navigateAndWait(his, `${shared}?form=note`);
    await form.locator('[name=note-title]').fill('Your dose');
    await form.locator('[name=note-text]').fill(ADVICE);
    await inspect(his, `away-${name}-treat`);
    await form.getByRole('button', { name: uiText('doctor.note.action'), exact: true }).click();
    await form.getByRole('link', { name: uiText('doctor.note.open') }).waitFor();
  });

  it('Bob cannot open the unshared diagnosis', async () => {
    expect(await his.getByRole('main').innerText()).not.toContain(DIAGNOSIS);
    await navigateAndWait(his, `${shared}/records/${toHex(diagnosis)}`);
    expect(await his.getByRole('main').innerText()).not.toContain(DIAGNOSIS);
    await his.context().close();
    const { lines } = await alice.audit.whoHasSeen(patient);
    const opened = lines
      .filter(({ actor }) => toHex(actor) === toHex(bob.keys.id))
      .flatMap(({ records }) => records.map((id) => toHex(id)));
    expect(opened).not.toEqual([]);
    expect(opened).not.toContain(toHex(diagnosis));
  });

  it('an emergency doctor sees the new dose', async () => {
    const request = { patient, reason: 'BTG', text: 'Collapsed', lifetimeMs: 3_600_000 } as const;
    const { emergency } = await erik.emergencies.request(request);
    await fixture.nodes.administrators('south')[0].emergencies.countersign(emergency);
    const page = await signIn('erik', 'south');
    await navigateAndWait(page, '/doctor/emergency');
    await click(page, uiText('doctor.emergency.open'));
    await see(page, NEW_DOSE);
    await inspect(page, `away-${name}-emergency`);
    await page.context().close();
    await erik.emergencies.end(emergency);
  });

  const readers = [['alice', 'doctor'], ...(name === 'maria' ? [['maria', 'patient']] : [])];
  it.each(readers)('%s reads what Bob did on her home page', async (reader, role) => {
    const page = await signIn(reader, 'north', role);
    // A patient has her changed medicines in a panel of their own.
    const news =
      role === 'patient'
        ? panelOf(page, 'news.medicines').or(panelOf(page, 'news.others'))
        : panelOf(page, 'news.title');
    for (const text of [NEW_DOSE, ADVICE, '192'])
      await news.getByRole('listitem').filter({ hasText: 'Bob Whitfield' }).getByText(text).waitFor();
    await inspect(page, `away-${name}-home-of-${reader}`);
    await news.getByRole('button', { name: uiText('news.seen') }).click();
    await see(page, uiText('news.none'));
    await page.context().close();
    expect(fixture.complaints).toEqual([]);
  });
});
