/**
 * Generates a script from a seed, using only the model. This is swarm testing (Groce et al., ISSTA 2012):
 * each lifetime uses only a subset of the acts, faults and people. If all were enabled, one act would nearly
 * always repair a fault before another could expose it, and the same people would seldom interact twice.
 */
import { Random } from '../consensus/random.ts';
import { ACTS } from './acts/index.ts';
import { PEOPLE, TEAM_NAMES, TEAMS } from './cast.ts';
import { FAULTS } from './faults.ts';
import { Model, NEWEST_RULES, OLDEST_RULES } from './model.ts';
import { advance, isInSeason, mayStrike, type Script, type Step } from './script.ts';

export const FEATURES = [...Object.keys(ACTS), ...Object.keys(FAULTS)];
/** Acts that every lifetime needs in order to detect anything. */
const ESSENTIAL = ['check', 'write'];
const BEGINNINGS = ['register', 'register', 'enrol', 'enrol', 'enrol-stay'];
const ATTEMPTS_MAX = 50;

interface Swarm {
  readonly acts: readonly { name: string; weight: number; choices: string[][] }[];
  readonly beginsUnderRules: number;
  readonly faults: readonly string[];
  readonly faultChance: number;
  /** The probability that a person affected by a step is checked right after it. */
  readonly checkChance: number;
}

export interface DrawOptions {
  /** The acts and faults to use. By default each seed chooses its own. */
  readonly features?: readonly string[] | undefined;
  readonly without?: readonly string[] | undefined;
  readonly steps?: number | undefined;
  /** The version with which the network is founded. */
  readonly rules?: number | undefined;
  /** Founds the network one version earlier, and votes for the newest halfway through. */
  readonly votesHalfway?: boolean | undefined;
}

export function drawScript(
  seed: number,
  {
    features,
    without = [],
    steps: length = 30,
    votesHalfway,
    rules: chosenRules = votesHalfway ? NEWEST_RULES - 1 : undefined,
  }: DrawOptions = {},
): Script {
  const random = new Random(seed);
  const swarm = drawSwarm(random, features, votesHalfway ? [...without, 'vote'] : without);
  const canVote = swarm.acts.some(({ name }) => name === 'vote');
  const isOld = random.chance(canVote ? 0.9 : features ? 0 : 0.2);
  const rules = chosenRules ?? (isOld ? random.between(OLDEST_RULES, NEWEST_RULES - 1) : NEWEST_RULES);
  const steps: Step[] = [];
  let model = new Model(rules);
  const take = (step: Step): boolean => {
    const after = advance(model, step);
    if (after) steps.push(step);
    model = after ?? model;
    return after !== undefined;
  };
  for (let attempt = 0; steps.length < length && attempt < length * ATTEMPTS_MAX; attempt++) {
    if (votesHalfway && steps.length >= length / 2) take({ name: 'vote', args: [] });
    const step = drawStep(random, swarm, model);
    if (!step || model.patient === 'erased') break;
    // Congestion commits hundreds of blocks, which would dominate the run time if it came often.
    if (isCongested(step) && steps.some(isCongested)) continue;
    const before = model;
    if (!take(step) || step.name === 'check' || !random.chance(swarm.checkChance)) continue;
    const concerned = PEOPLE.filter(
      (name) => step.args.includes(name) || before.scopeOf(name) !== model.scopeOf(name),
    );
    take({ name: 'check', args: [random.pick(concerned) ?? 'pat', random.pick(['warm', 'new'])!] });
  }
  // An erasure ends a lifetime, so it is seldom drawn as an ordinary step.
  if (swarm.acts.some(({ name }) => name === 'erase-person') && random.chance(0.5))
    take({ name: 'erase-person', args: [] });
  return { rules, steps };
}

const isCongested = ({ fault }: Step): boolean => fault?.name === 'congestion';

function drawSwarm(
  random: Random,
  features: readonly string[] | undefined,
  without: readonly string[],
): Swarm {
  const share = 0.15 + 0.35 * random.fraction();
  const names = new Set([...ESSENTIAL, ...(features ?? FEATURES.filter(() => random.chance(share)))]);
  if (!features || !BEGINNINGS.some((name) => names.has(name))) {
    for (const name of BEGINNINGS) names.delete(name);
    names.add(random.pick(BEGINNINGS)!);
  }
  if (!features && random.chance(0.6)) names.add('wait');
  // A Set's iterator also visits the items that are added during iteration.
  for (const name of names) for (const needed of ACTS[name]?.needs ?? []) names.add(needed);
  for (const name of without) names.delete(name);

  const enrolling = [names.has('enrol') && 'practice', names.has('enrol-stay') && 'ward'];
  const teamChance = random.pick([0.1, 0.5, 0.8])!;
  // An archive can get a wrong entry only from a doctor who is in two teams.
  const needed = [...enrolling, ...(names.has('archive') ? ['practice', 'clinic'] : [])];
  const teams = TEAM_NAMES.filter((team) => needed.includes(team) || random.chance(teamChance));
  const founders = teams.flatMap((team) => [...TEAMS[team]!.leads, ...TEAMS[team]!.members]);
  const absent = new Set([
    ...TEAM_NAMES.filter((team) => !teams.includes(team)),
    ...PEOPLE.filter((name) => name !== 'pat' && !founders.includes(name) && random.chance(0.35)),
  ]);
  const acts = Object.entries(ACTS)
    .filter(([name]) => names.has(name))
    .map(([name, { weight, args }]) => ({
      name,
      // A write repairs most faults, so some lifetimes have very few writes.
      weight: weight * random.pick(name === 'write' ? [0.1, 0.3, 1, 1] : [0.5, 1, 1, 3])!,
      choices: combinations(args.map((values) => values.filter((value) => !absent.has(value)))),
    }));
  return {
    acts,
    beginsUnderRules: names.has('enrol') ? 4 : names.has('enrol-stay') ? 5 : 0,
    faults: Object.keys(FAULTS).filter((name) => names.has(name)),
    faultChance: random.pick([0.1, 0.25, 0.5])!,
    checkChance: random.pick([0, 0.15, 0.4])!,
  };
}

function drawStep(random: Random, swarm: Swarm, model: Model): Step | undefined {
  const possible = swarm.acts
    .filter(({ name }) => isInSeason(model, name))
    .map((act) => ({ ...act, choices: act.choices.filter((args) => ACTS[act.name]!.when(model, ...args)) }))
    .filter(({ choices }) => choices.length > 0);
  // Older rules may not support the lifetime's chosen first steps, so fall back to a plain registration.
  if (model.patient === 'unknown' && model.rules < swarm.beginsUnderRules)
    return { name: 'register', args: [] };
  let point = random.fraction() * possible.reduce((sum, { weight }) => sum + weight, 0);
  const act = possible.find(({ weight }) => (point -= weight) < 0);
  if (!act) return undefined;
  const args = drawArguments(random, model, act.choices);
  const fault = random.chance(swarm.faultChance) && random.pick(swarm.faults);
  if (!fault || !mayStrike(fault, act.name)) return { name: act.name, args };
  const writers = PEOPLE.filter((name) => model.scopeOf(name));
  const choose = (values: readonly string[]): string =>
    random.pick(values === PEOPLE ? writers : values) ?? 'pat';
  return { name: act.name, args, fault: { name: fault, args: FAULTS[fault]!.args.map(choose) } };
}

/**
 * Picks an act's arguments. It prefers an actor who lacks some keys, and then one who distributes keys,
 * because missing keys cause bugs mainly when their absence is passed on to others.
 */
function drawArguments(random: Random, model: Model, choices: readonly string[][]): string[] {
  const isLead = (name: string): boolean => [...model.teams.values()].some(({ leads }) => leads.has(name));
  for (const isPreferred of [
    (name: string) => model.isBehind(name),
    (name: string) => isLead(name) || model.isKeyHolder(name),
  ]) {
    const preferred = choices.filter(([actor = '']) => isPreferred(actor));
    if (preferred.length > 0 && random.chance(0.6)) return random.pick(preferred)!;
  }
  return random.pick(choices)!;
}

const combinations = (lists: readonly (readonly string[])[]): string[][] =>
  lists.reduce<string[][]>(
    (all, values) => all.flatMap((some) => values.map((value) => [...some, value])),
    [[]],
  );
