/** A page may only convert ids, so these throw `CryptoError`, which does not bring the client's texts along. */
import * as crypto from '#crypto';

const invalid = (what: string): Error => new crypto.CryptoError('input-invalid', what);

export const toHex: typeof crypto.toHex = (bytes) => {
  if (!ArrayBuffer.isView(bytes) && !Array.isArray(bytes)) throw invalid('bytes must be a Uint8Array');
  return crypto.toHex(bytes);
};

export const fromHex: typeof crypto.fromHex = (text) => {
  if (typeof text !== 'string') throw invalid('text must be a string');
  return crypto.fromHex(text);
};

export const utf8: typeof crypto.utf8 = (text) => {
  if (typeof text !== 'string' && typeof text !== 'number') throw invalid('text must be a string');
  return crypto.utf8(text);
};
