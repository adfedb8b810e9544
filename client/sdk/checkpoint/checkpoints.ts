/** Loads and stores checkpoints. What goes into one is decided in `upkeep.ts`. */
import { BoundedMap } from '#base';
import { equalBytes, toHex, type CID } from '#crypto';
import {
  readChartHead,
  readCheckpoint,
  readRecord,
  readRecordCounts,
  stateKeys,
  type Get,
} from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import { fetchIfStored } from '../keyring/stored-block.ts';
import { toSearchHit } from '../search/remote-search.ts';
import type { Hit } from '../search/search.ts';
import { APPOINTMENT_KEYWORD, markUpheld } from '../search/upheld.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { throwUnreachable } from '../transport/on-demand.ts';
import type { CheckpointContents, CheckpointList } from './format.ts';
import { checkpointKeys, isLongChart } from './thresholds.ts';

const CACHED_MAX = 256;

/** A patient's checkpoint, as far as the reader's scope opens it. */
export interface Checkpoint extends CheckpointContents {
  readonly patient: Uint8Array;
  /** The ledger proves who wrote it. */
  readonly author: Uint8Array;
}

/** What the ledger says about a chart and its checkpoint at one block. */
export interface CheckpointState extends Pick<CheckpointContents, 'height' | 'timeMs' | 'byPeople'> {
  /** Undefined if there is none, or if this reader cannot rely on it. */
  readonly checkpoint: Checkpoint | undefined;
  /** The number of erasures so far. A new checkpoint is refused after another one. */
  readonly erasures: number;
  /** Whether the rules have checkpoints, and this reader has all the keys that writing one takes. */
  readonly canWrite: boolean;
  /** Whether the chart is long enough to need a checkpoint. */
  readonly isLong: boolean;
}

/** The checkpoints of long charts. `client.chart` uses them by itself; see `Chart.updateCheckpoint`. */
export class Checkpoints {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;
  /**
   * The last block that was fetched or written for each patient (hex). It is cached sealed, so it is
   * unreadable once the keys are wiped.
   */
  readonly #blocks = new BoundedMap<string, { readonly link: CID; readonly bytes: Uint8Array }>(CACHED_MAX);

  constructor(connection: Connection, keyrings: Keyrings) {
    this.#connection = connection;
    this.#keyrings = keyrings;
  }

  /** Returns a chart's checkpoint. One that is damaged or out of reach counts as absent. */
  async load(patient: Uint8Array, options: CallOptions = {}): Promise<CheckpointState> {
    const [{ get, height, header }] = await Promise.all([
      this.#connection.state.read([...checkpointKeys(patient), stateKeys.chartHead(patient)], options),
      this.#keyrings.load(patient, options),
    ]);
    const { serial, ledgerSerial, hasGap, isSummaryOnly, cannotRenew } = this.#keyrings.status(patient);
    const hasAllKeys =
      serial === ledgerSerial && hasGap !== true && this.#keyrings.generation(patient, serial) !== undefined;
    const counts = readRecordCounts(get, patient);
    const checkpoint = hasAllKeys ? await this.#open(get, patient, options) : undefined;
    return {
      checkpoint,
      height,
      timeMs: header?.time ?? 0,
      byPeople: counts?.byPeople ?? 0,
      erasures: readChartHead(get, patient).erasures,
      // Only rules that have checkpoints count records.
      canWrite: hasAllKeys && !isSummaryOnly && !cannotRenew && counts !== undefined,
      isLong: isLongChart(get, patient),
    };
  }

  async #open(get: Get, patient: Uint8Array, options: CallOptions): Promise<Checkpoint | undefined> {
    const entry = readCheckpoint(get, patient);
    const generation = entry && this.#keyrings.generation(patient, entry.kitSerial);
    if (entry === undefined || generation === undefined) return undefined;
    const cached = this.#blocks.get(toHex(patient));
    const bytes = cached?.link.equals(entry.block)
      ? cached.bytes
      : await fetchIfStored(this.#connection, entry.block, options);
    if (bytes instanceof ClientError) return undefined;
    this.#blocks.set(toHex(patient), { link: entry.block, bytes });
    const { decryptCheckpoint } = await import('./long-charts.ts').catch(throwUnreachable);
    const contents = decryptCheckpoint(generation, bytes);
    // A checkpoint that claimed a later block than its own would make readers skip what was written after it.
    if (contents === undefined || contents.height >= entry.height || contents.timeMs >= entry.timeMs)
      return undefined;
    return { ...contents, patient, author: entry.author };
  }

  /**
   * Returns the records of one list as the ledger has them now, without those in `since`, the hits of a search that began
   * at the checkpoint or earlier. Undefined if the list is absent or does not fit the ledger; search the whole chart then.
   */
  async hits(
    checkpoint: Checkpoint,
    { list, since }: { readonly list: CheckpointList; readonly since: readonly Hit[] },
    options: CallOptions = {},
  ): Promise<Hit[] | undefined> {
    const entries = checkpoint.lists[list];
    if (entries === undefined) return undefined;
    const keys = entries.map(({ recordId }) => stateKeys.record(recordId));
    const proven = keys.length === 0 ? undefined : await this.#connection.state.read(keys, options);
    const found = new Set(since.map(({ recordId }) => toHex(recordId)));
    const hits: Hit[] = [];
    for (const { recordId, compartment } of entries) {
      const record = proven && readRecord(proven.get, recordId);
      if (record?.erasedHeight !== null || !equalBytes(record.patient, checkpoint.patient)) return undefined;
      if (!found.has(toHex(recordId))) hits.push(toSearchHit(record, compartment));
    }
    // Keywords cannot be looked up without the whole log.
    let needsLog = false;
    const search = (keyword: string): Promise<Hit[]> => {
      needsLog ||= keyword !== APPOINTMENT_KEYWORD;
      return Promise.resolve(keyword === APPOINTMENT_KEYWORD && list === 'appointments' ? hits : []);
    };
    const marked = await markUpheld(this.#connection, hits, { search }, options);
    // A correction that the search did not see would make the entry vanish.
    const isLost = ({ amendedBy, upheld }: Hit): boolean =>
      amendedBy !== null && upheld === undefined && !found.has(toHex(amendedBy));
    return needsLog || marked.some(isLost) ? undefined : [...marked];
  }

  /**
   * Replaces a chart's checkpoint. Other readers rely on it, so leave this to `Chart.updateCheckpoint`.
   * @throws ClientError `no-access` without the newest keys; `refused` if the keys changed or a record was erased meanwhile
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
    if (generation?.scope !== 'full') throw new ClientError('no-access', { what: 'no seed' });
    const bytes = encryptCheckpoint(backend, generation, contents);
    const block = await blocks.putRaw(bytes, options);
    await submission.submit('checkpoint.set', { patient, kitSerial, erasures, block }, options);
    this.#blocks.set(toHex(patient), { link: block, bytes });
  }
}
