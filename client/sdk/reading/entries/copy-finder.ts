/**
 * Finds the attachments, originals and extracts of some records, and determines which of them other entries still
 * need.
 */
import { DAY_MS } from '#base';
import { equalBytes, fromHex, toHex } from '#crypto';
import {
  at,
  attachmentReferenceOf,
  createRecordContext,
  findHl7Sources,
  HL7_ID_PREFIX,
  HL7_SOURCE_KEYWORDS,
  isDocument,
  isFromMessage,
  isGloballyUnique,
  isObject,
  mayCollide,
  originOf,
  parseReference,
  partLinksOf,
  PERIOD_ALL,
  rowKeywordOf,
  textOf,
  userTypesOf,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import { fileInUrl, manifestKeyword, partKeyword } from '../../records/files/manifest.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { LINKED_PART_KEYWORD, linkKeywords } from '../../records/store/placement.ts';
import { typeKeywords } from '../../records/store/version-keywords.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from './chart-records.ts';
import { recordGaps, searchGaps, type ChartGap } from './gaps.ts';
import type { RecordQuery } from './source.ts';
import { correctionChains, oldestFirst, parseRecordResource } from '../../records/store/versions.ts';
import { copiesOf, findExtractCopies, findReadable, type FoundCopy } from './entry-copies.ts';

/** Maximum time between the months of an isolate and its susceptibilities. Mycobacteria take many weeks. */
const PANEL_DELAY_MS_MAX = 92 * DAY_MS;

interface Attachment {
  readonly url: string;
  readonly record: OpenedRecord;
}

const hitOf = ({ record }: Attachment): Hit => record.hit;

export class CopyFinder {
  /** The reasons why some copies may not have been found. */
  readonly gaps: ChartGap[] = [];
  readonly #records: ChartRecords;
  readonly #options: CallOptions;
  /** The Binaries opened so far, without their data. */
  readonly #binaries = new Map<Hit, Resource | undefined>();
  #binaryHits: readonly Hit[] | undefined;
  #binaryContext: RecordContext | undefined;

  constructor(records: ChartRecords, options: CallOptions) {
    this.#records = records;
    this.#options = options;
  }

  async find(query: RecordQuery): Promise<readonly Hit[]> {
    const found = await findReadable(this.#records, query, this.#options);
    this.gaps.push(...searchGaps(found));
    return found.hits;
  }

  /** Skips records that cannot be opened, because a damaged record must not prevent an erasure. */
  async open(hits: readonly Hit[], { isCached = true } = {}): Promise<readonly OpenedRecord[]> {
    const { records, unavailable } = isCached
      ? await this.#records.openAvailable(hits, this.#options)
      : await this.#records.source.open(hits, this.#options, true);
    this.gaps.push(...recordGaps('unavailable', unavailable));
    return records;
  }

  async files(versions: readonly OpenedRecord[]): Promise<FoundCopy[]> {
    // Among duplicate attachments, keep the oldest, because its Binary was written next to it.
    const attachments = uniqueBy(
      versions.toSorted((a, b) => oldestFirst(b.hit, a.hit)).flatMap(attachmentsOf),
      ({ url, record: { hit, origin } }) =>
        [url, hit.compartment.category, hit.compartment.period, origin?.fileId].join(),
    );
    if (attachments.length === 0) return [];
    const others = (await this.#openOthers(typeKeywords(userTypesOf('Binary')), versions)).flatMap(
      attachmentsOf,
    );
    const copies: FoundCopy[] = [];
    for (const [url, own] of Map.groupBy(attachments, (one) => one.url)) {
      const file = fileInUrl(url);
      if (file === undefined) for (const one of own) copies.push(...(await this.#binaryOf(one, others)));
      else {
        const users = others.filter((one) => one.url === url);
        copies.push(...(await this.#partsOf(fromHex(file), own.map(hitOf), users.map(hitOf))));
      }
    }
    return copies;
  }

  /** @param isWholeEntry false if other versions of the entry stay, which then still need their originals */
  async originals(versions: readonly OpenedRecord[], isWholeEntry: boolean): Promise<FoundCopy[]> {
    const converted = versions
      .flatMap((record) => parseRecordResource(record) ?? [])
      .filter(({ id }) => textOf(id)?.startsWith(HL7_ID_PREFIX));
    if (converted.length === 0) return [];
    const others = await this.#openOthers(HL7_SOURCE_KEYWORDS, versions);
    const hits = new Map(others.map((record) => [parseRecordResource(record), record.hit]));
    const stored = [...hits.keys()].filter((one) => one !== undefined);
    const own = findHl7Sources(converted, stored);
    const sole = new Set(own.flatMap(({ resource, isShared }) => (isShared ? [] : [resource])));
    const tested = await this.susceptibilities(versions);
    const naming = tested.flatMap((record) => parseRecordResource(record) ?? []);
    const sources = tested.length === 0 ? own : findHl7Sources([...converted, ...naming], stored);
    return sources.flatMap(({ resource }) =>
      copiesOf([hits.get(resource) ?? []].flat(), 'original', !sole.has(resource) || !isWholeEntry),
    );
  }

  /** The other HL7 results that repeat the name of an isolate among these records. */
  async susceptibilities(records: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    const isolates = records.filter(mayBeIsolate);
    if (isolates.length === 0) return [];
    const ids = new Set(records.map(({ hit }) => toHex(hit.recordId)));
    const keys = new Set(isolates.map((one) => `Observation/${textOf(parseRecordResource(one)?.['id'])}`));
    const months = [...new Set(isolates.map(({ hit }) => Date.parse(hit.compartment.period)))];
    const isNear = ({ compartment }: Hit): boolean =>
      !months.every((ms) => Math.abs(Date.parse(compartment.period) - ms) > PANEL_DELAY_MS_MAX);
    const hits = await this.find({
      categories: ['laboratory'],
      keywords: ['type:Observation'],
      isByPeople: true,
    });
    const near = await this.open(hits.filter((hit) => isNear(hit) && !ids.has(toHex(hit.recordId))));
    return near.filter((one) => keys.has(isolateOf(one) ?? ''));
  }

  async extracts(versions: readonly OpenedRecord[], damaged: readonly Hit[] = []): Promise<FoundCopy[]> {
    const hits = [...versions.map(({ hit }) => hit), ...damaged];
    const ids = new Set(hits.map(({ recordId }) => toHex(recordId)));
    // An unavailable extract must not hold up the erasure of other kinds of entry.
    const hasDocument = versions.flatMap((record) => parseRecordResource(record) ?? []).some(isDocument);
    return await findExtractCopies(
      this.#records,
      ({ sources }) => sources.some(({ id }) => ids.has(toHex(id))),
      this.#options,
      hasDocument ? this.gaps : undefined,
    );
  }

  /** The unread columns of imported readings. */
  async columns(versions: readonly OpenedRecord[], isWholeEntry: boolean): Promise<FoundCopy[]> {
    const anyOf = versions.flatMap((record) => rowKeywordOf(parseRecordResource(record)) ?? []);
    if (anyOf.length === 0) return [];
    return copiesOf(await this.find({ anyOf, isByPeople: true }), 'original', !isWholeEntry);
  }

  async #openOthers(
    anyOf: readonly string[],
    own: readonly OpenedRecord[],
  ): Promise<readonly OpenedRecord[]> {
    const ids = new Set(own.map(({ hit }) => toHex(hit.recordId)));
    const hits = await this.find({ anyOf, isByPeople: true });
    return await this.open(hits.filter(({ recordId }) => !ids.has(toHex(recordId))));
  }

  /**
   * Documents of one month that have the same bytes share their parts. A document without parts in any of its versions'
   * months opens those of any month; see `openChartFile`.
   */
  async #partsOf(file: Uint8Array, own: readonly Hit[], others: readonly Hit[]): Promise<FoundCopy[]> {
    const find = async (scope: RecordQuery): Promise<Hit[]> => [
      ...(await this.find({ ...scope, keywords: [manifestKeyword(file)] })),
      ...(await this.find({ ...scope, keywords: [partKeyword(file)] })),
    ];
    const findBeside = async (versions: readonly Hit[]): Promise<Hit[]> => {
      const found = versions.map(({ compartment: { category, period } }) =>
        find({ categories: [category], months: [period] }),
      );
      return (await Promise.all(found)).flat();
    };
    const theirs = await Promise.all(correctionChains(others).map(findBeside));
    const used = new Set(theirs.flat().map(({ recordId }) => toHex(recordId)));
    const isUsed = ({ recordId }: Hit): boolean => used.has(toHex(recordId));
    const isBorrowed = theirs.some(({ length }) => length === 0);
    const beside = await findBeside(own);
    const parts = beside.length > 0 ? beside : (await find({})).filter((hit) => !isUsed(hit));
    return parts.flatMap((hit) => copiesOf([hit], 'file', isBorrowed || isUsed(hit)));
  }

  /**
   * Binaries may have no keywords and can be large, so they are opened one by one, starting with those nearest to
   * the document.
   */
  async #binaryOf(attachment: Attachment, others: readonly Attachment[]): Promise<FoundCopy[]> {
    const { url, record } = attachment;
    const all = (this.#binaryHits ??= await this.find({ keywords: ['type:Binary'] }));
    const distance = ({ writer, sequence }: Hit): number =>
      equalBytes(writer, record.hit.writer)
        ? Math.abs(sequence - record.hit.sequence - 0.5)
        : Number.MAX_SAFE_INTEGER;
    for (const hit of all.toSorted((a, b) => distance(a) - distance(b))) {
      // Stop early only for a globally unique URL. An id such as `Binary/1` can come from several sources, so
      // all must be checked.
      if (isGloballyUnique(url) && this.#resolve(attachment).length > 0) break;
      await this.#openBinary(hit);
    }
    for (const hit of await this.#possibleImports(record, all)) await this.#openBinary(hit);
    const targets = this.#resolve(attachment);
    const chainsOf = (some: readonly Hit[]): Hit[][] =>
      correctionChains(all).filter((chain) => chain.some((hit) => some.includes(hit)));
    const isVersion = (hit: Hit): boolean =>
      targets.some((one) => one === hit || isSameBinary(this.#binaries.get(one), this.#binaries.get(hit)));
    const hits = chainsOf(parseReference(url).version === undefined ? all.filter(isVersion) : targets).flat();
    const isShared = others.some((other) => this.#resolve(other).some((hit) => hits.includes(hit)));
    return copiesOf(hits, 'file', isShared || chainsOf(targets).length > 1);
  }

  async #openBinary(hit: Hit): Promise<void> {
    if (this.#binaries.has(hit)) return;
    const [opened] = await this.open([hit], { isCached: false });
    const binary = opened && parseRecordResource(opened);
    // Keep a hash of the data, so that Binaries that differ only in their data stay distinct.
    this.#binaries.set(hit, binary && { ...binary, data: toHex(hit.recordId) });
    this.#binaryContext = undefined;
  }

  /** The unopened Binaries that may be other versions of an import's files. Earlier releases gave them no link keywords. */
  async #possibleImports(record: OpenedRecord, all: readonly Hit[]): Promise<Hit[]> {
    const [resource, rest] = [parseRecordResource(record), all.filter((hit) => !this.#binaries.has(hit))];
    const links = resource && record.origin ? linkKeywords(resource) : [];
    if (links.length === 0 || rest.length === 0) return [];
    const idsWith = async (anyOf: readonly string[]): Promise<Set<string>> =>
      new Set((await this.find({ anyOf, isByPeople: true })).map(({ recordId }) => toHex(recordId)));
    const [linked, tagged] = await Promise.all([idsWith(links), idsWith([LINKED_PART_KEYWORD])]);
    const months = [PERIOD_ALL, record.hit.compartment.period];
    return rest.filter(({ recordId, compartment }) =>
      tagged.has(toHex(recordId)) ? linked.has(toHex(recordId)) : months.includes(compartment.period),
    );
  }

  /** The opened Binaries that an attachment may refer to. */
  #resolve({ url, record }: Attachment): Hit[] {
    const { key } = parseReference(url);
    // The FHIR server identifies a resource by its record id.
    const named = this.#binaryHits?.find(({ recordId }) => key === `Binary/${toHex(recordId)}`);
    if (named) return [named];
    const context = (this.#binaryContext ??= createRecordContext([...this.#binaries.values()], { nowMs: 0 }));
    const ids = new Set(context.candidatesFor(url, parseRecordResource(record)).map(({ data }) => data));
    return [...this.#binaries.keys()].filter(({ recordId }) => ids.has(toHex(recordId)));
  }
}

/** Whether two Binaries are imported versions of one file. A reference resolves only to the newest. */
function isSameBinary(a: Resource | undefined, b: Resource | undefined): boolean {
  const [id, { server }] = [textOf(a?.['id']), originOf(a)];
  if (id === undefined || id !== b?.['id']) return false;
  return isGloballyUnique(id) || (server === originOf(b).server && (server !== undefined || !mayCollide(id)));
}

function mayBeIsolate(record: OpenedRecord): boolean {
  const resource = parseRecordResource(record);
  const value = resource?.['valueString'] ?? resource?.['valueCodeableConcept'];
  return record.hit.compartment.category === 'laboratory' && isFromMessage(resource) && value !== undefined;
}

/** The key of the isolate whose name an HL7 susceptibility repeats. */
export function isolateOf(record: OpenedRecord): string | undefined {
  const resource = parseRecordResource(record);
  return isFromMessage(resource) ? textOf(at(resource, 'derivedFrom', 'reference')) : undefined;
}

/** The attachments of a record whose contents may be in other records. */
export function attachmentsOf(record: OpenedRecord): Attachment[] {
  const resource = parseRecordResource(record);
  // Skip Bundles: an emergency summary only refers to attachments that belong to other entries.
  const pending: unknown[] = resource?.resourceType === 'Bundle' ? [] : [resource];
  const urls: string[] = [];
  for (const value of pending) {
    if (!isObject(value) && !Array.isArray(value)) continue;
    if (isObject(value) && typeof value['url'] === 'string') urls.push(value['url']);
    for (const inner of Object.values(value)) if (typeof inner === 'object') pending.push(inner);
  }
  const linked = new Set(
    partLinksOf(resource ?? {}).flatMap(({ type, reference }) => (type === 'Binary' ? reference : [])),
  );
  // An address outside an attachment, as in an extension, can name a file too.
  return [...linked, ...urls.filter((url) => !linked.has(attachmentReferenceOf(url)))]
    .filter((url) => fileInUrl(url) ?? (url.startsWith('urn:uuid:') || parseReference(url).type === 'Binary'))
    .map((url) => ({ url, record }));
}
