import { useEffect, useState } from 'preact/hooks';
import {
  Button,
  ErrorMessage,
  ErrorSummary,
  fieldErrorIf,
  Loading,
  Notice,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { startWorker } from '../../worker/rpc/call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { supportsPasskeys, usePasskey } from '../account/webauthn.ts';

export type UnlockFormResult = OutputOf<'account.unlock'>;

/** The state of the sign-in form: the credential that was entered, and the result. */
function useUnlock(name: string, onResult: (result: UnlockFormResult) => void) {
  const [passphrase, setPassphrase] = useState('');
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const [result, setResult] = useState<UnlockFormResult>();
  const passkey = usePasskey();
  const unlock = useAction('account.unlock');
  const done = (next: UnlockFormResult | undefined): void => {
    setPassphrase('');
    setResult(next);
    if (next !== undefined) onResult(next);
  };
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const found = [
      ...fieldErrorIf(name.trim() === '', 'account-name', t('public.sign-in.name.missing')),
      ...fieldErrorIf(passphrase === '', 'passphrase', t('public.sign-in.passphrase.missing')),
    ];
    setProblems(found);
    passkey.forget();
    if (found.length === 0) done(await unlock.run({ kind: 'passphrase', name, passphrase }));
  };
  const byPasskey = async (): Promise<void> => {
    setProblems([]);
    await passkey.ask(async (prf) => done(await unlock.run({ kind: 'passkey', prf })));
  };
  const passkeyTrouble = passkey.trouble;
  const error = unlock.error ?? passkey.error;
  return { unlock, error, passphrase, setPassphrase, problems, passkeyTrouble, result, submit, byPasskey };
}

/** Account name and passphrase, or a passkey. */
export function UnlockForm(props: { onResult: (result: UnlockFormResult) => void; submitLabel?: string }) {
  const [name, setName] = useState('');
  const { unlock, error, passphrase, setPassphrase, problems, passkeyTrouble, result, submit, byPasskey } =
    useUnlock(name, props.onResult);
  // The worker loads while the person types, after the form has been painted.
  useEffect(() => void startWorker(), []);
  return (
    <form class="stack" noValidate onSubmit={(event) => void submit(event)}>
      <ErrorSummary problems={problems} />
      <TextField
        name="account-name"
        label={t('public.sign-in.name')}
        value={name}
        onInput={setName}
        autocomplete="username"
        problems={problems}
        lengthMax={64}
      />
      <TextField
        name="passphrase"
        label={t('public.sign-in.passphrase')}
        type="password"
        value={passphrase}
        onInput={setPassphrase}
        autocomplete="current-password"
        problems={problems}
        lengthMax={256}
      />
      {unlock.isRunning ? <Loading what={t('public.sign-in.unlocking')} /> : null}
      <ErrorMessage error={error} />
      {result === undefined ? null : <Closed result={result} />}
      {passkeyTrouble === undefined ? null : (
        <Notice tone="wait">
          <p>{t(`public.passkey.${passkeyTrouble}`)}</p>
        </Notice>
      )}
      <div class="actions">
        <Button type="submit" isBusy={unlock.isRunning}>
          {props.submitLabel ?? t('public.sign-in.action')}
        </Button>
        {supportsPasskeys() ? (
          <Button kind="secondary" isBusy={unlock.isRunning} onClick={() => void byPasskey()}>
            {t('public.sign-in.passkey')}
          </Button>
        ) : null}
      </div>
    </form>
  );
}

/** The keys are right, and the account is closed. */
function Closed({ result }: { result: UnlockFormResult }) {
  if (result.kind === 'in') return null;
  const state = result.kind === 'closed' ? result.state : 'unknown';
  const known = (['refused', 'revoked', 'unknown'] as const).find((each) => each === state);
  return (
    <Notice tone="halt" title={t(`public.closed.${known ?? 'other'}.title`)}>
      <p>{t(`public.closed.${known ?? 'other'}`)}</p>
    </Notice>
  );
}
