import type { PersonKeys } from '#crypto';
import { ClientError } from '#node/api';

/** Returns keys from a new root under the person's permanent id, which was assigned at registration. */
export function keysUnderId(keys: PersonKeys, id: Uint8Array): PersonKeys {
  return { ...keys, id };
}

/**
 * Returns the result of `run` for the first key with which it does not throw. A person has two valid keys in
 * the block that changed them.
 *
 * @throws the last error of `run`; ClientError `not-found` if there is no key
 */
export function tryEachKey<T>(signKeys: readonly Uint8Array[], run: (signPublicKey: Uint8Array) => T): T {
  let fault: unknown = new ClientError('not-found', { what: 'key of the signer' });
  for (const signPublicKey of signKeys) {
    try {
      return run(signPublicKey);
    } catch (cause) {
      fault = cause;
    }
  }
  throw fault;
}
