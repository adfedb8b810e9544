import { randomBytes } from 'node:crypto';
import { defaultCrypto } from '@chainsafe/libp2p-noise/crypto';
import type { Stream } from '@libp2p/interface';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { encodeFrames, FrameBuffer } from '../../node/network/frame-buffer.ts';
import { FrameQueue } from '../../node/network/frame-queue.ts';
import { FrameStream } from '../../node/network/frame-stream.ts';
import { noiseCrypto } from '../../node/network/noise-cipher.ts';
import { captureRejection, Mesh, text } from './mesh.ts';
import { untilTrue } from '../until.ts';

const never = new AbortController().signal;
const MIB = 1 << 20;

describe('frame buffer', () => {
  it('reassembles frames from chunks of any size', () => {
    const frames = [0, 1, 3, 500, 70_000, 5].map((length) => new Uint8Array(randomBytes(length)));
    const bytes = encodeFrames(frames);
    for (const piece of [1, 2, 3, 7, 4096, bytes.length]) {
      const buffer = new FrameBuffer(70_000);
      const found: Uint8Array[] = [];
      for (let at = 0; at < bytes.length; at += piece) {
        buffer.append(bytes.subarray(at, at + piece));
        for (let frame = buffer.take(); frame !== undefined; frame = buffer.take()) found.push(frame);
      }
      expect(found).toEqual(frames);
      expect(buffer.byteLength).toBe(0);
    }
  });

  it('refuses a length above the limit as soon as its header arrives', () => {
    const buffer = new FrameBuffer(10);
    buffer.append(new Uint8Array([0, 0, 0, 11]));
    expect(() => buffer.hasFrame()).toThrow(expect.objectContaining({ code: 'frame-too-large' }));
    expect(() => buffer.take()).toThrow(expect.objectContaining({ code: 'frame-too-large' }));
  });

  it('returns frames that later input does not overwrite', () => {
    const buffer = new FrameBuffer(100);
    buffer.append(encodeFrames([text('first')]));
    const first = buffer.take();
    buffer.append(encodeFrames([text('other')]));
    buffer.take();
    expect(first).toEqual(text('first'));
  });
});

describe('a stream', () => {
  it('fails a write immediately if the stream closed without an error while bytes were unsent', async () => {
    const stream = Object.assign(new EventTarget(), {
      status: 'open',
      writeBufferLength: 0,
      send(bytes: Uint8Array) {
        this.writeBufferLength = bytes.length;
        return false;
      },
    });
    const frames = new FrameStream(stream as unknown as Stream, 0);
    const written = captureRejection(frames.write(new Uint8Array(100), never));
    stream.status = 'closed';
    stream.dispatchEvent(new Event('close'));
    expect(await written).toMatchObject({ code: 'stream-closed' });
  });
});

describe('frame queue', () => {
  it('never exceeds its frame or byte limit, and drops and counts the oldest frames', () => {
    const queue = new FrameQueue(100, 5000);
    for (let index = 0; index < 10_000; index += 1) {
      queue.push(new Uint8Array(index % 200).fill(index & 255));
      expect(queue.length).toBeLessThanOrEqual(100);
      expect(queue.bytes).toBeLessThanOrEqual(5000);
      if (index % 3 === 0) queue.shift();
    }
    expect(queue.dropped).toBeGreaterThan(0);
    let bytes = 0;
    for (let frame = queue.shift(); frame !== undefined; frame = queue.shift()) bytes += frame.byteLength;
    expect(bytes).toBeGreaterThan(0);
    expect([queue.length, queue.bytes]).toEqual([0, 0]);
  });

  it('returns frames in order of arrival', () => {
    const queue = new FrameQueue(3, 1000);
    for (const name of ['a', 'b', 'c', 'd', 'e']) queue.push(text(name));
    expect([queue.shift(), queue.shift(), queue.shift(), queue.shift()]).toEqual([
      text('c'),
      text('d'),
      text('e'),
      undefined,
    ]);
    expect(queue.dropped).toBe(2);
  });

  it('drops a frame that is larger than the whole queue', () => {
    const queue = new FrameQueue(3, 10);
    queue.push(new Uint8Array(11));
    expect([queue.length, queue.bytes, queue.dropped]).toEqual([0, 0, 1]);
  });
});

describe('frame stream between two hosts', () => {
  let mesh: Mesh;
  let dial: () => Promise<{ near: Stream; far: Stream }>;
  beforeAll(async () => {
    mesh = new Mesh();
    const [left, right] = [await mesh.stranger(), await mesh.stranger()];
    const arrived: Stream[] = [];
    await right.handle('/frames/1.0.0', (stream) => void arrived.push(stream));
    dial = async () => {
      const near = await left.dialProtocol(right.getMultiaddrs(), '/frames/1.0.0');
      await untilTrue(() => arrived.length > 0);
      const far = arrived.shift();
      if (far === undefined) throw new Error('no stream');
      return { near, far };
    };
  });
  afterAll(async () => mesh.stop());

  it('carries frames of all sizes in order, both ways', async () => {
    const { near, far } = await dial();
    const [a, b] = [new FrameStream(near, MIB * 3), new FrameStream(far, MIB * 3)];
    const frames = [0, 1, 1000, 300_000, MIB * 3, 2].map((length) => new Uint8Array(randomBytes(length)));
    const send = async (stream: FrameStream): Promise<void> => {
      for (const frame of frames) await stream.write(frame, never);
      await stream.close(never);
    };
    const receive = async (stream: FrameStream): Promise<(Uint8Array | undefined)[]> => {
      const got: (Uint8Array | undefined)[] = [];
      for (;;) {
        const frame = await stream.read(never);
        if (frame === undefined) return got;
        got.push(frame);
      }
    };
    const [, , atB, atA] = await Promise.all([send(a), send(b), receive(b), receive(a)]);
    expect(atB).toEqual(frames);
    expect(atA).toEqual(frames);
  });

  it('applies backpressure to a fast sender while nobody reads, and delivers every frame afterwards', async () => {
    const { near, far } = await dial();
    const [sender, reader] = [new FrameStream(near, 0), new FrameStream(far, MIB)];
    const frame = new Uint8Array(64 * 1024);
    let sent = 0;
    const sending = (async () => {
      for (; sent < 400; sent += 1) await sender.write(frame, never);
      await sender.close(never);
    })();
    // Backpressure stalls the sender, so wait until it has made no progress for 40 polls.
    let [still, before] = [0, -1];
    await untilTrue(() => {
      still = sent === before ? still + 1 : 0;
      before = sent;
      return sent > 0 && still >= 40;
    });
    expect(sent).toBeLessThan(200);
    expect(reader.bufferedBytes).toBeLessThan(4 * MIB);
    expect(near.writeBufferLength).toBeLessThan(2 * frame.byteLength);
    let received = 0;
    while ((await reader.read(never)) !== undefined) {
      received += 1;
      expect(reader.bufferedBytes).toBeLessThan(4 * MIB);
    }
    await sending;
    expect(received).toBe(400);
  });

  it('drops a stream whose header declares an oversized frame, and records the reason', async () => {
    const { near, far } = await dial();
    const reader = new FrameStream(far, 1000);
    near.send(new Uint8Array([0xff, 0xff, 0xff, 0xff, 1, 2, 3]));
    expect(await captureRejection(reader.read(never))).toMatchObject({ code: 'frame-too-large' });
    expect(await captureRejection(reader.read(never))).toMatchObject({ code: 'frame-too-large' });
    await untilTrue(() => near.status !== 'open');
  });

  it('distinguishes a close between frames from a close within a frame', async () => {
    const whole = await dial();
    const reader = new FrameStream(whole.far, 1000);
    whole.near.send(encodeFrames([text('last')]));
    await whole.near.close();
    expect(await reader.read(never)).toEqual(text('last'));
    expect(await reader.read(never)).toBeUndefined();
    const cut = await dial();
    const other = new FrameStream(cut.far, 1000);
    cut.near.send(encodeFrames([text('last')]).subarray(0, 6));
    await cut.near.close();
    expect(await captureRejection(other.read(never))).toMatchObject({ code: 'stream-closed' });
  });

  it('returns the frames that arrived before a reset, then reports that the stream is closed', async () => {
    const { near, far } = await dial();
    const reader = new FrameStream(far, 1000);
    near.send(encodeFrames([text('one')]));
    expect(await reader.read(never)).toEqual(text('one'));
    near.abort(new Error('gone'));
    expect(await captureRejection(reader.read(never))).toMatchObject({ code: 'stream-closed' });
    expect(await captureRejection(new FrameStream(near, 10).read(never))).toMatchObject({
      code: 'stream-closed',
    });
    expect(await captureRejection(new FrameStream(near, 10).write(text('x'), never))).toMatchObject({
      code: 'stream-closed',
    });
  });

  it('stops waiting to read or to write when the signal fires', async () => {
    const { near, far } = await dial();
    const [sender, reader] = [new FrameStream(near, 10), new FrameStream(far, 16 * MIB)];
    expect(await captureRejection(sender.read(AbortSignal.timeout(20)))).toMatchObject({ code: 'timeout' });
    const giveUp = new AbortController();
    far.pause();
    const writing = captureRejection(sender.write(new Uint8Array(16 * MIB), giveUp.signal));
    await untilTrue(() => near.writeBufferLength > 0);
    giveUp.abort();
    expect(await writing).toMatchObject({ code: 'aborted' });
    reader.abort();
  });
});

describe('the Noise cipher', () => {
  it('matches the default cipher of libp2p, and rejects modified ciphertext', () => {
    const [key, nonce] = [new Uint8Array(randomBytes(32)), new Uint8Array(randomBytes(12))];
    for (const additional of [new Uint8Array(0), text('handshake')]) {
      for (const length of [0, 1, 240, 65_519]) {
        const plain = new Uint8Array(randomBytes(length));
        const sealed = noiseCrypto.chaCha20Poly1305Encrypt(plain, nonce, additional, key).subarray();
        const theirs = defaultCrypto.chaCha20Poly1305Encrypt(plain, nonce, additional, key).subarray();
        expect(Buffer.compare(sealed, theirs)).toBe(0);
        const open = (bytes: Uint8Array): Uint8Array =>
          noiseCrypto.chaCha20Poly1305Decrypt(bytes, nonce, additional, key).subarray();
        expect(open(sealed)).toEqual(plain);
        expect(() => open(sealed.with(length >> 1, (sealed[length >> 1] ?? 0) ^ 1))).toThrow('verify');
        expect(() => open(sealed.subarray(1))).toThrow(length === 0 ? 'bytes' : 'verify');
      }
    }
    expect(() => noiseCrypto.chaCha20Poly1305Decrypt(new Uint8Array(5), nonce, key, key)).toThrow('bytes');
  });
});
