import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { plainNeedles } from '../../../scripts/devnet/canary/needles.ts';
import { prepareRecorder, resetTraffic, scanTraffic } from '../../../scripts/devnet/canary/traffic.ts';

let dataDir: string;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'phr traffic-'));
  resetTraffic(dataDir, true);
});
afterEach(() => rmSync(dataDir, { recursive: true }));

const scan = () => scanTraffic(dataDir, plainNeedles('penicillin'));

function start(program: string, bytesMax?: number) {
  const child = spawn(process.execPath, [...prepareRecorder(dataDir, 'north', bytesMax), '-e', program]);
  onTestFinished(() => void child.kill());
  return child;
}

/** Runs `writes` on a `socket` in a recorded process, which is then killed at once. Returns what arrived. */
async function sendAndDie(writes: string, bytesMax?: number): Promise<Buffer> {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  start(
    `const socket = new net.Socket().connect(${port}, '127.0.0.1', () => { ${writes}; process.kill(process.pid, 'SIGKILL'); })`,
    bytesMax,
  );
  return await buffer((await once(server, 'connection'))[0]);
}

it('records every byte that a killed process sent, however it was written', async () => {
  const arrived = await sendAndDie(`socket.write('pe');
    socket.cork(); socket.write(Buffer.from('ni')); socket.write('6369', 'hex'); socket.uncork();
    socket.end('llin')`);
  expect(String(arrived)).toBe('penicillin');
  expect(scan()).toMatchObject({ hits: [{ offset: 0 }], bytes: arrived.length, skipped: [] });
});

it('records a request from an unrecorded client before the server handles it', async () => {
  const child = start(`http.createServer(() => process.kill(process.pid, 'SIGKILL'))
    .listen(0, '127.0.0.1', function () { process.stdout.write(String(this.address().port)); })`);
  const [port] = await once(child.stdout, 'data');
  await expect(fetch(`http://127.0.0.1:${port}/penicillin`)).rejects.toThrow('fetch failed');
  expect(scan()).toMatchObject({ hits: [{ encoding: 'utf-8' }], skipped: [] });
});

it('stops at its limit and reports the gap, without disturbing the traffic', async () => {
  const arrived = await sendAndDie("socket.write('take '); socket.write('penicillin')", 5);
  expect(String(arrived)).toBe('take penicillin');
  expect(scan()).toMatchObject({ hits: [], bytes: 5, skipped: [expect.stringContaining('north')] });
});

it('reports a process that never loaded the recorder', () => {
  prepareRecorder(dataDir, 'north');
  expect(scan().skipped).toHaveLength(1);
});

it('records nothing in an ordinary devnet, even in the folder of an earlier demo', () => {
  resetTraffic(dataDir, false);
  expect(prepareRecorder(dataDir, 'north')).toEqual([]);
});
