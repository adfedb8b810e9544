import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import type { Config } from '#node/config';
import { diagnoseCertificate } from '../../../cli/commands/doctor/certificate.ts';
import { tlsFiles } from '../tls-files.ts';

const folder = tlsFiles();
const SOUND = join(folder, 'sound.pem');
/** This certificate's only alternative name is 2001:db8::1. Its key and common name are those of `SOUND`. */
const ADDRESS_ONLY = fileURLToPath(new URL('../../fixtures/tls/address-only.pem', import.meta.url));

function verdict(certificate: string, host = 'phr.hospital.example'): string | undefined {
  const api = { publicOrigin: `https://${host}`, tls: { certificate, key: join(folder, 'sound.key') } };
  return diagnoseCertificate({ api } as Config)[0]?.state;
}

it('matches a certificate with the IPv6 address in a URL', () => {
  expect(verdict(ADDRESS_ONLY, '[2001:db8::1]')).toBe('ok');
  expect(verdict(ADDRESS_ONLY, '[2001:db8::2]')).toBe('failed');
});

it('reports a certificate that has the host only as its common name, which browsers ignore', () => {
  expect(verdict(SOUND)).toBe('ok');
  expect(verdict(ADDRESS_ONLY)).toBe('failed');
});

it('reports a certificate whose chain is cut short', () => {
  const [pem, file] = [readFileSync(SOUND, 'utf8'), join(folder, 'chain.pem')];
  writeFileSync(file, pem + pem);
  expect(verdict(file)).toBe('ok');
  writeFileSync(file, pem + pem.slice(0, 200));
  expect(verdict(file)).toBe('failed');
});
