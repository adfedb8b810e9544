import type { Model } from '../model.ts';
import type { World } from '../world.ts';

/** Something that honest people do. A step of a script is its name and arguments, such as `refer gp ward full`. */
export interface Act {
  /** How often it is drawn when it is possible, before the swarm's own bias. */
  readonly weight: number;
  /** The values of each argument. */
  readonly args: readonly (readonly string[])[];
  /** Whether the manual allows it now. The product must then accept it. */
  when(model: Model, ...args: string[]): unknown;
  /** What it changes, according to the manual. */
  apply(model: Model, ...args: string[]): void;
  /** Does it through the SDK. `model` is the one from before the step. */
  run(world: World, model: Model, ...args: string[]): unknown;
  /** The acts that join every swarm which has this one. */
  readonly needs?: readonly string[];
  /** Whether it concerns no patient, and so can happen before she is known. */
  readonly isGeneral?: true;
  /** Set if no fault is injected: it lets time pass, takes a vote, or cannot be repeated with the same call. */
  readonly isFaultless?: true;
  /** What a restart from an earlier backup does to it. An act without this is not drawn between the two. */
  readonly afterRestart?: 'lost' | 'repeated';
}

export type Acts = Readonly<Record<string, Act>>;
