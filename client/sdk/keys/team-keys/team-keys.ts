/** The keys of the teams that this person is in. They open only the first of a box's two locks. */
import {
  deriveTeamKeys,
  equalBytes,
  isTeamSecret,
  openTeamSecret,
  toggleTeamBackLink,
  toHex,
  type CID,
  type SealKeyPair,
  type TeamPublicKey,
} from '#crypto';
import { readTeamKey, STATE, stateKeys } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { fetchIfStored } from '../keyring/stored-block.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export interface OpenTeamKey {
  readonly secret: Uint8Array;
  readonly keys: SealKeyPair;
  readonly backLink: Uint8Array;
}

/** Undefined if nothing opens it, and the node's error if a box that might open it is unavailable. */
type Outcome<T> = T | ClientError | undefined;

export const isOpen = <T>(outcome: Outcome<T>): outcome is T =>
  outcome !== undefined && !(outcome instanceof ClientError);

/** The secret of `key`, if the back link of the next key leads to it. */
export function followBackLink(key: TeamPublicKey, next: OpenTeamKey): Uint8Array | undefined {
  const secret = toggleTeamBackLink({ team: key.team, number: key.number + 1 }, next.secret, next.backLink);
  return isTeamSecret(key, secret) ? secret : undefined;
}

export class TeamKeys {
  readonly #connection: Connection;
  /** Decrypted keys by team, number and public key, so that a network restart cannot leave a stale one. */
  readonly #opened = new Map<string, OpenTeamKey>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** A team's key, from this member's own box, or from a later key by its back link or a `team.link`. */
  async open(team: Uint8Array, number: number, options: CallOptions): Promise<Outcome<OpenTeamKey>> {
    return await this.#open(team, number, new Map(), options);
  }

  /** The secret of `key` in a box for `reader`, who is a member or, for a `team.link`, the team with a later key. */
  async openBox(
    key: TeamPublicKey,
    reader: { readonly id: Uint8Array; readonly seal: SealKeyPair },
    link: CID,
    options: CallOptions,
  ): Promise<Outcome<Uint8Array>> {
    const box = await fetchIfStored(this.#connection, link, options);
    return box instanceof ClientError ? box : await openTeamSecret(key, reader, box);
  }

  /** @param failures of this call, by key number, so that no key is tried twice */
  async #open(
    team: Uint8Array,
    number: number,
    failures: Map<number, ClientError | undefined>,
    options: CallOptions,
  ): Promise<Outcome<OpenTeamKey>> {
    if (failures.has(number)) return failures.get(number);
    const { state, keys } = this.#connection;
    const { get } = await state.read(
      [stateKeys.teamKey(team, number), stateKeys.teamLinks(team, number)],
      options,
    );
    const entry = readTeamKey(get, team, number);
    if (entry === undefined) return undefined;
    const name = `${toHex(team)}/${number}/${toHex(entry.seal)}`;
    if (this.#opened.has(name)) return this.#opened.get(name);
    const key = { team, number, seal: entry.seal };
    const through = async (
      later: number,
      step: (opened: OpenTeamKey) => Promise<Outcome<Uint8Array>> | Outcome<Uint8Array>,
    ): Promise<Outcome<Uint8Array>> => {
      const opened = await this.#open(team, later, failures, options);
      return isOpen(opened) ? await step(opened) : opened;
    };
    const sources = [
      ...entry.boxes
        .filter(({ person }) => equalBytes(person, keys.id))
        .toReversed()
        .map((own) => () => this.openBox(key, keys, own.box, options)),
      () => through(number + 1, (next) => followBackLink(key, next)),
      ...(STATE.teamLinks.read(get, team, number)?.links ?? []).map(
        (link) => () =>
          through(link.keyNumber, (later) =>
            this.openBox(key, { id: team, seal: later.keys }, link.box, options),
          ),
      ),
    ];
    let outage: ClientError | undefined;
    for (const source of sources) {
      const secret = await source();
      if (isOpen(secret)) {
        const opened = { secret, keys: deriveTeamKeys(key, secret), backLink: entry.backLink };
        this.#opened.set(name, opened);
        return opened;
      }
      outage ??= secret;
    }
    failures.set(number, outage);
    return outage;
  }
}
