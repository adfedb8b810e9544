/**
 * Follows docs/TUTORIAL.md in a browser. It runs the tutorial's own commands, and selects only controls that the tutorial
 * names. It needs a fresh `clinic` scenario, and leaves the first and the last section to its caller.
 */
import { readFileSync } from 'node:fs';
import type { Locator, Page } from 'playwright-core';

const TUTORIAL = readFileSync(new URL('../../docs/TUTORIAL.md', import.meta.url), 'utf8');
/** The tutorial's blocks of shell commands, in order. */
export const TUTORIAL_COMMANDS = [...TUTORIAL.matchAll(/^```sh\n([^`]*)\n```$/gm)].map(
  ([, block = '']) => block,
);

const LABELS = new Set(
  [...TUTORIAL.matchAll(/\*\*(.+?)\*\*/g)].flatMap(([, path = '']) => path.split(' → ')),
);
const NEW_DOSE = 'Two tablets in the morning';

interface TutorialDriver {
  /** Opens north's start page in a new browser profile. */
  open: () => Promise<Page>;
  /** Runs commands in a shell that has `phr`, and returns their output. */
  run: (commands: string) => Promise<string>;
  /** Saves a picture of the page, which begins at `from` if that is given. */
  capture: (page: Page, name: string, from?: Locator) => Promise<void>;
}

export async function followTutorial(driver: TutorialDriver): Promise<void> {
  await sendReading(driver);
  const atEast = await stopOwnNode(await viewEncryptedCopy(driver), driver);
  await share(atEast, driver);
  await read(await signIn(atEast, 'Bob Whitfield'), driver);
  await findAndTreat(atEast, driver);
  await exportStudy(driver);
  await review(driver);
}

async function sendReading({ open, run }: TutorialDriver): Promise<void> {
  const ove = await signIn(await open(), 'Ove Lindqvist');
  await select(ove, 'Devices');
  await ove.getByRole('radio', { name: 'HC Webhook' }).check();
  await select(ove, 'Agree and connect');
  const address = await ove.locator('.copy-code code').innerText();
  const output = await run(commandWith('curl').replace('<address>', address));
  if (!TUTORIAL.includes(`prints \`${output}\``)) throw new Error(`The gateway answered ${output}`);
  await ove.getByRole('status').filter({ hasText: 'Last reading' }).waitFor();
  await signOut(ove);
  await ove.context().close();
}

async function viewEncryptedCopy({ open, capture }: TutorialDriver): Promise<Page> {
  const alice = await signIn(await open(), 'Alice Berg');
  await alice.getByRole('link', { name: /Heart rate 162/ }).click();
  await select(alice, 'View the encrypted copy');
  for (const text of ['Start of the encrypted content', /^162/])
    await alice.getByRole('main').getByText(text).first().waitFor();
  await capture(alice, 'encrypted');
  return alice;
}

/** @returns Alice's tab at the stand-in */
async function stopOwnNode(alice: Page, { run, capture }: TutorialDriver): Promise<Page> {
  await select(alice, 'Home');
  await openUrgentPatient(alice);
  await alice.getByRole('tabpanel').getByText('apixaban').first().waitFor();
  await run(commandWith('fault kill'));
  const opening = alice.context().waitForEvent('page');
  await alice.getByRole('link', { name: 'Open east’s site' }).click();
  const guest = await opening;
  await alice.close();
  await guest.getByText('Staff of north can sign in here').waitFor();
  await guest.getByRole('button', { name: 'Alice Berg' }).click();
  await guest.getByText('You’re working at east').waitFor();
  await guest.getByRole('tabpanel').getByText('apixaban').first().waitFor();
  await select(guest, 'Network');
  await guest.getByText('3 of 4 institutions voting').waitFor();
  await capture(guest, 'network');
  return guest;
}

async function share(alice: Page, { capture }: TutorialDriver): Promise<void> {
  await select(alice, 'Home');
  await openUrgentPatient(alice);
  await select(alice, 'Share');
  const colleague = await alice.locator('option', { hasText: /Whitfield/i }).getAttribute('value');
  await alice.getByLabel('Share with', { exact: true }).selectOption(colleague);
  await alice.getByRole('radio', { name: 'Read and treat' }).check();
  await select(alice, 'Choose entry types and dates');
  for (const name of [/^Imaging/, /^Documents/]) await alice.getByRole('checkbox', { name }).uncheck();
  await alice.getByText(/^Checking which key information/).waitFor({ state: 'hidden' });
  await capture(alice, 'share');
  await select(alice, 'Share now');
  await alice.getByText('4 institutions each hold one part').waitFor();
  await signOut(alice);
}

async function read(bob: Page, { capture }: TutorialDriver): Promise<void> {
  await openUrgentPatient(bob);
  await bob.getByRole('tabpanel').getByText('apixaban').waitFor();
  await bob.locator('summary', { hasText: 'opened through' }).waitFor();
  await select(bob, 'Trends');
  await bob.locator('.plot-canvas').first().waitFor();
  await select(bob, 'Access receipts');
  const receipts = bob.locator('.notice', { hasText: 'Access receipts' });
  await receipts.getByRole('listitem').last().getByText('east, south, west').waitFor();
  await capture(bob, 'receipts', receipts);
}

async function findAndTreat(bob: Page, { run, capture }: TutorialDriver): Promise<void> {
  await select(bob, 'Home');
  await openUrgentPatient(bob);
  await select(bob, 'Search');
  await bob.getByLabel('Search this record').fill('metoprolol');
  await bob.keyboard.press('Enter');
  await bob.getByRole('heading', { name: '1 entry with “metoprolol”' }).waitFor();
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
  const acknowledge = bob.getByRole('button', { name: /^Acknowledge.*Heart rate 162/ });
  await acknowledge.click();
  await acknowledge.waitFor({ state: 'detached' });
  await signOut(bob);
  await run(commandWith('fault restart'));
  await bob.getByRole('button', { name: 'Return to north' }).click();
  await bob.waitForURL(/north\.localhost/);
  await bob.context().close();
}

async function exportStudy({ open, capture }: TutorialDriver): Promise<void> {
  const henrik = await signIn(await open(), 'Henrik Solberg');
  await henrik.getByRole('link', { name: 'Night-time heart rate after 50' }).click();
  await henrik.getByRole('button', { name: 'Export data for 3 patients' }).click();
  await henrik.getByRole('row', { name: /Male 1951 Heart rate.* 162$/ }).waitFor();
  await capture(henrik, 'study', henrik.getByText('Download all tables (zip)'));
  await henrik.context().close();
}

async function review({ open, capture }: TutorialDriver): Promise<void> {
  const ove = await signIn(await open(), 'Ove Lindqvist');
  for (const text of [NEW_DOSE, /(?:acknowledged|seen) by Bob Whitfield/i])
    await ove.getByRole('main').getByText(text).first().waitFor();
  await capture(ove, 'news');
  await select(ove, 'Sharing', 'Who has seen my data');
  for (const line of [
    /Berg shared with Bob/,
    /Whitfield looked at the shared part of your record/,
    /Solberg searched .* opened/,
  ])
    await ove.getByText(line).first().waitFor();
  await capture(ove, 'audit');
  await select(ove, 'Who can read my record');
  await ove.locator('.access-row summary', { hasText: 'Bob Whitfield' }).first().click();
  await ove.getByRole('button', { name: 'Stop sharing: Bob Whitfield' }).click();
  await ove.locator('dialog[open]').getByRole('button', { name: 'Stop sharing' }).click();
  await ove.getByText('Access updated').first().waitFor();
}

function commandWith(words: string): string {
  const command = TUTORIAL_COMMANDS.find((block) => block.includes(words));
  if (command === undefined) throw new Error(`The tutorial has no command with "${words}"`);
  return command;
}

async function select(page: Page, ...labels: string[]): Promise<void> {
  for (const label of labels) {
    if (!LABELS.has(label)) throw new Error(`The tutorial does not name "${label}"`);
    const controls = page.locator('a, button, summary').getByText(label, { exact: true });
    await controls.filter({ visible: true }).first().click();
  }
}

/** Follows the name beside the watch's reading on a doctor's worklist. */
async function openUrgentPatient(page: Page): Promise<void> {
  const row = page.getByRole('listitem').filter({ hasText: 'Heart rate 162' });
  await row.getByRole('link', { name: /Lindqvist/i }).click();
}

async function signIn(page: Page, person: string): Promise<Page> {
  await page.getByRole('button', { name: person }).click();
  await page.waitForURL(/\/(?:patient|doctor|researcher)$/);
  return page;
}

async function signOut(page: Page): Promise<void> {
  await select(page, 'Sign out');
  await page.getByLabel('Account name').waitFor();
}
