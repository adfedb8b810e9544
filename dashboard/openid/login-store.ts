import type { DatabaseSync } from 'node:sqlite';
import { CryptoError, utf8 } from '#crypto';
import type { StoredProviderSession } from '#node/api/openid.ts';
import type { NodeServices } from '#node/services';
import { blob, openDisposable } from '../sqlite.ts';

const SCHEMA = `CREATE TABLE IF NOT EXISTS logins (
  login TEXT PRIMARY KEY,
  signed_in INTEGER NOT NULL,
  refused INTEGER NOT NULL,
  box BLOB NOT NULL
) STRICT`;

export interface LoginTimes {
  readonly signedInAtMs: number;
  /** The time of the provider's latest refusal, or 0. */
  refusedAtMs: number;
}

/**
 * Stores each login's newest refresh token, encrypted with the node's key, so that the node still knows after
 * a restart whom to admit during a provider outage.
 */
export class LoginStore {
  readonly #database: DatabaseSync;
  readonly #sealer: NodeServices['selfSealer'];

  constructor(file: string, sealer: NodeServices['selfSealer']) {
    this.#database = openDisposable(file, SCHEMA);
    this.#sealer = sealer;
  }

  list(): [login: string, times: LoginTimes][] {
    return this.#database
      .prepare('SELECT login, signed_in, refused FROM logins')
      .all()
      .map((row) => [
        String(row['login']),
        { signedInAtMs: Number(row['signed_in']), refusedAtMs: Number(row['refused']) },
      ]);
  }

  /** A token encrypted with a lost node key yields a session without a token, which counts as refused. */
  readSession(login: string): StoredProviderSession {
    const row = this.#database.prepare('SELECT box FROM logins WHERE login = ?').get(login);
    try {
      const bytes = this.#sealer.open(contextOf(login), blob(row?.['box']));
      return JSON.parse(new TextDecoder().decode(bytes)) as StoredProviderSession;
    } catch (error) {
      if (error instanceof CryptoError) return { subject: '', refreshToken: undefined };
      throw error;
    }
  }

  put(login: string, times: LoginTimes, { subject, refreshToken }: StoredProviderSession): void {
    const box = this.#sealer.seal(contextOf(login), utf8(JSON.stringify({ subject, refreshToken })));
    this.#database
      .prepare('INSERT OR REPLACE INTO logins VALUES (?, ?, ?, ?)')
      .run(login, times.signedInAtMs, times.refusedAtMs, box);
  }

  remove(login: string): void {
    this.#database.prepare('DELETE FROM logins WHERE login = ?').run(login);
  }

  close(): void {
    this.#database.close();
  }
}

const contextOf = (login: string): Uint8Array => utf8(`openid-login/${login}`);
