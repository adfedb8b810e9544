import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { phr } from './run-phr.ts';

it('"phr config show" says where each value comes from', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'phr-config-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  const file = join(directory, 'config.json');
  writeFileSync(
    file,
    JSON.stringify({
      name: 'north',
      listen: ['/ip4/10.0.0.1/tcp/7400'],
      api: { port: 7401 },
      logLevel: 'warn',
    }),
  );
  vi.stubEnv('PHR_API_PORT', '26401');
  const { code, out } = await phr(['config', 'show', '--config', file, '--json']);
  const rows = JSON.parse(out) as { name: string; value: unknown; from: string }[];
  const row = (name: string) => rows.find((one) => one.name === name);
  expect(code).toBe(0);
  expect(row('api.port')).toEqual({ name: 'api.port', value: 26_401, from: 'PHR_API_PORT' });
  expect(row('logLevel')).toMatchObject({ value: 'warn', from: 'file' });
  expect(row('api.host')).toMatchObject({ value: '127.0.0.1', from: 'default' });
  expect(row('api.publicOrigin')).toEqual({ name: 'api.publicOrigin', from: 'not set' });
  expect((await phr(['config', 'show', '--config', file])).out).toMatch(
    /^api\.port +26401 +\(PHR_API_PORT\)$/m,
  );
});
