import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { utf8 } from '#crypto';
import { createBuildManifest } from '../../../dashboard/build-manifest.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { phr } from './run-phr.ts';

/** Verifies a release of one page at a server that answers with this status, after `limited` requests to wait. */
async function verify(
  status: number,
  words: string[] = [],
  signal = new AbortController().signal,
  limited = 0,
) {
  const server = createServer((_, response) => {
    if (limited-- > 0) response.writeHead(429, { 'retry-after': '0' }).end();
    else response.writeHead(status).end('page');
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const manifest = join(scratchDirectory(), 'manifest.json');
  writeFileSync(manifest, JSON.stringify(createBuildManifest(new Map([['/', utf8('page')]]))));
  const node = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return await phr(['dashboard', 'verify', '--node', node, '--manifest', manifest, ...words], { signal });
}

it.each([
  [200, 0],
  [302, 1],
  [403, 4],
  [404, 1],
  [429, 4],
  [500, 4],
  [502, 4],
])('phr dashboard verify turns the status %i into exit code %i', async (status, code) => {
  expect(await verify(status)).toMatchObject({ code });
});

it.each([
  [421, 'api.publicOrigin'],
  [403, 'status 403'],
])('phr dashboard verify explains the status %i, and claims no difference', async (status, text) => {
  const { out, err } = await verify(status);
  expect([out, err.replaceAll(/\s+/g, ' ')]).toEqual(['', expect.stringContaining(text)]);
});

it.each([
  [3, 0],
  [4, 4],
])('phr dashboard verify is asked to wait %i times, and exits with %i', async (limited, code) => {
  expect(await verify(200, [], undefined, limited)).toMatchObject({ code });
});

it('phr dashboard verify reports an interruption', async () => {
  expect(await verify(200, [], AbortSignal.abort())).toMatchObject({ code: 130 });
});

it('phr dashboard verify needs no sign-in because of PHR_ACCOUNT', async () => {
  vi.stubEnv('PHR_ACCOUNT', 'maria');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await verify(200)).toMatchObject({ code: 0 });
});

it.each(['--keystore', '--account', '--recovery-code-file'])(
  'phr dashboard verify tries to sign in with %s',
  async (option) => {
    expect(await verify(200, [option, 'maria'])).toMatchObject({
      code: 2,
      err: expect.stringContaining('--genesis'),
    });
  },
);
