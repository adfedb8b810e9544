import { expect, it } from 'vitest';
import type { RecordListRow } from '../../../../dashboard/app/worker/record/record-list.ts';
import { dropPartialDay, takeWholeDays } from '../../../../dashboard/app/worker/record/day-paging.ts';

/**
 * Parses a row list such as `5w 4`: a reading by the device `w` on the 5th, followed by a manual entry on the
 * 4th.
 */
const linesOf = (text: string): RecordListRow[] =>
  text.split(' ').map(
    (id) =>
      ({
        id,
        writer: id.slice(1),
        read: { written: `2026-11-0${id[0]}T08:00:00Z` },
        series: id.length > 1 ? [{ day: `2026-11-0${id[0]}`, code: '8867-4', readings: 60 }] : null,
      }) as RecordListRow,
  );
const textOf = (rows: readonly RecordListRow[]): string => rows.map(({ id }) => id).join(' ');

it.each([
  ['5 5 4 4', '5 5'],
  ['5 4 4 4w 3', '5 4 4 4w'],
  ['5 4 4 4w 4 4w 3w', '5 4 4w 4w'],
])("a two-row page ends at a day boundary, and never splits a device's readings: %s", (all, shown) => {
  expect(textOf(takeWholeDays(linesOf(all), 2))).toBe(shown);
});

it.each([
  ['5w 5w 4 4w 3', ['w'], '5w 5w 4 3'],
  ['5w 5s 4s 4w 3w', ['w', 's'], '5w 5s'],
  ['5w 5w 4w', [], '5w 5w 4w'],
  ['5w 5w 4', ['w'], '5w 5w 4'],
])(
  'a day that may have more device readings is held back, unless it is the only day: %s of %j',
  (all, devices, shown) => {
    expect(textOf(dropPartialDay(linesOf(all), new Set(devices)))).toBe(shown);
  },
);

it('keeps a day whole although its first readings are in a record of the day before', () => {
  const rows = linesOf('5w 5 4w 3w').map((row) => ({
    ...row,
    series: row.series && [...row.series, { ...row.series[0]!, day: `2026-11-0${Number(row.id[0]) + 1}` }],
  }));
  const daysOf = (some: readonly RecordListRow[]) =>
    some
      .flatMap(({ series }) => series ?? [])
      .map(({ day }) => day.at(-1))
      .toSorted()
      .join('');
  expect(daysOf(takeWholeDays(rows, 2))).toBe('556');
  expect(daysOf(takeWholeDays(rows.slice(0, 3), 2))).toBe('4556');
  expect(daysOf(dropPartialDay(rows, new Set(['w'])))).toBe('44556');
});
