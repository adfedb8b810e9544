/** Steps of the journeys about care teams and cards. `PHR_SCREENS=folder` keeps a screenshot of each inspected page. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { JOURNEY_PASSPHRASE, navigateAndWait } from './journey-steps.ts';
import { axeViolations } from './page-checks.ts';
import { uiText } from './ui-text.ts';

export const SCREENS = process.env['PHR_SCREENS'];

export const see = (page: Page, text: string | RegExp) =>
  page.locator('main').getByText(text).filter({ visible: true }).first().waitFor();
export const click = (page: Page, name: string) => page.getByRole('button', { name }).click();

export async function confirm(page: Page, action: string, subject?: string): Promise<void> {
  await click(page, subject === undefined ? action : `${action}: ${subject}`);
  await page.getByRole('dialog').getByRole('button', { name: action }).click();
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
}

/** Answers the open dialog's request for the passphrase. */
export async function givePassphrase(page: Page): Promise<void> {
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel(uiText('account.confirm.name')).waitFor({ state: 'hidden' });
  await dialog.getByLabel(uiText('account.confirm.passphrase')).fill(JOURNEY_PASSPHRASE);
  await dialog.getByRole('button', { name: uiText('account.confirm.action'), exact: true }).click();
}

export async function inspect(page: Page, name: string): Promise<void> {
  expect.soft(await axeViolations(page), name).toEqual([]);
  if (SCREENS === undefined) return;
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await page.screenshot({ path: join(SCREENS, `${name}-${width}.png`), fullPage: true });
  }
}

export async function fillIdentity(page: Page, family = 'Vogel'): Promise<void> {
  await page.locator('#find-family').fill(family);
  await page.locator('#find-given').fill('Erna');
  await page.locator('#find-birthDate').fill('1941-03-02');
}

/** Returns the code of the card on the page, in the form that a user would type. */
export const shownCard = (page: Page): Promise<string> => page.locator('.card-code').innerText();

export async function scan(page: Page, text: string): Promise<void> {
  await page.locator('#card').fill(text);
  await page.locator('#card').press('Enter');
}

/** Opens a chart by the patient's card, and returns its path. */
export async function admit(page: Page, card: string): Promise<string> {
  await navigateAndWait(page, '/doctor/admit');
  await scan(page, card);
  await page.waitForURL(/patients/);
  return new URL(page.url()).pathname;
}

/** Approves the only joint act that is waiting. */
export async function approve(page: Page, role = 'administrator'): Promise<void> {
  await navigateAndWait(page, '/account');
  await navigateAndWait(page, role === 'doctor' ? '/doctor' : `/${role}/pending`);
  await confirm(page, uiText('team.approve'));
  await see(page, uiText('team.pending.done'));
}

/**
 * Starts an account claim: the patient creates keys from her card or a link, and an administrator submits the
 * request. Returns the patient's recovery code.
 */
export async function startClaim(page: Page, office: Page, cardOrLink: string): Promise<string> {
  await page.goto('/');
  await page.getByRole('link', { name: uiText('public.start.claim') }).click();
  await scan(page, 'PHR1 1234');
  await see(page, uiText('error.input-invalid.card-unreadable.message'));
  await inspect(page, 'claim');
  await scan(page, cardOrLink);
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    click(page, uiText('public.recover.clinic.save')),
  ]);
  const buffer = await readFile(await download.path());
  const code = (await page.locator('#recovery-code span').allTextContents()).join('-');
  await page.close();
  await navigateAndWait(office, '/administrator/recovery');
  await office
    .locator('#recovery-file')
    .setInputFiles({ name: 'request.json', mimeType: 'application/json', buffer });
  await click(office, uiText('administrator.recovery.submit'));
  await see(office, uiText('desk.consent.needed'));
  return code;
}

/** The second administrator completes the claim. The patient signs in, and goes on to the page that unlocks her record. */
export async function finishClaim(page: Page, office: Page, code: string): Promise<void> {
  await navigateAndWait(office, '/administrator/recovery');
  await click(office, uiText('administrator.recovery.finish'));
  await see(office, uiText('administrator.recovery.none'));
  await page.goto('/recover/code');
  await page.locator('#recovery-code').fill(code);
  await click(page, uiText('public.recover.action'));
  await page.getByLabel(uiText('public.sign-in.name')).fill('erna');
  await page.getByLabel(uiText('public.sign-in.passphrase'), { exact: true }).fill(JOURNEY_PASSPHRASE);
  await page.getByLabel(uiText('public.passphrase.again')).fill(JOURNEY_PASSPHRASE);
  await click(page, uiText('account.passphrase.action'));
  await click(page, uiText('design.continue'));
  await see(page, 'Erna');
  await page.getByRole('link', { name: uiText('sealed.title') }).click();
  await see(page, uiText('sealed.helpers'));
}
