import { useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  CopyCode,
  ErrorMessage,
  Link,
  Notice,
  PageLayout,
  Panel,
  QrCode,
  SummaryList,
  Table,
  Time,
} from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { homeOrigin } from '../../state/guest.ts';
import { CallResult } from '../common/call-result.tsx';
import { Registration } from '../desk/registration.tsx';
import { AssignmentsTable } from './assignments-table.tsx';
import { RequestMove } from './request-move.tsx';
import { CorrectDetails } from './correct-details.tsx';
import { personPageName, profileRows } from './profile-rows.tsx';
import { transactionKindText } from '../common/transaction-kind-text.ts';
import { ActorName } from './actor-name.tsx';
import '../common/link-cards.css';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { useCommit, type OnCommitted } from '../../state/use-confirmation.ts';
import { useLimit } from '../common/show-more.tsx';
import { personNameText } from '../common/name-text.ts';
import { Dependants, OtherDependants } from './dependants.tsx';

type Detail = OutputOf<'administrator.getPerson'>;
type HistoryEntry = Detail['history'][number];

/** Shows one person's details, assignments, past decisions and available actions. */
export function Page({ parameters }: PageProps) {
  const id = parameters['id'] ?? '';
  const [limit, more] = useLimit();
  const person = useCall('administrator.getPerson', { id, limit });
  const { height, onDone } = useCommit(person.reload);
  return (
    <PageLayout
      isWide
      title={personPageName(person) || t('administrator.person.title')}
      back={{ to: '/administrator/people', label: t('administrator.person.back') }}
    >
      <CommitNotice height={height} />
      <CallResult state={person} what={t('administrator.reading')}>
        {(detail) => (
          <>
            {detail.isUnfindable ? (
              <Notice tone="wait" {...titleAndText('administrator.person.unfindable')} />
            ) : null}
            <div class="grid is-halves">
              <Panel
                title={t('administrator.person.details')}
                icon="demographics"
                actions={detail.mayCorrect ? <CorrectDetails detail={detail} onDone={onDone} /> : null}
              >
                <SummaryList rows={profileRows(detail)} />
              </Panel>
              <div class="stack">
                <Care detail={detail} onDone={onDone} />
                {detail.isOurs ? (
                  <AccountStatusActions key={detail.id} detail={detail} onDone={onDone} />
                ) : null}
                <Panel title={t('administrator.history.title')}>
                  {detail.older === null ? null : <DecisionHistory history={detail.history} />}
                </Panel>
                {more(detail.older)}
              </div>
            </div>
            {detail.role === 'patient' && ['active', 'suspended'].includes(detail.state) ? (
              <RequestMove key={id} id={id} />
            ) : null}
            {detail.isOurs && detail.role === 'patient' && detail.state !== 'pending' ? (
              <Registration patient={id} name={detail.name} />
            ) : null}
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

/** Suspends or reinstates a person, or ends their sessions. Only that person can decrypt the reason. */
function AccountStatusActions({ detail, onDone }: { detail: Detail; onDone: OnCommitted }) {
  const [asked, setAsked] = useState<'suspend' | 'reinstate'>();
  const end = useAction('administrator.endSessions');
  const [ended, setEnded] = useState(false);
  const { id, state, isSelf, needed, approvals, recovery } = detail;
  if (isSelf) {
    return <Notice title={t('administrator.person.self')}>{t('administrator.person.self.text')}</Notice>;
  }
  return (
    <Panel title={t('administrator.standing.title')}>
      {state === 'suspended' ? (
        <p>
          {t('administrator.standing.suspended')}{' '}
          {needed > 1 ? t('administrator.voices', { count: approvals, needed }) : null}
        </p>
      ) : null}
      {recovery?.status === 'open' ? (
        <p>
          <Link to="/administrator/recovery">{t('administrator.standing.recovery')}</Link>
        </p>
      ) : null}
      <div class="actions">
        {state === 'pending' ? (
          <Link kind="primary" to={`/administrator/approvals/${id}`}>
            {t('administrator.standing.decide')}
          </Link>
        ) : null}
        {state === 'active' ? (
          <>
            <Link kind="secondary" to={`/administrator/people/${id}/slip`}>
              {t('administrator.slip.make')}
            </Link>
            <Button
              kind="secondary"
              isBusy={end.isRunning}
              onClick={() => void end.run({ id }).then((done) => setEnded(done !== undefined))}
            >
              {t('administrator.standing.end-sessions')}
            </Button>
            <Button kind="danger" onClick={() => setAsked('suspend')}>
              {t('administrator.standing.suspend')}
            </Button>
          </>
        ) : null}
        {state === 'suspended' ? (
          <Button onClick={() => setAsked('reinstate')}>{t('administrator.standing.reinstate')}</Button>
        ) : null}
      </div>
      {state === 'active' || state === 'suspended' ? <RecoveryLink id={id} /> : null}
      {ended ? (
        <p role="status" class="soft">
          {t('administrator.standing.ended')}
        </p>
      ) : null}
      <ErrorMessage error={end.error} />
      <SuspensionDialog detail={detail} asked={asked} onClose={() => setAsked(undefined)} onDone={onDone} />
    </Panel>
  );
}

function Care({ detail, onDone }: { detail: Detail; onDone: OnCommitted }) {
  const { id, role, isInCare, isOurs, care, devices } = detail;
  if (role !== 'patient' && role !== 'doctor') return null;
  const canAssign = isInCare && isOurs;
  return (
    <Panel
      title={t(role === 'patient' ? 'administrator.care.patient' : 'administrator.care.doctor')}
      actions={
        canAssign ? (
          <Link kind="primary" to={`/administrator/people/${id}/assign`}>
            {t('administrator.assign.title')}
          </Link>
        ) : null
      }
    >
      <AssignmentsTable care={care} of={role} canEnd={isOurs && role === 'patient'} onEnded={onDone} />
      {role === 'patient' ? (
        <p class="soft small">{t('administrator.care.devices', { count: devices })}</p>
      ) : null}
    </Panel>
  );
}

/** Decisions about or by a person, newest first. */
function DecisionHistory({ history }: { history: readonly HistoryEntry[] }) {
  if (history.length === 0) return <p class="soft">{t('administrator.history.none')}</p>;
  return (
    <Table
      caption={t('administrator.history.title')}
      isCaptionHidden
      pageSize={10}
      rows={history}
      keyOf={({ transaction }) => transaction}
      columns={[
        {
          label: t('administrator.history.what'),
          isHead: true,
          cell: ({ kind }) => transactionKindText(kind),
        },
        { label: t('administrator.history.by'), cell: ({ by }) => <ActorName {...by} /> },
        { label: t('administrator.history.when'), cell: ({ timeMs }) => <Time atMs={timeMs} /> },
      ]}
    />
  );
}

/**
 * A link that sends the account number to the device of a user who has lost all credentials. The number is in
 * the URL fragment, so no server logs it. It grants no access.
 */
function RecoveryLink({ id }: { id: string }) {
  const [isOpen, setOpen] = useState(false);
  const link = `${homeOrigin()}/recover/clinic#${id}`;
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{t('administrator.lost.title')}</summary>
      <div class="stack">
        <ol class="numbered">
          {(['one', 'two', 'three'] as const).map((step) => (
            <li key={step}>{t(`administrator.lost.${step}`)}</li>
          ))}
        </ol>
        {isOpen ? <QrCode text={link} /> : null}
        <CopyCode code={link} label={t('administrator.lost.link')} />
        <p>
          <a href="/administrator/recovery">{t('administrator.recovery.title')}</a>
        </p>
      </div>
    </details>
  );
}

/**
 * The dialog for suspending or reinstating a person. A suspension takes effect in the next block; reinstating
 * a doctor requires two votes.
 */
function SuspensionDialog(props: {
  detail: OutputOf<'administrator.getPerson'>;
  asked: 'suspend' | 'reinstate' | undefined;
  onClose: () => void;
  onDone: OnCommitted;
}) {
  const { detail, asked, onClose, onDone } = props;
  if (asked === undefined) return null;
  const isSuspending = asked === 'suspend';
  return (
    <ConfirmDialog
      title={t(`administrator.standing.${asked}.title`, { name: personNameText(detail.name, detail.id) })}
      call="administrator.voteOnAccount"
      input={{ id: detail.id, decision: asked, reason: '' }}
      action={t(`administrator.standing.${asked}`)}
      kind={isSuspending ? 'danger' : 'primary'}
      {...(isSuspending && {
        reason: {
          label: t('administrator.decide.reason'),
          hint: t('administrator.decide.reason.hint'),
          missing: t('administrator.decide.reason.missing'),
        },
      })}
      onClose={onClose}
      onDone={onDone}
    >
      <p>{t(`administrator.standing.${asked}.text`)}</p>
      {isSuspending ? <Dependants detail={detail} /> : null}
      {isSuspending && ['doctor', 'patient'].includes(detail.role) ? (
        <OtherDependants id={detail.id} />
      ) : null}
      {isSuspending && detail.leavesOneAdministrator ? (
        <Notice tone="halt" {...titleAndText('administrator.standing.suspend.last')} />
      ) : null}
      {isSuspending && detail.role === 'patient' ? (
        detail.suspensionStopsCare ? (
          <Notice tone="halt" text={t('administrator.standing.suspend.care-stops')} />
        ) : (
          <p>{t('administrator.standing.suspend.care-goes-on')}</p>
        )
      ) : null}
      {!isSuspending && detail.needed > 1 ? <p>{t('administrator.standing.reinstate.dual')}</p> : null}
    </ConfirmDialog>
  );
}
