import { DOMAIN, encode, personIdOf, signTagged, verifyTagged, type Backend, type PublicKeys } from '#crypto';

function keyChangeBytes(chainId: Uint8Array, person: Uint8Array, keys: PublicKeys): Uint8Array {
  return encode([chainId, person, personIdOf(keys)]);
}

/**
 * Signs the request to assign `keys` to this person, using the new key. Returns 64 bytes, under
 * DOMAIN.keyChange.
 */
export function signKeyChange(
  backend: Backend,
  chainId: Uint8Array,
  person: Uint8Array,
  keys: PublicKeys,
  newSecretKey: Uint8Array,
): Uint8Array {
  return signTagged(backend, DOMAIN.keyChange, keyChangeBytes(chainId, person, keys), newSecretKey);
}

/** Verifies `signKeyChange`. Pass the former key as `signer` when it vouches for the new keys. Never throws. */
export function verifyKeyChange(
  backend: Backend,
  chainId: Uint8Array,
  person: Uint8Array,
  keys: PublicKeys,
  signature: Uint8Array,
  signer: Uint8Array = keys.sign,
): boolean {
  return verifyTagged(backend, DOMAIN.keyChange, keyChangeBytes(chainId, person, keys), signature, signer);
}

function deviceConsentBytes(chainId: Uint8Array, patient: Uint8Array, keys: PublicKeys): Uint8Array {
  return encode([chainId, patient, personIdOf(keys)]);
}

/**
 * Signs, with a device's key, that the device agrees to belong to this patient. Returns 64 bytes, under
 * DOMAIN.deviceConsent. Keys and their proof of possession can be copied from anybody's transaction. Without this
 * signature a patient could take the id of somebody who is about to register, or the keys of a pending recovery.
 */
export function signDeviceConsent(
  backend: Backend,
  chainId: Uint8Array,
  patient: Uint8Array,
  keys: PublicKeys,
  secretKey: Uint8Array,
): Uint8Array {
  return signTagged(backend, DOMAIN.deviceConsent, deviceConsentBytes(chainId, patient, keys), secretKey);
}

/** The counterpart of `signDeviceConsent`. Never throws. */
export function verifyDeviceConsent(
  backend: Backend,
  chainId: Uint8Array,
  patient: Uint8Array,
  keys: PublicKeys,
  signature: Uint8Array,
): boolean {
  const bytes = deviceConsentBytes(chainId, patient, keys);
  return verifyTagged(backend, DOMAIN.deviceConsent, bytes, signature, keys.sign);
}
