import { toHex } from '#crypto';
import { readRestartHeight, stateKeys } from '#consensus/ledger';
import { CATEGORIES, KEY_INFORMATION_CATEGORIES, KEY_INFORMATION_KEYWORDS } from '#client/clinical';
import { findDocumentOriginals } from '../records/document-originals.ts';
import type { OpenedRecord } from '../records/open-record.ts';
import type { UploadRecord } from '../records/seal-and-upload.ts';
import type { Hit, SearchInit, SearchResult } from '../search/search.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { EMERGENCY_COMPARTMENT, type EmergencyDependencies } from './compartment.ts';
import {
  isOmittedFromSummary,
  newestSummary,
  nextSummary,
  SUMMARY_KEYWORD,
  SUMMARY_SOURCE_CATEGORIES,
  summaryWithout,
  type SummaryInit,
} from './summary-document.ts';

/** A hospital stay leaves thousands of these, and a summary shows none. */
const SINGLE_DOSES = ['type:medicationadministration'];

type SourceQuery = Pick<SearchInit, 'anyOf' | 'completeFromHeight'> & {
  categories: readonly string[];
  keywords?: string;
};

/** Reads a patient's key information and writes her emergency summary anew when that has changed. */
export class SummaryWriter {
  readonly #parts: EmergencyDependencies;
  /** The records behind the last summary, by id, so that the next change opens only what is new. */
  #opened = new Map<string, OpenedRecord>();

  constructor(parts: EmergencyDependencies) {
    this.#parts = parts;
  }

  /** Whether one of the patient's devices has keys to write allergies, medication or conditions. */
  hasClinicalDevice(patient: Uint8Array): boolean {
    const { devices } = this.#parts.keyrings.remembered(patient);
    return devices.some(({ categories }) =>
      categories.some((one) => SUMMARY_SOURCE_CATEGORIES.includes(one)),
    );
  }

  /**
   * @returns how many records it wrote, and whether the summary is now sure to leave nothing out
   * @throws ClientError, RecordsError
   */
  async write(patient: Uint8Array, options: CallOptions): Promise<{ written: number; isComplete: boolean }> {
    const init = await this.#read(patient, options);
    const id = await this.#store(patient, nextSummary(init), options);
    return { written: id ? 1 : 0, isComplete: init.isComplete && !init.sources.some(isOmittedFromSummary) };
  }

  /** Writes a summary without these records and returns its id, or undefined if it would lose anything else. */
  async replace(
    patient: Uint8Array,
    without: readonly Uint8Array[],
    options: CallOptions,
  ): Promise<Uint8Array | undefined> {
    const ids = new Set(without.map((id) => toHex(id)));
    const init = await this.#read(patient, options);
    for (const id of ids) this.#opened.delete(id);
    return await this.#store(patient, summaryWithout(init, ids), options);
  }

  async #store(
    patient: Uint8Array,
    summary: UploadRecord | undefined,
    options: CallOptions,
  ): Promise<Uint8Array | undefined> {
    return (
      summary && (await this.#parts.uploader.upload({ patient, records: [summary] }, options))[0]?.recordId
    );
  }

  async #read(patient: Uint8Array, options: CallOptions): Promise<SummaryInit> {
    // A patient who started a new record has given up the earlier one, so the summary covers the new record.
    const { get } = await this.#parts.connection.state.read([stateKeys.keyringRestart(patient)], options);
    const completeFromHeight = readRestartHeight(get, patient);
    const find = (wanted: SourceQuery) => this.#find(patient, { ...wanted, completeFromHeight }, options);
    const summaries = await find({ categories: [EMERGENCY_COMPARTMENT.category], keywords: SUMMARY_KEYWORD });
    const byKeyword = await find({ categories: KEY_INFORMATION_CATEGORIES, anyOf: KEY_INFORMATION_KEYWORDS });
    const byCategory = await find({ categories: SUMMARY_SOURCE_CATEGORIES });
    const doses = new Set((await find({ categories: ['medication'], anyOf: SINGLE_DOSES })).hits.map(idOf));
    const hits = [...byKeyword.hits, ...byCategory.hits.filter((hit) => !doses.has(idOf(hit)))];
    const records = await this.#open([...summaries.hits, ...hits], options);
    const originals = await findDocumentOriginals(records, async (query) => (await find(query)).hits);
    const opened = [...records, ...(await this.#open(originals, options))];
    this.#opened = new Map(opened.map((record) => [idOf(record.hit), record]));
    const isSummary = ({ hit }: OpenedRecord): boolean =>
      hit.compartment.category === EMERGENCY_COMPARTMENT.category;
    const sources = opened.filter((record) => !isSummary(record));
    const isComplete = summaries.complete && byKeyword.complete && byCategory.complete;
    const before = newestSummary(opened.filter(isSummary));
    return { patient, sources, isComplete, before, timeMs: this.#parts.connection.clock.now() };
  }

  async #find(
    patient: Uint8Array,
    wanted: SourceQuery,
    options: CallOptions,
  ): Promise<Pick<SearchResult, 'hits' | 'complete'>> {
    const isByPeople = !this.hasClinicalDevice(patient);
    // A search of all categories is the quickest: it stops trying months as soon as every record is accounted for.
    const categories = isByPeople ? CATEGORIES : wanted.categories;
    const init = { patient, keywords: '*', ...wanted, isByPeople, categories };
    const { hits, complete } = await this.#parts.records.search(init, options);
    return {
      hits: hits.filter(({ compartment }) => wanted.categories.includes(compartment.category)),
      complete,
    };
  }

  /** Opens the newest versions among the hits, each once. */
  async #open(hits: readonly Hit[], options: CallOptions): Promise<OpenedRecord[]> {
    const newest = new Map(hits.filter(({ amendedBy }) => amendedBy === null).map((hit) => [idOf(hit), hit]));
    const known = new Map([...this.#opened].filter(([id]) => newest.has(id)));
    const fresh = [...newest.values()].filter((hit) => !known.has(idOf(hit)));
    if (fresh.length > 0)
      for (const record of await this.#parts.records.openAll(fresh, options))
        known.set(idOf(record.hit), record);
    return [...newest.keys()].flatMap((id) => known.get(id) ?? []);
  }
}

const idOf = ({ recordId }: Hit): string => toHex(recordId);
