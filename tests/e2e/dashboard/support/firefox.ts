/** Starts Firefox and sends it WebDriver commands over Marionette, its built-in remote protocol. */
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFirefox } from '../../../../scripts/browser.ts';
import { WAIT_MS } from '../../../tier.ts';
import { retry, webDriverWindow, type EngineWindow } from './webdriver.ts';

export async function launchFirefox(proxy: URL): Promise<EngineWindow> {
  const program = findFirefox();
  const profile = mkdtempSync(join(tmpdir(), 'phr-firefox-'));
  writeFileSync(join(profile, 'user.js'), preferences(proxy));
  const firefox = spawn(program, ['--headless', '--marionette', '--no-remote', '--profile', profile], {
    env: { HOME: profile, PATH: process.env['PATH'], MOZ_CRASHREPORTER_DISABLE: '1' },
    stdio: 'ignore',
  });
  const stop = async (): Promise<void> => {
    if (firefox.kill()) await once(firefox, 'exit');
    rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
  };
  try {
    const portFile = join(profile, 'MarionetteActivePort');
    const send = connectMarionette(await retry(() => JSON.parse(readFileSync(portFile, 'utf8'))));
    await send('NewSession', {});
    return webDriverWindow(send, stop);
  } catch (error) {
    await stop();
    throw error;
  }
}

function preferences({ hostname, port }: URL): string {
  return Object.entries({
    'marionette.port': 0,
    'network.proxy.type': 1,
    'network.proxy.http': hostname,
    'network.proxy.http_port': Number(port),
    'network.proxy.ssl': hostname,
    'network.proxy.ssl_port': Number(port),
    // Neither a failed request nor a DNS lookup may bypass the proxy.
    'network.proxy.allow_bypass': false,
    'network.proxy.failover_direct': false,
    'network.connectivity-service.enabled': false,
    'network.dns.native-is-localhost': true,
    'network.dns.native_https_query': false,
    'network.trr.mode': 5,
  })
    .map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`)
    .join('');
}

/** Messages are framed as `<byte length>:<JSON>`. A command is `[0, id, name, parameters]`, a reply `[1, id, error, result]`. */
function connectMarionette(port: number) {
  const socket = connect(port, '127.0.0.1');
  const replies = new EventEmitter();
  let received = Buffer.alloc(0);
  let lastId = 0;
  socket.on('error', (error) => replies.emit(String(lastId), error));
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    while (received.includes(':')) {
      const start = received.indexOf(':') + 1;
      const end = start + Number(received.toString('utf8', 0, start - 1));
      if (received.length < end) return;
      const message = JSON.parse(received.toString('utf8', start, end));
      received = received.subarray(end);
      // The first message is a greeting.
      if (Array.isArray(message)) replies.emit(String(message[1]), message[2], message[3]);
    }
  });
  return async (command: string, parameters: object) => {
    const message = JSON.stringify([0, ++lastId, `WebDriver:${command}`, parameters]);
    socket.write(`${Buffer.byteLength(message)}:${message}`);
    const [error, result] = await once(replies, String(lastId), { signal: AbortSignal.timeout(WAIT_MS) });
    if (error !== null) throw new Error(`Marionette ${command}: ${error.message}`);
    return Array.isArray(result) ? result : result.value;
  };
}
