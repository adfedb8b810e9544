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

export const retry = <T>(attempt: () => T | Promise<T>): Promise<T> =>
  vi.waitFor(attempt, { timeout: WAIT_MS, interval: 200 });

/** @param send runs a command with its parameters, and resolves to its value */
export function webDriverWindow(send, close: () => Promise<void>): EngineWindow {
  const find = async (xpath: string): Promise<string> => {
    for (const { [ELEMENT_KEY]: id } of await send('FindElements', { using: 'xpath', value: xpath }))
      if (await send('IsElementDisplayed', { id })) return id;
    throw new Error(`Nothing visible matches ${xpath}`);
  };
  const click = (xpath: string) => retry(async () => send('ElementClick', { id: await find(xpath) }));
  return {
    goto: (url) => send('Navigate', { url }),
    waitFor: (xpath) => retry(() => find(xpath)),
    click,
    type: (xpath, text) => retry(async () => send('ElementSendKeys', { id: await find(xpath), text })),
    select: (xpath, value) => click(`${xpath}/option[@value="${value}"]`),
    evaluate: (expression) => send('ExecuteScript', { script: `return ${expression}`, args: [] }),
    screenshot: async () => Buffer.from(await send('TakeScreenshot', {}), 'base64'),
    close,
  };
}
