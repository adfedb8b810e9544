import { useState } from 'preact/hooks';
import {
  Button,
  ErrorMessage,
  fieldErrorIf,
  FocusOnMount,
  Form,
  Loading,
  Notice,
  PageLayout,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { currentQuery, navigate } from '../../router/location.ts';
import { openIdStatus } from '../../state/openid.ts';
import { useAction } from '../../state/use-action.ts';
import type { RecoveryCodeResult } from '../../worker/account/key-replacement.ts';
import { t } from '../../i18n/translate.ts';
import { guestHome } from '../../state/guest.ts';
import { FirstPassphrase } from '../account/passphrase.tsx';
import { openReplaceKeysPage } from '../account/pending-replacement.ts';
import { redirectAfterSignIn } from './after-sign-in.ts';
import { keepingNext } from './next-path.ts';
import { parseAccountNumber, SCANNED_LENGTH_MAX } from '../common/account-number.ts';

type CodeResult = Exclude<RecoveryCodeResult, { kind: 'replace' }>;

/** Signs in with the recovery code alone, then sets a new passphrase, or new keys for a patient. */
export function Page() {
  const [result, setResult] = useState<CodeResult>();
  // A stand-in takes no passphrase from a guest.
  if (result?.kind === 'in' && guestHome() !== undefined)
    return (
      <FocusOnMount>
        <PageLayout title={t('public.recover.inside')} lead={t('stand-in.code.kept')}>
          <div class="actions">
            <Button onClick={() => redirectAfterSignIn(result)}>{t('design.continue')}</Button>
          </div>
        </PageLayout>
      </FocusOnMount>
    );
  if (result?.kind === 'in') {
    const needsPasskey = openIdStatus.value.secondFactor === 'required' && result.person.role !== 'patient';
    return (
      <FocusOnMount>
        <PageLayout
          title={t('public.recover.inside')}
          lead={t(needsPasskey ? 'public.recover.inside.second-factor' : 'public.recover.inside.lead')}
        >
          {result.obstacle === 'too-many-changes' ? (
            <Notice tone="halt" text={t('keys.obstacle.too-many-changes')} />
          ) : null}
          <FirstPassphrase onDone={() => redirectAfterSignIn(result)} />
        </PageLayout>
      </FocusOnMount>
    );
  }
  return (
    <PageLayout title={t('public.recover.code')} lead={t('public.recover.code.lead')}>
      <CodeForm result={result} onResult={setResult} />
    </PageLayout>
  );
}

function CodeForm({
  result,
  onResult,
}: {
  result: CodeResult | undefined;
  onResult: (result?: CodeResult) => void;
}) {
  const [code, setCode] = useState('');
  const [person, setPerson] = useState('');
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const unlock = useAction('account.unlockWithRecoveryCode');
  const submit = async (): Promise<void> => {
    const number = parseAccountNumber(person);
    const found = [
      ...fieldErrorIf(code.trim() === '', 'recovery-code', t('public.recover.code.missing')),
      ...fieldErrorIf(person.trim() !== '' && number === '', 'number', t('public.recover.number.wrong')),
    ];
    setProblems(found);
    if (found.length > 0) return;
    const opened = await unlock.run({ code, person: number });
    if (opened?.kind === 'replace') openReplaceKeysPage({ ...opened.replacement, isByCode: true });
    // Do not offer an applicant a passphrase: it would allow this code's keys to stay in use after approval.
    else if (opened?.obstacle === 'not-active') redirectAfterSignIn(opened);
    else onResult(opened);
  };
  return (
    <Form onSubmit={submit} problems={problems}>
      <TextField
        name="recovery-code"
        label={t('public.recover.code.label')}
        hint={t('public.recover.code.hint')}
        value={code}
        onInput={setCode}
        lengthMax={120}
      />
      {/* Ask for the account number only if the institution cannot match these keys to an account. */}
      {result?.kind !== 'unknown' && person === '' ? null : (
        <TextField
          name="number"
          label={t('public.recover.number')}
          hint={t('public.recover.number.hint')}
          value={person}
          onInput={setPerson}
          isOptional
          lengthMax={SCANNED_LENGTH_MAX}
        />
      )}
      {unlock.isRunning ? <Loading what={t('public.sign-in.unlocking')} /> : null}
      <ErrorMessage error={unlock.error} />
      {result === undefined || result.kind === 'in' ? null : (
        <Notice tone="halt" title={t('public.recover.unknown')}>
          <p>{t(result.kind === 'closed' ? 'public.recover.closed.text' : 'public.recover.unknown.text')}</p>
        </Notice>
      )}
      <SubmitRow label={t('public.recover.action')} isBusy={unlock.isRunning}>
        <Button
          kind="quiet"
          disabled={unlock.isRunning}
          onClick={() => navigate(keepingNext('/recover', currentQuery.value))}
        >
          {t('design.cancel')}
        </Button>
      </SubmitRow>
    </Form>
  );
}
