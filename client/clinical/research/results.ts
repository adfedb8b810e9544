/** Converts the value of an Observation or a component, in each of its forms. */
import { isPlausible } from '../measurement/plausibility.ts';
import type { Measurement } from '../measurement/interpret.ts';
import { convertValue } from '../laboratory/known-tests.ts';
import { decimalOf } from '../datatypes/decimal.ts';
import { at, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { decodeSamples, OFFSETS, type TimedSample } from '../vitals/sampled-data.ts';
import { codeList, fhirConcept, hl7Concept, isKnown, readConcept } from './codes.ts';
import { exportedDate, GROUPED_AGE, type DateRule } from './dates.ts';
import type { OmissionReason, Row } from './tables.ts';
import { fhirQuantity, inYears, quantityUnit, readAmount, type Amount } from './units.ts';

export interface Result {
  readonly members: JsonObject;
  readonly rows: readonly (Row<'measurements'> & { readonly offsetMs?: number })[];
  readonly lost?: readonly OmissionReason[];
}

export interface ResultContext {
  readonly observation: JsonObject;
  readonly dates: DateRule;
  /** Whether the test's code means the participant's age, so that a bare number is in years. */
  readonly isAge: boolean;
  readonly yearsAgo: number;
  readonly standardCode: string | undefined;
}

/** The largest bare number of an unknown test. Postal codes and record numbers have more digits. */
const COUNT_MAX = 9_999;
const SAMPLE = /^(?:-?\d{1,6}(?:\.\d+)?(?:[eE]-\d+)?|[EUL]|)$/;

export function convertResult(one: Measurement, context: ResultContext): Result | OmissionReason {
  const { part, reported, numbers } = one;
  const answer = readConcept(part['valueCodeableConcept'] ?? part['valueString']);
  if (reported !== undefined && answer.codes.length === 0) return convertNumber(one, context);
  if (part['valueSampledData'] !== undefined) return convertSamples(one, context);
  const offScale = numbers.find(({ value }) => !Number.isFinite(value));
  if (offScale !== undefined) {
    const [comparator, reason] = offScale.value < 0 ? ['<', 'negative-infinity'] : ['>', 'positive-infinity'];
    return {
      members: { dataAbsentReason: hl7Concept('data-absent-reason', reason) },
      rows: [{ comparator }],
    };
  }
  if (isKnown(answer))
    return {
      members: { valueCodeableConcept: fhirConcept(answer) },
      rows: [{ answer: codeList(answer.codes), answer_name: answer.name }],
    };
  const { valueBoolean } = part;
  if (typeof valueBoolean === 'boolean')
    return { members: { valueBoolean }, rows: [{ answer: valueBoolean }] };
  const valueDateTime = exportedDate(part['valueDateTime'], context.dates);
  if (valueDateTime !== undefined) return { members: { valueDateTime }, rows: [{ answer: valueDateTime }] };
  if (part['valueRange'] ?? part['valueRatio']) return convertPair(one, context);
  if (part['valueString'] ?? part['valueCodeableConcept'] ?? at(part, 'valueQuantity', 'value'))
    return 'free-text';
  return Object.keys(part).some((name) => /^value(?!Quantity)/.test(name)) ? 'other-value' : 'no-value';
}

const yearsOf = (amount: Amount, { isAge }: ResultContext): number =>
  inYears(amount) ?? (isAge ? amount.value : 0);

function mayIdentify(amount: Amount, { test }: Measurement, context: ResultContext): boolean {
  const isBare = test?.unit === undefined && (amount.unit === '' || amount.unit === '1');
  const years = yearsOf(amount, context);
  return (isBare && amount.value > COUNT_MAX) || (years > 0 && years + context.yearsAgo > GROUPED_AGE);
}

function standardCells(
  { test }: Measurement,
  { standardCode }: ResultContext,
  value: number | undefined,
): Row<'measurements'> {
  return value === undefined
    ? {}
    : { standard_code: standardCode, standard_value: value, standard_unit: test?.unit };
}

function convertNumber(one: Measurement, context: ResultContext): Result | OmissionReason {
  const { part, standard, test, numbers } = one;
  const read = readAmount(standard['valueQuantity'], test);
  if (read === undefined) return 'unknown-unit';
  const isOld = yearsOf(read, context) >= GROUPED_AGE;
  const hasLeadingZero = read.unit === '' && /^0\d{4}/.test(textOf(part['valueString']) ?? '');
  const amount = isOld ? { value: GROUPED_AGE, unit: 'a', comparator: '>=' } : read;
  if (hasLeadingZero || mayIdentify(amount, one, context)) return 'identifying';
  const isCount =
    !isOld &&
    Number.isInteger(part['valueInteger']) &&
    amount.comparator === undefined &&
    amount.value <= COUNT_MAX;
  return {
    members: isCount ? { valueInteger: amount.value } : { valueQuantity: fhirQuantity(amount) },
    rows: [{ ...amount, ...standardCells(one, context, numbers[0]?.value) }],
  };
}

/** Converts a range or a ratio. */
function convertPair(one: Measurement, context: ResultContext): Result | OmissionReason {
  const { valueRange, valueRatio } = one.part;
  const given = valueRange
    ? [at(valueRange, 'low'), at(valueRange, 'high')]
    : [at(valueRatio, 'numerator'), at(valueRatio, 'denominator')];
  const amounts = given.map((quantity) => readAmount(quantity, one.test));
  if (given.some((quantity, i) => at(quantity, 'value') !== undefined && !amounts[i])) return 'unknown-unit';
  const [first, second] = amounts;
  // The denominator of a titre can have five digits.
  if ([first, valueRange ? second : undefined].some((amount) => amount && mayIdentify(amount, one, context)))
    return 'identifying';
  const [a, b] = amounts.map(fhirQuantity);
  if (!valueRange)
    return first && second && !second.comparator
      ? {
          members: { valueRatio: { numerator: a, denominator: b } },
          rows: [
            {
              comparator: first.comparator,
              numerator: first.value,
              unit: first.unit,
              denominator: second.value,
              denominator_unit: second.unit,
            },
          ],
        }
      : 'other-value';
  const [unit, ...others] = new Set(amounts.flatMap((amount) => amount?.unit ?? []));
  if (unit === undefined || others.length > 0) return 'other-value';
  return {
    members: { valueRange: { low: a, high: b } },
    rows: [{ low: first?.value, high: second?.value, unit }],
  };
}

function convertSamples(one: Measurement, context: ResultContext): Result | OmissionReason {
  const { observation, dates } = context;
  const { test } = one;
  const [sampled = {}] = objectsOf(one.part['valueSampledData']);
  const unit = quantityUnit(sampled['origin'], test);
  if (unit === undefined) return 'unknown-unit';
  const tokens = (textOf(sampled['data']) ?? '').trim().split(/\s+/);
  const expected = tokens.filter((token) => token !== 'E' && token !== '').length;
  if (expected === 0) return 'no-value';
  const decoded = tokens.every((token) => SAMPLE.test(token)) ? decodeSamples(0, sampled) : [];
  if (decoded.length === 0) return 'other-value';
  // The chart may have assumed a unit that the origin lacks.
  const standard = decoded.map(({ value }, i) =>
    one.numbers.length === decoded.length
      ? one.numbers[i]?.value
      : test?.unit === undefined
        ? undefined
        : convertValue(value, unit, test.unit, test),
  );
  const kept = decoded
    .map((sample, i) => ({ ...sample, standard: standard[i] }))
    .filter(
      (sample) => sample.standard === undefined || isPlausible(sample.standard, test?.sign, observation),
    );
  if (kept.length === 0) return 'implausible';
  return {
    members: { valueSampledData: sampledData(kept, sampled, unit, dates) },
    rows: kept.map((sample) => ({
      offsetMs: sample.timeMs,
      value: sample.value,
      comparator: sample.bound,
      unit,
      ...standardCells(one, context, sample.standard),
    })),
    lost: Array.from({ length: expected - kept.length }, (_, i) =>
      i < decoded.length - kept.length ? 'implausible' : 'other-value',
    ),
  };
}

function sampledData(
  samples: readonly TimedSample[],
  source: JsonObject,
  unit: string,
  dates: DateRule,
): JsonObject {
  const period = decimalOf(source['period']) ?? 1;
  const isUneven = objectsOf(source['extension']).some(({ url }) => url === OFFSETS);
  const slots: (string | number | undefined)[] = [];
  for (const [i, { timeMs, value, bound }] of samples.entries())
    slots[isUneven ? i : Math.round(timeMs / period)] =
      bound === undefined ? value : bound === '<' ? 'L' : 'U';
  const offsets = isUneven && dates.precision === 'times' ? samples.map(({ timeMs }) => timeMs) : undefined;
  return {
    extension: offsets && [{ url: OFFSETS, valueCode: offsets.join(' ') }],
    origin: fhirQuantity({ value: 0, unit }),
    period,
    lowerLimit: samples.find(({ bound }) => bound === '<')?.value,
    upperLimit: samples.find(({ bound }) => bound === '>')?.value,
    dimensions: 1,
    data: Array.from(slots, (slot) => slot ?? 'E').join(' '),
  };
}
