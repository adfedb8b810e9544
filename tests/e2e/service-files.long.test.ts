/** Validates the files that `phr setup` writes and the Compose file with the tools that will read them. */
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ROOT } from './support/installed-package.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-services-'));
const directory = join(folder, 'our node');
const lacks = (program: string): boolean => spawnSync(program, ['--version']).error !== undefined;

function run(program: string, ...words: string[]) {
  const { status, stdout, stderr } = spawnSync(program, words, { cwd: folder, encoding: 'utf8' });
  return { status, stdout, stderr };
}

beforeAll(() => {
  const phr = (...words: string[]) => run(process.execPath, join(ROOT, 'cli/main.ts'), ...words);
  phr('init', '--name', 'north', '--dir', directory, '--announce', 'phr.north.example');
  const { status } = phr('setup', '--config', join(directory, 'config.json'), '--backup', '/mnt/100% safe');
  if (status !== 0) throw new Error('phr setup failed');
});
afterAll(() => rmSync(folder, { recursive: true }));

it.skipIf(lacks('systemd-analyze'))('systemd accepts the units without a warning', () => {
  const units = globSync('phr-*.{service,timer}', { cwd: directory }).map((name) => join(directory, name));
  expect(units).toHaveLength(6);
  const verify = () => run('systemd-analyze', 'verify', '--recursive-errors=no', ...units);
  expect(verify()).toEqual({ status: 0, stdout: '', stderr: '' });
  const timer = join(directory, 'phr-backup-verify.timer');
  writeFileSync(timer, readFileSync(timer, 'utf8').replace('Sun', 'Sunny'));
  expect(verify().status).not.toBe(0);
});

it.skipIf(lacks('promtool'))('Prometheus accepts the configuration and the alert rules', () => {
  const { status, stdout } = run('promtool', 'check', 'config', join(directory, 'phr-prometheus.yml'));
  expect([status, stdout]).toEqual([0, expect.stringMatching(/SUCCESS: \d\d rules found/)]);
});

it.skipIf(lacks('docker-compose') || lacks('promtool'))(
  'Compose and its Prometheus accept the Compose file',
  () => {
    const file = join(ROOT, 'scripts/package/compose.yaml');
    const { stdout, ...outcome } = run('docker-compose', '--file', file, 'config', '--format', 'json');
    expect(outcome).toEqual({ status: 0, stderr: '' });
    const { services, configs } = JSON.parse(stdout);
    const rules = services.prometheus.volumes.find(({ target }) => target === '/etc/prometheus/alerts.yml');
    writeFileSync(join(folder, 'alerts.yml'), readFileSync(rules.source));
    writeFileSync(join(folder, 'prometheus.yml'), configs.prometheus.content);
    expect(run('promtool', 'check', 'config', 'prometheus.yml').status).toBe(0);
  },
);
