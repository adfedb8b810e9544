import { useState } from 'preact/hooks';
import {
  Button,
  ErrorMessage,
  fieldErrorIf,
  Form,
  Loading,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useOnLock } from '../../state/use-on-lock.ts';
import { useWhileMounted } from '../../state/use-while-mounted.ts';
import { t } from '../../i18n/translate.ts';
import { supportsPasskeys, usePasskey } from './webauthn.ts';
import { PasskeyTrouble } from '../public/passkey-trouble.tsx';

interface ReauthenticateProps {
  name: string;
  why: string;
  onConfirmed: () => void;
}

/**
 * Asks for a credential again before credentials are changed or shown, because the session may have been left
 * unattended. `name` is the account name, if known.
 */
export function Reauthenticate(props: ReauthenticateProps) {
  const [typed, setName] = useState('');
  // The account name may load after the form is shown.
  const name = props.name || typed;
  const [passphrase, setPassphrase] = useState('');
  useOnLock(() => setPassphrase(''));
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const passkey = usePasskey();
  const confirm = useAction('account.reauthenticate');
  const onConfirmed = useWhileMounted(props.onConfirmed);
  const settle = (isSelf: boolean | undefined): void => {
    setPassphrase('');
    if (isSelf === true) onConfirmed.current?.();
    if (isSelf === false) setProblems([{ field: 'current', text: t('account.confirm.other') }]);
  };
  const submit = async (): Promise<void> => {
    const isMissing = passphrase === '' || name.trim() === '';
    setProblems(fieldErrorIf(isMissing, 'current', t('account.confirm.missing')));
    if (!isMissing) settle(await confirm.run({ kind: 'passphrase', name, passphrase }));
  };
  const byPasskey = async (): Promise<void> => {
    setProblems([]);
    await passkey.ask(async (prf) => settle(await confirm.run({ kind: 'passkey', prf })));
  };
  const { isRunning } = confirm;
  return (
    <Form onSubmit={submit} problems={problems}>
      <p>{props.why}</p>
      {props.name === '' ? (
        <TextField
          name="current-name"
          label={t('account.confirm.name')}
          value={name}
          onInput={setName}
          autocomplete="username"
        />
      ) : null}
      <TextField
        name="current"
        label={t('account.confirm.passphrase')}
        type="password"
        value={passphrase}
        onInput={setPassphrase}
        autocomplete="current-password"
        lengthMax={256}
      />
      {isRunning ? <Loading what={t('account.confirm.working')} /> : null}
      <ErrorMessage error={confirm.error ?? passkey.error} />
      <PasskeyTrouble trouble={passkey.trouble} />
      <SubmitRow label={t('account.confirm.action')} isBusy={isRunning}>
        {supportsPasskeys() ? (
          <Button kind="secondary" isBusy={isRunning} onClick={() => void byPasskey()}>
            {t('account.confirm.passkey')}
          </Button>
        ) : null}
      </SubmitRow>
    </Form>
  );
}
