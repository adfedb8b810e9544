/**
 * The same journey in every browser engine. Chromium's runs on a busy, distant network.
 * Set PHR_SCREENS to a folder to keep a screenshot of each step.
 */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { HEART_RATE, measure, OXYGEN_SATURATION } from '#client/clinical';
import { emptyProfile, writeOwnerOnce, type PhrClient } from '#client/sdk';
import { IS_LONG } from '../../tier.ts';
import { startDelay, startTraffic } from './support/busy-network.ts';
import { DashboardFixture } from './support/dashboard-fixture.ts';
import { SCREENS } from './support/desk-steps.ts';
import { ENGINES } from './support/engines.ts';
import { JOURNEY_PASSPHRASE } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';
import type { EngineWindow } from './support/webdriver.ts';

/** Drops every connection, so that the browsers reach nothing but our nodes. */
const proxy = createServer((socket) => socket.destroy());
let fixture: DashboardFixture;
let browser: EngineWindow;
let delay: Awaited<ReturnType<typeof startDelay>>;

beforeAll(async () => {
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  fixture = await DashboardFixture.shared('core journey');
  // The journey starts its own browsers, behind the proxy.
  await fixture.browser.close();
  delay = await startDelay(fixture.plan);
});
afterAll(async () => {
  delay?.stop();
  proxy.close();
  await fixture?.close();
});

const field = (key) => `//*[@id=//label[starts-with(., "${uiText(key)}")]/@for]`;
const press = (key) => browser.click(`//button[normalize-space()="${uiText(key)}"]`);
const follow = (text) => browser.click(`//main//a[contains(., "${text}")]`);
const see = (text) => browser.waitFor(`//main//*[contains(., "${text}")][not(*[contains(., "${text}")])]`);
/** Does a full page load, which forces a signed-in session to be resumed. */
const load = (path) => browser.goto(fixture.node().dashboardUrl + path);
const accountName = ({ keys }) => toHex(keys.id).slice(0, 12);

async function register(role, given, family) {
  const client = await fixture.client(`${given} ${family}`);
  const profile = { ...emptyProfile, given, family, speciality: role === 'doctor' ? 'Cardiology' : '' };
  await client.people.register({ role, home: client.nodeId, profile });
  await fixture.approve(toHex(client.keys.id));
  await client.account.addPassphrase({ name: accountName(client), passphrase: JOURNEY_PASSPHRASE });
  return client;
}

async function signIn(person) {
  await browser.type(field('public.sign-in.name'), accountName(person));
  await browser.type(field('public.sign-in.passphrase'), JOURNEY_PASSPHRASE);
  await press('shell.sign-in');
}

async function switchUser(person) {
  await browser.click('(//header//button[@aria-haspopup="menu"])[last()]');
  await press('shell.sign-out');
  await signIn(person);
}

async function search(words) {
  await browser.type(field('record.search.words'), words);
  await press('record.search.action');
  await see('1 entry with');
}

async function shareWith(doctor) {
  await browser.select(field('sharing.new.who.label'), toHex(doctor.keys.id));
  await press('sharing.new.submit');
}

describe.each(Object.keys(ENGINES))('in %s', (engine) => {
  let patient: PhrClient, doctor: PhrClient, colleague: PhrClient;
  let chart: string;

  beforeAll(async () => {
    patient = await register('patient', 'Maria', engine);
    doctor = await register('doctor', 'Alice', engine);
    colleague = await register('doctor', 'Bob', engine);
    const administrator = await fixture.client(fixture.node().administrators[0]!);
    await administrator.care.assign(patient.keys.id, doctor.keys.id);
    await patient.care.acceptAssignment(doctor.keys.id);
    await writeOwnerOnce(patient, patient.keys.id);
    chart = `/doctor/patients/${toHex(patient.keys.id)}`;
    browser = await ENGINES[engine]!(new URL(`http://127.0.0.1:${proxy.address().port}`), delay.resolve);
    return () => browser.close();
  });
  if (engine === 'Chromium') {
    let traffic: ReturnType<typeof startTraffic>;
    beforeAll(async () => {
      traffic = startTraffic(await register('patient', 'Sam', 'Stranger'));
      return () => traffic.stop();
    });
    beforeEach(() => traffic.nextBlock());
  }
  afterEach(async ({ task }) => {
    if (SCREENS !== undefined)
      writeFileSync(join(SCREENS, `${engine} ${task.name}.png`), await browser.screenshot());
    if (task.result?.state === 'fail')
      process.stderr.write(`The page says:\n${String(await browser.evaluate('document.body.innerText'))}\n`);
  });

  it('a patient signs in', async () => {
    await load('/');
    await signIn(patient);
    await see(uiText('patient.home.start.emergency'));
  });

  it('the patient writes a reading and sees it plotted', async () => {
    await load('/patient/records?form=reading');
    await browser.type(field('patient.reading.systolic'), '128');
    await browser.type(field('patient.reading.diastolic'), '82');
    await press('patient.reading.add');
    await follow(uiText('patient.reading.see'));
    await browser.waitFor('//main//canvas');
  });

  it('the patient searches her record', async () => {
    await load('/patient/records');
    await press('record.timeline');
    await search('pressure');
    await see('128/82');
  });

  it('the patient shares her record', async () => {
    await load('/patient/sharing/new');
    await shareWith(colleague);
    await see(uiText('patient.share.done'));
  });

  // The other engines repeat the remaining steps only in the long tier.
  if (engine !== 'Chromium' && !IS_LONG) return;

  it("the recipient sees the patient's reading", async () => {
    await switchUser(colleague);
    await see(uiText('urgent.none'));
    await load('/doctor/patients');
    await follow('Maria');
    await see('128/82');
  });

  it("the patient's doctor signs in and sees urgent values arrive", async () => {
    await switchUser(doctor);
    await see(uiText('urgent.none'));
    const about = { subject: 'Patient/1', effective: new Date().toISOString() };
    await patient.createResource({
      resourceType: 'DiagnosticReport',
      status: 'final',
      code: { text: 'Pulse oximetry' },
      effectiveDateTime: about.effective,
      contained: [
        measure(HEART_RATE, { value: 192 }, about),
        measure(OXYGEN_SATURATION, { value: 84 }, about),
      ],
    });
    await see('Oxygen saturation');
    await see('Heart rate 192');
  });

  it('the doctor acknowledges the urgent values', async () => {
    await press('urgent.acknowledge.all');
    await see(uiText('urgent.none'));
    expect((await doctor.alerts.list({ patient: patient.keys.id })).alerts).toEqual([]);
  });

  it('the doctor writes a note and finds it by a search', async () => {
    await load(`${chart}?form=note`);
    await browser.type(field('doctor.note.name'), 'Telephone call');
    await browser.type(field('doctor.note.text'), 'Palpitations in the evening.');
    await press('doctor.note.action');
    await see(uiText('doctor.note.done'));
    await load(`${chart}/search`);
    await search('palpitations');
    await follow('Telephone call');
    await see('Palpitations in the evening.');
  });

  it('the doctor shares the chart', async () => {
    await load(`/doctor/delegations/new?patient=${toHex(patient.keys.id)}`);
    await shareWith(colleague);
    await see(uiText('doctor.delegate.done'));
  });
});
