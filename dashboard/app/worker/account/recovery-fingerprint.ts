import { toHex } from '#crypto';

/** The first digits of the new keys' id, which the person and the administrator compare. */
export const recoveryKeyFingerprint = (id: Uint8Array): string =>
  (toHex(id).slice(0, 16).match(/.{4}/g) ?? []).join(' ');
