import { useState } from 'preact/hooks';
import { fieldErrorIf, Form, SubmitRow, TextField, type FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import type { CallName, InputOf, OutputOf } from '../../worker/calls.ts';
import { SCANNED_LENGTH_MAX } from '../common/account-number.ts';
import { ActionStatus } from '../common/action-status.tsx';

/**
 * A form that makes a call with a scanned or typed card. The card's text is a secret key, so no draft is
 * saved.
 */
export function CardForm<N extends CallName>(props: {
  hint?: string;
  action: string;
  call: N;
  input: (text: string) => InputOf<N>;
  onDone: (output: OutputOf<N>, text: string) => void;
}) {
  const { hint = t('desk.code.hint') } = props;
  const action = useAction(props.call, { title: props.action });
  const [text, setText] = useState('');
  const [problems, setProblems] = useState<FieldError[]>([]);
  const submit = async (): Promise<void> => {
    const found = fieldErrorIf(text.trim() === '', 'card', t('desk.code.missing'));
    setProblems(found);
    const output = found.length === 0 ? await action.run(props.input(text)) : undefined;
    if (output !== undefined) props.onDone(output, text);
  };
  return (
    <Form onSubmit={submit} problems={problems}>
      <TextField
        name="card"
        label={t('desk.code')}
        hint={hint}
        lengthMax={SCANNED_LENGTH_MAX}
        value={text}
        onInput={setText}
      />
      <ActionStatus of={action} working={t('desk.code.working')} />
      <SubmitRow label={props.action} isBusy={action.isRunning} />
    </Form>
  );
}
