/** An acknowledgement with a comment. The ledger holds no text, so the comment is saved first, as a clinical note. */
import { useEffect, useState } from 'preact/hooks';
import { Button, Dialog, fieldErrorIf, Literal, TextArea } from '../../design/index.ts';
import { whenText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { currentPath } from '../../router/location.ts';
import { shellDialog } from '../../state/shell-dialog.ts';
import { useAction } from '../../state/use-action.ts';
import { useDraft } from '../../state/use-draft.ts';
import { refreshWorklist } from '../../state/worklist.ts';
import type { FormResult } from '../../worker/record/write-records.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { patientNameText } from '../common/name-text.ts';
import { SavedNotice } from '../entry/saved-notice.tsx';
import type { AcknowledgeButtonProps } from './acknowledge-button.tsx';

/** It keeps the `records` with which it was opened, so that a later value is not acknowledged unseen. */
export function CommentDialog(props: AcknowledgeButtonProps & { draft: string }) {
  const { chart, records, text, about, subject, onDone } = props;
  const { patient, grant } = chart;
  const name = patientNameText(chart.person, patient);
  // The title names no test or value, because a note reaches shares that the result is kept out of.
  const title = t(`urgent.comment.about.${subject.kind}`, { time: whenText(subject.when) });
  const form = useDraft(props.draft, { comment: '' }, { label: { title, patient } });
  const { comment } = form.values;
  const [written, setWritten] = useState<FormResult>();
  const action = useAction('alerts.acknowledge', { title: `${text}: ${about}` });
  const [shown] = useState(shellDialog.peek());
  const close = (): void => {
    if (shellDialog.peek() === shown) shellDialog.value = null;
  };
  // It closes with its page, and at a lock, after which somebody else may sign in.
  useEffect(() => close, [currentPath.value]);
  const acknowledge = async (note: FormResult): Promise<void> => {
    setWritten(note);
    if (!(await action.run({ patient, records }))) return;
    await refreshWorklist();
    onDone?.();
    if (!('pending' in note)) close();
  };
  return (
    <Dialog
      isOpen
      title={listText([text, name], ': ')}
      onClose={close}
      closeLabel={t(written ? 'entry.close' : 'design.cancel')}
    >
      <p>
        <Literal>{about}</Literal>
      </p>
      {written === undefined ? (
        <DraftForm
          form={form}
          call="doctor.addNote"
          check={() => fieldErrorIf(comment.trim() === '', 'comment', t('urgent.comment.missing'))}
          input={(submission) => ({
            patient,
            ...(grant && { grant }),
            title,
            text: comment,
            commentsOn: records,
            submission,
          })}
          onSent={(note) => void acknowledge(note)}
          title={title}
          action={text}
          working={t('design.commit.waiting')}
        >
          <TextArea
            {...form.bind('comment')}
            label={t('urgent.comment.label')}
            hint={t('urgent.comment.hint')}
            rows={3}
            lengthMax={1000}
          />
        </DraftForm>
      ) : (
        <>
          <SavedNotice written={written} title={t('urgent.comment.saved')} />
          <ActionStatus of={action} working={t('design.commit.waiting')} />
          {action.error && <Button onClick={() => void acknowledge(written)}>{text}</Button>}
        </>
      )}
    </Dialog>
  );
}
