import { readCertificate, validityOf } from '#node/services/tls-certificate.ts';
import type { Config } from '#node/config';
import { fine, symptomOf } from './diagnostic.ts';
import type { Symptom } from './diagnostic.ts';

const DAY_MS = 86_400_000;

/** How long a certificate is still good, and what to do when that is not long enough. */
export function certificateText(expiresAtMs: number): { isGood: boolean; text: string; mend: string } {
  const days = Math.floor((expiresAtMs - Date.now()) / DAY_MS);
  switch (validityOf(expiresAtMs, Date.now())) {
    case 'good':
      return { isGood: true, text: `good for ${days} days`, mend: '' };
    case 'ending':
      return {
        isGood: false,
        text: `expires in ${days} days`,
        mend: 'See why it was not renewed, and renew it.',
      };
    case 'expired':
      return {
        isGood: false,
        text: 'has expired',
        mend: 'Renew it: the node takes the new files within a minute.',
      };
  }
}

/** The certificate that the node itself serves, if it does. */
export function examineCertificate({ api }: Config): Symptom[] {
  if (api.tls === undefined) return [];
  const host = new URL(api.publicOrigin ?? '').hostname;
  try {
    const { expiresAtMs, covers } = readCertificate(api.tls);
    if (!covers(host))
      return [failed(`is for another name than ${host}`, 'Get one for the name in api.publicOrigin.')];
    const { isGood, text, mend } = certificateText(expiresAtMs);
    return [isGood ? fine('tls', `certificate for ${host}, ${text}`) : failed(text, mend)];
  } catch (error) {
    return [{ safe: 'Nothing is lost.', ...symptomOf('tls', error) }];
  }
}

const failed = (text: string, mend: string): Symptom => ({
  part: 'tls',
  state: 'failed',
  text: `the certificate ${text}`,
  safe: 'The node works on with the other institutions; browsers warn or refuse.',
  mend,
});
