import { useEffect, useState } from 'preact/hooks';
import {
  Button,
  Dialog,
  ErrorMessage,
  fieldErrorIf,
  FileField,
  Link,
  Literal,
  Notice,
  Panel,
} from '../../design/index.ts';
import {
  discardUpload,
  pauseUpload,
  restoreUploads,
  resumeUpload,
  resumeUploadWithFile,
  uploads,
  type DocumentUpload,
} from '../../state/uploads.ts';
import type { ProgressStep } from '../../worker/rpc/protocol.ts';
import { fileSizeText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import type { ChartLocation } from '../record/chart-location.ts';

/** Lists running, interrupted and finished uploads, each with its progress. */
export function UploadList({ chart: { chartRef, base } }: { chart: ChartLocation }) {
  useEffect(() => void restoreUploads(), []);
  return (
    <div class="stack">
      {uploads.value
        .filter(({ patient }) => patient === chartRef.patient)
        .map((upload) => (
          <UploadItem key={upload.id} upload={upload} base={base} />
        ))}
    </div>
  );
}

function UploadItem({ upload, base }: { upload: DocumentUpload; base: string }) {
  const { state, title, step, error, written } = upload;
  if (state === 'done' && written !== undefined) {
    return (
      <div role="status">
        <Notice tone="good" title={t('patient.document.added')}>
          <p>
            <Literal>{title}</Literal>
          </p>
          {written.text === undefined ? null : <p>{t(`patient.document.text.${written.text}`)}</p>}
          <Link to={`${base}/records/${written.id}`}>{t('patient.document.open')}</Link>
        </Notice>
      </div>
    );
  }
  if (state === 'discarded') {
    return (
      <div role="status">
        <Notice tone="good" title={t('patient.upload.discarded')}>
          <p>
            <Literal>{title}</Literal>
          </p>
        </Notice>
      </div>
    );
  }
  return (
    <Panel title={title}>
      <UploadProgress step={step} label={title} />
      <p role="status">{stateText(upload)}</p>
      {step?.holders === undefined || step.institutions === undefined ? null : (
        <p class="soft">{t('design.commit.stored', { stored: step.holders, total: step.institutions })}</p>
      )}
      <ErrorMessage error={error} />
      {state === 'left' ? <ChooseAgain upload={upload} /> : null}
      <UploadActions upload={upload} />
    </Panel>
  );
}

function UploadProgress({ step, label }: { step: ProgressStep | undefined; label: string }) {
  return (
    <div class="progress">
      {step === undefined || step.total === 0 ? (
        <progress aria-label={label} />
      ) : (
        <progress aria-label={label} value={step.done} max={step.total} />
      )}
      {step === undefined ? null : (
        <p class="soft">
          {t('record.file.bytes', { done: fileSizeText(step.done), total: fileSizeText(step.total) })}
        </p>
      )}
    </div>
  );
}

/**
 * Asks the user to select the file again, because browsers do not let a page reopen a file from an earlier
 * visit.
 */
function ChooseAgain({ upload: { id, name, size } }: { upload: DocumentUpload }) {
  const [isOther, setOther] = useState(false);
  const field = `again-${id}`;
  return (
    <FileField
      name={field}
      label={t('patient.upload.again')}
      hint={t('patient.upload.again.hint', { name, size: fileSizeText(size) })}
      problems={fieldErrorIf(isOther, field, t('patient.upload.again.other', { size: fileSizeText(size) }))}
      onChoose={([file]) => {
        if (file !== undefined) setOther(!resumeUploadWithFile(id, file));
      }}
    />
  );
}

function stateText({ state, step, error }: DocumentUpload): string {
  if (state === 'paused') return t('patient.upload.paused');
  if (state === 'left') return t('patient.upload.left');
  if (state === 'discarding') return t('patient.upload.discarding');
  if (state === 'stopped') return t(error === undefined ? 'patient.upload.locked' : 'patient.upload.stopped');
  switch (step?.what) {
    case undefined:
    case 'file-reading':
      return t('patient.upload.reading');
    case 'file-waiting':
      return t('patient.upload.waiting');
    default:
      return t('patient.upload.storing');
  }
}

function UploadActions({ upload: { id, patient, state, title, step } }: { upload: DocumentUpload }) {
  const [isAsked, setAsked] = useState(false);
  if (state === 'discarding') return null;
  return (
    <div class="actions">
      {state === 'running' ? (
        <Button
          kind="secondary"
          label={`${t('patient.upload.pause')}: ${title}`}
          onClick={() => pauseUpload(id)}
        >
          {t('patient.upload.pause')}
        </Button>
      ) : state === 'left' ? null : (
        <Button label={`${t('patient.upload.resume')}: ${title}`} onClick={() => resumeUpload(id)}>
          {t('patient.upload.resume')}
        </Button>
      )}
      <Button kind="quiet" label={`${t('patient.upload.discard')}: ${title}`} onClick={() => setAsked(true)}>
        {t('patient.upload.discard')}
      </Button>
      <Dialog
        isOpen={isAsked}
        title={t('patient.upload.discard.title')}
        onClose={() => setAsked(false)}
        closeLabel={t('design.cancel')}
      >
        <p>
          <strong>
            <Literal>{title}</Literal>
          </strong>
        </p>
        <p>
          {t(patient === '' ? 'patient.upload.discard.text' : 'patient.upload.discard.kept', {
            stored: fileSizeText(step?.done ?? 0),
          })}
        </p>
        <Button
          kind="danger"
          onClick={() => {
            setAsked(false);
            void discardUpload(id);
          }}
        >
          {t('patient.upload.discard')}
        </Button>
      </Dialog>
    </div>
  );
}
