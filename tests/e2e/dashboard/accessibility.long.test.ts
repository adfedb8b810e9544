import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../../node/runtime/clock.ts';
import { FakeServices } from '../../unit/dashboard/fake-services.ts';
import { builtPages, startTestDashboard, type TestDashboard } from '../../unit/dashboard/harness.ts';
import { ensureBuilt } from '../../../dashboard/build.ts';
import { launchChromium } from './support/chromium.ts';
import { axeViolations } from './support/page-checks.ts';

let browser: Browser;
let served: TestDashboard;

beforeAll(async () => {
  await ensureBuilt();
  browser = await launchChromium();
  served = await startTestDashboard({
    services: new FakeServices(),
    options: { clock: systemClock, assets: await builtPages() },
  });
  for (let height = 110; height <= 128; height++) {
    served.services.emit({ kind: 'block', block: served.services.blockEvent(height) });
  }
});

afterAll(async () => {
  await browser.close();
  await served.dashboard.stop();
});

async function inPage<T>(
  path: string,
  options: BrowserContextOptions,
  use: (page: Page) => Promise<T>,
): Promise<T> {
  const context = await browser.newContext({ reducedMotion: 'reduce', ...options });
  try {
    const page = await context.newPage();
    await page.goto(`http://north.localhost:${served.port}${path}`);
    // Wait for the page, since an empty one would have no violations.
    await page.locator('h1').first().waitFor();
    return await use(page);
  } finally {
    await context.close();
  }
}

const APPEARANCES: [string, BrowserContextOptions][] = [
  ['light', { colorScheme: 'light' }],
  ['dark', { colorScheme: 'dark' }],
  ['forced colours', { forcedColors: 'active' }],
  ['a narrow phone', { viewport: { width: 360, height: 740 } }],
];

describe('axe', () => {
  it.each(APPEARANCES)('reports no violations in %s', async (_name, options) => {
    for (const state of [2, 4]) {
      served.services.emit({ kind: 'status', status: served.services.statusWith(state) });
      const found = await inPage('/network', options, async (page) => {
        await page.locator('#headline', { hasText: `${state} of 4` }).waitFor();
        return axeViolations(page);
      });
      expect(found).toEqual([]);
    }
    expect(await inPage('/nowhere', options, axeViolations)).toEqual([]);
  });

  it('reports a planted violation', async () => {
    const found = await inPage('/', {}, async (page) => {
      await page.evaluate(() => document.body.append(document.createElement('button')));
      return axeViolations(page);
    });
    expect(found).toEqual(['button-name: body > button']);
  });
});
