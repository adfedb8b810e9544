import { Data, Panel, Table } from '../../../design/index.ts';
import type { ResultView } from '../../../worker/record/measurements/lab-results.ts';
import { said } from '../../../i18n/format-phrase.ts';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { SparkLine } from './sparkline.tsx';
import { rangeText } from './range-text.ts';

/** The newest result of each test of a laboratory, with its usual range and how it went. `base`: where the pages of the record are. */
export function Results(props: { results: readonly ResultView[]; base: string; caption?: string }) {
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
            id: 'test',
            label: t('record.results.test'),
            isHead: true,
            cell: ({ record, course }) => <a href={`${base}/records/${record}`}>{nameOf(course)}</a>,
            sort: ({ course }) => nameOf(course),
          },
          { id: 'value', label: t('record.plot.value'), cell: (result) => <Found result={result} /> },
          {
            id: 'usual',
            label: t('record.results.usual'),
            cell: ({ course }) => <Data>{usualText(course)}</Data>,
          },
          {
            id: 'time',
            label: t('record.when'),
            cell: ({ time }) => <Data>{said(time)}</Data>,
            sort: ({ course }) => course.timesMs.at(-1) ?? 0,
          },
          { id: 'course', label: t('record.results.course'), cell: ({ course }) => <Line course={course} /> },
        ]}
      />
    </Panel>
  );
}

type Course = ResultView['course'];

const nameOf = ({ name }: Course): string => said(name ?? '') || t('clinical.untitled');

function Found({ result: { value, flags } }: { result: ResultView }) {
  return (
    <>
      <strong>
        <Data>{said(value)}</Data>
      </strong>{' '}
      {flags.length === 0 ? null : (
        <span class="is-outside">{listText(flags.map((flag) => said({ word: flag })))}</span>
      )}
    </>
  );
}

function Line({ course: { timesMs, lines } }: { course: Course }) {
  const [line] = lines;
  if (line === undefined || timesMs.length < 2) return <span class="soft">–</span>;
  return <SparkLine timesMs={timesMs} values={line.values} usual={line.usual ?? undefined} />;
}

const usualText = ({ lines }: Course): string => {
  const usual = lines[0]?.usual;
  return usual == null ? '–' : rangeText(usual);
};
