import { at, codingsOf, isObject, objectsOf, textOf, unitOf, type JsonObject } from '../../resource.ts';
import { convertUnit, measuredSignOf, ucumOf } from '../../vitals/units.ts';
import { LOINC, type VitalSign } from '../../vitals/vital-sign-codes.ts';
import { conceptCodes, conceptName } from '../datatypes/codeable-concept.ts';
import { normalRangeForAge } from './normal-ranges.ts';
import { decimalOf } from '../datatypes/decimal.ts';
import { isEmptyPhrase, type Phrase } from '../phrase.ts';
import type { ResultFlag } from '../types.ts';

/** Whose value it is, as far as limits depend on it. */
export interface PatientDemographics {
  readonly sex?: string | undefined;
  readonly years?: number | undefined;
}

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

export type ReferenceRange = readonly [low: number | undefined, high: number | undefined];

/** Outside for certain: `< 5` is below 6, and says nothing about 3. */
function outside(value: number, comparator: string, [low, high]: ReferenceRange): readonly ResultFlag[] {
  if (low !== undefined && (comparator.startsWith('<') ? value <= low : comparator === '' && value < low))
    return ['low'];
  if (high !== undefined && (comparator.startsWith('>') ? value >= high : comparator === '' && value > high))
    return ['high'];
  return [];
}

const SEXES: Readonly<Record<string, RegExp>> = {
  female: /^(f|w|248152002)$|\b(female|woman|women|weiblich|frau|frauen|femme|mujer|féminin|femenino)s?\b/i,
  male: /^(m|248153007)$|\b(male|man|men|männlich|mann|männer|homme|hombre|masculin|masculino)s?\b/i,
};

/** What a record does not tell for certain: a range for it is not used. */
const STATES = /pregnan|trimester|luteal|follic|menopaus|dialys|schwanger|enceinte|embaraz/i;

/** Whether a range is of people like her. What we do not understand of it (pregnant, on dialysis) may be of others. */
function appliesToPatient(range: JsonObject, { sex, years }: PatientDemographics): boolean {
  const type = conceptCodes(range['type'])[0]?.toLowerCase() ?? 'normal';
  if (!/^(normal|reference)/.test(type)) return false;
  const [from, to] = [yearsOf(at(range, 'age', 'low')), yearsOf(at(range, 'age', 'high'))];
  // "Up to 17 years" ends with the eighteenth birthday.
  const isWhole = to !== undefined && Number.isInteger(to);
  if (years !== undefined && from !== undefined && years < from) return false;
  if (years !== undefined && to !== undefined && years > (isWhole ? to + 1 : to)) return false;
  return objectsOf(range['appliesTo']).every((concept) => {
    const name = conceptName(concept, 'en');
    const names = [...conceptCodes(concept), ...(typeof name === 'string' ? [name] : [])];
    if (names.some((one) => STATES.test(one))) return false;
    const found = Object.keys(SEXES).find((one) => names.some((own) => SEXES[one]?.test(own)));
    if (found !== undefined) return sex === undefined || found === sex;
    return (years === undefined || years >= 18) && names.some((one) => /^(adult|erwachsen)/i.test(one));
  });
}

const YEARS: Readonly<Record<string, number>> = {
  a: 1,
  mo: 1 / 12,
  wk: 7 / 365.25,
  d: 1 / 365.25,
  h: 1 / 8766,
};
function yearsOf(age: unknown): number | undefined {
  const value = decimalOf(at(age, 'value'));
  return value === undefined ? undefined : value * (YEARS[unitOf(age) ?? 'a'] ?? 1);
}

/** `3.5 - 5.0`, `< 14`, `> 60`, when that is all that a range has. */
function writtenBounds(text: unknown): ReferenceRange {
  const match =
    /^\s*(?:(\d+(?:[.,]\d+)?)\s*(?:-|–|to|bis)\s*(\d+(?:[.,]\d+)?)|([<>])=?\s*(\d+(?:[.,]\d+)?))\s*[^\d]*$/.exec(
      textOf(text) ?? '',
    );
  const [from, to, bound] = [match?.[1], match?.[2], match?.[4]].map((one) =>
    one === undefined ? undefined : Number(one.replace(',', '.')),
  );
  if (match?.[3] === '<') return [undefined, bound];
  return match?.[3] === '>' ? [bound, undefined] : [from, to];
}

/** The laboratory's own ranges that are of people like her, in the unit of the value. */
export function referenceRanges(part: JsonObject, measured: PatientDemographics): ReferenceRange[] {
  const ucumIn = (quantity: unknown): string | undefined => {
    const unit = unitOf(quantity);
    return unit === undefined ? undefined : ucumOf(unit);
  };
  const unit = ucumIn(part['valueQuantity']);
  return objectsOf(part['referenceRange'])
    .filter((range) => appliesToPatient(range, measured))
    .map((range): ReferenceRange => {
      if (range['low'] === undefined && range['high'] === undefined) return writtenBounds(range['text']);
      const [low, high] = [range['low'], range['high']].map((side) => {
        const value = decimalOf(at(side, 'value'));
        const own = ucumIn(side);
        if (value === undefined || own === undefined || unit === undefined || own === unit) return value;
        return convertUnit(value, own, unit);
      });
      return [low, high];
    })
    .filter(([low, high]) => low !== undefined || high !== undefined);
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
 * What one value says about being outside the usual: its own interpretation first, then the laboratory's range for
 * people like her, then our table by age. Silence when none of them fits; never a diagnosis.
 */
export function flagsOfPart(part: JsonObject, measured: PatientDemographics): readonly ResultFlag[] {
  const said = [part['interpretation']]
    .flat()
    .flatMap((concept) => (concept === undefined ? [] : [interpreted(concept)]));
  if (said.some((flags) => flags !== undefined)) return [...new Set(said.flatMap((flags) => flags ?? []))];
  const quantity = part['valueQuantity'];
  const value = decimalOf(at(quantity, 'value'));
  if (!isObject(quantity) || value === undefined) return [];
  const comparator = textOf(quantity['comparator']) ?? '';
  // Several may fit when sex or age is not known: then what all of them say counts.
  const [first, ...others] = referenceRanges(part, measured).map((bounds) =>
    outside(value, comparator, bounds),
  );
  if (first !== undefined) return others.every((flags) => flags[0] === first[0]) ? first : [];
  const known = vitalSignValue(part);
  return known === undefined ? [] : flagsByNormalRange(known.value, known.sign, measured, comparator);
}

/** By our own table: a value in the sign's unit against what is usual at her age. */
export function flagsByNormalRange(
  value: number,
  sign: VitalSign,
  { years }: PatientDemographics,
  comparator = '',
): readonly ResultFlag[] {
  const usual = normalRangeForAge(sign, years);
  return usual === undefined ? [] : outside(value, comparator, usual);
}
