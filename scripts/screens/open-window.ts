import type { Browser, Page } from 'playwright-core';
import type { SeededAccount } from '../devnet/scenario/accounts.ts';

export const SETTLED_TIMEOUT_MS = 120_000;
export const DESK = { width: 1280, height: 800 };

/** Opens the start page of the account's institution in a new browser profile. */
export async function openWindow(
  browser: Browser,
  account: SeededAccount,
  isSignedIn: boolean,
): Promise<Page> {
  const context = await browser.newContext({
    baseURL: account.url,
    viewport: DESK,
    reducedMotion: 'reduce',
    timezoneId: 'UTC',
    locale: 'en-GB',
    serviceWorkers: 'block',
  });
  context.setDefaultTimeout(SETTLED_TIMEOUT_MS);
  const page = await context.newPage();
  await page.goto('/');
  if (!isSignedIn) return page;
  await page.getByLabel('Account name').fill(account.name);
  await page.getByLabel('Passphrase').fill(account.passphrase);
  // Use the keyboard, because a click would leave the pointer hovering over a link.
  await page.keyboard.press('Enter');
  await page.waitForURL(`**/${account.role === 'staff' ? 'doctor' : account.role}`, {
    timeout: SETTLED_TIMEOUT_MS,
  });
  return page;
}
