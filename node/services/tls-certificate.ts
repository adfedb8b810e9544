import { createPrivateKey, X509Certificate, type X509CheckOptions } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { createSecureContext } from 'node:tls';
import { CodedError, DAY_MS, decodeTextFileLeniently } from '#base';
import { readSideFile } from '../runtime/side-file.ts';

export const CERTIFICATE_ERROR_CODES = [
  'certificate-unreadable',
  'certificate-malformed',
  'certificate-key-differs',
] as const;
export type CertificateErrorCode = (typeof CERTIFICATE_ERROR_CODES)[number];

/** A certificate that cannot be served; the message names the file. */
export class CertificateError extends CodedError<CertificateErrorCode> {
  override readonly name = 'CertificateError';

  constructor(code: CertificateErrorCode, file: string, options?: ErrorOptions) {
    super(code, { message: `${code}: ${file}`, cause: options?.cause });
  }
}

/** PEM files: the certificate with its chain, and its key. */
export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
}

export interface CertificatePeriod {
  readonly startsAtMs?: number | undefined;
  readonly expiresAtMs: number;
}

export interface TlsCertificate extends CertificatePeriod {
  readonly cert: string;
  readonly key: string;
  readonly startsAtMs: number;
  /** Whether the certificate's names match a URL's host. Trust and expiry are not checked. */
  covers(host: string, options?: X509CheckOptions): boolean;
}

/**
 * The TLS 1.2 ciphers allowed here and at a reverse proxy: authenticated encryption with forward secrecy. All
 * TLS 1.3 ciphers qualify.
 */
export const TLS_1_2_CIPHERS = [
  'ECDHE-ECDSA-AES128-GCM-SHA256',
  'ECDHE-RSA-AES128-GCM-SHA256',
  'ECDHE-ECDSA-AES256-GCM-SHA384',
  'ECDHE-RSA-AES256-GCM-SHA384',
  'ECDHE-ECDSA-CHACHA20-POLY1305',
  'ECDHE-RSA-CHACHA20-POLY1305',
].join(':');

/**
 * Warn when a certificate expires within this time, and within this share of its lifetime. Automatic renewal happens
 * when a third is left, so it is probably failing by then. The rules in docs/monitoring/alerts.yml repeat both.
 */
const EXPIRY_WARNING_MS = 14 * DAY_MS;
const EXPIRY_WARNING_SHARE = 1 / 6;

export type CertificateValidity = 'good' | 'ending' | 'expired';

export function certificateValidity(
  { startsAtMs = 0, expiresAtMs }: CertificatePeriod,
  nowMs: number,
): CertificateValidity {
  if (expiresAtMs < nowMs) return 'expired';
  const warningMs = Math.min(EXPIRY_WARNING_MS, (expiresAtMs - startsAtMs) * EXPIRY_WARNING_SHARE);
  return expiresAtMs - nowMs < warningMs ? 'ending' : 'good';
}

/**
 * Reads a certificate and its key. An expired certificate is accepted.
 * @throws CertificateError if a file is unreadable or not PEM, or the key does not match
 */
export function readCertificate(files: CertificateFiles): TlsCertificate {
  return parseCertificate(files, textOf(files.certificate), textOf(files.key));
}

/** Like `readCertificate`, for a process that must not hang with the disk that holds the files. */
export async function loadCertificate(files: CertificateFiles): Promise<TlsCertificate> {
  const load = (file: string): Promise<string> =>
    readSideFile(file).then(decodeTextFileLeniently, (cause: unknown) => {
      throw new CertificateError('certificate-unreadable', file, { cause });
    });
  return parseCertificate(files, await load(files.certificate), await load(files.key));
}

function parseCertificate(files: CertificateFiles, cert: string, key: string): TlsCertificate {
  const first = parsed(files.certificate, () => new X509Certificate(cert));
  // Unlike `X509Certificate`, this reads the rest of the chain too.
  parsed(files.certificate, () => createSecureContext({ cert }));
  const secret = parsed(files.key, () => createPrivateKey(key));
  if (!first.checkPrivateKey(secret)) throw new CertificateError('certificate-key-differs', files.key);
  return {
    cert,
    key,
    startsAtMs: Date.parse(first.validFrom),
    expiresAtMs: Date.parse(first.validTo),
    covers: (host, options) => {
      const address = host.replace(/^\[(.*)\]$/, '$1');
      return (isIP(address) === 0 ? first.checkHost(host, options) : first.checkIP(address)) !== undefined;
    },
  };
}

function textOf(file: string): string {
  try {
    return decodeTextFileLeniently(readFileSync(file));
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
