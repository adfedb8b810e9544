/**
 * Remembers how a user's tables are read, by their headings and for one chart: another patient's scale may count in pounds.
 * The answers are sealed at her node for her other devices, and on this device because the node forgets after 30 days.
 */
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

interface Remembered {
  readonly layout: string;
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
    const earlier = all.find((one) => one.layout === layout)?.answers;
    if (earlier === undefined) return {};
    if (earlier.encoding !== encoding) answers = {};
    const isDoubted = (key: string): boolean =>
      form.questions.some((one) => one.key === key && one.mayNamePerson);
    const columns = Object.entries(earlier.columns ?? {}).filter(
      ([key, meaning]) => meaning === 'person' || !isDoubted(key),
    );
    if (columns.length > 0) {
      answers = { ...answers, columns: Object.fromEntries(columns) };
      form = await preview(answers);
    }
    // An answer that nobody asks for could overrule what this file says itself.
    const answer = (before: ImportAnswers, question: ImportQuestion): ImportAnswers => {
      const reply = question.mayNamePerson ? undefined : replyIn(earlier, question);
      return reply === undefined ? before : withAnswer(before, question, reply);
    };
    return form.questions.reduce(answer, answers);
  }

  /**
   * Call after an import. The node's copy is only a convenience, so its failure is none of the import's.
   * @param isAfresh also forgets the earlier answers that were not given again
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
    const known = await this.#load();
    const before = isAfresh ? {} : known.find((one) => one.layout === layout)?.answers;
    const all = [
      { layout, atMs: Date.now(), answers: { ...before, ...Object.fromEntries(lasting) } },
      ...known.filter((one) => one.layout !== layout),
    ];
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

  /** The newest answers for each layout, newest first. */
  #load(): Promise<Remembered[]> {
    const load = async (): Promise<Remembered[]> => {
      const view = await this.#client.account.lastingView(this.#view, this.#options).catch(ignoreClientError);
      const texts = [
        view && new TextDecoder().decode(view),
        (await this.#table.list(this.#row)).get(this.#row),
      ];
      const all = texts.flatMap((text) => JSON.parse(text ?? '[]') as Remembered[]);
      const oldestFirst = all.toSorted((a, b) => a.atMs - b.atMs);
      return uniqueBy(oldestFirst, ({ layout }) => layout).toSorted((a, b) => b.atMs - a.atMs);
    };
    return (this.#loading ??= load());
  }
}

/** Identifies a kind of file by its headings. If they do not say what was measured, the words of its name count too. */
function layoutOf(tables: readonly ImportTable[], name: string): string {
  const headings = tables.map(({ columns }) => columns.map(({ heading }) => heading));
  const isVague = headings.some((row) => {
    const roles = row.map((heading) => columnRoleFor(normalizeHeading(heading)));
    return (
      row.join('') === '' || roles.includes('value') !== (roles.includes('test') || roles.includes('kind'))
    );
  });
  const words = isVague ? name.replaceAll(/^.*\/|\P{L}/gu, '') : '';
  return toHex(sha256(utf8(JSON.stringify([words, ...headings.map(String).toSorted()])))).slice(0, 32);
}

function ignoreClientError(error: unknown): undefined {
  if (!(error instanceof ClientError)) throw error;
}
