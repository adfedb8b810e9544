import { afterEach, describe, expect, it, vi } from 'vitest';
import { decodeRecordHeader, sealBox, sealRecord, toHex, utf8, writerKit, type Backend } from '#crypto';
import { alice, bob, bytesOf, CHAIN, compartmentOf, maria, nativeBackend, watch } from '../fixtures.ts';
import { byTier } from '../../../tier.ts';

/** `npm run long:crypto seals` tests a million (tests/bench/crypto/nonce-uniqueness.ts). */
const SEALS = byTier(1_000, 10_000);

/**
 * Use Web Crypto for bodies, where keys and nonces can be observed. tests/vectors shows that both ciphers
 * agree.
 */
const { bodies: _bodies, ...webBackend } = nativeBackend;
const laboratory = compartmentOf();
const kit = writerKit(nativeBackend, laboratory, watch.id, 1);

/** Records every key and nonce passed to the body cipher, without changing its behaviour. */
function watchCipher() {
  const { subtle } = globalThis.crypto;
  const keys = new WeakMap<CryptoKey, string>();
  const pairs: string[] = [];
  const importKey = subtle.importKey.bind(subtle);
  const encrypt = subtle.encrypt.bind(subtle);
  vi.spyOn(subtle, 'importKey').mockImplementation(async (...args: unknown[]) => {
    const key = await (importKey as (...rest: unknown[]) => Promise<CryptoKey>)(...args);
    keys.set(key, toHex(args[1] as Uint8Array));
    return key;
  });
  vi.spyOn(subtle, 'encrypt').mockImplementation((...args) => {
    const { iv } = args[0] as AesGcmParams;
    pairs.push(`${keys.get(args[1])}/${toHex(iv as Uint8Array)}`);
    return encrypt(...args);
  });
  return pairs;
}

async function sealOne(
  backend: Backend,
  recordId: Uint8Array,
  plaintext = new Uint8Array(1),
  secretKey = watch.sign.secretKey,
) {
  const sealed = await sealRecord(backend, {
    chainId: CHAIN,
    recordId,
    patient: maria.id,
    sequence: 0,
    previous: null,
    writer: { id: watch.id, secretKey },
    slots: [kit],
    plaintext,
  });
  return decodeRecordHeader(sealed.header);
}

afterEach(() => {
  vi.restoreAllMocks();
});

describe('keys and nonces', () => {
  it('no key and nonce pair, and no capsule, repeats across many seals', async () => {
    const pairs = watchCipher();
    const capsules = new Set<string>();
    const commitments = new Set<string>();
    for (let i = 0; i < SEALS; i++) {
      const header = await sealOne(webBackend, nativeBackend.random(32));
      capsules.add(toHex(header.slots[0]!.E));
      commitments.add(toHex(header.commitment));
    }
    expect(pairs.length).toBe(SEALS);
    expect(new Set(pairs).size).toBe(SEALS);
    expect(pairs[0]).toMatch(/^[0-9a-f]{64}\/[0-9a-f]{24}$/);
    expect([capsules.size, commitments.size]).toEqual([SEALS, SEALS]);
  });

  it('uses a different key and nonce pair for every chunk of a body', async () => {
    const pairs = watchCipher();
    await sealOne(webBackend, bytesOf('large'), new Uint8Array(2_000_000));
    expect(pairs.length).toBe(31);
    expect(new Set(pairs).size).toBe(pairs.length);
    expect(new Set(pairs.map((pair) => pair.split('/')[0])).size).toBe(1);
  });

  it('uses different keys and nonces for each record even when the random generator returns only zeros', async () => {
    const broken: Backend = { ...webBackend, random: (length) => new Uint8Array(length) };
    const pairs = watchCipher();
    const capsules = new Set<string>();
    for (let i = 0; i < 50; i++) {
      const header = await sealOne(broken, bytesOf(`record ${i}`));
      capsules.add(toHex(header.slots[0]!.E));
    }
    expect(new Set(pairs).size).toBe(50);
    expect(capsules.size).toBe(50);
  });

  it('a record’s key cannot be repeated without the writer’s secret key, even if the random bytes are known', async () => {
    const broken: Backend = { ...webBackend, random: (length) => new Uint8Array(length) };
    const pairs = watchCipher();
    for (const { sign } of [watch, watch, bob])
      await sealOne(broken, bytesOf('record'), undefined, sign.secretKey);
    expect(pairs.map((pair) => pair === pairs[0])).toEqual([true, true, false]);
  });

  it('every box gets a fresh capsule and commitment', () => {
    const capsules = new Set<string>();
    const commitments = new Set<string>();
    for (let i = 0; i < 100; i++) {
      const box = sealBox(nativeBackend, {
        sender: { id: alice.id, secretKey: alice.sign.secretKey },
        recipientSeal: bob.seal.publicKey,
        context: utf8('same'),
        plaintext: utf8('same'),
      });
      capsules.add(toHex(box.subarray(1, 1121)));
      commitments.add(toHex(box.subarray(1121, 1153)));
    }
    expect([capsules.size, commitments.size]).toEqual([100, 100]);
  });
});
