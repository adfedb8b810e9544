/**
 * Runs the paper's scenario for a patient who has only a card, followed by a day on her practice's worklist.
 * `PHR_SCREENS=folder` keeps a screenshot of each page.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { appointmentResource, measure, HEART_RATE } from '#client/clinical';
import { enrolGateway, Gateway, openGatewayEnrolment, SourceSecrets } from '#servers/gateway';
import { writeOwnerOnce, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../../../scripts/devnet/found-team.ts';
import { WAIT_MS } from '../../../tier.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, inspect, see } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

const WAIT = { timeout: WAIT_MS, interval: 100 };
const directory = mkdtempSync(join(tmpdir(), 'phr-card-story-'));

let fixture: ClockFixture;
let gp: PhrClient, colleague: PhrClient, nurse: PhrClient;
let team: Uint8Array, patient: Uint8Array, chart: string;
let gateway: Gateway | undefined;
let sendPulse: (value: number) => Promise<void>;
let page: Page;

async function signIn(name: string, at: 'north' | 'east', home = 'doctor'): Promise<Page> {
  const window = await fixture.window(at);
  await signInToHome(window, name, home);
  return window;
}

const panelOf = (window: Page, title: Parameters<typeof uiText>[0]) =>
  window.getByRole('region', { name: uiText(title), exact: true });

/** Starts the bedside gateway with the code on the doctor's page, and returns the gateway's answer. */
async function pairGateway(code: string): Promise<string> {
  const place = { backend: gp.backend, directory, passphrase: 'a gateway by the bed' };
  // Only browsers resolve the page's host name, which ends in `.localhost`.
  const nodeUrl = fixture.nodes.plan.nodes[0]!.apiUrl;
  const atNode: typeof fetch = (url, init) =>
    fetch(new URL(new URL(new Request(url).url).pathname, nodeUrl), init);
  const answer = await enrolGateway({ ...place, code, nowMs: Date.now(), fetch: atNode });
  const enrolment = { ...(await openGatewayEnrolment(place)), nodeUrl };
  const secret = new SourceSecrets(enrolment.keys.root).secretOf('watch');
  let [n, port] = [0, 0];
  sendPulse = async (value) => {
    gateway ??= new Gateway({ enrolments: [enrolment], backend: gp.backend, port: 0 });
    port ||= await gateway.start();
    const response = await fetch(`http://127.0.0.1:${port}/v1/readings`, {
      method: 'POST',
      headers: { 'phr-source': 'watch', authorization: `Bearer ${secret}` },
      body: JSON.stringify({ readings: [{ n: ++n, timeMs: Date.now(), code: '8867-4', value }] }),
    });
    expect(response.status).toBe(200);
  };
  return answer;
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey card patient', 26_500);
  [gp, colleague, nurse] = await Promise.all([
    fixture.admit('greta', { role: 'doctor', given: 'Greta', family: 'Lind', at: 'north' }),
    fixture.admit('noor', { role: 'doctor', given: 'Noor', family: 'Haddad', at: 'east' }),
    fixture.admit('nils', { role: 'staff', given: 'Nils', family: 'Ekberg', at: 'north' }),
  ]);
  team = await foundTeam('Elm Street', fixture.nodes.administrators('north'), [gp], {});
  await gp.teams.addMembers(team, [nurse.keys.id], { job: 'clinician' });
  const profile = { given: 'Erna', family: 'Vogel', birthDate: '1941-03-02' };
  ({ patient } = await nurse.cards.enrol({ profile, team, emergency: false }));
  chart = `/doctor/patients/${toHex(patient)}`;
});
afterAll(async () => {
  await gateway?.stop();
  await fixture?.close();
  rmSync(directory, { recursive: true, force: true });
});

it("the GP connects the patient's wearable, lets a colleague treat her and signs out", async () => {
  page = await signIn('greta', 'north');
  await navigateAndWait(page, `${chart}/devices`);
  await click(page, uiText('patient.devices.invite'));
  await page.locator('#answer').fill(await pairGateway(await page.locator('.copy-code code').innerText()));
  await page
    .locator('main form')
    .getByRole('button', { name: uiText('patient.devices.add') })
    .click();
  await page.getByRole('button', { name: uiText('patient.devices.revoke') }).waitFor();
  await sendPulse(72);

  await navigateAndWait(page, chart);
  await page.getByRole('main').getByRole('link', { name: 'Share', exact: true }).click();
  await page.locator('#delegate').selectOption(toHex(colleague.keys.id));
  await page.locator('input[name=access][value=treat]').check();
  await page.getByText(uiText('sharing.new.details')).click();
  const categories = page.getByRole('group', { name: uiText('sharing.new.what.label'), exact: true });
  for (const box of await categories.getByRole('checkbox', { disabled: false }).all()) await box.uncheck();
  expect(await categories.getByLabel(uiText('clinical.category.vital-signs')).isChecked()).toBe(true);
  await inspect(page, 'story-share');
  await click(page, 'Share now');
  await see(page, uiText('doctor.delegate.done'));
  await click(page, uiText('shell.signed-in-as'));
  await page.getByRole('menuitem', { name: uiText('shell.sign-out') }).click();
  await page.getByLabel(uiText('public.sign-in.name')).waitFor();
  await page.context().close();
  await gp.signOut();
});

it('a colleague sees and acknowledges an urgent value that arrives after the GP has signed out', async () => {
  await sendPulse(192);
  const away = await signIn('noor', 'east');
  const urgent = panelOf(away, 'urgent.title');
  await urgent.getByRole('link', { name: /192/ }).waitFor();
  expect(await urgent.innerText()).toContain('VOGEL, Erna');
  await inspect(away, 'story-urgent');
  await urgent.getByRole('link', { name: /192/ }).click();
  await see(away, /192/);
  const acknowledge = away.getByRole('button', {
    name: `${uiText('urgent.acknowledge')}: ${uiText('urgent.banner.this')}`,
  });
  await acknowledge.click();
  await acknowledge.waitFor({ state: 'detached' });
  await navigateAndWait(away, '/doctor');
  await see(away, uiText('urgent.none'));
  await away.context().close();
  const { alerts } = await nurse.alerts.list({ patient, acknowledgedSinceMs: 0 });
  expect(alerts).toMatchObject([{ acknowledgement: { doctor: colleague.keys.id } }]);
});

it('the GP returns to one worklist with a result, a request, a message and an appointment', async () => {
  const now = new Date().toISOString();
  const unit = { unit: 'µmol/L', system: 'http://unitsofmeasure.org', code: 'umol/L' };
  const creatinine = {
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ code: 'laboratory' }] }],
    code: { coding: [{ system: 'http://loinc.org', code: '14682-9' }], text: 'Creatinine' },
    effectiveDateTime: now,
    valueQuantity: { value: 181, ...unit },
    referenceRange: [{ high: { value: 110, ...unit } }],
  };
  await nurse.createResource(creatinine, { patient });
  const visit = { what: 'Kidney check', start: now, minutes: 20, who: 'Dr Lind', place: '', note: '' };
  const booking = { id: crypto.randomUUID(), subject: `Patient/${toHex(patient)}`, now };
  await nurse.createResource(appointmentResource(visit, booking), { patient });
  await colleague.sharing.requestAccess({ patient, to: patient, message: 'Her kidney results, please' });

  const britt = await fixture.admit('britt', {
    role: 'patient',
    given: 'Britt',
    family: 'Holm',
    at: 'north',
  });
  await writeOwnerOnce(britt, britt.keys.id);
  await britt.carePeriods.setHomeTeam({ patient: britt.keys.id, team });
  const hers = await signIn('britt', 'north', 'patient');
  await navigateAndWait(hers, '/patient/messages');
  await hers.getByText(/Greta Lind/).waitFor();
  await hers.getByLabel(uiText('contact.text')).fill('May I double the dose?');
  await click(hers, uiText('contact.send'));
  await hers.getByRole('log').getByText('May I double the dose?').waitFor();
  await hers.context().close();

  page = await signIn('greta', 'north');
  await panelOf(page, 'urgent.today.title').getByText('Kidney check').waitFor();
  await panelOf(page, 'doctor.home.requests').getByText('Her kidney results, please').waitFor();
  const message = panelOf(page, 'doctor.home.waiting').getByRole('link', { name: 'HOLM, Britt' });
  await message.waitFor();
  const review = panelOf(page, 'urgent.review.title');
  const mark = review.getByRole('button', { name: uiText('urgent.review.done') });
  await review.getByRole('link', { name: 'VOGEL, Erna' }).waitFor();
  expect(await mark.count()).toBe(0);
  await review.getByRole('button', { name: uiText('urgent.review.show') }).click();
  await review.getByText(/181/).waitFor();
  await inspect(page, 'story-worklist');
  await mark.click();
  await see(page, uiText('urgent.review.none'));
  await message.click();
  await see(page, 'May I double the dose?');
  await page.context().close();
});

it('the nurse’s lock screen shows updates without patient names, and marks them urgent only if the node knows that they are', async () => {
  page = await fixture.window('north');
  const issued = page.waitForResponse(/updates\/token/);
  await signInToHome(page, 'nils', 'doctor');
  await issued;
  await see(page, 'Kidney check');
  await inspect(page, 'story-nurse');
  await page.clock.fastForward('11:00');
  const lock = page.getByRole('dialog');
  await lock.getByText(uiText('shell.locked.watching')).waitFor();
  const signalled = (text: string): Promise<void> =>
    vi.waitFor(async () => {
      await page.clock.fastForward('00:10');
      expect(await lock.innerText()).toContain(text);
      expect(await page.title()).toContain(text);
      expect((await lock.innerText()) + (await page.title())).not.toMatch(/vogel|erna|\b2[57]\b/i);
    }, WAIT);
  await sendPulse(25);
  await signalled(uiText('shell.locked.new'));
  await inspect(page, 'story-locked');
  await fixture.nodes.client(fixture.nodes.person('greta'), 'north').alerts.setNotices(patient, true);
  const about = { subject: `Patient/${toHex(patient)}`, effective: new Date().toISOString() };
  await nurse.createResource(measure(HEART_RATE, { value: 27 }, about), { patient });
  await signalled(uiText('shell.locked.urgent'));
  await inspect(page, 'story-locked-urgent');
  await lock.getByLabel(uiText('public.sign-in.passphrase')).fill(JOURNEY_PASSPHRASE);
  await click(page, uiText('shell.locked.action'));
  const urgent = panelOf(page, 'urgent.title');
  await urgent.getByRole('link', { name: /27/ }).waitFor();
  expect(await urgent.innerText()).toMatch(/\b25 beats/);
  expect(await page.title()).not.toContain(uiText('shell.locked.urgent'));
  expect(fixture.complaints).toEqual([]);
});
