import type { Model } from '../model.ts';
import type { World } from '../world.ts';

/**
 * An action of an honest user. A step of a script is its name and arguments, such as `refer gp ward full`.
 */
export interface Act {
  /**
   * The relative frequency with which this act is drawn when it is allowed. Each lifetime also applies its
   * own random bias.
   */
  readonly weight: number;
  /** The possible values of each argument. */
  readonly args: readonly (readonly string[])[];
  /** Whether the manual allows this act now. If so, the product must accept it. */
  when(model: Model, ...args: string[]): unknown;
  /** Applies the act to the model, as the manual describes it. */
  apply(model: Model, ...args: string[]): void;
  /** Performs the act through the SDK. `model` is the state before the step. */
  run(world: World, model: Model, ...args: string[]): unknown;
  /** Other acts that must be enabled in any lifetime that enables this one. */
  readonly needs?: readonly string[];
  /** Set if the act concerns no patient, and so can happen before the patient exists. */
  readonly isGeneral?: true;
  /**
   * Set if no fault may be injected, because the act lets time pass, takes a vote, or cannot be repeated with
   * the same call.
   */
  readonly isFaultless?: true;
  /**
   * How a restart from an earlier backup affects the act. Acts without this field are not drawn between the
   * backup and the restart.
   */
  readonly afterRestart?: 'lost' | 'repeated';
}

export type Acts = Readonly<Record<string, Act>>;
