import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { emptyProfile, isLedgerRefusal, type PhrClient, type UploadRecord } from '#client/sdk';
import { categoryOf, clinicalMonthOf, keywordsOf } from '#client/clinical';
import { wearableReadings } from '../../unit/sdk/support/clinic.ts';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { axeViolations } from './support/page-checks.ts';
import { press, typeInto } from './support/keyboard.ts';
import { uiText } from './support/ui-text.ts';

const [ALICE, BOB] = [{ name: 'Alice Brunner' }, { name: 'Bob Okoye' }];
const [PASSPHRASE, DAY_MS] = ['a passphrase of this test', 24 * 3_600_000];

let fixture: DashboardFixture;
let maria: PhrClient;
let aliceClient: PhrClient;
let patient: string;

/** Creates an approved account at the person's own institution. */
async function admit(
  name: string,
  init: { role: 'patient' | 'doctor'; family: string; given: string; at?: string },
): Promise<PhrClient> {
  const at = init.at ?? 'north';
  const client = await fixture.client(name, at);
  const profile = { ...emptyProfile, family: init.family, given: init.given, speciality: 'Cardiology' };
  await client.people.register({ role: init.role, home: fromHex(await fixture.nodeId(at)), profile });
  await fixture.approve(toHex(client.keys.id), at);
  await client.account.addPassphrase({ name, passphrase: PASSPHRASE });
  return client;
}

function record(resource: Record<string, unknown>): UploadRecord {
  const [category, month] = [categoryOf(resource), clinicalMonthOf(resource)];
  const keywords = keywordsOf(resource, { category, month });
  return { resource: new TextEncoder().encode(JSON.stringify(resource)), category, month, keywords };
}

const POTASSIUM = record({
  resourceType: 'Observation',
  id: 'potassium',
  status: 'final',
  category: [{ coding: [{ code: 'laboratory' }] }],
  code: { coding: [{ system: 'http://loinc.org', code: '2823-3', display: 'Potassium' }] },
  effectiveDateTime: new Date(Date.now() - DAY_MS).toISOString(),
  valueQuantity: { value: 6.1, unit: 'mmol/L', code: 'mmol/L', system: 'http://unitsofmeasure.org' },
  interpretation: [{ coding: [{ code: 'HH' }] }],
});

const temperature = (id: string, value: number): UploadRecord =>
  record({
    resourceType: 'Observation',
    id,
    status: 'final',
    category: [{ coding: [{ code: 'vital-signs' }] }],
    code: { coding: [{ system: 'http://loinc.org', code: '8310-5', display: 'Body temperature' }] },
    effectiveDateTime: new Date(Date.now() - DAY_MS).toISOString(),
    valueQuantity: { value, unit: '°C', code: 'Cel', system: 'http://unitsofmeasure.org' },
  });

const CHART: UploadRecord[] = [
  record({
    resourceType: 'Patient',
    id: 'maria',
    identifier: [{ value: 'MRN-77' }],
    name: [{ family: 'Keller', given: ['Maria'] }],
    birthDate: '1971-03-09',
  }),
  record({
    resourceType: 'AllergyIntolerance',
    id: 'penicillin',
    clinicalStatus: { coding: [{ code: 'active' }] },
    code: { coding: [{ system: 'http://snomed.info/sct', code: '764146007', display: 'Penicillin' }] },
    patient: { reference: 'Patient/maria' },
  }),
  POTASSIUM,
  ...wearableReadings(30, Date.now() - DAY_MS),
  // Both temperatures fall into one bucket of the encrypted index.
  temperature('warmer', 37.96),
  temperature('warm', 37.92),
];

beforeAll(async () => {
  fixture = await DashboardFixture.shared('doctor pages');
  maria = await admit('maria', { role: 'patient', family: 'Keller', given: 'Maria' });
  patient = toHex(maria.keys.id);
  const alice = await admit('alice', { role: 'doctor', family: 'Brunner', given: 'Alice' });
  aliceClient = alice;
  await admit('bob', { role: 'doctor', family: 'Okoye', given: 'Bob', at: 'east' });
  const administrator = await fixture.client(fixture.node().administrators[0]!);
  await administrator.care.assign(maria.keys.id, alice.keys.id);
  await maria.care.acceptAssignment(alice.keys.id);
  await maria.records.upload({ patient: maria.keys.id, records: CHART });
});
afterAll(async () => fixture.close());

async function doctorAt(name: string, at: string): Promise<Page> {
  const { page } = await fixture.window({}, at);
  await signInWithForm(page, name, PASSPHRASE);
  await page.waitForURL((url) => url.pathname === '/doctor');
  return page;
}

/** Several tests share Alice's window, because each passphrase sign-in is slow. */
let herWindow: Promise<Page> | undefined;
const aliceAtWork = (): Promise<Page> => (herWindow ??= doctorAt('alice', 'north'));

const next = (page: Page) => page.getByRole('button', { name: uiText('design.continue') }).click();

describe('a doctor in charge', () => {
  it('sees and acknowledges an urgent result, and the worklist decrypts no other result', async () => {
    const page = await aliceAtWork();
    const urgent = page.locator('.urgent-box');
    await urgent
      .getByText(/Potassium.*6\.1/)
      .first()
      .waitFor();
    await urgent.getByRole('link', { name: 'KELLER, Maria' }).waitFor();
    const openedNow = async (): Promise<string[]> => {
      const { lines } = await maria.audit.whoHasSeen(maria.keys.id);
      return lines
        .filter(({ kind }) => kind === 'access.report')
        .flatMap(({ records }) => records.map(toHex));
    };
    await expect.poll(async () => (await openedNow()).length).toBeGreaterThan(0);
    const opened = await openedNow();
    const findings = await maria.records.search({
      patient: maria.keys.id,
      categories: ['laboratory', 'vital-signs'],
      months: [...new Set(CHART.map(({ month }) => month))],
      keywords: '*',
    });
    expect(findings.hits.length).toBeGreaterThan(30);
    const seen = await maria.records.openAll(
      findings.hits.filter(({ recordId }) => opened.includes(toHex(recordId))),
    );
    expect(seen.map(({ resource }) => JSON.parse(new TextDecoder().decode(resource)).id)).toEqual([
      'potassium',
    ]);
    await urgent.getByRole('button', { name: uiText('urgent.acknowledge') }).click();
    await page.getByText(uiText('urgent.none')).waitFor();
  });

  it('reads the chart with the patient banner, runs a verified search, and writes a note that search then finds', async () => {
    const page = await aliceAtWork();
    await navigateInApp(page, `/doctor/patients/${patient}`);
    // The patient's name appears before the record is read.
    const banner = page.locator('.patient-banner', { hasText: 'Penicillin' });
    await banner.waitFor();
    const text = await banner.innerText();
    for (const part of ['KELLER, Maria', '09-Mar-1971', 'MRN-77', 'Penicillin']) expect(text).toContain(part);
    await page.getByRole('link', { name: /Heart rate/ }).waitFor();

    await navigateInApp(page, `/doctor/patients/${patient}/search`);
    // The patient's name appears before any search.
    await banner.getByText('KELLER, Maria').waitFor();
    await page.getByLabel(uiText('record.search.words')).fill('potassium');
    await page.getByRole('button', { name: uiText('doctor.patient.search'), exact: true }).click();
    await page.getByRole('heading', { name: '1 entry with “potassium”' }).waitFor();
    expect(await page.locator('#panel-timeline .proof-line').textContent()).toMatch(
      /block \d+ proves it, signed by [34] of 4/,
    );

    // The bucket matches both temperatures, but the one outside the range is filtered out after opening.
    const ask = async (words: string): Promise<void> => {
      await page.getByLabel(uiText('record.search.words')).fill(words);
      await page.getByRole('button', { name: uiText('doctor.patient.search'), exact: true }).click();
    };
    await ask('K+ level');
    await page.getByRole('heading', { name: '1 partial match for “K+ level”' }).waitFor();
    await page.getByText(`${uiText('record.search.unmatched')} level`).waitFor();
    await ask('8310-5=37.94..37.98');
    await page.getByRole('heading', { name: '1 entry with “8310-5=37.94..37.98”' }).waitFor();
    expect(await page.locator('main').innerText()).toContain('37.96');
    await ask('8310-5=38..37');
    await page.getByText(uiText('error.input-invalid.range-reversed.message')).waitFor();

    await navigateInApp(page, `/doctor/patients/${patient}?form=note`);
    await page.getByLabel(uiText('doctor.note.name')).fill('Telephone call');
    await page.getByLabel(uiText('doctor.note.text'), { exact: true }).fill('Palpitations in the evening.');
    await page.getByRole('button', { name: uiText('doctor.note.action') }).click();
    await page.getByText(uiText('doctor.note.done')).waitFor();
    await navigateInApp(page, `/doctor/patients/${patient}/search`);
    await page.getByLabel(uiText('record.search.words')).fill('palpitations');
    await page.getByRole('button', { name: uiText('doctor.patient.search'), exact: true }).click();
    await page.getByRole('link', { name: 'Telephone call' }).click();
    await page.getByRole('heading', { level: 1, name: 'Telephone call' }).waitFor();
    await page.getByText('Palpitations in the evening.').waitFor();
    await page.getByRole('link', { name: uiText('record.node') }).click();
    const panel = (key) => page.getByRole('region', { name: uiText(key) });
    await panel('record.node.readable').getByText('Palpitations').waitFor();
    expect(await panel('record.node.cipher').locator('pre').innerText()).toMatch(/^[\da-f\s]+$/);
  });

  it('stops an imported prescription in two clicks, and responds to the patient’s correction of another medicine', async () => {
    const medicine = (text: string) => ({
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      subject: { reference: `Patient/${patient}` },
      authoredOn: '2026-01-10',
      medicationCodeableConcept: { text },
      dosageInstruction: [{ text: 'One each morning' }],
    });
    const file = {
      resourceType: 'Bundle',
      type: 'collection',
      entry: [{ resource: medicine('Spironolactone') }],
    };
    await maria.chart().import(file);
    const prescribed = await aliceClient.chart({ patient: maria.keys.id }).create(medicine('Oxycodone'));
    await maria.chart().changeDose(prescribed, { dose: 'Eight a day', reason: 'Pain' });
    const page = await aliceAtWork();
    await navigateInApp(page, `/doctor/patients/${patient}`);
    const current = page.locator('[data-section=drugs]');
    await current.getByText('stated by Alice Brunner (doctor)').waitFor();
    await current.getByText('Eight a day').waitFor();
    expect(await current.innerText()).toMatch(
      /Oxycodone\s+One each morning[^]*patient’s correction[^]*Eight a day/,
    );

    await page.evaluate(() => {
      let clicks = 0;
      document.addEventListener(
        'click',
        () => (document.body.dataset['clicks'] = String((clicks += 1))),
        true,
      );
    });
    await page.getByRole('link', { name: 'Stop: Spironolactone' }).click();
    await page.getByLabel(uiText('entry.change.reason')).fill('High potassium');
    expect(await axeViolations(page)).toEqual([]);
    await page.getByRole('button', { name: uiText('entry.change.stop.action') }).click();
    await page
      .locator('[data-section=drugs-ended]')
      .getByText(/Spironolactone \(High potassium\).*until/)
      .waitFor();
    expect(await page.locator('body').getAttribute('data-clicks')).toBe('2');
    await page.getByRole('button', { name: uiText('entry.finish') }).click();

    for (const action of [uiText('entry.correction.reject'), uiText('entry.confirm-list')]) {
      await page.getByRole('button', { name: action }).click();
      await page.getByRole('dialog').getByRole('button', { name: action }).click();
      await current.locator('[data-correction]').waitFor({ state: 'detached' });
    }
    await current.getByText('confirmed by Alice Brunner (doctor)').waitFor();
  });

  it("replies to a patient's message, and both then see the reply with no unread messages", async () => {
    const { page: hers } = await fixture.window();
    await signInWithForm(hers, 'maria', PASSPHRASE);
    await hers.waitForURL((url) => url.pathname === '/patient');
    const write = async (page: Page, text: string): Promise<void> => {
      await page.getByLabel(uiText('contact.text')).focus();
      await page.keyboard.type(text);
      await page.keyboard.press('Tab');
      await page.keyboard.press('Enter');
      await page.getByRole('log').getByText(text).waitFor();
      expect(await page.getByLabel(uiText('contact.text')).inputValue()).toBe('');
    };
    await hers.getByRole('link', { name: uiText('doctor.messages.title'), exact: true }).click();
    await hers.getByText(/Doctors who get these messages.*Alice Brunner/).waitFor();
    await write(hers, 'May I take it with milk?');

    const page = await aliceAtWork();
    await navigateInApp(page, '/doctor');
    const tasks = page.getByRole('region', { name: uiText('doctor.home.waiting') });
    await tasks.getByText('1 message to answer', { exact: true }).waitFor();
    await page.waitForFunction(() => document.title.startsWith('(1) '));
    await tasks.getByRole('link', { name: 'KELLER, Maria' }).click();
    await page.getByRole('log').getByText('May I take it with milk?').waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await write(page, 'Better with water.');
    await page.waitForFunction(() => !document.title.startsWith('('));

    // The patient's page is open, so the reply appears automatically and counts as read.
    await hers.getByRole('log').getByText('Better with water.').waitFor();
    await hers.waitForFunction(() => !document.title.startsWith('('));
    await page.context().close();
    await hers.context().close();
  });

  it('shares part of a record, which the delegate opens with a verifiable receipt, and then revokes it', async () => {
    const alice = await doctorAt('alice', 'north');
    await navigateInApp(alice, `/doctor/delegations/new?patient=${patient}`);
    await alice.locator('.patient-banner').getByText('09-Mar-1971').waitFor();
    await alice
      .getByLabel(uiText('sharing.new.who.label'))
      .selectOption({ label: 'Bob Okoye (Cardiology, east)' });
    await alice.getByText(uiText('sharing.new.details')).click();
    for (const box of await alice.locator('[name=categories]:not([value=laboratory])').all())
      await box.uncheck();
    await alice.getByLabel(uiText('sharing.new.message')).fill('Please watch the potassium.');
    await alice.getByRole('button', { name: uiText('sharing.new.submit') }).click();
    await alice.getByText(uiText('doctor.delegate.done')).waitFor();

    const bob = await doctorAt('bob', 'east');
    await bob.locator('nav a[href="/doctor/patients"]').first().click();
    await bob.waitForFunction(() => document.title.startsWith('(1) '));
    await bob.getByRole('link', { name: 'KELLER, Maria' }).click();
    await bob.getByText('Please watch the potassium.').waitFor();
    // A single click has opened the shared record.
    await bob.getByRole('tabpanel').getByText('6.1 mmol/L').waitFor();
    await bob.getByText('1 entry opened').waitFor();
    expect(await axeViolations(bob)).toEqual([]);
    await bob.getByRole('tab', { name: uiText('doctor.granted.reply') }).click();
    await typeInto(bob.getByLabel(uiText('contact.advice.text', ALICE)), 'Stop the spironolactone.');
    await press(bob, uiText('contact.advice.send'));
    await bob.getByRole('log').getByText('Stop the spironolactone.').waitFor();
    await bob.waitForFunction(() => !document.title.startsWith('('));
    await bob.getByRole('tab', { name: uiText('record.holds') }).click();
    await bob.getByText(uiText('doctor.opened.details')).click();
    const saving = bob.waitForEvent('download');
    await bob.getByRole('button', { name: uiText('doctor.opened.receipt') }).click();
    const receipt = await (await saving).path();

    // The printout has the opened records, the proof line, the issuer and the reader, and nothing unopened.
    const sheet = bob.locator('.print-only').getByText(uiText('doctor.granted.sheet.reader'));
    expect(await sheet.isVisible()).toBe(false);
    await bob.emulateMedia({ media: 'print' });
    expect(await sheet.innerText()).toMatch(/Alice Brunner.*north.*viewed by.*Okoye/s);
    expect(await bob.getByText('6.1 mmol/L').first().isVisible()).toBe(true);
    expect(await bob.getByText(/^Block \d+$/).isVisible()).toBe(true);
    expect(await bob.getByText(uiText('doctor.opened.details')).isVisible()).toBe(false);
    await bob.emulateMedia({ media: 'screen' });

    const { page: stranger, context } = await fixture.window();
    await stranger.goto('/verify');
    const name = 'receipt.json';
    const file = (buffer: Buffer) => ({ name, mimeType: 'application/json', buffer });
    await stranger.getByLabel(uiText('public.verify.file')).setInputFiles(file(readFileSync(receipt)));
    await stranger.getByText(uiText('public.verify.holds', { name })).waitFor();
    // The page names the institutions that a stranger finds by verifying the receipt.
    const named = await bob
      .locator('summary', { hasText: 'opened through' })
      .innerText()
      .then((line) => line.replace(/^.*opened through/, ''));
    const proven = await stranger.locator('.summary').innerText();
    const institutionsIn = (text: string) => text.match(/north|east|south|west/g)?.toSorted();
    expect(institutionsIn(named)).toEqual(institutionsIn(proven));
    expect(institutionsIn(named)).toHaveLength(3);
    const changed = readFileSync(receipt, 'utf8').replace(/"height":(\d)/, '"height":9$1');
    await stranger.getByLabel(uiText('public.verify.file')).setInputFiles(file(Buffer.from(changed)));
    await stranger.getByText(uiText('public.verify.not')).waitFor();
    await context.close();

    // Bob's reply has reached Alice's institution, is counted, and is saved to the record.
    await navigateInApp(alice, '/doctor');
    await alice.getByRole('link', { name: '1 reply from a colleague' }).click();
    await alice.locator('summary', { hasText: uiText('contact.advice.answers', BOB) }).press('Enter');
    await alice.getByRole('log').getByText('Stop the spironolactone.').waitFor();
    await alice.waitForFunction(() => !document.title.startsWith('('));
    expect(await axeViolations(alice)).toEqual([]);
    await alice.getByRole('button', { name: uiText('doctor.advice.add') }).press('Enter');
    await alice.getByText(uiText('doctor.note.done')).waitFor();

    // Cancelling the dialog restores the focus.
    const takeBack = alice.getByRole('button', { name: 'Stop sharing: Bob Okoye' });
    await takeBack.press('Enter');
    await alice
      .getByRole('dialog')
      .getByRole('button', { name: uiText('design.cancel') })
      .press('Enter');
    await alice.getByRole('dialog').waitFor({ state: 'detached' });
    await alice.keyboard.press('Enter');
    await alice
      .getByRole('dialog')
      .getByRole('button', { name: uiText('sharing.revoke'), exact: true })
      .click();
    await alice.getByText(/^Stopped$/).waitFor();
    await bob.getByText(uiText('doctor.granted.over')).first().waitFor();
    await bob.getByText('6.1 mmol/L').waitFor({ state: 'detached' });
    // The network also refuses access, independently of the page.
    const { sharing } = await fixture.client('bob', 'east');
    const [grant] = await sharing.received();
    await expect(sharing.search({ grant: grant!.id, keywords: '*' })).rejects.toSatisfy((error) =>
      isLedgerRefusal(error, 'grant-revoked'),
    );
    await bob.context().close();
    await alice.context().close();
  });

  it("requests another patient's record, and sees which data emergency access would not include", async () => {
    const bob = await doctorAt('bob', 'east');
    await navigateInApp(bob, '/doctor/requests/new');
    // Some of Maria's records were shared with Bob before.
    await bob.getByLabel(uiText('doctor.request.patient')).fill('maria kel');
    await bob.getByRole('button', { name: 'KELLER, Maria' }).click();
    await bob
      .getByLabel(uiText('doctor.request.to.doctor', { name: 'Alice Brunner', home: 'north' }))
      .check();
    await bob.getByLabel(uiText('doctor.request.message')).fill('Second opinion on the potassium.');
    await bob.getByRole('button', { name: uiText('doctor.request.action') }).click();
    await bob.getByText(uiText('doctor.request.done')).waitFor();

    await navigateInApp(bob, '/doctor/emergency');
    await bob.getByLabel(uiText('doctor.request.patient')).fill(patient);
    await bob.getByLabel(uiText('clinical.purpose.BTG')).check();
    await bob.getByLabel(uiText('doctor.emergency.text')).fill('Found unconscious, nobody can be asked.');
    await next(bob);
    await bob.getByText(uiText('doctor.emergency.absent')).first().waitFor();

    const alice = await doctorAt('alice', 'north');
    await alice.getByText('Second opinion on the potassium.').waitFor();
    await alice.getByRole('button', { name: uiText('sharing.request.refuse') }).click();
    await alice.getByLabel(uiText('sharing.request.reason')).fill('Please ask the patient herself.');
    await alice
      .getByRole('dialog')
      .getByRole('button', { name: uiText('sharing.request.refuse') })
      .click();
    await alice.getByText(uiText('doctor.home.requests.none')).waitFor();
    await navigateInApp(alice, '/doctor/requests');
    await alice.getByText(uiText('sharing.request.status.refused')).first().waitFor();
    await navigateInApp(bob, '/doctor/requests');
    await bob.getByText('Please ask the patient herself.').waitFor();
    await alice.context().close();
    await bob.context().close();
  });

  it('can open the emergency summary after the request is countersigned, but not after the access ends', async () => {
    const latex = {
      resourceType: 'AllergyIntolerance',
      id: 'latex',
      code: { text: 'Latex, severe' },
      patient: { reference: 'Patient/maria' },
    };
    const resource = new TextEncoder().encode(JSON.stringify(latex));
    const record = { resource, category: 'emergency', month: 'all', keywords: ['type:allergyintolerance'] };
    await maria.records.upload({ patient: maria.keys.id, records: [record] });
    await maria.emergencies.optIn({ patient: maria.keys.id });
    const bob = await doctorAt('bob', 'east');
    await navigateInApp(bob, '/doctor/emergency');
    await bob.getByLabel(uiText('doctor.request.patient')).fill(patient);
    await bob.getByLabel(uiText('clinical.purpose.BTG')).check();
    await bob.getByLabel(uiText('doctor.emergency.text')).fill('Found unconscious, nobody can be asked.');
    await next(bob);
    await bob.getByLabel(uiText('account.confirm.passphrase')).fill(PASSPHRASE);
    await bob.getByRole('button', { name: uiText('account.mail.confirm'), exact: true }).click();
    await bob.getByText(uiText('doctor.request.done')).waitFor();
    // Nothing can be opened before the countersignature.
    expect(await bob.getByRole('button', { name: uiText('doctor.emergency.open') }).count()).toBe(0);
    const administrator = await fixture.client(fixture.node('east').administrators[0]!, 'east');
    const [emergency] = await administrator.emergencies.of(maria.keys.id);
    await administrator.emergencies.countersign(emergency!);
    await navigateInApp(bob, '/doctor');
    await navigateInApp(bob, '/doctor/emergency');
    await bob.getByText(uiText('doctor.emergency.running')).waitFor();
    await bob.getByRole('button', { name: uiText('doctor.emergency.open') }).click();
    await bob.getByText('Latex, severe').first().waitFor();
    await bob.getByText(uiText('doctor.opened.details')).click();
    expect(await bob.getByRole('button', { name: uiText('doctor.opened.receipt') }).count()).toBeGreaterThan(
      0,
    );
    expect(await axeViolations(bob)).toEqual([]);
    const { lines } = await administrator.audit.whoHasSeen(maria.keys.id);
    expect(lines.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['emergency.request', 'emergency.countersign']),
    );
    await bob.getByRole('button', { name: uiText('sharing.emergency.end') }).click();
    await bob.getByText(uiText('doctor.emergency.running')).waitFor({ state: 'detached' });
    await bob.context().close();
  });

  it("cannot open the record of another doctor's patient", async () => {
    const bob = await doctorAt('bob', 'east');
    await navigateInApp(bob, `/doctor/patients/${patient}`);
    await bob.locator('.failure').waitFor();
    expect(await bob.locator('.failure details').textContent()).toContain('no-access');
    await bob.context().close();
  });
});

describe('a second opinion', () => {
  it('can be requested in four clicks from the chart, and shares allergies, medicines and conditions', async () => {
    const page = await doctorAt('alice', 'north');
    await navigateInApp(page, `/doctor/patients/${patient}`);
    await page.getByRole('link', { name: uiText('doctor.patient.delegate'), exact: true }).click();
    // Choosing a recipient takes two clicks: one to open the list, and one to select.
    await page
      .getByLabel(uiText('sharing.new.who.label'))
      .selectOption({ label: 'Bob Okoye (Cardiology, east)' });
    expect(await page.getByLabel(uiText('sharing.preset.opinion')).isChecked()).toBe(true);
    await page.getByRole('button', { name: uiText('sharing.new.submit') }).click();
    await page.getByText(uiText('doctor.delegate.done.text', { name: 'Bob Okoye' })).waitFor();

    await fixture.level();
    const { sharing } = await fixture.client('bob', 'east');
    const active = (await sharing.received()).filter(({ revokedHeight }) => revokedHeight === null);
    const opened = await Promise.all(active.map(({ id }) => sharing.open(id)));
    const categories = opened.flatMap(({ terms }) =>
      terms.compartments.map(({ compartment }) => compartment.name.category),
    );
    expect(categories).toEqual(expect.arrayContaining(['allergy', 'medication', 'condition', 'laboratory']));
  });
});

describe('across all tests', () => {
  it('no page logged an error or violated its content security policy', () => {
    expect(fixture.complaints).toEqual([]);
  });
});
