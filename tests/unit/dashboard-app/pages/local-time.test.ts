import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { timePhrase } from '../../../../client/clinical/display/line.ts';
import { recentTimeText, relativeTimeText } from '../../../../dashboard/app/i18n/format.ts';
import { formatPhrase } from '../../../../dashboard/app/i18n/format-phrase.ts';
import { localDay } from '../../../../dashboard/app/i18n/local-time.ts';
import { isPrinting } from '../../../../dashboard/app/i18n/relative-time.ts';

/**
 * 00:30 on 25 December in the test's local time zone, written with an offset at which it is still the 24th.
 */
const at = new Date(2026, 11, 25, 0, 30);
const OFFSET_MS = 13 * 3_600_000;
const WRITTEN = `${new Date(at.getTime() - OFFSET_MS).toISOString().slice(0, 19)}-13:00`;

describe('a time inside a record', () => {
  it("shows a time in the browser's time zone, whichever offset it was written with", () => {
    for (const date of [WRITTEN, WRITTEN.replace(/:00$/, '00'), at.toISOString()])
      expect(formatPhrase({ word: 'since', facts: { start: { date } } })).toBe('since 25-Dec-2026 00:30');
  });

  it('shows a time on the same day in a summary as in the timeline', () => {
    expect(WRITTEN).toMatch(/^2026-12-2[34]/);
    expect(localDay(WRITTEN)).toBe('2026-12-25');
    expect(formatPhrase(timePhrase({ start: WRITTEN, end: null, text: null }, 10))).toBe('25-Dec-2026');
  });

  it('repeats the day of a period only when it ends on another local day', () => {
    const end = (after: Date): string => formatPhrase({ date: WRITTEN, after: after.toISOString() });
    expect(end(new Date(2026, 11, 25, 0, 10))).toBe('00:30');
    expect(end(new Date(2026, 11, 24, 23, 50))).toBe('25-Dec-2026 00:30');
  });

  it.each([
    ['2026', '2026'],
    ['2026-12', 'Dec-2026'],
    ['2026-12-24', '24-Dec-2026'],
    ['2026-12-24T23:30', '24-Dec-2026 23:30'],
    ['2026-02-30T10:00:00Z', '30-Feb-2026 10:00 UTC'],
    ['last winter', 'last winter'],
  ])('does not shift a value that is not an instant: %s', (date, shown) => {
    expect(formatPhrase({ date })).toBe(shown);
  });
});

describe('a recent time', () => {
  beforeEach(() => void vi.setSystemTime(at));
  afterEach(() => {
    vi.useRealTimers();
    isPrinting.value = false;
  });
  const hoursAgo = (hours: number): string => recentTimeText(at.getTime() - hours * 3_600_000);

  it('uses calendar days for "today" and "yesterday"', () => {
    expect([0, 1, 25, -24].map(hoursAgo)).toEqual([
      'Today, 00:30',
      'Yesterday, 23:30',
      '23-Dec-2026 23:30',
      '26-Dec-2026 00:30',
    ]);
  });

  it('shows the full date and time when printing', () => {
    isPrinting.value = true;
    expect([hoursAgo(0), relativeTimeText(3_600_000)]).toEqual(['25-Dec-2026 00:30', '24-Dec-2026 23:30']);
  });
});
