import { useState } from 'preact/hooks';
import { Button, DownloadButton, ErrorMessage, Notice, ProgressBar } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import type { RecordDownload } from '../../worker/patient/download.ts';
import { textFor } from './ward-text.ts';

/** Prepares a chart's download, and then offers the file. */
export function Download({
  patient,
  isSummary,
  months,
}: {
  patient: string;
  isSummary: boolean;
  months?: readonly string[];
}) {
  const download = useAction('patient.downloadAll');
  const [made, setMade] = useState<RecordDownload>();
  const start = async (): Promise<void> => setMade(await download.run({ patient, isSummary, months }));
  const { step } = download;
  const label =
    step?.what === 'years'
      ? t('patient.download.years', { done: step.done, total: step.total })
      : textFor(patient, 'patient.download.running');
  return (
    <>
      {download.isRunning ? <ProgressBar step={undefined} label={label} /> : null}
      <ErrorMessage error={download.error} onRetry={() => void start()} />
      {made === undefined ? (
        <div class="actions">
          <Button kind="secondary" isBusy={download.isRunning} onClick={() => void start()}>
            {t(isSummary ? 'patient.summary.file' : 'patient.download.start')}
          </Button>
          {download.isRunning ? (
            <Button kind="secondary" onClick={download.stop}>
              {t('design.cancel')}
            </Button>
          ) : null}
        </div>
      ) : (
        <Ready made={made} isSummary={isSummary} />
      )}
    </>
  );
}

function Ready({ made, isSummary }: { made: RecordDownload; isSummary: boolean }) {
  const { name, mediaType, file: bytes } = made;
  return (
    <div class="stack" role="status">
      {isSummary ? null : <p>{t('patient.download.ready', { count: made.records })}</p>}
      {made.files === 0 ? null : <p>{t('patient.download.files', { count: made.files })}</p>}
      {made.filesLeft === 0 ? null : <p>{t('patient.download.left', { count: made.filesLeft })}</p>}
      {made.isComplete ? null : <p>{t('patient.download.incomplete')}</p>}
      <Notice tone="halt" text={t('patient.download.warning')} />
      <DownloadButton kind="primary" file={() => Promise.resolve({ name, mediaType, bytes })}>
        {t('patient.download.save')}
      </DownloadButton>
    </div>
  );
}
