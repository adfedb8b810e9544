import { at, isObject, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../../resource.ts';
import { decodeSamples } from '../../vitals/sampled-data.ts';
import { BLOOD_PRESSURE_PANEL, DIASTOLIC, SYSTOLIC } from '../../vitals/vital-sign-codes.ts';
import { bodySitePhrase, conceptCodes, conceptName, nonEmptyText } from '../datatypes/codeable-concept.ts';
import { fhirDateStartMs } from '../datatypes/date.ts';
import { statusFields, type DisplayRule } from './rule.ts';
import { displayTimeAt } from '../datatypes/element.ts';
import type { DisplayMessageKey } from '../english.ts';
import {
  flagsOfPart,
  interpretationFindings,
  vitalSignOfPart,
  type PatientDemographics,
} from '../measurements/flags.ts';
import { decimalOf, decimalText } from '../datatypes/decimal.ts';
import { ageOf } from '../datatypes/person.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../phrase.ts';
import type { DisplayPart, ResultFlag } from '../types.ts';
import { isEnteredInError, type RecordContext } from '../record-context.ts';
import { isImplausible } from '../measurements/plausibility.ts';
import { choiceText, quantityUnitText, unitText } from '../datatypes/value.ts';

export const OBSERVATION_TIME_MEMBERS = ['effective', 'issued'] as const;

/** Sex, and age on the day of the measurement. */
export function demographicsAtMeasurement(
  resource: JsonObject,
  { patient, nowMs }: Pick<RecordContext, 'patient' | 'nowMs'>,
): PatientDemographics {
  if (patient === null) return {};
  const time = displayTimeAt(resource, OBSERVATION_TIME_MEMBERS, 'en');
  const age = ageOf(patient['birthDate'], fhirDateStartMs(time?.start ?? time?.end) ?? nowMs);
  return { sex: textOf(patient['gender']), years: age?.years };
}

/** Our name of a sign where the record's own says no more; what people wrote stays otherwise. */
export function observationTitle(part: JsonObject, language: string): Phrase {
  const name = conceptName(part['code'], language);
  // What LOINC calls a panel is for those who fill one in.
  if (name === BLOOD_PRESSURE_PANEL.display) return keyedPhrase('sign.85354-9');
  const sign = vitalSignOfPart(part);
  if (sign === undefined || typeof name !== 'string') return name;
  const displays = objectsOf(at(part, 'code', 'coding')).map(({ display }) => textOf(display));
  const isPlain =
    nonEmptyText(at(part, 'code', 'text')) === undefined || displays.includes(name) || name === sign.display;
  return isPlain && conceptCodes(part['code']).includes(sign.code)
    ? keyedPhrase(`sign.${sign.code}` as DisplayMessageKey)
    : name;
}

type Side = 'systolic' | 'diastolic' | 'mean';
const SIDES: Readonly<Record<Side, { readonly codes: readonly string[]; readonly name: RegExp }>> = {
  systolic: {
    codes: [SYSTOLIC.code, '8459-0', '8460-8', '8461-6', '8479-8', '76534-7', '76215-3', '271649006'],
    name: /systol/i,
  },
  diastolic: {
    codes: [DIASTOLIC.code, '8453-3', '8454-1', '8455-8', '76535-4', '76213-8', '271650006'],
    name: /diastol/i,
  },
  mean: { codes: ['8478-0', '76536-2'], name: /^mean\b|\bmean (arterial|blood)|mitteldruck/i },
};

/** Which part of a blood pressure it is: by its code, or by its name when it has none. */
export function bloodPressureComponent(part: JsonObject): Side | undefined {
  const codes = conceptCodes(part['code']);
  const sides = Object.keys(SIDES) as Side[];
  const name = conceptName(part['code'], 'en');
  return (
    sides.find((side) => SIDES[side].codes.some((code) => codes.includes(code))) ??
    // The points that a score gives for a pressure are none.
    (typeof name === 'string' && !/\b(score|points)\b/i.test(name)
      ? sides.find((side) => SIDES[side].name.test(name))
      : undefined)
  );
}

const isSide = (part: JsonObject): boolean =>
  /^(systolic|diastolic)$/.test(bloodPressureComponent(part) ?? '');

/** `120/80 mmHg`; `–/60 mmHg` when one part was not measured. Undefined when it is no pressure. */
export function pressureText(parts: readonly JsonObject[]): string | undefined {
  const [upper, lower] = (['systolic', 'diastolic'] as const).map((side) =>
    parts.find((part) => bloodPressureComponent(part) === side),
  );
  if (upper === undefined && lower === undefined) return undefined;
  const numbers = [upper, lower].map((part) => {
    const quantity = isObject(part?.['valueQuantity']) ? part['valueQuantity'] : {};
    const value = decimalOf(quantity['value']);
    const unit = quantityUnitText(quantity);
    // Whole millimetres are what a cuff measures; kilopascals have one place.
    const text =
      value === undefined
        ? '–'
        : /^mm/i.test(unit)
          ? decimalText(Math.round(value))
          : decimalText(quantity['value']);
    return { text: `${textOf(quantity['comparator']) ?? ''}${text}`, unit };
  });
  if (numbers.every(({ text }) => text === '–')) return undefined;
  return `${numbers.map(({ text }) => text).join('/')} ${numbers.find(({ unit }) => unit !== '')?.unit ?? ''}`.trim();
}

/** A row of samples of a sign by its lowest and highest: "below 2.2" is the news of the night. */
function rowText(part: JsonObject): Phrase {
  const sampled = part['valueSampledData'];
  const samples =
    sampled === undefined || vitalSignOfPart(part) === undefined ? [] : decodeSamples(0, sampled);
  const [first] = samples;
  if (first === undefined) return '';
  let [low, high] = [first, first];
  for (const sample of samples) {
    if (sample.value < low.value || (sample.value === low.value && sample.bound === '<')) low = sample;
    if (sample.value > high.value || (sample.value === high.value && sample.bound === '>')) high = sample;
  }
  const [lowText, highText] = [low, high].map(({ value, bound }) => boundedText(decimalText(value), bound));
  const unit = unitText(at(sampled, 'origin', 'unit') ?? at(sampled, 'origin', 'code'));
  const readings = keyedPhrase('readings', { count: samples.length });
  const range = keyedPhrase('readings-range', { readings, low: lowText ?? '', high: highText ?? '' });
  return unit === '' ? range : [range, ' ', unit];
}

/** `below 2.2` for what lies under the limit of a sensor. */
export const boundedText = (number: string, bound: '<' | '>' | undefined): Phrase =>
  bound === undefined
    ? number
    : keyedPhrase(bound === '<' ? 'below-limit' : 'above-limit', { limit: number });

function resultOf(part: JsonObject, language: string): Phrase {
  const row = rowText(part);
  const value = isEmptyPhrase(row) ? choiceText(part, 'value', language) : row;
  const findings = interpretationFindings(part, language);
  const absent = conceptName(part['dataAbsentReason'], language);
  const missing = isEmptyPhrase(absent) ? '' : keyedPhrase('no-result', { reason: absent });
  return joinPhrases([isEmptyPhrase(value) ? missing : value, ...findings]);
}

/** A result that a panel or a report names by reference; undefined when it is not in the record, or void. */
export function referencedResult(
  reference: unknown,
  from: JsonObject,
  context: RecordContext,
): DisplayPart | undefined {
  const found = context.resolve(reference, from);
  if (found === undefined || resourceTypeOf(found) !== 'Observation' || isEnteredInError(found))
    return undefined;
  const pressure = pressureText(objectsOf(found['component']));
  return {
    name: observationTitle(found, context.language),
    value: joinPhrases([pressure, resultOf(found, context.language)]),
    flags: flagsOfPart(found, demographicsAtMeasurement(found, context)),
  };
}

function partsOf(
  observation: JsonObject,
  context: RecordContext,
  measured: PatientDemographics,
): DisplayPart[] {
  const components = objectsOf(observation['component']);
  const hasPressure = pressureText(components) !== undefined;
  const parts = components
    .filter((part) => !hasPressure || !isSide(part) || part['valueQuantity'] === undefined)
    .map((part) => ({
      name: observationTitle(part, context.language),
      value: resultOf(part, context.language),
      flags: flagsOfPart(part, measured),
    }));
  // A panel that points to its results instead of holding them.
  const members = objectsOf(observation['hasMember']).flatMap(
    (one) => referencedResult(one, observation, context) ?? [],
  );
  return [...parts, ...members].filter(({ value }) => !isEmptyPhrase(value));
}

export const observationRule: DisplayRule = (observation, context) => {
  const { language } = context;
  const status = statusFields(observation);
  const isBelieved = !isImplausible(observation);
  const measured = demographicsAtMeasurement(observation, context);
  const pressure = pressureText(objectsOf(observation['component']));
  const own = resultOf(observation, language);
  const sides = objectsOf(observation['component']).filter((part) => pressure !== undefined && isSide(part));
  const flags = [observation, ...sides].flatMap((part): readonly ResultFlag[] => flagsOfPart(part, measured));
  const parts = partsOf(observation, context, measured);
  // Some laboratories leave `registered` standing beside the first result.
  const isEarly = status.standing === 'planned' && (!isEmptyPhrase(own) || parts.length > 0);
  return {
    kind: 'measurement',
    ...(isEarly ? { standing: 'current' } : status),
    statement: observationTitle(observation, language),
    qualifiers: [
      isEarly ? keyedPhrase('preliminary') : '',
      bodySitePhrase(observation['bodySite'], language),
      nonEmptyText(at(observation, 'method', 'text')) ?? '',
      isBelieved ? '' : keyedPhrase('implausible'),
    ],
    value: joinPhrases([pressure, own], '; '),
    parts,
    isBelieved,
    valueFlags: [...new Set(flags)],
    time: displayTimeAt(observation, OBSERVATION_TIME_MEMBERS, language),
  };
};
