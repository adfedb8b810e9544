/** The rule that judges transfers by their progress, and the pacing of a connection, on a fake clock. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { linkOf } from '#crypto';
import { Deadline } from '#node/network/deadline.ts';
import type { TransferOptions } from '#node/network/network.ts';
import { Pacer } from '#node/network/pacer.ts';
import { RateMeter } from '#node/network/rate-meter.ts';
import { RequestQueue } from '#node/network/request-queue.ts';
import { SharedTransfers } from '#node/network/shared-transfers.ts';
import { HolderCopies } from '#node/replication/holder-copies.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const never = () => new Promise<never>(() => undefined);
const wait = (ms: number) => new Promise<void>((done) => setTimeout(done, ms));

describe('a deadline of five seconds', () => {
  /** The second in which it aborts a transfer that moves these bytes in each second, if it does. */
  function cutOffAt(bytesIn: (second: number) => number, transfers = 1): number | undefined {
    const deadline = new Deadline(5_000);
    for (let second = 1; second <= 600; second += 1) {
      vi.advanceTimersByTime(1_000);
      if (deadline.signal.aborted) return second;
      deadline.advance(bytesIn(second), transfers);
    }
    return undefined;
  }

  it('lets a transfer at 64 kbit/s run for as long as it needs', () => {
    expect(cutOffAt(() => 8_000)).toBeUndefined();
  });

  it('ends a silent transfer after five seconds, and a trickle soon after', () => {
    expect([0, 1, 1_000, 4_000].map((bytes) => cutOffAt(() => bytes))).toEqual([5, 6, 6, 9]);
  });

  it('ends a transfer five seconds after it stalls, however fast it was', () => {
    expect(cutOffAt((second) => (second <= 20 ? 1e8 : 0))).toBe(25);
  });

  it('lets up to eight transfers share the minimum', () => {
    expect(cutOffAt(() => 1_000, 8)).toBeUndefined();
    expect(cutOffAt(() => 500, 100)).toBe(9);
  });

  it('is postponed in a queue by the requests ahead, and only by those to the same member', async () => {
    const queue = new RequestQueue(1);
    const deadlines = ['east', 'west'].map((peer) => {
      const deadline = new Deadline(5_000);
      void queue.run(peer, new AbortController().signal, never);
      queue.run(peer, deadline.signal, never, (bytes) => deadline.advance(bytes)).catch(() => undefined);
      return deadline;
    });
    for (let second = 0; second < 60; second += 1) {
      await vi.advanceTimersByTimeAsync(1_000);
      queue.advance('east', 8_000);
    }
    expect(deadlines.map(({ signal }) => signal.aborted)).toEqual([false, true]);
  });
});

describe('the pacer', () => {
  /** Sends messages of one size at once over a simulated line. */
  async function send(mbit: number, roundTripMs: number, messages: number, size: number) {
    const startMs = performance.now();
    let [freeAtMs, queueMsMax] = [startMs, 0];
    const queueMs = (): number => Math.max(0, freeAtMs - performance.now());
    const meter = new RateMeter();
    const pacer = new Pacer({
      ping: () => wait(queueMs() + roundTripMs),
      onSample: (bytes, ms) => meter.add(bytes, ms),
    });
    const write = async (): Promise<number> => {
      let [left, lastMs, pauseMsMax] = [size, performance.now(), 0];
      while (left > 0) {
        const bytes = await pacer.take(left, new AbortController().signal);
        left -= bytes;
        freeAtMs = performance.now() + queueMs() + bytes / (125 * mbit);
        queueMsMax = Math.max(queueMsMax, queueMs());
        [pauseMsMax, lastMs] = [Math.max(pauseMsMax, performance.now() - lastMs), performance.now()];
      }
      return pauseMsMax;
    };
    const writing = Promise.all(Array.from({ length: messages }, write));
    await vi.runAllTimersAsync();
    return {
      queueMsMax,
      pauseMsMax: Math.max(...(await writing)),
      utilisation: (messages * size) / (125 * mbit) / (freeAtMs - startMs),
      mbit: (meter.rate?.bitsPerSecond ?? 0) / 1e6,
    };
  }

  it.for([1, 6, 32])(
    'keeps a vote less than a second behind %d messages on 1 Mbit/s, and starves none',
    async (count) => {
      const { queueMsMax, pauseMsMax, utilisation, mbit } = await send(1, 40, count, 3e6 / count);
      expect(queueMsMax).toBeLessThan(1_000);
      expect(pauseMsMax).toBeLessThan(2_000);
      expect(utilisation).toBeGreaterThan(0.85);
      expect(mbit).toBeCloseTo(1, 1);
    },
  );

  it.for([
    [100, 40, 0.8],
    [10, 600, 0.3],
  ] as const)('uses %d Mbit/s at a round trip of %d ms', async ([mbit, roundTripMs, share]) => {
    expect((await send(mbit, roundTripMs, 1, mbit * 1e6)).utilisation).toBeGreaterThan(share);
  });

  it('releases its writers when the connection closes', async () => {
    const pacer = new Pacer({ ping: never, onSample: () => undefined });
    const { signal } = new AbortController();
    for (let room = 65_536; room > 0;) room -= await pacer.take(room, signal);
    const waiting = pacer.take(100, signal);
    pacer.close();
    expect(await waiting).toBe(100);
  });
});

describe('a transfer whose caller has left', () => {
  async function abandoned(bytes: number) {
    const transfers = new SharedTransfers<string>();
    const started: Required<TransferOptions>[] = [];
    const result = Promise.withResolvers<string>();
    const join = (options: TransferOptions = {}) =>
      transfers.join('block', options, (transfer) => (started.push(transfer), result.promise));
    const caller = new AbortController();
    const first = join({ signal: caller.signal });
    started[0]!.onProgress(bytes);
    caller.abort();
    await expect(first).rejects.toMatchObject({ code: 'aborted' });
    return { join, started, finish: result.resolve };
  }

  it('is joined by a retry', async () => {
    const { join, started, finish } = await abandoned(100_000);
    vi.advanceTimersByTime(10_000);
    const retry = join();
    vi.advanceTimersByTime(60_000);
    finish('bytes');
    expect(await retry).toBe('bytes');
    expect(started.map(({ signal }) => signal.aborted)).toEqual([false]);
  });

  it('ends without a retry, and at once if it has moved nothing', async () => {
    const [moving, idle] = [await abandoned(100_000), await abandoned(0)];
    const aborted = () => [moving, idle].map(({ started }) => started[0]!.signal.aborted);
    expect(aborted()).toEqual([false, true]);
    vi.advanceTimersByTime(15_000);
    expect(aborted()).toEqual([true, true]);
  });
});

it('copies to a holder that cannot keep up do not pile up', async () => {
  const copies = new HolderCopies();
  const copy = (n: number, send: () => Promise<unknown>) =>
    copies.run([linkOf('raw', Uint8Array.of(n))], {}, send);
  for (let n = 0; n < 64; n += 1) void copy(n, never);
  expect(await copy(100, () => Promise.resolve('sent'))).toBe('sent');
  vi.advanceTimersByTime(31_000);
  await expect(copy(101, never)).rejects.toMatchObject({ code: 'busy' });
});
