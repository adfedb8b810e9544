/** The address at which other institutions dial a node. It goes on the ledger, so correcting it takes a vote. */
import { isIP } from 'node:net';
import { UsageError } from '../command.ts';

const TCP_ADDRESS = /^\/(ip[46]|dns[46]?)\/([^/]+)\/tcp\/([1-9]\d{0,4})$/;
/** Digits and dots alone are a mistyped IP address. */
const HOST_NAME = /^(?!-|[\d.]+$)[\w-]+(?:\.[\w-]+)*\.?$/;
const WILDCARD = /^[0.:]+$/;

/**
 * Returns the multiaddr for a host name, an IP address or a TCP multiaddr.
 * @param port used when the text is only a host
 * @throws UsageError if nobody could dial it
 */
export function announceAddress(text: string, port: number): string {
  const address = text.startsWith('/')
    ? text
    : `/${isIP(text) === 0 ? 'dns4' : `ip${isIP(text)}`}/${text}/tcp/${port}`;
  const [, protocol = '', host = '', portText] = TCP_ADDRESS.exec(address) ?? [];
  const isHost = protocol.startsWith('dns') ? HOST_NAME.test(host) : protocol === `ip${isIP(host)}`;
  if (!isHost || WILDCARD.test(host) || Number(portText) > 65_535)
    throw new UsageError('expected a name, an IP address, or /dns4/<name>/tcp/<port> to announce');
  return address;
}
