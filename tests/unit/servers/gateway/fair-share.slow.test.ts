import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { nobleBackend, sha256 } from '#crypto';
import {
  DiskCipher,
  EnrolmentQueue,
  Intake,
  QueueDatabase,
  RoundRobin,
  Segmenter,
  SourceRateLimiter,
} from '#servers/gateway';
import { decodeDeviceMessage } from '../../../../servers/gateway/intake/device-reading.ts';
import { SOURCES_MAX } from '../../../../servers/gateway/intake/intake.ts';
import { GATEWAY_NOW_MS, pulseReadings } from './gateway-fixture.ts';
import { until } from '../../../until.ts';

const MESSAGE = (n: number, count = 1): Uint8Array =>
  new TextEncoder().encode(JSON.stringify({ readings: pulseReadings(count, n) }));

describe('the queue of senders', () => {
  it('alternates between a busy sender and the quiet senders', async () => {
    const left = new Map([
      ['noisy', 6],
      ...Array.from({ length: 8 }, (_, i): [string, number] => [`quiet-${i}`, 1]),
    ]);
    const turns: string[] = [];
    const line = new RoundRobin<string>((one) => {
      turns.push(one);
      const more = (left.get(one) ?? 0) - 1;
      left.set(one, more);
      return Promise.resolve(more > 0);
    });
    for (const one of left.keys()) line.enqueue(one);
    await until(() => expect(turns).toHaveLength(14));
    // Every quiet sender is served before the noisy sender's third message.
    const third = turns.flatMap((one, i) => (one === 'noisy' ? [i] : []))[2] ?? 0;
    expect(turns.slice(0, third).filter((one) => one.startsWith('quiet'))).toHaveLength(8);
    await line.stop();
  });

  it("keeps serving other senders when one sender's task hangs", async () => {
    const turns: string[] = [];
    const never = Promise.withResolvers<boolean>();
    const line = new RoundRobin<string>((one) => {
      turns.push(one);
      return one === 'stuck' ? never.promise : Promise.resolve(false);
    });
    for (const one of ['stuck', 'a', 'b', 'c', 'd', 'e', 'f']) line.enqueue(one);
    await until(() => expect(turns).toHaveLength(7));
    never.resolve(false);
    await line.stop();
  });
});

describe("a source's rate limit", () => {
  it('limits a source to its allowance, refills over time, and does not affect other sources', async () => {
    let nowMs = 0;
    const limits = new SourceRateLimiter(() => nowMs);
    const work = (): Promise<string> => Promise.resolve('taken');
    await limits.within('noisy', 16 * 1024 * 1024, work);
    await expect(limits.within('noisy', 65_536, work)).rejects.toMatchObject({
      code: 'too-fast',
      facts: { retryMs: 1_100 },
    });
    expect(await limits.within('quiet', 65_536, work)).toBe('taken');
    nowMs += 1_100;
    expect(await limits.within('noisy', 65_536, work)).toBe('taken');
    await expect(limits.within('noisy', 65_536, work)).rejects.toMatchObject({ code: 'too-fast' });
  });

  it('allows only a few messages in flight at once', async () => {
    const limits = new SourceRateLimiter(() => 0);
    const slow = Promise.withResolvers<number>();
    const waiting = Array.from({ length: 16 }, () => limits.within('noisy', 10, () => slow.promise));
    await expect(limits.within('noisy', 10, () => slow.promise)).rejects.toMatchObject({ code: 'too-fast' });
    slow.resolve(1);
    await Promise.all(waiting);
    expect(await limits.within('noisy', 10, () => Promise.resolve(2))).toBe(2);
  });
});

describe('disk quotas', () => {
  let directory: string;
  let file: QueueDatabase;
  const queueOf = (name: string, key: number): EnrolmentQueue =>
    new EnrolmentQueue(file, {
      name,
      seal: new DiskCipher(new Uint8Array(32).fill(key)),
      recordIdOf: sha256,
    });
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'phr-share-'));
    file = new QueueDatabase(join(directory, 'queue.sqlite'));
  });
  afterEach(() => {
    file.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it('a device cannot exceed its disk quota, and other devices continue when it is reached', async () => {
    const intake = new Intake({ file, bytesMax: 2 * 1024 * 1024 });
    const accept = (to: Parameters<Intake['accept']>[0], source: string, message: Uint8Array) =>
      intake.accept(to, source, decodeDeviceMessage(message, to.patient), GATEWAY_NOW_MS);
    const [a, b] = [
      { patient: 'a', queue: queueOf('a', 1) },
      { patient: 'b', queue: queueOf('b', 2) },
    ];
    await accept(b, 'watch', MESSAGE(1));
    let n = 1;
    const flood = async (): Promise<void> => {
      for (; n < 1_000_000; n += 500) await accept(a, 'watch', MESSAGE(n, 500));
    };
    await expect(flood()).rejects.toMatchObject({ code: 'share-full' });
    expect(file.bytes).toBeGreaterThan(1024 * 1024);
    expect(file.bytes).toBeLessThan(1.3 * 1024 * 1024);
    for (let i = 2; i < 40; i += 1) expect((await accept(b, 'watch', MESSAGE(i))).accepted).toBe(1);
    // A new device gets its quota too.
    expect((await accept(a, 'another', MESSAGE(1))).accepted).toBe(1);
    await expect(flood()).rejects.toMatchObject({ code: 'share-full' });
  });

  it.each([
    ['anchored', 3, 1],
    ['anchored', 1, 'queue-full'],
    ['provisional', 3, 'queue-full'],
    ['sending', 3, 'queue-full'],
  ])('a queue that is full of %s objects answers after %i days with %s', async (state, days, expected) => {
    const lane = { patient: 'a', queue: queueOf('a', 1) };
    await new Intake({ file }).accept(
      lane,
      'watch',
      decodeDeviceMessage(MESSAGE(1, 1_000), 'a'),
      GATEWAY_NOW_MS,
    );
    new Segmenter({ ...lane, graceMs: 0, random: (length) => nobleBackend.random(length) }).cut(
      GATEWAY_NOW_MS,
    );
    file.run('UPDATE objects SET state = ?', state);
    const intake = new Intake({ file, bytesMax: file.bytes });
    const accept = async () =>
      (
        await intake.accept(
          lane,
          'cuff',
          decodeDeviceMessage(MESSAGE(1), 'a'),
          GATEWAY_NOW_MS + days * DAY_MS,
        )
      ).accepted;
    expect(await accept().catch((error: { code: string }) => error.code)).toBe(expected);
  });

  it("an app's upload is refused by a full queue", () => {
    const history = { add: () => ({ fresh: [], overflow: 0 }), note() {}, activity: {} };
    const lane = { patient: 'a', queue: queueOf('a', 1), history };
    const upload = (bytesMax?: number) =>
      new Intake({ file, bytesMax }).acceptBatch(lane, 'app', { readings: [], skipped: 0 }, GATEWAY_NOW_MS);
    expect(() => upload(file.bytes)).toThrow('queue-full');
    expect(upload()).toEqual({ accepted: 0, skipped: 0 });
  });

  it('a message that could not be written is not acknowledged, and is taken when it comes again', async () => {
    const [intake, lane] = [new Intake({ file }), { patient: 'a', queue: queueOf('a', 1) }];
    const accept = () => intake.accept(lane, 'watch', decodeDeviceMessage(MESSAGE(1), 'a'), GATEWAY_NOW_MS);
    vi.spyOn(lane.queue, 'accept').mockImplementationOnce(() => expect.unreachable('disk full'));
    await expect(accept()).rejects.toMatchObject({ code: 'queue-failed' });
    expect((await accept()).accepted).toBe(1);
  });

  it('the end of an enrolment makes room for a new device', async () => {
    file.transaction(() => {
      for (let i = 1; i < SOURCES_MAX; i += 1)
        file.run("INSERT INTO counters VALUES ('b/0', ?, 1, 0)", `${i}`);
    });
    const [intake, lane] = [new Intake({ file }), { patient: 'a', queue: queueOf('a', 1) }];
    const accept = (source: string) =>
      intake.accept(lane, source, decodeDeviceMessage(MESSAGE(1), 'a'), GATEWAY_NOW_MS);
    const last = accept('watch');
    expect(() => accept('cuff')).toThrow('sources-full');
    await last;
    file.giveUp('b/0');
    expect((await accept('cuff')).accepted).toBe(1);
  });

  it('the gateway discards only the data of a lane whose keys are gone', () => {
    const [a, b] = [queueOf('a', 1), queueOf('b', 2)];
    const readings = [
      { n: 7, timeMs: GATEWAY_NOW_MS, code: '8867-4', values: [70], claimedMs: null, flags: [] },
    ];
    for (const queue of [a, b])
      file.transaction(() => queue.accept({ source: 'watch', readings }, { last: 7, gaps: [[1, 6]] }));
    // A source with the same name but different keys is a separate lane.
    expect(queueOf('a', 3).countersOf('watch')).toEqual({ last: 0, gaps: [] });
    expect(file.lanes().toSorted()).toEqual([a.lane, b.lane]);
    expect(file.unsentOf(a.lane)).toEqual({ readings: 1, rows: 1 });
    expect(file.giveUp(a.lane)).toBe(1);
    expect([a, b].map((queue) => queue.countersOf('watch').gaps)).toEqual([[], [[1, 6]]]);
    expect([a.intakeRows, a.countersOf('watch').last, b.intakeRows, b.countersOf('watch').last]).toEqual([
      0, 0, 1, 7,
    ]);
  });
});
