import type { PeerId } from '@libp2p/interface';
import { peerIdFromString } from '@libp2p/peer-id';
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import { toHex } from '#crypto';
import type { NetworkMember, NodeId } from './network.ts';
import type { NetworkLimits } from './network-limits.ts';
import type { Logger } from '../runtime/logger.ts';

/** The dependencies that all parts of the network layer share. */
export interface NetworkContext {
  readonly membership: Membership;
  readonly limits: NetworkLimits;
  readonly logger: Logger;
}

/** A member with its libp2p forms parsed. */
export interface KnownMember {
  readonly node: NodeId;
  /** `node` as hex, for use as a map key. */
  readonly key: string;
  readonly peer: PeerId;
  readonly addresses: readonly Multiaddr[];
}

/**
 * Maps between our node ids and libp2p's peer ids. The member list is read on every call, and parsed whenever
 * it changes. A member with an invalid peer id is left out, so it can neither dial nor be dialled.
 */
export class Membership {
  readonly #members: () => readonly NetworkMember[];
  readonly #self: string;
  #source: readonly NetworkMember[] | undefined;
  #byPeer = new Map<string, KnownMember>();
  #byNode = new Map<string, KnownMember>();
  #others: readonly KnownMember[] = [];

  constructor(members: () => readonly NetworkMember[], self: NodeId) {
    this.#members = members;
    this.#self = toHex(self);
  }

  /** The other member with this peer id; undefined for non-members, including removed ones. */
  ofPeer(peer: PeerId): KnownMember | undefined {
    this.#refresh();
    return this.#byPeer.get(peer.toString());
  }

  /** The other member with this node id. */
  ofNode(node: NodeId): KnownMember | undefined {
    this.#refresh();
    return this.#byNode.get(toHex(node));
  }

  /** Every member except this node. */
  others(): readonly KnownMember[] {
    this.#refresh();
    return this.#others;
  }

  #refresh(): void {
    const source = this.#members();
    if (source === this.#source && source.length > 0) return;
    this.#source = source;
    this.#byPeer = new Map();
    this.#byNode = new Map();
    for (const member of source) {
      const known = parse(member);
      if (known === undefined || known.key === this.#self) continue;
      this.#byPeer.set(member.peerId, known);
      this.#byNode.set(known.key, known);
    }
    this.#others = [...this.#byNode.values()];
  }
}

/** Skips invalid addresses, so that a mistyped one does not lock a member out. */
function parseAddresses(addresses: readonly string[]): Multiaddr[] {
  return addresses.flatMap((address) => {
    try {
      return multiaddr(address);
    } catch {
      return [];
    }
  });
}

function parse(member: NetworkMember): KnownMember | undefined {
  try {
    return {
      node: member.id,
      key: toHex(member.id),
      peer: peerIdFromString(member.peerId),
      addresses: parseAddresses(member.addresses),
    };
  } catch {
    return undefined;
  }
}
