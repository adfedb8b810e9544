import { expect, it } from 'vitest';
import { nobleBackend } from '#crypto';
import { blindSecrets, deriveHardeningKeys, hardenedSecrets } from '#crypto/hardening';
import { evaluateIdentities } from '#crypto/identity';

it('a passphrase opens with one institution’s part alone, always the same and under any blind', () => {
  const keys = deriveHardeningKeys(new Uint8Array(32).fill(1));
  const secretsOf = (byte: number, by = keys) => {
    const item = blindSecrets(nobleBackend, { lookup: new Uint8Array(32).fill(byte) });
    const evaluation = evaluateIdentities(nobleBackend, by, [item.blinded]);
    return hardenedSecrets(item, evaluation, by.publicKey);
  };
  const secrets = secretsOf(7);
  expect([secrets.lookup.length, secrets.key.length]).toEqual([32, 32]);
  expect(secretsOf(7)).toEqual(secrets);
  expect(secretsOf(8)).not.toEqual(secrets);
  expect(secretsOf(7, deriveHardeningKeys(new Uint8Array(32).fill(2)))).not.toEqual(secrets);
});
