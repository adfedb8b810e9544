import { Button, Panel, ProgressBar, saveFile, SummaryList } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { ChartRef } from '../../worker/record/resolve-access.ts';
import type { FileView } from '../../worker/record/stored-file.ts';
import { fileSizeText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { fileName } from './file-name.ts';

type Picker = (init: { suggestedName: string }) => Promise<FileSystemFileHandle>;

/** Describes a file that is too large to display, and offers to save it. */
export function StoredFileDownload({ file, chartRef }: { file: FileView; chartRef: ChartRef }) {
  const save = useAction('record.saveStoredFile');
  const name = fileName(file.title, file.mediaType);
  const start = async (): Promise<void> => {
    let target: FileSystemFileHandle | undefined;
    try {
      target = await pick(name);
    } catch {
      // The user closed the dialog.
      return;
    }
    const bytes = await save.run({ ...file, chartRef, target });
    if (bytes instanceof Blob) saveFile({ name, mediaType: 'application/octet-stream', bytes });
  };
  const { step } = save;
  const label =
    step === undefined
      ? t('record.file.opening')
      : t('record.file.bytes', { done: fileSizeText(step.done), total: fileSizeText(step.total) });
  return (
    <Panel title={t('record.file.title')}>
      <SummaryList
        rows={[
          { label: t('record.size'), value: fileSizeText(file.bytes) },
          { label: t('record.kind'), value: file.mediaType },
        ]}
      />
      <p class="soft">{t('record.file.note')}</p>
      {save.isRunning ? <ProgressBar step={step} label={label} /> : null}
      <ActionStatus of={save} />
      <div class="actions">
        <Button isBusy={save.isRunning} onClick={() => void start()}>
          {t('record.file.save')}
        </Button>
        {save.isRunning ? (
          <Button kind="secondary" onClick={save.stop}>
            {t('design.cancel')}
          </Button>
        ) : null}
      </div>
    </Panel>
  );
}

/** Asks where to save the file; undefined if the browser has no save picker. Rejects if the user cancels. */
async function pick(suggestedName: string): Promise<FileSystemFileHandle | undefined> {
  const { showSaveFilePicker } = globalThis as { showSaveFilePicker?: Picker };
  return await showSaveFilePicker?.call(globalThis, { suggestedName });
}
