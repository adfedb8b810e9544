import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { describe, expect, it } from 'vitest';
import { concatBytes, DOMAIN, encode, openCondition, sealCondition, type GrantCondition } from '#crypto';
import { uint32 } from '../../../../crypto/bytes.ts';
import { kdf } from '../../../../crypto/hash.ts';
import { fc } from '../../../seeded.ts';
import { bytesOf, flipBit, nativeBackend } from '../fixtures.ts';

const SEALED_BYTES = 16_464;
const key = { seed: bytesOf('seed'), grantId: bytesOf('grant') };
const condition: GrantCondition = [
  { categories: ['laboratory', 'medication'], months: ['2026-01', '2026-02'] },
  { categories: ['allergy'], months: ['all'] },
];
const seal = (value: GrantCondition): Uint8Array => sealCondition(nativeBackend, key, value);
const ofMonths = (length: number): GrantCondition => [
  { categories: ['laboratory'], months: Array.from({ length }, () => '2026-01') },
];

/** Seals any content as SCHEME 5 describes it, as a dishonest holder of the seed could. */
function sealContent(content: Uint8Array, length = content.length, paddedBytes = 16_384): Uint8Array {
  const salt = bytesOf('salt');
  const keys = kdf(DOMAIN.grantCondition, key.seed, [key.grantId, salt], 88);
  const padded = new Uint8Array(paddedBytes);
  padded.set(concatBytes(uint32(length), content));
  const cipher = xchacha20poly1305(keys.subarray(0, 32), keys.subarray(32, 56));
  return concatBytes(salt, keys.subarray(56), cipher.encrypt(padded));
}

describe('the condition of a running grant', () => {
  it('round-trips, and matches the format in SCHEME.md', () => {
    expect(openCondition(key, seal(condition))).toEqual(condition);
    expect(openCondition(key, sealContent(encode(condition)))).toEqual(condition);
  });

  it('has a fixed size, and is sealed differently each time', () => {
    for (const months of [0, 1, 2000]) {
      const box = seal(ofMonths(months));
      expect([box.length, openCondition(key, box)]).toEqual([SEALED_BYTES, ofMonths(months)]);
    }
    expect(seal(condition).subarray(-64)).not.toEqual(seal(condition).subarray(-64));
    expect(() => seal(ofMonths(2100))).toThrow(expect.objectContaining({ code: 'too-large' }));
  });

  it('accepts content that exactly fills the padded size, and rejects anything longer', () => {
    const filling = (length: number): GrantCondition => [
      { categories: ['c'.repeat(length)], months: Array.from({ length: 2040 }, () => '2026-01') },
    ];
    const spare = 16_380 - encode(filling(24)).length;
    const full = filling(24 + spare);
    expect(encode(full)).toHaveLength(16_380);
    expect(openCondition(key, seal(full))).toEqual(full);
    expect(() => seal(filling(25 + spare))).toThrow(expect.objectContaining({ code: 'too-large' }));
  });

  it('round-trips a category of 64 characters and a period of 16 characters', () => {
    const longest = [{ categories: ['c'.repeat(64)], months: ['m'.repeat(16)] }];
    expect(openCondition(key, seal(longest))).toEqual(longest);
  });

  it('rejects a condition that a holder of the seed padded to a different size', () => {
    const content = encode(condition);
    for (const paddedBytes of [16_383, 16_385])
      expect(openCondition(key, sealContent(content, content.length, paddedBytes))).toBeUndefined();
  });

  it('does not open with another seed or for another grant', () => {
    const box = seal(condition);
    expect(openCondition({ ...key, seed: bytesOf('other') }, box)).toBeUndefined();
    expect(openCondition({ ...key, grantId: bytesOf('other') }, box)).toBeUndefined();
  });

  it('rejects a condition whose salt, commitment, ciphertext, tag or length was changed', () => {
    const box = seal(condition);
    for (const byte of [0, 31, 32, 63, 64, 9000, SEALED_BYTES - 17, SEALED_BYTES - 1])
      expect(openCondition(key, flipBit(box, byte * 8))).toBeUndefined();
    for (const changed of [new Uint8Array(0), box.subarray(0, -1), concatBytes(box, new Uint8Array(1))])
      expect(openCondition(key, changed)).toBeUndefined();
  });

  it('is rejected if its decrypted content has the wrong shape', () => {
    const selection = { categories: ['laboratory'], months: ['all'] };
    const others = [
      [],
      selection,
      [{ categories: ['laboratory'] }],
      [{ ...selection, extra: 1 }],
      [{ ...selection, months: [1] }],
      [{ ...selection, months: ['m'.repeat(17)] }],
      [{ ...selection, categories: ['c'.repeat(65)] }],
    ];
    for (const other of others) expect(openCondition(key, sealContent(encode(other)))).toBeUndefined();
    const content = encode([selection]);
    for (const length of [0, content.length - 1, content.length + 1, 2 ** 32 - 1])
      expect(openCondition(key, sealContent(content, length))).toBeUndefined();
  });

  it('either returns exactly the sealed content or fails, for any content', async () => {
    const valid = encode(condition);
    const mutated = fc.nat(valid.length * 8 - 1).map((bit) => flipBit(valid, bit));
    const property = fc.property(fc.oneof(mutated, fc.uint8Array({ maxLength: 200 })), (content) => {
      const opened = openCondition(key, sealContent(content));
      expect(opened === undefined ? content : encode(opened)).toEqual(content);
    });
    await fc.assert(property, { numRuns: 200 });
  });
});
