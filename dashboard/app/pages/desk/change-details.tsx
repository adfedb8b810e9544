/** Changes a patient's surname, phone or address without opening her record, and says how far the change has got. */
import { useState } from 'preact/hooks';
import {
  bindFields,
  Button,
  Dialog,
  fieldErrorIf,
  Form,
  Literal,
  Notice,
  Panel,
  SubmitRow,
  SummaryList,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OnCommitted } from '../../state/use-confirmation.ts';
import { useReloadUntilDecided } from '../../state/use-decision.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { parseTypedPhone } from '../common/typed-phone.ts';
import { parseErrors } from '../common/typed-text.ts';
import { FormerNames } from '../entry/former-names.tsx';
import type { RegistrationProps } from './close-record.tsx';
import { DeskAction } from './desk-action.tsx';

const EMPTY = { family: '', phone: '', address: '' };

export function ChangeDetails({
  view: { patient },
  name,
  family,
  onDone,
}: RegistrationProps & { family: string | undefined }) {
  const state = useCall('desk.getDetailsStatus', { patient });
  const [isOpen, setOpen] = useState(false);
  useReloadUntilDecided(state, state.kind === 'ready' && state.value.isWaiting, { patients: [patient] });
  const done: OnCommitted = (result) => {
    setOpen(false);
    state.reload();
    onDone(result);
  };
  // A receptionist's page has the names above this panel.
  const fields = family ? (['phone'] as const) : (['family', 'former', 'phone'] as const);
  const title = `${t('entry.details.title')}: ${name}`;
  return (
    <Panel title={t('desk.details.title')}>
      <CallResult state={state}>
        {({ isWaiting, search, current }) => {
          const surname = current.family ?? family;
          const rows = fields.flatMap((field) =>
            current[field]
              ? { label: t(`desk.details.${field}`), value: <Literal>{current[field]}</Literal> }
              : [],
          );
          return (
            <div class="stack">
              {rows.length > 0 ? <SummaryList rows={rows} /> : null}
              <div role="status" class="stack">
                {isWaiting ? <Notice tone="wait" {...titleAndText('desk.details.waiting')} /> : null}
                {search === null || search === 'done' ? null : (
                  <Notice tone="wait" title={t('desk.details.unfound')} text={t(`desk.details.${search}`)} />
                )}
              </div>
              <div class="actions">
                <Button kind="secondary" onClick={() => setOpen(true)}>
                  {t('entry.details.title')}
                </Button>
                {search === null || search === 'done' || !surname ? null : (
                  <DeskAction
                    action="confirm-surname"
                    name={surname}
                    call="desk.confirmSurname"
                    input={{ patient, family: surname }}
                    onDone={done}
                  />
                )}
              </div>
              <FormerNames key={surname} patient={patient} />
            </div>
          );
        }}
      </CallResult>
      {isOpen ? (
        <Dialog isOpen isSheet title={title} closeLabel={t('design.cancel')} onClose={() => setOpen(false)}>
          <Fields patient={patient} onDone={done} />
        </Dialog>
      ) : null}
    </Panel>
  );
}

function Fields({ patient, onDone }: { patient: string; onDone: OnCommitted }) {
  const [values, setValues] = useState(EMPTY);
  const [problems, setProblems] = useState<FieldError[]>([]);
  const save = useAction('desk.changeDetails');
  const bind = bindFields(values, (part) => setValues((before) => ({ ...before, ...part })));
  const submit = async (): Promise<void> => {
    const phone = parseTypedPhone(values.phone);
    const change = {
      ...(values.family.trim() && { family: values.family }),
      ...(values.phone.trim() && { phone: phone.value ?? '' }),
      ...(values.address.trim() && { address: values.address }),
    };
    const found = [
      ...fieldErrorIf(Object.keys(change).length === 0, 'family', t('desk.details.empty')),
      ...parseErrors('phone', phone),
    ];
    setProblems(found);
    const saved = found.length === 0 ? await save.run({ patient, change }) : undefined;
    if (saved !== undefined) onDone(saved);
  };
  return (
    <Form isCompact onSubmit={submit} problems={problems}>
      <p>{t('desk.details.change')}</p>
      <TextField
        {...bind('family')}
        label={t('desk.details.new.family')}
        hint={t('desk.details.new.family.hint')}
        isOptional
        lengthMax={120}
      />
      <TextField
        {...bind('phone')}
        label={t('desk.details.new.phone')}
        type="tel"
        width="medium"
        isOptional
        lengthMax={120}
      />
      <TextField {...bind('address')} label={t('desk.details.new.address')} isOptional lengthMax={400} />
      <ActionStatus of={save} working={t('design.commit.waiting')} />
      <SubmitRow label={t('administrator.correct.save')} isBusy={save.isRunning} />
    </Form>
  );
}
