import '../record/record.css';
import { useState } from 'preact/hooks';
import {
  Button,
  CommitStatus,
  Form,
  Link,
  Literal,
  Notice,
  PageLayout,
  Panel,
  SubmitRow,
  TextField,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { InputOf } from '../../worker/calls.ts';
import type { SealedView } from '../../worker/patient/unseal.ts';
import { dateText } from '../../i18n/format.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { ActionStatus } from '../common/action-status.tsx';
import { CardForm } from '../desk/card-form.tsx';
import { ClaimNotice } from '../desk/claim-notice.tsx';

type Done = (height: number | null) => void;

/** After a recovery through the institution: what stays sealed, why, and who can open it again. */
export function Page() {
  const state = useCall('patient.sealed', undefined);
  /** The block; null: there was nothing to seal, so none was needed. */
  const [height, setHeight] = useState<number | null>();
  const isDone = height !== undefined;
  const done = (at: number | null): void => {
    setHeight(at);
    state.reload();
  };
  return (
    <PageLayout title={t('sealed.title')} lead={t('sealed.lead')}>
      <div role="status">
        {isDone ? (
          <Notice tone="good" title={t('sealed.done')}>
            {height === null ? null : <CommitStatus isSaved={false} height={height} />}
            <Link to="/patient">{t('sealed.home')}</Link>
          </Notice>
        ) : null}
      </div>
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
      {state.kind === 'ready' && state.value.claim === 'new-card' ? <ClaimNotice step="new-card" /> : null}
    </PageLayout>
  );
}

function UnsealOptions(props: { view: SealedView; onDone: Done; onRefresh: () => void }) {
  const { view, onDone, onRefresh } = props;
  const { recoveredMs, shares } = view;
  const canStartAnew = view.helpers.length === 0;
  if (view.claim !== null)
    return (
      <>
        {view.claim === 'show-card' ? (
          <Panel title={t('desk.unlock')}>
            <CardForm
              action={t('sealed.code.action')}
              call="desk.claim-keys"
              input={(card) => ({ card })}
              onDone={({ height }) => onDone(height)}
            />
          </Panel>
        ) : null}
        <Helpers view={view} onRefresh={onRefresh} />
      </>
    );
  return (
    <>
      <Notice tone="halt" title={t('sealed.what')}>
        <p>
          {recoveredMs === null ? t('sealed.why') : t('sealed.why.date', { date: dateText(recoveredMs) })}
        </p>
        <p>{t('sealed.safe')}</p>
        {shares === 0 ? null : <p>{t('sealed.shares', { count: shares })}</p>}
      </Notice>
      {view.hasDeposit ? <Deposit canStartAnew={canStartAnew} onDone={onDone} /> : null}
      <Helpers view={view} onRefresh={onRefresh} />
      <OldCode canStartAnew={canStartAnew} onDone={onDone} />
      {canStartAnew ? <StartNewRecord onDone={onDone} /> : null}
    </>
  );
}

function Helpers({ view, onRefresh }: { view: SealedView; onRefresh: () => void }) {
  if (view.helpers.length === 0) {
    return (
      <Panel title={t('sealed.helpers')}>
        <p>{t('sealed.helpers.none')}</p>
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

function OldCode({ canStartAnew, onDone }: { canStartAnew: boolean; onDone: Done }) {
  const [code, setCode] = useState('');
  const unseal = useAction('patient.unseal-code');
  const submit = async (): Promise<void> => {
    const done = await unseal.run({ code });
    if (done !== undefined) onDone(done.height);
  };
  return (
    <Panel title={t('sealed.code')}>
      <Form onSubmit={submit}>
        <TextField
          name="former-code"
          label={t('sealed.code.label')}
          hint={t('sealed.code.hint')}
          value={code}
          onInput={setCode}
          lengthMax={100}
        />
        <ActionStatus of={unseal} working={t('sealed.working')} />
        <SubmitRow label={t('sealed.code.action')} kind="secondary" isBusy={unseal.isRunning} />
      </Form>
      {canStartAnew && unseal.error?.reason === 'keys-outdated' ? (
        <KeepOlderRecords call="patient.unseal-code" input={{ code, startAnew: true }} onDone={onDone} />
      ) : null}
    </Panel>
  );
}

function Deposit({ canStartAnew, onDone }: { canStartAnew: boolean; onDone: Done }) {
  const [passphrase, setPassphrase] = useState('');
  const unseal = useAction('patient.unseal-deposit');
  const submit = async (): Promise<void> => {
    const done = await unseal.run({ passphrase });
    if (done !== undefined) onDone(done.height);
  };
  return (
    <Panel title={t('sealed.deposit')}>
      <p>{t('sealed.deposit.text')}</p>
      <Form onSubmit={submit}>
        <TextField
          name="deposit-passphrase"
          label={t('sealed.deposit.label')}
          hint={t('sealed.deposit.hint')}
          type="password"
          value={passphrase}
          onInput={setPassphrase}
          lengthMax={256}
        />
        <ActionStatus of={unseal} working={t('sealed.working')} />
        <SubmitRow label={t('sealed.deposit.action')} isBusy={unseal.isRunning} />
      </Form>
      {canStartAnew && unseal.error?.reason === 'keys-outdated' ? (
        <KeepOlderRecords
          call="patient.unseal-deposit"
          input={{ passphrase, startAnew: true }}
          onDone={onDone}
        />
      ) : null}
    </Panel>
  );
}

type UnsealCall = 'patient.unseal-code' | 'patient.unseal-deposit';

/** Starts a new record with what an outdated code or deposit opens, after a warning. */
function KeepOlderRecords(props: { call: UnsealCall; input: InputOf<UnsealCall>; onDone: Done }) {
  const [isAsked, setAsked] = useState(false);
  return (
    <>
      <div class="actions">
        <Button kind="danger" onClick={() => setAsked(true)}>
          {t('sealed.partial.action')}
        </Button>
      </div>
      {isAsked ? (
        <ConfirmDialog
          title={t('sealed.partial.title')}
          call={props.call}
          input={props.input}
          action={t('sealed.anew.action')}
          onClose={() => setAsked(false)}
          onDone={({ height }) => props.onDone(height)}
        >
          <p>{t('sealed.partial.final')}</p>
        </ConfirmDialog>
      ) : null}
    </>
  );
}

/** The last way: what lies there is given up. */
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
          call="patient.start-anew"
          input={undefined}
          action={t('sealed.anew.action')}
          onClose={() => setAsked(false)}
          onDone={({ height }) => onDone(height)}
        >
          <p>{t('sealed.anew.final')}</p>
        </ConfirmDialog>
      ) : null}
    </Panel>
  );
}
