import { createPrivateKey } from 'node:crypto';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll } from 'vitest';

/** The PKCS #8 prefix of an Ed25519 private key; the 32 key bytes follow it (RFC 8410). */
const PKCS8 = Buffer.from('302e020100300506032b657004220420', 'hex');
const SEEDS = { sound: 1, expired: 2 };

/**
 * Writes `sound.pem` and `expired.pem` for phr.hospital.example, with their keys, to a folder that is deleted
 * after the tests. The keys are generated here so that the repository contains no private key.
 */
export function tlsFiles(): string {
  const folder = mkdtempSync(join(tmpdir(), 'phr-certificates-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, seed] of Object.entries(SEEDS)) {
    const certificate = new URL(`../fixtures/tls/${name}.pem`, import.meta.url);
    copyFileSync(fileURLToPath(certificate), join(folder, `${name}.pem`));
    const key = Buffer.concat([PKCS8, Buffer.alloc(32, seed)]);
    const pem = createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({
      type: 'pkcs8',
      format: 'pem',
    });
    writeFileSync(join(folder, `${name}.key`), pem, { mode: 0o600 });
  }
  return folder;
}
