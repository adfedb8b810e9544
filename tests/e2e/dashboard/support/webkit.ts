/** Starts WebKitGTK and sends it WebDriver commands over HTTP. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findWebKit } from '../../../../scripts/browser.ts';
import { findFreeBasePort } from '../../../../scripts/devnet/ports.ts';
import { WAIT_MS } from '../../../tier.ts';
import { retry, webDriverWindow, type EngineWindow } from './webdriver.ts';

const ROUTES = {
  Navigate: ['POST', '/url'],
  FindElements: ['POST', '/elements'],
  IsElementDisplayed: ['GET', '/element/:id/displayed'],
  ElementClick: ['POST', '/element/:id/click'],
  ElementSendKeys: ['POST', '/element/:id/value'],
  ExecuteScript: ['POST', '/execute/sync'],
  TakeScreenshot: ['GET', '/screenshot'],
};

export async function launchWebKit(proxy: URL): Promise<EngineWindow> {
  const programs = findWebKit();
  const home = mkdtempSync(join(tmpdir(), 'phr-webkit-'));
  // Xvfb picks a free display and prints its number.
  const xvfb = spawn(programs.xvfb, ['-displayfd', '1', '-nolisten', 'tcp', '-screen', '0', '1280x1024x24'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const children: ChildProcess[] = [xvfb];
  const stop = async (): Promise<void> => {
    for (const child of children.toReversed()) if (child.kill()) await once(child, 'exit');
    rmSync(home, { recursive: true, force: true, maxRetries: 5 });
  };
  try {
    const [display] = await once(xvfb.stdout, 'data', { signal: AbortSignal.timeout(WAIT_MS) });
    const port = await findFreeBasePort(1, 29_500);
    // LANG is omitted: plots do not load under C.UTF-8, which is not a language.
    const env = { HOME: home, DISPLAY: `:${Number(display)}`, DBUS_SESSION_BUS_ADDRESS: 'disabled:' };
    children.push(spawn(programs.driver, [`--port=${port}`], { env, stdio: 'ignore' }));
    const session = await openSession(`http://127.0.0.1:${port}`, proxy);
    const send = (command, { id, ...parameters }) => {
      const [method, path] = ROUTES[command];
      return request(method, session + path.replace(':id', id), parameters);
    };
    return webDriverWindow(send, async () => {
      try {
        await request('DELETE', session);
      } finally {
        await stop();
      }
    });
  } catch (error) {
    await stop();
    throw error;
  }
}

/** @returns the session's URL */
async function openSession(driver: string, { host }: URL): Promise<string> {
  await retry(() => request('GET', `${driver}/status`));
  const proxy = { proxyType: 'manual', httpProxy: host, sslProxy: host, noProxy: ['*.localhost'] };
  const { sessionId } = await request('POST', `${driver}/session`, {
    capabilities: { alwaysMatch: { proxy } },
  });
  return `${driver}/session/${sessionId}`;
}

async function request(method: string, url: string, body?: object) {
  const signal = AbortSignal.timeout(WAIT_MS);
  const response = await fetch(url, {
    method,
    signal,
    ...(method === 'POST' && { body: JSON.stringify(body) }),
  });
  const { value } = await response.json();
  if (!response.ok) throw new Error(`WebDriver ${method} ${url}: ${value.error}. ${value.message}`);
  return value;
}
