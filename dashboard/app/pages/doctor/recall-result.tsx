import { calendarDay } from '#base';
import { unitText, type MeasuredValue } from '#client/clinical';
import {
  Button,
  DownloadButton,
  EmptyState,
  Link,
  Literal,
  Notice,
  Panel,
  ProgressBar,
  Table,
  Tag,
  type DataTableColumn,
} from '../../design/index.ts';
import { PhoneNumber } from '../../design/phone-number.tsx';
import { numberText } from '../../i18n/format.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { localDay } from '../../i18n/local-time.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { lastRecall } from '../../state/last-recall.ts';
import { useCall } from '../../state/use-call.ts';
import type { RecallInput, RecallRowView, RecallView, UncheckedView } from '../../worker/doctor/recall.ts';
import { CallResult } from '../common/call-result.tsx';
import { identityText } from './patient-list.ts';

/** Spreadsheets need it to read a file as UTF-8. */
const BYTE_ORDER_MARK = '\uFEFF';

/** A recall's list, which grows while the charts are checked. */
export function RecallResult({ input, testName }: { input: RecallInput; testName: string }) {
  const state = useCall('doctor.listRecall', input);
  return (
    <CallResult state={state} what={t('recall.running')}>
      {(view) => (
        <>
          <Panel title={t('recall.list')}>
            <div class="stack">
              <p>
                <Literal>{questionText(input, testName)}</Literal>
              </p>
              <Status view={view} />
              {view.rows.length === 0 ? null : (
                <Table
                  caption={t('recall.list')}
                  isCaptionHidden
                  columns={dueColumns()}
                  rows={view.rows}
                  keyOf={({ id }) => id}
                />
              )}
            </div>
          </Panel>
          {view.unchecked.length === 0 ? null : (
            <Panel title={t('recall.unchecked')}>
              <Table
                caption={t('recall.unchecked')}
                isCaptionHidden
                columns={[
                  patientColumn(),
                  { label: t('recall.column.why'), cell: ({ reason }) => t(`recall.unchecked.${reason}`) },
                ]}
                rows={view.unchecked}
                keyOf={({ id }) => id}
              />
            </Panel>
          )}
        </>
      )}
    </CallResult>
  );
}

const unitName = (unit: string): string => currentLocale().unit(unitText(unit));

function questionText(
  { condition, unit = '', above, below, olderThanMonths: months }: RecallInput,
  test: string,
): string {
  const amount = (value: number): string => `${numberText(value, 4)} ${unitName(unit)}`;
  const limits = [
    ...(above === undefined ? [] : [t('recall.asked.above', { value: amount(above) })]),
    ...(below === undefined ? [] : [t('recall.asked.below', { value: amount(below) })]),
    ...(months === undefined ? [] : [t('recall.asked.months', { count: months })]),
  ];
  const none = t('recall.asked.none');
  const either = limits.length === 0 ? none : t('recall.asked.or', { first: listText(limits), second: none });
  return t('recall.asked', { condition, test, limits: either });
}

function Status({ view: { rows, unchecked, done, total, csv } }: { view: RecallView }) {
  if (csv === undefined || total === undefined)
    return (
      <>
        <ProgressBar
          step={{ what: 'recall', done, total: total ?? 0 }}
          label={
            total === undefined ? t('recall.progress.first', { done }) : t('recall.progress', { done, total })
          }
        />
        <div class="actions">
          <Button kind="secondary" onClick={() => (lastRecall.value = undefined)}>
            {t('recall.stop')}
          </Button>
        </div>
      </>
    );
  if (total === 0) return <EmptyState title={t('recall.nobody')} />;
  const doubtful = rows.filter(({ isDoubtful }) => isDoubtful).length;
  const file = async () => ({
    name: `recall-${calendarDay(Date.now())}.csv`,
    mediaType: 'text/csv',
    bytes: new TextEncoder().encode(BYTE_ORDER_MARK + csv),
  });
  return (
    <>
      <p role="status">
        {t('recall.done', {
          checked: total - unchecked.length,
          total,
          due: rows.length - doubtful,
          doubtful,
        })}
      </p>
      {unchecked.length === 0 ? null : (
        <Notice tone="wait" text={t('recall.incomplete', { charts: unchecked.length })} />
      )}
      {rows.length + unchecked.length === 0 ? null : (
        <div class="actions no-print">
          <DownloadButton file={file}>{t('recall.download')}</DownloadButton>
        </div>
      )}
    </>
  );
}

const patientColumn = (): DataTableColumn<Omit<UncheckedView, 'reason'>> => ({
  label: t('recall.column.patient'),
  isHead: true,
  sort: ({ person }) => person.name,
  cell: ({ id, grant, person }) => (
    <>
      <Link to={grant ? `/doctor/shared/${grant}` : `/doctor/patients/${id}`}>
        {person.name === '' ? t('recall.unnamed', { id: id.slice(0, 8) }) : <Literal>{person.name}</Literal>}
      </Link>
      <div class="soft small">
        <Literal>{identityText(person)}</Literal>
      </div>
    </>
  ),
});

const dayText = ({ date }: MeasuredValue): string =>
  date === '' ? '' : formatPhrase({ date: localDay(date) });

/** The value in the list's unit, and as it was reported if that differs. */
function valueText({ value, bound, unit, text }: MeasuredValue): string {
  if (value === undefined || Number.parseFloat(text.replace(/^[<>≤≥= ]+/, '')) === value)
    return formatPhrase(text);
  return `${bound ?? ''}${numberText(value, 4)} ${unitName(unit)} (${formatPhrase(text)})`;
}

const dueColumns = (): DataTableColumn<RecallRowView>[] => [
  patientColumn(),
  { label: t('recall.column.diagnosis'), cell: ({ condition }) => <Literal>{condition.name}</Literal> },
  {
    label: t('recall.column.value'),
    sort: ({ result }) => result?.value ?? Number.NaN,
    cell: ({ result }) => (result ? <Literal>{valueText(result)}</Literal> : '–'),
  },
  {
    label: t('recall.column.date'),
    sort: ({ result }) => result?.date ?? '',
    cell: ({ result }) => (result ? <Literal>{dayText(result)}</Literal> : '–'),
  },
  {
    label: t('recall.column.why'),
    sort: ({ isDoubtful }) => Number(isDoubtful),
    cell: (row) => <Reasons row={row} />,
  },
  {
    label: t('recall.column.phone'),
    cell: ({ phone }) =>
      phone === '' ? <span class="soft">{t('recall.no-phone')}</span> : <PhoneNumber phone={phone} />,
  },
];

function Reasons({ row: { reasons, isDoubtful, condition, other, mayHaveDied } }: { row: RecallRowView }) {
  const doubts = [
    mayHaveDied && t('recall.doubt.died'),
    condition.doubt && t(`recall.doubt.condition.${condition.doubt}`),
    other?.doubt &&
      t(`recall.doubt.result.${other.doubt}`, {
        result: listText([valueText(other), dayText(other)].filter(Boolean)),
      }),
  ];
  return (
    <>
      {isDoubtful ? (
        <>
          <Tag tone="wait">{t('recall.doubtful')}</Tag>{' '}
        </>
      ) : null}
      {listText(reasons.map((reason) => t(`recall.reason.${reason}`)))}
      {doubts.flatMap((text) =>
        text ? (
          <div key={text} class="soft small">
            {text}
          </div>
        ) : (
          []
        ),
      )}
    </>
  );
}
