/** Draws one patient's story from a seed. */
import { Random } from '../consensus/random.ts';
import { EVENTS, ROUTE_NAMES, ROUTES, type RouteName } from './entrances.ts';
import { Model } from './model.ts';
import { PATIENTS, SUBJECTS, type PatientName } from './people.ts';
import { spellingsOf } from './spell.ts';
import { isPossible, mayFollow, topicOf, type Step, type Story } from './story.ts';
import { isMeasured, TOPICS } from './topics.ts';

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

/** A format with few routes has as many spellings as FHIR, which has eight. */
const WEIGHTS: Partial<Record<RouteName, number>> = {
  hl7: 4,
  'hl7-file': 2,
  table: 3,
  'cda-file': 2,
  form: 2,
};

/** Each spelling that is drawn changes what at least one step of the history sends. */
function drawSpellings(
  random: Random,
  [first, ...later]: readonly [Step, ...Step[]],
  patient: PatientName,
  { prefer = [], without = [] }: DrawOptions,
): string[] {
  function rehearse(spellings: readonly string[]) {
    const model = new Model(PATIENTS[patient], () => 18e11);
    const sent = [{ ...first, spellings }, ...later].map((step) => {
      const spelled = model.spell(step)!;
      model.accept(step, spelled.wording);
      return spelled;
    });
    const { applied, wording } = sent[0]!;
    return {
      fits: applied.length === spellings.length && later.every((step) => mayFollow(step, spellings)),
      doubts: wording.doubts.size,
      texts: sent.map(({ draft, wording: { author, person } }) => JSON.stringify([draft, author, person])),
    };
  }
  const isAmong = (names: readonly string[]) => (name: string) =>
    names.includes(name) || names.includes(slotOf(name));
  const known = random.shuffled(spellingsOf(first.route).filter((name) => !isAmong(without)(name)));
  const preferred = known.filter(isAmong(prefer));
  // The unit comes first, because it decides which numbers and ranges can be spelled. The slots of later events come
  // next, because few histories have a use for them.
  const early = ['unit', 'withdrawal', 'end', 'status'].filter(() => random.chance(0.4));
  const count = random.pick([0, 2, 3, 4, 5, 6, 8, 10])!;
  // A doubt lets a place say that it does not know, which would hide the effect of the other spellings.
  const doubtsMax = random.pick([0, 0, 0, 1, 1, 2])!;
  const chosen: string[] = [];
  let { texts } = rehearse(chosen);
  for (const name of [...known.filter(isAmong(early)), ...preferred, ...known]) {
    const isPreferred = preferred.includes(name);
    if (chosen.map(slotOf).includes(slotOf(name)) || (!isPreferred && chosen.length >= count)) continue;
    const next = rehearse([...chosen, name]);
    if (!next.fits || next.texts.join() === texts.join() || (!isPreferred && next.doubts > doubtsMax))
      continue;
    chosen.push(name);
    ({ texts } = next);
  }
  return chosen;
}

export function drawStory(seed: number, options: DrawOptions = {}): Story {
  const { facts = 50, without = [] } = options;
  const random = new Random(seed);
  const allowed = <T extends string>(names: readonly T[]): T[] =>
    names.filter((name) => !without.includes(name));
  const routes = allowed(options.routes ?? ROUTE_NAMES).flatMap((name) =>
    Array<RouteName>(WEIGHTS[name] ?? 1).fill(name),
  );
  const topics = TOPICS.filter(({ id, kind }) => allowed([id, kind]).length === 2);
  const patient = random.pick(Object.keys(PATIENTS) as PatientName[])!;
  const histories: Step[][] = [];

  for (let tries = 0; histories.length < facts && tries < 100 * facts; tries++) {
    // The route and the kind come first, so that those with few topics get their turn.
    // Most notes and messages are typed in the chart, where their order decides what is shown.
    const isTyped = random.chance(0.15);
    const route = random.pick(routes.filter((one) => !isTyped || ROUTES[one].source === 'chart'));
    if (!route) continue;
    const subject = random.chance(0.15) ? random.pick(allowed(SUBJECTS))! : 'her';
    const kind = random.pick(
      isTyped
        ? ['note', 'message', 'message']
        : ROUTES[route].kinds.flatMap((one) => (one === 'result' ? [one, one, one] : one)),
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
      hours: isTyped || (topic.kind === 'message' && random.chance(0.3)) ? 0 : random.pick(AGES_HOURS)!,
      subject,
      spellings: [],
    };
    if (!isPossible(first, []) || firsts.some(({ hours }) => Math.abs(hours - first.hours) < 40)) continue;
    history.push(first);
    for (let wanted = random.pick([1, 1, 1, 2, 2, 3, 3, 4])!, i = 0; history.length < wanted && i < 30; i++) {
      const event = random.pick(allowed(EVENTS))!;
      const next: Step = {
        event,
        fact: first.fact,
        route: event === 'review' ? 'form' : random.chance(0.6) ? route : random.pick(routes)!,
        value: event === 'correct' || (event === 'stale' && random.chance(0.5)) ? unused() : undefined,
        hours: 0,
        subject: 'her',
        spellings: [],
      };
      if (isPossible(next, history)) history.push(next);
    }
    const spellings = drawSpellings(random, [first, ...history.slice(1)], patient, options);
    histories.push(history.with(0, { ...first, spellings }));
  }

  const turns = random.shuffled(histories.flatMap((history) => history.map(() => history)));
  return { patient, steps: turns.map((history) => history.shift()!) };
}
