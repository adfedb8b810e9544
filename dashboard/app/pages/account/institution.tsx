import { useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  EmptyState,
  Literal,
  Notice,
  PageLayout,
  Panel,
  SummaryList,
  Time,
} from '../../design/index.ts';
import { session } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { MoveForm } from './move-form.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { useCommit, type OnCommitted } from '../../state/use-confirmation.ts';

type View = OutputOf<'patient.getInstitution'>;

/** The user's institution and, for a patient, the option to move to another. */
export function Page() {
  const now = session.value;
  if (now.kind !== 'signed-in') return null;
  const { role, state } = now.person;
  return (
    <PageLayout title={t('account.institution.title')} lead={t('ties.moving.lead')}>
      {role === 'patient' && state === 'active' ? <Patient /> : <Others isStaff={role !== 'patient'} />}
    </PageLayout>
  );
}

function Others({ isStaff }: { isStaff: boolean }) {
  const own = useCall('account.getApplicationStatus', undefined);
  const key = isStaff ? 'ties.moving.staff' : 'ties.moving.inactive';
  return (
    <CallResult state={own}>
      {({ home }) => (
        <>
          <SummaryList rows={[{ label: t('ties.moving.home'), value: <Literal>{home}</Literal> }]} />
          <Notice title={t(key)}>
            <p>{t(`${key}.text`)}</p>
          </Notice>
        </>
      )}
    </CallResult>
  );
}

function Patient() {
  const state = useCall('patient.getInstitution', undefined);
  const { height, onDone } = useCommit(state.reload);
  return (
    <>
      <CommitNotice height={height} />
      <CallResult state={state}>
        {(view) => (
          <>
            <Home view={view} />
            {view.pendingMove === null ? (
              <RequestMove view={view} onDone={onDone} />
            ) : (
              <PendingMove pendingMove={view.pendingMove} onRefresh={state.reload} onDone={onDone} />
            )}
            <MoveExplanation />
          </>
        )}
      </CallResult>
    </>
  );
}

function Home({ view: { home, isRecovering } }: { view: View }) {
  return (
    <>
      <SummaryList rows={[{ label: t('ties.moving.home'), value: <Literal>{home.name}</Literal> }]} />
      {home.isMember ? null : (
        <Notice tone="wait" title={t('ties.moving.home.left', { name: home.name })}>
          <p>{t('ties.moving.home.left.text')}</p>
        </Notice>
      )}
      {isRecovering ? <Notice tone="halt" {...titleAndText('ties.moving.recovery')} /> : null}
    </>
  );
}

const MEANING = ['stays', 'changes', 'who', 'replies', 'doctor', 'sign-in', 'visible'] as const;

function MoveExplanation() {
  return (
    <Panel title={t('ties.moving.what')}>
      <ul class="numbered">
        {MEANING.map((each) => (
          <li key={each}>{t(`ties.moving.${each}`)}</li>
        ))}
      </ul>
    </Panel>
  );
}

function RequestMove({ view, onDone }: { view: View; onDone: OnCommitted }) {
  const [isAsking, setAsking] = useState(false);
  if (view.others.length === 0) {
    return <EmptyState {...titleAndText('ties.moving.none')} />;
  }
  if (isAsking) return <MoveForm view={view} onCancel={() => setAsking(false)} onDone={onDone} />;
  return view.isRecovering ? null : (
    <div class="actions">
      <Button onClick={() => setAsking(true)}>{t('ties.moving.begin')}</Button>
    </div>
  );
}

/** Shows what a requested move is waiting for, and how to cancel it. */
function PendingMove(props: {
  pendingMove: NonNullable<View['pendingMove']>;
  onRefresh: () => void;
  onDone: OnCommitted;
}) {
  const { name, askedMs, receiveFromMs, isDue } = props.pendingMove;
  const [isOpen, setOpen] = useState(false);
  return (
    <Panel title={t('ties.moving.waiting', { name })}>
      <SummaryList
        rows={[
          { label: t('ties.moving.waiting.since'), value: <Time atMs={askedMs} /> },
          {
            label: t('ties.moving.waiting.from'),
            value: isDue ? t('ties.moving.waiting.due') : <Time atMs={receiveFromMs} />,
          },
        ]}
      />
      <p>{t('ties.moving.waiting.next', { name })}</p>
      <div class="actions">
        <Button kind="secondary" onClick={props.onRefresh}>
          {t('ties.moving.look')}
        </Button>
        <Button kind="danger" onClick={() => setOpen(true)}>
          {t('ties.moving.stay')}
        </Button>
      </div>
      {isOpen ? (
        <ConfirmDialog
          title={t('ties.moving.stay.title')}
          call="patient.cancelMove"
          input={undefined}
          action={t('ties.moving.stay.action')}
          kind="primary"
          onClose={() => setOpen(false)}
          onDone={props.onDone}
        >
          <p>{t('ties.moving.stay.text', { name })}</p>
        </ConfirmDialog>
      ) : null}
    </Panel>
  );
}
