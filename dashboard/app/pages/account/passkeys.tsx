import { useState } from 'preact/hooks';
import {
  Button,
  Dialog,
  EmptyState,
  ErrorMessage,
  fieldErrorIf,
  Form,
  Link,
  Literal,
  PageLayout,
  Panel,
  SubmitRow,
  Table,
  TextField,
  Time,
} from '../../design/index.ts';
import { guestHome } from '../../state/guest.ts';
import { openIdStatus } from '../../state/openid.ts';
import { session } from '../../state/session.ts';
import { useAction } from '../../state/use-action.ts';
import { call } from '../../worker/rpc/call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { LinkedNotice } from '../openid/linked-notice.tsx';
import { useAddPasskey } from './use-add-passkey.ts';
import { credentialsChanged, useCredentials } from './use-credentials.ts';
import { Reauthenticate } from './reauthenticate.tsx';
import { createPasskey, supportsPasskeys } from './webauthn.ts';
import { CallResult } from '../common/call-result.tsx';
import { PasskeyTrouble } from '../public/passkey-trouble.tsx';

type Wrap = OutputOf<'account.listCredentials'>[number];

/** The account's passkeys. There is one for each device, and any one of them unlocks the account. */
export function Page() {
  const { wraps, name } = useCredentials();
  const [removing, setRemoving] = useState<Wrap>();
  const [adding, setAdding] = useState<'no' | 'asked' | 'confirmed'>('no');
  return (
    <PageLayout title={t('account.passkeys.title')} lead={t('account.passkeys.lead')}>
      <LinkedNotice />
      <CallResult state={wraps}>
        {(all) => (
          <PasskeyTable
            passkeys={all.filter(({ kind }) => kind === 'passkey')}
            onRemove={(wrap) => {
              // Show only one prompt at a time.
              setAdding('no');
              setRemoving(wrap);
            }}
          />
        )}
      </CallResult>
      <AddPanel step={adding} onStep={setAdding} onAdded={credentialsChanged} accountName={name} />
      <Panel title={t('account.devices.title')}>
        <p>
          {t(
            openIdStatus.value.secondFactor === 'required'
              ? 'account.devices.second-factor'
              : 'account.devices.text',
          )}
        </p>
        <p>
          <Link to="/account/sessions">{t('account.sessions.title')}</Link>
        </p>
      </Panel>
      {removing === undefined ? null : (
        <RemoveDialog
          wrap={removing}
          accountName={name}
          onClose={(isRemoved) => {
            setRemoving(undefined);
            if (isRemoved) credentialsChanged();
          }}
        />
      )}
    </PageLayout>
  );
}

function PasskeyTable({ passkeys, onRemove }: { passkeys: Wrap[]; onRemove: (wrap: Wrap) => void }) {
  if (passkeys.length === 0) {
    const home = guestHome()?.name;
    return home === undefined ? (
      <EmptyState {...titleAndText('account.passkeys.none')} />
    ) : (
      <EmptyState title={t('stand-in.passkeys.none')} text={t('stand-in.passkeys.home', { home })} />
    );
  }
  const labelOf = ({ label }: Wrap): string => (label === '' ? t('account.passkeys.unnamed') : label);
  return (
    <Table
      caption={t('account.passkeys.title')}
      isCaptionHidden
      rows={passkeys}
      keyOf={({ lookup }) => lookup}
      columns={[
        {
          label: t('account.passkeys.label'),
          isHead: true,
          cell: (wrap) => <Literal>{labelOf(wrap)}</Literal>,
        },
        { label: t('account.passkeys.since'), cell: ({ createdAtMs }) => <Time atMs={createdAtMs} /> },
        {
          label: t('account.passkeys.action'),
          cell: (wrap) => (
            <Button
              kind="quiet"
              label={`${t('account.passkeys.remove')}: ${labelOf(wrap)}`}
              onClick={() => onRemove(wrap)}
            >
              {t('account.passkeys.remove')}
            </Button>
          ),
        },
      ]}
    />
  );
}

/** Adding a passkey requires reauthentication, because a passkey alone is enough to unlock the account. */
function AddPanel(props: {
  step: 'no' | 'asked' | 'confirmed';
  onStep: (step: 'asked' | 'confirmed') => void;
  onAdded: () => void;
  accountName: string;
}) {
  const { step, onStep, onAdded, accountName } = props;
  if (!supportsPasskeys()) return <PasskeyTrouble trouble="unsupported" />;
  return (
    <Panel title={t('account.passkeys.add')}>
      {step === 'no' ? (
        <div class="actions">
          <Button onClick={() => onStep('asked')}>{t('account.passkeys.add')}</Button>
        </div>
      ) : step === 'asked' ? (
        <Reauthenticate
          name={accountName}
          why={t('account.passphrase.why')}
          onConfirmed={() => onStep('confirmed')}
        />
      ) : (
        <AddPasskey onAdded={onAdded} accountName={accountName} />
      )}
    </Panel>
  );
}

function AddPasskey({ onAdded, accountName }: { onAdded: () => void; accountName: string }) {
  const [label, setLabel] = useState('');
  const [trouble, setTrouble] = useState<'cancelled' | 'unsupported'>();
  const [isAdded, setAdded] = useState(false);
  const [isMissing, setMissing] = useState(false);
  const add = useAddPasskey();
  const now = session.value;
  const submit = async (): Promise<void> => {
    setMissing(label.trim() === '');
    setTrouble(undefined);
    setAdded(false);
    if (label.trim() === '') return;
    const salt = await call('account.nodePasskeySalt', undefined);
    const shown = accountName === '' && now.kind === 'signed-in' ? now.person.name : accountName;
    const outcome = await createPasskey(salt, shown);
    if (outcome.kind !== 'done') return setTrouble(outcome.kind);
    if ((await add.run({ prf: outcome.prf, label: label.trim() })) !== true) return;
    setAdded(true);
    setLabel('');
    onAdded();
  };
  return (
    <Form onSubmit={submit}>
      <TextField
        name="passkey-label"
        label={t('account.passkeys.label')}
        hint={t('account.passkeys.label.hint')}
        value={label}
        onInput={setLabel}
        lengthMax={80}
        problems={fieldErrorIf(isMissing, 'passkey-label', t('account.passkeys.label.missing'))}
      />
      <ErrorMessage error={add.error} />
      <PasskeyTrouble trouble={trouble} />
      <p role="status">{isAdded ? t('account.passkeys.added') : ''}</p>
      <SubmitRow label={t('account.passkeys.add')} isBusy={add.isRunning} />
    </Form>
  );
}

function RemoveDialog(props: { wrap: Wrap; accountName: string; onClose: (isRemoved: boolean) => void }) {
  const remove = useAction('account.removeCredential');
  const { wrap } = props;
  const run = async (): Promise<void> => {
    if ((await remove.run({ lookup: wrap.lookup })) === true) props.onClose(true);
  };
  return (
    <Dialog
      title={t('account.passkeys.remove.title')}
      isOpen
      onClose={() => props.onClose(false)}
      closeLabel={t('account.passkeys.keep')}
    >
      <p>
        <Literal>{wrap.label}</Literal>
      </p>
      <Reauthenticate
        name={props.accountName}
        why={t('account.passkeys.remove.text')}
        onConfirmed={() => void run()}
      />
      <ErrorMessage error={remove.error} />
    </Dialog>
  );
}
