/** Tests everyday tasks by their labels, as people find them. `PHR_SCREENS=folder` keeps a screenshot of each. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { potassium } from '../../../unit/sdk/worklist/support.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, confirm, inspect, see } from '../support/desk-steps.ts';
import { approveApplication, navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { chooseFromAddMenu } from '../support/record-steps.ts';
import { uiText } from '../support/ui-text.ts';

type Key = Parameters<typeof uiText>[0];

let fixture: ClockFixture;
let ove: PhrClient;
let greta: PhrClient;
let chart: string;
let cardChart: string;
let page: Page;

async function signIn(name: string, role: string): Promise<void> {
  await page?.close();
  page = await fixture.window('north');
  await page.setViewportSize({ width: role === 'patient' ? 390 : 1280, height: 800 });
  await signInToHome(page, name, role);
}

const follow = (name: string | RegExp) => page.locator('main').getByRole('link', { name }).first().click();

const add = (item: Key) => chooseFromAddMenu(page, uiText(item));

async function save(fields: Record<string, string>, picture?: string): Promise<void> {
  for (const [id, text] of Object.entries(fields)) await page.locator(`#${id}`).fill(text);
  if (picture) await inspect(page, picture);
  await page.locator('.workspace [type=submit]').click();
  await click(page, uiText('entry.finish'));
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey ordinary tasks', 29_650);
  const admit = (given: string, role: 'doctor' | 'staff' | 'patient') =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at: 'north' });
  [ove, greta] = await Promise.all([admit('Ove', 'patient'), admit('Greta', 'doctor')]);
  const [nils, rosa] = await Promise.all([admit('Nils', 'staff'), admit('Rosa', 'staff')]);
  const office = fixture.nodes.administrators('north');
  const team = await foundTeam('Elm Street', office, [greta, nils], {});
  await greta.teams.addMembers(team, [rosa.keys.id], { job: 'receptionist' });
  const profile = { family: 'Müller', given: 'Erna', birthDate: '1941-03-02', contact: '030 1111' };
  cardChart = `/doctor/patients/${toHex((await greta.cards.enrol({ profile, team, emergency: false })).patient)}`;
  const patient = ove.keys.id;
  await office[0].care.assign(patient, greta.keys.id);
  await ove.care.acceptAssignment(greta.keys.id, { writeName: true });
  for (const [value, days] of [
    [5.4, 3],
    [7.5, 2],
  ] as const) {
    const effectiveDateTime = new Date(Date.now() - days * DAY_MS).toISOString();
    await ove.createResource({ ...potassium(value), effectiveDateTime });
  }
  chart = `/doctor/patients/${toHex(patient)}`;
});
afterAll(() => fixture?.close());

it('a patient changes his phone and address, and types a result from paper', async () => {
  await signIn('ove', 'patient');
  await navigateAndWait(page, '/account');
  await follow(uiText('entry.details.title'));
  await save({ phone: '+47 22 55 01 02', address: '4 Mill Lane, Oslo' }, 'details');
  await see(page, '4 Mill Lane, Oslo');
  await add('entry.menu.result');
  await page.locator('#test').selectOption('Potassium');
  await page.locator('#value').fill('4,1 mmol/L');
  await page.locator('.workspace [type=submit]').click();
  await see(page, uiText('entry.result.day.missing'));
  await save({ day: 'today' }, 'paper');
  await expect
    .poll(() => page.locator('.lab-results').first().innerText())
    .toMatch(/7\.5.*4\.1.*stated by the patient/s);
});

it('he sends a photograph, downloads a period and learns how his daughter can act for him', async () => {
  await navigateAndWait(page, '/patient/messages');
  await see(page, uiText('contact.upload'));
  await inspect(page, 'messages');
  await follow(uiText('contact.upload'));
  await page
    .locator('#file')
    .setInputFiles({ name: 'Rash.png', mimeType: 'image/png', buffer: await page.screenshot() });
  await page.locator('.workspace [type=submit]').click();
  await expect
    .poll(async () => (await ove.chart().search({ type: 'DocumentReference' })).entries)
    .toHaveLength(1);

  await navigateAndWait(page, '/patient/download');
  await page.locator('#from').fill('March 2024');
  await inspect(page, 'download');
  await click(page, uiText('patient.period.show'));
  await see(page, '7.5 mmol/L');
  await click(page, uiText('patient.download.start'));
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    click(page, uiText('patient.download.save')),
  ]);
  expect(file.suggestedFilename()).toContain('2024-03-to-');
  await inspect(page, 'period');

  await navigateAndWait(page, '/account');
  await see(page, uiText('access.guardians.add.text'));
});

it('his doctor reaches his number from an urgent row, and a trend and a message from a result', async () => {
  await signIn('greta', 'doctor');
  await follow(/Urgent.*7\.5/);
  await page.locator('a[href="tel:+4722550102"]').waitFor();
  await page.goBack();
  await click(page, uiText('urgent.review.show'));
  const results = page.locator('.review-results');
  await results.getByRole('link', { name: 'Potassium (stated by the patient)' }).waitFor();
  await results.getByRole('link', { name: 'Potassium', exact: true }).click();
  await see(page, uiText('record.results.history', { test: 'Potassium' }));
  await inspect(page, 'result');
  await page.goBack();
  await see(page, uiText('urgent.review.done'));
  await inspect(page, 'review');
  await follow(uiText('record.message'));
  await page.locator('#message').fill('Please come in today.');
  await click(page, uiText('contact.send'));
  await see(page, uiText('contact.sent'));
});

it('she records his history, and corrects it', async () => {
  await navigateAndWait(page, chart);
  await add('entry.menu.implant');
  await save({ name: 'Pacemaker', note: 'Fitted 2019' });
  await add('entry.menu.operation');
  await page.getByLabel(uiText('entry.operation.condition')).check();
  await save({ name: 'Splenectomy', date: '1998' }, 'operation');
  await add('entry.menu.family');
  await save({ relationship: 'Mother', name: 'Glaucoma' });
  await add('entry.menu.smoking');
  await page.getByLabel(uiText('entry.smoking.former')).check();
  await save({ note: '10 a day until 2015' });
  await follow(/Glaucoma/);
  await follow(uiText('entry.correct'));
  await save({ relationship: 'Father' });
  for (const text of ['Pacemaker', 'Former smoker', /Father.*Glaucoma/]) await see(page, text);
  expect(await page.getByRole('link', { name: /^Splenectomy/ }).count()).toBe(2);
  await page.getByRole('button', { name: uiText('clinical.add'), exact: true }).click();
  await inspect(page, 'history');
  await page.keyboard.press('Escape');
});

it('a note that was entered in error is folded', async () => {
  await navigateAndWait(page, `${chart}?form=note`);
  await save({ 'note-title': 'Clinic visit', 'note-text': 'About somebody else.' });
  await page.locator('#tab-timeline').click();
  await follow('Clinic visit');
  await confirm(page, uiText('entry.strike'));
  await see(page, uiText('record.struck.show'));
  expect(await page.locator('main').innerText()).not.toMatch(/somebody else|newer version/);
  await page.getByText(uiText('record.struck.show')).click();
  await see(page, 'About somebody else.');
  await inspect(page, 'struck');
  await navigateAndWait(page, `${chart}?tab=timeline`);
  await see(page, 'Entered in error');
  expect(await page.locator('main').innerText()).not.toContain('somebody else');
  await inspect(page, 'timeline');
});

it('a nurse corrects a card patient’s surname and next of kin, and the desk sees the name', async () => {
  await signIn('nils', 'doctor');
  await navigateAndWait(page, cardChart);
  await add('entry.menu.details');
  await save({ family: 'Dahl' });
  await add('entry.menu.contact');
  await save({ name: 'Jo Dahl', relationship: 'Son', phone: '030 2222' });
  await follow(/Jo Dahl/);
  await follow(uiText('entry.correct'));
  await save({ phone: '030 3333' });
  for (const text of ['DAHL, Erna', '030 1111', '030 3333']) await see(page, text);
  await signIn('rosa', 'doctor');
  await navigateAndWait(page, cardChart);
  await see(page, 'DAHL, Erna');
  await see(page, uiText('desk.details.title'));
  expect(await page.locator('main').innerText()).not.toContain('030 1111');
  await inspect(page, 'desk');
});

it('“Second approvals” lists a doctor who has one approval', async () => {
  const [first] = fixture.nodes.administrators('north');
  const sami = fixture.nodes.client(fixture.nodes.person('sami'), 'north');
  const profile = { ...emptyProfile, given: 'Sami', family: 'Aho' };
  await sami.people.register({ role: 'doctor', home: sami.nodeId, profile });
  await first.people.approve(sami.keys.id);
  await signIn(await fixture.administrator('north', 1), 'administrator');
  await navigateAndWait(page, '/administrator/pending');
  await see(page, 'AHO, Sami');
  expect(await page.getByText(uiText('team.pending.none')).count()).toBe(0);
  await inspect(page, 'approvals');
  await approveApplication(page, toHex(sami.keys.id));
  await navigateAndWait(page, '/administrator/pending');
  await see(page, uiText('team.pending.none'));
});
