import type { RequestListener } from 'node:http';
import type { Server } from 'node:https';
import { ServedCertificate, type Clock, type Logger, type SettingWatcher } from '#node/services';
import { closeGracefully, createHttpsServer, startListening } from './http-listener.ts';
import type { DashboardLimits, TlsOptions } from './options.ts';

interface TlsListenerInit {
  readonly tls: TlsOptions;
  readonly handle: RequestListener;
  readonly limits: DashboardLimits;
  readonly headers: Readonly<Record<string, string>>;
  readonly settings: SettingWatcher;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface TlsListener {
  /** Undefined until a certificate has been loaded. */
  readonly certificate: () => ServedCertificate['current'] | undefined;
  stop(): Promise<void>;
}

/**
 * Serves the pages and the API to other machines over TLS, with the institution's own certificate. The port stays
 * closed until both it and the certificate can be used, and `settings` reports why.
 */
export async function startTlsListener(init: TlsListenerInit): Promise<TlsListener> {
  const { tls, handle, limits, headers, settings, clock, logger } = init;
  let certificate: ServedCertificate | undefined;
  let server: Server | undefined;
  const watch = await settings.watch('api.tls', async (signal) => {
    if (!server?.listening) {
      certificate = await ServedCertificate.load(tls, init);
      signal.throwIfAborted();
      server = createHttpsServer(handle, limits, headers, certificate.options);
      logger.info({ tlsPort: await startListening(server, tls.host, tls.port) }, 'tls-started');
    }
    await certificate?.renew((options) => server?.setSecureContext(options));
  });
  return {
    certificate: () => certificate?.current,
    stop: async () => {
      watch[Symbol.dispose]();
      if (server !== undefined) await closeGracefully(server, clock);
    },
  };
}
