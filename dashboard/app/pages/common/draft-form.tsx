import { useState } from 'preact/hooks';
import type { ComponentChildren } from 'preact';
import { DraftNotice, Form, SubmitRow, type ButtonKind, type FieldError } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useDraft } from '../../state/use-draft.ts';
import type { CallName, InputOf, OutputOf } from '../../worker/calls.ts';
import type { DraftValues } from '../../worker/browser-store/drafts.ts';
import { ActionStatus } from './action-status.tsx';

interface DraftFormProps<N extends CallName, V extends DraftValues> {
  /** What sends it. */
  call: N;
  /** Names the draft: one for each thing that can be written to. */
  draft: string;
  /** What the person typed; empty texts when there is nothing to keep. */
  typed: V;
  /** Puts a draft back into the form; nothing of it when the person lets it go. */
  restore: (typed: Partial<V>) => void;
  check: () => FieldError[];
  input: (submission: string) => InputOf<N>;
  onSent: (output: OutputOf<N>) => void;
  /** On the button that sends it, and while that is done. */
  action: string;
  kind?: ButtonKind;
  working: string;
  /** Beside that button. */
  more?: ComponentChildren;
  children: ComponentChildren;
}

/**
 * A form that is not lost: what was typed stays in this browser until it was sent, comes back after a reload, and stays in its
 * fields when sending fails.
 */
export function DraftForm<N extends CallName, V extends DraftValues>(props: DraftFormProps<N, V>) {
  const { restore } = props;
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const send = useAction(props.call);
  const draft = useDraft(props.draft, props.typed, restore);
  const submit = async (): Promise<void> => {
    const found = props.check();
    setProblems(found);
    if (found.length > 0) return;
    const sent = await send.run(props.input(await draft.sending()));
    if (sent === undefined) return;
    draft.drop();
    props.onSent(sent);
  };
  const discard = (): void => {
    restore({});
    draft.drop();
  };
  return (
    <Form isCompact onSubmit={submit} problems={problems}>
      <DraftNotice restored={draft.restored} onDiscard={discard} />
      {props.children}
      <ActionStatus of={send} working={props.working} />
      <SubmitRow label={props.action} kind={props.kind ?? 'primary'} isBusy={send.isRunning}>
        {props.more}
      </SubmitRow>
    </Form>
  );
}
