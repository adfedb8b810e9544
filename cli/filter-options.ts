import { isLabel, type ChartGap } from '#client/sdk';
import { monthsBetween, PERIOD_ALL, YEARS_AHEAD } from '#client/clinical';
import { UsageError } from './command.ts';
import type { Options } from './options.ts';

/** The years that `--to` covers when `--from` is omitted: the longest possible range. */
const YEARS_BACK = 99;

export const PATIENT_OPTION = {
  '--patient <id>': "the patient's account number, or your practice's number for them (default: you)",
};
export const MONTH_OPTIONS = {
  '--from <YYYY-MM>': 'first month; records without a month are always included (default: all)',
  '--to <YYYY-MM>': 'last month',
};
/** Options that choose whose records to open, and from which months. */
export const SELECTION_OPTIONS = {
  ...PATIENT_OPTION,
  '--grant <id>': 'use the records that this grant shares with you',
  ...MONTH_OPTIONS,
};

/** Parses the selection options. @throws UsageError */
export function readSelection(options: Options, nowMs: number) {
  const [patient, grant] = [options.id('patient'), options.id('grant')];
  if (patient && grant) throw new UsageError('--patient and --grant cannot be used together');
  return { patient, grant, when: monthRangeOption(options, nowMs) };
}

/**
 * The months from `--from` to `--to`, plus undated records, as search options. If neither is given the result
 * is empty, which selects all months.
 *
 * @param openEnd where `--from` alone ends: as far ahead as any search looks, or at this month
 * @throws UsageError
 */
export function monthRangeOption(
  options: Options,
  nowMs: number,
  openEnd: 'future' | 'now' = 'future',
): { months?: string[] } {
  const [first, last] = [options.text('from'), options.text('to')];
  if (first === undefined && last === undefined) return {};
  const now = new Date(nowMs).toISOString().slice(0, 7);
  const isOpen = last === undefined && openEnd === 'future';
  const to = last ?? (isOpen && first !== undefined && first > now ? first : now);
  const from = first ?? `${Number(to.slice(0, 4)) - YEARS_BACK}${to.slice(4)}`;
  try {
    const ahead = isOpen ? monthsBetween(to, `${Number(to.slice(0, 4)) + YEARS_AHEAD}-12`).slice(1) : [];
    return { months: [...monthsBetween(from, to), ...ahead, PERIOD_ALL] };
  } catch {
    throw new UsageError('--from and --to take months as YYYY-MM, in order and at most 100 years apart');
  }
}

export const LABEL_OPTION = { '--label <studies>': 'also share with these studies, separated by commas' };

/** @throws UsageError */
export function labelsOption(options: Options): string[] {
  const labels = options.text('label')?.split(',') ?? [];
  if (!labels.every(isLabel))
    throw new UsageError('--label takes names such as study-heart: lowercase letters, digits and hyphens');
  return labels;
}

const GAPS: Record<ChartGap['reason'], string> = {
  'keys-missing': 'some records are sealed under keys that you do not have',
  'share-outdated': 'records were added that this grant does not cover; ask for a new grant',
  'not-shared': 'the grant does not cover all of these months or categories',
  withheld: 'some entries are kept out of shares',
  duplicate: 'the patient has a second record, with entries that this one may lack',
  partial: 'the search stopped early; choose fewer months',
  unavailable: 'the node cannot fetch some records at the moment',
  unreadable: 'some entries cannot be read, because they are damaged or not valid FHIR',
  replaced: 'some records were left out because this grant does not cover their newer versions',
  'unknown-type': 'FHIR R4 has no resource type of this name',
  'summary-behind': 'the emergency summary may lack recent entries',
  unsearched: 'the text of some records was not searched',
  'no-text': 'some files have no text that can be searched',
};

/** The warning for a selection that may be incomplete. */
export const gapWarning = (gap: ChartGap['reason']): string =>
  `Warning: this may be incomplete: ${GAPS[gap]}.\n`;
