import { quorum, roundInTerm } from '#consensus';
import { isWithin, type Rules, type SignedVote } from '#consensus/pbft';
import type { Clock } from '../runtime/clock.ts';
import type { ValidatorIndex } from './validator-index.ts';

/** Heights that take longer than this count as slow: the members are far apart, or one of them is failing. */
export const STANDBY_TIMEOUT_MS = 25;
/**
 * Maximum block size for using standby validators. A larger block costs more to execute than to vote on, so
 * all validators should execute it in parallel.
 */
export const STANDBY_BLOCK_BYTES_MAX = 2_048;

export interface StandbyValidatorsInit {
  readonly clock: Clock;
  readonly validatorIndex: Pick<ValidatorIndex, 'self' | 'seatAt' | 'peerAt'>;
  readonly rules: Pick<Rules, 'proposerOf'>;
  /** The driver's timers, which it cancels when it stops. */
  readonly timers: Map<string, () => void>;
  send(peer: number, bytes: Uint8Array): void;
}

/**
 * Leaves the validators that a quorum does not need out of the vote on a small block, as long as heights are
 * quick. The proposer names them and later sends them the certified block, which they verify and execute as
 * usual. This only delays or drops messages, as any network may, so safety does not depend on it.
 */
export class StandbyValidators {
  readonly #init: StandbyValidatorsInit;
  /** The standby validators of a height, by their indexes in its set. */
  #named = { height: 0, validators: [] as readonly number[] };
  /**
   * The newest height at which this node voted. The next two fields hold its start time and the withheld
   * votes by peer.
   */
  #height = 0;
  #begunAtMs = 0;
  #withheld = new Map<number, Uint8Array[]>();
  readonly #waiting = new Set<number>();
  /**
   * The number of consecutive fast heights. Once it exceeds the number of validators, each of them has
   * proposed a block on time, and is therefore known to be online.
   */
  #quick = 0;

  constructor(init: StandbyValidatorsInit) {
    this.#init = init;
  }

  /**
   * Records that a client of this peer is waiting for the next block. Standby validators receive blocks
   * slightly later.
   */
  waits(peer: number): void {
    this.#waiting.add(peer);
  }

  /**
   * Chooses the standby validators for this node's proposal: those whose turn to propose is furthest away,
   * and never the next proposer.
   */
  choose({ height, round }: SignedVote, blockBytes: number): readonly number[] {
    const { rules, validatorIndex } = this.#init;
    const n = validatorIndex.seatAt(height).validatorCount;
    // A resent proposal is already late, so it goes to every validator.
    const isFirst = roundInTerm(round) === 0 && height !== this.#height;
    const count = isFirst && this.#quick > n && blockBytes <= STANDBY_BLOCK_BYTES_MAX ? n - quorum(n) : 0;
    const validators: number[] = [];
    for (let turn = n - 1; turn > 1 && validators.length < count; turn--) {
      const validator = rules.proposerOf(height, turn, n);
      if (!this.#waiting.has(validatorIndex.peerAt(height, validator) ?? -1)) validators.push(validator);
    }
    this.#waiting.clear();
    if (isFirst) this.#named = { height, validators };
    return validators;
  }

  /**
   * Adopts the standby list from another node's verified proposal. A dishonest list can delay the block by at
   * most `STANDBY_TIMEOUT_MS`.
   */
  follow({ height, round, validator }: SignedVote, validators: readonly number[]): void {
    const { rules, validatorIndex } = this.#init;
    if (
      roundInTerm(round) === 0 &&
      validator === rules.proposerOf(height, 0, validatorIndex.seatAt(height).validatorCount)
    )
      this.#named = { height, validators };
  }

  /** Holds back this node's encoded vote from the standby peers, and returns those peers. */
  withhold({ height, round }: SignedVote, bytes: Uint8Array): number[] {
    if (height !== this.#height) this.#begin(height);
    if (roundInTerm(round) > 0) this.#release();
    for (const kept of this.#withheld.values()) kept.push(bytes);
    return [...this.#withheld.keys()];
  }

  /** Called when a height is decided. Returns the peers to which this node must send the block. */
  decided(height: number, round: number): number[] {
    const { clock, rules, validatorIndex, timers } = this.#init;
    if (roundInTerm(round) > 0) this.#quick = 0;
    if (height !== this.#height) return [];
    timers.get('reserve')?.();
    const isQuick = roundInTerm(round) === 0 && isWithin(STANDBY_TIMEOUT_MS, this.#begunAtMs, clock.now());
    this.#quick = isQuick ? this.#quick + 1 : 0;
    const { self, validatorCount: n } = validatorIndex.seatAt(height);
    if (self !== rules.proposerOf(height, 0, n) || this.#named.height !== height) return [];
    // Include the peers to which this node has already released its withheld votes, since the other
    // validators may not have released theirs.
    return this.#named.validators.flatMap((validator) => validatorIndex.peerAt(height, validator) ?? []);
  }

  #begin(height: number): void {
    const { clock, validatorIndex, timers } = this.#init;
    this.#height = height;
    this.#begunAtMs = clock.now();
    this.#withheld = new Map();
    if (this.#named.height !== height) return;
    for (const validator of this.#named.validators) {
      const peer = validatorIndex.peerAt(height, validator);
      if (peer !== undefined && peer !== validatorIndex.self) this.#withheld.set(peer, []);
    }
    if (this.#withheld.size === 0) return;
    timers.set(
      'reserve',
      clock.setTimeout(() => this.#release(), STANDBY_TIMEOUT_MS),
    );
  }

  #release(): void {
    for (const [peer, kept] of this.#withheld) for (const bytes of kept) this.#init.send(peer, bytes);
    this.#withheld = new Map();
  }
}
