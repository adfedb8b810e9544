/** Draws one patient's story from a seed. */
import { Random } from '../consensus/random.ts';
import { EVENTS, isPatientAct, ROUTE_NAMES, ROUTES, type Event, type RouteName } from './entrances.ts';
import { Model } from './model.ts';
import { PATIENTS, SUBJECTS, type PatientName, type Subject } from './people.ts';
import { spellingsOf } from './spell.ts';
import { isPossible, mayFollow, topicOf, type Step, type Story } from './story.ts';
import { isListed, isMeasured, TOPICS, type Topic } from './topics.ts';

export interface DrawOptions {
  readonly facts?: number | undefined;
  /** Default: all. */
  readonly routes?: readonly RouteName[] | undefined;
  /** Spellings or slots that each fact should have if it can. */
  readonly prefer?: readonly string[] | undefined;
  /** Spellings, slots, routes, topics, kinds, events and subjects to leave out, and `twins`. */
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
  const early = [
    ...['unit', 'withdrawal', 'end', 'status', 'drug', 'drug:referenced'].filter(() => random.chance(0.4)),
    ...['pieces', 'part', 'name'].filter(() => random.chance(0.3)),
  ];
  const count = first.spellings.length + random.pick([0, 2, 3, 4, 5, 6, 8, 10])!;
  // A doubt lets a place say that it does not know, which would hide the effect of the other spellings.
  const doubtsMax = random.pick([0, 0, 0, 1, 1, 2])!;
  const chosen = [...first.spellings];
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

/** The spellings under which two near facts could not be told apart, or put in order. */
const BLURRING = ['time:day', 'state', 'part'];
/** A failed sample has no value to flag. */
const OF_VALUES = ['flag', 'interpretation', 'comment', 'value', 'type', 'range-text'];

class StoryDrawer {
  readonly patient: PatientName;
  readonly histories: Step[][] = [];
  readonly #random: Random;
  readonly #options: DrawOptions;
  readonly #routes: readonly RouteName[];
  readonly #topics: readonly Topic[];

  constructor(random: Random, options: DrawOptions) {
    this.#random = random;
    this.#options = options;
    this.#routes = this.#allowed(options.routes ?? ROUTE_NAMES).flatMap((name) =>
      Array<RouteName>(WEIGHTS[name] ?? 1).fill(name),
    );
    this.#topics = TOPICS.filter(({ id, kind }) => this.#allowed([id, kind]).length === 2);
    this.patient = random.pick(Object.keys(PATIENTS) as PatientName[])!;
  }

  /** Tries to add a fact. It may have near twins, and the patient may act on it. */
  addFact(): void {
    const random = this.#random;
    const act = random.chance(0.25) ? random.pick(this.#allowed(EVENTS).filter(isPatientAct)) : undefined;
    const first = this.#drawFirst(act);
    if (!first) return;
    const topic = topicOf(first.fact);
    const hasTwins =
      act !== 'undo' &&
      first.subject === 'her' &&
      topic.kind !== 'message' &&
      this.#allowed(['twins']).length > 0 &&
      !['cda', 'device'].includes(ROUTES[first.route].format) &&
      random.chance(act === 'withhold' || (topic.kind === 'result' && !topic.units) ? 0.7 : 0.25);
    const history = this.#drawHistory(first, { act, hasTwins });
    this.histories.push(history);
    if (!hasTwins) return;
    const twin = this.#drawTwin(first);
    if (!twin) return;
    // A repeat prescription may follow after she has withheld the first one, and even erased it.
    if (act !== 'withhold' || !isListed(topic)) return void this.histories.push(twin);
    history.push(...twin);
    const erasure = { ...this.#later(first, 'erase'), route: 'sdk' as const };
    const third = random.chance(0.5) && this.#allowed(['erase']).length > 0 && this.#drawTwin(first);
    if (
      third &&
      isPossible(
        erasure,
        history.filter(({ fact }) => fact === first.fact),
      )
    )
      history.push(erasure, ...third);
  }

  #allowed<T extends string>(names: readonly T[]): T[] {
    return names.filter((name) => !this.#options.without?.includes(name));
  }

  #stepsOf(topic: Topic): Step[] {
    return this.histories.flat().filter(({ fact }) => topicOf(fact) === topic);
  }

  /** Places tell facts apart by their names and values. */
  #unusedValue(topic: Topic, history: readonly Step[] = []): string | undefined {
    const used = [...this.#stepsOf(topic), ...history].map(({ value }) => value);
    return this.#random.pick(topic.values.filter((value) => !used.includes(value)));
  }

  #newFact(topic: Topic, route: RouteName, hours: number, subject: Subject): Step {
    const count = this.#stepsOf(topic).filter(({ event }) => event === 'new').length;
    const fact = count === 0 ? topic.id : `${topic.id}.${count + 1}`;
    return { event: 'new', fact, route, value: this.#unusedValue(topic), hours, subject, spellings: [] };
  }

  #later({ fact, route }: Step, event: Event): Step {
    return { event, fact, route, value: undefined, hours: 0, subject: 'her', spellings: [] };
  }

  #drawFirst(act: Event | undefined): Step | undefined {
    const random = this.#random;
    // The route and the kind come first, so that those with few topics get their turn.
    // Most notes and messages are typed in the chart, where their order decides what is shown.
    const isTyped = !act && random.chance(0.15);
    const isFitting = (route: RouteName): boolean =>
      act === 'undo'
        ? /file|table/.test(route) && (route === 'fhir-file' || random.chance(0.4))
        : !isTyped || ROUTES[route].source === 'chart';
    const route = random.pick(this.#routes.filter(isFitting));
    if (!route) return undefined;
    const subject = !act && random.chance(0.15) ? random.pick(this.#allowed(SUBJECTS))! : 'her';
    // Patients act on their medicines above all.
    const kind =
      act && ROUTES[route].kinds.includes('medicine') && random.chance(0.6)
        ? 'medicine'
        : random.pick(
            isTyped
              ? ['note', 'message', 'message']
              : ROUTES[route].kinds.flatMap((one) => (one === 'result' ? [one, one, one] : one)),
          );
    const inWords = random.chance(0.15);
    const topic = random.pick(
      this.#topics.filter((one) =>
        subject === 'fetus'
          ? one.id === 'pulse'
          : one.kind === kind && !one.failureOf && !(kind === 'result' && inWords && one.units),
      ),
    );
    if (!topic) return undefined;
    const firsts = this.#stepsOf(topic).filter(({ event }) => event === 'new');
    if (firsts.length >= (isMeasured(topic) && topic.units ? 3 : 1)) return undefined;
    const isNow = isTyped || (topic.kind === 'message' && random.chance(0.3));
    const first = this.#newFact(topic, route, isNow ? 0 : random.pick(AGES_HOURS)!, subject);
    // Apart from near twins, a test's results are also told apart by their days.
    if (!isPossible(first, []) || firsts.some(({ hours }) => Math.abs(hours - first.hours) < 40))
      return undefined;
    // An erasure of a clinician's entry only waits, and only the patient can undo an import.
    const isHers = act === 'undo' || (act !== undefined && random.chance(0.6));
    const hers = { ...first, spellings: ['author:patient'] };
    const fits = isHers && new Model(PATIENTS[this.patient], () => 18e11).spell(hers)!.applied.length > 0;
    return fits ? hers : first;
  }

  /** A second specimen, a failed sample, a repeat, or the same fact about a relative with her name. */
  #drawTwin(original: Step): Step[] | undefined {
    const random = this.#random;
    const own = topicOf(original.fact);
    const failure = this.#topics.find((one) => one.failureOf === own && this.#stepsOf(one).length === 0);
    const topic = failure && random.chance(0.4) ? failure : own;
    const relatives = this.#allowed(['husband', 'twin', 'baby', 'mother'] as const);
    const isRelative = topic.kind === 'condition' || (topic === own && random.chance(0.25));
    for (let tries = 0; tries < 10; tries++) {
      const route = random.chance(0.6) ? original.route : random.pick(this.#routes)!;
      const subject = (isRelative && random.pick(relatives)) || 'her';
      const first = this.#newFact(topic, route, original.hours, subject);
      if (isPossible(first, []) && !['cda', 'device'].includes(ROUTES[route].format))
        return this.#drawHistory(first, { act: undefined, hasTwins: true });
    }
    return undefined;
  }

  #drawHistory(first: Step, { act, hasTwins }: { act: Event | undefined; hasTwins: boolean }): Step[] {
    const random = this.#random;
    const topic = topicOf(first.fact);
    const history = [first];
    const add = (step: Step): void => void (isPossible(step, history) && history.push(step));
    // A change in the chart applies to a whole line or report, and so would reach a twin too.
    const isAlone = !hasTwins || topic.units !== undefined;
    const events = this.#allowed(EVENTS).filter(
      (one) => !isPatientAct(one) && (isAlone ? !hasTwins || one !== 'copy' : one === 'resend'),
    );
    const grow = (length: number): void => {
      for (let i = 0; history.length < length && i < 20; i++) {
        const event = random.pick(events);
        // A repeat is nearly always possible, so it would crowd out the other events.
        if (event === 'resend' && (history.at(-1)?.event === 'resend' || random.chance(0.5))) continue;
        const isOwnRoute = random.chance(0.6) && act !== 'undo';
        const other = act === 'undo' ? random.pick(['sdk', 'form'] as const)! : random.pick(this.#routes)!;
        const hasValue = event === 'correct' || (event === 'stale' && random.chance(0.5));
        if (
          event === undefined ||
          (act &&
            ['withdraw', 'delete', 'copy'].includes(event) &&
            history.every((step) => step.event !== act))
        )
          continue;
        add({
          ...this.#later(first, event),
          route: event === 'review' ? 'form' : isOwnRoute ? first.route : other,
          value: hasValue ? this.#unusedValue(topic, history) : undefined,
        });
      }
    };
    grow(random.pick(act === 'undo' ? [1, 2, 2] : act || !isAlone ? [1, 1, 2] : [1, 1, 1, 2, 2, 3, 3, 4])!);
    if (act && (act !== 'erase' || isAlone || isListed(topic))) {
      add({ ...this.#later(first, act), route: 'sdk' });
      grow(history.length + random.pick([0, 1])!);
    }
    const without = [
      ...(this.#options.without ?? []),
      ...(hasTwins ? BLURRING : []),
      ...(topic.failureOf ? OF_VALUES : []),
    ];
    const spellings = drawSpellings(random, [first, ...history.slice(1)], this.patient, {
      ...this.#options,
      without,
    });
    return history.with(0, { ...first, spellings });
  }
}

export function drawStory(seed: number, options: DrawOptions = {}): Story {
  const { facts = 50 } = options;
  const random = new Random(seed);
  const drawer = new StoryDrawer(random, options);
  const { patient, histories } = drawer;
  const count = (): number => histories.flat().filter(({ event }) => event === 'new').length;
  for (let tries = 0; count() < facts && tries < 100 * facts; tries++) drawer.addFact();
  const turns = random.shuffled(histories.flatMap((history) => history.map(() => history)));
  return { patient, steps: turns.map((history) => history.shift()!) };
}
