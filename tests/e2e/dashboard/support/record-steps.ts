/** Steps to the controls that a chart and the list of readers show on request. */
import type { Page } from 'playwright-core';
import { activate } from './keyboard.ts';
import { uiText } from './ui-text.ts';

/** Chooses an entry of the Add menu, which may be under "More". */
export async function chooseFromAddMenu(page: Page, name: string): Promise<void> {
  await activate(page.getByRole('button', { name: uiText('clinical.add'), exact: true }));
  await page.getByRole('menu').waitFor();
  const item = page.getByRole('menuitem', { name, exact: true });
  if (!(await item.isVisible()))
    await page.getByRole('menuitem', { name: uiText('record.more'), exact: true }).press('Enter');
  await item.press('Enter');
}

/** Opens the first line of "Who can read my record" that has this text. */
export async function openReader(page: Page, text: string | RegExp): Promise<void> {
  const line = page.locator('.access-row > details > summary', { hasText: text }).first();
  if (await line.evaluate((summary) => !summary.closest('details')?.open)) await activate(line);
}

/** Opens a patient's choices on an entry's page. */
export const openEntryChanges = (page: Page): Promise<void> =>
  activate(page.getByText(uiText('entry.change.ask')));

/** Opens the panel in which a patient keeps an entry out of shares, or erases it. */
export async function openEntryPrivacy(page: Page): Promise<void> {
  const line = page.locator('summary', { hasText: uiText('record.privacy') });
  if (await line.evaluate((summary) => !summary.closest('details')?.open)) await line.click();
}
