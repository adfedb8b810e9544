import '../record.css';
import { useState } from 'preact/hooks';
import { Link } from '../../../design/index.ts';
import type { PageProps } from '../../../router/route.ts';
import { useCall } from '../../../state/use-call.ts';
import { t } from '../../../i18n/translate.ts';
import { FIRST_SPAN, Measured, MeasuredPage } from './measurement-plots.tsx';
import { BackLink } from '../back-link.tsx';
import { placeOf } from '../chart-location.ts';
import { RecordReady } from '../access-guard.tsx';

/** One vital sign over time, or all of them. */
export function Page({ parameters }: PageProps) {
  const place = placeOf(parameters);
  const code = parameters['code'] ?? '';
  const [span, setSpan] = useState(FIRST_SPAN);
  const state = useCall('record.series', { ...place.whose, code, months: Number(span) });
  return (
    <MeasuredPage code={code} span={span} onSpan={setSpan}>
      <RecordReady state={state} place={place}>
        {(page) => (
          <Measured page={page}>
            {place.reader === 'patient' ? (
              <>
                <p>{t('record.series.empty.text')}</p>
                <Link to="/patient/add">{t('patient.home.add')}</Link>
              </>
            ) : null}
          </Measured>
        )}
      </RecordReady>
      <BackLink place={place} />
    </MeasuredPage>
  );
}
