import { Link } from '../../../design/index.ts';
import { useCall } from '../../../state/use-call.ts';
import { t } from '../../../i18n/translate.ts';
import { CallResult } from '../../common/call-result.tsx';
import { MeasurementPlots } from './measurement-plots.tsx';
import type { ChartLocation } from '../chart-location.ts';

/** How what stands in one record went over the years; nothing for what was measured once. */
export function Trend({ chart: { chartRef, base }, record }: { chart: ChartLocation; record: string }) {
  const state = useCall('record.course', { ...chartRef, record });
  return (
    <CallResult state={state}>
      {({ sign, found, isComplete }) => (
        <>
          <MeasurementPlots found={found} />
          {isComplete ? null : <p>{t('record.list.incomplete')}</p>}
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
