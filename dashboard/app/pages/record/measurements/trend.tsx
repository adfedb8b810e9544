import { Link, Literal, Panel, Table } from '../../../design/index.ts';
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

/** Plots the history of each test in a record. Tests with only one result are omitted. */
export function Trend({ chart: { chartRef, base }, record }: { chart: ChartLocation; record: string }) {
  const state = useCall('record.getTrend', { ...chartRef, record });
  return (
    <CallResult state={state}>
      {({ sign, found, hasOtherRanges, histories, isComplete }) => (
        <>
          <MeasurementPlots found={found} />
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
            <p>
              <Link to={`${base}/series/${sign}`}>{t('record.results.sign')}</Link>
            </p>
          )}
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
