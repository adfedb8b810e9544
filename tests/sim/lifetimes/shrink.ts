/** Removes steps and faults from a failing script for as long as it fails in the same way (delta debugging). */
import { withoutNeedless } from './delta.ts';
import { play, type Outcome, type PlayOptions } from './lifetime.ts';
import { NEWEST_RULES } from './model.ts';
import { allowedPart, formatScript, type Script } from './script.ts';

export async function shrink(failed: Outcome, options: PlayOptions = {}): Promise<Outcome> {
  let best = failed;
  const tried = new Set<string>();

  async function attempt(change: Partial<Script>): Promise<boolean> {
    const script = allowedPart({ ...best.script, ...change });
    const text = formatScript(script);
    // The model can rule out most candidate scripts without running them, because their failing step is no
    // longer allowed.
    if (tried.has(text) || script.steps.at(-1)?.name !== best.script.steps.at(-1)!.name) return false;
    tried.add(text);
    const outcome = await play(script, { ...options, isClosing: false });
    if (outcome.failure?.kind !== failed.failure!.kind) return false;
    best = outcome;
    return true;
  }

  const steps = () => best.script.steps;
  await attempt({ steps: steps().filter(({ name }, i) => name !== 'check' || i === steps().length - 1) });
  await attempt({ steps: steps().map((step) => ({ ...step, fault: undefined })) });
  // Keys are random even for a fixed seed, so a failure may not be reproducible. Shrinking such a failure
  // would only waste time.
  if (best === failed && !(await attempt({}))) return failed;
  await withoutNeedless(steps, (fewer) => attempt({ steps: fewer }), 1);
  for (let i = 0; i < steps().length; i++)
    if (steps()[i]!.fault) await attempt({ steps: steps().with(i, { ...steps()[i]!, fault: undefined }) });
  if (best.script.rules < NEWEST_RULES) await attempt({ rules: NEWEST_RULES });
  return best;
}
