/**
 * Two doctors of a practice work on one patient at once. No act answers what its user has not seen, or is dropped
 * without a word. `PHR_SCREENS=folder` keeps screenshots.
 */
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, inspect, see } from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

let fixture: ClockFixture;
let gp: PhrClient, locum: PhrClient, nurse: PhrClient, consultant: PhrClient;
let greta: Page, sami: Page;
let erna: Uint8Array, ward: Uint8Array;

const both = <T>(step: (page: Page, i: number) => Promise<T>) => Promise.all([greta, sami].map(step));
const chartOf = (patient: Uint8Array, query = '') => `/doctor/patients/${toHex(patient)}${query}`;
const dialogOf = (page: Page) => page.getByRole('dialog');
const buttonIn = (within: Page | Locator, name: string | RegExp) => within.getByRole('button', { name });

/** Finds a button in each window first, so that neither page can follow the other's change before its click. */
async function clickTogether(buttonOf: (page: Page) => Locator): Promise<void> {
  const buttons = await both((page) => buttonOf(page).elementHandle());
  await Promise.all(buttons.map((button) => button.dispatchEvent('click')));
}

const addPotassium = (patient: Uint8Array, value: number) =>
  nurse.createResource(
    {
      resourceType: 'Observation',
      status: 'final',
      category: [{ coding: [{ code: 'laboratory' }] }],
      effectiveDateTime: new Date(fixture.nodes.clock.now()).toISOString(),
      code: { text: 'Potassium', coding: [{ system: 'http://loinc.org', code: '2823-3' }] },
      valueQuantity: { value, unit: 'mmol/L' },
    },
    { patient },
  );

beforeAll(async () => {
  fixture = await ClockFixture.open('journey two clinicians', 28_100);
  const { nodes } = fixture;
  const hire = (given: string, role: 'doctor' | 'staff', at: NodeName = 'north') =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at });
  let partner: PhrClient, wardNurse: PhrClient;
  [gp, partner, locum, nurse, consultant, wardNurse] = await Promise.all([
    hire('Greta', 'doctor'),
    hire('Sami', 'doctor'),
    hire('Bob', 'doctor'),
    hire('Nils', 'staff'),
    hire('Noor', 'doctor', 'east'),
    hire('Ines', 'staff', 'east'),
  ]);
  const team = await foundTeam('Elm Street', nodes.administrators('north'), [gp, partner, nurse], {});
  ward = await foundTeam('Ward 4', nodes.administrators('east'), [consultant, wardNurse], {});
  const profile = { family: 'Vogel', given: 'Erna', birthDate: '1941-03-02' };
  ({ patient: erna } = await gp.cards.enrol({ profile, team, emergency: true }));
  [greta, sami] = await Promise.all([fixture.window('north'), fixture.window('north')]);
  await both((page, i) => signInToHome(page, i === 0 ? 'greta' : 'sami', 'doctor'));
});
afterAll(() => fixture?.close());

it('keeps a comment on a value that a colleague acknowledges, and acknowledges no later value with it', async () => {
  const acknowledge = (page: Page, value: string) => buttonIn(page, new RegExp(`^Acknowledge:.*${value}`));
  const first = await addPotassium(erna, 7.1);
  await buttonIn(sami, /^Add a comment:.*7\.1/).click();
  await dialogOf(sami).getByRole('textbox').fill('Phoned her, repeat today');
  await acknowledge(greta, '7\\.1').click();
  await see(greta, uiText('urgent.none'));
  const later = await addPotassium(erna, 2.1);
  await see(sami, /2\.1 mmol/);
  await buttonIn(dialogOf(sami), uiText('urgent.acknowledge')).click();
  await dialogOf(sami).waitFor({ state: 'hidden' });
  expect(await gp.alerts.acknowledgements([first.recordId, later.recordId])).toMatchObject([
    { doctor: gp.keys.id },
    null,
  ]);
  const notes = await gp.chart({ patient: erna }).search({ type: 'DocumentReference', text: 'phoned' });
  expect(notes.entries).toHaveLength(1);

  await clickTogether((page) => acknowledge(page, '2\\.1'));
  await both((page) => see(page, uiText('urgent.none')));
});

it('keeps one of two first limits, and tells the other doctor', async () => {
  const highs = [150, 160];
  await both(async (page, i) => {
    await navigateAndWait(page, chartOf(erna, '?form=limits'));
    await page.locator('#high-8480-6').fill(String(highs[i]));
  });
  await clickTogether((page) => buttonIn(page, uiText('urgent.limits.save')));
  const saved = await both(async (page) => {
    const done = page.getByText(uiText('urgent.limits.saved'));
    await done
      .or(page.getByText(uiText('error.refused.limits-changed.message')))
      .first()
      .waitFor();
    return await done.isVisible();
  });
  const { limits } = await gp.alerts.limits(erna);
  expect(highs.filter((_, i) => saved[i])).toEqual([limits['8480-6']?.high]);
  await inspect(saved[0] ? sami : greta, 'two-limits');
});

it('ends no cover that a colleague arranged while the dialog was open', async () => {
  const untilMs = fixture.nodes.clock.now() + 7 * DAY_MS;
  await gp.guardians.cover({ patient: erna, doctors: [locum.keys.id], untilMs });
  await navigateAndWait(greta, chartOf(erna, '?tab=teams'));
  await click(greta, uiText('team.end-cover'));
  const until = greta
    .locator('.list-row', { has: greta.locator(`button[aria-label^="${uiText('team.end-cover')}:"]`) })
    .locator('.list-detail');
  const firstEnd = await until.innerText();
  await navigateAndWait(sami, '/doctor/cover');
  await sami.locator('#cover').selectOption(toHex(locum.keys.id));
  await click(sami, uiText('doctor.cover.start'));
  await see(sami, uiText('doctor.cover.all'));
  // The list behind the dialog has followed.
  await until.filter({ hasNotText: firstEnd }).waitFor();
  await buttonIn(dialogOf(greta), uiText('team.end-cover')).click();
  await dialogOf(greta).getByText(uiText('error.refused.cover-changed.message')).waitFor();
  await inspect(greta, 'two-cover');
  await buttonIn(dialogOf(greta), uiText('design.cancel')).click();
  await click(sami, uiText('team.end-cover'));
  await see(sami, uiText('doctor.cover.why.shared'));
  expect(await gp.guardians.covers(erna)).toHaveLength(2);
});

it('admits a patient once, and discharges him only with what has changed in view', async () => {
  const profile = { family: 'Holm', given: 'Olof', birthDate: '1950-01-02' };
  const { patient, card } = await consultant.cards.enrol({
    profile,
    team: ward,
    emergency: true,
    stay: true,
  });
  await both(async (page) => {
    await navigateAndWait(page, '/doctor/admit');
    await page.locator('#card').fill(card);
  });
  await clickTogether((page) => buttonIn(page, uiText('team.admit.action')));
  await both((page) => page.waitForURL((url) => url.pathname === chartOf(patient)));
  expect((await gp.carePeriods.of(patient)).periods).toHaveLength(2);

  const discharge = (page: Page) => buttonIn(dialogOf(page), uiText('team.discharge'));
  const ask = async (page: Page): Promise<void> => {
    await click(page, `${uiText('team.discharge')}: Elm Street`);
    await discharge(page).waitFor();
  };
  await both(async (page) => {
    await page.getByRole('tab', { name: uiText('team.care.title') }).click();
    await ask(page);
  });
  await consultant.carePeriods.end(patient, ward);
  await discharge(greta).click();
  await dialogOf(greta).getByText(uiText('error.contended.last-carer.message')).waitFor();
  await addPotassium(patient, 6.9);
  await discharge(sami).click();
  await dialogOf(sami).getByText(uiText('error.contended.open-work.message')).waitFor();
  await inspect(sami, 'two-discharge');

  await both(async (page) => {
    await buttonIn(dialogOf(page), uiText('design.cancel')).click();
    await ask(page);
    await dialogOf(page).getByText(/6\.9/).waitFor();
  });
  await clickTogether(discharge);
  await Promise.any([greta, sami].map((page) => page.waitForURL('**/doctor/patients')));
  // The slower doctor is told that the care has ended, in the dialog or by the chart.
  await both(async (page, i) => {
    const list = page.getByRole('heading', { level: 1, name: uiText('doctor.patients.title'), exact: true });
    await list
      .or(page.getByText(uiText('refusal.not-in-care')))
      .or(page.getByText(uiText('team.access-ended.text')))
      .first()
      .waitFor();
    await inspect(page, `two-discharged-${i}`);
  });
  expect((await consultant.carePeriods.of(patient)).periods).toEqual([]);
  expect(fixture.complaints).toEqual([]);
});
