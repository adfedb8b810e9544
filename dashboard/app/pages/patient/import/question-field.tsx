import { RadiosField, SelectField, TextField, type FieldError } from '../../../design/index.ts';
import { LINE_MEANINGS, TEXT_ENCODINGS, unitName, type ImportQuestion } from '#client/clinical';
import type { TranslationKey } from '../../../i18n/catalogue-en.ts';
import { currentLocale } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { cellsText, columnName } from './column-fields.tsx';

/** What a field needs of its question. An answered line or encoding keeps its field, although nothing asks any more. */
export type Asked = Pick<ImportQuestion, 'answer' | 'key'> & Partial<ImportQuestion>;

/** The questions whose choices are always the same. */
const CHOICES: Partial<Record<Asked['answer'], readonly (readonly [string, TranslationKey])[]>> = {
  lines: LINE_MEANINGS.map((meaning) => [meaning, `patient.import.ask.lines.${meaning}`]),
  dateOrder: [
    ['dmy', 'patient.import.ask.order.day'],
    ['mdy', 'patient.import.ask.order.month'],
    ['ymd', 'patient.import.ask.order.year'],
  ],
  decimalMark: [
    ['.', 'patient.import.ask.decimalMark.point'],
    [',', 'patient.import.ask.decimalMark.comma'],
  ],
  repeats: [
    ['keep', 'patient.import.ask.repeats.keep'],
    ['merge', 'patient.import.ask.repeats.merge'],
  ],
  future: [['skip', 'patient.import.ask.future.skip']],
};

/** Asks any question but those about columns and people. */
export function QuestionField({
  question: { answer, code, key, part, samples = [], choices = [] },
  name,
  value,
  problems,
  onReply,
}: {
  question: Asked;
  name: string;
  value: string | undefined;
  problems: readonly FieldError[];
  onReply: (reply: string) => void;
}) {
  if (answer === 'columns' || answer === 'people') return null;
  const hints = [
    samples.length === 0 || answer === 'daysSince' ? '' : cellsText(samples),
    answer === 'zone' ||
    answer === 'encoding' ||
    answer === 'future' ||
    (answer === 'units' && part !== undefined)
      ? t(`patient.import.ask.${answer}.hint`)
      : '',
  ];
  const hint = hints.join(' ').trim();
  const label = t(`patient.import.ask.${code === 'sheet-unclear' ? 'sheet' : answer}`, {
    column: answer === 'lines' ? key : columnName(key),
  });
  const field = { name, label, problems, ...(hint !== '' && { hint }) };
  if (answer === 'zone') return <TextField {...field} value={value ?? ''} onInput={onReply} width="medium" />;
  if (answer === 'year')
    return <TextField {...field} value={value ?? ''} onInput={onReply} width="short" inputMode="numeric" />;
  if (answer === 'encoding') {
    const options = TEXT_ENCODINGS.map((one): { value: string; label: string } => ({
      value: one,
      label: t(`patient.import.encoding.${one}`),
    }));
    return <SelectField {...field} value={value ?? ''} onChange={onReply} options={options} />;
  }
  const offered =
    CHOICES[answer]
      ?.filter(([one]) => choices.length === 0 || choices.includes(one))
      .map(([one, text]) => ({ value: one, label: t(text) })) ??
    choices.map((one, i) => ({
      value: one,
      label: answer === 'daysSince' ? (samples[i] ?? one) : currentLocale().unit(unitName(one)),
    }));
  return <RadiosField {...field} value={value} onChange={onReply} choices={offered} />;
}
