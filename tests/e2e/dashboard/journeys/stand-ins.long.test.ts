/**
 * A child has an urgent value while her doctor is away. Tests what her guardian, the covering doctor and a
 * stranger can do.
 */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { HEART_RATE, measure } from '#client/clinical';
import { resourceRecord, type PhrClient } from '#client/sdk';
import { until } from '../../../until.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import { navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { activate, typeInto } from '../support/keyboard.ts';
import { axeViolations } from '../support/page-checks.ts';
import { openReader } from '../support/record-steps.ts';
import { uiText } from '../support/ui-text.ts';

const PHONE = '+44 20 7946 0123';
const WARD = { name: 'KELLER, Pia' };

let time: ClockFixture;
let page: Page;
let pia: PhrClient;
let cora: PhrClient;

beforeAll(async () => {
  time = await ClockFixture.open('journey stand-ins', 29_700);
  const admit = (given: string, family: string, role: 'patient' | 'doctor') =>
    time.admit(given.toLowerCase(), { role, family, given, at: 'north' });
  pia = await admit('Pia', 'Keller', 'patient');
  cora = await admit('Cora', 'Novak', 'doctor');
  const gwen = await admit('Gwen', 'Roth', 'patient');
  const alice = await admit('Alice', 'Berg', 'doctor');
  const bob = await admit('Bob', 'Whitfield', 'doctor');
  const [first, second] = time.nodes.administrators('north');
  const [patient, guardian, nowMs] = [pia.keys.id, gwen.keys.id, time.nodes.clock.now()];
  const untilMs = nowMs + 20 * 86_400_000;
  await first.care.assign(patient, alice.keys.id);
  await pia.care.acceptAssignment(alice.keys.id, { writeName: true });
  await first.guardians.propose({ patient, guardian, untilMs });
  await second.guardians.confirm(patient, guardian);
  await pia.guardians.accept(guardian);
  await gwen.alerts.setNotices(patient, true);
  await first.emergencies.setPhone('020 7946 0999, ext. 12');
  await alice.guardians.cover({ patient, doctors: [bob.keys.id], untilMs });
  const terms = {
    categories: ['allergy'],
    expiresAtMs: untilMs,
    includeNew: true,
    letter: { patient: WARD.name },
  };
  await alice.sharing.grant({ ...terms, patient, delegate: cora.keys.id });
  await cora.sharing.requestAccess({ patient, to: patient, message: 'May I see her readings?' });
  const init = { subject: `Patient/${clientIdHex(pia)}`, effective: new Date(nowMs).toISOString() };
  await pia.records.upload({ patient, records: [resourceRecord(measure(HEART_RATE, { value: 192 }, init))] });
});
afterEach(async () => {
  await page.context().close();
  expect(time.complaints).toEqual([]);
});
afterAll(async () => time?.close());

async function signIn(name: string, role: 'patient' | 'doctor'): Promise<void> {
  page = await time.window('north');
  await signInToHome(page, name, role);
}

/** Waits for a text, and checks that the page which shows it is accessible. */
async function expectShown(text: string | RegExp): Promise<void> {
  await page.getByRole('main').getByText(text).filter({ visible: true }).first().waitFor();
  expect(await axeViolations(page)).toEqual([]);
}

const follow = (name: string | RegExp) =>
  activate(page.getByRole('main').getByRole('link', { name }).first());

it('the doctor in charge publishes her phone number', async () => {
  await signIn('alice', 'doctor');
  await navigateAndWait(page, '/account');
  await typeInto(page.getByLabel(uiText('phone.own.label')), PHONE);
  await press(page, uiText('phone.own.save'));
  await expectShown(/^Saved$/);
});

it('a colleague who cannot open an urgent value sees the reason and whom to call, including on the emergency page', async () => {
  await signIn('cora', 'doctor');
  await page.getByText(uiText('urgent.hidden', WARD)).waitFor();
  await expectShown(PHONE);
  await navigateAndWait(page, `/doctor/emergency?patient=${clientIdHex(pia)}`);
  await page.getByText(uiText('doctor.emergency.absent')).waitFor();
  await expectShown(PHONE);
  expect(await page.getByRole('link', { name: PHONE }).getAttribute('href')).toBe('tel:+442079460123');

  const patient = pia.keys.id;
  await pia.emergencies.optIn({ patient });
  await cora.emergencies.request({
    patient,
    reason: 'ETREAT',
    text: 'She has collapsed',
    lifetimeMs: 3_600_000,
  });
  await navigateAndWait(page, '/doctor');
  await navigateAndWait(page, '/doctor/emergency');
  await page.getByText(PHONE).waitFor();
  await expectShown('ext. 12');
});

it('the guardian sees the urgent value, answers an access request and finds the answer in the access history', async () => {
  await signIn('gwen', 'patient');
  await page.getByText(uiText('ward.tasks', WARD)).waitFor();
  await expectShown(uiText('ward.urgent.patient.unwell'));
  await follow(/1 request to see/);
  await follow('Cora Novak');
  await expectShown(uiText('ward.request.sealed'));
  const approve = page.getByRole('main').getByRole('link', { name: uiText('sharing.request.approve') });
  expect(await approve.getAttribute('href')).toContain(`/patient/wards/${clientIdHex(pia)}/sharing/new?`);
  await typeInto(page.getByLabel(uiText('sharing.request.reason')), 'Please ask me');
  await press(page, uiText('sharing.request.refuse'));
  await page.getByText(uiText('patient.request.refused')).waitFor();
  await activate(page.getByRole('navigation').getByRole('link', { name: uiText('shell.menu.sharing') }));
  await activate(page.getByRole('link', { name: uiText('ward.patient.accesses.title') }));
  const asked = uiText('ward.patient.act.grant.request', { name: 'Cora Novak' });
  await expectShown(asked);
  await follow(asked);
  await expectShown(uiText('ward.patient.line.unknown.message'));
  await activate(page.getByRole('navigation').getByRole('link', { name: uiText('shell.menu.sharing') }));
  await openReader(page, uiText('access.emergency.setting'));
  await follow(uiText('access.emergency.more'));
  await expectShown('She has collapsed');
});

it('the covering doctor opens the urgent value and acknowledges it', async () => {
  await signIn('bob', 'doctor');
  await expectShown(uiText('urgent.cover'));
  await follow(/Heart rate 192/);
  await page
    .getByRole('heading', { name: /Heart rate/ })
    .first()
    .waitFor();
  await activate(page.getByRole('button', { name: uiText('urgent.acknowledge') }));
  await until(async () => expect((await pia.alerts.notices(pia.keys.id)).open).toEqual([]));
});
