import { toHex } from '#crypto';
import { readLogin, stateKeys } from '#consensus/ledger';
import { ClientError, openIdRefusalsSchema } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** Administers links between staff accounts and the institution's OpenID provider. Staff create them on the pages. */
export class Logins {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Returns each person's login as a hash in hex, or undefined if the account is not linked. */
  async of(people: readonly Uint8Array[], options: CallOptions = {}): Promise<(string | undefined)[]> {
    if (people.length === 0) return [];
    const { get } = await this.#connection.state.read(
      people.map((id) => stateKeys.login(id)),
      options,
    );
    return people.map((id) => readLogin(get, id)).map((login) => login && toHex(login));
  }

  /**
   * Returns the logins that the provider refuses, each with the time of the refusal in Unix milliseconds. The
   * map is empty unless the caller is an administrator of this node's institution, and the node has a
   * provider.
   */
  async refusals(options: CallOptions = {}): Promise<Map<string, number>> {
    try {
      const { refusals } = await this.#connection.api.get('/openid/refusals', openIdRefusalsSchema, options);
      return new Map(refusals.map(({ login, atMs }) => [login, atMs]));
    } catch (error) {
      const code = error instanceof ClientError ? error.api?.code : undefined;
      if (code === 'not-found' || code === 'forbidden') return new Map();
      throw error;
    }
  }

  /** Lets an account of this administrator's institution sign in without the provider again. */
  async unlink(person: Uint8Array, options: CallOptions = {}): Promise<Submitted> {
    return await this.#connection.submission.submit('login.unlink', { person }, options);
  }
}
