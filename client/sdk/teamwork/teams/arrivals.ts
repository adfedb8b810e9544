import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { ArrivalNotes } from './arrival-notes.ts';
import type { RosterEntries } from './roster-entries.ts';

/**
 * A person whom the hospital's systems have assigned to a team's ward, and who is not yet in the team's care
 * under that patient number.
 */
export interface Arrival {
  /** An id chosen by the server that lists the arrival. */
  readonly id: string;
  readonly family: string;
  readonly given: string;
  /** `YYYY-MM-DD`, `YYYY-MM`, `YYYY` or empty. */
  readonly birthDate: string;
  readonly sex: 'female' | 'male' | 'other' | 'unknown';
  readonly number: string;
  /** The ward, room and bed. */
  readonly place: string;
  readonly sinceMs: number;
  /**
   * `new`: the server knows no record with this number. `has-record`: another of its teams cares for the
   * patient. `mismatch`: the record with this number, or the one that was confirmed, has different details or
   * a different number.
   */
  readonly status: 'new' | 'has-record' | 'mismatch';
  /** The hex id of the patient who was confirmed and did not match, or else empty. */
  readonly mismatched: string;
}

/** The result of `arrivals.list`. */
export interface ArrivalList {
  /** The newest first. */
  readonly arrivals: Arrival[];
  /** The number of older arrivals that did not fit in the list. */
  readonly omitted: number;
  /**
   * When the server posted the list, by the server's clock. Null if there is no list, which does not mean
   * that nobody has arrived.
   */
  readonly postedMs: number | null;
}

/** A staff member's confirmation that an arrival is the patient whose card was scanned. */
export interface ArrivalConfirmation {
  readonly team: Uint8Array;
  readonly arrival: string;
  readonly patient: Uint8Array;
  readonly by: Uint8Array;
  /** The time of the confirmation, by the staff member's clock. */
  readonly atMs: number;
}

/**
 * A team's list of arrivals, which `phr fhir --hl7-ward` fills from ADT messages. The list is sealed under
 * the team's roster key and passes through the memory of one node, so the server and the desk must use the
 * same node. An arrival gives no access: the desk enrols the patient with `cards.enrol`, or admits her with
 * `carePeriods.admit` and then calls `confirm`.
 */
export class Arrivals {
  /** Only staff need this code, so a patient's browser does not load it. */
  readonly #load: () => Promise<ArrivalNotes>;

  constructor(connection: Connection, roster: RosterEntries) {
    this.#load = async () =>
      new (await import('./arrival-notes.ts').catch(throwUnreachable)).ArrivalNotes(connection, roster);
  }

  /**
   * Lists the people who wait to be enrolled or admitted, as a member or receptionist of the team.
   *
   * @example
   * const { arrivals } = await receptionist.arrivals.list(ward);
   */
  async list(team: Uint8Array, options: CallOptions = {}): Promise<ArrivalList> {
    return await (await this.#load()).list(team, options);
  }

  /**
   * Tells the server that an arrival is this patient in the team's care. If the details match, the server
   * adds the number to the patient's record and removes the arrival from the list. Wait for that before the
   * next call, which replaces this one.
   * @throws ClientError `no-access` outside the team, and while its key is due for renewal
   */
  async confirm(
    init: Pick<ArrivalConfirmation, 'team' | 'arrival' | 'patient'>,
    options: CallOptions = {},
  ): Promise<void> {
    await (await this.#load()).confirm(init, options);
  }

  /**
   * Replaces the caller's list, as a member of the team. It lasts for five minutes, and holds the newest 500 or so.
   * @throws ClientError as `confirm` does
   */
  async post(team: Uint8Array, arrivals: readonly Arrival[], options: CallOptions = {}): Promise<void> {
    await (await this.#load()).post(team, arrivals, options);
  }

  /** Lists each person's latest confirmation of the last two minutes, in up to 256 of the caller's teams. */
  async confirmations(
    teams: readonly Uint8Array[],
    options: CallOptions = {},
  ): Promise<ArrivalConfirmation[]> {
    return await (await this.#load()).confirmations(teams, options);
  }
}
