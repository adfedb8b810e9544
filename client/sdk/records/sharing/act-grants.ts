/**
 * Finds the grants that the attempts of one share have created.
 *
 * A grant's rekeys, marks and recorded terms are bound to its id, so two attempts must never use the same one. Its nonce
 * is therefore half random, and half a tag of that half under the submission key. Only the issuer can tell it from a
 * random nonce.
 */
import { concatBytes, equalBytes, GRANT_NONCE_BYTES, toHex } from '#crypto';
import { listCountKey, readCount, STATE, type Grant } from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { readListedEntries } from '../../network/ledger/counted-list.ts';
import { viewOf, withoutView } from '../../network/ledger/proven-view.ts';
import type { Attempt } from '../../network/submission-key.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { readShareStates } from './given-shares.ts';
import { grantListFor } from './grant-list.ts';

const SALT_BYTES = GRANT_NONCE_BYTES / 2;

/** Whether a grant completes its share. */
export type Place = 'part' | 'last';

export class ActGrants {
  readonly #connection: Connection;
  readonly #patient: Uint8Array;
  readonly #attempt: Attempt;
  readonly #expiresAtMs: number | undefined;
  /** The numbers of the patient's grants and of the act's, as far as this attempt knows. */
  #known = { all: 0, own: 0 };

  /** @param expiresAtMs the share's expiry, if every attempt has the same. The grants of other shares are then skipped. */
  constructor(connection: Connection, patient: Uint8Array, attempt: Attempt, expiresAtMs?: number) {
    this.#expiresAtMs = expiresAtMs;
    this.#connection = connection;
    this.#patient = patient;
    this.#attempt = attempt;
  }

  nonce(place: Place, salt = this.#connection.backend.random(SALT_BYTES)): Uint8Array {
    const tag = this.#attempt.derive(`${place} ${toHex(salt)}`);
    return concatBytes(salt, tag.subarray(0, GRANT_NONCE_BYTES - SALT_BYTES));
  }

  has({ nonce }: Grant, place: Place): boolean {
    return equalBytes(nonce, this.nonce(place, nonce.slice(0, SALT_BYTES)));
  }

  /**
   * Returns the grants of earlier attempts, oldest first.
   * @throws ClientError `share-ended` if one of them is no longer in force
   */
  async find(options: CallOptions): Promise<Grant[]> {
    if (!this.#attempt.mayBeRepeat) return [];
    const { clock, state, submission } = this.#connection;
    // The action's view may have the list already. `requireNoOther` notices if that is behind.
    const { all, own } = await this.#list(viewOf(options) ? options : withoutView(options));
    this.#known = { all, own: own.length };
    if (own.length === 0) return [];
    const stateOf = await readShareStates(state, own, withoutView(options), clock.now());
    if (own.some((grant) => stateOf(grant) !== 'running')) throw errorFor('share-ended');
    for (const grant of own) {
      const { id, height } = grant;
      await submission.acknowledgeEffect({ hash: id, height }, id, 'grant.create', { ...grant, shares: [] });
    }
    return own;
  }

  /**
   * Runs once a grant's transaction has its nonce. By then another attempt's transaction is either in the state, or
   * competes for the same nonce, so the ledger never takes both.
   * @throws ClientError `contended` if another attempt has created a grant since `find`
   */
  async requireNoOther(options: CallOptions): Promise<void> {
    if (!this.#attempt.mayBeRepeat) return;
    const key = listCountKey('grants-of', this.#patient);
    const { get } = await this.#connection.state.read([key], withoutView(options));
    if (readCount(get, 'grants-of', this.#patient) === this.#known.all) return;
    const { all, own } = await this.#list(withoutView(options));
    if (own.length > this.#known.own) throw new ClientError('contended', { what: 'grant' });
    this.#known.all = all;
  }

  noteCreated(): void {
    this.#known.all += 1;
    this.#known.own += 1;
  }

  async #list(options: CallOptions): Promise<{ all: number; own: Grant[] }> {
    const connection = this.#connection;
    const patient = this.#patient;
    const isOwn = (grant: Grant): boolean =>
      equalBytes(grant.issuer, connection.keys.id) && (this.has(grant, 'part') || this.has(grant, 'last'));
    const expiresAtMs = this.#expiresAtMs ?? 0;
    if (expiresAtMs > connection.clock.now()) {
      const list = grantListFor(connection, 'grants-of');
      const { grants, count } = await list.expiringAt(patient, expiresAtMs, options);
      return { all: count, own: grants.filter(isOwn) };
    }
    const all = await readListedEntries(connection, STATE.grant, 'grants-of', patient, options);
    return { all: all.length, own: all.filter(isOwn) };
  }
}
