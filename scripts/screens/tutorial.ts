/** Follows docs/TUTORIAL.md in a browser, selecting only what the tutorial names. It needs a fresh `clinic` scenario. */
import type { Page } from 'playwright-core';

export const TUTORIAL_ACCOUNTS = ['alice-berg', 'elena-petrova', 'ove-lindqvist'] as const;

interface TutorialDriver {
  signIn: (account: (typeof TUTORIAL_ACCOUNTS)[number]) => Promise<Page>;
  capture: (page: Page, name: string) => Promise<void>;
}

export async function followTutorial({ signIn, capture }: TutorialDriver): Promise<void> {
  const alice = await signIn('alice-berg');
  await select(alice, 'Patients');
  await openPatient(alice);
  await alice.getByRole('link', { name: 'Open your worklist' }).waitFor();
  await select(alice, 'Add', 'Laboratory result');
  await alice.getByLabel('Test', { exact: true }).selectOption('Ferritin');
  await alice.getByLabel('Result', { exact: true }).fill('18');
  await alice.getByLabel('Unit', { exact: true }).selectOption('ng/mL');
  await capture(alice, 'write');
  await select(alice, 'Save');
  await alice.getByText('Saved to the record').first().waitFor();

  await select(alice, 'Done', 'Share');
  const colleague = await alice.locator('option', { hasText: /Petrova/i }).getAttribute('value');
  await alice.getByLabel('Share with', { exact: true }).selectOption(colleague);
  await capture(alice, 'share');
  await select(alice, 'Share now');
  await alice.getByText('Records shared').first().waitFor();
  await select(alice, 'Sign out');
  await alice.getByLabel('Account name').waitFor();

  const elena = await signIn('elena-petrova');
  await select(elena, 'Patients');
  await openPatient(elena);
  await select(elena, 'Timeline');
  await elena.getByLabel('Search this record').fill('ferritin');
  await elena.keyboard.press('Enter');
  await elena.getByText('1 record with “ferritin”').first().waitFor();
  await capture(elena, 'find');

  const ove = await signIn('ove-lindqvist');
  await select(ove, 'Sharing', 'Who has seen my data');
  await ove
    .getByText(/Petrova.* opened/i)
    .first()
    .waitFor();
  await capture(ove, 'audit');
  await select(ove, 'Who can read my record');
  await ove.getByRole('button', { name: /Stop sharing.*Petrova/i }).click();
  await ove.locator('dialog[open]').getByRole('button', { name: 'Stop sharing' }).click();
  await ove.getByText('Access updated').first().waitFor();
  await elena.reload();
  await elena.getByText('This share has ended').first().waitFor();
}

async function select(page: Page, ...labels: string[]): Promise<void> {
  for (const label of labels) {
    const controls = page.locator('a, button, summary').getByText(label, { exact: true });
    await controls.filter({ visible: true }).first().click();
  }
}

async function openPatient(page: Page): Promise<void> {
  await page.getByRole('heading', { level: 1, name: 'Patients' }).waitFor();
  await page
    .getByRole('main')
    .getByRole('link', { name: /Lindqvist/i })
    .first()
    .click();
}
