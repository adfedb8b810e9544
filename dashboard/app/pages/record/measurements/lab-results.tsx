import './lab-results.css';
import { Literal, Panel, ResultFlags, Table, UncheckedNote } from '../../../design/index.ts';
import { rangeText } from '../../../design/plot/plot-series.ts';
import type { LabResultView, LabValueView } from '../../../worker/record/measurements/lab-results.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import { Sparkline } from './sparkline.tsx';
import { InlineText } from '../text-lines.tsx';

/**
 * The newest result of each test, urgent ones first, with its range and trend. `base` is the path of the
 * record's pages.
 */
export function LabResults(props: { results: readonly LabResultView[]; base: string; caption?: string }) {
  const { results, base, caption = t('record.results.title') } = props;
  if (results.length === 0) return null;
  // A test keeps its row, and so the focus, when a newer result arrives.
  const byTest = Map.groupBy(results, ({ course }) => course.code);
  const keyOf = (row: LabResultView): string =>
    `${row.course.code} ${byTest.get(row.course.code)?.indexOf(row)}`;
  return (
    <Panel title={caption} icon="laboratory">
      <div class="lab-results">
        <Table
          caption={caption}
          isCaptionHidden
          rows={results}
          keyOf={keyOf}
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
            { label: t('record.results.range'), cell: ({ course }) => <Range course={course} /> },
            {
              label: t('record.results.date'),
              cell: ({ time }) => <Literal>{formatPhrase(time)}</Literal>,
              sort: ({ timeMs }) => timeMs,
            },
            { label: t('record.results.course'), cell: ({ course }) => <TrendSparkline course={course} /> },
          ]}
        />
      </div>
    </Panel>
  );
}

type TrendSeries = LabResultView['course'];

const nameOf = ({ name }: TrendSeries): string => formatPhrase(name ?? '') || t('clinical.untitled');

/** A result as the laboratory wrote it, with its level and status. */
export function LabValue({ result: { value, flags, unchecked, status } }: { result: LabValueView }) {
  return (
    <>
      <strong>
        <Literal>
          <InlineText text={formatPhrase(value)} />
        </Literal>
      </strong>{' '}
      <ResultFlags flags={flags} />{' '}
      {status === '' ? null : (
        <span class="soft">
          <Literal>{formatPhrase(status)}</Literal>
        </span>
      )}
      <UncheckedNote reason={unchecked} />
    </>
  );
}

function TrendSparkline({ course: { timesMs, lines, hasOtherPatient } }: { course: TrendSeries }) {
  const [line] = lines;
  if (line === undefined || timesMs.length < 2) return null;
  return (
    <>
      <Sparkline timesMs={timesMs} values={line.values} usual={line.usual ?? undefined} />
      {hasOtherPatient && <div class="small">{t('record.series.other-patient')}</div>}
    </>
  );
}

function Range({ course: { lines } }: { course: TrendSeries }) {
  const usual = lines[0]?.usual;
  return usual == null ? null : <Literal>{rangeText(usual)}</Literal>;
}
