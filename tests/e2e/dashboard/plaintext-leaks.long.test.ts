import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fromHex, nobleBackend, toBase64Url, toHex, utf8 } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { Connection } from '../../../client/sdk/network/connection.ts';
import { changeCredential } from '../../../client/sdk/people/account/credentials.ts';
import {
  encodedNeedles,
  findNeedles,
  generateCanaries,
  type NeedleMatch,
} from '../../../scripts/devnet/canary/needles.ts';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { mergeScans, scanDirectory, scanFile } from '../../../scripts/devnet/canary/scan-files.ts';
import { scanMemory } from '../../../scripts/devnet/canary/scan-memory.ts';
import { scanTraffic } from '../../../scripts/devnet/canary/traffic.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { aliveProcesses, requireDevnetState } from '../../../scripts/devnet/state-file.ts';
import { eventually } from '../../unit/dashboard/harness.ts';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { uiText } from './support/ui-text.ts';

/** Canaries for user input. The stem is in every name, passphrase, note, reason and keyword of this test. */
const typed = generateCanaries('typed');
/**
 * Control canaries, which are deliberately sent to a node. They must be found in every place that is scanned
 * for the real canaries.
 */
const control = generateCanaries('shown');
const NEEDLES = encodedNeedles(typed.stem);
const CONTROLS = encodedNeedles(control.stem);
const ACCOUNT = typed.word('account');
const DOCTOR = typed.word('doctor');
const PASSPHRASE = `${typed.word('passphrase')} over the mill`;

let fixture: DashboardFixture;
let alice: PhrClient;
let scratch: string;
let patient: string;
/** Every request of every window as the browser's debugger saw it: request line, headers and body. */
const sent: Buffer[] = [];

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), 'phr-canary-'));
  process.env['PHR_DEVNET_NODE_OPTIONS'] = `--heapsnapshot-signal=SIGUSR2 --diagnostic-dir=${scratch}`;
  try {
    fixture = await DashboardFixture.open('canaries', 24_900, undefined, { recordTraffic: true });
  } finally {
    delete process.env['PHR_DEVNET_NODE_OPTIONS'];
  }
  alice = await fixture.client('alice');
  const profile = { ...emptyProfile, given: 'Alice', family: 'Berg', speciality: 'Cardiology' };
  await alice.people.register({ role: 'doctor', home: alice.nodeId, profile });
  await fixture.approve(toHex(alice.keys.id));
  await alice.account.addPassphrase({ name: DOCTOR, passphrase: PASSPHRASE });
});
afterAll(async () => {
  await fixture.close();
  rmSync(scratch, { recursive: true, force: true });
});

async function window(): Promise<Page> {
  const { page } = await fixture.window();
  page.on('request', (request) => {
    const headers = JSON.stringify(request.headers());
    const head = Buffer.from(`${request.method()} ${request.url()}\n${headers}\n`);
    sent.push(Buffer.concat([head, request.postDataBuffer() ?? Buffer.alloc(0)]));
  });
  return page;
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const next = (page: Page) => button(page, 'Continue');

describe('entering secret text in the browser', () => {
  it('a patient enters names, an account name and a passphrase at registration', async () => {
    const page = await window();
    await page.goto('/register/patient');
    await page.getByLabel(uiText('public.register.family')).fill(typed.word('family'));
    await page.getByLabel(uiText('public.register.given')).fill(typed.word('given'));
    await next(page);
    await page.getByLabel(uiText('public.register.birth-date'), { exact: true }).fill('1971-03-09');
    await page.getByLabel(uiText('public.register.sex.female')).check();
    await next(page);
    await page.locator('#contact').fill(typed.word('contact'));
    await page.locator('#message').fill(`${typed.word('message')} to whom it may concern`);
    await next(page);
    await page.locator('#alert-emails-no').check();
    await next(page);
    await page.getByLabel(uiText('public.sign-in.name')).fill(ACCOUNT);
    await page.getByLabel(uiText('public.sign-in.passphrase'), { exact: true }).fill(PASSPHRASE);
    await page.getByLabel(uiText('public.passphrase.again')).fill(PASSPHRASE);
    await next(page);
    await button(page, uiText('public.register.action'));
    await page.getByRole('heading', { level: 1, name: uiText('public.registered.title') }).waitFor();
    await page.getByLabel(uiText('public.sheet.kept')).check();
    await next(page);
    patient = (await page.locator('.copy-code code').innerText()).trim();
    await fixture.approve(patient);
    await page.context().close();
  });

  it('the patient enters the passphrase, a reading, a document and a reason', async () => {
    const page = await window();
    await signInWithForm(page, ACCOUNT, PASSPHRASE);
    await page.waitForURL((url) => url.pathname === '/patient');
    const administrator = await fixture.client(fixture.node().administrators[0]!);
    await administrator.care.assign(fromHex(patient), alice.keys.id);
    await navigateInApp(page, '/patient/sharing');
    await page.getByRole('button', { name: 'Accept: Alice Berg' }).click();
    await page
      .getByRole('dialog')
      .getByRole('button', { name: uiText('patient.doctors.accept') })
      .click();
    await page.locator('main .notice[data-tone=good]').waitFor();
    await navigateInApp(page, '/patient/records?form=reading');
    await page.getByLabel(uiText('patient.reading.systolic')).fill('128');
    await page.getByLabel(uiText('patient.reading.diastolic')).fill('82');
    await button(page, uiText('patient.reading.add'));
    await page.getByText(uiText('patient.reading.added')).waitFor();
    await navigateInApp(page, '/patient/records?form=document');
    const buffer = Buffer.from(`${typed.word('content')} in a file`);
    const name = `${typed.word('file')}.txt`;
    await page.locator('#file').setInputFiles({ name, mimeType: 'text/plain', buffer });
    await page.getByLabel(uiText('patient.document.name')).fill(typed.word('title'));
    await button(page, uiText('patient.document.add'));
    await page.getByRole('link', { name: uiText('patient.document.open') }).click();
    await page.getByRole('heading', { level: 1, name: typed.word('title') }).waitFor();
    const { request } = await alice.sharing.requestAccess({
      patient: fromHex(patient),
      to: fromHex(patient),
      message: typed.word('asked'),
    });
    await navigateInApp(page, `/patient/requests/${toHex(request)}`);
    await page.getByText(typed.word('asked')).waitFor();
    await page.getByLabel(uiText('sharing.request.reason')).fill(typed.word('reason'));
    await button(page, uiText('sharing.request.refuse'));
    await page.getByText(uiText('sharing.request.status.refused'), { exact: true }).waitFor();
    await page.context().close();
  });

  it('a doctor writes a note, searches for a word and prints a page', async () => {
    const page = await window();
    await signInWithForm(page, DOCTOR, PASSPHRASE);
    await page.waitForURL((url) => url.pathname === '/doctor');
    await navigateInApp(page, `/doctor/patients/${patient}?form=note`);
    await page.getByLabel(uiText('doctor.note.name')).fill(typed.word('heading'));
    await page
      .getByLabel(uiText('doctor.note.text'), { exact: true })
      .fill(`${typed.word('note')} in the evening.`);
    await button(page, uiText('doctor.note.action'));
    await page.getByText(uiText('doctor.note.done')).waitFor();
    await navigateInApp(page, `/doctor/patients/${patient}/search`);
    await page.getByLabel(uiText('record.search.words')).fill(typed.word('note'));
    await button(page, 'Search');
    await page.getByRole('link', { name: typed.word('heading') }).click();
    await page.getByRole('heading', { level: 1, name: typed.word('heading') }).waitFor();
    await page.getByText(`${typed.word('note')} in the evening.`).waitFor();
    const lines = async (): Promise<string[]> =>
      (await alice.audit.whoHasSeen(fromHex(patient))).lines.map(({ kind, action }) => `${kind} ${action}`);
    expect(await lines()).not.toContain('access.report print');
    // The print is recorded in the audit log however it was started.
    await page.pdf();
    await eventually(lines).toContain('access.report print');
    await page.context().close();
  });
});

/** Makes one node write a V8 heap snapshot. */
async function heapSnapshot(pid: number): Promise<string> {
  process.kill(pid, 'SIGUSR2');
  const files = () => readdirSync(scratch).filter((name) => name.endsWith('.heapsnapshot'));
  await eventually(files).toHaveLength(1);
  const file = join(scratch, files()[0]!);
  // The snapshot is complete when it ends like a JSON object.
  await eventually(() => readFileSync(file).subarray(-8).toString().trim().endsWith('}')).toBe(true);
  return file;
}

const seen = (hits: readonly NeedleMatch[]): string[] =>
  hits.map(({ place, encoding, excerpt }) => `${place} as ${encoding}: ${excerpt}`);

describe('searching for the entered text', () => {
  beforeAll(async () => {
    // Control: send a word to the node unencrypted. The search must find it.
    const json = {
      lookup: toHex(nobleBackend.random(32)),
      kind: 'passkey',
      box: toBase64Url(utf8(control.word('box'))),
      label: toBase64Url(utf8(control.word('label'))),
    };
    const genesis = new Uint8Array(readFileSync(genesisFile(fixture.dataDir)));
    const node = { baseUrl: fixture.node().apiUrl, genesis, nodeId: await fixture.nodeId() };
    const connection = new Connection({ ...node, backend: nobleBackend, keys: structuredClone(alice.keys) });
    await changeCredential(connection, '/wraps', json, {});
  });

  it('no browser request contains the text', async () => {
    const page = await window();
    await page.goto('/about');
    await page.evaluate(
      (text) => fetch('/api/v1/unlock', { method: 'POST', body: text }),
      control.word('request'),
    );
    const found = sent.flatMap((bytes, i) => findNeedles(bytes, CONTROLS, `request ${i}`, 0));
    expect(found.length).toBeGreaterThan(0);
    // The captured requests include those of the worker, which holds the plaintext.
    const lines = sent.map((bytes) => bytes.toString('latin1').split('\n')[0] ?? '');
    for (const path of ['/transactions', '/store', '/wraps', '/unlock'])
      expect(lines.filter((line) => line.startsWith('POST') && line.endsWith(path))).not.toEqual([]);
    expect(seen(sent.flatMap((bytes, i) => findNeedles(bytes, NEEDLES, `request ${i}`, 0)))).toEqual([]);
    await page.context().close();
  });

  it("no node's disk, logs or file names contain the text", async () => {
    const scans = (needles: typeof NEEDLES) =>
      Promise.all(
        fixture.plan.nodes.map(({ name }) =>
          scanDirectory(nodeFiles(fixture.dataDir, name).directory, needles),
        ),
      );
    expect(mergeScans(await scans(CONTROLS)).hits.length).toBeGreaterThan(0);
    const scan = mergeScans(await scans(NEEDLES));
    expect(scan.parts).toBeGreaterThan(fixture.plan.nodes.length * 3);
    expect(seen(scan.hits)).toEqual([]);
  });

  it("no node's memory or heap snapshot contains the text", async () => {
    const alive = aliveProcesses(requireDevnetState(fixture.dataDir));
    expect(alive).toHaveLength(fixture.plan.nodes.length);
    for (const { name, id } of alive) {
      // Control: every process holds its own command line in memory.
      const own = [{ encoding: 'utf-8', bytes: Buffer.from(nodeFiles(fixture.dataDir, name).config) }];
      expect(scanMemory(id.pid, own).hits.length).toBeGreaterThan(0);
      expect(seen(scanMemory(id.pid, NEEDLES).hits)).toEqual([]);
    }
    const north = alive.find(({ name }) => name === fixture.node().name)!;
    const snapshot = await heapSnapshot(north.id.pid);
    const own = [{ encoding: 'utf-8', bytes: Buffer.from(nodeFiles(fixture.dataDir, north.name).config) }];
    expect(scanFile(snapshot, own).hits.length).toBeGreaterThan(0);
    expect(seen(scanFile(snapshot, NEEDLES).hits)).toEqual([]);
  });

  it("network traffic does not contain the text, although the browser's memory does", async () => {
    const page = await window();
    await signInWithForm(page, ACCOUNT, PASSPHRASE);
    await page.waitForURL((url) => url.pathname === '/patient');
    const debug = await fixture.browser.newBrowserCDPSession();
    const { processInfo } = await debug.send('SystemInfo.getProcessInfo');
    const held = mergeScans(processInfo.map(({ id }) => scanMemory(id, NEEDLES)));
    expect(held.hits.length).toBeGreaterThan(0);
    await page.context().close();
    // Controls: the browser and a program each sent one word unencrypted.
    const atNode = { name: fixture.node().name, direction: 'received' } as const;
    for (const place of ['request', 'box'])
      expect(scanTraffic(fixture.dataDir, encodedNeedles(control.word(place)), atNode).hits).not.toEqual([]);
    const scan = scanTraffic(fixture.dataDir, NEEDLES);
    expect(scan.skipped).toEqual([]);
    expect(scan.bytes).toBeGreaterThan(1024 * 1024);
    expect(seen(scan.hits)).toEqual([]);
  });
});
