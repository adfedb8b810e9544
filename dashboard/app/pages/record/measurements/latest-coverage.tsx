/** States which months a list of latest values covers, and what was left unopened. */
import './latest-coverage.css';
import { createContext } from 'preact';
import { monthAt } from '#client/clinical';
import { Button, Disclosure, Loading } from '../../../design/index.ts';
import { partialDateText } from '../../../i18n/format.ts';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import type { LatestView, ListPeriod } from '../../../worker/record/measurements/latest.ts';
import type { Latest } from './use-latest.ts';

/** A share of the whole history lacks the months without records. More stretches than this are named as one. */
const STRETCHES_MAX = 3;

type ListName = 'vitals' | 'results';

/** The categories whose whole history is shared with the reader. */
export const WholeHistory = createContext<readonly string[]>([]);

/** A list's heading, with its months unless it covers all. */
export function latestTitle(
  title: string,
  { periods }: LatestView,
  list: ListName,
  whole: readonly string[] = [],
): string {
  const { since, shared = [] }: ListPeriod = periods?.[list] ?? {};
  const isWhole = whole.includes(list === 'vitals' ? 'vital-signs' : 'laboratory');
  if (since !== undefined) return t('latest.title.since', { title, month: partialDateText(since) });
  const last = shared.at(-1);
  if (last === undefined || (isWhole && last >= monthAt(Date.now()))) return title;
  return isWhole
    ? t('latest.title.until', { title, month: partialDateText(last) })
    : t('latest.title.shared', { title, months: monthsText(shared) });
}

function monthsText(months: readonly string[]): string {
  const indexOf = (month: string): number => Number(month.slice(0, 4)) * 12 + Number(month.slice(5));
  const rangeText = (some: readonly string[]): string =>
    listText([...new Set([some[0] ?? '', some.at(-1) ?? ''])].map(partialDateText), ' – ');
  const stretches = [...Map.groupBy(months, (month, i) => indexOf(month) - i).values()];
  return stretches.length <= STRETCHES_MAX
    ? listText(stretches.map(rangeText))
    : t('latest.months.some', { number: months.length, range: rangeText(months) });
}

/** The text of an empty list. It says that the record has no value only if all of it was opened. */
export function emptyText(
  { periods, proof, unopened = 0, hasUnopenedResults }: LatestView,
  list: ListName,
): string {
  const { since, shared }: ListPeriod = periods?.[list] ?? {};
  if (proof.gap !== undefined) return t('clinical.gap.incomplete');
  if (unopened > 0 || hasUnopenedResults === true) return t('latest.none.opened');
  return t(
    periods === undefined || (since ?? shared) !== undefined ? 'latest.none.period' : `latest.none.${list}`,
  );
}

/** Follows the lists. While a wider reading is loading it says so, and afterwards it offers to open the rest. */
export function LatestCoverage(props: {
  latest: Latest;
  view: LatestView;
  /** Whether the page has its own disclosure for `foldedCoverage`. */
  isFoldedElsewhere?: boolean;
}) {
  const { latest, view } = props;
  const { wider, openAll } = latest;
  if (wider?.kind === 'loading') return <Loading what={t('latest.coming')} />;
  if (wider?.kind === 'failed')
    return <Note text={t('latest.failed')} action={t('latest.retry')} onClick={wider.reload} />;
  const streamedSince = streamedSinceOf(view);
  const sentences = unopenedSentences(view);
  if (streamedSince !== undefined) {
    const streamed = t('latest.streamed', { month: partialDateText(streamedSince) });
    return (
      <Note text={listText([...sentences, streamed], ' ')} action={t('latest.open')} onClick={openAll} />
    );
  }
  // Every long chart skips repeats, so saying it in the open would be a warning that nobody reads.
  return props.isFoldedElsewhere ? null : (
    <Disclosure label={t('latest.earlier')} lines={sentences}>
      <Button kind="secondary" onClick={openAll}>
        {t('latest.open')}
      </Button>
    </Disclosure>
  );
}

/** What `LatestCoverage` says only on request. */
export const foldedCoverage = ({ wider }: Latest, view: LatestView): string[] =>
  wider?.kind === 'loading' || wider?.kind === 'failed' || streamedSinceOf(view) !== undefined
    ? []
    : unopenedSentences(view);

const streamedSinceOf = ({ periods }: LatestView) =>
  periods?.vitals.streamedSince ?? periods?.results.streamedSince;

const unopenedSentences = ({ unopened = 0, hasUnopenedResults }: LatestView): string[] =>
  [
    unopened > 0 && t('latest.unopened', { number: unopened }),
    hasUnopenedResults === true && t('latest.unopened.panels'),
  ].filter((one) => one !== false);

function Note({ text, action, onClick }: { text: string; action: string; onClick: () => void }) {
  return (
    <div class="latest-note">
      <p class="soft small">{text}</p>
      <Button kind="quiet" onClick={onClick}>
        {action}
      </Button>
    </div>
  );
}
