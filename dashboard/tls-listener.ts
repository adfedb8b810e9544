import type { RequestListener } from 'node:http';
import { ServedCertificate, type Clock, type Logger } from '#node/services';
import { closeGracefully, createHttpsServer, startListening } from './http-listener.ts';
import type { DashboardLimits, TlsOptions } from './options.ts';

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
 * Serves the pages and the API to other machines over TLS, with the institution's own certificate.
 *
 * @throws CertificateError if the files are unusable at start-up
 */
export function openTlsListener(init: TlsListenerInit): TlsListener {
  const { tls, clock } = init;
  const certificate = new ServedCertificate(tls, init);
  const server = createHttpsServer(init.handle, init.limits, init.headers, certificate.options);
  let cancel: (() => void) | undefined;
  return {
    start: async () => {
      const port = await startListening(server, tls.host, tls.port);
      cancel = certificate.watch((options) => server.setSecureContext(options));
      return port;
    },
    stop: async () => {
      cancel?.();
      await closeGracefully(server, clock);
    },
    expiresAtMs: () => certificate.current.expiresAtMs,
  };
}
