import { toHex } from '#crypto';
import {
  ClientError,
  type CallOptions,
  type Hit,
  type OpenedRecord,
  type PhrClient,
  type SharedOpening,
} from '#client/sdk';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { parseHexId } from '../directory.ts';
import { receivedShare, type ReceivedShare } from './received-shares.ts';
import type { ChartAccess } from '../record/chart-access.ts';
import type { ChartHits, ChartQuery } from '../record/find-and-open.ts';
import type { BannerView } from '../record/key-information.ts';
import { identityBanner } from '../record/patient-identity.ts';
import { shareState } from './given-shares.ts';
import { mapPerTerm } from '../cache/per-client.ts';

/** Of this sign-in, by share. */
const readers = mapPerTerm<ShareReader>();

/** @throws ClientError `not-found`; `no-access` once the share is over: then what was opened is forgotten */
export async function sharedChartAccess(
  context: WorkerContext,
  grant: string,
): Promise<ChartAccess & { share: ShareReader }> {
  const { client, options } = callerOf(context);
  const received = await receivedShare(client, parseHexId(grant), options);
  const mine = readers(client);
  if (!received.parts.some((part) => shareState(part) === 'running')) {
    mine.delete(grant);
    throw new ClientError('no-access', { what: 'share is over' });
  }
  const share = mine.get(grant) ?? new ShareReader(client, received);
  // Its parts are given one after the other.
  share.received = received;
  mine.set(grant, share);
  return { client, patient: received.grant.patient, options, share };
}

/** Finds and opens in all grants of a share as one. Each opening is a line for the patient first, and leaves a receipt. */
export class ShareReader {
  received: ReceivedShare;
  /** By id, hex. */
  readonly opened = new Map<string, OpenedRecord>();
  readonly openings: SharedOpening[] = [];
  /** Told after each opening. */
  readonly watchers = new Set<() => void>();
  readonly #client: PhrClient;
  readonly #grants = new Map<string, Uint8Array>();
  #turn: Promise<unknown> = Promise.resolve();

  constructor(client: PhrClient, received: ReceivedShare) {
    this.#client = client;
    this.received = received;
  }

  /** Now, or the last month that is shared where that lies before. */
  get newestMs(): number {
    const starts = (this.received.terms?.compartments ?? []).map(
      ({ compartment }) => Date.parse(compartment.name.period) || 0,
    );
    return Math.min(Date.now(), Math.max(0, ...starts));
  }

  /** Who it is about was said by whoever shares it, also where her personal details are not shared. */
  withPatientName(banner: BannerView): BannerView {
    if (banner.name !== '') return banner;
    const { patient: name, born } = this.received.letter;
    return { ...banner, name, identity: identityBanner({ name, born }).identity };
  }

  /** The grant (hex) that opens a record which was found. */
  grantOf({ recordId }: Hit): string {
    return toHex(this.#grants.get(toHex(recordId)) ?? this.received.grant.id);
  }

  /** @throws ClientError `no-access` when none of these categories and months is shared */
  async search(init: ChartQuery & { keywords: readonly string[] }, options: CallOptions): Promise<ChartHits> {
    const searches = this.received.parts.map(async ({ id: grant }) => {
      try {
        const found = await this.#client.sharing.search({ ...init, grant }, options);
        for (const { recordId } of found.hits) this.#grants.set(toHex(recordId), grant);
        return [found];
      } catch (error) {
        if (error instanceof ClientError && error.code === 'no-access') return [];
        throw error;
      }
    });
    const all = (await Promise.all(searches)).flat();
    if (all.length === 0) throw new ClientError('no-access', { what: 'outside the grant' });
    // Each grant is asked for everything, and the page says what the share covers.
    const gap = all.map((one) => one.gap).find((one) => one !== undefined && one !== 'not-shared');
    return {
      ...(gap === undefined ? {} : { gap }),
      hits: all
        .flatMap(({ hits }) => hits)
        .toSorted((a, b) => b.height - a.height || b.sequence - a.sequence),
      height: Math.min(...all.map(({ height }) => height)),
      complete: all.every((one) => one.complete || one.gap === 'not-shared'),
      matched: all.some(({ matched }) => matched === 'questions') ? 'questions' : 'device',
    };
  }

  /**
   * Of what a device wrote only the newest `count`: each record takes all institutions, and a wearable writes hundreds.
   * @param hits the newest first
   */
  async limitDeviceHits(hits: readonly Hit[], count: number, options: CallOptions): Promise<Hit[]> {
    const lanes = Map.groupBy(hits, ({ writer }) => toHex(writer));
    const kept = await Promise.all(
      [...lanes].map(async ([writer, lane]) => {
        const person = await this.#client.people.find(parseHexId(writer), options);
        return person?.role === 'device' ? lane.slice(0, count) : lane;
      }),
    );
    return kept.flat();
  }

  /** Into `opened`, one call after the other: what two parts of a page want is one line for the patient. */
  async open(hits: readonly Hit[], options: CallOptions): Promise<void> {
    if (hits.length === 0) return;
    const turn = this.#turn.then(() => this.#open(hits, options));
    this.#turn = turn.catch(() => undefined);
    await turn;
  }

  async #open(wanted: readonly Hit[], options: CallOptions): Promise<void> {
    const fresh = wanted.filter(({ recordId }) => !this.opened.has(toHex(recordId)));
    for (const [grant, hits] of Map.groupBy(fresh, (hit) => this.grantOf(hit))) {
      const opening = await this.#client.sharing.openShared({ grant: parseHexId(grant), hits }, options);
      for (const record of opening.records) this.opened.set(toHex(record.hit.recordId), record);
      this.openings.push(opening);
      for (const tell of this.watchers) tell();
    }
  }
}
