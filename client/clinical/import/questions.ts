/** An import's questions about a file's tables, and how a reply becomes part of `ImportAnswers`. */
import { TEXT_ENCODINGS } from '../streams/text-decoding.ts';
import type { ImportAnswers, ParsedItem, RejectCode } from './import-item.ts';
import { COLUMN_MEANINGS } from './table/column-names.ts';
import { SPREADSHEET_EPOCHS } from './table/serial-date.ts';
import type { StatedCount } from './stated-person.ts';
import { lookupOwn } from '../resource.ts';

/** A table of a file, as the import reads it with the answers so far. */
export interface ImportTable {
  /** The sheet, list or archive member that holds it. */
  readonly part?: string;
  readonly line: number;
  /** The first lines above it. */
  readonly titles: readonly string[];
  /** False until it has a column of dates and a column of values. */
  readonly isRead: boolean;
  readonly columns: readonly {
    /** The column's key in `ImportAnswers.columns`. */
    readonly key: string;
    /** Empty if the column has none. */
    readonly heading: string;
    readonly samples: readonly string[];
    /** The meaning it is read with. Omitted if its heading is not understood, and the user has not named it. */
    readonly meaning?: string;
    /** Its probable content, if it has no meaning. Nothing is read by this guess. */
    readonly proposed?: string;
  }[];
}

/** Something that the user must say before a table can be read whole. */
export interface ImportQuestion {
  /** The member of `ImportAnswers` that answers it. */
  readonly answer: (typeof QUESTIONS)[keyof typeof QUESTIONS][0];
  /** Why it is asked. */
  readonly code: keyof typeof QUESTIONS;
  /** The key of the column, the text of the line, or the name of the sheet that raises it. */
  readonly key: string;
  readonly line: number;
  readonly part?: string;
  /** Some cells that raise it. For `daysSince`, the first date as each choice reads it. */
  readonly samples: readonly string[];
  /** The replies that `withAnswer` takes. Empty for a zone or a year. */
  readonly choices: readonly string[];
  /** The likeliest reply, if there is one. It is never used unless the user gives it. */
  readonly proposed?: string;
  /** Whether none of the table is stored meanwhile. Otherwise only the values concerned are left out. */
  readonly isBlocking: boolean;
  /** For `people` in a preview: the choices that match the patient, and those that name somebody else. */
  readonly own?: readonly string[];
  readonly others?: readonly string[];
  /** Whether the reply may decide whose readings these are. Such a reply is never remembered. */
  readonly mayNamePerson?: true;
}

const QUESTIONS = {
  'encoding-unknown': ['encoding', TEXT_ENCODINGS],
  'column-unknown': ['columns', COLUMN_MEANINGS],
  'column-unclear': ['columns', COLUMN_MEANINGS],
  'column-rival': ['columns', COLUMN_MEANINGS],
  'line-unclear': ['lines'],
  'sheet-unclear': ['lines', ['ignore', 'skip']],
  'decimal-unclear': ['decimalMark', ['.', ',']],
  'repeat-unclear': ['repeats', ['keep', 'merge']],
  future: ['future', ['skip']],
  'person-missing': ['people'],
  'unit-missing': ['units'],
  'zone-missing': ['zone'],
  'year-missing': ['year'],
  'date-order-missing': ['dateOrder', ['dmy', 'mdy', 'ymd']],
  'date-number': ['daysSince', SPREADSHEET_EPOCHS.map(String)],
} as const satisfies Partial<Record<RejectCode, readonly [keyof ImportAnswers, (readonly string[])?]>>;

/** The questions that leave out only their own values. */
const PARTIAL = /-missing$|^date-number$/;
const TABLES_MAX = 20;
const QUESTIONS_MAX = 200;

type Asked = Pick<ImportQuestion, 'answer' | 'key'>;

/** Adds a reply to the answers. For `people`, call it once for each person who is chosen. */
export function withAnswer(answers: ImportAnswers, { answer, key }: Asked, reply: string): ImportAnswers {
  if (answer === 'columns' || answer === 'lines')
    return { ...answers, [answer]: { ...answers[answer], [key]: reply } };
  if (answer === 'people') return { ...answers, people: [...new Set(answers.people).add(reply)] };
  if (answer === 'units') {
    const others = answers.units?.filter(({ measure }) => measure !== key) ?? [];
    return { ...answers, units: [...others, { measure: key, unit: reply }] };
  }
  return { ...answers, [answer]: answer === 'year' || answer === 'daysSince' ? Number(reply) : reply };
}

/** The reply that these answers give to a question. Undefined for `people`, which can have several. */
export function replyIn(answers: ImportAnswers, { answer, key }: Asked): string | undefined {
  if (answer === 'columns' || answer === 'lines') return lookupOwn<string>(answers[answer] ?? {}, key);
  if (answer === 'units') return answers.units?.find(({ measure = key }) => measure === key)?.unit;
  return answer === 'people' ? undefined : answers[answer]?.toString();
}

const isAsked = (code: RejectCode): code is keyof typeof QUESTIONS => Object.hasOwn(QUESTIONS, code);

/** The question that a rejection raises, if an answer would resolve it. */
export function questionIn(item: ParsedItem): ImportQuestion | undefined {
  if (item.kind !== 'reject' || !isAsked(item.code)) return undefined;
  const { code, line, part, about: { column: key = '', choices = [], samples = [], proposed } = {} } = item;
  // An unread column, or a row that is skipped as the user said, is only reported.
  if ((code === 'column-unknown' || code === 'future') && samples.length === 0) return undefined;
  const [answer, fixed] = QUESTIONS[code];
  return {
    answer,
    code,
    key,
    line,
    ...(part && { part }),
    samples: answer === 'daysSince' ? choices : samples,
    // A year of four figures shows where it stands.
    choices: (fixed ?? choices).filter((one) => one !== 'ymd' || !/\d{4}/.test(samples.join())),
    ...(proposed !== undefined && { proposed }),
    ...(item.about?.mayNamePerson && { mayNamePerson: true }),
    isBlocking: !PARTIAL.test(code),
  };
}

/** Collects the tables and questions of a file. One answer serves all its tables, so each question is listed once. */
export class ImportForm {
  /** The people of the tables that have questions, so that the user can be asked about them at the same time. */
  readonly stated: StatedCount[] = [];
  readonly #tables = new Map<string, ImportTable>();
  readonly #questions = new Map<string, ImportQuestion>();

  /** The first tables with different headings; those that are read come first. */
  get tables(): ImportTable[] {
    return [...this.#tables.values()].toSorted((a, b) => Number(b.isRead) - Number(a.isRead));
  }

  get questions(): ImportQuestion[] {
    return [...this.#questions.values()];
  }

  show(table: ImportTable): void {
    const id = JSON.stringify(table.columns.map(({ key }) => key));
    const alike = this.tables.filter(({ isRead }) => isRead === table.isRead);
    if (!this.#tables.has(id) && alike.length < TABLES_MAX) this.#tables.set(id, table);
  }

  ask(item: ParsedItem): void {
    const question = questionIn(item);
    if (question === undefined || this.#questions.size >= QUESTIONS_MAX) return;
    const { answer, key, choices } = question;
    const about = answer === 'people' ? choices : /^(?:columns|lines|units)$/.test(answer) ? [key] : [];
    const id = JSON.stringify([answer, ...about]);
    // A column that seemed only to group the rows may turn out to have a meaning.
    const isBetter = question.code === 'column-unknown' && this.#questions.get(id)?.proposed === 'ignore';
    if (!this.#questions.has(id) || (isBetter && question.proposed)) this.#questions.set(id, question);
  }
}
