import { PatientBanner } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { BannerView } from '../../worker/record/key-information.ts';
import { chartLocation, showsBanner, type ChartLocation } from './chart-location.ts';
import { RecordAccessGuard } from './access-guard.tsx';

/** The banner of a chart's page. A patient has her own only on paper, which other people read. */
export function ChartBanner({ banner, chart }: { banner: BannerView; chart: ChartLocation }) {
  const content = <PatientBanner banner={banner} base={chart.base} />;
  return showsBanner(chart) ? content : <div class="print-only">{content}</div>;
}

/** Shown above a doctor's form or conversation, so that the patient's name and allergies are always visible. */
export function RecordBanner({ patient }: { patient: string }) {
  const state = useCall('record.getKeyInformation', { patient });
  const chart = chartLocation({ patient });
  return (
    <>
      {state.kind === 'loading' && chart.reader === 'doctor' ? <LoadingBanner patient={patient} /> : null}
      <RecordAccessGuard state={state} chart={chart}>
        {({ banner }) => <ChartBanner {...{ banner, chart }} />}
      </RecordAccessGuard>
    </>
  );
}

/**
 * Load the identity separately, so that it appears at once however long the record is. The banner reports any
 * error.
 */
function LoadingBanner({ patient }: { patient: string }) {
  const state = useCall('doctor.getPatientBanner', { patient });
  return state.kind === 'ready' ? <PatientBanner banner={state.value} /> : null;
}
