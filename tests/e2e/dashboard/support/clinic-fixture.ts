import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { ensureBuilt } from '../../../../dashboard/build.ts';
import { stopNodes } from '../../../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../../scripts/devnet/ports.ts';
import { seededAccounts, type SeededAccount } from '../../../../scripts/devnet/scenario/accounts.ts';
import { playScenario } from '../../../../scripts/devnet/scenario/scenario.ts';
import { readDevnetState, requireDevnetState } from '../../../../scripts/devnet/state-file.ts';
import { startDevnet } from '../../../../scripts/devnet/commands/up.ts';
import { launchChromium } from './chromium.ts';
import { DESK, setLayoutWidth, switchLanguage, TINY_WINDOW } from './page-checks.ts';

/**
 * Enough days to fill every list and plot. Each day is opened by the patient, doctor, guardian and
 * researcher.
 */
const WEARABLE_DAYS = 5;

/** The scenario `clinic` on four real nodes, and a browser. */
export class ClinicFixture {
  readonly #scratch: string | undefined;
  readonly #dataDir: string;
  readonly #windows = new Map<string | null, Promise<Page>>();
  readonly accounts: readonly SeededAccount[];
  readonly browser: Browser;
  /** The errors that pages logged to their consoles. */
  readonly complaints: string[] = [];

  private constructor(init: {
    scratch: string | undefined;
    dataDir: string;
    accounts: SeededAccount[];
    browser: Browser;
  }) {
    this.#scratch = init.scratch;
    this.#dataDir = init.dataDir;
    this.accounts = init.accounts;
    this.browser = init.browser;
  }

  static async open(fromPort: number, signingIn: readonly string[]): Promise<ClinicFixture> {
    const running = process.env['PHR_CLINIC_DATA'];
    if (running !== undefined) return ClinicFixture.#attach(running);
    await ensureBuilt();
    const scratch = mkdtempSync(join(tmpdir(), 'phr-clinic-e2e-'));
    const dataDir = join(scratch, 'devnet');
    const plan = planDevnet({ seed: 'clinic', nodes: 4, basePort: await findFreeBasePort(4, fromPort) });
    const io = { out: () => undefined, signal: new AbortController().signal };
    await startDevnet(dataDir, plan, { fresh: true, io });
    await playScenario('clinic', {
      dataDir,
      plan,
      io,
      nowMs: Date.now(),
      signingIn,
      wearableDays: WEARABLE_DAYS,
    });
    const accounts = seededAccounts(plan, 'clinic');
    return new ClinicFixture({ scratch, dataDir, accounts, browser: await launchChromium() });
  }

  /** Attaches to a running clinic that outlives the tests, which is useful while writing them. */
  static async #attach(dataDir: string): Promise<ClinicFixture> {
    const accounts = seededAccounts(requireDevnetState(dataDir).plan, 'clinic');
    return new ClinicFixture({ scratch: undefined, dataDir, accounts, browser: await launchChromium() });
  }

  async close(): Promise<void> {
    await this.browser.close();
    if (this.#scratch === undefined) return;
    if (readDevnetState(this.#dataDir) !== undefined) await stopNodes(this.#dataDir);
    rmSync(this.#scratch, { recursive: true, force: true });
  }

  account(name: string): SeededAccount {
    return this.accounts.find((each) => each.name === name)!;
  }

  /**
   * Returns a person's window, which is cached because a sign-in takes as long as five page loads. `null` is
   * a signed-out visitor at north.
   */
  windowOf(name: string | null): Promise<Page> {
    const window = this.#windows.get(name) ?? this.#markedWindow(name);
    this.#windows.set(name, window);
    return window;
  }

  /** Returns a person's window, switched to English. */
  async inEnglish(name: string | null): Promise<Page> {
    const page = await this.windowOf(name);
    await switchLanguage(page, 'en');
    return page;
  }

  /** Opens a window in the pseudo-locale, in which all our texts are bracketed. */
  async #markedWindow(name: string | null): Promise<Page> {
    const { passphrase, url } = this.account(name ?? 'ada-nilsen');
    const page = await this.#window(url);
    // Avoid the home page, which opens the whole record.
    await page.goto('/?lang=pseudo&next=/recover');
    if (name === null) return page;
    await page.locator('#account-name').fill(name);
    await page.locator('#passphrase').fill(passphrase);
    await page.keyboard.press('Enter');
    await page.waitForURL((at) => at.pathname === '/recover');
    return page;
  }

  async #window(baseURL: string): Promise<Page> {
    const context = await this.browser.newContext({
      baseURL,
      reducedMotion: 'reduce',
      serviceWorkers: 'block',
      viewport: TINY_WINDOW,
    });
    // Simulate user activity. Otherwise, on a busy machine, the window would lock before its test runs.
    await context.addInitScript(() => setInterval(() => dispatchEvent(new Event('keydown')), 60_000));
    const page = await context.newPage();
    await setLayoutWidth(page, DESK);
    page.on('console', (message) => {
      const isRefusedRequest = message.text().startsWith('Failed to load resource');
      if (message.type() === 'error' && !isRefusedRequest) this.complaints.push(message.text());
    });
    page.on('pageerror', (error) => this.complaints.push(error.message));
    return page;
  }
}
