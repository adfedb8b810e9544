import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { NodeStatus } from '#node/api';
import { startListening } from '../../../dashboard/http-listener.ts';
import { tlsFiles } from '../tls-files.ts';
import { eventually, startTestDashboard, type TestDashboard } from './harness.ts';

const FIXTURES = tlsFiles();
const NAME = 'phr.hospital.example';
const LOOK_MS = 60_000;
let folder: string;
let served: TestDashboard | undefined;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'phr-tls-'));
});
afterEach(async () => {
  await served?.dashboard.stop();
  served = undefined;
  rmSync(folder, { recursive: true, force: true });
});

const put = (file: string, as: string): void => copyFileSync(join(FIXTURES, file), join(folder, as));

async function serve(certificate: string, key = certificate, port = 0): Promise<TestDashboard> {
  put(`${certificate}.pem`, 'tls.pem');
  put(`${key}.key`, 'tls.key');
  const tls = {
    certificate: join(folder, 'tls.pem'),
    key: join(folder, 'tls.key'),
    host: '127.0.0.1',
    port,
  };
  return (served = await startTestDashboard({ options: { publicOrigin: `https://${NAME}`, tls } }));
}
const eventsOf = ({ logger }: TestDashboard): string[] => logger.lines.map(({ event }) => event);
const portOf = ({ logger }: TestDashboard): number =>
  Number(logger.lines.find(({ event }) => event === 'tls-started')?.facts['tlsPort']);
const faultsOf = async (node: TestDashboard) =>
  ((await node.ask({ path: '/api/v1/status/details' })).json() as NodeStatus).unusableSettings;

function statusAt(port: number, host: string): Promise<number | undefined> {
  return new Promise((done, failed) => {
    const options = { port, host: '127.0.0.1', path: '/api/v1/status', headers: { host }, agent: false };
    request({ ...options, rejectUnauthorized: false }, (answer) => done(answer.resume().statusCode))
      .once('error', failed)
      .end();
  });
}

/** The expiry date of the certificate that the server presents. */
function lastDayAt(port: number): Promise<string> {
  return new Promise((done, failed) => {
    const socket: TLSSocket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
      done(socket.getPeerCertificate().valid_to);
      socket.destroy();
    });
    socket.once('error', failed);
  });
}

it('serves the public name over TLS, and leaves the other listeners unchanged', async () => {
  const node = await serve('sound');
  expect(await statusAt(portOf(node), NAME)).toBe(200);
  expect(await statusAt(portOf(node), `${NAME}:443`)).toBe(200);
  expect(await statusAt(portOf(node), 'phr.evil.example')).toBe(421);
  expect((await node.ask({ path: '/api/v1/status' })).status).toBe(200);
  const details = await node.ask({ path: '/api/v1/status/details' });
  expect(details.json()).toMatchObject({ certificateExpiresAtMs: Date.parse('9999-12-31T23:59:59Z') });
  // Plain HTTP on the TLS port is disconnected.
  await expect(fetch(`http://127.0.0.1:${portOf(node)}/`)).rejects.toThrow('fetch failed');
});

it('supports only TLS 1.2 and 1.3, with forward secrecy', async () => {
  const node = await serve('expired');
  const port = portOf(node);
  const agreedOn = (offer: object): Promise<string> =>
    new Promise((done) => {
      const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false, ...offer }, () => {
        done(`${socket.getProtocol()} ${socket.getCipher().name}`);
        socket.destroy();
      });
      socket.once('error', (error: NodeJS.ErrnoException) => done(error.code ?? ''));
    });
  const old = { minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1', ciphers: 'ALL:@SECLEVEL=0' };
  expect(await agreedOn({})).toMatch(/^TLSv1\.3 /);
  expect(await agreedOn({ maxVersion: 'TLSv1.2' })).toMatch(/^TLSv1\.2 ECDHE-\S+-(?:GCM|POLY1305)/);
  const weak = { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES128-SHA' };
  expect(await agreedOn(weak)).toMatch(/HANDSHAKE_FAILURE/);
  expect(await agreedOn(old)).toMatch(/PROTOCOL_VERSION/);

  for (const ending of ['pem', 'key']) put(`sound.${ending}`, `tls.${ending}`);
  node.clock.advance(LOOK_MS);
  await eventually(() => lastDayAt(port)).toContain('9999');
  for (const ciphers of [weak.ciphers, 'ECDHE-ECDSA-AES128-SHA256'])
    expect(await agreedOn({ ...weak, ciphers })).toMatch(/HANDSHAKE_FAILURE/);
});

it('picks up a renewed certificate without a restart, and keeps the old one while the files do not match', async () => {
  const node = await serve('expired');
  expect(eventsOf(node)).toContain('certificate-expired');
  expect(await lastDayAt(portOf(node))).toContain('2020');
  put('sound.pem', 'tls.pem');
  node.clock.advance(LOOK_MS);
  await eventually(() => eventsOf(node)).toContain('setting-unusable');
  for (const once of ['certificate-not-taken', 'certificate-expired'])
    expect(eventsOf(node).filter((event) => event === once)).toHaveLength(1);
  expect(await lastDayAt(portOf(node))).toContain('2020');
  put('sound.key', 'tls.key');
  node.clock.advance(LOOK_MS);
  await eventually(() => eventsOf(node)).toContain('certificate-renewed');
  expect(await lastDayAt(portOf(node))).toContain('9999');
});

it('reports a renewal that it cannot use, although it still serves the old certificate', async () => {
  const node = await serve('sound');
  rmSync(join(folder, 'tls.key'));
  node.clock.advance(LOOK_MS);
  await eventually(() => faultsOf(node)).toEqual([{ setting: 'api.tls', code: 'certificate-unreadable' }]);
  expect(await statusAt(portOf(node), NAME)).toBe(200);
  put('sound.key', 'tls.key');
  node.clock.advance(LOOK_MS);
  await eventually(() => faultsOf(node)).toBeUndefined();
});

it("starts with another certificate's key, and opens its TLS port only once the files match", async () => {
  const node = await serve('sound', 'expired');
  expect(await faultsOf(node)).toEqual([{ setting: 'api.tls', code: 'certificate-key-differs' }]);
  expect(eventsOf(node)).not.toContain('tls-started');
  put('sound.key', 'tls.key');
  node.clock.advance(LOOK_MS);
  await eventually(() => faultsOf(node)).toBeUndefined();
  expect(await statusAt(portOf(node), NAME)).toBe(200);
});

it('starts while another program has the TLS port, and takes the port when it is free', async () => {
  const other = createServer();
  const port = await startListening(other, '127.0.0.1', 0);
  const node = await serve('sound', 'sound', port);
  expect(await faultsOf(node)).toEqual([{ setting: 'api.tls', code: 'EADDRINUSE' }]);
  await other[Symbol.asyncDispose]();
  node.clock.advance(LOOK_MS);
  await eventually(() => faultsOf(node)).toBeUndefined();
  expect(await statusAt(port, NAME)).toBe(200);
});
