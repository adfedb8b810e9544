import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';

const MODULE = new URL('../../../cli/system-authorities.ts', import.meta.url).href;
/** `SSL_CERT_FILE` stands for the machine's trust store only on Linux. */
const canRun = process.platform === 'linux' && spawnSync('openssl', ['version']).status === 0;

it.runIf(canRun)("the first request trusts the machine's authorities, and still the extra ones", async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-trust-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const line =
    'req -x509 -newkey ed25519 -nodes -subj /CN=a -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert';
  execFileSync('openssl', line.split(' '), { cwd, stdio: 'ignore' });
  const [cert, key] = ['cert', 'key'].map((name) => readFileSync(join(cwd, name)));
  const server = createServer({ cert, key }, (_, response) => response.end()).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const program = `(await import('${MODULE}')).trustSystemAuthoritiesForFetch();
    console.log(await fetch('https://127.0.0.1:${server.address().port}').then(() => 'trusted', () => 'refused'));`;
  const run = async (env: NodeJS.ProcessEnv) =>
    (
      await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], { cwd, env })
    ).stdout.trim();
  const outcomes = await Promise.all(
    [{}, { SSL_CERT_FILE: 'cert' }, { NODE_EXTRA_CA_CERTS: 'cert' }].map(run),
  );
  expect(outcomes).toEqual(['refused', 'trusted', 'trusted']);
});
