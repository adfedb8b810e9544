/**
 * Remembers how a user's tables are read, by their headings and for one chart: another patient's scale may count in pounds.
 * The answers are sealed at her node for her other devices, and on this device because the node forgets after 30 days.
 */
import { DAY_MS } from '#base';
import { draftSlot, sha256, toHex, utf8 } from '#crypto';
import {
  columnRoleFor,
  normalizeHeading,
  replyIn,
  withAnswer,
  type ImportAnswers,
  type ImportOverview,
  type ImportQuestion,
  type ImportTable,
} from '#client/clinical';
import { ClientError } from '#node/api';
import { uniqueBy } from '../../network/collections.ts';
import { SealedTable, type OfflineStore } from '../../network/offline/offline-store.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartClient } from '../chart-client.ts';

/** The answers that hold for a kind of file. Whose it is, its year and its future rows are asked of each file. */
const LASTING = [
  'encoding',
  'columns',
  'lines',
  'units',
  'zone',
  'dateOrder',
  'daysSince',
  'decimalMark',
  'repeats',
] as const satisfies readonly (keyof ImportAnswers)[];
/** The stored text is padded to a multiple of this size, which hides the lengths of the headings. */
const PADDED_TO = 4096;
const TEXT_LENGTH_MAX = 64 * 1024;
/** A file under a new name takes the answers on which this many of the latest files agree. */
const COMPARED_FILES = 3;
/** Unchanged answers are saved again after this time, so that the node keeps them. */
const REFRESH_MS = 7 * DAY_MS;

interface Remembered {
  /** Digests of the file's headings and of its name. */
  readonly layout: string;
  readonly file: string;
  readonly atMs: number;
  readonly answers: ImportAnswers;
}

type Form = Pick<ImportOverview, 'tables' | 'questions'>;

/** @internal */
export class AnswerMemory {
  readonly #client: ChartClient;
  readonly #patient: string;
  readonly #table: SealedTable<string>;
  readonly #options: CallOptions;
  #loading: Promise<Remembered[]> | undefined;

  constructor(
    client: ChartClient,
    patient: Uint8Array,
    store: OfflineStore | undefined,
    options: CallOptions,
  ) {
    this.#client = client;
    this.#patient = toHex(patient);
    this.#table = new SealedTable(client, { store, kind: 'import answer' });
    this.#options = options;
  }

  /**
   * The earlier answers to what a file leaves open.
   * @param preview reads the file with these answers, where the caller's own have none
   */
  async recall(name: string, preview: (answers: ImportAnswers) => Promise<Form>): Promise<ImportAnswers> {
    const all = await this.#load();
    if (all.length === 0) return {};
    let form = await preview({});
    let answers: ImportAnswers = {};
    // The headings depend on the encoding.
    const encoding = all.find((one) => one.answers.encoding)?.answers.encoding;
    if (encoding !== undefined && form.questions.some(({ answer }) => answer === 'encoding')) {
      answers = { encoding };
      form = await preview(answers);
    }
    const layout = layoutOf(form.tables, name);
    const alike = all.filter((one) => one.layout === layout);
    // Two scales may write the same headings and count in different units.
    const own = alike.filter(({ file }) => file === fileOf(name));
    const earlier = (own.length > 0 ? own : alike.slice(0, COMPARED_FILES)).map((one) => one.answers);
    const agreed = (question: Pick<ImportQuestion, 'answer' | 'key'>): string | undefined => {
      const [reply, other] = new Set(earlier.flatMap((one) => replyIn(one, question) ?? []));
      return other === undefined ? reply : undefined;
    };
    if (earlier.length === 0) return {};
    if (agreed({ answer: 'encoding', key: '' }) !== encoding) answers = {};
    const isDoubted = (key: string): boolean =>
      form.questions.some((one) => one.key === key && one.mayNamePerson);
    const columns = earlier
      .flatMap((one) => Object.entries(one.columns ?? {}))
      .filter(
        ([key, meaning]) =>
          agreed({ answer: 'columns', key }) === meaning && (meaning === 'person' || !isDoubted(key)),
      );
    if (columns.length > 0) {
      answers = { ...answers, columns: Object.fromEntries(columns) };
      form = await preview(answers);
    }
    // An answer that nobody asks for could overrule what this file says itself.
    const answer = (before: ImportAnswers, question: ImportQuestion): ImportAnswers => {
      const reply = agreed(question);
      return reply !== undefined && isReusable(question, reply)
        ? withAnswer(before, question, reply)
        : before;
    };
    return form.questions.reduce(answer, answers);
  }

  /**
   * Call after an import. The node's copy is only a convenience, so its failure is none of the import's.
   * @param isAfresh also forgets this file's earlier answers that were not given again
   */
  async remember(
    name: string,
    tables: readonly ImportTable[],
    given: ImportAnswers,
    isAfresh = false,
  ): Promise<void> {
    const lasting = LASTING.flatMap((key) => (given[key] === undefined ? [] : [[key, given[key]] as const]));
    if (tables.length === 0 || (lasting.length === 0 && !isAfresh)) return;
    const layout = layoutOf(tables, name);
    const file = fileOf(name);
    const known = await this.#load();
    const before = known.find((one) => one.layout === layout && one.file === file);
    const answers = { ...(!isAfresh && before?.answers), ...Object.fromEntries(lasting) };
    const atMs = Date.now();
    if (
      before &&
      atMs - before.atMs < REFRESH_MS &&
      JSON.stringify(before.answers) === JSON.stringify(answers)
    )
      return;
    const all = [{ layout, file, atMs, answers }, ...known.filter((one) => one !== before)];
    while (JSON.stringify(all).length > TEXT_LENGTH_MAX) all.pop();
    this.#loading = Promise.resolve(all);
    const json = JSON.stringify(all);
    const text = json + ' '.repeat(PADDED_TO - (utf8(json).length % PADDED_TO));
    await this.#table.put(this.#row, text);
    await this.#client.account.keepView(this.#view, utf8(text), this.#options).catch(ignoreClientError);
  }

  get #view(): string {
    return `import-answers/${this.#patient}`;
  }

  /** The row's name must not show whose chart this is, so it is keyed. */
  get #row(): string {
    return toHex(draftSlot(this.#table.keys(), this.#view));
  }

  /** The newest answers for each file, newest first. */
  #load(): Promise<Remembered[]> {
    const load = async (): Promise<Remembered[]> => {
      const view = await this.#client.account.lastingView(this.#view, this.#options).catch(ignoreClientError);
      const texts = [
        view && new TextDecoder().decode(view),
        (await this.#table.list(this.#row)).get(this.#row),
      ];
      const all = texts.flatMap((text) => JSON.parse(text ?? '[]') as Remembered[]);
      const oldestFirst = all.toSorted((a, b) => a.atMs - b.atMs);
      return uniqueBy(oldestFirst, ({ layout, file }) => layout + file).toSorted((a, b) => b.atMs - a.atMs);
    };
    return (this.#loading ??= load());
  }
}

/** How far a specimen reaches differs from report to report. Such a question has the lines that follow as its samples. */
function isReusable({ answer, samples, proposed, mayNamePerson }: ImportQuestion, reply: string): boolean {
  if (mayNamePerson) return false;
  return answer !== 'lines' || (samples.length === 0 && (proposed !== 'specimen' || reply === 'specimen'));
}

const digestOf = (text: string): string => toHex(sha256(utf8(text))).slice(0, 16);

const fileOf = (name: string): string => digestOf(name.replace(/^.*\//, ''));

/** Identifies a kind of file by its headings. If they do not say what was measured, the words of its name count too. */
function layoutOf(tables: readonly ImportTable[], name: string): string {
  // The measures that rows name have neither a heading nor a position, and differ from file to file.
  const headings = tables.map(({ columns }) =>
    columns.flatMap(({ key, heading }) => (heading || key.startsWith('#') ? heading : [])),
  );
  const isVague = headings.some((row) => {
    const roles = row.map((heading) => columnRoleFor(normalizeHeading(heading)));
    return (
      row.join('') === '' || roles.includes('value') !== (roles.includes('test') || roles.includes('kind'))
    );
  });
  const words = isVague ? name.replaceAll(/^.*\/|\P{L}/gu, '') : '';
  return digestOf(JSON.stringify([words, ...headings.map(String).toSorted()]));
}

function ignoreClientError(error: unknown): undefined {
  if (!(error instanceof ClientError)) throw error;
}
