/** "Who can read my record": every access to the record, each with the action that ends it. */
import { CommitNotice, Link, PageLayout } from '../../../design/index.ts';
import { t } from '../../../i18n/translate.ts';
import { patientBase } from '../../../router/profile-paths.ts';
import type { PageProps } from '../../../router/route.ts';
import { useCall } from '../../../state/use-call.ts';
import { useCommit } from '../../../state/use-confirmation.ts';
import { CallResult } from '../../common/call-result.tsx';
import { ClosureNotice } from '../closure-notice.tsx';
import { textFor } from '../ward-text.ts';
import { Doctors } from './doctors.tsx';
import { Emergencies } from './emergencies.tsx';
import { Guardians } from './guardians.tsx';
import { Shares } from './shares.tsx';
import { Teams } from './teams.tsx';
import { Duplicates } from './duplicates.tsx';

export function Page({ parameters: { patient: ward = '' } }: PageProps) {
  const state = useCall('patient.getAccessList', { patient: ward });
  const { height, onDone } = useCommit(state.reload);
  const actions = (
    <Link to={`${patientBase(ward)}/sharing/new`} kind="primary" icon="share">
      {t('patient.sharing.new')}
    </Link>
  );
  return (
    <PageLayout title={textFor(ward, 'access.title')} lead={textFor(ward, 'access.lead')} actions={actions}>
      <CommitNotice height={height} what={t('access.saved')} />
      <ClosureNotice ward={ward} isClosedOnly />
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
              <Duplicates {...section} />
              <p class="soft">{t('access.limits')}</p>
              <p class="no-print">
                {list.hasCard ? `${t('access.card.text')} ` : null}
                <Link to={ward === '' ? '/account' : `${patientBase(ward)}/account`}>
                  {t('access.elsewhere')}
                </Link>
              </p>
            </>
          );
        }}
      </CallResult>
    </PageLayout>
  );
}
