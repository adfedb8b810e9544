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
 * The date precision of a research export. `years` is all that Safe Harbor allows. `moved` keeps days,
 * shifted by one offset per person. `times` also keeps the time of day and its UTC offset, so every interval
 * stays exact.
 */
export const RESEARCH_DATES = ['years', 'moved', 'times'] as const;
export type ResearchDates = (typeof RESEARCH_DATES)[number];

/**
 * The members that may be exported for research, by type. It is an allowlist, so an unforeseen member is
 * dropped. No list includes names, addresses, contacts, identifiers, notes, narratives, photos, attachments,
 * devices or extensions (45 CFR 164.514(b)(2)(i), A to R).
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

/** The nested members that are allowed, so that free text and extensions are dropped. */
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
  // Sampled data keeps its order and spacing; its start date is reduced to the year like every other date.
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
/** Event dates may be shifted; a birth date is always reduced to the year. */
export const isShiftableDate = (member: string): boolean => DATES.has(member) && member !== 'birthDate';
const DAY = /^\d{4}-\d{2}-\d{2}/;
/** The time part of a FHIR dateTime. */
export const TIME_OF_DAY = /^T\d{2}:\d{2}:\d{2}(?:\.\d{1,9})?(?:Z|[+-]\d{2}:\d{2})$/;
const REFERENCES = new Set(['subject', 'patient']);
/** SampledData.data: decimals with at most five digits before the point, or the markers E, U and L. */
export const SAFE_SAMPLES_PATTERN = /^(?:(?:-?\d{1,5}(?:\.\d{1,6})?|[EUL])(?: |$))+$/;
/** Only published code systems are allowed, since a local code could be somebody's name or number. */
const PUBLISHED =
  /^(https?:\/\/(loinc\.org|snomed\.info\/sct|unitsofmeasure\.org|hl7\.org\/fhir\/|terminology\.hl7\.org\/|www\.nlm\.nih\.gov\/research\/umls\/rxnorm|www\.whocc\.no\/atc|dicom\.nema\.org\/))/;
/**
 * The highest age that may be exported. Safe Harbor combines ages over 89, and all years that imply such an
 * age, into one category: for example, an onset in 1930 implies an earlier birth (164.514(b)(2)(i)(C)).
 */
const AGE_YEARS_MAX = 89;
/** The length in years of each unit of time, by UCUM code and by name. */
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
/** LOINC codes for age: unspecified, reported, calculated and estimated. */
const AGE_CODES: ReadonlySet<string> = new Set(['30525-0', '21612-7', '29553-5', '21611-9']);
export const DEIDENTIFY_DEPTH_MAX = 12;

export interface DeidentifyOptions {
  /**
   * Returns the same pseudonym for the same reference. It is random, never derived from the person
   * (164.514(c)).
   */
  pseudonymOf(reference: string): string;
  /** Year in which the export is made. */
  readonly year: number;
  /**
   * The number of days by which all of this person's dates are moved back. Without it, dates are reduced to
   * the year. Shifted dates exceed what Safe Harbor allows, so the exporter needs separate approval.
   */
  daysEarlier?(pseudonym: string): number;
  /** Keeps the time of day of shifted dates, and the offsets of unevenly spaced samples. */
  readonly keepsTimes?: boolean;
}

/** The options as applied to one resource. */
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

/** Whether a quantity is a duration of more than 89 years. */
function isOldAge(quantity: JsonObject): boolean {
  const years = lookupOwn(YEARS, unitOf(quantity)?.toLowerCase() ?? '') ?? 0;
  return (numberOf(quantity['value']) ?? 0) * years > AGE_YEARS_MAX;
}

/** Whether the resource states that the patient is over 89, in any unit. */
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
  // Only numbers are allowed, so that text cannot be hidden among the samples.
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
    // Without their offsets, the samples would appear evenly spaced.
    if (offsets !== undefined && !isSampleOffsets(offsets)) return undefined;
    if (offsets !== undefined) object['extension'] = [offsets];
  }
  return Object.keys(object).length === 0 ? undefined : object;
}

/**
 * Removes all Safe Harbor identifiers from a resource. Undefined if its type has no allowlist, or if it
 * reveals an age over 89.
 */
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
