import { Fragment, type ComponentChildren, type ComponentType } from 'preact';
import { useRef, useState } from 'preact/hooks';
import {
  Button,
  Dialog,
  DraftNotice,
  ErrorSummary,
  fieldErrorIf,
  TextArea,
  type ButtonKind,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useDraft } from '../../state/use-draft.ts';
import type { CallName, InputOf, OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { ActionStatus } from './action-status.tsx';

/** The input that confirms each warning. */
const CONFIRMATIONS: Readonly<Record<string, object>> = {
  'last-key-holder': { allowKeyLoss: true },
  'last-carer': { allowNoCarer: true },
};

/**
 * Asks for confirmation, then makes one call. It is mounted only while open, so an error never carries over
 * to the next item.
 */
export function ConfirmDialog<N extends CallName>(props: {
  title: string;
  call: N;
  input: InputOf<N>;
  /** The label of the confirm button. */
  action: string;
  /** Defaults to the style for destructive actions. */
  kind?: ButtonKind;
  closeLabel?: string;
  /** Also called before `onDone`. */
  onClose: () => void;
  onDone?: (output: OutputOf<N>) => void;
  /**
   * Asks for a reason, which is passed to the call as `reason`. `missing` is the error shown if a required
   * reason is blank.
   */
  reason?: { label: string; hint: string; missing?: string | undefined };
  /** Passes a `submission` to the call, and keeps it as a draft until the call succeeds. */
  hasSubmission?: boolean;
  /** A last check against the network, as the change is sent. Any error stops it. */
  recheck?: (() => Promise<FieldError[]>) | undefined;
  /** Wraps the confirm button, and can withhold it. */
  guard?: ComponentType<{ children: ComponentChildren }> | undefined;
  /** The consequences of the action. */
  children?: ComponentChildren;
}) {
  const { title, onClose, reason, hasSubmission = false, closeLabel = t('design.cancel') } = props;
  const Guard = props.guard ?? Fragment;
  const { patient = '' } = (props.input ?? {}) as { patient?: string };
  const form = useDraft(
    reason === undefined && !hasSubmission ? null : `${props.call}:${JSON.stringify(props.input)}`,
    { reason: '' },
    { label: reason === undefined ? null : { title, patient } },
  );
  const act = useAction(props.call, { title, draft: form.id });
  const why = form.values.reason;
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  // The call was refused with a warning. Repeating it confirms the warning.
  const confirmation = CONFIRMATIONS[act.error?.reason ?? ''];
  const confirmed = useRef({});
  const mayProceed = async (): Promise<boolean> => {
    const late = (await props.recheck?.()) ?? [];
    setProblems(late);
    return late.length === 0;
  };
  const run = async (): Promise<void> => {
    const missing = reason?.missing;
    const found = fieldErrorIf(missing !== undefined && why.trim() === '', 'reason', missing ?? '');
    setProblems(found);
    if (found.length > 0) return;
    const done = await form.send(({ id }) => {
      const answers = {
        ...(reason && { reason: why }),
        ...(hasSubmission && { submission: id }),
        ...Object.assign(confirmed.current, confirmation),
      };
      return act.run(
        Object.keys(answers).length === 0
          ? props.input
          : ({ ...(props.input as object), ...answers } as InputOf<N>),
        props.recheck && mayProceed,
      );
    });
    if (done === undefined) return;
    onClose();
    props.onDone?.(done);
  };
  return (
    <Dialog isOpen title={title} onClose={onClose} closeLabel={closeLabel}>
      {props.recheck && <ErrorSummary problems={problems} />}
      {props.children}
      {form.id !== null && <DraftNotice of={form} onDiscard={form.clear} />}
      {reason === undefined ? null : (
        <TextArea
          {...form.bind('reason')}
          label={reason.label}
          hint={reason.hint}
          isOptional={reason.missing === undefined}
          problems={problems}
          lengthMax={1000}
        />
      )}
      <ActionStatus of={act} working={t('design.commit.waiting')} />
      <Guard>
        <Button kind={props.kind ?? 'danger'} isBusy={act.isRunning} onClick={() => void run()}>
          {confirmation ? t('design.anyway') : props.action}
        </Button>
      </Guard>
    </Dialog>
  );
}
