/** A delegate's chart source, which treats all grants of one share as a unit. */
import { fromHex, toHex, type CompartmentName } from '#crypto';
import { categoriesOfType } from '#client/clinical';
import { ClientError } from '#node/api';
import type { PhrClient } from '../client.ts';
import { uniqueBy } from '../collections.ts';
import type { OpenedRecord } from '../records/open-record.ts';
import { compartmentText } from '../search/search-compartments.ts';
import type { Hit } from '../search/search.ts';
import { incompleteLists } from '../sharing/complete-lists.ts';
import type { SharedOpening } from '../sharing/open-shared.ts';
import { receivedShare, type ReceivedShare } from '../sharing/received-shares.ts';
import { isAllShared } from '../sharing/scope.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { ChartGap } from './gaps.ts';
import type { ChartSource, FoundRecords, OpenedRecords, RecordQuery } from './source.ts';
import { oldestFirst } from './versions.ts';

export class ShareSource implements ChartSource {
  /** The receipts and faulty proxies of every opening so far. */
  readonly openings: Omit<SharedOpening, 'records'>[] = [];
  /** Called after each opening. */
  readonly watchers = new Set<() => void>();
  readonly #client: PhrClient;
  readonly #grant: Uint8Array;
  readonly #now: () => number;
  /** The grant under which each compartment was searched. */
  readonly #grants = new Map<string, Uint8Array>();
  #received: ReceivedShare | undefined;

  constructor(client: PhrClient, grant: Uint8Array, now: () => number) {
    this.#client = client;
    this.#grant = grant;
    this.#now = now;
  }

  /** Reads the share again, because it may have gained parts or ended. @throws ClientError `not-found` */
  async refresh(options: CallOptions): Promise<ReceivedShare> {
    this.#received = await receivedShare(this.#client, this.#grant, options);
    return this.#received;
  }

  async #share(options: CallOptions): Promise<ReceivedShare> {
    return this.#received ?? (await this.refresh(options));
  }

  async patient(options: CallOptions): Promise<Uint8Array> {
    return (await this.#share(options)).grant.patient;
  }

  /** The grant that opens a record which was found. */
  grantOf({ compartment }: Hit): Uint8Array {
    return this.#grants.get(compartmentText(compartment)) ?? this.#grant;
  }

  /**
   * Searches the share. `complete` refers only to the shared records; use `gapsFor` to check whether the
   * share covers the query.
   */
  async search({ keywords = ['*'], ...query }: RecordQuery, options: CallOptions): Promise<FoundRecords> {
    const searches = (await this.#share(options)).parts.map(async ({ id: grant }) => {
      try {
        const found = await this.#client.sharing.search({ ...query, keywords, grant }, options);
        for (const { compartment } of found.hits) this.#grants.set(compartmentText(compartment), grant);
        return [found];
      } catch (error) {
        if (error instanceof ClientError && error.code === 'no-access') return [];
        throw error;
      }
    });
    const all = (await Promise.all(searches)).flat();
    if (all.length === 0) throw new ClientError('no-access', { what: 'outside the grant' });
    const gap = all.map((one) => one.gap).find((one) => one !== undefined && one !== 'not-shared');
    // A record that is filed in several compartments can be found through two of the share's grants.
    const hits = uniqueBy(
      all.flatMap((found) => found.hits),
      ({ recordId }) => toHex(recordId),
    );
    return {
      ...(gap && { gap }),
      hits: hits.toSorted((a, b) => oldestFirst(b, a)),
      height: Math.min(...all.map(({ height }) => height)),
      complete: all.every((one) => one.complete || one.gap === 'not-shared'),
      matched: all.some(({ matched }) => matched === 'questions') ? 'questions' : 'device',
    };
  }

  /**
   * Reports where the share does not cover a query. An empty result from a share of only laboratory results,
   * or only last year, must not be read as "no allergies".
   */
  async gapsFor(
    question: Pick<RecordQuery, 'categories' | 'months'> & { readonly type?: string },
    options: CallOptions,
  ): Promise<ChartGap[]> {
    const share = await this.#share(options);
    const { terms } = share;
    const shared: CompartmentName[] = terms?.compartments.map(({ compartment }) => compartment.name) ?? [];
    const { type, categories, months } = question;
    const hasType =
      type === undefined ||
      categoriesOfType(type).some((name) => shared.some(({ category }) => category === name));
    const isAsked = (list: string): boolean =>
      (categories?.includes(list) ?? true) &&
      (type === undefined || categoriesOfType(type).some((name) => name === list));
    const hasLists = months !== undefined || !incompleteLists(share, this.#now()).some(isAsked);
    return hasType && hasLists && isAllShared(shared, question)
      ? []
      : [{ reason: 'not-shared', records: [] }];
  }

  async open(wanted: readonly Hit[], options: CallOptions): Promise<OpenedRecords> {
    const opened: OpenedRecord[] = [];
    for (const [grant, hits] of Map.groupBy(wanted, (hit) => toHex(this.grantOf(hit)))) {
      const init = { grant: fromHex(grant), hits };
      const { records, ...opening } = await this.#client.sharing.openShared(init, options);
      opened.push(...records);
      this.openings.push(opening);
      for (const notify of this.watchers) notify();
    }
    return { records: opened, unavailable: [] };
  }

  /**
   * Nothing to report: each record already has its audit line, and `Chart` checks that the share is still
   * active.
   */
  async reopen(): Promise<void> {}
}
