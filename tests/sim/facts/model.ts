/** The truth: what each fact's source and her clinicians last said of it. It imports nothing of the product. */
import { ROUTES } from './entrances.ts';
import type { Person } from './people.ts';
import { spell, type Spelled } from './spell.ts';
import { topicOf, type Step } from './story.ts';
import type { Topic } from './topics.ts';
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
  state: 'current' | 'ended' | 'void';
  /** The events that were not refused. */
  readonly steps: Step[];
}

export class Model {
  readonly facts = new Map<string, Fact>();
  readonly #patient: Person;

  readonly #now: () => number;

  constructor(patient: Person, now: () => number) {
    this.#patient = patient;
    this.#now = now;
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
    if (event === 'review') return sent.find(({ wording }) => wording === now);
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
  }

  /** Her own facts that have arrived and still hold. */
  get current(): (Fact & { now: Wording })[] {
    return [...this.facts.values()].filter(
      (fact): fact is Fact & { now: Wording } => fact.now?.subject === 'her' && fact.state === 'current',
    );
  }

  /** How many current facts of its topic are later. */
  countLater({ topic, now }: Fact): number {
    return this.current.filter((other) => other.topic === topic && other.now.timeMs > now!.timeMs).length;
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
    return series.length > 1 && series.every(({ now, copy }) => isPlain(now) && !copy);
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
