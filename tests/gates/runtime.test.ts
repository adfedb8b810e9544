import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ROOT } from './planted-tree.ts';

describe('an old runtime', () => {
  let directory: string;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'phr-runtime-'));
    const pretend = "Object.defineProperty(process.versions, 'node', { value: process.env.PRETEND });\n";
    await writeFile(join(directory, 'pretend.cjs'), pretend);
    await writeFile(join(directory, 'main.ts'), "const word: string = 'started';\nconsole.log(word);\n");
  });
  afterAll(() => rm(directory, { recursive: true, force: true }));

  const start = (
    version: string,
    more: NodeJS.ProcessEnv,
  ): Promise<{ code: unknown; out: string; said: string }> =>
    new Promise((resolve) => {
      const preload = ['-r', join(directory, 'pretend.cjs'), '-r', join(ROOT, 'scripts/runtime.cjs')];
      const env = { ...process.env, PRETEND: version, PHR_RUNTIME_TRIED: '', ...more };
      execFile(
        process.execPath,
        [...preload, join(directory, 'main.ts')],
        { env },
        (error, stdout, stderr) => {
          resolve({ code: error === null ? 0 : error.code, out: stdout, said: stderr });
        },
      );
    });

  it('is told in one plain sentence what to do', async () => {
    const { code, out, said } = await start('20.20.2', { PHR_RUNTIME_TRIED: '1' });
    expect(code).toBe(1);
    expect(out).toBe('');
    expect(said).toMatch(/^PHR Mesh needs Node 24 or newer and this is v[\d.]+: run `npm ci` [^\n]+\.\n$/);
  });

  it.runIf(existsSync(join(ROOT, 'node_modules/.bin/node')))(
    'hands over to the Node that npm ci brought',
    async () => {
      expect(await start('20.20.2', {})).toEqual({ code: 0, out: 'started\n', said: '' });
    },
  );

  it('is not disturbed when it is new enough', async () => {
    expect(await start('24.0.0', { PHR_RUNTIME_TRIED: '1' })).toEqual({
      code: 0,
      out: 'started\n',
      said: '',
    });
    expect(await start('26.10.0', { PHR_RUNTIME_TRIED: '1' })).toEqual({
      code: 0,
      out: 'started\n',
      said: '',
    });
  });
});
