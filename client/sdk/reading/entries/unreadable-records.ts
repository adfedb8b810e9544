/**
 * The records of one chart that this reader cannot read, and which of them a clinician has set aside.
 *
 * A record may open for one reader and not for another: it can have one damaged capsule, or the reader's own program can
 * be at fault. Setting it aside is therefore no new version, which would hide it from everybody. It is a separate note
 * beside the record, which only those readers look for who cannot read that record.
 */
import { concatBytes, toHex } from '#crypto';
import { isClinicianKind } from '#client/clinical';
import { ClientError } from '#node/api';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { compartmentText } from '../../records/search/search-compartments.ts';
import type { Hit } from '../../records/search/search.ts';
import { FILE_PART_KEYWORD } from '../../records/search/tag-match.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { distinct } from '../../records/store/placement.ts';
import type { UploadRecord } from '../../records/store/seal-and-upload.ts';
import { isMalformed, isReplaced } from '../../records/store/versions.ts';
import type { ChartSource, OpenedRecords } from './source.ts';

export const SET_ASIDE_KEYWORD = 'type:set-aside';
const ID_BYTES = 32;
export const SET_ASIDE_RECORDS_MAX = 4096;

const idOf = ({ recordId }: Hit): string => toHex(recordId);

/** The note that sets aside these records of one category and month. It is unlisted, so earlier releases never meet it. */
export const setAsideNote = (
  { category, period }: Pick<Hit['compartment'], 'category' | 'period'>,
  hits: readonly Pick<Hit, 'recordId'>[],
): UploadRecord => ({
  resource: concatBytes(...hits.map(({ recordId }) => recordId)),
  mediaType: 'application/octet-stream',
  category,
  month: period,
  keywords: [SET_ASIDE_KEYWORD, FILE_PART_KEYWORD],
  isUnlisted: true,
  labels: [],
});

export class UnreadableRecords {
  readonly #source: ChartSource;
  /** The hit by which each record failed, by hex id. */
  readonly #hits = new Map<string, Hit>();
  /** The note that sets a record aside, by that record's hex id. */
  readonly #notes = new Map<string, Hit>();
  readonly #readNotes = new Set<string>();

  constructor(source: ChartSource) {
    this.#source = source;
  }

  /** The hit of a record that an opening has found to be unreadable. */
  get(id: Uint8Array): Hit | undefined {
    return this.#hits.size === 0 ? undefined : this.#hits.get(toHex(id));
  }

  /** Whether this hit has failed before. A checkpoint may have named another compartment than a search does. */
  has({ recordId, compartment }: Hit): boolean {
    const failed = this.get(recordId);
    return failed !== undefined && compartmentText(failed.compartment) === compartmentText(compartment);
  }

  /** The note that sets an unreadable record aside, as of the last `outstanding`. */
  noteOf(id: Uint8Array): Hit | undefined {
    return this.get(id) && this.#notes.get(toHex(id));
  }

  /** Those of these hits that are current and were set aside, as of the last `outstanding`. */
  setAside(hits: readonly Hit[]): Hit[] {
    return hits.filter((hit) => this.has(hit) && !isReplaced(hit) && this.#notes.has(idOf(hit)));
  }

  /** Remembers the outcome of an opening. */
  add({ records, unreadable }: Pick<OpenedRecords, 'records' | 'unreadable'>): void {
    for (const record of records)
      if (isMalformed(record)) this.#hits.set(idOf(record.hit), record.hit);
      else if (this.#hits.size > 0) this.#hits.delete(idOf(record.hit));
    for (const hit of unreadable) this.#hits.set(idOf(hit), hit);
  }

  clear(): void {
    this.#hits.clear();
    this.#notes.clear();
    this.#readNotes.clear();
  }

  /** Returns those of these unreadable records that a reader must be told about: the current ones that are not set aside. */
  async outstanding(hits: readonly Hit[], options: CallOptions): Promise<Hit[]> {
    const isOutstanding = (hit: Hit): boolean => !isReplaced(hit) && !this.#notes.has(idOf(hit));
    const open = hits.filter(isOutstanding);
    if (open.length > 0) for (const note of await this.#openNewNotes(open, options)) this.#read(note);
    return open.filter(isOutstanding);
  }

  /** Like `outstanding`, for hits of which only some have failed to open. */
  async outstandingAmong(hits: readonly Hit[], options: CallOptions): Promise<Hit[]> {
    return await this.outstanding(
      hits.filter((hit) => this.has(hit)),
      options,
    );
  }

  async #openNewNotes(hits: readonly Hit[], given: CallOptions): Promise<readonly OpenedRecord[]> {
    const options = unlogged(given);
    const query = {
      categories: distinct(hits.map(({ compartment }) => compartment.category)),
      months: distinct(hits.map(({ compartment }) => compartment.period)),
      keywords: [SET_ASIDE_KEYWORD],
      sinceMs: hits.reduce((first, { timeMs }) => Math.min(first, timeMs), Infinity),
      isByPeople: true,
    };
    try {
      const found = await this.#source.search(query, options);
      const fresh = found.hits.filter((hit) => !this.#readNotes.has(idOf(hit)));
      if (fresh.length === 0) return [];
      const { records, unreadable } = await this.#source.open(fresh, options, true);
      for (const hit of [...unreadable, ...records.map((record) => record.hit)])
        this.#readNotes.add(idOf(hit));
      return records;
    } catch (error) {
      if (error instanceof ClientError && error.code === 'no-access') return [];
      throw error;
    }
  }

  #read({ hit, writerRole, resource }: OpenedRecord): void {
    if (!isClinicianKind(writerRole) || resource.length > SET_ASIDE_RECORDS_MAX * ID_BYTES) return;
    for (let at = 0; at < resource.length; at += ID_BYTES)
      this.#notes.set(toHex(resource.subarray(at, at + ID_BYTES)), hit);
  }
}
