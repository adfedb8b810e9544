import { equalBytes, toHex } from '#crypto';
import { bodyMatchesHeader, decodeCertificate, verifyCertificate, type CommitCertificate } from '#consensus';
import { decodeProposal, isWithin, type BlockBody, type Proposal } from '#consensus/pbft';
import type { ConsensusPorts } from './ports.ts';
import { RANGE_BLOCKS_MAX, RANGE_BYTES_MAX, type CertifiedBytes } from './messages.ts';

/** Minimum interval between responses of the same kind to one peer. */
export const ANSWER_INTERVAL_MS = 50;

export interface CertifiedBlock {
  readonly proposal: Proposal<BlockBody>;
  readonly certificate: CommitCertificate;
}

/**
 * Verifies a peer's block in isolation: it must be canonical and of this chain, its body must match its
 * header, and a quorum of that height's validators must have committed it. Returns `held` if this node
 * already has the block. Returns undefined if it is invalid or above `heightMax`, the last height whose
 * validators are known.
 */
export function verifyCertifiedBlock(
  ports: ConsensusPorts,
  item: CertifiedBytes,
  heightMax = ports.application.head().height + 1,
): CertifiedBlock | 'held' | undefined {
  try {
    const proposal = decodeProposal(item.block);
    if (isHeld(ports, proposal)) return 'held';
    const certificate = decodeCertificate(item.certificate);
    const { block } = proposal.body;
    const { application, backend, chainId } = ports;
    if (proposal.height > heightMax) return undefined;
    const validators = application.validatorsAt(proposal.height);
    const fits =
      certificate.height === proposal.height &&
      toHex(certificate.blockHash) === proposal.hash &&
      equalBytes(block.header.chainId, chainId) &&
      bodyMatchesHeader(block) &&
      verifyCertificate(backend, certificate, chainId, validators);
    return fits ? { proposal, certificate } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Whether this node already has exactly this block. If so, it is not verified again, however often a peer
 * resends it.
 */
function isHeld({ application }: ConsensusPorts, { height, body }: Proposal<BlockBody>): boolean {
  const held = height > application.head().height ? undefined : application.blockAt(height);
  return held !== undefined && equalBytes(held.block, body.bytes);
}

/**
 * Serves blocks to peers that are behind. Sync requests are answered in every state, but are rate-limited.
 */
export class BlockServer {
  readonly #ports: ConsensusPorts;
  readonly #answeredAtMs = new Map<string, number>();

  constructor(ports: ConsensusPorts) {
    this.#ports = ports;
  }

  /**
   * Returns up to `count` blocks starting at `from`, or undefined if there are none or the peer is
   * rate-limited.
   */
  range(peer: number, from: number, count = RANGE_BLOCKS_MAX): CertifiedBytes[] | undefined {
    if (!this.mayAnswer(`${peer}/${count === 1}`)) return undefined;
    const blocks: CertifiedBytes[] = [];
    let bytes = 0;
    for (let height = from; blocks.length < count && height < from + RANGE_BLOCKS_MAX; height++) {
      const item = this.#ports.application.blockAt(height);
      if (item === undefined) break;
      bytes += item.block.length + item.certificate.length;
      if (blocks.length > 0 && bytes > RANGE_BYTES_MAX) break;
      blocks.push(item);
    }
    return blocks.length === 0 ? undefined : blocks;
  }

  /** Rate limiter: returns true at most once per `ANSWER_INTERVAL_MS` for each peer and kind of response. */
  mayAnswer(key: string): boolean {
    const nowMs = this.#ports.clock.now();
    const answeredAtMs = this.#answeredAtMs.get(key);
    if (answeredAtMs !== undefined && isWithin(ANSWER_INTERVAL_MS, answeredAtMs, nowMs)) return false;
    this.#answeredAtMs.set(key, nowMs);
    return true;
  }
}
