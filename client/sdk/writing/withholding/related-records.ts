/** Finds the records that are withheld together with an entry. Some of them may be part of an upload, and not stored yet. */
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import {
  categoryOf,
  createRecordContext,
  findEnded,
  findVersions,
  haveOneSource,
  isDirective,
  isDocument,
  isListEntry,
  mayCollide,
  mayEnd,
  OWNER_TYPES,
  partLinksOf,
  topicOf,
  userTypesOf,
  versionKeyOf,
  withholdingOf,
  type PartType,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import type { FoundCopy } from '../../reading/entries/entry-copies.ts';
import { attachmentsOf, CopyFinder, isolateOf } from '../../reading/entries/copy-finder.ts';
import { buildDisplayContext, currentRecords, parseRecordResource } from '../../records/store/versions.ts';
import { readKeyRecords } from '../../reading/checkpoint/checked-reading.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { monthsOf } from '../../records/store/placement.ts';
import { hadOtherVersion, idKeywordOf, typeKeywords } from '../../records/store/version-keywords.ts';
import type { Hit } from '../../records/search/search.ts';
import { replacedIdsOf, replacesKeyword } from '../../records/search/upheld.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isWithheld, type Marks } from '../../records/marks/marks.ts';

export const idOf = ({ hit }: Pick<OpenedRecord, 'hit'>): string => toHex(hit.recordId);

const NO_RESOURCE: Resource = { resourceType: '' };
export const resourceOf = (record: OpenedRecord): Resource => parseRecordResource(record) ?? NO_RESOURCE;

export const ofType = (type: string, records: readonly OpenedRecord[]): OpenedRecord[] =>
  records.filter((one) => resourceOf(one).resourceType === type);

export const contextOf = (records: readonly OpenedRecord[]): RecordContext =>
  createRecordContext(records.map(resourceOf), { nowMs: Date.now() });

export const isEvidence = (record: OpenedRecord): boolean =>
  (withholdingOf(resourceOf(record)) ?? 'restricted') !== 'restricted';

/** Whether one record corrects the other, or both have the same id at their source. */
export function areVersions(a: OpenedRecord, b: OpenedRecord): boolean {
  const corrects = (later: OpenedRecord, earlier: OpenedRecord): boolean =>
    later.hit.previous === null
      ? replacedIdsOf(later).includes(idOf(earlier))
      : toHex(later.hit.previous) === idOf(earlier);
  if (corrects(a, b) || corrects(b, a)) return true;
  const [first, second] = [resourceOf(a), resourceOf(b)];
  const key = versionKeyOf(first);
  if (key === undefined || key !== versionKeyOf(second)) return false;
  const { related, corrections, clashing } = findVersions([first, second]);
  // A chart shows both if their server is unknown, but the later one must not give away the earlier.
  const isAlike = topicOf(first) === topicOf(second) || a.origin?.file === b.origin?.file;
  return related.size + corrections.size > 0 || (clashing.size > 0 && isAlike);
}

const links = new WeakMap<OpenedRecord, ReturnType<typeof partLinksOf>>();

/** The references from a record to its parts of one type. */
function linksOf(record: OpenedRecord, type: PartType): string[] {
  const all = links.get(record) ?? partLinksOf(resourceOf(record));
  links.set(record, all);
  return all.flatMap((link) => (link.type === type ? link.reference : []));
}

const hasLinks = (records: readonly OpenedRecord[], type: PartType): boolean =>
  records.some((one) => linksOf(one, type).length > 0);

/** The parts that are not files. */
const RECORD_PARTS = (Object.keys(OWNER_TYPES) as PartType[]).filter((type) => type !== 'Binary');
/** The parts that several entries use. They go with an entry only if no shared entry needs them. */
type CommonPart = Extract<PartType, 'Medication' | 'Specimen'>;

const resultsOf = (record: OpenedRecord): string[] => linksOf(record, 'Observation');
const filesOf = (record: OpenedRecord): string[] => attachmentsOf(record).map(({ url }) => url);

/** Returns a function that finds an entry's parts and susceptibilities among these records. */
export function partFinder(among: readonly OpenedRecord[]): (entry: OpenedRecord) => OpenedRecord[] {
  const [targetsOf, byIsolate] = [targetFinder(among), Map.groupBy(among, isolateOf)];
  return (entry) =>
    [...filesOf(entry), ...RECORD_PARTS.flatMap((type) => linksOf(entry, type))]
      .flatMap((url) => targetsOf(url, entry))
      .concat(byIsolate.get(versionKeyOf(resourceOf(entry)) ?? '') ?? []);
}

function targetFinder(among: readonly OpenedRecord[]): (url: string, entry: OpenedRecord) => OpenedRecord[] {
  const context = contextOf(among);
  const byResource = new Map(among.map((record) => [resourceOf(record), record]));
  const byId = new Map(among.map((record) => [idOf(record), [record]]));
  return (url, entry) =>
    // The FHIR server identifies a resource by its record id.
    byId.get(url.slice(url.lastIndexOf('/') + 1)) ??
    context
      .candidatesFor(url, resourceOf(entry))
      .flatMap((resource) => byResource.get(resource) ?? [])
      .filter(
        (part, _, all) =>
          !mayCollide(url) || mayShareSource(entry, part) || (all.length === 1 && mayCite(entry, part)),
      );
}

/** An entry that was not imported can refer to any record that the chart already had. */
const mayCite = ({ origin, hit }: OpenedRecord, part: OpenedRecord): boolean =>
  origin === undefined && part.hit.height < hit.height;

/** An id such as `Binary/1` can come from several sources. */
function mayShareSource(entry: OpenedRecord, part: OpenedRecord): boolean {
  const [a, b] = [entry.origin, part.origin];
  const folderOf = (file = ''): string => file.slice(0, file.lastIndexOf('/') + 1);
  return (
    haveOneSource(resourceOf(entry), resourceOf(part)) ||
    (a?.server === b?.server && folderOf(a?.file) === folderOf(b?.file))
  );
}

/** The records that belong to some entries. */
export interface Related {
  readonly records: readonly OpenedRecord[];
  /** The stored Binaries and parts of files, which are not opened. */
  readonly files: readonly FoundCopy[];
}

export interface Reach {
  /** More records that go with these, such as `RelatedRecords.ended`. */
  readonly also: (records: readonly OpenedRecord[]) => Promise<readonly OpenedRecord[]>;
  /** Includes a Medication or a Specimen that shared entries use too. */
  readonly isLifting?: boolean;
  /** Whether a part goes with its entry. Default: all do. */
  readonly takesPart?: (entry: OpenedRecord, part: OpenedRecord, all: readonly OpenedRecord[]) => boolean;
}

export class RelatedRecords {
  readonly finder: CopyFinder;
  readonly marks: Marks;
  readonly #chart: ChartRecords;
  readonly #unstored: readonly OpenedRecord[];
  readonly #options: CallOptions;
  #listing: Promise<readonly Hit[]> | undefined;
  #keyRecords: Promise<readonly OpenedRecord[]> | undefined;

  constructor(
    chart: ChartRecords,
    marks: Marks,
    options: CallOptions,
    unstored: readonly OpenedRecord[] = [],
  ) {
    this.finder = new CopyFinder(chart, options);
    this.marks = marks;
    this.#chart = chart;
    this.#unstored = unstored;
    this.#options = options;
  }

  /** Collects all versions of these entries and of their parts. */
  async collect(
    entries: readonly OpenedRecord[],
    { also, isLifting = false, takesPart }: Reach,
  ): Promise<Related> {
    const found = new Map<string, OpenedRecord>();
    const isNew = (record: OpenedRecord): boolean => !found.has(idOf(record));
    const isShared = (record: OpenedRecord): boolean =>
      !isLifting && isNew(record) && !isWithheld(this.marks, record.hit.recordId);
    for (let next = entries; next.length > 0;) {
      for (const record of next) found.set(idOf(record), record);
      next = [
        ...(await this.#versions(next)),
        ...(await this.parts(next, takesPart)),
        ...(await also(next)),
      ].filter(isNew);
      if (next.length > 0) continue;
      // Whether a drug or a specimen has other users is known only when all entries are.
      const all = [...found.values()];
      next = [
        ...(await this.unneeded('Medication', all, isShared)),
        ...(await this.unneeded('Specimen', all, isShared)),
      ].filter(isNew);
    }
    const records = [...found.values()];
    const uploadedFilesOf = partFinder(ofType('Binary', this.#unstored));
    const files = await this.finder.files(
      records.filter((one) => uploadedFilesOf(one).length < filesOf(one).length),
    );
    return { records, files };
  }

  /** These records with all their versions. */
  async withVersions(records: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    const found = new Map<string, OpenedRecord>();
    for (let next = records; next.length > 0;) {
      for (const record of next) found.set(idOf(record), record);
      next = (await this.#versions(next)).filter((one) => !found.has(idOf(one)));
    }
    return [...found.values()];
  }

  /** What these entries stop or revoke. */
  async ended(entries: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    const own = contextOf(entries);
    const endings = entries.filter((entry) => mayEnd(resourceOf(entry), own));
    if (endings.length === 0) return [];
    const { current, context } = await this.#keyInformation();
    const ids = new Set(endings.map(idOf));
    const ended = new Set(
      current.filter((one) => ids.has(idOf(one))).flatMap((one) => findEnded(resourceOf(one), context)),
    );
    return current.filter((one) => ended.has(resourceOf(one)));
  }

  /** The withheld entries that stop or revoke one of these. */
  async endings(entries: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    if (!entries.map(resourceOf).some((one) => isDirective(one) || isDocument(one) || isListEntry(one)))
      return [];
    const { current, context } = await this.#keyInformation();
    const ids = new Set(entries.map(idOf));
    const open = new Set(current.filter((one) => ids.has(idOf(one))).map(resourceOf));
    return current.filter(
      (one) =>
        isWithheld(this.marks, one.hit.recordId) &&
        findEnded(resourceOf(one), context).some((ended) => open.has(ended)),
    );
  }

  /** Opens the records of people that have these hex ids. */
  async open(isWanted: (id: string) => boolean): Promise<readonly OpenedRecord[]> {
    const hits = await (this.#listing ??= this.finder.find({ isByPeople: true }));
    return await this.finder.open(hits.filter((hit) => isWanted(idOf({ hit }))));
  }

  async #keyInformation(): Promise<{ current: OpenedRecord[]; context: RecordContext }> {
    this.#keyRecords ??= readKeyRecords(this.#chart, { isWhole: true }, this.#options).then(
      ({ records, missing }) => {
        this.finder.gaps.push(...missing);
        return records;
      },
    );
    const current = currentRecords([...(await this.#keyRecords), ...this.#unstored]);
    return { current, context: buildDisplayContext(current, undefined) };
  }

  async #versions(records: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    const linked = new Set(
      records
        .flatMap(({ hit }) => [hit.previous, hit.amendedBy].flatMap((id) => (id ? toHex(id) : [])))
        .concat(records.flatMap(replacedIdsOf)),
    );
    const versions = linked.size === 0 ? [] : [...(await this.open((id) => linked.has(id)))];
    const reached = new Set(versions.map(idOf));
    const anyOf = records.flatMap(({ hit }) =>
      hit.amendedBy && !reached.has(toHex(hit.amendedBy)) ? replacesKeyword(hit.recordId) : [],
    );
    if (anyOf.length > 0)
      versions.push(...(await this.finder.open(await this.finder.find({ anyOf, isByPeople: true }))));
    // Only their origins link an imported correction to its entry.
    const pairOf = ({ origin }: OpenedRecord): string | undefined =>
      origin?.corrected ?? origin?.correctionOf;
    for (const record of records.filter(pairOf))
      for (const other of await this.#candidates(resourceOf(record).resourceType, [record]))
        if (pairOf(other) === pairOf(record)) versions.push(other);
    const identified = records.filter((one) => versionKeyOf(resourceOf(one)) !== undefined);
    for (const [type, same] of Map.groupBy(identified, (one) => resourceOf(one).resourceType)) {
      if (type === 'Binary') continue;
      const byKey = Map.groupBy(same, (one) => versionKeyOf(resourceOf(one)));
      for (const other of await this.#candidates(type, same))
        if (byKey.get(versionKeyOf(resourceOf(other)))?.some((one) => areVersions(one, other)))
          versions.push(other);
    }
    return versions;
  }

  /** The records of a type. A chart has too many Observations to open, so these need the month, test or id of one of `near`. */
  async #candidates(type: string, near: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    const keywords = typeKeywords([type]);
    const months = [...new Set([...near.flatMap(monthsOf), 'all'])];
    const tests = near.filter((one) => categoryOf(resourceOf(one)) !== 'vital-signs');
    const anyOf = tests.flatMap(
      (one) => one.keywords.find(({ keyword }) => keyword.startsWith('loinc:'))?.keyword ?? [],
    );
    anyOf.push(
      ...ofType(type, near)
        .filter(hadOtherVersion)
        .flatMap((one) => idKeywordOf(resourceOf(one)) ?? []),
    );
    const scopes =
      type === 'Observation'
        ? [{ keywords, months }, ...(anyOf.length > 0 ? [{ keywords, anyOf }] : [])]
        : [{ anyOf: keywords }];
    const candidates = ofType(type, this.#unstored);
    for (const scope of scopes)
      for (const record of await this.finder.open(await this.finder.find({ ...scope, isByPeople: true })))
        candidates.push(record);
    return candidates;
  }

  /** The results, images and studies of reports, the results of isolates, and the files that are being uploaded. */
  async parts(
    entries: readonly OpenedRecord[],
    takesPart: Reach['takesPart'] = () => true,
  ): Promise<OpenedRecord[]> {
    const reports = entries.filter((one) => resultsOf(one).length > 0);
    const results = reports.length === 0 ? [] : await this.#possibleResults(reports);
    const tested = [...(await this.finder.susceptibilities(entries)), ...this.#unstored.filter(isolateOf)];
    const images: OpenedRecord[] = [];
    for (const type of ['Media', 'ImagingStudy'] as const)
      if (hasLinks(entries, type)) images.push(...(await this.#candidates(type, [])));
    const partsOf = partFinder(
      uniqueBy([...results, ...images, ...tested, ...ofType('Binary', this.#unstored)], idOf),
    );
    return entries.flatMap((entry) => partsOf(entry).filter((part, _, all) => takesPart(entry, part, all)));
  }

  /** While a result is missing, the search widens to the adjacent months and then to all, but not to their many vital signs. */
  async #possibleResults(reports: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    const isAdjacent = adjacentTo(reports);
    let results = await this.#candidates('Observation', reports);
    for (const isWanted of [isAdjacent, ({ compartment }: Hit) => compartment.category !== 'vital-signs']) {
      const targetsOf = targetFinder(results);
      if (reports.every((one) => resultsOf(one).every((url) => targetsOf(url, one).length > 0))) break;
      const hits = await this.finder.find({ keywords: ['type:Observation'], isByPeople: true });
      results = uniqueBy([...results, ...(await this.finder.open(hits.filter(isWanted)))], idOf);
    }
    return results;
  }

  /** The drugs or specimens of these entries that no shared record needs. */
  async unneeded(
    type: CommonPart,
    entries: readonly OpenedRecord[],
    isShared: (record: OpenedRecord) => boolean,
  ): Promise<OpenedRecord[]> {
    const owners = entries.filter((one) => linksOf(one, type).length > 0);
    if (owners.length === 0) return [];
    const { finder } = this;
    const stored = await finder.open(await finder.find({ keywords: [`type:${type}`], isByPeople: true }));
    const partsIn = partFinder([...stored, ...ofType(type, this.#unstored)]);
    const own = owners.flatMap(partsIn);
    if (own.length === 0) return [];
    const hits = await finder.find({ anyOf: typeKeywords(userTypesOf(type)), isByPeople: true });
    // A chart has too many results to open, and those of one specimen are close in time.
    const users = await finder.open(
      type === 'Specimen' ? hits.filter(adjacentTo([...owners, ...own])) : hits,
    );
    const needed = new Set([...users, ...stored, ...this.#unstored].filter(isShared).flatMap(partsIn));
    return own.filter((part) => !needed.has(part));
  }
}

/** Returns a test for the hits in the months of these records, or next to them. */
function adjacentTo(records: readonly OpenedRecord[]): (hit: Hit) => boolean {
  const periods = [...new Set(records.map(({ hit }) => hit.compartment.period))];
  return ({ compartment: { period } }) =>
    periods.some((one) => one === period || Math.abs(Date.parse(period) - Date.parse(one)) <= 31 * DAY_MS);
}
