import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { request as forward, type RequestListener } from 'node:http';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll } from '../../../scripts/devnet/poll.ts';
import { CREDENTIALS } from './test-bucket.ts';

const HOST = '127.0.0.1';

export const hasSeaweed = (): boolean => spawnSync('weed', ['version']).error === undefined;

/** Starts SeaweedFS on loopback, without telemetry. `backend` forwards a request to it unchanged. */
export async function startSeaweed(): Promise<{ backend: RequestListener; stop(): Promise<void> }> {
  const directory = mkdtempSync(join(tmpdir(), 'phr-seaweed-'));
  const credentials = [{ accessKey: CREDENTIALS.accessKeyId, secretKey: CREDENTIALS.secretAccessKey }];
  writeFileSync(
    join(directory, 's3.json'),
    JSON.stringify({ identities: [{ name: 'test', credentials, actions: ['Admin'] }] }),
  );
  // Each bucket would otherwise take seven volumes.
  writeFileSync(join(directory, 'master.toml'), '[master.volume_growth]\ncopy_1 = 1\n');
  const flags = ['s3', 'master', 'volume', 'filer'].flatMap((part) => [
    `-${part}.port`,
    `-${part}.port.grpc`,
  ]);
  const ports = await freePorts(flags.length);
  const [port] = ports;
  const child = spawn(
    'weed',
    [
      `-logdir=${directory}`,
      'server',
      `-dir=${directory}`,
      `-ip=${HOST}`,
      `-ip.bind=${HOST}`,
      '-master.telemetry=false',
      '-master.peers=none',
      '-master.volumeSizeLimitMB=512',
      '-volume.max=200',
      '-s3',
      '-s3.config=s3.json',
      '-s3.port.iceberg=0',
      `-s3.localSocket=${join(directory, 's3.sock')}`,
      `-filer.localSocket=${join(directory, 'filer.sock')}`,
      ...flags.map((flag, i) => `${flag}=${ports[i]}`),
    ],
    { cwd: directory, stdio: 'ignore', env: { PATH: process.env['PATH'], HOME: directory } },
  );
  const exited = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
    rmSync(directory, { recursive: true, force: true });
  };
  if (!(await poll(() => fetch(`http://${HOST}:${port}/`).catch(() => undefined), { timeoutMs: 90_000 }))) {
    await stop();
    throw new Error('SeaweedFS did not start');
  }
  const backend: RequestListener = (request, response) => {
    const { method, url: path, headers } = request;
    const upstream = forward({ host: HOST, port, method, path, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    request.pipe(upstream).on('error', () => response.destroy());
  };
  return { backend, stop };
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, HOST));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}
