import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { RunOptions } from 'axe-core';
import type { CDPSession, Page } from 'playwright-core';
import { WAIT_MS } from '../../../tier.ts';

const axeSource = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

export const [PHONE, DESK, WALL] = [360, 1280, 1920];

/** The axe rules that depend on colours. All other rules give the same result in every colour scheme. */
export const AXE_COLOUR_RULES: RunOptions = { runOnly: ['color-contrast', 'link-in-text-block'] };

/** Finds elements that keep our colours in forced-colours mode. Everything else has the system's contrast. */
const OWN_COLOURS = `[...document.body.querySelectorAll('*')].filter((element) =>
  element.checkVisibility() && getComputedStyle(element).forcedColorAdjust === 'none')`;

/** The rule and element of each axe violation within `scope`, an expression that is evaluated in the page. */
export async function axeViolations(
  page: Page,
  rules: RunOptions = {},
  scope = 'document',
): Promise<string[]> {
  // Inject axe through the debugger, which bypasses the content security policy. Do it only once, since axe
  // is half a megabyte.
  if (await page.evaluate('window.axe === undefined')) await page.evaluate(`{ ${axeSource} }`);
  const options = JSON.stringify({ ...rules, resultTypes: ['violations'], reporter: 'no-passes' });
  return await page.evaluate<string[]>(`(async (scope) => scope.length === 0 ? [] :
    (await axe.run(scope, ${options})).violations.flatMap(({ id, nodes }) =>
      nodes.map(({ target }) => id + ': ' + target.join(' '))))(${scope})`);
}

export async function forcedColourViolations(page: Page): Promise<string[]> {
  await page.emulateMedia({ forcedColors: 'active' });
  const faults = await axeViolations(page, AXE_COLOUR_RULES, OWN_COLOURS);
  await page.emulateMedia({ forcedColors: 'none' });
  return faults;
}

const debuggers = new WeakMap<Page, CDPSession>();

/**
 * Painting a page costs as much as checking it, so the page is laid out in full but painted in a tiny window.
 * The mouse does not work in that window.
 */
export const TINY_WINDOW = { width: 96, height: 45 };

export async function setLayoutWidth(page: Page, width: number): Promise<void> {
  const session = debuggers.get(page) ?? (await page.context().newCDPSession(page));
  debuggers.set(page, session);
  const metrics = {
    width,
    height: 900,
    deviceScaleFactor: 1,
    mobile: false,
    dontSetVisibleSize: true,
    scale: TINY_WINDOW.width / WALL,
  };
  await session.send('Emulation.setDeviceMetricsOverride', metrics);
}

export async function findOverflow(page: Page, width: number): Promise<string[]> {
  await setLayoutWidth(page, width);
  const fits = `innerWidth === ${width} && document.documentElement.scrollWidth <= innerWidth`;
  if (await page.evaluate(fits)) return [];
  // Graphics are redrawn for the new width after a moment.
  return await page
    .waitForFunction((at) => innerWidth === at && document.documentElement.scrollWidth <= at, width, {
      timeout: WAIT_MS,
    })
    .then(
      () => [],
      () => [`wider than a window of ${width}`],
    );
}

/** The captions of the tables that scroll sideways, or reach beyond a box that holds them. */
export const findClippedTables = (page: Page): Promise<string[]> =>
  page.evaluate(() =>
    [...document.querySelectorAll('table')].flatMap((table) => {
      if (!table.checkVisibility() || table.closest('.hidden') !== null) return [];
      const { left, right } = table.getBoundingClientRect();
      let isClipped = table.scrollWidth > table.clientWidth + 1;
      for (let box = table.parentElement; box !== null; box = box.parentElement) {
        const outer = box.getBoundingClientRect();
        // A box with `display: contents` has no size.
        isClipped ||= outer.width > 0 && (left < outer.left - 1 || right > outer.right + 1);
      }
      return isClipped ? [table.caption?.textContent ?? table.className] : [];
    }),
  );

/** The words of a table's buttons and allergies that are broken across two lines. */
export const findWrappedLabels = (page: Page): Promise<string[]> =>
  page.evaluate(() =>
    [...document.querySelectorAll('.table :is(.button, .ward-allergies *)')].flatMap(({ firstChild: text }) =>
      text instanceof Text
        ? [...text.data.matchAll(/\p{L}+/gu)].flatMap(({ 0: word, index }) => {
            const range = new Range();
            range.setStart(text, index);
            range.setEnd(text, index + word.length);
            return new Set([...range.getClientRects()].map(({ top }) => top)).size > 1 ? [word] : [];
          })
        : [],
    ),
  );

/** Switches the page's language with its own selector, which does not offer the pseudo-locale. */
export async function switchLanguage(page: Page, language: 'en' | 'ar' | 'pseudo'): Promise<void> {
  await page.evaluate(async (value) => {
    const list = document.querySelector<HTMLSelectElement>('.language select');
    if (list === null) throw new Error('no list of languages');
    // The app sets this attribute after every language change, once the translations have loaded.
    const spoken = new Promise((resolve) =>
      new MutationObserver(resolve).observe(document.documentElement, { attributeFilter: ['dir'] }),
    );
    const option = new Option('', value, true, true);
    list.append(option);
    list.dispatchEvent(new Event('change', { bubbles: true }));
    option.remove();
    await spoken;
    await new Promise((resolve) => void setTimeout(resolve));
  }, language);
}

/** The visible words of the page, each with its font size and its distance from the top, in pixels. */
export const visibleWords = (page: Page) =>
  page.evaluate(() => {
    const words: { word: string; size: number; top: number }[] = [];
    for (const element of document.body.querySelectorAll('*')) {
      if (!element.checkVisibility({ opacityProperty: true }) || element.closest('.hidden, .skip')) continue;
      const size = Number.parseFloat(getComputedStyle(element).fontSize);
      for (const text of [...element.childNodes].filter((node) => node instanceof Text))
        for (const { 0: word, index } of text.data.matchAll(/[\p{L}\p{N}]\S*/gu)) {
          const range = new Range();
          range.setStart(text, index);
          range.setEnd(text, index + word.length);
          const { top, width } = range.getBoundingClientRect();
          if (width > 0) words.push({ word, size, top: top + scrollY });
        }
    }
    return words;
  });
