import { DAY_MS } from '#base';
import {
  at,
  isObject,
  lookupOwn,
  numberOf,
  objectsOf,
  resourceTypeOf,
  textOf,
  unitOf,
  type JsonObject,
  type Resource,
} from '../resource.ts';
import { OFFSETS } from '../vitals/sampled-data.ts';

/**
 * How much of a date a research export keeps. `years` is all that Safe Harbor allows. `moved` keeps days, all of one person
 * shifted alike. `times` also keeps the time of day and its UTC offset, so every interval stays exact.
 */
export const RESEARCH_DATES = ['years', 'moved', 'times'] as const;
export type ResearchDates = (typeof RESEARCH_DATES)[number];

/**
 * Members that may leave for research, by type: a list of what may pass, never of what may not, so that a member
 * nobody thought of stays behind. Names, addresses, contacts, identifiers, notes, narratives, photos, attachments,
 * devices and extensions are in no list (45 CFR 164.514(b)(2)(i), A to R).
 */
const ALLOWED_MEMBERS: Readonly<Record<string, readonly string[]>> = {
  Patient: ['gender', 'birthDate'],
  Observation: [
    'status',
    'category',
    'code',
    'subject',
    'effectiveDateTime',
    'effectivePeriod',
    'valueQuantity',
    'valueCodeableConcept',
    'valueBoolean',
    'valueInteger',
    'valueRange',
    'valueRatio',
    'valueSampledData',
    'interpretation',
    'referenceRange',
    'component',
    'dataAbsentReason',
  ],
  Condition: [
    'clinicalStatus',
    'verificationStatus',
    'category',
    'severity',
    'code',
    'subject',
    'onsetDateTime',
    'abatementDateTime',
  ],
  AllergyIntolerance: [
    'clinicalStatus',
    'verificationStatus',
    'type',
    'category',
    'criticality',
    'code',
    'patient',
  ],
  MedicationStatement: [
    'status',
    'medicationCodeableConcept',
    'subject',
    'effectiveDateTime',
    'effectivePeriod',
  ],
  MedicationRequest: [
    'status',
    'intent',
    'doNotPerform',
    'medicationCodeableConcept',
    'subject',
    'authoredOn',
  ],
  Immunization: ['status', 'isSubpotent', 'vaccineCode', 'patient', 'occurrenceDateTime'],
  Procedure: ['status', 'category', 'code', 'subject', 'performedDateTime', 'performedPeriod'],
};

/** Inside of what passes: only these, so that texts and extensions do not travel along. */
const INNER: ReadonlySet<string> = new Set([
  'coding',
  'system',
  'code',
  'value',
  'unit',
  'comparator',
  'low',
  'high',
  'start',
  'end',
  'category',
  'valueQuantity',
  'valueCodeableConcept',
  'valueBoolean',
  'valueInteger',
  'valueRange',
  'valueRatio',
  'numerator',
  'denominator',
  'valueSampledData',
  // Samples in their order and distance; the day they begin on is cut to the year like every date.
  'origin',
  'period',
  'factor',
  'lowerLimit',
  'upperLimit',
  'dimensions',
  'data',
  'interpretation',
  'dataAbsentReason',
  'age',
]);

const DATES = new Set([
  'birthDate',
  'effectiveDateTime',
  'onsetDateTime',
  'abatementDateTime',
  'performedDateTime',
  'occurrenceDateTime',
  'authoredOn',
  'start',
  'end',
]);
/** Days of what happened to somebody, which may be moved; a birthday stays a year. */
export const isShiftableDate = (member: string): boolean => DATES.has(member) && member !== 'birthDate';
const DAY = /^\d{4}-\d{2}-\d{2}/;
/** What follows the day in a FHIR dateTime. */
export const TIME_OF_DAY = /^T\d{2}:\d{2}:\d{2}(?:\.\d{1,9})?(?:Z|[+-]\d{2}:\d{2})$/;
const REFERENCES = new Set(['subject', 'patient']);
/** SampledData.data: decimals of at most five digits before the point, and E, U, L for what is none. */
export const SAFE_SAMPLES_PATTERN = /^(?:(?:-?\d{1,5}(?:\.\d{1,6})?|[EUL])(?: |$))+$/;
/** Code systems that are published: a local code may be a name or a number of somebody. */
const PUBLISHED =
  /^(https?:\/\/(loinc\.org|snomed\.info\/sct|unitsofmeasure\.org|hl7\.org\/fhir\/|terminology\.hl7\.org\/|www\.nlm\.nih\.gov\/research\/umls\/rxnorm|www\.whocc\.no\/atc|dicom\.nema\.org\/))/;
/**
 * Dates are cut to the year. Ages over 89, and every year that tells of one, are one category: whoever is ill since 1930
 * was born before (164.514(b)(2)(i)(C)).
 */
const AGE_YEARS_MAX = 89;
/** Years that a unit of time is, by UCUM code and by name. */
const YEARS: Readonly<Record<string, number>> = {
  a: 1,
  y: 1,
  yr: 1,
  yrs: 1,
  year: 1,
  years: 1,
  mo: 1 / 12,
  month: 1 / 12,
  months: 1 / 12,
  wk: 7 / 365.25,
  d: 1 / 365.25,
};
/** Age, as reported, calculated, estimated or not said how. */
const AGE_CODES: ReadonlySet<string> = new Set(['30525-0', '21612-7', '29553-5', '21611-9']);
export const DEIDENTIFY_DEPTH_MAX = 12;

export interface DeidentifyOptions {
  /** The same pseudonym for the same reference; drawn, never derived from the person (164.514(c)). */
  pseudonymOf(reference: string): string;
  /** Year in which the export is made. */
  readonly year: number;
  /**
   * How many days earlier everything of this person is said to have happened; without it a date is cut to its year. More than
   * Safe Harbor lets pass: whoever lets it out has somebody's word that it may.
   */
  daysEarlier?(pseudonym: string): number;
  /** Keeps the time of day of shifted dates, and the offsets of unevenly spaced samples. */
  readonly keepsTimes?: boolean;
}

/** For one resource. */
interface Passing extends DeidentifyOptions {
  readonly days: number | undefined;
}

function dateOf(date: string, member: string, { year, days, keepsTimes }: Passing): string | undefined {
  const cut = yearOf(date, year);
  const isOld = cut !== date.slice(0, 4);
  if (days === undefined || isOld || !isShiftableDate(member) || !DAY.test(date)) return cut;
  const movedMs = Date.parse(date.slice(0, 10)) - days * DAY_MS;
  if (Number.isNaN(movedMs)) return cut;
  const time = date.slice(10);
  return new Date(movedMs).toISOString().slice(0, 10) + (keepsTimes && TIME_OF_DAY.test(time) ? time : '');
}

/** Whether an extension holds nothing but the offsets of samples, in milliseconds. */
export function isSampleOffsets(extension: JsonObject): boolean {
  const { url, valueCode, ...rest } = extension;
  const offsets = typeof valueCode === 'string' ? valueCode.split(' ') : [''];
  return url === OFFSETS && Object.keys(rest).length === 0 && offsets.every((one) => /^\d{1,11}$/.test(one));
}

function yearOf(date: string, year: number): string | undefined {
  const match = /^(\d{4})/.exec(date);
  return match ? String(Math.max(Number(match[1]), year - AGE_YEARS_MAX - 1)) : undefined;
}

/** Whether a quantity is a time that nobody under 90 has lived. */
function isOldAge(quantity: JsonObject): boolean {
  const years = lookupOwn(YEARS, unitOf(quantity)?.toLowerCase() ?? '') ?? 0;
  return (numberOf(quantity['value']) ?? 0) * years > AGE_YEARS_MAX;
}

/** An age over 89 of the person herself, in whatever unit it stands. */
function revealsAgeOver89(resource: Resource): boolean {
  return [resource, ...objectsOf(resource['component'])].some((part) => {
    const isAge = objectsOf(at(part, 'code', 'coding')).some(({ code }) => AGE_CODES.has(textOf(code) ?? ''));
    const value = numberOf(part['valueInteger']) ?? numberOf(at(part, 'valueQuantity', 'value')) ?? 0;
    return isAge && value > AGE_YEARS_MAX;
  });
}

function filterValue(value: unknown, member: string, depth: number, how: Passing): unknown {
  if (depth > DEIDENTIFY_DEPTH_MAX) return undefined;
  if (Array.isArray(value)) {
    const list = value.flatMap((one: unknown) => filterValue(one, member, depth + 1, how) ?? []);
    return list.length === 0 ? undefined : list;
  }
  if (DATES.has(member)) return typeof value === 'string' ? dateOf(value, member, how) : undefined;
  if (REFERENCES.has(member)) {
    const reference = textOf(at(value, 'reference'));
    return reference === undefined ? undefined : { reference: `Patient/${how.pseudonymOf(reference)}` };
  }
  // Numbers alone: a text that hides among samples stays behind.
  if (member === 'data')
    return typeof value === 'string' && SAFE_SAMPLES_PATTERN.test(value) ? value : undefined;
  if (!isObject(value)) return value;
  if (isOldAge(value)) return undefined;
  if (member === 'coding' && !PUBLISHED.test(textOf(value['system']) ?? '')) return undefined;
  const object: Record<string, unknown> = {};
  for (const [name, child] of Object.entries(value)) {
    const kept = INNER.has(name) ? filterValue(child, name, depth + 1, how) : undefined;
    if (kept !== undefined) object[name] = kept;
  }
  if (member === 'valueSampledData' && how.keepsTimes) {
    const offsets = objectsOf(value['extension']).find(({ url }) => url === OFFSETS);
    // Without their offsets, the samples would get the times of an even grid.
    if (offsets !== undefined && !isSampleOffsets(offsets)) return undefined;
    if (offsets !== undefined) object['extension'] = [offsets];
  }
  return Object.keys(object).length === 0 ? undefined : object;
}

/** The resource with nothing in it that Safe Harbor names; undefined when its type has no list, and for an age over 89. */
export function deidentify(resource: Resource, how: DeidentifyOptions): Resource | undefined {
  const type = resourceTypeOf(resource);
  const members = lookupOwn(ALLOWED_MEMBERS, type);
  if (!members || revealsAgeOver89(resource)) return undefined;
  const kept: Record<string, unknown> = {};
  const id = textOf(resource['id']);
  const person = textOf(at(resource['subject'] ?? resource['patient'], 'reference'));
  const days = person === undefined ? undefined : how.daysEarlier?.(how.pseudonymOf(person));
  if (type === 'Patient' && id !== undefined) kept['id'] = how.pseudonymOf(`Patient/${id}`);
  for (const member of members) {
    const value = Object.hasOwn(resource, member)
      ? filterValue(resource[member], member, 0, { ...how, days })
      : undefined;
    if (value !== undefined) kept[member] = value;
  }
  return { resourceType: type, ...kept };
}
