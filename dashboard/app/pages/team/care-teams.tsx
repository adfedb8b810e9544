import { useState } from 'preact/hooks';
import { EmptyState, Link, Literal, Notice, Panel, Table, Tag } from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { isStaff } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { formPath } from '../record/chart-location.ts';
import { ConfirmButton } from './confirm-button.tsx';
import { CoverPanel } from './cover.tsx';
import { ReferralActions, ReferralDetails } from './referral.tsx';
import { DischargeButton } from './discharge-button.tsx';
import { usePageNavigate } from '../../router/use-page-navigate.ts';

type Care = OutputOf<'team.getCare'>;

/** The chart's tab of the teams that care for the patient. */
export function CareTeams({ care, reload }: { care: Care; reload: () => void }) {
  const { patient, periods, hasNotices } = care;
  const [isExtensionRequested, setExtensionRequested] = useState(false);
  const actions = (team: Care['periods'][number]) =>
    team.untilMs === null ? null : !team.isMine ? (
      care.canBar && (
        <ConfirmButton
          action="bar"
          subject={team}
          call="team.barTeam"
          input={{ patient, team: team.id }}
          onDone={reload}
        />
      )
    ) : (
      <div class="actions">
        <DischargeButton action="discharge" name={team.name} team={team.id} patient={patient} />
        {isStaff() ? null : (
          <ConfirmButton
            action="extend"
            subject={team}
            call="team.extend"
            input={{ patient, team: team.id }}
            onDone={() => setExtensionRequested(true)}
          />
        )}
      </div>
    );
  return (
    <div class="stack" aria-live="polite">
      {isExtensionRequested ? <Notice tone="wait" text={t('team.extend.done')} /> : null}
      {periods.length === 0 ? (
        <EmptyState title={t('team.care.none')} />
      ) : (
        <Table
          caption={t('team.care.title')}
          isCaptionHidden
          rows={periods}
          keyOf={({ id }) => id}
          columns={[
            {
              label: t('team.name'),
              isHead: true,
              cell: ({ name, home }) => <Literal>{listText([name, home])}</Literal>,
            },
            { label: t('team.scope'), cell: ({ scope }) => t(`team.scope.${scope}`) },
            { label: t('team.until'), cell: (period) => <CareEnd {...period} /> },
            { label: t('team.actions'), cell: actions },
          ]}
        />
      )}
      <div class="actions">
        {care.canRefer ? (
          <Link to={formPath(`/doctor/patients/${patient}`, 'referral')} kind="primary">
            {t('team.refer.title')}
          </Link>
        ) : null}
        {care.canConsent ? (
          <ConfirmButton
            action={hasNotices ? 'withdraw' : 'consent'}
            call="alerts.setEmails"
            input={{ patient, isOn: !hasNotices }}
            onDone={reload}
          />
        ) : null}
        {care.emergencyTeams.map((team) => (
          <ConfirmButton
            key={team.id}
            action="emergency"
            subject={team}
            call="team.refer"
            input={{ patient, team: team.id, kind: 'summary' }}
            onDone={reload}
          />
        ))}
      </div>
      <ChartReferrals key={periods.map(({ id, untilMs }) => `${id} ${untilMs}`).join()} care={care} />
      <CoverPanel patient={patient} />
    </div>
  );
}

/** The patient's recent referrals, each with its letter and its answer. */
function ChartReferrals({ care: { patient, periods, canRefer } }: { care: Care }) {
  const navigate = usePageNavigate();
  const state = useCall('team.listChartReferrals', { patient });
  return (
    <CallResult state={state}>
      {(referrals) =>
        referrals.length === 0 ? null : (
          <Panel title={t('team.referrals')}>
            {referrals.map((referral) => {
              const { team, teamName: name, status, isReturned } = referral;
              const mayAnswer =
                status === 'waiting' && periods.some(({ id, isMine }) => id === team && isMine);
              return (
                <div class="referral" key={referral.team}>
                  <h3>
                    <Literal>{name}</Literal>
                  </h3>
                  <ReferralDetails referral={referral} />
                  {mayAnswer || (isReturned && canRefer) ? (
                    <ReferralActions
                      referral={referral}
                      name={name}
                      onDone={(outcome) => (outcome === 'declined' ? navigate('/doctor') : state.reload())}
                    />
                  ) : null}
                </div>
              );
            })}
          </Panel>
        )
      }
    </CallResult>
  );
}

function CareEnd({ untilMs, isEnding }: { untilMs: number | null; isEnding: boolean }) {
  if (untilMs === null) return <Tag>{t('team.home')}</Tag>;
  return (
    <span>
      <Literal>{dateText(untilMs)}</Literal> {isEnding ? <Tag tone="wait">{t('team.ending')}</Tag> : null}
    </span>
  );
}
