import { useState } from 'preact/hooks';
import { Chips, LeftOutNotice } from '../../../design/index.ts';
import { t } from '../../../i18n/translate.ts';
import { CallResult } from '../../common/call-result.tsx';
import type { ChartLocation } from '../chart-location.ts';
import { LabResults } from './lab-results.tsx';
import { LatestCoverage } from './latest-coverage.tsx';
import { ResultTable } from './result-table.tsx';
import type { Latest } from './use-latest.ts';

const VIEWS = ['latest', 'year', 'whole'] as const;

/** The head of the laboratory tab. The list below it reports a refusal, which concerns both. */
export function LatestResults({ latest, chart }: { latest: Latest; chart: ChartLocation }) {
  const [shown, show] = useState<(typeof VIEWS)[number]>('latest');
  const { state } = latest;
  if (state.kind === 'failed' && state.error.code === 'no-access') return null;
  const choices = VIEWS.map((value) => ({ value, label: t(`record.table.${value}`) }));
  return (
    <>
      <div class="no-print">
        <Chips label={t('record.table.view')} choices={choices} value={shown} onChange={show} />
      </div>
      {shown === 'latest' ? (
        <Newest latest={latest} base={chart.base} />
      ) : (
        <ResultTable key={shown} chart={chart} isWhole={shown === 'whole'} />
      )}
    </>
  );
}

function Newest({ latest, base }: { latest: Latest; base: string }) {
  return (
    <CallResult state={latest.state}>
      {(view) => (
        <>
          <LeftOutNotice proof={view.proof} />
          {view.results.length === 0 ? null : <LabResults view={view} base={base} />}
          <LatestCoverage latest={latest} view={view} />
        </>
      )}
    </CallResult>
  );
}
