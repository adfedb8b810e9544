/** Reads one patient's vital signs and limits in the same way for a key holder and for a delegate. Loaded on demand. */
import { BoundedMap } from '#base';
import { equalBytes, toHex } from '#crypto';
import { LIMITS_RECORD, patientLimitsIn, settlingIn, type WriterLimits } from '#client/clinical';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import {
  skippingUnavailable,
  skippingUnreadable,
  type OpenedRecord,
} from '../../records/store/open-record.ts';
import type { Records } from '../../records/store/records.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { Hit, SearchInit, SearchResult } from '../../records/search/search.ts';
import { parseCoveringLetter } from '../../records/sharing/covering-letter.ts';
import type { Sharing } from '../../records/sharing/sharing.ts';
import type { AlertSource } from './alert-list.ts';
import type { LimitsStore } from './limits-store.ts';

const SIGNS = 'vital-signs';
const SHARED_LIMITS_KEPT_MAX = 1024;

export interface AlertReaderParts {
  readonly connection: Connection;
  readonly records: Records;
  readonly sharing: Sharing;
  readonly limits: LimitsStore;
}

type SignQuery = Pick<SearchInit, 'anyOf' | 'sinceMs' | 'isByPeople' | 'isErased'> & {
  readonly months: readonly string[];
};

/** The limits that were opened through a share, by the record's hex id. Each opening costs an access request. */
const sharedLimits = new WeakMap<Connection, BoundedMap<string, WriterLimits>>();

/** The keyword under which a gateway files the readings of this time's UTC day. */
export const dayKeyword = (timeMs: number): string => `day:${new Date(timeMs).toISOString().slice(0, 10)}`;

export class AlertReader {
  readonly nowMs: number;
  readonly #parts: AlertReaderParts;
  readonly #source: AlertSource;
  readonly #options: CallOptions;

  constructor(parts: AlertReaderParts, source: AlertSource, options: CallOptions) {
    this.nowMs = parts.connection.clock.now();
    this.#parts = parts;
    this.#source = source;
    this.#options = options;
  }

  /** The object whose lifetime a cache of opened records shares. */
  get owner(): object {
    return this.#parts.connection;
  }

  /** The hex id of the share, or empty for a key holder. */
  get share(): string {
    return 'grant' in this.#source ? toHex(this.#source.grant) : '';
  }

  /** The result is empty and incomplete if a share has none of the months. */
  async findSigns(query: SignQuery): Promise<Pick<SearchResult, 'hits' | 'complete'>> {
    const [{ records, sharing }, source] = [this.#parts, this.#source];
    const wanted = { ...query, categories: [SIGNS], keywords: '*' };
    if (!('grant' in source))
      return await records.search({ ...wanted, patient: source.patient }, this.#options);
    const { terms } = await sharing.open(source.grant, this.#options);
    const isShared = terms.compartments.some(
      ({ compartment: { name } }) => name.category === SIGNS && query.months.includes(name.period),
    );
    if (!isShared) return { hits: [], complete: false };
    return await sharing.search({ ...wanted, grant: source.grant }, this.#options);
  }

  /** Leaves out the records that the node cannot fetch, and the damaged ones, which it adds to `unreadable`. */
  async open(hits: readonly Hit[], unreadable: Hit[] = []): Promise<readonly OpenedRecord[]> {
    if (hits.length === 0) return [];
    const [{ records, sharing }, source] = [this.#parts, this.#source];
    const options = skippingUnreadable(skippingUnavailable(this.#options), unreadable);
    return 'grant' in source
      ? (await sharing.openShared({ grant: source.grant, hits }, options)).records
      : await records.openAll(hits, options);
  }

  /** The patient's limits and date of birth. Undefined if she has limits of her own that the share does not hold. */
  async limits(): Promise<WriterLimits | undefined> {
    const [{ limits, sharing }, source, options] = [this.#parts, this.#source, this.#options];
    if (!('grant' in source))
      return await limits.load(source.patient, await limits.entry(source.patient, options), options);
    const { grant, terms } = await sharing.open(source.grant, options);
    const id = (await limits.entry(grant.patient, options))?.record;
    const own = id ? await this.#openSharedLimits(id) : { limits: {} };
    return own && { ...own, birthDate: parseCoveringLetter(terms.keywords).born || undefined };
  }

  async #openSharedLimits(id: Uint8Array): Promise<WriterLimits | undefined> {
    const { connection } = this.#parts;
    const cache =
      sharedLimits.get(connection) ?? new BoundedMap<string, WriterLimits>(SHARED_LIMITS_KEPT_MAX);
    sharedLimits.set(connection, cache);
    if (cache.has(toHex(id))) return cache.get(toHex(id));
    const { hits } = await this.findSigns({ months: [LIMITS_RECORD.month], isByPeople: true });
    const [record] = await this.open(hits.filter(({ recordId }) => equalBytes(recordId, id)));
    const resource = record && tryParseResource(record);
    if (resource === undefined) return undefined;
    const own = { limits: patientLimitsIn([resource]), settling: settlingIn(resource) };
    cache.set(toHex(id), own);
    return own;
  }
}
