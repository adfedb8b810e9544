/** An administrator asks for the move of a patient who has only a card, and so cannot ask for it herself. */
import { useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  fieldErrorIf,
  Form,
  Notice,
  Panel,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { usePageNavigate } from '../../router/use-page-navigate.ts';
import { useCall } from '../../state/use-call.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import type { MoveChoices } from '../../worker/administrator/moves.ts';
import { parseAccountNumber, SCANNED_LENGTH_MAX } from '../common/account-number.ts';
import { CallResult } from '../common/call-result.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';

/** A request to move to `home`, or a withdrawal, which names the patient's present institution. */
interface Request {
  action: 'ask' | 'withdraw';
  home: string;
  name: string;
}

/** Renders nothing for a patient whom the user has no part in moving. */
export function RequestMove({ id }: { id: string }) {
  const state = useCall('administrator.getMoveChoices', { id });
  const { asked, ask, height, onClose, onDone } = useConfirmation<Request>(state.reload);
  if (state.kind === 'loading' || (state.kind === 'ready' && state.value === null)) return null;
  const hasLeft = state.kind === 'ready' && state.value?.hasLeft === true;
  return (
    <Panel title={t('administrator.handed.title')}>
      <div class="stack">
        <CommitNotice height={height} />
        <CallResult state={state}>{(view) => view && <Choices view={view} onAsk={ask} />}</CallResult>
      </div>
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t(`administrator.handed.${asked.action}`, { name: asked.name })}
          call="administrator.requestMove"
          input={{ id, home: asked.home }}
          action={t(asked.action === 'ask' ? 'ties.moving.submit' : 'ties.moving.stay')}
          kind="primary"
          onClose={onClose}
          onDone={onDone}
        >
          <p>
            {t(`administrator.handed.${asked.action === 'ask' && hasLeft ? 'ask-left' : asked.action}.text`, {
              name: asked.name,
            })}
          </p>
          {asked.action === 'ask' ? <p>{t('administrator.handed.letter')}</p> : null}
        </ConfirmDialog>
      )}
    </Panel>
  );
}

function Choices({ view, onAsk }: { view: MoveChoices; onAsk: (request: Request) => void }) {
  const { home, hasLeft, destinations, pending, obstacle } = view;
  const requests: Request[] = destinations.map(({ id, name }) => ({ action: 'ask', home: id, name }));
  const isStopped = obstacle === 'suspended' || obstacle === 'recovery-open';
  if (pending && !isStopped) requests.push({ action: 'withdraw', home: home.id, name: pending.name });
  return (
    <>
      <p>{t(hasLeft ? 'administrator.handed.left' : 'administrator.handed.text', { home: home.name })}</p>
      {pending === null ? null : (
        <Notice
          tone="wait"
          title={t('administrator.handed.pending', { name: pending.name })}
          text={
            hasLeft
              ? t('administrator.handed.pending.now')
              : t('administrator.handed.pending.from', { time: minuteText(pending.receiveFromMs) })
          }
        />
      )}
      {obstacle === null ? null : (
        <Notice
          tone="wait"
          text={t(`administrator.handed.${obstacle === 'no-team' && hasLeft ? 'no-care' : obstacle}`)}
        />
      )}
      {requests.length === 0 ? null : (
        <div class="actions">
          {requests.map((request) => (
            <Button key={request.home} kind="secondary" onClick={() => onAsk(request)}>
              {t(`administrator.handed.${request.action}`, { name: request.name })}
            </Button>
          ))}
        </div>
      )}
    </>
  );
}

/** Finds a patient whom the user's lists lack, because her institution has left the network. */
export function FindPatientToMove() {
  const navigate = usePageNavigate();
  const [text, setText] = useState('');
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const submit = (): void => {
    const id = parseAccountNumber(text);
    setProblems(fieldErrorIf(id === '', 'patient', t('administrator.handed.find.missing')));
    if (id !== '') navigate(`/administrator/people/${id}`);
  };
  return (
    <Panel title={t('administrator.handed.find')}>
      <p>{t('administrator.handed.find.text')}</p>
      <Form onSubmit={submit} problems={problems}>
        <TextField
          name="patient"
          label={t('administrator.profile.id')}
          hint={t('administrator.handed.find.hint')}
          value={text}
          onInput={setText}
          problems={problems}
          lengthMax={SCANNED_LENGTH_MAX}
        />
        <SubmitRow label={t('administrator.handed.find.action')} kind="secondary" />
      </Form>
    </Panel>
  );
}
