import crypto from 'node:crypto';
import { promisify } from 'node:util';
import type { Argon2id } from '../backend.ts';

/** It runs in Node's thread pool, which also limits how many computations hold their memory at once. */
const nodeArgon2id: Argon2id = async (password, salt, { m, t, p, dkLen, key, personalization }) => {
  const tag = await promisify(crypto.argon2)('argon2id', {
    message: password,
    nonce: salt,
    memory: m,
    passes: t,
    parallelism: p,
    tagLength: dkLen,
    secret: key,
    associatedData: personalization,
  });
  // A view, so that the caller wipes the only copy.
  return new Uint8Array(tag.buffer, tag.byteOffset, tag.length);
};

/**
 * OpenSSL's Argon2id (RFC 9106), or undefined if this Node has none. Only a call can tell, so this makes one with
 * the smallest parameters: Node built with an older OpenSSL has the function, but it throws. Never rejects.
 */
export async function findNodeArgon2id(): Promise<Argon2id | undefined> {
  try {
    await nodeArgon2id(new Uint8Array(8), new Uint8Array(8), { m: 8, t: 1, p: 1, dkLen: 4 });
    return nodeArgon2id;
  } catch {
    return undefined;
  }
}
