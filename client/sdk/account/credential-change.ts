import { DOMAIN, fromBase64Url, fromHex, signTagged, toBase64Url, toHex } from '#crypto';
import { challengeSchema, ClientError, credentialChangeDigest, type CredentialChange } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';

/** Adds or removes a credential at the node, signed with the account's key. @throws ClientError */
export async function changeCredential(
  { api, backend, chainId, keys, nodeId }: Connection,
  path: '/wraps' | '/wraps/removal',
  change: CredentialChange,
  options: CallOptions,
): Promise<void> {
  const request = { method: 'POST', path: '/session/challenge', json: { person: toHex(keys.id) } } as const;
  const { challenge } = await api.json(request, challengeSchema, options);
  const signer = { chainId, nodeId: fromHex(nodeId), person: keys.id };
  const digest = credentialChangeDigest(signer, fromBase64Url(challenge), change);
  const signature = toBase64Url(signTagged(backend, DOMAIN.credential, digest, keys.sign.secretKey));
  const send = (json: object) => api.bytes({ method: 'POST', path, json }, 1024, options);
  try {
    await send({ ...change, proof: { challenge, signature } });
  } catch (error) {
    // Nodes of earlier releases reject the field. The signature guards against a stolen session, not against the node.
    if (!(error instanceof ClientError) || error.api?.facts?.['problem'] !== 'unrecognized_keys') throw error;
    await send(change);
  }
}
