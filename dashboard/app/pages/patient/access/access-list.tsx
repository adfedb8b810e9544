/** "Who can read my record": every access to the record, each with the action that ends it. */
import '../../record/record.css';
import './access.css';
import { CommitNotice, Link, PageLayout } from '../../../design/index.ts';
import { t } from '../../../i18n/translate.ts';
import { currentQuery } from '../../../router/location.ts';
import { patientBase } from '../../../router/profile-paths.ts';
import type { PageProps } from '../../../router/route.ts';
import { useCall } from '../../../state/use-call.ts';
import { useCommit } from '../../../state/use-confirmation.ts';
import { AlertEmailsPanel } from '../../alerts/alert-emails.tsx';
import { CallResult } from '../../common/call-result.tsx';
import { CardPanel } from '../../team/patient-card.tsx';
import { ClosureNotice } from '../closure-notice.tsx';
import { textFor } from '../ward-text.ts';
import { Devices } from './devices.tsx';
import { Doctors } from './doctors.tsx';
import { Emergencies } from './emergencies.tsx';
import { EraseAccount } from './erase-account.tsx';
import { Guardians } from './guardians.tsx';
import { Shares } from './shares.tsx';
import { Teams } from './teams.tsx';
import { Duplicates } from './duplicates.tsx';

export function Page({ parameters: { patient: ward = '' } }: PageProps) {
  const state = useCall('patient.getAccessList', { patient: ward });
  const { height, onDone } = useCommit(state.reload);
  const isForCard = new URLSearchParams(currentQuery.value).has('card');
  // A new card is shown only once, so it stays even if the list fails to reload.
  const card = <CardPanel ward={ward} state={state} />;
  const actions = (
    <Link to={`${patientBase(ward)}/sharing/new`} kind="primary" icon="share">
      {t('patient.sharing.new')}
    </Link>
  );
  return (
    <PageLayout title={textFor(ward, 'access.title')} lead={textFor(ward, 'access.lead')} actions={actions}>
      <CommitNotice height={height} what={t('access.saved')} />
      <ClosureNotice ward={ward} isClosedOnly />
      {isForCard ? card : null}
      <CallResult state={state}>
        {(list) => {
          const section = { ward, list, onDone };
          const isInEmergency = list.emergencies.length > 0;
          return (
            <>
              {isInEmergency ? <Emergencies {...section} /> : null}
              <Doctors {...section} />
              <Teams {...section} />
              <Guardians {...section} />
              <Shares {...section} height={height} />
              {isInEmergency ? null : <Emergencies {...section} />}
              <Devices {...section} />
              <Duplicates {...section} />
              {ward === '' ? null : <AlertEmailsPanel patient={ward} />}
            </>
          );
        }}
      </CallResult>
      {isForCard ? null : card}
      {state.kind === 'ready' ? (
        <>
          <p class="soft">{t('access.limits')}</p>
          <EraseAccount ward={ward} list={state.value} onDone={onDone} />
        </>
      ) : null}
    </PageLayout>
  );
}
