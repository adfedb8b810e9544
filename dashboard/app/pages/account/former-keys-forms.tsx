import { useState } from 'preact/hooks';
import { Button, Form, Panel, SubmitRow, TextField } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useOnLock } from '../../state/use-on-lock.ts';
import type { InputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { ActionStatus } from '../common/action-status.tsx';

type Done = (outcome: 'done' | 'partial.done') => void;

/** Restores the previous keys using the recovery code from before an account recovery. */
export function OldCodeForm({ canStartAnew, onDone }: { canStartAnew: boolean; onDone: Done }) {
  const [code, setCode] = useState('');
  useOnLock(() => setCode(''));
  const unseal = useAction('account.restoreWithCode');
  const submit = async (): Promise<void> => {
    const done = await unseal.run({ code });
    if (done !== undefined) onDone('done');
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
      {canStartAnew && code !== '' && unseal.error?.reason === 'keys-outdated' ? (
        <KeepOlderRecords call="account.restoreWithCode" input={{ code, startAnew: true }} onDone={onDone} />
      ) : null}
    </Panel>
  );
}

/** Restores the previous keys from the institutions' deposit. */
export function DepositForm({ canStartAnew, onDone }: { canStartAnew: boolean; onDone: Done }) {
  const [passphrase, setPassphrase] = useState('');
  useOnLock(() => setPassphrase(''));
  const unseal = useAction('account.restoreWithDeposit');
  const submit = async (): Promise<void> => {
    const done = await unseal.run({ passphrase });
    if (done !== undefined) onDone('done');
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
          call="account.restoreWithDeposit"
          input={{ passphrase, startAnew: true }}
          onDone={onDone}
        />
      ) : null}
    </Panel>
  );
}

type UnsealCall = 'account.restoreWithCode' | 'account.restoreWithDeposit';

/**
 * After a warning, starts a new record and keeps the older entries that an outdated code or deposit can
 * decrypt.
 */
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
          onDone={() => props.onDone('partial.done')}
        >
          <p>{t('sealed.partial.final')}</p>
        </ConfirmDialog>
      ) : null}
    </>
  );
}
