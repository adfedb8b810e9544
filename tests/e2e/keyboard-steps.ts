import type { Locator, Page } from 'playwright-core';

const PRESSES_MAX = 90;

/** Moves the focus to an element with Tab, and among radio buttons with the arrows, as a person without a mouse does. */
async function reach(target: Locator): Promise<void> {
  const element = await target.first().elementHandle();
  for (let presses = 0; presses < PRESSES_MAX; presses += 1) {
    const key = await element?.evaluate((wanted) => {
      const now = document.activeElement ?? document.body;
      if (now === wanted) return undefined;
      const group = (one: Element): string | null =>
        one.matches('[type=radio]') ? one.getAttribute('name') : null;
      if (group(now) !== null && group(now) === group(wanted)) return 'ArrowDown';
      return now.compareDocumentPosition(wanted) & Node.DOCUMENT_POSITION_FOLLOWING ? 'Tab' : 'Shift+Tab';
    });
    if (key === undefined) return;
    await target.page().keyboard.press(key);
  }
  throw new Error(`the keyboard does not get to ${target.toString()}`);
}

export async function hit(target: Locator, key = 'Enter'): Promise<void> {
  await reach(target);
  await target.page().keyboard.press(key);
}

/** What somebody does on a page with the keyboard alone; things go by the names that a screen reader says. */
export const keyboardOf = (page: Page) => ({
  press: (name: string | RegExp) => hit(page.getByRole('button', { name, exact: true })),
  follow: (name: string | RegExp) => hit(page.getByRole('link', { name, exact: true })),
  menu: (name: string) => hit(page.getByRole('navigation').getByRole('link', { name })),
  choose: (name: string) => hit(page.getByLabel(name, { exact: true }), 'Space'),
  enter: () => page.keyboard.press('Enter'),
  type: async (label: string, text: string): Promise<void> => {
    await reach(page.getByLabel(label, { exact: true }));
    await page.keyboard.type(text);
  },
  /** Until these words are in what has the focus: they are read aloud then, and in sight. */
  hear: (text: string | RegExp) => page.locator(':focus').filter({ hasText: text }).waitFor(),
});
