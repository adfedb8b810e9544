import { DAY_MS } from '#base';
import { toR4 } from './fhir-versions/to-r4.ts';
import { at, lookupOwn, objectsOf, resourceTypeOf, textOf } from './resource.ts';
import { originOf } from './identity/origin.ts';

type Path = readonly string[];

const EFFECTIVE: readonly Path[] = [
  ['effectiveDateTime'],
  ['effectivePeriod', 'start'],
  ['effectiveInstant'],
  ['effectivePeriod', 'end'],
  ['issued'],
];
const PERFORMED: readonly Path[] = [
  ['performedDateTime'],
  ['performedPeriod', 'start'],
  ['performedPeriod', 'end'],
];
const BILLABLE: readonly Path[] = [['billablePeriod', 'start'], ['created']];
const NONE: readonly Path[] = [];

/**
 * The date fields of each type, in order of preference. The period is the clinical month of the data (SCHEME
 * 11), so recording dates come last and `meta.lastUpdated` is never used.
 */
const DATES: Readonly<Record<string, readonly Path[]>> = {
  Observation: EFFECTIVE,
  DiagnosticReport: EFFECTIVE,
  Encounter: [
    ['period', 'start'],
    ['period', 'end'],
  ],
  EpisodeOfCare: [['period', 'start']],
  Appointment: [['start']],
  Procedure: PERFORMED,
  Condition: [['onsetDateTime'], ['onsetPeriod', 'start'], ['recordedDate']],
  AllergyIntolerance: [['onsetDateTime'], ['onsetPeriod', 'start'], ['recordedDate']],
  Immunization: [['occurrenceDateTime'], ['recorded']],
  MedicationRequest: [['authoredOn']],
  MedicationStatement: [['effectiveDateTime'], ['effectivePeriod', 'start'], ['dateAsserted']],
  MedicationAdministration: [['effectiveDateTime'], ['effectivePeriod', 'start']],
  MedicationDispense: [['whenHandedOver'], ['whenPrepared']],
  ServiceRequest: [['occurrenceDateTime'], ['occurrencePeriod', 'start'], ['authoredOn']],
  ImagingStudy: [['started']],
  DocumentReference: [['context', 'period', 'start'], ['date']],
  Composition: [['date']],
  Media: [['createdDateTime'], ['createdPeriod', 'start'], ['issued']],
  QuestionnaireResponse: [['authored']],
  CarePlan: [['period', 'start'], ['created']],
  CareTeam: [['period', 'start']],
  Goal: [['startDate'], ['statusDate']],
  Specimen: [['collection', 'collectedDateTime'], ['receivedTime']],
  Claim: BILLABLE,
  ExplanationOfBenefit: BILLABLE,
  Patient: NONE,
  Person: NONE,
  RelatedPerson: NONE,
  Practitioner: NONE,
  PractitionerRole: NONE,
  Organization: NONE,
  Location: NONE,
  Medication: NONE,
  Device: NONE,
};

const OTHERWISE: readonly Path[] = [
  ...EFFECTIVE,
  ['occurrenceDateTime'],
  ['occurrencePeriod', 'start'],
  ...PERFORMED,
  ['period', 'start'],
  ['authoredOn'],
  ['recordedDate'],
  ['date'],
  ['created'],
];

const MONTH = /^(\d{4})-(0[1-9]|1[0-2])(?:$|-)/;

/**
 * Returns a resource's clinical month as `YYYY-MM`, or `all` if it has none, as with people, places and year-only dates.
 *
 * The month is taken as written, in the time zone of the place of care: a reading at 23:30 on 31 March stays in March
 * wherever it is read, so that two clients never sort one record into two compartments.
 */
export function clinicalMonthOf(resource: unknown): string {
  return clinicalMonthAsWritten(toR4(resource));
}

/**
 * The month of a resource before it is converted to R4. Earlier releases filed resources under this month.
 */
export function clinicalMonthAsWritten(resource: unknown): string {
  const match = MONTH.exec(dateAsWritten(resource));
  return match ? `${match[1]}-${match[2]}` : PERIOD_ALL;
}

/**
 * The clinical date as written, or '' if there is none. A year-only date is returned as it is, because the
 * fallback fields hold the dates of other events.
 */
function dateAsWritten(resource: unknown): string {
  const paths = lookupOwn(DATES, resourceTypeOf(resource)) ?? OTHERWISE;
  for (const path of paths) {
    const text = textOf(at(resource, ...path));
    if (text !== undefined) return text;
  }
  return '';
}

/**
 * The month of whatever a resource describes. `clinicalMonthOf` cannot change, because the ids of imported records
 * depend on it, so this adds the dates that it ignores. A year alone counts as its January, since only a share that
 * reaches back so far is sure to cover it.
 */
export function eventMonthOf(input: unknown, nowMs: number): string {
  const date = eventDateOf(input, nowMs);
  const [, year, month = '01'] = LOOSE_DATE.exec(date) ?? [];
  const exact = clinicalMonthAsWritten({ date });
  return searchableMonth(exact === PERIOD_ALL && year !== undefined ? `${year}-${month}` : exact, nowMs);
}

/** The first year that a search of all months covers. */
export const FIRST_YEAR = 1900;
/** Appointments and plans are filed under future months. */
export const YEARS_AHEAD = 10;
/** A clock that shows an earlier year has been reset. */
const CLOCK_YEAR_MIN = 2026;

/** Treats a month as undated if no search would look there, as with a mistyped year or one of another calendar. */
export function searchableMonth(month: string, nowMs: number): string {
  const year = Number(month.slice(0, 4));
  const last = Math.max(CLOCK_YEAR_MIN, new Date(nowMs).getUTCFullYear()) + YEARS_AHEAD;
  return year < FIRST_YEAR || year > last ? PERIOD_ALL : month;
}

/** The date from which `eventMonthOf` takes its month, or '' if there is none. */
export function eventDateOf(input: unknown, nowMs: number): string {
  const resource = toR4(input);
  return dateAsWritten(resource) || (originOf(resource).date ?? latestDateIn(resource, nowMs));
}

const LOOSE_DATE = /^((?:19|20)\d\d)(?:$|[-/]?(0[1-9]|1[0-2]))/;
const DATE_MEMBER =
  /^(?!value|born|birth|deceased|expir).*(date|time|instant)$|^(date[A-Z].*|start|started|end|event|issued|sent|received|recorded(On)?|authored(On)?|created|creation|detected|lastOccurrence|lastModified|timestamp|(onset|performed|occurrence|abatement)String)$/i;
/** Members whose dates are not those of the event. */
const ASIDE_MEMBER = /^(meta|contained|entry|identifier|extension|value.*|born.*)$/;

/** The latest past date in a resource, or '' if it has none. */
function latestDateIn(resource: unknown, nowMs: number): string {
  if (lookupOwn(DATES, resourceTypeOf(resource)) === NONE) return '';
  const tomorrow = new Date(nowMs + DAY_MS).toISOString();
  const pending = [...objectsOf(resource)];
  let latest = '';
  for (const element of pending)
    for (const [member, value] of Object.entries(element)) {
      if (!ASIDE_MEMBER.test(member)) for (const inner of objectsOf(value)) pending.push(inner);
      for (const date of DATE_MEMBER.test(member) ? [value].flat() : [])
        if (typeof date === 'string' && LOOSE_DATE.test(date) && date > latest && date < tomorrow)
          latest = date;
    }
  return latest;
}

/**
 * The period for resources without a month. It is outside every date range, so a date-limited grant never
 * covers it by accident.
 */
export const PERIOD_ALL = 'all';

/** Every month from `first` to `last`, both included. @throws RangeError on a bad or backward range, or above 1,200. */
export function monthsBetween(first: string, last: string): string[] {
  const index = (month: string): number => {
    const match = /^(\d{4})-(0[1-9]|1[0-2])$/.exec(month);
    if (!match) throw new RangeError('month must be YYYY-MM');
    return Number(match[1]) * 12 + Number(match[2]) - 1;
  };
  const from = index(first);
  const count = index(last) - from + 1;
  if (count < 1 || count > 1200) throw new RangeError('months must run forward and be at most 1,200');
  return Array.from({ length: count }, (_, i) => {
    const month = from + i;
    return `${String(Math.floor(month / 12)).padStart(4, '0')}-${String((month % 12) + 1).padStart(2, '0')}`;
  });
}
