import { useEffect, useState } from 'preact/hooks';
import { CommitNotice, fieldErrorIf, TextArea } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useDraft } from '../../state/use-draft.ts';
import { DraftForm } from '../common/draft-form.tsx';

/** Maximum length of a message, in characters. */
const LENGTH_MAX = 4_000;

export function MessageForm(props: {
  /** The patient's hex id if a doctor is writing; otherwise empty. */
  person: string;
  /** The ward's hex id if a guardian is writing; otherwise empty. */
  patient: string;
  /** The sender's role. */
  role: 'patient' | 'doctor';
  answers: string | null;
  onSent: () => void;
}) {
  const { person, patient, role, answers } = props;
  const form = useDraft(
    `message:${patient}${person}`,
    { text: '' },
    { prose: 'text', label: { title: t('drafts.message'), patient: patient || person } },
  );
  const { text } = form.values;
  const [height, setHeight] = useState<number>();
  // The send button stays in view, so a restored text must not be out of it.
  useEffect(() => {
    if (form.restored) document.getElementById('message')?.scrollIntoView({ block: 'nearest' });
  }, [form.restored]);
  const type = (typed: string): void => {
    form.set({ text: typed });
    setHeight(undefined);
  };
  return (
    <>
      <DraftForm
        call="contact.sendChatMessage"
        form={form}
        check={() => fieldErrorIf(text.trim() === '', 'message', t('contact.text.missing'))}
        input={(submission) => ({ person, patient, text, answers, submission })}
        onSent={(sent) => {
          setHeight(sent.height);
          props.onSent();
        }}
        action={t('contact.send')}
        working={t('contact.sending')}
      >
        <TextArea
          name="message"
          label={t('contact.text')}
          hint={t(`contact.readers.${patient ? 'doctor' : role}`)}
          value={text}
          onInput={type}
          rows={4}
          lengthMax={LENGTH_MAX}
        />
      </DraftForm>
      <CommitNotice height={height} what={t('contact.sent')} />
    </>
  );
}
