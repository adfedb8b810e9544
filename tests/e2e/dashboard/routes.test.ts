import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ALL_ROUTES } from '../../../dashboard/app/router/all-routes.ts';
import { CLINIC_PEOPLE } from '../../../scripts/devnet/scenario/clinic-people.ts';
import { STUDIES } from '../../../scripts/devnet/scenario/clinic-plan.ts';
import { ClinicFixture } from './support/clinic-fixture.ts';
import { navigateAndWait } from './support/journey-steps.ts';
import { findParameters, routeVisits, VISITORS, type RouteVisit } from './support/route-visits.ts';
import { findUntranslatedText } from './support/untranslated-text.ts';
import { describeRoleWorkflows } from './role-workflows.ts';
import {
  AXE_COLOUR_RULES,
  axeViolations,
  DESK,
  findClippedTables,
  findOverflow,
  findWrappedLabels,
  forcedColourViolations,
  PHONE,
  setLayoutWidth,
  switchLanguage,
  visibleWords,
  WALL,
} from './support/page-checks.ts';
import { describeRegistrationWorkflow } from './registration-workflow.ts';
import { IS_LONG, WAIT_MS } from '../../tier.ts';

/** Visits every page of the app, in a clinic where every page has content. */

/** Text on the pages that needs no translation: the fixture's names, people's numbers, ids and codes. */
const DATA = new RegExp(
  [
    String.raw`\b[0-9a-f]{8,}\b`,
    String.raw`\b[0-9a-f]{4} [0-9a-f]{4}\b`,
    String.raw`\b(?:LIC|MRN|PHR)-[\d-]+`,
    String.raw`\b\d{2}-(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)-\d{4}(?: \d{2}:\d{2}(?::\d{2})?(?: UTC)?)?`,
    String.raw`\b(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]* \d{4}`,
    ...CLINIC_PEOPLE.flatMap(({ given, family, field }) => [
      given,
      family,
      family.toUpperCase(),
      ...(field === undefined ? [] : [field]),
    ]),
    ...Object.values(STUDIES).flatMap(({ title, summary }) => [title, summary]),
    'Respiratory Ward',
    'Watch',
    'Blood pressure cuff',
    'north',
    'east',
    'south',
    'west',
    // Record titles.
    'Letter after visit',
    'Consent Document',
  ].join('|'),
  'u',
);

/** One hook visits every page, so it needs longer than the default. Each wait inside it has its own limit. */
const WALK_TIMEOUT_MS = 20 * WAIT_MS;

let fixture: ClinicFixture;
let visits: ReadonlyMap<string, RouteVisit> = new Map();
const windowOf = (who: string | null): Promise<Page> => fixture.windowOf(who);

/** The faults found during the walk, which the tests assert on. */
const found: Record<'marked' | 'clipped' | 'small' | 'arabic' | 'printed', string[]> = {
  marked: [],
  clipped: [],
  small: [],
  arabic: [],
  printed: [],
};
let printed = 0;

beforeAll(async () => {
  fixture = await ClinicFixture.open(20_700, [...VISITORS, 'north-admin-2']);
  visits = routeVisits(fixture, await findParameters(windowOf));
});

// Visit each person's routes, with two people running concurrently.
beforeAll(async () => {
  const rounds = [...Map.groupBy(visits, ([, { who }]) => who)];
  const walker = async (): Promise<void> => {
    for (let next = rounds.shift(); next !== undefined; next = rounds.shift()) {
      const page = await windowOf(next[0]);
      for (const [at, [pattern, { path }]] of next[1].entries()) await look(page, pattern, path, at === 0);
      // Leave the page, because an open page would reload after every block that the other users cause.
      await navigateAndWait(page, '/recover');
    }
  };
  await Promise.all([walker(), walker()]);
}, WALK_TIMEOUT_MS);
afterAll(async () => fixture?.close());

/**
 * Runs all checks on one page. The page is opened only once, because loading it takes as long as all the
 * checks together.
 */
async function look(page: Page, pattern: string, path: string, isFirst: boolean): Promise<void> {
  const note = (kind: keyof typeof found, faults: string[]): void =>
    void found[kind].push(...faults.map((fault) => `${path}: ${fault}`));
  await navigateAndWait(page, path);
  // The first tab of this page is checked on the doctor's and guardian's pages.
  if (pattern === '/patient/records') {
    await page.locator('#tab-timeline').press('Enter');
    await page.locator('#panel-timeline .proof-line').waitFor();
  }
  note('marked', await faultsOf(page));
  note('clipped', await findClippedTables(page));
  // The previews are visited after they have ended, when they show no record.
  if (/records\/:id$|series\/:code$/.test(pattern) && !pattern.includes('/preview/'))
    note('printed', await faultsOnPaper(page));
  if (pattern.startsWith('/patient')) note('small', await smallWordsOnPhone(page));
  // Other colour schemes and widths are checked on each person's first page in the slow tier, and on every
  // page in the long tier.
  if (!isFirst && !IS_LONG) return;
  note('marked', await faultsOfAppearances(page, isFirst));
  await switchLanguage(page, 'ar');
  note('arabic', await faultsInArabic(page));
  await setLayoutWidth(page, DESK);
  await switchLanguage(page, 'pseudo');
}

const as = (how: string, faults: string[]): string[] => faults.map((fault) => `${how}: ${fault}`);

/** A page's faults in the pseudo-locale, at desktop width. */
async function faultsOf(page: Page): Promise<string[]> {
  return [
    ...as('failed', await page.locator('.failure, .not-loaded').allInnerTexts()),
    ...as('not in a locale file', await findUntranslatedText(page, DATA)),
    ...(await findOverflow(page, DESK)),
    ...as('broken', await findWrappedLabels(page)),
  ];
}

/** Returns axe violations and faults in other colours and widths. Leaves the page at phone width. */
async function faultsOfAppearances(page: Page, isFirst: boolean): Promise<string[]> {
  const faults = [
    // The desktop layout adds only the menu, which is the same on all of a person's pages.
    ...(await axeViolations(page, isFirst ? {} : AXE_COLOUR_RULES)),
    ...as('forced colours', await forcedColourViolations(page)),
    ...(await findOverflow(page, WALL)),
    ...(await findOverflow(page, PHONE)),
  ];
  await page.emulateMedia({ colorScheme: 'dark' });
  faults.push(...as('dark, on a phone', await axeViolations(page)));
  await page.emulateMedia({ colorScheme: 'light' });
  return faults;
}

async function smallWordsOnPhone(page: Page): Promise<string[]> {
  await setLayoutWidth(page, PHONE);
  const words = await visibleWords(page);
  await setLayoutWidth(page, DESK);
  return words.filter(({ size }) => size < 16).map(({ word }) => word);
}

/** A page's faults in right-to-left layout. */
async function faultsInArabic(page: Page): Promise<string[]> {
  const { direction, heading } = await page.evaluate(() => ({
    direction: getComputedStyle(document.querySelector('main') ?? document.body).direction,
    heading: document.querySelector('h1')?.innerText ?? 'none',
  }));
  const isOurs = /\p{L}/u.test(heading.replaceAll(new RegExp(DATA.source, 'gu'), ''));
  return [
    ...(direction === 'rtl' ? [] : ['runs from left to right']),
    ...(await findOverflow(page, PHONE)),
    ...(isOurs && !/\p{Script=Arabic}/u.test(heading) ? [`heading: ${heading}`] : []),
  ];
}

async function faultsOnPaper(page: Page): Promise<string[]> {
  await page.emulateMedia({ media: 'print' });
  const shown = (selector: string): Promise<number> =>
    page.locator(selector).evaluateAll((all) => all.filter((one) => one.checkVisibility()).length);
  const banners = await shown('.patient-banner');
  const controls = await shown('nav, .masthead-end, .footer ul, button, select, summary');
  await page.emulateMedia({ media: 'screen' });
  printed += 1;
  return banners === 1 && controls === 0 ? [] : [`${banners} banners, ${controls} things to press`];
}

describe('every route', () => {
  it('the test visits every known route and no others', () => {
    expect([...visits.keys()].toSorted()).toEqual(ALL_ROUTES.map(({ path }) => path).toSorted());
  });

  it('has no axe violation in light, dark or forced colours on desktop or phone, has no untranslated text, and fits 360 to 1,920 px', () => {
    expect(found.marked).toEqual([]);
  });

  it('clips no table at 1,280 px', () => {
    expect(found.clipped).toEqual([]);
  });

  it('gives a patient no text below 16 px on a phone', () => {
    expect(found.small).toEqual([]);
  });

  it('lists a patient’s readers on two phone screens', async () => {
    const page = await fixture.inEnglish('ove-lindqvist');
    await setLayoutWidth(page, 390);
    await navigateAndWait(page, '/patient/sharing');
    expect(await page.locator('.access-row .line-title').count()).toBeGreaterThanOrEqual(5);
    expect(await page.evaluate(() => document.documentElement.scrollHeight)).toBeLessThanOrEqual(2 * 844);
    await setLayoutWidth(page, DESK);
    await navigateAndWait(page, '/recover');
  });

  it('control: a table that scrolls sideways is reported', async () => {
    const page = await fixture.inEnglish(null);
    await navigateAndWait(page, '/about');
    await page.evaluate(() => {
      const [box, table] = [document.createElement('div'), document.createElement('table')];
      table.createCaption().textContent = 'Wide';
      [box.style.overflowX, table.style.minWidth] = ['auto', '2000px'];
      box.append(table);
      document.querySelector('main')?.append(box);
    });
    expect(await findClippedTables(page)).toEqual(['Wide']);
    await page.locator('main > div:last-child').evaluate((box) => box.remove());
  });

  it('uses a right-to-left layout in Arabic, and fits the window', () => {
    expect(found.arabic).toEqual([]);
  });

  it('prints a record with its banner and contents, and no controls', () => {
    expect(found.printed).toEqual([]);
    // Eight printouts: a record and a series for each of the patient, guardian, doctor and colleague.
    expect(printed).toBe(8);
  });

  it.each([
    ['below an urgent banner', 'alice-berg', 'ove-lindqvist', '.banner[data-level=urgent]'],
    [
      'with eight medicines and twelve conditions',
      'noor-jansen',
      'tomasz-nowak',
      '[data-section=conditions] > [data-kind=entry]:nth-child(12)',
    ],
  ])(
    "shows a chart's lists and vital signs on the first screen, even %s",
    async (_, doctor, patient, awaited) => {
      const page = await fixture.inEnglish(doctor);
      await navigateAndWait(page, `/doctor/patients/${fixture.account(patient).id}`);
      await page.locator(awaited).waitFor();
      for (const selector of [
        '.patient-banner',
        '[data-section=drugs]',
        '[data-section=conditions]',
        '.vitals',
      ]) {
        const bottom = await page
          .locator(selector)
          .first()
          .evaluate((element) => element.getBoundingClientRect().bottom + scrollY);
        expect(bottom, selector).toBeLessThan(800);
      }
      expect((await visibleWords(page)).filter(({ top }) => top < 800).length).toBeLessThanOrEqual(270);
      await page.locator('.results-mark').press('Enter');
      await page.locator('.lab-results tr:focus-within [data-level]').waitFor();
      await navigateAndWait(page, '/recover');
    },
  );

  it('shows a hospital letter with its author and tables, and starts an entry from its row', async () => {
    const page = await fixture.inEnglish('noor-jansen');
    await navigateAndWait(page, `/doctor/patients/${fixture.account('mei-tanaka').id}`);
    await page.locator('.patient-banner').getByText('Cefalexin (Swollen lips, Moderate)').waitFor();
    expect(await axeViolations(page)).toEqual([]);
    const letter = await page.locator('.result-letters a').getAttribute('href');
    await page.getByRole('link', { name: 'Add to the list: Pyelonephritis' }).press('Enter');
    expect(await page.locator('#name').inputValue()).toBe('Pyelonephritis');
    expect(await page.locator('.workspace').getByRole('checkbox').isChecked()).toBe(true);
    await navigateAndWait(page, letter ?? '');
    await page.locator('.letterhead').getByText('Dr Paula Imhof').waitFor();
    await page.getByRole('row', { name: 'Ferritin 6 µg/L' }).waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await navigateAndWait(page, '/recover');
  });

  if (IS_LONG) describeRegistrationWorkflow(() => fixture);

  it('control: axe reports planted faults on a phone and in dark mode', async () => {
    const page = await fixture.inEnglish(null);
    await navigateAndWait(page, '/about');
    expect(await findOverflow(page, PHONE)).toEqual([]);
    await page.evaluate(() => document.querySelector('main')?.append(document.createElement('button')));
    expect((await axeViolations(page)).map((fault) => fault.split(':')[0])).toEqual(['button-name']);
    await page.emulateMedia({ colorScheme: 'dark' });
    await page.evaluate(() => {
      const line = document.querySelector<HTMLElement>('main p');
      // Use a colour slightly different from the background, or axe would treat the text as deliberately
      // hidden.
      if (line !== null) line.style.color = '#333333';
    });
    expect((await axeViolations(page)).join()).toContain('color-contrast');
  });
});

describe('across all tests', () => {
  if (IS_LONG) describeRoleWorkflows(() => fixture);

  it('no page logged an error or violated its content security policy', () => {
    expect(fixture.complaints).toEqual([]);
  });
});
