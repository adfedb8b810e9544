import { DAY_MS } from '#base';
import { describeDuration } from '#node/monitoring/time-text.ts';
import {
  certificateValidity,
  readCertificate,
  type CertificatePeriod,
} from '#node/services/tls-certificate.ts';
import type { Config } from '#node/config';
import { diagnosticFromError, okDiagnostic, type Diagnostic } from './diagnostic.ts';

/** Describes how long a certificate remains valid, and what to do if it expires soon. */
export function describeCertificateExpiry(period: CertificatePeriod): {
  isGood: boolean;
  text: string;
  mend: string;
} {
  const leftMs = period.expiresAtMs - Date.now();
  const left = leftMs < 2 * DAY_MS ? describeDuration(leftMs) : `${Math.floor(leftMs / DAY_MS)} days`;
  switch (certificateValidity(period, Date.now())) {
    case 'good':
      return { isGood: true, text: `valid for ${left}`, mend: '' };
    case 'ending':
      return {
        isGood: false,
        text: `expires in ${left}`,
        mend: 'Find out why it was not renewed, and renew it.',
      };
    case 'expired':
      return {
        isGood: false,
        text: 'has expired',
        mend: 'Renew it. The node loads the new files within a minute.',
      };
  }
}

/** Checks the TLS certificate, if the node serves TLS itself. */
export function diagnoseCertificate({ api }: Config): Diagnostic[] {
  if (api.tls === undefined) return [];
  const host = new URL(api.publicOrigin ?? '').hostname;
  try {
    const { covers, ...period } = readCertificate(api.tls);
    // Browsers ignore the common name.
    if (!covers(host, { subject: 'never' }))
      return [
        failed(
          `does not cover the name ${host}`,
          'Get a certificate with the host in api.publicOrigin as a subject alternative name.',
        ),
      ];
    const { isGood, text, mend } = describeCertificateExpiry(period);
    return [isGood ? okDiagnostic('tls', `certificate for ${host}, ${text}`) : failed(text, mend)];
  } catch (error) {
    const safe = 'The node keeps working with the other institutions, and tries the files again by itself.';
    return [{ ...diagnosticFromError('tls', error), safe }];
  }
}

const failed = (text: string, mend: string): Diagnostic => ({
  part: 'tls',
  state: 'failed',
  text: `the certificate ${text}`,
  safe: 'The node keeps working with the other institutions, but browsers warn or refuse to connect.',
  mend,
});
