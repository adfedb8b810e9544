/** The examples after a failure, with a scripted SDK. The end-to-end tests run them on real nodes. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { WAIT_MS } from '../../tier.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-example-failures-'));
afterAll(() => rmSync(folder, { recursive: true }));
cpSync(new URL('../../../examples', import.meta.url), folder, { recursive: true });
const write = (file: string, text: string): void => writeFileSync(join(folder, file), text, { mode: 0o755 });
const run = (...words: string[]) =>
  promisify(execFile)(process.execPath, words, { cwd: folder, env: { PATH: folder }, timeout: WAIT_MS });

function install(name: string, source: string): void {
  mkdirSync(join(folder, 'node_modules', name), { recursive: true });
  write(`node_modules/${name}/package.json`, '{"exports":{".":"./index.mjs","./*":"./index.mjs"}}');
  write(`node_modules/${name}/index.mjs`, source);
}
write('package.json', '{"type":"module"}');
install('mqtt', 'export function connectAsync() {}');
install(
  'phr-mesh',
  `export const toHex = String, parseCoveringLetter = () => ({ partOf: '' });
  export function createNativeBackend() {}
  export function directoryStore() {}
  export let derivePersonKeys, nobleBackend, unwrapRoot;
  export const connect = () => ({
    people: { find() {} },
    sharing: {
      received: () => [{ id: 'share', revokedHeight: null, expiresAtMs: Infinity }],
      open: () => ({ terms: { purpose: 'HRESCH' } }),
    },
  });`,
);

async function deviceAt(gateway: RequestListener): Promise<string[]> {
  const server = createServer(gateway);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  write('watch.json', '{"source":"watch","secret":"AA"}');
  return ['device.ts', 'watch.json', `http://127.0.0.1:${server.address().port}`];
}

it('device.ts continues with the gateway’s counter after a lost answer', async () => {
  const device = await deviceAt((request, response) => {
    const replayed = { error: { code: 'replayed', facts: { next: 2 } } };
    void json(request).then(({ readings: [{ n }] }) =>
      response.end(JSON.stringify(n < 2 ? replayed : { next: n + 1 })),
    );
  });
  await expect(run(...device)).rejects.toThrow('refused: replayed');
  expect(readFileSync(join(folder, 'watch.json.next'), 'utf8')).toBe('2');
});

it('device.ts gives up if the gateway does not answer', async () => {
  write(
    'hurry.js',
    'const wait = setTimeout; globalThis.setTimeout = (run, ms) => wait(run, ms >= 30_000 ? 1 : ms);',
  );
  await expect(run('--import', './hurry.js', ...(await deviceAt(() => undefined)))).rejects.toThrow(
    'no answer',
  );
});

it('research-export.ts completes an export that lacked records', async () => {
  const words = ['research-export.ts', '.', 'node', 'package.json', 'account', 'package.json'];
  write('phr', '#!/bin/sh\necho some > share.ndjson; exit 1');
  await expect(run(...words)).rejects.toThrow('was not exported');
  write('phr', '#!/bin/sh\necho all > share.ndjson');
  await run(...words);
  expect(readFileSync(join(folder, 'share.ndjson'), 'utf8')).toBe('all\n');
});

it('pager.ts shows and answers a message that did not open at first', async () => {
  const { Pager } = await import(pathToFileURL(join(folder, 'pager.ts')).href);
  const item = { id: 'a', kind: 'message', person: { name: 'LUND, Ida' }, text: '1 message' };
  const conversation = vi
    .fn(async () => ({ messages: [{ id: 'm', text: 'May I swim?', isWaiting: true }], complete: true }))
    .mockRejectedValueOnce('unreachable');
  const doctor = {
    async start(listener) {
      for (const kind of ['patients', 'time', 'time']) await listener({ kind });
    },
    worklist: { list: () => ({ items: [{ ...item }], complete: true }) },
    chart: () => 'chart',
    messages: { conversation, send: vi.fn() },
  };
  const lines: string[] = [];
  const pager = new Pager(doctor, (line: string) => lines.push(line.trim()));
  await pager.start();
  const heading = '1. LUND, Ida: 1 message';
  expect(lines).toEqual([heading, 'No details: unreachable', heading, '"May I swim?"']);
  await pager.answer(1, 'Yes.');
  expect(doctor.messages.send).toHaveBeenCalledWith('chart', { text: 'Yes.', answers: 'm' });
});
