/**
 * Changes of a patient's surname, phone or address. The chart is the only source. Somebody without its keys sends a sealed
 * request, the next key holder applies it, and the rosters, the administrators' copy and the search by name follow.
 */
import { BoundedMap, KeyedQueue, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { RULES, rulesAt, STATE, stateKeys } from '#consensus/ledger';
import type { DetailsChange } from '#client/clinical';
import type { TeamKeys } from '../../keys/team-keys/team-keys.ts';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import type { UploadInit } from '../../records/store/seal-and-upload.ts';
import type { PatientDetails } from '../teams/patient-details.ts';
import type { RosterEntries } from '../teams/roster-entries.ts';
import type { TeamworkClient } from '../teamwork-client.ts';

const REMEMBERED_MAX = 20_000;
/** The pause before work that could not be finished is tried again. */
const RETRY_MS = 5 * MINUTE_MS;

/** The result of `details.status`. */
export interface DetailsStatus {
  /** Whether a change has yet to reach the chart and the emergency summary. */
  readonly isWaiting: boolean;
  /**
   * Whether other institutions find her under a changed surname. `due`: the next client of her teams repeats the identity
   * check. `unconfirmed`: only after `details.confirm`. Null if no change of surname is known.
   */
  readonly search: 'done' | 'due' | 'unconfirmed' | null;
  /** Whether `details.forgetFormerNames` has anything to remove. */
  readonly hasFormerNames: boolean;
  /** Her name and phone after the newest changes that the caller can open. A field that nobody has changed may be absent. */
  readonly current: Partial<PatientDetails> & { readonly phone?: string };
}

export interface DetailsContext {
  readonly client: TeamworkClient;
  readonly connection: Connection;
  readonly teamKeys: TeamKeys;
  readonly roster: RosterEntries;
}

/** A patient's surname, phone and address, wherever they are kept. */
export class Details {
  readonly #context: () => DetailsContext;
  readonly #queue = new KeyedQueue();
  /** For each patient, her newest note at the last `sync`, and until when that leaves nothing to do. */
  readonly #synced = new BoundedMap<string, { note: string; untilMs: number }>(REMEMBERED_MAX);
  #isAvailable = false;

  constructor(context: () => DetailsContext) {
    this.#context = context;
  }

  /**
   * Changes a surname, phone or address, as a receptionist, an administrator of her institution or a holder of her keys. A
   * former surname keeps finding her. Without her keys it needs rules version 8, and the chart follows when a key holder is
   * next online.
   *
   * @example
   * await receptionist.details.change(patient, { family: 'Lind', phone: '+47 22 55 01 02' });
   * @throws ClientError `input-invalid`; `refused` for anybody else, and (`details-waiting`) while eight changes wait;
   * `no-access` (`roster-key`) until her team's key is renewed after a departure
   */
  async change(patient: Uint8Array, change: DetailsChange, options: CallOptions = {}): Promise<void> {
    await (await load()).changeDetails(this.#context(), patient, change, options);
  }

  /** Says how far the changes have got. It unlocks no keys and writes no audit line. */
  async status(patient: Uint8Array, options: CallOptions = {}): Promise<DetailsStatus> {
    return await (await load()).readStatus(this.#context(), patient, options);
  }

  /**
   * Lets other institutions find a patient under a surname that she typed herself, as staff who have checked it.
   * @throws ClientError `refused` (`details-changed`) unless `family` is her present surname; as `identities.check` does
   */
  async confirm(patient: Uint8Array, family: string, options: CallOptions = {}): Promise<void> {
    await (await load()).confirmSurname(this.#context(), patient, family, options);
  }

  /**
   * Stops searches by name from finding a patient under former surnames, as the patient, her guardian or her administrators.
   * Her chart and her teams' lists keep them, and the surname in her profile finds her until `people.correct` replaces it.
   */
  async forgetFormerNames(patient: Uint8Array, options: CallOptions = {}): Promise<void> {
    await (await load()).forgetFormerNames(this.#context(), patient, options);
  }

  /**
   * Applies a patient's waiting changes, if the caller has her keys, and returns whether it changed the chart. A started
   * client does this by itself, and so do `chart.keyInformation` and a search for her Patient resource.
   */
  async sync(patient: Uint8Array, options: CallOptions = {}): Promise<boolean> {
    const [note] = await this.#newestNotes([patient], options);
    return note !== undefined && (await this.#sync(patient, note, options));
  }

  /** Like `sync`, but one patient's failure is passed over. If nothing waits, all patients cost one request. @internal */
  async syncAll(patients: readonly Uint8Array[], options: CallOptions): Promise<boolean> {
    const notes = await this.#newestNotes(patients, options);
    const outcomes = await mapConcurrently([...patients.entries()], async ([i, patient]) => {
      const note = notes[i];
      return note !== undefined && (await this.#sync(patient, note, options).catch(tolerateFailure(options)));
    });
    return outcomes.includes(true);
  }

  async #newestNotes(patients: readonly Uint8Array[], options: CallOptions): Promise<(string | undefined)[]> {
    if (patients.length === 0 || !(await this.#hasRules(options))) return [];
    const keys = patients.map((patient) => STATE.details.key(patient));
    const { get } = await this.#context().connection.state.read(keys, options);
    return patients.map((patient) => STATE.details.read(get, patient)?.notes.at(-1)?.note.toString());
  }

  #sync(patient: Uint8Array, note: string, options: CallOptions): Promise<boolean> {
    const name = toHex(patient);
    return this.#queue.run(name, async () => {
      const context = this.#context();
      const { clock } = context.connection;
      const last = this.#synced.get(name);
      if (last?.note === note && clock.now() < last.untilMs) return false;
      const { isChanged, isDone } = await (await loadFollowing()).syncDetails(context, patient, options);
      this.#synced.set(name, { note, untilMs: isDone ? Infinity : clock.now() + RETRY_MS });
      return isChanged;
    });
  }

  /** Whether the last `sync` left nothing to try again. @internal */
  isSynced(patient: Uint8Array): boolean {
    return this.#synced.get(toHex(patient))?.untilMs === Infinity;
  }

  /** Passes on a new version of her Patient resource. @internal */
  async afterUpload({ patient, records }: UploadInit, options: CallOptions): Promise<void> {
    const versions = records.filter(({ category, amends }) => category === 'demographics' && amends);
    if (versions.length === 0 || !(await this.#hasRules(options))) return;
    await (await loadFollowing()).afterUpload(this.#context(), { patient, records: versions }, options);
  }

  /** A node of an earlier release refuses a patient the entry, and with it every read that shares the request. */
  async #hasRules(options: CallOptions): Promise<boolean> {
    if (this.#isAvailable) return true;
    const { get, height } = await this.#context().connection.state.read([stateKeys.rules()], options);
    return (this.#isAvailable = rulesAt(get, height + 1) >= RULES.deskDetails);
  }
}

const load = () => import('./requests.ts').catch(throwUnreachable);
const loadFollowing = () => import('./follow-chart.ts').catch(throwUnreachable);
