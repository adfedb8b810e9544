/** Chooses the authorities whose client certificates the listener accepts. */
import { X509Certificate } from 'node:crypto';

const PEM = /-----BEGIN [A-Z\d ]*CERTIFICATE-----[^-]+-----END [A-Z\d ]*CERTIFICATE-----/g;
/** The DER that `openssl x509 -addtrust clientAuth` appends to a certificate. */
const TRUSTED_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex');

/**
 * Returns the lowest authorities in a PEM file. OpenSSL normally trusts only roots, and then everything below them, such as
 * a hospital's laptops. A subordinate with explicit trust ends the chain itself, so its root can be left out.
 * @throws RangeError if there is none
 */
export function trustAnchors(file: string): string[] {
  const all = (file.match(PEM) ?? []).map((pem) => ({ pem, certificate: new X509Certificate(pem) }));
  const subordinates = all
    .map((one) => one.certificate)
    .filter(({ ca, subject, issuer }) => ca && subject !== issuer);
  const lowest = all.filter(({ certificate }) => !subordinates.some((one) => one.checkIssued(certificate)));
  if (lowest.length === 0) throw new RangeError('the file of authorities has no usable certificate');
  return lowest.map(({ pem, certificate }) => {
    if (!subordinates.includes(certificate)) return pem;
    const lines =
      Buffer.concat([certificate.raw, TRUSTED_FOR_CLIENTS])
        .toString('base64')
        .match(/.{1,64}/g) ?? [];
    return ['-----BEGIN TRUSTED CERTIFICATE-----', ...lines, '-----END TRUSTED CERTIFICATE-----', ''].join(
      '\n',
    );
  });
}

/** Whether a file has an authority that is left out. Release 0.4.0 admitted everybody below it. */
export const hasUnusedAuthority = (file: string): boolean =>
  trustAnchors(file).length < (file.match(PEM) ?? []).length;
