/** Finds the entries that repeat an entry, and the summaries that list it. */
import { KEY_INFORMATION_KEYWORDS, lineKeysOf, lineTypesOf, listedIn, SUMMARY_TYPES } from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { typeKeywords } from '../../records/store/version-keywords.ts';
import { currentRecords } from '../../records/store/versions.ts';
import { contextOf, idOf, ofType, resourceOf, type RelatedRecords } from './related-records.ts';

export class LineFinder {
  readonly #related: RelatedRecords;
  readonly #unstored: readonly OpenedRecord[];
  readonly #byType = new Map<string, readonly OpenedRecord[]>();

  constructor(related: RelatedRecords, unstored: readonly OpenedRecord[] = []) {
    this.#related = related;
    this.#unstored = unstored;
  }

  /**
   * The current versions of all entries on the lines of these, and the earlier ones there that are wanted too.
   * @param naming versions among `entries` whose lines count even if they have been replaced
   */
  async repeats(
    entries: readonly OpenedRecord[],
    isWanted: (version: OpenedRecord) => boolean = () => false,
    naming: readonly OpenedRecord[] = [],
  ): Promise<OpenedRecord[]> {
    const types = entries.map(resourceOf).flatMap(lineTypesOf);
    if (types.length === 0) return [];
    const all = uniqueBy([...entries, ...(await this.#ofTypes(types))], idOf);
    const [current, context, ids] = [currentRecords(all), contextOf(all), new Set(entries.map(idOf))];
    const keysOf = (record: OpenedRecord): string[] => lineKeysOf(resourceOf(record), context);
    const keys = new Set([...current.filter((one) => ids.has(idOf(one))), ...naming].flatMap(keysOf));
    return uniqueBy([...current, ...all.filter(isWanted)], idOf).filter((one) =>
      keysOf(one).some((key) => keys.has(key)),
    );
  }

  /** All versions of the summaries that list one of these records, directly or through a List. */
  async summaries(records: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    const found: OpenedRecord[] = [];
    const known = new Set(records.map(idOf));
    const all = await this.#ofTypes(SUMMARY_TYPES);
    for (let next = records; next.length > 0;) {
      const others = all.filter((one) => !known.has(idOf(one)));
      next = await this.#related.withVersions(await this.listing(others, next));
      for (const summary of next) known.add(idOf(summary));
      found.push(...next);
    }
    return found;
  }

  /** Those of the summaries that list one of the targets. */
  async listing(
    summaries: readonly OpenedRecord[],
    targets: readonly OpenedRecord[],
  ): Promise<OpenedRecord[]> {
    if (summaries.length === 0) return [];
    const likely = summaries.filter(listingTest(targets, []));
    if (likely.length === 0) return [];
    // An id such as `Condition/1` may mean another source's entry.
    const others = await this.#ofTypes(targets.map((one) => resourceOf(one).resourceType));
    return likely.filter(listingTest(targets, others));
  }

  /** All versions. Of a chart's many Observations, only those of the key information are opened. */
  async #ofTypes(types: readonly string[]): Promise<OpenedRecord[]> {
    const { finder } = this.#related;
    const wanted = [...new Set(types)].filter((type) => type !== '' && type !== 'Binary');
    for (const type of wanted.filter((one) => !this.#byType.has(one))) {
      const keywords = typeKeywords([type]);
      const scope =
        type === 'Observation' ? { keywords, anyOf: KEY_INFORMATION_KEYWORDS } : { anyOf: keywords };
      const hits = await finder.find({ ...scope, isByPeople: true });
      this.#byType.set(type, [...(await finder.open(hits)), ...ofType(type, this.#unstored)]);
    }
    return wanted.flatMap((type) => this.#byType.get(type) ?? []);
  }
}

function listingTest(
  targets: readonly OpenedRecord[],
  others: readonly OpenedRecord[],
): (summary: OpenedRecord) => boolean {
  const [ids, resources] = [new Set(targets.map(idOf)), new Set(targets.map(resourceOf))];
  const context = contextOf([...others.filter((one) => !ids.has(idOf(one))), ...targets]);
  return (record) => {
    const summary = resourceOf(record);
    return listedIn(summary).some(
      (url) =>
        // The FHIR server identifies a resource by its record id.
        ids.has(url.slice(url.lastIndexOf('/') + 1)) ||
        context.candidatesFor(url, summary).some((one) => resources.has(one)),
    );
  };
}
