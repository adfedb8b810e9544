import { BlockList, isIP } from 'node:net';

/** Returns a test for whether an IP address is in one of these addresses or CIDR ranges. */
export function networkMatcher(networks: readonly string[]): (ip: string | undefined) => boolean {
  const list = new BlockList();
  for (const network of networks) {
    const [address = '', bits] = network.split('/');
    if (bits === undefined) list.addAddress(address, familyOf(address));
    else list.addSubnet(address, Number(bits), familyOf(address));
  }
  return (ip = '') => networks.length > 0 && isIP(ip) !== 0 && list.check(ip, familyOf(ip));
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4');
