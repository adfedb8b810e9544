import { BoundedSet } from '#base';
import { equalBytes, toHex } from '#crypto';
import { decodeCertificate, termOf, verifyCertificate, type CommitCertificate } from '#consensus';
import type { BlockBody, Proposal } from '#consensus/pbft';
import type { GossipVerdict } from '../network/network.ts';
import { verifyCertifiedBlock, type CertifiedBlock } from './block-server.ts';
import { decodeCertified, RANGE_BYTES_MAX, type CertifiedBytes } from './messages.ts';
import type { ConsensusPorts } from './ports.ts';

export const BLOCKS_TOPIC = 'phr/blocks/1';
/** Gossip handles blocks within this many heights of the head. Catch-up handles the rest. */
export const GOSSIP_HEIGHTS_MAX = 64;
const SEEN_MAX = 4 * GOSSIP_HEIGHTS_MAX;

/** A verified block, and the number of the peer that forwarded it. */
export interface GossipedBlock extends CertifiedBlock {
  readonly from: number;
  readonly item: CertifiedBytes;
}

type Unverified = Omit<GossipedBlock, 'proposal'>;

export interface BlockGossipInit {
  readonly ports: ConsensusPorts;
  /** The highest height whose validator set is known. */
  knownHeight(): number;
  /** The term of the height after the head. */
  term(): number;
  /** A proposed block that was already checked against its header. */
  proposed(height: number, hash: Uint8Array): Proposal<BlockBody> | undefined;
  /** Receives a block of the next height, or one that conflicts with a committed block. */
  deliver(block: GossipedBlock): void;
}

/**
 * Validates the certified blocks that arrive by gossip, and delivers them in order (PROTOCOL.md, "Block gossip").
 *
 * Gossipsub marks a message id as seen before validation, so the id must be the hash of all bytes: otherwise a forgery could
 * shadow the real block. Copies with other certificates are therefore deduplicated here, after verification. A verdict never
 * waits for the driver, because the peer's other topics would wait with it.
 */
export class BlockGossip {
  readonly #init: BlockGossipInit;
  /** Hash and term of recently verified blocks, oldest first. */
  readonly #seen = new BoundedSet<string>(SEEN_MAX);
  /** Blocks whose parent is not committed yet. */
  readonly #verified: GossipedBlock[] = [];
  /**
   * Blocks whose validators are not known yet. Each peer has its own quota, so that none can crowd out
   * another.
   */
  readonly #unverified: Unverified[] = [];

  constructor(init: BlockGossipInit) {
    this.#init = init;
  }

  receive(from: number, bytes: Uint8Array): GossipVerdict {
    let block: Unverified;
    try {
      const item = decodeCertified(bytes);
      block = { from, item, certificate: decodeCertificate(item.certificate) };
    } catch {
      return 'reject';
    }
    return this.#validate(block);
  }

  /** Re-examines the blocks that arrived early. Call it after each commit. */
  committed(): void {
    for (const block of this.#verified.splice(0)) this.#deliverInOrder(block);
    const known = this.#init.knownHeight();
    for (const block of this.#unverified.splice(0)) {
      if (block.certificate.height > known) this.#unverified.push(block);
      else this.#validate(block);
    }
  }

  #validate(block: Unverified): GossipVerdict {
    const { application } = this.#init.ports;
    const { item, certificate } = block;
    const { height, round } = certificate;
    if (!application.knowsRules() || this.#seen.has(identityOf(certificate))) return 'ignore';
    if (height > this.#init.knownHeight()) return this.#postpone(block);
    const head = application.head();
    if (height > head.height) return termOf(round) < this.#init.term() ? 'ignore' : this.#validateNew(block);
    const own = application.blockAt(height);
    // A node that started from a snapshot lacks the older blocks for a while.
    if (own === undefined) return 'ignore';
    const ownCertificate = decodeCertificate(own.certificate);
    if (termOf(round) < termOf(ownCertificate.round)) return 'ignore';
    if (!equalBytes(own.block, item.block)) return this.#validateNew(block);
    if (height < head.height - GOSSIP_HEIGHTS_MAX) return 'ignore';
    // Forward a block that is already committed here, since a neighbour may lack it. Only its certificate can
    // differ from ours.
    const isValid =
      equalBytes(own.certificate, item.certificate) ||
      (equalBytes(ownCertificate.blockHash, certificate.blockHash) && this.#isSigned(certificate));
    if (!isValid) return 'reject';
    this.#remember(certificate);
    return 'accept';
  }

  #validateNew(block: Unverified): GossipVerdict {
    const proposal = this.#verify(block);
    if (proposal === undefined) return 'reject';
    this.#remember(block.certificate);
    this.#deliverInOrder({ ...block, proposal });
    return 'accept';
  }

  #verify({ item, certificate }: Unverified): Proposal<BlockBody> | undefined {
    const proposed = this.#init.proposed(certificate.height, certificate.blockHash);
    if (proposed !== undefined && equalBytes(proposed.body.bytes, item.block))
      return this.#isSigned(certificate) ? proposed : undefined;
    const certified = verifyCertifiedBlock(this.#init.ports, item, this.#init.knownHeight());
    // At this point, `held` can only mean that the block's height differs from its certificate's, so treat
    // the block as invalid.
    return certified === 'held' ? undefined : certified?.proposal;
  }

  #isSigned(certificate: CommitCertificate): boolean {
    const { application, backend, chainId } = this.#init.ports;
    return verifyCertificate(backend, certificate, chainId, application.validatorsAt(certificate.height));
  }

  #remember(certificate: CommitCertificate): void {
    this.#seen.add(identityOf(certificate));
  }

  #deliverInOrder(block: GossipedBlock): void {
    if (block.proposal.height > this.#init.ports.application.head().height + 1) this.#verified.push(block);
    else this.#init.deliver(block);
  }

  #postpone(block: Unverified): GossipVerdict {
    const ofPeer = [block, ...this.#unverified.filter(({ from }) => from === block.from)];
    const bytes = ofPeer.reduce((sum, { item }) => sum + item.block.length, 0);
    const ahead = block.certificate.height - this.#init.ports.application.head().height;
    if (ahead <= GOSSIP_HEIGHTS_MAX && ofPeer.length <= GOSSIP_HEIGHTS_MAX && bytes <= RANGE_BYTES_MAX)
      this.#unverified.push(block);
    return 'ignore';
  }
}

const identityOf = ({ blockHash, round }: CommitCertificate): string =>
  `${toHex(blockHash)}/${termOf(round)}`;
