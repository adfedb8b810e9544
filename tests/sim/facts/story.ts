/**
 * A story is what happens to one patient's facts, written so that it can be pasted into a command:
 *
 *     helen; new potassium 5.7 3h by hl7 number:comma flag:none; correct potassium 4.4 by hl7
 *
 * A new fact has a value, an age in hours or days, and spellings, which its later versions keep. A text is named by
 * its position among the topic's values, as in `#1`. A second fact of one topic is `potassium.2`, and a
 * sample that could not be measured is `potassium-failed`.
 */
import { EVENTS, isPatientAct, ROUTE_NAMES, ROUTES, type Event, type RouteName } from './entrances.ts';
import { isOutsider, PATIENTS, SUBJECTS, type PatientName, type Subject } from './people.ts';
import { isListed, TOPICS, type Topic } from './topics.ts';

export interface Step {
  readonly event: Event;
  readonly fact: string;
  readonly route: RouteName;
  /** Of a new or corrected fact. */
  readonly value?: string | undefined;
  /** How long before its arrival a new fact happened. */
  readonly hours: number;
  readonly subject: Subject;
  readonly spellings: readonly string[];
}

export interface Story {
  readonly patient: PatientName;
  readonly steps: readonly Step[];
}

export function topicOf(fact: string): Topic {
  const topic = TOPICS.find(({ id }) => id === fact.split('.')[0]);
  if (!topic) throw new SyntaxError(`There is no topic "${fact}".`);
  return topic;
}

export function formatStep({ event, fact, route, value, hours, subject, spellings }: Step): string {
  const { units, values } = topicOf(fact);
  return [
    event,
    fact,
    value !== undefined && (units ? value : `#${values.indexOf(value) + 1}`),
    hours > 0 && (hours % 24 === 0 ? `${hours / 24}d` : `${hours}h`),
    subject !== 'her' && `of ${subject}`,
    `by ${route}`,
    ...spellings,
  ]
    .filter(Boolean)
    .join(' ');
}

export const formatStory = ({ patient, steps }: Story): string =>
  [patient, ...steps.map(formatStep)].join('; ');

function oneOf<T extends string>(word: string | undefined, known: readonly T[]): T {
  if (!known.includes(word as T)) throw new SyntaxError(`"${word}" is none of ${known.join(', ')}.`);
  return word as T;
}

const STEP = /^(\S+) (\S+)(?: (#?[\d./]+))?(?: (\d+)([hd]))?(?: of (\S+))? by (\S+)(.*)$/;

function parseStep(text: string): Step {
  const [, event, fact, value, age = 0, scale, subject = 'her', route, spellings = ''] =
    STEP.exec(text) ?? [];
  if (fact === undefined) throw new SyntaxError(`"${text}" is not a step.`);
  return {
    event: oneOf(event, EVENTS),
    fact,
    route: oneOf(route, ROUTE_NAMES),
    value: value?.startsWith('#') ? topicOf(fact).values[Number(value.slice(1)) - 1] : value,
    hours: Number(age) * (scale === 'd' ? 24 : 1),
    subject: oneOf(subject, SUBJECTS),
    spellings: spellings.split(' ').filter(Boolean),
  };
}

export function parseStory(text: string): Story {
  const [patient, ...parts] = text.split(';').map((part) => part.trim().replaceAll(/\s+/g, ' '));
  const steps = parts.map(parseStep);
  const allowed = possibleSteps(steps);
  const refused = steps.find((step) => !allowed.includes(step));
  if (refused) throw new SyntaxError(`"${formatStep(refused)}" cannot happen at that point.`);
  return { patient: oneOf(patient, Object.keys(PATIENTS) as PatientName[]), steps };
}

/** Leaves out the steps that cannot follow the ones before them. */
export function possibleSteps(steps: readonly Step[]): Step[] {
  const kept: Step[] = [];
  for (const step of steps)
    if (
      isPossible(
        step,
        kept.filter(({ fact }) => fact === step.fact),
      )
    )
      kept.push(step);
  return kept;
}

function canBegin({ fact, route, value, hours, subject }: Step): boolean {
  const { id, kind, isHers, units } = topicOf(fact);
  const { format, source, namesPatient } = ROUTES[route];
  if (value === undefined) return false;
  if (isOutsider(subject) && !namesPatient) return false;
  if (subject === 'baby' && format !== 'fhir' && format !== 'hl7') return false;
  if (subject === 'fetus' && (id !== 'pulse' || format !== 'fhir')) return false;
  if (subject === 'mother' && (kind !== 'condition' || !['fhir', 'form'].includes(format))) return false;
  if (format === 'table' && !units) return false;
  if (format === 'device') return hours < 30 * 24;
  // The chart dates its own messages and typed notes. The patient's messages come only from the chart.
  if (kind === 'message') return source === 'chart' ? hours === 0 : !isHers && hours > 0;
  return kind !== 'note' || route !== 'form' || hours === 0;
}

/** A fact that is already over when it arrives can only be repeated. An order in parts is not changed as a whole. */
export function mayFollow({ event }: Step, spellings: readonly string[]): boolean {
  const has = (slot: string): boolean => spellings.some((name) => name.startsWith(slot));
  if (event === 'resend') return true;
  if (event === 'undo') return has('author:patient') && !has('state:') && !has('part:') && !has('pieces:');
  return !has('state:') && (!has('part:') || event === 'withhold');
}

/** The patient acts on an entry that she sees in her chart. She can undo an import that no later one has touched. */
function mayBeActedOn({ event, fact, route }: Step, [first, ...later]: readonly Step[]): boolean {
  if (route !== 'sdk' || first?.subject !== 'her' || topicOf(fact).kind === 'message') return false;
  if (later.some((step) => ['withdraw', 'delete', 'copy', event].includes(step.event))) return false;
  if (event === 'undo')
    return /file|table/.test(first.route) && later.every((step) => ROUTES[step.route].source === 'chart');
  return !['cda-file', 'gateway'].includes(first.route) && later.every((step) => step.event !== 'stop');
}

function mayBeReviewed({ fact, route }: Step, [first, ...later]: readonly Step[]): boolean {
  const { kind } = topicOf(fact);
  return (
    route === 'form' &&
    ['result', 'vital', 'report'].includes(kind) &&
    first?.subject === 'her' &&
    !['cda-file', 'gateway'].includes(first.route) &&
    later.every(({ event }) => ['correct', 'resend', 'withhold'].includes(event))
  );
}

/** @param earlier the earlier steps of the same fact */
export function isPossible(step: Step, earlier: readonly Step[]): boolean {
  if (earlier[0] && !mayFollow(step, earlier[0].spellings)) return false;
  // Only its sender can still repeat what is gone.
  if (earlier.some(({ event }) => event === 'undo' || (event === 'erase' && step.event !== 'resend')))
    return false;
  if (isPatientAct(step.event)) return mayBeActedOn(step, earlier);
  if (step.event === 'review') return mayBeReviewed(step, earlier);
  if (step.event === 'copy' && earlier.some(({ event }) => isPatientAct(event))) return false;
  const sent = earlier.filter(({ event }) => event !== 'review' && !isPatientAct(event));
  return mayBeSent(step, step.event === 'copy' ? earlier : sent);
}

function mayBeSent(step: Step, history: readonly Step[]): boolean {
  const { event, route } = step;
  const topic = topicOf(step.fact);
  const { kinds, events, source } = ROUTES[route];
  const [first] = history;
  if (!kinds.includes(topic.kind)) return false;
  if (!first) return event === 'new' && canBegin(step);
  const had = (...some: Event[]): boolean => history.some((one) => some.includes(one.event));
  const origin = ROUTES[first.route];
  if (first.subject !== 'her' || had('copy') || topic.kind === 'message') return false;
  if (event === 'copy') {
    // A note that is typed later has a later date, so it is another fact.
    const isRetyped = topic.kind === 'note' && route === 'form';
    return history.length === 1 && source !== origin.source && !isRetyped && canBegin({ ...first, route });
  }
  if (!events.includes(event) || had('delete')) return false;
  const isChangedInChart = history.some((one) => ROUTES[one.route].source !== origin.source);
  if (source !== origin.source) {
    // A letter's text and a device's batch have no entry of their own for each fact.
    if (source !== 'chart' || origin.format === 'cda' || origin.source === 'gateway') return false;
  } else if (isChangedInChart && event !== 'resend') return false;
  if (event === 'resend')
    return route === history.findLast((one) => ROUTES[one.route].source === source)?.route;
  const isNewValue = step.value !== undefined && history.every(({ value }) => value !== step.value);
  if (event === 'stale' && step.value === undefined)
    return had('correct', 'stop', 'withdraw') && !had('stale');
  // A FHIR message says nothing of its version's age.
  if (event === 'stale') return isNewValue && !had('stale') && first.hours > 0 && route !== 'fhir-message';
  if (had('stop', 'withdraw', 'stale')) return false;
  if (event === 'stop') return isListed(topic);
  if (event !== 'correct') return true;
  // HL7 stores a pressure as two entries.
  if (topic.id === 'pressure' && origin.format === 'hl7' && source === 'chart') return false;
  return (
    isNewValue &&
    (route !== 'form' || topic.kind === 'medicine' || (topic.kind === 'vital' && origin === ROUTES.form))
  );
}
