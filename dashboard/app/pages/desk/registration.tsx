import { useState } from 'preact/hooks';
import { CommitNotice, FocusOnMount, Literal, Notice, Panel } from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useCommit } from '../../state/use-confirmation.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { ChartName } from './chart-name.tsx';
import { CloseRecord, type RegistrationProps } from './close-record.tsx';
import { DeskAction } from './desk-action.tsx';
import { PrintableCard } from './printable-card.tsx';

/** A patient's card and account, with the actions that the user may take. `canClose` is for a doctor with the full record. */
export function Registration({
  patient,
  name,
  canClose,
  onChange,
}: {
  patient: string;
  name: string;
  canClose?: boolean;
  onChange?: () => void;
}) {
  const state = useCall('desk.registration', { patient });
  const { height, onDone } = useCommit(() => {
    state.reload();
    onChange?.();
  });
  return (
    <CallResult state={state}>
      {(view) => (
        <div class="stack" key={view.patient}>
          <CommitNotice height={height} />
          <Card view={view} name={name} onDone={onDone} />
          {view.speaksForHer || view.canGiveKeys ? <Account view={view} name={name} onDone={onDone} /> : null}
          {canClose ? <CloseRecord view={view} name={name} onDone={onDone} /> : null}
        </div>
      )}
    </CallResult>
  );
}

function Card({ view, name, onDone }: RegistrationProps) {
  const { patient, home, hasCard, closure, admissions } = view;
  const [issued, setIssued] = useState<OutputOf<'desk.issue-card'>>();
  const status = hasCard
    ? 'active'
    : view.isCardPending
      ? 'pending'
      : view.account === 'own'
        ? 'own'
        : 'none';
  return (
    <Panel title={t('card.title')}>
      <div class="stack">
        {issued === undefined ? (
          <p>{closure === null ? t(`desk.card.${status}`, { home }) : t(`team.closed.${closure}`)}</p>
        ) : (
          <FocusOnMount>
            <div class="stack">
              <Notice tone="wait" {...titleAndText('desk.issued')} />
              <PrintableCard {...issued} name={name} home={home} isUnclaimed={view.account === 'unclaimed'} />
            </div>
          </FocusOnMount>
        )}
        {hasCard && view.canBlock ? (
          <div class="actions">
            <DeskAction
              action="cancel"
              name={name}
              call="desk.block-card"
              input={{ patient }}
              onDone={onDone}
            />
          </div>
        ) : null}
        {!hasCard && view.canIssue && issued === undefined ? (
          <div class="actions">
            <DeskAction
              action="issue"
              name={name}
              call="desk.issue-card"
              input={{ patient }}
              onDone={setIssued}
            />
          </div>
        ) : null}
        {admissions.length > 0 && view.canBlock ? (
          <Admissions view={view} name={name} onDone={onDone} />
        ) : null}
      </div>
    </Panel>
  );
}

function Admissions({ view: { patient, admissions, speaksForHer }, onDone }: RegistrationProps) {
  return (
    <>
      <h3>{t('desk.admissions')}</h3>
      <p>{t('desk.admissions.text')}</p>
      {admissions.map(({ id, name, home, consentedAtMs }) => (
        <div class="actions" key={id}>
          <Literal>{listText([name, home, dateText(consentedAtMs)])}</Literal>
          {speaksForHer ? (
            <DeskAction
              action="bar"
              name={name}
              call="desk.bar"
              input={{ patient, team: id }}
              onDone={onDone}
            />
          ) : null}
        </div>
      ))}
    </>
  );
}

function Account({ view: { patient, account, hasEmergencyAccess }, ...action }: RegistrationProps) {
  return (
    <Panel title={t('desk.account')}>
      <div class="stack">
        <p>{t(account === 'locked' ? 'desk.account.locked' : 'desk.account.unclaimed')}</p>
        <p class="soft small">
          {t('administrator.profile.id')}: <Literal isCode>{patient}</Literal>
        </p>
        <div class="actions">
          {account === 'locked' ? (
            <DeskAction action="give" call="doctor.give-keys" input={{ patient }} {...action} />
          ) : (
            <DeskAction
              action={hasEmergencyAccess ? 'emergency-off' : 'emergency-on'}
              call="desk.set-emergency"
              input={{ patient, isOn: !hasEmergencyAccess }}
              {...action}
            />
          )}
          <ChartName patient={patient} onDone={action.onDone} />
        </div>
      </div>
    </Panel>
  );
}
