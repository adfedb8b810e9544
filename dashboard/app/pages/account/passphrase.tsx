import { useState } from 'preact/hooks';
import {
  Button,
  ErrorMessage,
  FocusOnMount,
  Form,
  Loading,
  Notice,
  PageLayout,
  SubmitRow,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useOnLock } from '../../state/use-on-lock.ts';
import { useCall } from '../../state/use-call.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { guestHome } from '../../state/guest.ts';
import { newAccountProblems, PassphraseFields, type NewAccountValues } from '../public/passphrase-fields.tsx';
import { credentialsChanged, useCredentials } from './use-credentials.ts';
import { Reauthenticate } from './reauthenticate.tsx';
import { CallResult } from '../common/call-result.tsx';

/** Changes the passphrase, after confirming the current one or a passkey. */
export function Page() {
  const { wraps, name } = useCredentials();
  const [isConfirmed, setConfirmed] = useState(false);
  const home = guestHome()?.name;
  if (home !== undefined)
    return (
      <PageLayout title={t('account.passphrase.title')}>
        <Notice title={t('stand-in.passphrase', { home })} text={t('stand-in.passphrase.text')} />
      </PageLayout>
    );
  return (
    <PageLayout title={t('account.passphrase.title')} lead={t('account.passphrase.lead')}>
      <CallResult state={wraps}>
        {() =>
          isConfirmed ? (
            <FocusOnMount>
              <NewPassphrase name={name} />
            </FocusOnMount>
          ) : (
            <Reauthenticate
              name={name}
              why={t('account.passphrase.why')}
              onConfirmed={() => setConfirmed(true)}
            />
          )
        }
      </CallResult>
    </PageLayout>
  );
}

/** Sets a passphrase after signing in with another credential. The account keeps its name, if it has one. */
export function FirstPassphrase({ onDone }: { onDone: () => void }) {
  const { wraps, name } = useCredentials();
  return wraps.kind === 'loading' ? <Loading /> : <NewPassphrase name={name} onDone={onDone} />;
}

/** `onDone` is called when the user continues, with or without a new passphrase. */
function NewPassphrase(props: { name: string; onDone?: () => void }) {
  const [values, setValues] = useState<NewAccountValues>({ name: props.name, passphrase: '', again: '' });
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const [isChanged, setChanged] = useState(false);
  const change = useAction('account.changePassphrase');
  useOnLock(() => setValues(({ name }) => ({ name, passphrase: '', again: '' })));
  const submit = async (): Promise<void> => {
    const found = await newAccountProblems(values);
    setProblems(found);
    const { name, passphrase } = values;
    if (found.length > 0 || (await change.run({ name, passphrase })) !== true) return;
    setValues({ name, passphrase: '', again: '' });
    setChanged(true);
    credentialsChanged();
  };
  if (isChanged) {
    return (
      <FocusOnMount>
        <Notice tone="good" {...titleAndText('account.passphrase.changed')}>
          <TemporaryPassphrase />
          <OtherSessions />
          {props.onDone === undefined ? null : <Button onClick={props.onDone}>{t('design.continue')}</Button>}
        </Notice>
      </FocusOnMount>
    );
  }
  return (
    <Form onSubmit={submit} problems={problems}>
      <PassphraseFields values={values} set={(part) => setValues((before) => ({ ...before, ...part }))} />
      {change.isRunning ? <Loading what={t('account.passphrase.working')} /> : null}
      <ErrorMessage error={change.error} />
      <SubmitRow label={t('account.passphrase.action')} isBusy={change.isRunning}>
        {props.onDone === undefined ? null : (
          <Button kind="quiet" onClick={props.onDone}>
            {t('public.recover.later')}
          </Button>
        )}
      </SubmitRow>
    </Form>
  );
}

/** Says so if the passphrase was set at another member during an outage, and ends with it. */
function TemporaryPassphrase() {
  const { wraps } = useCredentials();
  const isTemporary = wraps.kind === 'ready' && wraps.value.some((wrap) => wrap.isTemporary);
  return isTemporary ? <p>{t('account.passphrase.temporary')}</p> : null;
}

/**
 * Offers to end the account's other sessions, because anybody who knew the old passphrase may still be signed
 * in.
 */
function OtherSessions() {
  const sessions = useCall('account.listSessions', undefined);
  const end = useAction('account.endOtherSessions');
  const [isEnded, setEnded] = useState(false);
  if (isEnded) return <p role="status">{t('account.sessions.only')}</p>;
  if (sessions.kind !== 'ready' || sessions.value.length < 2) return null;
  return (
    <>
      <p>{t('account.passphrase.others')}</p>
      <ErrorMessage error={end.error} />
      <Button
        kind="danger"
        isBusy={end.isRunning}
        onClick={() => void end.run(undefined).then((ended) => setEnded(ended === true))}
      >
        {t('account.sessions.end-others')}
      </Button>
    </>
  );
}
