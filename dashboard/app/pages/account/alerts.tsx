import type { ComponentChildren } from 'preact';
import { CommitNotice, EmptyState, Notice, PageLayout, Time } from '../../design/index.ts';
import { refreshTaskCounts } from '../../state/watch-tasks.ts';
import { session } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import type { Decision } from '../../worker/account/decisions.ts';
import type { Alert } from '../../worker/account/alerts.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { DecisionButton, DecisionQuestion, type Proposal } from '../common/decision.tsx';
import { personNameText } from '../common/name-text.ts';
import { CallResult } from '../common/call-result.tsx';
import { ClosureNotice } from '../patient/closure-notice.tsx';
import { StrandedMove } from './stranded-move.tsx';
import { dateText } from '../../i18n/format.ts';

interface Props<Kind extends Alert['kind'] = Alert['kind']> {
  alert: Extract<Alert, { kind: Kind }>;
  isOwn: boolean;
  nameOf: (id: string) => string;
  onAsk: (proposal: Proposal) => void;
}

/**
 * Lists the alerts that the user can object to or must decide on. This is the only page that a suspended
 * account sees.
 */
export function Page() {
  const state = useCall('account.listAlerts', undefined);
  const { asked, ask, height, onClose, onDone } = useConfirmation<Proposal>(() => {
    state.reload();
    void refreshTaskCounts();
  });
  const now = session.value;
  const user = now.kind === 'signed-in' ? now.person : undefined;
  return (
    <PageLayout title={t('alerts.title')} lead={t('alerts.lead')}>
      {user?.state === 'suspended' ? <SuspensionNotice /> : null}
      {user?.state === 'suspended' && user.role === 'patient' ? (
        <>
          <StrandedMove patient={user.id} />
          <ClosureNotice />
        </>
      ) : null}
      <CommitNotice height={height} />
      <CallResult state={state}>
        {({ alerts, names }) =>
          alerts.length === 0 ? (
            <EmptyState title={t('alerts.none')} />
          ) : (
            <>
              {alerts.map((alert) => (
                <AlertNotice
                  key={JSON.stringify(alert)}
                  alert={alert}
                  isOwn={alert.person === user?.id}
                  nameOf={(id) =>
                    // The notices say "X’s account", so the patient cannot be called "Account X".
                    id === alert.person && !names[id]
                      ? t('alerts.unnamed', { id: id.slice(0, 8) })
                      : personNameText(names[id] ?? '', id)
                  }
                  onAsk={ask}
                />
              ))}
            </>
          )
        }
      </CallResult>
      {asked === undefined ? null : <DecisionQuestion proposal={asked} onClose={onClose} onDone={onDone} />}
    </PageLayout>
  );
}

function AlertNotice({ alert, ...props }: Props) {
  switch (alert.kind) {
    case 'recovery':
      return <Recovery alert={alert} {...props} />;
    case 'guardianship':
      return <Guardianship alert={alert} {...props} />;
    case 'renewal':
      return <Renewal alert={alert} {...props} />;
    case 'erasure':
      return <Erasure alert={alert} {...props} />;
    case 'suspension':
      return (
        <Notice tone="wait" title={t('alerts.suspension', { name: props.nameOf(alert.person) })}>
          <p>{t('alerts.suspension.text')}</p>
        </Notice>
      );
  }
}

/** An alert with a button for each decision that is open to the user. */
function Choice(
  props: Omit<Proposal, 'decision'> & {
    title: string;
    decisions: (Decision | false)[];
    onAsk: Props['onAsk'];
    children: ComponentChildren;
  },
) {
  const { title, decisions, children, ...shared } = props;
  return (
    <Notice tone="halt" title={title}>
      {children}
      <div class="actions">
        {decisions.map(
          (decision) => decision && <DecisionButton key={decision.act} decision={decision} {...shared} />,
        )}
      </div>
    </Notice>
  );
}

const Deadline = ({ label, atMs }: { label: string; atMs: number }) => (
  <p>
    {label} <Time atMs={atMs} />
  </p>
);

function Recovery({ alert, isOwn, nameOf, onAsk }: Props<'recovery'>) {
  const { person, key, state, objection, fingerprint } = alert;
  const name = nameOf(person);
  return (
    <Choice
      title={isOwn ? t('alerts.recovery.own') : t('alerts.recovery', { name })}
      decisions={[
        objection !== 'none' && { act: `${objection}-recovery`, person },
        alert.mayEndorse && { act: 'endorse-recovery', person, key },
      ]}
      {...{ name, fingerprint, onAsk }}
    >
      <p>{t(`alerts.recovery.${state}`)}</p>
      {state === 'disputed' ? null : <Deadline label={t('alerts.from')} atMs={alert.fromMs} />}
    </Choice>
  );
}

function Guardianship({ alert, isOwn, nameOf, onAsk }: Props<'guardianship'>) {
  const { person, guardian, state } = alert;
  const name = nameOf(isOwn ? guardian : person);
  return (
    <Choice
      title={t(isOwn ? 'alerts.guardianship.own' : 'alerts.guardianship', { name })}
      decisions={[
        alert.mayObject && { act: 'end-guardian', person, guardian },
        alert.mayAccept && { act: isOwn ? 'accept-guardian' : 'vouch-guardian', person, guardian },
      ]}
      {...{ name, onAsk }}
    >
      <p>{t(`alerts.guardianship.${state}`)}</p>
      {state === 'waiting' ? <Deadline label={t('alerts.guardianship.from')} atMs={alert.fromMs} /> : null}
    </Choice>
  );
}

function Renewal({ alert, isOwn, nameOf, onAsk }: Props<'renewal'>) {
  const { person, guardian, state, mayAccept } = alert;
  const name = nameOf(isOwn ? guardian : person);
  const decision = { act: isOwn ? 'accept-renewal' : 'vouch-renewal', person, guardian } as const;
  return (
    <Notice tone="wait" title={t(isOwn ? 'alerts.renewal.own' : 'alerts.renewal', { name })}>
      <p>{t(`alerts.renewal.${state}`, { date: dateText(alert.untilMs) })}</p>
      {mayAccept ? (
        <div class="actions">
          <DecisionButton {...{ decision, name, onAsk }} />
        </div>
      ) : null}
    </Notice>
  );
}

function Erasure({ alert, isOwn, nameOf, onAsk }: Props<'erasure'>) {
  const { person, records, isHersAlone } = alert;
  const [name, by] = [nameOf(person), nameOf(alert.by)];
  return (
    <Choice
      title={
        isOwn
          ? t(alert.by === person ? 'alerts.erasure.self' : 'alerts.erasure.own')
          : t('alerts.erasure', { name })
      }
      decisions={[
        (isOwn || !isHersAlone) && { act: 'cancel-erasure', person },
        alert.mayComplete && { act: 'complete-erasure', person, records },
      ]}
      {...{ name, onAsk }}
    >
      <p>
        {records === null
          ? t('alerts.erasure.account', { by })
          : t('alerts.erasure.records', { by, number: records.length })}
      </p>
      {isHersAlone ? <p>{t(isOwn ? 'alerts.erasure.self.text' : 'alerts.erasure.hers')}</p> : null}
      <Deadline label={t('alerts.from')} atMs={alert.fromMs} />
      {alert.mayComplete ? <Deadline label={t('alerts.erasure.until')} atMs={alert.untilMs} /> : null}
      {records === null && alert.mayComplete ? <Duplicates {...{ person, name, onAsk }} /> : null}
    </Choice>
  );
}

/** Explains how erasing an account affects the duplicate records that were merged into it. */
function Duplicates({ person, name, onAsk }: { person: string; name: string; onAsk: Props['onAsk'] }) {
  const state = useCall('account.listDuplicates', { person });
  return (
    <CallResult state={state}>
      {(duplicates) => {
        const number = duplicates.length;
        const held = duplicates.filter(({ erasure }) => erasure === 'unrequested' || erasure === 'waiting');
        if (number === 0) return null;
        if (duplicates.some(({ erasure }) => erasure === 'impossible'))
          return <p>{t('alerts.duplicates.stay', { number })}</p>;
        if (held.length === 0) return <p>{t('alerts.duplicates.erased', { number })}</p>;
        return (
          <>
            {held.some(({ erasure }) => erasure === 'unrequested') ? (
              <p>{t('alerts.duplicates.unrequested')}</p>
            ) : (
              <Deadline
                label={t('alerts.duplicates.wait')}
                atMs={Math.max(...held.map(({ fromMs }) => fromMs))}
              />
            )}
            <p>
              <DecisionButton decision={{ act: 'erase-without-duplicates', person }} {...{ name, onAsk }} />
            </p>
          </>
        );
      }}
    </CallResult>
  );
}

function SuspensionNotice() {
  const state = useCall('account.getSuspensionReason', undefined);
  const reason = state.kind === 'ready' ? state.value : '';
  return (
    <Notice tone="halt" {...titleAndText('alerts.suspended')}>
      {state.kind === 'loading' ? null : (
        <p>{reason === '' ? t('alerts.suspended.ask') : t('public.closed.reason', { reason })}</p>
      )}
    </Notice>
  );
}
