import { useRef, useState } from 'preact/hooks';
import {
  DateField,
  ErrorSummary,
  fieldErrorIf,
  FileField,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { startUpload } from '../../state/uploads.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { localNow } from '../common/parse-input.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { UploadList } from './upload-list.tsx';

/** What FHIR can name. */
const BYTES_MAX = 2 ** 31 - 1;
const FILES_MAX = 32;
const TITLE_LENGTH_MAX = 120;

const dayOf = (timeMs: number): string => localNow(timeMs).slice(0, 10);
const titleOf = ({ name }: File): string => name.slice(0, TITLE_LENGTH_MAX);
const fieldOf = (index: number): string => (index === 0 ? 'title' : `title-${index}`);

export function AddDocument({ chart }: { chart: ChartLocation }) {
  const form = useRef<HTMLFormElement>(null);
  const [files, setFiles] = useState<File[]>([]);
  /** One for each file; one before there is any. */
  const [titles, setTitles] = useState<readonly string[]>(['']);
  const [date, setDate] = useState(() => dayOf(Date.now()));
  const [problems, setProblems] = useState<FieldError[]>([]);
  const [only] = files;
  const choose = (chosen: File[]): void => {
    setFiles(chosen);
    setProblems([]);
    // Each begins with its own name, unless the person has said what the only one is.
    const [typed = ''] = titles;
    const isTyped = chosen.length === 1 && typed !== '' && (only === undefined || typed !== titleOf(only));
    setTitles(isTyped || chosen.length === 0 ? [typed] : chosen.map(titleOf));
    // The same each time that the file is chosen: an upload that was broken off is found again in its month.
    if (chosen[0] !== undefined) setDate(dayOf(chosen[0].lastModified));
  };
  const send = (event: SubmitEvent): void => {
    event.preventDefault();
    const isGood =
      only !== undefined &&
      files.length <= FILES_MAX &&
      files.every(({ size }) => size > 0 && size <= BYTES_MAX);
    const found = [
      ...(isGood ? [] : [{ field: 'file', text: t('patient.document.wrong.file') }]),
      ...titles.flatMap((title, i) =>
        fieldErrorIf(title.trim() === '', fieldOf(i), t('patient.document.wrong.name')),
      ),
      ...fieldErrorIf(date === '', 'date', t('patient.document.wrong.date')),
    ];
    setProblems(found);
    if (found.length > 0) return;
    for (const [i, file] of files.entries())
      startUpload({
        patient: chart.chartRef.patient,
        file,
        title: titles[i]?.trim() ?? '',
        date: `${date}T12:00:00Z`,
      });
    form.current?.reset();
    setFiles([]);
    setTitles(['']);
  };
  return (
    <form noValidate ref={form} onSubmit={send}>
      <ErrorSummary problems={problems} />
      <FileField
        name="file"
        label={t('patient.document.file')}
        hint={t('patient.document.file.hint')}
        isMultiple
        problems={problems}
        onChoose={choose}
      />
      <Titles files={files} titles={titles} onChange={setTitles} problems={problems} />
      <DateField
        name="date"
        label={t('patient.document.date')}
        value={date}
        onInput={setDate}
        problems={problems}
      />
      <SubmitRow label={t('patient.document.add')} />
      <UploadList chart={chart} />
    </form>
  );
}

/** What each file is; of several, the field says which one it means. */
function Titles(props: {
  files: readonly File[];
  titles: readonly string[];
  onChange: (titles: readonly string[]) => void;
  problems: readonly FieldError[];
}) {
  const { files, titles, onChange, problems } = props;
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
      onInput={(next) => onChange(titles.with(i, next))}
      problems={problems}
      lengthMax={TITLE_LENGTH_MAX}
    />
  ));
}
