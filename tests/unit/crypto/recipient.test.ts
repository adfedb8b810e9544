import { describe, expect, it } from 'vitest';
import { CryptoError, nobleBackend, openRecipient, sealRecipient } from '#crypto';

const bytes = (length: number, value: number): Uint8Array => new Uint8Array(length).fill(value);
const key = { seed: bytes(32, 1), sender: bytes(32, 2) };

describe('the recipient of a disclosure', () => {
  it.each([0, 316])(
    'seals a recipient to 400 bytes for %i bytes of content, and opens it only with the right seed and sender',
    (length) => {
      const box = sealRecipient(nobleBackend, key, bytes(length, 7));
      expect(box).toHaveLength(400);
      expect(openRecipient(key, box)).toEqual(bytes(length, 7));
      expect(openRecipient({ ...key, seed: bytes(32, 3) }, box)).toBeUndefined();
      expect(openRecipient({ ...key, sender: bytes(32, 3) }, box)).toBeUndefined();
    },
  );

  it('rejects a recipient longer than 316 bytes', () => {
    expect(() => sealRecipient(nobleBackend, key, bytes(317, 7))).toThrow(
      new CryptoError('too-large', 'recipient'),
    );
  });
});
