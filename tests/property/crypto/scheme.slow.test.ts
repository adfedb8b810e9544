import { describe, expect, it } from 'vitest';
import {
  combine,
  convert,
  CryptoError,
  decode,
  decodeRecordHeader,
  encode,
  fromBase64Url,
  fromHex,
  keywordKey,
  normaliseKeyword,
  openRecord,
  openTerms,
  recoveryCodeOf,
  rootFromRecoveryCode,
  searchTag,
  toBase64Url,
  toHex,
  unwrapRoot,
  verifyConversion,
  verifyRecordHeader,
} from '#crypto';
import { evaluate, lagrangeAtZero } from '../../../crypto/grant/polynomial.ts';
import { isBodyLength, padmeLength } from '../../../crypto/record/body-layout.ts';
import { GROUP_ORDER, invertScalar, reduceScalar } from '../../../crypto/scalar.ts';
import {
  alice,
  backends,
  bob,
  compartmentOf,
  contextOf,
  grantTo,
  headerOf,
  nativeBackend,
  sealFor,
  watch,
} from '../../unit/crypto/fixtures.ts';
import { fc } from '../../seeded.ts';
import { byTier } from '../../tier.ts';

const laboratory = compartmentOf();

describe('records', () => {
  it('a sealed record opens to the same content, for any content and any pair of backends', async () => {
    const oneOf = fc.constantFrom(...backends);
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 3000 }), oneOf, oneOf, async (plaintext, seals, opens) => {
        const sealed = await sealFor([laboratory], plaintext, { backend: seals });
        const header = headerOf(sealed);
        expect(verifyRecordHeader(opens, header, watch.sign.publicKey)).toBe(true);
        const key = { kind: 'owner', compartment: laboratory } as const;
        expect(toHex(await openRecord(opens, { header, fetch: sealed.fetch, key }))).toBe(toHex(plaintext));
      }),
      { numRuns: 25 },
    );
  });

  it('sealed records always have a padded length', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 900_000_000 }), (length) => {
        const padded = padmeLength(length);
        const sealed = padded + 16 * Math.ceil(padded / 65_536);
        expect(isBodyLength(sealed)).toBe(true);
        expect(padmeLength(padded)).toBe(padded);
        expect(padded === 512 || padded / length <= 1.12).toBe(true);
      }),
    );
  });
});

describe('thresholds', () => {
  it('any t different points interpolate at zero, with small integer numerators', async () => {
    const indices = fc.uniqueArray(fc.integer({ min: 1, max: 255 }), { minLength: 1, maxLength: 11 });
    await fc.assert(
      fc.property(indices, fc.bigInt({ min: 1n, max: GROUP_ORDER - 1n }), (some, seed) => {
        const polynomial = some.map((_, k) => reduceScalar(seed ** BigInt(k + 1)));
        const { numerators, denominator } = lagrangeAtZero(some);
        const sum = some.reduce((total, i, k) => total + numerators[k]! * evaluate(polynomial, i), 0n);
        expect(reduceScalar(sum * invertScalar(denominator))).toBe(polynomial[0]);
      }),
    );
  });

  it('any threshold-sized subset of proxies, in any order, reconstructs the owner’s group element', async () => {
    const header = headerOf(await sealFor([laboratory], new Uint8Array(8)));
    const E = header.slots[0]!.E;
    const owner = nativeBackend.group.multiply(laboratory.a, E);
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 4 }),
        fc.shuffledSubarray([1, 2, 3, 4], { minLength: 4 }),
        (threshold, order) => {
          const grant = grantTo([laboratory], { threshold });
          const j = grant.rekeyOf[0]!;
          const context = contextOf(grant, j, header.recordId);
          const rekey = grant.rekeys[j]!;
          const conversions = order
            .slice(0, threshold)
            .map((index) =>
              convert(nativeBackend, { share: grant.shares[index - 1]![j]!, E, index, context }),
            );
          for (const conversion of conversions) {
            expect(verifyConversion(nativeBackend, { rekey, E, conversion, context })).toBe(true);
          }
          expect(
            combine(nativeBackend, {
              delegate: bob,
              grantId: grant.grantId,
              rekeyIndex: j,
              rekey,
              conversions,
            }),
          ).toEqual(owner);
        },
      ),
      { numRuns: 6 },
    );
  });
});

describe('decoders', () => {
  const anyValue = fc.anything({
    withNullPrototype: false,
    withBigInt: false,
    maxDepth: 3,
    depthSize: 'small',
  });

  it('a decoder throws only CryptoError, and can re-encode every input that it accepts', async () => {
    const header = (await sealFor([laboratory], new Uint8Array(8))).header;
    const mutated = fc.tuple(fc.nat(header.length - 1), fc.nat(255)).map(([at, byte]) => {
      const copy = Uint8Array.from(header);
      copy[at] = byte;
      return copy;
    });
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 300 }), mutated), (bytes) => {
        for (const read of [decode, decodeRecordHeader] as const) {
          try {
            const value: unknown = read(bytes, 4096);
            if (read === decode) expect(encode(value)).toEqual(bytes);
          } catch (error) {
            expect(error).toBeInstanceOf(CryptoError);
          }
        }
      }),
      { numRuns: byTier(500, 5_000) },
    );
  });

  it('a decoder accepts the output of encode', async () => {
    await fc.assert(
      fc.property(anyValue, (value) => {
        let bytes: Uint8Array;
        try {
          bytes = encode(value);
        } catch (error) {
          expect(error).toBeInstanceOf(CryptoError);
          return;
        }
        expect(encode(decode(bytes, bytes.length))).toEqual(bytes);
      }),
    );
  });

  it('decrypting random bytes always fails with the same error', async () => {
    const issuer = { id: alice.id, signPublicKey: alice.sign.publicKey };
    const failed = { code: 'open-failed', message: 'open-failed' };
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 1500 }), async (box) => {
        expect(() => openTerms(nativeBackend, { delegate: bob, issuer, grantId: alice.id, box })).toThrow(
          expect.objectContaining(failed),
        );
        await expect(unwrapRoot({ wrapped: box, passphrase: 'p' })).rejects.toMatchObject(failed);
      }),
      { numRuns: 30 },
    );
  });

  it('hex, base64url and recovery codes round-trip', async () => {
    await fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 100 }),
        fc.uint8Array({ minLength: 32, maxLength: 32 }),
        (bytes, root) => {
          expect(fromHex(toHex(bytes))).toEqual(bytes);
          expect(fromBase64Url(toBase64Url(bytes))).toEqual(bytes);
          expect(rootFromRecoveryCode(recoveryCodeOf(root))).toEqual(root);
        },
      ),
    );
    expect(toHex(new Uint8Array(1_000_001).fill(0xa5))).toBe('a5'.repeat(1_000_001));
  });
});

describe('keywords', () => {
  it('keyword normalisation is idempotent', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 60 }), (text) => {
        let keyword: string;
        try {
          keyword = normaliseKeyword(text);
        } catch (error) {
          expect(error).toMatchObject({ code: 'input-invalid' });
          return;
        }
        expect(normaliseKeyword(keyword)).toBe(keyword);
        expect(normaliseKeyword(` ${text.normalize('NFD')}\t`)).toBe(normaliseKeyword(text.normalize('NFD')));
      }),
      { numRuns: 500 },
    );
  });

  it('different keywords or counters never share a tag', async () => {
    const tag = (text: string, counter: number) => toHex(searchTag(keywordKey(laboratory.ix, text), counter));
    const word = fc.string({ minLength: 1, maxLength: 20 }).filter((text) => text.trim() !== '');
    const words = fc.uniqueArray(word, { minLength: 2, maxLength: 2, selector: normaliseKeyword });
    await fc.assert(
      fc.property(words, fc.nat(), fc.nat(30), (both, counter, bit) => {
        const tags = both.flatMap((text) => [tag(text, counter), tag(text, counter ^ (1 << bit))]);
        expect(new Set(tags).size).toBe(4);
        expect(tag(normaliseKeyword(both[0]!), counter)).toBe(tags[0]);
      }),
    );
  });
});
