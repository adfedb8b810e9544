import './referral.css';
import { useState } from 'preact/hooks';
import type { StoredReferral } from '#client/sdk';
import { Button, LevelTag, Link, Literal, Tag } from '../../design/index.ts';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';

export type ReferralOutcome = 'accepted' | 'declined' | 'dismissed';

/** Shows who made a referral and who has answered it. */
export function ReferralStatus({
  referral: { from, isUrgent, status, answer, sentMs },
}: {
  referral: StoredReferral;
}) {
  return (
    <>
      {t(isUrgent ? 'team.referral.from-urgent' : 'team.referral.from', {
        name: from?.name ?? t('team.referral.doctor'),
      })}
      {sentMs === null || answer ? null : `${t('design.comma')}${minuteText(sentMs)}`}.{' '}
      {t(`team.referral.${status}`, {
        name: answer?.by.name ?? t('team.referral.colleague'),
        time: answer ? minuteText(answer.timeMs) : '',
      })}
    </>
  );
}

/** A referral with its letter. */
export function ReferralDetails({ referral }: { referral: StoredReferral }) {
  const { isUrgent, status, isReturned, answer, letter, isIncomplete } = referral;
  const isOpen = status === 'waiting' || isReturned;
  return (
    <>
      <p>
        {isUrgent && isOpen ? <LevelTag level="urgent" /> : null}{' '}
        {referral.isOngoing ? <Tag>{t('team.referral.ongoing')}</Tag> : null}{' '}
        <ReferralStatus referral={{ ...referral, isUrgent: isUrgent && !isOpen }} />
      </p>
      {answer?.reason ? (
        <p>
          <strong>{t('doctor.requests.reason')}</strong> <Literal>{answer.reason}</Literal>
        </p>
      ) : null}
      {letter === '' ? null : (
        <p class="referral-letter">
          <Literal>{letter}</Literal>
        </p>
      )}
      {isIncomplete ? (
        <p class="soft">{t('team.referral.incomplete')}</p>
      ) : letter === '' && status === 'waiting' ? (
        <p class="soft">{t('team.referral.no-letter')}</p>
      ) : null}
    </>
  );
}

/**
 * The team's answers to a waiting referral, or the sender's to a returned one.
 * @param name tells the buttons of several referrals apart
 */
export function ReferralActions(props: {
  referral: StoredReferral;
  name: string;
  onDone: (outcome: ReferralOutcome) => void;
}) {
  const { patient, team, isReturned, isHandover, requestHeight } = props.referral;
  const shown = { patient, team, seenHeight: requestHeight };
  const label = t(isReturned ? 'team.referral.dismiss' : 'team.referral.accept');
  const close = useAction(isReturned ? 'team.dismissReferral' : 'team.acceptReferral', { title: label });
  // The dialog hides a request that arrives while it is open.
  const [declining, setDeclining] = useState<typeof shown>();
  const run = async (): Promise<void> => {
    if (await close.run(shown)) props.onDone(isReturned ? 'dismissed' : 'accepted');
  };
  return (
    <>
      <ActionStatus of={close} />
      <div class="actions">
        {isReturned ? (
          <Link kind="primary" to={`/doctor/patients/${patient}?form=referral`}>
            {t('team.referral.again')}
          </Link>
        ) : null}
        <Button
          kind={isReturned ? 'secondary' : 'primary'}
          label={`${label}: ${props.name}`}
          isBusy={close.isRunning}
          onClick={() => void run()}
        >
          {label}
        </Button>
        {isReturned || isHandover ? null : (
          <Button
            kind="secondary"
            label={`${t('team.referral.decline')}: ${props.name}`}
            onClick={() => setDeclining(shown)}
          >
            {t('team.referral.decline')}
          </Button>
        )}
      </div>
      {declining ? (
        <ConfirmDialog
          title={`${t('team.referral.decline')}: ${props.name}`}
          call="team.declineReferral"
          input={{ ...declining, reason: '' }}
          action={t('team.referral.decline.action')}
          reason={{
            label: t('team.referral.reason'),
            hint: t('team.referral.reason.hint'),
            missing: t('team.referral.reason.missing'),
          }}
          onClose={() => setDeclining(undefined)}
          onDone={() => props.onDone('declined')}
        >
          <p>{t('team.referral.decline.text')}</p>
        </ConfirmDialog>
      ) : null}
    </>
  );
}
