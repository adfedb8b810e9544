import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { wearableReadings } from '../../../unit/sdk/support/clinic.ts';
import { DashboardFixture } from '../support/dashboard-fixture.ts';
import { axeViolations } from '../support/page-checks.ts';
import {
  JOURNEY_PASSPHRASE,
  navigateAndWait,
  openWindow,
  press,
  signInToHome,
} from '../support/journey-steps.ts';
import { activate, typeInto } from '../support/keyboard.ts';
import { uiText } from '../support/ui-text.ts';

/** Two of four nodes crash while a doctor is writing, and a doctor is suspended while her tab is open. */

const PENDING = /^\d+ access(es)? ha(s|ve) not been added/;
const TITLE = 'Telephone call';
const TEXT = 'Palpitations in the evening, none at night. Slept well.';

/** A record that is decrypted only when the full list is shown. */
const SPIROMETRY = {
  resourceType: 'DiagnosticReport',
  id: 'spirometry',
  status: 'final',
  code: { text: 'Spirometry' },
  subject: { reference: 'Patient/maria' },
};

let fixture: DashboardFixture;
let maria: PhrClient;
let alice: Page;
let reading: Page;
let [patient, doctor, spirometry] = ['', '', ''];

async function admit(
  name: string,
  init: { role: 'patient' | 'doctor'; family: string; given: string },
): Promise<PhrClient> {
  const client = await fixture.client(name);
  const profile = { ...emptyProfile, family: init.family, given: init.given, speciality: 'Cardiology' };
  await client.people.register({ role: init.role, home: fromHex(await fixture.nodeId()), profile });
  await fixture.approve(toHex(client.keys.id));
  await client.account.addPassphrase({ name, passphrase: JOURNEY_PASSPHRASE });
  return client;
}

const administrator = (): Promise<PhrClient> => fixture.client(fixture.node().administrators[0] ?? '');

beforeAll(async () => {
  fixture = await DashboardFixture.open('journey stopped', 25_100);
  maria = await admit('maria', { role: 'patient', family: 'Keller', given: 'Maria' });
  patient = toHex(maria.keys.id);
  const treating = await admit('alice', { role: 'doctor', family: 'Berg', given: 'Alice' });
  doctor = toHex(treating.keys.id);
  await (await administrator()).care.assign(maria.keys.id, treating.keys.id);
  await maria.care.acceptAssignment(treating.keys.id);
  await maria.records.upload({
    patient: maria.keys.id,
    records: wearableReadings(5, Date.now() - 3_600_000),
  });
  const resource = new TextEncoder().encode(JSON.stringify(SPIROMETRY));
  const record = { resource, category: 'document', month: 'all', keywords: ['type:diagnosticreport'] };
  const [written] = await maria.records.upload({ patient: maria.keys.id, records: [record] });
  spirometry = toHex(written?.recordId ?? new Uint8Array());
  alice = await openWindow(fixture, 'north');
  await signInToHome(alice, 'alice', 'doctor');
});
afterAll(async () => fixture?.close());

const openedIds = async (): Promise<string[]> => {
  const { lines } = await maria.audit.whoHasSeen(maria.keys.id);
  return lines.filter(({ kind }) => kind === 'access.report').flatMap(({ records }) => records.map(toHex));
};

describe('a network outage while a form is being filled in', () => {
  it("the page explains the outage and keeps the user's input", async () => {
    reading = await openWindow(fixture, 'north');
    await signInToHome(reading, 'alice', 'doctor');
    await navigateAndWait(alice, `/doctor/patients/${patient}?form=note`);
    await typeInto(alice.getByLabel(uiText('doctor.note.name')), TITLE);
    await typeInto(alice.getByLabel(uiText('doctor.note.text'), { exact: true }), TEXT);
    await fixture.kill('south', 'west');
    await alice.getByText(uiText('shell.network.stopped')).waitFor();
    expect(await alice.getByLabel(uiText('doctor.note.name')).inputValue()).toBe(TITLE);
    expect(await axeViolations(alice)).toEqual([]);
  });

  it('submitting the form saves the entry in the outbox and tells the user what to do', async () => {
    await press(alice, uiText('doctor.note.action'));
    await alice.getByText(uiText('outbox.pending.text')).waitFor();
    expect(await alice.getByText(uiText('doctor.note.done')).count()).toBe(0);
  });

  it('the doctor in charge can keep reading, and is told that her audit entry is pending', async () => {
    await navigateAndWait(reading, `/doctor/patients/${patient}`);
    await activate(reading.getByRole('tab', { name: uiText('record.timeline') }));
    await activate(reading.getByRole('link', { name: 'Spirometry' }));
    await reading.getByText('Spirometry').first().waitFor();
    const notice = reading.getByText(PENDING);
    await notice.waitFor();
    // Navigating ends the worker that opened the record, so the audit line now exists only in the browser's
    // storage.
    await reading.goto(new URL('/network', reading.url()).href);
    await notice.waitFor();
    expect(await axeViolations(reading)).toEqual([]);
    // A delegate's or emergency access needs its audit entry committed first, so it is refused.
    expect(await openedIds()).not.toContain(spirometry);
  });

  it('the form and the pending audit entry are submitted when the network is back', async () => {
    await fixture.restart('south', 'west');
    await alice.getByText(uiText('shell.network.stopped')).waitFor({ state: 'detached' });
    await reading.getByText(PENDING).waitFor({ state: 'detached' });
    // The patient's node may be a block behind the node that accepted the audit line.
    await expect.poll(openedIds).toContain(spirometry);
    await alice.getByText(uiText('outbox.stored')).waitFor();
    await navigateAndWait(alice, `/doctor/patients/${patient}`);
    await alice.getByText(TEXT).waitFor();
  });
});

describe('a doctor who is suspended', () => {
  it("the doctor's tab locks within one block, and she can sign in again only to raise an objection", async () => {
    const { height } = await (await administrator()).people.suspend(fromHex(doctor), 'Checking a report.');
    const lock = alice.getByRole('dialog', { name: uiText('shell.locked.title') });
    await lock.waitFor();
    await reading.getByRole('dialog', { name: uiText('shell.locked.title') }).waitFor();
    // The suspension is in the newest block that this page knows, or in one that arrived while it was
    // locking.
    expect(await alice.locator('.app').getAttribute('inert')).not.toBeNull();
    expect(height).toBeGreaterThan(0);
    await typeInto(lock.getByLabel(uiText('public.sign-in.passphrase')), JOURNEY_PASSPHRASE);
    await press(lock, uiText('shell.locked.action'));
    await alice.getByText(uiText('alerts.suspended'), { exact: true }).waitFor();
    expect(fixture.complaints).toEqual([]);
  });
});
