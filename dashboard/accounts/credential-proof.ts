import { DOMAIN, verifyTagged, type Backend } from '#crypto';
import { credentialChangeDigest, type CredentialChange, type CredentialProof } from '#node/api';
import { ServiceError, type NodeServices } from '#node/services';
import { decodeBase64Field, type HandlerRequest } from '../api/handler-types.ts';
import { HttpError } from '../api/errors.ts';
import type { Challenges } from '../security/challenges.ts';

const SIGNATURE_BYTES = 64;

export interface CredentialProofDeps {
  services: Pick<NodeServices, 'chainId' | 'nodeId'>;
  backend: Backend;
  challenges: Challenges;
}

/**
 * Requires the account's signature on a request that adds or removes a credential, because the session may
 * have been left open or stolen.
 * @throws ServiceError `unauthorized` without a signature, `forbidden` for one that is wrong, expired or
 * already used
 */
export function requireCredentialProof(
  { services, backend, challenges }: CredentialProofDeps,
  { actor, body }: HandlerRequest<CredentialChange & { proof?: CredentialProof | undefined }>,
): void {
  const { proof, ...change } = body;
  if (actor.kind !== 'account') throw new ServiceError('unauthorized');
  if (proof === undefined) throw new ServiceError('unauthorized', { signature: 'missing' });
  const { id: person, signPublicKey, state } = actor.account;
  const challenge = decodeBase64Field(proof.challenge, 'challenge');
  const signature = decodeBase64Field(proof.signature, 'signature', SIGNATURE_BYTES);
  const { chainId, nodeId } = services;
  const digest = credentialChangeDigest({ chainId, nodeId, person }, challenge, change);
  const isSigned = verifyTagged(backend, DOMAIN.credential, digest, signature, signPublicKey);
  const redemption = isSigned ? challenges.redeem(person, challenge, state === 'active') : 'invalid';
  if (redemption === 'full') throw new HttpError('sessions-full', {}, { 'Retry-After': '60' });
  if (redemption === 'invalid') throw new ServiceError('forbidden', { signature: 'invalid' });
}
