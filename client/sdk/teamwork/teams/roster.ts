import { findMember, worksFor, type CarePeriod } from '#consensus/ledger';
import { errorFor } from '#node/api';
import { chunks } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { Records } from '../../records/store/records.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

import type { CarePeriods } from './care-periods.ts';
import { matchesDetails, readDetails, type PatientDetails } from './patient-details.ts';
import { hasRoster, type RosterEntries, type RosterGap } from './roster-entries.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';

/** The number of patients whose keys are unlocked in one request. */
const FILL_BATCH_PATIENTS = 16;

/** A patient in a team's care, with the care period. */
export interface RosterPatient extends CarePeriod {
  readonly patient: Uint8Array;
}

/** The result of `roster.list`. */
export interface RosterList {
  /** The patients who match, by family name. */
  readonly entries: (RosterPatient & PatientDetails)[];
  /** Patients whose entry cannot be read. They are listed whatever the query, because any of them might match. */
  readonly missing: (RosterPatient & { readonly gap: RosterGap })[];
}

/**
 * The sealed roster of a team: each patient's name, date of birth and number, under a key that the team's receptionists
 * also have. Enrolment and admission write an entry, and a member who opens a patient's personal details corrects it.
 */
export class Roster {
  readonly #connection: Connection;
  readonly #entries: RosterEntries;
  readonly #periods: CarePeriods;
  readonly #records: Records;

  constructor(connection: Connection, entries: RosterEntries, periods: CarePeriods, records: Records) {
    this.#connection = connection;
    this.#entries = entries;
    this.#periods = periods;
    this.#records = records;
  }

  /**
   * Lists a team's patients, as a member or receptionist. `query` finds them by parts of a present or former name, date of
   * birth or number. The search runs on this device, unlocks no patient's keys and writes no audit line.
   * Patients without a readable entry are in `missing`, whatever the query.
   *
   * @example
   * const { entries, missing } = await receptionist.roster.list(practice, { query: 'sandv' });
   * @throws ClientError `no-access` for anybody outside the team; `input-invalid` before version 5 of the rules
   */
  async list(
    team: Uint8Array,
    { query = '', ...options }: CallOptions & { readonly query?: string } = {},
  ): Promise<RosterList> {
    await this.#requireAccess(team, options);
    const periods = await this.#periods.patients(team, options);
    const patients = periods.map(({ patient }) => patient);
    const found = await this.#entries.read(team, patients, options);
    const list: RosterList = { entries: [], missing: [] };
    for (const [i, period] of periods.entries()) {
      const entry = found[i] ?? 'no-entry';
      if (typeof entry === 'string') list.missing.push({ ...period, gap: entry });
      else if (matchesDetails(entry, query)) list.entries.push({ ...period, ...entry });
    }
    const { compare } = new Intl.Collator();
    list.entries.sort((a, b) => compare(a.family, b.family) || compare(a.given, b.given));
    return list;
  }

  /** Returns the entries of some of a team's patients, in order, or why one cannot be read. @throws ClientError as `list` does */
  async details(
    team: Uint8Array,
    patients: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<(PatientDetails | RosterGap)[]> {
    await this.#requireAccess(team, options);
    return await this.#entries.read(team, patients, options);
  }

  /**
   * Writes the missing entries, as a member. It opens each of those patients' personal details, which her audit log shows.
   * `remaining` counts patients whose entries are still missing, for example because their records have no name.
   * The call is safe to repeat after an interruption.
   * @throws ClientError as `list` does; `no-access` for a receptionist, and until a lead has renewed a key that is due
   */
  async fill(team: Uint8Array, options: CallOptions = {}): Promise<{ filled: number; remaining: number }> {
    if (!(await this.#requireAccess(team, options)).isMember) throw errorFor('receptionist');
    const { onProgress, ...quiet } = options;
    const { missing } = await this.list(team, quiet);
    // Check the key first, so that no record is opened for an entry that cannot be written.
    if (missing.length > 0) await this.#entries.writingKey(team, quiet);
    const source = { state: this.#connection.state, records: this.#records, maySearch: true };
    let done = 0;
    for (const batch of chunks(missing, FILL_BATCH_PATIENTS)) {
      const found = await Promise.all(
        batch.map(({ patient }) => readDetails(source, patient, quiet).catch(tolerateFailure(quiet))),
      );
      for (const [i, { patient }] of batch.entries()) {
        const details = found[i];
        if (details === undefined) continue;
        // Opening the details may have written the entry already.
        await this.#entries.update([{ patient, details }], quiet);
      }
      done += batch.length;
      onProgress?.({ what: 'opened', done, total: missing.length });
    }
    const patients = missing.map(({ patient }) => patient);
    const filled = (await this.#entries.read(team, patients, quiet)).filter((one) => typeof one === 'object');
    return { filled: filled.length, remaining: missing.length - filled.length };
  }

  /** Tells the team's other worklists that a patient has left after a stay. A failure only costs them a check. @internal */
  async noteFinishedStay(
    team: Uint8Array,
    patient: Uint8Array,
    mark: string,
    options: CallOptions,
  ): Promise<void> {
    await this.#entries.noteFinishedStay(team, patient, mark, options);
  }

  async #requireAccess(team: Uint8Array, options: CallOptions): Promise<{ isMember: boolean }> {
    const { keys, state } = this.#connection;
    const { isAvailable, isInTeam, isMember } = await followState(
      state,
      (get, { height }) => ({
        isAvailable: hasRoster(get, height),
        isInTeam: worksFor(get, team, keys.id),
        isMember: findMember(get, team, keys.id) !== undefined,
      }),
      options,
    );
    if (!isAvailable) throw errorFor('jobs-need-vote');
    if (!isInTeam) throw errorFor('not-in-team');
    return { isMember };
  }
}
