import { chromium, type Browser } from 'playwright-core';
import { findChromium } from '../../../../scripts/browser.ts';
import { WAIT_MS } from '../../../tier.ts';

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
