/** The keys of the teams' sealed rosters. A member derives them from the team's keys, and a receptionist gets them in a box. */
import { deriveRosterKey, openRosterKeys, type RosterKeys } from '#crypto';
import type { TeamStaff } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { TeamKeys } from './team-keys.ts';

export class RosterKeyring {
  readonly #connection: Connection;
  readonly #teamKeys: TeamKeys;
  /** Decrypted keys, by the link of their box. */
  readonly #opened = new Map<string, RosterKeys | undefined>();

  constructor(connection: Connection, teamKeys: TeamKeys) {
    this.#connection = connection;
    this.#teamKeys = teamKeys;
  }

  /**
   * Returns the keys with these numbers that this person can get.
   * @param receptionist the person's receptionist entry; not set for a member
   * @throws ClientError `refused` while a required box is unavailable
   */
  async open(
    team: Uint8Array,
    numbers: Iterable<number>,
    receptionist: TeamStaff | undefined,
    options: CallOptions,
  ): Promise<RosterKeys> {
    if (receptionist) return (await this.#openBox(team, receptionist, options)) ?? new Map();
    const { chainId } = this.#connection;
    const keys = new Map<number, Uint8Array>();
    // Newest first, because each team key leads to the one before it.
    for (const number of [...new Set(numbers)].toSorted((a, b) => b - a)) {
      const key = await this.#teamKeys.open(team, number, options);
      if (key instanceof ClientError && keys.size === 0) throw key;
      if (key && !(key instanceof ClientError))
        keys.set(number, deriveRosterKey({ chainId, team, number }, key.secret));
    }
    return keys;
  }

  async #openBox(
    team: Uint8Array,
    { rosterBox, keyNumber: number }: TeamStaff,
    options: CallOptions,
  ): Promise<RosterKeys | undefined> {
    if (rosterBox === null) return undefined;
    const { chainId, keys } = this.#connection;
    const link = rosterBox.toString();
    if (!this.#opened.has(link)) {
      const box = await this.#connection.blocks.get(rosterBox, options);
      this.#opened.set(link, await openRosterKeys({ chainId, team, number }, keys, box));
    }
    return this.#opened.get(link);
  }
}
