/**
 * The certificate of a TLS listener: the node's, the gateway's or the one for HL7. It is reloaded when its files
 * change. Node's `setSecureContext` resets every option that it is not given, so each renewal carries the
 * whole policy.
 */
import type { SecureContextOptions } from 'node:tls';
import { MINUTE_MS } from '#base';
import type { Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';
import {
  certificateValidity,
  loadCertificate,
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
  #fault: string | undefined;
  #loggedValidity: CertificateValidity = 'good';

  /** @throws CertificateError if the files are unusable */
  static async load(files: CertificateFiles, deps: CertificateDeps): Promise<ServedCertificate> {
    return new ServedCertificate(files, deps, await loadCertificate(files));
  }

  /** @throws CertificateError if the files are unusable */
  constructor(files: CertificateFiles, { clock, logger }: CertificateDeps, current = readCertificate(files)) {
    this.#files = files;
    this.#clock = clock;
    this.#logger = logger;
    this.#current = current;
  }

  get current(): TlsCertificate {
    return this.#current;
  }

  get options(): SecureContextOptions {
    return optionsFor(this.#current);
  }

  /** Why the last renewal failed; the next start would fail in the same way. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /** Calls `apply` for each renewal, until the returned function is called. */
  watch(apply: (options: SecureContextOptions) => void): () => void {
    let cancel: () => void;
    const poll = (): void => {
      cancel = this.#clock.setTimeout(poll, POLL_MS);
      // The failure is in the log and in `fault`.
      this.renew(apply).catch(() => undefined);
    };
    poll();
    return () => cancel();
  }

  /**
   * Calls `apply` if the files have changed.
   * @throws CertificateError if they are unusable, as in the middle of a renewal; the current certificate stays
   */
  async renew(apply: (options: SecureContextOptions) => void): Promise<void> {
    try {
      const found = await loadCertificate(this.#files);
      if (found.cert !== this.#current.cert || found.key !== this.#current.key) {
        apply(optionsFor(found));
        this.#current = found;
        this.#logger.info({ expires: new Date(found.expiresAtMs).toISOString() }, 'certificate-renewed');
      }
      this.#fault = undefined;
    } catch (error) {
      const code = errorCode(error);
      if (code !== this.#fault) this.#logger.warn({ code }, 'certificate-not-taken');
      this.#fault = code;
      throw error;
    } finally {
      this.#logExpiry();
    }
  }

  #logExpiry(): void {
    const { expiresAtMs } = this.#current;
    const validity = certificateValidity(this.#current, this.#clock.now());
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
