/** Open pages on a busy, distant network: what they cost while idle, and that changes still reach them. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { emptyProfile } from '#client/sdk';
import { WATCH_WAIT_MS } from '#node/api';
import { startDelay, startTraffic } from './support/busy-network.ts';
import { launchChromium } from './support/chromium.ts';
import { DashboardFixture } from './support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, press, signInToHome } from './support/journey-steps.ts';
import { axeViolations } from './support/page-checks.ts';
import { uiText } from './support/ui-text.ts';

const IDLE_BYTES_MAX = 12_000;
const ROUNDS_MS = 4 * WATCH_WAIT_MS;

it('an idle chart only repeats its check, and changes reach the chart and both home pages', async () => {
  const fixture = await DashboardFixture.open('live', 27_300);
  onTestFinished(() => fixture.close());
  const delay = await startDelay(fixture.plan);
  const browser = await launchChromium({ resolve: delay.resolve });
  onTestFinished(() => browser.close().then(delay.stop));
  const admit = async (given: string, family: string, role: 'patient' | 'doctor') => {
    const client = await fixture.client(given);
    const profile = { ...emptyProfile, given, family, birthDate: '1971-03-09' };
    await client.people.register({ role, home: fromHex(await fixture.nodeId()), profile });
    await fixture.approve(toHex(client.keys.id));
    return client;
  };
  const open = async (client, name: string, role: string, width: number) => {
    await client.account.addPassphrase({ name, passphrase: JOURNEY_PASSPHRASE });
    const page = await browser.newPage({
      baseURL: fixture.node().dashboardUrl,
      viewport: { width, height: 900 },
    });
    page.on('pageerror', (error) => fixture.complaints.push(error.message));
    await signInToHome(page, name, role);
    await page
      .getByRole('heading', { name: uiText(role === 'doctor' ? 'news.title' : 'news.medicines') })
      .waitFor();
    return page;
  };
  const [maria, stranger] = [
    await admit('Maria', 'Keller', 'patient'),
    await admit('Omar', 'Said', 'patient'),
  ];
  const [alice, bob] = [await admit('Alice', 'Berg', 'doctor'), await admit('Bob', 'Whitfield', 'doctor')];
  const patient = maria.keys.id;
  for (const { keys } of [alice, bob]) {
    await (await fixture.client(fixture.node().administrators[0])).care.assign(patient, keys.id);
    await maria.care.acceptAssignment(keys.id, { writeName: true });
  }
  const medicine = { status: 'active', medicationCodeableConcept: { text: 'Apixaban' } };
  await alice.createResource({ resourceType: 'MedicationStatement', ...medicine }, { patient });

  const doctor = await open(alice, 'alice', 'doctor', 1280);
  await navigateAndWait(doctor, `/doctor/patients/${toHex(patient)}`);
  const traffic = startTraffic(stranger);
  onTestFinished(traffic.stop);
  // One round lasts from a poll to the next. A change or a task would shorten it, or add requests.
  // The relay marks its ends, because the browser may report a request before or after its bytes have passed.
  const [first, , last] = await vi.waitFor(() => {
    const round = delay.requests.slice(-3);
    expect(round.map(({ path }) => path)).toEqual(
      ['watch', 'state', 'watch'].map((name) => `/api/v1/${name}`),
    );
    expect(round[2].atMs - round[0].atMs).toBeGreaterThan(0.9 * WATCH_WAIT_MS);
    return round;
  }, ROUNDS_MS);
  const [bytes, idleMs] = [last.bytesBefore - first.bytesBefore, last.atMs - first.atMs];
  expect.soft(bytes).toBeLessThan(IDLE_BYTES_MAX);

  await traffic.nextBlock();
  const writtenAtMs = Date.now();
  const { recordId } = await maria.createResource({
    resourceType: 'Observation',
    status: 'final',
    code: { coding: [{ system: 'http://loinc.org', code: '8867-4', display: 'Heart rate' }] },
    effectiveDateTime: new Date().toISOString(),
    valueQuantity: { value: 190, system: 'http://unitsofmeasure.org', code: '/min' },
  });
  await doctor.waitForFunction(() => /\(1\)/.test(document.title));
  process.stdout.write(`${JSON.stringify({ idleMs, bytes, urgentMs: Date.now() - writtenAtMs })}\n`);
  await doctor.locator('.vital-value').getByText('190').first().waitFor();
  await traffic.stop();

  await navigateAndWait(doctor, '/doctor');
  const home = await open(maria, 'maria', 'patient', 390);
  await bob.alerts.acknowledge(patient, [recordId]);
  await bob.chart({ patient }).stopMedication('Apixaban', { reason: 'Black stools' });
  const note = { title: 'Advice', text: 'Take no more tablets.', date: new Date().toISOString() };
  await bob.outbox.create({ patient, note });
  const instructions = home.locator('.news-instructions').getByRole('listitem');
  await instructions.filter({ hasText: note.text }).waitFor();
  expect(await home.locator('.news-medicines li').innerText()).toMatch(/^Stopped: Apixaban.*Bob/s);
  await doctor
    .getByText(/changed by .*Bob/)
    .first()
    .waitFor();
  for (const page of [doctor, home]) {
    for (const text of [/acknowledged by .*Bob/, note.text]) await page.getByText(text).first().waitFor();
    expect.soft(await axeViolations(page)).toEqual([]);
    await press(page, uiText('news.seen'));
    await page.getByText(uiText('news.none')).waitFor();
  }
  await doctor.reload();
  await doctor.getByText(uiText('news.none')).waitFor();
  await navigateAndWait(doctor, '/network');
  const { height } = await stranger.submit('access.report', {
    patient: stranger.keys.id,
    records: [],
    action: 'search',
  });
  await doctor.locator('table').getByText(String(height), { exact: true }).first().waitFor();
  expect(fixture.complaints).toEqual([]);
}, 800_000);
