import { Link } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { ChartLocation } from './chart-location.ts';
import { ShareReceipts } from './receipts.tsx';

/** To the record of which this is a part; one's own is in the menu. Under a share, what proves the opening stands before it. */
export function BackLink({ chart: { reader, chartRef, base } }: { chart: ChartLocation }) {
  if (reader === 'patient') return null;
  return (
    <>
      {chartRef.grant === undefined ? null : <ShareReceipts grant={chartRef.grant} />}
      <p class="no-print">
        <Link to={base}>{t(reader === 'guardian' ? 'ties.guardian.ward.back' : 'doctor.record.back')}</Link>
      </p>
    </>
  );
}
