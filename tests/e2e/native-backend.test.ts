/** `phr-mesh` and `phr-mesh/native` are separate bundles, so only the built package shows whether they work together. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { ROOT } from '../../scripts/devnet/entry-points.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { devnetGenesis } from '../../scripts/devnet/prepare.ts';

const run = (program: string, input?: Uint8Array): string =>
  execFileSync(process.execPath, ['--input-type=module', '-e', program], {
    cwd: ROOT,
    encoding: 'utf8',
    input,
  });

it('hashes with OpenSSL in the SDK once a client has the native backend', async () => {
  const program = `
    import crypto from 'node:crypto';
    import { readFileSync } from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    import { createClient, nobleBackend, stateKeys } from 'phr-mesh';
    import { createNativeBackend } from 'phr-mesh/native';
    const { hash } = crypto;
    let calls = 0;
    crypto.hash = (...args) => (calls++, hash(...args));
    syncBuiltinESMExports();
    const genesis = readFileSync(0);
    for (const backend of [nobleBackend, await createNativeBackend()]) {
      createClient({ baseUrl: 'http://127.0.0.1', nodeId: '00'.repeat(32), genesis, backend });
      calls = 0;
      stateKeys.record(backend.random(32));
      console.log(backend.name, String(calls > 0));
    }`;
  const genesis = await devnetGenesis(planDevnet({ seed: 'native', nodes: 1, basePort: 7400 }));
  expect(run(program, genesis)).toBe('noble false\nnative true\n');
});

it("uses the native backend's Argon2id and X-Wing in the SDK, from the first sign-in", () => {
  const program = `
    import { derivePersonKeys, unlockAccount } from 'phr-mesh';
    import { createNativeBackend } from 'phr-mesh/native';
    const native = await createNativeBackend();
    const backend = {
      ...native,
      argon2id: (...args) => (console.log('Argon2id'), native.argon2id(...args)),
      xWing: { ...native.xWing, keygen: (seed) => (console.log('X-Wing'), native.xWing.keygen(seed)) },
    };
    const id = new Uint8Array(32);
    const fetch = async () => new Response('', { status: 400 });
    const node = { baseUrl: 'http://node.test', chainId: id, nodeId: id, backend, fetch };
    await unlockAccount(node, { kind: 'passphrase', name: 'maria', passphrase: 'invented' }).catch(() => {});
    derivePersonKeys(backend, id);`;
  expect(run(program)).toBe('Argon2id\nX-Wing\n');
});

it("throws the SDK's CryptoError from the native backend", () => {
  const program = `
    import { CryptoError } from 'phr-mesh';
    import { createNativeBackend } from 'phr-mesh/native';
    const { group } = await createNativeBackend();
    try {
      group.multiplyBase(new Uint8Array(32));
    } catch (error) {
      console.log(error instanceof CryptoError && error.code);
    }`;
  expect(run(program)).toBe('scalar-invalid\n');
});
