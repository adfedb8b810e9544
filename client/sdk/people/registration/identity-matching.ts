import { fromHex } from '#crypto';
import { emergencySearchesSchema, type IdentityLimit } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { PeopleClient } from '../people-client.ts';
import type { Identity, IdentityBasis } from './identity-input.ts';
import type { IdentityLookup } from './identity-lookup.ts';
import type { FinishedCheck, WaitingCheck } from './waiting-checks.ts';

const loadWaiting = () => import('./waiting-checks.ts').catch(throwUnreachable);

/** An existing registration of the same identity. */
export interface IdentityMatch {
  readonly institution: Uint8Array;
  readonly person: Uint8Array;
  readonly basis: IdentityBasis;
  /** Present if a further tag matched: that of a former or later surname, or one that she shares with a namesake. */
  readonly isAlias?: true;
}

/** The result of a search by name and date of birth. */
export interface IdentitySearch {
  readonly matches: IdentityMatch[];
  /**
   * Institutions whose patients could not all be searched, with the reason: a refusal, a network error,
   * `no-key`, `key-lost`, `evaluation-invalid`, or `witnesses-away` if so many others are unavailable that a
   * patient may be missed. An emergency search also names each former member, with `left`.
   */
  readonly unchecked: { readonly institution: Uint8Array; readonly code: string }[];
  /** The limit that made institutions refuse. If it is present, an empty `matches` does not mean that nobody is registered. */
  readonly limit?: IdentityLimit;
  /** Present if only a year of birth was given. People who are registered with a full date were not compared. */
  readonly isYearOnly?: true;
}

/** One doctor's emergency searches on one UTC day. */
export interface EmergencySearchDay {
  readonly doctor: Uint8Array;
  readonly lastMs: number;
  readonly count: number;
  /** The number of emergencies that the doctor requested that day, after the first search. */
  readonly emergencies: number;
}

/** The result of `identities.check`. */
export interface IdentityCheck extends IdentitySearch {
  /** The home institution's tags of this identity that nobody else has. Pass them on to save a second check. */
  readonly identifiers: Uint8Array[];
}

/**
 * What the duplicate check of an enrolment, approval or correction found. `matches` lists other registrations with her
 * name and date of birth. It and `unchecked` are empty if no check was needed, as when the caller passed `identifiers`.
 */
export interface Findability extends IdentitySearch {
  /**
   * Whether a search by name finds her. If the check could not run, as at a `limit`, an administrator's started client
   * finishes it later. That needs her date of birth.
   */
  readonly isFindable: boolean;
}

/** Checks whether a person is registered at this or another institution (SCHEME 9). */
export class Identities {
  readonly #connection: Connection;
  readonly #client: () => PeopleClient;

  constructor(connection: Connection, client: () => PeopleClient) {
    this.#connection = connection;
    this.#client = client;
  }

  /** Publishes the node's identity key on the ledger, as one of its administrators. */
  async publishKey(options: CallOptions = {}): Promise<Submitted> {
    return await (await this.#lookup()).publishKey(options);
  }

  /**
   * Calls `publishKey` unless the ledger has the key. Without it, the institution cannot take part in identity checks.
   * An administrator's started client calls this by itself.
   */
  async ensureKey(options: CallOptions = {}): Promise<void> {
    await (await this.#lookup()).ensureKey(options);
  }

  /**
   * Checks whether a patient is registered at any institution, before she is registered here. The calls that register
   * her check too, but report their matches only afterwards. An administrator passes her id as `applicant`, and a doctor
   * or member of staff passes their own. The query is blinded, so no node learns her details. With `bulk`, the hourly
   * limit is reached early enough to leave 30 checks for the institution's desks.
   * @throws ClientError `input-invalid` for bad attributes; `no-access` if the caller's institution returns no tags.
   * If a limit is the reason, the facts have `limit`, `max` and `untilMs`
   */
  async check(
    applicant: Uint8Array,
    identity: Identity,
    options: CallOptions & { readonly bulk?: boolean } = {},
  ): Promise<IdentityCheck> {
    const lookup = await this.#lookup();
    const { tags: _, ...checked } = await lookup.check({ applicant, patient: applicant }, identity, options);
    return checked;
  }

  /**
   * Finds where a patient is registered, by name and date of birth, as a doctor, member of staff or auditor. The query
   * is blinded as in `check`, and each person has 20 a day; `roster.list` finds a team's own patients without a limit.
   * With `emergency`, a doctor uses a separate allowance, and every institution logs the search for its auditors.
   * @throws ClientError `input-invalid` for bad details; `refused` unless the caller has such a role at the node's
   * institution
   */
  async find(
    identity: Identity,
    options: CallOptions & { readonly emergency?: boolean } = {},
  ): Promise<IdentitySearch> {
    return await (await this.#lookup()).find(identity, options);
  }

  /** Lists the newest emergency searches that this node answered, as an auditor. The list is not proven. */
  async emergencySearches(options: CallOptions = {}): Promise<EmergencySearchDay[]> {
    const asked = this.#connection.api.get('/identity/emergency-searches', emergencySearchesSchema, options);
    return (await asked).searches.map((day) => ({ ...day, doctor: fromHex(day.doctor) }));
  }

  /**
   * Lists up to 1,000 patients whose duplicate check is unfinished or found an undecided match, as an administrator of
   * the node's institution. His started client finishes the checks. Once a pilot of two has grown, its patients are
   * listed too. The list is not proven.
   */
  async untagged(options: CallOptions = {}): Promise<Uint8Array[]> {
    return (await this.listWaiting(options)).map(({ patient }) => patient);
  }

  /** @internal */
  async countWaiting(options: CallOptions = {}): Promise<number> {
    return await (await loadWaiting()).countWaitingChecks(this.#connection, options);
  }

  /** @internal */
  async listWaiting(options: CallOptions = {}): Promise<WaitingCheck[]> {
    return await (await loadWaiting()).listWaitingChecks(this.#connection, options);
  }

  /** @internal */
  async finish(patient: Uint8Array, options: CallOptions = {}): Promise<FinishedCheck | null> {
    return await (await loadWaiting()).finishCheck(this.#client(), this.#connection, patient, options);
  }

  /** Returns the pause before the next call. @internal */
  async finishWaiting(options: CallOptions = {}): Promise<number> {
    return await (await loadWaiting()).finishWaitingChecks(this.#client(), this.#connection, options);
  }

  /** Few applications look people up, so that code is loaded on demand. */
  async #lookup(): Promise<IdentityLookup> {
    const loaded = await import('./identity-lookup.ts').catch(throwUnreachable);
    return new loaded.IdentityLookup(this.#connection);
  }
}
