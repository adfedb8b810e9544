import { calendarDay } from '#base';
import { useState } from 'preact/hooks';
import {
  DraftNotice,
  fieldErrorIf,
  FileField,
  Form,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { startUpload } from '../../state/uploads.ts';
import { useDraft } from '../../state/use-draft.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { dateOrToday, NowField, nowFieldErrors } from '../common/now-field.tsx';
import type { ChartLocation } from '../record/chart-location.ts';
import { UploadList } from './upload-list.tsx';

/** The largest size that a FHIR attachment's `size` field can hold. */
const BYTES_MAX = 2 ** 31 - 1;
const FILES_MAX = 32;
const TITLE_LENGTH_MAX = 120;

const titleOf = ({ name }: File): string => name.slice(0, TITLE_LENGTH_MAX);
const fieldOf = (index: number): string => (index === 0 ? 'title' : `title-${index}`);

export function AddDocument({ chart }: { chart: ChartLocation }) {
  /** Incremented to reset the file input. */
  const [round, setRound] = useState(0);
  const [files, setFiles] = useState<File[]>([]);
  const [fileDate, setFileDate] = useState<string | null>(null);
  // Files cannot be saved in a draft. `titles` holds the typed titles by file index; each defaults to the
  // file's name.
  const form = useDraft(`document:${chart.chartRef.patient}`, {
    titles: {} as Readonly<Record<number, string>>,
    date: null as string | null,
  });
  const typed = form.values.titles;
  const titles = (files.length === 0 ? [''] : files.map(titleOf)).map((name, i) => typed[i] ?? name);
  const date = form.values.date ?? fileDate;
  const [problems, setProblems] = useState<FieldError[]>([]);
  const [only] = files;
  const choose = (chosen: File[]): void => {
    setFiles(chosen);
    setProblems([]);
    // Keep a typed title only when one single file replaces another.
    if (chosen.length > 1 || files.length > 1) form.set({ titles: {} });
    // Use the file's modification date, so that choosing the file again resumes an interrupted upload in the
    // same month.
    if (chosen[0] !== undefined) setFileDate(calendarDay(chosen[0].lastModified));
  };
  const discard = (): void => {
    setRound(round + 1);
    setFiles([]);
    setFileDate(null);
    form.clear();
  };
  const send = (): void => {
    const isGood =
      only !== undefined &&
      files.length <= FILES_MAX &&
      files.every(({ size }) => size > 0 && size <= BYTES_MAX);
    const found = [
      ...(isGood ? [] : [{ field: 'file', text: t('patient.document.wrong.file') }]),
      ...titles.flatMap((title, i) =>
        fieldErrorIf(title.trim() === '', fieldOf(i), t('patient.document.wrong.name')),
      ),
      ...(date === null ? nowFieldErrors(form, 'date', date, '') : []),
      ...fieldErrorIf(date === '', 'date', t('patient.document.wrong.date')),
    ];
    setProblems(found);
    if (found.length > 0) return;
    for (const [i, file] of files.entries())
      startUpload({
        patient: chart.chartRef.patient,
        file,
        title: titles[i]?.trim() ?? '',
        date: dateOrToday(date, Date.now()),
      });
    discard();
  };
  return (
    <Form isCompact onSubmit={send} problems={problems}>
      <DraftNotice of={form} onDiscard={discard} />
      <FileField
        key={round}
        name="file"
        label={t('patient.document.file')}
        hint={t('patient.document.file.hint')}
        isMultiple
        onChoose={choose}
      />
      <Titles
        files={files}
        titles={titles}
        onChange={(i, title) => form.set({ titles: { ...typed, [i]: title } })}
      />
      <NowField
        form={form}
        name="date"
        label={t('patient.document.date')}
        value={date}
        onChange={(next) => {
          setFileDate(null);
          form.set({ date: next });
        }}
      />
      <SubmitRow label={t('patient.document.add')} />
      <UploadList chart={chart} />
    </Form>
  );
}

/** The title of each file. With several files, each field names its file. */
function Titles(props: {
  files: readonly File[];
  titles: readonly string[];
  onChange: (index: number, title: string) => void;
}) {
  const { files, titles, onChange } = props;
  return titles.map((title, i) => (
    <TextField
      key={i}
      name={fieldOf(i)}
      label={listText(
        [t('patient.document.name'), ...(titles.length > 1 ? [files[i]?.name ?? ''] : [])],
        ': ',
      )}
      {...(i === 0 ? { hint: t('patient.document.name.hint') } : {})}
      value={title}
      onInput={(next) => onChange(i, next)}
      lengthMax={TITLE_LENGTH_MAX}
    />
  ));
}
