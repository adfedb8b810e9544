/**
 * The few W3C WebDriver commands that a journey needs. Playwright drives neither Debian's Firefox nor its WebKit, and other
 * WebDriver clients need geckodriver, which Debian 12 lacks.
 */
import { vi } from 'vitest';
import { WAIT_MS } from '../../../tier.ts';

/** One window with an empty profile. A method that takes an XPath waits for a visible match. */
export interface EngineWindow {
  goto(url: string): Promise<unknown>;
  waitFor(xpath: string): Promise<unknown>;
  click(xpath: string): Promise<unknown>;
  type(xpath: string, text: string): Promise<unknown>;
  select(xpath: string, value: string): Promise<unknown>;
  evaluate(expression: string): Promise<unknown>;
  screenshot(): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** The name under which WebDriver returns an element's id. */
const ELEMENT_KEY = 'element-6066-11e4-a52e-4f735466cecf';

/**
 * A driver clicks where it last measured the element, and reports success even if the page has moved since. This script
 * cancels a click that lands elsewhere, and leaves `awaitsClick` set until one hits.
 */
const AIM = `
  const [element] = arguments;
  window.awaitsClick = true;
  window.aim?.abort();
  window.aim = new AbortController();
  const judge = (event) => {
    window.awaitsClick = !element.contains(event.target);
    if (!window.awaitsClick) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  addEventListener('click', judge, { capture: true, once: true, signal: window.aim.signal });`;

export const retry = <T>(attempt: () => T | Promise<T>): Promise<T> =>
  vi.waitFor(attempt, { timeout: WAIT_MS, interval: 200 });

/** @param send runs a command with its parameters, and resolves to its value */
export function webDriverWindow(send, close: () => Promise<void>): EngineWindow {
  const evaluate = (expression: string) =>
    send('ExecuteScript', { script: `return ${expression}`, args: [] });
  const find = async (xpath: string): Promise<string> => {
    for (const { [ELEMENT_KEY]: id } of await send('FindElements', { using: 'xpath', value: xpath }))
      if (await send('IsElementDisplayed', { id })) return id;
    const shown = await evaluate('`${location.pathname}: ${document.querySelector("main")?.innerText}`');
    throw new Error(`Nothing visible matches ${xpath} on ${shown}`);
  };
  const click = async (xpath: string): Promise<void> => {
    const id = await find(xpath);
    await send('ExecuteScript', { script: AIM, args: [{ [ELEMENT_KEY]: id }] });
    await send('ElementClick', { id });
    if (await evaluate('window.awaitsClick')) throw new Error(`The click missed ${xpath}`);
  };
  return {
    goto: (url) => send('Navigate', { url }),
    waitFor: (xpath) => retry(() => find(xpath)),
    click: (xpath) => retry(() => click(xpath)),
    type: (xpath, text) => retry(async () => send('ElementSendKeys', { id: await find(xpath), text })),
    select: (xpath, value) =>
      retry(async () => send('ElementClick', { id: await find(`${xpath}/option[@value="${value}"]`) })),
    evaluate,
    screenshot: async () => Buffer.from(await send('TakeScreenshot', {}), 'base64'),
    close,
  };
}
