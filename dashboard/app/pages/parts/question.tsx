import type { ComponentChildren } from 'preact';
import { Button, Dialog } from '../../design/index.ts';
import type { ButtonKind } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { CallName, InputOf, OutputOf } from '../../worker/calls.ts';
import { t } from '../../words/translate.ts';
import { Outcome } from './outcome.tsx';

/** One call that is made after a question. It is there while it is asked: what failed for one thing is not said of the next. */
export function Question<N extends CallName>(props: {
  title: string;
  call: N;
  input: InputOf<N>;
  /** On the button that says yes. */
  action: string;
  /** Unless said, it takes something away. */
  kind?: ButtonKind;
  closeLabel?: string;
  onClose: () => void;
  onDone: (output: OutputOf<N>) => void;
  /** What follows from it. */
  children: ComponentChildren;
}) {
  const { title, onClose, closeLabel = t('design.cancel') } = props;
  const act = useAction(props.call);
  const run = async (): Promise<void> => {
    const done = await act.run(props.input);
    if (done !== undefined) props.onDone(done);
  };
  return (
    <Dialog isOpen title={title} onClose={onClose} closeLabel={closeLabel}>
      {props.children}
      <Outcome of={act} working={t('design.commit.waiting')} />
      <Button kind={props.kind ?? 'danger'} isBusy={act.isRunning} onClick={() => void run()}>
        {props.action}
      </Button>
    </Dialog>
  );
}
