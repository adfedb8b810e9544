import { useState } from 'preact/hooks';
import {
  Button,
  CheckboxesField,
  ErrorMessage,
  fieldErrorIf,
  Form,
  Literal,
  Notice,
  Panel,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { isStaff } from '../../state/session.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { language, t } from '../../i18n/translate.ts';
import { plainText } from '../common/typed-text.ts';

type Choice = OutputOf<'mail.getSettings'>;

const TOPICS = ['emergency', 'request', 'news'] as const;
const ADDRESS = /^[^\s@]+@[^\s@]+\.[^\s@]+$/;

/** The user's e-mail notification settings. Without a mail server, she can only delete an address that is kept. */
export function EmailNotificationsPanel() {
  const found = useCall('mail.getSettings', undefined);
  const [isOpen, setOpen] = useState(false);
  if (found.kind !== 'ready') return null;
  const { address, isOffered } = found.value;
  if (!isOffered) return address === undefined ? null : <UnusedAddress address={address} />;
  const finish = (): void => {
    setOpen(false);
    found.reload();
  };
  return (
    <Panel title={t('account.mail')}>
      <div class="stack">
        <p>{t('account.mail.text')}</p>
        {isOpen ? (
          <ChoiceForm choice={found.value} onDone={finish} />
        ) : (
          <>
            {address === undefined ? null : (
              <p>
                {t('account.mail.now')} <Literal>{address}</Literal>
              </p>
            )}
            <div class="actions">
              <Button kind="secondary" onClick={() => setOpen(true)}>
                {t(address === undefined ? 'account.mail.open' : 'account.mail.change')}
              </Button>
            </div>
          </>
        )}
      </div>
    </Panel>
  );
}

function UnusedAddress({ address }: { address: string }) {
  const [isDeleted, setDeleted] = useState(false);
  const stop = useAction('mail.stop');
  return (
    <Panel title={t('account.mail')}>
      <div class="stack">
        <div role="status">{isDeleted ? <Notice tone="good" title={t('account.mail.deleted')} /> : null}</div>
        {isDeleted ? null : (
          <>
            <p>
              {t('account.mail.unused')} <Literal>{address}</Literal>
            </p>
            <ErrorMessage error={stop.error} />
            <div class="actions">
              <Button
                kind="secondary"
                isBusy={stop.isRunning}
                onClick={() => void stop.run(undefined).then((done) => done && setDeleted(true))}
              >
                {t('account.mail.delete')}
              </Button>
            </div>
          </>
        )}
      </div>
    </Panel>
  );
}

function ChoiceForm({ choice, onDone }: { choice: Choice; onDone: () => void }) {
  const { address: known } = choice;
  const [address, setAddress] = useState(known ?? '');
  const [topics, setTopics] = useState<Choice['topics']>(known === undefined ? [...TOPICS] : choice.topics);
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const [sent, setSent] = useState<{ address: string; topics: Choice['topics']; isSaved: boolean }>();
  const choose = useAction('mail.saveSettings');
  const stop = useAction('mail.stop');
  const submit = async (): Promise<void> => {
    const isAddress = ADDRESS.test(address.trim());
    setProblems(isAddress ? [] : [{ field: 'mail-address', text: t('account.mail.address.wrong') }]);
    if (!isAddress) return;
    setSent(undefined);
    const isSaved = await choose.run({
      address: address.trim(),
      topics,
      language: language.value === 'ar' ? 'ar' : 'en',
    });
    if (isSaved !== undefined) setSent({ address, topics, isSaved });
  };
  const error = choose.error ?? stop.error;
  if (sent?.isSaved === false)
    return <Code address={sent.address.trim()} onConfirmed={onDone} onBack={() => setSent(undefined)} />;
  return (
    <Form onSubmit={submit} problems={problems}>
      <TextField
        name="mail-address"
        type="email"
        label={t('account.mail.address')}
        hint={t('account.mail.address.hint')}
        value={address}
        onInput={setAddress}
        autocomplete="email"
        lengthMax={254}
      />
      <CheckboxesField
        name="mail-topics"
        label={t('account.mail.topics')}
        values={topics}
        onChange={setTopics}
        choices={TOPICS.map((value) => {
          const topic = value === 'emergency' && isStaff() ? 'urgent' : value;
          return { value, label: t(`account.mail.${topic}`), hint: t(`account.mail.${topic}.when`) };
        })}
      />
      <ErrorMessage error={error} />
      <div role="status">
        {sent?.address === address && sent.topics === topics ? (
          <Notice tone="good" title={t('account.mail.saved')} />
        ) : null}
      </div>
      <SubmitRow
        label={t(address.trim() === known ? 'account.mail.save' : 'account.mail.start')}
        kind="secondary"
        isBusy={choose.isRunning}
      >
        {known === undefined ? null : (
          <Button
            kind="quiet"
            isBusy={stop.isRunning}
            onClick={() => void stop.run(undefined).then((done) => done && onDone())}
          >
            {t('account.mail.stop')}
          </Button>
        )}
      </SubmitRow>
    </Form>
  );
}

/** Asks for the code that was sent by e-mail, which proves that the user owns the address. */
function Code(props: { address: string; onConfirmed: () => void; onBack: () => void }) {
  const [code, setCode] = useState('');
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const confirm = useAction('mail.confirm');
  const submit = async (): Promise<void> => {
    const digits = plainText(code).replaceAll(/\D/g, '');
    const isRight = digits.length === 6 ? await confirm.run({ code: digits }) : false;
    setProblems(fieldErrorIf(isRight === false, 'mail-code', t('account.mail.code.wrong')));
    if (isRight === true) props.onConfirmed();
  };
  return (
    <Form onSubmit={submit} problems={problems}>
      <p>
        {t('account.mail.sent')} <Literal>{props.address}</Literal>
      </p>
      <TextField
        name="mail-code"
        label={t('account.mail.code')}
        hint={t('account.mail.code.hint')}
        value={code}
        onInput={setCode}
        inputMode="numeric"
        autocomplete="one-time-code"
        width="short"
        lengthMax={12}
      />
      <ErrorMessage error={confirm.error} />
      <SubmitRow label={t('account.mail.confirm')} isBusy={confirm.isRunning}>
        <Button kind="quiet" onClick={props.onBack}>
          {t('account.mail.other')}
        </Button>
      </SubmitRow>
    </Form>
  );
}
