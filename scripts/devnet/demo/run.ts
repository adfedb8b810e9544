import { peopleStep } from './step-01-people.ts';
import { assignmentStep } from './step-02-assignment.ts';
import { uploadStep } from './step-03-upload.ts';
import { searchStep } from './step-04-search.ts';
import { shareStep } from './step-05-share.ts';
import { treatmentStep } from './step-06-treatment.ts';
import { scopeStep } from './step-07-scope.ts';
import { studyStep } from './step-08-study.ts';
import { auditStep } from './step-09-audit.ts';
import { newKeysStep } from './step-10-new-keys.ts';
import { revokeStep } from './step-11-revoke.ts';
import { faultsStep } from './step-12-faults.ts';
import { canariesStep } from './step-13-canaries.ts';
import { DemoAssertionError, type DemoStep } from './step.ts';
import type { DemoContext } from './context.ts';

export const DEMO_STEPS: readonly DemoStep[] = [
  peopleStep,
  assignmentStep,
  uploadStep,
  searchStep,
  shareStep,
  treatmentStep,
  scopeStep,
  studyStep,
  auditStep,
  newKeysStep,
  revokeStep,
  faultsStep,
  canariesStep,
];

export type StepOutcome = { number: number; title: string; ms: number } & (
  | { kind: 'passed'; evidence: string[] }
  | { kind: 'inconclusive'; evidence: string[]; unchecked: string }
  | { kind: 'failed'; expected: string; actual: string }
  | { kind: 'skipped'; because: number[] }
);

/**
 * Plays the steps in order. A step is skipped unless the steps that it needs have passed.
 *
 * @param onOutcome called after each step, in order
 */
export async function playSteps(
  demo: DemoContext,
  steps: readonly DemoStep[],
  onOutcome: (outcome: StepOutcome) => void,
): Promise<StepOutcome[]> {
  const outcomes: StepOutcome[] = [];
  for (const step of steps) {
    const because = step.needs.filter(
      (need) => outcomes.find(({ number }) => number === need)?.kind !== 'passed',
    );
    const outcome = because.length > 0 ? skipped(step, because) : await play(demo, step);
    outcomes.push(outcome);
    onOutcome(outcome);
  }
  return outcomes;
}

/** The step's title, with a status marker and an explanation unless it passed. */
export function outcomeText(outcome: StepOutcome, verbose = false): string {
  const [mark, ...details] = verdictLines(outcome);
  if (verbose && 'evidence' in outcome)
    details.push(...outcome.evidence, `This step took ${(outcome.ms / 1000).toFixed(1)} s.`);
  return [`${String(outcome.number).padStart(2)}. ${mark}${outcome.title}`, ...details].join('\n      ');
}

function verdictLines(outcome: StepOutcome): [mark: string, ...details: string[]] {
  switch (outcome.kind) {
    case 'passed':
      return [''];
    case 'inconclusive':
      return ['INCONCLUSIVE: ', outcome.unchecked];
    case 'failed':
      return ['FAILED: ', `Expected ${outcome.expected}; got ${outcome.actual}.`];
    case 'skipped':
      return ['SKIPPED: ', `It depends on step ${outcome.because.join(' and step ')}.`];
  }
}

async function play(demo: DemoContext, step: DemoStep): Promise<StepOutcome> {
  const begun = performance.now();
  const base = { number: step.number, title: step.title };
  try {
    const { evidence, unchecked } = await step.run(demo);
    const result = { ...base, evidence, ms: performance.now() - begun };
    return unchecked === undefined
      ? { ...result, kind: 'passed' }
      : { ...result, kind: 'inconclusive', unchecked };
  } catch (error) {
    demo.signal.throwIfAborted();
    const [expected, actual] =
      error instanceof DemoAssertionError
        ? [error.expected, error.actual]
        : ['the step to finish', error instanceof Error ? error.message : 'an unknown failure'];
    return { ...base, kind: 'failed', expected, actual, ms: performance.now() - begun };
  }
}

function skipped(step: DemoStep, because: number[]): StepOutcome {
  return { number: step.number, title: step.title, kind: 'skipped', because, ms: 0 };
}
