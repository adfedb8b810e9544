import { useState } from 'preact/hooks';
import {
  ErrorMessage,
  FocusOnMount,
  Form,
  Loading,
  Notice,
  PageLayout,
  Panel,
  SubmitRow,
  TextField,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useOnLock } from '../../state/use-on-lock.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { useCredentials } from './use-credentials.ts';
import { Reauthenticate } from './reauthenticate.tsx';
import { RecoverySheet } from './recovery-sheet.tsx';

/** Prints the recovery code, and lets the user test that the printed code works. */
export function Page() {
  const { name } = useCredentials();
  const [shown, setShown] = useState<OutputOf<'account.createRecoveryCode'>>();
  const show = useAction('account.createRecoveryCode');
  useOnLock(() => setShown(undefined));
  const reveal = async (): Promise<void> => setShown(await show.run(undefined));
  return (
    <PageLayout title={t('account.recovery.title')} lead={t('account.recovery.lead')}>
      {shown === undefined ? (
        <>
          <Practice />
          <Panel title={t('account.recovery.show')}>
            <Reauthenticate
              name={name}
              why={t('account.recovery.show.why')}
              onConfirmed={() => void reveal()}
            />
            {show.isRunning ? <Loading /> : null}
            <ErrorMessage error={show.error} />
          </Panel>
        </>
      ) : (
        <FocusOnMount>
          <RecoverySheet
            {...shown}
            onDone={() => setShown(undefined)}
            doneLabel={t('account.recovery.hide')}
          />
        </FocusOnMount>
      )}
    </PageLayout>
  );
}

function Practice() {
  const [code, setCode] = useState('');
  const [outcome, setOutcome] = useState<boolean>();
  const practise = useAction('account.checkRecoveryCode');
  useOnLock(() => setCode(''));
  const submit = async (): Promise<void> => {
    const works = await practise.run({ code });
    setOutcome(works);
    if (works === true) setCode('');
  };
  return (
    <Panel title={t('account.recovery.practise')}>
      <Form onSubmit={submit}>
        <p>{t('account.recovery.practise.text')}</p>
        <TextField
          name="practice-code"
          label={t('account.recovery.code')}
          hint={t('account.recovery.code.hint')}
          value={code}
          onInput={setCode}
          lengthMax={120}
        />
        {practise.isRunning ? <Loading /> : null}
        <ErrorMessage error={practise.error} />
        <div role="status">
          {outcome === undefined ? null : (
            <Notice
              tone={outcome ? 'good' : 'wait'}
              title={t(outcome ? 'account.recovery.good' : 'account.recovery.bad')}
            >
              <p>{t(outcome ? 'account.recovery.good.text' : 'account.recovery.bad.text')}</p>
            </Notice>
          )}
        </div>
        <SubmitRow
          label={t('account.recovery.practise.action')}
          kind="secondary"
          isBusy={practise.isRunning}
        />
      </Form>
    </Panel>
  );
}
