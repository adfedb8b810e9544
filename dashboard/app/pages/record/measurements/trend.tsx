import { useState } from 'preact/hooks';
import { Button, Link, Literal, Panel, Table } from '../../../design/index.ts';
import { useCall } from '../../../state/use-call.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import type { TrendView } from '../../../worker/record/measurements/trend.ts';
import { CallResult } from '../../common/call-result.tsx';
import { LabValue } from './lab-results.tsx';
import { MeasurementPlots } from './measurement-plots.tsx';
import { UncheckedList } from './unchecked-list.tsx';
import type { ChartLocation } from '../chart-location.ts';
import { PrintButton } from '../receipts.tsx';

interface TrendProps {
  chart: ChartLocation;
  record: string;
}

/** Plots the course of each test or vital sign in an entry. One with a single value is omitted. */
export function Trend({ chart, record }: TrendProps) {
  const { chartRef, base } = chart;
  const state = useCall('record.getTrend', { ...chartRef, record });
  return (
    <CallResult state={state}>
      {({ sign, found, hasOtherRanges, histories, isComplete }) => (
        <>
          <MeasurementPlots found={found} chart={chart} />
          {hasOtherRanges && found.length > 0 ? <p class="soft small">{t('record.results.band')}</p> : null}
          {histories.map((history, i) => (
            <History key={i} history={history} base={base} />
          ))}
          {isComplete ? null : <p>{t('record.list.incomplete')}</p>}
          {histories.length === 0 ? null : (
            <div class="actions">
              <PrintButton />
            </div>
          )}
          {sign === '' ? null : (
            <>
              {found.length === 0 ? <SignCourse key={record} chart={chart} record={record} /> : null}
              <p class="no-print">
                <Link to={`${base}/series/${sign}`}>{t('record.results.sign')}</Link>
              </p>
            </>
          )}
        </>
      )}
    </CallResult>
  );
}

/** A vital sign among the readings before and after it. */
function SignCourse({ chart, record }: TrendProps) {
  const [isRequested, setRequested] = useState(false);
  const state = useCall('record.getReadingCourse', { ...chart.chartRef, record, isRequested });
  return (
    <CallResult state={state}>
      {({ found, focusMs, isOnRequest, isComplete }) => (
        <>
          <MeasurementPlots {...{ found, chart, focusMs }} withVersions />
          {isComplete ? null : <p>{t('record.list.incomplete')}</p>}
          {isOnRequest ? (
            <div class="actions no-print">
              <Button kind="secondary" icon="trend" onClick={() => setRequested(true)}>
                {t('record.course.open')}
              </Button>
            </div>
          ) : null}
        </>
      )}
    </CallResult>
  );
}

/** Every result of a test in the laboratory's own unit or words. */
function History({
  history: { name, results },
  base,
}: {
  history: TrendView['histories'][number];
  base: string;
}) {
  return (
    <Panel>
      <UncheckedList>
        <Table
          caption={t('record.results.history', { test: formatPhrase(name) })}
          rows={results.map((result, i) => ({ ...result, key: String(i) }))}
          keyOf={({ key }) => key}
          pageSize={10}
          columns={[
            {
              label: t('record.results.date'),
              isHead: true,
              cell: ({ record, time }) => (
                <a href={`${base}/records/${record}`}>
                  <Literal>{formatPhrase(time)}</Literal>
                </a>
              ),
            },
            { label: t('record.results.result'), cell: (result) => <LabValue result={result} /> },
          ]}
        />
      </UncheckedList>
    </Panel>
  );
}
