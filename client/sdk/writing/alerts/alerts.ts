import { BoundedMap } from '#base';
import {
  ACKNOWLEDGE_RECORDS_MAX,
  mayAcknowledge,
  readInstitution,
  readPerson,
  readRunningGrants,
  respondersOf,
  RULES,
  rulesAt,
  standingNotices,
  stateKeys,
  type Acknowledgement,
  type Get,
  type Moment,
  type Notices,
} from '#consensus/ledger';
import type { LocalCodes, PatientLimits, WriterLimits } from '#client/clinical';
import { equalBytes, toHex } from '#crypto';
import { errorFor } from '#node/api';
import { chunks, uniqueIds } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { Records } from '../../records/store/records.ts';
import type { Sharing } from '../../records/sharing/sharing.ts';
import { explainByJob } from '../../keys/team-keys/jobs.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { SupersededHits } from '../../reading/entries/superseded-hits.ts';
import type { AlertList, AlertLister, AlertQuery, AlertSource } from './alert-list.ts';
import type { AlertLimits, LimitsStore } from './limits-store.ts';
import type { DeviceSilences } from './silent-devices.ts';
import type { ResultsToReview, ReviewQuery } from './review.ts';

/** More records than a clinician acknowledges between two worklists. */
const ACKNOWLEDGED_KEPT_MAX = 4_096;

/** Whether e-mails are sent about a patient's urgent values, and who received them. */
export interface NoticeStatus extends Notices {
  /** False until the patient first turns these e-mails on or off. */
  readonly isChosen: boolean;
  /**
   * The doctors in charge and covering doctors. Only those who gave their institution an address get an
   * e-mail.
   */
  readonly responders: readonly Uint8Array[];
}

interface AlertsParts {
  readonly connection: Connection;
  readonly keyrings: Keyrings;
  readonly records: Records;
  readonly sharing: Sharing;
  readonly limits: LimitsStore;
  readonly superseded: SupersededHits;
}

/** Whether a doctor's institution has left the network. The doctor's shares still run, but open nothing. */
function hasLeft(get: Get, doctor: Uint8Array, height: number): boolean {
  const person = readPerson(get, doctor);
  return person !== undefined && (readInstitution(get, person.home)?.untilHeight ?? Infinity) <= height;
}

/** Alerts about urgent values. No call raises one: every upload is screened against the patient's limits. */
export class Alerts {
  readonly #parts: AlertsParts;
  #lister: AlertLister | undefined;
  /** The network's term in which this client acknowledged each record, by hex id. A restart can undo that. */
  readonly #acknowledged = new BoundedMap<string, number>(ACKNOWLEDGED_KEPT_MAX);

  constructor(parts: AlertsParts) {
    this.#parts = parts;
  }

  /** A program that only writes needs none of this code. */
  async #loadLister(): Promise<AlertLister> {
    if (this.#lister) return this.#lister;
    const loaded = await import('./alert-list.ts').catch(throwUnreachable);
    return (this.#lister ??= new loaded.AlertLister(this.#parts));
  }

  /**
   * Lists the urgent values that no doctor has acknowledged, however old. The values of one measure and side are one alert.
   * Their records, and those around a device's episodes, are opened, which is entered in the patient's audit log.
   *
   * @example
   * const { alerts } = await doctor.alerts.list({ patient });
   * await doctor.alerts.acknowledge(patient, alerts[0].hits.map(({ recordId }) => recordId));
   * @throws ClientError `no-access` without the patient's keys; `refused` when the grant has ended
   */
  async list(query: AlertSource & AlertQuery, options: CallOptions = {}): Promise<AlertList> {
    return await (await this.#loadLister()).list(query, options);
  }

  /**
   * Lists the results, reports and documents that have arrived and that no clinician has acknowledged, normal ones too.
   * `marked` has those that screening singled out. Vital signs are listed only if they are marked, and a device's only if they
   * were not checked. Nothing is opened, unless a later import may have corrected it. Pass the ids to `acknowledge`.
   * @throws ClientError as `list` does
   */
  async toReview(source: AlertSource & ReviewQuery, options: CallOptions = {}): Promise<ResultsToReview> {
    const { findResultsToReview } = await import('./review.ts').catch(throwUnreachable);
    return await findResultsToReview(this.#parts.connection, await this.#loadLister(), source, options);
  }

  /**
   * Records on the ledger that this doctor has seen these records, which closes their alerts for everybody.
   * The caller must care for the patient, or have a share that lets him treat. A share that only reads is enough if
   * nobody cares for her. The call is idempotent.
   * @throws ClientError `refused` (`not-permitted`) for anybody else; before rules version 6, `reader-only` for a reader
   */
  async acknowledge(
    patient: Uint8Array,
    records: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<void> {
    const { connection } = this.#parts;
    const me = connection.keys.id;
    // Earlier rules would accept a reader's acknowledgement, and stop the carers' reminders.
    const isUnguarded = (get: Get, block: Moment): boolean =>
      rulesAt(get, block.height + 1) < RULES.treatingShares &&
      readRunningGrants(get, patient, block.timeMs).length > 0 &&
      respondersOf(get, patient, block).some((id) => equalBytes(id, me)) &&
      !mayAcknowledge(get, patient, me, block);
    if (await followState(connection.state, isUnguarded, options)) throw errorFor('reader-only');
    const term = connection.vault.term ?? 0;
    try {
      for (const some of chunks(uniqueIds(records), ACKNOWLEDGE_RECORDS_MAX)) {
        await connection.submission.submit('alert.acknowledge', { patient, records: some }, options);
        for (const record of some) this.#acknowledged.set(toHex(record), term);
      }
    } catch (error) {
      throw await explainByJob(connection, patient, error, options);
    }
  }

  /** Whether this client has just acknowledged a record, which then needs no proof. @internal */
  hasAcknowledged(record: Uint8Array): boolean {
    return this.#acknowledged.get(toHex(record)) === (this.#parts.connection.vault.term ?? 0);
  }

  /**
   * Records that none of a team's patients has an open urgent value from before the block time `throughMs`, as a doctor or
   * clinician of the team. Worklists may not look further back, so call it only after checking every patient. The last
   * millisecond of an hour states the same for every kind of item; `worklist.list` records that by itself.
   * @throws ClientError `refused` for anybody else, and before version 5 of the rules
   */
  async recordTeamCheck(team: Uint8Array, throughMs: number, options: CallOptions = {}): Promise<Submitted> {
    return await this.#parts.connection.submission.submit('team.check', { team, throughMs }, options);
  }

  /** Returns who acknowledged each record and when, or null if nobody has. */
  async acknowledgements(
    records: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<(Acknowledgement | null)[]> {
    return await (await this.#loadLister()).acknowledgements(records, options);
  }

  /**
   * Lists the devices that sent vital signs and have stopped, those that have sent nothing since their enrolment, and those
   * whose permission is ending. A share shows only the first. Silence counts from the last reading, so a device's newest records
   * may be opened. A glucose sensor that stopped while its app goes on is looked for in the last 14 days, or from `sinceMs` within
   * 92 days. The lists do not change before `nextMs` without a write.
   */
  async silentDevices(
    source: AlertSource & { readonly sinceMs?: number },
    options: CallOptions = {},
  ): Promise<DeviceSilences> {
    const { findSilences } = await import('./silent-devices.ts').catch(throwUnreachable);
    return await findSilences(this.#parts, source, options);
  }

  /**
   * Turns e-mails about urgent values on or off, as the patient or her guardian. While they are on, every institution learns
   * which of her records are urgent and when, but not what they say. They are off by default.
   */
  async setNotices(patient: Uint8Array, isOn: boolean, options: CallOptions = {}): Promise<Submitted> {
    return await this.#parts.connection.submission.submit('alert.consent', { patient, isOn }, options);
  }

  /**
   * Returns whether e-mails are on, who would get them, and which recipients' institutions reported sending
   * one for the open notices.
   */
  async notices(patient: Uint8Array, options: CallOptions = {}): Promise<NoticeStatus> {
    const { state, clock } = this.#parts.connection;
    const nowMs = clock.now();
    return await followState(
      state,
      (get, { height }) => ({
        ...standingNotices(get, patient),
        isChosen: get(stateKeys.notices(patient)) !== undefined,
        responders: respondersOf(get, patient, { timeMs: nowMs, height }).filter(
          (id) => !hasLeft(get, id, height),
        ),
      }),
      options,
    );
  }

  /** The limits that apply to a patient whose keys the caller holds. */
  async limits(patient: Uint8Array, options: CallOptions = {}): Promise<AlertLimits> {
    const { limits } = this.#parts;
    return await limits.withLocalLimits(await limits.read(patient, options), options);
  }

  /** The institution's codes that this client writes with, if it has any. */
  async localCodes(options: CallOptions = {}): Promise<LocalCodes | undefined> {
    return await this.#parts.limits.localCodes(options);
  }

  /** The limits against which this client's uploads are screened. A device can call it, and it usually costs one request. */
  async writerLimits(patient: Uint8Array, options: CallOptions = {}): Promise<WriterLimits> {
    const { limits } = this.#parts;
    const own = await limits.load(patient, await limits.entry(patient, options), options);
    return await limits.withLocalLimits(own, options);
  }

  /**
   * Replaces a patient's own limits, as a doctor who holds her keys. They apply to all later writes, including those of her
   * devices. A measure that is left out has the default for her age, and NEWS2 uses its first saturation scale
   * unless `saturationScale` is 2.
   *
   * `silenceHours` and `settling` keep their values if they are left out. A `silenceHours` of null restores the defaults.
   * `settling` takes the codes of an adult's pulse (`8867-4`) and glucose (`15074-8`): their brief episodes then go to the results
   * to review once they have ended. No clinician has reviewed the bounds of a brief episode.
   *
   * Pass the `height` of `limits` as `seenHeight`, so that no later change is overwritten, not even the caller's own.
   *
   * @example
   * await doctor.alerts.setLimits(patient, { limits: { '8867-4': { low: 45, high: 110 } }, silenceHours: 24 });
   * @throws ClientError `input-invalid`, `no-access`; `refused` (`limits-changed`)
   */
  async setLimits(
    patient: Uint8Array,
    init: {
      readonly limits: PatientLimits;
      readonly silenceHours?: number | null;
      readonly settling?: readonly string[];
      readonly saturationScale?: 1 | 2;
      readonly seenHeight?: number | undefined;
    },
    options: CallOptions = {},
  ): Promise<Submitted> {
    return await this.#parts.limits.set(patient, init, options);
  }
}
