import { Literal, Panel, Table } from '../../../design/index.ts';
import type { LabResultView } from '../../../worker/record/measurements/lab-results.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { Sparkline } from './sparkline.tsx';
import { rangeText } from './reference-range.ts';

/** The newest result of each test of a laboratory, with its usual range and how it went. `base`: where the pages of the record are. */
export function LabResults(props: { results: readonly LabResultView[]; base: string; caption?: string }) {
  const { results, base, caption = t('record.results.title') } = props;
  if (results.length === 0) return null;
  return (
    <Panel>
      <Table
        caption={caption}
        rows={results}
        keyOf={({ course }) => course.code}
        columns={[
          {
            label: t('record.results.test'),
            isHead: true,
            cell: ({ record, course }) => <a href={`${base}/records/${record}`}>{nameOf(course)}</a>,
            sort: ({ course }) => nameOf(course),
          },
          { label: t('record.plot.value'), cell: (result) => <ResultValue result={result} /> },
          {
            label: t('record.results.usual'),
            cell: ({ course }) => <Literal>{referenceRangeLabel(course)}</Literal>,
          },
          {
            label: t('record.when'),
            cell: ({ time }) => <Literal>{formatPhrase(time)}</Literal>,
            sort: ({ course }) => course.timesMs.at(-1) ?? 0,
          },
          { label: t('record.results.course'), cell: ({ course }) => <TrendSparkline course={course} /> },
        ]}
      />
    </Panel>
  );
}

type TrendSeries = LabResultView['course'];

const nameOf = ({ name }: TrendSeries): string => formatPhrase(name ?? '') || t('clinical.untitled');

function ResultValue({ result: { value, flags } }: { result: LabResultView }) {
  return (
    <>
      <strong>
        <Literal>{formatPhrase(value)}</Literal>
      </strong>{' '}
      {flags.length === 0 ? null : (
        <span class="is-outside">{listText(flags.map((flag) => formatPhrase({ word: flag })))}</span>
      )}
    </>
  );
}

function TrendSparkline({ course: { timesMs, lines } }: { course: TrendSeries }) {
  const [line] = lines;
  if (line === undefined || timesMs.length < 2) return <span class="soft">–</span>;
  return <Sparkline timesMs={timesMs} values={line.values} usual={line.usual ?? undefined} />;
}

const referenceRangeLabel = ({ lines }: TrendSeries): string => {
  const usual = lines[0]?.usual;
  return usual == null ? '–' : rangeText(usual);
};
