import { useEffect, useState } from 'preact/hooks';
import { Button, fieldErrorIf, Tag, TextArea } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { useWantedDraft } from '../../state/unsaved-drafts.ts';
import { useDraft } from '../../state/use-draft.ts';
import type { DraftLabel } from '../../worker/browser-store/drafts.ts';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { DraftForm } from '../common/draft-form.tsx';
import type { FormResult } from '../../worker/record/write-records.ts';
import { PendingWriteNotice } from '../common/pending-write.tsx';
import { CallResult } from '../common/call-result.tsx';
import { MessageThread, type ThreadMessage } from './message-thread.tsx';
import { ActionStatus } from '../common/action-status.tsx';
import { refreshTaskCounts } from '../../state/watch-tasks.ts';

/** Must match `ADVICE_LENGTH_MAX`. */
const LENGTH_MAX = 4_000;

interface ConsultProps {
  grant: string;
  /** The other party's name. */
  name: string;
  isRunning: boolean;
  /** The patient's hex id, if the user is the patient's doctor and may save a reply to the record. */
  record?: string;
  /** How the notice of unsaved work names a reply. */
  label: Partial<DraftLabel>;
}

const draftName = (grant: string): string => `advice:${grant}`;

/** The number of unread notes by share; shares without notes are absent. */
export type UnreadByShare = Readonly<Record<string, number>>;

export function useUnreadConsults(): UnreadByShare {
  const state = useCall('contact.unreadByShare', undefined);
  return state.kind === 'ready' ? state.value : {};
}

/**
 * Replies under a share that the user gave. Renders nothing, and `unread` is undefined, until the recipient
 * has replied.
 */
export function ConsultReplies({ unread, ...consult }: ConsultProps & { unread: number | undefined }) {
  const [isOpen, setOpen] = useState(false);
  useWantedDraft(draftName(consult.grant), () => setOpen(true));
  if (unread === undefined) return null;
  return (
    <details class="answers" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {t('contact.advice.answers', { name: consult.name })} <UnreadTag unread={unread} />
      </summary>
      {isOpen ? <ConsultPanel {...consult} /> : null}
    </details>
  );
}

export const UnreadTag = ({ unread = 0 }: { unread: number | undefined }) =>
  unread === 0 ? null : <Tag tone="wait">{t('clinical.unread', { count: unread })}</Tag>;

/** The notes between a share's issuer and its recipient, for either of them. */
export function ConsultPanel({ grant, name, isRunning, record, label }: ConsultProps) {
  const state = useCall('contact.getConsult', { grant });
  const newest = state.kind === 'ready' ? (state.value.notes.at(-1)?.id ?? '') : undefined;
  useEffect(() => {
    // Fetching the notes marks them as read, so update the menu's count at once.
    if (newest !== undefined) void refreshTaskCounts();
  }, [newest]);
  const below = (one: ThreadMessage) =>
    record === undefined || one.isOwn ? null : <SaveToRecord patient={record} name={name} message={one} />;
  return (
    <div class="stack advice no-print">
      <CallResult state={state}>
        {({ notes, unopened }) => (
          <>
            {notes.length === 0 ? null : <MessageThread messages={notes} name={name} below={below} />}
            {unopened === 0 ? null : <p>{t('contact.advice.unopened', { count: unopened })}</p>}
          </>
        )}
      </CallResult>
      {isRunning ? (
        <ConsultForm {...{ grant, name, label }} after={newest ?? ''} onSent={state.reload} />
      ) : null}
    </div>
  );
}

function ConsultForm(
  props: Pick<ConsultProps, 'grant' | 'name' | 'label'> & { after: string; onSent: () => void },
) {
  const { grant, name, after } = props;
  const form = useDraft(
    draftName(grant),
    { text: '' },
    { prose: 'text', label: { title: t('drafts.reply', { name }), ...props.label } },
  );
  const { text } = form.values;
  const [isSent, setSent] = useState(false);
  const field = `advice-${grant.slice(0, 16)}`;
  return (
    <DraftForm
      call="contact.sendConsultNote"
      form={form}
      check={() => fieldErrorIf(text.trim() === '', field, t('contact.text.missing'))}
      input={(submission) => ({ grant, text, after, submission })}
      onSent={() => {
        setSent(true);
        props.onSent();
      }}
      action={t('contact.advice.send')}
      working={t('contact.sending')}
      more={<span role="status">{isSent && text === '' ? t('contact.advice.sent') : null}</span>}
    >
      <TextArea
        {...form.bind('text')}
        name={field}
        label={t('contact.advice.text', { name })}
        hint={t('contact.advice.readers')}
        rows={3}
        lengthMax={LENGTH_MAX}
      />
    </DraftForm>
  );
}

/** Saves a reply as a note by the doctor in charge, attributed to its author. */
function SaveToRecord({ patient, name, message }: { patient: string; name: string; message: ThreadMessage }) {
  const add = useAction('doctor.addNote', { title: t('doctor.advice.add') });
  const [added, setAdded] = useState<FormResult>();
  const run = async (): Promise<void> => {
    const title = t('doctor.advice.title', { name, time: minuteText(message.timeMs) });
    setAdded(await add.run({ patient, title, text: message.text, submission: message.id }));
  };
  return (
    <div class="soft" role="status">
      <ActionStatus of={add} />
      {added ? (
        'pending' in added ? (
          <PendingWriteNotice {...added} />
        ) : (
          t('doctor.note.done')
        )
      ) : (
        <Button kind="quiet" isBusy={add.isRunning} onClick={() => void run()}>
          {t('doctor.advice.add')}
        </Button>
      )}
    </div>
  );
}
