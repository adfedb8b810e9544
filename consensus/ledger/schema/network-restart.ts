/** A restart by agreement, which lets a network continue after it has lost more votes than it can tolerate. */
import { TERM_MAX } from '../../block.ts';
import { INSTITUTIONS_MAX } from '../bounds.ts';
import { idShape, integerShape, listShape, objectShape } from '../shape.ts';
import { at, type Get } from './entry.ts';
import { heightShape, SMALL, timeShape } from './field.ts';
import { kind, type BodyOf } from './kind.ts';
import { RULES } from './rule-versions.ts';

/** Number of recent restarts that the state lists. The blocks keep all of them. */
export const RESTARTS_KEPT_MAX = 64;

const termShape = integerShape(1, TERM_MAX);

export const RESTART_KINDS = {
  'network.restart': kind({
    by: ['administrator'],
    priority: true,
    since: RULES.networkRestart,
    body: {
      term: termShape,
      /** Height and hash of the last block that is kept. */
      height: heightShape,
      hash: idShape,
      /**
       * The id of the vote journal on the sender's node, so that an old approval cannot let the node vote
       * after it has lost that journal.
       */
      journal: idShape,
    },
  }),
};
export type NetworkRestartBody = BodyOf<(typeof RESTART_KINDS)['network.restart']>;

/** One restart. Whatever was certified after block `height` and before `timeMs` is no longer on the ledger. */
export interface NetworkRestart {
  readonly term: number;
  readonly height: number;
  /** Time of the first block after the restart. */
  readonly timeMs: number;
}

export const RESTART_STATE = {
  /** Institutions that approved a term for the block after `height`. */
  restartApprovals: at<[term: number]>('restart-approvals', 1).holds(SMALL, {
    height: heightShape,
    institutions: listShape(idShape, 1, INSTITUTIONS_MAX),
  }),
  networkRestarts: at<[]>('network-restarts', 0).holds(SMALL, {
    restarts: listShape(
      objectShape<NetworkRestart>({ term: termShape, height: heightShape, timeMs: timeShape }),
      1,
      RESTARTS_KEPT_MAX,
    ),
  }),
};

/** The network's restarts, oldest first. */
export const readNetworkRestarts = (get: Get): readonly NetworkRestart[] =>
  RESTART_STATE.networkRestarts.read(get)?.restarts ?? [];
