import { useState } from 'preact/hooks';
import {
  Button,
  CommitStatus,
  fieldErrorIf,
  Link,
  Notice,
  PageLayout,
  PatientBanner,
  TextArea,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { navigate } from '../../router/location.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { FormResult } from '../../worker/record/write-records.ts';
import { t } from '../../i18n/translate.ts';
import { PendingWriteNotice } from '../common/pending-write.tsx';
import { DraftForm } from '../common/draft-form.tsx';
import { chartLocation } from '../record/chart-location.ts';
import { RecordAccessGuard } from '../record/access-guard.tsx';

/** A note into the record of a patient of this doctor. */
export function Page({ parameters }: PageProps) {
  const patient = parameters['patient'] ?? '';
  const state = useCall('record.holds', { patient });
  const [written, setWritten] = useState<FormResult>();
  const isRefused = state.kind === 'failed' && state.error.code === 'no-access';
  return (
    <PageLayout title={t('doctor.note.title')} lead={t('doctor.note.lead')}>
      <RecordAccessGuard state={state} chart={chartLocation({ patient })}>
        {({ banner }) => <PatientBanner banner={banner} />}
      </RecordAccessGuard>
      {isRefused ? null : written === undefined ? (
        <NoteForm patient={patient} onWritten={setWritten} />
      ) : 'pending' in written ? (
        <PendingWriteNotice key={written.id} {...written} />
      ) : (
        <Notice tone="good" title={t('doctor.note.done')}>
          <CommitStatus height={written.height} stored={written.holders} total={written.institutions} />
          <p>
            <Link to={`/doctor/patients/${patient}/records/${written.id}`}>{t('doctor.note.open')}</Link>
          </p>
        </Notice>
      )}
      <p>
        <Link to={`/doctor/patients/${patient}`}>{t('doctor.record.back')}</Link>
      </p>
    </PageLayout>
  );
}

function NoteForm({ patient, onWritten }: { patient: string; onWritten: (written: FormResult) => void }) {
  const [title, setTitle] = useState('');
  const [text, setText] = useState('');
  const check = (): FieldError[] => [
    ...fieldErrorIf(title.trim() === '', 'note-title', t('doctor.note.name.missing')),
    ...fieldErrorIf(text.trim() === '', 'note-text', t('doctor.note.text.missing')),
  ];
  return (
    <DraftForm
      call="doctor.add-note"
      draft={`note:${patient}`}
      typed={{ title, text }}
      restore={(typed) => {
        setTitle(typed.title ?? '');
        setText(typed.text ?? '');
      }}
      check={check}
      input={(submission) => ({ patient, title, text, submission })}
      onSent={onWritten}
      action={t('doctor.note.action')}
      working={t('doctor.note.working')}
      more={
        <Button kind="quiet" onClick={() => navigate(`/doctor/patients/${patient}`)}>
          {t('design.cancel')}
        </Button>
      }
    >
      <TextField
        name="note-title"
        label={t('doctor.note.name')}
        value={title}
        onInput={setTitle}
        lengthMax={120}
      />
      <TextArea
        name="note-text"
        label={t('doctor.note.text')}
        value={text}
        onInput={setText}
        rows={10}
        lengthMax={20_000}
      />
    </DraftForm>
  );
}
