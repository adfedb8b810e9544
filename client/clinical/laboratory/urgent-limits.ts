/**
 * Urgent limits: the values at or beyond which a doctor should hear of a measurement now, not at the next visit.
 *
 * The defaults are screening thresholds for a person at rest, not a diagnosis, and a doctor can replace them for one patient.
 * They come from:
 *
 * - Adults' vital signs: the outermost bands of the National Early Warning Score 2 (Royal College of Physicians, 2017), and for
 *   high blood pressure 180/120 mmHg of NICE NG136.
 * - Children's vital signs: the high-risk criteria of NICE NG51, moved to the edge of the usual range of that age where they lie
 *   inside it, and hypotension as Pediatric Advanced Life Support defines it. Slow breathing, high systolic pressure and fever
 *   from 6 months are the outermost bands of Bedside PEWS (Parshuram et al., Critical Care 2009, 13:R135, table 1).
 * - Laboratory values: the published lists that each row names. A child gets a limit only from a list that itself tells ages apart.
 *
 *   Homerton  homerton.nhs.uk, "Urgent chemical pathology results"
 *   SWLP      swlpath.nhs.uk/gp/results/grossly-abnormal-results
 *   Barnsley  barnsleyhospital.nhs.uk/pathology/blood-sciences/critical-results (adults only)
 *   HEFT      heftpathology.com/Clinical-Advice/Protocols (adults only)
 *   RMH       thermh.org.au, "Critical results notification" (adults only)
 *   Houston   houstonmethodist.org/critical-values
 *   Iowa      healthcare.uiowa.edu/path_handbook, "Critical Laboratory Tests and Values"
 *   MLH       mainlinehealth.org, "Critical values"
 *   WakeMed   wakemed.org, "Critical Values"
 *
 * The choice among the lists is model-labelled, and so are the limits marked "ours". No clinician has reviewed them.
 */
import { decimalOf } from '../datatypes/decimal.ts';
import { analyteByCode } from './analytes.ts';
import { at, codingsOf, lookupOwn, objectsOf, textOf, type Resource } from '../resource.ts';
import { glucoseMgPerDl, measuredSignOf } from '../codes/units.ts';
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
} from '../codes/vital-sign-codes.ts';

/**
 * A value at or below `low`, or at or above `high`, is urgent. Null means that there is no limit on that
 * side.
 */
export interface UrgentRange {
  readonly low: number | null;
  readonly high: number | null;
}

export type UrgentSide = keyof UrgentRange;

/** A patient's own limits, by the `code` of a measure and in its unit. Each replaces the default on both sides. */
export type PatientLimits = Readonly<Record<string, UrgentRange>>;

/** An institution's limits for one test and range of ages. A side that is left out keeps the default. */
export interface LocalLimit {
  /** The `code` of the test. */
  readonly test: string;
  readonly unit: string;
  readonly fromYears: number;
  readonly belowYears?: number | undefined;
  readonly low?: number | null | undefined;
  readonly high?: number | null | undefined;
}

/** The patient whom the value belongs to. Without an age, an adult's limits apply. */
export interface UrgentContext {
  readonly years?: number | undefined;
  readonly limits?: PatientLimits | undefined;
  readonly local?: readonly LocalLimit[] | undefined;
}

/** Limits that apply below an age in years. If a band has no limits, values at that age are not checked. */
type AgeBand = readonly [yearsMax: number, low?: number | null, high?: number | null];

/** A quantity that has urgent limits. */
export interface UrgentMeasure {
  /** The LOINC code. Stored limits and search keywords refer to it, so it must never change. */
  readonly code: string;
  readonly display: string;
  readonly ucum: string;
  /** The age bands, youngest first. The last band has no upper bound. */
  readonly bands: readonly AgeBand[];
}

const ADULT = Number.POSITIVE_INFINITY;
const MONTH = 1 / 12;
const DAY = 1 / 365.25;
/** The age that is assumed if it is unknown. */
const ASSUMED_YEARS = 40;

const sign = ({ code, display, ucum }: VitalSign, ...bands: AgeBand[]): UrgentMeasure => ({
  code,
  display,
  ucum,
  bands,
});

const lab = (code: string, ucum: string, ...bands: AgeBand[]): UrgentMeasure => ({
  code,
  display: analyteByCode(code)?.name ?? code,
  ucum,
  bands,
});

/** From one to ten years, hypotension is below 70 mmHg plus twice the age. */
const CHILD_PRESSURES = Array.from({ length: 9 }, (_, i): AgeBand => [
  i + 2,
  69 + 2 * (i + 1),
  i + 2 <= 4 ? 160 : 170,
]);

// oxfmt-ignore
export const URGENT_MEASURES: readonly UrgentMeasure[] = [
  sign(HEART_RATE, [MONTH, 59, 206], [1, 59, 191], [3, 59, 150], [5, 59, 140], [6, 59, 130], [8, 57, 120], [12, 57, 119], [ADULT, 40, 131]),
  // The high limit from 12 to 16 years is ours, because the Bedside PEWS limit there is higher than the adult
  // limit.
  sign(SYSTOLIC, [MONTH, 59, 130], [3 * MONTH, 69, 130], [1, 69, 150], ...CHILD_PRESSURES, [12, 89, 170], [16, 90, 170], [ADULT, 90, 180]),
  // The children's limits are ours: about 30 mmHg above the usual range for each age.
  sign(DIASTOLIC, [3, null, 90], [6, null, 100], [16, null, 110], [ADULT, null, 120]),
  sign(OXYGEN_SATURATION, [12, 89, null], [ADULT, 91, null]),
  sign(RESPIRATION, [1, 15, 61], [3, 12, 50], [4, 12, 40], [5, 10, 40], [6, 10, 29], [8, 10, 27], [12, 10, 26], [16, 9, 25], [ADULT, 8, 25]),
  // The limit of 39 °C from 3 to 6 months is ours.
  sign(TEMPERATURE, [3 * MONTH, 35.4, 38], [6 * MONTH, 35.4, 39], [12, 35.4, 40], [16, 35, 40], [ADULT, 35, 39.1]),
  sign(GLUCOSE, [MONTH, 2.2, 16.7], [16, 2.8, 15], [ADULT, 3, 20]), // Iowa; Iowa and SWLP; RMH

  lab('2823-3', 'mmol/L', [MONTH, 2.8, 7], [ADULT, 2.8, 6]), // Potassium: Homerton
  lab('2951-2', 'mmol/L', [16, 130, 155], [ADULT, 125, 155]), // Sodium: SWLP, Homerton
  lab('2075-0', 'mmol/L', [ADULT, 75, 121]), // Chloride: Houston
  lab('1963-8', 'mmol/L', [ADULT, 10, 40]), // Bicarbonate: MLH
  lab('2000-8', 'mmol/L', [ADULT, 1.8, 3]), // Calcium: Homerton
  lab('1995-0', 'mmol/L', [ADULT, 0.77, 1.59]), // Ionised calcium: MLH
  lab('2601-3', 'mmol/L', [ADULT, 0.4, 2]), // Magnesium: Homerton
  lab('14879-1', 'mmol/L', [ADULT, 0.3, null]), // Phosphate: Homerton
  lab('14682-9', 'umol/L', [16, null, 200], [ADULT, null, 350]), // Creatinine: SWLP
  lab('22664-7', 'mmol/L', [16, null, 10], [ADULT, null, 30]), // Urea: SWLP, Homerton
  lab('2524-7', 'mmol/L', [ADULT, null, 3.5]), // Lactate: Houston
  lab('11558-4', '[pH]', [ADULT, 7.2, 7.6]), // pH: Houston
  lab('2019-8', 'mm[Hg]', [ADULT, 20, 60]), // Arterial pCO2: Houston
  lab('2703-7', 'mm[Hg]', [MONTH, 40, null], [ADULT, 50, null]), // Arterial pO2: WakeMed, Houston
  lab('14631-6', 'umol/L', [DAY, null, 171], [MONTH, null, 257], [16], [ADULT, null, 225]), // Bilirubin: Iowa, WakeMed, HEFT
  lab('1742-6', 'U/L', [ADULT, null, 750]), // ALT: SWLP
  lab('1920-8', 'U/L', [ADULT, null, 600]), // AST: Homerton
  lab('2157-6', 'U/L', [ADULT, null, 5000]), // Creatine kinase: SWLP
  lab('1798-8', 'U/L', [ADULT, null, 250]), // Amylase: Homerton
  lab('14927-8', 'mmol/L', [ADULT, null, 20]), // Triglycerides: Homerton
  lab('1988-5', 'mg/L', [ADULT, null, 300]), // CRP: SWLP

  // A healthy newborn's haemoglobin can be above the adult limit.
  lab('718-7', 'g/L', [MONTH, 70, null], [ADULT, 70, 200]), // Haemoglobin: MLH
  lab('26464-8', '10*9/L', [ADULT, 1, 50]), // White blood cells: WakeMed
  lab('777-3', '10*9/L', [MONTH, 100, 1000], [ADULT, 50, 1000]), // Platelets: MLH
  lab('751-8', '10*9/L', [16, 0.5, null], [ADULT, 1, null]), // Neutrophils: ours, Barnsley
  lab('6301-6', '{INR}', [ADULT, null, 5]), // INR: WakeMed
  lab('14979-9', 's', [ADULT, null, 85]), // APTT: WakeMed
  lab('3255-7', 'g/L', [ADULT, 1, null]), // Fibrinogen: Houston

  lab('14334-7', 'mmol/L', [ADULT, null, 1.5]), // Lithium: SWLP
  lab('10535-3', 'ng/mL', [ADULT, null, 2.3]), // Digoxin: Homerton (3 nmol/L)
  lab('3968-5', 'mg/L', [ADULT, null, 25]), // Phenytoin: SWLP
  lab('3432-2', 'mg/L', [ADULT, null, 16.5]), // Carbamazepine: Homerton (70 µmol/L)
  lab('4049-3', 'mg/L', [ADULT, null, 25]), // Theophylline: SWLP
  lab('3298-7', 'mg/L', [ADULT, null, 50]), // Paracetamol: WakeMed
  lab('4024-6', 'mg/L', [ADULT, null, 300]), // Salicylate: SWLP
];

/**
 * Analytes that have their own trend but use another analyte's limits: adjusted calcium, total CO2, urea
 * nitrogen and the pCO2 of unspecified blood.
 */
const SHARED_LIMITS = { '29265-6': '2000-8', '2028-9': '1963-8', '3094-0': '22664-7', '11557-6': '2019-8' };

const MEASURE_BY_CODE = new Map(
  [...URGENT_MEASURES.map(({ code }) => [code, code] as const), ...Object.entries(SHARED_LIMITS)].flatMap(
    ([own, of]) => {
      const measure = URGENT_MEASURES.find(({ code }) => code === of);
      return (analyteByCode(own)?.codes ?? [own]).map((code) => [code, measure] as const);
    },
  ),
);

/** Returns the measure for a LOINC code, including codes for other methods of measuring the same quantity. */
export const urgentMeasureOf = (code: string): UrgentMeasure | undefined =>
  MEASURE_BY_CODE.get(measuredSignOf(code)?.code ?? code);

export const hasLimitsAtSomeAge = (code: string): boolean => urgentMeasureOf(code) !== undefined;

/** Whether no value of this test is urgent by itself, as with weight or cholesterol. */
export const isRoutineTest = (code: string): boolean =>
  !hasLimitsAtSomeAge(code) &&
  (measuredSignOf(code) !== undefined || analyteByCode(code)?.isRoutine === true);

/**
 * The limits that apply to a patient, in the test's unit: the patient's own, then the institution's, then the
 * defaults.
 */
export function urgentRangeFor(
  code: string,
  { years = ASSUMED_YEARS, limits = {}, local = [] }: UrgentContext = {},
): UrgentRange | undefined {
  const measure = urgentMeasureOf(code);
  const test = measure?.code ?? code;
  const own = lookupOwn(limits, test);
  if (own !== undefined) return own;
  const [, usualLow, usualHigh] = measure?.bands.find(([yearsMax]) => years < yearsMax) ?? [];
  const { low = usualLow, high = usualHigh } =
    local.find((one) => one.test === test && years >= one.fromYears && years < (one.belowYears ?? ADULT)) ??
    {};
  return low === undefined && high === undefined ? undefined : { low: low ?? null, high: high ?? null };
}

/**
 * A value or a limit on the scale on which they are compared. Pairs such as 360 mg/dL and 20.0 mmol/L, or 100.9 °F
 * and 38.3 °C, are equal only as devices round them. Rounding both sides can add an alert, but never removes one.
 */
export function onLimitScale(code: string, value: number): number {
  const measured = urgentMeasureOf(code)?.code;
  if (measured === GLUCOSE.code) return Math.round(glucoseMgPerDl(value));
  return measured === TEMPERATURE.code ? Math.round(value * 10) : value;
}

/**
 * Returns the side on which a value, in the measure's unit, is urgent.
 *
 * @param comparator the comparator of a FHIR Quantity. A bound is urgent only if it is conclusive: "< 50"
 * cannot be compared with a limit of 40, nor "> 200" with a low limit.
 */
export function urgentSide(
  code: string,
  value: number,
  range: UrgentRange | undefined,
  comparator = '',
): UrgentSide | undefined {
  const { low = null, high = null } = range ?? {};
  const scaled = onLimitScale(code, value);
  if (low !== null && scaled <= onLimitScale(code, low) && !comparator.startsWith('>')) return 'low';
  if (high !== null && scaled >= onLimitScale(code, high) && !comparator.startsWith('<')) return 'high';
  return undefined;
}

const LIMITS_CODING = { system: 'urn:phr-mesh:goal', code: 'urgent-limits' } as const;

/** The Goal's target that selects NEWS2's second saturation scale. Earlier releases ignore it. */
const SCALE_2_CODE = '1104321000000108';
const SCALE_2_TARGET = {
  measure: { coding: [{ system: 'http://snomed.info/sct', code: SCALE_2_CODE }], text: 'NEWS2 SpO2 scale 2' },
  detailString: '88–92 %',
};

/**
 * The start of the code of a target that lets a measure's brief episodes settle. A second target with the measure's own LOINC
 * code would make earlier releases drop both of its limits.
 */
const SETTLING_CODE = 'settle-brief-episodes/';

/** The category and month under which a patient's own limits are filed, and the keyword that finds them. */
export const LIMITS_RECORD = {
  category: 'vital-signs',
  month: 'all',
  keyword: 'form:urgent-limits',
} as const;

/**
 * Whether every entry uses a measure's canonical code and has finite limits, with the low limit below the
 * high one.
 */
export function areValidLimits(limits: PatientLimits): boolean {
  return Object.entries(limits).every(
    ([code, range]) => urgentMeasureOf(code)?.code === code && Boolean(range) && isValidRange(range),
  );
}

const isValidRange = ({ low, high }: UrgentRange): boolean =>
  [low, high].every((limit) => limit === null || (Number.isFinite(limit) && limit >= 0)) &&
  (low === null || high === null || low < high);

/** A patient's own limits as a FHIR Goal with one target for each measure. */
export function limitsResource(
  limits: PatientLimits,
  init: {
    subject: string;
    timeMs: number;
    saturationScale?: 1 | 2 | undefined;
    settling?: readonly string[] | undefined;
  },
): Resource {
  const target: object[] = URGENT_MEASURES.flatMap(({ code, display, ucum }) => {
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
  if (init.saturationScale === 2) target.push(SCALE_2_TARGET);
  for (const { code, display } of URGENT_MEASURES.filter((one) => init.settling?.includes(one.code)))
    target.push({
      measure: { coding: [{ system: LIMITS_CODING.system, code: SETTLING_CODE + code }], text: display },
      detailString: 'Brief episodes that have ended go to Results to review',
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

/** Returns the limits from the newest limits resource in the list; empty if the defaults apply. */
export function patientLimitsIn(resources: readonly unknown[]): PatientLimits {
  const newest = resources
    .filter(isLimitsResource)
    .toSorted((a, b) => lastUpdatedMs(a) - lastUpdatedMs(b))
    .at(-1);
  if (at(newest, 'lifecycleStatus') !== 'active') return {};
  return Object.fromEntries(
    objectsOf(at(newest, 'target')).flatMap((target) => {
      const [measure] = codingsOf(target['measure']).flatMap(({ code }) => urgentMeasureOf(code) ?? []);
      const limit = (side: UrgentSide): number | null =>
        decimalOf(at(target, 'detailRange', side, 'value')) ?? null;
      return measure === undefined ? [] : [[measure.code, { low: limit('low'), high: limit('high') }]];
    }),
  );
}

/** The saturation scale that a limits resource selects; undefined for the usual one. */
export const saturationScaleIn = (limits: unknown): 2 | undefined =>
  objectsOf(at(limits, 'target')).some(({ measure }) => codingsOf(measure)[0]?.code === SCALE_2_CODE)
    ? 2
    : undefined;

/** The codes of the measures whose brief episodes a limits resource lets settle. */
export const settlingIn = (limits: unknown): string[] =>
  objectsOf(at(limits, 'target')).flatMap(({ measure }) => {
    const code = codingsOf(measure)[0]?.code ?? '';
    return code.startsWith(SETTLING_CODE) ? code.slice(SETTLING_CODE.length) : [];
  });

export const isLimitsResource = (resource: unknown): boolean =>
  at(resource, 'resourceType') === 'Goal' &&
  codingsOf(at(resource, 'description')).some(
    ({ system, code }) => system === LIMITS_CODING.system && code === LIMITS_CODING.code,
  );

const lastUpdatedMs = (resource: unknown): number =>
  Date.parse(textOf(at(resource, 'meta', 'lastUpdated')) ?? '') || 0;
