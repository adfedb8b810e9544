/** The built `phr` and its devnet on machines that differ from a Linux server. The tests share one devnet's data. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { NODE_FLAGS } from '../../scripts/devnet/processes/command-line.ts';
import { stopNodes } from '../../scripts/devnet/processes/lifecycle.ts';
import { aliveProcesses, requireDevnetState } from '../../scripts/devnet/state-file.ts';

const PHR = join(import.meta.dirname, '../../lib/node/phr.cjs');
const NODE_OPTIONS = `-r "${join(import.meta.dirname, 'support/other-machine.cjs')}"`;
const cwd = mkdtempSync(join(tmpdir(), 'phr My Projects é '));
const dataDir = join(cwd, '.devnet');
const config = join(dataDir, 'north/config.json');
const UP = ['devnet', 'up', '--nodes', '2', '--port', String(await findFreeBasePort(2, 29_000))];

function phr(words, env = {}, options = {}) {
  const child = spawn(process.execPath, [PHR, ...words], {
    cwd,
    env: { ...process.env, _: '', LC_ALL: 'C', NODE_OPTIONS, PHR_IMITATE: 'proc', ...env },
    ...options,
  });
  onTestFinished(() => void child.kill());
  const run = { child, text: '', done: once(child, 'close').then(([code]) => ({ code, text: run.text })) };
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (bytes) => (run.text += bytes));
  return run;
}
const alive = () => aliveProcesses(requireDevnetState(dataDir)).map(({ name }) => name);

afterAll(async () => {
  await stopNodes(dataDir);
  rmSync(cwd, { recursive: true });
});

it('refuses a single node before it writes anything', async () => {
  expect((await phr(['devnet', 'up', '--nodes', '1']).done).text).toMatch(/--nodes.* 2 /);
  expect(existsSync(dataDir)).toBe(false);
});

it("bypasses a company's proxy, and ends its nodes when the terminal closes", async () => {
  let proxied = 0;
  const proxy = createServer((socket) => {
    proxied += 1;
    socket.destroy();
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void proxy.close());
  await once(proxy, 'listening');
  const env = {
    NODE_USE_ENV_PROXY: '1',
    http_proxy: `http://127.0.0.1:${proxy.address().port}`,
    no_proxy: 'intranet.test',
  };
  const up = phr(UP, env);
  await expect.poll(() => up.text).toContain('Ctrl-C');
  expect((await phr(['status', '--config', config], env).done).text).toContain('working');
  expect((await phr(['doctor', '--config', config], env).done).text).toContain('leads to this node');
  expect(proxied).toBe(0);

  expect(alive()).toEqual(['north', 'east']);
  up.child.stdout.destroy();
  up.child.kill('SIGHUP');
  await up.done;
  expect(alive()).toEqual([]);
});

it('outlives the terminal with the streams that nohup leaves, and is stopped by its command lines', async () => {
  const up = phr(UP, {}, { stdio: 'ignore' });
  await expect.poll(alive).toEqual(['north', 'east']);
  up.child.kill('SIGHUP');
  await expect.poll(async () => (await phr(['status', '--config', config]).done).text).toContain('working');
  symlinkSync(dataDir, join(cwd, 'link'));
  expect((await phr(['devnet', 'down', '--data', 'link']).done).text).toContain('ended north, east');
  up.child.kill();
  await up.done;
});

it.each([
  ["has opened the node's file", [], config],
  ['is a node of another devnet', NODE_FLAGS, join(dataDir, 'demo/north/config.json')],
])("reports and spares a program with a node's old pid that %s", async (_, flags, file) => {
  const other = spawn(process.execPath, [
    ...flags,
    '-e',
    'process.stdin.resume()',
    'start',
    '--config',
    file,
  ]);
  const exited = once(other, 'exit');
  const stateFile = join(dataDir, 'devnet.json');
  const state = JSON.parse(readFileSync(stateFile, 'utf8'));
  expect(state.processes.north).toEqual({ pid: expect.any(Number), startTicks: null });
  state.processes.north.pid = other.pid;
  writeFileSync(stateFile, JSON.stringify(state));
  for (const words of [['down'], ['fault', 'kill', 'north']])
    expect((await phr(['devnet', ...words]).done).text).toContain(`pid ${other.pid} was left alone`);
  other.stdin.end();
  expect(await exited).toEqual([0, null]);
});

it.each([
  ['start', '--config', config],
  ['doctor', '--config', config],
  ['devnet', 'demo', '--keep'],
])('phr %s names the glibc that it needs', async (...words) => {
  const { code, text } = await phr(words, { PHR_IMITATE: 'glibc' }).done;
  expect(text).toMatch(/needs\s+glibc\s+2\.33/);
  expect(text).not.toMatch(/^\s+at /m);
  expect(code).not.toBe(0);
});

it('sets a node up for a user without a name', async () => {
  for (const name of ['one', 'two']) writeFileSync(join(cwd, name), `the long passphrase ${name}\n`);
  const words = 'setup --name north --announce 127.0.0.1 --passphrase-file one --passphrase-file two'.split(
    ' ',
  );
  expect(await phr(words, { PHR_IMITATE: 'passwd' }).done).toMatchObject({ code: 0 });
});
