import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { CallName, InputOf, OutputOf } from '../../worker/calls.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';

const BUTTON_KINDS = {
  forget: 'danger',
  cancel: 'danger',
  issue: 'primary',
  wake: 'primary',
  'wake-closed': 'primary',
  end: 'danger',
  bar: 'danger',
  'end-emergency': 'danger',
  'emergency-on': 'primary',
  'emergency-off': 'danger',
  give: 'primary',
  'confirm-surname': 'primary',
  'consent-claim': 'primary',
  'consent-guardian': 'primary',
  endorse: 'primary',
  'endorse-guardian': 'primary',
  death: 'danger',
  disconnect: 'danger',
  duplicate: 'danger',
  reopen: 'primary',
  'hand-over': 'primary',
  copy: 'primary',
  'despite-barred-team': 'danger',
  'despite-unreadable': 'danger',
} as const;

interface Props<N extends CallName> {
  action: keyof typeof BUTTON_KINDS;
  /** The patient or team concerned. */
  name: string;
  call: N;
  input: InputOf<N>;
  onDone: (output: OutputOf<N>) => void;
  children?: ComponentChildren;
}

/** A button whose confirmation names the patient and explains the consequences. */
export function DeskAction<N extends CallName>(props: Props<N>) {
  const [asked, setAsked] = useState<Props<N>>();
  // A colleague's change can turn the button into its opposite while the dialog is open.
  const { action, name, children, ...call } = asked && asked.action !== props.action ? asked : props;
  const label = t(`desk.${action}`);
  const title = name === '' ? label : `${label}: ${name}`;
  return (
    <>
      <Button kind="secondary" label={title} onClick={() => setAsked(props)}>
        {label}
      </Button>
      {asked ? (
        <ConfirmDialog
          {...call}
          title={title}
          action={label}
          kind={BUTTON_KINDS[action]}
          closeLabel={t('desk.back')}
          onClose={() => setAsked(undefined)}
        >
          <p>{t(`desk.${action}.text`)}</p>
          {children}
        </ConfirmDialog>
      ) : null}
    </>
  );
}
