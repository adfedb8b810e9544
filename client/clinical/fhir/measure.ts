/** Builds FHIR Observations from measured values. */
import { RecordsError } from '../records-error.ts';
import { convertUnit, ucumOf } from '../codes/units.ts';
import {
  BLOOD_PRESSURE_PANEL,
  DIASTOLIC,
  GLUCOSE,
  LOINC,
  OBSERVATION_CATEGORY,
  OXYGEN_SATURATION,
  plausibleRange,
  PULSE_OXIMETRY,
  STEPS,
  SYSTOLIC,
  UCUM,
  type VitalSign,
} from '../codes/vital-sign-codes.ts';
import type { Authored } from './encode-resource.ts';
import { BEDSIDE_CODES, type Consciousness, type OxygenTherapy } from '../vitals/bedside-findings.ts';
import type { Comparator } from '../datatypes/parse-value.ts';

type Observation = Authored<'Observation'>;

/** The subject, time and device of a reading. */
export interface MeasureContext {
  /** FHIR reference: `Patient/...` or `urn:uuid:...`. */
  readonly subject: string;
  /** Date and time with zone. */
  readonly effective: string;
  readonly id?: string;
  /** FHIR reference of the device. */
  readonly device?: string;
  /** The performer of the reading; the patient for a self-entered reading. */
  readonly performer?: string;
}

export interface MeasuredValue {
  readonly value: number;
  /** The true value lies beyond `value`, which is the limit of the device. */
  readonly comparator?: Comparator;
  /** A UCUM code or a common spelling of one. Defaults to the vital sign's standard unit. */
  readonly unit?: string | undefined;
}

interface Code {
  readonly code: string;
  readonly display: string;
}
type Concept = Authored<'Observation'>['code'];

const conceptOf = (system: string, codes: readonly Code[]): Concept => {
  const coding = codes.map(({ code, display }) => Object.freeze({ system, code, display }));
  Object.freeze(coding);
  return Object.freeze({ coding });
};

/** One immutable object per vital sign, so that code processing a million readings can cache its checks. */
const concepts = new Map<string, Concept>();
function concept(...codes: readonly [Code, ...Code[]]): Concept {
  const key = codes.map(({ code }) => code).join();
  const known = concepts.get(key) ?? conceptOf(LOINC, codes);
  concepts.set(key, known);
  return known;
}

const categoryConcept = (code: string, display: string): Concept[] => {
  const category = [conceptOf(OBSERVATION_CATEGORY, [{ code, display }])];
  Object.freeze(category);
  return category;
};
const CATEGORIES = {
  'vital-signs': categoryConcept('vital-signs', 'Vital Signs'),
  laboratory: categoryConcept('laboratory', 'Laboratory'),
  activity: categoryConcept('activity', 'Activity'),
  procedure: categoryConcept('procedure', 'Procedure'),
};

function baseObservation(context: MeasureContext, category: keyof typeof CATEGORIES) {
  return {
    resourceType: 'Observation' as const,
    ...(context.id === undefined ? {} : { id: context.id }),
    status: 'final' as const,
    category: CATEGORIES[category],
    subject: { reference: context.subject },
    effectiveDateTime: context.effective,
    ...(context.performer === undefined ? {} : { performer: [{ reference: context.performer }] }),
    ...(context.device === undefined ? {} : { device: { reference: context.device } }),
  };
}

/** The reading in the sign's own unit. @throws RecordsError `unit-unknown`, `implausible`. */
export function toSignQuantity(sign: VitalSign, { value, unit, comparator }: MeasuredValue) {
  const converted = convertUnit(value, unit === undefined ? sign.ucum : ucumOf(unit), sign.ucum);
  if (converted === undefined) throw new RecordsError('unit-unknown');
  const [low, high] = sign.plausible;
  if (!(converted >= low && converted <= high)) throw new RecordsError('implausible');
  return {
    value: converted,
    ...(comparator && { comparator }),
    unit: sign.unit,
    system: UCUM,
    code: sign.ucum,
  };
}

/**
 * Builds an Observation for one reading, converted to the vital sign's own unit.
 * @throws RecordsError `unit-unknown`, `implausible`.
 */
export function measure(sign: VitalSign, reading: MeasuredValue, context: MeasureContext): Observation {
  const category = sign === GLUCOSE ? 'laboratory' : sign === STEPS ? 'activity' : 'vital-signs';
  return {
    ...baseObservation(context, category),
    code: sign === OXYGEN_SATURATION ? concept(sign, PULSE_OXIMETRY) : concept(sign),
    valueQuantity: toSignQuantity(sign, reading),
  };
}

/** A result exactly as a laboratory or meter reported it. */
export type LaboratoryResult = Pick<
  Observation,
  'code' | 'valueQuantity' | 'valueString' | 'dataAbsentReason' | 'interpretation' | 'referenceRange' | 'note'
> & { readonly status?: Observation['status'] };

/** A laboratory result as it was reported: nothing is converted or checked for plausibility. */
export const recordLaboratoryResult = (result: LaboratoryResult, context: MeasureContext): Observation => ({
  ...baseObservation(context, 'laboratory'),
  ...result,
});

/** A blood pressure with both parts. @throws RecordsError `unit-unknown`, `implausible`. */
export function measureBloodPressure(
  systolic: MeasuredValue,
  diastolic: MeasuredValue,
  context: MeasureContext,
): Observation {
  const high = toSignQuantity(SYSTOLIC, systolic);
  const low = toSignQuantity({ ...DIASTOLIC, plausible: plausibleRange(DIASTOLIC, high.value) }, diastolic);
  if (!(high.value > low.value)) throw new RecordsError('implausible');
  return {
    ...baseObservation(context, 'vital-signs'),
    code: concept(BLOOD_PRESSURE_PANEL),
    component: [
      { code: concept(SYSTOLIC), valueQuantity: high },
      { code: concept(DIASTOLIC), valueQuantity: low },
    ],
  };
}

/** A level of consciousness, or whether the patient breathes air or oxygen. */
export function recordBedsideFinding(
  finding: Consciousness | OxygenTherapy,
  context: MeasureContext,
): Observation {
  const coded = ([code, text]: readonly [string, string]): Concept => ({
    coding: [{ system: 'http://snomed.info/sct', code }],
    text,
  });
  return {
    ...baseObservation(context, 'vital-signs'),
    code: coded(BEDSIDE_CODES[finding === 'air' || finding === 'oxygen' ? 'therapy' : 'consciousness']),
    valueCodeableConcept: coded(BEDSIDE_CODES[finding]),
  };
}

/** SNOMED CT findings of the ABO and RhD blood groups. */
const BLOOD_GROUPS = {
  'A+': ['278149003', 'Blood group A Rh(D) positive'],
  'A-': ['278152006', 'Blood group A Rh(D) negative'],
  'B+': ['278150003', 'Blood group B Rh(D) positive'],
  'B-': ['278153001', 'Blood group B Rh(D) negative'],
  'AB+': ['278151004', 'Blood group AB Rh(D) positive'],
  'AB-': ['278154007', 'Blood group AB Rh(D) negative'],
  'O+': ['278147001', 'Blood group O Rh(D) positive'],
  'O-': ['278148006', 'Blood group O Rh(D) negative'],
} as const;
export type BloodGroup = keyof typeof BLOOD_GROUPS;

/** A blood group as a laboratory reports it (LOINC 882-1). */
export function recordBloodGroup(group: BloodGroup, context: MeasureContext): Observation {
  const [code, display] = BLOOD_GROUPS[group];
  return {
    ...baseObservation(context, 'laboratory'),
    code: concept({ code: '882-1', display: 'ABO and Rh group [Type] in Blood' }),
    valueCodeableConcept: { coding: [{ system: 'http://snomed.info/sct', code, display }], text: group },
  };
}

/** Evenly spaced samples of one vital sign. */
export interface Samples {
  readonly startMs: number;
  readonly periodMs: number;
  /** In the sign's own unit; null for a missing sample. */
  readonly values: readonly (number | null)[];
}

/**
 * Builds one Observation with SampledData from many readings. Missing and implausible values become `E`.
 *
 * @throws RecordsError `implausible` if no value remains.
 */
export function measureSamples(
  sign: VitalSign,
  samples: Samples,
  context: Omit<MeasureContext, 'effective'>,
): Observation {
  const [low, high] = sign.plausible;
  const isReading = (value: number | null): value is number =>
    value !== null && value >= low && value <= high;
  if (!samples.values.some(isReading)) throw new RecordsError('implausible');
  const iso = (timeMs: number): string => new Date(timeMs).toISOString();
  const endMs = samples.startMs + samples.periodMs * (samples.values.length - 1);
  const { effectiveDateTime: effective, ...frame } = baseObservation(
    { ...context, effective: iso(samples.startMs) },
    sign === STEPS ? 'activity' : 'vital-signs',
  );
  return {
    ...frame,
    effectivePeriod: { start: effective, end: iso(endMs) },
    code: concept(sign),
    valueSampledData: {
      origin: { value: 0, unit: sign.unit, system: UCUM, code: sign.ucum },
      period: samples.periodMs,
      dimensions: 1,
      data: samples.values.map((value) => (isReading(value) ? String(value) : 'E')).join(' '),
    },
  };
}

const MDC = 'urn:oid:2.16.840.1.113883.6.24';
/** IEEE 11073-10101 codes of ECG leads. */
const LEADS = {
  I: ['131329', 'MDC_ECG_ELEC_POTL_I'],
  II: ['131330', 'MDC_ECG_ELEC_POTL_II'],
  III: ['131389', 'MDC_ECG_ELEC_POTL_III'],
  V1: ['131331', 'MDC_ECG_ELEC_POTL_V1'],
  V2: ['131332', 'MDC_ECG_ELEC_POTL_V2'],
  V3: ['131333', 'MDC_ECG_ELEC_POTL_V3'],
  V4: ['131334', 'MDC_ECG_ELEC_POTL_V4'],
  V5: ['131335', 'MDC_ECG_ELEC_POTL_V5'],
  V6: ['131336', 'MDC_ECG_ELEC_POTL_V6'],
} as const;
export type EcgLead = keyof typeof LEADS;

/**
 * An electrocardiogram: a component of samples for each lead, in microvolts.
 * @throws RecordsError `implausible` without leads or samples.
 */
export function recordEcg(
  init: { hertz: number; leads: readonly { lead: EcgLead; microvolts: readonly number[] }[] },
  context: MeasureContext,
): Observation {
  const isEmpty = init.leads.length === 0 || init.leads.some(({ microvolts }) => microvolts.length === 0);
  if (isEmpty || !(init.hertz > 0)) throw new RecordsError('implausible');
  return {
    ...baseObservation(context, 'procedure'),
    code: {
      coding: [
        { system: MDC, code: '131328', display: 'MDC_ECG_ELEC_POTL' },
        { system: LOINC, code: '11524-6', display: 'EKG study' },
      ],
    },
    component: init.leads.map(({ lead, microvolts }) => {
      const [code, display] = LEADS[lead];
      return {
        code: { coding: [{ system: MDC, code, display }] },
        valueSampledData: {
          origin: { value: 0, unit: 'uV', system: UCUM, code: 'uV' },
          period: Number((1000 / init.hertz).toPrecision(9)),
          dimensions: 1,
          data: microvolts.map((value) => String(Math.round(value))).join(' '),
        },
      };
    }),
  };
}
