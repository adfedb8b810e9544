import type { Page } from 'playwright-core';
import { navigateInApp, openStartPage, type DashboardFixture } from './dashboard-fixture.ts';
import { press, tickCheckbox, typeInto } from './keyboard.ts';
import { uiText } from './ui-text.ts';

export { press };

export const JOURNEY_PASSPHRASE = 'nine lanterns by the river';

/** Opens a window that can save files, with its time zone set to UTC. */
export async function openWindow(
  fixture: DashboardFixture,
  at: string,
  options: Parameters<DashboardFixture['window']>[0] = {},
): Promise<Page> {
  const { page } = await fixture.window({ acceptDownloads: true, timezoneId: 'UTC', ...options }, at);
  return page;
}

/** Navigates to a path, and waits until the page has loaded its data. */
export async function navigateAndWait(page: Page, path: string): Promise<void> {
  await navigateInApp(page, path);
  await page.locator('main h1').first().waitFor();
  await page.waitForFunction(() => document.querySelector('main .loading') === null);
}

/** Signs in with the form, and waits for the role's home page. */
export async function signInToHome(
  page: Page,
  name: string,
  role: string,
  passphrase = JOURNEY_PASSPHRASE,
): Promise<void> {
  await openStartPage(page);
  await typeInto(page.getByLabel(uiText('public.sign-in.name')), name);
  await typeInto(page.getByLabel(uiText('public.sign-in.passphrase')), passphrase);
  await press(page, uiText('shell.sign-in'));
  await page.waitForURL((url) => url.pathname === `/${role}`);
}

export interface JourneyApplicant {
  account: string;
  family: string;
  given: string;
}

/** Completes the patient's application form. @returns the account number and the recovery code */
export async function applyAsPatient(
  page: Page,
  who: JourneyApplicant,
): Promise<{ id: string; code: string }> {
  await page.goto('/register/patient');
  await nameOf(page, who);
  await typeInto(page.getByLabel(uiText('public.register.birth-date'), { exact: true }), '1971-03-09');
  await tickCheckbox(page.getByLabel(uiText('public.register.sex.female')));
  await press(page, uiText('design.continue'));
  await press(page, uiText('design.continue'));
  await tickCheckbox(page.getByLabel(uiText('public.emails.no')));
  await press(page, uiText('design.continue'));
  return finish(page, who);
}

export const applyAsDoctor = (page: Page, who: JourneyApplicant) =>
  applyAsClinician(page, who, 'doctor', 'Cardiology');
export const applyAsStaff = (page: Page, who: JourneyApplicant, job: string) =>
  applyAsClinician(page, who, 'staff', job);

async function applyAsClinician(
  page: Page,
  who: JourneyApplicant,
  role: 'doctor' | 'staff',
  speciality: string,
): Promise<{ id: string; code: string }> {
  await page.goto('/register/professional');
  await tickCheckbox(page.getByLabel(uiText(`shell.role.${role}`)));
  await press(page, uiText('design.continue'));
  await nameOf(page, who);
  await typeInto(page.getByLabel(uiText('public.register.speciality')), speciality);
  await typeInto(page.getByLabel(uiText('public.register.licence')), `LIC-${who.account}`);
  await press(page, uiText('design.continue'));
  await press(page, uiText('design.continue'));
  return finish(page, who);
}

async function nameOf(page: Page, { family, given }: JourneyApplicant): Promise<void> {
  await typeInto(page.getByLabel(uiText('public.register.family')), family);
  await typeInto(page.getByLabel(uiText('public.register.given')), given);
  await press(page, uiText('design.continue'));
}

async function finish(page: Page, { account }: JourneyApplicant): Promise<{ id: string; code: string }> {
  await typeInto(page.getByLabel(uiText('public.sign-in.name')), account);
  await typeInto(page.getByLabel(uiText('public.sign-in.passphrase'), { exact: true }), JOURNEY_PASSPHRASE);
  await typeInto(page.getByLabel(uiText('public.passphrase.again')), JOURNEY_PASSPHRASE);
  await press(page, uiText('design.continue'));
  await press(page, uiText('public.register.action'));
  await page.getByRole('heading', { level: 1, name: uiText('public.registered.title') }).waitFor();
  const code = (await page.locator('#recovery-code span').allTextContents()).join('-');
  await tickCheckbox(page.getByLabel(uiText('public.sheet.kept')));
  await press(page, uiText('design.continue'));
  await page.getByText(uiText('account.state.pending')).waitFor();
  const id = (await page.locator('.copy-code code').innerText()).trim();
  return { id, code };
}

/**
 * Runs the steps of a key replacement, up to the confirmation page.
 * @returns the new recovery code
 */
export async function replaceKeysInBrowser(page: Page, account: string, passphrase: string): Promise<string> {
  await page.getByRole('heading', { level: 1, name: uiText('keys.code.title') }).waitFor();
  const code = (await page.locator('#recovery-code span').allTextContents()).join('-');
  await tickCheckbox(page.getByLabel(uiText('public.sheet.kept')));
  await press(page, uiText('design.continue'));
  await page.getByLabel(uiText('public.sign-in.name')).fill(account);
  await typeInto(page.getByLabel(uiText('public.sign-in.passphrase'), { exact: true }), passphrase);
  await typeInto(page.getByLabel(uiText('public.passphrase.again')), passphrase);
  await press(page, uiText('keys.action'));
  await page.getByRole('heading', { level: 1, name: uiText('keys.done.title') }).waitFor();
  return code;
}

/** Creates an account for a genesis administrator at her own node, and opens her page. */
export async function openAdministratorPage(
  fixture: DashboardFixture,
  at: string,
  which: 0 | 1,
): Promise<Page> {
  const name = fixture.node(at).administrators[which];
  if (name === undefined) throw new Error(`${at} has no administrator ${which + 1}`);
  const client = await fixture.client(name, at);
  await client.account.addPassphrase({ name, passphrase: JOURNEY_PASSPHRASE });
  const page = await openWindow(fixture, at);
  await signInToHome(page, name, 'administrator');
  return page;
}

/** One administrator approves the application on its page. */
export async function approveApplication(page: Page, id: string): Promise<void> {
  await navigateAndWait(page, `/administrator/approvals/${id}`);
  await tickCheckbox(page.getByLabel(uiText('administrator.decide.approve'), { exact: true }));
  await press(page, uiText('administrator.decide.submit'));
  const [agreed, unasked] = [
    page.locator('main .notice[data-tone=good]'),
    page.getByRole('link', { name: uiText('administrator.decide.unasked') }),
  ];
  await agreed.or(unasked).waitFor();
  // This notice appears until an administrator of another institution has signed in.
  if (await unasked.isVisible()) await press(page, uiText('administrator.decide.submit'));
  await agreed.waitFor();
}

/** Waits for the applicant's page to show the approval, which needs no reload. */
export async function waitForApproval(page: Page, role: string): Promise<void> {
  await press(page, uiText('account.application.go'));
  await page.waitForURL((url) => url.pathname === `/${role}`);
}
