/**
 * The current state of a prescription or medication statement, taken from its status. Date calculations never
 * change the state; they only add a remark. The exception is a course whose end date was entered in the medicine form.
 */
import { DAY_MS } from '#base';
import { at, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { changeOf, COURSE_END_URL } from '../../identity/clinical-change.ts';
import { conceptCodes, firstConceptCode } from '../../datatypes/codeable-concept.ts';
import { hasPassed, isAhead, type Clock } from '../../datatypes/clock.ts';
import { fhirDateEndMs, fhirDateStartMs } from '../../datatypes/date.ts';
import { decimalOf } from '../../datatypes/decimal.ts';
import { durationMs, lengthMs } from '../../datatypes/duration.ts';
import { joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { statusChangeDate } from '../resources/rule.ts';
import { NICTIZ_STOP_TYPE } from '../../meaning/status.ts';
import { isCoded } from '../../meaning/directive.ts';
import { dayOf } from '../authorship.ts';
import { comparable, type Entry } from './entry.ts';

/**
 * The state of a medication entry.
 * - `stopped`: the patient does not take the drug. This can contradict another entry.
 * - `over`: this prescription has ended, which implies nothing about other prescriptions.
 * - `supply`: a request for a pharmacy to dispense the drug, not an instruction to take it.
 */
export type MedicationState =
  | 'taken'
  | 'paused'
  | 'planned'
  | 'stopped'
  | 'over'
  | 'supply'
  | 'proposed'
  | 'cancelled';

export interface MedicationEntry extends Entry {
  readonly state: MedicationState;
  /** An additional remark, such as that the course should have finished by now. */
  readonly remark: Phrase;
  /** Set if the entry is open although its period, course or prescription is over. */
  readonly mayHaveEnded?: boolean;
  /** The latest FHIR date on which the entry is known to have been valid. */
  readonly date: string | undefined;
  /** Like `date`, but ignoring a new dose, which is no decision to start the drug again. */
  readonly decided: string | undefined;
  /** The FHIR date on which the entry was recorded. */
  readonly written: string | undefined;
  /** For a closed entry: the stated end, or else the latest FHIR date that it has. */
  readonly closed: string | undefined;
  /** The stated end, once its day has come. */
  readonly endedOn: string | undefined;
  /** False if the entry has only a start date, which may be years before it ended. */
  readonly isEndDated: boolean;
}

/** Dutch medication process (MP9): extensions, and SNOMED CT codes of a supply request and of two kinds of stop. */
const NICTIZ_PERIOD = /nictiz\.nl\/.*(TimeInterval.Period|PeriodOfUse)$/;
const NICTIZ_DURATION = /nictiz\.nl\/.*(TimeInterval.Duration|UseDuration)$/;
const NICTIZ_REGISTERED = /nictiz\.nl\/.*RegistrationDateTime$/;
const [SUPPLY_REQUEST, SUSPENDED, CANCELLED] = ['52711000146108', '385655000', '89925002'];

/** Labels derived from a date or an intent. On an entry that is still open, its remark replaces them. */
const DERIVED_LABELS = new Set(
  (['stopped', 'ended', 'planned'] as const).map((key) => comparable(keyedPhrase(key))),
);

const extensionOf = (extensions: unknown, url: RegExp): JsonObject | undefined =>
  objectsOf(extensions).find((one) => url.test(textOf(one['url']) ?? ''));

const repeatsOf = (resource: JsonObject): unknown[] =>
  objectsOf(resource['dosageInstruction'] ?? resource['dosage']).map((one) => at(one, 'timing', 'repeat'));

const latest = (dates: readonly unknown[]): string | undefined =>
  dates
    .flatMap((date) => textOf(date) ?? [])
    .toSorted((a, b) => (fhirDateStartMs(a) ?? 0) - (fhirDateStartMs(b) ?? 0))
    .at(-1);

interface StatedPeriod {
  readonly start: string | undefined;
  readonly end?: string;
  readonly endMs: number | undefined;
}

/** The period of use that the entry states. Dosage bounds count only if every instruction has them. */
export function statedPeriod(resource: JsonObject): StatedPeriod {
  const period =
    resource['effectivePeriod'] ?? extensionOf(resource['extension'], NICTIZ_PERIOD)?.['valuePeriod'];
  const bounds = (member: string): string[] => {
    const dates = repeatsOf(resource).map((repeat) => textOf(at(repeat, 'boundsPeriod', member)));
    return dates.every((date) => date !== undefined) ? dates.toSorted() : [];
  };
  const start = textOf(at(period, 'start') ?? resource['effectiveDateTime']) ?? bounds('start')[0];
  const end = textOf(at(period, 'end')) ?? bounds('end').at(-1);
  if (end !== undefined) return { start, end, endMs: fhirDateEndMs(end) };
  const duration =
    extensionOf(at(period, 'extension'), NICTIZ_DURATION) ??
    extensionOf(resource['extension'], NICTIZ_DURATION);
  const [startMs, useMs] = [fhirDateStartMs(start), durationMs(duration?.['valueDuration'])];
  return { start, endMs: startMs === undefined || useMs === undefined ? undefined : startMs + useMs };
}

/** How long one instruction lasts at most, by its bounds or its number of doses; Infinity if it has no limit. */
function instructionMs(repeat: unknown): number {
  const bounded = durationMs(at(repeat, 'boundsDuration') ?? at(repeat, 'boundsRange', 'high'));
  const count = decimalOf(at(repeat, 'countMax') ?? at(repeat, 'count'));
  const periodMs = lengthMs(
    at(repeat, 'periodMax') ?? at(repeat, 'period'),
    textOf(at(repeat, 'periodUnit')),
  );
  if (bounded !== undefined || count === undefined) return bounded ?? Infinity;
  // Some systems write a count of 1 with a period unit to mean "once a day".
  if (count === 1) return at(repeat, 'periodUnit') === undefined ? DAY_MS : Infinity;
  return Math.ceil(count / (decimalOf(at(repeat, 'frequency')) ?? 1)) * (periodMs ?? Infinity);
}

/** A remark that an open entry has probably ended; '' if nothing suggests that. */
function doubtAbout(resource: JsonObject, start: string | undefined, clock: Clock): Phrase {
  const repeats = repeatsOf(resource);
  const courseMs = repeats.reduce<number>((sum, repeat) => sum + instructionMs(repeat), 0);
  if (repeats.length > 0 && hasPassed(start, clock, courseMs)) return keyedPhrase('course-over');
  return hasPassed(validUntil(resource), clock) ? keyedPhrase('prescription-expired') : '';
}

const validUntil = (resource: JsonObject): string | undefined =>
  textOf(at(resource, 'dispenseRequest', 'validityPeriod', 'end'));

const dutchStop = (resource: JsonObject): JsonObject | undefined =>
  extensionOf(resource['modifierExtension'], NICTIZ_STOP_TYPE);

const isSupplyRequest = (resource: JsonObject): boolean => isCoded(resource['category'], [SUPPLY_REQUEST]);

/** The state implied by the status codes alone; undefined for an entry that is still open. */
function closedState(
  { resource, display }: Entry,
  isElapsed: boolean | undefined,
): MedicationState | undefined {
  const status = firstConceptCode(resource['status']).toLowerCase();
  const isStatement = resource.resourceType === 'MedicationStatement';
  if (/^on[- ]?hold$|^suspended$/.test(status)) return 'paused';
  if (status === 'stopped') return 'stopped';
  const stop = dutchStop(resource);
  if (stop !== undefined) {
    const codes = conceptCodes(stop['valueCodeableConcept']);
    if (codes.includes(CANCELLED)) return 'stopped';
    // A stop can be agreed in advance: the drug is taken until the end of the period.
    if (isElapsed === false) return undefined;
    return codes.includes(SUSPENDED) ? 'paused' : 'stopped';
  }
  if (display.standing === 'not-done') return isStatement ? 'stopped' : 'cancelled';
  if (status === 'active')
    return display.standing === 'proposed' && !isPlan(resource) ? 'proposed' : undefined;
  if (display.standing === 'ended' || isElapsed === true) return isStatement ? 'stopped' : 'over';
  return display.standing === 'proposed' ? 'proposed' : undefined;
}

/** Whether the last day of an entered course has passed: for the reader, or else in every time zone. */
const isCourseOver = ({ extension }: JsonObject, end: string | undefined, clock: Clock): boolean =>
  objectsOf(extension).some(({ url, valueString }) => url === COURSE_END_URL && valueString === end) &&
  hasPassed(end, { nowMs: clock.nowMs, calendar: clock.calendar ?? 'everywhere' });

/** British practices record a repeat authorisation as an active plan. */
const isPlan = ({ status, intent }: JsonObject): boolean =>
  firstConceptCode(status) === 'active' && firstConceptCode(intent) === 'plan';

/** Undefined if the period has neither an end nor a duration. */
function hasElapsed({ start = '', end, endMs }: StatedPeriod, clock: Clock): boolean | undefined {
  if (endMs === undefined) return undefined;
  // A duration counts from the beginning of the first day.
  return end === undefined
    ? hasPassed(start, clock, endMs - (fhirDateEndMs(start) ?? 0))
    : hasPassed(end, clock);
}

export function medicationEntry(entry: Entry, clock: Clock): MedicationEntry {
  const { resource, display } = entry;
  const period = statedPeriod(resource);
  const { start, end } = period;
  const isElapsed = hasElapsed(period, clock);
  const written = latest([
    resource['authoredOn'],
    resource['dateWritten'],
    resource['dateAsserted'],
    extensionOf(resource['extension'], NICTIZ_REGISTERED)?.['valueDateTime'],
  ]);
  const isFuture = isAhead(start, clock);
  // An entry recorded after the use ended is dated by the end of use.
  const change = changeOf(resource);
  const stated = (isElapsed === true ? end : undefined) ?? latest([written, isFuture ? undefined : start]);
  const date = change?.date ?? stated;
  const decided = change?.action === 'dose' ? stated : date;
  const changed = latest([date, validUntil(resource), at(resource, 'meta', 'lastUpdated')]);
  const ended =
    (change?.action === 'stop' ? change.date : statusChangeDate(resource)) ??
    textOf(resource['statusChanged']) ??
    end;
  const isEndDated = (ended ?? resource['dateAsserted'] ?? at(resource, 'meta', 'lastUpdated')) !== undefined;
  const endedOn = isAhead(ended, clock) ? undefined : ended;
  const dates = { date, decided, written, closed: ended ?? changed, endedOn, isEndDated };
  const closed = closedState(entry, isElapsed) ?? (isCourseOver(resource, end, clock) ? 'over' : undefined);
  // A prescription's line shows only its issue date, so add the end date.
  const until =
    ended === undefined || ended === display.time?.end ? '' : keyedPhrase('until', { end: dayOf(ended) });
  if (closed !== undefined)
    return { ...entry, ...dates, state: closed, remark: closed === 'paused' ? '' : until };
  if (isSupplyRequest(resource))
    return { ...entry, ...dates, state: 'supply', remark: keyedPhrase('supply-request') };
  const isPlanned = isFuture || display.standing === 'planned';
  const doubt = isElapsed === undefined && !isPlanned ? doubtAbout(resource, start ?? written, clock) : '';
  const remark = joinPhrases([
    display.time?.isAhead
      ? keyedPhrase('not-started')
      : isFuture
        ? keyedPhrase('starts', { start: dayOf(start ?? '') })
        : '',
    dutchStop(resource) !== undefined && end !== undefined
      ? keyedPhrase('stop-ahead', { end: dayOf(end) })
      : '',
    !isPlanned && display.standing === 'proposed' ? keyedPhrase('plan-only') : '',
    isElapsed === true ? keyedPhrase('period-over') : '',
    doubt,
  ]);
  const labels = display.labels.filter(
    (label) => display.standing === 'planned' || !DERIVED_LABELS.has(comparable(label)),
  );
  return {
    resource,
    display: { ...display, labels },
    ...dates,
    state: isPlanned ? 'planned' : 'taken',
    remark,
    mayHaveEnded: isElapsed === true || doubt !== '',
  };
}
