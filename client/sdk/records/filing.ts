/**
 * Applies the filing rule to every upload, and lets a new version keep the readers of the one that it replaces.
 *
 * A record has one slot for each compartment that can open it. A new version gets slots in its predecessor's compartments
 * as well as its own. Otherwise a colleague would keep the prescription and never see that it was stopped.
 */
import { decodeRecordHeader, equalBytes, RECORD_SLOTS_MAX, sha256, slotFor, toHex, utf8 } from '#crypto';
import {
  CATEGORIES,
  categoryOf,
  clinicalMonthOf,
  correctionOrigin,
  createRecordContext,
  filingMonthOf,
  findVersions,
  isCurrentListEntry,
  isListEntry,
  KEYWORDS_MAX,
  LIST_CATEGORIES,
  monthAt,
  MORE_WORDS_KEYWORD,
  toR4,
  versionKeyOf,
  type Resource,
} from '#client/clinical';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import { searchCompartmentsFor, searchSeedsFor } from '../search/search-compartments.ts';
import type { Hit, SearchInit } from '../search/search.ts';
import { replacesKeyword } from '../search/upheld.ts';
import { isReplaced } from '../chart/versions.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { mapConcurrently } from '../transport/concurrency.ts';
import type { OpenedRecord } from './open-record.ts';
import type { Records } from './records.ts';
import { isFiledByRule, tryParseResource } from './resource-record.ts';
import { isLabel, type QueuedRecord, type UploadInit } from './seal-and-upload.ts';

/** The compartments of a record: each of its categories and labels, in each of its months. */
export interface Placement {
  readonly categories: readonly string[];
  readonly labels: readonly string[];
  readonly months: readonly string[];
}

/** A version of a resource that is stored, or that is part of the same upload. */
interface Version {
  readonly resource: Resource | undefined;
  readonly placement: Placement;
}

/** A record's slots share its 64 search tags, so an entry that changes every month keeps only its first and latest months. */
const MONTHS_MAX = 4;
/**
 * Prefix of the keyword that lists a record's months, if it has several. The header cannot provide this list:
 * its slots can only be tested against a given month.
 */
const MONTHS_KEYWORD = 'filed:';

export const hasSeveralMonths = ({ keywords }: OpenedRecord): boolean =>
  keywords.some(({ keyword }) => keyword.startsWith(MONTHS_KEYWORD));

export class Filing {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;
  readonly #records: Records;

  constructor(connection: Connection, keyrings: Keyrings, records: Records) {
    this.#connection = connection;
    this.#keyrings = keyrings;
    this.#records = records;
  }

  /** Returns the records of an upload, in the same order, with their final compartments. */
  async place({ patient, records }: UploadInit, options: CallOptions): Promise<QueuedRecord[]> {
    const nowMs = this.#connection.clock.now();
    const drafts = records.map((record) => draftOf(record, nowMs));
    // Hand-entered current entries are corrected with `amends`. Imports and stops may name their predecessor only by id.
    const unlinked = drafts.filter(
      ({ record, resource, idKeyword }) =>
        idKeyword !== undefined &&
        record.amends === undefined &&
        (record.origin !== undefined || !isCurrentListEntry(resource, nowMs)),
    );
    const amended = await this.#amended(patient, records, options);
    const namesakes = await this.#namesakes(patient, unlinked, options);
    const drugs = prescribedDrugs(drafts, nowMs);
    return drafts.map((draft) => {
      const { record, idKeyword } = draft;
      const previous = record.amends && amended.get(toHex(record.amends.recordId));
      if (previous !== undefined) {
        const next = withSource(atEndOfChain(record), previous);
        return placed(next, correctionPlacement(draft, previous, nowMs));
      }
      if (record.amends) return atEndOfChain(record);
      if (drugs.has(draft.resource))
        return placed(record, { ...draft.placement, months: [record.month, monthAt(nowMs)] });
      const versions = namesakes.get(idKeyword) ?? [];
      return versions.length > 1 ? placed(record, importPlacement(draft, versions)) : record;
    });
  }

  /** Finds all compartments of a stored record, as far as this client has their keys. */
  async placementOf({ hit, keywords }: OpenedRecord, options: CallOptions): Promise<Placement> {
    const { patient, compartment } = hit;
    const listed = keywords.find(({ keyword }) => keyword.startsWith(MONTHS_KEYWORD))?.keyword;
    const months = distinct([...(listed?.slice(MONTHS_KEYWORD.length).split('.') ?? []), compartment.period]);
    const header = decodeRecordHeader(await this.#connection.blocks.get(hit.header, options));
    const keyring = this.#keyrings.remembered(patient);
    const held = header.slots.length === 1 ? [] : distinct(keyring.seeds.map(({ category }) => category));
    const seeds = searchSeedsFor(keyring, held, this.#keyrings.kitSerial(patient));
    const slots = searchCompartmentsFor(seeds, months).filter((one) => slotFor(header, one) >= 0);
    const found = [compartment, ...slots.map(({ name }) => name)];
    const names = distinct(found.map(({ category }) => category));
    return {
      categories: names.filter((name) => !isLabel(name)),
      labels: names.filter(isLabel),
      months: months.filter((month) => found.some(({ period }) => period === month)),
    };
  }

  /** The stored records that these records amend and inherit from, by hex id. */
  async #amended(
    patient: Uint8Array,
    records: readonly QueuedRecord[],
    options: CallOptions,
  ): Promise<Map<string, Version>> {
    const inheriting = records.filter(
      (one) => one.amends && (isFiledByRule(one) || one.labels === undefined),
    );
    let listing: Promise<readonly Hit[]> | undefined;
    const hits = await mapConcurrently(inheriting, async (record): Promise<readonly Hit[]> => {
      const { amends } = record;
      if (amends === undefined) return [];
      if (isHit(amends) && equalBytes(amends.patient, patient)) return [amends];
      listing ??= this.#find(patient, { categories: CATEGORIES }, options);
      return (await listing).filter(({ recordId }) => equalBytes(recordId, amends.recordId));
    });
    const upheld = hits.flat().filter((hit) => hit.upheld?.isErased === false);
    if (upheld.length > 0) listing ??= this.#find(patient, { categories: CATEGORIES }, options);
    const corrections = ((await listing) ?? []).filter(
      ({ corrects }) => corrects && upheld.some(({ recordId }) => equalBytes(recordId, corrects)),
    );
    const versions = await this.#open(patient, [...hits.flat(), ...corrections], options);
    // The new version also replaces the patient's correction, so it must stay visible to that correction's
    // readers.
    for (const { recordId, corrects = recordId } of corrections) {
      const [entry, added] = [versions.get(toHex(corrects)), versions.get(toHex(recordId))?.placement];
      if (entry && added)
        versions.set(toHex(corrects), { ...entry, placement: joined(entry.placement, added) });
    }
    return versions;
  }

  /**
   * Finds the versions that share a resource id with these drafts, including the drafts, grouped by id
   * keyword.
   */
  async #namesakes(
    patient: Uint8Array,
    drafts: readonly Draft[],
    options: CallOptions,
  ): Promise<Map<string | undefined, Version[]>> {
    if (drafts.length === 0) return new Map();
    const anyOf = drafts.flatMap(({ idKeyword }) => idKeyword ?? []);
    const hits = await this.#find(patient, { categories: LIST_CATEGORIES, anyOf, isByPeople: true }, options);
    const newest = hits.filter((hit) => !isReplaced(hit)).toReversed();
    const stored = await this.#open(patient, newest, options);
    const versions = [...stored.values(), ...drafts].filter(({ resource }) => idKeywordOf(resource));
    return Map.groupBy(versions, ({ resource }) => idKeywordOf(resource));
  }

  /** Finds nothing for a writer who cannot read, such as a device. */
  async #find(
    patient: Uint8Array,
    query: Pick<SearchInit, 'anyOf' | 'isByPeople'> & { categories: readonly string[] },
    options: CallOptions,
  ): Promise<readonly Hit[]> {
    const unlogged = { ...withoutProgress(options), reports: 'openings' } as const;
    try {
      return (await this.#records.search({ ...query, patient, keywords: '*' }, unlogged)).hits;
    } catch (error) {
      if (error instanceof ClientError && error.code === 'no-access') return [];
      throw error;
    }
  }

  /** Opens records without an audit line, because none of their content is returned to the caller. */
  async #open(
    patient: Uint8Array,
    hits: readonly Hit[],
    options: CallOptions,
  ): Promise<Map<string, Version>> {
    if (hits.length === 0) return new Map();
    await this.#keyrings.load(patient, options);
    const readable = hits.filter(({ compartment }) => this.#keyrings.compartment(patient, compartment));
    const unlogged = { ...withoutProgress(options), reports: 'on-disclosure' } as const;
    const { records } = await this.#records.openAvailable(readable, unlogged);
    const versions = await mapConcurrently(records, async (record) => {
      const placement = await this.placementOf(record, options);
      return [toHex(record.hit.recordId), { resource: toR4(tryParseResource(record)), placement }] as const;
    });
    return new Map(versions);
  }
}

/**
 * Assigns these compartments to a record, as far as its slots allow. Readers who lose access see that it was
 * replaced.
 */
export function placed<T extends QueuedRecord>(record: T, placement: Placement): T {
  const labels = distinct(placement.labels);
  const [category = record.category, ...categories] = distinct(placement.categories);
  const names = 1 + categories.length + labels.length;
  const room = Math.max(1, Math.min(MONTHS_MAX, Math.floor(RECORD_SLOTS_MAX / names)));
  const all = distinct(placement.months);
  const kept = all.length > room ? all.toSpliced(Math.max(1, room - 1), all.length - room) : all;
  const [month = record.month, ...months] = kept;
  const keywords = record.keywords.filter((keyword) => !keyword.startsWith(MONTHS_KEYWORD));
  if (months.length > 0) keywords.unshift(MONTHS_KEYWORD + kept.join('.'));
  return {
    ...record,
    category,
    month,
    labels,
    alsoIn: { categories, months },
    keywords: fitKeywords(keywords, names * kept.length),
  };
}

/** A record that is being prepared for upload. `resource` is parsed only where filing depends on it. */
interface Draft extends Version {
  readonly record: QueuedRecord;
  readonly idKeyword: string | undefined;
}

/** The rule is applied again here, because a record may have waited in the outbox since last month. */
function draftOf(given: QueuedRecord, nowMs: number): Draft {
  const { resource: bytes, origin, category, labels = [] } = given;
  const isNeeded = isFiledByRule(given) && (given.amends !== undefined || LIST_CATEGORIES.includes(category));
  const resource =
    isNeeded && bytes instanceof Uint8Array
      ? toR4(tryParseResource({ ...given, resource: bytes }))
      : undefined;
  const month = resource ? filingMonthOf(resource, { nowMs, isImported: origin !== undefined }) : given.month;
  const idKeyword = idKeywordOf(resource);
  const keywords = idKeyword
    ? fitKeywords([idKeyword, ...given.keywords], 1 + labels.length)
    : given.keywords;
  const record = resource ? { ...given, month, keywords } : given;
  return { record, resource, idKeyword, placement: { categories: [category], labels, months: [month] } };
}

/**
 * Finds the Medication resources to which an upload's current entries refer. They have no date, but a share
 * of those entries must include them.
 */
function prescribedDrugs(drafts: readonly Draft[], nowMs: number): Set<unknown> {
  const resources = drafts.flatMap(({ resource }) => resource ?? []);
  if (!resources.some(({ resourceType }) => resourceType === 'Medication')) return new Set();
  const context = createRecordContext(resources, { nowMs });
  return new Set(
    resources
      .filter((resource) => isCurrentListEntry(resource, nowMs))
      .flatMap((entry) => context.candidatesFor(entry['medicationReference'], entry))
      .filter(({ resourceType }) => resourceType === 'Medication'),
  );
}

const joined = (a: Placement, b: Placement): Placement => ({
  categories: distinct([...a.categories, ...b.categories]),
  labels: distinct([...a.labels, ...b.labels]),
  months: distinct([...a.months, ...b.months]),
});

/**
 * Makes a new version of an upheld record amend the patient's correction, because versions form a single
 * chain on the ledger.
 */
function atEndOfChain(record: QueuedRecord): QueuedRecord {
  const { amends, ...rest } = record;
  if (amends === undefined || !isHit(amends) || amends.upheld === undefined) return record;
  const { isErased, ...last } = amends.upheld;
  return isErased
    ? { ...rest, keywords: fitKeywords([replacesKeyword(amends.recordId), ...rest.keywords], 1) }
    : { ...rest, amends: last };
}

/**
 * Copies the predecessor's origin to a correction. The origin is needed to resolve its references and to link
 * it to other imported versions.
 */
function withSource(record: QueuedRecord, { resource: before }: Version): QueuedRecord {
  const { resource } = record;
  if (before === undefined || record.origin !== undefined || !(resource instanceof Uint8Array)) return record;
  const origin = correctionOrigin(before, toR4(tryParseResource({ resource })));
  const idKeyword = origin && idKeywordOf(before);
  return {
    ...record,
    ...(origin && { origin }),
    ...(idKeyword && { keywords: [idKeyword, ...record.keywords] }),
  };
}

/**
 * Files a correction in its predecessor's compartments, and also in any compartments that its changes call
 * for.
 */
function correctionPlacement(
  { record, resource, placement }: Draft,
  before: Version,
  nowMs: number,
): Placement {
  const { categories, months } = before.placement;
  const labels = record.labels ?? before.placement.labels;
  // `resource` is undefined if the filing rule does not apply, so keep the month that the writer chose.
  if (resource === undefined) return { ...placement, labels };
  const isRecategorised = record.category !== categoryOf(before.resource);
  // Never move a DocumentReference to another month, because its stored file is looked up in that month.
  const isRedated =
    resource.resourceType !== 'DocumentReference' &&
    clinicalMonthOf(resource) !== clinicalMonthOf(before.resource);
  return {
    labels,
    categories: isRecategorised ? [record.category, ...categories] : categories,
    months: isRedated || isCurrentListEntry(resource, nowMs) ? [record.month, ...months] : months,
  };
}

/**
 * An imported version is filed with the versions that it supersedes. A version that is already superseded is
 * filed as history.
 */
function importPlacement({ resource, placement }: Draft, versions: readonly Version[]): Placement {
  if (resource === undefined) return placement;
  let { labels, months } = placement;
  for (const other of versions.toReversed()) {
    if (other.resource === undefined || other.resource === resource) continue;
    const isLater = versions.indexOf(other) > versions.findIndex((one) => one.resource === resource);
    const { superseded } = findVersions(isLater ? [resource, other.resource] : [other.resource, resource]);
    if (superseded.has(resource)) return { ...placement, months: [clinicalMonthOf(resource)] };
    if (!superseded.has(other.resource)) continue;
    labels = [...labels, ...other.placement.labels];
    // A superseded version of the same upload goes under its clinical month.
    months = [...months, ...('record' in other ? [clinicalMonthOf(other.resource)] : other.placement.months)];
  }
  return { ...placement, labels, months };
}

/** The keyword that lets a later version of a list entry find this version without opening the whole list. */
function idKeywordOf(resource: Resource | undefined): string | undefined {
  if (!isListEntry(resource)) return undefined;
  const id = versionKeyOf(resource);
  return id === undefined ? undefined : `id:${toHex(sha256(utf8(id))).slice(0, 16)}`;
}

/**
 * Truncates the keywords to fit each slot. A record that loses some is marked, so that a word search opens
 * it.
 */
function fitKeywords(keywords: readonly string[], slots: number): string[] {
  const [room, all] = [Math.floor(KEYWORDS_MAX / slots), distinct(keywords)];
  return all.length <= room ? all : distinct([MORE_WORDS_KEYWORD, ...all]).slice(0, room);
}

const isHit = (amends: NonNullable<QueuedRecord['amends']>): amends is Hit => 'compartment' in amends;
const distinct = (names: readonly string[]): string[] => [...new Set(names)];
const withoutProgress = (options: CallOptions): CallOptions => ({ ...options, onProgress: () => undefined });
