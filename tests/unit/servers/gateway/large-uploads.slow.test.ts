import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DAY_MS, MINUTE_MS } from '#base';
import { BLOOD_PRESSURE_PANEL, HEART_RATE, OXYGEN_SATURATION, seededRandom } from '#client/clinical';
import { flagReading, type FlaggedReading } from '../../../../servers/gateway/intake/device-reading.ts';
import { thinReadings } from '../../../../servers/gateway/intake/thinning.ts';
import { StoredReadings } from '../../../../servers/gateway/intake/stored-readings.ts';
import { AppHistory } from '../../../../servers/gateway/queue/app-history.ts';
import { QueueDatabase } from '../../../../servers/gateway/queue/database.ts';
import { DiskCipher } from '../../../../servers/gateway/queue/disk-encryption.ts';
import { scratchDirectory } from '../../storage/scratch-directory.ts';

const NOW = Date.UTC(2026, 2, 13, 20);
const everySecond = (code: string, length: number, valuesAt: (i: number) => number[]): FlaggedReading[] =>
  Array.from({ length }, (_, i) =>
    flagReading({ n: 0, timeMs: NOW - (i + 1) * 1_000, code, values: valuesAt(i) }, NOW),
  );
const isUrgent = ({ code, values: [value = 0] }: FlaggedReading): boolean =>
  code === HEART_RATE.code && value > 130;

function extremesByMinute(readings: readonly FlaggedReading[]): number[][] {
  const believed = readings.filter(({ code, flags }) => code === HEART_RATE.code && flags.length === 0);
  return [...Map.groupBy(believed, ({ timeMs }) => Math.floor(timeMs / MINUTE_MS)).values()]
    .map((minute) => minute.flatMap(({ values }) => values))
    .map((values) => [Math.min(...values), Math.max(...values)]);
}

it("keeps urgent values, the newest one, each minute's real extremes and every shorter measure", () => {
  const random = seededRandom(1);
  // A watch reports 0 when it loses contact.
  const pulses = everySecond(HEART_RATE.code, 45_000, (i) => [
    i % 50 === 9 ? 0 : 45 + Math.floor(random() * 90),
  ]);
  const saturations = everySecond(OXYGEN_SATURATION.code, 6_000, () => [97]);
  const kept = new Set(thinReadings([...saturations, ...pulses], isUrgent));
  expect([pulses[0]!, ...pulses.filter(isUrgent), ...saturations].every((one) => kept.has(one))).toBe(true);
  expect(extremesByMinute([...kept])).toEqual(extremesByMinute(pulses));
  expect(kept.size).toBeLessThan(12_000);
  expect(thinReadings(pulses, isUrgent)).toHaveLength(pulses.length);
});

it('never thins a sparse measure, even if the dense one is urgent throughout', () => {
  const all = [
    ...everySecond(HEART_RATE.code, 51_000, () => [150]),
    ...everySecond(BLOOD_PRESSURE_PANEL.code, 9, () => [120, 80]),
  ];
  expect(thinReadings(all, isUrgent)).toHaveLength(all.length);
});

it('a day that is full still takes urgent values and sparse measures', ({ onTestFinished }) => {
  const file = new QueueDatabase(join(scratchDirectory(), 'queue.sqlite'));
  onTestFinished(() => file.close());
  const history = new AppHistory(file, 'lane', new DiskCipher(new Uint8Array(32)));
  const pulses = [60, 61].flatMap((bpm) => everySecond(HEART_RATE.code, 50_001, () => [bpm]));
  const last = [
    ...everySecond(HEART_RATE.code, 1, () => [170]),
    ...everySecond(BLOOD_PRESSURE_PANEL.code, 1, () => [120, 80]),
  ];
  const { fresh, overflow } = history.add('app', [...pulses, ...last], NOW, isUrgent);
  expect([fresh.slice(-2), overflow]).toEqual([last, 2]);
});

it('a stored reading is remembered for its own patient, until it is too old to be sent again', ({
  onTestFinished,
}) => {
  const file = new QueueDatabase(join(scratchDirectory(), 'queue.sqlite'));
  onTestFinished(() => file.close());
  const stored = new StoredReadings(file, new Uint8Array(32));
  const samples = everySecond(HEART_RATE.code, 2, () => [60]);
  const stream = { source: 'app', code: HEART_RATE.code, day: '2026-03-13', flags: [] };
  stored.add('ann', [{ kind: 'segment', stream, samples: samples.slice(1), covers: [], amends: null }], NOW);
  file.expireStored(NOW + 31 * DAY_MS);
  expect(stored.missing('ann', 'app', samples)).toEqual(samples.slice(0, 1));
  expect(stored.missing('ben', 'app', samples)).toEqual(samples);
  file.expireStored(NOW + 33 * DAY_MS);
  expect(stored.missing('ann', 'app', samples)).toEqual(samples);
});
