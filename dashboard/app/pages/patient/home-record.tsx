import { GapNotice, PatientBanner } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { Appointments } from '../entry/upcoming-appointments.tsx';
import { Ready } from '../common/call-result.tsx';

/** What the record says on the home page: whose it is, and what lies ahead. */
export function HomeRecord() {
  const holds = useCall('record.holds', { patient: '' });
  return (
    <>
      <Ready state={holds}>
        {({ banner, proof }) => (
          <>
            <PatientBanner banner={banner} />
            <GapNotice proof={proof} />
          </>
        )}
      </Ready>
      {/* They take the whole log: who she is and what she does not bear go first. */}
      {holds.kind === 'ready' && holds.value.banner.gap !== 'coming' ? (
        <Appointments base="/patient" isAlone isComplete={holds.value.banner.gap === null} />
      ) : null}
    </>
  );
}
