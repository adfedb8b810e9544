import './lab-results.css';
import { localStartMs } from '#base';
import { useContext } from 'preact/hooks';
import { Icon, LevelTag, Literal, Panel, ResultFlags, Table, UncheckedNote } from '../../../design/index.ts';
import { rangeText } from '../../../design/plot/plot-series.ts';
import type { LabResultView, LabValueView } from '../../../worker/record/measurements/lab-results.ts';
import type { LatestView } from '../../../worker/record/measurements/latest.ts';
import type { KeyInformationSectionView } from '../../../worker/record/key-information.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import { emptyText, latestTitle, WholeHistory } from './latest-coverage.tsx';
import { PreviousValue } from './previous-value.tsx';
import { UncheckedList } from './unchecked-list.tsx';
import { InlineText } from '../text-lines.tsx';
import { inOwnUnit } from './other-units.ts';

/**
 * The newest result of each test, urgent ones first, with its range and the previous result. `base` is the path of the
 * record's pages.
 */
export function LabResults({ view, base }: { view: LatestView; base: string }) {
  const { results } = view;
  const caption = latestTitle(t('record.results.latest'), view, 'results', useContext(WholeHistory));
  if (results.length === 0)
    return (
      <Panel title={caption} icon="laboratory">
        <p class="soft">{emptyText(view, 'results')}</p>
      </Panel>
    );
  // A test keeps its row, and so the focus, when a newer result arrives.
  const byTest = Map.groupBy(results, ({ course }) => course.code);
  const keyOf = (row: LabResultView): string =>
    `${row.course.code} ${byTest.get(row.course.code)?.indexOf(row)}`;
  return (
    <Panel title={caption} icon="laboratory">
      <div class="lab-results">
        <UncheckedList>
          <Table
            caption={caption}
            isCaptionHidden
            rows={results}
            keyOf={keyOf}
            pageSize={Infinity}
            columns={[
              {
                label: t('record.results.test'),
                isHead: true,
                cell: ({ record, course }) => (
                  <a href={`${base}/records/${record}`}>
                    <Literal>{nameOf(course)}</Literal>
                  </a>
                ),
                sort: ({ course }) => nameOf(course),
              },
              { label: t('record.results.result'), cell: (result) => <LabValue result={result} /> },
              {
                label: t('record.results.range'),
                cell: ({ course, writtenRange }) =>
                  course.range && <Literal>{writtenRange ?? rangeText(course.range)}</Literal>,
              },
              {
                label: t('record.results.date'),
                cell: ({ time }) => <Literal>{formatPhrase(time)}</Literal>,
                sort: ({ when }) => localStartMs(when),
              },
              {
                label: t('latest.previous'),
                cell: ({ previous }) => previous && <PreviousValue of={previous} isLabelled={false} />,
              },
            ]}
          />
        </UncheckedList>
      </div>
    </Panel>
  );
}

interface OverviewResults {
  view: LatestView;
  sections: readonly KeyInformationSectionView[];
}

const RESULTS_ID = 'latest-results';

/** An overview's results, without those that its vital signs or its blood group already show in full. */
function furtherResults({ view, sections }: OverviewResults): LabResultView[] {
  const bloodGroups = sections.flatMap(({ section, lines }) => (section === 'blood-group' ? lines : []));
  const byRecord = Map.groupBy(view.results, ({ record }) => record);
  const isRepeat = ({ record, status, flags }: LabResultView): boolean =>
    status === '' &&
    byRecord.get(record)?.length === 1 &&
    (view.vitals.some((one) => one.record === record && flags.every((flag) => one.flags.includes(flag))) ||
      (flags.length === 0 && bloodGroups.some((one) => one.record === record)));
  return view.results.filter((one) => !isRepeat(one));
}

export function FurtherResults(props: OverviewResults & { base: string }) {
  const { view, base } = props;
  const results = furtherResults(props);
  return results.length === 0 && view.results.length > 0 ? null : (
    <div id={RESULTS_ID}>
      <LabResults view={{ ...view, results }} base={base} />
    </div>
  );
}

/** Counts the flagged rows of `FurtherResults`, which may be below the fold, and leads to the first one. */
export function AbnormalResultsMark(props: OverviewResults) {
  const flagged = furtherResults(props).filter(({ flags }) => flags.length > 0);
  if (flagged.length === 0) return null;
  const isUrgent = flagged.some(({ flags }) => flags.includes('critical'));
  // Following the fragment would add a history entry, which closing a form would then pop instead of its own.
  const reveal = (event: MouseEvent): void => {
    event.preventDefault();
    const link = document.querySelector<HTMLElement>(`#${RESULTS_ID} tr:has([data-level]) a`);
    link?.scrollIntoView({ block: 'center' });
    link?.focus();
  };
  return (
    <a class="results-mark no-print" href={`#${RESULTS_ID}`} onClick={reveal}>
      <LevelTag level={isUrgent ? 'urgent' : 'out-of-range'}>
        {t('latest.abnormal', { count: flagged.length })} <Icon name="expand" />
      </LevelTag>
    </a>
  );
}

const nameOf = ({ name }: LabResultView['course']): string => formatPhrase(name) || t('clinical.untitled');

/** A result as the laboratory wrote it, with its level and status. */
export function LabValue({ result: { value, reading, flags, unchecked, status } }: { result: LabValueView }) {
  return (
    <>
      <strong>
        <Literal>
          <InlineText text={formatPhrase(inOwnUnit({ value, reading }))} />
        </Literal>
      </strong>{' '}
      <ResultFlags flags={flags} />{' '}
      {status === '' ? null : (
        <span class="soft">
          <Literal>{formatPhrase(status)}</Literal>
        </span>
      )}{' '}
      <UncheckedNote reason={unchecked} />
    </>
  );
}
