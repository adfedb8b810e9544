/** Follows docs/TUTORIAL.md in a browser, selecting only what the tutorial names. It needs a fresh `clinic` scenario. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Locator, Page } from 'playwright-core';

export const TUTORIAL_ACCOUNTS = ['ove-lindqvist', 'alice-berg', 'bob-whitfield', 'henrik-solberg'] as const;

const TUTORIAL = new URL('../../docs/TUTORIAL.md', import.meta.url);
const NEW_DOSE = 'Two tablets in the morning';

interface TutorialDriver {
  signIn: (account: (typeof TUTORIAL_ACCOUNTS)[number]) => Promise<Page>;
  /** Saves a picture of the page, which begins at `from` if that is given. */
  capture: (page: Page, name: string, from?: Locator) => Promise<void>;
}

export async function followTutorial(driver: TutorialDriver): Promise<void> {
  for (const section of [sendReading, share, findAndTreat, exportStudy, review]) await section(driver);
}

async function sendReading({ signIn }: TutorialDriver): Promise<void> {
  const ove = await signIn('ove-lindqvist');
  await select(ove, 'Record', 'Devices');
  await ove.getByRole('radio', { name: 'HC Webhook' }).check();
  await select(ove, 'Agree and connect');
  const address = await ove.locator('.copy-code code').innerText();
  const tutorial = readFileSync(TUTORIAL, 'utf8');
  const command = tutorial.split(/^```.*$/m).find((block) => block.includes("curl '<address>'")) ?? 'false';
  const { stdout } = await promisify(execFile)('sh', ['-c', command.replace('<address>', address)]);
  if (!tutorial.includes(`prints \`${stdout}\``)) throw new Error(`The gateway answered ${stdout}`);
  await ove.getByRole('status').filter({ hasText: 'Last reading' }).waitFor();
  await signOut(ove);
}

async function share({ signIn, capture }: TutorialDriver): Promise<void> {
  const alice = await signIn('alice-berg');
  await openUrgentPatient(alice);
  await select(alice, 'Share');
  const colleague = await alice.locator('option', { hasText: /Whitfield/i }).getAttribute('value');
  await alice.getByLabel('Share with', { exact: true }).selectOption(colleague);
  await alice.getByRole('radio', { name: 'Read and treat' }).check();
  await select(alice, 'Choose record types and dates');
  for (const name of [/^Imaging/, /^Documents/]) await alice.getByRole('checkbox', { name }).uncheck();
  await capture(alice, 'share');
  await select(alice, 'Share now');
  await alice.getByText('Records shared').first().waitFor();
  await signOut(alice);
}

async function findAndTreat({ signIn, capture }: TutorialDriver): Promise<void> {
  const bob = await signIn('bob-whitfield');
  await openUrgentPatient(bob);
  await select(bob, 'Timeline');
  await bob.getByLabel('Search this record').fill('metoprolol dose');
  await bob.keyboard.press('Enter');
  await bob.getByRole('heading', { name: /metoprolol dose/ }).waitFor();
  await capture(bob, 'find');
  await bob
    .getByRole('tabpanel')
    .getByRole('link', { name: /metoprolol/ })
    .click();
  await select(bob, 'Change dose');
  await bob.getByLabel('New dose').fill(NEW_DOSE);
  await bob.getByLabel('Reason').fill('Fast pulse');
  await select(bob, 'Save new dose');
  await bob.getByText('Dose changed', { exact: true }).waitFor();
  await select(bob, 'Home');
  await bob.getByRole('button', { name: /^Acknowledge/ }).click();
  await bob.getByText('No urgent values').waitFor();
  await signOut(bob);
}

async function exportStudy({ signIn, capture }: TutorialDriver): Promise<void> {
  const henrik = await signIn('henrik-solberg');
  await henrik.getByRole('link', { name: 'Night-time heart rate after 50' }).click();
  await select(henrik, 'Export data for 3 patients');
  await henrik.getByRole('row', { name: /Male 1951 Heart rate.* 162$/ }).waitFor();
  await capture(henrik, 'study', henrik.getByText('Download all tables (zip)'));
  await henrik.context().close();
}

async function review({ signIn, capture }: TutorialDriver): Promise<void> {
  const ove = await signIn('ove-lindqvist');
  const news = ove.getByRole('region', { name: 'Changed since you last looked' }).getByRole('listitem');
  for (const text of [NEW_DOSE, '162'])
    await news.filter({ hasText: 'Bob Whitfield' }).getByText(text).waitFor();
  await capture(ove, 'news');
  await select(ove, 'Sharing', 'Who has seen my data');
  for (const line of [/Berg shared with Bob/, /Whitfield opened/, /Solberg opened/])
    await ove.getByText(line).first().waitFor();
  await capture(ove, 'audit');
  await select(ove, 'Who can read my record');
  await ove.getByRole('button', { name: 'Stop sharing: Bob Whitfield' }).first().click();
  await ove.locator('dialog[open]').getByRole('button', { name: 'Stop sharing' }).click();
  await ove.getByText('Access updated').first().waitFor();
}

async function select(page: Page, ...labels: string[]): Promise<void> {
  for (const label of labels) {
    const controls = page.locator('a, button, summary').getByText(label, { exact: true });
    await controls.filter({ visible: true }).first().click();
  }
}

/** Follows the name beside the watch's reading on a doctor's worklist. */
async function openUrgentPatient(page: Page): Promise<void> {
  const row = page.getByRole('listitem').filter({ hasText: 'Heart rate 162' });
  await row.getByRole('link', { name: /Lindqvist/i }).click();
}

async function signOut(page: Page): Promise<void> {
  await select(page, 'Sign out');
  await page.getByLabel('Account name').waitFor();
  await page.context().close();
}
