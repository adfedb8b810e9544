import { DAY_MS } from '#base';
import { measuredDateOf } from '../../measurement/interpret.ts';
import { screenObservation, uncheckedReason } from '../../measurement/screen.ts';
import { isObject, objectsOf, resourceTypeOf, type JsonObject } from '../../resource.ts';
import { DIASTOLIC, SYSTOLIC, type VitalSign } from '../../vitals/vital-sign-codes.ts';
import { fhirDateStartMs } from '../datatypes/date.ts';
import { flagsOfSample } from './flags.ts';
import { normalRangeForAge } from './normal-ranges.ts';
import { ageInYears } from '../datatypes/person.ts';
import { gatewayQualityFlags, isPlausible } from './plausibility.ts';
import { otherSubject } from '../display-resource.ts';
import type { ResultFlag, UncheckedReason } from '../types.ts';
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
  /** Set if it was not checked for urgent values. */
  readonly unchecked?: UncheckedReason;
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
    const years = ageInYears(context.birthDate, readings.at(-1)?.timeMs ?? context.nowMs);
    return { sign, usual: normalRangeForAge(sign, years), readings };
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
    !context.isSuperseded(resource) &&
    context.correctedEntry(resource) === undefined;
  return isMeasured && hasOnlyKnownModifiers(resource) && otherSubject(resource, context) === null;
}

/** When and how an Observation was measured. */
export interface Measurement extends Pick<SeriesReading, 'timeMs' | 'recordId' | 'origin'> {
  readonly resource: JsonObject;
  /** Itself and its components: each may have a value. */
  readonly parts: readonly JsonObject[];
  readonly written: string;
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
  const written = measuredDateOf(resource, context);
  const timeMs = fhirDateStartMs(written);
  if (written === undefined || timeMs === undefined) return undefined;
  return {
    resource,
    parts: [resource, ...objectsOf(resource['component'])],
    recordId,
    timeMs,
    written,
    origin: resource['device'] === undefined ? 'entered' : 'sensed',
    doubts: gatewayQualityFlags(resource),
  };
}

type Found = SeriesReading & { readonly sign: VitalSign };

function readingsOf(record: SeriesRecord, context: RecordContext): Found[] {
  const measurement = measurementOf(record, context);
  if (measurement === undefined) return [];
  const { resource, recordId, origin, timeMs, written, doubts } = measurement;
  const { measurements, patient, doubt } = screenObservation(resource, context);
  const believed = doubts.filter((flag) => flag !== 'implausible');
  const doubted = doubts.includes('implausible') ? doubts : [...doubts, 'implausible'];
  return measurements.flatMap((one) => {
    const [sign, unchecked, isSingle] = [one.test?.sign, uncheckedReason(one), one.reported !== undefined];
    if (sign === undefined) return [];
    const isDoubted = unchecked === 'implausible' || (doubt === 'implausible' && doubts.includes(doubt));
    return one.numbers
      .filter(({ value }) => Number.isFinite(value))
      .map(({ value, bound, offsetMs }) => ({
        sign,
        recordId,
        origin,
        timeMs: timeMs + offsetMs,
        ...(isSingle && { written }),
        value,
        ...(bound && { bound }),
        flags: isDoubted || !isPlausible(value, sign, resource) ? doubted : believed,
        outside: isSingle ? one.flags : flagsOfSample({ sign, value, bound }, patient, one.limits),
        ...(unchecked && isSingle && { unchecked }),
      }));
  });
}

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
  readonly unchecked?: UncheckedReason | undefined;
  /** Later readings that were not believed. */
  readonly doubted: number;
}

/** A clock that is a day ahead is wrong: what it says is not the newest. */
const AHEAD_MS = DAY_MS;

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
    const unchecked = readings.find((one) => one?.unchecked)?.unchecked;
    return [
      {
        code: group.length > 1 ? '85354-9' : first.sign.code,
        ucum: first.sign.ucum,
        readings,
        timeMs: newest.timeMs,
        ...(newest.written === undefined ? {} : { written: newest.written }),
        outside: [...new Set(readings.flatMap((one) => one?.outside ?? []))],
        ...(unchecked && { unchecked }),
        doubted: new Set(all.filter((one) => one.timeMs > newest.timeMs).map(({ timeMs }) => timeMs)).size,
      },
    ];
  });
}
