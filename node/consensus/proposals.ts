import { equalBytes } from '#crypto';
import { termOf, validatorsHashOf, type Block } from '#consensus';
import { proposalOf, type BlockBody, type Proposal } from '#consensus/pbft';
import type { BlockVerdict, ConsensusPorts } from './ports.ts';
import { errorCode } from '../runtime/logger.ts';

/** How far a proposer's clock may be ahead of ours. */
export const PROPOSAL_AHEAD_MS_MAX = 500;
/** Maximum age of a fresh proposal on arrival, in addition to its round's timeout. */
export const PROPOSAL_BEHIND_MS_MAX = 10_000;

/**
 * Builds the next block. Its time is later than its parent's, regardless of the clock. Returns null on
 * failure.
 */
export async function buildProposal(ports: ConsensusPorts): Promise<Proposal<BlockBody> | null> {
  const { application, clock, identity } = ports;
  if (!application.knowsRules()) return null;
  const head = application.head();
  try {
    const block = await application.build({
      height: head.height + 1,
      parentHash: head.hash,
      time: Math.max(clock.now(), head.time + 1),
      proposer: application.validatorsAt(head.height + 1).findIndex(({ id }) => equalBytes(id, identity.id)),
      lastCommit: head.certificate,
    });
    return proposalOf(block);
  } catch (error) {
    // The other validators continue without this proposer.
    ports.logger.error({ height: head.height + 1, code: errorCode(error) }, 'build-failed');
    return null;
  }
}

/**
 * Validates a proposed block before this node prepares it. The body was checked against the header on
 * arrival. Time bounds apply only to fresh blocks: a quorum has already checked them for a block that was
 * prepared before, which must stay acceptable however long its rounds take.
 */
export async function validateProposal(
  ports: ConsensusPorts,
  block: Block,
  fresh: { readonly proposer: number; readonly roundMs: number; readonly term: number } | undefined,
): Promise<BlockVerdict> {
  const { header } = block;
  const { application } = ports;
  if (!equalBytes(header.chainId, ports.chainId)) return refused('other-chain');
  if (header.height !== application.head().height + 1) return refused('height');
  const hashAt = (height: number): Uint8Array => validatorsHashOf(application.validatorsAt(height));
  if (!equalBytes(header.validatorsHash, hashAt(header.height))) return refused('validators-hash');
  if (!equalBytes(header.nextValidatorsHash, hashAt(header.height + 1)))
    return refused('next-validators-hash');
  if (fresh !== undefined) {
    const nowMs = ports.clock.now();
    if (header.proposer !== fresh.proposer) return refused('proposer');
    if (header.time > nowMs + PROPOSAL_AHEAD_MS_MAX) return refused('time-ahead');
    if (header.time < nowMs - PROPOSAL_BEHIND_MS_MAX - fresh.roundMs) return refused('time-behind');
  }
  try {
    const verdict = await application.validate(block, fresh === undefined);
    // The first block of a term must put the restart on the ledger, or clients would never learn of it.
    const beginsTerm = fresh !== undefined && fresh.term > termOf(application.head().certificate?.round ?? 0);
    const hidesRestart = verdict.ok && beginsTerm && application.restartTermAfter(block) < fresh.term;
    return hidesRestart ? refused('restart-missing') : verdict;
  } catch (error) {
    // Refuse a block that cannot be executed, rather than stopping the node.
    return refused(errorCode(error));
  }
}

function refused(code: string): BlockVerdict {
  return { ok: false, code };
}
