import '../../record/document.css';
import { Fragment } from 'preact';
import { useState } from 'preact/hooks';
import {
  Button,
  ErrorMessage,
  fieldErrorIf,
  FileField,
  FocusOnMount,
  Form,
  Notice,
  ProgressBar,
  SummaryList,
  type FieldError,
} from '../../../design/index.ts';
import { filePersonIds, selectPeople, type ImportAnswers } from '#client/clinical';
import type { UndoneImport } from '#client/sdk';
import { useAction } from '../../../state/use-action.ts';
import { useCheck } from '../../../state/use-check.ts';
import type {
  BrowserImportOverview,
  BrowserImportReport,
  ImportInput,
  ImportPreviewInput,
} from '../../../worker/patient/import.ts';
import { numberText } from '../../../i18n/format.ts';
import { t } from '../../../i18n/translate.ts';
import { chartPath, type ChartLocation } from '../../record/chart-location.ts';
import { LateEntriesNotice } from '../../sharing/late-entries.tsx';
import { DocumentList } from './document-list.tsx';
import { EXAMPLE_CSV } from './example-csv.ts';
import { UndoEarlierImport, UndoLastImport, UndoneNotice } from './undo-import.tsx';
import { SkippedRowsTable } from './skipped-rows.tsx';
import { FileColumns, FileKinds, FileOverview } from './file-overview.tsx';
import { hasQuestions, ImportQuestions, isPatientUnambiguous } from './import-questions.tsx';
import { ImportResultNotice } from './import-report.tsx';

type Chosen = ImportPreviewInput['file'];
/** The user's answers about the chart's earlier readings of the file. */
type Choices = Pick<ImportInput, 'keepsEarlier' | 'alikeRows'>;

/** Turns the selection into one import: a single file as it is, or a folder or several files combined. */
function chosenOf(files: readonly File[]): Chosen | undefined {
  const [first] = files;
  if (first === undefined || (files.length === 1 && first.webkitRelativePath === '')) return first;
  const [folder = ''] = first.webkitRelativePath.split('/');
  return {
    name: folder || t('patient.import.several', { name: first.name, count: files.length - 1 }),
    size: files.reduce((sum, { size }) => sum + size, 0),
    files: files.map((file) => ({ path: file.webkitRelativePath || file.name, file })),
  };
}

/** The state of one file's import: the user's answers, the preview and the result. */
function useImport(patient: string) {
  const take = useAction('patient.importFile', { isComplete: ({ isDone }) => isDone });
  const undo = useAction('patient.undoBrowserImport');
  const [input, setInput] = useState<ImportPreviewInput>();
  const preview = useCheck('patient.previewImport', input);
  const overview = preview.answer;
  const answers = input?.answers ?? overview?.remembered ?? {};
  const [choices, setChoices] = useState<Choices>({});
  const [isChanging, setChanging] = useState(false);
  const [report, setReport] = useState<BrowserImportReport>();
  const [undone, setUndone] = useState<UndoneImport>();
  const [earlierErrors, setEarlierErrors] = useState<readonly unknown[]>([]);
  const errors = [preview.error, take.error, undo.error].filter((error) => !earlierErrors.includes(error));
  const inspect = (next: ImportPreviewInput | undefined): void => {
    setInput(next);
    setChanging(false);
    setChoices({});
    setEarlierErrors([take.error, undo.error]);
  };
  const choose = (chosen: Chosen | undefined): void => {
    inspect(chosen && { patient, file: chosen });
    setReport(undefined);
    setUndone(undefined);
  };
  const store = async (more: Choices = {}): Promise<void> => {
    if (input === undefined || overview === undefined) return;
    const chosen = { ...choices, ...more };
    setChoices(chosen);
    const resume = report === undefined || report.isDone ? {} : { resume: report };
    const shown = overview.people.length > 0 && { people: filePersonIds(selectPeople(overview.people)) };
    const next = await take.run({ ...input, answers: { ...shown, ...answers }, ...chosen, ...resume });
    setUndone(undefined);
    if (next !== undefined) setReport(next);
  };
  const takeBack = async (before: BrowserImportReport): Promise<void> => {
    const done = await undo.run({ name: before.name, serial: before.serial });
    setUndone(done);
    setChoices({});
    if (done !== undefined) setReport(undefined);
  };
  return {
    preview,
    take,
    undo,
    errors,
    input,
    file: input?.file,
    answers,
    isChanging,
    change: () => setChanging(true),
    overview,
    report,
    undone,
    inspect,
    choose,
    store,
    takeBack,
    setUndone,
  };
}

/** Imports a file: shows a preview and any questions, stores the records, and offers to undo. */
export function ImportFile({ chart }: { chart: ChartLocation }) {
  const { patient } = chart.chartRef;
  const canUndo = patient === '';
  const one = useImport(patient);
  const { preview, take, undo, file, overview, report } = one;
  const [problems, setProblems] = useState<FieldError[]>([]);
  const submit = (): void => {
    setProblems(fieldErrorIf(file === undefined, 'import', t('patient.import.wrong.file')));
    // Enter in a field submits the form even while its button is hidden.
    if (isReady(one)) void one.store();
  };
  return (
    <Form isCompact onSubmit={submit} problems={problems}>
      {canUndo ? null : <Notice text={t('patient.import.no-undo')} />}
      <Pickers
        isDisabled={take.isRunning || undo.isRunning}
        onChoose={(files) => one.choose(chosenOf(files))}
      />
      {preview.isRunning ? <ProgressBar step={preview.step} label={t('patient.import.looking')} /> : null}
      {one.undone === undefined ? null : (
        <FocusOnMount>
          <UndoneNotice undone={one.undone} />
        </FocusOnMount>
      )}
      {overview === undefined || report !== undefined ? null : (
        <ImportPreview one={one} overview={overview} />
      )}
      {take.isRunning ? <Running step={take.step} /> : null}
      {undo.isRunning ? <ProgressBar step={undo.step} label={t('patient.import.undoing')} /> : null}
      {one.errors.map((error, i) => (
        <ErrorMessage key={i} error={error} />
      ))}
      {report === undefined || take.isRunning ? null : (
        <FocusOnMount>
          <ImportResultNotice
            report={report}
            documentCount={overview?.documentCount ?? 0}
            chartPath={chartPath(chart)}
          >
            <LateEntriesNotice chart={chart} />
          </ImportResultNotice>
        </FocusOnMount>
      )}
      <EarlierImport one={one} />
      <AlikeRows one={one} />
      <Buttons one={one} canUndo={canUndo} />
      {file === undefined ||
      preview.error !== undefined ||
      (overview?.records === 0 && overview.questions.length === 0) ? (
        <Example />
      ) : null}
      {canUndo &&
      report === undefined &&
      (file === undefined || (take.error !== undefined && !isDoubling(one) && !hasAlikeRows(one))) ? (
        <UndoLastImport />
      ) : null}
    </Form>
  );
}

/**
 * Separate pickers for files and for a folder, since a browser's dialog accepts only one kind. Using one
 * picker resets the other by changing its key.
 */
function Pickers({ isDisabled, onChoose }: { isDisabled: boolean; onChoose: (files: File[]) => void }) {
  const [keys, setKeys] = useState({ files: 0, folder: 0 });
  const choose = (other: keyof typeof keys) => (files: File[]) => {
    setKeys({ ...keys, [other]: keys[other] + 1 });
    onChoose(files);
  };
  return (
    <>
      <FileField
        key={`files-${keys.files}`}
        name="import"
        label={t('patient.import.file')}
        hint={t('patient.import.file.hint')}
        isMultiple
        isDisabled={isDisabled}
        onChoose={choose('folder')}
      />
      <FileField
        key={`folder-${keys.folder}`}
        name="import-folder"
        label={t('patient.import.folder')}
        hint={t('patient.import.folder.hint')}
        isFolder
        isDisabled={isDisabled}
        onChoose={choose('files')}
      />
    </>
  );
}

function Example() {
  return (
    <details>
      <summary>{t('patient.import.example')}</summary>
      <p>{t('patient.import.example.text')}</p>
      <pre class="source" dir="ltr" tabIndex={0} translate={false}>
        {EXAMPLE_CSV}
      </pre>
    </details>
  );
}

type ImportState = ReturnType<typeof useImport>;

const isStoppedBy = ({ take, errors }: ImportState, code: string): boolean =>
  take.error?.code === code && errors.includes(take.error);
const isDoubling = (one: ImportState): boolean => isStoppedBy(one, 'read-differently');
const hasAlikeRows = (one: ImportState): boolean => isStoppedBy(one, 'resembles-removed');

/** Offers to undo an earlier import of the file, if a question or an answer shows that it may be wrong. */
function EarlierImport({ one }: { one: ImportState }) {
  const { input, overview, report, take } = one;
  const keepBoth = (
    <Button kind="secondary" onClick={() => void one.store({ keepsEarlier: true })}>
      {t('patient.import.earlier.keep')}
    </Button>
  );
  // That import was of another file, which this one's journal cannot undo.
  if (isStoppedBy(one, 'resembles-stored')) return keepBoth;
  if (input === undefined || overview?.earlier === undefined || report !== undefined || take.isRunning)
    return null;
  const isDoubted =
    overview.questions.some(({ isBlocking }) => isBlocking) || !isPatientUnambiguous(overview, one.answers);
  if (!(isDoubted && overview.earlier.isSameFile) && !isDoubling(one)) return null;
  const onDone = (undone: UndoneImport): void => {
    one.setUndone(undone);
    one.inspect({ ...input });
  };
  return (
    <UndoEarlierImport earlier={overview.earlier} onDone={onDone}>
      {isDoubling(one) ? keepBoth : null}
    </UndoEarlierImport>
  );
}

/** Asks about rows that resemble erased or withheld readings. */
function AlikeRows({ one }: { one: ImportState }) {
  if (!hasAlikeRows(one)) return null;
  return (
    <FocusOnMount>
      <p>{t('patient.import.alike.lines', { lines: String(one.take.error?.facts['lines']) })}</p>
      <div class="actions">
        {(['same', 'new'] as const).map((alikeRows) => (
          <Button key={alikeRows} kind="secondary" onClick={() => void one.store({ alikeRows })}>
            {t(`patient.import.alike.${alikeRows}`)}
          </Button>
        ))}
      </div>
    </FocusOnMount>
  );
}

/** Shows what was found in the file, then the open questions, then the remaining details. */
function ImportPreview({ one, overview }: { one: ImportState; overview: BrowserImportOverview }) {
  const { input, answers } = one;
  if (input === undefined) return null;
  const isAsking = !one.take.isRunning && (one.isChanging || hasQuestions(overview, answers));
  const onKeep =
    input.file instanceof File ? () => one.inspect({ ...input, answers: {}, asDocument: true }) : undefined;
  const listed = overview.leftOut.reduce((sum, { about }) => sum + (about?.count ?? 1), 0);
  // After an undo, its confirmation gets the focus instead.
  const Box = one.undone === undefined ? FocusOnMount : Fragment;
  return (
    <Box>
      {/* It says that nothing has been saved, but the rows before the doubtful ones may have been. */}
      {hasAlikeRows(one) ? null : <FileOverview overview={overview} isAsking={isAsking} />}
      {overview.remembered && <Notice text={t('patient.import.remembered')} />}
      {isAsking ? (
        <ImportQuestions
          input={{ ...input, answers }}
          overview={overview}
          onAnswer={(given: ImportAnswers) => one.inspect({ ...input, answers: given })}
          onKeep={onKeep}
        />
      ) : null}
      <FileKinds kinds={overview.kinds} />
      {isAsking || one.take.isRunning || overview.tables.length === 0 ? null : (
        <FileColumns tables={overview.tables} onChange={one.change} />
      )}
      <DocumentList documents={overview.documents} count={overview.documentCount} />
      {isAsking && overview.records === 0 ? null : <SkippedRowsTable rows={overview.leftOut} />}
      {overview.leftOutCount > listed ? (
        <SummaryList
          rows={[{ label: t('patient.import.rejected'), value: numberText(overview.leftOutCount) }]}
        />
      ) : null}
    </Box>
  );
}

const isReady = ({ overview, answers, report, undo, isChanging }: ImportState): boolean =>
  !undo.isRunning &&
  !isChanging &&
  isPatientUnambiguous(overview, answers) &&
  overview !== undefined &&
  overview.records > 0 &&
  report?.isDone !== true;

function Buttons({ one, canUndo }: { one: ImportState; canUndo: boolean }) {
  const { take, undo, file, report } = one;
  const isPaused = report !== undefined && !report.isDone;
  return (
    <div class="actions">
      {(isReady(one) && !hasAlikeRows(one)) || file === undefined ? (
        <Button type="submit" isBusy={take.isRunning}>
          {t(isPaused ? 'patient.import.resume' : 'patient.import.start')}
        </Button>
      ) : null}
      {take.isRunning ? (
        <Button kind="secondary" onClick={take.stop}>
          {t('patient.import.pause')}
        </Button>
      ) : null}
      {canUndo && report?.canUndo === true && !take.isRunning ? (
        <Button kind="secondary" isBusy={undo.isRunning} onClick={() => void one.takeBack(report)}>
          {t('patient.import.undo')}
        </Button>
      ) : null}
    </div>
  );
}

function Running({ step }: { step: ReturnType<typeof useAction<'patient.importFile'>>['step'] }) {
  const label =
    step === undefined
      ? t('patient.import.running')
      : t('patient.import.progress', { done: numberText(step.done), total: numberText(step.total) });
  return <ProgressBar step={step} label={label} />;
}
