/** Reads the ledger's change lists, which avoids polling each patient. Every result is proven. */
import { toHex } from '#crypto';
import {
  changedSince,
  readAuditCount,
  readChangeBucket,
  readChangesStart,
  readChangeTimes,
  readChartHead,
  readNextSequence,
  readWriters,
  RULES,
  rulesAt,
  stateKeys,
} from '#consensus/ledger';
import { uniqueIds } from '../collections.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { ProvenState, ProvenValues } from './proven-state.ts';

/** The position up to which some change lists were read. It is plain JSON, so a program can store it. */
export interface ChangeCursor {
  /** The number of network restarts. A restart undoes blocks, so it invalidates a cursor. */
  readonly term: number;
  /** For each watcher (hex), the first block time that was not read. */
  readonly nextMs: Readonly<Record<string, number>>;
}

/** The argument of `changes.patients`. */
export interface ChangeQuery {
  /** Doctors and teams. */
  readonly watchers: readonly Uint8Array[];
  /** The cursor of an earlier answer, or a block time. Without it, the answer has only a cursor. */
  readonly since?: ChangeCursor | { readonly timeMs: number } | undefined;
}

/** The answer of `changes.patients`. */
export interface ChangedPatients {
  /**
   * Undefined if the ledger cannot tell which patients changed, so that all must be checked. That happens
   * before rules version 5, after a restart, for a watcher that the cursor lacks, and after changes to many
   * thousands of patients.
   */
  readonly patients: readonly Uint8Array[] | undefined;
  readonly cursor: ChangeCursor;
}

/** Tokens for one chart. Compare them only for equality. */
export interface ChartVersion {
  /** Differs whenever a record was written or erased. */
  readonly records: string;
  /** Differs whenever a record was erased. Before rules version 5, both tokens also differ after any other audit line. */
  readonly erasures: string;
  /** The block time of the newest anchor; 0 if there is none; undefined if there is none since the vote for version 5. */
  readonly writtenMs: number | undefined;
}

/** The state keys that say whether, and since when, the ledger lists changes. */
export const changeListKeys = (): Uint8Array[] => [stateKeys.rules(), stateKeys.changesStart()];

/** Whether every change after these values will be listed. */
export const listsChanges = ({ get, height }: Pick<ProvenValues, 'get' | 'height'>): boolean =>
  rulesAt(get, height + 1) >= RULES.changeLists;

/** Reports whether a chart changed, and which of a doctor's or a team's patients changed. */
export class Changes {
  readonly #state: ProvenState;

  constructor({ state }: Connection) {
    this.#state = state;
  }

  /**
   * Lists the patients for whom anything other than a read was committed while they were in a watcher's care,
   * including the actions that began and ended that care. A doctor also gets the patients of shares and
   * requests addressed to that doctor. Expiries and changes within a team are not listed. If nothing changed,
   * this takes one small request.
   * @example
   * const { patients, cursor } = await doctor.changes.patients({ watchers: [doctor.keys.id, team], since });
   */
  async patients({ watchers, since }: ChangeQuery, options: CallOptions = {}): Promise<ChangedPatients> {
    // Bypass the caller's cache, where a bucket could be older than the change time that refers to it.
    const { known: _, ...fresh } = options;
    const { get } = await this.#state.read(
      [...changeListKeys(), ...watchers.map(stateKeys.changeTimes)],
      fresh,
    );
    const [{ term }, startMs] = [this.#state, readChangesStart(get)];
    if (startMs === undefined) return { patients: undefined, cursor: { term, nextMs: {} } };
    const nextOf = (watcher: Uint8Array): number =>
      Math.max(startMs, ...readChangeTimes(get, watcher).map((timeMs) => timeMs + 1));
    const cursor = { term, nextMs: Object.fromEntries(watchers.map((one) => [toHex(one), nextOf(one)])) };
    const buckets = [];
    for (const watcher of watchers) {
      const sinceMs = startOf(since, watcher, term);
      if (sinceMs === undefined || sinceMs < startMs) return { patients: undefined, cursor };
      for (const [bucket, timeMs] of readChangeTimes(get, watcher).entries())
        if (timeMs > 0 && timeMs >= sinceMs) buckets.push({ watcher, bucket, sinceMs });
    }
    if (buckets.length === 0) return { patients: [], cursor };
    const keys = buckets.map(({ watcher, bucket }) => stateKeys.changeBucket(watcher, bucket));
    const proven = await this.#state.read(keys, fresh);
    const lists = buckets.map(({ watcher, bucket, sinceMs }) =>
      changedSince(readChangeBucket(proven.get, watcher, bucket), sinceMs),
    );
    return {
      patients: lists.every((list) => list !== undefined) ? uniqueIds(lists.flat()) : undefined,
      cursor,
    };
  }

  /**
   * Returns the version of each patient's chart, in order. From rules version 5 on, this proves one state
   * entry per patient.
   */
  async charts(patients: readonly Uint8Array[], options: CallOptions = {}): Promise<ChartVersion[]> {
    if (patients.length === 0) return [];
    const proven = await this.#state.read(
      [...changeListKeys(), ...patients.map(stateKeys.chartHead)],
      options,
    );
    if (!listsChanges(proven)) return await this.#chartsByLanes(patients, options);
    const [{ term }, { get }] = [this.#state, proven];
    const neverMs = readChangesStart(get) === 0 ? 0 : undefined;
    return patients.map((patient) => {
      const { count, erasures, recent } = readChartHead(get, patient);
      const writtenMs = recent[0]?.timeMs ?? neverMs;
      return { records: `${term}:${count}`, erasures: `${term}:${erasures}`, writtenMs };
    });
  }

  /**
   * Fallback for earlier rules, which keep no chart head. Every erasure has an audit line, and every record
   * has a lane position.
   */
  async #chartsByLanes(patients: readonly Uint8Array[], options: CallOptions): Promise<ChartVersion[]> {
    const about = patients.flatMap((patient) => [stateKeys.auditCount(patient), stateKeys.writers(patient)]);
    const { get } = await this.#state.read(about, options);
    const lanes = await this.#state.read(
      patients.flatMap((patient) =>
        readWriters(get, patient).map((writer) => stateKeys.lane(patient, writer)),
      ),
      options,
    );
    return patients.map((patient) => {
      const lengths = readWriters(get, patient).map((writer) => readNextSequence(lanes.get, patient, writer));
      const total = lengths.reduce((sum, length) => sum + length, 0);
      const erasures = `${this.#state.term}/${readAuditCount(get, patient)}`;
      return { records: `${erasures}/${total}`, erasures, writtenMs: total === 0 ? 0 : undefined };
    });
  }
}

function startOf(since: ChangeQuery['since'], watcher: Uint8Array, term: number): number | undefined {
  if (since === undefined || 'timeMs' in since) return since?.timeMs;
  return since.term === term ? since.nextMs[toHex(watcher)] : undefined;
}
