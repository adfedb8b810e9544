/** Work that is interrupted, or submitted on a failing connection, is either stored or visibly unsaved. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { emptyProfile, OUTBOX_TAG, resourceRecord, writeOwnerOnce, type PhrClient } from '#client/sdk';
import { BundleGraph, OFFLINE_SOURCES } from '../../unit/dashboard-app/bundle/bundle-graph.ts';
import { countRows } from './support/browser-store.ts';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { inspect } from './support/desk-steps.ts';
import { JOURNEY_PASSPHRASE } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';

const ACCOUNT = 'unsaved-alice';
const REMINDER_TAG = toHex(utf8('unsaved'));
const STOP = /LINDQVIST, Ove · Stop medicine: .*Metoprolol/;

let fixture: DashboardFixture;
let ove: PhrClient;
let page: Page;
let chart: string;
let medicine: string;

const press = (key) =>
  page
    .getByRole('button', { name: uiText(key), exact: true })
    .last()
    .click();
const notice = (key, values?) => page.locator('.notice', { hasText: uiText(key, values) }).first();
const stored = async (type: string) => (await ove.searchResources({ type })).resources;
const statuses = async () => (await stored('MedicationStatement')).map(({ status }) => status);
const reconnect = () => page.context().unrouteAll({ behavior: 'ignoreErrors' });

/** Makes every request hang, and fail once the returned function is called. */
async function hang(): Promise<() => void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  await page
    .context()
    .route('**/api/v1/**', (route) => promise.then(() => route.abort()).catch(() => undefined));
  return resolve;
}

async function signIn(): Promise<void> {
  await signInWithForm(page, ACCOUNT, JOURNEY_PASSPHRASE);
  await page.waitForURL((url) => url.pathname === '/doctor');
}

async function register(role, given, family): Promise<PhrClient> {
  const client = await fixture.client(given);
  await client.people.register({ role, home: client.nodeId, profile: { ...emptyProfile, given, family } });
  await fixture.approve(toHex(client.keys.id));
  return client;
}

beforeAll(async () => {
  fixture = await DashboardFixture.shared('unsaved work');
  ove = await register('patient', 'Ove', 'Lindqvist');
  const alice = await register('doctor', 'Alice', 'Berg');
  await alice.account.addPassphrase({ name: ACCOUNT, passphrase: JOURNEY_PASSPHRASE });
  await (await fixture.client(fixture.node().administrators[0]!)).care.assign(ove.keys.id, alice.keys.id);
  await ove.care.acceptAssignment(alice.keys.id);
  await writeOwnerOnce(ove, ove.keys.id);
  const [written] = await alice.records.upload({
    patient: ove.keys.id,
    records: [
      resourceRecord({
        resourceType: 'MedicationStatement',
        status: 'active',
        medicationCodeableConcept: { text: 'Metoprolol 50 mg' },
      }),
    ],
  });
  medicine = toHex(written!.recordId);
  chart = `/doctor/patients/${toHex(ove.keys.id)}`;
  ({ page } = await fixture.window({ serviceWorkers: 'block' }));
  await signIn();
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail')
    process.stderr.write(`The page says:\n${await page.innerText('body')}\n`);
});
afterAll(() => fixture?.close());

describe('notes in two tabs', () => {
  const [FIRST, SECOND] = ['Chest pain on exertion since Friday.', 'Her son phoned about the tablets.'];
  const text = (tab: Page) => tab.locator('#note-text');
  const lines = (tab: Page) => tab.locator('.drafts-notice .unsaved-write');

  it('each has its own draft, and the one whose tab was closed is named until it is discarded', async () => {
    const first = await page.context().newPage();
    await first.goto(`${chart}?form=note`);
    await first.getByRole('button', { name: uiText('clinical.add'), exact: true }).waitFor();
    await text(first).fill(FIRST);
    await lines(page).getByText(uiText('drafts.other-tab')).waitFor();
    await page.bringToFront();
    await navigateInApp(page, `${chart}?form=note`);
    await text(page).pressSequentially(SECOND);
    expect(await text(page).inputValue()).toBe(SECOND);
    await navigateInApp(page, '/doctor');
    await expect.poll(() => lines(page).count()).toBe(2);
    await inspect(page, 'drafts-home');
    await first.close();
    const resume = lines(page).filter({ hasText: 'LINDQVIST, Ove · Add a note' }).getByRole('link');
    await expect.poll(() => resume.count()).toBe(2);
    await resume.first().click();
    await expect.poll(() => text(page).inputValue()).toBe(FIRST);
    await inspect(page, 'drafts-chart');
    await press('clinical.draft.discard');
    await expect.poll(() => countRows(page, 'drafts')).toBe(1);
    await navigateInApp(page, '/doctor');
    await page.reload();
    await page.getByRole('button', { name: uiText('drafts.view') }).click();
    await page.getByRole('dialog').getByText(SECOND).waitFor();
    await inspect(page, 'drafts-dialog');
    await press('clinical.draft.discard');
    await lines(page).waitFor({ state: 'detached' });
    await expect.poll(() => countRows(page, 'drafts')).toBe(0);
  });
});

describe('on a failing connection', () => {
  it('a doctor who stops a medicine and moves on is told that it is unsaved', async () => {
    await navigateInApp(page, `${chart}?form=stop&record=${medicine}`);
    await page.getByLabel(uiText('entry.change.reason')).fill('Heart block');
    await page.getByText('LINDQVIST, Ove').first().waitFor();
    // This menu appears with the banner, whose call gives the reminder the patient's name.
    await page.getByRole('button', { name: uiText('clinical.add'), exact: true }).waitFor();
    const fail = await hang();
    await press('entry.change.stop.action');
    await navigateInApp(page, '/doctor/patients');
    await page.getByText(STOP).waitFor();
    fail();
    await notice('unsaved.failed').getByText(STOP).waitFor();
    await inspect(page, 'unsaved-stop');
    await reconnect();
  });

  it('an urgent reading is queued, and switching user warns about both', async () => {
    await navigateInApp(page, `${chart}?form=reading`);
    await page.locator('#oxygen').fill('82');
    (await hang())();
    await press('patient.reading.add');
    await notice('outbox.pending.text').waitFor();
    await inspect(page, 'unsaved-reading');
    await page.getByRole('button', { name: uiText('shell.signed-in-as') }).click();
    await page.getByRole('menuitem', { name: uiText('shell.switch-user') }).click();
    const dialog = page.getByRole('dialog', { name: uiText('unsaved.leave') });
    await dialog.getByText(uiText('outbox.urgent')).waitFor();
    await dialog.getByText(/Oxygen saturation · 82/).waitFor();
    await dialog.getByText(STOP).waitFor();
    await inspect(page, 'unsaved-switch');
    await press('unsaved.switch');
    await notice('outbox.signed-out', { count: 2 }).waitFor();
    expect(await page.content()).not.toMatch(/LINDQVIST|Metoprolol/);
    await reconnect();
  });

  it('after the next sign-in the reading is sent, but a change of medicine is never replayed', async () => {
    await signIn();
    await expect.poll(() => stored('Observation')).toHaveLength(1);
    await notice('unsaved.failed').getByText(STOP).waitFor();
    expect(await statuses()).toEqual(['active']);
  });

  it('the notice leads back to the filled form, and goes once the change is stored', async () => {
    await page.getByRole('link', { name: uiText('unsaved.open') }).click();
    await expect.poll(() => page.getByLabel(uiText('entry.change.reason')).inputValue()).toBe('Heart block');
    await press('entry.change.stop.action');
    await expect.poll(statuses).toEqual(['stopped']);
    await press('entry.finish');
    expect(await page.getByText(STOP).count()).toBe(0);
  });

  it('a note is stored once although the page is reloaded before any request is answered', async () => {
    await navigateInApp(page, `${chart}?form=note`);
    await page.locator('#note-title').fill('Ward round');
    await page.getByLabel(uiText('doctor.note.text'), { exact: true }).fill('Pulse 38.');
    const fail = await hang();
    await press('doctor.note.action');
    // No request shows that the note is on its way, because the chart makes the same ones.
    await expect.poll(() => countRows(page, 'reports', OUTBOX_TAG)).toBe(1);
    await expect.poll(() => countRows(page, 'reports', REMINDER_TAG)).toBe(0);
    await page.goto('about:blank');
    fail();
    await reconnect();
    await page.goto('/account');
    await expect.poll(() => stored('DocumentReference')).toHaveLength(1);
    // The sign-out goes ahead by itself once nothing is unsaved.
    await press('shell.sign-out');
    await page.getByLabel(uiText('public.sign-in.name')).waitFor();
    expect(fixture.complaints).toEqual([]);
  });
});

it('a new browser that has opened a chart takes a note and vital signs while the node is away', async () => {
  const { page: fresh, context } = await fixture.window({ serviceWorkers: 'block' });
  page = fresh;
  const fetched = new Set<string>();
  context.on('requestfinished', (request) => fetched.add(new URL(request.url()).pathname.slice(1)));
  await signIn();
  await navigateInApp(page, chart);
  const needed = [...new BundleGraph().filesFor(OFFLINE_SOURCES)];
  await expect.poll(() => needed.filter((name) => !fetched.has(name))).toEqual([]);
  await expect.poll(() => page.locator('.loading').count()).toBe(0);
  // A missing script hangs, as it does behind the service worker.
  await context.route('**/assets/**', () => undefined);
  (await hang())();
  await navigateInApp(page, `${chart}?form=note`);
  await page.locator('#note-title').fill('Night round');
  await page.getByLabel(uiText('doctor.note.text'), { exact: true }).fill('Asleep.');
  await press('doctor.note.action');
  await notice('outbox.pending.text').waitFor();
  await navigateInApp(page, `${chart}?form=reading`);
  await page.locator('#oxygen').fill('97');
  await press('patient.reading.add');
  await page.locator('.workspace').getByText(uiText('outbox.pending.text')).waitFor();
  await inspect(page, 'unsaved-new-browser');
  expect(await countRows(page, 'reports', OUTBOX_TAG)).toBe(2);
});
