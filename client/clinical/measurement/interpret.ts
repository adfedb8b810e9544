/**
 * Interprets each value of an Observation once: its test, specimen, quantity and time, or the reason why it cannot be
 * compared with limits. Trends, marks and alerts all start here, so they cannot disagree about what a value is.
 */
import { categoryOf } from '../category.ts';
import { loincCodesOf } from '../codes/standard-codes.ts';
import { conceptCodes, conceptName } from '../datatypes/codeable-concept.ts';
import { fhirDateStartMs } from '../datatypes/date.ts';
import { decimalOf } from '../datatypes/decimal.ts';
import { isFromMessage } from '../codes/hl7-names.ts';
import { rangesOfMessage, referenceRanges } from './reference-range.ts';
import { flagsInRemark, interpretationFlags, sourceFlags, standardFlag } from './flags.ts';
import { parentsOf } from '../meaning/result-parents.ts';
import { identifyTest, localMeaningOf, type IdentifiedTest } from '../meaning/test-identity.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { originOf } from '../identity/origin.ts';
import { splitComparator } from '../datatypes/parse-value.ts';
import { knownUnit } from '../codes/units.ts';
import { parseLabUnit } from '../laboratory/lab-units.ts';
import { at, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { decodeSamples } from '../vitals/sampled-data.ts';
import { DIASTOLIC, GLUCOSE, LOINC, SYSTOLIC } from '../codes/vital-sign-codes.ts';
import { convertValue, isBloodPressurePanel, onlyUnitOf, type Test } from '../laboratory/known-tests.ts';
import type { LocalMeaning } from '../laboratory/local-meaning.ts';
import { testsByShortName } from './short-names.ts';
import { parseWrittenValue } from './written-value.ts';
import { hasReducedConsciousness } from '../vitals/bedside-findings.ts';

export interface MeasuredNumber {
  /** Infinite for a value outside an instrument's scale, such as a glucose meter's `LO`. */
  readonly value: number;
  /** The true value lies below or above `value`. */
  readonly bound?: '<' | '>' | undefined;
  /** Offset from the time of the measurement; non-zero only in a series of samples. */
  readonly offsetMs: number;
}

/** One value of an Observation, or one series of samples. */
export interface Measurement {
  /** The Observation or the component, as it was written. */
  readonly part: JsonObject;
  /** Set if `part` is half of a blood pressure: the part whose text has both halves. */
  readonly whole?: JsonObject;
  /** The same part with a normalised LOINC code, quantity and flags. */
  readonly standard: JsonObject;
  readonly test: Test | undefined;
  /** Whether the test was identified by a code, rather than only by its name. */
  readonly isCoded: boolean;
  /** The LOINC code that the name of a feed's unmapped result suggests. If set, `test` may only add a warning. */
  readonly guess: string | undefined;
  /** `other`: urine, spinal fluid or anything else to which the limits for blood do not apply. */
  readonly specimen: IdentifiedTest['specimen'];
  /** The number in the unit in which it was reported. */
  readonly reported: { readonly value: number; readonly unit: string } | undefined;
  /** The values in the test's unit. Empty if there is a `problem`. */
  readonly numbers: readonly MeasuredNumber[];
  readonly problem: 'test' | 'specimen' | 'value' | 'unit' | undefined;
}

export interface InterpretedObservation {
  /** A FHIR date: the Observation's own, or else that of its report or specimen. */
  readonly written: string | undefined;
  readonly timeMs: number | undefined;
  readonly local: LocalMeaning | undefined;
  /** Parts without a value or a flag, such as a panel itself, are left out. */
  readonly measurements: readonly Measurement[];
  /** The values that words call a target. They join no trend and raise no alert, but they are shown. */
  readonly targets: readonly Measurement[];
}

export function interpretObservation(
  observation: JsonObject,
  context: RecordContext,
): InterpretedObservation {
  const written = measuredDateOf(observation, context);
  const local = localMeaningOf(observation, context);
  const { measured = [], targets = [] } = Object.groupBy(
    [observation, ...objectsOf(observation['component'])].filter(hasResult),
    (part) => (isTargetValue(part, observation) ? 'targets' : 'measured'),
  );
  const interpret = (part: JsonObject): Measurement | Measurement[] =>
    pressuresIn(part, observation, context, local) ?? interpretPart(part, observation, context, local);
  return {
    written,
    timeMs: fhirDateStartMs(written),
    local,
    measurements: measured.flatMap(interpret),
    targets: targets.flatMap(interpret),
  };
}

/**
 * Returns the date of measurement. The issue time is the last resort, because an export may stamp old results
 * with the export date.
 */
export function measuredDateOf(observation: JsonObject, context: RecordContext): string | undefined {
  const own = effectiveOf(observation);
  if (own !== undefined) return own;
  const all = [observation, ...parentsOf(observation, context)];
  const collections = all.map((one) => context.resolve(objectsOf(one['specimen'])[0], one)?.['collection']);
  return [
    ...all.map(effectiveOf),
    ...collections.map((one) => textOf(at(one, 'collectedDateTime') ?? at(one, 'collectedPeriod', 'start'))),
    originOf(observation).date,
    ...all.map(({ issued }) => textOf(issued)),
  ].find((date) => date !== undefined);
}

export const effectiveOf = (resource: JsonObject): string | undefined =>
  textOf(
    resource['effectiveDateTime'] ??
      resource['effectiveInstant'] ??
      at(resource, 'effectivePeriod', 'start') ??
      at(resource, 'effectivePeriod', 'end'),
  );

const TARGET = /\b(target(?! cell)|goal|ideal|desired|zielgewicht|sollgewicht)\b/i;
/** A remark that gives the target's own number, as in "INR (target 2-3)". The value is then the result. */
const STATED_TARGET =
  /[([,;:–-] ?(\w+ )?(target|goal|ideal|desired)\b[^\d(),]{0,20}\d| (target|goal):? ([<>≤≥]|[\d.]+ ?[-–] ?\d)|\b(above|below|outside|within|not at|not on) (target|goal)/gi;
/** A number that says when a target is due. */
const DEADLINE = /\b(20\d\d\b|[\d-]{1,5} ?(day|week|month|year)|(day|week|month|year) \d+)/gi;

/**
 * Whether words call a value a target rather than a measurement. For example, "Target weight after dialysis" has the
 * code of a weight. This is a guess.
 */
export function isTargetValue(part: JsonObject, observation = part): boolean {
  if (
    part !== observation &&
    loincCodesOf(observation['code']).some(isBloodPressurePanel) &&
    isTargetValue(observation)
  )
    return (sourceFlags(part) ?? []).length === 0;
  const words = `${textOf(conceptName(part['code'], 'en')) ?? ''}\n${writtenPressure(part)?.[3] ?? ''}`;
  if (!TARGET.test(words) || !TARGET.test(words.replaceAll(DEADLINE, '').replaceAll(STATED_TARGET, '')))
    return false;
  // A laboratory also calls the gene that it looks for a target.
  const isFinding = categoryOf(observation) === 'laboratory' && /^\D+$/.test(valueTextOf(part) ?? '');
  return !isFinding && (sourceFlags(part) ?? []).length === 0;
}

const hasResult = (part: JsonObject): boolean =>
  Object.keys(part).some((name) => /^(value|interpretation|dataAbsentReason)/.test(name));

const valueTextOf = (part: JsonObject): string | undefined =>
  textOf(
    at(part, 'valueQuantity', 'value') ??
      part['valueString'] ??
      conceptName(part['valueCodeableConcept'], 'en'),
  );

/** The two numbers of a text such as `230/135 mmHg`, and the words after them. */
const writtenPressure = (part: JsonObject): RegExpExecArray | null =>
  /^(\d{2,3}) ?\/ ?(?:(\d{1,3})|p\b|palp)(?: ?\(\d{2,3}\))?(\D{0,80})$/i.exec(
    valueTextOf(part)?.trim() ?? '',
  );

/** Splits a blood pressure that was sent as one text, such as `230/135 mmHg`, into its two components. */
function pressuresIn(
  part: JsonObject,
  resource: JsonObject,
  context: RecordContext,
  local: LocalMeaning | undefined,
): Measurement[] | undefined {
  const [, upper, lower, rest = ''] = writtenPressure(part) ?? [];
  if (upper === undefined) return undefined;
  const { test, isUnmapped } = identifyTest(part, resource, context);
  if (test === undefined || !isBloodPressurePanel(test.code)) return undefined;
  // Whole numbers with a systolic value this large can only be millimetres of mercury.
  const assumed = Number(upper) >= SYSTOLIC.plausible[0] ? SYSTOLIC.ucum : undefined;
  const unit = /kPa|[cm]m ?\[?Hg\]?/i.exec(rest)?.[0].replace(' ', '') ?? assumed;
  const interpretation = part['interpretation'] ?? flagsInRemark(rest.match(/\p{L}{2,}/gu) ?? []);
  const flags =
    sourceFlags({ interpretation: objectsOf(interpretation).map((one) => standardFlag(one, local)) }) ?? [];
  const explainsFlag = [SYSTOLIC, DIASTOLIC].map(({ usual: [low, high] }, i) => {
    const value = Number(i === 0 ? upper : lower);
    return (value > high && flags.includes('high')) || (value < low && flags.includes('low'));
  });
  // A palpated pressure, as in `70/palp`, has no diastolic value.
  const halves = (lower === undefined ? [SYSTOLIC] : [SYSTOLIC, DIASTOLIC]).map(({ code, display }, i) => ({
    code: { coding: [{ system: LOINC, code, display }] },
    valueQuantity: { value: Number(i === 0 ? upper : lower), unit },
    interpretation: explainsFlag[i] || !explainsFlag.includes(true) ? interpretation : undefined,
  }));
  return halves.map((half) => ({
    ...interpretPart(half, resource, context, local),
    whole: part,
    ...(isUnmapped && { part, isCoded: false, guess: test.code }),
  }));
}

function interpretPart(
  part: JsonObject,
  observation: JsonObject,
  context: RecordContext,
  local: LocalMeaning | undefined,
): Measurement {
  const identified = identifyTest(part, observation, context);
  const guesses =
    identified.isUnmapped && identified.test === undefined
      ? testsByShortName(part, observation, context)
      : [];
  return (
    guesses.map((test) => measurementOf(part, { ...identified, test }, local)).find(fitsItsTest) ??
    measurementOf(part, identified, local)
  );
}

/** Whether the unit and the value support a guess. A temperature of 21 °C is that of a room. */
function fitsItsTest({ test, numbers }: Measurement): boolean {
  const [low, high] = test?.sign?.plausible ?? [0, Infinity];
  return numbers.some(({ value }) => value >= low && value <= high);
}

/** An eGFR is often printed in this unit, which converts to no other. */
const CLEARANCE = /^ml\/min$/i;

/** Whether a text is only a number and its unit, as "70 kg" is. In "3.5 L" and "24 h" the letter is no flag. */
function isPlainQuantity(text: string): boolean {
  const [, unit] = /^[\d.,]+ (\S{2,})$/.exec(text) ?? [];
  return unit === undefined ? /^[\d.,]+ ?[Llh]$/.test(text) : knownUnit(unit) !== undefined;
}

// oxlint-disable-next-line complexity -- split `measurementOf` before adding a branch
function measurementOf(
  part: JsonObject,
  { test, isCoded, isUnmapped, specimen, assumedUnit }: IdentifiedTest,
  local: LocalMeaning | undefined,
): Measurement {
  const convert = (value: number, unit: string): number | undefined =>
    test?.unit === undefined ? undefined : convertValue(value, unit, test.unit, test);
  const hasOwnUnit = test?.unit === undefined && isPlainQuantity(valueTextOf(part) ?? '');
  const quantity = quantityOf(
    part,
    (unit) => hasOwnUnit || CLEARANCE.test(unit) || (convert(1, unit) ?? parseLabUnit(unit)) !== undefined,
  );
  const holder = part['valueQuantity'] ?? at(part, 'valueSampledData', 'origin');
  const assumed = assumedUnit ?? (test && isCoded ? onlyUnitOf(test) : undefined);
  const units = unitsOf(holder, quantity?.unit, assumed, part['referenceRange']);
  // A pH has one scale, whatever a laboratory calls it.
  if (test?.unit === '[pH]' && !units.some((one) => parseLabUnit(one))) units.push(test.unit);
  const unit = units.find((one) => convert(1, one) !== undefined) ?? units[0] ?? '';
  const isBloodGlucose = test?.sign === GLUCOSE && specimen !== 'other' && !isUnmapped;
  const isRuledOut = (side: 'low' | 'high'): boolean =>
    quantity !== undefined &&
    quantity.comparator === undefined &&
    rulesOut(side, part, quantity.value, unit, isBloodGlucose ? convert(quantity.value, unit) : undefined);
  const interpretation = [...[part['interpretation'] ?? []].flat(), ...(quantity?.flags ?? [])].map(
    (concept: unknown) => standardFlag(concept, local, isRuledOut),
  );
  // Anything but alert is in NEWS2's outermost band, from which the other urgent limits come.
  if (hasReducedConsciousness(part)) interpretation.push({ coding: [{ code: 'AA' }] });
  const offScale = conceptCodes(interpretation).find((code) => code === '<' || code === '>');
  const comparator = quantity?.comparator ?? offScale;
  const loinc = test?.analyte?.codes[0] ?? test?.code;
  const standard = {
    code: loinc === undefined ? part['code'] : { coding: [{ system: LOINC, code: loinc }] },
    valueQuantity: quantity && {
      value: quantity.value,
      comparator,
      ...(unit !== '' && { code: unit, unit: textOf(at(holder, 'unit')) ?? unit }),
    },
    interpretation,
    referenceRange: isFromMessage(part) ? rangesOfMessage(part, quantity?.value) : part['referenceRange'],
  };
  const found = {
    part,
    standard,
    test,
    isCoded,
    specimen,
    guess: isUnmapped ? test?.code : undefined,
    reported: quantity && { value: quantity.value, unit },
  };
  if (specimen === 'other') return { ...found, numbers: [], problem: 'specimen' };
  if (test?.unit === undefined) return { ...found, numbers: [], problem: 'test' };
  const side = quantity === undefined ? (offScale ?? offScaleSide(part, test)) : undefined;
  if (side !== undefined)
    return {
      ...found,
      numbers: [{ value: side === '<' ? -Infinity : Infinity, offsetMs: 0 }],
      problem: undefined,
    };
  const samples =
    quantity === undefined
      ? decodeSamples(0, part['valueSampledData'])
      : [{ timeMs: 0, value: quantity.value, bound: comparatorBound(comparator) }];
  const numbers = samples.flatMap(({ timeMs: offsetMs, value: sent, bound }) => {
    const value = convert(sent, unit);
    return value === undefined ? [] : { value, bound, offsetMs };
  });
  return {
    ...found,
    numbers,
    problem: samples.length === 0 ? 'value' : numbers.length === 0 ? 'unit' : undefined,
  };
}

/**
 * Whether every range of a value says that it is not low, or not high.
 * @param glucose the value in our unit if it is a blood glucose. A diary has no ranges, and may write `PL` for a meal.
 */
function rulesOut(
  side: 'low' | 'high',
  part: JsonObject,
  value: number,
  unit: string,
  glucose: number | undefined,
): boolean {
  const sent = referenceRanges({ ...part, valueQuantity: { value, unit } }, {});
  if (sent.length === 0) return side === 'low' && glucose !== undefined && glucose > GLUCOSE.usual[0];
  return sent.every(([low, high]) =>
    side === 'low' ? value > (low ?? high ?? Infinity) : value < (high ?? low ?? -Infinity),
  );
}

/**
 * The candidate units of a number, best first. A quantity's code may be local even if its text is readable.
 */
function unitsOf(quantity: unknown, inText: unknown, assumed: unknown, range: unknown): string[] {
  const named = (...units: unknown[]): string[] => units.flatMap((unit) => textOf(unit) || []);
  const own = named(inText, at(quantity, 'code'), at(quantity, 'unit'));
  return own.length > 0 ? own : named(assumed, at(range, 'high', 'unit'), at(range, 'low', 'unit'));
}

interface ReportedQuantity {
  readonly value: number;
  readonly comparator: string | undefined;
  /** The unit and flags found in the same text as the number. */
  readonly unit?: string | undefined;
  readonly flags?: readonly JsonObject[];
}

function quantityOf(part: JsonObject, isUnit: (unit: string) => boolean): ReportedQuantity | undefined {
  const comparator = textOf(at(part, 'valueQuantity', 'comparator'));
  const value = decimalOf(at(part, 'valueQuantity', 'value') ?? part['valueInteger'] ?? part['valueDecimal']);
  if (value !== undefined) return { value, comparator };
  const said = valueTextOf(part) ?? '';
  // A short code may be a number that was sent with the wrong type.
  if (/^\d{6,}$/.test(said) && said === at(part, 'valueCodeableConcept', 'coding', 'code')) return undefined;
  const written = parseWrittenValue(said, isUnit);
  if (written === undefined) return undefined;
  const words = written.remarks.filter((word) => /\p{L}/u.test(word));
  const flags = flagsInRemark(words);
  // A number without a unit among other words is probably prose, as in "48 hours without growth".
  if (written.unit === undefined && words.some((text) => interpretationFlags({ text }) === undefined))
    return undefined;
  return { ...written, comparator: written.comparator ?? comparator, flags };
}

/** In "Low sample volume" the first word describes something other than the value. */
const DESCRIBES_OTHER = /^(low|high(ly)?) (sample|specimen|volume|ha?emoly|lipa?em|icter|normal)/i;

/**
 * FHIR marks an off-scale value with an infinity code. A glucose meter writes a word in place of the number.
 */
function offScaleSide(part: JsonObject, { sign }: Test): '<' | '>' | undefined {
  const reasons = conceptCodes(part['dataAbsentReason']);
  if (reasons.includes('negative-infinity')) return '<';
  if (reasons.includes('positive-infinity')) return '>';
  const text = valueTextOf(part)?.trim() ?? '';
  if (sign !== GLUCOSE || text === '' || DESCRIBES_OTHER.test(text)) return undefined;
  // An import stores a meter's "low" or "high" text in its original language, with the glucose code and a
  // flag, so use that flag.
  const isFromMeter = conceptCodes(part['code']).includes(GLUCOSE.code) && !/\d/.test(text);
  const flags =
    interpretationFlags({ text: text.split(' ')[0] }) ??
    interpretationFlags({ text }) ??
    (isFromMeter ? interpretationFlags(part['interpretation']) : undefined);
  return flags?.includes('low') ? '<' : flags?.includes('high') ? '>' : undefined;
}

export const comparatorBound = (comparator: unknown): '<' | '>' | undefined =>
  splitComparator(textOf(comparator) ?? '')[0]?.[0] as '<' | '>' | undefined;
