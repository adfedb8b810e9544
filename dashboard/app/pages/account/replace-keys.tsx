import { useEffect, useMemo, useState } from 'preact/hooks';
import {
  Button,
  fieldErrorIf,
  FocusOnMount,
  Form,
  Link,
  Literal,
  Notice,
  PageLayout,
  ProgressBar,
  SubmitRow,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { redirectAfterSignIn } from '../public/after-sign-in.ts';
import { newAccountProblems, PassphraseFields, type NewAccountValues } from '../public/passphrase-fields.tsx';
import { AccessReviewPanel } from './access-review.tsx';
import { RecoverySheet } from './recovery-sheet.tsx';
import { KeyChangeTasks } from './key-change-tasks.tsx';
import { takePendingReplacement, type PendingReplacement } from './pending-replacement.ts';

/**
 * The idle time after which the page discards the codes. They are enough to take over the account, and this
 * page has no lock screen.
 */
const ABANDONED_MS = 15 * 60_000;

type Replaced = OutputOf<'account.replaceKeysAndSignIn'>;

/**
 * Shows the new recovery code, asks for a new passphrase, then replaces the keys. Nothing changes until the
 * user has stored the code.
 */
export function Page() {
  const [replacement, setReplacement] = useState(takePendingReplacement);
  const [isStored, setStored] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [replaced, setReplaced] = useState<Replaced>();
  useEffect(() => {
    if (isBusy) return;
    const timer = window.setTimeout(() => setReplacement(undefined), ABANDONED_MS);
    return () => window.clearTimeout(timer);
  }, [isStored, isBusy]);
  if (replaced !== undefined) return <Done {...replaced} />;
  if (replacement === undefined) {
    return (
      <PageLayout title={t('account.keys.title')} lead={t('keys.interrupted')}>
        <p>{t('keys.interrupted.text')}</p>
        <p>
          <Link to="/account/keys">{t('keys.interrupted.link')}</Link>
        </p>
      </PageLayout>
    );
  }
  if (!isStored) {
    return (
      <PageLayout
        title={t('keys.code.title')}
        lead={t(replacement.isByCode ? 'keys.code.by-code' : 'keys.code.lead')}
      >
        {replacement.isByCode ? <p>{t('keys.code.effects')}</p> : null}
        <p>{t('keys.code.text')}</p>
        <RecoverySheet
          code={replacement.newCode}
          person={replacement.person}
          holder={{ name: replacement.holderName, account: replacement.name }}
          onDone={() => setStored(true)}
        />
      </PageLayout>
    );
  }
  const finish = (done: Replaced): void => {
    setReplaced(done);
    setReplacement(undefined);
  };
  return (
    <FocusOnMount>
      <PageLayout title={t('keys.passphrase.title')} lead={t('keys.passphrase.lead')}>
        <PassphraseForm replacement={replacement} onBusy={setBusy} onDone={finish} />
      </PageLayout>
    </FocusOnMount>
  );
}

function PassphraseForm(props: {
  replacement: PendingReplacement;
  onBusy: (isBusy: boolean) => void;
  onDone: (replaced: Replaced) => void;
}) {
  const [values, setValues] = useState<NewAccountValues>({
    name: props.replacement.name,
    passphrase: '',
    again: '',
  });
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const replace = useAction('account.replaceKeysAndSignIn');
  const submit = async (): Promise<void> => {
    const found = await newAccountProblems(values);
    setProblems(found);
    if (found.length > 0 || replace.isRunning) return;
    props.onBusy(true);
    const replaced = await replace.run({
      ...props.replacement,
      name: values.name,
      passphrase: values.passphrase,
    });
    props.onBusy(false);
    if (replaced !== undefined) props.onDone(replaced);
  };
  const { error, step } = replace;
  const isReused = error?.reason === 'passphrase-used';
  const text = t('keys.passphrase.used');
  // Each new list of errors takes the focus.
  const shown = useMemo(() => fieldErrorIf(isReused, 'new-passphrase', text), [isReused, text]);
  const all = problems.length > 0 ? problems : shown;
  const working =
    step === undefined
      ? t('keys.working')
      : t('keys.working.patients', { done: step.done, total: step.total });
  return (
    <Form onSubmit={submit} problems={all}>
      <PassphraseFields values={values} set={(part) => setValues((before) => ({ ...before, ...part }))} />
      {replace.isRunning ? <ProgressBar step={step} label={working} /> : null}
      {error === undefined || isReused ? null : (
        <div role="alert">
          {/* `ErrorMessage` does not fit here, because its texts say that nothing was changed. */}
          <Notice tone="halt" title={t('keys.unfinished')}>
            <p>{error.what}</p>
            <p>{t('keys.unfinished.text')}</p>
            <Literal isCode>{error.refusal ?? error.code}</Literal>
          </Notice>
        </div>
      )}
      <SubmitRow label={t('keys.action')} isBusy={replace.isRunning} />
    </Form>
  );
}

function Done({ result, isDepositWithdrawn, pending }: Replaced) {
  return (
    <FocusOnMount>
      <PageLayout title={t('keys.done.title')} lead={t('keys.done.lead')}>
        <p>{t('keys.done.text')}</p>
        {isDepositWithdrawn ? <p>{t('keys.done.deposit')}</p> : null}
        {pending === 0 ? null : <Notice tone="wait" text={t('keys.done.pending', { total: pending })} />}
        {result.kind === 'in' ? <KeyChangeTasks /> : null}
        {result.kind === 'in' && result.person.role === 'patient' ? <AccessReviewPanel /> : null}
        <div class="actions">
          <Button onClick={() => redirectAfterSignIn(result)}>{t('design.continue')}</Button>
        </div>
      </PageLayout>
    </FocusOnMount>
  );
}
