import type { ValidatorSet } from '../../../block.ts';
import { equivocationOf, falseConversionOf, falseUnlockOf, type Fault } from '../../evidence.ts';
import { validatorsAt } from '../../membership.ts';
import { readEvidence, STATE, type EvidenceEntry } from '../../schema/index.ts';
import { append, refuse, require, type Outcome, type Rule, type Run } from '../rule.ts';

/** Records two conflicting votes of a validator. There is no automatic penalty; the members decide what to do. */
const reportEquivocation: Rule<'evidence.equivocation'> = (run, { body }) => {
  const { backend, state, context } = run;
  const setAt = (height: number): ValidatorSet => validatorsAt(state.get, height);
  return record(run, 'equivocation', equivocationOf(backend, context.chainId, setAt, body.votes));
};

/** Records a signed conversion that does not match the grant's commitments. */
const reportProxy: Rule<'evidence.proxy'> = (run, { body }) => {
  const fault = falseConversionOf(run.backend, run.state.get, run.context.chainId, body);
  return record(run, 'proxy', fault);
};

const reportUnlock: Rule<'evidence.unlock'> = (run, { body }) => {
  const fault = falseUnlockOf(run.backend, run.state.get, run.context.chainId, run.sender.id, body);
  return record(run, 'proxy', fault);
};

function record(run: Run, kind: EvidenceEntry['kind'], fault: Fault | undefined): Outcome {
  const { state, sender, context, hash } = run;
  if (fault === undefined) refuse('evidence-invalid');
  const { node, slot } = fault;
  require(readEvidence(state.get, node, slot) === undefined, 'evidence-known');
  const entry = { node, kind, reporter: sender.id, transaction: hash, height: context.height };
  STATE.evidence.write(state, node, slot, entry);
  append(state, 'evidence-of', node, hash);
  return { patient: null, audit: null };
}

export const EVIDENCE_RULES = {
  'evidence.equivocation': reportEquivocation,
  'evidence.proxy': reportProxy,
  'evidence.unlock': reportUnlock,
};
