/** Applies `findCurrent` for the lists that hand out hits instead of opened records: alerts and results to review. */
import { BoundedMap } from '#base';
import { equalBytes, toHex } from '#crypto';
import { differingElements, isMistake } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { correctionChains, isReplaced, parseRecordResource } from '../../records/store/versions.ts';
import type { ChartRecords } from './chart-records.ts';
import { findCurrent, hasSource } from './find-current.ts';

type Source = { readonly patient: Uint8Array } | { readonly grant: Uint8Array };

const CHARTS_KEPT_MAX = 64;
/** More than a list of alerts keeps of its records. */
const IMPORTS_KEPT_MAX = 20_000;
const OPENED_MAX = 256;

export class SupersededHits {
  readonly #open: (source: Source) => ChartRecords;
  readonly #charts = new BoundedMap<string, ChartRecords>(CHARTS_KEPT_MAX);
  readonly #imports = new BoundedMap<string, OpenedRecord>(IMPORTS_KEPT_MAX);

  constructor(open: (source: Source) => ChartRecords) {
    this.#open = open;
  }

  /** Notes the imports among the records that the caller has opened, so that `mark` does not open them again. */
  remember(records: readonly OpenedRecord[]): void {
    for (const record of records.filter(hasSource)) this.#imports.set(toHex(record.hit.recordId), record);
  }

  /** Returns the hits in their order, with `supersededBy` on each remembered import that is no longer current. */
  async mark(source: Source, hits: readonly Hit[], options: CallOptions): Promise<readonly Hit[]> {
    const imports = hits.flatMap((hit) => {
      const record = this.#imports.get(toHex(hit.recordId));
      return record ? { ...record, hit } : [];
    });
    if (imports.length === 0) return hits;
    const successors = await findSuccessorIds(await this.#chartOf(source, options), imports, options);
    return hits.map((hit) => {
      const supersededBy = successors.get(toHex(hit.recordId));
      return supersededBy ? { ...hit, supersededBy } : hit;
    });
  }

  /**
   * Like `mark`, for hits that nobody has opened. It opens them only if their category has one of `versions`.
   * @param versions the records with `VERSION_KEYWORD` that were written in the same period
   */
  async markUnopened(
    source: Source,
    { hits, versions }: { readonly hits: readonly Hit[]; readonly versions: readonly Hit[] },
    options: CallOptions,
  ): Promise<readonly Hit[]> {
    const categories = new Set(versions.map(({ compartment }) => compartment.category));
    const doubtful = hits.filter(({ compartment }) => categories.has(compartment.category));
    if (doubtful.length === 0) return hits;
    const chart = await this.#chartOf(source, options);
    const opened = await chart.openAvailable(doubtful.slice(0, OPENED_MAX), options);
    this.remember(opened.records);
    return await this.mark(source, hits, options);
  }

  /** Returns the hit as `upheld` if its current version has the same content, as one that adds a label does. */
  async upholdUnchanged(source: Source, hit: Hit, options: CallOptions): Promise<Hit> {
    const chart = await this.#chartOf(source, options);
    const current = await findLastVersion(chart, hit, hit.recordId, options);
    if (current === undefined) return hit;
    const [before, after] = (await chart.openAvailable([hit, current], options)).records;
    if (!before || !after || !saysTheSame(before, after)) return hit;
    const { recordId, header, upheld = { recordId, header, isErased: false } } = current;
    return { ...hit, upheld };
  }

  /** Whether a replaced record's current version says that it was entered in error. */
  async isWithdrawn(source: Source, hit: Hit, options: CallOptions): Promise<boolean> {
    const chart = await this.#chartOf(source, options);
    const current = await findLastVersion(chart, hit, hit.supersededBy ?? hit.recordId, options);
    const [record] = current ? (await chart.openAvailable([current], options)).records : [];
    const resource = record && parseRecordResource(record);
    return resource !== undefined && isMistake(resource);
  }

  async #chartOf(source: Source, options: CallOptions): Promise<ChartRecords> {
    const target = 'grant' in source ? { grant: source.grant } : { patient: source.patient };
    const name = toHex('grant' in source ? source.grant : source.patient);
    const chart = this.#charts.get(name) ?? this.#open(target);
    this.#charts.set(name, chart);
    await chart.share?.refresh(options);
    return chart;
  }
}

/** The end of the corrections of the record `id`, among those that were filed with `hit` or after it. */
async function findLastVersion(
  chart: ChartRecords,
  { compartment: { category, period }, timeMs }: Hit,
  id: Uint8Array,
  options: CallOptions,
): Promise<Hit | undefined> {
  const { hits } = await chart.find({ categories: [category], months: [period], sinceMs: timeMs }, options);
  return correctionChains(hits)
    .find((chain) => chain.some(({ recordId }) => equalBytes(recordId, id)))
    ?.find((one) => !isReplaced(one));
}

/** A change of `meta`, such as a sender's tag or a pull's mark "no longer at the source", corrects nothing. */
function saysTheSame(before: OpenedRecord, after: OpenedRecord): boolean {
  if (equalBytes(before.resource, after.resource)) return true;
  const [a, b] = [before, after].map(parseRecordResource);
  return a !== undefined && b !== undefined && differingElements(a, b).length === 0;
}

/** The `successors` of `findCurrent`, for a list of work. */
export async function findSuccessorIds(
  chart: ChartRecords,
  imports: readonly OpenedRecord[],
  options: CallOptions,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const found = await findCurrent(chart, imports, options, { isListing: true });
  return found.successors;
}
