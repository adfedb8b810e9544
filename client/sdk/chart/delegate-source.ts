/** A delegate's chart source, which treats all grants of one share as a unit. */
import { fromHex, toHex } from '#crypto';
import { ClientError, isLedgerRefusal } from '#node/api';
import type { PhrClient } from '../client.ts';
import type { FileLocation, StoredFile } from '../files/files.ts';
import type { OpenedRecord } from '../records/open-record.ts';
import { compartmentText } from '../search/search-compartments.ts';
import type { Hit } from '../search/search.ts';
import { incompleteLists } from '../sharing/complete-lists.ts';
import { receivedShare, type ReceivedShare } from '../sharing/received-shares.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { isWithheld } from '../withholding/marks.ts';
import { joinSearches, ShareSource, type ShareCoverage } from './share-source.ts';
import type { FoundRecords, OpenedRecords, RecordQuery } from './source.ts';

export class DelegateSource extends ShareSource {
  readonly isPreview = false;
  readonly #client: PhrClient;
  readonly #grant: Uint8Array;
  readonly #now: () => number;
  /** The grant under which each compartment was searched. */
  readonly #grants = new Map<string, Uint8Array>();
  #received: ReceivedShare | undefined;

  constructor(client: PhrClient, grant: Uint8Array, now: () => number) {
    super();
    this.#client = client;
    this.#grant = grant;
    this.#now = now;
  }

  /** @throws ClientError `not-found` */
  async refresh(options: CallOptions): Promise<ReceivedShare> {
    this.#received = await receivedShare(this.#client, this.#grant, options);
    return this.#received;
  }

  async #share(options: CallOptions): Promise<ReceivedShare> {
    return this.#received ?? (await this.refresh(options));
  }

  async coverage(options: CallOptions): Promise<ShareCoverage> {
    const share = await this.#share(options);
    const nowMs = this.#now();
    return {
      patient: share.grant.patient,
      letter: share.letter,
      compartments: share.terms?.compartments.map(({ compartment }) => compartment.name) ?? [],
      incompleteLists: incompleteLists(share, nowMs),
      isOver: share.parts.every(
        ({ revokedHeight, expiresAtMs }) => revokedHeight !== null || expiresAtMs <= nowMs,
      ),
    };
  }

  /** The grant that opens a record which was found. */
  grantOf({ compartment }: Hit): Uint8Array {
    return this.#grants.get(compartmentText(compartment)) ?? this.#grant;
  }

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
    return joinSearches((await Promise.all(searches)).flat());
  }

  /** A record that was withheld since the search fails its whole access request, so the others are requested again. */
  async open(wanted: readonly Hit[], options: CallOptions, isTolerant = false): Promise<OpenedRecords> {
    try {
      return await this.#open(wanted, options);
    } catch (error) {
      const isShort = error instanceof ClientError && error.code === 'not-enough-conversions';
      if (!isTolerant || !(isShort || isLedgerRefusal(error, 'not-permitted'))) throw error;
      const marks = await this.#client.records.marks(
        { patient: await this.patient(options), grant: this.#grant },
        options,
      );
      const { shared = [], withheld = [] } = Object.groupBy(wanted, ({ recordId }) =>
        isWithheld(marks, recordId) ? 'withheld' : 'shared',
      );
      if (withheld.length === 0) throw error;
      return { ...(await this.#open(shared, options)), unavailable: withheld };
    }
  }

  async #open(wanted: readonly Hit[], options: CallOptions): Promise<OpenedRecords> {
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

  async openFile(manifest: Hit, location: FileLocation, options: CallOptions): Promise<StoredFile> {
    return await this.#client.files.openShared({ ...location, grant: this.grantOf(manifest) }, options);
  }
}
