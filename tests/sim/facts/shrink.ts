/** Shortens a failing story for as long as one place still shows the same fault to the same reader. */
import { withoutNeedless } from '../lifetimes/delta.ts';
import { play, type Finding, type PlayOptions } from './play.ts';
import { formatStory, possibleSteps, topicOf, type Step, type Story } from './story.ts';

export async function shrink(
  story: Story,
  finding: Finding,
  options: PlayOptions = {},
): Promise<{ story: Story; finding: Finding }> {
  let best = { story, finding };
  const tried = new Set([formatStory(story)]);
  const { fault, fact, place } = finding;

  async function attempt(change: Partial<Story>): Promise<boolean> {
    const changed = { ...best.story, ...change };
    const next = { ...changed, steps: possibleSteps(changed.steps) };
    const text = formatStory(next);
    if (tried.has(text) || next.steps.length === 0) return false;
    tried.add(text);
    const { findings } = await play(next, { ...options, only: finding });
    const same = findings.find(
      (one) =>
        one.fault === fault && one.place === place && (fault === 'crash' || one.fact.name === fact.name),
    );
    if (same) best = { story: next, finding: same };
    return same !== undefined;
  }

  const steps = (): readonly Step[] => best.story.steps;
  const own = (): number => steps().findIndex((step) => step.fact === fact.name);
  const change = (i: number, step: Partial<Step>) =>
    attempt({ steps: steps().with(i, { ...steps()[i]!, ...step }) });

  // Most faults need only the fact itself, or its kind.
  for (const isKept of [
    (step: Step) => step.fact === fact.name,
    (step: Step) => topicOf(step.fact) === fact.topic,
    (step: Step) => topicOf(step.fact).kind === fact.topic.kind,
  ])
    if (await attempt({ steps: steps().filter(isKept) })) break;
  await withoutNeedless(steps, (fewer) => attempt({ steps: fewer }));
  for (let i = 0; i < steps().length; i++)
    if (!(await change(i, { spellings: [] })))
      await withoutNeedless(
        () => steps()[i]!.spellings,
        (spellings) => change(i, { spellings }),
      );
  if (own() >= 0 && steps()[own()]!.hours > 24) await change(own(), { hours: 2 });
  await attempt({ patient: 'helen' });
  return best;
}
