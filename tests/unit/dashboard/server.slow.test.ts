import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { pathToFileURL } from 'node:url';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { needsLinux } from '../../linux-only.ts';
import { createDashboard, DashboardError, type DashboardOptions } from '#dashboard';
import { PROGRESS_MEDIA_TYPE } from '#node/api';
import { ServiceError, type NodeServices } from '#node/services';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { backend, FakeServices, hexOf, personOf } from './fake-services.ts';
import {
  BLANK_PAGES,
  eventually,
  ManualClock,
  recordingLogger,
  startTestDashboard,
  transactionOf,
  type TestDashboard,
} from './harness.ts';

const maria = personOf('maria');
const running: TestDashboard[] = [];

async function serve(init: Parameters<typeof startTestDashboard>[0] = {}): Promise<TestDashboard> {
  const served = await startTestDashboard(init);
  running.push(served);
  return served;
}

afterEach(async () => {
  for (const served of running.splice(0)) await served.dashboard.stop();
});

/** Everything that the server sends in response to these bytes, until it closes the connection. */
function raw(port: number, text: string, init: { isOpenEnded?: boolean } = {}): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  const socket = connect(port, '127.0.0.1', () => {
    if (init.isOpenEnded === true) socket.write(text);
    else socket.end(text);
  });
  let answer = '';
  socket.on('data', (chunk: Buffer) => (answer += chunk.toString()));
  // The server may reset a connection instead of reading its remaining bytes.
  socket.on('error', () => undefined);
  socket.on('close', () => resolve(answer));
  return promise;
}

/** The server's response once everything has been sent, or the error that prevented sending. */
function firstOf(port: number, text: string): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  const socket = connect(port, '127.0.0.1').pause();
  socket.on('error', ({ message }) => resolve(message));
  socket.on('data', (chunk: Buffer) => {
    resolve(chunk.toString());
    socket.destroy();
  });
  socket.write(text, () => void socket.resume());
  return promise;
}

/** Responses that bypass the handlers must have the same security headers as all others. */
function expectBareRefusal(answer: string): void {
  for (const line of [
    "Content-Security-Policy: default-src 'none'",
    'X-Content-Type-Options: nosniff',
    'X-Frame-Options: DENY',
    'Cache-Control: no-store',
  ])
    expect(answer).toContain(line);
  expect(answer).toContain("frame-ancestors 'none'");
}

describe('a dashboard', () => {
  const optionsWith = (more: Partial<DashboardOptions>): DashboardOptions => ({
    services: new FakeServices(),
    backend,
    port: 0,
    name: 'north',
    clock: new ManualClock(),
    logger: recordingLogger(),
    assets: BLANK_PAGES,
    ...more,
  });

  const codeFor = (more: Partial<DashboardOptions>): string => {
    try {
      createDashboard(optionsWith(more));
      return 'made';
    } catch (error) {
      return error instanceof DashboardError ? error.code : 'other';
    }
  };

  it.each(['0.0.0.0', '::', '192.168.1.10', 'node.example', '', '127.0.0.1.evil.example'])(
    'does not bind to %j unless it is behind a proxy',
    (host) => {
      expect(codeFor({ host })).toBe('bind-refused');
      expect(codeFor({ host, behindProxy: true })).toBe('made');
    },
  );

  it.each(['127.0.0.1', '127.1.2.3', '::1', 'localhost'])('binds to %s', (host) => {
    expect(codeFor({ host })).toBe('made');
  });

  it.each(['', 'North', 'a.b', 'a b', '-a', 'a-', 'a'.repeat(64), 'a\r\nb'])(
    'refuses the name %j',
    (name) => {
      expect(codeFor({ name })).toBe('name-invalid');
    },
  );

  it('starts without a build of the pages, but not with a damaged one', async () => {
    const assets = pathToFileURL(`${scratchDirectory()}/`);
    expect((await (await serve({ options: { assets } })).ask({ path: '/api/v1/status' })).status).toBe(200);
    writeFileSync(new URL('index.html', assets), '<script>inline()</script>');
    await expect(serve({ options: { assets } })).rejects.toMatchObject({ code: 'assets-invalid' });
  });

  it('accepts a public origin only with https and behind a proxy', async () => {
    const publicOrigin = 'https://phr.hospital.example';
    expect(codeFor({ publicOrigin })).toBe('origin-invalid');
    for (const wrong of [
      'http://phr.hospital.example',
      `${publicOrigin}/`,
      `${publicOrigin}/path`,
      'no origin',
    ]) {
      expect(codeFor({ publicOrigin: wrong, behindProxy: true })).toBe('origin-invalid');
    }
    const served = await serve({ options: { publicOrigin, behindProxy: true } });
    const headers = { host: 'phr.hospital.example', origin: publicOrigin };
    expect((await served.ask({ path: '/api/v1/status', headers })).status).toBe(200);
    for (const path of ['/api/v1/status', '/', '/api/v1/nothing', '/api/v1/sessions']) {
      const asked = await served.ask({ path, headers });
      expect(asked.headers['strict-transport-security']).toBe('max-age=31536000; includeSubDomains');
    }
    const refused = await raw(served.port, 'hello\r\n\r\n');
    expect(refused).toContain('Strict-Transport-Security: max-age=31536000');
    const plain = await serve();
    expect((await plain.ask({ path: '/' })).headers['strict-transport-security']).toBeUndefined();
    const foreign = { ...headers, origin: 'http://phr.hospital.example' };
    expect((await served.ask({ path: '/api/v1/status', headers: foreign })).status).toBe(403);
  });

  it('responds to requests for the address that it listens on', async (context) => {
    needsLinux(context, 'it listens on a second loopback address');
    const { port } = await serve({ options: { host: '127.0.0.2', behindProxy: true } });
    expect((await fetch(`http://127.0.0.2:${port}/api/v1/status`)).status).toBe(200);
  });

  it('reports a port that is in use', async () => {
    const served = await serve();
    const second = createDashboard(optionsWith({ port: served.port }));
    await expect(second.start()).rejects.toMatchObject({ code: 'EADDRINUSE' });
    await second.stop();
  });

  it('starts once, stops, frees the port and unsubscribes from the node', async () => {
    const served = await startTestDashboard();
    await expect(served.dashboard.start()).rejects.toMatchObject({ code: 'state' });
    await served.dashboard.stop();
    await served.dashboard.stop();
    expect(served.services.listeners).toBe(0);
    expect(served.clock.timers).toBe(0);
    const again = createDashboard(optionsWith({ port: served.port }));
    expect(await again.start()).toEqual({ port: served.port });
    await again.stop();
  });
});

describe('the host of a request', () => {
  const PATH = '/api/v1/status';

  it.each([
    ['is empty', 'Host:\r\n'],
    ['is named twice', 'Host: 127.0.0.1:PORT\r\nHost: evil.example\r\n'],
    ['is given twice with the same value', 'Host: 127.0.0.1:PORT\r\nHost: 127.0.0.1:PORT\r\n'],
    ['comes with a forwarded one', 'Host: evil.example\r\nX-Forwarded-Host: 127.0.0.1:PORT\r\n'],
  ])('rejects a host that %s', async (_, lines) => {
    const { port } = await serve();
    const text = `GET ${PATH} HTTP/1.1\r\n${lines.replaceAll('PORT', String(port))}Connection: close\r\n\r\n`;
    expect(await raw(port, text)).toMatch(/^HTTP\/1\.1 421 /);
  });

  it('rejects a request without a host', async () => {
    const { port } = await serve();
    expect(await raw(port, `GET ${PATH} HTTP/1.0\r\n\r\n`)).toMatch(/^HTTP\/1\.1 421 /);
    expect(await raw(port, `GET ${PATH} HTTP/1.1\r\nConnection: close\r\n\r\n`)).toMatch(/^HTTP\/1\.1 400 /);
  });

  it('does not take the host from the request target', async () => {
    const { port } = await serve();
    const host = `127.0.0.1:${port}`;
    const to = (target: string, name: string): Promise<string> =>
      raw(port, `GET ${target} HTTP/1.1\r\nHost: ${name}\r\nConnection: close\r\n\r\n`);
    expect(await to(`http://${host}${PATH}`, 'evil.example')).toMatch(/^HTTP\/1\.1 421 /);
    expect(await to(`http://evil.example${PATH}`, host)).toMatch(/^HTTP\/1\.1 400 /);
    expect(await to(PATH, host)).toMatch(/^HTTP\/1\.1 200 /);
    expect(await to(PATH, `NORTH.localhost:${port}`)).toMatch(/^HTTP\/1\.1 200 /);
  });

  it('the server refuses a CONNECT request', async () => {
    const { port } = await serve();
    expect(await raw(port, `CONNECT evil.example:443 HTTP/1.1\r\nHost: evil.example:443\r\n\r\n`)).toBe('');
  });
});

describe('slow and broken clients', () => {
  it.each([
    ['sends half of its headers', 'GET / HTTP/1.1\r\nHost: x\r\nX-Slow: '],
    [
      'announces a body and never sends it',
      'POST /api/v1/transactions HTTP/1.1\r\nHost: 127.0.0.1:PORT\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{',
    ],
  ])('disconnects a client that %s', async (_, text) => {
    const { port } = await serve({ limits: { headersTimeoutMs: 150, requestTimeoutMs: 300 } });
    // This returns only because the server closes the connection; the client never does.
    const answer = await raw(port, text.replace('PORT', String(port)), { isOpenEnded: true });
    expect(answer).toMatch(/^HTTP\/1\.1 408 /);
    expectBareRefusal(answer);
  });

  it('frees the connection of a slow client that never closes its side', async () => {
    const limits = { headersTimeoutMs: 150, requestTimeoutMs: 300, connectionsMax: 1 };
    const { port, host } = await serve({ limits });
    const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true }).resume();
    onTestFinished(() => void socket.destroy());
    socket.write('GET / HTTP/1.1\r\n');
    await once(socket, 'end');
    const request = `GET /api/v1/status HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`;
    await eventually(() => raw(port, request, { isOpenEnded: true })).toMatch(/^HTTP\/1\.1 200 /);
  });

  it('rejects a request with an Expect header, and includes the usual security headers', async () => {
    const { port, host } = await serve();
    const head = `POST /api/v1/session HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\nContent-Length: 2\r\n`;
    const answer = await raw(port, `${head}Expect: something\r\n\r\n{}`);
    expect(answer).toMatch(/^HTTP\/1\.1 417 /);
    expectBareRefusal(answer);
  });

  it.each([
    ['no HTTP', 'hello\r\n\r\n', /^HTTP\/1\.1 400 /],
    [
      'endless headers',
      `GET / HTTP/1.1\r\nHost: x\r\nX: ${'a'.repeat(64 * 1024)}\r\n\r\n`,
      /^HTTP\/1\.1 431 /,
    ],
    [
      'two lengths',
      'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n',
      /^HTTP\/1\.1 400 /,
    ],
    [
      'both Content-Length and chunked encoding',
      'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
      /^HTTP\/1\.1 400 /,
    ],
  ])('sends a one-line refusal to a client that sends %s', async (_, text, expected) => {
    const { port, logger } = await serve();
    const answer = await raw(port, text);
    expect(answer).toMatch(expected);
    expectBareRefusal(answer);
    expect(logger.lines.filter(({ level }) => level === 'error')).toEqual([]);
  });

  it('the server enforces the body limit while streaming, whatever length the client declares', async () => {
    const served = await serve();
    served.services.addAccount(maria);
    const head = [
      'POST /api/v1/state HTTP/1.1',
      `Host: ${served.host}`,
      'Content-Type: application/json',
      `Authorization: Bearer ${await served.signIn(maria)}`,
      'Transfer-Encoding: chunked',
    ].join('\r\n');
    const chunk = `10000\r\n${' '.repeat(0x10000)}\r\n`;
    const answer = await firstOf(served.port, `${head}\r\n\r\n${chunk.repeat(12)}`);
    expect(answer).toMatch(/^HTTP\/1\.1 413 /);
    expect(answer).toContain('"too-large"');
  });

  it('the server refuses a declared length beyond the limit before the body arrives', async () => {
    const served = await serve();
    const head = `POST /api/v1/unlock HTTP/1.1\r\nHost: ${served.host}\r\nContent-Type: application/json\r\nContent-Length: 20000000\r\n\r\n`;
    expect(await raw(served.port, head)).toMatch(/^HTTP\/1\.1 413 /);
  });

  it('the server refuses a whole body beyond the limit that declares no length', async () => {
    const served = await serve();
    const head = `POST /api/v1/unlock HTTP/1.1\r\nHost: ${served.host}\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n`;
    const body = `100000\r\n${' '.repeat(0x100000)}\r\n0\r\n\r\n`;
    expect(await firstOf(served.port, head + body)).toMatch(/^HTTP\/1\.1 413 /);
  });

  it('the server drains the body of a refused request, because some clients read only after sending everything', async () => {
    const served = await serve();
    const bytes = 20_000_000;
    const head = `POST /api/v1/state HTTP/1.1\r\nHost: ${served.host}\r\nContent-Length: ${bytes}\r\n\r\n`;
    expect(await firstOf(served.port, head + ' '.repeat(bytes))).toMatch(/^HTTP\/1\.1 401 /);
  });

  it('the server stops draining a refused request that never finishes', async () => {
    const served = await serve();
    const head = `POST /api/v1/state HTTP/1.1\r\nHost: ${served.host}\r\nContent-Length: 9\r\n\r\n`;
    let answer = '';
    void raw(served.port, head, { isOpenEnded: true }).then((text) => (answer = text));
    await eventually(() => {
      served.clock.advance(1_000);
      return answer;
    }).toMatch(/^HTTP\/1\.1 401 /);
  });

  it('all requests share one budget of in-flight bytes, which is released when they end', async () => {
    const served = await serve({ limits: { bodyBytesInFlightMax: 1000 } });
    served.services.addAccount(maria);
    const token = await served.signIn(maria);
    const ask = (keys: number): Promise<number> =>
      served
        .ask({
          method: 'POST',
          path: '/api/v1/state',
          token,
          json: { keys: Array.from({ length: keys }, () => hexOf('key')) },
        })
        .then(({ status }) => status);
    for (let i = 0; i < 20; i++) expect(await ask(10)).toBe(200);
    expect(await ask(20)).toBe(503);
    expect(await ask(10)).toBe(200);
  });
});

describe('a slow service', () => {
  it('the server times out a slow call, and the response says what is known about the outcome', async () => {
    const served = await serve({ limits: { serviceTimeoutMs: 5_000 } });
    served.services.commit = Promise.withResolvers<void>().promise;
    const idle = served.clock.timers;
    const asked = served.ask({
      method: 'POST',
      path: '/api/v1/transactions',
      json: transactionOf('person.register', 'newcomer'),
    });
    await eventually(() => served.services.calls.length).toBe(1);
    served.clock.advance(5_000);
    const reply = await asked;
    expect([reply.status, reply.json()]).toMatchObject([504, { error: { code: 'not-committed-in-time' } }]);
    expect(served.clock.timers).toBe(idle);
  });

  it.for([
    ['tells a client that accepts it to ask again', PROGRESS_MEDIA_TYPE, 20_000, 202],
    ['keeps an earlier client waiting', 'application/json', 20_000, 200],
    ['does not count a trickle', PROGRESS_MEDIA_TYPE, 100, 504],
  ] as const)('while a transfer advances, the server %s', async ([, accept, bytes, status]) => {
    const { services, clock, ask } = await serve();
    const called = Promise.withResolvers<((bytes: number) => void) | undefined>();
    const done = Promise.withResolvers<{ hash: Uint8Array; height: number }>();
    Object.assign(services, {
      submit: (_: Uint8Array, { onProgress }: Parameters<NodeServices['submit']>[1]) => {
        called.resolve(onProgress);
        return done.promise;
      },
    });
    const json = transactionOf('person.register', 'newcomer');
    const asked = ask({ method: 'POST', path: '/api/v1/transactions', json, headers: { accept } });
    const onProgress = await called.promise;
    for (let i = 0; i < 3; i += 1) {
      clock.advance(40_000);
      onProgress?.(bytes);
    }
    done.resolve({ hash: new Uint8Array(32), height: 1 });
    expect((await asked).status).toBe(status);
  });

  it('delays shutdown only until the service responds, even if the client keeps its connection open', async () => {
    const { services, dashboard, origin } = await serve();
    const { promise, resolve } = Promise.withResolvers<void>();
    services.commit = promise;
    const answer = fetch(`${origin}/api/v1/transactions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(transactionOf('person.register', 'newcomer')),
    });
    await eventually(() => services.calls.length).toBe(1);
    const stopped = dashboard.stop();
    resolve();
    expect((await answer).status).toBe(200);
    await stopped;
  });

  it('can still read the accounts during a shutdown', async () => {
    const { dashboard, origin } = await serve();
    const headers = { 'content-type': 'application/json', expect: '100-continue' };
    const unlock = httpRequest(`${origin}/api/v1/unlock`, { method: 'POST', headers, agent: false });
    await once(unlock, 'continue');
    const stopped = dashboard.stop();
    const [response] = await once(unlock.end(JSON.stringify({ lookup: hexOf('lookup') })), 'response');
    expect((response as IncomingMessage).resume().statusCode).toBe(200);
    await stopped;
  });

  it("the server returns the service's own error if the service fails with one", async () => {
    const served = await serve();
    served.services.addAccount(maria);
    const token = await served.signIn(maria);
    served.services.failure = new ServiceError('no-quorum', { reachable: 2, quorum: 3 });
    const json = transactionOf('record.anchor', 'maria');
    const reply = await served.ask({ method: 'POST', path: '/api/v1/transactions', json, token });
    expect([reply.status, reply.json()]).toMatchObject([
      503,
      { error: { code: 'no-quorum', facts: { reachable: 2, quorum: 3 } } },
    ]);
  });

  it('never sends fields that the schema does not list', async () => {
    const served = await serve();
    served.services.current = { ...served.services.statusWith(4), secret: 'key' } as ReturnType<
      FakeServices['statusWith']
    >;
    const reply = await served.ask({ path: '/api/v1/status/details' });
    expect(reply.status).toBe(200);
    expect(reply.bytes.toString()).not.toContain('secret');
  });
});
