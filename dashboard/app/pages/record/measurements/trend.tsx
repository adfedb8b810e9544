import { Link } from '../../../design/index.ts';
import { useCall } from '../../../state/use-call.ts';
import { t } from '../../../i18n/translate.ts';
import { Ready } from '../../common/call-result.tsx';
import { Plots } from './measurement-plots.tsx';
import type { Place } from '../chart-location.ts';

/** How what stands in one record went over the years; nothing for what was measured once. */
export function Course({ place: { whose, base }, record }: { place: Place; record: string }) {
  const state = useCall('record.course', { ...whose, record });
  return (
    <Ready state={state}>
      {({ sign, found, isComplete }) => (
        <>
          <Plots found={found} />
          {isComplete ? null : <p>{t('record.list.incomplete')}</p>}
          {sign === '' ? null : (
            <p>
              <Link to={`${base}/series/${sign}`}>{t('record.results.sign')}</Link>
            </p>
          )}
        </>
      )}
    </Ready>
  );
}
