/**
 * Tells filing what an import knows about the stored versions of its resources, so that a correction gets the readers of
 * its predecessor. Filing finds those with an id keyword itself, but a first import need not pay for that search.
 */
import { toHex } from '#crypto';
import {
  at,
  isListEntry,
  LIST_CATEGORIES,
  textOf,
  toR4,
  versionKeyOf,
  warningListOf,
  type Resource,
} from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import type { RecordQuery } from '../../reading/entries/source.ts';
import type { Hit } from '../../records/search/search.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { UploadInit, UploadRecord } from '../../records/store/seal-and-upload.ts';
import {
  codeKeywordIn,
  idKeywordOf,
  isFollowedImport,
  TAGGED_KEYWORD,
} from '../../records/store/version-keywords.ts';
import { isReplaced, parseRecordResource } from '../../records/store/versions.ts';

/**
 * The untagged records that one import may open. Most resources of a first import may have a later version number, but few
 * say that they were corrected.
 */
const OPENED_MAX = { corrected: 1_024, numbered: 64 };

export class EarlierVersions {
  readonly #chart: ChartRecords;
  readonly #options: CallOptions;
  /** The results of searches. An import adds no untagged record that could be a version, so they stay valid. */
  readonly #found = new Map<string, readonly Hit[]>();
  /** The hex ids of the untagged records that were opened, and those records by `versionKeyOf`. */
  readonly #opened = new Set<string>();
  readonly #byKey = new Map<string, Hit[]>();
  /** The id keywords of this import's resources so far. */
  readonly #seen = new Set<string>();
  #isFirstImport: boolean | undefined;

  constructor(chart: ChartRecords, options: CallOptions) {
    this.#chart = chart;
    // The caller is shown nothing, so there is no audit line.
    this.#options = { ...options, reports: 'on-disclosure' };
  }

  /** Call it before each batch is stored. */
  async find(records: readonly UploadRecord[]): Promise<UploadInit['earlier']> {
    const events = records.flatMap((record) => {
      const resource = toR4(tryParseResource(record));
      return resource && isFollowedImport(resource) && !isListEntry(resource) ? { record, resource } : [];
    });
    if (events.length === 0) return undefined;
    this.#isFirstImport ??= (await this.#search({ anyOf: [TAGGED_KEYWORD] })).every(({ compartment }) =>
      LIST_CATEGORIES.includes(compartment.category),
    );
    // Earlier releases gave the id keyword to directives and alerts, whose end may have little more than its id.
    const ids = (this.#isFirstImport ? events : []).flatMap(({ record, resource }) =>
      record.category === 'other' || warningListOf(resource) ? [] : (idKeywordOf(resource) ?? []),
    );
    const absent = new Set(ids.filter((id) => !this.#seen.has(id)));
    for (const id of ids) this.#seen.add(id);
    return { absent, untagged: await this.#findUntagged(events) };
  }

  /** Finds the versions without an id keyword, such as the results that release 0.5.0 imported. */
  async #findUntagged(events: readonly { record: UploadRecord; resource: Resource }[]): Promise<Hit[]> {
    const later = events
      .map((one) => ({ ...one, limit: limitFor(one.resource) }))
      .filter(({ limit }) => limit > 0);
    const versions: Hit[] = [];
    for (const { record, resource, limit } of later.toSorted((a, b) => b.limit - a.limit)) {
      const room = limit - this.#opened.size;
      const candidates = room > 0 ? await this.#candidates(record, resource) : [];
      await this.#open(
        candidates.filter(({ recordId }) => !this.#opened.has(toHex(recordId))).slice(0, room),
      );
      versions.push(...(this.#byKey.get(versionKeyOf(resource) ?? '') ?? []));
    }
    return versions;
  }

  /** The untagged records of the same type that have the same month or code, or all of them if there is no code. */
  async #candidates({ keywords, month }: UploadRecord, { resourceType }: Resource): Promise<readonly Hit[]> {
    const all = await this.#untagged(resourceType);
    const code = codeKeywordIn(keywords);
    if (all.length === 0) return [];
    const sameMonth = all.filter(({ compartment }) => compartment.period === month);
    return [...new Set([...sameMonth, ...(await this.#untagged(resourceType, code))])];
  }

  async #untagged(type: string, code?: string): Promise<readonly Hit[]> {
    const name = `${type} ${code}`;
    const known = this.#found.get(name);
    if (known) return known;
    const find = (query: RecordQuery): Promise<readonly Hit[]> =>
      this.#search({ ...query, keywords: [`type:${type}`] });
    const all = code === undefined ? await find({}) : await this.#untagged(type);
    const matching = all.length === 0 ? [] : await find({ anyOf: [code ?? TAGGED_KEYWORD] });
    const ids = new Set(matching.map(({ recordId }) => toHex(recordId)));
    const hits = all.filter(
      (hit) => !isReplaced(hit) && ids.has(toHex(hit.recordId)) === (code !== undefined),
    );
    this.#found.set(name, hits);
    return hits;
  }

  async #search(query: RecordQuery): Promise<readonly Hit[]> {
    const options = { ...this.#options, reports: 'openings' } as const;
    return (await this.#chart.find({ ...query, isByPeople: true }, options)).hits;
  }

  /** Bypasses the chart's cache, whose records all have an audit line. */
  async #open(hits: readonly Hit[]): Promise<void> {
    if (hits.length === 0) return;
    for (const { recordId } of hits) this.#opened.add(toHex(recordId));
    for (const record of (await this.#chart.source.open(hits, this.#options, true)).records) {
      const resource = parseRecordResource(record);
      const key = resource && versionKeyOf(resource);
      if (key) this.#byKey.set(key, [...(this.#byKey.get(key) ?? []), record.hit]);
    }
  }
}

function limitFor(resource: Resource): number {
  if (['corrected', 'amended'].includes(textOf(resource['status']) ?? '')) return OPENED_MAX.corrected;
  return Number(at(resource, 'meta', 'versionId')) > 1 ? OPENED_MAX.numbered : 0;
}
