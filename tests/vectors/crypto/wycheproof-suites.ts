import { createCipheriv } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { chacha20poly1305, xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { x25519 } from '@noble/curves/ed25519.js';
import { hkdf } from '@noble/hashes/hkdf.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { ml_kem768 } from '@noble/post-quantum/ml-kem.js';
import { fromHex, isSealPublicKey, nobleBackend, toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { sodiumX25519 } from '../../../crypto/backend/native/sodium-x-wing.ts';
import { Fields } from './operations/fields.ts';

/** Returns whether the result matches the vector. An exception counts as a refusal. */
type Check = (test: Fields, group: Fields) => boolean | Promise<boolean>;

export interface Suite {
  readonly file: string;
  readonly check: Check;
  /** The minimum number of relevant vectors that the suite must have. */
  readonly least: number;
  /** Selects the groups whose parameters the scheme uses. Other vectors are counted separately. */
  readonly concerns?: (group: Fields) => boolean;
}

/** The result of a suite; `faults` names every vector whose outcome differs. */
export interface SuiteResult {
  readonly right: number;
  readonly acceptable: number;
  readonly outside: number;
  readonly faults: readonly string[];
}

const backends = [nobleBackend, await createNativeBackend()];
const { subtle } = globalThis.crypto;

const aead =
  (cipher: typeof chacha20poly1305): Check =>
  (test) => {
    const box = cipher(test.bytes('key'), test.bytes('iv'), test.bytes('aad'));
    const sealed = `${test.text('ct')}${test.text('tag')}`;
    if (toHex(box.decrypt(fromHex(sealed))) !== test.text('msg')) return false;
    return toHex(box.encrypt(test.bytes('msg'))) === sealed;
  };

/** The body cipher's parameters (256-bit key, 96-bit nonce, 128-bit tag), in both Web Crypto and OpenSSL. */
const gcm: Check = async (test) => {
  const [iv, additionalData] = [Uint8Array.from(test.bytes('iv')), Uint8Array.from(test.bytes('aad'))];
  const key = await subtle.importKey('raw', Uint8Array.from(test.bytes('key')), 'AES-GCM', false, ['decrypt']);
  const sealed = Uint8Array.from(fromHex(`${test.text('ct')}${test.text('tag')}`));
  const opened = await subtle.decrypt({ name: 'AES-GCM', iv, additionalData }, key, sealed);
  const cipher = createCipheriv('aes-256-gcm', test.bytes('key'), iv).setAAD(additionalData);
  const again = `${cipher.update(test.text('msg'), 'hex', 'hex')}${cipher.final('hex')}`;
  const tag = cipher.getAuthTag().toString('hex');
  return toHex(new Uint8Array(opened)) === test.text('msg') && again + tag === toHex(sealed);
};

const eddsa: Check = (test, group) => {
  const key = group.fields('publicKey').bytes('pk');
  const [ours, theirs] = backends.map(({ signatures }) =>
    signatures.verify(test.bytes('sig'), test.bytes('msg'), key),
  );
  if (ours !== theirs) throw new TypeError('verdict: expected the same from both backends');
  return ours === true;
};

/** A vector that is merely "acceptable" may be refused, but only by both implementations. */
const exchange: Check = (test) => {
  const [secretKey, publicKey] = [test.bytes('private'), test.bytes('public')];
  const [ours, theirs] = [x25519, sodiumX25519].map((curve) => {
    try {
      return toHex(curve.getSharedSecret(secretKey, publicKey));
    } catch {
      return undefined;
    }
  });
  if (ours !== theirs) throw new TypeError('secret: expected the same from both backends');
  if (ours === undefined) throw new RangeError('refused');
  return ours === test.text('shared');
};

/** The suites of all primitives that the scheme relies on. */
export const SUITES: Readonly<Record<string, Suite>> = {
  Ed25519: { file: 'ed25519_test.json', least: 140, check: eddsa },
  X25519: { file: 'x25519_test.json', least: 500, check: exchange },
  'ChaCha20-Poly1305': { file: 'chacha20_poly1305_test.json', least: 300, check: aead(chacha20poly1305) },
  'XChaCha20-Poly1305': { file: 'xchacha20_poly1305_test.json', least: 280, check: aead(xchacha20poly1305) },
  'AES-256-GCM': {
    file: 'aes_gcm_test.json',
    least: 48,
    check: gcm,
    concerns: (group) => group.number('keySize') === 256 && group.number('ivSize') === 96,
  },
  'HKDF-SHA-256': {
    file: 'hkdf_sha256_test.json',
    least: 85,
    check: (test) =>
      toHex(hkdf(sha256, test.bytes('ikm'), test.bytes('salt'), test.bytes('info'), test.number('size'))) ===
      test.text('okm'),
  },
  'ML-KEM-768, decapsulation': {
    file: 'mlkem_768_test.json',
    least: 100,
    check: (test) => {
      const { publicKey, secretKey } = ml_kem768.keygen(test.bytes('seed'));
      if (test.has('ek') && toHex(publicKey) !== test.text('ek')) return false;
      return toHex(ml_kem768.decapsulate(test.bytes('c'), secretKey)) === test.text('K');
    },
  },
  'ML-KEM-768, decapsulation by an expanded key': {
    file: 'mlkem_768_semi_expanded_decaps_test.json',
    least: 8,
    check: (test) => {
      const secret = ml_kem768.decapsulate(test.bytes('c'), test.bytes('dk'));
      return !test.has('K') || toHex(secret) === test.text('K');
    },
  },
  'ML-KEM-768, keys': {
    file: 'mlkem_768_keygen_seed_test.json',
    least: 50,
    check: (test) => {
      const { publicKey, secretKey } = ml_kem768.keygen(test.bytes('seed'));
      return toHex(publicKey) === test.text('ek') && toHex(secretKey) === test.text('dk');
    },
  },
  'ML-KEM-768, encapsulation': {
    file: 'mlkem_768_encaps_test.json',
    least: 100,
    check: (test) => {
      const key = test.bytes('ek');
      // The registration check must agree with encapsulation about the ML-KEM half.
      const isRegistrable = isSealPublicKey(Uint8Array.from([...key, 9, ...new Uint8Array(31)]));
      const { cipherText, sharedSecret } = ml_kem768.encapsulate(key, test.bytes('m'));
      return isRegistrable && toHex(cipherText) === test.text('c') && toHex(sharedSecret) === test.text('K');
    },
  },
};

async function verdictOf(check: Check, test: Fields, group: Fields): Promise<'done' | 'differs' | 'refused'> {
  try {
    return (await check(test, group)) ? 'done' : 'differs';
  } catch (error) {
    // A missing field means that the suite's format has changed, which must not count as a refusal.
    if (error instanceof TypeError && /^\w+: expected/.test(error.message)) throw error;
    return 'refused';
  }
}

/**
 * Runs every vector of a file. A valid one must succeed and an invalid one must not. An acceptable one may be
 * refused, but must never give a different result.
 */
export async function runSuite(suite: Suite, path: string): Promise<SuiteResult> {
  const file = new Fields(JSON.parse(readFileSync(path, 'utf8')));
  const count = { right: 0, acceptable: 0, outside: 0 };
  const faults: string[] = [];
  for (const group of file.fieldsList('testGroups')) {
    for (const test of group.fieldsList('tests')) {
      if (suite.concerns?.(group) === false) {
        count.outside++;
        continue;
      }
      const [verdict, expected] = [await verdictOf(suite.check, test, group), test.text('result')];
      const isRight = {
        valid: verdict === 'done',
        invalid: verdict !== 'done',
        acceptable: verdict !== 'differs',
      }[expected];
      if (isRight !== true) faults.push(`${test.number('tcId')}: expected ${expected}, got ${verdict}`);
      else if (expected === 'acceptable') count.acceptable++;
      else count.right++;
    }
  }
  if (count.right + count.acceptable < suite.least) faults.push(`fewer than ${suite.least} vectors`);
  return { ...count, faults };
}
