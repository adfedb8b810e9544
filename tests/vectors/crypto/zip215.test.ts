import { ed25519, ED25519_TORSION_SUBGROUP } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import sodium from 'sodium-native';
import { describe, expect, it } from 'vitest';
import { concatBytes, toHex, utf8 } from '#crypto';
import { goodSignatures } from '#crypto/words';
import { backends } from '../../unit/crypto/fixtures.ts';

const P = ed25519.Point.Fp.ORDER;
const MESSAGE = utf8('Zcash');

/**
 * Returns the eight small-order points and their non-canonical 32-byte encodings (y + p, and x = 0 with the
 * sign bit set).
 */
function smallOrderEncodings(): Uint8Array[] {
  const all = new Map<string, Uint8Array>();
  for (const hex of ED25519_TORSION_SUBGROUP) {
    const { x, y } = ed25519.Point.fromHex(hex, true).toAffine();
    const signs = x === 0n ? [0n, 1n] : [x & 1n];
    for (const value of [y, y + P]) {
      if (value >= 2n ** 255n) continue;
      for (const sign of signs) {
        const bytes = numberToBytesLE(value + (sign << 255n), 32);
        all.set(toHex(bytes), bytes);
      }
    }
  }
  return [...all.values()];
}

/** A and R of small order with S = 0, which ZIP 215 accepts because it multiplies by the cofactor. */
const CASES = smallOrderEncodings().flatMap((A) =>
  smallOrderEncodings().map((R) => ({ A, signature: concatBytes(R, new Uint8Array(32)) })),
);

describe('ZIP 215: the edge cases of Ed25519', () => {
  it("positive control: ZIP 215 accepts all 196 cases, built from 14 encodings of which 6 are non-canonical", () => {
    const encodings = smallOrderEncodings();
    const canonical = new Set(ED25519_TORSION_SUBGROUP);
    expect(encodings).toHaveLength(14);
    expect(encodings.filter((bytes) => !canonical.has(toHex(bytes)))).toHaveLength(6);
    expect(encodings.filter((bytes) => (bytesToNumberLE(bytes) & (2n ** 255n - 1n)) >= P)).toHaveLength(4);
    expect(CASES).toHaveLength(196);
    for (const { A, signature } of CASES) {
      expect(ed25519.verify(signature, MESSAGE, A, { zip215: true }), toHex(signature)).toBe(true);
    }
  });

  it("the platform's verifier rejects every edge case, and accepts a valid signature", async () => {
    const [{ signatures }] = backends as [(typeof backends)[number]];
    const { publicKey, secretKey } = signatures.keyPair(new Uint8Array(32).fill(7));
    const good = { signature: signatures.sign(MESSAGE, secretKey), message: MESSAGE, publicKey };
    const bad = CASES.map(({ A, signature }) => ({ signature, message: MESSAGE, publicKey: A }));
    expect(await goodSignatures([...bad, good, { ...good, message: utf8('Zcasg') }])).toEqual([good]);
  });

  it("both backends and sodium-native reject every edge case", () => {
    for (const { A, signature } of CASES) {
      for (const { name, signatures } of backends) {
        expect(signatures.verify(signature, MESSAGE, A), `${name}: ${toHex(A)}`).toBe(false);
      }
      const raw = [signature, MESSAGE, A].map((bytes) => Buffer.from(bytes)) as [Buffer, Buffer, Buffer];
      expect(sodium.crypto_sign_verify_detached(...raw), toHex(A)).toBe(false);
    }
  });
});
