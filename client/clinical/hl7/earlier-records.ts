/**
 * The resources that earlier HL7 files added to a record. A message can extend, correct or cancel a report
 * from any of those files. Results and originals are most of them, and are opened only if a file concerns them.
 */
import { clinicalMonthOf } from '../clinical-month.ts';
import { referenceTextOf, resourceSubject } from '../identity/reference.ts';
import { objectsOf, type Resource } from '../resource.ts';
import type { Concern } from './concern.ts';

/** How much is opened. Each extent includes the one before it. */
export type EarlierExtent = 'reports' | 'originals' | 'results';

/** The records of earlier files, as they were listed before the import stored anything. */
export interface EarlierMessages {
  /** Their current versions. With `reports`, everything but the results and the originals. */
  open(extent: EarlierExtent): Promise<readonly Resource[]>;
  /** Every version of the results and originals that are filed under these months. */
  openMonths(months: ReadonlySet<string>): Promise<readonly Resource[]>;
}

/** Resources by subject and then by `Type/id`. */
export type SubjectCharts = Map<string, Map<string, Resource>>;

const keyOf = ({ resourceType, id }: Resource): string => `${resourceType}/${String(id)}`;

export class EarlierRecords {
  readonly #list: () => Promise<EarlierMessages | undefined>;
  #messages: Promise<EarlierMessages | undefined> | undefined;
  #extent: EarlierExtent | undefined;
  #stored: ReadonlySet<Resource> = new Set();
  #charts: SubjectCharts = new Map();

  /** @param list is called only if there is an HL7 file to read, and returns undefined if no message is stored */
  constructor(list: () => Promise<EarlierMessages | undefined> = async () => undefined) {
    this.#list = list;
  }

  /**
   * At least the resources that a file concerns. Its parser adds new resources to these maps.
   * @param rehearse converts the file on a copy of the part that is open
   */
  async charts(rehearse: (copy: SubjectCharts) => Concern): Promise<SubjectCharts> {
    const messages = await (this.#messages ??= this.#list());
    if (messages === undefined) return this.#charts;
    if (this.#extent === undefined) await this.#open(messages, 'reports');
    while (this.#extent !== 'results') {
      const concern = rehearse(new Map([...this.#charts].map(([subject, own]) => [subject, new Map(own)])));
      if (await this.#needsResults(messages, concern)) await this.#open(messages, 'results');
      else if (this.#extent === 'reports' && concern.types.has('DocumentReference'))
        await this.#open(messages, 'originals');
      else break;
    }
    return this.#charts;
  }

  /** An import stores a report and its results in any blocks, so only all results are sure to include an order's own. */
  async #needsResults(messages: EarlierMessages, concern: Concern): Promise<boolean> {
    const isAskedFor = ({ reference }: { readonly reference?: unknown }): boolean =>
      concern.keys.has(String(reference));
    const isConcerned = (one: Resource): boolean =>
      concern.continues(one) || objectsOf(one['result']).some(isAskedFor);
    if (concern.isWholeChart || [...this.#stored].some(isConcerned)) return true;
    // No report leads to an original, or to a result whose import was interrupted or whose report was erased.
    const months = new Set(Array.from(concern.written.values(), clinicalMonthOf));
    const isOpen = (one: Resource): boolean =>
      this.#extent === 'originals' && one.resourceType !== 'Observation';
    return (await messages.openMonths(months)).some((one) => concern.keys.has(keyOf(one)) && !isOpen(one));
  }

  /** Replaces the stored resources, and keeps what the import's own files have added or changed. */
  async #open(messages: EarlierMessages, extent: EarlierExtent): Promise<void> {
    const stored = await messages.open(extent);
    const charts: SubjectCharts = new Map();
    const put = (subject: string, resource: Resource): unknown =>
      charts.set(
        subject,
        (charts.get(subject) ?? new Map<string, Resource>()).set(keyOf(resource), resource),
      );
    for (const resource of stored) put(referenceTextOf(resourceSubject(resource)) ?? '', resource);
    for (const [subject, own] of this.#charts)
      for (const resource of own.values()) if (!this.#stored.has(resource)) put(subject, resource);
    this.#charts = charts;
    this.#stored = new Set(stored);
    this.#extent = extent;
  }
}
