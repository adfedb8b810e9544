import { chromium, type Browser } from 'playwright-core';
import { findChromium } from '../../../../scripts/browser.ts';
import { WAIT_MS } from '../../../tier.ts';
import { openBrowsers } from './open-browsers.ts';

const FEATURES_OFF = [
  // The features that Playwright disables by default. They are repeated here because Chromium honours only
  // the last such flag.
  'AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,HttpsUpgrades,HttpsFirstBalancedModeAutoEnable',
  'LensOverlay,MediaRouter,PaintHolding,ThirdPartyStoragePartitioning,AvoidCorsURLLoaderRestartOnRedirect',
  'OptimizationHints,NetworkTimeServiceQuerying,AimEnabled,PreconnectToSearch',
  // Otherwise every window starts a process for address bar suggestions, which costs over a second of
  // processor time.
  'WebUIOmniboxPopup,WebUIOmniboxAimPopup',
];

/** Disables the browser's own traffic, which could be mistaken for the page's. */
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
  // Linux has Web Bluetooth only behind this flag. The other feature is Playwright's default.
  '--enable-features=WebBluetooth,CDPScreenshotNewSurface',
  `--disable-features=${FEATURES_OFF.join(',')}`,
];

/**
 * A headless browser whose waits end after `WAIT_MS`.
 *
 * @param init.proxyServer the proxy for all non-loopback traffic
 * @param init.resolve a rule for `--host-resolver-rules`
 * @param init.program the Chromium executable; found automatically by default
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
  browser.on('disconnected', () => openBrowsers.delete(browser));
  openBrowsers.add(browser);
  return browser;
}
