import { useState } from 'preact/hooks';
import { ErrorMessage, FocusOnMount, Link, Literal, Notice, Panel } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { refreshTaskCounts } from '../../state/watch-tasks.ts';
import type { ReferralRow } from '../../worker/team/referrals.ts';
import { patientNameText } from '../common/name-text.ts';
import { AcceptButton, ReferralDetails } from './referral.tsx';
import { useReferrals } from './use-referrals.ts';

/** The home page's referrals that nobody has accepted yet. It shows nothing when there are none. */
export function ReferralsPanel() {
  const state = useReferrals();
  const [accepted, setAccepted] = useState<ReferralRow>();
  if (state.kind === 'failed') return <ErrorMessage error={state.error} onRetry={state.reload} />;
  const open = state.kind === 'ready' ? state.value.filter((one) => one.accepted === null) : [];
  if (open.length === 0 && accepted === undefined) return null;
  const onAccepted = (referral: ReferralRow): void => {
    setAccepted(referral);
    state.reload();
    void refreshTaskCounts();
  };
  return (
    <Panel title={t('team.referrals')} icon="people">
      {accepted === undefined ? null : (
        <div class="referral" key={`accepted ${accepted.patient}`}>
          <FocusOnMount>
            <Notice tone="good" title={t('team.referral.done')}>
              <PatientLink referral={accepted} />
            </Notice>
          </FocusOnMount>
        </div>
      )}
      {open.map((referral) => (
        <div class="referral" key={`${referral.patient} ${referral.team}`}>
          <h3>
            <PatientLink referral={referral} />{' '}
            <span class="soft small">{t('team.referral.to', { team: referral.teamName })}</span>
          </h3>
          <ReferralDetails referral={referral} />
          <AcceptButton
            patient={referral.patient}
            team={referral.team}
            name={patientNameText(referral.person, referral.patient)}
            onDone={() => onAccepted(referral)}
          />
        </div>
      ))}
    </Panel>
  );
}

function PatientLink({ referral: { patient, person } }: { referral: ReferralRow }) {
  return (
    <Link to={`/doctor/patients/${patient}`}>
      <Literal>{patientNameText(person, patient)}</Literal>
    </Link>
  );
}
