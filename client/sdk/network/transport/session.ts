import { DOMAIN, fromBase64Url, fromHex, signTagged, toBase64Url, toHex } from '#crypto';
import { challengeSchema, ClientError, sessionSchema, sessionStatement } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from './call-options.ts';

export interface SignInOptions extends CallOptions {
  /**
   * For a suspended account: opens a session that can only read the ledger and raise objections. It is never
   * renewed automatically.
   */
  readonly toObject?: boolean;
  /** See `People.decisionReason`. @internal */
  readonly withReason?: boolean;
}

/**
 * Maximum length of a sign-in challenge. A longer one could trick this client into signing something else.
 */
const CHALLENGE_BYTES_MAX = 64;

/** The session of one person at one node; the token stays in memory. */
export class Session {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  async signIn(given: SignInOptions = {}): Promise<{ expiresAtMs: number }> {
    const { toObject, withReason, ...options } = given;
    const { api, backend, chainId, keys, nodeId } = this.#connection;
    const person = toHex(keys.id);
    const { challenge } = await api.post(
      '/session/challenge',
      { person },
      challengeSchema,
      options,
      'no-session',
    );
    const bytes = fromBase64Url(challenge).subarray(0, CHALLENGE_BYTES_MAX);
    const statement = sessionStatement(chainId, fromHex(nodeId), keys.id, bytes);
    const signature = toBase64Url(signTagged(backend, DOMAIN.session, statement, keys.sign.secretKey));
    const json = {
      person,
      challenge,
      signature,
      ...(toObject === true && { toObject }),
      ...(withReason && { withReason }),
    };
    const session = await api.post('/session', json, sessionSchema, options, 'no-session');
    api.startSession(session.token);
    return { expiresAtMs: session.expiresAtMs };
  }

  /** Signs in again after the node ended the session; false when this client cannot. */
  async renew(options: CallOptions): Promise<boolean> {
    if (!this.#connection.hasKeys) return false;
    await this.signIn(options);
    return true;
  }

  /** Ends the session at the node; the token is forgotten even when the node does not answer. */
  async signOut(options: CallOptions = {}): Promise<void> {
    const { api } = this.#connection;
    if (!api.hasSession) return;
    try {
      await api.bytes({ method: 'DELETE', path: '/session' }, 1024, options, 'no-renewal');
    } catch (error) {
      // A session that has expired needs no ending.
      if (!(error instanceof ClientError) || error.api?.code !== 'unauthorized') throw error;
    } finally {
      api.endSession();
    }
  }
}
