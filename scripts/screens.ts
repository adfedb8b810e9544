/**
 * Retakes the screenshots that the manual shows: `npm run screens -- [--only REGEX] [--data DEVNET] [--out FOLDER]`.
 * With `--out`, it saves every page at both widths to that folder instead, for review.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, normalize, resolve } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { chromium, type Browser, type Locator, type Page } from 'playwright-core';
import { ensureBuilt } from '#dashboard/build';
import { findChromium } from './browser.ts';
import { startAppGateway } from './devnet/hospital/services.ts';
import { stopNodes } from './devnet/processes/lifecycle.ts';
import { planDevnet } from './devnet/plan.ts';
import { findFreeBasePort } from './devnet/ports.ts';
import {
  offerSampleAccounts,
  sampleAccounts,
  seededAccounts,
  type SeededAccount,
} from './devnet/scenario/accounts.ts';
import { playScenario } from './devnet/scenario/scenario.ts';
import { requireDevnetState } from './devnet/state-file.ts';
import { startDevnet } from './devnet/commands/up.ts';
import { SCREENSHOTS, type Screenshot } from './screens/shots.ts';
import { compressPng } from './screens/compress-png.ts';
import { DESK, openWindow, SETTLED_TIMEOUT_MS } from './screens/open-window.ts';
import { OVERVIEW, takeOverview } from './screens/overview.ts';
import { SCREENS_FOLDER, shownPictures, unusedPictures } from './screens/shown-pictures.ts';
import { followTutorial } from './screens/tutorial.ts';

const PICTURE_BYTES_MAX = 160 * 1024;
const PHONE = { width: 390, height: 844 };
/** Longer pages are cropped, since the rest of a list shows nothing new. */
const HEIGHT_MAX = 1700;
const TUTORIAL_HEIGHT_MAX = 1000;
const MARGIN_PX = 24;
const FAILURES = '.failure, .not-loaded';

const { values } = parseArgs({
  options: { data: { type: 'string' }, only: { type: 'string' }, out: { type: 'string' } },
});
const OUT = values.out ?? SCREENS_FOLDER;
const SHOWN = shownPictures();

const fileOf = (shot: Screenshot, size: typeof DESK): string => `${shot.name}-${size.width}.png`;
const isWanted = (file: string): boolean => values.out !== undefined || SHOWN.has(normalize(file));
const sizesOf = (shot: Screenshot): (typeof DESK)[] =>
  [DESK, PHONE].filter((size) => isWanted(fileOf(shot, size)));

/**
 * Navigates without reloading the app, so that the keys stay loaded, and waits until loading has finished.
 */
async function settle(page: Page, path: string): Promise<void> {
  await page.evaluate((to) => {
    history.pushState(null, '', to);
    dispatchEvent(new PopStateEvent('popstate'));
  }, path);
  await waitUntilLoaded(page);
}

async function waitUntilLoaded(page: Page): Promise<void> {
  await page.waitForFunction(
    () =>
      document.querySelector('h1') !== null &&
      document.querySelector('.loading, .progress, .outdated-mark') === null,
    undefined,
    { timeout: SETTLED_TIMEOUT_MS },
  );
  // Wait for long results, which are shown in parts.
  await page
    .getByText(/still loading|^Loading/i)
    .first()
    .waitFor({ state: 'hidden', timeout: SETTLED_TIMEOUT_MS });
}

async function chooseLanguage(page: Page, language: string): Promise<void> {
  await page.locator('.language select').first().selectOption(language);
  await page.locator(`html[lang|=${language}]`).waitFor();
}

/** @throws Error if a page failed, or a picture is too large for the repository */
async function take(page: Page, shot: Screenshot, idOf: (account: string) => string): Promise<string[]> {
  // After a sign-in, wait for the home page: its worklist supplies the banner and the menu's counts.
  await waitUntilLoaded(page);
  await settle(
    page,
    shot.path.replaceAll(/\{(.+?)\}/g, (_, account: string) => idOf(account)),
  );
  if (shot.follow !== undefined)
    await settle(
      page,
      (await page.locator(`main a[href^="${shot.follow}"]`).first().getAttribute('href')) ?? '',
    );
  if (shot.press !== undefined) await page.getByRole('button', { name: shot.press }).press('Enter');
  if (shot.until !== undefined) await page.getByText(shot.until).first().waitFor();
  if ((await page.locator(FAILURES).count()) > 0)
    throw new Error(`${shot.name}: ${await page.locator(FAILURES).first().innerText()}`);
  if (shot.isArabic === true) await chooseLanguage(page, 'ar');
  const names: string[] = [];
  for (const size of sizesOf(shot)) names.push(await savePicture(page, fileOf(shot, size), size, HEIGHT_MAX));
  await page.setViewportSize(DESK);
  if (shot.isArabic === true) await chooseLanguage(page, 'en');
  return names;
}

async function savePicture(
  page: Page,
  name: string,
  size: typeof DESK,
  heightMax: number,
  from?: Locator,
): Promise<string> {
  await page.setViewportSize(size);
  await waitUntilLoaded(page);
  // Wait for the graphics to be redrawn at the new width.
  await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
  await page.evaluate(() => scrollTo(0, 0));
  // A window as tall as the page keeps a phone's bottom bar at the bottom of the picture.
  const height = Math.min(heightMax, await page.evaluate(() => document.documentElement.scrollHeight));
  await page.setViewportSize({ ...size, height });
  await from?.evaluate((first, margin) => scrollBy(0, first.getBoundingClientRect().top - margin), MARGIN_PX);
  return writePicture(name, await page.screenshot({ animations: 'disabled' }));
}

/** Returns the name and size of the file, for the progress report. */
function writePicture(name: string, screenshot: Buffer): string {
  const picture = compressPng(screenshot);
  if (picture.length > PICTURE_BYTES_MAX) throw new Error(`${name} has ${picture.length} bytes`);
  mkdirSync(dirname(join(OUT, name)), { recursive: true });
  writeFileSync(join(OUT, name), picture);
  return `${name} ${Math.ceil(picture.length / 1024)} kB`;
}

/** Runs commands, with a `phr devnet` that acts on this script's network. */
async function runInShell(commands: string): Promise<string> {
  const phr = 'phr() { shift; "$NODE" "$DEVNET" "$@" --data "$DATA"; }';
  const env = {
    ...process.env,
    NODE: process.execPath,
    DEVNET: join(import.meta.dirname, 'run-devnet.ts'),
    DATA: dataDir,
  };
  return (await promisify(execFile)('sh', ['-c', `${phr}\n${commands}`], { env })).stdout;
}

async function takeAll(browser: Browser, accounts: readonly SeededAccount[], wanted: RegExp): Promise<void> {
  const accountOf = (name: string): SeededAccount => {
    const found = accounts.find((each) => each.name === name);
    if (found === undefined) throw new Error(`${name} is nobody of the scenario`);
    return found;
  };
  const shots = SCREENSHOTS.filter((shot) => wanted.test(shot.name) && sizesOf(shot).length > 0);
  for (const [who, own] of Map.groupBy(shots, (shot) => shot.who)) {
    const page = await openWindow(browser, accountOf(who ?? 'ada-nilsen'), who !== undefined);
    for (const shot of own) {
      const names = await take(page, shot, (name) => accountOf(name).id);
      process.stdout.write(`${names.join(', ')}\n`);
    }
    await page.context().close();
  }
  if (wanted.test('overview') && isWanted(OVERVIEW.file)) {
    const page = await openWindow(browser, accountOf(OVERVIEW.doctor), true);
    await waitUntilLoaded(page);
    const patientId = accountOf(OVERVIEW.patient).id;
    const picture = await takeOverview({
      page,
      patientId,
      open: (path) => settle(page, path),
      run: runInShell,
    });
    process.stdout.write(`${writePicture(OVERVIEW.file, picture)}\n`);
    await page.context().close();
  }
  // The tutorial comes last, because it changes the scenario.
  if (!wanted.test('tutorial')) return;
  await followTutorial({
    open: () => openWindow(browser, accountOf('ove-lindqvist'), false),
    run: runInShell,
    async capture(page, name, from) {
      if (!isWanted(`tutorial/${name}.png`)) return;
      await page.mouse.move(0, 0);
      process.stdout.write(
        `${await savePicture(page, `tutorial/${name}.png`, DESK, TUTORIAL_HEIGHT_MAX, from)}\n`,
      );
    },
  });
}

const executablePath = findChromium();
const stop = new AbortController();
process.once('SIGINT', () => stop.abort());
const io = { out: (text: string) => void process.stdout.write(text), signal: stop.signal };
// Use a running clinic if one is given; otherwise start one and stop it afterwards.
const scratch = values.data === undefined ? mkdtempSync(join(tmpdir(), 'phr-screens-')) : undefined;
const dataDir = scratch === undefined ? resolve(values.data ?? '') : join(scratch, 'devnet');
mkdirSync(OUT, { recursive: true });
const browser = await chromium.launch({
  executablePath,
  args: ['--headless', '--no-sandbox', '--disable-gpu', '--hide-scrollbars', '--disable-lcd-text'],
});
try {
  if (scratch !== undefined) {
    await ensureBuilt();
    const plan = planDevnet({ seed: 'screens', nodes: 4, basePort: await findFreeBasePort(4, 20_000) });
    await startDevnet(dataDir, plan, { fresh: true, io, hasHospital: true });
    const signingIn = [
      ...SCREENSHOTS.flatMap(({ who }) => who ?? []),
      ...sampleAccounts(plan).map(({ name }) => name),
    ];
    await playScenario('clinic', { dataDir, plan, io, nowMs: Date.now(), signingIn });
    offerSampleAccounts(dataDir, plan);
    await startAppGateway({ dataDir, plan, io });
  }
  const accounts = seededAccounts(requireDevnetState(dataDir).plan, 'clinic');
  await takeAll(browser, accounts, new RegExp(values.only ?? '.'));
  if (values.out === undefined) for (const file of unusedPictures()) rmSync(join(OUT, file));
} finally {
  await browser.close();
  if (scratch !== undefined) {
    await stopNodes(dataDir);
    rmSync(scratch, { recursive: true, force: true });
  }
}
