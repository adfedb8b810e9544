import { categoryNames } from '../../i18n/clinical-names.ts';
import { monthText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';

/** Of these a share for care has all that still holds, whatever its date: see `currentCompartments` where it is signed. */
const WHOLE: ReadonlySet<string> = new Set(['allergy', 'condition', 'medication', 'immunization']);

/** `November 2026 to December 2026`, of months as the ledger has them; empty when there is none. */
export function monthRangeText(months: readonly string[]): string {
  const dated = months.filter((month) => month !== 'all').toSorted();
  const [first = '', last = ''] = [dated[0], dated.at(-1)].map((month) => monthText(month ?? ''));
  return first === last ? first : t('sharing.months', { first, last });
}

const numberOf = (month: string): number => 12 * Number(month.slice(0, 4)) + Number(month.slice(5));

/** The same with the gaps between them: who reads `2021 to 2026` takes an empty year for one without findings. */
export function exactMonthsText(months: readonly string[]): string {
  const dated = months.filter((month) => month !== 'all').toSorted();
  const runs = Map.groupBy(dated, (month, i) => numberOf(month) - i);
  const undated = months.includes('all') ? [t('clinical.period.all')] : [];
  return listText([...[...runs.values()].map(monthRangeText), ...undated]);
}

/** From when a share is, with what goes along from before. */
export function sharePeriodText(
  share: {
    months: readonly string[];
    categories: readonly string[];
    purpose: string;
  },
  range = monthRangeText(share.months),
): string {
  const { months, categories, purpose } = share;
  const whole = purpose === 'HRESCH' ? [] : categories.filter((category) => WHOLE.has(category));
  const parts = [
    range,
    ...(months.includes('all') ? [t('clinical.period.all')] : []),
    ...(whole.length === 0 ? [] : [t('sharing.new.whole', { names: categoryNames(whole) })]),
  ];
  return listText(parts, '; ');
}
