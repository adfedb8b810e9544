/**
 * Searches the text of a chart's records on the reader's device. The node sees which records are opened, so `read` chooses
 * them without knowing the words. They stay in the chart's cache, and a second search opens nothing again.
 */
import { BoundedMap } from '#base';
import {
  displayedFiles,
  holdersOf,
  isFromMessage,
  isHl7Original,
  markedSentences,
  namesAllergy,
  ownTextOf,
  wordsOf,
  type DisplayedFile,
  type Phrase,
  type RecordContext,
  type SearchTerms,
} from '#client/clinical';
import { ClientError } from '#node/api';
import { chunks } from '../../network/collections.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { isReplaced } from '../../records/store/versions.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import { recordGaps, type ChartGap, type UnreadFile } from '../entries/gaps.ts';
import type { FoundRecords } from '../entries/source.ts';
import { readExtracts } from '../extracts/read-extracts.ts';
import { contextWithFiles, findFiles, isFilePart, isReadable } from './entry-files.ts';
import {
  matchesBesideAllergies,
  matchesText,
  readEntryText,
  readPdfs,
  shownResource,
  type EntryText,
} from './entry-text.ts';
import {
  findVisible,
  idOf,
  listTexts,
  type TextListing,
  type TextScope,
  type VisibleRecords,
} from './text-listing.ts';

/** The records that a search opens without being asked. One audit line can name as many. */
const UNASKED_MAX = 64;
/** A larger file is opened only on request, and not at all if its entry lists its words. */
const FILE_BYTES_MAX = 1024 * 1024;
const SCOPES_MAX = 4;

/**
 * The bytes that searches may add to one chart's memory. Above `records`, only the text of a large record is kept. Above
 * `total`, nothing more is read, and the rest stays unsearched.
 */
const HELD_BYTES_MAX = { records: 48 * 1024 * 1024, total: 128 * 1024 * 1024 };
const LARGE_RECORD_BYTES = 16 * 1024;

/** The state that a chart's searches share. It ends when the chart's cache is cleared. */
class TextMemory {
  /** The records that were open before the first search. Which were opened later depends on the words. */
  readonly free: ReadonlySet<string>;
  /** The listing of each scope, and the records that it opens unasked, until the chart changes. */
  readonly scopes = new BoundedMap<string, { version: string; listing: TextListing; unasked?: Hit[] }>(
    SCOPES_MAX,
  );
  /** The texts of large records that left the cache. */
  readonly released = new Map<string, EntryText>();
  /** An entry shows the names of others, so its text lasts only until the chart or its cache changes. */
  derived: { version: string; context: RecordContext; texts: WeakMap<Uint8Array, EntryText> } | undefined;
  heldBytes = 0;

  constructor(free: Iterable<string>) {
    this.free = new Set(free);
  }
}

const memories = new WeakMap<object, TextMemory>();
const vocabularies = new WeakMap<EntryText, readonly string[]>();

const isSmall = (file: DisplayedFile): boolean => isReadable(file) && file.size <= FILE_BYTES_MAX;
const isLacking = (file: DisplayedFile): boolean =>
  file.content === undefined && (file.indexed === undefined ? isReadable(file) : isSmall(file));
const bytesOf = (records: readonly OpenedRecord[]): number =>
  records.reduce((sum, { resource }) => sum + resource.length, 0);

/** One search's view of a chart's text. Create it before opening any hit, and call `read` before `match`. */
export class ChartText {
  readonly #chart: ChartRecords;
  readonly #visible: VisibleRecords;
  readonly #scope: { listing: TextListing; unasked?: Hit[] };
  readonly #memory: TextMemory;
  readonly #options: CallOptions;
  readonly #unavailable = new Map<string, Hit>();
  #texts: { readonly hit: Hit; readonly text: EntryText }[] = [];
  #unopened: Hit[] = [];
  #unreadable: Hit[] = [];
  #hasUnopenedFiles = false;

  private constructor(
    chart: ChartRecords,
    visible: VisibleRecords,
    scope: { listing: TextListing },
    memory: TextMemory,
    options: CallOptions,
  ) {
    this.#chart = chart;
    this.#visible = visible;
    this.#scope = scope;
    this.#memory = memory;
    this.#options = { ...options, onProgress: () => undefined };
  }

  static async of(chart: ChartRecords, scope: TextScope, options: CallOptions): Promise<ChartText> {
    const visible = await findVisible(chart, scope, options);
    const { opened, epoch } = chart;
    const memory = memories.get(epoch) ?? new TextMemory(opened.keys());
    memories.set(epoch, memory);
    for (const id of memory.released.keys()) if (chart.erased.has(id)) memory.released.delete(id);
    const [name, { version }] = [JSON.stringify(scope), visible];
    let known = memory.scopes.get(name);
    if (known?.version !== version) {
      known = { version, listing: await listTexts(chart, visible, scope, options) };
      memory.scopes.set(name, known);
    }
    return new ChartText(chart, visible, known, memory, options);
  }

  /** The proven listing of the scope. */
  get listed(): FoundRecords {
    return this.#visible.inScope;
  }

  /** False if an earlier search has opened all that `read` opens unasked. */
  get mayOpenRecords(): boolean {
    return this.#unread(this.#scope.unasked ?? this.#entries).length > 0;
  }

  /** Opens up to 64 records, or all with `isWhole`, and reads the text of every record that is open. */
  async read({
    isWhole = false,
    onProgress,
    heldBytesMax = HELD_BYTES_MAX,
  }: Pick<CallOptions, 'onProgress'> & {
    readonly isWhole?: boolean;
    readonly heldBytesMax?: typeof HELD_BYTES_MAX;
  } = {}): Promise<void> {
    if (isWhole) await this.#openAll(heldBytesMax, onProgress);
    else if (this.#scope.unasked) await this.#open(this.#scope.unasked);
    else this.#scope.unasked = await this.#openUnasked();
    const { released } = this.#memory;
    const records = this.#cached(this.#entries);
    const files = this.#unread(await this.#findFiles(this.#unreleased(records), isLacking));
    this.#unopened = [...this.#unread(this.#entries), ...files];
    this.#hasUnopenedFiles = files.length > 0;
    const listed = [...this.#entries, ...this.#scope.listing.binaries];
    this.#unreadable = await this.#chart.unreadable.outstandingAmong(listed, this.#options);
    const byId = new Map((await this.#withoutStaleExtracts(records)).map((one) => [idOf(one.hit), one]));
    const inScope = new Set([...this.listed.hits, ...this.#visible.extracts].map(idOf));
    const textOf = this.#textReader();
    this.#texts = [];
    for (const hit of this.#entries.filter((one) => inScope.has(idOf(one)))) {
      const record = byId.get(idOf(hit));
      const text = released.get(idOf(hit)) ?? (record && (await textOf(record)));
      if (text) this.#texts.push({ hit, text });
    }
  }

  /** The records whose text and keywords have every term. An HL7 message is left out if its report or its allergy stands for it. */
  match(terms: SearchTerms): Hit[] {
    const found = this.#texts.filter(({ text }) => matchesText(text, terms));
    const hits = found.map(({ hit }) => hit);
    const records = this.#cached(hits);
    const [matching, context] = [new Set(records.map(shownResource)), this.#memory.derived?.context];
    const allergies = [...matching].filter(
      (one) => one.resourceType === 'AllergyIntolerance' && isFromMessage(one),
    );
    const texts = new Map(found.map(({ hit, text }) => [idOf(hit), text]));
    const repeats = records.filter((record) => {
      const resource = shownResource(record);
      const text = texts.get(idOf(record.hit));
      if (!isHl7Original(resource) || text === undefined) return false;
      // Only an allergy's own entry says whether it still applies.
      if (allergies.some((one) => namesAllergy(resource, one)) && !matchesBesideAllergies(text, terms))
        return true;
      return context && holdersOf(resource, context).some((one) => matching.has(one));
    });
    const left = new Set(repeats.map(({ hit }) => idOf(hit)));
    return hits.filter((hit) => !left.has(idOf(hit)));
  }

  /** The words and keywords that were read, for correcting a misspelt query. */
  words(): Set<string> {
    const words = new Set<string>();
    for (const { text } of this.#texts) {
      const own = vocabularies.get(text) ?? wordsOf(ownTextOf(text.passages));
      vocabularies.set(text, own);
      for (const word of own) words.add(word);
      for (const keyword of text.keywords) if (/^[\p{L}\p{M}\p{N}]+$/u.test(keyword)) words.add(keyword);
    }
    return words;
  }

  /** The marked sentences of a search's results. It opens the text of a result that `read` has left unopened. */
  async sentences(
    records: readonly OpenedRecord[],
    terms: SearchTerms,
  ): Promise<Map<OpenedRecord, Phrase[]>> {
    const listed = new Set(this.#entries.map(idOf));
    const entries = records.filter(({ hit }) => listed.has(idOf(hit)));
    const files = await this.#findFiles(entries, (file) => isSmall(file) && isLacking(file));
    await this.#open(files.slice(0, UNASKED_MAX));
    const [textOf, found] = [this.#textReader(), new Map<OpenedRecord, Phrase[]>()];
    for (const record of entries) found.set(record, markedSentences((await textOf(record)).passages, terms));
    return found;
  }

  /** The current entries' files of which the search could read nothing, or only a part. */
  get unreadFiles(): UnreadFile[] {
    const current = this.#texts.filter(({ hit }) => !isReplaced(hit));
    return current.flatMap(({ hit, text }) =>
      text.unread
        .filter(({ isAbsent }) => !isAbsent || !this.#hasUnopenedFiles)
        .map(({ title, isPartly }) => ({ entry: hit, title, isPartly })),
    );
  }

  /** The reasons why a match may be missing. A record among `hits` needs no searching. */
  gaps(hits: readonly Hit[]): ChartGap[] {
    const found = new Set(hits.map(idOf));
    const isUnfound = (hit: Hit): boolean => !found.has(idOf(hit));
    const { unavailable = [], unsearched = [] } = Object.groupBy(this.#unopened.filter(isUnfound), (hit) =>
      this.#unavailable.has(idOf(hit)) ? 'unavailable' : 'unsearched',
    );
    return [
      ...recordGaps('unavailable', unavailable),
      ...recordGaps('unreadable', this.#unreadable.filter(isUnfound)),
      ...recordGaps('unsearched', unsearched),
      ...recordGaps(
        'no-text',
        this.unreadFiles.map(({ entry }) => entry),
      ),
    ];
  }

  get #entries(): Hit[] {
    const { entries, readings } = this.#scope.listing;
    return [...entries, ...readings];
  }

  #cached(hits: readonly Hit[]): OpenedRecord[] {
    const { opened } = this.#chart;
    return hits.flatMap((hit) => {
      const record = opened.get(idOf(hit));
      return record ? { ...record, hit } : [];
    });
  }

  #unread(hits: readonly Hit[]): Hit[] {
    const { erased } = this.#chart;
    return this.#chart
      .unopened(hits)
      .filter((hit) => !this.#memory.released.has(idOf(hit)) && !erased.has(idOf(hit)));
  }

  #unreleased(records: readonly OpenedRecord[]): OpenedRecord[] {
    return records.filter(({ hit }) => !this.#memory.released.has(idOf(hit)));
  }

  #findFiles(records: readonly OpenedRecord[], isWanted: (file: DisplayedFile) => boolean): Promise<Hit[]> {
    const { binaries } = this.#scope.listing;
    return findFiles(this.#chart, { entries: records, binaries }, isWanted, this.#options);
  }

  /** Only an opened entry says whether its file holds text, so half of the allowance waits for the first entries' files. */
  async #openUnasked(): Promise<Hit[]> {
    const { entries, readings } = this.#scope.listing;
    const isFree = (hit: Hit): boolean => this.#memory.free.has(idOf(hit));
    const [queue = [], signs = []] = [entries, readings].map((hits) => hits.filter((hit) => !isFree(hit)));
    const chosen = queue.splice(0, UNASKED_MAX / 2);
    await this.#open(chosen);
    let owners = [...chosen, ...entries.filter(isFree)];
    do {
      const taken = new Set(chosen.map(idOf));
      const files = (await this.#findFiles(this.#cached(owners), isSmall)).filter(
        (hit) => !isFree(hit) && !taken.has(idOf(hit)),
      );
      const room = UNASKED_MAX - chosen.length;
      owners = queue.splice(0, Math.max(0, room - files.length));
      const fit = owners.length === 0 && files.length + signs.length <= room;
      const batch = [...files, ...owners, ...(fit ? signs : [])].slice(0, room);
      await this.#open(batch);
      chosen.push(...batch);
    } while (owners.length > 0 && chosen.length < UNASKED_MAX);
    return chosen;
  }

  async #openAll(max: typeof HELD_BYTES_MAX, onProgress: CallOptions['onProgress']): Promise<void> {
    const memory = this.#memory;
    const [known, unread] = [this.#unreleased(this.#cached(this.#entries)), this.#unread(this.#entries)];
    let done = 0;
    const report = (): void => onProgress?.({ what: 'searched', done, total: unread.length });
    const fetched = new Set<string>();
    const batches = [
      ...chunks(
        known.map(({ hit }) => hit),
        UNASKED_MAX,
      ),
      ...chunks(unread, UNASKED_MAX),
    ];
    for (const batch of batches) {
      if (memory.heldBytes > max.total) break;
      const fresh = new Set(this.#unread(batch).map(idOf));
      report();
      await this.#open(batch);
      done += fresh.size;
      const [entries, files] = [this.#cached(batch), [] as OpenedRecord[]];
      // A file without a link may take a second attempt.
      for (;;) {
        const lacking = this.#unread(await this.#findFiles(entries, isLacking)).filter(
          (hit) => !fetched.has(idOf(hit)),
        );
        if (lacking.length === 0) break;
        for (const hit of lacking) fetched.add(idOf(hit));
        await this.#open(lacking);
        files.push(...this.#cached(lacking));
      }
      const context = contextWithFiles(files);
      for (const entry of entries) await readPdfs(displayedFiles(shownResource(entry), context));
      const added = entries.filter(({ hit }) => fresh.has(idOf(hit)));
      memory.heldBytes += bytesOf([...added, ...files]);
      if (memory.heldBytes <= max.records) continue;
      const hasFile = (entry: OpenedRecord): boolean =>
        displayedFiles(shownResource(entry), context).some(({ reference, content }) => reference && content);
      const large = added.filter(({ resource }) => resource.length > LARGE_RECORD_BYTES);
      await this.#release([...large, ...entries.filter(hasFile)], [...large, ...files]);
      for (const { hit } of files) fetched.delete(idOf(hit));
    }
    report();
  }

  /** Keeps the text of `entries`, and drops `records` from the chart's cache. */
  async #release(entries: readonly OpenedRecord[], records: readonly OpenedRecord[]): Promise<void> {
    const [memory, textOf] = [this.#memory, this.#textReader()];
    for (const entry of new Set(entries)) {
      const text = await textOf(entry);
      memory.released.set(idOf(entry.hit), text);
      memory.heldBytes += 2 * text.folded.length;
    }
    this.#chart.forget(records.map(({ hit }) => hit));
    memory.heldBytes -= bytesOf(records);
    memory.derived = undefined;
  }

  /** Opens what it can. */
  async #open(hits: readonly Hit[]): Promise<void> {
    const unread = this.#unread(hits).filter((hit) => !this.#unavailable.has(idOf(hit)));
    try {
      const { unavailable } = await this.#chart.openAvailable(unread, this.#options);
      for (const hit of unavailable) this.#unavailable.set(idOf(hit), hit);
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== 'not-enough-conversions') throw error;
      for (const hit of unread) this.#unavailable.set(idOf(hit), hit);
    }
  }

  /** Keeps only those extracts that the key information shows. */
  async #withoutStaleExtracts(records: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    const ids = new Set(this.#visible.extracts.map(idOf));
    const { extracts = [], others = [] } = Object.groupBy(records, ({ hit }) =>
      ids.has(idOf(hit)) ? 'extracts' : 'others',
    );
    const hits = extracts.map(({ hit }) => hit);
    return [...(await readExtracts(this.#chart, hits, others, this.#options)).records, ...others];
  }

  /** The cache may hold records that were withheld since, so only the visible ones lend their names and files. */
  #textReader(): (record: OpenedRecord) => Promise<EntryText> {
    const memory = this.#memory;
    const records = [
      ...this.#cached(this.#visible.all),
      ...[...this.#chart.opened.values()].filter(isFilePart),
    ];
    const version = `${records.length} ${this.#visible.version}`;
    if (memory.derived?.version !== version)
      memory.derived = { version, context: contextWithFiles(records), texts: new WeakMap() };
    const { context, texts } = memory.derived;
    return async (record) => {
      throwIfAborted(this.#options);
      const text = texts.get(record.resource) ?? (await readEntryText(record, context));
      texts.set(record.resource, text);
      return text;
    };
  }
}
