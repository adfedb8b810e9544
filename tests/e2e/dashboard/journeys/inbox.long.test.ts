/** A GP clears a day's results and letters on Home. `PHR_SCREENS=folder` keeps screenshots. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { hl7Time } from '../../../unit/sdk/support/hospital.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { inspect } from '../support/desk-steps.ts';
import { signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

/** Each test's code, name, unit, normal value and range. */
const PANELS = {
  'Full blood count': [
    '718-7,Haemoglobin,g/L,140,115-165',
    '6690-2,White cells,10*9/L,7.1,4-11',
    '777-3,Platelets,10*9/L,260,150-400',
    '787-2,MCV,fL,90,80-100',
    '785-6,MCH,pg,30,27-32',
    '789-8,Red cells,10*12/L,4.6,3.8-5.8',
    '751-8,Neutrophils,10*9/L,4.2,2-7.5',
    '731-0,Lymphocytes,10*9/L,2.1,1-4',
    '742-7,Monocytes,10*9/L,0.5,0.2-0.8',
    '711-2,Eosinophils,10*9/L,0.2,0.1-0.4',
  ],
  Electrolytes: [
    '2951-2,Sodium,mmol/L,140,133-146',
    '2823-3,Potassium,mmol/L,4.3,3.5-5.3',
    '22664-7,Urea,mmol/L,5.1,2.5-7.8',
    '14682-9,Creatinine,umol/L,66,45-84',
  ],
  'Liver tests': [
    '1751-7,Albumin,g/L,42,35-50',
    '1742-6,ALT,U/L,21,7-35',
    '6768-6,Alkaline phosphatase,U/L,80,30-130',
    '14631-6,Bilirubin,umol/L,9,3-21',
  ],
  HbA1c: ['59261-8,HbA1c,mmol/mol,36,20-41'],
  TSH: ['3016-3,TSH,m[IU]/L,2.2,0.4-4.5'],
  CRP: ['1988-5,CRP,mg/L,2,0.1-5'],
};
const ORDERS: readonly (readonly (keyof typeof PANELS)[])[] = [
  ['Full blood count', 'Electrolytes', 'Liver tests'],
  ['Electrolytes', 'HbA1c'],
  ['Full blood count', 'TSH'],
  ['Full blood count', 'Electrolytes', 'Liver tests', 'HbA1c'],
  ['Electrolytes'],
  ['TSH'],
  ['Full blood count', 'CRP'],
];
const ABNORMAL: Readonly<Record<string, string>> = { ALT: '61', HbA1c: '58' };
const FAMILIES =
  'Aas Berg Cole Dahl Eck Falk Gray Holm Iles Juul Kern Lund Moss Noor Ott Park Quay Roth Sand'.split(' ');

let fixture: ClockFixture, gp: PhrClient, team: Uint8Array, page: Page;

function segmentsFor(i: number, time: string): string[] {
  const order = (name: string, section: string): string =>
    `OBR|1||${i}-${name}|${name}^${name}^L|||${time}${'|'.repeat(17)}${section}|F`;
  const panel = (name: keyof typeof PANELS): string[] => [
    order(name, 'CH'),
    ...(i === 2 && name === 'Full blood count' ? ['NTE|1||Film: blasts seen.'] : []),
    ...PANELS[name].map((test, k) => {
      const [code, text = '', unit, normal, range] = test.split(',');
      return `OBX|${k + 1}|NM|${code}^${text}^LN||${ABNORMAL[text] ?? normal}|${unit}|${range}||||F`;
    }),
  ];
  if (i < ORDERS.length) return ORDERS[i]!.flatMap(panel);
  if (i < 9) return [order('Chest X-ray', 'RAD'), 'OBX|1|TX|IMP^Impression^L||The lungs are clear.||||||F'];
  return [
    `TXA|1|CN|TX|${time}||||||||D${i}|||||AU`,
    `OBX|1|TX|NOTE^Letter^L||Seen in clinic. ${i === 12 ? 'Potassium 7.1, please repeat.' : 'No change of treatment.'}||||||F`,
  ];
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey inbox', 21_700);
  gp = await fixture.admit('greta', { role: 'doctor', given: 'Greta', family: 'Lind', at: 'north' });
  const nurse = await fixture.admit('nils', { role: 'staff', given: 'Nils', family: 'Lind', at: 'north' });
  team = await foundTeam('Elm Street', fixture.nodes.administrators('north'), [gp, nurse], {});
  const time = hl7Time(new Date(fixture.nodes.clock.now()).toISOString());
  for (const [i, family] of FAMILIES.entries()) {
    const profile = { family, given: 'Erna', birthDate: '1961-04-12' };
    const { patient } = await gp.cards.enrol({ profile, team, emergency: false });
    const message = [
      `MSH|^~\\&|LAB|EAST|||${time}||${i < 9 ? 'ORU^R01' : 'MDM^T02'}|M${i}|P|2.5.1`,
      `PID|1||${i}^^^EAST^MR||${family}^Erna||19610412`,
      ...segmentsFor(i, time),
    ];
    await nurse.chart({ patient }).import(new File([message.join('\r')], 'feed.hl7'), { zone: 'UTC' });
  }
  page = await fixture.window('north');
});
afterAll(() => fixture?.close());

it('takes at most 30 actions and no chart, and shows every report and letter on the way', async () => {
  await signInToHome(page, 'greta', 'doctor');
  const home = page.url();
  const show = page.getByRole('button', { name: uiText('urgent.review.show') });
  await expect.poll(() => page.getByRole('button', { name: /^Read:/ }).count()).toBe(10);
  await expect.poll(() => show.count()).toBe(9);
  await inspect(page, 'inbox');
  await page.setViewportSize({ width: 1280, height: 800 });
  await show.first().click();
  let actions = 1;
  const seen = new Map<string, string>();
  while (seen.size < FAMILIES.length) {
    const row = page.locator('.review-results:focus:not(.is-new)');
    const name = (await row.getAttribute('aria-label'))!;
    seen.set(name.split(',')[0]!, await row.innerText());
    if ([1, 4, 10].includes(seen.size)) await inspect(page, `inbox-row-${seen.size}`);
    const same = page.getByRole('group', { name });
    // The key pages through a long row before it files it.
    do {
      await page.keyboard.press('f');
      actions += 1;
    } while ((await same.locator('.actions [aria-busy=false].is-primary').count()) > 0 && actions < 40);
    await same.waitFor({ state: 'detached' });
  }
  await page.getByText(uiText('urgent.review.none')).waitFor();
  expect(actions).toBeLessThanOrEqual(30);
  expect(page.url()).toBe(home);
  expect([...seen.keys()].slice(0, 4)).toEqual(['AAS', 'BERG', 'DAHL', 'COLE']);
  expect(seen.get('AAS')).toMatch(/^Liver tests.*ALT\s+61.*high.*7.35.*Haemoglobin/s);
  expect(seen.get('COLE')).toContain('blasts seen');
  expect(seen.get('MOSS')).toContain('Potassium 7.1');
  expect((await gp.worklist.list({ kinds: ['results'] })).items).toEqual([]);
});

it('shows a report and then a scanned letter in Arabic', async () => {
  const profile = { family: 'Haddad', given: 'Salma', birthDate: '1961-04-12' };
  const { patient } = await gp.cards.enrol({ profile, team, emergency: false });
  const time = hl7Time(new Date(fixture.nodes.clock.now()).toISOString());
  const message = [
    `MSH|^~\\&|LAB|EAST|||${time}||ORU^R01|M99|P|2.5.1`,
    'PID|1||99^^^EAST^MR||Haddad^Salma||19610412',
    ...segmentsFor(1, time),
  ];
  const chart = gp.chart({ patient });
  await chart.import(new File([message.join('\r')], 'feed.hl7'), { zone: 'UTC' });
  await chart.addDocument(new File(['%PDF-1.4'], 'letter.pdf', { type: 'application/pdf' }));
  await page.getByRole('button', { name: uiText('urgent.review.show') }).click();
  await page.getByRole('contentinfo').getByRole('combobox').selectOption('ar');
  await page.locator('[dir=rtl] .report-line').first().waitFor();
  await inspect(page, 'inbox-arabic');
  await page.locator('.review-results .is-primary').click();
  await page.locator('.review-results .panel').waitFor();
  await inspect(page, 'inbox-arabic-letter');
});
