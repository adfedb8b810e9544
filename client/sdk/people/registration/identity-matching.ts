import { equalBytes, fromBase64Url, fromHex } from '#crypto';
import { readIdentityKey, readPerson, stateKeys } from '#consensus/ledger';
import {
  emergencySearchesSchema,
  identityKeySchema,
  untaggedPatientsSchema,
  type IdentityLimit,
} from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { Identity, IdentityBasis } from './identity-input.ts';
import type { IdentityLookup } from './identity-lookup.ts';

/** An existing registration of the same identity. */
export interface IdentityMatch {
  readonly institution: Uint8Array;
  readonly person: Uint8Array;
  readonly basis: IdentityBasis;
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
  /** For `people.approve`: the home institution's tags of this identity. */
  readonly identifiers: Uint8Array[];
}

/** Checks whether a person is registered at this or another institution (SCHEME 9). */
export class Identities {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Publishes the node's identity key on the ledger, as one of its administrators. */
  async publishKey(options: CallOptions = {}): Promise<Submitted> {
    const { api, submission } = this.#connection;
    const response = await api.get('/identity/key', identityKeySchema, options);
    const body = { publicKey: fromHex(response.publicKey), signature: fromBase64Url(response.signature) };
    return await submission.submit('identity.publish', body, options);
  }

  /**
   * Calls `publishKey` unless the ledger has the key. Without it, the institution cannot take part in identity checks.
   */
  async ensureKey(options: CallOptions = {}): Promise<void> {
    const { keys, nodeId, state } = this.#connection;
    const id = fromHex(nodeId);
    const { get } = await state.read([stateKeys.identityKey(id), stateKeys.person(keys.id)], options);
    // A guest cannot publish her stand-in's key.
    const isOwnNode = equalBytes(readPerson(get, keys.id)?.home ?? id, id);
    if (isOwnNode && readIdentityKey(get, id) === undefined) await this.publishKey(options);
  }

  /**
   * Checks whether a patient who applies or asks to move here is registered at any institution. The query is blinded,
   * so no node learns her details. Responses are verified against the published keys and the ledger.
   * @throws ClientError `input-invalid` for bad attributes; `no-access` if the caller's institution returns no tags.
   * If a limit is the reason, the facts have `limit`, `max` and `untilMs`
   */
  async check(applicant: Uint8Array, identity: Identity, options: CallOptions = {}): Promise<IdentityCheck> {
    return await (await this.#lookup()).check(applicant, identity, options);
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
   * Lists up to 1,000 patients who were enrolled without `identifiers`, as an administrator of the node's
   * institution. A search by name finds them once `check` and `people.correct` have been called. Once a pilot
   * of two has grown, its patients are listed too. The list is not proven.
   */
  async untagged(options: CallOptions = {}): Promise<Uint8Array[]> {
    const { patients } = await this.#connection.api.get(
      '/identity/untagged',
      untaggedPatientsSchema,
      options,
    );
    return patients.map((id) => fromHex(id));
  }

  /** Few applications look people up, so that code is loaded on demand. */
  async #lookup(): Promise<IdentityLookup> {
    const loaded = await import('./identity-lookup.ts').catch(throwUnreachable);
    return new loaded.IdentityLookup(this.#connection);
  }
}
