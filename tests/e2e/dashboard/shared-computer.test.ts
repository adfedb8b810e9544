import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { DashboardFixture, signInWithForm } from './support/dashboard-fixture.ts';
import { navigateAndWait } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';

const ACCOUNT = { name: 'ward-patient', passphrase: 'seven storks over the mill' };
/** A stored medicine, the name in its record, and a medicine that is only typed. */
const PRIVATE = /Warfarin|Keller|Digoxin/i;

let fixture: DashboardFixture;
let patient: PhrClient;
let context: BrowserContext;
let first: Page;
let second: Page;
let token: string;

const signOutButton = (page: Page) => page.getByRole('button', { name: uiText('shell.sign-out') });
const keptAccount = (page: Page) => page.evaluate(() => localStorage.getItem('phr-session'));

/** The whole markup, with the title and the fields' values. */
const documentText = (page: Page) =>
  page
    .locator('html')
    .evaluate((html) =>
      [html.outerHTML, ...[...html.querySelectorAll('input')].map(({ value }) => value)].join(),
    );

const lockAsIdle = (page: Page) =>
  page.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() + 11 * 60_000;
    document.dispatchEvent(new Event('visibilitychange'));
    Date.now = now;
  });

/**
 * Sends a request with the browser's session token, as an attacker who copied the cookie would, and returns
 * the status.
 */
const statusOfSession = async (): Promise<number> => {
  const headers = { authorization: `Bearer ${token}` };
  return (await fetch(`${fixture.node().apiUrl}/api/v1/session/wrapping-key`, { headers })).status;
};

beforeAll(async () => {
  fixture = await DashboardFixture.shared('shared computer');
  patient = await fixture.client(ACCOUNT.name);
  await patient.people.register({ role: 'patient', home: patient.nodeId });
  await fixture.approve(toHex(patient.keys.id));
  await patient.account.addPassphrase(ACCOUNT);
  await patient.createResource({
    resourceType: 'MedicationStatement',
    status: 'active',
    subject: { reference: `Patient/${toHex(patient.keys.id)}` },
    medicationCodeableConcept: { text: 'Warfarin for Maria Keller' },
  });
});
afterAll(async () => fixture.close());

beforeEach(async () => {
  ({ page: first, context } = await fixture.window());
  await signInWithForm(first, ACCOUNT.name, ACCOUNT.passphrase);
  await expect.poll(() => keptAccount(first)).not.toBeNull();
  second = await context.newPage();
  await second.goto('/account');
  await signOutButton(second).waitFor();
  token = (await context.cookies()).find(({ name }) => name === 'phr-session')!.value;
  expect(await statusOfSession()).toBe(200);
});
afterEach(() => context.close());

describe('at a shared computer', () => {
  it('an offline sign-out closes every tab, and the next page load ends the session', async () => {
    await context.setOffline(true);
    // Make `fetch` fail too: offline emulation stops while a tab closes, which would let a keepalive request
    // reach the node.
    for (const page of [first, second])
      await page.evaluate(() => {
        window.fetch = () => Promise.reject(new TypeError('offline'));
      });
    await signOutButton(first).click();
    await first.close();
    await second.waitForURL((url) => url.pathname === '/');
    await signOutButton(second).waitFor({ state: 'detached' });
    expect(await keptAccount(second)).toBeNull();
    await second.close();
    expect(await statusOfSession()).toBe(200);
    await context.setOffline(false);
    await (await context.newPage()).goto('/');
    await expect.poll(statusOfSession).toBe(401);
  });

  it('locking one tab locks all tabs and ends the session, and one unlock restores them all', async () => {
    const [credential] = await patient.account.wraps();
    const removal = await first.evaluate(async (lookup) => {
      const init = { method: 'POST', headers: { 'content-type': 'application/json' } };
      return (await fetch('/api/v1/wraps/removal', { ...init, body: JSON.stringify({ lookup }) })).status;
    }, credential!.lookup);
    expect([removal, await patient.account.wraps()]).toEqual([401, [credential]]);

    await navigateAndWait(first, '/patient/records');
    await navigateAndWait(second, '/patient/records?form=drug');
    await first.getByText('Warfarin').first().waitFor();
    await second.locator('#name').fill('Digoxin');

    await context.setOffline(true);
    await lockAsIdle(first);
    for (const page of [first, second]) await page.getByText(uiText('shell.locked.idle')).waitFor();
    for (const page of [first, second]) expect(await documentText(page)).not.toMatch(PRIVATE);
    for (let i = 0; i < 4; i += 1) await second.keyboard.press('Escape');
    await context.setOffline(false);
    await expect.poll(statusOfSession).toBe(401);

    // The second tab, which inherited the session, also knows the account name, so it asks only for the
    // passphrase.
    await second.getByRole('dialog').getByLabel(uiText('public.sign-in.passphrase')).fill(ACCOUNT.passphrase);
    await second.getByRole('button', { name: uiText('shell.locked.action') }).click();
    for (const page of [first, second]) await page.getByRole('dialog').waitFor({ state: 'detached' });
    await first.getByText('Warfarin').first().waitFor();
    expect(await second.locator('#name').inputValue()).toBe('Digoxin');

    // Online, only the page with input stays in memory.
    for (const page of [first, second])
      await page.locator('.network-banner.is-shown').waitFor({ state: 'detached' });
    await lockAsIdle(first);
    for (const page of [first, second]) {
      await page.getByText(uiText('shell.locked.idle')).waitFor();
      expect(await documentText(page)).not.toMatch(PRIVATE);
    }
    expect([await first.locator('main').innerHTML(), await second.locator('main').count()]).toEqual(['', 0]);
    expect(fixture.complaints).toEqual([]);
  });

  it('“Switch user” clears every tab, ends the session and asks the next user to sign in', async () => {
    await first.getByRole('button', { name: uiText('shell.signed-in-as') }).press('ArrowDown');
    await first.getByRole('menuitem', { name: uiText('profile.switch') }).press('ArrowDown');
    await first
      .getByRole('menuitem', { name: uiText('shell.switch-user') })
      .and(first.locator(':focus'))
      .press('Enter');
    for (const page of [first, second]) {
      const dialog = page.getByRole('dialog', { name: uiText('shell.switch-user') });
      expect(await dialog.getByLabel(uiText('public.sign-in.name')).inputValue()).toBe('');
      expect(await page.locator('main').innerHTML()).toBe('');
    }
    expect(await keptAccount(second)).toBeNull();
    await expect.poll(statusOfSession).toBe(401);
  });

  it('a failed request for the wrapping key does not end the session, and the next page load resumes it', async () => {
    await context.route('**/session/wrapping-key', (route) => route.abort());
    await second.reload();
    await second.getByText(uiText('shell.sign-in-first.title')).waitFor();
    await context.unrouteAll();
    await second.reload();
    await signOutButton(second).waitFor();
  });
});
