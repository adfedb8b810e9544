/** Says in plain words why a patient is on the user's list. */
import { Link, Literal, Tag } from '../../design/index.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { dateText, minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import type { TeamCare } from '../../worker/doctor/patients.ts';
import type { SharedGrant } from '../../worker/doctor/shared-with-me.ts';
import type { ReferralRow } from '../../worker/team/referrals.ts';
import type { OwnTeamRow } from '../../worker/team/teams.ts';
import { personNameText } from '../common/name-text.ts';
import { UnreadTag, type UnreadByShare } from '../messaging/consult.tsx';
import { foldLengthened, unreadOf } from '../sharing/lengthened-shares.ts';
import { ReferralStatus } from '../team/referral.tsx';
import { isCurrent, type ListedPatient } from './patient-list.ts';

export function CareReasons(props: {
  row: ListedPatient;
  teams: readonly OwnTeamRow[];
  referrals: readonly ReferralRow[];
  unread: UnreadByShare;
  /** Also lists the shares that have ended, and what each share covers. */
  withEnded: boolean;
  /** The team whose list this is. Being registered with it goes without saying. */
  within: string | undefined;
}) {
  const { row, teams, referrals, unread, withEnded, within } = props;
  const { state, emergency } = row;
  const isFormer = !isCurrent(row);
  const shares = foldLengthened(row.shares).filter(
    (one) => withEnded || isFormer || one.state === 'running' || unreadOf(one, unread),
  );
  return (
    <ul class="care-reasons">
      {state === null ||
      (state === 'in-charge' && within !== undefined) ||
      (state === 'ended' && !isFormer) ? null : (
        <li>
          {t(
            row.isCovering && state === 'in-charge' ? 'doctor.patients.covering' : `doctor.patients.${state}`,
          )}
        </li>
      )}
      {row.teams.map((care) => {
        const referral = referrals.find(({ patient, team }) => patient === row.id && team === care.team);
        if (care.team === within && care.untilMs === null && referral === undefined) return null;
        return (
          <li key={care.team}>
            <TeamReason care={care} teams={teams} />
            {referral === undefined ? null : (
              <div class="soft small">
                <ReferralStatus referral={referral} />
              </div>
            )}
          </li>
        );
      })}
      {shares.map((share) => (
        <ShareReason key={share.id} share={share} unread={unreadOf(share, unread)} isDetailed={withEnded} />
      ))}
      {emergency === undefined ? null : (
        <li>
          <Link to="/doctor/emergency">
            {emergency.expiresAtMs === null
              ? t('doctor.patients.emergency-waits')
              : t('doctor.patients.emergency', { time: minuteText(emergency.expiresAtMs) })}
          </Link>
        </li>
      )}
    </ul>
  );
}

export function TeamReason({ care, teams }: { care: TeamCare; teams: readonly OwnTeamRow[] }) {
  const { untilMs, ground = 'card', scope, isEnding } = care;
  const team = teams.find(({ id }) => id === care.team)?.name ?? t('team.reason.your-team');
  if (untilMs === null) return <>{t('team.reason.home', { team })}</>;
  return (
    <>
      {t(`team.reason.${ground === 'enrolment' ? 'card' : ground}`, { team, date: dateText(untilMs) })}{' '}
      {scope === 'summary' ? <Tag>{t('team.scope.summary')}</Tag> : null}{' '}
      {isEnding ? <Tag tone="wait">{t('team.ending')}</Tag> : null}
    </>
  );
}

function ShareReason(props: { share: SharedGrant; unread: number | undefined; isDetailed: boolean }) {
  const { share, unread } = props;
  const { id, issuer, issuerName, patient, message, categories, expiresAtMs, state } = share;
  const from =
    issuer === patient
      ? t('doctor.patients.shared.own')
      : t('doctor.patients.shared', { name: personNameText(issuerName, issuer) });
  return (
    <li>
      {state === 'running' || unread !== undefined ? <Link to={`/doctor/shared/${id}`}>{from}</Link> : from}{' '}
      {state === 'running' ? (
        t('doctor.patients.until', { date: dateText(expiresAtMs) })
      ) : (
        <Tag>{t(`sharing.state.${state}`)}</Tag>
      )}{' '}
      {share.gap === 'erased' || (share.gap && state === 'running') ? (
        <Tag tone="wait">{t(`doctor.patients.shared.${share.gap}`)}</Tag>
      ) : null}{' '}
      {share.mayTreat ? <Tag>{t('sharing.access.treat')}</Tag> : null} <UnreadTag unread={unread} />
      {message === '' || state !== 'running' ? null : (
        <div class="small">
          <Literal>{message}</Literal>
        </div>
      )}
      {props.isDetailed ? <div class="soft small">{categoryNames(categories)}</div> : null}
    </li>
  );
}
