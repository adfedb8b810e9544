import { HEIGHT_MAX, INSTITUTIONS_MAX, ADMINISTRATORS_MAX, RULES_VERSION_MAX } from './bounds.ts';
import { ballotFields } from './membership-entry.ts';
import type { Ballot } from './membership-entry.ts';
import { entryCodec, idShape, integerShape, objectShape, remembering } from './shape.ts';
import type { Shape } from './shape.ts';

export const versionShape: Shape<number> = integerShape(1, RULES_VERSION_MAX);

/** A change of the ledger's rules that was decided: `version` from `fromHeight` on, `before` up to there. */
export interface RuleChange {
  version: number;
  fromHeight: number;
  before: number;
}

/** A change of the ledger's rules that was proposed; named by the hash of its transaction. */
export interface RulesProposal extends Ballot {
  version: number;
}

/** `version`: what the members are to be judged by from `fromHeight` on; later when the decision comes too late. */
export interface RulesProposeBody {
  version: number;
  fromHeight: number;
}

export interface RulesBodies {
  'rules.propose': RulesProposeBody;
}

export const RULES_BODY_SHAPES: { readonly [K in keyof RulesBodies]: Shape<RulesBodies[K]> } = {
  'rules.propose': objectShape<RulesProposeBody>({
    version: versionShape,
    fromHeight: integerShape(1, HEIGHT_MAX),
  }),
};

/** Codecs of the state values about the versions of the rules. */
export const RULES_ENTRY = {
  ruleChange: remembering(
    entryCodec<RuleChange>('rules', 64, {
      version: versionShape,
      fromHeight: integerShape(1, HEIGHT_MAX),
      before: versionShape,
    }),
    2,
  ),
  rulesProposal: entryCodec<RulesProposal>('rules-proposal', INSTITUTIONS_MAX * ADMINISTRATORS_MAX * 128, {
    id: idShape,
    version: versionShape,
    ...ballotFields,
  }),
} as const;
