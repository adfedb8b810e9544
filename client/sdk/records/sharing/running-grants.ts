/** Reads which grants follow a patient's later key generations (SCHEME 5). */
import { HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { readRunningGrants, stateKeys } from '#consensus/ledger';
import { monthsBetween } from '#client/clinical';
import { readExtensibleGrant, type ExtensibleGrant } from '../../keys/keyring/extensible-grant.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** The treatment purpose. By default, only grants with this purpose are extended to new key generations. */
export const TREATMENT = 'TREAT';
/** The furthest that any time zone is ahead of UTC. */
const ZONE_AHEAD_MS = 14 * HOUR_MS;
/** The furthest that any time zone is behind UTC. */
export const ZONE_BEHIND_MS = 12 * HOUR_MS;

/** The months that records written from `nowMs` until `expiresAtMs` can be dated in. */
export function monthsUntil(nowMs: number, expiresAtMs: number): string[] {
  const monthOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 7);
  return monthsBetween(monthOf(nowMs), monthOf(Math.max(nowMs, expiresAtMs + ZONE_AHEAD_MS)));
}

export class RunningGrants {
  readonly #connection: Connection;
  /** The state keys that the last grant's check needed. An extension in parts checks it before each part. */
  #hints = { id: '', keys: new Set<string>() };

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** See `Sharing.running`. */
  async ids(patient: Uint8Array, options: CallOptions): Promise<Uint8Array[]> {
    const listed = await this.listed(patient, options);
    const all = await Promise.all(listed.map(({ grant }) => this.extensible(grant, options)));
    return all.flatMap((one) => (one === undefined ? [] : [one.grant.id]));
  }

  async listed(patient: Uint8Array, options: CallOptions): Promise<ReturnType<typeof readRunningGrants>> {
    const { genesis, state } = this.#connection;
    const { get, header } = await state.read([stateKeys.runningGrants(patient)], options);
    return readRunningGrants(get, patient, header?.time ?? genesis.timeMs);
  }

  async extensible(id: Uint8Array, options: CallOptions): Promise<ExtensibleGrant | undefined> {
    const hints = this.#hints.id === toHex(id) ? this.#hints.keys : new Set<string>();
    this.#hints = { id: toHex(id), keys: hints };
    return await followState(this.#connection.state, (get, moment) => readExtensibleGrant(get, id, moment), {
      ...options,
      hints,
    });
  }
}
