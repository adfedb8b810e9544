import { fromHex } from '#crypto';
import type { SearchGap } from '#client/sdk';
import { monthsBetween, PERIOD_ALL } from '#client/clinical';
import { textOption, UsageError, type OptionValues } from './command.ts';

/** How far back `--to` alone reaches: as far as one range can. */
const YEARS_BACK = 99;

export const PATIENT_OPTION = { '--patient <id>': 'the patient (default: you)' };
/** Options that choose whose records to open, and from which months. */
export const SELECTION_OPTIONS = {
  ...PATIENT_OPTION,
  '--grant <id>': 'use the records that this grant shares with you',
  '--from <YYYY-MM>': 'first month; records without a month are always included (default: all)',
  '--to <YYYY-MM>': 'last month',
};

/** 32 bytes that an option names as hex. @throws UsageError */
export function idOption(values: OptionValues, name: string): Uint8Array | undefined {
  const text = textOption(values, name);
  if (text === undefined) return undefined;
  if (!/^[0-9a-f]{64}$/.test(text)) throw new UsageError(`--${name} takes 64 hex digits`);
  return fromHex(text);
}

/**
 * The months of `--from` and `--to`, and what has none, as a search takes them; nothing when neither is named, which is a whole
 * life. @throws UsageError
 */
export function monthRangeOption(values: OptionValues, nowMs: number): { months?: string[] } {
  const [first, last] = [textOption(values, 'from'), textOption(values, 'to')];
  if (first === undefined && last === undefined) return {};
  const to = last ?? new Date(nowMs).toISOString().slice(0, 7);
  const from = first ?? `${Number(to.slice(0, 4)) - YEARS_BACK}${to.slice(4)}`;
  try {
    return { months: [...monthsBetween(from, to), PERIOD_ALL] };
  } catch {
    throw new UsageError('--from and --to take months as YYYY-MM, in order, a hundred years at most');
  }
}

const YEAR_FIRST =
  /^(\d{4})-(\d{2})-(\d{2})(?:[T ]\d{2}:\d{2}(?::\d{2}(?:\.\d{1,9})?)?(?:Z|[+-]\d{2}:\d{2})?)?$/;

/**
 * Milliseconds of a date, or date and time, with the year first: any other order could name another day.
 * @throws UsageError
 */
export function timeOption(values: OptionValues, name: string): number | undefined {
  const text = textOption(values, name);
  if (text === undefined) return undefined;
  const [, year, month, day] = YEAR_FIRST.exec(text) ?? [];
  const isReal =
    new Date(Date.UTC(Number(year), Number(month) - 1, Number(day))).getUTCDate() === Number(day);
  const timeMs = isReal ? Date.parse(text.replace(' ', 'T')) : Number.NaN;
  if (Number.isNaN(timeMs))
    throw new UsageError(
      `--${name} takes year, month and day in this order: 2026-12-11 or 2026-12-11T08:30:00+01:00`,
    );
  return timeMs;
}

const GAPS: Record<SearchGap, string> = {
  'keys-missing': 'some records are sealed under keys that you do not have',
  'share-outdated': 'records were added that this grant does not reach; ask for a new one',
  'not-shared': 'the grant does not cover all of these months',
};

/** What to tell somebody whose selection may lack records. */
export const gapWarning = (gap: SearchGap): string => `Warning: this may be incomplete: ${GAPS[gap]}.\n`;
