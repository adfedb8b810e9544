/** Everything about one patient opens inside one frame. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { emptyProfile, writeOwnerOnce, type PhrClient } from '#client/sdk';
import { CHART_FORMS } from '../../../dashboard/app/pages/entry/chart-forms.ts';
import { DashboardFixture } from './support/dashboard-fixture.ts';
import { click, inspect, see } from './support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, openWindow, signInToHome } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';

let fixture: DashboardFixture;
let [alice, bob, ove, erna]: PhrClient[] = [];
let [hers, his]: Page[] = [];
let [sodium, chloride, chart, shared] = ['', '', '', ''];

const follow = (page: Page, name: string | RegExp) => page.getByRole('link', { name }).first().click();
const note = () => hers.locator('#note-text');

async function openNote(): Promise<void> {
  await hers.getByRole('button', { name: uiText('clinical.add'), exact: true }).click();
  await hers.getByRole('menuitem', { name: uiText('entry.menu.note') }).click();
}

async function register(role, given: string, family: string): Promise<PhrClient> {
  const client = await fixture.client(given);
  const profile = { ...emptyProfile, given, family, ...(role === 'patient' && { birthDate: '1951-03-14' }) };
  await client.people.register({ role, home: client.nodeId, profile });
  await fixture.approve(toHex(client.keys.id));
  if (role === 'doctor')
    await client.account.addPassphrase({
      name: `frame-${given.toLowerCase()}`,
      passphrase: JOURNEY_PASSPHRASE,
    });
  return client;
}

async function measure(category: string, code: string, text: string, value: number, unit: string) {
  const { recordId } = await ove.chart().create({
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ code: category }] }],
    code: { text, coding: [{ system: 'http://loinc.org', code }] },
    effectiveDateTime: new Date().toISOString(),
    valueQuantity: { value, unit, system: 'http://unitsofmeasure.org', code: unit },
    interpretation: category === 'laboratory' ? [{ coding: [{ code: 'N' }] }] : undefined,
  });
  return toHex(recordId);
}

async function signIn(name: string): Promise<Page> {
  const page = await openWindow(fixture, 'north', { viewport: { width: 1280, height: 800 } });
  await signInToHome(page, `frame-${name}`, 'doctor');
  return page;
}

beforeAll(async () => {
  fixture = await DashboardFixture.shared('chart frame');
  [alice, bob] = [await register('doctor', 'Alice', 'Berg'), await register('doctor', 'Bob', 'Okoye')];
  [ove, erna] = [await register('patient', 'Ove', 'Lindqvist'), await register('patient', 'Erna', 'Vogel')];
  const administrator = await fixture.client(fixture.node().administrators[0]!);
  for (const patient of [ove, erna]) {
    await administrator.care.assign(patient.keys.id, alice.keys.id);
    await patient.care.acceptAssignment(alice.keys.id);
    await writeOwnerOnce(patient, patient.keys.id);
  }
  await ove.chart().create({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
  sodium = await measure('laboratory', '2951-2', 'Sodium', 140, 'mmol/L');
  chloride = await measure('laboratory', '2075-0', 'Chloride', 101, 'mmol/L');
  const { grant } = await alice.chart({ patient: ove.keys.id }).share({
    delegate: bob.keys.id,
    categories: ['allergy', 'laboratory'],
    expiresAtMs: Date.now() + 86_400_000,
  });
  [chart, shared] = [`/doctor/patients/${toHex(ove.keys.id)}`, `/doctor/shared/${toHex(grant)}`];
});
afterAll(() => fixture?.close());

it('a link to one entry opens no other result until a tab is chosen', async () => {
  const opened = async () =>
    (await ove.audit.whoHasSeen(ove.keys.id)).lines
      .filter(({ actor }) => toHex(actor) === toHex(bob.keys.id))
      .flatMap(({ records }) => records.map((id) => toHex(id)));
  his = await signIn('bob');
  await navigateAndWait(his, `${shared}/records/${sodium}`);
  await his.locator('.patient-banner').getByText('Latex').waitFor();
  await inspect(his, 'frame-shared-entry');
  await expect.poll(opened).toContain(sodium);
  expect(await opened()).not.toContain(chloride);
  await his.getByRole('tab', { name: uiText('record.holds') }).click();
  await expect.poll(opened).toContain(chloride);
});

it('the colleague asks for more, and the doctor answers without leaving the patient', async () => {
  await inspect(his, 'frame-shared');
  await follow(his, uiText('doctor.request.more'));
  await his.getByLabel(uiText('doctor.request.message')).fill('His letters, please');
  await inspect(his, 'frame-ask');
  await click(his, uiText('doctor.request.action'));
  await see(his, uiText('doctor.request.done'));
  await his.context().close();

  hers = await signIn('alice');
  await navigateAndWait(hers, chart);
  await follow(hers, uiText('doctor.tasks.title'));
  await follow(hers, uiText('doctor.tasks.request'));
  await follow(hers, uiText('sharing.request.approve'));
  await see(hers, 'His letters, please');
  expect(await hers.locator('.patient-banner').innerText()).toContain('14-Mar-1951');
  expect(await hers.locator('.menu [aria-current]').innerText()).toContain(uiText('shell.menu.patients'));
});

it('a note stays open through a result, Back and an acknowledgement, and is then saved', async () => {
  await hers.getByRole('tab', { name: uiText('record.holds') }).click();
  await openNote();
  await note().fill('Sodium is normal.');
  await follow(hers, 'Sodium');
  await hers.getByRole('heading', { level: 1, name: 'Sodium' }).waitFor();
  await measure('vital-signs', '8867-4', 'Heart rate', 192, '/min');
  const acknowledge = hers.getByRole('button', { name: /^Acknowledge:.*192/ });
  await acknowledge.waitFor();
  await inspect(hers, 'frame-note');
  expect((await hers.locator('.masthead').boundingBox())!.height).toBeLessThan(64);
  await hers.goBack();
  await follow(hers, /^Not acknowledged/);
  await acknowledge.click();
  await acknowledge.waitFor({ state: 'detached' });
  expect(await note().inputValue()).toBe('Sodium is normal.');
  await click(hers, uiText('doctor.note.action'));
  await click(hers, uiText('entry.finish'));
  await hers.goBack();
  await hers.getByRole('tabpanel').waitFor();
  expect(await hers.locator('.workspace').count()).toBe(0);
});

it('every form beside the chart shows its save button, also below the notice of a draft', async () => {
  await hers.setViewportSize({ width: 1280, height: 800 });
  await ove.messages.send(ove.chart(), { text: 'My heart races in the evening.\n'.repeat(20) });
  await navigateAndWait(hers, `${chart}?form=message`);
  await hers.getByLabel(uiText('contact.text')).fill('Please come in.');
  await inspect(hers, 'frame-reply');
  await navigateAndWait(hers, '/doctor');
  await see(hers, uiText('drafts.title'));
  const add = async (resource): Promise<string> => toHex((await ove.chart().create(resource)).recordId);
  const drug = await add({
    resourceType: 'MedicationStatement',
    status: 'active',
    medicationCodeableConcept: { text: 'Metoprolol' },
    dosage: [{ text: '50 mg twice a day', patientInstruction: 'Take with food' }],
  });
  const condition = await add({ resourceType: 'Condition', code: { text: 'Asthma' } });
  const entries = { stop: drug, dose: drug, resolve: condition, refute: condition };
  // These take the whole page, or have no form for this doctor and this allergic patient.
  const skipped = ['import', 'wishes', 'no-allergies'];
  const kinds = Object.keys(CHART_FORMS).filter((kind) => kind !== 'message' && !skipped.includes(kind));
  const isInView = (selector: string) =>
    hers.locator(selector).evaluate((element) => {
      const { left, bottom } = element.getBoundingClientRect();
      return element.contains(document.elementFromPoint(left + 20, bottom - 8));
    });
  for (const kind of [...kinds, 'message']) {
    await navigateAndWait(hers, `${chart}?form=${kind}${kind in entries ? `&record=${entries[kind]}` : ''}`);
    await expect.poll(() => isInView('.workspace button[type=submit]'), { message: kind }).toBe(true);
  }
  await expect.poll(() => hers.locator('#message').inputValue()).toBe('Please come in.');
  await expect.poll(() => isInView('#message')).toBe(true);
  await inspect(hers, 'frame-reply-restored');
  await click(hers, uiText('contact.send'));
  await see(hers, uiText('contact.sent'));
  await click(hers, uiText('entry.close'));
});

it('a form stays behind when she finds another patient, and Back has her words', async () => {
  await openNote();
  await note().fill('About Ove');
  await hers.getByRole('searchbox', { name: uiText('shell.find') }).fill('vogel');
  await hers.keyboard.press('Enter');
  await follow(hers, 'VOGEL, Erna');
  await hers.locator('.patient-banner').getByText('VOGEL, Erna').waitFor();
  expect(await note().count()).toBe(0);
  await hers.goBack();
  await expect.poll(() => hers.getByLabel(uiText('doctor.patients.search')).inputValue()).toBe('vogel');
  expect(hers.url()).not.toContain('vogel');
  expect(fixture.complaints).toEqual([]);
});
