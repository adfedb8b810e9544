/**
 * Pauses a node's votes after its clock has jumped. Block time never decreases, so one block from the future stops the
 * network until that date, and a faulty time server can move a quorum's clocks at once.
 *
 * A jump is measured against the monotonic clock. This is a local reason to abstain: it changes no rule of the protocol.
 */
import { monotonicTime, type Clock } from '../runtime/clock.ts';
import type { Logger } from '../runtime/logger.ts';

/**
 * The largest clock jump that is tolerated. A smaller one stalls the network for less time than an operator
 * would need to confirm the clock.
 */
export const CLOCK_JUMP_MS_MAX = 30_000;
/** Maximum offset at which two clocks still count as agreeing. */
export const CLOCK_OFFSET_MS_MAX = 2_000;
/** Rate at which accumulated drift decays, so that a quick series of small steps counts as one jump. */
const DRIFT_RATE_MAX = 0.01;

export interface ClockJump {
  /** When the jump happened, according to the clock before the jump. */
  readonly atMs: number;
  /** Negative if the clock went back. */
  readonly byMs: number;
}

/** Durable storage for the pause, because restarting a paused node must not make it vote. */
export interface ClockJumpStore {
  load(): ClockJump | undefined;
  /** Saves the jump, or clears it if `jump` is undefined. Never throws. */
  save(jump: ClockJump | undefined): void;
  /** The clock reading that the operator has confirmed, if any. It is returned only once. */
  takeConfirmedMs(): number | undefined;
}

/** The clock of another validator that has recently sent a statement. */
export interface PeerClock {
  readonly aheadMs: number;
  readonly isPaused: boolean;
}

export interface ClockGuardInit {
  readonly clock: Pick<Clock, 'now' | 'monotonicMs'>;
  readonly store: ClockJumpStore;
  readonly logger: Logger;
  /** The nodes of a development network share one machine, so their clocks jump together whenever it sleeps. */
  readonly isDevnet: boolean;
}

export class ClockGuard {
  readonly #init: ClockGuardInit;
  /** The trusted time minus the monotonic time. */
  #baseMs: number;
  #checkedMs: number;
  #jump: ClockJump | undefined;
  /** How close the clock must come to the trusted time for voting to resume. */
  #toleranceMs = CLOCK_JUMP_MS_MAX;
  /**
   * False until the clock has agreed with a quorum. A jump before that is assumed to be the machine setting
   * its clock after booting.
   */
  #isTrusted = false;

  constructor(init: ClockGuardInit) {
    this.#init = init;
    const { nowMs, monotonicMs } = this.#read();
    this.#jump = init.store.load();
    this.#checkedMs = monotonicMs;
    this.#baseMs = (this.#jump?.atMs ?? nowMs) - monotonicMs;
    // The length of the downtime is unknown, so allow a wider tolerance.
    if (this.#jump) this.#toleranceMs = Math.max(CLOCK_JUMP_MS_MAX, this.#jump.byMs / 2);
  }

  /** The jump that caused the pause, as of the last call to `isPaused`. */
  get jump(): ClockJump | undefined {
    return this.#jump;
  }

  /**
   * Checks the clock. Call it after reading the time that a vote or statement depends on, and before signing.
   */
  isPaused(): boolean {
    const { nowMs, monotonicMs } = this.#read();
    const byMs = Math.round(nowMs - monotonicMs - this.#baseMs);
    const driftMs = (monotonicMs - this.#checkedMs) * DRIFT_RATE_MAX;
    this.#checkedMs = monotonicMs;
    if (this.#jump !== undefined) {
      if (Math.abs(byMs) <= this.#toleranceMs) this.#resume('returned');
      else if (this.#jump.byMs < 0 && byMs > 0) this.#pause({ atMs: nowMs - byMs, byMs });
    } else if (!this.#isTrusted) this.#baseMs += byMs;
    else if (Math.abs(byMs) <= CLOCK_JUMP_MS_MAX) this.#baseMs += Math.max(-driftMs, Math.min(driftMs, byMs));
    else this.#pause({ atMs: nowMs - byMs, byMs });
    return this.#jump !== undefined;
  }

  /** Resumes the votes if the operator or the other validators vouch for the clock. Call it once a second. */
  compare(peers: readonly PeerClock[], quorum: number): void {
    const { clock, store, isDevnet } = this.#init;
    if (!this.isPaused()) {
      this.#isTrusted ||= peers.filter(agrees).length + 1 >= quorum;
      return;
    }
    const confirmedMs = store.takeConfirmedMs();
    if (confirmedMs !== undefined && Math.abs(clock.now() - confirmedMs) <= CLOCK_JUMP_MS_MAX)
      return this.#resume('confirmed');
    // A paused validator cannot vouch for the time, because its clock may have jumped for the same reason.
    const voting = peers.filter(({ isPaused }) => !isPaused);
    // This node counts its own clock towards the quorum only if no voting peer disagrees. Nodes of earlier
    // releases never pause, so a voting peer's clock may have jumped too.
    const isUndisputed = (witnesses: readonly PeerClock[]): boolean =>
      witnesses.every(agrees) && witnesses.length + 1 >= quorum;
    if (voting.filter(agrees).length >= quorum || isUndisputed(voting) || (isDevnet && isUndisputed(peers)))
      this.#resume('agreed');
  }

  #pause(jump: ClockJump): void {
    const { store, logger } = this.#init;
    this.#jump = jump;
    this.#toleranceMs = CLOCK_JUMP_MS_MAX;
    store.takeConfirmedMs();
    // Persist only forward jumps. A clock that went back cannot date a block in the future, so it is safe for
    // a restart to end that pause.
    if (jump.byMs > 0) store.save(jump);
    logger.error({ byMs: jump.byMs }, 'clock-jumped-not-voting');
  }

  #resume(reason: 'returned' | 'confirmed' | 'agreed'): void {
    const { store, logger } = this.#init;
    const { nowMs, monotonicMs } = this.#read();
    this.#jump = undefined;
    this.#baseMs = nowMs - monotonicMs;
    this.#isTrusted = true;
    store.save(undefined);
    logger.warn({ reason }, 'clock-accepted');
  }

  #read(): { nowMs: number; monotonicMs: number } {
    const { clock } = this.#init;
    return { nowMs: clock.now(), monotonicMs: monotonicTime(clock) };
  }
}

const agrees = ({ aheadMs }: PeerClock): boolean => Math.abs(aheadMs) <= CLOCK_OFFSET_MS_MAX;
