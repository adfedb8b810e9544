/** A web application on its own origin uses the built SDK in Chromium, under a strict content policy. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { ROOT } from '../support/installed-package.ts';
import { DashboardFixture } from './support/dashboard-fixture.ts';

const UNLOCK = { kind: 'passphrase', name: 'maria', passphrase: 'seven storks over the mill' };
const APP_SCRIPT = `
  globalThis.violations = [];
  addEventListener('securitypolicyviolation', (event) => violations.push(event.violatedDirective));
  globalThis.sdk = await import('/sdk.js');
  globalThis.genesis = new Uint8Array(await (await fetch('/genesis.cbor')).arrayBuffer());`;

let world: DashboardFixture;
let node: string;
let port: number;

const app = createServer((request, response) => {
  const [type, body] = {
    '/app.js': ['text/javascript', APP_SCRIPT],
    '/sdk.js': ['text/javascript', readFileSync(join(ROOT, 'lib/client/index.js'))],
    '/genesis.cbor': ['application/cbor', readFileSync(genesisFile(world.dataDir))],
  }[request.url] ?? ['text/html', '<!doctype html><script type="module" src="/app.js"></script>'];
  const policy = `default-src 'none'; script-src 'self'; connect-src 'self' ${node}`;
  response.writeHead(200, { 'Content-Type': type, 'Content-Security-Policy': policy }).end(body);
});

beforeAll(async () => {
  await promisify(execFile)(process.execPath, ['scripts/package/build.ts'], { cwd: ROOT });
  world = await DashboardFixture.open('application origin', 24_700);
  node = world.node().apiUrl;
  await once(app.listen(0, '127.0.0.1'), 'listening');
  ({ port } = app.address());

  const file = nodeFiles(world.dataDir, 'north').config;
  const config = JSON.parse(readFileSync(file, 'utf8'));
  config.api.allowedOrigins = [`http://127.0.0.1:${port}`];
  writeFileSync(file, JSON.stringify(config));
  await world.kill('north');
  await world.restart('north');
});

afterAll(async () => {
  app.close();
  await world?.close();
});

async function openApp(host: string) {
  const window = await world.window();
  await window.page.goto(`http://${host}:${port}/`);
  await expect.poll(() => window.page.evaluate(() => 'genesis' in globalThis)).toBe(true);
  return window;
}

it('an allowed origin signs in by passphrase, writes, reads and follows events without a cookie', async () => {
  const maria = await world.client('maria');
  await maria.people.register({ role: 'patient', home: maria.nodeId });
  await world.approve(toHex(maria.keys.id));
  await maria.account.addPassphrase(UNLOCK);

  const { page, context } = await openApp('127.0.0.1');
  const seen = await page.evaluate(
    async (init) => {
      const client = await sdk.connect({ ...init, genesis });
      const patient = client.keys.id;
      const record = {
        resource: sdk.utf8('71.4 kg'),
        category: 'vital-signs',
        month: '2026-01',
        keywords: ['weight'],
      };
      await client.records.upload({ patient, records: [record] });
      const { hits } = await client.records.search({
        patient,
        categories: ['vital-signs'],
        keywords: 'weight',
      });
      const [{ resource }] = await client.records.openAll(hits);
      await client.account.addPassphrase({ ...init.unlock, name: 'maria2' });
      await client.signOut();

      const events = new EventSource(`${init.node}/api/v1/events`);
      const { data } = await new Promise((resolve) => events.addEventListener('status', resolve));
      events.close();
      const withCookies = await fetch(`${init.node}/api/v1/status`, { credentials: 'include' }).then(
        () => 'read',
        () => 'blocked',
      );
      return {
        text: new TextDecoder().decode(resource),
        name: JSON.parse(data).name,
        withCookies,
        violations,
      };
    },
    { node, unlock: UNLOCK },
  );
  expect(seen).toEqual({ text: '71.4 kg', name: 'north', withCookies: 'blocked', violations: [] });
  expect(await context.cookies()).toEqual([]);
});

it('any other origin gets an error that names the setting', async () => {
  const { page } = await openApp('localhost');
  const message = await page.evaluate(
    (init) => sdk.connect({ ...init, genesis }).catch((error) => error.message),
    { node, unlock: UNLOCK },
  );
  expect(message).toContain(`api.allowedOrigins does not list http://localhost:${port}`);
});
