import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { interceptReads, writeDirect } from '../../node/network/raw-socket.ts';
import { fc } from '../seeded.ts';
import { until } from './mesh.ts';

const open: Socket[] = [];
afterEach(() => {
  for (const socket of open.splice(0)) socket.destroy();
});

/** A link whose accepted end takes `share` of each read at once; `got` is all that came either way, in order. */
async function link(share: (length: number) => number) {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const near = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [[far]] = (await Promise.all([once(server, 'connection'), once(near, 'connect')])) as [
    [Socket],
    unknown,
  ];
  server.close();
  open.push(near, far);
  const got: Uint8Array[] = [];
  const count = { first: 0, all: 0 };
  const note = (bytes: Uint8Array): void => {
    got.push(bytes);
    count.all += bytes.length;
  };
  far.on('data', note);
  interceptReads(far, (bytes, length) => {
    const taken = share(length);
    count.first += taken;
    note(bytes.slice(0, taken));
    return taken;
  });
  return { near, far, got, count };
}

describe.skipIf(process.platform === 'win32')('a bare socket', () => {
  it('shows what comes before its listeners, and tells them of the end', async () => {
    const { near, far, got, count } = await link((length) => length);
    writeDirect(near, Buffer.from('a vote'));
    expect(near.bytesWritten).toBe(0);
    near.end();
    await once(far, 'end');
    expect([Buffer.concat(got).toString(), count.first]).toEqual(['a vote', 6]);
  });

  it('keeps the bytes of two links apart and in order, whatever is left over and whoever waits', async () => {
    const step = fc.tuple(
      fc.nat(1),
      fc.oneof(fc.integer({ min: 1, max: 300 }), fc.nat(200_000), fc.constantFrom('pause', 'resume', 'wait')),
    );
    const property = fc.asyncProperty(fc.array(step, { minLength: 30, maxLength: 80 }), async (steps) => {
      const links = [await link((length) => length >> 1), await link((length) => length - (length % 7))];
      const sent: Buffer[][] = [[], []];
      for (const [which, what] of steps) {
        const { near, far } = links[which]!;
        if (what === 'wait') await new Promise((resolve) => setImmediate(resolve));
        else if (typeof what !== 'number') far[what]();
        else writeDirect(near, sent[which]![sent[which]!.push(randomBytes(what)) - 1]!);
      }
      for (const [which, { far, got, count }] of links.entries()) {
        const whole = Buffer.concat(sent[which]!);
        far.resume();
        await until(() => count.all >= whole.length);
        expect(whole.equals(Buffer.concat(got))).toBe(true);
      }
    });
    await fc.assert(property, { numRuns: 15 });
  });

  it('holds the sender back while it is paused', async () => {
    const { near, far, count } = await link((length) => length);
    far.pause();
    // As a stream does by itself, to fill its queue.
    far.read(0);
    near.write(Buffer.alloc(32 * 1024 * 1024));
    for (let turn = 0; turn < 200; turn++) await new Promise((resolve) => setImmediate(resolve));
    expect(count.all).toBe(0);
    expect(far.readableLength).toBeLessThanOrEqual(far.readableHighWaterMark + 64 * 1024);
    far.resume();
    await until(() => count.all === 32 * 1024 * 1024);
  });
});
