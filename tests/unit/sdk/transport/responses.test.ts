import dns, { type LookupOptions } from 'node:dns';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import { CryptoError, toHex } from '#crypto';
import { ClientError, createClient, decodeProxyAnswer } from '#client/sdk';
import { encodeProxyAnswer } from '#node/api';
import { NodeHttpClient } from '../../../../client/sdk/network/transport/http-client.ts';
import { startDeadline } from '../../../../client/sdk/network/transport/request-deadline.ts';
import { FakeNetwork } from '../support/fake-network.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { tlsFiles } from '../../tls-files.ts';
import { until } from '../../../until.ts';

const backend = await createNativeBackend();
const network = new FakeNetwork(backend);
const TLS_FILES = tlsFiles();

/** A client of a node whose responses the test supplies. */
const against = (respond: (url: string, init: RequestInit) => Promise<Response> | Response) =>
  createClient({
    baseUrl: 'http://node.test/',
    genesis: network.genesisBytes,
    nodeId: toHex(network.nodes[0]!.id),
    backend,
    keys: network.person('maria'),
    fetch: (input, init) => Promise.resolve(respond(fetchUrl(input), init ?? {})),
  });

const codeOf = async (run: Promise<unknown>): Promise<string> =>
  await run.then(
    () => 'nothing thrown',
    (error: unknown) => (error instanceof ClientError ? error.code : String(error)),
  );

const hanging = (_: string, init: RequestInit): Promise<Response> =>
  new Promise((_resolve, reject) => {
    init.signal?.addEventListener('abort', () => reject(init.signal?.reason as Error));
  });

describe('a client’s handling of responses', () => {
  it('ends a hanging call at its timeout, and at once when the caller aborts', async () => {
    const client = against(hanging);
    expect(await codeOf(client.status({ timeoutMs: 5 }))).toBe('timed-out');
    const controller = new AbortController();
    const call = client.status({ signal: controller.signal });
    controller.abort();
    expect(await codeOf(call)).toBe('aborted');
  });

  it('repeats a request while the node reports progress, but not for ever', async () => {
    const ask = (interims: number) => {
      let left = interims;
      const answer = () => (left-- > 0 ? Response.json({}, { status: 202 }) : new Response('done'));
      const api = new NodeHttpClient('http://node.test', () => Promise.resolve(answer()));
      return api.bytes({ method: 'GET', path: '/store/block' }, 100, {});
    };
    expect(new TextDecoder().decode(await ask(30))).toBe('done');
    expect(await codeOf(ask(Infinity))).toBe('timed-out');
  });

  it('starts the timeout again while a response keeps arriving, but not for a trickle', () => {
    const timeouts: AbortController[] = [];
    using _ = vi.spyOn(AbortSignal, 'timeout').mockImplementation(() => {
      timeouts.push(new AbortController());
      return timeouts.at(-1)!.signal;
    });
    const { signal, onReceived } = startDeadline({}, 0);
    const aborted = [100_000, 100_000, 1_000].map((bytes) => {
      onReceived(bytes);
      timeouts.at(-1)!.abort();
      return signal.aborted;
    });
    expect(aborted).toEqual([false, false, true]);
  });

  it('reports a node that cannot be reached', async () => {
    expect(await codeOf(against(() => Promise.reject(new TypeError('fetch failed'))).status())).toBe(
      'unreachable',
    );
  });

  it.each([
    ['a response that is not JSON', () => new Response('<html>')],
    ['JSON of the wrong shape', () => Response.json({ node: 1 })],
    ['an error in another format', () => new Response('another server', { status: 500 })],
    ['bytes that are not UTF-8', () => new Response(new Uint8Array([0xff, 0xfe]))],
  ])('refuses %s', async (_, respond) => {
    expect(await codeOf(against(respond).status())).toBe('answer-malformed');
  });

  it('stops reading at its size limit, whatever the node sends', async () => {
    let sent = 0;
    const endless = (): Response =>
      new Response(
        new ReadableStream({
          pull(controller) {
            sent += 1;
            controller.enqueue(new Uint8Array(1024 * 1024));
          },
        }),
      );
    expect(await codeOf(against(endless).status())).toBe('answer-malformed');
    expect(sent).toBeLessThan(40);
  });

  it('passes the details of a node’s refusal on to the caller', async () => {
    const error = { code: 'rate-limited', message: 'm', safe: 's', action: 'a' };
    const call = against(() => Response.json({ error }, { status: 429 })).status();
    await expect(call).rejects.toMatchObject({ code: 'refused', api: error, facts: { status: 429 } });
  });

  it('retries after the delay that a rate limit names, unless the call must not wait', async () => {
    const request = { method: 'GET', path: '/blocks/x' } as const;
    const error = { code: 'rate-limited', message: 'm', safe: 's', action: 'a' };
    let refusals = 0;
    const limited = (count: number, facts: object | undefined = { retryAfterMs: 1 }): NodeHttpClient => {
      refusals = 0;
      return new NodeHttpClient('http://node.test', () => {
        if (refusals >= count) return Promise.resolve(new Response('taken'));
        refusals += 1;
        return Promise.resolve(Response.json({ error: { ...error, facts } }, { status: 429 }));
      });
    };
    const answer = await limited(2).bytes(request, 100, {});
    expect([new TextDecoder().decode(answer), refusals]).toEqual(['taken', 2]);
    expect(await codeOf(limited(1).bytes(request, 100, { patienceMs: 0 }))).toBe('refused');
    expect(await codeOf(limited(1).bytes(request, 100, {}, 'no-session'))).toBe('refused');
    expect(await codeOf(limited(1, {}).bytes(request, 100, {}))).toBe('refused');
    const stop = new AbortController();
    const waiting = limited(9, { retryAfterMs: 60_000 }).bytes(request, 100, { signal: stop.signal });
    await until(() => expect(refusals).toBe(2));
    stop.abort();
    expect(await codeOf(waiting)).toBe('aborted');
  });

  it('resends a request once if the node had closed its connection', async () => {
    // The node runs in its own thread, so it can close connections while this thread is busy and does not
    // notice.
    const ended = new Int32Array(new SharedArrayBuffer(8));
    const node = new Worker(
      `const { parentPort, workerData: ended } = require('node:worker_threads');
      const server = require('node:http').createServer((_, response) => setTimeout(() => response.end('taken'), 20));
      server.on('connection', (socket) => socket.on('close', () => Atomics.add(ended, 0, 1)));
      server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));
      parentPort.on('message', () => server.closeIdleConnections());`,
      { eval: true, workerData: ended },
    );
    onTestFinished(() => void node.terminate());
    const [port] = (await once(node, 'message')) as [number];
    const api = new NodeHttpClient(`http://127.0.0.1:${port}`, fetch);
    const ask = () => api.bytes({ method: 'GET', path: '/x' }, 100, {});
    const lose = async (ask: () => Promise<unknown>): Promise<unknown> => {
      Atomics.store(ended, 0, 0);
      await Promise.all([ask(), ask(), ask()]);
      node.postMessage('');
      while (Atomics.load(ended, 0) < 3) Atomics.wait(ended, 1, 0, 1);
      return await ask();
    };
    // Control: a plain fetch fails. It sometimes notices the close in time, so repeat until it does not.
    const plainly = () => fetch(`http://127.0.0.1:${port}`).then((answer) => answer.text());
    await until(() => expect(lose(plainly)).rejects.toThrow('fetch failed'));
    expect(await lose(ask)).toHaveLength(5);
  });

  it('resends a request that a proxy left unread when it ended its HTTP/2 connection', async () => {
    const [cert, key] = ['pem', 'key'].map((ending) =>
      readFileSync(join(TLS_FILES, `sound.${ending}`), 'utf8'),
    );
    // Like nginx with `keepalive_requests 1`. A connection's first stream has the id 1.
    const proxy = createSecureServer({ cert: cert!, key: key! }, ({ stream }, response) => {
      if (stream.id === 1) response.end('taken');
      else stream.session?.goaway(0, 1);
    });
    proxy.on('session', (session) => onTestFinished(() => session.destroy()));
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    const authorities = getCACertificates('default');
    setDefaultCACertificates([cert!]);
    const { lookup } = dns;
    const resolver = vi
      .spyOn(dns, 'lookup')
      .mockImplementation(((_: string, options: LookupOptions, done: () => void) =>
        lookup('127.0.0.1', options, done)) as typeof lookup);
    onTestFinished(() => {
      resolver.mockRestore();
      setDefaultCACertificates(authorities);
      proxy.close();
    });
    const api = new NodeHttpClient(`https://phr.hospital.example:${(proxy.address() as AddressInfo).port}`);
    for (let i = 0; i < 3; i += 1)
      expect(await api.bytes({ method: 'POST', path: '/x', json: i }, 100, {})).toHaveLength(5);
  });

  it('fails with no-keys for calls that need keys', async () => {
    const client = network.client(undefined);
    expect(await codeOf(client.signIn())).toBe('no-keys');
    expect(await codeOf(client.people.myself())).toBe('no-keys');
  });

  it('reads the genesis state before the first block', async () => {
    const administrator = network.client(network.administrators[0]![0]!);
    const { height, header } = await administrator.read([new Uint8Array(32)]);
    expect({ height, header }).toEqual({ height: 0, header: null });
    expect((await administrator.people.myself())?.role).toBe('administrator');
  });

  it('throws when reading a state key that was not requested, instead of treating it as absent', async () => {
    const administrator = network.client(network.administrators[0]![0]!);
    const { get } = await administrator.read([new Uint8Array(32)]);
    expect(get(new Uint8Array(32))).toBeUndefined();
    expect(() => get(new Uint8Array(32).fill(1))).toThrow(ClientError);
  });
});

describe('proxy answers', () => {
  const id = new Uint8Array(32).fill(1);
  const item = { item: 0, E: id, point: id, proof: new Uint8Array(64) };
  const answer = { access: id, node: id, index: 1, height: 5, items: [item] };
  const sign = (): Uint8Array => new Uint8Array(64);

  it('a proxy answer survives an encoding round trip', () => {
    expect(decodeProxyAnswer(encodeProxyAnswer(answer, sign))).toMatchObject(answer);
  });

  it.each([
    ['a duplicate item', { ...answer, items: [item, item] }],
    ['index 0', { ...answer, index: 0 }],
    ['a short access id', { ...answer, access: id.subarray(1) }],
    ['a short proof', { ...answer, items: [{ ...item, proof: id }] }],
    ['an out-of-range item number', { ...answer, items: [{ ...item, item: 64 }] }],
  ])('rejects an answer with %s', (_, wrong) => {
    expect(() => decodeProxyAnswer(encodeProxyAnswer(wrong, sign))).toThrow(CryptoError);
  });

  it('rejects an answer that is one byte too long or too short', () => {
    const bytes = encodeProxyAnswer(answer, sign);
    expect(() => decodeProxyAnswer(bytes.subarray(0, -1))).toThrow(CryptoError);
    expect(() => decodeProxyAnswer(new Uint8Array([...bytes, 0]))).toThrow(CryptoError);
  });
});
