import { useState } from 'preact/hooks';
import { CommitNotice, FocusOnMount, Literal, Notice, Panel } from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useReloadUntilDecided } from '../../state/use-decision.ts';
import { useCommit } from '../../state/use-confirmation.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { teamText } from '../team/team-fields.tsx';
import { ChangeDetails } from './change-details.tsx';
import { ChartName } from './chart-name.tsx';
import { CloseRecord, type RegistrationProps } from './close-record.tsx';
import { DeskAction } from './desk-action.tsx';
import { DepartedTeam } from './home-team.tsx';
import { PrintableCard } from './printable-card.tsx';
import { Stay } from './stay.tsx';

type IssuedCard = OutputOf<'desk.issueCard'>;

interface IssuedCardProps {
  issued: IssuedCard | undefined;
  onIssued: (card: IssuedCard | undefined) => void;
}

/** A patient's card and account, with the actions that the user may take. `canClose` is for a doctor with the full record. */
export function Registration({
  patient,
  name,
  family,
  canClose,
  onChange,
}: {
  patient: string;
  name: string;
  /** Her surname in the roster, for a receptionist, who cannot open the notes about it. */
  family?: string | undefined;
  canClose?: boolean;
  onChange?: () => void;
}) {
  const state = useCall('desk.getRegistration', { patient });
  const { height, onDone } = useCommit(() => {
    state.reload();
    onChange?.();
  });
  // The card is shown only once, so keep it in this component, where it survives a failed reload.
  const [printed, setPrinted] = useState<{ patient: string; card: IssuedCard }>();
  const issued = printed?.patient === patient ? printed.card : undefined;
  const onIssued = (card: IssuedCard | undefined): void => {
    setPrinted(card && { patient, card });
    state.reload();
  };
  const isWaiting =
    state.kind === 'ready' &&
    (state.value.isCardPending ||
      (state.value.closure !== null && state.value.isClosurePending) ||
      state.value.card.state === 'unsealed' ||
      state.value.stay?.isWakePending);
  useReloadUntilDecided(state, isWaiting === true, { pollMs: 10_000 });
  return (
    <CallResult state={state}>
      {(view) => (
        <div class="stack" key={view.patient}>
          <CommitNotice height={height} />
          {view.canChangeDetails ? (
            <ChangeDetails view={view} name={name} family={family} onDone={onDone} />
          ) : null}
          <Card view={view} name={name} onDone={onDone} issued={issued} onIssued={onIssued} />
          <Stay
            view={view}
            name={name}
            onDone={onDone}
            onWake={state.reload}
            isInChart={canClose !== undefined}
          />
          <DepartedTeam view={view} name={name} onDone={onDone} />
          {view.speaksForHer || view.canGiveKeys ? <Account view={view} name={name} onDone={onDone} /> : null}
          {canClose ? <CloseRecord view={view} name={name} onDone={onDone} /> : null}
        </div>
      )}
    </CallResult>
  );
}

function Card({ view, name, onDone, issued, onIssued }: RegistrationProps & IssuedCardProps) {
  const { patient, home, card, stay, admissions } = view;
  const hasCard = card.state !== 'none';
  return (
    <Panel title={t('card.title')}>
      <div class="stack">
        {issued === undefined ? (
          <p>{cardText(view)}</p>
        ) : (
          <FocusOnMount>
            <div class="stack">
              <IssuedNotice view={view} letters={issued.letters} />
              <PrintableCard
                {...issued}
                name={name}
                home={home}
                isUnclaimed={view.account === 'unclaimed'}
                isForStay={stay !== null}
              />
            </div>
          </FocusOnMount>
        )}
        {card.heldUntilMs === null ? null : (
          <Notice
            tone="wait"
            title={t('desk.card.hold')}
            text={t('desk.card.held', { date: dateText(card.heldUntilMs) })}
          />
        )}
        {hasCard && view.canBlock ? (
          <div class="actions">
            <DeskAction
              action="cancel"
              name={name}
              call="desk.blockCard"
              input={{ patient }}
              onDone={(done) => {
                onIssued(undefined);
                onDone(done);
              }}
            />
          </div>
        ) : null}
        {!hasCard && view.speaksForHer && issued === undefined ? (
          <div class="actions">
            <DeskAction
              action="issue"
              name={name}
              call="desk.issueCard"
              input={{ patient }}
              onDone={onIssued}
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

function cardText({ card, home, closure, stay, account, isCardPending }: RegistrationProps['view']): string {
  if (closure !== null) return t(`team.closed.${closure}`);
  if (card.state === 'held') return t('desk.card.waits');
  if (card.state !== 'none') return t(`desk.card.${card.state}`, { home });
  if (isCardPending) return t('desk.card.pending');
  if (stay?.isDormant) return t('desk.card.dormant', { team: teamText(stay.team) });
  return t(account === 'own' ? 'desk.card.own' : 'desk.card.none', { home });
}

/** Says whether the newly printed card is active yet. */
function IssuedNotice({
  view: { card, home },
  letters,
}: Pick<RegistrationProps, 'view'> & { letters: string }) {
  const state = card.letters === letters ? card.state : 'none';
  if (state === 'active') return <Notice tone="good" title={t('desk.issued.active')} />;
  const text = state === 'unsealed' ? t('desk.card.unsealed') : t('desk.issued.text', { home });
  return <Notice tone="wait" title={t('desk.issued')} text={text} />;
}

function Admissions({ view: { patient, admissions }, onDone }: RegistrationProps) {
  return (
    <>
      <h3>{t('desk.admissions')}</h3>
      <p>{t('desk.admissions.text')}</p>
      {admissions.map(({ id, name, home, consentedAtMs, canBar }) => (
        <div class="actions" key={id}>
          <Literal>{listText([name, home, dateText(consentedAtMs)])}</Literal>
          {canBar ? (
            <DeskAction
              action="bar"
              name={name}
              call="desk.barTeam"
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
            <DeskAction action="give" call="doctor.giveKeys" input={{ patient }} {...action} />
          ) : (
            <DeskAction
              action={hasEmergencyAccess ? 'emergency-off' : 'emergency-on'}
              call="desk.setEmergency"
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
