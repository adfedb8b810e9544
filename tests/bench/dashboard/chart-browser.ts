/**
 * A ten-year chart in Chromium on four real nodes: `node tests/bench/dashboard/chart-browser.ts [--years 10]`. Linux only.
 *
 * The patient's doctor signs in on a new device. Bytes are counted on the wire, compressed and with headers and scripts.
 * Units are the page's and its worker's. Bytes and units include what a page does in the background; seconds end when it shows the result.
 */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { toHex } from '#crypto';
import { createClient } from '#client/sdk';
import { ensureBuilt } from '../../../dashboard/build.ts';
import { launchChromium } from '../../e2e/dashboard/support/chromium.ts';
import { navigateInApp } from '../../e2e/dashboard/support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, signInToHome } from '../../e2e/dashboard/support/journey-steps.ts';
import { uiText } from '../../e2e/dashboard/support/ui-text.ts';
import { ALLERGEN, FAMILY_NAME } from '../../unit/sdk/scale/realistic-world.ts';
import { UnitSampler } from '../jobs/unit-sampler.ts';
import { startWardDevnet } from './ward-devnet.ts';

/** Longer than the delay after which the pages refresh following a block. */
const QUIET_MS = 3_000;
const QUIET_LOOKS_MAX = 20;
/** The pages check keys ten seconds after a sign-in. */
const AFTER_SIGN_IN_MS = 11_000;

const { values } = parseArgs({ options: { years: { type: 'string', default: '10' } } });
await using cleanup = new AsyncDisposableStack();
await ensureBuilt();
const { plan, network, patients } = await startWardDevnet(cleanup, {
  patients: 1,
  years: Number(values.years),
});
const [north, patient] = [plan.nodes[0]!, toHex(patients[0]!)];
await createClient({
  baseUrl: north.apiUrl,
  genesis: network.genesisBytes,
  nodeId: toHex(network.nodes[0]!.id),
  backend: network.backend,
  keys: network.person('gp'),
}).account.addPassphrase({ name: 'doctor', passphrase: JOURNEY_PASSPHRASE });

let [wireBytes, lastRequestMs] = [0, 0];
function forward(from: Socket, to: Socket): void {
  from.on('data', ({ length }) => (wireBytes += length));
  for (const event of ['error', 'close']) from.on(event, () => to.destroySoon());
  from.pipe(to);
}
const relay = createServer({ noDelay: true }, (near) => {
  const far = connect({ host: '127.0.0.1', port: north.apiPort, noDelay: true });
  near.on('data', () => (lastRequestMs = Date.now()));
  forward(near, far);
  forward(far, near);
});
await once(cleanup.use(relay).listen(0, '127.0.0.1'), 'listening');
const { port } = relay.address() as AddressInfo;
const browser = cleanup.use(await launchChromium({ resolve: `MAP north.localhost 127.0.0.1:${port}` }));
const devTools = await browser.newBrowserCDPSession();
const page = await browser.newPage({ baseURL: north.dashboardUrl, locale: 'en-GB', reducedMotion: 'reduce' });
const sampler = cleanup.use(new UnitSampler());

async function readCounters(): Promise<{ atMs: number; bytes: number; pageMs: number }> {
  const { processInfo } = await devTools.send('SystemInfo.getProcessInfo');
  const seconds = processInfo.reduce(
    (sum, { type, cpuTime }) => (type === 'renderer' ? sum + cpuTime : sum),
    0,
  );
  return {
    atMs: Date.now(),
    bytes: wireBytes,
    pageMs: 1000 * seconds,
  };
}

async function waitForQuiet(): Promise<void> {
  for (let look = 0; look < QUIET_LOOKS_MAX; look += 1) {
    await sleep(QUIET_MS);
    if (Date.now() - lastRequestMs >= QUIET_MS) return;
  }
  throw new Error('the page keeps sending requests');
}

async function measure(job: string, run: () => Promise<unknown>, backgroundMs = 0): Promise<void> {
  await waitForQuiet();
  const before = await readCounters();
  await run();
  const seconds = (Date.now() - before.atMs) / 1000;
  await sleep(backgroundMs);
  await waitForQuiet();
  const after = await readCounters();
  const unitMs = sampler.between(before.atMs, after.atMs);
  const figures = [
    (after.bytes - before.bytes) / 1000,
    Math.round((after.pageMs - before.pageMs) / unitMs),
    seconds,
    loadavg()[0]!,
  ].map((value) => value.toLocaleString('en-GB', { maximumSignificantDigits: 2 }));
  console.log(`| ${[job, ...figures].join(' | ')} |`);
}

/** Polls on a timer, because Playwright's default polling renders a frame for each check. */
const waitForTexts = (...texts: string[]): Promise<unknown> =>
  page.waitForFunction((all) => all.every((text) => document.body.textContent.includes(text)), texts, {
    polling: 50,
  });
const press = (key: Parameters<typeof uiText>[0]): Promise<void> =>
  page.getByRole('button', { name: uiText(key) }).click();

async function signIn(): Promise<void> {
  await signInToHome(page, 'doctor', 'doctor');
  await waitForTexts(FAMILY_NAME.toUpperCase());
}

async function openChart(): Promise<void> {
  await navigateInApp(page, `/doctor/patients/${patient}`);
  await waitForTexts(ALLERGEN, 'Sodium', 'Slept well');
}

console.log('| job | kB | units | seconds | load |');
console.log('| --- | --- | --- | --- | --- |');
// Load a page first, so that the renderer process exists when its CPU time is read.
await page.goto('/');
await measure('sign in on a new device, to the first home page ever', signIn, AFTER_SIGN_IN_MS);
await measure('then the first screen of the chart', openChart);
await measure('sign in again, to the home page', signIn, AFTER_SIGN_IN_MS);
await measure('then the first screen of the chart', openChart);

await navigateInApp(page, `/doctor/patients/${patient}?form=note`);
await page.getByLabel(uiText('doctor.note.name'), { exact: true }).fill('Review');
await page.getByLabel(uiText('doctor.note.text'), { exact: true }).fill('Eats well.');
await measure('save a note', async () => {
  await press('doctor.note.action');
  await waitForTexts(uiText('doctor.note.done'));
});

await navigateInApp(page, `/doctor/delegations/new?patient=${patient}`);
await page.getByLabel(uiText('sharing.new.who.label')).selectOption(toHex(network.person('colleague').id));
await page.locator('[name=preset][value=everything]').check();
await measure('share everything', async () => {
  await press('sharing.new.submit');
  await waitForTexts(uiText('doctor.delegate.done'));
});
