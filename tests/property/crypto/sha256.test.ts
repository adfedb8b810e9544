import { createHash, createHmac, hkdfSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { hkdfSha256, hmacSha256, portableSha256, workingMemory } from '../../../crypto/sha256.ts';
import { fc } from '../../seeded.ts';

const bytes = fc.uint8Array({ maxLength: 200, size: 'max' });
const pattern = (length: number) =>
  Uint8Array.from({ length: length + 3 }, (_, i) => i * 131 + length).subarray(3);

it('agrees with OpenSSL on every length of message and key around the block boundaries', () => {
  for (const length of [...Array.from({ length: 260 }).keys(), 70_000]) {
    const [one, other] = [pattern(length), pattern(32)];
    expect(toHex(portableSha256(one))).toBe(createHash('sha256').update(one).digest('hex'));
    expect(toHex(hmacSha256(one, other))).toBe(createHmac('sha256', one).update(other).digest('hex'));
    expect(toHex(hmacSha256(other, one))).toBe(createHmac('sha256', other).update(one).digest('hex'));
  }
});

it('derives the same keys as OpenSSL, up to the limit of HKDF', () => {
  fc.assert(
    fc.property(bytes, bytes, fc.integer({ min: 1, max: 200 }), (secret, info, length) => {
      const expected = new Uint8Array(hkdfSync('sha256', secret, '', info, length));
      expect(toHex(hkdfSha256(secret, info, length))).toBe(toHex(expected));
    }),
    { examples: [[pattern(32), pattern(5), 8160]] },
  );
  expect(() => hkdfSha256(pattern(32), pattern(5), 8161)).toThrow(RangeError);
});

it.each([portableSha256, hmacSha256, hkdfSha256])(
  '$name wipes its working memory and leaves its arguments alone',
  (run) => {
    for (const length of [32, 100]) {
      const secret = pattern(length);
      workingMemory.fill(-1);
      run(secret, secret, 40);
      expect(new Set(workingMemory)).toEqual(new Set([0]));
      expect(secret).toEqual(pattern(length));
    }
  },
);
