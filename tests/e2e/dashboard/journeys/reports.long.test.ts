/** A doctor reads a scan and a histology on her worklist. `PHR_SCREENS=folder` keeps screenshots. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { hl7Time } from '../../../unit/sdk/support/hospital.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { inspect } from '../support/desk-steps.ts';
import { signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

let fixture: ClockFixture, nurse: PhrClient, patient: Uint8Array, page: Page;

const now = (): string => new Date(fixture.nodes.clock.now()).toISOString();
const button = (name: string | RegExp) => page.getByRole('button', { name });

beforeAll(async () => {
  fixture = await ClockFixture.open('journey reports', 21_100);
  const gp = await fixture.admit('greta', { role: 'doctor', given: 'Greta', family: 'Lind', at: 'north' });
  nurse = await fixture.admit('nils', { role: 'staff', given: 'Nils', family: 'Lind', at: 'north' });
  const team = await foundTeam('Elm Street', fixture.nodes.administrators('north'), [gp, nurse], {});
  const profile = { family: 'Vogel', given: 'Erna', birthDate: '1941-03-02' };
  ({ patient } = await gp.cards.enrol({ profile, team, emergency: true }));
  page = await fixture.window('north');
});
afterAll(() => fixture?.close());

it('shows the words of each report, and closes them together', async () => {
  const time = hl7Time(now());
  const message = [
    `MSH|^~\\&|RIS|EAST|||${time}||ORU^R01|M1|P|2.5.1`,
    'PID|1||77^^^EAST^MR||Vogel^Erna||19410302',
    `OBR|1||R1|CTPA^CT pulmonary angiogram^L|||${time}${'|'.repeat(17)}RAD|F`,
    'NTE|1||Telephoned to the ward.',
    'OBX|1|TX|FIND^Findings^L||A filling defect straddles the bifurcation of the pulmonary trunk.||||||F',
    'OBX|2|TX|FIND^Findings^L||The right ventricle is dilated. No pleural effusion.||||||F',
    'OBX|3|TX|IMP^Impression^L||Large saddle pulmonary embolus.||||||F',
  ];
  const chart = nurse.chart({ patient });
  await chart.import(new File([message.join('\r')], 'scan.hl7'), { zone: 'UTC' });
  await chart.create({
    resourceType: 'DiagnosticReport',
    status: 'final',
    category: [{ coding: [{ system: 'http://terminology.hl7.org/CodeSystem/v2-0074', code: 'SP' }] }],
    code: { text: 'Breast biopsy' },
    effectiveDateTime: now(),
    conclusion: 'Invasive ductal carcinoma, margins involved.',
  });
  await signInToHome(page, 'greta', 'doctor');
  await button(new RegExp(`^${uiText('urgent.review.show')}`)).click();
  const results = page.locator('.review-results');
  await results.getByText('ductal carcinoma').waitFor();
  await inspect(page, 'reports-to-review');
  const words = await results.innerText();
  for (const said of ['saddle pulmonary embolus', 'right ventricle is dilated', 'Telephoned to the ward'])
    expect(words.split(said), said).toHaveLength(2);
  expect(words).toMatch(/Findings.*Impression/s);
  await button(new RegExp(`^${uiText('urgent.review.done')}`)).click();
  await results.waitFor({ state: 'detached' });
});

it("does not begin a comment with the draft of another value's", async () => {
  const add = (code: string, text: string, value: number, unit: string) =>
    nurse.chart({ patient }).create({
      resourceType: 'Observation',
      status: 'final',
      category: [{ coding: [{ code: 'laboratory' }] }],
      code: { text, coding: [{ system: 'http://loinc.org', code }] },
      effectiveDateTime: now(),
      valueQuantity: { value, unit },
    });
  const field = page.getByRole('dialog').getByRole('textbox');
  const commentOn = (value: string) => button(new RegExp(`^${uiText('urgent.comment')}:.*${value}`)).click();
  await add('2951-2', 'Sodium', 118, 'mmol/L');
  await commentOn('118');
  await field.fill('Restrict fluids');
  await page.keyboard.press('Escape');
  await commentOn('118');
  await expect.poll(() => field.inputValue()).toBe('Restrict fluids');
  await page.keyboard.press('Escape');
  await button(new RegExp(`^${uiText('urgent.acknowledge')}:.*118`)).click();
  await button(new RegExp(`^${uiText('urgent.comment')}:.*118`)).waitFor({ state: 'detached' });
  await add('6301-6', 'INR', 7.7, '{INR}');
  await commentOn('7\\.7');
  expect(await field.inputValue()).toBe('');
});
