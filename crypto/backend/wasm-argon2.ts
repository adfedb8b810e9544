import { argon2id } from 'hash-wasm';
import type { Argon2id } from './backend.ts';

/**
 * Argon2id (RFC 9106) of hash-wasm, in WebAssembly. libsodium's cannot be used, because it takes only salts of 16
 * bytes, and an account's salt has 32 (SCHEME 7). Noble's gives the same bytes, and takes over if WebAssembly is turned
 * off or out of memory, and for associated data, which hash-wasm lacks. Rejects for invalid parameters.
 */
export const wasmArgon2id: Argon2id = async (password, salt, parameters) => {
  const { m, t, p, dkLen, key = new Uint8Array(), personalization } = parameters;
  const inJavaScript = async (): Promise<Uint8Array> =>
    await (await import('@noble/hashes/argon2.js')).argon2idAsync(password, salt, parameters);
  if (personalization !== undefined) return await inJavaScript();
  const cost = { memorySize: m, iterations: t, parallelism: p, hashLength: dkLen };
  return await argon2id({ password, salt, secret: key, ...cost, outputType: 'binary' }).catch(inJavaScript);
};
