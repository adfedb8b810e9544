import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NetworkError } from '../../node/network/network-error.ts';
import { captureRejection, Mesh, text, textOf } from './mesh.ts';
import { untilTrue } from '../until.ts';

class Refused extends Error {
  readonly code: string;

  constructor(code: string) {
    super('Maria Lopez, secret');
    this.code = code;
  }
}

describe('requests', () => {
  let mesh: Mesh;
  let gate = Promise.withResolvers<void>();
  let working = 0;
  let workingMax = 0;
  let aborted = 0;
  beforeAll(async () => {
    mesh = await Mesh.start(3, undefined, (network, index) => {
      if (index !== 0) return;
      network.handle('/phr/echo/1.0.0', async (_from, bytes) => bytes, {
        requestBytesMax: 100_000,
        concurrentMax: 64,
      });
      network.handle('/phr/who/1.0.0', async (from) => from, { requestBytesMax: 10, concurrentMax: 4 });
      network.handle(
        '/phr/fail/1.0.0',
        async (_from, bytes) => {
          throw new Refused(textOf(bytes));
        },
        { requestBytesMax: 1000, concurrentMax: 4 },
      );
      network.handle(
        '/phr/slow/1.0.0',
        async (_from, bytes, signal) => {
          working += 1;
          workingMax = Math.max(workingMax, working);
          signal.addEventListener('abort', () => (aborted += 1));
          await gate.promise;
          working -= 1;
          return bytes;
        },
        { requestBytesMax: 10, concurrentMax: 4 },
      );
      network.handle('/phr/large/1.0.0', async () => new Uint8Array(5000), {
        requestBytesMax: 10,
        concurrentMax: 4,
        responseBytesMax: 1000,
      });
      network.handle('/phr/late/1.0.0', async () => new Promise<never>(() => undefined), {
        requestBytesMax: 10,
        concurrentMax: 4,
        timeoutMs: 100,
      });
    });
  });
  afterAll(async () => {
    gate.resolve();
    await mesh.stop();
  });
  const ask = async (
    protocol: `/phr/${string}`,
    bytes: Uint8Array,
    options: { signal?: AbortSignal; bytesMax?: number; timeoutMs?: number } = {},
    from = 1,
  ) => mesh.node(from).network.request(mesh.node(0).id, protocol, bytes, { bytesMax: 200_000, ...options });

  it('returns a response of any size up to the limits', async () => {
    for (const length of [0, 1, 70_000, 100_000]) {
      const bytes = new Uint8Array(length).fill(length & 255);
      expect(await ask('/phr/echo/1.0.0', bytes)).toEqual(bytes);
    }
  });

  it('passes the authenticated identity of the requesting member to the handler', async () => {
    expect(await ask('/phr/who/1.0.0', text('')))?.toEqual(mesh.node(1).id);
    expect(await ask('/phr/who/1.0.0', text(''), {}, 2)).toEqual(mesh.node(2).id);
  });

  it('handles concurrent requests without mixing up their responses', async () => {
    const answers = await Promise.all(
      Array.from({ length: 30 }, async (_, index) =>
        textOf(await ask('/phr/echo/1.0.0', text(`request ${index}`))),
      ),
    );
    expect(answers).toEqual(Array.from({ length: 30 }, (_, index) => `request ${index}`));
  });

  it("return a failed handler's error code to the caller, but not its error message", async () => {
    const failure = await captureRejection(ask('/phr/fail/1.0.0', text('grant-revoked')));
    expect(failure).toMatchObject({ code: 'remote-failed', remoteCode: 'grant-revoked' });
    const odd = (await captureRejection(ask('/phr/fail/1.0.0', text('Not A Code!')))) as NetworkError;
    expect(odd.remoteCode).toBe('internal');
    expect(JSON.stringify([failure, odd, mesh.node(0).log, mesh.node(1).log])).not.toContain('Lopez');
  });

  it('refuses an oversized request before reading it', async () => {
    const failure = await captureRejection(ask('/phr/echo/1.0.0', new Uint8Array(100_001)));
    expect(failure).toMatchObject({ code: 'stream-closed' });
    expect(await ask('/phr/echo/1.0.0', text('still there'))).toEqual(text('still there'));
  });

  it("fails a request whose response exceeds the caller's or the handler's limit", async () => {
    expect(
      await captureRejection(ask('/phr/echo/1.0.0', new Uint8Array(5000), { bytesMax: 4999 })),
    ).toMatchObject({
      code: 'frame-too-large',
    });
    expect(await captureRejection(ask('/phr/large/1.0.0', text('')))).toMatchObject({
      code: 'remote-failed',
      remoteCode: 'answer-too-large',
    });
  });

  it('refuses a request for a protocol that has no handler', async () => {
    expect(await captureRejection(ask('/phr/unknown/1.0.0', text('')))).toMatchObject({ code: 'refused' });
  });

  it('times out a request, whichever side notices first', async () => {
    expect(await captureRejection(ask('/phr/late/1.0.0', text(''), { timeoutMs: 30 }))).toMatchObject({
      code: 'timeout',
    });
    expect(await captureRejection(ask('/phr/late/1.0.0', text('')))).toBeInstanceOf(NetworkError);
  });

  it('are refused with "busy" when one peer uses half of the slots or all slots are in use', async () => {
    gate = Promise.withResolvers<void>();
    const first = [1, 2].map(() => ask('/phr/slow/1.0.0', text('a')));
    await untilTrue(() => working === 2);
    expect(await captureRejection(ask('/phr/slow/1.0.0', text('b')))).toMatchObject({ code: 'busy' });
    const second = [1, 2].map(() => ask('/phr/slow/1.0.0', text('c'), {}, 2));
    await untilTrue(() => working === 4);
    expect(await captureRejection(ask('/phr/slow/1.0.0', text('d'), {}, 2))).toMatchObject({ code: 'busy' });
    gate.resolve();
    await Promise.all([...first, ...second]);
    expect(workingMax).toBe(4);
    expect(await ask('/phr/slow/1.0.0', text('free'))).toEqual(text('free'));
  });

  it("stops waiting when the caller aborts, signals the handler, and keeps the request's slot until the handler ends", async () => {
    gate = Promise.withResolvers<void>();
    aborted = 0;
    const giveUp = new AbortController();
    const asked = [1, 2].map(() =>
      captureRejection(ask('/phr/slow/1.0.0', text('a'), { signal: giveUp.signal })),
    );
    await untilTrue(() => working === 2);
    giveUp.abort();
    for (const failure of await Promise.all(asked)) expect(failure).toMatchObject({ code: 'aborted' });
    await untilTrue(() => aborted === 2);
    expect(await captureRejection(ask('/phr/slow/1.0.0', text('b')))).toMatchObject({ code: 'busy' });
    gate.resolve();
    await untilTrue(() => working === 0);
    expect(await ask('/phr/slow/1.0.0', text('c'))).toEqual(text('c'));
  });

  it('does not send a request if its signal is already aborted', async () => {
    expect(
      await captureRejection(ask('/phr/echo/1.0.0', text('x'), { signal: AbortSignal.abort() })),
    ).toMatchObject({
      code: 'aborted',
    });
  });

  it('only one handler can be registered per protocol', () => {
    expect(() =>
      mesh.node(0).network.handle('/phr/echo/1.0.0', async (_from, bytes) => bytes, {
        requestBytesMax: 1,
        concurrentMax: 1,
      }),
    ).toThrow(expect.objectContaining({ code: 'protocol-taken' }));
  });

  it('fail with an error when the peer is down', async () => {
    await mesh.node(2).network.stop();
    await untilTrue(() => mesh.node(1).network.connected().length === 1);
    const failure = await captureRejection(
      mesh.node(1).network.request(mesh.node(2).id, '/phr/echo/1.0.0', text('x'), { bytesMax: 10 }),
    );
    expect(failure).toMatchObject({ code: 'not-connected' });
    expect(
      await captureRejection(
        mesh.node(2).network.request(mesh.node(1).id, '/phr/echo/1.0.0', text('x'), { bytesMax: 10 }),
      ),
    ).toMatchObject({ code: 'not-started' });
  });
});

it("queues outgoing requests beyond a peer's concurrency limit, and drops those that are aborted", async () => {
  const gate = Promise.withResolvers<void>();
  const served: string[] = [];
  const mesh = await Mesh.start(2, undefined, (network) => {
    const handler = async (_from: Uint8Array, bytes: Uint8Array): Promise<Uint8Array> => {
      served.push(textOf(bytes));
      await gate.promise;
      return bytes;
    };
    network.handle('/phr/slow/1.0.0', handler, { requestBytesMax: 10, concurrentMax: 2 });
  });
  try {
    const ask = (word: string, signal = new AbortController().signal) =>
      mesh.node(1).network.request(mesh.node(0).id, '/phr/slow/1.0.0', text(word), { bytesMax: 10, signal });
    const giveUp = new AbortController();
    const [first, dropped, ...others] = [
      ask('a'),
      captureRejection(ask('b', giveUp.signal)),
      ask('c'),
      ask('d'),
    ];
    await untilTrue(() => served.length === 1);
    giveUp.abort();
    expect(await dropped).toMatchObject({ code: 'aborted' });
    gate.resolve();
    expect(await Promise.all([first, ...others])).toEqual(['a', 'c', 'd'].map(text));
    expect(served).toEqual(['a', 'c', 'd']);
  } finally {
    await mesh.stop();
  }
});
