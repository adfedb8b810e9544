import type { FileChooser, Locator, Page } from 'playwright-core';

/** More stops than any page of a journey has. */
const STOPS_MAX = 200;

/**
 * The key that brings the focus nearer to a control; null when it is there, undefined when the page has drawn it anew. Of a
 * group Tab reaches one, and arrows the others.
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

/** Brings the focus to a control as somebody without a mouse does, once it can be seen and used. */
async function tabTo(control: Locator): Promise<void> {
  await control.and(control.page().locator(':not(:disabled, [aria-disabled=true])')).waitFor();
  // Looked for once: to find it by role and name takes longer than a key.
  let element = await control.elementHandle();
  for (let stops = 0; stops < STOPS_MAX; stops++) {
    const key = await element?.evaluate(keyTowards);
    if (key === null) return;
    if (key === undefined) element = await control.elementHandle();
    else await control.page().keyboard.press(key);
  }
  throw new Error(`the keyboard does not reach ${String(control)}`);
}

/** A link, a button, a tab, or what opens details. */
export async function activate(control: Locator): Promise<void> {
  await tabTo(control);
  await control.page().keyboard.press('Enter');
}

export const press = (within: Page | Locator, name: string): Promise<void> =>
  activate(within.getByRole('button', { name, exact: true }));

/** A check box, or one of several choices. */
export async function tickCheckbox(control: Locator): Promise<void> {
  await tabTo(control);
  if (!(await control.isChecked())) await control.page().keyboard.press('Space');
}

/** In the place of what stands there. A day is given as `YYYY-MM-DD`, and typed as the American browser of the tests asks. */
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

/** A key on the first of these. */
export async function pressKeyOn(target: Locator, key = 'Enter'): Promise<void> {
  await tabTo(target.first());
  await target.page().keyboard.press(key);
}

/** What somebody does on a page with the keyboard alone; things go by the names that a screen reader says. */
export const keyboardUser = (page: Page) => ({
  press: (name: string | RegExp) => pressKeyOn(page.getByRole('button', { name, exact: true })),
  follow: (name: string | RegExp) => pressKeyOn(page.getByRole('link', { name, exact: true })),
  /** An entry of the main menu, and then one of its pages. */
  menu: async (section: string, name?: string): Promise<void> => {
    await pressKeyOn(page.locator('.menu').getByRole('link', { name: section }));
    if (name !== undefined) await pressKeyOn(page.locator('.section-menu').getByRole('link', { name }));
  },
  choose: (name: string) => pressKeyOn(page.getByLabel(name, { exact: true }), 'Space'),
  /** In the dialogue of the system, which the space bar opens. */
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
  /** Until these words are in what has the focus: they are read aloud then, and in sight. */
  hear: (text: string | RegExp) => page.locator(':focus').filter({ hasText: text }).waitFor(),
});

/** An entry of a drop-down, by the arrows. */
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
