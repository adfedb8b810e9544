import '../record/record.css';
import { useState } from 'preact/hooks';
import { Button, Link, Literal, Notice, PageLayout, Panel } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { SealedView } from '../../worker/patient/unseal.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { DepositForm, OldCodeForm } from '../account/former-keys-forms.tsx';
import { KeyChangeTasks } from '../account/key-change-tasks.tsx';
import { CardForm } from '../desk/card-form.tsx';
import { ClaimNotice } from '../desk/claim-notice.tsx';
import { PrintableCard } from '../desk/printable-card.tsx';
import { ClosureNotice } from './closure-notice.tsx';
import type { OutputOf } from '../../worker/calls.ts';

type Replacement = OutputOf<'desk.claimKeys'>['replacement'];
type Outcome = 'done' | 'partial.done' | 'anew.done';
type Done = (outcome: Outcome, card?: Replacement) => void;

/** After a recovery through the institution: explains what is still locked, why, and who can unlock it. */
export function Page() {
  const state = useCall('patient.getSealedStatus', undefined);
  const [outcome, setOutcome] = useState<Outcome>();
  const isDone = outcome !== undefined;
  const [replacement, setReplacement] = useState<Replacement>(null);
  const done: Done = (next, card = null) => {
    setReplacement(card);
    setOutcome(next);
    state.reload();
  };
  return (
    <PageLayout title={t('sealed.title')} lead={t('sealed.lead')}>
      <ClosureNotice isClosedOnly />
      <div role="status">
        {isDone ? (
          <Notice tone="good" title={t(`sealed.${outcome}`)}>
            <Link to="/patient">{t('sealed.home')}</Link>
          </Notice>
        ) : null}
      </div>
      {replacement === null ? null : (
        <>
          <Notice tone="wait" {...titleAndText('desk.replaced')} />
          <PrintableCard {...replacement} />
        </>
      )}
      <CallResult state={state}>
        {(view) =>
          view.isSealed ? (
            <UnsealOptions view={view} onDone={done} onRefresh={state.reload} />
          ) : isDone ? null : (
            <Notice tone="good" {...titleAndText('sealed.open')}>
              <Link to="/patient">{t('sealed.home')}</Link>
            </Notice>
          )
        }
      </CallResult>
      {state.kind === 'ready' && !state.value.isSealed ? <KeyChangeTasks /> : null}
      {state.kind === 'ready' && !state.value.isSealed ? <ClaimNotice step={state.value.claim} /> : null}
    </PageLayout>
  );
}

function UnsealOptions(props: { view: SealedView; onDone: Done; onRefresh: () => void }) {
  const { view, onDone, onRefresh } = props;
  const { shares, canStartAnew } = view;
  if (view.claim !== null)
    return (
      <>
        {view.claim === 'show-card' ? (
          <Panel title={t('desk.unlock')}>
            <CardForm
              action={t('sealed.code.action')}
              call="desk.claimKeys"
              input={(card) => ({ card })}
              onDone={({ replacement }) => onDone('done', replacement)}
            />
          </Panel>
        ) : null}
        <Helpers view={view} onRefresh={onRefresh} />
      </>
    );
  return (
    <>
      <Notice tone="halt" title={t('sealed.what')}>
        <p>{t('sealed.why')}</p>
        <p>{t('sealed.safe')}</p>
        {shares === 0 ? null : <p>{t('sealed.shares', { count: shares })}</p>}
      </Notice>
      {view.hasDeposit ? <DepositForm canStartAnew={canStartAnew} onDone={onDone} /> : null}
      <Helpers view={view} onRefresh={onRefresh} />
      <OldCodeForm canStartAnew={canStartAnew} onDone={onDone} />
      {canStartAnew ? <StartNewRecord onDone={onDone} /> : null}
    </>
  );
}

function Helpers({ view, onRefresh }: { view: SealedView; onRefresh: () => void }) {
  if (view.helpers.length === 0 && view.hasSuspendedHolder)
    return (
      <Panel title={t('sealed.helpers')}>
        <p>{t('sealed.helpers.suspended')}</p>
      </Panel>
    );
  if (view.helpers.length === 0) {
    return (
      <Panel title={t('sealed.helpers')}>
        <p>{t('sealed.helpers.none')}</p>
        {view.canStartAnew || view.claim !== null ? null : <p>{t('sealed.helpers.in-care')}</p>}
      </Panel>
    );
  }
  return (
    <Panel title={t('sealed.helpers')}>
      <p>{t('sealed.helpers.text')}</p>
      <ul class="lines">
        {view.helpers.map(({ id, name, home }) => (
          <li key={id}>
            <span class="line-title">{personNameText(name, id)}</span>
            <span class="line-facts">
              <Literal>{home}</Literal>
            </span>
          </li>
        ))}
      </ul>
      <div class="actions">
        <Button onClick={onRefresh}>{t('sealed.look')}</Button>
      </div>
    </Panel>
  );
}

/** The last resort, which abandons the existing record. */
function StartNewRecord({ onDone }: { onDone: Done }) {
  const [isAsked, setAsked] = useState(false);
  return (
    <Panel title={t('sealed.anew')}>
      <p>{t('sealed.anew.text')}</p>
      <div class="actions">
        <Button kind="danger" onClick={() => setAsked(true)}>
          {t('sealed.anew.action')}
        </Button>
      </div>
      {isAsked ? (
        <ConfirmDialog
          title={t('sealed.anew.title')}
          call="patient.startNewRecord"
          input={undefined}
          action={t('sealed.anew.action')}
          onClose={() => setAsked(false)}
          onDone={() => onDone('anew.done')}
        >
          <p>{t('sealed.anew.final')}</p>
        </ConfirmDialog>
      ) : null}
    </Panel>
  );
}
