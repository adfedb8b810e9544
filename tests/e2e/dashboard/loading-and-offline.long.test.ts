import { setTimeout } from 'node:timers/promises';
import type { Page, Request } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { fromBase64Url, toHex } from '#crypto';
import { decodeTransaction } from '#consensus/ledger';
import { builtPages, eventually, startTestDashboard } from '../../unit/dashboard/harness.ts';
import { countRows } from './support/browser-store.ts';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { openPatientFixture, PATIENT_PASSPHRASE, type PatientFixture } from './support/patient-fixture.ts';
import {
  BACKGROUND_SOURCES,
  BundleGraph,
  DOCTOR_FILES_MAX,
  HOME_BYTES_MAX,
  HOME_LATER_SOURCES,
  HOME_SOURCES,
  OFFLINE_SOURCES,
  SIGN_IN_ROUND_TRIPS_MAX,
} from '../../unit/dashboard-app/bundle/bundle-graph.ts';
import { uiText } from './support/ui-text.ts';
import { potassium } from '../../unit/sdk/worklist/support.ts';
import { stayRecord } from '../../unit/sdk/scale/stay-records.ts';

let all: PatientFixture;

beforeAll(async () => {
  all = await openPatientFixture(await DashboardFixture.open('calm pages', 24_500));
});
afterAll(async () => all.fixture.close());

/** The transferred size of every asset by path, including those that workers load. */
function countTransfers(page: Page): Map<string, number> {
  const received = new Map<string, number>();
  page.on('response', (response) => {
    const { pathname } = new URL(response.url());
    const length = Number(response.headers()['content-length'] ?? '0');
    received.set(pathname, Math.max(received.get(pathname) ?? 0, length));
  });
  return received;
}

/** The app's files with their transferred sizes, including the page itself. */
function appFiles(received: ReadonlyMap<string, number>): [string, number][] {
  return [...received].filter(([path]) => !path.startsWith('/api/') && path !== '/service-worker.js');
}

const bytesOf = (received: ReadonlyMap<string, number>): number =>
  appFiles(received).reduce((sum, [, length]) => sum + length, 0);

/** The paths that only these sources need, beyond those of the first load. */
function filesAdded(sources: readonly string[]): string[] {
  const graph = new BundleGraph();
  const first = graph.filesFor(HOME_SOURCES);
  return [...graph.filesFor(sources)].flatMap((name) => (first.has(name) ? [] : `/${name}`));
}

async function setLineSpeed(page: Page, bytesPerSecond: number): Promise<void> {
  const session = await page.context().newCDPSession(page);
  await session.send('Network.enable');
  const speeds = { downloadThroughput: bytesPerSecond, uploadThroughput: bytesPerSecond };
  await session.send('Network.emulateNetworkConditions', { offline: false, latency: 0, ...speeds });
}

describe('page loading', () => {
  it('shows the start page while the worker is still loading', async () => {
    const { page, context } = await all.fixture.window();
    let isAsked = false;
    // The request for the worker's script is never answered.
    await context.route('**/assets/worker.*.js', () => void (isAsked = true));
    await page.goto('/');
    await page.getByLabel(uiText('public.sign-in.name')).fill('maria');
    await eventually(() => Promise.resolve(isAsked)).toBe(true);
    await context.close();
  });

  it("loads exactly the budgeted files for the patient's home, and stays within the budget", async () => {
    const { page, context } = await all.fixture.window();
    const received = countTransfers(page);
    await setLineSpeed(page, 200_000);
    // On this slow line the WebAssembly comes last, and outside the budget.
    const background = filesAdded(BACKGROUND_SOURCES);
    const wasHomeComplete: Promise<boolean>[] = [];
    page.on('request', (request) => {
      if (background.includes(new URL(request.url()).pathname))
        wasHomeComplete.push(page.getByText(uiText('clinical.ahead.none')).isVisible());
    });
    // If the record were unchanged, its cached view would be shown without reading it.
    await all.page.goto('about:blank');
    const patient = all.maria.keys.id;
    await all.alice.sharing.requestAccess({ patient, to: patient });
    await signInWithForm(page, 'maria', PATIENT_PASSPHRASE);
    await page.getByText(uiText('clinical.ahead.none')).waitFor();
    // The list includes the worker and everything that it loads, however late.
    const expected = [...new BundleGraph().filesFor(HOME_SOURCES)].map((name) => `/${name}`);
    const missing = (): string[] => [...expected, ...background].filter((name) => !received.has(name));
    await eventually(() => Promise.resolve(missing())).toEqual([]);
    expect(new Set(await Promise.all(wasHomeComplete))).toEqual(new Set([true]));
    const files = appFiles(received);
    expect(files.filter(([, length]) => length === 0)).toEqual([]);
    const got = files.map(([name]) => name);
    // Files that load after the first paint do not count towards the size budget.
    const later = [...filesAdded(HOME_LATER_SOURCES), ...background];
    expect(got.filter((name) => /\.(js|css)$/.test(name) && ![...expected, ...later].includes(name))).toEqual(
      [],
    );
    expect(bytesOf(new Map([...received].filter(([name]) => !later.includes(name))))).toBeLessThanOrEqual(
      HOME_BYTES_MAX,
    );
    await context.close();
  });

  it.each(['arrives', 'fails', 'never arrives'])('signs in if the WebAssembly %s', async (outcome) => {
    const { page, context } = await all.fixture.window({ serviceWorkers: 'block' });
    // A browser that has had the WebAssembly asks for it before the sign-in, whatever the line's speed.
    const worker = [...new BundleGraph().filesFor(HOME_SOURCES)].find((name) => name.includes('/worker.'));
    await page.addInitScript((url) => localStorage.setItem('phr-wasm', url), `/${worker}`);
    const background = filesAdded(BACKGROUND_SOURCES);
    let asked = 0;
    await context.route(
      ({ pathname }) => background.includes(pathname),
      async (route) => {
        asked += 1;
        if (outcome === 'arrives') await route.continue();
        if (outcome === 'fails') await route.fulfill({ status: 404 });
      },
    );
    await page.goto('/');
    // The second script is requested once the first has been loaded, or has failed.
    await eventually(() => Promise.resolve(asked)).toBeGreaterThanOrEqual(
      outcome === 'never arrives' ? 1 : 2,
    );
    await page.getByLabel(uiText('public.sign-in.name')).fill('maria');
    await page.getByLabel(uiText('public.sign-in.passphrase')).fill(PATIENT_PASSPHRASE);
    await page.keyboard.press('Enter');
    await page.getByText(uiText('clinical.ahead.none')).waitFor();
    await context.close();
  });
});

/** Everything that the page's origin stores in this browser, as text: names, keys and values. */
async function keptText(page: Page): Promise<string> {
  return page.evaluate(async () => {
    const parts: string[] = [
      document.cookie,
      JSON.stringify(Object.entries(localStorage)),
      JSON.stringify(Object.entries(sessionStorage)),
    ];
    const textOf = (value: unknown): string =>
      JSON.stringify(value, (_, one: unknown) =>
        one instanceof Uint8Array ? Array.from(one, (byte) => String.fromCharCode(byte)).join('') : one,
      );
    for (const { name } of await indexedDB.databases()) {
      const database = await new Promise<IDBDatabase>((resolve, reject) => {
        const request = indexedDB.open(name ?? '');
        request.addEventListener('success', () => resolve(request.result));
        request.addEventListener('error', () => reject(new Error('no database')));
      });
      for (const store of database.objectStoreNames) {
        const all = await new Promise<unknown>((resolve) => {
          const request = database.transaction(store).objectStore(store).getAll();
          request.addEventListener('success', () => resolve(request.result));
        });
        parts.push(store, textOf(all));
      }
      database.close();
    }
    for (const name of await caches.keys()) {
      const cache = await caches.open(name);
      for (const request of await cache.keys()) {
        parts.push(request.url, (await (await cache.match(request))?.text()) ?? '');
      }
    }
    return parts.join('\n');
  });
}

function isRecordWrite(request: Request): boolean {
  if (!request.url().endsWith('/api/v1/transactions')) return false;
  const wire = fromBase64Url(request.postDataJSON().transaction);
  return decodeTransaction(wire).transaction.kind === 'record.anchor';
}

describe('an unsent form', () => {
  const CANARY = 'systolicum murmurans apicem quaerit';
  let page: Page;
  let note: string;

  beforeAll(async () => {
    await all.maria.care.acceptAssignment(all.alice.keys.id);
    await all.alice.account.addPassphrase({ name: 'alice', passphrase: PATIENT_PASSPHRASE });
    ({ page } = await all.fixture.window());
    note = `/doctor/patients/${toHex(all.maria.keys.id)}?form=note`;
    await signInWithForm(page, 'alice', PATIENT_PASSPHRASE);
    await page.waitForURL((url) => url.pathname === '/doctor');
  });

  it('stores an unsent form encrypted in the browser, and restores it after a reload', async () => {
    await navigateInApp(page, note);
    await page.getByLabel(uiText('doctor.note.text'), { exact: true }).fill(CANARY);
    await eventually(() => countRows(page, 'drafts')).toBe(1);
    const kept = await keptText(page);
    expect(kept).toContain('/assets/');
    const telling = [...CANARY.split(' '), toHex(all.maria.keys.id), 'KELLER'];
    expect(telling.filter((word) => kept.includes(word))).toEqual([]);
    await page.reload();
    await page.getByText(/^Draft restored from/).waitFor();
    expect(await page.getByLabel(uiText('doctor.note.text'), { exact: true }).inputValue()).toBe(CANARY);
  });

  it('is not shown as a draft if it was submitted but the response was lost', async () => {
    // The chart behind the form may still be sending its access report, which is a transaction too.
    await page.route('**/api/v1/transactions', async (route, request) => {
      if (!isRecordWrite(request)) await route.continue();
    });
    onTestFinished(() => page.unrouteAll({ behavior: 'ignoreErrors' }));
    await page.locator('#note-title').fill('Murmur');
    const sent = page.waitForRequest(isRecordWrite);
    await page.getByRole('button', { name: uiText('doctor.note.action') }).click();
    await sent;
    await page.reload();
    await page.getByText(uiText('error.timed-out.action')).waitFor();
  });

  it("restores a draft in the user's second tab, but not after a long idle time or a browser restart", async () => {
    const context = page.context();
    const box = await page.evaluate(() => localStorage.getItem('phr-session') ?? '');
    /** Opens a tab with the browser's existing storage. */
    const tab = async (touchedMinutesAgo: number): Promise<Page> => {
      const opened = await context.newPage();
      const kept = { 'phr-session': box, 'phr-touched': String(Date.now() - touchedMinutesAgo * 60_000) };
      await opened.addInitScript((all) => {
        for (const [name, value] of Object.entries(all)) localStorage.setItem(name, value);
      }, kept);
      await opened.goto(note);
      return opened;
    };
    // A draft belongs to one form at a time.
    await navigateInApp(page, '/doctor');
    const second = await tab(0);
    await second.getByText(/^Draft restored from/).waitFor();
    await second.close();
    const cookie = (await context.cookies()).find(({ name }) => name === 'phr-session');
    // A cookie without an expiry is dropped when the browser closes.
    expect(cookie?.expires).toBe(-1);
    // Leave the page, or this tab would keep reporting activity.
    await page.goto('about:blank');
    const idle = await tab(11);
    await idle.getByText(uiText('shell.sign-in-first.title')).waitFor();
    await idle.close();
    await context.clearCookies();
    const closed = await tab(0);
    await closed.getByText(uiText('shell.sign-in-first.title')).waitFor();
    await closed.evaluate(() => localStorage.removeItem('phr-touched'));
    await closed.close();
    await signInWithForm(page, 'alice', PATIENT_PASSPHRASE);
    await page.waitForURL((url) => url.pathname === '/doctor');
    await eventually(() => page.evaluate(() => localStorage.getItem('phr-session'))).not.toBeNull();
    // A second tab works even if the user has not interacted with the first one.
    const next = await context.newPage();
    await next.goto(note);
    await next.getByText(/^Draft restored from/).waitFor();
    await next.close();
  });

  it('hides a draft from another user of the same browser', async () => {
    await page.getByRole('button', { name: uiText('shell.sign-out') }).click();
    await page
      .getByRole('dialog')
      .getByRole('heading', { name: uiText('shell.drafts.title', { count: 1 }) })
      .waitFor();
    // The user is signed out before she answers the dialog.
    expect(await page.evaluate(() => localStorage.getItem('phr-session'))).toBeNull();
    await page.getByRole('button', { name: uiText('shell.drafts.keep') }).click();
    await page.getByLabel(uiText('public.sign-in.name')).waitFor();
    expect(await countRows(page, 'drafts')).toBe(1);
    expect(await page.evaluate(() => localStorage.getItem('phr-session'))).toBeNull();
    await page.reload();
    await page.getByLabel(uiText('public.sign-in.name')).waitFor();
    await signInWithForm(page, 'maria', PATIENT_PASSPHRASE);
    await page.waitForURL((url) => url.pathname === '/patient');
    // There is no prompt, since this user has no drafts.
    await page.getByRole('button', { name: uiText('shell.sign-out') }).click();
    await page.getByLabel(uiText('public.sign-in.name')).waitFor();
    expect(await countRows(page, 'drafts')).toBe(1);
  });

  it('deletes a draft if its owner chooses to when signing out', async () => {
    await signInWithForm(page, 'alice', PATIENT_PASSPHRASE);
    await page.waitForURL((url) => url.pathname === '/doctor');
    await page.getByRole('button', { name: uiText('shell.sign-out') }).click();
    await page.getByRole('button', { name: uiText('shell.drafts.drop') }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByLabel(uiText('public.sign-in.name')).waitFor();
    expect(await countRows(page, 'drafts')).toBe(0);
  });

  it('deletes a draft once the form is submitted', async () => {
    await signInWithForm(page, 'maria', PATIENT_PASSPHRASE);
    await page.waitForURL((url) => url.pathname === '/patient');
    await navigateInApp(page, '/patient/records?form=reading');
    await page.getByLabel(uiText('patient.reading.systolic')).fill('121');
    await eventually(() => countRows(page, 'drafts')).toBe(1);
    await page.getByLabel(uiText('patient.reading.diastolic')).fill('79');
    await page.getByRole('button', { name: uiText('patient.reading.add') }).click();
    await page.getByText(uiText('patient.reading.added')).waitFor();
    await eventually(() => countRows(page, 'drafts')).toBe(0);
  });
});

describe('a node with an outdated ledger', () => {
  it('rejects the node on a later visit, with a clear message', async () => {
    const { page, context } = await all.fixture.window();
    await signInWithForm(page, 'maria', PATIENT_PASSPHRASE);
    await page.getByRole('heading', { level: 1, name: uiText('patient.home.hello.unnamed') }).waitFor();
    await eventually(() => countRows(page, 'heights')).toBe(1);
    // Pretend that this browser has seen a later height, so that the node appears to show an older copy.
    await page.evaluate(
      () =>
        new Promise<void>((resolve) => {
          const request = indexedDB.open('phr-mesh');
          request.addEventListener('success', () => {
            const transaction = request.result.transaction('heights', 'readwrite');
            const heights = transaction.objectStore('heights');
            const known = heights.getAll();
            known.addEventListener('success', () => {
              const [first] = known.result as { chain: string; height: number }[];
              if (first !== undefined) heights.put({ ...first, height: first.height + 1_000_000 });
            });
            transaction.addEventListener('complete', () => {
              request.result.close();
              resolve();
            });
          });
        }),
    );
    await page.reload();
    await signInWithForm(page, 'maria', PATIENT_PASSPHRASE);
    await page.getByText(uiText('error.stale-head.message')).waitFor();
    expect(new URL(page.url()).pathname).toBe('/');
    await context.close();
  });
});

describe('when the node is unreachable', () => {
  it("the app loads from the browser's cache, explains the outage, and reconnects automatically", async () => {
    const assets = await builtPages();
    const served = await startTestDashboard({ options: { assets } });
    const context = await all.fixture.browser.newContext();
    const page = await context.newPage();
    await page.goto(`http://north.localhost:${served.port}/`);
    await page.getByLabel(uiText('public.sign-in.name')).waitFor();
    await page.evaluate(async () => {
      await navigator.serviceWorker.ready;
    });
    const paths = await page.evaluate(async () => {
      const [name = ''] = await caches.keys();
      return (await (await caches.open(name)).keys()).map(({ url }) => new URL(url).pathname);
    });
    expect(
      paths.filter((path) => path !== '/' && !/^\/assets\/.+\.[\w-]{7}\.(js|css|svg)$/.test(path)),
    ).toEqual([]);
    // The HTML page, icon, styles, script and worker, plus the start page and its chunks.
    expect(paths.length).toBeGreaterThanOrEqual(7);
    await served.dashboard.stop();
    await page.reload();
    await page.getByText(uiText('shell.away.title')).waitFor();
    await page.getByLabel(uiText('public.sign-in.name')).waitFor();
    // An uncached page cannot be shown offline, but loads automatically as soon as the node responds.
    await page
      .getByRole('link', { name: uiText('shell.footer.verify') })
      .first()
      .click();
    await page.getByText(uiText('design.not-loaded')).waitFor();
    expect(await page.locator('.failure').count()).toBe(0);
    const again = await startTestDashboard({
      services: served.services,
      options: { assets, port: served.port },
    });
    await page.getByRole('heading', { level: 1, name: uiText('shell.footer.verify') }).waitFor();
    await page.getByText(uiText('shell.away.title')).waitFor({ state: 'detached' });
    await again.dashboard.stop();
    await context.close();
  });
});

/**
 * Answers the API's requests in round trips: a request waits a moment, and is answered with all that came meanwhile.
 * The trips after `max` are held until `release`.
 */
async function limitRoundTrips(page: Page, max: number) {
  const trips: string[][] = [];
  const released = Promise.withResolvers<void>();
  let gathering: Promise<void> | undefined;
  await page.context().route(/\/api\/v1\/(?!events)/, async (route, request) => {
    if (gathering === undefined) trips.push([]);
    trips.at(-1)?.push(new URL(request.url()).pathname);
    await (gathering ??=
      trips.length > max ? released.promise : setTimeout(1_500).then(() => void (gathering = undefined)));
    await route.continue();
  });
  return { trips, release: released.resolve };
}

describe('a doctor’s first visit', () => {
  it('signs in within the budget of round trips, and then fetches few scripts and styles', async () => {
    const { page, context } = await all.fixture.window({ serviceWorkers: 'block' });
    const prepared = context.waitForEvent('requestfinished', (request) => request.url().endsWith('/genesis'));
    await page.goto('/');
    await page.getByLabel(uiText('public.sign-in.name')).fill('alice');
    await page.getByLabel(uiText('public.sign-in.passphrase')).fill(PATIENT_PASSPHRASE);
    await prepared;
    const received = countTransfers(page);
    const { trips, release } = await limitRoundTrips(page, SIGN_IN_ROUND_TRIPS_MAX);
    await page.keyboard.press('Enter');
    await page.waitForURL('**/doctor').catch(() => expect.fail(`still waiting after ${trips.join(' → ')}`));
    // Without her profile, which is the last request, a sign-in would end with her account name.
    expect(await page.getByRole('banner').innerText(), trips.join(' → ')).toContain('Alice Berg');
    release();
    await context.unrouteAll({ behavior: 'wait' });
    // Her home page fetches the scripts of a chart, and the chart shows that none was missing.
    await page.getByText(uiText('urgent.today.none'), { exact: true }).waitFor();
    await navigateInApp(page, `/doctor/patients/${toHex(all.maria.keys.id)}`);
    await page.getByRole('tabpanel').waitFor();
    await eventually(() => page.locator('.loading').count()).toBe(0);
    // Nobody waits for the scripts that only an outage needs.
    const forChart = filesAdded([
      'dashboard/app/pages/doctor/patient-record.tsx',
      'dashboard/app/worker/staff-calls.ts',
    ]);
    const later = filesAdded(OFFLINE_SOURCES).filter((name) => !forChart.includes(name));
    const files = [...received.keys()].filter((name) => /\.(js|css)$/.test(name) && !later.includes(name));
    expect(files.length, files.join(' ')).toBeLessThanOrEqual(DOCTOR_FILES_MAX);
    await context.close();
  });
});

describe('a doctor’s first home page', () => {
  it('is marked as incomplete, with its menu, until a long chart has been searched', async () => {
    const { fixture, maria, bob } = all;
    const patient = maria.keys.id;
    const admin = await fixture.client(fixture.node('north').administrators[0]!);
    await admin.signIn();
    await admin.care.assign(patient, bob.keys.id);
    await maria.care.acceptAssignment(bob.keys.id, { writeName: true });
    const records = Array.from({ length: 780 }, (_, n) => stayRecord(patient, n, Date.now()));
    await maria.records.upload({ patient, records });
    await maria.createResource(potassium(7.2));
    await bob.account.addPassphrase({ name: 'bob', passphrase: PATIENT_PASSPHRASE });
    const { page, context } = await fixture.window({ serviceWorkers: 'block' });
    const logs = Promise.withResolvers<void>();
    await context.route(/\/api\/v1\/log\b/, (route) => logs.promise.then(() => route.continue()));
    await signInWithForm(page, 'bob', PATIENT_PASSPHRASE);
    const marks = [
      page.getByText(uiText('urgent.incomplete.text', { patients: 1 })),
      page.getByRole('navigation').getByText(uiText('shell.still-counting')).first(),
    ];
    for (const mark of marks) await mark.waitFor({ state: 'attached' });
    for (const key of ['urgent.none', 'urgent.review.none', 'doctor.home.waiting.none'] as const)
      expect(await page.getByText(uiText(key), { exact: true }).count()).toBe(0);
    logs.resolve();
    await page.getByText('Potassium').first().waitFor();
    for (const mark of marks) await mark.waitFor({ state: 'detached' });
    await page.getByText(uiText('urgent.today.none'), { exact: true }).waitFor();
    await context.close();
  });
});
