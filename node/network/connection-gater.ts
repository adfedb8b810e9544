import type { ConnectionGater, PeerId } from '@libp2p/interface';
import type { Membership } from './membership.ts';

/**
 * Allows connections only to and from members. An inbound peer is unknown until Noise has proven its key, so
 * it is checked right after encryption, before any protocol runs. Relays are never used.
 */
export function memberGater(membership: Membership): ConnectionGater {
  const isStranger = (peer: PeerId): boolean => membership.ofPeer(peer) === undefined;
  const always = (): boolean => true;
  return {
    denyDialPeer: isStranger,
    // The default gater also filters addresses, but members may have private ones.
    denyDialMultiaddr: () => false,
    // A peer advertises all its interfaces, whose addresses may be other machines here. With none stored, every
    // dial by peer id asks the member list.
    filterMultiaddrForPeer: () => false,
    denyInboundEncryptedConnection: isStranger,
    denyOutboundEncryptedConnection: isStranger,
    denyInboundUpgradedConnection: isStranger,
    denyOutboundUpgradedConnection: isStranger,
    denyInboundRelayReservation: always,
    denyInboundRelayedConnection: always,
    denyOutboundRelayedConnection: always,
  };
}
