/** The keys of the teams that this person is in. They open only the first of a box's two locks. */
import {
  deriveTeamKeys,
  equalBytes,
  isTeamSecret,
  openTeamSecret,
  toggleTeamBackLink,
  toHex,
  type SealKeyPair,
} from '#crypto';
import { readTeamKey, stateKeys } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import { fetchIfStored } from '../keyring/stored-block.ts';
import type { CallOptions } from '../transport/call-options.ts';

export interface OpenTeamKey {
  readonly secret: Uint8Array;
  readonly keys: SealKeyPair;
  readonly backLink: Uint8Array;
}

export class TeamKeys {
  readonly #connection: Connection;
  /** By team, number and public key, so that a restart of the network cannot leave a wrong one. */
  readonly #opened = new Map<string, OpenTeamKey>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * A team's key, from this member's own box or through a later key. Undefined if neither opens it, and the node's error
   * if a box that might open it is unavailable.
   */
  async open(
    team: Uint8Array,
    number: number,
    options: CallOptions,
  ): Promise<OpenTeamKey | ClientError | undefined> {
    const { state, keys } = this.#connection;
    const entry = readTeamKey(
      (await state.read([stateKeys.teamKey(team, number)], options)).get,
      team,
      number,
    );
    if (entry === undefined) return undefined;
    const name = `${toHex(team)}/${number}/${toHex(entry.seal)}`;
    if (this.#opened.has(name)) return this.#opened.get(name);
    const key = { team, number, seal: entry.seal };
    let secret: Uint8Array | undefined;
    let outage: ClientError | undefined;
    for (const { box: link } of entry.boxes
      .filter(({ person }) => equalBytes(person, keys.id))
      .toReversed()) {
      const box = await fetchIfStored(this.#connection, link, options);
      if (box instanceof ClientError) outage = box;
      else secret = await openTeamSecret(key, keys, box);
      if (secret) break;
    }
    if (secret === undefined) {
      const later = await this.open(team, number + 1, options);
      if (later instanceof ClientError) return later;
      secret = later && toggleTeamBackLink({ team, number: number + 1 }, later.secret, later.backLink);
      if (secret === undefined || !isTeamSecret(key, secret)) return outage;
    }
    const opened = { secret, keys: deriveTeamKeys(key, secret), backLink: entry.backLink };
    this.#opened.set(name, opened);
    return opened;
  }
}
