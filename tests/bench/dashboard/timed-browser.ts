/** Times jobs in Chromium, 50 ms from a devnet on which a stranger commits up to four blocks a second. */
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { toHex } from '#crypto';
import { API_PREFIX, createClient, type PhrClient } from '#client/sdk';
import { startDelay, startTraffic } from '../../e2e/dashboard/support/busy-network.ts';
import { launchChromium } from '../../e2e/dashboard/support/chromium.ts';
import { JOURNEY_PASSPHRASE, signInToHome } from '../../e2e/dashboard/support/journey-steps.ts';
import { UnitSampler } from '../jobs/unit-sampler.ts';
import type { WardDevnet } from './ward-devnet.ts';

/** A page is quiet when it does less than this in a period that is longer than its delay before a refresh. */
const QUIET = { bytesMax: 4_000, pageMsMax: 100, periodMs: 1_500, periodsMax: 80 };

export const COLUMNS = {
  firstSeconds: 'seconds to the allergy, the confirmation or the urgent values',
  seconds: 'seconds to everything',
  kilobytes: 'kB',
  earlierKilobytes: 'kB before the job',
  earlierLogRequests: 'log requests before',
  logRequests: 'log requests in the job',
  units: 'units',
  blocksPerSecond: 'blocks a second',
  load: 'load',
};
export type Figures = Record<keyof typeof COLUMNS, number>;

type Texts = readonly [string, ...string[]];

/** A doctor on a new device, whose Home has loaded. */
export interface Visit {
  readonly page: Page;
  readonly client: PhrClient;
  /** Times `start` until the page has the first of `texts`, and until it has all of them. */
  readonly measure: (start: () => Promise<unknown>, texts: Texts) => Promise<Figures>;
  /** Leaves the pages, which drops all that is only in memory, runs `meanwhile`, and signs in again. Times Home from then. */
  readonly measureHome: (texts: Texts, meanwhile?: () => Promise<unknown>) => Promise<Figures>;
}

export type AsDoctor = (name: string, node: number, work: (visit: Visit) => Promise<void>) => Promise<void>;

export const clientAt = ({ plan, network }: WardDevnet, node: number, name: string): PhrClient =>
  createClient({
    baseUrl: plan.nodes[node]!.apiUrl,
    genesis: network.genesisBytes,
    nodeId: toHex(network.nodes[node]!.id),
    backend: network.backend,
    keys: network.person(name),
  });

/** A doctor's failure is reported with the text of her page, and the other doctors still do their jobs. */
export async function startTimedBrowser(
  cleanup: AsyncDisposableStack,
  devnet: WardDevnet,
): Promise<AsDoctor> {
  const stranger = clientAt(devnet, 0, 'stranger');
  await stranger.people.register({ role: 'patient', home: devnet.network.nodes[0]!.id });
  await clientAt(devnet, 0, 'administrator 0 0').people.approve(stranger.keys.id);
  cleanup.adopt(startTraffic(stranger), (one) => one.stop());
  const delay = cleanup.adopt(await startDelay(devnet.plan), (one) => one.stop());
  const browser = cleanup.use(await launchChromium({ resolve: delay.resolve }));
  const devTools = await browser.newBrowserCDPSession();
  const sampler = cleanup.use(new UnitSampler());
  let logRequests = 0;

  async function readCounters() {
    const [{ processInfo }, { height }] = await Promise.all([
      devTools.send('SystemInfo.getProcessInfo'),
      stranger.head(),
    ]);
    const seconds = processInfo.reduce(
      (sum, { type, cpuTime }) => (type === 'renderer' ? sum + cpuTime : sum),
      0,
    );
    return { atMs: Date.now(), bytes: delay.bytes(), pageMs: 1000 * seconds, height, logRequests };
  }

  async function whenQuiet(): ReturnType<typeof readCounters> {
    for (let period = 0; period < QUIET.periodsMax; period += 1) {
      const before = await readCounters();
      await sleep(QUIET.periodMs);
      const after = await readCounters();
      if (after.bytes - before.bytes < QUIET.bytesMax && after.pageMs - before.pageMs < QUIET.pageMsMax)
        return after;
    }
    throw new Error('the page keeps working');
  }

  return async (name, node, work) => {
    const client = clientAt(devnet, node, name);
    await client.account.addPassphrase({ name: `dr-${name}`, passphrase: JOURNEY_PASSPHRASE });
    const baseURL = devnet.plan.nodes[node]!.dashboardUrl;
    const opened = await readCounters();
    await using page = await browser.newPage({ baseURL, locale: 'en-GB', reducedMotion: 'reduce' });
    page.on('request', (request) => (logRequests += Number(LOG_PATHS.has(new URL(request.url()).pathname))));
    /** `start` returns the time at which the wait began. */
    const measureFrom = async (start: () => Promise<number>, texts: Texts): Promise<Figures> => {
      const before = await whenQuiet();
      if ((await page.locator('body').textContent())?.includes(texts[0]))
        throw new Error('the page shows the result already');
      const startMs = await start();
      const [firstMs, allMs] = await Promise.all([shownAtMs(page, [texts[0]]), shownAtMs(page, texts)]);
      const after = await whenQuiet();
      return {
        firstSeconds: (firstMs - startMs) / 1000,
        seconds: (allMs - startMs) / 1000,
        kilobytes: (after.bytes - before.bytes) / 1000,
        earlierKilobytes: (before.bytes - opened.bytes) / 1000,
        earlierLogRequests: before.logRequests - opened.logRequests,
        logRequests: after.logRequests - before.logRequests,
        units: (after.pageMs - before.pageMs) / sampler.between(before.atMs, after.atMs),
        blocksPerSecond: (1000 * (after.height - before.height)) / (after.atMs - before.atMs),
        load: loadavg()[0]!,
      };
    };
    const signIn = (): Promise<void> => signInToHome(page, `dr-${name}`, 'doctor');
    const measure: Visit['measure'] = (start, texts) =>
      measureFrom(async () => {
        const startMs = Date.now();
        await start();
        return startMs;
      }, texts);
    const measureHome: Visit['measureHome'] = async (texts, meanwhile) => {
      await whenQuiet();
      await page.goto('about:blank');
      await meanwhile?.();
      return await measureFrom(() => signIn().then(Date.now), texts);
    };
    try {
      // The first long poll shows that Home has loaded and the watcher has started.
      await Promise.all([page.waitForRequest(`**${API_PREFIX}/watch`), signIn()]);
      await work({ page, client, measure, measureHome });
    } catch (error) {
      console.error(error, await page.locator('body').innerText());
      process.exitCode = 1;
    }
  };
}

const LOG_PATHS = new Set([`${API_PREFIX}/log`, `${API_PREFIX}/log/batch`]);

/** Polls on a timer, because Playwright's default polling renders a frame for each check. */
async function shownAtMs(page: Page, texts: readonly string[]): Promise<number> {
  await page.waitForFunction((all) => all.every((text) => document.body.textContent.includes(text)), texts, {
    polling: 25,
  });
  return Date.now();
}
