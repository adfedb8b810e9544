/** Tests a receptionist's daily tasks. `PHR_SCREENS=folder` keeps a screenshot of each page. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { deviceAnswer, deviceMonths, writeOwnerOnce, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, confirm, fillIdentity, inspect, scan, see, shownCard } from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';
import { potassium } from '../../../unit/sdk/worklist/support.ts';

let fixture: ClockFixture;
let gp: PhrClient;
let visitor: { patient: Uint8Array; card: string };
let desk: Page;
let practice: Uint8Array;

async function signIn(name: string): Promise<Page> {
  const page = await fixture.window('north');
  await signInToHome(page, name, 'doctor');
  return page;
}

const listed = (): Promise<string[]> => desk.locator('tbody th').allInnerTexts();

beforeAll(async () => {
  fixture = await ClockFixture.open('journey reception', 26_300);
  const hire = (given: string, role: 'doctor' | 'staff') =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at: 'north' });
  const [greta, partner, rosa] = await Promise.all([
    hire('Greta', 'doctor'),
    hire('Sami', 'doctor'),
    hire('Rosa', 'staff'),
  ]);
  gp = greta;
  const office = fixture.nodes.administrators('north');
  practice = await foundTeam('Elm Street', office, [gp, partner, rosa], {});
  const other = await foundTeam('Oak Lane', office, [partner, await hire('Nils', 'staff')], {});
  const enrol = (family: string) =>
    partner.cards.enrol({
      profile: { family, given: 'Ove', birthDate: '1951-03-14', number: 'P-2041' },
      team: other,
      emergency: false,
    });
  visitor = await enrol('Sandvik');
  // A patient who chooses a team herself is not on its roster until a member opens her record.
  const holm = await fixture.admit('ove', { role: 'patient', given: 'Ove', family: 'Holm', at: 'north' });
  await writeOwnerOnce(holm, holm.keys.id, {});
  await holm.carePeriods.open({ patient: holm.keys.id, team: practice });
  await Promise.all(
    fixture.nodes.plan.nodes.map(({ name }) =>
      fixture.nodes.administrators(name as NodeName)[0].identities.ensureKey(),
    ),
  );
});
afterAll(() => fixture?.close());

it("prompts the team lead to choose a member's job, and to add patient names missing from reception's list", async () => {
  const page = await signIn('greta');
  await page.getByRole('link', { name: /need a job chosen/ }).click();
  await see(page, uiText('team.job.due'));
  await inspect(page, 'jobs-due');
  await click(page, `${uiText('team.job.choose')}: Rosa Lind`);
  await click(page, uiText('team.job.save'));
  await page.getByRole('dialog').getByText(uiText('team.job.missing')).waitFor();
  await page.getByRole('radio', { name: uiText('team.job.receptionist') }).check();
  await inspect(page, 'job-dialog');
  await click(page, uiText('team.job.save'));
  await see(page, uiText('team.fill.why'));
  await page.getByText(uiText('team.job.due')).waitFor({ state: 'detached' });
  await inspect(page, 'jobs-chosen');
  await confirm(page, uiText('team.fill'));
  await see(page, uiText('team.fill.done'));
  await page.close();
});

it('lets the receptionist enrol, admit and find patients', async () => {
  desk = await signIn('rosa');
  await see(desk, uiText('desk.job.find'));
  expect(await desk.getByText(uiText('urgent.title')).count()).toBe(0);
  await inspect(desk, 'reception-home');

  await navigateAndWait(desk, '/doctor/enrol');
  await fillIdentity(desk);
  for (const choice of ['#purpose', '#emergency', '#alert-emails']) await desk.locator(choice).check();
  await click(desk, uiText('desk.enrol.action'));
  await shownCard(desk);
  await click(desk, uiText('desk.enrol.handed'));
  await desk.locator('#find-family').waitFor();

  await navigateAndWait(desk, '/doctor/admit');
  await scan(desk, visitor.card);
  await see(desk, 'Sandvik, Ove');
  await inspect(desk, 'reception-admit');

  await navigateAndWait(desk, '/doctor/patients');
  await see(desk, 'Vogel, Erna');
  expect(await listed()).toHaveLength(3);
  await inspect(desk, 'reception-list');
  await desk.getByRole('main').getByRole('searchbox').fill('sandv');
  await expect.poll(listed).toEqual([expect.stringContaining('SANDVIK')]);
  expect((await gp.searchResources({ patient: visitor.patient })).resources).toHaveLength(1);
});

it('shows the receptionist a patient’s registration instead of a chart, and lets her discharge the patient', async () => {
  const chart = `/doctor/patients/${toHex(visitor.patient)}`;
  await navigateAndWait(desk, `${chart}/series/all`);
  await see(desk, /Receptionists can’t open/);
  await navigateAndWait(desk, `${chart}?form=note`);
  await see(desk, 'P-2041');
  expect(await desk.locator('main').locator('[role=tab], form, textarea').count()).toBe(0);
  await inspect(desk, 'reception-registration');
  await confirm(desk, uiText('team.discharge-patient'), 'SANDVIK, Ove');
  await expect.poll(listed).toHaveLength(2);
  await desk.getByRole('link', { name: 'VOGEL, Erna' }).click();
  await desk.getByRole('button', { name: uiText('desk.cancel') }).waitFor();
});

it('warns a doctor before the last care expires, and shows its open items before a discharge', async () => {
  const owner = await fixture.admit('ida', { role: 'patient', given: 'Ida', family: 'Berg', at: 'north' });
  const patient = owner.keys.id;
  await writeOwnerOnce(owner, patient, {});
  await owner.carePeriods.open({ patient, team: practice, untilMs: Date.now() + 3 * DAY_MS });
  for (const value of [7.5, 5.4]) await owner.createResource(potassium(value));
  const page = await signIn('sami');
  await see(page, uiText('urgent.ending.text'));
  await page.getByRole('button', { name: uiText('urgent.review.show') }).click();
  await see(page, uiText('urgent.review.done'));
  await inspect(page, 'care-ends-soon');
  await navigateAndWait(page, `/doctor/patients/${toHex(patient)}`);
  await page.getByRole('tab', { name: uiText('team.care.title') }).click();
  await page.getByRole('button', { name: uiText('team.discharge') }).click();
  await page
    .getByRole('dialog')
    .getByText(/Potassium.*7\.5/)
    .waitFor();
  await inspect(page, 'last-discharge');
  await click(page, uiText('urgent.open.anyway'));
  await page.waitForURL('**/doctor/patients');
  expect((await owner.carePeriods.of(patient)).periods).toEqual([]);
});

it('announces the end of a team’s care, of a device’s permission and of a locked page’s checks', async () => {
  const home = (await gp.carePeriods.of(visitor.patient)).periods[0].team;
  const partner = fixture.nodes.client(fixture.nodes.person('sami'), 'north');
  for (const [family, lastsMs] of [
    ['Dahl', 3 * DAY_MS],
    ['Ek', 60_000],
  ] as const) {
    const profile = { family, given: 'Liv', birthDate: '1948-05-02' };
    const { patient, card } = await partner.cards.enrol({ profile, team: home, emergency: false });
    const device = deviceAnswer(gp.backend, { chainId: gp.chainId, patient }, fixture.nodes.person(family));
    await partner.care.enrolDevice({
      ...device,
      patient,
      categories: ['vital-signs'],
      months: deviceMonths(Date.now(), -1),
    });
    await gp.carePeriods.admit({ card, team: practice, untilMs: Date.now() + lastsMs });
  }
  const page = await signIn('greta');
  await page.getByText(uiText('urgent.lapsed.title')).waitFor({ timeout: 180_000 });
  await see(page, uiText('urgent.permission.title'));
  await inspect(page, 'endings');
  await confirm(page, uiText('team.extend-care'), 'DAHL, Liv');
  await see(page, uiText('urgent.ending.waits', { who: uiText('urgent.ending.by.administrator') }));
  await inspect(page, 'extension-requested');
  let updates: object | null = { patients: 1, hasUrgent: false };
  await page.route('**/api/v1/updates', (route) => route.fulfill({ json: { updates } }));
  await page.clock.fastForward('11:00');
  await page.getByRole('dialog').getByText(uiText('shell.locked.new')).waitFor();
  updates = null;
  await page.getByRole('dialog').getByText(uiText('shell.locked.stopped')).waitFor();
  expect(await page.title()).toContain(uiText('shell.locked.stopped'));
  await inspect(page, 'locked-stopped');
});
