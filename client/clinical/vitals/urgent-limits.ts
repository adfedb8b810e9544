/**
 * Urgent limits: the values at or beyond which a doctor should hear of a measurement now, not at the next visit.
 *
 * The defaults are screening thresholds for a person at rest, not a diagnosis, and a doctor can replace them for one patient.
 * They come from:
 *
 * - From 12 years: the outermost bands of the National Early Warning Score 2 (Royal College of Physicians, 2017), and for high
 *   blood pressure 180/120 mmHg of NICE NG136.
 * - Under 12 years: the high-risk criteria of NICE NG51, moved to the edge of the usual range of that age where they lie inside
 *   it, and hypotension as Pediatric Advanced Life Support defines it. Where these name no limit, the adult one applies.
 * - Laboratory values: the telephoning limits of Homerton University Hospital (sodium, potassium, calcium), the Royal Melbourne
 *   Hospital (glucose) and Barnsley Hospital (blood count, INR).
 */
import { decimalOf } from '../display/datatypes/decimal.ts';
import { at, codingsOf, lookupOwn, objectsOf, textOf, unitOf, type Resource } from '../resource.ts';
import { convertUnit, measuredSignOf, ucumOf } from './units.ts';
import {
  DIASTOLIC,
  GLUCOSE,
  HEART_RATE,
  LOINC,
  OXYGEN_SATURATION,
  RESPIRATION,
  SYSTOLIC,
  TEMPERATURE,
  UCUM,
  type VitalSign,
} from './vital-sign-codes.ts';

/** A value at or below `low`, or at or above `high`, is urgent. Null: no limit on that side. */
export interface UrgentRange {
  readonly low: number | null;
  readonly high: number | null;
}

export type UrgentSide = keyof UrgentRange;

/** A patient's own limits, by the `code` of a measure and in its unit. Each replaces the default on both sides. */
export type PatientLimits = Readonly<Record<string, UrgentRange>>;

/** Whose value it is. Without an age, an adult's limits apply. */
export interface UrgentContext {
  readonly years?: number | undefined;
  readonly limits?: PatientLimits | undefined;
}

/** Limits that apply below an age in years. */
type AgeBand = readonly [yearsMax: number, low: number | null, high: number | null];

/** A quantity that has urgent limits. */
export interface UrgentMeasure {
  /** LOINC. */
  readonly code: string;
  readonly display: string;
  readonly ucum: string;
  /** Youngest first; the last band has no end. */
  readonly bands: readonly AgeBand[];
  /** For a laboratory test: its other LOINC codes, and the factor from each unit (in lower case) to `ucum`. */
  readonly test?: { readonly codes: readonly string[]; readonly units: Readonly<Record<string, number>> };
}

const ADULT = Number.POSITIVE_INFINITY;
const MONTH = 1 / 12;

const sign = ({ code, display, ucum }: VitalSign, ...bands: AgeBand[]): UrgentMeasure => ({
  code,
  display,
  ucum,
  bands,
});

/** Below 70 mmHg plus twice the age, from one to ten years. */
const CHILD_HYPOTENSION = Array.from({ length: 9 }, (_, i): AgeBand => [i + 2, 69 + 2 * (i + 1), 180]);
const MONOVALENT = { 'mmol/l': 1, 'meq/l': 1 };
const CELLS = {
  '10*9/l': 1,
  '10^9/l': 1,
  'x10^9/l': 1,
  '10*3/ul': 1,
  '10^3/ul': 1,
  'x10^3/ul': 1,
  '10*3/mm3': 1,
  'k/ul': 1,
  '/nl': 1,
  '/ul': 0.001,
  '/mm3': 0.001,
};

export const URGENT_MEASURES: readonly UrgentMeasure[] = [
  sign(
    HEART_RATE,
    [MONTH, 59, 206],
    [1, 59, 191],
    [3, 59, 150],
    [5, 59, 140],
    [6, 59, 130],
    [8, 57, 120],
    [12, 57, 119],
    [ADULT, 40, 131],
  ),
  sign(SYSTOLIC, [MONTH, 59, 180], [1, 69, 180], ...CHILD_HYPOTENSION, [12, 89, 180], [ADULT, 90, 180]),
  sign(DIASTOLIC, [ADULT, null, 120]),
  sign(OXYGEN_SATURATION, [12, 89, null], [ADULT, 91, null]),
  sign(RESPIRATION, [1, 8, 61], [3, 8, 50], [5, 8, 40], [6, 8, 29], [8, 8, 27], [12, 8, 26], [ADULT, 8, 25]),
  sign(TEMPERATURE, [3 * MONTH, 35.4, 38], [12, 35.4, 39.1], [ADULT, 35, 39.1]),
  sign(GLUCOSE, [ADULT, 3, 20]),
  {
    code: '2823-3',
    display: 'Potassium',
    ucum: 'mmol/L',
    bands: [
      [MONTH, 2.8, 7],
      [ADULT, 2.8, 6],
    ],
    test: { codes: ['6298-4', '32713-0', '39789-3', '39790-1', '77142-8'], units: MONOVALENT },
  },
  {
    code: '2951-2',
    display: 'Sodium',
    ucum: 'mmol/L',
    bands: [[ADULT, 125, 155]],
    test: { codes: ['2947-0', '32717-1', '39791-9', '39792-7', '77139-4'], units: MONOVALENT },
  },
  {
    code: '2000-8',
    display: 'Calcium',
    ucum: 'mmol/L',
    bands: [[ADULT, 1.8, 3]],
    test: { codes: ['17861-6', '49765-1', '29265-6', '46099-8'], units: { 'mmol/l': 1, 'mg/dl': 0.2495 } },
  },
  {
    code: '718-7',
    display: 'Haemoglobin',
    ucum: 'g/L',
    bands: [[ADULT, 70, null]],
    test: {
      codes: ['20509-6', '30313-1', '30350-3', '59260-0'],
      units: { 'g/l': 1, 'g/dl': 10, 'mmol/l': 16.114 },
    },
  },
  {
    code: '777-3',
    display: 'Platelets',
    ucum: '10*9/L',
    bands: [[ADULT, 50, 1000]],
    test: { codes: ['26515-7', '778-1'], units: CELLS },
  },
  {
    code: '751-8',
    display: 'Neutrophils',
    ucum: '10*9/L',
    bands: [[ADULT, 1, null]],
    test: { codes: ['26499-4', '753-4'], units: CELLS },
  },
  {
    code: '6301-6',
    display: 'INR',
    ucum: '{INR}',
    bands: [[ADULT, null, 5]],
    test: {
      codes: ['34714-6', '46418-0'],
      units: { '{inr}': 1, inr: 1, '{ratio}': 1, ratio: 1, 1: 1, '': 1 },
    },
  },
];

const MEASURE_BY_CODE = new Map(
  URGENT_MEASURES.flatMap((measure) =>
    [measure.code, ...(measure.test?.codes ?? [])].map((code) => [code, measure] as const),
  ),
);

/** The measure of a LOINC code, other methods for the same quantity included. */
export const urgentMeasureOf = (code: string): UrgentMeasure | undefined =>
  MEASURE_BY_CODE.get(measuredSignOf(code)?.code ?? code);

/** The measure that a CodeableConcept names. */
export const urgentMeasureIn = (concept: unknown): UrgentMeasure | undefined =>
  codingsOf(concept)
    .flatMap(({ system, code }) => (system === LOINC ? (urgentMeasureOf(code) ?? []) : []))
    .at(0);

/** The limits that apply to a patient, in the measure's unit; undefined for a code that has none. */
export function urgentRangeFor(
  code: string,
  { years = ADULT, limits = {} }: UrgentContext = {},
): UrgentRange | undefined {
  const measure = urgentMeasureOf(code);
  if (measure === undefined) return undefined;
  const [, low = null, high = null] =
    measure.bands.find(([yearsMax]) => years < yearsMax) ?? measure.bands.at(-1) ?? [];
  return lookupOwn(limits, measure.code) ?? { low, high };
}

/**
 * The side on which a value in the measure's unit is urgent.
 * @param comparator of a FHIR Quantity: "< 50" says nothing about a limit of 40, and "> 200" nothing about a low one
 */
export function urgentSide(
  value: number,
  range: UrgentRange | undefined,
  comparator = '',
): UrgentSide | undefined {
  const { low = null, high = null } = range ?? {};
  if (low !== null && value <= low && !comparator.startsWith('>')) return 'low';
  if (high !== null && value >= high && !comparator.startsWith('<')) return 'high';
  return undefined;
}

/** A value in the measure's unit; undefined when its unit is missing or unknown, because a guess could be tenfold wrong. */
export function inMeasureUnit(measure: UrgentMeasure, value: number, unit = ''): number | undefined {
  if (measure.test === undefined) return convertUnit(value, ucumOf(unit), measure.ucum);
  const spelling = unit.normalize('NFKC').toLowerCase().replaceAll(' ', '').replace('μ', 'u');
  const factor = lookupOwn(measure.test.units, spelling);
  return factor === undefined ? undefined : Number((value * factor).toPrecision(12));
}

/**
 * The side on which the `valueQuantity` of an Observation, or of one of its components, is urgent. This looks at the number
 * alone: a laboratory's own critical flag is urgent too, whatever this says.
 */
export function urgentSideOfPart(part: unknown, context: UrgentContext = {}): UrgentSide | undefined {
  const measure = urgentMeasureIn(at(part, 'code'));
  const quantity = at(part, 'valueQuantity');
  const number = decimalOf(at(quantity, 'value'));
  if (measure === undefined || number === undefined) return undefined;
  const value = inMeasureUnit(measure, number, unitOf(quantity));
  const comparator = textOf(at(quantity, 'comparator'));
  return value === undefined
    ? undefined
    : urgentSide(value, urgentRangeFor(measure.code, context), comparator);
}

const LIMITS_CODING = { system: 'urn:phr-mesh:goal', code: 'urgent-limits' } as const;

/** Where the record of a patient's own limits is filed, and the keyword that finds it. */
export const LIMITS_RECORD = {
  category: 'vital-signs',
  month: 'all',
  keyword: 'form:urgent-limits',
} as const;

/** Whether every entry names a measure by its own code, with finite limits of which the low one is the smaller. */
export function areValidLimits(limits: PatientLimits): boolean {
  return Object.entries(limits).every(
    ([code, { low, high }]) =>
      urgentMeasureOf(code)?.code === code &&
      [low, high].every((limit) => limit === null || (Number.isFinite(limit) && limit >= 0)) &&
      (low === null || high === null || low < high),
  );
}

/** A patient's own limits as a FHIR Goal with one target for each measure. */
export function limitsResource(limits: PatientLimits, init: { subject: string; timeMs: number }): Resource {
  const target = URGENT_MEASURES.flatMap(({ code, display, ucum }) => {
    const range = lookupOwn(limits, code);
    if (range === undefined) return [];
    const sides = (['low', 'high'] as const).flatMap((side) =>
      range[side] === null
        ? []
        : [[side, { value: range[side], unit: ucum, system: UCUM, code: ucum }] as const],
    );
    const detail =
      sides.length === 0 ? { detailString: 'No limits' } : { detailRange: Object.fromEntries(sides) };
    return [{ measure: { coding: [{ system: LOINC, code, display }] }, ...detail }];
  });
  const written = new Date(init.timeMs).toISOString();
  return {
    resourceType: 'Goal',
    meta: { lastUpdated: written },
    lifecycleStatus: 'active',
    description: { coding: [LIMITS_CODING], text: 'Limits for urgent alerts' },
    subject: { reference: init.subject },
    statusDate: written.slice(0, 10),
    ...(target.length > 0 && { target }),
  };
}

/** The limits in the newest of these resources that holds any; empty when the defaults apply. */
export function patientLimitsIn(resources: readonly unknown[]): PatientLimits {
  const newest = resources
    .filter(isLimitsResource)
    .toSorted((a, b) => lastUpdatedMs(a) - lastUpdatedMs(b))
    .at(-1);
  if (at(newest, 'lifecycleStatus') !== 'active') return {};
  return Object.fromEntries(
    objectsOf(at(newest, 'target')).flatMap((target) => {
      const measure = urgentMeasureIn(target['measure']);
      const limit = (side: UrgentSide): number | null =>
        decimalOf(at(target, 'detailRange', side, 'value')) ?? null;
      return measure === undefined ? [] : [[measure.code, { low: limit('low'), high: limit('high') }]];
    }),
  );
}

export const isLimitsResource = (resource: unknown): boolean =>
  at(resource, 'resourceType') === 'Goal' &&
  codingsOf(at(resource, 'description')).some(
    ({ system, code }) => system === LIMITS_CODING.system && code === LIMITS_CODING.code,
  );

const lastUpdatedMs = (resource: unknown): number =>
  Date.parse(textOf(at(resource, 'meta', 'lastUpdated')) ?? '') || 0;
