import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { PROBE_COOKIE } from '../../../node/api/browser-probe.ts';
import { PagesProbe, probedOrigin, visitPages } from '#node/monitoring/pages-probe.ts';
import { tlsFiles } from '../tls-files.ts';

const TLS = tlsFiles();
const node = 'a'.repeat(64);
const sound: RequestListener = ({ method }, response) =>
  response
    .setHeader('set-cookie', PROBE_COOKIE)
    .end(JSON.stringify(method === 'GET' ? { node } : { probe: {} }));
const visit = (origin: string, signal = new AbortController().signal) => visitPages({ origin, node, signal });

async function listen(server: Server, scheme = 'http'): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it.each<[string | undefined, RequestListener]>([
  [undefined, sound],
  ['502', (_, response) => response.writeHead(502).end()],
  ['302', (_, response) => response.writeHead(302, { location: '/elsewhere' }).end()],
  ['other-node', (_, response) => response.end(JSON.stringify({ node: 'b'.repeat(64) }))],
  ['not-a-node', (_, response) => response.write('an answer without an end'.repeat(10_000))],
  ['ECONNRESET', (request) => request.socket.destroy()],
])('reports the fault %s', async (fault, answer) => {
  expect(await visit(await listen(createServer(answer)))).toEqual({ fault });
});

it('reports a proxy that hangs, and an expired certificate', async () => {
  const deadline = new AbortController();
  expect(await visit(await listen(createServer(() => deadline.abort())), deadline.signal)).toEqual({
    fault: 'timeout',
  });
  const [cert, key] = ['pem', 'key'].map((ending) => readFileSync(join(TLS, `expired.${ending}`)));
  expect(await visit(await listen(createTlsServer({ cert, key }, sound), 'https'))).toEqual({
    fault: 'CERT_HAS_EXPIRED',
  });
});

it('reports a fault after three failures in a row, and ends it with one success', async () => {
  const codes = [200, 502, 502, 502, 200];
  const publicOrigin = await listen(
    createServer((request, response) =>
      sound(
        request,
        Object.assign(response, { statusCode: request.method === 'GET' ? codes.shift()! : 200 }),
      ),
    ),
  );
  const seen: unknown[] = [];
  const finished = Promise.withResolvers<void>();
  const probe = new PagesProbe(
    { api: { publicOrigin }, devnet: true },
    {
      setTimeout(next) {
        seen.push(probe.status.pages);
        (codes.length > 0 ? next : finished.resolve)();
        return () => undefined;
      },
    },
  );
  probe.start(() => node);
  await finished.promise;
  expect(seen).toEqual([undefined, {}, {}, {}, { fault: '502' }, {}]);
});

it('watches no address beyond loopback in a development network, or when it is turned off', () => {
  const api = { publicOrigin: 'https://phr.hospital.example' };
  expect(probedOrigin({ api, devnet: false })).toBe(api.publicOrigin);
  expect(probedOrigin({ api, devnet: true })).toBeUndefined();
  expect(probedOrigin({ api: { ...api, probePublicOrigin: false }, devnet: false })).toBeUndefined();
});
