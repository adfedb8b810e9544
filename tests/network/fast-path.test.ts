import { createHash, randomBytes } from 'node:crypto';
import { noise } from '@chainsafe/libp2p-noise';
import type { MessageStream, Stream } from '@libp2p/interface';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { createLibp2p, type Libp2p } from 'libp2p';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { onStreamData, type TcpLink } from '../../node/network/fast-path.ts';
import { withBatchedWindowUpdates, withCorkedWrites } from '../../node/network/libp2p-patches.ts';
import { fc } from '../seeded.ts';
import { until } from './mesh.ts';

const PROTOCOL = '/links/1.0.0';
const running: Libp2p[] = [];
afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all(running.splice(0).map(async (node) => await node.stop()));
});

/** A host with the short way, or as libp2p comes. `links` are its sockets, `streams` what others opened. */
async function start(kind: 'ours' | 'plain') {
  const [links, streams]: [TcpLink[], Stream[]] = [[], []];
  const protect = (link: MessageStream): Promise<MessageStream> => {
    links.push(link as TcpLink);
    return kind === 'ours' ? withCorkedWrites().protect(link) : Promise.resolve(link);
  };
  const node = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    connectionProtector: () => ({ protect }),
    streamMuxers: [kind === 'ours' ? withBatchedWindowUpdates(yamux()) : yamux()],
  });
  running.push(node);
  await node.handle(PROTOCOL, (stream) => void streams.push(stream));
  return { node, links, streams };
}
type Host = Awaited<ReturnType<typeof start>>;

/** A stream from one to the other, with a sum of what went in and of what came out. */
async function open(from: Host, to: Host) {
  const count = to.streams.length;
  const near = await from.node.dialProtocol(to.node.getMultiaddrs(), PROTOCOL);
  await until(() => to.streams.length > count);
  const far = to.streams[count]!;
  const [sent, received] = [createHash('sha256'), createHash('sha256')];
  let missing = 0;
  onStreamData(far, (data) => {
    received.update(data.subarray());
    missing -= data.byteLength;
  });
  const send = (length: number): void => {
    const bytes = new Uint8Array(randomBytes(length));
    sent.update(bytes);
    missing += length;
    near.send(bytes);
  };
  const arrives = async (): Promise<boolean> => {
    await until(() => missing === 0);
    return sent.copy().digest().equals(received.copy().digest());
  };
  return { near, far, send, arrives };
}

describe('the short way', () => {
  it('takes a vote past all queues of libp2p', async () => {
    const { near, send, arrives } = await open(await start('ours'), await start('ours'));
    let base = Object.getPrototypeOf(near) as Record<'processSendQueue' | 'dispatchReadBuffer', () => void>;
    while (!Object.hasOwn(base, 'dispatchReadBuffer')) base = Object.getPrototypeOf(base) as typeof base;
    const dispatched = vi.spyOn(base, 'dispatchReadBuffer');
    const queued = vi.spyOn(near as unknown as typeof base, 'processSendQueue');
    for (let i = 0; i < 20; i++) {
      send(200);
      expect(await arrives()).toBe(true);
    }
    expect([queued.mock.calls.length, dispatched.mock.calls.length]).toEqual([0, 0]);
  });

  const length = fc.oneof(
    { weight: 8, arbitrary: fc.integer({ min: 0, max: 3_000 }) },
    { weight: 2, arbitrary: fc.integer({ min: 15_000, max: 17_000 }) },
    { weight: 1, arbitrary: fc.integer({ min: 60_000, max: 400_000 }) },
  );
  const step = fc.tuple(fc.nat(2), fc.oneof(length, length, fc.constantFrom('pause', 'resume', 'wait')));

  it.each([
    ['ours', 'ours'],
    ['ours', 'plain'],
    ['plain', 'ours'],
  ] as const)('keeps the bytes of every stream in order from %s to %s, whoever waits', async (...kinds) => {
    const [from, to] = [await start(kinds[0]), await start(kinds[1])];
    const streams = [await open(from, to), await open(from, to), await open(to, from)];
    const property = fc.asyncProperty(fc.array(step, { minLength: 40, maxLength: 120 }), async (steps) => {
      for (const [which, what] of steps) {
        const { far, send } = streams[which]!;
        if (what === 'wait') await new Promise((resolve) => setImmediate(resolve));
        else if (typeof what === 'number') send(what);
        else far[what]();
      }
      for (const { far } of streams) far.resume();
      for (const { arrives } of streams) expect(await arrives()).toBe(true);
    });
    await fc.assert(property, { numRuns: 10 });
  });

  it('holds short messages back when the reader has no room for more', async () => {
    const { near, far, send, arrives } = await open(await start('ours'), await start('ours'));
    far.pause();
    for (let i = 0; i < 100; i++) {
      send(5_000);
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect([near.writeBufferLength > 0, far.status]).toEqual([true, 'open']);
    far.resume();
    expect(await arrives()).toBe(true);
  });

  it('loses and reorders nothing when the system has no room for a message, or only for a part', async () => {
    const [from, to] = [await start('ours'), await start('ours')];
    const { near, far, send, arrives } = await open(from, to);
    // A window so wide that the socket is full first.
    Object.assign(near, { sendWindowCapacity: 2 ** 30 });
    Object.assign(far, { recvWindow: 2 ** 30, recvWindowCapacity: 2 ** 30 });
    const { socket } = from.links[0]!;
    // Without a turn of the event loop, so that nobody reads.
    for (let i = 0; i < 20_000 && socket.writableLength === 0; i++) send(7_001);
    expect(socket.writableLength).toBeGreaterThan(0);
    for (let i = 0; i < 10; i++) send(100);
    expect(await arrives()).toBe(true);
  });

  it.each([1, 15, 16, 200])('hangs up on a frame of %i bytes that the peer did not seal', async (bytes) => {
    const [from, to] = [await start('ours'), await start('ours')];
    const { far } = await open(from, to);
    const heard = vi.fn();
    far.addEventListener('message', heard);
    from.links[0]!.socket.write(Uint8Array.of(0, bytes, ...randomBytes(bytes)));
    await until(() => to.node.getConnections().length === 0);
    expect(heard).not.toHaveBeenCalled();
  });
});
