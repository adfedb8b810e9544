import { useState } from 'preact/hooks';
import {
  Button,
  DownloadButton,
  ErrorMessage,
  FocusOnMount,
  Literal,
  Notice,
  Panel,
  ProgressBar,
  RadiosField,
  SummaryList,
  Table,
  type SummaryRow,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { numberText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CohortPlot } from './cohort-plot.tsx';
import { Cohort } from './cohort.tsx';

type Exported = OutputOf<'researcher.exportStudy'>;

const DATES = ['years', 'moved', 'times'] as const;

/** Opens the shared records through the institutions, removes Safe Harbor identifiers, and computes k. */
export function StudyExportPanel({
  protocol,
  title,
  count,
  hasWithdrawals,
}: {
  protocol: string;
  title: string;
  count: number;
  hasWithdrawals: boolean;
}) {
  const run = useAction('researcher.exportStudy');
  const [result, setResult] = useState<{ dates: string; made: Exported | undefined }>();
  const [dates, setDates] = useState<(typeof DATES)[number]>('years');
  // A file with exact times must not be offered under the choice of years.
  const made = result?.dates === dates ? result.made : undefined;
  const start = (): void => {
    setResult(undefined);
    void run.run({ protocol, dates }).then((exported) => setResult({ dates, made: exported }));
  };
  return (
    <Panel title={t('researcher.export.title')}>
      <p>{t('researcher.export.text')}</p>
      <p class="soft">{t('researcher.export.seen')}</p>
      {count === 0 && !hasWithdrawals ? (
        <Notice {...titleAndText('researcher.export.nothing')} />
      ) : (
        <>
          <RadiosField
            name="dates"
            label={t('researcher.dates')}
            value={dates}
            onChange={setDates}
            choices={DATES.map((value) => ({ value, label: t(`researcher.dates.${value}`) }))}
          />
          {dates === 'years' ? null : <Notice tone="wait" text={t(`researcher.dates.${dates}.text`)} />}
          <div class="actions">
            <Button isBusy={run.isRunning} onClick={start}>
              {t('researcher.export.start', { count })}
            </Button>
            {run.isRunning ? (
              <Button kind="quiet" onClick={run.stop}>
                {t('design.cancel')}
              </Button>
            ) : null}
          </div>
        </>
      )}
      {run.isRunning ? <ProgressBar step={run.step} label={t('researcher.export.running')} /> : null}
      <ErrorMessage error={run.error} onRetry={start} />
      {made === undefined ? null : (
        <FocusOnMount>
          <ExportResult made={made} title={title} name={protocol.replaceAll('/', '-')} />
        </FocusOnMount>
      )}
    </Panel>
  );
}

function ExportResult({ made, title, name }: { made: Exported; title: string; name: string }) {
  const file = (ending: string, mediaType: string, bytes: Blob) => () =>
    Promise.resolve({ name: name + ending, mediaType, bytes });
  const { k, persons } = made;
  const judgement = persons === 0 ? 'none' : k < 2 ? 'alone' : 'group';
  return (
    <div class="stack">
      <Notice tone={judgement === 'group' ? 'good' : 'busy'} title={t(`researcher.k.${judgement}`, { k })}>
        <p>{t(`researcher.k.${judgement}.text`, { count: persons, others: Math.max(0, k - 1) })}</p>
        <p>{t('researcher.k.limit')}</p>
      </Notice>
      {made.withoutRows === 0 ? null : (
        <Notice
          tone="wait"
          text={t('researcher.made.no-rows', {
            number: numberText(made.withoutRows),
            documents: numberText(made.onlyDocuments),
          })}
        />
      )}
      {made.emptyCategories.length === 0 ? null : (
        <Notice tone="wait" {...titleAndText('researcher.made.empty')}>
          {made.emptyCategories.map(({ category, patients }) => (
            <p key={category}>
              {t('researcher.made.empty.line', {
                name: categoryName(category),
                patients: numberText(patients),
                total: numberText(made.patients),
              })}
            </p>
          ))}
        </Notice>
      )}
      {made.unread === 0 ? null : (
        <Notice
          tone="wait"
          title={t('researcher.made.unread')}
          text={t('researcher.made.unread.text', { number: numberText(made.unread) })}
        />
      )}
      {made.withdrawn === 0 ? null : (
        <Notice tone="wait" text={t('researcher.made.withdrawn', { number: numberText(made.withdrawn) })} />
      )}
      <div class="actions">
        <DownloadButton kind="primary" file={file('.zip', 'application/zip', made.zip)}>
          {t('researcher.export.zip')}
        </DownloadButton>
        <DownloadButton file={file('.csv', 'text/csv', made.csv)}>
          {t('researcher.cohort.download')}
        </DownloadButton>
        <DownloadButton file={file('.ndjson', 'application/fhir+ndjson', made.ndjson)}>
          {t('researcher.export.download')}
        </DownloadButton>
        <DownloadButton file={file('-key.csv', 'text/csv', new Blob([made.key]))}>
          {t('researcher.export.key')}
        </DownloadButton>
      </div>
      <p class="soft">{t('researcher.export.key.text')}</p>
      <CohortPlot trends={made.trends} title={title} />
      <SummaryList rows={rowsOf(made)} />
      {made.omissions.length === 0 ? null : <Omissions rows={made.omissions} />}
      <Cohort rows={made.rows} />
    </div>
  );
}

function Omissions({ rows }: { rows: Exported['omissions'] }) {
  return (
    <Table
      caption={t('researcher.omitted')}
      rows={rows}
      keyOf={({ type, reason }) => type + reason}
      columns={[
        {
          label: t('researcher.requests.answer'),
          isHead: true,
          cell: ({ reason }) => t(`researcher.reason.${reason}`),
        },
        { label: t('researcher.omitted.type'), cell: ({ type }) => <Literal>{type}</Literal> },
        {
          label: t('researcher.omitted.entries'),
          isNumber: true,
          cell: ({ entries }) => <Literal>{numberText(entries)}</Literal>,
        },
        {
          label: t('researcher.omitted.values'),
          isNumber: true,
          cell: ({ values }) => <Literal>{numberText(values)}</Literal>,
        },
      ]}
    />
  );
}

function rowsOf(made: Exported): (SummaryRow | false)[] {
  const number = (value: number) => <span translate={false}>{numberText(value)}</span>;
  return [
    { label: t('researcher.made.patients'), value: number(made.patients) },
    { label: t('researcher.made.opened'), value: number(made.opened) },
    { label: t('researcher.made.written'), value: number(made.exported) },
    { label: t('researcher.made.uncoded'), value: number(made.uncoded) },
    { label: t('researcher.made.accesses'), value: number(made.accesses) },
    made.incomplete !== 0 && { label: t('researcher.made.incomplete'), value: number(made.incomplete) },
    made.unavailable !== 0 && { label: t('researcher.made.unavailable'), value: number(made.unavailable) },
    made.withoutNodes.length !== 0 && {
      label: t('researcher.made.without'),
      value: <bdi translate={false}>{listText(made.withoutNodes)}</bdi>,
    },
  ];
}
