import { PatientBanner } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { chartLocation } from './chart-location.ts';
import { RecordAccessGuard } from './access-guard.tsx';

/** Above what a doctor searches or writes: nobody advises somebody without her name and allergies before the eyes. */
export function RecordBanner({ patient }: { patient: string }) {
  const state = useCall('record.holds', { patient });
  const chart = chartLocation({ patient });
  return (
    <>
      {state.kind === 'loading' && chart.reader === 'doctor' ? <LoadingBanner patient={patient} /> : null}
      <RecordAccessGuard state={state} chart={chart}>
        {({ banner }) => <PatientBanner banner={banner} />}
      </RecordAccessGuard>
    </>
  );
}

/** Who she is stands at once, however long her record is. What fails here fails there too, and is said there. */
function LoadingBanner({ patient }: { patient: string }) {
  const state = useCall('doctor.whose', { patient });
  return state.kind === 'ready' ? <PatientBanner banner={state.value} /> : null;
}
