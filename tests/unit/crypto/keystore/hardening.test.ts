import { expect, it } from 'vitest';
import { DOMAIN, kdf, nobleBackend, utf8 } from '#crypto';
import { blindSecrets, deriveHardeningKeys, hardenedSecrets, maskHardening } from '#crypto/hardening';
import { evaluateIdentities } from '#crypto/identity';

it('a hardened passphrase opens with the response of any one institution, and the result does not depend on the blinding', () => {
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

it('a device masks a hardening as SCHEME.md specifies, and only the passphrase can unmask it', () => {
  const filled = (byte: number) => new Uint8Array(32).fill(byte);
  const hardening = { publicKey: filled(1), tag: filled(0x5a) };
  const masked = maskHardening({ key: filled(2) }, hardening);
  const mask = kdf(DOMAIN.accountHardening, filled(2), [utf8('mask'), filled(1)], 32);
  expect(masked.tag).toEqual(mask.map((byte) => byte ^ 0x5a));
  expect(maskHardening({ key: filled(2) }, masked)).toEqual(hardening);
  expect(maskHardening({ key: filled(3) }, masked).tag).not.toEqual(hardening.tag);
});
