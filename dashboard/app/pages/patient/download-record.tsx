import {
  Button,
  DownloadButton,
  ErrorMessage,
  Notice,
  PageLayout,
  Panel,
  ProgressBar,
} from '../../design/index.ts';
import { useState } from 'preact/hooks';
import { useAction } from '../../state/use-action.ts';
import type { RecordDownload } from '../../worker/patient/download.ts';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { textFor } from './ward-text.ts';

export function Page({ parameters }: PageProps) {
  const { patient = '' } = parameters;
  const download = useAction('patient.downloadAll');
  const [made, setMade] = useState<RecordDownload>();
  const start = async (): Promise<void> => setMade(await download.run({ patient }));
  const { step } = download;
  const label =
    step?.what === 'years'
      ? t('patient.download.years', { done: step.done, total: step.total })
      : textFor(patient, 'patient.download.running');
  return (
    <PageLayout title={t('patient.download.title')} lead={textFor(patient, 'patient.download.lead')}>
      <Notice tone="halt" text={t('patient.download.warning')} />
      <Panel>
        {download.isRunning ? <ProgressBar step={undefined} label={label} /> : null}
        <ErrorMessage error={download.error} onRetry={() => void start()} />
        {made === undefined ? (
          <div class="actions">
            <Button isBusy={download.isRunning} onClick={() => void start()}>
              {t('patient.download.start')}
            </Button>
            {download.isRunning ? (
              <Button kind="secondary" onClick={download.stop}>
                {t('design.cancel')}
              </Button>
            ) : null}
          </div>
        ) : (
          <Ready made={made} />
        )}
      </Panel>
    </PageLayout>
  );
}

function Ready({ made }: { made: RecordDownload }) {
  const { name, mediaType, file: bytes } = made;
  return (
    <div class="stack" role="status">
      <p>{t('patient.download.ready', { count: made.records })}</p>
      {made.files === 0 ? null : <p>{t('patient.download.files', { count: made.files })}</p>}
      {made.filesLeft === 0 ? null : <p>{t('patient.download.left', { count: made.filesLeft })}</p>}
      {made.isComplete ? null : <p>{t('patient.download.incomplete')}</p>}
      <DownloadButton kind="primary" file={() => Promise.resolve({ name, mediaType, bytes })}>
        {t('patient.download.save')}
      </DownloadButton>
    </div>
  );
}
