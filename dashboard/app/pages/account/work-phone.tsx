import { useState } from 'preact/hooks';
import {
  CommitNotice,
  fieldErrorIf,
  Form,
  Panel,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';

/** The number that the emergency page shows for this doctor or administrator. */
export function WorkPhonePanel() {
  const state = useCall('phone.getOwnPhone', undefined);
  return (
    <Panel title={t('phone.own')}>
      <CallResult state={state}>{(saved) => <PhoneForm saved={saved} />}</CallResult>
    </Panel>
  );
}

function PhoneForm({ saved }: { saved: string }) {
  const save = useAction('phone.set');
  const [phone, setPhone] = useState(saved);
  const [height, setHeight] = useState<number>();
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const change = (text: string): void => {
    setPhone(text);
    setHeight(undefined);
  };
  const submit = async (): Promise<void> => {
    const isWrong = phone.trim() !== '' && !/(\p{Nd}\P{Nd}*){3}/u.test(phone);
    setProblems(fieldErrorIf(isWrong, 'phone', t('entry.contact.phone.missing')));
    if (!isWrong) setHeight((await save.run({ phone }))?.height);
  };
  return (
    <Form isCompact onSubmit={submit} problems={problems}>
      <TextField
        name="phone"
        label={t('phone.own.label')}
        hint={t('phone.own.hint')}
        isOptional
        value={phone}
        onInput={change}
        problems={problems}
        lengthMax={60}
      />
      <ActionStatus of={save} working={t('design.commit.waiting')} />
      <CommitNotice height={height} />
      <SubmitRow label={t('phone.own.save')} isBusy={save.isRunning} />
    </Form>
  );
}
