/**
 * Former roots are the root keys that a person has replaced, or got back after a recovery. They are wrapped
 * under the current root, and the node stores them like a credential. They let the new keys open every box
 * that was sealed to the old keys. The old keys open nothing that is sealed to the new ones.
 */
import {
  CryptoError,
  derivePersonKeys,
  equalBytes,
  fromBase64Url,
  openAccountBox,
  personIdOf,
  ROOT_BYTES,
  secretsOfFormerRoots,
  toHex,
  wipe,
  type Backend,
  type PersonKeys,
} from '#crypto';
import { unlockedSchema } from '#node/api';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { NodeHttpClient } from '../../network/transport/http-client.ts';
import type { AccountNode } from '../../people/account/unlock.ts';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { keysUnderId } from '../../network/vault/former-keys.ts';

/** The number of roots that fit in one account box. */
export const FORMER_ROOTS_MAX = 16;

/**
 * Links `keys` to their predecessors in `former`, which is ordered newest first. The oldest keys are always
 * kept, because the person's registration is sealed to them.
 */
export function linkFormerKeys(keys: PersonKeys, former: readonly PersonKeys[]): PersonKeys {
  const kept = former.filter((_, i) => i < FORMER_ROOTS_MAX - 1 || i === former.length - 1);
  return { ...keys, seal: { ...keys.seal, former: kept.map(({ seal }) => seal) }, former: kept };
}

/** Makes a running client use `linked`, and drops the keyrings that it loaded without the former keys. */
export function adoptFormerKeys(connection: Connection, keyrings: Keyrings, linked: PersonKeys): void {
  if (linked === connection.keys) return;
  connection.adoptFormerKeys(linked);
  for (const patient of connection.vault.keyrings.map((keyring) => keyring.patient)) keyrings.forget(patient);
}

/**
 * Adds the person's former keys, if the node has them. An account that still has its first keys needs no
 * request. `connect` does this automatically; call it before `createClient`.
 */
export async function withFormerKeys(
  node: Pick<AccountNode, 'baseUrl' | 'backend' | 'fetch'>,
  keys: PersonKeys,
  options: CallOptions = {},
): Promise<PersonKeys> {
  if (keys.former !== undefined || equalBytes(keys.id, personIdOf(keys.publicKeys))) return keys;
  const former = await fetchFormerKeys(
    new NodeHttpClient(node.baseUrl, node.fetch),
    node.backend,
    keys,
    options,
  );
  return former ? linkFormerKeys(keys, former) : keys;
}

/**
 * The former keys that were wrapped under these, newest first.
 * @param asksMembers lets a patient's node ask the other members, within her session
 */
export async function fetchFormerKeys(
  api: NodeHttpClient,
  backend: Backend,
  keys: PersonKeys,
  options: CallOptions,
  asksMembers?: true,
): Promise<PersonKeys[] | undefined> {
  const secrets = secretsOfFormerRoots(keys.root);
  const json = { lookup: toHex(secrets.lookup), asksMembers };
  const { box } = await api.post(
    '/unlock',
    json,
    unlockedSchema,
    options,
    asksMembers ? undefined : 'no-session',
  );
  try {
    const roots = openAccountBox(secrets, fromBase64Url(box));
    const former = Array.from({ length: roots.length / ROOT_BYTES }, (_, i) => {
      const root = roots.subarray(i * ROOT_BYTES, (i + 1) * ROOT_BYTES);
      return keysUnderId(derivePersonKeys(backend, root), keys.id);
    });
    wipe(roots);
    return former;
  } catch (error) {
    // The former keys were lost in a recovery, or were replaced at another node.
    if (error instanceof CryptoError) return undefined;
    throw error;
  } finally {
    wipe(secrets.key);
  }
}
