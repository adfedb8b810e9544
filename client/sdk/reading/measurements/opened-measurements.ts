/** The records that one reading of the latest values has opened. */
import { toHex } from '#crypto';
import type { RecordContext, Resource, SeriesRecord } from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isOwner } from '../../records/patient/owner-resource.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { hadOtherVersion } from '../../records/store/version-keywords.ts';
import {
  buildDisplayContext,
  isReplaced,
  oldestFirst,
  parseRecordResource,
} from '../../records/store/versions.ts';
import { idOf, resourcesOf } from '../checkpoint/key-sources.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import { findCurrent } from '../entries/find-current.ts';
import type { OpenedRecords } from '../entries/source.ts';

/** Finds the patient among her Patient resources, or elsewhere. */
export type FindOwner = (identity: readonly OpenedRecord[]) => Promise<Resource | undefined>;

export const toSeriesRecord = (record: OpenedRecord): SeriesRecord => ({
  recordId: toHex(record.hit.recordId),
  writer: toHex(record.hit.writer),
  isAmended: isReplaced(record.hit),
  resource: parseRecordResource(record),
});

/** Whether a record's values can be shown. A patient's version of a clinician's value stands beside it, and is no result. */
const mayCount = (hit: Hit): boolean => !isReplaced(hit) && hit.corrects === undefined;

export class OpenedMeasurements {
  readonly chart: ChartRecords;
  readonly options: CallOptions;
  /** The records that the node cannot fetch now. */
  readonly unavailable: Hit[] = [];
  readonly unreadable: Hit[] = [];
  readonly #identityHits: readonly Hit[];
  readonly #findOwner: FindOwner | undefined;
  readonly #tried = new Set<string>();
  readonly #records: OpenedRecord[] = [];
  #identity: { records: readonly OpenedRecord[]; owner: Resource | undefined } | undefined;

  /** @param init.identity the Patient resources, without which somebody else's value could count as the newest */
  constructor(
    chart: ChartRecords,
    init: { readonly identity: readonly Hit[]; readonly findOwner?: FindOwner | undefined },
    options: CallOptions,
  ) {
    this.chart = chart;
    this.options = options;
    this.#identityHits = init.identity;
    this.#findOwner = init.findOwner;
  }

  /** Newest anchor first, whichever round opened them, so that every reader breaks ties alike. */
  get records(): OpenedRecord[] {
    return this.#records.toSorted((a, b) => oldestFirst(b.hit, a.hit));
  }

  /** The hits that may count, and that this reading has not tried to open. */
  rest(hits: readonly Hit[]): Hit[] {
    return hits.filter((hit) => mayCount(hit) && !this.#tried.has(idOf(hit)));
  }

  /**
   * A later import is filed under its predecessor's months, so only one that came late needs the older log.
   * @param mayBeLate chooses the records whose other versions are looked up
   */
  async open(hits: readonly Hit[], mayBeLate = hadOtherVersion): Promise<void> {
    const { chart, options } = this;
    const wanted = uniqueBy(this.rest(hits), idOf);
    for (const hit of wanted) this.#tried.add(idOf(hit));
    const { records, ...lacking } = await chart.openAvailable(wanted, options);
    this.#records.push(...records);
    this.#lack(lacking);
    if (records.length > 0) this.#identity ??= await this.#openIdentity();
    const versions = await findCurrent(chart, records.filter(mayBeLate), options, { isListing: true });
    this.#lack(versions);
  }

  /** The context of these records alone. By default it is that of the chart's cache, which has their other versions. */
  context(records: readonly OpenedRecord[] = [...this.chart.opened.values()]): RecordContext {
    const all = uniqueBy([...records, ...(this.#identity?.records ?? [])], ({ hit }) => idOf(hit));
    return buildDisplayContext(all, this.#identity?.owner);
  }

  #lack({ unavailable, unreadable }: Omit<OpenedRecords, 'records'>): void {
    this.unavailable.push(...unavailable);
    this.unreadable.push(...unreadable);
  }

  async #openIdentity(): Promise<{ records: readonly OpenedRecord[]; owner: Resource | undefined }> {
    const { records, ...lacking } = await this.chart.openAvailable(this.#identityHits, this.options);
    this.#lack(lacking);
    if (this.#findOwner) return { records, owner: await this.#findOwner(records) };
    const patient = await this.chart.source.patient(this.options);
    const current = resourcesOf(records.filter(({ hit }) => !isReplaced(hit)));
    return { records, owner: current.find((resource) => isOwner(resource, patient)) };
  }
}
