import type { Model } from '../model.ts';
import type { World } from '../world.ts';

/**
 * An action of an honest user. A step of a script is its name and arguments, such as `refer gp ward full`.
 */
export interface Act {
  /** Relative frequency with which it is drawn when possible, before the swarm applies its own bias. */
  readonly weight: number;
  /** The values of each argument. */
  readonly args: readonly (readonly string[])[];
  /** Whether the manual allows it now. The product must then accept it. */
  when(model: Model, ...args: string[]): unknown;
  /** What it changes, according to the manual. */
  apply(model: Model, ...args: string[]): void;
  /** Performs it through the SDK. `model` is the state before the step. */
  run(world: World, model: Model, ...args: string[]): unknown;
  /** Acts that are added to every swarm that includes this one. */
  readonly needs?: readonly string[];
  /** Whether it concerns no patient, and so can happen before she is known. */
  readonly isGeneral?: true;
  /** Set if no fault is injected: it lets time pass, takes a vote, or cannot be repeated with the same call. */
  readonly isFaultless?: true;
  /**
   * How a restart from an earlier backup affects it. An act without this is not drawn between the backup and
   * the restart.
   */
  readonly afterRestart?: 'lost' | 'repeated';
}

export type Acts = Readonly<Record<string, Act>>;
