import { argon2id } from '@noble/hashes/argon2.js';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { nobleBackend } from '#crypto';
import { wasmArgon2id } from '../../../../crypto/backend/wasm-argon2.ts';
import { loadKdf } from '../../../../crypto/keystore/keystore.ts';
import { fc } from '../../../seeded.ts';
import { bytesOf } from '../fixtures.ts';
import { withPrimitivesOf } from '../with-primitives.ts';

const SMALL = { m: 32, t: 2, p: 1, dkLen: 32 };
const [password, salt] = [bytesOf('password'), bytesOf('salt')];

afterEach(() => vi.restoreAllMocks());

describe('Argon2id in WebAssembly', () => {
  it('gives the bytes of noble’s for every length of passphrase, with a keystore’s or an account’s salt', async () => {
    const bytes = (minLength: number, maxLength: number) =>
      fc.uint8Array({ minLength, maxLength, size: 'max' });
    const instantiate = vi.spyOn(WebAssembly, 'instantiate');
    await fc.assert(
      fc.property(bytes(1, 1024), fc.oneof(bytes(16, 16), bytes(32, 32)), async (secret, nonce) => {
        expect(await wasmArgon2id(secret, nonce, SMALL)).toEqual(argon2id(secret, nonce, SMALL));
      }),
      { numRuns: 25 },
    );
    // Control: the results did not come from the fallback.
    expect(new Set(instantiate.mock.settledResults.map(({ type }) => type))).toEqual(new Set(['fulfilled']));
  });

  it('gives the same bytes at the scheme’s cost', async () => {
    const stretch = async (): Promise<Uint8Array> => await (await loadKdf('argon2id'))(password, salt);
    let expected: Uint8Array | undefined;
    await withPrimitivesOf(nobleBackend, async () => void (expected = await stretch()));
    await withPrimitivesOf({ ...nobleBackend, argon2id: wasmArgon2id }, async () =>
      expect(await stretch()).toEqual(expected),
    );
  });

  it.each([{ key: bytesOf('key') }, { personalization: bytesOf('data') }])(
    'honours input %#',
    async (more) => {
      const parameters = { ...SMALL, ...more };
      expect(await wasmArgon2id(password, salt, parameters)).toEqual(argon2id(password, salt, parameters));
    },
  );

  it('falls back to JavaScript if WebAssembly fails', async () => {
    vi.spyOn(WebAssembly, 'instantiate').mockRejectedValue(new RangeError('out of memory'));
    expect(await wasmArgon2id(password, salt, SMALL)).toEqual(argon2id(password, salt, SMALL));
  });
});
