/** The part of Account that concerns a patient's record: her card, her devices and erasure. */
import { CommitNotice, PageLayout } from '../../../design/index.ts';
import { t } from '../../../i18n/translate.ts';
import type { PageProps } from '../../../router/route.ts';
import { useCall } from '../../../state/use-call.ts';
import { useCommit } from '../../../state/use-confirmation.ts';
import { AlertEmailsPanel } from '../../alerts/alert-emails.tsx';
import { CallResult } from '../../common/call-result.tsx';
import { CardPanel } from '../../team/patient-card.tsx';
import { Devices } from './devices.tsx';
import { EraseAccount } from './erase-account.tsx';

/** A ward's Account, for her guardian. */
export function Page({ parameters: { patient: ward = '' } }: PageProps) {
  return (
    <PageLayout title={t('ward.account.title')}>
      <WardCard key={ward} ward={ward} />
      <AlertEmailsPanel patient={ward} />
      <DevicesAndErasure ward={ward} />
    </PageLayout>
  );
}

function WardCard({ ward }: { ward: string }) {
  const state = useCall('team.getCardStatus', { patient: ward });
  return (
    <>
      <CallResult state={state}>{() => null}</CallResult>
      <CardPanel ward={ward} state={state} />
    </>
  );
}

/** `ward` is empty for the reader's own account. */
export function DevicesAndErasure({ ward }: { ward: string }) {
  const state = useCall('patient.getAccessList', { patient: ward });
  const { height, onDone } = useCommit(state.reload);
  return (
    <>
      <CommitNotice height={height} />
      <CallResult state={state}>
        {(list) => (
          <>
            <Devices {...{ ward, list, onDone }} />
            <EraseAccount {...{ ward, list, onDone }} />
          </>
        )}
      </CallResult>
    </>
  );
}
