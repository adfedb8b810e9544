import { existsSync } from 'node:fs';
import { chromium, type Browser } from 'playwright-core';
import { WAIT_MS } from '../../../tier.ts';

const CANDIDATES = [
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome-stable',
  '/usr/bin/google-chrome',
  '/snap/bin/chromium',
  '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome',
  String.raw`C:\Program Files\Google\Chrome\Application\chrome.exe`,
];

const FEATURES_OFF = [
  // Playwright's own: of two such lists Chromium takes the last alone.
  'AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,HttpsUpgrades,HttpsFirstBalancedModeAutoEnable',
  'LensOverlay,MediaRouter,PaintHolding,ThirdPartyStoragePartitioning,AvoidCorsURLLoaderRestartOnRedirect',
  'OptimizationHints,NetworkTimeServiceQuerying,AimEnabled,PreconnectToSearch',
  // Every window would start a process for the suggestions of its address bar: more than a second of a core.
  'WebUIOmniboxPopup,WebUIOmniboxAimPopup',
];

/** Quiet ones: nothing that a browser does for itself may look like traffic of the page. */
const FLAGS = [
  '--headless',
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-default-apps',
  '--disable-domain-reliability',
  `--disable-features=${FEATURES_OFF.join(',')}`,
];

/**
 * The Chromium of this machine, or the one that CHROMIUM_PATH names.
 *
 * @throws Error one plain sentence when there is none
 */
export function findChromium(
  candidates: readonly string[] = CANDIDATES,
  named: string | null = process.env['CHROMIUM_PATH'] ?? null,
): string {
  const path = named ?? candidates.find((each) => existsSync(each));
  if (path === undefined || !existsSync(path)) {
    throw new Error(
      'The browser tests need Chromium and found none: install it (Debian: apt-get install -y chromium) or let CHROMIUM_PATH name it.',
    );
  }
  return path;
}

/**
 * A headless browser whose waits end after `WAIT_MS`.
 *
 * @param init.proxyServer where everything goes that is not this machine; loopback never goes there
 * @param init.resolve a rule of `--host-resolver-rules`
 * @param init.program that runs Chromium; found unless said
 */
export async function launchChromium(
  init: { proxyServer?: string; resolve?: string; program?: string } = {},
): Promise<Browser> {
  const more = [
    ...(init.proxyServer === undefined ? [] : [`--proxy-server=${init.proxyServer}`]),
    ...(init.resolve === undefined ? [] : [`--host-resolver-rules=${init.resolve}`]),
  ];
  const browser = await chromium.launch({
    executablePath: init.program ?? findChromium(),
    args: [...FLAGS, ...more],
  });
  browser.on('context', (context) => context.setDefaultTimeout(WAIT_MS));
  return browser;
}
