import { equalBytes, type PersonKeys } from '#crypto';
import { signKeyChange } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { keysUnderId } from './former-keys.ts';
import {
  findReplacementObstacle,
  resumeReplacement,
  runKeyReplacement,
  type AccountAccess,
  type ReplacedKeys,
  type ReplaceKeysInit,
  type ReplacementObstacle,
} from './key-replacement.ts';
import type { Resealing } from './resealing.ts';
import type { Submitted } from '../ledger/submission.ts';
import { retryOnRefusal } from '../transport/retry.ts';

/** How often the change is signed again when another client of the account used its nonce. */
const ATTEMPTS_MAX = 5;

/** New keys for a person who still has the old ones. */
export class Rotation {
  readonly #connection: Connection;
  readonly #access: AccountAccess;

  constructor(connection: Connection, access: AccountAccess) {
    this.#connection = connection;
    this.#access = access;
  }

  /**
   * Replaces this person's keys with those of a new recovery code. The old code, passphrases, passkeys and sessions stop
   * working. Her own keyring and those of her patients get a new generation, her emergency deposit is renewed, and her
   * recovery deposit is withdrawn. What was sealed to her stays readable, but shares that she received must be given again.
   *
   * After an interruption, call it again with the same code, on a client of the old keys or the new ones.
   * @throws ClientError `input-invalid` before anything changes; `reason` is `recovery-code-used`, `passphrase-used`
   * or an `obstacle`
   */
  async replaceKeys(init: ReplaceKeysInit, options: CallOptions = {}): Promise<ReplacedKeys> {
    return await runKeyReplacement(this.#access, this.#connection.keys, init, options);
  }

  /**
   * Finishes the interrupted replacement that created this client's keys. Returns undefined if these keys did not replace
   * earlier ones.
   */
  async resume(options: CallOptions = {}): Promise<Resealing | undefined> {
    return await resumeReplacement(this.#access, this.#connection.keys, options);
  }

  /** Returns the reason why `replaceKeys` would be refused now, or undefined if the ledger proves that there is none. */
  async obstacle(options: CallOptions = {}): Promise<ReplacementObstacle | undefined> {
    return await findReplacementObstacle(this.#access.clientOf(this.#connection.keys), options);
  }

  /**
   * Performs only the ledger step of `replaceKeys`: from the returned block on, only `next` signs for this person.
   * Credentials, keyrings and deposits stay as they are.
   */
  async rotate(next: PersonKeys, options: CallOptions = {}): Promise<Submitted & { keys: PersonKeys }> {
    const keys = keysUnderId(next, this.#connection.keys.id);
    const submitted = await this.#submit(next, options);
    // The change ends the sessions of the old keys, so the new ones fetch the proof.
    const self = await this.#access.clientOf(keys).people.myself(options);
    if (self === undefined || !equalBytes(self.keys.sign, next.publicKeys.sign))
      throw new ClientError('proof-invalid', { what: 'the new keys are not in the state' });
    return { ...submitted, keys };
  }

  async #submit({ publicKeys, sign }: PersonKeys, options: CallOptions): Promise<Submitted> {
    const { backend, chainId, keys, submission } = this.#connection;
    const signature = signKeyChange(backend, chainId, keys.id, publicKeys, sign.secretKey);
    return await retryOnRefusal(['nonce-used', 'nonce-ahead'], ATTEMPTS_MAX, () =>
      submission.submitLast('person.rotate-keys', { keys: publicKeys, signature }, options),
    );
  }
}
