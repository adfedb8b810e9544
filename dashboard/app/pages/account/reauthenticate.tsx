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
import { lastPerson } from '../../state/session.ts';
import { standInNotices } from '../../state/stand-in.ts';
import { useAction } from '../../state/use-action.ts';
import { useOnLock } from '../../state/use-on-lock.ts';
import { useWhileMounted } from '../../state/use-while-mounted.ts';
import { t } from '../../i18n/translate.ts';
import { guestHome } from '../../state/guest.ts';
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
  const isGuest = guestHome() !== undefined;
  const known = props.name || (isGuest ? (lastPerson.value?.account ?? '') : '');
  const name = known || typed;
  // A guest may have signed in with her recovery code, because her passphrase does not work at the stand-in.
  const [isByCode, setByCode] = useState(false);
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
    const isMissing = passphrase === '' || (!isByCode && name.trim() === '');
    setProblems(
      fieldErrorIf(
        isMissing,
        'current',
        t(isByCode ? 'public.recover.code.missing' : 'account.confirm.missing'),
      ),
    );
    if (isMissing) return;
    settle(
      await confirm.run(
        isByCode ? { kind: 'recovery-code', code: passphrase } : { kind: 'passphrase', name, passphrase },
      ),
    );
  };
  const byPasskey = async (): Promise<void> => {
    setProblems([]);
    await passkey.ask(async (prf) => settle(await confirm.run({ kind: 'passkey', prf })));
  };
  const { isRunning } = confirm;
  return (
    <Form onSubmit={submit} problems={problems}>
      <p>{props.why}</p>
      {known === '' && !isByCode ? (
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
        label={t(isByCode ? 'public.recover.code.label' : 'account.confirm.passphrase')}
        type="password"
        value={passphrase}
        onInput={setPassphrase}
        autocomplete="current-password"
        lengthMax={256}
      />
      {isRunning ? <Loading what={t('account.confirm.working')} /> : null}
      <ErrorMessage
        error={
          (isGuest && standInNotices.value?.explainRefusal(confirm.error)) || (confirm.error ?? passkey.error)
        }
      />
      <PasskeyTrouble trouble={passkey.trouble} />
      <SubmitRow label={t('account.confirm.action')} isBusy={isRunning}>
        {supportsPasskeys() ? (
          <Button kind="secondary" isBusy={isRunning} onClick={() => void byPasskey()}>
            {t('account.confirm.passkey')}
          </Button>
        ) : null}
        {isGuest && !isByCode ? (
          <Button kind="quiet" onClick={() => setByCode(true)}>
            {t('stand-in.code.confirm')}
          </Button>
        ) : null}
      </SubmitRow>
    </Form>
  );
}
