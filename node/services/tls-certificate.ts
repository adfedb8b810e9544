import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';

export const CERTIFICATE_ERROR_CODES = [
  'certificate-unreadable',
  'certificate-malformed',
  'certificate-key-differs',
] as const;
export type CertificateErrorCode = (typeof CERTIFICATE_ERROR_CODES)[number];

/** A certificate that cannot be served; the message names the file. */
export class CertificateError extends Error {
  override readonly name = 'CertificateError';
  readonly code: CertificateErrorCode;

  constructor(code: CertificateErrorCode, file: string, options?: ErrorOptions) {
    super(`${code}: ${file}`, options);
    this.code = code;
  }
}

/** PEM files: the certificate with its chain, and its key. */
export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
}

export interface TlsCertificate {
  readonly cert: string;
  readonly key: string;
  readonly expiresAtMs: number;
  /** Whether browsers take it for this host, as far as the name goes. */
  covers(host: string): boolean;
}

/** What TLS 1.2 may agree on, here and at a proxy: authenticated ciphers with forward secrecy. Those of TLS 1.3 all are. */
export const TLS_1_2_CIPHERS = [
  'ECDHE-ECDSA-AES128-GCM-SHA256',
  'ECDHE-RSA-AES128-GCM-SHA256',
  'ECDHE-ECDSA-AES256-GCM-SHA384',
  'ECDHE-RSA-AES256-GCM-SHA384',
  'ECDHE-ECDSA-CHACHA20-POLY1305',
  'ECDHE-RSA-CHACHA20-POLY1305',
].join(':');

/** Whoever renews by a program does so a month before the end: with less left, something is wrong with it. */
const EXPIRY_WARNING_MS = 14 * 86_400_000;

export type CertificateValidity = 'good' | 'ending' | 'expired';

export function certificateValidity(expiresAtMs: number, nowMs: number): CertificateValidity {
  if (expiresAtMs < nowMs) return 'expired';
  return expiresAtMs - nowMs < EXPIRY_WARNING_MS ? 'ending' : 'good';
}

/** @throws CertificateError for files that are not there, no PEM, or no pair; an expired certificate is read */
export function readCertificate(files: CertificateFiles): TlsCertificate {
  const [cert, key] = [textOf(files.certificate), textOf(files.key)];
  const first = parsed(files.certificate, () => new X509Certificate(cert));
  const secret = parsed(files.key, () => createPrivateKey(key));
  if (!first.checkPrivateKey(secret)) throw new CertificateError('certificate-key-differs', files.key);
  return {
    cert,
    key,
    expiresAtMs: Date.parse(first.validTo),
    covers: (host) => (isIP(host) === 0 ? first.checkHost(host) : first.checkIP(host)) !== undefined,
  };
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (cause) {
    throw new CertificateError('certificate-unreadable', file, { cause });
  }
}

function parsed<T>(file: string, parse: () => T): T {
  try {
    return parse();
  } catch (cause) {
    throw new CertificateError('certificate-malformed', file, { cause });
  }
}
