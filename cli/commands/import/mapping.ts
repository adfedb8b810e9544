/** Asks at a terminal what a table's columns hold, and whatever else the file leaves open. */
import {
  COLUMN_MEANINGS,
  isColumnMeaning,
  knownEncoding,
  resolveTimeZoneInput,
  unitName,
  withAnswer,
  type ImportAnswers,
  type ImportQuestion,
} from '#client/clinical';
import type { CliIo } from '../../command.ts';
import { wrapLine } from '../../terminal/text.ts';
import { columnsOf, describeQuestion, formatColumns, plainText, type ImportForm } from './questions.ts';

export type Terminal = Pick<CliIo, 'out' | 'columns'> & { readonly ask: NonNullable<CliIo['ask']> };

const TRIES_MAX = 3;

/** Each question's words, and the words for its choices if they are not the choices themselves. */
const PROMPTS: Readonly<
  Record<Exclude<ImportQuestion['answer'], 'columns'>, (key: string) => readonly [string, ...string[]]>
> = {
  encoding: () => ['In which encoding was this file saved?'],
  lines: (key) => [`What does "${key}" say about the rows below it?`],
  people: () => ['Whose readings belong in this record? Separate several with commas.'],
  units: (key) => [`In which unit is "${key}"?`],
  zone: () => ['In which time zone were these times written?'],
  year: () => ['In which year is the first row?'],
  dateOrder: () => ['Which comes first in these dates?', 'day', 'month', 'year'],
  daysSince: () => ['Which is the first date in this file?'],
  decimalMark: () => ['Which is the decimal mark?', 'point', 'comma'],
  repeats: () => ['Keep equal readings of one day apart, or merge them?'],
  future: () => ['Leave out the rows that are dated in the future?', 'yes'],
};

/**
 * Shows the columns and all questions, and then takes the answers.
 * @param preview reads the file again, because other columns or another encoding raise other questions
 * @returns the same answers if the user gave none, or `document` to keep the file as one
 */
export async function askAboutTables(
  terminal: Terminal,
  {
    name,
    form,
    answers: given,
  }: { readonly name: string; readonly form: ImportForm; readonly answers: ImportAnswers },
  preview: (answers: ImportAnswers) => Promise<ImportForm>,
): Promise<ImportAnswers | 'document'> {
  let answers = given;
  let shown = form;
  const list = form.questions.map((one) => `${wrapLine(`  ${describeQuestion(one)}`, terminal.columns)}\n`);
  terminal.out(`${name}:\n${formatColumns(form)}${list.length > 0 ? 'questions:\n' : ''}${list.join('')}`);
  const encoding = form.questions.find(({ answer }) => answer === 'encoding');
  if (encoding) {
    answers = await askOne(terminal, encoding, answers);
    if (answers.encoding !== encoding.proposed) {
      shown = await preview(answers);
      terminal.out(formatColumns(shown));
    }
  }
  const isUnread = shown.tables.length > 0 && !shown.tables.some(({ isRead }) => isRead);
  if (form.questions.length === 0 || isUnread || shown.questions.some(({ answer }) => answer === 'columns')) {
    const named = await askColumns(terminal, shown, answers);
    if (named === 'document') return named;
    if (named !== answers) shown = await preview(named);
    answers = named;
  }
  for (const question of shown.questions)
    if (question.answer !== 'encoding') answers = await askOne(terminal, question, answers);
  return answers;
}

/** One prompt names any number of columns, and accepts the proposals for the others. */
async function askColumns(
  terminal: Terminal,
  form: ImportForm,
  given: ImportAnswers,
): Promise<ImportAnswers | 'document'> {
  const columns = columnsOf(form);
  const proposals = form.questions.flatMap(({ answer, key, proposed, mayNamePerson }) =>
    answer === 'columns' && proposed !== undefined && !mayNamePerson ? [[key, proposed] as const] : [],
  );
  const accept = proposals.length > 0 ? 'Enter accepts those with "?"' : 'Enter changes nothing';
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const reply = await terminal.ask(
      `Name columns as in "2=weight, 3=ignore". ${accept}, "help" lists the meanings, and "document" keeps the file as one: `,
    );
    if (/^doc/i.test(reply.trim())) return 'document';
    const named = reply
      .split(/[,\s]+(?=\d+\s*=)/)
      .filter((part) => part.trim() !== '')
      .map((part) => {
        const [, number, meaning = ''] = /^\s*(\d+)\s*=(.*)$/.exec(part) ?? [];
        return [columns[Number(number) - 1]?.key, meaning.trim()] as const;
      });
    if (named.every(([key, meaning]) => key !== undefined && isColumnMeaning(meaning)))
      return [...proposals, ...named].reduce(
        (answers, [key = '', meaning]) => withAnswer(answers, { answer: 'columns', key }, meaning),
        given,
      );
    const meanings = `The meanings are ${COLUMN_MEANINGS.join(', ')}, or any test, as in "test: Ferritin (µg/L)".`;
    terminal.out(`${wrapLine(meanings, terminal.columns)}\n`);
  }
  return given;
}

/** An empty reply takes the proposal, or leaves the question open if there is none. */
async function askOne(
  terminal: Terminal,
  question: ImportQuestion,
  given: ImportAnswers,
): Promise<ImportAnswers> {
  const { answer, key, choices, samples, mayNamePerson } = question;
  const [text, ...words] =
    answer === 'columns' ? [`What does the column "${key}" hold?`] : PROMPTS[answer](key);
  const labels = answer === 'daysSince' ? samples : words.length > 0 ? words : choices.map(unitName);
  const here = answer === 'zone' ? Intl.DateTimeFormat().resolvedOptions().timeZone : undefined;
  const own = question.own?.length ? question.own.join(', ') : undefined;
  const proposed = own ?? here ?? (mayNamePerson ? undefined : question.proposed);
  const offered =
    answer === 'columns'
      ? ['ignore', 'person', 'specimen', '…']
      : labels.map((label) => (question.others?.includes(label) ? `${label} (somebody else)` : label));
  const hints = [
    offered.length > 1 || proposed === undefined ? offered.join('/') : '',
    proposed === undefined ? '' : `Enter for ${labels[choices.indexOf(proposed)] ?? proposed}`,
  ].filter(Boolean);
  const resolve = (reply: string): string | undefined => {
    if (answer === 'zone') return resolveTimeZoneInput(reply) === undefined ? undefined : reply;
    if (answer === 'year') return /^(?:19|20)\d\d$/.test(reply) ? reply : undefined;
    if (answer === 'encoding') return knownEncoding(reply);
    if (answer === 'columns') return isColumnMeaning(reply) ? reply : undefined;
    const typed = reply.toLowerCase();
    const fitting = choices.filter(
      (_, i) => answer !== 'people' && labels[i]?.toLowerCase().startsWith(typed),
    );
    const exact = choices.find((one, i) => [one, labels[i]].some((word) => word?.toLowerCase() === typed));
    return exact ?? (fitting.length === 1 ? fitting[0] : undefined);
  };
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const reply =
      (await terminal.ask(plainText(`${text} ${hints.length > 0 ? `[${hints.join('; ')}] ` : ''}`))).trim() ||
      proposed;
    if (reply === undefined) break;
    const parts = answer === 'people' && resolve(reply) === undefined ? reply.split(',') : [reply];
    const replies = parts.flatMap((part) => resolve(part.trim()) ?? []);
    if (replies.length === parts.length)
      return replies.reduce(
        (answers, one) => withAnswer(answers, question, answer === 'units' ? unitName(one) : one),
        given,
      );
  }
  return given;
}
