import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { enrolGateway, Gateway, openGatewayEnrolment, SourceSecrets } from '#servers/gateway';
import { encodeEnrolmentCode, inviteDevice, readDeviceAnswer, type PhrClient } from '#client/sdk';
import { WAIT_MS } from '../../../tier.ts';
import { SmtpServer } from '../../../unit/dashboard/smtp-server.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import { navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { activate, typeInto } from '../support/keyboard.ts';
import { axeViolations } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

/**
 * At night, the doctor in charge at north is signed out, and a colleague at east covers under a treating
 * share.
 */

const DAY_MS = 24 * 3_600_000;
const WAIT = { timeout: WAIT_MS, interval: 100 };

const smtp = new SmtpServer();
const directory = mkdtempSync(join(tmpdir(), 'phr-night-'));
let time: ClockFixture;
let maria: PhrClient;
let gateway: Gateway;
let send: (code: string, value: number) => Promise<void>;
let patientPage: Page;
let coverPage: Page;

async function subscribe(doctor: PhrClient, address: string): Promise<void> {
  await doctor.mail.choose({ address, topics: [], language: 'en' });
  expect(await doctor.mail.confirm(/\b\d{6}\b/.exec(smtp.inbox.pop()?.text ?? '')?.[0] ?? '')).toBe(true);
}

async function startGateway(months: string[]): Promise<void> {
  const { backend, chainId, nodeId, keys } = maria;
  const [nowMs, nodeUrl] = [Date.now(), time.nodes.plan.nodes[0]!.apiUrl];
  const code = inviteDevice(backend, { patient: keys.id, chainId, nodeId, nodeUrl, nowMs });
  const place = { backend, directory, passphrase: 'a gateway by the bed' };
  const answer = await enrolGateway({ ...place, code: encodeEnrolmentCode(code), nowMs });
  const device = readDeviceAnswer(backend, { code, answer, nowMs });
  await maria.care.enrolDevice({ ...device, categories: ['vital-signs'], months });
  const enrolment = await openGatewayEnrolment(place);
  gateway = new Gateway({ enrolments: [enrolment], backend, port: 0 });
  const url = `http://127.0.0.1:${await gateway.start()}/v1/readings`;
  const secret = new SourceSecrets(enrolment.keys.root).secretOf('watch');
  const headers = { 'phr-source': 'watch', authorization: `Bearer ${secret}` };
  let n = 0;
  send = async (sign, value) => {
    const body = JSON.stringify({ readings: [{ n: ++n, timeMs: Date.now(), code: sign, value }] });
    expect((await fetch(url, { method: 'POST', headers, body })).ok).toBe(true);
  };
}

const urgentOn = (page: Page) => page.getByRole('region', { name: uiText('urgent.title'), exact: true });

beforeAll(async () => {
  const port = await smtp.start();
  const mail = { host: '127.0.0.1', port, security: 'none', from: 'phr@clinic.example' } as const;
  time = await ClockFixture.open('journey night', 25_900, mail);
  maria = await time.admit('maria', { role: 'patient', family: 'Keller', given: 'Maria', at: 'north' });
  const alice = await time.admit('alice', { role: 'doctor', family: 'Berg', given: 'Alice', at: 'north' });
  const bob = await time.admit('bob', { role: 'doctor', family: 'Whitfield', given: 'Bob', at: 'east' });
  const patient = maria.keys.id;
  await time.nodes.administrators('north')[0].care.assign(patient, alice.keys.id);
  await maria.care.acceptAssignment(alice.keys.id, { writeName: true });
  await startGateway([
    ...new Set([0, DAY_MS].map((ms) => new Date(Date.now() + ms).toISOString().slice(0, 7))),
  ]);
  await alice.chart({ patient }).share({
    delegate: bob.keys.id,
    categories: ['allergy', 'medication', 'vital-signs'],
    mayTreat: true,
    expiresAtMs: Date.now() + 7 * DAY_MS,
    letter: { patient: 'KELLER, Maria' },
  });
  await subscribe(alice, 'alice@north.example');
  await subscribe(bob, 'bob@east.example');
  await alice.signOut();
});
afterAll(async () => {
  await gateway?.stop();
  await time?.close();
  await smtp.stop();
  rmSync(directory, { recursive: true, force: true });
});

describe('an urgent pulse reading at night', () => {
  it("both doctors get an email without the patient's name or the value, once the patient has consented", async () => {
    patientPage = await time.window('north');
    await signInToHome(patientPage, 'maria', 'patient');
    await press(patientPage, uiText('urgent.emails.turn-on'));
    await patientPage.getByText(uiText('urgent.emails.off')).waitFor({ state: 'detached' });
    await send('8867-4', 192);
    await vi.waitFor(() => expect(smtp.inbox).toHaveLength(2), WAIT);
    expect(smtp.inbox.map(({ to }) => to).toSorted()).toEqual([
      '<alice@north.example>',
      '<bob@east.example>',
    ]);
    for (const { text } of smtp.inbox) expect(text).not.toMatch(/maria|keller|\b192\b|pulse|heart/i);
  });

  it('the patient is told what to do and who was emailed', async () => {
    const advice = patientPage.getByRole('region', { name: uiText('urgent.patient.title') });
    await advice.getByText(/Email sent to .*Bob Whitfield/).waitFor();
    expect(await advice.innerText()).toMatch(/192/);
    expect(await advice.innerText()).toContain(uiText('urgent.patient.not-emergency'));
    expect(await axeViolations(patientPage)).toEqual([]);
  });

  it('a colleague opens and acknowledges the reading, and the patient sees the acknowledgement', async () => {
    coverPage = await time.window('east');
    await signInToHome(coverPage, 'bob', 'doctor');
    const line = urgentOn(coverPage).getByRole('link', { name: /192/ });
    await line.waitFor();
    expect(await urgentOn(coverPage).innerText()).toContain('KELLER, Maria');
    await vi.waitFor(async () => expect(await coverPage.title()).toMatch(/\(\d\)/), WAIT);
    expect(await axeViolations(coverPage)).toEqual([]);
    await activate(line);
    await coverPage.getByRole('main').getByText(/192/).first().waitFor();
    const acknowledge = coverPage.getByRole('button', {
      name: `${uiText('urgent.acknowledge')}: ${uiText('urgent.banner.this')}`,
    });
    await activate(acknowledge);
    await acknowledge.waitFor({ state: 'detached' });
    await patientPage.getByText(/acknowledged by .*Bob Whitfield/).waitFor();
    await patientPage.getByText(uiText('urgent.patient.seen.advice')).waitFor();
  });

  it('an open page shows the next urgent value without a reload', async () => {
    await navigateAndWait(coverPage, '/doctor');
    await coverPage.getByText(uiText('urgent.none')).waitFor();
    await send('2708-6', 78);
    await urgentOn(coverPage).getByRole('link', { name: /78/ }).waitFor();
  });

  it("the doctor in charge can set a tighter limit, which then applies to the patient's own readings", async () => {
    const page = await time.window('north');
    await signInToHome(page, 'alice', 'doctor');
    await urgentOn(page).getByRole('link', { name: /78/ }).waitFor();
    expect(await urgentOn(page).innerText()).not.toContain('192');
    await navigateAndWait(page, `/doctor/patients/${clientIdHex(maria)}?form=limits`);
    await typeInto(page.locator('#high-8480-6'), '150');
    await press(page, uiText('urgent.limits.save'));
    await page.getByText(uiText('urgent.limits.saved')).waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await navigateAndWait(patientPage, '/patient/records?form=reading');
    await typeInto(patientPage.getByLabel(uiText('patient.reading.systolic')), '155');
    await typeInto(patientPage.getByLabel(uiText('patient.reading.diastolic')), '85');
    await press(patientPage, uiText('patient.reading.add'));
    await patientPage.getByText(uiText('urgent.patient.unwell')).waitFor();
    await navigateAndWait(page, '/doctor');
    await urgentOn(page)
      .getByRole('link', { name: /155\/85/ })
      .waitFor();
    const oxygen = urgentOn(page).getByRole('button', { name: /^Acknowledge.*78/ });
    await activate(oxygen);
    await oxygen.waitFor({ state: 'detached' });
    await page.context().close();
  });

  it('a wearable that has sent nothing for half a day is listed until a doctor acknowledges it', async () => {
    await Promise.all([patientPage.context().close(), coverPage.context().close()]);
    const silenceMs = DAY_MS / 2 + 60_000;
    time.nodes.pass(silenceMs);
    const page = await time.window('north');
    // The page's mocked clock does not apply to its worker.
    page.on(
      'worker',
      (worker) =>
        void worker.evaluate((aheadMs) => {
          const { now } = Date;
          Date.now = () => now() + aheadMs;
        }, silenceMs),
    );
    await signInToHome(page, 'alice', 'doctor');
    const silent = page.getByRole('region', { name: uiText('urgent.silent.title') });
    await silent.getByRole('link', { name: 'KELLER, Maria' }).waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await activate(silent.getByRole('button', { name: uiText('urgent.acknowledge') }));
    await silent.waitFor({ state: 'detached' });
    expect(time.complaints).toEqual([]);
  });
});
