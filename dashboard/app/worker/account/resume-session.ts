import {
  derivePersonKeys,
  fromBase64Url,
  fromHex,
  toBase64Url,
  unwrapAccount,
  wipe,
  wrapAccount,
  type AccountSecrets,
} from '#crypto';
import { ClientError, keysUnderId, tryParseAnswer, wrappingKeySchema } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { activateAccount, type UnlockResult } from './sign-in.ts';
import { fetchFromNode } from './node-status.ts';
import { getServingNode } from './serving-node.ts';

/**
 * Fetches the key that decrypts this browser's saved account. The node stores it with the session, whose
 * cookie is HttpOnly. If the browser stored the key, it would be on the same disk as the data that it
 * protects.
 */
async function secretsOf(signal: AbortSignal): Promise<AccountSecrets> {
  const answer = tryParseAnswer(wrappingKeySchema, await fetchFromNode('/session/wrapping-key', signal));
  if (answer === undefined) throw new ClientError('no-keys');
  return { lookup: fromHex(answer.person), key: fromBase64Url(answer.key) };
}

/** Wraps the signed-in account for the next page. @throws ClientError `no-keys` */
export async function wrapSession({ signedIn, signal }: WorkerContext): Promise<string> {
  const secrets = await secretsOf(signal);
  const { keys } = signedIn().client;
  // Somebody else may have signed in meanwhile, in another tab.
  if (toBase64Url(secrets.lookup) !== toBase64Url(keys.id)) throw new ClientError('no-keys');
  const box = wrapAccount(secrets, { root: keys.root, person: keys.id });
  wipe(secrets.key);
  return toBase64Url(box);
}

/** Resumes another page's session. @throws CryptoError `open-failed`, ClientError `no-keys` */
export async function restoreSession(
  context: WorkerContext,
  { box }: { box: string },
): Promise<UnlockResult> {
  const secrets = await secretsOf(context.signal);
  const { root, person } = unwrapAccount(secrets, fromBase64Url(box));
  wipe(secrets.key);
  const { backend } = await getServingNode(context.signal);
  const keys = keysUnderId(derivePersonKeys(backend, root), person);
  wipe(root);
  return activateAccount(context, keys, {}, 'running session');
}
