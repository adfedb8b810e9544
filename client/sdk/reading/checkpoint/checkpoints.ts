/** Loads and stores checkpoints. `upkeep.ts` decides their contents. */
import { BoundedMap, KeyedQueue } from '#base';
import { equalBytes, toHex, type CID } from '#crypto';
import {
  readChartHead,
  readCheckpoint,
  readRecord,
  readRecordCounts,
  stateKeys,
  type Get,
} from '#consensus/ledger';
import { ClientError, errorFor, isOutsideScope } from '#node/api';
import { KEY_INFORMATION_CATEGORIES, KEY_INFORMATION_KEYWORDS } from '#client/clinical';
import { LISTING_KEYWORD } from '../../records/search/tag-match.ts';
import { listLongLaneEntries } from '../../records/search/local-search.ts';
import { searchSeedsFor } from '../../records/search/search-compartments.ts';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { fetchIfStored } from '../../keys/keyring/stored-block.ts';
import { toSearchHit } from '../../records/search/search-hit.ts';
import type { Hit } from '../../records/search/search.ts';
import { APPOINTMENT_KEYWORD, markUpheld } from '../../records/search/upheld.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { CheckpointContents, CheckpointList } from './format.ts';
import { isLongChart } from './thresholds.ts';
import { checkpointKeys } from '../../records/store/prefetch.ts';

const CACHED_MAX = 256;

/** A patient's checkpoint, as far as the reader's scope opens it. */
export interface Checkpoint extends CheckpointContents {
  readonly patient: Uint8Array;
  /** The ledger proves who wrote it. */
  readonly author: Uint8Array;
}

/** The ledger's state of a chart and its checkpoint at one block. */
export interface CheckpointState extends Pick<CheckpointContents, 'height' | 'timeMs' | 'byPeople'> {
  /** Undefined if the chart has no checkpoint, or if this reader cannot rely on it. */
  readonly checkpoint: Checkpoint | undefined;
  /** The number of erasures so far. The ledger refuses a new checkpoint if this number has changed. */
  readonly erasures: number;
  /** Whether the rules support checkpoints, and this reader has all the keys needed to write one. */
  readonly canWrite: boolean;
  /** Whether the chart is long enough to need a checkpoint. */
  readonly isLong: boolean;
}

/** A false checkpoint may list another patient's record, whose entry the node refuses to show. @internal */
export function unlessForeign(error: unknown): undefined {
  if (!isOutsideScope(error)) throw error;
  return undefined;
}

/** The checkpoints of long charts. `client.chart` uses them automatically; see `Chart.updateCheckpoint`. */
export class Checkpoints {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;
  /**
   * The last block that was fetched or written for each patient (hex). It is cached sealed, so it is
   * unreadable once the keys are wiped.
   */
  readonly #blocks = new BoundedMap<string, { readonly link: CID; readonly bytes: Uint8Array }>(CACHED_MAX);
  /** The calls of one screen take turns, so that only the first fetches the block. */
  readonly #fetches = new KeyedQueue();

  constructor(connection: Connection, keyrings: Keyrings) {
    this.#connection = connection;
    this.#keyrings = keyrings;
  }

  /** Returns a chart's checkpoint. A damaged or inaccessible checkpoint is treated as absent. */
  async load(patient: Uint8Array, options: CallOptions = {}): Promise<CheckpointState> {
    const proving = this.#connection.state.read(
      [...checkpointKeys(patient), stateKeys.chartHead(patient)],
      options,
    );
    const [{ get, height, header }, bytes] = await Promise.all([
      proving,
      proving.then((proven) => this.#fetch(proven.get, patient, options)),
      this.#keyrings.load(patient, options),
    ]);
    const { serial, ledgerSerial, hasGap, isSummaryOnly, cannotRenew } = this.#keyrings.status(patient);
    const hasAllKeys =
      serial === ledgerSerial && hasGap !== true && this.#keyrings.generation(patient, serial) !== undefined;
    const counts = readRecordCounts(get, patient);
    const checkpoint = hasAllKeys && bytes ? await this.#open(get, patient, bytes) : undefined;
    return {
      checkpoint,
      height,
      timeMs: header?.time ?? 0,
      byPeople: counts?.byPeople ?? 0,
      erasures: readChartHead(get, patient).erasures,
      // Only rules that support checkpoints keep a record count.
      canWrite: hasAllKeys && !isSummaryOnly && !cannotRenew && counts !== undefined,
      isLong: isLongChart(get, patient),
    };
  }

  /**
   * Whether a device's long lane has an entry from before the checkpoint that it does not list. Releases up to 0.6.0 left
   * those lanes out, and those up to 0.10.0 their results and implants. Call it after a search.
   * @internal
   */
  async omitsDeviceEntries({ patient, height, lists }: Checkpoint, options: CallOptions): Promise<boolean> {
    const [keyring, serial] = [this.#keyrings.remembered(patient), this.#keyrings.kitSerial(patient)];
    const seeds = searchSeedsFor(keyring, KEY_INFORMATION_CATEGORIES, serial);
    const all = keyring.seeds.map(({ category }) => category);
    const held = this.#keyrings.status(patient).isSummaryOnly
      ? {}
      : { held: searchSeedsFor(keyring, all, serial) };
    const find = (anyOf: readonly string[]): Promise<Hit[]> =>
      listLongLaneEntries(this.#connection, { patient, seeds, ...held, terms: [anyOf] }, options);
    const hits = [...(await find([LISTING_KEYWORD])), ...(await find(KEY_INFORMATION_KEYWORDS))];
    const listed = new Set(lists.key?.map(({ recordId }) => toHex(recordId)));
    return hits.some((hit) => hit.height <= height && !listed.has(toHex(hit.recordId)));
  }

  async #fetch(get: Get, patient: Uint8Array, options: CallOptions): Promise<Uint8Array | undefined> {
    const link = readCheckpoint(get, patient)?.block;
    if (link === undefined) return undefined;
    return await this.#fetches.run(toHex(patient), async () => {
      const cached = this.#blocks.get(toHex(patient));
      const bytes = cached?.link.equals(link)
        ? cached.bytes
        : await fetchIfStored(this.#connection, link, options);
      if (bytes instanceof ClientError) return undefined;
      this.#blocks.set(toHex(patient), { link, bytes });
      return bytes;
    });
  }

  async #open(get: Get, patient: Uint8Array, bytes: Uint8Array): Promise<Checkpoint | undefined> {
    const entry = readCheckpoint(get, patient);
    const generation = entry && this.#keyrings.generation(patient, entry.kitSerial);
    if (entry === undefined || generation === undefined) return undefined;
    const { decryptCheckpoint } = await import('./long-charts.ts').catch(throwUnreachable);
    const contents = decryptCheckpoint(generation, bytes);
    // Reject a checkpoint that claims to cover a later block than its own, or readers would skip the records
    // written after it.
    if (contents === undefined || contents.height >= entry.height || contents.timeMs >= entry.timeMs)
      return undefined;
    return { ...contents, patient, author: entry.author };
  }

  /**
   * Returns the current ledger entries of one list's records. It omits those in `since`, the hits of a search
   * that began at or before the checkpoint. Returns undefined if the list is absent or does not match the
   * ledger; the caller must then search the whole chart.
   */
  async hits(
    checkpoint: Pick<Checkpoint, 'patient' | 'lists'>,
    { list, since }: { readonly list: CheckpointList; readonly since: readonly Hit[] },
    options: CallOptions = {},
  ): Promise<Hit[] | undefined> {
    const entries = checkpoint.lists[list];
    const { seeds } = this.#keyrings.remembered(checkpoint.patient);
    const held = new Set(seeds.map(({ category, generation }) => `${category}/${generation}`));
    if (!entries?.every(({ compartment }) => held.has(`${compartment.category}/${compartment.generation}`)))
      return undefined;
    const keys = entries.map(({ recordId }) => stateKeys.record(recordId));
    const proven =
      keys.length === 0 ? undefined : await this.#connection.state.read(keys, options).catch(unlessForeign);
    const found = new Map(since.map(({ recordId, compartment }) => [toHex(recordId), compartment.category]));
    // The entries may have been proven before the search, which then knows of newer corrections.
    const successors = new Map(
      since.flatMap(({ previous, recordId }) => (previous ? [[toHex(previous), recordId]] : [])),
    );
    const hits: Hit[] = [];
    for (const { recordId, compartment } of entries) {
      const record = proven && readRecord(proven.get, recordId);
      if (record?.erasedHeight !== null || !equalBytes(record.patient, checkpoint.patient)) return undefined;
      const amendedBy = record.amendedBy ?? successors.get(toHex(recordId)) ?? null;
      if (!found.has(toHex(recordId))) hits.push(toSearchHit({ ...record, amendedBy }, compartment));
    }
    // Keywords cannot be looked up without the whole log.
    let needsLog = false;
    const search = (keyword: string): Promise<Hit[]> => {
      needsLog ||= keyword !== APPOINTMENT_KEYWORD;
      return Promise.resolve(keyword === APPOINTMENT_KEYWORD && list === 'appointments' ? hits : []);
    };
    const marked = await markUpheld(this.#connection, hits, { search }, options);
    // If the search missed an entry's correction, the entry would disappear from the results. A correction in
    // another category may be a colleague's stray version, which only a search can tell.
    const isLost = ({ amendedBy, upheld, compartment }: Hit): boolean =>
      amendedBy !== null && upheld === undefined && found.get(toHex(amendedBy)) !== compartment.category;
    return needsLog || marked.some(isLost) ? undefined : [...marked];
  }

  /**
   * Replaces a chart's checkpoint. Other readers rely on its contents, so call `Chart.updateCheckpoint`
   * instead.
   * @throws ClientError `no-access` without the newest keys; `refused` if the keys changed or a record was
   * erased meanwhile
   */
  async save(
    patient: Uint8Array,
    { erasures, ...contents }: CheckpointContents & Pick<CheckpointState, 'erasures'>,
    options: CallOptions = {},
  ): Promise<void> {
    const { encryptCheckpoint } = await import('./long-charts.ts').catch(throwUnreachable);
    const { backend, blocks, submission } = this.#connection;
    const kitSerial = this.#keyrings.kitSerial(patient);
    const generation = this.#keyrings.generation(patient, kitSerial);
    if (generation?.scope !== 'full') throw errorFor('compartment-locked');
    const bytes = encryptCheckpoint(backend, generation, contents);
    const block = await blocks.putRaw(bytes, options);
    await submission.submit('checkpoint.set', { patient, kitSerial, erasures, block }, options);
    this.#blocks.set(toHex(patient), { link: block, bytes });
  }
}
