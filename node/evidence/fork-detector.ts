import { equalBytes, fromHex } from '#crypto';
import { ConsensusError, decodeBlock, decodeCertificate, hashHeader, termOf } from '#consensus';
import { isWithin } from '#consensus/pbft';
import type { ConsensusPorts } from '../consensus/ports.ts';
import type { CertifiedBlock } from '../consensus/block-server.ts';
import type { CertifiedBytes, HeadStatement } from '../consensus/messages.ts';

/** Minimum interval between requests to one validator for a conflicting block. */
const ASK_MS = 5_000;

/** Two certified blocks at one height: this node's and a peer's. */
export interface Fork {
  readonly height: number;
  readonly own: CertifiedBytes;
  readonly other: CertifiedBytes;
}

/**
 * Detects a second certified block at the same height. Two quorums overlap in more than f validators, who
 * must have signed both blocks, so safety is lost and operators must intervene. When a validator announces a
 * block that differs from ours, the node requests that block.
 */
export class ForkDetector {
  readonly #ports: ConsensusPorts;
  readonly #askedAtMs = new Map<number, number>();
  readonly #listeners: ((fork: Fork) => void)[] = [];
  #fork: Fork | undefined;

  constructor(ports: ConsensusPorts) {
    this.#ports = ports;
  }

  /** Registers a listener for the first fork only, which is enough to alert the operators. */
  onFork(listener: (fork: Fork) => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Compares a certified block with this node's block at the same height. Blocks from different terms are not
   * a fork: the later term wins.
   * @throws ConsensusError `branch-abandoned` when the members restarted from below this node's block
   */
  compare(item: CertifiedBytes, { proposal, certificate }: CertifiedBlock): void {
    const { height } = proposal;
    const own = this.#ports.application.blockAt(height);
    if (this.#fork !== undefined || own === undefined) return;
    if (equalBytes(hashHeader(decodeBlock(own.block).header), fromHex(proposal.hash))) return;
    const termsAhead = termOf(certificate.round) - termOf(decodeCertificate(own.certificate).round);
    if (termsAhead > 0) throw new ConsensusError('branch-abandoned', `height ${height}`);
    if (termsAhead < 0) return;
    this.#fork = { height, own, other: item };
    for (const listener of this.#listeners) listener(this.#fork);
  }

  /** Returns the height to request from a validator whose announced block differs from ours. */
  heard(validator: number, { height, hash }: Pick<HeadStatement, 'height' | 'hash'>): number | undefined {
    const own = this.#hashAt(height);
    if (this.#fork !== undefined || own === undefined || equalBytes(own, hash)) return undefined;
    return this.ask(validator, height);
  }

  /** Returns `height`, or undefined if this validator was asked within the last `ASK_MS`. */
  ask(validator: number, height: number): number | undefined {
    const nowMs = this.#ports.clock.now();
    const askedAtMs = this.#askedAtMs.get(validator);
    if (askedAtMs !== undefined && isWithin(ASK_MS, askedAtMs, nowMs)) return undefined;
    this.#askedAtMs.set(validator, nowMs);
    return height;
  }

  #hashAt(height: number): Uint8Array | undefined {
    const { application } = this.#ports;
    const head = application.head();
    if (height < 1 || height > head.height) return undefined;
    if (height === head.height) return head.hash;
    const block = application.blockAt(height)?.block;
    return block === undefined ? undefined : hashHeader(decodeBlock(block).header);
  }
}
