/** Finds the browsers that tests and screenshots use. It never installs one. */
import { existsSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';

const CHROMIUM_NAMES = [
  'chromium',
  'chromium-browser',
  'google-chrome',
  'google-chrome-stable',
  '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome',
  String.raw`C:\Program Files\Google\Chrome\Application\chrome.exe`,
];

/** The browser at `CHROMIUM_PATH`, or else the machine's Chromium or Chrome. Throws if there is none. */
export function findChromium(): string {
  const named = process.env['CHROMIUM_PATH'];
  if (named === undefined) return findProgram(CHROMIUM_NAMES, 'chromium');
  if (!existsSync(named)) throw new Error(`CHROMIUM_PATH names ${named}, which does not exist.`);
  return named;
}

export function findFirefox(): string {
  return findProgram(['firefox-esr', 'firefox'], 'firefox-esr');
}

/** WebKitGTK has no headless mode, so it needs Xvfb. */
export function findWebKit(): { driver: string; xvfb: string } {
  return {
    driver: findProgram(['WebKitWebDriver'], 'webkit2gtk-driver'),
    xvfb: findProgram(['Xvfb'], 'xvfb'),
  };
}

/** Throws unless all three browser engines are installed. */
export function requireBrowsers(): void {
  findChromium();
  findFirefox();
  findWebKit();
}

/** Returns the first of these program names or absolute paths that exists, searching the PATH for names. */
function findProgram(names: readonly string[], debianPackage: string): string {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  const path = names.flatMap((name) => folders.map((folder) => resolve(folder, name))).find(existsSync);
  if (path === undefined)
    throw new Error(`${names[0]} is not on the PATH. Install it (Debian: apt-get install ${debianPackage}).`);
  return path;
}
