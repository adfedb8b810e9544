import type { SecureContextOptions, Server } from 'node:tls';

/** A listener's certificate, key and cipher policy. */
export interface ServerCertificate {
  readonly options: SecureContextOptions;
  /** Calls `apply` for each renewal, until the returned function is called. */
  watch(apply: (options: SecureContextOptions) => void): () => void;
}

/**
 * Keeps a server's certificate current while it listens.
 * @param ca the authorities of its clients. A renewal that omitted them would admit every authority that the machine trusts.
 */
export function followRenewals(server: Server, certificate: ServerCertificate, ca?: string[]): void {
  server.on('listening', () => {
    const stop = certificate.watch((options) => server.setSecureContext({ ...options, ca }));
    server.once('close', stop);
  });
}
