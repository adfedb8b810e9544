/**
 * Lets outgoing connections trust the machine's certificate authorities as well as Node's, because that is where
 * an institution installs its own. A listener that asks for client certificates must always name its authorities.
 * Reading the store is slow, so a process does it only when it needs TLS.
 */
import { subscribe } from 'node:diagnostics_channel';

let isTrusted = false;

export function trustSystemAuthorities(): void {
  if (isTrusted) return;
  isTrusted = true;
  const { getCACertificates, setDefaultCACertificates } = process.getBuiltinModule('node:tls');
  setDefaultCACertificates([...getCACertificates('default'), ...getCACertificates('system')]);
}

/** Does so before the first HTTPS request of `fetch`. Other clients, as for mail, call `trustSystemAuthorities`. */
export function trustSystemAuthoritiesForFetch(): void {
  subscribe('undici:client:beforeConnect', (message) => {
    if ((message as { connectParams: { protocol: string } }).connectParams.protocol === 'https:')
      trustSystemAuthorities();
  });
}
