/** A chart as a share shows it. `DelegateSource` reads it through the grant, and `PreviewSource` with the issuer's keys. */
import { toHex } from '#crypto';
import {
  categoriesOfType,
  KEY_INFORMATION_CATEGORIES,
  LIST_CATEGORIES,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { errorFor } from '#node/api';
import { uniqueBy } from '../../network/collections.ts';
import type { FileLocation, StoredFile } from '../../records/files/files.ts';
import type { Hit, SearchResult } from '../../records/search/search.ts';
import type { CoveringLetter } from '../../records/sharing/covering-letter.ts';
import type { SharedOpening } from '../../records/sharing/open-shared.ts';
import type { ReceivedShare } from '../../records/sharing/received-shares.ts';
import { isAllShared, type CategoryMonth } from '../../records/sharing/scope.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartGap } from './gaps.ts';
import type { ChartSource, FoundRecords, OpenedRecords, RecordQuery } from './source.ts';
import { oldestFirst } from '../../records/store/versions.ts';

/** What a share's terms tell its delegate. */
export interface ShareCoverage {
  readonly patient: Uint8Array;
  readonly letter: Pick<CoveringLetter, 'patient' | 'born' | 'sex'>;
  readonly compartments: readonly CategoryMonth[];
  /** The shared lists that may have a current entry in other months. */
  readonly incompleteLists: readonly string[];
  /** The months that a share of the whole history should have, and does not have yet. @internal */
  readonly skipped?: readonly CategoryMonth[];
  readonly isOver: boolean;
  /** The categories in which the delegate may write. Absent if he can only read. */
  readonly writable?: readonly string[] | undefined;
}

/** The result of `chart.treatment`. */
export interface Treatment {
  /** The categories of his treating shares. He can always add a note. */
  readonly categories: readonly string[];
  /** The lists among `allergy` and `medication` of which he cannot see everything. Warn him before he prescribes. */
  readonly withheld: readonly string[];
}

export abstract class ShareSource implements ChartSource {
  /** The receipts and faulty proxies of every opening so far. */
  readonly openings: Omit<SharedOpening, 'records'>[] = [];
  /** Called after each opening. */
  readonly watchers = new Set<() => void>();
  /** Called when one of several shares has ended, to clear the cache of the chart that owns this source. */
  onNarrowed: (() => void) | undefined;
  abstract readonly isPreview: boolean;

  /** Reads the share again, because it may have gained parts or ended. Only its delegate gets the terms. */
  abstract refresh(options: CallOptions): Promise<ReceivedShare | undefined>;
  /** The coverage as of the last `refresh`. */
  abstract coverage(options: CallOptions): Promise<ShareCoverage>;
  /** `complete` refers only to the shared compartments; `gapsFor` checks whether those cover the query. */
  abstract search(query: RecordQuery, options: CallOptions): Promise<FoundRecords>;
  abstract open(hits: readonly Hit[], options: CallOptions, isTolerant: boolean): Promise<OpenedRecords>;
  abstract reopen(hits: readonly Hit[], options: CallOptions): Promise<void>;
  abstract openFile(manifest: Hit, location: FileLocation, options: CallOptions): Promise<StoredFile>;

  /** The delegate's shares as of the last `refresh`. A preview has none. */
  async shares(_options: CallOptions): Promise<readonly ReceivedShare[]> {
    return [];
  }

  /** See `Chart.treatment`. */
  async treatment(_options: CallOptions): Promise<Treatment | undefined> {
    return undefined;
  }

  async patient(options: CallOptions): Promise<Uint8Array> {
    return (await this.coverage(options)).patient;
  }

  /** The patient as the covering letter names her, since her personal details may not be shared. */
  async sharedAs(options: CallOptions): Promise<Resource | undefined> {
    const { patient: text, born, sex } = (await this.coverage(options)).letter;
    if (text === '') return undefined;
    const [, family, given] = /^(.+?), (.+)$/.exec(text) ?? [];
    return {
      resourceType: 'Patient',
      name: [given ? { family, given: [given] } : { text }],
      ...(born && { birthDate: born }),
      ...(sex && { gender: sex }),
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
    const { compartments: shared, incompleteLists, skipped = [] } = await this.coverage(options);
    const { type, categories, months } = question;
    const hasType =
      type === undefined ||
      categoriesOfType(type).some((name) => shared.some(({ category }) => category === name));
    const isAsked = (category: string): boolean =>
      (categories?.includes(category) ?? true) &&
      (type === undefined || categoriesOfType(type).some((name) => name === category));
    const lacking = [...incompleteLists, ...skipped.map(({ category }) => category)];
    const hasMonths = months !== undefined || !lacking.some(isAsked);
    return hasType && hasMonths && isAllShared(shared, question)
      ? []
      : [{ reason: 'not-shared', records: [] }];
  }

  /** Which lists a summary of this share can vouch for. `missing` has the gaps of the reading behind it. */
  async lists(
    missing: readonly ChartGap[],
    options: CallOptions,
  ): Promise<NonNullable<RecordContext['share']>> {
    const { compartments, incompleteLists } = await this.coverage(options);
    const categories = KEY_INFORMATION_CATEGORIES.filter((name) =>
      compartments.some(({ category }) => category === name),
    );
    const shared = LIST_CATEGORIES.filter((name) => categories.includes(name));
    const gaps = missing.filter(({ reason }) => reason !== 'not-shared');
    const places = Map.groupBy(gaps.length === 0 ? [] : categories, (name) =>
      shared.includes(name) || name === 'document' ? name : 'other',
    );
    const found = new Map(
      await Promise.all(
        [...places].map(
          async ([place, names]) =>
            [place, await this.search({ categories: names, isByPeople: true }, options)] as const,
        ),
      ),
    );
    const lost = new Set(missing.flatMap(({ records }) => records.map((hit) => hit.compartment.category)));
    const isCut = (name: string): boolean =>
      incompleteLists.includes(name) || lost.has(name) || found.get(name)?.complete === false;
    return {
      shared,
      incomplete: shared.filter(isCut),
      hasGaps: gaps.some(({ reason }) => reason !== 'withheld'),
      withheld: [...found].flatMap(([place, { gap }]) => (gap === 'withheld' ? [place] : [])),
    };
  }
}

/** Joins the searches of a share's parts. @throws ClientError `no-access` if no part covers the query */
export function joinSearches(all: readonly SearchResult[]): SearchResult {
  if (all.length === 0) throw errorFor('not-shared');
  const gaps = all.flatMap(({ gap }) => (gap === undefined || gap === 'not-shared' ? [] : [gap]));
  const gap = gaps.find((one) => one !== 'withheld') ?? gaps[0];
  // A record that is filed in several compartments can be found in two parts.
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
    lanes: all.reduce((sum, { lanes }) => sum + lanes, 0),
    proofs: all.reduce((sum, { proofs }) => sum + proofs, 0),
  };
}
