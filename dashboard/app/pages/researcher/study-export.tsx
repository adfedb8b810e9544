import { useState } from 'preact/hooks';
import {
  Button,
  DownloadButton,
  ErrorMessage,
  FocusOnMount,
  Notice,
  Panel,
  ProgressBar,
  RadiosField,
  SummaryList,
  type SummaryRow,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { categoryName } from '../../i18n/clinical-names.ts';
import { numberText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { Cohort } from './cohort.tsx';

type Exported = OutputOf<'researcher.exportStudy'>;
type Shared = OutputOf<'researcher.listStudies'>[number]['shared'][number];

const DATES = ['years', 'moved', 'times'] as const;

/** Opens the shared records through the institutions, removes Safe Harbor identifiers, and computes k. */
export function StudyExportPanel({ protocol, live }: { protocol: string; live: readonly Shared[] }) {
  const run = useAction('researcher.exportStudy');
  const [made, setMade] = useState<Exported>();
  const [dates, setDates] = useState<(typeof DATES)[number]>('years');
  const start = (): void => {
    setMade(undefined);
    void run.run({ protocol, dates }).then(setMade);
  };
  return (
    <Panel title={t('researcher.export.title')}>
      <p>{t('researcher.export.text')}</p>
      <p class="soft">{t('researcher.export.seen')}</p>
      {live.length === 0 ? (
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
              {t('researcher.export.start', { count: new Set(live.map(({ patient }) => patient)).size })}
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
          <ExportResult made={made} />
        </FocusOnMount>
      )}
    </Panel>
  );
}

function ExportResult({ made }: { made: Exported }) {
  const { k, persons } = made;
  const judgement = persons === 0 ? 'none' : k < 2 ? 'alone' : 'group';
  return (
    <div class="stack">
      <Notice tone={judgement === 'group' ? 'good' : 'busy'} title={t(`researcher.k.${judgement}`, { k })}>
        <p>{t(`researcher.k.${judgement}.text`, { count: persons, others: Math.max(0, k - 1) })}</p>
        <p>{t('researcher.k.limit')}</p>
      </Notice>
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
      <div class="actions">
        {made.rows.length === 0 ? null : (
          <DownloadButton
            kind="primary"
            file={() =>
              Promise.resolve({
                name: made.name.replace(/ndjson$/, 'csv'),
                mediaType: 'text/csv',
                bytes: made.csv,
              })
            }
          >
            {t('researcher.cohort.download')}
          </DownloadButton>
        )}
        <DownloadButton
          kind="secondary"
          file={() =>
            Promise.resolve({ name: made.name, mediaType: 'application/fhir+ndjson', bytes: made.bytes })
          }
        >
          {t('researcher.export.download')}
        </DownloadButton>
      </div>
      <Cohort rows={made.rows} />
      <SummaryList rows={rowsOf(made)} />
    </div>
  );
}

function rowsOf(made: Exported): (SummaryRow | false)[] {
  const number = (value: number) => <span translate={false}>{numberText(value)}</span>;
  return [
    { label: t('researcher.made.patients'), value: number(made.patients) },
    { label: t('researcher.made.opened'), value: number(made.opened) },
    { label: t('researcher.made.written'), value: number(made.written) },
    {
      label: t('researcher.made.left'),
      value:
        made.leftOut.length === 0
          ? t('design.none')
          : listText(made.leftOut.map(({ type, count }) => `${type}: ${numberText(count)}`)),
    },
    { label: t('researcher.made.refused'), value: number(made.refused + made.notFhir) },
    { label: t('researcher.made.accesses'), value: number(made.accesses) },
    made.incomplete !== 0 && { label: t('researcher.made.incomplete'), value: number(made.incomplete) },
    made.withoutNodes.length !== 0 && {
      label: t('researcher.made.without'),
      value: <bdi translate={false}>{listText(made.withoutNodes)}</bdi>,
    },
  ];
}
