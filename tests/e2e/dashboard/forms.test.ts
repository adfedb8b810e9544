/** Tests forms in the browser: drafts, the workspace beside the chart, and a ward round. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { CHART_FORMS } from '../../../dashboard/app/pages/entry/chart-forms.ts';
import { DashboardFixture, navigateInApp } from './support/dashboard-fixture.ts';
import { PAGE_FORMS, type FormIds, type FormVisit } from './support/draft-forms.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, openWindow, signInToHome } from './support/journey-steps.ts';
import { axeViolations, switchLanguage } from './support/page-checks.ts';
import { uiText } from './support/ui-text.ts';
import { IS_LONG, WAIT_MS } from '../../tier.ts';

const [DESK, PHONE] = [
  { width: 1280, height: 800 },
  { width: 390, height: 844 },
];
const ROLES = {
  patient: 'patient',
  doctor: 'doctor',
  colleague: 'doctor',
  researcher: 'researcher',
} as const;
type Who = keyof typeof ROLES;

let fixture: DashboardFixture;
let maria: PhrClient;
let ids: FormIds;
let chart: string;
/** Existing entries for the forms that edit one. */
const records = { drug: '', condition: '' };
const windows = new Map<Who, Page>();

async function admit(who: Who, given: string, family: string): Promise<PhrClient> {
  const client = await fixture.client(who);
  const profile = { ...emptyProfile, given, family, birthDate: '1971-03-09' };
  await client.people.register({ role: ROLES[who], home: client.nodeId, profile });
  await fixture.approve(toHex(client.keys.id));
  await client.account.addPassphrase({ name: `forms-${who}`, passphrase: JOURNEY_PASSPHRASE });
  return client;
}

async function windowOf(who: Who): Promise<Page> {
  const known = windows.get(who);
  if (known !== undefined) return known;
  const page = await openWindow(fixture, 'north', { viewport: DESK });
  await signInToHome(page, `forms-${who}`, ROLES[who]);
  windows.set(who, page);
  return page;
}

beforeAll(async () => {
  fixture = await DashboardFixture.shared('forms');
  maria = await admit('patient', 'Maria', 'Keller');
  const alice = await admit('doctor', 'Alice', 'Brunner');
  const bob = await admit('colleague', 'Bob', 'Okoye');
  const henrik = await admit('researcher', 'Henrik', 'Solberg');
  const patient = maria.keys.id;
  await (await fixture.client(fixture.node().administrators[0]!)).care.assign(patient, alice.keys.id);
  await maria.care.acceptAssignment(alice.keys.id, { writeName: true });
  const subject = { reference: `Patient/${toHex(patient)}` };
  const add = async (resource: { resourceType: string } & Record<string, unknown>): Promise<string> =>
    toHex((await alice.createResource({ subject, ...resource }, { patient })).recordId);
  records.drug = await add({
    resourceType: 'MedicationStatement',
    status: 'active',
    medicationCodeableConcept: { text: 'Warfarin 5 mg' },
  });
  records.condition = await add({ resourceType: 'Condition', code: { text: 'Gout' } });
  // A result to review, whose row has the form for a comment.
  await add({
    resourceType: 'Observation',
    status: 'final',
    category: [
      {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' },
        ],
      },
    ],
    code: { text: 'Ferritin' },
    effectiveDateTime: new Date().toISOString(),
    valueQuantity: { value: 900, unit: 'ug/L' },
    referenceRange: [{ high: { value: 300, unit: 'ug/L' } }],
  });
  const share = await alice.sharing.grant({
    patient,
    delegate: bob.keys.id,
    categories: ['condition'],
    months: ['all'],
    purpose: 'TREAT',
    expiresAtMs: Date.now() + 86_400_000,
  });
  await bob.sharing.requestAccess({ patient, to: alice.keys.id, message: 'For a second opinion' });
  const { request } = await henrik.sharing.requestAccess({ patient, to: patient, message: 'For a review' });
  ids = {
    patient: toHex(patient),
    doctor: toHex(alice.keys.id),
    grant: toHex(share.grant),
    requestToPatient: toHex(request),
  };
  chart = `/doctor/patients/${ids.patient}`;
});
afterAll(async () => fixture.close());

const FORM = 'main :is(form:not([role=search]), dialog[open])';
const CONTROLS = `${FORM} :is(input:not([type=file]), textarea, select)`;
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const workspace = (page: Page) => page.locator('.workspace');

async function settle(page: Page): Promise<void> {
  await page.locator(CONTROLS).first().waitFor({ state: 'attached' });
  await page.waitForFunction(() => document.querySelector('main .loading') === null);
}

/** The value of every control, by its id. */
const valuesOf = (page: Page): Promise<Record<string, string | boolean>> =>
  page
    .locator(CONTROLS)
    .evaluateAll((all: HTMLInputElement[]) =>
      Object.fromEntries(
        all.map((one, i) => [one.id || i, /checkbox|radio/.test(one.type) ? one.checked : one.value]),
      ),
    );

/**
 * Changes every control once, including controls that appear as a result. Returns the controls that were
 * changed.
 */
const changeEveryControl = (
  page: Page,
  { skip = [], texts = {} }: FormVisit,
  done: string[],
): Promise<string[]> =>
  page.evaluate(
    async (init) => {
      const seen = [...init.done];
      const keyOf = ({ type, name, id }: HTMLInputElement): string => (type === 'radio' ? name : id);
      const dates: Record<string, string> = { date: '2020-02-03', 'datetime-local': '2020-02-03T04:05' };
      for (;;) {
        const all = [...document.querySelectorAll<HTMLInputElement>(init.selector)].filter(
          (one) => !one.disabled,
        );
        const next = all.find((one) => !seen.includes(keyOf(one)) && !init.skip.includes(one.id));
        if (next === undefined) return seen;
        seen.push(keyOf(next));
        if (next.type === 'checkbox') next.click();
        else if (next.type === 'radio')
          all.findLast((one) => one.name === next.name && !one.checked)?.click();
        else if (next instanceof HTMLSelectElement) {
          next.value = [...next.options].findLast(({ selected }) => !selected)?.value ?? next.value;
          next.dispatchEvent(new Event('change', { bubbles: true }));
        } else {
          next.value = init.texts[next.id] ?? dates[next.type] ?? `k${seen.length}`;
          next.dispatchEvent(new Event('input', { bubbles: true }));
        }
        await new Promise((resolve) => void setTimeout(resolve));
      }
    },
    { selector: CONTROLS, skip, texts, done },
  );

async function fill(page: Page, visit: FormVisit): Promise<void> {
  const before = await valuesOf(page);
  // A choice may load further fields.
  const done = await changeEveryControl(page, visit, []);
  await settle(page);
  await changeEveryControl(page, visit, done);
  expect(await valuesOf(page)).not.toEqual(before);
}

/** Opens a form, calls `act` on each of its steps, and returns the values of all of them. */
async function walk(page: Page, visit: FormVisit, act: (step: number) => Promise<void>) {
  await navigateAndWait(page, '/about');
  await navigateAndWait(page, visit.path);
  await visit.reveal?.(page);
  const values = [];
  for (let step = 0; step < (visit.steps ?? 1); step += 1) {
    if (step > 0) {
      await button(page, uiText('design.continue')).click();
      await page
        .getByText(uiText('design.step-of', { step: step + 1, total: (visit.steps ?? 0) + 1 }))
        .waitFor();
    }
    await settle(page);
    await act(step);
    values.push(await valuesOf(page));
  }
  return values;
}

function everyForm(): FormVisit[] {
  /** The forms that need an entry to act on. */
  const edited: Record<string, string> = { resolve: records.condition, refute: records.condition };
  // Skip the import form: it holds only files and answers about them, which cannot be restored from a draft.
  const kinds = Object.keys(CHART_FORMS).filter((kind) => kind !== 'import' && kind !== 'wishes');
  const paths = kinds.map((kind) => `${chart}?form=${kind}${edited[kind] ? `&record=${edited[kind]}` : ''}`);
  return [
    ...[...paths, `${chart}?form=drug&record=${records.drug}`].map((path): FormVisit => ({
      who: 'doctor',
      path,
    })),
    { who: 'patient', path: '/patient/records?form=reading' },
    { who: 'patient', path: '/patient/records?form=wishes' },
    ...Object.values(PAGE_FORMS).map((visit) => visit(ids)),
  ];
}

describe('drafts', () => {
  it.runIf(IS_LONG)(
    'every form keeps every field after navigating away and reloading',
    async () => {
      for (const [who, visits] of Map.groupBy(everyForm(), (visit) => visit.who)) {
        const page = await windowOf(who);
        const filled = [];
        for (const visit of visits) filled.push(await walk(page, visit, () => fill(page, visit)));
        await navigateAndWait(page, '/account');
        await page.reload();
        await button(page, uiText('shell.sign-out')).waitFor();
        const discard = button(page, uiText('clinical.draft.discard'));
        for (const [i, visit] of visits.entries()) {
          expect.soft(await walk(page, visit, () => discard.waitFor()), visit.path).toEqual(filled[i]);
          // Control: the form's values differ once its draft is discarded.
          await discard.click();
          await discard.waitFor({ state: 'detached' });
          expect(await valuesOf(page), visit.path).not.toEqual(filled[i]?.[0]);
        }
        await navigateAndWait(page, '/about');
      }
    },
    10 * WAIT_MS,
  );

  it('the medicine form warns of a listed drug under another name', async () => {
    const page = await windowOf('doctor');
    await navigateAndWait(page, `${chart}?form=drug`);
    await page.locator('#name').fill('Coumadin');
    const warning = page.getByText(uiText('entry.check.listed', { name: 'Warfarin 5 mg' }));
    await warning.waitFor();
    await page.locator('#name').fill('');
    await warning.waitFor({ state: 'detached' });
    await navigateAndWait(page, '/about');
  });

  it('a medicine draft keeps its "no longer taken" setting after the screen locks, and is deleted on saving', async () => {
    const page = await windowOf('doctor');
    await navigateAndWait(page, `${chart}?form=drug`);
    await page.locator('#name').fill('Digoxin');
    await page.locator('#over').check();
    // The page locks when it comes back into view after an hour.
    await page.evaluate(() => {
      const { now } = Date;
      Date.now = () => now() + 3_600_000;
      document.dispatchEvent(new Event('visibilitychange'));
      Date.now = now;
    });
    await page.getByLabel(uiText('public.sign-in.passphrase')).fill(JOURNEY_PASSPHRASE);
    await button(page, uiText('shell.locked.action')).click();
    await button(page, uiText('entry.close')).click();
    await workspace(page).waitFor({ state: 'detached' });
    await navigateAndWait(page, `${chart}?form=drug`);
    await button(page, uiText('clinical.draft.discard')).waitFor();
    await button(page, uiText('entry.save')).click();
    await page.locator('[data-section=drugs-ended]').getByText('Digoxin').waitFor();
    await button(page, uiText('entry.another')).click();
    expect(await valuesOf(page)).toMatchObject({ name: '', over: false });
  });
});

describe('a ward round', () => {
  const SET = {
    systolic: '128',
    diastolic: '82',
    pulse: '88',
    respiration: '18',
    oxygen: '84',
    temperature: '37,2',
  };

  it('records five observations in three clicks, flags the urgent one and shows them by time', async () => {
    const page = await windowOf('doctor');
    await navigateAndWait(page, chart);
    await page.evaluate(() =>
      addEventListener('click', () => (document.body.dataset['clicks'] += '|'), { capture: true }),
    );
    await page.evaluate(() => (document.body.dataset['clicks'] = ''));
    await button(page, uiText('clinical.add')).click();
    await page.getByRole('menuitem', { name: uiText('entry.menu.reading') }).click();
    for (const [field, value] of Object.entries(SET)) await page.locator(`#${field}`).fill(value);
    await button(page, uiText('patient.reading.add')).click();
    await workspace(page)
      .getByRole('alert')
      .getByText(/Urgent: Oxygen saturation 84/)
      .waitFor();
    await expect
      .poll(() => page.locator('.observations td a').allInnerTexts())
      .toEqual(['128/82', '88', '18', '84', '37.2']);
    expect(await page.evaluate(() => document.body.dataset['clicks']?.length)).toBeLessThanOrEqual(3);
    expect(await axeViolations(page)).toEqual([]);
  });

  it('timestamps an entry at save time if the time field was not edited, even in a restored draft', async () => {
    const page = await windowOf('doctor');
    // The menu also opens the form whose confirmation is still shown.
    await button(page, uiText('clinical.add')).click();
    await page.getByRole('menuitem', { name: uiText('entry.menu.reading') }).click();
    await page.locator('#oxygen').fill('96');
    await navigateAndWait(page, '/about');
    await navigateAndWait(page, `${chart}?form=reading`);
    await button(page, uiText('clinical.draft.discard')).waitFor();
    // The time field has minute precision, so a stored time after this second proves that the time was taken
    // on saving.
    const savedAfterMs = Math.ceil(Date.now() / 1000) * 1000;
    await page.waitForFunction((atMs) => Date.now() >= atMs, savedAfterMs);
    await button(page, uiText('patient.reading.add')).click();
    await expect.poll(() => page.locator('.observations thead time').count()).toBe(2);
    const newest = await page.locator('.observations thead time').first().getAttribute('datetime');
    expect(Date.parse(newest ?? '')).toBeGreaterThanOrEqual(savedAfterMs);
  });

  it('shows the time and the beginning of a note in the open timeline', async () => {
    const page = await windowOf('doctor');
    await page.locator('#tab-timeline').click();
    await navigateAndWait(page, `${chart}?form=note`);
    await page.locator('#note-title').fill('Night round');
    await page.locator('#note-text').fill(`Breathless at rest.\n${'Oxygen given. '.repeat(40)}`);
    await button(page, uiText('doctor.note.action')).click();
    const row = page.locator('#panel-timeline .list-row', { hasText: 'Night round' });
    await row.getByText(/^Breathless at rest\. Oxygen given\..{100,140}…$/).waitFor();
    expect(await row.locator('.list-time').innerText()).toMatch(/^\d\d:\d\d/);
  });
});

describe('the workspace', () => {
  const focused = (page: Page) => page.evaluate(() => document.activeElement?.textContent);

  it('opens beside the chart, takes the focus, and restores it on Escape and on Back', async () => {
    const page = await windowOf('patient');
    await navigateAndWait(page, '/patient/records');
    for (const close of [() => page.keyboard.press('Escape'), () => page.goBack()]) {
      await button(page, uiText('clinical.add')).click();
      await page.getByRole('menuitem', { name: uiText('entry.menu.allergy'), exact: true }).click();
      await expect.poll(() => focused(page)).toBe(uiText('entry.allergy.title'));
      expect(await page.locator('[data-section=drugs]').isVisible()).toBe(true);
      await close();
      await expect.poll(() => focused(page)).toBe(uiText('clinical.add'));
      expect(new URL(page.url()).search).toBe('');
    }
  });

  it('opens when the URL of a former form page is visited', async () => {
    const page = await windowOf('doctor');
    await navigateInApp(page, `${chart}/entries/drug?record=${records.drug}`);
    await expect.poll(() => page.locator('#name').inputValue()).toBe('Warfarin 5 mg');
    expect(new URL(page.url()).pathname).toBe(chart);
  });

  it("opens as a sheet with the patient's name on a phone, and no tile wraps its value or tag in LTR or RTL", async () => {
    const page = await windowOf('doctor');
    const isTooWide = () => page.evaluate(() => document.documentElement.scrollWidth > innerWidth);
    for (const language of ['ar', 'en'] as const)
      for (const viewport of [DESK, PHONE]) {
        await switchLanguage(page, language);
        await page.setViewportSize(viewport);
        await navigateAndWait(page, '/about');
        await navigateAndWait(page, chart);
        const wrapped = await page
          .locator('.vital :is(.vital-value, .tag)')
          .evaluateAll((all: HTMLElement[]) =>
            all.map(
              (one) =>
                one.offsetHeight > 2 * Number.parseFloat(getComputedStyle(one).fontSize) ||
                one.scrollWidth > one.clientWidth,
            ),
          );
        expect(new Set(wrapped)).toEqual(new Set([false]));
        expect(await isTooWide()).toBe(false);
        await navigateInApp(page, `${chart}?form=reading`);
        await page.locator('#oxygen').waitFor();
        await workspace(page).getByText('KELLER, Maria').waitFor();
        expect(await page.locator('.vitals').isVisible()).toBe(viewport === DESK);
        expect(await isTooWide()).toBe(false);
      }
    expect(await axeViolations(page)).toEqual([]);
    expect(fixture.complaints).toEqual([]);
  });
});
