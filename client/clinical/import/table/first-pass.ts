/** Reads a table once without storing anything, to find its people and all of its questions. */
import { formatUtcOffset, resolveTimeZoneInput, utcOffsetsAtLocalTime } from '../../datatypes/time-zone.ts';
import { RecordsError } from '../../records-error.ts';
import type { ImportAnswers, ParsedItem } from '../import-item.ts';
import { questionIn, withAnswer, type ImportQuestion } from '../questions.ts';
import { compareStated, statedPerson } from '../stated-person.ts';
import { EqualReadings } from './equal-readings.ts';
import { nameIn } from './inert.ts';
import { isNumber } from './proposals.ts';
import type { TableImportOptions } from './table-options.ts';
import { TablePeople } from './table-people.ts';
import { TableReader } from './table-reader.ts';
import type { TablePart } from './table-row.ts';
import { TableSurvey } from './table-survey.ts';

/** The rows that are read again with the proposed answers, and how often. Each answer may uncover another question. */
const TRIAL_ROWS_MAX = 10_000;
const TRIALS_MAX = 6;

/** Adds what the tables of one file share. */
export const forNewFile = (options: TableImportOptions): TableImportOptions => ({
  ...options,
  tablePeople: new TablePeople(),
  equalReadings: new EqualReadings(),
});

export const isUnreadable = (error: unknown): error is RecordsError =>
  error instanceof RecordsError && error.code.startsWith('no-');

export async function surveyTable(part: TablePart, options: TableImportOptions): Promise<TableSurvey> {
  let survey = await readOnce(part, options);
  const lines = await impliedLines(survey, options);
  const settled = { ...options, lines: { ...lines, ...options.lines } };
  if (Object.keys(lines).length > 0) survey = await readOnce(part, settled);
  survey.lines = settled.lines;
  let [answers, open]: [ImportAnswers, ParsedItem[]] = [settled, survey.questions];
  for (let i = 0; i < TRIALS_MAX && open.length > 0; i += 1) {
    for (const question of open.flatMap((item) => questionIn(item) ?? []))
      answers = withAnswer(answers, question, trialReply(question, answers));
    // Whether a row is in the future depends on answers that are only assumed here.
    const assumed = forNewFile({ ...options, ...answers, future: 'skip' });
    open = (await readOnce(part, assumed, TRIAL_ROWS_MAX)).questions;
    survey.followUps.push(...open.filter((item) => questionIn(item)?.code !== 'column-unknown'));
  }
  return survey;
}

/**
 * Shows the user a file's tables and questions.
 * @param later questions that an answer may raise, and that are asked only along with others
 * @throws RecordsError `table-unclear` after the questions that stop the import, if there are any
 */
export function* askFirst(
  surveys: readonly (readonly [part: string, TableSurvey])[],
  { form }: TableImportOptions,
  more: readonly ParsedItem[] = [],
  later: readonly ParsedItem[] = [],
): Generator<ParsedItem> {
  const isAnyRead = surveys.some(([, { hasHeading }]) => hasHeading);
  const stops = [...more];
  for (const [part, { tables, questions, followUps, hasHeading, stated }] of surveys) {
    const inPart = <T>(one: T): T => (part === '' ? one : { ...one, part });
    for (const table of tables) form?.show(inPart(table));
    if (questions.length > 0) form?.stated.push(...stated.values());
    // Beside a table of readings, a sheet without any is only reported.
    const asked = hasHeading || !isAnyRead ? [...questions, ...followUps] : [];
    for (const item of asked.length > 0 ? [...asked.map(inPart), ...later] : []) form?.ask(item);
    if (hasHeading) stops.push(...questions.filter((item) => questionIn(item)?.isBlocking).map(inPart));
  }
  yield* stops;
  if (stops[0]) throw new RecordsError('table-unclear', { line: stops[0].line });
}

/** Whether a title or a sheet's name has no name but the patient's. */
export const isHerName = async (text: string, { knownOf }: TableImportOptions): Promise<boolean> =>
  knownOf !== undefined &&
  nameIn(text) !== '' &&
  compareStated({ name: nameIn(text) }, await knownOf()) === 'same';

/** Her own name needs no answer, and neither do the titles of several tables once `people` has chosen among them. */
async function impliedLines({ questions, captions }: TableSurvey, options: TableImportOptions) {
  const { people = [] } = options;
  const isChosen = people.some((one) => captions.has(one));
  const lines: [string, 'ignore' | 'skip'][] = [];
  for (const { answer, key, mayNamePerson } of questions.flatMap((item) => questionIn(item) ?? []))
    if (answer !== 'lines') continue;
    else if (isChosen && captions.has(key)) lines.push([key, people.includes(key) ? 'ignore' : 'skip']);
    else if (mayNamePerson && (await isHerName(key, options))) lines.push([key, 'ignore']);
  return Object.fromEntries(lines);
}

function trialReply(question: ImportQuestion, given: ImportAnswers): string {
  const { answer, code, proposed, choices, samples } = question;
  if (proposed !== undefined) return proposed;
  if (answer !== 'columns') return choices[0] ?? (answer === 'zone' ? 'UTC' : '2000');
  if (code === 'column-unclear') return 'ignore';
  const isNamed = Object.values(given.columns ?? {}).includes('test name');
  if (samples.every(isNumber)) return isNamed || code === 'column-rival' ? 'value' : 'laboratory result';
  return isNamed || code === 'column-rival' ? 'ignore' : 'test name';
}

async function readOnce(part: TablePart, options: TableImportOptions, rowsLeft = Infinity) {
  const survey = new TableSurvey();
  // This pass compares times only with the present, so today's offset serves, and is much quicker than a place's.
  const place = resolveTimeZoneInput(options.zone ?? '');
  const nowMs = options.nowMs ?? Date.now();
  const zone = place !== undefined && { zone: formatUtcOffset(utcOffsetsAtLocalTime(place, nowMs)[0]) };
  const table = new TableReader({ ...options, part: part.name, ...zone, surveying: survey });
  const take = (items: Iterable<ParsedItem>): void => {
    for (const item of items) if (questionIn(item)) survey.questions.push(item);
  };
  try {
    reading: for await (const rows of part.rows(table.widthOf)) {
      options.signal?.throwIfAborted();
      for (const row of rows) {
        if ((rowsLeft -= 1) < 0) break reading;
        if (row.owner && statedPerson(row.owner) && options.tablePeople)
          options.tablePeople.hasStatedDetails = true;
        take(table.push(row));
      }
    }
    take(table.end());
  } catch (error) {
    // The import itself reports that there is no table.
    if (!isUnreadable(error)) throw error;
    survey.isRefused = true;
  }
  if (survey.hasHeading && !options.isKnownApp)
    survey.questions.unshift(...survey.columns.questions(options, survey.layout));
  if (!survey.hasValue) survey.questions.push(...survey.ifEmpty);
  if (!survey.hasNamedTable && survey.unnamed[0]) {
    survey.questions.push(...survey.unnamed);
    survey.hasHeading = false;
    survey.tables = survey.tables.map((one) => ({ ...one, isRead: false }));
  }
  if (survey.owner && options.tablePeople) options.tablePeople.hasStatedDetails = true;
  return survey;
}
