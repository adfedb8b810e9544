import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { CallName, InputOf, OutputOf } from '../../worker/calls.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { shortId } from '../common/person-name.tsx';

const BUTTON_KINDS = {
  add: 'primary',
  promote: 'primary',
  remove: 'danger',
  extend: 'primary',
  'extend-care': 'primary',
  fill: 'primary',
  emergency: 'primary',
  consent: 'primary',
  withdraw: 'danger',
  bar: 'danger',
  unbar: 'primary',
  'give-full': 'primary',
  'give-summary': 'primary',
  'give-home': 'primary',
  'end-cover': 'danger',
  'new-card': 'primary',
  'cancel-card': 'danger',
  'forget-server': 'danger',
} as const;

interface Props<N extends CallName> {
  action: keyof typeof BUTTON_KINDS;
  subject?: { id: string; name: string };
  call: N;
  input: InputOf<N>;
  onDone: (output: OutputOf<N>) => void;
  /** Any further consequences. */
  children?: ComponentChildren;
}

/** A button that explains its action before making the call. `subject` is the person or team concerned. */
export function ConfirmButton<N extends CallName>({ children, call, onDone, ...current }: Props<N>) {
  // The page behind the dialog follows a colleague's changes, which must not alter what is being confirmed.
  const [asked, setAsked] = useState<typeof current>();
  const { action, subject, input } = asked ?? current;
  const values = { name: subject?.name ?? '', number: shortId(subject?.id ?? '') };
  const text = t(`team.${action}`, values);
  // "Admit to" names its team already.
  const title = subject && action !== 'emergency' ? `${text}: ${subject.name}` : text;
  return (
    <>
      <Button kind="secondary" label={title} onClick={() => setAsked(current)}>
        {text}
      </Button>
      {asked ? (
        <ConfirmDialog
          {...{ call, input, onDone }}
          title={title}
          action={text}
          kind={BUTTON_KINDS[action]}
          onClose={() => setAsked(undefined)}
        >
          <p>{t(`team.${action}.text`, values)}</p>
          {children}
        </ConfirmDialog>
      ) : null}
    </>
  );
}
