import { GapNotice, PatientBanner } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { UpcomingAppointments } from '../entry/upcoming-appointments.tsx';
import { CallResult } from '../common/call-result.tsx';

/** What the record says on the home page: whose it is, and what lies ahead. */
export function HomeRecord() {
  const holds = useCall('record.holds', { patient: '' });
  return (
    <>
      <CallResult state={holds}>
        {({ banner, proof }) => (
          <>
            <PatientBanner banner={banner} />
            <GapNotice proof={proof} />
          </>
        )}
      </CallResult>
      {/* They take the whole log: who she is and what she does not bear go first. */}
      {holds.kind === 'ready' && holds.value.banner.gap !== 'coming' ? (
        <UpcomingAppointments base="/patient" isAlone isComplete={holds.value.banner.gap === null} />
      ) : null}
    </>
  );
}
