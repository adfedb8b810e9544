/**
 * The condition of a running grant, sealed for whoever holds the patient's seeds (SCHEME 5). They need it to extend the grant
 * to a later generation. Every sealed condition has the same length.
 */
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import type { Backend } from '../backend/backend.ts';
import { concatBytes, equalBytes, uint32 } from '../bytes.ts';
import { CryptoError } from '../crypto-error.ts';
import { DOMAIN } from '../domain-tags.ts';
import { decode, encode } from '../encoding.ts';
import { kdf } from '../hash.ts';
import { expectList, expectMap, expectText } from '../shape.ts';

const PADDED_BYTES = 16 * 1024;
const SALT_BYTES = 32;
const COMMITMENT_BYTES = 32;
const LENGTH_BYTES = 4;
const TAG_BYTES = 16;
const HEAD_BYTES = SALT_BYTES + COMMITMENT_BYTES;

/** Every category of a selection is shared in every period of it. */
export type GrantCondition = readonly {
  readonly categories: readonly string[];
  readonly months: readonly string[];
}[];

/** A generation seed (32 bytes), and the id of the grant to which the condition is bound. */
export interface ConditionKey {
  readonly seed: Uint8Array;
  readonly grantId: Uint8Array;
}

function keysOf(
  { seed, grantId }: ConditionKey,
  salt: Uint8Array,
): Record<'key' | 'nonce' | 'commitment', Uint8Array> {
  const output = kdf(DOMAIN.grantCondition, seed, [grantId, salt], 32 + 24 + COMMITMENT_BYTES);
  return { key: output.subarray(0, 32), nonce: output.subarray(32, 56), commitment: output.subarray(56) };
}

/**
 * Seals a condition into 16,464 bytes: XChaCha20-Poly1305 with a key commitment (SCHEME 5).
 * @throws CryptoError `too-large` above about 2,000 months
 */
export function sealCondition(
  backend: Backend,
  conditionKey: ConditionKey,
  condition: GrantCondition,
): Uint8Array {
  const content = encode(
    condition.map(({ categories, months }) => ({ categories: [...categories], months: [...months] })),
  );
  if (LENGTH_BYTES + content.length > PADDED_BYTES) throw new CryptoError('too-large', 'grant condition');
  const padded = new Uint8Array(PADDED_BYTES);
  padded.set(uint32(content.length));
  padded.set(content, LENGTH_BYTES);
  const salt = backend.random(SALT_BYTES);
  const { key, nonce, commitment } = keysOf(conditionKey, salt);
  return concatBytes(salt, commitment, xchacha20poly1305(key, nonce).encrypt(padded));
}

/** Opens what `sealCondition` sealed (SCHEME 5). Undefined for another seed, another grant and a damaged box alike; never throws. */
export function openCondition(conditionKey: ConditionKey, box: Uint8Array): GrantCondition | undefined {
  if (box.length !== HEAD_BYTES + PADDED_BYTES + TAG_BYTES) return undefined;
  const { key, nonce, commitment } = keysOf(conditionKey, box.subarray(0, SALT_BYTES));
  if (!equalBytes(commitment, box.subarray(SALT_BYTES, HEAD_BYTES))) return undefined;
  try {
    const padded = xchacha20poly1305(key, nonce).decrypt(box.subarray(HEAD_BYTES));
    const length = new DataView(padded.buffer, padded.byteOffset).getUint32(0);
    const content = decode(padded.slice(LENGTH_BYTES, LENGTH_BYTES + length), PADDED_BYTES);
    return expectList(content, 1, PADDED_BYTES, 'condition').map((value) => {
      const { categories, months } = expectMap(value, ['categories', 'months'], 'selection');
      return { categories: textsOf(categories, 64), months: textsOf(months, 16) };
    });
  } catch {
    return undefined;
  }
}

const textsOf = (value: unknown, lengthMax: number): string[] =>
  expectList(value, 0, PADDED_BYTES, 'selection').map((text) => expectText(text, lengthMax, 'selection'));
