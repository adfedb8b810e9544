/** Runs a script in a new world, and applies each step to the model as well. */
import { ClientError } from '#client/sdk';
import { ACTS } from './acts/index.ts';
import { DOCTORS, FAMILY } from './cast.ts';
import { copiesOf } from './checks/copies.ts';
import { Failure, mustWork } from './checks/failure.ts';
import { Hoards } from './checks/secrecy.ts';
import { withFault } from './faults.ts';
import { Model, NEWEST_RULES } from './model.ts';
import { advance, participantsOf, type Script, type Step } from './script.ts';
import { World } from './world.ts';

export interface Outcome {
  /** The steps that were played, up to the one that failed. */
  readonly script: Script;
  readonly days: number;
  readonly failure?: Failure;
}

export interface PlayOptions {
  /** Whether to run `closingSteps` afterwards. */
  readonly isClosing?: boolean;
  readonly onStep?: (step: Step, model: Model) => void;
  /** Called with the world before the first step, so that a test can inject a fault. */
  readonly tamper?: (world: World) => void;
}

export async function play(
  script: Script,
  { isClosing = true, onStep, tamper }: PlayOptions = {},
): Promise<Outcome> {
  using world = await World.open(script.rules);
  tamper?.(world);
  const hoards = new Hoards(world);
  const steps: Step[] = [];
  let model = new Model(script.rules);

  async function take(step: Step): Promise<void> {
    const [before, after] = [model, advance(model, step)];
    if (!after) return;
    steps.push(step);
    onStep?.(step, before);
    await mustWork(perform(world, before, after, step), `${step.name} is refused`);
    copiesOf(world).follow(before, after);
    model = after;
    hoards.collect(model);
    hoards.check(model);
  }

  async function close(): Promise<void> {
    for (const doctor of DOCTORS) await take({ name: 'merge', args: [doctor] });
    for (const step of closingSteps(() => model)) await take(step);
    for (const device of ['new', 'warm']) await take({ name: 'check-work', args: [device] });
    if (model.isClosed) for (const step of stepsAfterClosure(() => model)) await take(step);
  }

  try {
    for (const step of script.steps) {
      // An erasure would hide whatever had gone wrong before it.
      if (isClosing && step.name === 'erase-person') await close();
      await take(step);
    }
    if (isClosing) await close();
    for (const team of isClosing ? model.archives.keys() : []) await take({ name: 'collect', args: [team] });
    if (model.isLiving) await hoards.pryBoxes(model);
    hoards.check(model);
    return { script: { ...script, steps }, days: model.day };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { script: { ...script, steps }, days: model.day, failure: error };
  }
}

async function perform(world: World, before: Model, after: Model, step: Step): Promise<void> {
  const run = async (): Promise<unknown> => await ACTS[step.name]!.run(world, before, ...step.args);
  const participants = participantsOf(step);
  for (const name of participants) await world.as(name);
  world.hadFault ||= Boolean(step.fault);
  try {
    await (step.fault ? withFault(world, { before, after, step }, run) : run());
  } catch (error) {
    // A user who lacks keys may be refused. She then asks her colleagues for help and retries.
    if (!(error instanceof ClientError) || !participants.some((name) => before.isBehind(name))) throw error;
    await askForKeys(world, before);
    await run();
  }
}

async function askForKeys(world: World, model: Model): Promise<void> {
  for (const [team, { leads }] of model.teams) await world.repairTeamKey(team, [...leads]);
  for (const name of model.registered)
    if (model.readsAll(name) && !model.isBehind(name))
      await (await world.as(name)).care.renewKeys(world.patient);
}

/**
 * Checks everybody. If somebody may still lack keys, the key holders act and that person is checked again.
 */
function* closingSteps(current: () => Model): Generator<Step> {
  const check = (name: string, device: string): Step => ({ name: 'check', args: [name, device] });
  const people = [...current().registered];
  for (const name of people) yield check(name, 'new');
  // Repeat the check on existing devices only for people with access. A search by anybody else, with outdated
  // keys, tries every month since 1900, so it runs only when a script asks for it.
  for (const name of people)
    if (current().scopeOf(name) || current().shares.has(name)) yield check(name, 'warm');
  const behind = people.filter((name) => current().scopeOf(name) && current().isBehind(name));
  if (behind.length === 0) return;
  for (const name of people) yield { name: 'sign-in', args: [name] };
  const writer = people.find((name) => current().readsAll(name) && !current().isBehind(name));
  if (writer && behind.some((name) => current().behind.has(name)))
    yield { name: 'write', args: [writer, 'lab'] };
  for (const name of behind) yield check(name, 'new');
}

/** Checks that a closed record can still be read and reopened once all temporary care has expired. */
function* stepsAfterClosure(current: () => Model): Generator<Step> {
  yield { name: 'wait', args: ['100'] };
  for (let { rules } = current(); rules < NEWEST_RULES; rules++) yield { name: 'vote', args: [] };
  for (const name of DOCTORS) yield { name: 'wake', args: [name] };
  for (const name of current().registered)
    if (current().readsAll(name)) yield { name: 'check', args: [name, 'new'] };
  for (const name of [...DOCTORS, ...FAMILY]) yield { name: 'reopen', args: [name] };
}
