import '../common/link-cards.css';
import { useEffect, useState } from 'preact/hooks';
import {
  DownloadButton,
  ErrorMessage,
  ErrorSummary,
  fieldErrorIf,
  FocusOnMount,
  Form,
  Literal,
  Loading,
  Notice,
  PageLayout,
  SubmitRow,
  SummaryList,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { RecoverySheet } from '../account/recovery-sheet.tsx';
import { parseAccountNumber, SCANNED_LENGTH_MAX } from '../common/account-number.ts';

type NewKeys = OutputOf<'account.requestRecovery'>;

/**
 * Creates new keys for a user who has lost all credentials. Recovery needs an identity check at the
 * institution, approval by two administrators and a seven-day wait.
 */
export function Page() {
  const [made, setMade] = useState<NewKeys>();
  const linked = useLinkedNumber();
  return (
    <PageLayout title={t('public.recover.clinic')} lead={t('public.recover.clinic.lead')}>
      <ol class="numbered">
        {(['link', 'one', 'two', 'three', 'four', 'five'] as const).map((step) => (
          <li key={step}>{t(`public.recover.clinic.${step}`)}</li>
        ))}
      </ol>
      {made === undefined ? (
        <NumberForm linked={linked} onMade={setMade} />
      ) : (
        <FocusOnMount>
          <RecoveryRequestReady made={made} next={t('public.recover.clinic.two')} />
        </FocusOnMount>
      )}
    </PageLayout>
  );
}

/**
 * Reads the account number from the institution's recovery link, which may be opened while this page is
 * already showing.
 */
function useLinkedNumber(): string {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const follow = (): void =>
      setHash((before) => (parseAccountNumber(location.hash) === '' ? before : location.hash));
    window.addEventListener('hashchange', follow);
    return () => window.removeEventListener('hashchange', follow);
  }, []);
  return parseAccountNumber(hash);
}

function NumberForm({ linked, onMade }: { linked: string; onMade: (made?: NewKeys) => void }) {
  const [person, setPerson] = useState('');
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const request = useAction('account.requestRecovery');
  const submit = async (): Promise<void> => {
    const number = linked || parseAccountNumber(person);
    const isWrong = number === '';
    setProblems(fieldErrorIf(isWrong, 'number', t('public.recover.number.wrong')));
    if (!isWrong) onMade(await request.run({ person: number }));
  };
  return (
    <Form onSubmit={submit} problems={linked === '' ? problems : []}>
      {linked === '' ? (
        <TextField
          name="number"
          label={t('public.recover.number')}
          hint={t('public.recover.clinic.number')}
          value={person}
          onInput={setPerson}
          lengthMax={SCANNED_LENGTH_MAX}
        />
      ) : (
        <p>{t('public.recover.clinic.linked')}</p>
      )}
      {request.isRunning ? <Loading /> : null}
      <ErrorMessage error={request.error} />
      <SubmitRow label={t('public.recover.clinic.action')} isBusy={request.isRunning} />
    </Form>
  );
}

/** The file and the recovery code to save. `next` says what to take to the institution. */
export function RecoveryRequestReady({ made, next }: { made: NewKeys; next: string }) {
  const [isSaved, setSaved] = useState(false);
  const [isDone, setDone] = useState(false);
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const file = async () => {
    setSaved(true);
    setProblems([]);
    return {
      name: 'recovery-request.json',
      mediaType: 'application/json',
      bytes: new TextEncoder().encode(`${JSON.stringify(made.request, null, 2)}\n`),
    };
  };
  // The file is created only once, and the recovery is impossible without it.
  const leave = (): void =>
    isSaved
      ? setDone(true)
      : setProblems([{ field: 'recovery-file', text: t('public.recover.clinic.unsaved') }]);
  if (isDone) {
    return (
      <FocusOnMount>
        <Notice tone="good" title={t('public.recover.clinic.next')}>
          <p>{next}</p>
          <p>
            {t('public.recover.clinic.fingerprint')}: <Literal isCode>{made.fingerprint}</Literal>
          </p>
        </Notice>
      </FocusOnMount>
    );
  }
  return (
    <>
      <ErrorSummary problems={problems} />
      <h2>{t('public.recover.clinic.file')}</h2>
      <p>{t('public.recover.clinic.file.text')}</p>
      <SummaryList
        rows={[
          {
            label: t('public.recover.clinic.fingerprint'),
            value: <Literal isCode>{made.fingerprint}</Literal>,
          },
        ]}
      />
      <div class="actions" id="recovery-file" tabIndex={-1}>
        <DownloadButton kind="primary" file={file}>
          {t('public.recover.clinic.save')}
        </DownloadButton>
      </div>
      <RecoverySheet
        code={made.recoveryCode}
        person={made.request.person}
        holder={{ name: '', account: '' }}
        onDone={leave}
        doneLabel={t('public.recover.clinic.done')}
      />
    </>
  );
}
