import crypto from 'node:crypto';
import { ml_kem768_x25519 as nobleXWing } from '@noble/post-quantum/hybrid.js';
import { describe, expect, it } from 'vitest';
import { concatBytes, fromHex, nobleBackend, usePrimitives } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { sodiumXWing } from '../../../../crypto/backend/native/sodium-x-wing.ts';
import { digest } from '../../../../crypto/digest.ts';
import { loadKdf } from '../../../../crypto/keystore/keystore.ts';
import { xWing } from '../../../../crypto/x-wing.ts';
import { bytesOf, flipBit, nativeBackend } from '../fixtures.ts';
import { withPrimitivesOf } from '../with-primitives.ts';

describe('the primitives of a process', () => {
  it('are those of the native backend once it is created, also after noble has been offered', async () => {
    await withPrimitivesOf(nobleBackend, async () => {
      expect(xWing).toBe(nobleXWing);
      await createNativeBackend();
      usePrimitives(nobleBackend);
      expect(xWing).toBe(sodiumXWing);
    });
  });

  it("include a backend's SHA-256, and its Argon2id with the scheme's cost", async () => {
    const calls: unknown[] = [];
    const backend = {
      ...nativeBackend,
      sha256: (bytes) => (calls.push(bytes), nativeBackend.sha256!(bytes)),
      argon2id: (...args) => (calls.push(args), Promise.resolve(bytesOf('stretched'))),
    };
    const [password, salt] = [bytesOf('password'), bytesOf('salt')];
    await withPrimitivesOf(nobleBackend, async () => {
      usePrimitives(backend);
      usePrimitives(nobleBackend);
      digest(salt);
      expect(calls.at(-1)).toBe(salt);
      const stretched = await (await loadKdf('argon2id'))(password, salt);
      expect(calls).toContainEqual([password, salt, { m: 19_456, t: 2, p: 1, dkLen: 32 }]);
      expect(stretched).toEqual(bytesOf('stretched'));
    });
  });

  it.each([
    ['has no such function', undefined],
    [
      'was built without it',
      () => {
        throw new Error('Argon2 algorithm not supported');
      },
    ],
  ])('leave Argon2id to JavaScript on a Node that %s', async (_, replacement) => {
    const { argon2 } = crypto;
    Object.assign(crypto, { argon2: replacement });
    try {
      expect(await createNativeBackend()).toMatchObject({ argon2id: undefined, xWing: sodiumXWing });
    } finally {
      Object.assign(crypto, { argon2 });
    }
    expect((await createNativeBackend()).argon2id).toBeDefined();
  });
});

describe("X-Wing with libsodium's X25519", () => {
  const seed = bytesOf('seed');
  const coins = concatBytes(bytesOf('lattice'), bytesOf('curve'));
  const { publicKey } = nobleXWing.keygen(seed);
  const { cipherText } = nobleXWing.encapsulate(publicKey, coins);
  const withPoint = (bytes: Uint8Array, point: Uint8Array) => concatBytes(bytes.subarray(0, -32), point);
  /** The point 2^255 - 19 + offset. */
  const nearPrime = (offset: number) => Uint8Array.of(0xed + offset, ...new Uint8Array(30).fill(0xff), 0x7f);
  const withTopBit = (points: Uint8Array[]) => points.flatMap((point) => [point, flipBit(point, 255)]);

  it("gives noble's bytes, also for points that are not canonical or not on the curve", () => {
    expect(sodiumXWing.keygen(seed)).toEqual(nobleXWing.keygen(seed));
    for (const point of withTopBit([publicKey.slice(-32), bytesOf('u'), ...[2, 9, 18].map(nearPrime)])) {
      const [key, capsule] = [withPoint(publicKey, point), withPoint(cipherText, point)];
      expect(sodiumXWing.encapsulate(key, coins)).toEqual(nobleXWing.encapsulate(key, coins));
      expect(sodiumXWing.decapsulate(capsule, seed)).toEqual(nobleXWing.decapsulate(capsule, seed));
    }
  });

  it('refuses every point of low order, as noble does', () => {
    const points = [
      '0000000000000000000000000000000000000000000000000000000000000000',
      '0100000000000000000000000000000000000000000000000000000000000000',
      'e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800',
      '5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157',
    ].map((hex) => fromHex(hex));
    for (const point of withTopBit([...points, ...[-1, 0, 1].map(nearPrime)]))
      for (const kem of [nobleXWing, sodiumXWing]) {
        const refusal = /invalid private or public key|status: -1/;
        expect(() => kem.encapsulate(withPoint(publicKey, point), coins)).toThrow(refusal);
        expect(() => kem.decapsulate(withPoint(cipherText, point), seed)).toThrow(refusal);
      }
  });

  it("neither wipes nor returns the caller's bytes", () => {
    const inputs = [seed, coins, publicKey, cipherText];
    const before = structuredClone(inputs);
    sodiumXWing.keygen(seed).secretKey.fill(0);
    sodiumXWing.encapsulate(publicKey, coins).sharedSecret.fill(0);
    sodiumXWing.decapsulate(cipherText, seed).fill(0);
    expect(inputs).toEqual(before);
  });
});
