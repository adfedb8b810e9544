/** Pages that stay open while a colleague writes. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../support/jobless-staff.ts';
import { DashboardFixture } from './support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, openWindow, signInToHome } from './support/journey-steps.ts';
import { axeViolations } from './support/page-checks.ts';
import { uiText } from './support/ui-text.ts';

let fixture: DashboardFixture;
let page: Page;
let sami: PhrClient;
let erna: Uint8Array;
/** The page's calls to its worker, and the watcher's events, in order. */
const traffic: { name?: string; input?: { patients?: string[] }; event?: string }[] = [];

const write = (resource) => sami.createResource(resource, { patient: erna });
const addAllergy = (text: string) => write({ resourceType: 'AllergyIntolerance', code: { text } });
const measure = (category: string, code: string, text: string, value: number, unit: string) =>
  write({
    resourceType: 'Observation',
    status: 'final',
    category: [
      { coding: [{ system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: category }] },
    ],
    code: { text, coding: [{ system: 'http://loinc.org', code }] },
    effectiveDateTime: new Date().toISOString(),
    valueQuantity: { value, unit, system: 'http://unitsofmeasure.org', code: unit },
  });
const addPotassium = (value: number) => measure('laboratory', '2823-3', 'Potassium', value, 'mmol/L');
const medicines = async () =>
  (await sami.chart({ patient: erna }).search({ type: 'MedicationStatement' })).entries;
const shown = (within: string, text: string | RegExp) =>
  page.locator(within).getByText(text).first().waitFor();
const click = (key) => page.getByRole('button', { name: uiText(key), exact: true }).click();
const openChart = (query: string) => navigateAndWait(page, `/doctor/patients/${toHex(erna)}${query}`);
const focused = () => page.evaluate(() => document.activeElement?.id || document.activeElement?.textContent);
/** A hidden page postpones its reloads. */
const setHidden = (hidden: boolean) =>
  page.evaluate((value) => {
    Object.defineProperty(document, 'hidden', { value, configurable: true });
    if (!value) document.dispatchEvent(new Event('visibilitychange'));
  }, hidden);

async function register(role: 'doctor' | 'patient', given: string): Promise<PhrClient> {
  const client = await fixture.client(given);
  await client.people.register({
    role,
    home: client.nodeId,
    profile: { ...emptyProfile, given, family: 'Lind' },
  });
  await fixture.approve(toHex(client.keys.id));
  return client;
}

beforeAll(async () => {
  fixture = await DashboardFixture.shared('open pages');
  const noor = await register('doctor', 'Noor');
  sami = await register('doctor', 'Sami');
  const [first, second] = await Promise.all(
    fixture.node().administrators.map((name) => fixture.client(name)),
  );
  const team = await foundTeam('Ward 9', [first!, second!], [noor, sami], {});
  for (const given of ['Ove', 'Erna']) {
    const client = await register('patient', given);
    erna = client.keys.id;
    await client.carePeriods.open({ patient: erna, team });
    await write({ resourceType: 'Patient', id: toHex(erna), name: [{ family: 'Lind', given: [given] }] });
  }
  await addAllergy('Latex');
  await addPotassium(4.6);
  await noor.account.addPassphrase({ name: 'noor-open-pages', passphrase: JOURNEY_PASSPHRASE });
  page = await openWindow(fixture, 'north', { serviceWorkers: 'block' });
  await page.exposeFunction('noteTraffic', (one) => void traffic.push(one));
  await page.addInitScript(() => {
    window.Worker = class extends Worker {
      constructor(url, options) {
        super(url, options);
        this.addEventListener('message', ({ data }) => {
          if (data.kind === 'part' && data.output?.kind) window.noteTraffic({ event: data.output.kind });
        });
      }
      override postMessage(message) {
        if (message.kind === 'call')
          window.noteTraffic({ name: message.name, input: { patients: message.input?.patients } });
        super.postMessage(message);
      }
    };
  });
  await signInToHome(page, 'noor-open-pages', 'doctor');
});
afterAll(() => fixture?.close());

it('a ward list follows an allergy and a pulse, reloads only that row, and watches nobody', async () => {
  // The watcher's first event reloads everything.
  await expect.poll(() => traffic.some(({ event }) => event === 'patients')).toBe(true);
  await navigateAndWait(page, '/doctor/patients');
  await shown('tbody', 'Latex');
  await shown('tbody', uiText('team.list.observations.none'));
  const from = traffic.length;
  await addAllergy('Ceftriaxone');
  await shown('tbody', 'Ceftriaxone');
  await measure('vital-signs', '8867-4', 'Heart rate', 96, '/min');
  await shown('tbody', /^96\b/);
  const asked = traffic
    .slice(from)
    .flatMap(({ name, input }) => (name === 'team.getWardList' ? input!.patients : []));
  expect(new Set(asked)).toEqual(new Set([toHex(erna)]));
  expect(traffic.filter(({ name }) => name === 'live.watchChart')).toEqual([]);
});

it('the laboratory tab and the timeline follow a result, and keep the focus and what was typed', async () => {
  await openChart('?tab=laboratory');
  const result = page.locator('#panel-laboratory .lab-results tbody tr');
  await result.getByRole('link').first().focus();
  await addPotassium(5.8);
  await result.getByText(/5\.8/).first().waitFor();
  expect(await focused()).toContain('Potassium');

  await page.getByRole('tab', { name: uiText('record.timeline') }).click();
  await shown('#panel-timeline', 'Ceftriaxone');
  await page.locator('#words').fill('half a wo');
  await addAllergy('Peanut');
  await shown('#panel-timeline', 'Peanut');
  expect([await focused(), await page.locator('#words').inputValue()]).toEqual(['words', 'half a wo']);
});

it('an idle chart reloads for no audit line, and then once for an entry', async () => {
  await shown('.patient-banner', 'Peanut');
  const from = traffic.length;
  const names = () => traffic.slice(from).map(({ name, event }) => name ?? event);
  await sami.submit('access.report', { patient: erna, records: [], action: 'search' });
  await expect.poll(names).toContain('audit');
  await addAllergy('Kiwi');
  for (const part of ['#panel-timeline', '.patient-banner']) await shown(part, 'Kiwi');
  const reads = names().filter((name) =>
    /^(?:patients|record\.(?:getKeyInformation|buildRecordList))$/.test(name!),
  );
  // The laboratory tab is hidden, and waits.
  expect([reads[0], ...reads.slice(1).toSorted()]).toEqual([
    'patients',
    'record.buildRecordList',
    'record.getKeyInformation',
  ]);
});

it('the medicine form warns of an allergy that arrives while it is open', async () => {
  await openChart('?form=drug');
  await page.locator('#name').fill('Ibuprofen');
  await page.locator('#detail').fill('400 mg');
  await addAllergy('Ibuprofen');
  await shown('.workspace', uiText('entry.check.match'));
  expect([await focused(), await page.locator('#detail').inputValue()]).toEqual(['detail', '400 mg']);
});

it('a chart that lags behind says so, and a save stops for the allergy that it lacks', async () => {
  await page.locator('#name').fill('Naproxen');
  await setHidden(true);
  await addAllergy('Naproxen');
  await shown('.patient-banner', uiText('design.outdated.updating'));
  expect.soft(await axeViolations(page)).toEqual([]);
  expect(await page.getByText(uiText('entry.check.match')).count()).toBe(0);
  await click('entry.save');
  await shown('.workspace', uiText('entry.check.unconfirmed'));
  await shown('.workspace', uiText('entry.check.match'));
  expect(await medicines()).toEqual([]);
  await setHidden(false);
  await page.locator('.patient-banner .outdated-mark').waitFor({ state: 'detached' });
});

it('on a cut line, the form says what it could not check, and the medicine reaches the outbox', async () => {
  await page.locator('#name').fill('Ramipril');
  await page.context().route('**/api/v1/**', (route) => route.abort());
  await click('entry.save');
  await shown('.workspace', uiText('entry.check.unreached'));
  await page.getByLabel(uiText('entry.check.confirm')).check();
  await click('entry.save');
  await shown('.workspace', uiText('outbox.pending.text'));
  await page.context().unrouteAll({ behavior: 'ignoreErrors' });
  await expect.poll(medicines).toHaveLength(1);
  expect(fixture.complaints).toEqual([]);
});
