import { useContext, useRef, useState } from 'preact/hooks';
import type { ComponentChildren } from 'preact';
import { DraftNotice, Form, SubmitRow, type ButtonKind, type FieldError } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { FormSubject, type FormState } from '../../state/use-draft.ts';
import type { CallName, InputOf, OutputOf } from '../../worker/calls.ts';
import { ActionStatus } from './action-status.tsx';
import { dateErrors } from './date-errors.ts';

interface DraftFormProps<N extends CallName, V> {
  /** From `useDraft`. */
  form: FormState<V>;
  /** The worker call that sends the form. */
  call: N;
  check: () => FieldError[];
  /** A last check against the network, as the change is sent. Any error stops it. */
  recheck?: (() => Promise<FieldError[]>) | undefined;
  /**
   * Builds the call's input. Both arguments stay the same when unchanged values are resubmitted. `nowMs` is
   * the default for a time field that was not edited.
   */
  input: (submission: string, nowMs: number) => InputOf<N>;
  onSent: (output: OutputOf<N>, input: InputOf<N>) => void;
  /** The label of the submit button. */
  action: string;
  kind?: ButtonKind;
  /** Names the change in the notice about unsaved work. Defaults to the form's heading, or to `action`. */
  title?: string;
  /** Shown while the form is being sent. */
  working: string;
  /** Shown beside the submit button. */
  more?: ComponentChildren;
  children: ComponentChildren;
}

/** A form that is sent with one worker call. Its draft is kept until that call succeeds. */
export function DraftForm<N extends CallName, V>(props: DraftFormProps<N, V>) {
  const { form } = props;
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const element = useRef<HTMLFormElement>(null);
  const heading = useContext(FormSubject).title;
  const send = useAction(props.call, { title: props.title ?? heading ?? props.action, draft: form.id });
  const mayProceed = async (): Promise<boolean> => {
    const late = (await props.recheck?.()) ?? [];
    setProblems(late);
    return late.length === 0;
  };
  const submit = async (): Promise<void> => {
    const dates = dateErrors(element.current);
    const found = [
      ...dates,
      ...props.check().filter(({ field }) => dates.every((one) => one.field !== field)),
    ];
    setProblems(found);
    if (found.length > 0) return;
    const sent = await form.send(async ({ id, nowMs }) => {
      const input = props.input(id, nowMs);
      const output = await send.run(input, props.recheck && mayProceed);
      return output === undefined ? undefined : { input, output };
    });
    if (sent !== undefined) props.onSent(sent.output, sent.input);
  };
  return (
    <Form isCompact hasDraft={form.id !== null} element={element} onSubmit={submit} problems={problems}>
      <DraftNotice of={form} onDiscard={form.clear} />
      {props.children}
      <SubmitRow
        label={props.action}
        kind={props.kind ?? 'primary'}
        isBusy={send.isRunning}
        status={<ActionStatus of={send} working={props.working} />}
      >
        {props.more}
      </SubmitRow>
    </Form>
  );
}
