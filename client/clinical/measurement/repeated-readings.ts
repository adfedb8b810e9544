/**
 * Decides which records of a device hold the same readings. Gateways of release 0.5.0 and earlier copy segments into
 * a day's record. An app may also send readings again, to a new address or to a restored gateway.
 */
import { fhirDateStartMs } from '../datatypes/date.ts';
import { isEnteredInError } from '../identity/versions.ts';
import { at, isObject, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { decodeSamples } from '../vitals/sampled-data.ts';
import { READING_TAG } from './plausibility.ts';

/** The identifier system with which one record refers to another on this network. */
export const RECORD_SYSTEM = 'urn:phr-mesh:record';

/** The current version of an entry. Ids are in hex. */
export interface ReadingRecord {
  readonly recordId: string;
  readonly writer: string;
  readonly resource: unknown;
}

/** The subject of a gateway's record: one measure of one source, within one UTC day. */
export interface DeviceStream {
  readonly day: string;
  /** LOINC. */
  readonly code: string;
  /** The source, the day and the code. Only records with the same key can hold the same reading. */
  readonly key: string;
  readonly startMs: number;
  readonly endMs: number;
}

const partsOf = (resource: JsonObject): JsonObject[] => [resource, ...objectsOf(resource['component'])];
const isSampled = (resource: unknown): resource is JsonObject =>
  isObject(resource) && partsOf(resource).some((part) => part['valueSampledData'] !== undefined);
const isFormTag = ({ system, code }: JsonObject): boolean =>
  system === READING_TAG && (code === 'segment' || code === 'day');
const tagsOf = (resource: unknown): JsonObject[] => objectsOf(at(resource, 'meta', 'tag'));

/** Undefined unless a gateway wrote the resource, or an earlier version of it. */
export function deviceStreamOf(resource: unknown): DeviceStream | undefined {
  if (!isObject(resource) || !tagsOf(resource).some(isFormTag)) return undefined;
  const [startMs, endMs] = ['start', 'end'].map((side) =>
    fhirDateStartMs(textOf(resource['effectiveDateTime'] ?? at(resource, 'effectivePeriod', side))),
  );
  const source = textOf(at(resource, 'device', 'identifier', 'value'));
  if (source === undefined || startMs === undefined || endMs === undefined) return undefined;
  const day = new Date(startMs).toISOString().slice(0, 10);
  const code = textOf(at(resource, 'code', 'coding', 'code')) ?? '';
  return { day, code, key: [source, day, code].join('/'), startMs, endMs };
}

/** Each reading of a gateway's record as text, with its time and values. */
export function deviceReadingsOf(resource: unknown): Set<string> {
  const startMs = deviceStreamOf(resource)?.startMs;
  if (startMs === undefined || !isObject(resource)) return new Set();
  const columns = partsOf(resource).flatMap(({ valueQuantity: single, valueSampledData: sampled }) => {
    if (isObject(single)) return [[[startMs, single['comparator'], single['value']].join()]];
    if (sampled === undefined) return [];
    return [decodeSamples(startMs, sampled).map(({ timeMs, bound, value }) => [timeMs, bound, value].join())];
  });
  return new Set(columns[0]?.map((_, i) => columns.map((column) => column[i]).join()));
}

/** The records that a day names as its segments, as `writer/id`. Nobody can name another writer's. */
export function coveredBy({ writer, resource }: Omit<ReadingRecord, 'recordId'>): string[] {
  if (!isSampled(resource) || isEnteredInError(resource)) return [];
  return objectsOf(resource['derivedFrom'])
    .map((reference) => reference['identifier'])
    .filter(isObject)
    .flatMap(({ system, value }) =>
      system === RECORD_SYSTEM && typeof value === 'string' ? [`${writer}/${value}`] : [],
    );
}

/** The records that add no reading to the others. A list, a plot or an export leaves them out. */
export function findRepeatedReadings<T extends ReadingRecord>(records: readonly T[]): Set<T> {
  const covered = new Set(records.flatMap(coveredBy));
  const repeated = new Set(
    records.filter(
      ({ writer, recordId, resource }) => isSampled(resource) && covered.has(`${writer}/${recordId}`),
    ),
  );
  const spans = records
    .flatMap((record) => {
      const stream = repeated.has(record) ? undefined : deviceStreamOf(record.resource);
      return stream ? { ...stream, record } : [];
    })
    .toSorted((a, b) => a.startMs - b.startMs);
  for (const stream of Map.groupBy(spans, ({ key }) => key).values()) {
    // Only records whose times overlap are decoded.
    let lastMs = -Infinity;
    const overlapping = stream.flatMap(({ record, startMs, endMs }, i) => {
      const overlaps = startMs <= lastMs || endMs >= (stream[i + 1]?.startMs ?? Infinity);
      lastMs = Math.max(lastMs, endMs);
      return overlaps ? record : [];
    });
    for (const alike of Map.groupBy(overlapping, ({ resource }) => meaningOf(resource)).values())
      for (const record of redundant(alike)) repeated.add(record);
  }
  return repeated;
}

/** Everything that a record says apart from its readings, so that it never gives way to one that counts for less. */
function meaningOf(resource: unknown): string {
  const { id: _id, meta, status, derivedFrom: _from, ...content } = resource as JsonObject;
  const tags = tagsOf(resource).filter((tag) => !isFormTag(tag));
  const units = partsOf(content).map(
    (part) => at(part, 'valueQuantity', 'code') ?? at(part, 'valueSampledData', 'origin', 'code'),
  );
  const all = [status === 'amended' ? 'final' : status, tags, at(meta, 'security'), units, content];
  return JSON.stringify(all, (name, value: unknown) => {
    if (name === 'valueQuantity' || name === 'valueSampledData') return undefined;
    return name.startsWith('effective') ? undefined : value;
  });
}

/** Every reader chooses the same records. The largest go first, which leaves the fewest partial overlaps. */
function redundant<T extends ReadingRecord>(records: readonly T[]): T[] {
  const all = records.map((record) => ({ record, readings: [...deviceReadingsOf(record.resource)] }));
  const holders = new Map<string, number>();
  const count = (readings: readonly string[], change: number): void => {
    for (const reading of readings) holders.set(reading, (holders.get(reading) ?? 0) + change);
  };
  for (const { readings } of all) count(readings, 1);
  return all
    .toSorted(
      (a, b) => b.readings.length - a.readings.length || (a.record.recordId < b.record.recordId ? -1 : 1),
    )
    .flatMap(({ record, readings }) => {
      if (readings.length === 0 || readings.some((reading) => holders.get(reading) === 1)) return [];
      count(readings, -1);
      return record;
    });
}
