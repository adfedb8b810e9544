import { concatBytes, DOMAIN, verifyTagged } from '#crypto';
import { readIdentityKey, readInstitution, STATE } from '../../schema/index.ts';
import { require, type Rule } from '../rule.ts';

/** The bytes that a node signs (`DOMAIN.identityKey`) to declare that it evaluates identities under `publicKey`. */
export function identityKeyBytes(
  chainId: Uint8Array,
  institution: Uint8Array,
  publicKey: Uint8Array,
): Uint8Array {
  return concatBytes(chainId, institution, publicKey);
}

/**
 * An institution publishes only one identity key. With a second key, the same person would get different tags
 * and not be found.
 */
const publishIdentityKey: Rule<'identity.publish'> = ({ backend, state, sender, context }, { body }) => {
  const { publicKey, signature } = body;
  require(readIdentityKey(state.get, sender.home) === undefined, 'identity-key-exists');
  const validatorKey = readInstitution(state.get, sender.home)?.validatorKey;
  const statement = identityKeyBytes(context.chainId, sender.home, publicKey);
  const isOwn =
    validatorKey !== undefined &&
    backend.group.isElement(publicKey) &&
    verifyTagged(backend, DOMAIN.identityKey, statement, signature, validatorKey);
  require(isOwn, 'identity-key-invalid');
  const entry = { publicKey, height: context.height };
  STATE.identityKey.write(state, sender.home, entry);
  return { patient: null, audit: null };
};

export const IDENTITY_RULES = {
  'identity.publish': publishIdentityKey,
};
