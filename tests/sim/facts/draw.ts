/** Draws one patient's story from a seed. */
import { Random } from '../consensus/random.ts';
import { EVENTS, ROUTE_NAMES, ROUTES, type RouteName } from './entrances.ts';
import { PATIENTS, SUBJECTS, type PatientName } from './people.ts';
import { spell, spellingsOf } from './spell.ts';
import { isPossible, topicOf, type Step, type Story } from './story.ts';
import { isMeasured, TOPICS } from './topics.ts';
import { HOUR_MS } from './wording.ts';

export interface DrawOptions {
  readonly facts?: number | undefined;
  /** Default: all. */
  readonly routes?: readonly RouteName[] | undefined;
  /** Spellings or slots that each fact should have if it can. */
  readonly prefer?: readonly string[] | undefined;
  /** Spellings, slots, routes, topics, kinds, events and subjects to leave out. */
  readonly without?: readonly string[] | undefined;
}

/** Today, this week, a late report, and history. */
const AGES_HOURS = [0, 1, 2, 3, 5, 9, 14, 20, 30, 50, 77, 120, 140, 20 * 24, 130 * 24, 1400 * 24];
const slotOf = (spelling: string): string => spelling.split(':')[0]!;

function drawSpellings(
  random: Random,
  step: Step,
  patient: PatientName,
  { prefer = [], without = [] }: DrawOptions,
): string[] {
  const statement = {
    ...step,
    topic: topicOf(step.fact),
    patient: PATIENTS[patient],
    serial: 1,
    version: 1,
    value: step.value!,
    timeMs: 18e11 - step.hours * HOUR_MS,
    writtenMs: 18e11,
  };
  const isAmong = (names: readonly string[]) => (name: string) =>
    names.includes(name) || names.includes(slotOf(name));
  const known = spellingsOf(step.route).filter((name) => !isAmong(without)(name));
  const slots = random.shuffled([...Map.groupBy(known, slotOf).values()]);
  const preferred = [...Map.groupBy(known.filter(isAmong(prefer)), slotOf).values()];
  const chosen: string[] = [];
  const count = random.pick([0, 1, 2, 2, 3, 3, 4, 5, 6])!;
  // The unit comes first, because it decides which numbers and ranges can be spelled.
  const first = random.chance(0.3) ? known.filter((name) => slotOf(name) === 'unit') : [];
  for (const names of [first, ...preferred, ...slots]) {
    if (!preferred.includes(names) && chosen.length >= count) continue;
    const fitting = random.shuffled(names).find((name) => {
      const spellings = [...chosen, name];
      return (
        !chosen.map(slotOf).includes(slotOf(name)) &&
        spell({ ...statement, spellings }).applied.length === spellings.length
      );
    });
    if (fitting) chosen.push(fitting);
  }
  return chosen;
}

export function drawStory(seed: number, options: DrawOptions = {}): Story {
  const { facts = 50, without = [] } = options;
  const random = new Random(seed);
  const allowed = <T extends string>(names: readonly T[]): T[] =>
    names.filter((name) => !without.includes(name));
  const routes = allowed(options.routes ?? ROUTE_NAMES);
  const topics = TOPICS.filter(({ id, kind }) => allowed([id, kind]).length === 2);
  const patient = random.pick(Object.keys(PATIENTS) as PatientName[])!;
  const histories: Step[][] = [];

  for (let tries = 0; histories.length < facts && tries < 100 * facts; tries++) {
    // The route and the kind come first, so that those with few topics get their turn.
    const route = random.pick(routes)!;
    const subject = random.chance(0.15) ? random.pick(allowed(SUBJECTS))! : 'her';
    const kind = random.pick(
      ROUTES[route].kinds.flatMap((one) => (one === 'result' ? [one, one, one] : one)),
    );
    const topic = random.pick(
      topics.filter((one) => (subject === 'fetus' ? one.id === 'pulse' : one.kind === kind)),
    );
    if (!topic) continue;
    const siblings = histories.flat().filter(({ fact }) => topicOf(fact) === topic);
    const firsts = siblings.filter(({ event }) => event === 'new');
    // Places tell facts apart by their names and values, and a test's results also by their days.
    if (firsts.length >= (isMeasured(topic) && topic.units ? 3 : 1)) continue;
    const history: Step[] = [];
    const unused = () =>
      random.pick(
        topic.values.filter((value) => [...siblings, ...history].every((step) => step.value !== value)),
      );
    const first: Step = {
      event: 'new',
      fact: firsts.length === 0 ? topic.id : `${topic.id}.${firsts.length + 1}`,
      route,
      value: unused(),
      hours: topic.kind === 'message' && random.chance(0.6) ? 0 : random.pick(AGES_HOURS)!,
      subject,
      spellings: [],
    };
    if (!isPossible(first, []) || firsts.some(({ hours }) => Math.abs(hours - first.hours) < 40)) continue;
    history.push({ ...first, spellings: drawSpellings(random, first, patient, options) });
    for (let wanted = random.pick([1, 1, 1, 2, 2, 3, 4])!, i = 0; history.length < wanted && i < 30; i++) {
      const event = random.pick(allowed(EVENTS))!;

      const next: Step = {
        event,
        fact: first.fact,
        route: random.chance(0.5) ? route : random.pick(routes)!,
        value: event === 'correct' || (event === 'stale' && random.chance(0.5)) ? unused() : undefined,
        hours: 0,
        subject: 'her',
        spellings: [],
      };
      if (isPossible(next, history)) history.push(next);
    }
    histories.push(history);
  }

  const turns = random.shuffled(histories.flatMap((history) => history.map(() => history)));
  return { patient, steps: turns.map((history) => history.shift()!) };
}
