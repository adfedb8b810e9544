/** The truth: what each fact's source and her clinicians last said of it. It imports nothing of the product. */
import { isPatientAct, ROUTES } from './entrances.ts';
import type { Person } from './people.ts';
import { spell, type Spelled } from './spell.ts';
import { topicOf, type Step } from './story.ts';
import { isListed, type Topic } from './topics.ts';
import { DAY_MS, HOUR_MS, type Wording } from './wording.ts';

export interface Fact {
  readonly name: string;
  readonly topic: Topic;
  readonly first: Step;
  /** Everything that was sent, oldest first, including what a route has refused. */
  readonly sent: Spelled[];
  /** The version that is true now. Undefined if every route has refused the fact. */
  now: Wording | undefined;
  /** The same version, by a second route. */
  copy?: Wording;
  /** The version that her doctor has acknowledged. */
  seen?: Wording;
  /** `gone` is erased or undone. */
  state: 'current' | 'ended' | 'void' | 'gone';
  /** `maybe` if it only resembles a withheld line, so that a share may have it or lack it. */
  withheld?: 'yes' | 'maybe';
  /** The events that were not refused. */
  readonly steps: Step[];
}

/** Whether two entries have one name, apart from case and spaces. */
function areOneLine(a: Wording, b: Wording): boolean {
  const [first, second] = [a, b].map(({ name }) => name.toLowerCase().replaceAll(' ', ''));
  return a.subject === b.subject && first === second;
}

export class Model {
  readonly facts: Map<string, Fact>;
  /** Whether this is what the colleague's share has. */
  readonly isShare: boolean;
  readonly #patient: Person;

  readonly #now: () => number;

  constructor(patient: Person, now: () => number, shared?: Map<string, Fact>) {
    this.facts = shared ?? new Map();
    this.isShare = shared !== undefined;
    this.#patient = patient;
    this.#now = now;
  }

  /** The same facts, of which only those that are not withheld count as `current`. */
  get share(): Model {
    return new Model(this.#patient, this.#now, this.facts);
  }

  /** What the step's route sends now. Undefined if it would change a fact that never arrived. */
  spell(step: Step): Spelled | undefined {
    const nowMs = Math.floor(this.#now() / 60_000) * 60_000;
    const { event, route } = step;
    const topic = topicOf(step.fact);
    const fact = this.facts.get(step.fact) ?? {
      name: step.fact,
      topic,
      first: step,
      sent: [],
      now: undefined,
      state: 'current',
      steps: [],
    };
    this.facts.set(step.fact, fact);
    const { first, sent, now } = fact;
    if (event !== 'new' && !now) return undefined;
    if (event === 'review' || isPatientAct(event)) return sent.find(({ wording }) => wording === now);
    const own = sent.filter(({ wording }) => ROUTES[wording.route].source === ROUTES[route].source);
    if (event === 'resend' || event === 'delete') return own.at(-1);
    if (event === 'stale' && step.value === undefined) return own[0];
    const isOvertaken = event === 'stale';
    const isFirst = event === 'new' || event === 'copy';
    const spelled = spell({
      topic,
      route,
      patient: this.#patient,
      subject: first.subject,
      event: isFirst || isOvertaken ? 'new' : event,
      serial: [...this.facts.keys()].indexOf(step.fact) + 1,
      version: isOvertaken ? 0 : isFirst ? 1 : sent.length + 1,
      value: step.value ?? fact.steps.findLast(({ value }) => value !== undefined)!.value!,
      timeMs: now?.timeMs ?? this.#unusedTime(nowMs - step.hours * HOUR_MS),
      writtenMs: isOvertaken ? own[0]!.wording.writtenMs - 180_000 : nowMs,
      // The doctor makes every change in the chart.
      spellings: first.spellings.filter(
        (name) => isFirst || ROUTES[route].source !== 'chart' || !name.startsWith('author:'),
      ),
    });
    // A new dose keeps the rest of the prescription.
    if (now && !isFirst && topic.kind === 'medicine' && ROUTES[route].source === 'chart')
      spelled.wording.qualifiers.push(...now.qualifiers);
    sent.push(spelled);
    return spelled;
  }

  /** No two facts have the same minute, so that one of them is the later. */
  #unusedTime(timeMs: number): number {
    const isUsed = [...this.facts.values()].some(({ now }) => now?.timeMs === timeMs);
    return isUsed ? this.#unusedTime(timeMs - 60_000) : timeMs;
  }

  /** Notes that a route has accepted the step. */
  accept(step: Step, wording: Wording): void {
    const fact = this.facts.get(step.fact)!;
    fact.steps.push(step);
    if (step.event === 'new' || step.event === 'correct') fact.now = wording;
    if (step.event === 'copy') fact.copy = wording;
    if (step.event === 'review') fact.seen = wording;
    const event = step.event === 'new' ? wording.event : step.event;
    if (event === 'stop') fact.state = 'ended';
    if (event === 'withdraw' || event === 'delete') fact.state = 'void';
    // A version that somebody has made of an imported entry is no part of the import.
    const isChanged = fact.steps.some((one) => ['correct', 'stop'].includes(one.event));
    if (event === 'erase' || (event === 'undo' && !isChanged)) fact.state = 'gone';
    if (event === 'withhold') fact.withheld = 'yes';
    if (isListed(fact.topic) && (event === 'withhold' || step.event === 'new'))
      this.#withholdLine(fact.topic);
  }

  /** An entry is withheld with its line, for as long as the chart has a withheld entry of that line. */
  #withholdLine(topic: Topic): void {
    const line = [...this.facts.values()].filter((fact) => fact.topic === topic && fact.now);
    const withheld = line.filter((fact) => fact.withheld === 'yes');
    for (const fact of withheld.length === 0 ? [] : line) {
      const isOnLine = withheld.some((one) => one.state !== 'gone' && areOneLine(one.now!, fact.now!));
      // The colleague reads what he wrote himself.
      const isHis = fact.first.spellings.includes('author:colleague');
      if (fact.withheld !== 'yes') fact.withheld = isOnLine && !isHis ? 'yes' : 'maybe';
    }
  }

  /** Her own facts that have arrived and still hold. */
  get current(): (Fact & { now: Wording })[] {
    return [...this.facts.values()].filter(
      (fact): fact is Fact & { now: Wording } =>
        fact.now?.subject === 'her' && fact.state === 'current' && !(this.isShare && fact.withheld),
    );
  }

  /** How many current facts replace it. Only a number replaces a fact of the last three days. */
  countLater({ topic, now }: Fact): number {
    const test = topic.failureOf ?? topic;
    return this.current.filter(
      (other) =>
        (other.topic.units ? other.topic === test : other.topic === topic) &&
        other.now.timeMs > now!.timeMs + (other.topic.units ? 0 : 3 * DAY_MS),
    ).length;
  }

  /** Whether a sample of its test has failed days later. A place may then show either. */
  isBeforeFailure({ topic, now }: Fact): boolean {
    return this.current.some(
      (other) => other.topic.failureOf === topic && other.now.timeMs > now!.timeMs + 2 * DAY_MS,
    );
  }

  /** Whether it is a result of the last week that is, or stands beside, an answer in words to the same test. */
  hasAnswerBeside(fact: Fact): boolean {
    const testOf = ({ topic }: Fact): Topic => topic.failureOf ?? topic;
    const near = this.current.filter(
      (other) => testOf(other) === testOf(fact) && this.#now() - other.now.timeMs < 7 * DAY_MS,
    );
    return (
      fact.topic.kind === 'result' &&
      near.length > 1 &&
      near.includes(fact as never) &&
      near.some(({ topic }) => !topic.units)
    );
  }

  isLatest(fact: Fact): boolean {
    return this.countLater(fact) === 0;
  }

  /** Whether its test has several values, each of which plainly replaces the one before. */
  isSeries({ topic }: Fact): boolean {
    const isPlain = ({ doubts, format, author, isPreliminary, valueText }: Wording): boolean =>
      doubts.size === 0 &&
      format !== 'cda' &&
      !(topic.hasNoLimits && ['table', 'form'].includes(format)) &&
      author !== 'patient' &&
      !isPreliminary &&
      valueText === undefined;
    const series = this.current.filter((other) => other.topic === topic);
    return (
      topic.units !== undefined && series.length > 1 && series.every(({ now, copy }) => isPlain(now) && !copy)
    );
  }

  /** A message of hers waits until a doctor writes to her afterwards. A message that is copied in answers nothing. */
  isWaiting({ topic, now }: Fact): boolean {
    const answers = this.current.filter(
      (other) =>
        other.topic.kind === 'message' && !other.topic.isHers && ROUTES[other.first.route].source === 'chart',
    );
    return topic.isHers === true && answers.every((answer) => answer.now.timeMs < now!.timeMs);
  }

  /** Whether it happened more than eight weeks ago. */
  isHistory({ timeMs }: Wording): boolean {
    return this.#now() - timeMs > 56 * DAY_MS;
  }

  /** Whether it is a result, a report or a letter from the last month. A clinician's own note and a diary are none. */
  isArrival(wording: Wording): boolean {
    const { topic, format, route, author, timeMs } = wording;
    const isOwnNote = topic.kind === 'note' && ROUTES[route].source === 'chart' && author !== 'patient';
    const isDiary = topic.id === 'glucose' && format === 'table' && !wording.range;
    return (
      (format === 'cda' || ['result', 'report', 'note'].includes(topic.kind)) &&
      !isOwnNote &&
      !isDiary &&
      (this.#now() - timeMs < 31 * DAY_MS || this.isNew(wording))
    );
  }

  /** Whether it happened in the last week, or was reported in it and is not history. */
  isNew(wording: Wording): boolean {
    const isRecent = (ms = 0): boolean => this.#now() - ms < 7 * DAY_MS;
    return isRecent(wording.timeMs) || (isRecent(wording.issuedMs) && !this.isHistory(wording));
  }
}
