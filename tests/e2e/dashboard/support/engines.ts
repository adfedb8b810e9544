/** Chromium, Firefox and WebKit behind one small interface, so that a journey is written once. */
import { launchChromium } from './chromium.ts';
import { launchFirefox } from './firefox.ts';
import type { EngineWindow } from './webdriver.ts';
import { launchWebKit } from './webkit.ts';

/**
 * The browser launchers. Each browser sends all non-local requests to `proxy`, including its own background
 * requests. Only Chromium can apply `resolve`, the rules from `startDelay`.
 */
export const ENGINES: Record<string, (proxy: URL, resolve: string) => Promise<EngineWindow>> = {
  Chromium: chromiumWindow,
  Firefox: launchFirefox,
  WebKit: launchWebKit,
};

async function chromiumWindow(proxy: URL, resolve: string): Promise<EngineWindow> {
  const browser = await launchChromium({ proxyServer: proxy.origin, resolve });
  const context = await browser.newContext({ reducedMotion: 'reduce' });
  const page = await context.newPage();
  const find = (xpath: string) => page.locator(`xpath=${xpath}`).filter({ visible: true }).first();
  return {
    goto: (url) => page.goto(url),
    waitFor: (xpath) => find(xpath).waitFor(),
    click: (xpath) => find(xpath).click(),
    type: (xpath, text) => find(xpath).fill(text),
    select: (xpath, value) => find(xpath).selectOption(value),
    evaluate: (expression) => page.evaluate(expression),
    screenshot: () => page.screenshot({ caret: 'initial' }),
    close: () => browser.close(),
  };
}
