/** Shows a file's columns and open questions, with the options that answer them. */
import {
  rejectText,
  replyIn,
  unitName,
  type ImportAnswers,
  type ImportOverview,
  type ImportQuestion,
  type ImportTable,
} from '#client/clinical';
import { shellWord, wrapLine } from '../../terminal/text.ts';

export type ImportForm = Pick<ImportOverview, 'tables' | 'questions'>;
export type TableColumn = ImportTable['columns'][number];

const CELL_LENGTH_MAX = 32;

const OPTIONS: Readonly<Record<ImportQuestion['answer'], string>> = {
  encoding: '--encoding',
  columns: '--column',
  lines: '--line',
  people: '--about',
  units: '--unit',
  zone: '--zone',
  year: '--year',
  dateOrder: '--date-order',
  daysSince: '--days-since',
  decimalMark: '--decimal-mark',
  repeats: '--repeats',
  future: '--future',
};

/** A file's own text, without the control characters that could manipulate the terminal. */
export const plainText = (text: string): string => text.replaceAll(/\p{Cc}/gu, ' ');

/** Quotes an option's value, so that a heading stays text when it is pasted into a shell. */
export function quoted(value: string): string {
  const text = plainText(value);
  if (/^[\w+./:-]+$/.test(text) && /\w/.test(text)) return text;
  return /["$`\\!]/.test(text) ? shellWord(text) : `"${text}"`;
}

export function optionFor({ answer, key }: Pick<ImportQuestion, 'answer' | 'key'>, reply: string): string {
  const isKeyed = key !== '' && (answer === 'columns' || answer === 'lines' || answer === 'units');
  const value = answer === 'units' ? unitName(reply) : reply;
  return `${OPTIONS[answer]} ${quoted(isKeyed ? `${key}=${value}` : value)}`;
}

/** The options that give these answers. */
export function optionsOf(answers: ImportAnswers): string[] {
  const keys: Partial<Record<ImportQuestion['answer'], string[]>> = {
    columns: Object.keys(answers.columns ?? {}),
    lines: Object.keys(answers.lines ?? {}),
    units: answers.units?.map(({ measure = '' }) => measure) ?? [],
  };
  return (Object.keys(OPTIONS) as ImportQuestion['answer'][]).flatMap((answer) =>
    (keys[answer] ?? ['']).flatMap((key) => {
      const reply = replyIn(answers, { answer, key });
      return reply === undefined ? [] : optionFor({ answer, key }, reply);
    }),
  );
}

/** The replies that are worth listing, the likeliest first. One in capitals is for the user to fill in. */
export function likelyReplies({ answer, code, choices, proposed }: ImportQuestion): string[] {
  const usual: Partial<Record<typeof answer, readonly string[]>> = {
    columns:
      code === 'column-unclear'
        ? ['ignore', 'person', 'specimen']
        : proposed
          ? ['ignore']
          : ['MEANING', 'ignore'],
    encoding: [],
    zone: [Intl.DateTimeFormat().resolvedOptions().timeZone],
    year: proposed === undefined ? ['YYYY'] : [],
  };
  return [...new Set([proposed ?? [], usual[answer] ?? choices].flat())];
}

/** A question as `--json` prints it: with the alternative options that answer it. */
export const questionJson = (question: ImportQuestion) => ({
  ...question,
  options: likelyReplies(question).map((reply) => optionFor(question, reply)),
});

/** The columns of all tables. An answer applies to each column with its key, so a key is listed once. */
export const columnsOf = ({ tables }: ImportForm): TableColumn[] => [
  ...new Map(tables.flatMap(({ columns }) => columns).map((column) => [column.key, column])).values(),
];

export function describeQuestion({
  answer,
  code,
  key,
  line,
  part,
  samples,
  choices,
}: ImportQuestion): string {
  const place = [
    part,
    key === '' ? (answer === 'future' ? `line ${line}` : !part && 'The file') : `"${key}"`,
  ];
  const text = rejectText(code, { choices: answer === 'daysSince' ? samples : choices });
  const cells = answer === 'daysSince' || samples.length === 0 ? '' : ` (${samples.join(' | ')})`;
  return plainText(`${place.filter(Boolean).join(', ')} ${text}${cells}`);
}

/** Lists the columns by number, with some of their cells and what they are read as. */
export function formatColumns(form: ImportForm): string {
  const cut = (text: string): string =>
    plainText(text.length > CELL_LENGTH_MAX ? `${text.slice(0, CELL_LENGTH_MAX - 1)}…` : text);
  const isAsked = (key: string): boolean =>
    form.questions.some((one) => one.key === key && !one.mayNamePerson);
  const rows = columnsOf(form).map(({ key, samples, meaning, proposed }, i) => [
    String(i + 1),
    cut(key),
    cut(samples.join(' | ')),
    plainText(meaning ?? (proposed !== undefined && isAsked(key) ? `${proposed}?` : 'not read')),
  ]);
  if (rows.length === 0) return '';
  const table = [['', 'column', 'first cells', 'read as'], ...rows];
  const widths = [0, 1, 2].map((at) => Math.max(...table.map((row) => row[at]?.length ?? 0)));
  const titles = form.tables.flatMap((one) => one.titles).map((title) => `  title: ${plainText(title)}\n`);
  const lines = table.map((row) => `  ${row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join('  ')}\n`);
  return [...new Set(titles), ...lines].join('');
}

/** Everything that a script must be told about a file, and the options that tell it. */
export function formatOpenQuestions(name: string, form: ImportForm, width: number | undefined): string {
  const lines = form.questions.flatMap((question) => [
    wrapLine(`  ${describeQuestion(question)}`, width),
    `    ${questionJson(question).options.join(' or ')}`,
  ]);
  const proposals = form.questions.flatMap((one) =>
    one.proposed === undefined || one.mayNamePerson ? [] : optionFor(one, one.proposed),
  );
  const rest = proposals.length < form.questions.length ? ', and an option for each other question' : '';
  return [
    `${name} has open questions:\n${formatColumns(form)}${lines.join('\n')}\n`,
    proposals.length > 1 ? `If the proposals are right, add these${rest}:\n  ${proposals.join(' ')}\n` : '',
  ].join('');
}
