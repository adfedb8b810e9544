/**
 * The interface through which a chart accesses its records. The code above it is the same for every kind of
 * reader.
 */
import { CATEGORIES } from '#client/clinical';
import type { ReadingClient } from '../reading-client.ts';
import { skippingUnreadable, type OpenedRecord } from '../../records/store/open-record.ts';
import type { Hit, SearchInit, SearchResult } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** A search by tags. Without `categories` or `months` it covers all that the reader can open. */
export interface RecordQuery extends Pick<
  SearchInit,
  'anyOf' | 'isByPeople' | 'isErased' | 'sinceMs' | 'isFirstLook' | 'completeFromHeight'
> {
  readonly categories?: readonly string[];
  readonly months?: readonly string[];
  /** Keywords that must all match. */
  readonly keywords?: readonly string[];
  /** Finds refiled versions beside their originals; see `Hit.refiled`. @internal */
  readonly withRefiled?: boolean;
}

export type FoundRecords = Pick<SearchResult, 'hits' | 'height' | 'complete' | 'gap' | 'matched'>;

export interface OpenedRecords {
  readonly records: readonly OpenedRecord[];
  /** The records that the node cannot fetch now. */
  readonly unavailable: readonly Hit[];
  /** The records that their writer damaged. Waiting does not help. */
  readonly unreadable: readonly Hit[];
}

export interface ChartSource {
  patient(options: CallOptions): Promise<Uint8Array>;
  /** @throws ClientError `no-access` if the reader can open none of these categories and months */
  search(query: RecordQuery, options: CallOptions): Promise<FoundRecords>;
  /**
   * Decrypts records once their audit line is committed or queued. Unless `isTolerant`, an unavailable record
   * fails the call. A damaged one never does.
   */
  open(hits: readonly Hit[], options: CallOptions, isTolerant: boolean): Promise<OpenedRecords>;
  /** Awaited before cached records are handed out again. */
  reopen(hits: readonly Hit[], options: CallOptions): Promise<void>;
}

/** The source for a reader who holds the patient's keys: the patient, a guardian, a doctor or a team. */
export function keyHolderSource(client: ReadingClient, resolve: ChartSource['patient']): ChartSource {
  let known: Uint8Array | undefined;
  const patient: ChartSource['patient'] = async (options) => (known ??= await resolve(options));
  return {
    patient,
    search: async ({ categories = CATEGORIES, keywords = ['*'], ...query }, options) =>
      await client.records.search(
        { ...query, categories, keywords, patient: await patient(options) },
        options,
      ),
    async open(hits, options, isTolerant) {
      if (isTolerant) return await client.records.openAvailable(hits, options);
      const unreadable: Hit[] = [];
      const records = await client.records.openAll(hits, skippingUnreadable(options, unreadable));
      return { records, unavailable: [], unreadable };
    },
    reopen: (hits, options) => client.records.reopened(hits, options),
  };
}
