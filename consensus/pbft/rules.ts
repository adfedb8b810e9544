import { faultBound, quorum, roundInTerm, termOf } from '../block.ts';
import type { PrePrepare, RoundChange, SignedVote } from './message.ts';

/** The number of rounds that the core keeps for each kind of vote, validator and height. */
export interface KeptRounds {
  readonly current: Readonly<Record<'pre-prepare' | 'prepare' | 'commit' | 'round-change', number>>;
  /** For the height after the current one. */
  readonly next: number;
}

/**
 * All parameters and predicates on which safety and liveness depend, as one frozen value. The simulator replaces one at
 * a time and must detect the resulting fault. A real node always runs `qbftRules`.
 */
export interface Rules {
  /**
   * The number of distinct validators needed for a certificate, a prepared certificate or a justified round.
   */
  quorum(n: number): number;
  /** The number of validators in higher rounds that makes a node follow them. At least one of them is honest. */
  jumpQuorum(n: number): number;
  roundTimeoutMs(round: number): number;
  /** The delay before the `count`-th resend of a round's stored messages. */
  resendMs(count: number): number;
  proposerOf(height: number, round: number, n: number): number;
  /** Whether a round change for `round` may cite a block that was prepared in `preparedRound`. */
  mayCite(preparedRound: number, round: number): boolean;
  /**
   * The round change whose block the new proposer must re-propose; undefined if none of them prepared a
   * block.
   */
  binding(roundChanges: readonly SignedVote[]): SignedVote | undefined;
  /** The votes of one kind that agree with `sample` and count towards its quorum, one for each validator. */
  agreeing(votes: readonly SignedVote[], sample: SignedVote): SignedVote[];
  /** Whether to propose an empty block in a round above 0 when there is nothing else to propose. */
  readonly proposesEmpty: boolean;
  readonly kept: KeptRounds;
}

export interface RulesInit {
  /** T0: the timer of round 0, in ms. */
  readonly roundTimeoutMs: number;
  readonly resendMs: number;
}

export const ROUND_TIMEOUT_MS_MAX = 30_000;
export const RESEND_MS_MAX = 5_000;

/** The production rules: QBFT with the differences PROTOCOL.md lists. */
export function qbftRules(init: RulesInit): Rules {
  return Object.freeze({
    quorum,
    jumpQuorum: (n: number) => faultBound(n) + 1,
    roundTimeoutMs: (round: number) =>
      Math.min(init.roundTimeoutMs * 2 ** Math.min(roundInTerm(round), 20), ROUND_TIMEOUT_MS_MAX),
    resendMs: (count: number) => Math.min(init.resendMs * 2 ** Math.min(count, 20), RESEND_MS_MAX),
    proposerOf: (height: number, round: number, n: number) => (height + roundInTerm(round)) % n,
    mayCite: (preparedRound: number, round: number) =>
      preparedRound < round && termOf(preparedRound) === termOf(round),
    binding: highestPrepared,
    agreeing: sameRoundAndHash,
    proposesEmpty: true,
    kept: { current: { 'pre-prepare': 2, prepare: 8, commit: 8, 'round-change': 4 }, next: 2 },
  });
}

function highestPrepared(roundChanges: readonly SignedVote[]): SignedVote | undefined {
  let highest: SignedVote | undefined;
  for (const vote of roundChanges) {
    if (vote.preparedRound !== null && vote.preparedRound > (highest?.preparedRound ?? -1)) highest = vote;
  }
  return highest;
}

function sameRoundAndHash(votes: readonly SignedVote[], sample: SignedVote): SignedVote[] {
  const byValidator = new Map<number, SignedVote>();
  for (const vote of votes) {
    if (vote.height === sample.height && vote.round === sample.round && vote.hash === sample.hash) {
      byValidator.set(vote.validator, vote);
    }
  }
  return [...byValidator.values()];
}

/**
 * Whether a quorum of distinct prepares matches a round change's (preparedRound, hash): the QBFT spec's prepared
 * certificate.
 */
export function isPrepared(
  rules: Rules,
  roundChange: SignedVote,
  prepares: readonly SignedVote[],
  n: number,
): boolean {
  const { height, hash, preparedRound, round } = roundChange;
  if (preparedRound === null || hash === null || !rules.mayCite(preparedRound, round)) return false;
  const sample: SignedVote = {
    ...roundChange,
    kind: 'prepare',
    height,
    round: preparedRound,
    preparedRound: null,
  };
  return rules.agreeing(prepares, sample).length >= rules.quorum(n);
}

/** A round change is justified if it prepared nothing, or if it proves what it prepared. */
export function isJustifiedRoundChange<B>(rules: Rules, message: RoundChange<B>, n: number): boolean {
  return message.vote.preparedRound === null || isPrepared(rules, message.vote, message.prepares, n);
}

/**
 * Whether this block may be proposed in this round. In round 0 it always may. A later round needs a quorum of distinct
 * round changes for exactly (h, r). If any of them prepared a block, the proposal must be the block of the highest
 * prepared round, with its prepares (Castro & Liskov, OSDI '99, 4.4; QBFT spec, isProposalJustification).
 */
export function isJustifiedProposal<B>(rules: Rules, message: PrePrepare<B>, n: number): boolean {
  const { vote, roundChanges, prepares } = message;
  if (roundInTerm(vote.round) === 0) return true;
  const signers = new Set<number>();
  for (const roundChange of roundChanges) {
    if (roundChange.height !== vote.height || roundChange.round !== vote.round) return false;
    const { preparedRound } = roundChange;
    if (preparedRound !== null && !rules.mayCite(preparedRound, roundChange.round)) return false;
    signers.add(roundChange.validator);
  }
  if (signers.size < rules.quorum(n)) return false;
  const binding = rules.binding(roundChanges);
  if (binding === undefined) return true;
  return binding.hash === vote.hash && isPrepared(rules, binding, prepares, n);
}
