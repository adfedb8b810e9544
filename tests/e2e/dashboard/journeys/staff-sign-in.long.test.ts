/** A doctor signs in through a real OpenID provider. `PHR_SCREENS=folder` keeps a screenshot of each page. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { RECHECK_MS } from '../../../../dashboard/openid/login-monitor.ts';
import { LocalOpenIdProvider } from '../../../../scripts/devnet/openid-provider.ts';
import { nodeFiles } from '../../../../scripts/devnet/processes/spawn.ts';
import { WAIT_MS } from '../../../tier.ts';
import { DashboardFixture, signInWithForm } from '../support/dashboard-fixture.ts';
import {
  JOURNEY_PASSPHRASE,
  navigateAndWait,
  openAdministratorPage,
  openWindow,
  press,
} from '../support/journey-steps.ts';
import { axeViolations } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

let fixture: DashboardFixture;
let provider: LocalOpenIdProvider;
let ward: Page, office: Page;
let atEast: PhrClient;

const see = (page: Page, text: string | RegExp) =>
  page.getByText(text).filter({ visible: true }).first().waitFor();
const click = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
const seeFailure = (code: string) => ward.locator('.failure').filter({ hasText: code }).waitFor();
const arriveAt = (path: string) => ward.waitForURL((url) => url.pathname === path);

async function signInAtProvider(username = 'aberg'): Promise<void> {
  await click(ward, /Staff: sign in with/);
  await ward.getByLabel('User name').fill(username);
  await ward.getByLabel('Password').fill('password');
  await click(ward, 'Sign in');
}

async function restartNorth(): Promise<void> {
  await fixture.kill('north');
  await fixture.restart('north');
}

async function inspect(page: Page, name: string): Promise<void> {
  expect.soft(await axeViolations(page), name).toEqual([]);
  const folder = process.env['PHR_SCREENS'];
  if (folder === undefined) return;
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await page.screenshot({ path: join(folder, `${name}-${width}.png`) });
  }
}

beforeAll(async () => {
  fixture = await DashboardFixture.open('journey sign-in', 28_700);
  const redirectUris = [new URL('/sign-in/callback', fixture.node().dashboardUrl).href];
  provider = await LocalOpenIdProvider.start({
    users: [
      { username: 'aberg', password: 'password', name: 'Alice Berg' },
      { username: 'blind', password: 'password', name: 'Bob Lind' },
    ],
    clients: [{ clientId: 'pages', clientSecret: 'test secret', redirectUris }],
  });
  const clientSecretFile = join(fixture.dataDir, 'client-secret');
  writeFileSync(clientSecretFile, 'test secret\n', { mode: 0o600 });
  const { config } = nodeFiles(fixture.dataDir, 'north');
  const openid = { issuer: provider.issuer, clientId: 'pages', clientSecretFile, name: 'North ID' };
  writeFileSync(config, JSON.stringify({ ...JSON.parse(readFileSync(config, 'utf8')), openid }));
  await restartNorth();

  const alice = await fixture.client('alice');
  const profile = { ...emptyProfile, given: 'Alice', family: 'Berg' };
  await alice.people.register({ role: 'doctor', home: fromHex(await fixture.nodeId()), profile });
  await fixture.approve(toHex(alice.keys.id));
  await alice.account.addPassphrase({ name: 'alice', passphrase: JOURNEY_PASSPHRASE });
  await alice.account.addRecoveryCode();
  await fixture.level();
  atEast = await fixture.client('alice', 'east');
  await atEast.signIn();

  ward = await openWindow(fixture, 'north');
  const devtools = await ward.context().newCDPSession(ward);
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      ctap2Version: 'ctap2_1',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      hasPrf: true,
      isUserVerified: true,
    },
  });
});
afterAll(async () => {
  await fixture?.close();
  await provider?.stop();
});

it('links the account on first use, and prompts for a passkey', async () => {
  await ward.goto('/');
  await see(ward, /Staff: sign in with/);
  await inspect(ward, 'start');
  await signInAtProvider();
  await see(ward, uiText('openid.admitted.text'));
  await inspect(ward, 'admitted');
  await ward.getByLabel(uiText('public.sign-in.name')).fill('alice');
  await ward.getByLabel(uiText('public.sign-in.passphrase')).fill(JOURNEY_PASSPHRASE);
  await click(ward, uiText('shell.sign-in'));
  await see(ward, /Only link them if both are you/);
  await inspect(ward, 'link');
  await click(ward, uiText('openid.link.action'));
  await see(ward, /Your account is linked/);
  await click(ward, uiText('account.passkeys.add'));
  await ward.getByLabel(uiText('account.confirm.passphrase')).fill(JOURNEY_PASSPHRASE);
  await click(ward, uiText('account.mail.confirm'));
  await ward.getByLabel(uiText('account.passkeys.label'), { exact: true }).fill('Badge');
  await click(ward, uiText('account.passkeys.add'));
  await see(ward, uiText('account.passkeys.added'));
  await inspect(ward, 'linked');
  await press(ward, uiText('shell.sign-out'));
});

it('refuses a doctor who has not signed in at the identity provider, at her own node and at another member’s', async () => {
  await click(ward, uiText('public.sign-in.passkey'));
  await seeFailure('provider-required');
  await signInAtProvider('blind');
  await click(ward, uiText('openid.passkey'));
  await seeFailure('provider-required');
  await signInWithForm(ward, 'alice', JOURNEY_PASSPHRASE);
  await seeFailure('provider-required');
  await expect(atEast.account.sessions()).rejects.toMatchObject({ api: { code: 'provider-elsewhere' } });
});

it('requires a passkey after the provider sign-in, and then opens the requested page', async () => {
  await ward.goto('/?next=/account');
  await signInAtProvider();
  await see(ward, uiText('openid.admitted.text'));
  expect(await ward.evaluate(async () => (await fetch('/api/v1/session/wrapping-key')).status)).toBe(401);
  await click(ward, uiText('openid.passkey'));
  await arriveAt('/account');
});

it(
  'clears every tab of a user whom the provider disables, and keeps her locked out',
  async () => {
    await ward.waitForFunction(() => localStorage.getItem('phr-session') !== null);
    const second = await ward.context().newPage();
    await second.goto('/account');
    await see(second, /Your account is linked/);
    provider.disable('aberg');
    for (const tab of [ward, second]) {
      await tab.getByText(uiText('shell.locked.closed')).waitFor({ timeout: RECHECK_MS + WAIT_MS });
      expect(await tab.locator('main').textContent()).toBe('');
    }
    await second.close();
    await click(ward, uiText('public.sign-in.passkey'));
    await seeFailure('provider-refused');
    await inspect(ward, 'locked-out');
    await signInAtProvider();
    await see(ward, 'This account is disabled');
  },
  RECHECK_MS + 2 * WAIT_MS,
);

it('shows administrators which users are locked out', async () => {
  office = await openAdministratorPage(fixture, 'north', 0);
  await office.getByRole('link', { name: uiText('openid.refused.review') }).click();
  await office.getByRole('row', { name: /Berg.*Locked out/ }).waitFor();
  await inspect(office, 'administrator');
});

it('lets a recently active user sign in with a passkey while the provider is down, even after a node crash', async () => {
  provider.enable('aberg');
  await ward.goto('/');
  await signInAtProvider();
  await click(ward, uiText('openid.not-me'));
  await provider.stop();
  await office.close();
  await restartNorth();
  await ward.goto('/');
  await see(ward, /isn’t responding/);
  await inspect(ward, 'outage');
  await click(ward, uiText('public.sign-in.passkey'));
  await arriveAt('/doctor');
});

it('stops requiring the provider sign-in after an administrator unlinks the account', async () => {
  office = await openAdministratorPage(fixture, 'north', 1);
  await navigateAndWait(office, '/administrator/sign-in');
  await click(office, /^Unlink: /);
  await click(office, uiText('openid.unlink.action'));
  await office.getByRole('row', { name: /Berg.*Not linked/ }).waitFor();
  await fixture.level();
  expect(await atEast.account.sessions()).toHaveLength(1);
  expect(fixture.complaints).toEqual([]);
});
