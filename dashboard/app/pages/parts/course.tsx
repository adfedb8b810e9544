import { Link } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../words/translate.ts';
import { Ready } from '../parts/ready.tsx';
import { Plots } from './measured.tsx';
import type { Place } from '../record/place.ts';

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
