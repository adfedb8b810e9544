import type { NetworkRestart } from '#consensus/ledger';

/** A block on the present chain or on a branch that a restart has abandoned. */
export interface Position {
  readonly term: number;
  readonly height: number;
}

/** Whether one position comes after another. A later term wins even at a lower height. */
export const isLater = (one: Position, other: Position): boolean =>
  (one.term - other.term || one.height - other.height) > 0;

/**
 * Whether a restart has abandoned the block at this position, so that the current chain has a block of
 * another term at its height.
 */
export const isAbandoned = ({ term, height }: Position, restarts: readonly NetworkRestart[]): boolean =>
  term !== (restarts.findLast((restart) => restart.height < height)?.term ?? 0);
