import { quorum, roundInTerm } from '#consensus';
import { isWithin, type Rules, type SignedVote } from '#consensus/pbft';
import type { Clock } from '../runtime/clock.ts';
import type { ValidatorIndex } from './validator-index.ts';

/** A height that takes longer is not quick: the members are far from each other, or one of them is in trouble. */
export const STANDBY_TIMEOUT_MS = 25;
/** A larger block costs more to execute than to vote on, and all should do that at the same time. */
export const STANDBY_BLOCK_BYTES_MAX = 2_048;

export interface StandbyValidatorsInit {
  readonly clock: Clock;
  readonly validatorIndex: Pick<ValidatorIndex, 'self' | 'seatAt' | 'peerAt'>;
  readonly rules: Pick<Rules, 'proposerOf'>;
  /** Those of the driver, which cancels them when it stops. */
  readonly timers: Map<string, () => void>;
  send(peer: number, bytes: Uint8Array): void;
}

/**
 * Keeps the validators that a quorum can do without out of the votes on a small block, as long as heights are quick. The
 * proposer names them, and gives them block and certificate, which they check and execute as any other. Votes to them are
 * only delayed or lost, which any network may do, so safety hangs on nothing here.
 */
export class StandbyValidators {
  readonly #init: StandbyValidatorsInit;
  /** Places in the set of that height. */
  #named = { height: 0, validators: [] as readonly number[] };
  /** The newest height that this node voted at, since when, and what it kept from whom. */
  #height = 0;
  #begunAtMs = 0;
  #withheld = new Map<number, Uint8Array[]>();
  readonly #waiting = new Set<number>();
  /** Heights in a row. More of them than validators: each has proposed in time, so each is there. */
  #quick = 0;

  constructor(init: StandbyValidatorsInit) {
    this.#init = init;
  }

  /** Notes that a client of this peer waits for the next block, which standby validators get slightly later. */
  waits(peer: number): void {
    this.#waiting.add(peer);
  }

  /** For an own proposal: those whose turn is furthest away, and never the next proposer. */
  choose({ height, round }: SignedVote, blockBytes: number): readonly number[] {
    const { rules, validatorIndex } = this.#init;
    const n = validatorIndex.seatAt(height).validatorCount;
    // A proposal that is repeated has waited long enough.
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

  /** What came with the verified proposal of another. A lie costs `STANDBY_TIMEOUT_MS`. */
  follow({ height, round, validator }: SignedVote, validators: readonly number[]): void {
    const { rules, validatorIndex } = this.#init;
    if (
      roundInTerm(round) === 0 &&
      validator === rules.proposerOf(height, 0, validatorIndex.seatAt(height).validatorCount)
    )
      this.#named = { height, validators };
  }

  /** Takes an own vote in its bytes for the wire, and says which peers are not to be sent it now. */
  withhold({ height, round }: SignedVote, bytes: Uint8Array): number[] {
    if (height !== this.#height) this.#begin(height);
    if (roundInTerm(round) > 0) this.#release();
    for (const kept of this.#withheld.values()) kept.push(bytes);
    return [...this.#withheld.keys()];
  }

  /** A height is decided; says which peers wait for its block from this node. */
  decided(height: number, round: number): number[] {
    const { clock, rules, validatorIndex, timers } = this.#init;
    if (roundInTerm(round) > 0) this.#quick = 0;
    if (height !== this.#height) return [];
    timers.get('reserve')?.();
    const isQuick = roundInTerm(round) === 0 && isWithin(STANDBY_TIMEOUT_MS, this.#begunAtMs, clock.now());
    this.#quick = isQuick ? this.#quick + 1 : 0;
    const { self, validatorCount: n } = validatorIndex.seatAt(height);
    if (self !== rules.proposerOf(height, 0, n) || this.#named.height !== height) return [];
    // Also those who were told the votes after all: the others may have gone on without telling theirs.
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
