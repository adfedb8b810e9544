/** The address at which other institutions dial a node. It goes on the ledger, so correcting it takes a vote. */
import { isIP } from 'node:net';
import { multiaddr } from '@multiformats/multiaddr';
import { UsageError } from '../command.ts';

const TCP_ADDRESS = /^(?:\/ip6zone\/[^/\s]+(?=\/ip6\/))?\/(ip[46]|dns[46]?)\/([^/]+)\/tcp\/([1-9]\d{0,4})$/;
/**
 * Matches the other addresses that libp2p can dial: those in a name's TXT records, and a local socket such as
 * the end of a tunnel.
 */
const INDIRECT_ADDRESS = /^\/(?:dnsaddr|unix)\/\S+$/;
/** Matches a host name. A name of only digits and dots is rejected as a mistyped IP address. */
const HOST_NAME = /^(?!-|[\d.]+$)[\p{ID_Continue}-]+(?:\.[\p{ID_Continue}-]+)*\.?$/u;
const WILDCARD = /^[0.:]+$/;

/**
 * Returns the multiaddr for a host name, an IP address or a multiaddr.
 * @param port used when the text is only a host
 * @throws UsageError if nobody could dial it
 */
export function announceAddress(text: string, port: number): string {
  const address = text.startsWith('/')
    ? `/${text.split('/').filter(Boolean).join('/')}`
    : `/${isIP(text) === 0 ? 'dns4' : `ip${isIP(text)}`}/${text}/tcp/${port}`;
  if (!(isTcpAddress(address) || INDIRECT_ADDRESS.test(address)) || !isMultiaddr(address))
    throw new UsageError(
      'the address to announce must be a host name, an IP address or /dns4/<name>/tcp/<port>',
    );
  return address;
}

function isTcpAddress(address: string): boolean {
  const [, protocol = '', host = '', port] = TCP_ADDRESS.exec(address) ?? [];
  const family = isIP(host);
  const isHost = protocol.startsWith('dns')
    ? family !== 0 || HOST_NAME.test(host)
    : protocol === `ip${family}`;
  return isHost && !WILDCARD.test(host) && Number(port) <= 65_535;
}

/** Whether the other members' libp2p can parse the address. */
function isMultiaddr(address: string): boolean {
  try {
    return multiaddr(address).bytes.length > 0;
  } catch {
    return false;
  }
}
