import { expect, it } from 'vitest';
import { findUnusual } from '../../../../client/sdk/reading/emergency/unusual.ts';

const DAY_MS = 86_400_000;
const HOUR_MS = DAY_MS / 24;
const NOW_MS = 100 * DAY_MS;

/** `count` emergencies within eight hours, which begin `daysAgo` days before now. */
const shift = (doctor: number, daysAgo: number, count: number) =>
  Array.from({ length: count }, (_, i) => ({
    id: new Uint8Array(32),
    doctor: new Uint8Array(32).fill(doctor),
    timeMs: NOW_MS - daysAgo * DAY_MS + Math.floor((i * 8 * HOUR_MS) / count),
  }));

/** Four of twelve doctors work each day, and each opens between two and nine emergencies. */
const department = (days: number) =>
  Array.from({ length: days * 4 }, (_, i) =>
    shift(1 + (i % 12), days - Math.floor(i / 4), 2 + ((i * i + 3 * i + (i >> 2)) % 8)),
  ).flat();

const findings = (...emergencies: ReturnType<typeof shift>[]) =>
  findUnusual(
    emergencies.flat().toSorted((a, b) => a.timeMs - b.timeMs),
    NOW_MS,
  ).map(({ doctor, emergencies: ids }) => `${doctor ? `doctor ${doctor[0]}` : 'institution'}: ${ids.length}`);

it('flags five emergencies in a day where there are normally none, but not four', () => {
  expect(findings(shift(1, 1, 4))).toEqual([]);
  expect(findings(shift(1, 1, 5))).toEqual(['institution: 5', 'doctor 1: 5']);
});

it('flags twelve emergencies even if they span midnight, involve several doctors, or follow a few on the day before', () => {
  expect(findings(shift(1, 1.1, 12))).toEqual(['institution: 12', 'doctor 1: 12']);
  expect(findings(shift(1, 1, 4), shift(2, 1, 4), shift(3, 1, 4))).toEqual(['institution: 12']);
  expect(findings(shift(1, 3, 4), shift(1, 1, 12))).toEqual(['institution: 12', 'doctor 1: 12']);
});

it('flags a second burst a week after the first, and forgets a burst after 30 days', () => {
  expect(findings(shift(1, 8, 12), shift(1, 1, 12))).toHaveLength(4);
  expect(findings(shift(1, 31, 12))).toEqual([]);
});

it('does not flag a busy emergency department, even on an unusually busy day or with a new doctor', () => {
  expect(findings(department(60))).toEqual([]);
  expect(findings(department(60), shift(20, 2, 12), shift(21, 2, 12))).toEqual([]);
});

it('flags one doctor who stands out in a busy emergency department', () => {
  expect(findings(department(60), shift(20, 2, 25))).toEqual(['doctor 20: 25']);
});

it('flags a new emergency department only during its first days', () => {
  const all = department(20).toSorted((a, b) => a.timeMs - b.timeMs);
  const lastMs = Math.max(...findUnusual(all, NOW_MS).map(({ untilMs }) => untilMs));
  expect(lastMs).toBeLessThan(NOW_MS - 15 * DAY_MS);
});
