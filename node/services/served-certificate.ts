/**
 * The certificate of a TLS listener: the node's, the gateway's or the one for HL7. It is reloaded when its files
 * change. Node's `setSecureContext` resets every option that it is not given, so each renewal carries the
 * whole policy.
 */
import type { SecureContextOptions } from 'node:tls';
import { MINUTE_MS } from '#base';
import type { Clock } from '../runtime/clock.ts';
import type { Logger } from '../runtime/logger.ts';
import {
  CertificateError,
  certificateValidity,
  readCertificate,
  TLS_1_2_CIPHERS,
  type CertificateFiles,
  type CertificateValidity,
  type TlsCertificate,
} from './tls-certificate.ts';

const POLL_MS = MINUTE_MS;
const TLS_1_3_CIPHERS = 'TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256';

interface CertificateDeps {
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

export class ServedCertificate {
  readonly #files: CertificateFiles;
  readonly #clock: Clock;
  readonly #logger: CertificateDeps['logger'];
  #current: TlsCertificate;
  #loggedFault: string | undefined;
  #loggedValidity: CertificateValidity = 'good';

  /** @throws CertificateError if the files are unusable */
  constructor(files: CertificateFiles, { clock, logger }: CertificateDeps) {
    this.#files = files;
    this.#clock = clock;
    this.#logger = logger;
    this.#current = readCertificate(files);
  }

  get current(): TlsCertificate {
    return this.#current;
  }

  get options(): SecureContextOptions {
    return optionsFor(this.#current);
  }

  /** Calls `apply` for each renewal, until the returned function is called. */
  watch(apply: (options: SecureContextOptions) => void): () => void {
    let cancel: () => void;
    const poll = (): void => {
      cancel = this.#clock.setTimeout(poll, POLL_MS);
      this.#renew(apply);
      this.#logExpiry();
    };
    poll();
    return () => cancel();
  }

  /** Unusable files, as in the middle of a renewal, leave the current certificate in place. */
  #renew(apply: (options: SecureContextOptions) => void): void {
    try {
      const found = readCertificate(this.#files);
      if (found.cert !== this.#current.cert || found.key !== this.#current.key) {
        apply(optionsFor(found));
        this.#current = found;
        this.#logger.info({ expires: new Date(found.expiresAtMs).toISOString() }, 'certificate-renewed');
      }
      this.#loggedFault = undefined;
    } catch (error) {
      const code = error instanceof CertificateError ? error.code : 'unknown';
      if (code !== this.#loggedFault) this.#logger.warn({ code }, 'certificate-not-taken');
      this.#loggedFault = code;
    }
  }

  #logExpiry(): void {
    const { expiresAtMs } = this.#current;
    const validity = certificateValidity(expiresAtMs, this.#clock.now());
    if (validity === this.#loggedValidity) return;
    this.#loggedValidity = validity;
    const facts = { expires: new Date(expiresAtMs).toISOString() };
    if (validity === 'ending') this.#logger.warn(facts, 'certificate-ending');
    if (validity === 'expired') this.#logger.error(facts, 'certificate-expired');
  }
}

const optionsFor = ({ cert, key }: TlsCertificate): SecureContextOptions => ({
  cert,
  key,
  minVersion: 'TLSv1.2',
  ciphers: `${TLS_1_3_CIPHERS}:${TLS_1_2_CIPHERS}`,
});
