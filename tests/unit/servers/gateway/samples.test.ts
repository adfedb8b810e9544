import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { nobleBackend, sha256 } from '#crypto';
import { decodeSamples, encodeSamples, parseJsonKeepingDecimals, vitalSignOf } from '#client/clinical';
import {
  DiskCipher,
  EnrolmentQueue,
  flagReading,
  GatewayClock,
  QueueDatabase,
  READING_AHEAD_MS_MAX,
  READING_BEHIND_MS_MAX,
  Segmenter,
  simulateSource,
} from '#servers/gateway';
import { streamObservation } from '../../../../servers/gateway/upload/stream.ts';
import { fc } from '../../../seeded.ts';

const HEART_RATE = vitalSignOf('8867-4')!;
const START_MS = Date.UTC(2026, 10, 22);

describe('SampledData', () => {
  it('round-trips every time and value, whether or not they are evenly spaced', async () => {
    const steps = fc.array(
      fc.record({
        step: fc.integer({ min: 0, max: 100_000 }),
        value: fc.float({ noNaN: true, noDefaultInfinity: true }),
      }),
      {
        minLength: 1,
        maxLength: 60,
      },
    );
    await fc.assert(
      fc.property(steps, (list) => {
        let timeMs = START_MS;
        const samples = list.map(({ step, value }) => ({ timeMs: (timeMs += step), value: value + 0 }));
        const encoded = encodeSamples(
          HEART_RATE,
          samples.map((one) => one.timeMs),
          samples.map((one) => one.value),
        );
        expect(decodeSamples(samples[0]!.timeMs, encoded)).toEqual(samples);
        expect(encoded.period).toBeGreaterThan(0);
      }),
    );
  });

  it.each(['70\n180 72', ' 70  180 72 '])('reads the wrapped or padded samples %j', (data) => {
    expect(decodeSamples(0, { dimensions: 1, period: 1, data })).toEqual(
      [70, 180, 72].map((value, timeMs) => ({ timeMs, value })),
    );
  });

  it.each([
    ['above-range', [27.8, 22.2], { upperLimit: 22.2, data: 'U U' }],
    ['below-range', [2.2, 2.8], { lowerLimit: 2.8, data: 'L L' }],
  ] as const)('states a limit that is true of every %s value in %j', (flag, values, valueSampledData) => {
    const stream = { source: 'loop', code: '15074-8', day: '2026-11-22', flags: [flag] };
    const samples = values.map((value, i) => ({ timeMs: START_MS + i, values: [value], claimedMs: null }));
    const id = new Uint8Array(32);
    const observation = streamObservation({ kind: 'day', stream, samples, covers: [], amends: null }, id, id);
    expect(observation).toMatchObject({ valueSampledData });
  });

  it.each([
    ['"period": 1000.0, "data": "38"', [38]],
    ['"period": 1, "factor": 0.10, "data": "380"', [38]],
    ['"period": 1, "origin": { "value": 36.0 }, "data": "2"', [38]],
    ['"period": 1, "lowerLimit": 2.0, "upperLimit": 22.0, "data": "L U"', [2, 22]],
    ['"period": 1, "factor": 0.1, "data": "383"', [38.3]],
  ])('reads the stored decimals in %s', (members, values) => {
    const sampled = parseJsonKeepingDecimals(`{ "dimensions": 1, ${members} }`);
    expect(decodeSamples(0, sampled).map(({ value }) => value)).toEqual(values);
  });

  it('fits bursts with long gaps into FHIR strings', () => {
    const times = Array.from({ length: 70_000 }, (_, i) => Math.floor(i / 1000) * 325_000 + i * 50);
    const { data, extension } = encodeSamples(
      HEART_RATE,
      times,
      times.map(() => 70),
    );
    expect(data.length).toBeLessThan(1e6);
    expect(extension?.[0]?.valueCode).toBe(times.join(' '));
  });

  it('puts per-second samples with gaps on a grid, and takes at most 0.4 MB per day', () => {
    const times = Array.from({ length: 86_400 }, (_, i) => START_MS + i * 1000).filter((_, i) => i % 100 > 3);
    const encoded = encodeSamples(
      HEART_RATE,
      times,
      times.map((_, i) => 60 + (i % 60)),
    );
    expect(encoded).toMatchObject({ period: 1000 });
    expect(encoded.extension).toBeUndefined();
    expect(encoded.data.length).toBeLessThan(400_000);
    expect(decodeSamples(START_MS + 4000, encoded)).toHaveLength(times.length);
  });
});

it.each([
  ['85354-9', [55, 15], []],
  ['85354-9', [55, 9], ['implausible']],
  ['85354-9', [120, 15], ['implausible']],
  ['8462-4', [15], ['implausible']],
])('flags the pressure %s %j with %j', (code, values, flags) => {
  expect(flagReading({ n: 1, timeMs: START_MS, code, values }, START_MS).flags).toEqual(flags);
});

describe('clock plausibility', () => {
  it.each([
    [READING_AHEAD_MS_MAX, false],
    [READING_AHEAD_MS_MAX + 1, true],
    [-READING_BEHIND_MS_MAX, false],
    [-READING_BEHIND_MS_MAX - 1, true],
  ])('a reading %i ms from now is flagged: %s', (offset, isFlagged) => {
    const reading = { n: 1, timeMs: START_MS + offset, code: '8867-4', values: [70] };
    expect(flagReading(reading, START_MS).flags).toEqual(isFlagged ? ['clock'] : []);
    expect(flagReading(reading, START_MS).claimedMs).toBe(isFlagged ? START_MS + offset : null);
  });
});

describe('the clock of the gateway', () => {
  const at = (wallMs: number, floorMs = 0) => {
    const machine = { wallMs, monotonicMs: 0 };
    const sources = { wall: () => machine.wallMs, monotonic: () => machine.monotonicMs };
    return { machine, clock: new GatewayClock(sources, floorMs) };
  };

  it('does not jump when the machine’s clock does', () => {
    const { machine, clock } = at(START_MS);
    machine.wallMs -= 86_400_000;
    machine.monotonicMs += 1000;
    expect(clock.now()).toBe(START_MS + 1000);
  });

  it('never starts earlier than the time at which it stopped', () => {
    expect(at(0, START_MS).clock.now()).toBe(START_MS);
  });

  it("moves forward to any later block's time, but moves back only for a block that was just committed", () => {
    const late = at(0);
    late.clock.observe(START_MS, false);
    expect(late.clock.now()).toBe(START_MS);
    const early = at(START_MS + 86_400_000);
    early.clock.observe(START_MS, false);
    expect(early.clock.now()).toBe(START_MS + 86_400_000);
    early.clock.observe(START_MS, true);
    expect(early.clock.now()).toBe(START_MS);
  });

  it("trusts the machine's clock again when blocks confirm it", () => {
    const { machine, clock } = at(START_MS - 86_400_000);
    clock.observe(START_MS, true);
    machine.wallMs = START_MS + 3000;
    machine.monotonicMs += 3500;
    clock.observe(START_MS + 3000, true);
    expect(clock.now()).toBe(START_MS + 3000);
  });
});

describe('simulated sources', () => {
  it('generates deterministic readings for a seed, with increasing counters, some artefacts and some missing seconds', () => {
    const init = { seed: 7, startMs: START_MS, seconds: 3_600, hz: 2 };
    const messages = [...simulateSource(init)];
    expect([...simulateSource(init)]).toEqual(messages);
    expect(messages.length).toBeLessThan(3_600);
    const readings = messages.flatMap((message) => message.readings);
    for (const [i, { n }] of readings.entries()) if (i > 0) expect(n).toBeGreaterThan(readings[i - 1]!.n);
    const implausible = readings.filter((one) => flagReading(one, one.timeMs).flags.includes('implausible'));
    expect(implausible.length).toBeGreaterThan(0);
    expect(implausible.length).toBeLessThan(readings.length / 50);
    expect(new Set(readings.map(({ code }) => code)).size).toBe(4);
  });
});

describe('the queue', () => {
  it('does not open a box under another key, in another position or with a flipped bit', () => {
    const seal = new DiskCipher(new Uint8Array(32).fill(1));
    const box = seal.seal('intake', { a: 1 });
    expect(seal.open('intake', box)).toEqual({ a: 1 });
    const flipped = Uint8Array.from(box, (byte, i) => (i === 40 ? byte ^ 1 : byte));
    for (const open of [
      () => seal.open('object:1', box),
      () => seal.open('intake', flipped),
      () => new DiskCipher(new Uint8Array(32).fill(2)).open('intake', box),
    ])
      expect(open).toThrow('disk-damaged');
  });

  it('splits and merges long values so that their text fits into a FHIR string', () => {
    const file = new QueueDatabase(':memory:');
    const seal = new DiskCipher(new Uint8Array(32));
    const queue = new EnrolmentQueue(file, { name: 'default', seal, recordIdOf: sha256 });
    const reading = {
      n: 1,
      timeMs: START_MS,
      code: '8310-5',
      values: [1e-5 / 3],
      claimedMs: null,
      flags: [],
    };
    const readings = Array.from({ length: 42_000 }, () => reading);
    vi.spyOn(queue, 'intake').mockReturnValueOnce([{ seq: 1, entry: { source: 'patch', readings } }]);
    const segmenter = new Segmenter({ queue, graceMs: 0, random: (length) => nobleBackend.random(length) });
    segmenter.cut(START_MS);
    file.run("UPDATE objects SET state = 'provisional'");
    const add = vi.spyOn(queue, 'add').mockReturnValue();
    segmenter.merge(START_MS);
    expect(add.mock.calls.map(([{ object }]) => object.samples.length)).toEqual([32_000, 10_000]);
    file.close();
  });

  it('holds either the messages or their segments, never both or neither, if any step of sealing fails', () => {
    const directory = mkdtempSync(join(tmpdir(), 'phr-queue-'));
    const file = new QueueDatabase(join(directory, 'queue.sqlite'));
    const seal = new DiskCipher(new Uint8Array(32).fill(1));
    const queue = new EnrolmentQueue(file, { name: 'default', seal, recordIdOf: sha256 });
    const readings = [{ n: 1, timeMs: START_MS, code: '8867-4', values: [70], claimedMs: null, flags: [] }];
    queue.transaction(() => queue.accept({ source: 'watch-1', readings }, { last: 1, gaps: [] }));
    const failing = new Segmenter({
      queue,
      graceMs: 0,
      random: () => {
        throw new Error('no entropy');
      },
    });
    expect(() => failing.cut(START_MS)).toThrow('queue-failed');
    expect([queue.intakeRows, queue.waitingObjects, queue.countersOf('watch-1').last]).toEqual([1, 0, 1]);
    const working = new Segmenter({ queue, graceMs: 0, random: (length) => nobleBackend.random(length) });
    expect(working.cut(START_MS)).toBe(1);
    expect([queue.intakeRows, queue.waitingObjects]).toEqual([0, 1]);
    file.close();
    rmSync(directory, { recursive: true, force: true });
  });
});
