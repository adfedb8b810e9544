import { fromHex, toHex, type PersonKeys } from '#crypto';
import { ClientError, recoveredSchema } from '#node/api';
import type { CallOptions } from '../transport/call-options.ts';
import type { NodeHttpClient } from '../transport/http-client.ts';
import { keysUnderId } from '../key-rotation/former-keys.ts';

/**
 * Keys out of a recovery code, under the id of the account that a recovery gave them to; as they are when the node knows of
 * none. Its word is enough: under another id they open no session.
 */
export async function resolveRecoveredKeys(
  api: NodeHttpClient,
  keys: PersonKeys,
  options: CallOptions,
): Promise<PersonKeys> {
  const request = { method: 'POST', path: '/unlock/recovered', json: { keys: toHex(keys.id) } } as const;
  try {
    const { person } = await api.json(request, recoveredSchema, options, 'no-session');
    return person === null ? keys : keysUnderId(keys, fromHex(person));
  } catch (error) {
    // A node of an earlier release.
    if (error instanceof ClientError && error.api?.code === 'not-found') return keys;
    throw error;
  }
}
