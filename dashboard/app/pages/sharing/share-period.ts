import type { ShareTerms } from '#client/sdk';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { monthText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';

/** Beyond this many separate periods, a list of shares gives only their range. */
const PERIODS_NAMED_MAX = 6;
/** The categories to which `ShareInit.includeCurrent` applies. */
const WHOLE: ReadonlySet<string> = new Set(['allergy', 'condition', 'medication', 'immunization']);

/** Formats ledger months as `November 2026 to December 2026`; empty if there are none. */
export function monthRangeText(months: readonly string[]): string {
  const dated = months.filter((month) => month !== 'all').toSorted();
  const [first = '', last = ''] = [dated[0], dated.at(-1)].map((month) => monthText(month ?? ''));
  return first === last ? first : t('sharing.months', { first, last });
}

const numberOf = (month: string): number => 12 * Number(month.slice(0, 4)) + Number(month.slice(5));

/**
 * Like `monthRangeText`, but shows the gaps. With only `2021 to 2026`, an unshared year would look like one
 * without findings.
 */
export function exactMonthsText(months: readonly string[]): string {
  const dated = months.filter((month) => month !== 'all').toSorted();
  const runs = Map.groupBy(dated, (month, i) => numberOf(month) - i);
  const undated = months.includes('all') ? [t('clinical.period.all')] : [];
  return listText([...[...runs.values()].map(monthRangeText), ...undated]);
}

/** Describes a share's period, and any earlier entries that it includes. */
export function sharePeriodText(
  share: {
    months: readonly string[];
    categories: readonly string[];
    includeCurrent: boolean;
  },
  range = monthRangeText(share.months),
): string {
  const { months, categories } = share;
  const whole = share.includeCurrent ? categories.filter((category) => WHOLE.has(category)) : [];
  const parts = [
    range,
    ...(months.includes('all') ? [t('clinical.period.all')] : []),
    ...(whole.length === 0 ? [] : [t('sharing.new.whole', { names: categoryNames(whole) })]),
    ...(whole.length === 0 || months.includes('all') ? [] : [t('sharing.new.whole.undated')]),
  ];
  return listText(parts, '; ');
}

/**
 * Describes an existing share's months: one line for the months common to all categories, then one for each
 * group with extra months.
 */
export function recordedPeriodLines(terms: ShareTerms & { isWholeHistory?: boolean }): string[] {
  if (terms.isWholeHistory) return [t('sharing.months.whole')];
  const { scope } = terms;
  const common = (scope[0]?.months ?? []).filter((month) =>
    scope.every(({ months }) => months.includes(month)),
  );
  // Earlier releases included current entries in every share except those for research.
  const includeCurrent = terms.purpose !== 'HRESCH';
  if (!terms.isExact) return [sharePeriodText({ ...terms, months: common, includeCurrent })];
  const further = scope.flatMap(({ categories, months }) => {
    const own = months.filter((month) => !common.includes(month));
    return own.length === 0
      ? []
      : t('sharing.months.further', { names: categoryNames(categories), months: briefMonthsText(own) });
  });
  return common.length === 0 ? further : [briefMonthsText(common), ...further];
}

/** Like `exactMonthsText`, unless the sorted months have too many gaps to name. */
export function briefMonthsText(months: readonly string[]): string {
  const dated = months.filter((month) => month !== 'all');
  if (new Set(dated.map((month, i) => numberOf(month) - i)).size <= PERIODS_NAMED_MAX)
    return exactMonthsText(months);
  const undated = dated.length < months.length ? [t('clinical.period.all')] : [];
  return listText([t('sharing.months.some', { range: monthRangeText(dated) }), ...undated]);
}
