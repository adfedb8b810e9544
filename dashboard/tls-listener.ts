import type { RequestListener } from 'node:http';
import {
  CertificateError,
  certificateValidity,
  readCertificate,
  type CertificateValidity,
  type Clock,
  type Logger,
} from '#node/services';
import { closeGracefully, createHttpsServer, startListening } from './http-listener.ts';
import type { DashboardLimits, TlsOptions } from './options.ts';

/** How often the certificate files are checked for a renewal. */
const CERTIFICATE_POLL_MS = 60_000;

interface TlsListenerInit {
  readonly tls: TlsOptions;
  readonly handle: RequestListener;
  readonly limits: DashboardLimits;
  readonly headers: Readonly<Record<string, string>>;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface TlsListener {
  /** Starts listening and returns the port. */
  start(): Promise<number>;
  stop(): Promise<void>;
  /** When the currently served certificate expires. */
  expiresAtMs(): number;
}

/**
 * Serves the pages and the API to other machines over TLS, with the institution's own certificate. The
 * certificate is reloaded when its files change. Mismatched files, as in the middle of a renewal, are
 * ignored.
 *
 * @throws CertificateError if the files are unusable at start-up
 */
export function openTlsListener(init: TlsListenerInit): TlsListener {
  const { tls, clock, logger } = init;
  let served = readCertificate(tls);
  let refused = '';
  let said: CertificateValidity = 'good';
  let cancel: (() => void) | undefined;
  const server = createHttpsServer(init.handle, init.limits, init.headers, served);
  const sayWhenItEnds = (): void => {
    const validity = certificateValidity(served.expiresAtMs, clock.now());
    if (validity === said) return;
    said = validity;
    const facts = { expires: new Date(served.expiresAtMs).toISOString() };
    if (validity === 'ending') logger.warn(facts, 'certificate-ending');
    if (validity === 'expired') logger.error(facts, 'certificate-expired');
  };
  const look = (): void => {
    cancel = clock.setTimeout(look, CERTIFICATE_POLL_MS);
    renew();
    sayWhenItEnds();
  };
  const renew = (): void => {
    try {
      const found = readCertificate(tls);
      refused = '';
      if (found.cert === served.cert && found.key === served.key) return;
      server.setSecureContext(found);
      served = found;
      logger.info({ expires: new Date(found.expiresAtMs).toISOString() }, 'certificate-renewed');
    } catch (error) {
      const code = error instanceof CertificateError ? error.code : 'unknown';
      if (code !== refused) logger.warn({ code }, 'certificate-not-taken');
      refused = code;
    }
  };
  return {
    start: async () => {
      const port = await startListening(server, tls.host, tls.port);
      sayWhenItEnds();
      cancel = clock.setTimeout(look, CERTIFICATE_POLL_MS);
      return port;
    },
    stop: async () => {
      cancel?.();
      await closeGracefully(server, clock);
    },
    expiresAtMs: () => served.expiresAtMs,
  };
}
