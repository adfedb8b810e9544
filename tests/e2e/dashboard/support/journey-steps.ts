import type { Page } from 'playwright-core';
import type { DashboardWorld } from './dashboard-fixture.ts';
import { go, openDoor } from './dashboard-fixture.ts';
import { press, tick, type } from './keyboard.ts';
import { say } from './ui-text.ts';

export { press };

export const PASSPHRASE = 'nine lanterns by the river';

/** A window that saves files, in universal time. */
export async function openWindow(
  world: DashboardWorld,
  at: string,
  options: Parameters<DashboardWorld['window']>[0] = {},
): Promise<Page> {
  const { page } = await world.window({ acceptDownloads: true, timezoneId: 'UTC', ...options }, at);
  return page;
}

/** The page of a path, with all that it asked for. */
export async function arrive(page: Page, path: string): Promise<void> {
  await go(page, path);
  await page.locator('main h1').first().waitFor();
  await page.waitForFunction(() => document.querySelector('main .loading') === null);
}

/** Sign-in by the form, up to the home of the role. */
export async function enter(page: Page, name: string, role: string, passphrase = PASSPHRASE): Promise<void> {
  await openDoor(page);
  await type(page.getByLabel(say('public.sign-in.name')), name);
  await type(page.getByLabel(say('public.sign-in.passphrase')), passphrase);
  await press(page, say('shell.sign-in'));
  await page.waitForURL((url) => url.pathname === `/${role}`);
}

export interface Applicant {
  account: string;
  family: string;
  given: string;
}

/** The form of a patient, from its first question to the recovery code. @returns number of the account, and the code */
export async function applyAsPatient(page: Page, who: Applicant): Promise<{ id: string; code: string }> {
  await page.goto('/register/patient');
  await nameOf(page, who);
  await type(page.getByLabel(say('public.register.birth-date'), { exact: true }), '1971-03-09');
  await tick(page.getByLabel(say('public.register.sex.female')));
  await press(page, say('design.continue'));
  await press(page, say('design.continue'));
  return finish(page, who);
}

export async function applyAsDoctor(page: Page, who: Applicant): Promise<{ id: string; code: string }> {
  await page.goto('/register/professional');
  await tick(page.getByLabel(say('shell.role.doctor')));
  await press(page, say('design.continue'));
  await nameOf(page, who);
  await type(page.getByLabel(say('public.register.speciality')), 'Cardiology');
  await type(page.getByLabel(say('public.register.licence')), `LIC-${who.account}`);
  await press(page, say('design.continue'));
  await press(page, say('design.continue'));
  return finish(page, who);
}

async function nameOf(page: Page, { family, given }: Applicant): Promise<void> {
  await type(page.getByLabel(say('public.register.family')), family);
  await type(page.getByLabel(say('public.register.given')), given);
  await press(page, say('design.continue'));
}

async function finish(page: Page, { account }: Applicant): Promise<{ id: string; code: string }> {
  await type(page.getByLabel(say('public.sign-in.name')), account);
  await type(page.getByLabel(say('public.sign-in.passphrase'), { exact: true }), PASSPHRASE);
  await type(page.getByLabel(say('public.passphrase.again')), PASSPHRASE);
  await press(page, say('design.continue'));
  await press(page, say('public.register.action'));
  await page.getByRole('heading', { level: 1, name: say('public.registered.title') }).waitFor();
  const code = (await page.locator('#recovery-code span').allTextContents()).join('-');
  await tick(page.getByLabel(say('public.sheet.kept')));
  await press(page, say('design.continue'));
  await page.getByText(say('account.state.pending')).waitFor();
  const id = (await page.locator('.copy-code code').innerText()).trim();
  return { id, code };
}

/** The steps of a replacement of keys, up to the page that confirms it. @returns the new recovery code */
export async function replaceKeys(page: Page, account: string, passphrase: string): Promise<string> {
  await page.getByRole('heading', { level: 1, name: say('keys.code.title') }).waitFor();
  const code = (await page.locator('#recovery-code span').allTextContents()).join('-');
  await tick(page.getByLabel(say('public.sheet.kept')));
  await press(page, say('design.continue'));
  await page.getByLabel(say('public.sign-in.name')).fill(account);
  await type(page.getByLabel(say('public.sign-in.passphrase'), { exact: true }), passphrase);
  await type(page.getByLabel(say('public.passphrase.again')), passphrase);
  await press(page, say('keys.action'));
  await page.getByRole('heading', { level: 1, name: say('keys.done.title') }).waitFor();
  return code;
}

/** Administrators stand in the genesis with their keys; here one gets an account at her own node. */
export async function administratorAt(world: DashboardWorld, at: string, which: 0 | 1): Promise<Page> {
  const name = world.node(at).administrators[which];
  if (name === undefined) throw new Error(`${at} has no administrator ${which + 1}`);
  const client = await world.client(name, at);
  await client.account.addPassphrase({ name, passphrase: PASSPHRASE });
  const page = await openWindow(world, at);
  await enter(page, name, 'administrator');
  return page;
}

/** One administrator gives her voice on the page of the application. */
export async function approve(page: Page, id: string): Promise<void> {
  await arrive(page, `/administrator/approvals/${id}`);
  await tick(page.getByLabel(say('administrator.decide.approve'), { exact: true }));
  await press(page, say('administrator.decide.submit'));
  const [agreed, unasked] = [
    page.getByText(say('design.commit.agreed')),
    page.getByRole('link', { name: say('administrator.decide.unasked') }),
  ];
  await agreed.or(unasked).waitFor();
  // As long as no administrator of another institution has signed in.
  if (await unasked.isVisible()) await press(page, say('administrator.decide.submit'));
  await agreed.waitFor();
}

/** The page of who applied hears of the block by itself. */
export async function enterOnceApproved(page: Page, role: string): Promise<void> {
  await press(page, say('public.start.go'));
  await page.waitForURL((url) => url.pathname === `/${role}`);
}
