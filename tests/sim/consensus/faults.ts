import { qbftRules, type JournalRecord, type Rules } from '#consensus/pbft';
import type { SimBody, SimDecided } from './bodies.ts';
import type { SimSet } from './settings.ts';

/**
 * Bugs that can be injected. Each field replaces one behaviour of a correct node. Schedules that are expected
 * to pass set none of them.
 */
export interface Faults {
  readonly rules?: (rules: Rules) => Rules;
  /** Filters the records that the journal returns at restart. */
  readonly restore?: (records: readonly JournalRecord<SimBody>[]) => readonly JournalRecord<SimBody>[];
  readonly sendsBeforeSync?: boolean;
  /** Moves on before a committed block is durable, so that a crash loses the newest block. */
  readonly forgetsCommitted?: boolean;
  readonly believesBodies?: boolean;
  readonly believesCertificates?: (decided: SimDecided) => boolean;
  readonly believesLedger?: boolean;
  /**
   * Makes a node use the validator set of the returned height instead of `height`, for its own index, votes
   * and certificates.
   */
  readonly setOf?: (height: number) => number;
  /** Like `setOf`, but only for the certificates of fetched blocks. */
  readonly certificateSetOf?: (height: number) => number;
  /** Accepts this signer's signature for any index, in addition to that index's real owner. */
  readonly countsSigner?: (signer: number, height: number, sets: readonly SimSet[]) => boolean;
  readonly startsSilent?: boolean;
  readonly neverSyncs?: boolean;
  /** Proposes a new block when the protocol requires it to propose the prepared block again. */
  readonly altersProposal?: boolean;
}

export const ROUND_TIMEOUT_MS = 1_000;

export function simRules(faults: Faults): Rules {
  const rules = qbftRules({ roundTimeoutMs: ROUND_TIMEOUT_MS, resendMs: 500 });
  return faults.rules === undefined ? rules : faults.rules(rules);
}
