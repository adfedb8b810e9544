import { at, codingsOf, textOf, unitOf, type JsonObject } from '../../resource.ts';
import { convertUnit, measuredSignOf, ucumOf } from '../../vitals/units.ts';
import {
  urgentMeasureIn,
  urgentRangeFor,
  urgentSide,
  urgentSideOfPart,
  type UrgentSide,
} from '../../vitals/urgent-limits.ts';
import { LOINC, type VitalSign } from '../../vitals/vital-sign-codes.ts';
import { conceptCodes, conceptName } from '../datatypes/codeable-concept.ts';
import { normalRangeForAge } from './normal-ranges.ts';
import { referenceRanges, type PatientDemographics, type ReferenceRange } from './reference-range.ts';
import { decimalOf } from '../datatypes/decimal.ts';
import { isEmptyPhrase, type Phrase } from '../phrase.ts';
import type { ResultFlag } from '../types.ts';

const NO_FLAGS: readonly ResultFlag[] = [];
const CRITICAL_HIGH: readonly ResultFlag[] = ['critical', 'high'];
const CRITICAL_LOW: readonly ResultFlag[] = ['critical', 'low'];

/** Interpretations by code: HL7's v3-ObservationInterpretation (and the older table 0078), and SNOMED CT. */
const INTERPRETATION: Readonly<Record<string, readonly ResultFlag[]>> = {
  N: [],
  A: ['abnormal'],
  AA: ['critical', 'abnormal'],
  H: ['high'],
  HU: ['high'],
  HX: ['high'],
  HH: CRITICAL_HIGH,
  'H>': CRITICAL_HIGH,
  L: ['low'],
  LU: ['low'],
  LX: ['low'],
  LL: CRITICAL_LOW,
  'L<': CRITICAL_LOW,
  '281302008': ['high'],
  '281300000': ['low'],
  '281301001': [],
  '17621005': [],
  '263654008': ['abnormal'],
};

/** The same in the words of laboratories that send no code that we know. */
const WORDS: readonly (readonly [RegExp, readonly ResultFlag[]])[] = [
  [/^(critical(ly)?|panic)[ -]*(high|above)|(high|above)[ -]*(critical|panic)/i, CRITICAL_HIGH],
  [/^(critical(ly)?|panic)[ -]*(low|below)|(low|below)[ -]*(critical|panic)/i, CRITICAL_LOW],
  [/^(critical|panic)/i, ['critical', 'abnormal']],
  [
    /^((very |abnormally )?high|above\b.*(range|normal|limit)|erhöht|zu hoch|élevé|alto|elevado|hoog|verhoogd)/i,
    ['high'],
  ],
  [
    /^((very |abnormally )?low|below\b.*(range|normal|limit)|erniedrigt|zu niedrig|bas|bajo|laag|verlaagd)\b/i,
    ['low'],
  ],
  [/^(normal|within\b.*(range|normal|limits?))/i, []],
  [/^abnormal/i, ['abnormal']],
];

/** Flags that an interpretation stands for; undefined when it is a finding in words, such as "Atrial fibrillation". */
function interpreted(concept: unknown): readonly ResultFlag[] | undefined {
  const code = conceptCodes(concept)
    .map((one) => one.toUpperCase())
    .find((one) => Object.hasOwn(INTERPRETATION, one));
  if (code !== undefined) return INTERPRETATION[code];
  const name = conceptName(concept, 'en');
  return typeof name === 'string' ? WORDS.find(([pattern]) => pattern.test(name))?.[1] : undefined;
}

/** Interpretations that are findings of their own: "Resistant", "Atrial fibrillation". */
export const interpretationFindings = (part: JsonObject, language: string): Phrase[] =>
  [part['interpretation']]
    .flat()
    .filter((concept) => concept !== undefined && interpreted(concept) === undefined)
    .map((concept: unknown) => conceptName(concept, language))
    .filter((name) => !isEmptyPhrase(name));

/** Outside for certain: `< 5` is below a lower limit of 5 or 6, and says nothing about one of 3. */
function outside(value: number, comparator: string, [low, high]: ReferenceRange): 'low' | 'high' | undefined {
  if (low !== undefined && !comparator.startsWith('>') && (comparator === '<' ? value <= low : value < low))
    return 'low';
  if (
    high !== undefined &&
    !comparator.startsWith('<') &&
    (comparator === '>' ? value >= high : value > high)
  )
    return 'high';
  return undefined;
}

/** The sign that a part measures, when its unit is one of that quantity. */
export const vitalSignOfPart = (part: JsonObject): VitalSign | undefined =>
  codingsOf(part['code'])
    .flatMap(({ system, code }) => (system === LOINC ? (measuredSignOf(code) ?? []) : []))
    .at(0);

/** The quantity of a part in the unit of its sign; undefined when it has no sign, or no unit that converts. */
export function vitalSignValue(part: JsonObject): { sign: VitalSign; value: number } | undefined {
  const sign = vitalSignOfPart(part);
  const [number, unit] = [decimalOf(at(part, 'valueQuantity', 'value')), unitOf(part['valueQuantity'])];
  if (sign === undefined || number === undefined || unit === undefined) return undefined;
  const value = convertUnit(number, ucumOf(unit), sign.ucum);
  return value === undefined ? undefined : { sign, value };
}

/**
 * How one value stands out. The laboratory's interpretation comes first, then its range for people like the patient, then our
 * table by age. A value past the urgent limits is `critical` too, unless its source calls it normal and the limits are only
 * our defaults. A flag is never a diagnosis.
 */
export function flagsOfPart(part: JsonObject, patient: PatientDemographics): readonly ResultFlag[] {
  const said = [part['interpretation']]
    .flat()
    .flatMap((concept) => (concept === undefined ? [] : [interpreted(concept)]));
  const isInterpreted = said.some((flags) => flags !== undefined);
  const flags = isInterpreted ? said.flatMap((one) => one ?? []) : flagsByRanges(part, patient);
  const side = urgentSideOfPart(part, patient);
  if (side === undefined || flags.length > 0) return withUrgency(flags, side);
  const hasOwnLimits = Object.hasOwn(patient.limits ?? {}, urgentMeasureIn(part['code'])?.code ?? '');
  const isCalledNormal = isInterpreted || isWithinRanges(part, patient, side);
  return isCalledNormal && !hasOwnLimits ? NO_FLAGS : withUrgency(flags, side);
}

/** Whether the source's own ranges allow a value on this side, as 88 to 92 % allows the saturation of a patient with COPD. */
function isWithinRanges(part: JsonObject, patient: PatientDemographics, side: UrgentSide): boolean {
  const value = decimalOf(at(part, 'valueQuantity', 'value')) ?? Number.NaN;
  const ranges = usualRanges(part, patient);
  return (
    ranges.length > 0 &&
    ranges.every(([low = Infinity, high = -Infinity]) => (side === 'low' ? value >= low : value <= high))
  );
}

function withUrgency(flags: readonly ResultFlag[], side: UrgentSide | undefined): readonly ResultFlag[] {
  return [...new Set<ResultFlag>(side === undefined ? flags : ['critical', side, ...flags])];
}

function flagsByRanges(part: JsonObject, patient: PatientDemographics): readonly ResultFlag[] {
  const value = decimalOf(at(part, 'valueQuantity', 'value') ?? part['valueInteger']);
  if (value === undefined) return [];
  const comparator = textOf(at(part, 'valueQuantity', 'comparator')) ?? '';
  // If several ranges may apply, only what all of them say counts.
  const sideOf = (ranges: readonly ReferenceRange[]): 'low' | 'high' | undefined => {
    const [first, ...others] = ranges.map((range) => outside(value, comparator, range));
    return others.every((side) => side === first) ? first : undefined;
  };
  const usual = usualRanges(part, patient);
  const therapeutic = sideOf(referenceRanges(part, patient, 'therapeutic'));
  const known = usual.length === 0 ? vitalSignValue(part) : undefined;
  const side = known === undefined ? sideOf(usual) : sideForAge({ ...known, bound: comparator }, patient);
  const flags: ResultFlag[] = side === undefined ? [] : [side];
  if (therapeutic === 'high') flags.push('above-therapeutic');
  // An INR of 1.0 is below the therapeutic range, and normal for whoever takes no warfarin.
  if (therapeutic === 'low' && usual.length === 0) flags.push('below-therapeutic');
  return flags;
}

/** The laboratory's normal ranges, or else those that it recommends. */
export function usualRanges(part: JsonObject, patient: PatientDemographics): ReferenceRange[] {
  const normal = referenceRanges(part, patient);
  return normal.length > 0 ? normal : referenceRanges(part, patient, 'recommended');
}

/** A value in the unit of its sign. With a bound, the true value lies beyond it. */
interface Sample {
  readonly sign: VitalSign;
  readonly value: number;
  readonly bound?: string;
}

function sideForAge(
  { sign, value, bound = '' }: Sample,
  { years }: PatientDemographics,
): 'low' | 'high' | undefined {
  const usual = normalRangeForAge(sign, years);
  return usual && outside(value, bound, usual);
}

/** Flags of one of a sensor's samples, by our own tables. */
export function flagsOfSample(sample: Sample, patient: PatientDemographics): readonly ResultFlag[] {
  const side = sideForAge(sample, patient);
  const urgent = urgentSide(sample.value, urgentRangeFor(sample.sign.code, patient), sample.bound);
  return side === undefined && urgent === undefined
    ? NO_FLAGS
    : withUrgency(side === undefined ? [] : [side], urgent);
}
