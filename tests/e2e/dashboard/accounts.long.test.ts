import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { derivePersonKeys, fromBase64Url, fromHex, nobleBackend, rootFromRecoveryCode } from '#crypto';
import { eventually } from '../../unit/dashboard/harness.ts';
import {
  DashboardFixture,
  navigateInApp,
  openStartPage,
  signInWithForm,
} from './support/dashboard-fixture.ts';
import { axeViolations } from './support/page-checks.ts';
import { replaceKeysInBrowser } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';

const NAME = 'maria';
const FIRST = 'seven storks over the mill';
const BETWEEN = 'eight otters beside the lock';
const SECOND = 'nine geese under the bridge';

let fixture: DashboardFixture;
/** The recovery code that Maria wrote down when she registered. */
let code: string;
let person: string;

beforeAll(async () => {
  fixture = await DashboardFixture.shared('accounts');
});
afterAll(async () => fixture.close());

const heading = (page: Page, name: string | RegExp) => page.getByRole('heading', { level: 1, name });

/** The application data that this tab and its browser have stored. */
const keptOf = (page: Page) =>
  page.evaluate(() => [...Object.values(sessionStorage), document.cookie].join());

async function register(page: Page): Promise<void> {
  await page.goto('/register/patient');
  const next = () => page.getByRole('button', { name: uiText('design.continue') }).click();
  await page.getByLabel(uiText('public.register.family')).fill('Keller');
  await page.getByLabel(uiText('public.register.given')).fill('Maria');
  await next();
  await page.getByLabel(uiText('public.register.birth-date'), { exact: true }).fill('1971-03-09');
  await page.getByLabel(uiText('public.register.sex.female')).check();
  // A reload midway loses nothing, and the browser's Back button goes to the previous question.
  await eventually(() => keptOf(page)).toMatch(/^.{200,}phr-application-key=/);
  expect(await keptOf(page)).not.toMatch(/Keller|Maria|1971/);
  await page.reload();
  await page.getByLabel(uiText('public.register.sex.female')).waitFor();
  expect(await page.getByLabel(uiText('public.register.birth-date'), { exact: true }).inputValue()).toBe(
    '1971-03-09',
  );
  await page.goBack();
  await eventually(() => page.getByLabel(uiText('public.register.family')).inputValue()).toBe('Keller');
  // The form's answers are not available in another tab.
  const other = await page.context().newPage();
  await other.goto('/register/patient');
  await eventually(() => other.getByLabel(uiText('public.register.family')).inputValue()).toBe('');
  await other.close();
  await next();
  await next();
  await next();
  await page.locator('#alert-emails-no').check();
  await next();
  await page.getByLabel(uiText('account.name.label')).fill(NAME);
  await page.getByLabel(uiText('public.sign-in.passphrase'), { exact: true }).fill(FIRST);
  await page.getByLabel(uiText('public.passphrase.again')).fill(FIRST);
  await next();
  await page.getByRole('button', { name: uiText('public.register.action') }).click();
  await heading(page, 'Application sent').waitFor();
  await eventually(() => keptOf(page)).toBe('');
}

describe('an account', () => {
  it('creates an account in the browser, which the user can sign in to once the institution approves it', async () => {
    const { page, context } = await fixture.window();
    await register(page);
    code = (await page.locator('#recovery-code span').allTextContents()).join('-');
    expect(derivePersonKeys(nobleBackend, rootFromRecoveryCode(code)).id).toHaveLength(32);
    await page.getByLabel(uiText('public.sheet.kept')).check();
    await page.getByRole('button', { name: uiText('design.continue') }).click();
    await heading(page, 'My application').waitFor();
    // Going back does not submit the application twice.
    await page.goBack();
    await heading(page, 'My application').waitFor();
    await page.getByText(uiText('account.state.pending')).waitFor();
    person = (await page.locator('.copy-code code').innerText()).trim();
    await fixture.approve(person);
    // The page notices the block without a reload.
    await page.getByRole('button', { name: uiText('account.application.go') }).click();
    await page.waitForURL((url) => url.pathname === '/patient');
    await page.getByText('Maria Keller').first().waitFor();
    await context.close();
  });

  it('signs in with the passphrase alone', async () => {
    const { page, context } = await fixture.window();
    await signInWithForm(page, NAME, FIRST);
    await page.waitForURL((url) => url.pathname === '/patient');
    await context.close();
  });

  it('rejects a wrong passphrase with a message that says what is unaffected', async () => {
    const { page, context } = await fixture.window();
    await signInWithForm(page, NAME, `${FIRST}.`);
    await page.getByText(uiText('error.open-failed.safe')).waitFor();
    expect(new URL(page.url()).pathname).toBe('/');
    expect(await page.getByLabel(uiText('public.sign-in.passphrase')).inputValue()).toBe('');
    await context.close();
  });

  it('signs in with a passkey alone', async () => {
    const { page, context } = await fixture.window();
    const devtools = await context.newCDPSession(page);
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
        automaticPresenceSimulation: true,
      },
    });
    await signInWithForm(page, NAME, FIRST);
    await page.waitForURL((url) => url.pathname === '/patient');
    await navigateInApp(page, '/account/passkeys');
    await page.getByRole('button', { name: uiText('account.passkeys.add') }).click();
    // The user must reauthenticate even though she is signed in.
    await page.getByLabel(uiText('account.confirm.passphrase')).fill(SECOND);
    await page.getByRole('button', { name: uiText('account.mail.confirm'), exact: true }).click();
    await page.locator('.failure').waitFor();
    expect(await page.getByLabel(uiText('account.passkeys.label'), { exact: true }).count()).toBe(0);
    await page.getByLabel(uiText('account.confirm.passphrase')).fill(FIRST);
    await page.getByRole('button', { name: uiText('account.mail.confirm'), exact: true }).click();
    await page.getByLabel(uiText('account.passkeys.label'), { exact: true }).fill('My phone');
    await page.getByRole('button', { name: uiText('account.passkeys.add') }).click();
    await page.getByText(uiText('account.passkeys.added')).waitFor();
    await page.getByRole('rowheader', { name: 'My phone' }).waitFor();
    await openStartPage(page);
    await page.getByRole('button', { name: uiText('public.sign-in.passkey') }).click();
    await page.waitForURL((url) => url.pathname === '/patient');
    await page.getByText('Maria Keller').first().waitFor();

    await navigateInApp(page, '/account/passkeys');
    await page.getByRole('button', { name: 'Remove: My phone' }).click();
    await page.getByRole('button', { name: uiText('account.confirm.passkey') }).click();
    await page.getByText(uiText('account.passkeys.none')).waitFor();
    await openStartPage(page);
    await page.getByRole('button', { name: uiText('public.sign-in.passkey') }).click();
    await page.getByText(uiText('error.open-failed.safe')).waitFor();
    await context.close();
  });

  it("replaces a patient's keys when she enters a recovery code, which invalidates the old code and passphrase", async () => {
    const { page, context } = await fixture.window();
    await page.goto('/recover/code');
    await page
      .getByLabel(uiText('account.recovery.title'), { exact: true })
      .fill(code.toLowerCase().replaceAll('-', ' '));
    await page.getByRole('button', { name: uiText('public.recover.action') }).click();
    await heading(page, uiText('keys.code.title')).waitFor();
    // The code alone gives a patient no session, so the replacement cannot be skipped.
    expect(await page.evaluate(async () => (await fetch('/api/v1/wraps')).status)).toBe(401);
    const used = code;
    code = await replaceKeysInBrowser(page, NAME, BETWEEN);
    await page.getByText(uiText('keys.access.mail')).waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await page.getByRole('button', { name: uiText('design.continue') }).click();
    await page.waitForURL((url) => url.pathname === '/patient');
    await context.close();

    const later = await fixture.window();
    await signInWithForm(later.page, NAME, FIRST);
    await later.page.getByText(uiText('error.open-failed.safe')).waitFor();
    await later.page.goto('/recover/code');
    await later.page.getByLabel(uiText('account.recovery.title'), { exact: true }).fill(used);
    await later.page.getByRole('button', { name: uiText('public.recover.action') }).click();
    await later.page.getByText(uiText('public.recover.unknown')).waitFor();
    await signInWithForm(later.page, NAME, BETWEEN);
    await later.page.waitForURL((url) => url.pathname === '/patient');
    await navigateInApp(later.page, '/account/recovery');
    await later.page.getByLabel(uiText('account.recovery.code')).fill(code);
    await later.page.getByRole('button', { name: uiText('account.recovery.practise.action') }).click();
    await later.page.getByText(uiText('account.recovery.good')).waitFor();
    await later.context.close();
  });

  it('the patient replaces her keys on the account page, and completes the change with the new passphrase after closing the tab', async () => {
    const { page, context } = await fixture.window();
    await signInWithForm(page, NAME, BETWEEN);
    await page.waitForURL((url) => url.pathname === '/patient');
    await navigateInApp(page, '/account/keys');
    await page.getByLabel(uiText('account.confirm.passphrase')).fill(BETWEEN);
    await page.getByText(uiText('keys.access.mail')).waitFor();
    await page.getByRole('button', { name: uiText('account.confirm.action'), exact: true }).click();
    await heading(page, uiText('keys.code.title')).waitFor();
    code = (await page.locator('#recovery-code span').allTextContents()).join('-');
    await page.getByLabel(uiText('public.sheet.kept')).check();
    await page.getByRole('button', { name: uiText('design.continue') }).click();
    const choose = async (passphrase: string): Promise<void> => {
      await page.getByLabel(uiText('public.sign-in.passphrase'), { exact: true }).fill(passphrase);
      await page.getByLabel(uiText('public.passphrase.again')).fill(passphrase);
      await page.getByRole('button', { name: uiText('keys.action') }).click();
    };
    await choose(BETWEEN);
    await page.getByText(uiText('keys.passphrase.used')).first().waitFor();
    await context.route('**/api/v1/transactions', (route) => route.abort());
    await choose(SECOND);
    await page.getByText(uiText('keys.unfinished'), { exact: true }).waitFor();
    await context.close();

    const later = await fixture.window();
    await signInWithForm(later.page, NAME, SECOND);
    await later.page.waitForURL((url) => url.pathname === '/patient');
    await signInWithForm(later.page, NAME, BETWEEN);
    await later.page.getByText(uiText('error.open-failed.safe')).waitFor();
    await later.context.close();
  });

  it('the institution recovers an account with new keys, unless the holder of the old keys cancels the recovery', async () => {
    const { page, context } = await fixture.window();
    await page.goto('/recover/clinic');
    await page.getByLabel(uiText('public.recover.number')).fill(person);
    await page.getByRole('button', { name: uiText('public.recover.clinic.action') }).click();
    const saving = page.waitForEvent('download');
    await page.getByRole('button', { name: uiText('public.recover.clinic.save') }).click();
    const file: unknown = JSON.parse(readFileSync(await (await saving).path(), 'utf8'));
    const request = file as { person: string; keys: Record<string, string>; signature: string };
    const written = (await page.locator('#recovery-code span').allTextContents()).join('-');
    const bytes = (name: string) => fromBase64Url(request.keys[name] ?? '');
    const keys = {
      sign: bytes('sign'),
      seal: bytes('seal'),
      delegate: bytes('delegate'),
      possession: bytes('possession'),
    };
    // The recovery code derives the keys listed in the file, and the file alone cannot decrypt anything.
    expect(derivePersonKeys(nobleBackend, rootFromRecoveryCode(written)).publicKeys.sign).toEqual(keys.sign);
    expect(JSON.stringify(file)).not.toContain(written.replaceAll('-', ''));
    const administrator = await fixture.client(fixture.node().administrators[0]!);
    const start = { person: fromHex(request.person), keys, signature: fromBase64Url(request.signature) };
    const forged = { ...start, signature: start.signature.with(3, (start.signature[3] ?? 0) ^ 1) };
    await expect(administrator.recoveries.start(forged)).rejects.toMatchObject({ code: 'refused' });
    await administrator.recoveries.start(start);
    const owner = { ...derivePersonKeys(nobleBackend, rootFromRecoveryCode(code)), id: fromHex(person) };
    await (await fixture.client(owner)).recoveries.veto(fromHex(person));
    expect((await administrator.recoveries.find(fromHex(person)))?.status).toBe('vetoed');
    await context.close();
  });

  it('locks when idle, and resumes on the same page', async () => {
    const { page, context } = await fixture.window();
    await page.clock.install();
    await signInWithForm(page, NAME, SECOND);
    await page.waitForURL((url) => url.pathname === '/patient');
    await navigateInApp(page, '/patient/records?form=drug');
    const typed = page.locator('#name');
    await typed.fill('half of it');
    await page.clock.fastForward('11:00');
    const lock = page.getByRole('dialog', { name: uiText('shell.locked.title') });
    await lock.waitFor();
    expect(await page.locator('.app').getAttribute('inert')).not.toBeNull();
    // Typing must go to the passphrase field, not to the sign-out button.
    await eventually(() => page.evaluate(() => document.activeElement?.id)).toBe('passphrase');
    await lock.getByLabel(uiText('public.sign-in.passphrase')).fill(SECOND);
    await lock.getByRole('button', { name: uiText('shell.locked.action') }).click();
    await lock.waitFor({ state: 'detached' });
    expect(await typed.inputValue()).toBe('half of it');
    await context.close();
  });
});

describe('sessions', () => {
  it('ends a session from another device, which locks its window immediately', async () => {
    const [here, there] = [await fixture.window(), await fixture.window()];
    for (const { page } of [here, there]) {
      await signInWithForm(page, NAME, SECOND);
      await page.waitForURL((url) => url.pathname === '/patient');
    }
    await navigateInApp(here.page, '/account/sessions');
    await here.page.getByRole('button', { name: uiText('account.sessions.end-others') }).click();
    await there.page.getByRole('dialog', { name: uiText('shell.locked.title') }).waitFor();
    expect(await there.page.getByText(uiText('shell.locked.ended')).isVisible()).toBe(true);
    await here.page.getByText(uiText('account.sessions.only')).waitFor();
    await here.context.close();
    await there.context.close();
  });

  it('ends the session on sign-out from the page or from the lock screen', async () => {
    for (const from of ['page', 'lock'] as const) {
      const { page, context } = await fixture.window();
      await page.clock.install();
      await signInWithForm(page, NAME, SECOND);
      await page.waitForURL((url) => url.pathname === '/patient');
      const sessionCookie = async () => (await context.cookies()).find(({ name }) => name === 'phr-session');
      const cookie = await sessionCookie();
      const headers = { authorization: `Bearer ${cookie?.value}` };
      const status = async (): Promise<number> =>
        (await fetch(`${fixture.node().apiUrl}/api/v1/sessions`, { headers })).status;
      expect(await status()).toBe(200);
      const left = page.waitForResponse((response) => response.request().method() === 'DELETE');
      if (from === 'lock') {
        await page.clock.fastForward('11:00');
        await page.getByRole('dialog', { name: uiText('shell.locked.title') }).waitFor();
      }
      await page
        .getByRole('button', { name: uiText('shell.sign-out') })
        .last()
        .click();
      expect((await left).status()).toBe(204);
      await eventually(sessionCookie).toBeUndefined();
      expect(await status()).toBe(401);
      await context.close();
    }
  });

  it("end as soon as the account's suspension is committed", async () => {
    const { page, context } = await fixture.window();
    await signInWithForm(page, NAME, SECOND);
    await page.waitForURL((url) => url.pathname === '/patient');
    const administrator = await fixture.client(fixture.node().administrators[0]!);
    await page.getByText('Maria Keller').first().waitFor();
    await administrator.people.suspend(fromHex(person), 'Checking a report.');
    const lock = page.getByRole('dialog', { name: uiText('shell.locked.title') });
    await lock.waitFor();
    await lock.getByText(uiText('shell.locked.closed')).waitFor();
    expect(await page.locator('main').innerHTML()).toBe('');
    await lock.getByLabel(uiText('public.sign-in.passphrase')).fill(SECOND);
    await lock.getByRole('button', { name: uiText('shell.locked.action') }).click();
    await page.getByText(uiText('alerts.suspended'), { exact: true }).waitFor();
    await administrator.people.reinstate(fromHex(person));
    await lock.getByLabel(uiText('public.sign-in.passphrase')).fill(SECOND);
    await lock.getByRole('button', { name: uiText('shell.locked.action') }).click();
    await lock.waitFor({ state: 'detached' });
    await context.close();
  });
});

describe('across all tests', () => {
  it('no page logged an error or violated its content security policy', () => {
    expect(fixture.complaints).toEqual([]);
  });
});
