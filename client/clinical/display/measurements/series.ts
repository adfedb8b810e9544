import { at, isObject, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../../resource.ts';
import { decodeSamples } from '../../vitals/sampled-data.ts';
import { convertUnit, ucumOf } from '../../vitals/units.ts';
import { DIASTOLIC, SYSTOLIC, type VitalSign } from '../../vitals/vital-sign-codes.ts';
import { conceptName } from '../datatypes/codeable-concept.ts';
import { fhirDateStartMs } from '../datatypes/date.ts';
import { flagsOfPart, flagsOfSample, vitalSignOfPart } from './flags.ts';
import { normalRangeForAge } from './normal-ranges.ts';
import type { PatientDemographics } from './reference-range.ts';
import { decimalOf } from '../datatypes/decimal.ts';
import { ageOf } from '../datatypes/person.ts';
import { demographicsAtMeasurement } from '../resources/observation.ts';
import { gatewayQualityFlags, isPlausible } from './plausibility.ts';
import { otherSubject } from '../display-resource.ts';
import type { ResultFlag } from '../types.ts';
import { createRecordContext, isEnteredInError, type RecordContext } from '../record-context.ts';
import { hasOnlyKnownModifiers, statusRuleOf } from '../status.ts';

/** System of the ids with which one record names another of this network. */
export const RECORD_SYSTEM = 'urn:phr-mesh:record';

/** An opened record and what the ledger says about it. Ids as hex. */
export interface SeriesRecord {
  readonly recordId: string;
  readonly writer: string;
  /** A newer version of it is there: it is not shown. */
  readonly isAmended: boolean;
  readonly resource: unknown;
}

export interface SeriesReading {
  readonly timeMs: number;
  /** The date as it was written; absent for one of a row of samples. */
  readonly written?: string;
  /** In the sign's unit. */
  readonly value: number;
  /** The value is a limit: what was measured lies below or above it. */
  readonly bound?: '<' | '>';
  readonly recordId: string;
  /** By a device, or typed in by somebody. */
  readonly origin: 'sensed' | 'entered';
  /** `implausible`, `clock`: what is not believed. */
  readonly flags: readonly string[];
  /** Outside the laboratory's own range, or what is usual at her age. */
  readonly outside: readonly ResultFlag[];
}

/** Every reading of one sign, in order of time. */
export interface Series {
  readonly sign: VitalSign;
  /** The usual range at the patient's age at the newest reading; undefined where a number alone says nothing. */
  readonly usual: readonly [low: number, high: number] | undefined;
  readonly readings: readonly SeriesReading[];
}

/**
 * The patient's readings in these records by sign, each once: a day's object stands for the segments that it covers, a
 * newer version for the older one. A record may cover only what its own writer wrote, so that nobody hides another's.
 * What was struck, is of somebody else, has no unit or a modifier that we do not know is in none.
 */
export function seriesOf(
  records: readonly SeriesRecord[],
  context: RecordContext = contextOf(records),
): Series[] {
  const covered = new Set(records.flatMap(coveredBy));
  const series = new Map<VitalSign, SeriesReading[]>();
  for (const record of records) {
    if (record.isAmended || covered.has(`${record.writer}/${record.recordId}`)) continue;
    for (const { sign, ...reading } of readingsOf(record, context)) {
      const known = series.get(sign);
      if (known) known.push(reading);
      else series.set(sign, [reading]);
    }
  }
  return [...series].map(([sign, unordered]) => {
    const readings = unordered.toSorted((a, b) => a.timeMs - b.timeMs);
    const age = ageOf(context.birthDate, readings.at(-1)?.timeMs ?? context.nowMs);
    return { sign, usual: normalRangeForAge(sign, age?.years), readings };
  });
}

const contextOf = (records: readonly SeriesRecord[]): RecordContext =>
  createRecordContext(
    records.map(({ resource }) => resource),
    { nowMs: Date.now() },
  );

function coveredBy({ writer, resource, isAmended }: SeriesRecord): string[] {
  if (isAmended || !isObject(resource)) return [];
  return objectsOf(resource['derivedFrom'])
    .map((reference) => reference['identifier'])
    .filter(isObject)
    .flatMap(({ system, value }) =>
      system === RECORD_SYSTEM && typeof value === 'string' ? [`${writer}/${value}`] : [],
    );
}

/** Whether it is a measurement of the patient at all. */
export function isCounted(resource: JsonObject, context: RecordContext): boolean {
  const { standing } = statusRuleOf(resource);
  // Some laboratories leave the status `registered` beside the first result.
  const isMeasured =
    (standing === 'current' || standing === 'planned') &&
    !isEnteredInError(resource) &&
    !context.isSuperseded(resource);
  return isMeasured && hasOnlyKnownModifiers(resource) && otherSubject(resource, context) === null;
}

/** What a measurement says of all its values. */
export interface Measurement extends Pick<SeriesReading, 'timeMs' | 'recordId' | 'origin'> {
  readonly resource: JsonObject;
  /** Itself and its components: each may have a value. */
  readonly parts: readonly JsonObject[];
  readonly written: string;
  readonly measured: PatientDemographics;
  /** What a device did not believe of it. */
  readonly doubts: readonly string[];
}

/** Undefined for what is no measurement of the patient, or has no date. */
export function measurementOf(
  { recordId, resource }: Pick<SeriesRecord, 'recordId' | 'resource'>,
  context: RecordContext,
): Measurement | undefined {
  if (!isObject(resource) || resourceTypeOf(resource) !== 'Observation' || !isCounted(resource, context))
    return undefined;
  const written =
    textOf(resource['effectiveDateTime']) ??
    textOf(resource['effectiveInstant']) ??
    textOf(at(resource, 'effectivePeriod', 'start')) ??
    textOf(at(resource, 'effectivePeriod', 'end')) ??
    textOf(resource['issued']);
  const timeMs = fhirDateStartMs(written);
  if (written === undefined || timeMs === undefined) return undefined;
  return {
    resource,
    parts: [resource, ...objectsOf(resource['component'])],
    recordId,
    timeMs,
    written,
    origin: resource['device'] === undefined ? 'entered' : 'sensed',
    measured: demographicsAtMeasurement(resource, context),
    doubts: gatewayQualityFlags(resource),
  };
}

type Found = SeriesReading & { readonly sign: VitalSign };

function readingsOf(record: SeriesRecord, context: RecordContext): Found[] {
  const measurement = measurementOf(record, context);
  if (measurement === undefined) return [];
  const { resource, parts, recordId, origin, doubts } = measurement;
  return parts.flatMap((part) =>
    valuesOf(part, measurement).map((found) => ({
      recordId,
      origin,
      ...found,
      flags:
        isPlausible(found.value, found.sign, resource) || doubts.includes('implausible')
          ? doubts
          : [...doubts, 'implausible'],
    })),
  );
}

/** "Target weight after dialysis" has the code of a weight, and nobody has weighed it. */
export function isTargetValue(part: JsonObject): boolean {
  const name = conceptName(part['code'], 'en');
  return typeof name === 'string' && /\b(target|goal|ideal|desired|zielgewicht|sollgewicht)\b/i.test(name);
}

function valuesOf(
  part: JsonObject,
  { timeMs, written, measured }: Measurement,
): Omit<Found, 'recordId' | 'origin' | 'flags'>[] {
  const sign = vitalSignOfPart(part);
  if (!sign || isTargetValue(part)) return [];
  // A number without a unit may be pounds: it is in no curve.
  const converted = (value: number, unit: unknown): number | undefined =>
    textOf(unit) === undefined ? undefined : convertUnit(value, ucumOf(textOf(unit) ?? ''), sign.ucum);
  const quantity = part['valueQuantity'];
  if (isObject(quantity)) {
    const number = decimalOf(quantity['value']);
    const value = number === undefined ? undefined : converted(number, quantity['code'] ?? quantity['unit']);
    const bound = comparatorBound(quantity['comparator']);
    return value === undefined
      ? []
      : [
          {
            sign,
            timeMs,
            written,
            value,
            ...(bound === undefined ? {} : { bound }),
            outside: flagsOfPart(part, measured),
          },
        ];
  }
  const sampled = part['valueSampledData'];
  if (!isObject(sampled)) return [];
  const unit = at(sampled, 'origin', 'code') ?? at(sampled, 'origin', 'unit');
  return decodeSamples(timeMs, sampled).flatMap(({ value: raw, ...sample }) => {
    const value = converted(raw, unit);
    return value === undefined
      ? []
      : [{ sign, ...sample, value, outside: flagsOfSample({ ...sample, sign, value }, measured) }];
  });
}

export const comparatorBound = (comparator: unknown): '<' | '>' | undefined => {
  const first = textOf(comparator)?.[0];
  return first === '<' || first === '>' ? first : undefined;
};

/** The newest value that can be believed: of one sign, or both parts of one blood pressure. */
export interface LatestValue {
  /** LOINC code of the sign; of the panel for a pressure. */
  readonly code: string;
  readonly ucum: string;
  /** For a pressure systolic and diastolic; undefined where that part was not measured. */
  readonly readings: readonly (SeriesReading | undefined)[];
  readonly timeMs: number;
  readonly written?: string;
  readonly outside: readonly ResultFlag[];
  /** Later readings that were not believed. */
  readonly doubted: number;
}

/** A clock that is a day ahead is wrong: what it says is not the newest. */
const AHEAD_MS = 86_400_000;

/** One tile for each sign, and one for a pressure: yesterday's diastolic never stands beside today's systolic. */
export function latestValues(series: readonly Series[], nowMs: number): LatestValue[] {
  const isPressure = ({ sign }: Series): boolean => sign === SYSTOLIC || sign === DIASTOLIC;
  const groups = series.filter((one) => !isPressure(one)).map((one) => [one]);
  const pressures = [SYSTOLIC, DIASTOLIC].map(
    (sign) => series.find((one) => one.sign === sign) ?? { sign, usual: undefined, readings: [] },
  );
  if (series.some(isPressure)) groups.unshift(pressures);
  return groups.flatMap((group): LatestValue[] => {
    const all = group.flatMap(({ readings }) => readings);
    const believed = all.filter(({ flags, timeMs }) => flags.length === 0 && timeMs <= nowMs + AHEAD_MS);
    const newest = believed.reduce<SeriesReading | undefined>(
      (a, b) => (a === undefined || b.timeMs > a.timeMs ? b : a),
      undefined,
    );
    const [first] = group;
    if (newest === undefined || first === undefined) return [];
    const readings = group.map(({ readings: own }) =>
      own.findLast((one) => one.timeMs === newest.timeMs && believed.includes(one)),
    );
    return [
      {
        code: group.length > 1 ? '85354-9' : first.sign.code,
        ucum: first.sign.ucum,
        readings,
        timeMs: newest.timeMs,
        ...(newest.written === undefined ? {} : { written: newest.written }),
        outside: [...new Set(readings.flatMap((one) => one?.outside ?? []))],
        doubted: new Set(all.filter((one) => one.timeMs > newest.timeMs).map(({ timeMs }) => timeMs)).size,
      },
    ];
  });
}
