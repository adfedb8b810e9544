import type { FileChooser, Locator, Page } from 'playwright-core';

/** The limit on key presses, which exceeds the number of tab stops on any page. */
const STOPS_MAX = 200;

/**
 * The key that moves the focus towards a control; null if it has the focus, and undefined if the page has
 * re-rendered it. Tab reaches one control of a group, and the arrow keys reach the others.
 */
function keyTowards(control: Element): string | null | undefined {
  if (!control.isConnected) return undefined;
  const here = document.activeElement ?? document.body;
  if (here === control) return null;
  const groupOf = (one: Element): unknown =>
    one instanceof HTMLInputElement && one.type === 'radio' ? one.name : one.closest('[role=tablist]');
  if (groupOf(control) !== null && groupOf(control) === groupOf(here)) return 'ArrowRight';
  const isBefore = here.compareDocumentPosition(control) === Node.DOCUMENT_POSITION_PRECEDING;
  return isBefore ? 'Shift+Tab' : 'Tab';
}

/** Moves the focus to a control with the keyboard, once it is visible and enabled. */
async function tabTo(control: Locator): Promise<void> {
  await control.and(control.page().locator(':not(:disabled, [aria-disabled=true])')).waitFor();
  // Look the control up only once, since finding it by role and name takes longer than a key press.
  let element = await control.elementHandle();
  for (let stops = 0; stops < STOPS_MAX; stops++) {
    const key = await element?.evaluate(keyTowards);
    if (key === null) return;
    if (key === undefined) element = await control.elementHandle();
    else await control.page().keyboard.press(key);
  }
  throw new Error(`the keyboard does not reach ${String(control)}`);
}

/** Activates a link, button, tab or disclosure. */
export async function activate(control: Locator): Promise<void> {
  await tabTo(control);
  await control.page().keyboard.press('Enter');
}

export const press = (within: Page | Locator, name: string): Promise<void> =>
  activate(within.getByRole('button', { name, exact: true }));

/** Selects a check box or a radio button. */
export async function tickCheckbox(control: Locator): Promise<void> {
  await tabTo(control);
  if (!(await control.isChecked())) await control.page().keyboard.press('Space');
}

/**
 * Replaces a field's content. A date is given as `YYYY-MM-DD`, and typed in the US order that the test
 * browser expects.
 */
export async function typeInto(control: Locator, text: string): Promise<void> {
  await tabTo(control);
  const { keyboard } = control.page();
  if ((await control.getAttribute('type')) === 'date') {
    await keyboard.type(text.replace(/^(\d+)-(\d+)-(\d+)$/, '$2$3$1'));
    return;
  }
  await keyboard.press('ControlOrMeta+A');
  await keyboard.insertText(text);
}

/** Presses a key on the first match. */
export async function pressKeyOn(target: Locator, key = 'Enter'): Promise<void> {
  await tabTo(target.first());
  await target.page().keyboard.press(key);
}

/** Keyboard-only actions on a page. Controls are identified by their accessible names. */
export const keyboardUser = (page: Page) => ({
  press: (name: string | RegExp) => pressKeyOn(page.getByRole('button', { name, exact: true })),
  follow: (name: string | RegExp) => pressKeyOn(page.getByRole('link', { name, exact: true })),
  /** Opens an entry of the main menu, and then one of its pages. */
  menu: async (section: string, name?: string): Promise<void> => {
    await pressKeyOn(page.locator('.menu').getByRole('link', { name: section }));
    if (name !== undefined) await pressKeyOn(page.locator('.section-menu').getByRole('link', { name }));
  },
  choose: (name: string) => pressKeyOn(page.getByLabel(name, { exact: true }), 'Space'),
  /** Chooses a file in the system dialog, which the space bar opens. */
  attach: async (label: string, file: Parameters<FileChooser['setFiles']>[0]): Promise<void> => {
    const field = page.getByLabel(label, { exact: true }).and(page.locator(':visible'));
    const [chooser] = await Promise.all([page.waitForEvent('filechooser'), pressKeyOn(field, 'Space')]);
    await chooser.setFiles(file);
  },
  enter: () => page.keyboard.press('Enter'),
  type: async (label: string, text: string): Promise<void> => {
    await tabTo(page.getByLabel(label, { exact: true }).first());
    await page.keyboard.type(text);
  },
  /** Waits until the focused element contains this text, so that it is both announced and visible. */
  hear: (text: string | RegExp) => page.locator(':focus').filter({ hasText: text }).waitFor(),
});

/** Selects an option of a drop-down with the arrow keys. */
export async function pickOption(control: Locator, label: string): Promise<void> {
  await control.getByRole('option', { name: label, exact: true }).waitFor({ state: 'attached' });
  await tabTo(control);
  const { keyboard } = control.page();
  await keyboard.press('Home');
  for (let stops = 0; stops < STOPS_MAX; stops++) {
    if ((await control.locator('option:checked').innerText()) === label) return;
    await keyboard.press('ArrowDown');
  }
  throw new Error(`the keyboard does not reach ${label}`);
}
