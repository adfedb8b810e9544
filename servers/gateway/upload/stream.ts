/** Groups device readings into streams, and builds the Observation and the record for a part of a stream. */
import { DAY_MS } from '#base';
import { recordIdOf, toHex, type CID } from '#crypto';
import {
  BLOOD_PRESSURE_PANEL,
  encodeSamples,
  LOINC,
  OBSERVATION_CATEGORY,
  PULSE_OXIMETRY,
  READING_TAG,
  RECORD_SYSTEM,
  UCUM,
  type VitalSign,
} from '#client/clinical';
import { resourceRecord, type UploadRecord } from '#client/sdk';
import {
  abnormalValues,
  vitalSignsForCode,
  type FlaggedReading,
  type ReadingFlag,
} from '../intake/device-reading.ts';

export const GATEWAY_CATEGORY = 'vital-signs';
const SOURCE_SYSTEM = 'urn:phr-mesh:source';
const PERSON_SYSTEM = 'urn:phr-mesh:person';
const CLAIMED_TIMES = 'urn:phr-mesh:claimed-times';
const CODINGS_OF_SATURATION = '2708-6';

/**
 * Maximum keywords of a record, which leaves room for those of an alert. A provisional segment gets as many as
 * a day, because it stays for good if nothing replaces it.
 */
const KEYWORDS_MAX = 60;

/** The readings that go into one object: those of one source, code and UTC day, with the same flags. */
export interface ReadingStream {
  readonly source: string;
  readonly code: string;
  /** `YYYY-MM-DD` */
  readonly day: string;
  readonly flags: readonly ReadingFlag[];
}

/** A reading's time and values, and the device's claimed time if that was rejected. */
export interface StreamSample {
  readonly timeMs: number;
  readonly values: readonly number[];
  readonly claimedMs: number | null;
}

export const OBJECT_KINDS = ['spot', 'segment', 'day'] as const;

/** The contents of one record: a single reading, a few minutes of a stream, or the merged segments of a day. */
export interface StreamObject {
  readonly kind: (typeof OBJECT_KINDS)[number];
  readonly stream: ReadingStream;
  readonly samples: readonly StreamSample[];
  /** The provisional records that this one replaces. */
  readonly covers: readonly Uint8Array[];
  /** The record that this one restores, after a restart of the network lost its contents. */
  readonly amends: { readonly recordId: Uint8Array; readonly header: CID } | null;
}

export const streamKey = ({ source, code, day, flags }: ReadingStream): string =>
  [source, code, day, ...flags].join('/');

export function streamForReading(source: string, { code, timeMs, flags }: FlaggedReading): ReadingStream {
  return { source, code, day: new Date(timeMs).toISOString().slice(0, 10), flags };
}

/** The end of a stream's UTC day, exclusive. */
export const streamDayEndMs = ({ day }: ReadingStream): number => Date.parse(`${day}T00:00:00Z`) + DAY_MS;

const byTime = (a: StreamSample, b: StreamSample): number => a.timeMs - b.timeMs;

/** The FHIR Observation of an object. */
export function streamObservation(object: StreamObject, recordId: Uint8Array, patient: Uint8Array) {
  const { kind, stream, covers, amends } = object;
  const samples = object.samples.toSorted(byTime);
  const times = samples.map(({ timeMs }) => timeMs);
  const signs = vitalSignsForCode(stream.code) ?? [];
  const parts = signs.map((sign, i) => {
    const column = samples.map(({ values }) => values[i] ?? 0);
    return {
      code: { coding: codingsOf(sign) },
      ...(kind === 'spot'
        ? { valueQuantity: quantity(sign, column[0] ?? 0, stream.flags) }
        : { valueSampledData: sampledData(sign, times, column, stream.flags) }),
    };
  });
  const [single, ...more] = parts;
  const body =
    more.length === 0 && single !== undefined
      ? single
      : { code: { coding: [{ system: LOINC, ...BLOOD_PRESSURE_PANEL }] }, component: parts };
  const claimed = samples.flatMap(({ claimedMs }) => claimedMs ?? []);
  // Readers of release 0.5.0 and earlier take any tag but these two for a doubt about the reading.
  const form = kind === 'day' ? 'day' : 'segment';
  return {
    resourceType: 'Observation',
    id: toHex(recordId),
    meta: {
      tag: [form, ...stream.flags.filter((flag) => !flag.endsWith('-range'))].map((code) => ({
        system: READING_TAG,
        code,
      })),
    },
    ...(claimed.length === 0 ? {} : { extension: [{ url: CLAIMED_TIMES, valueString: claimed.join(' ') }] }),
    status: amends === null ? 'final' : 'amended',
    category: [
      { coding: [{ system: OBSERVATION_CATEGORY, code: GATEWAY_CATEGORY, display: 'Vital Signs' }] },
    ],
    subject: { type: 'Patient', identifier: { system: PERSON_SYSTEM, value: toHex(patient) } },
    ...(kind === 'spot'
      ? { effectiveDateTime: isoOf(times[0]) }
      : { effectivePeriod: { start: isoOf(times[0]), end: isoOf(times.at(-1)) } }),
    device: { identifier: { system: SOURCE_SYSTEM, value: stream.source } },
    ...(covers.length === 0
      ? {}
      : {
          derivedFrom: covers.map((id) => ({
            type: 'Observation',
            identifier: { system: RECORD_SYSTEM, value: toHex(id) },
          })),
        }),
    ...body,
  };
}

function quantity({ unit, ucum }: VitalSign, value: number, flags: readonly ReadingFlag[]) {
  const comparator = flags.includes('below-range') ? '<' : flags.includes('above-range') && '>';
  return { value, ...(comparator && { comparator }), unit, system: UCUM, code: ucum };
}

/** FHIR writes `L` or `U` for a sample beyond the sensor's range. If the limits differ, it states the one that all are beyond. */
function sampledData(
  sign: VitalSign,
  timesMs: readonly number[],
  values: readonly number[],
  flags: readonly ReadingFlag[],
) {
  const sampled = encodeSamples(sign, timesMs, values);
  const marked = (mark: string): string => sampled.data.replaceAll(/[\d.]+/g, mark);
  if (flags.includes('below-range'))
    return { ...sampled, lowerLimit: values.reduce((a, b) => Math.max(a, b)), data: marked('L') };
  return flags.includes('above-range')
    ? { ...sampled, upperLimit: values.reduce((a, b) => Math.min(a, b)), data: marked('U') }
    : sampled;
}

const isoOf = (timeMs: number | undefined): string => new Date(timeMs ?? 0).toISOString();

function codingsOf({ code, display }: VitalSign) {
  const own = { system: LOINC, code, display };
  return code === CODINGS_OF_SATURATION ? [own, { system: LOINC, ...PULSE_OXIMETRY }] : [own];
}

/** The abnormal-value flags of an object, which are shown in a doctor's patient list. */
function abnormalOf({ stream: { code, flags }, samples }: StreamObject): string[] {
  const found = new Set(
    samples.flatMap(({ values }) => abnormalValues({ code, values, flags }).map(({ side }) => side)),
  );
  const sides = (['low', 'high'] as const).filter((side) => found.has(side));
  return sides.length === 0 ? [] : ['flag:abnormal', ...sides.map((side) => `flag:${side}`)];
}

/** The record to upload. The same object always gives the same bytes. */
export function streamUploadRecord(
  object: StreamObject,
  nonce: Uint8Array,
  { patient, writer }: { patient: Uint8Array; writer: Uint8Array },
): UploadRecord {
  const { stream, kind, amends } = object;
  const recordId = recordIdOf(patient, writer, nonce);
  const observation = streamObservation(object, recordId, patient);
  const month = stream.day.slice(0, 7);
  const own = [
    ...abnormalOf(object),
    ...stream.flags.map((flag) => `flag:${flag}`),
    `form:${kind}`,
    `day:${stream.day}`,
    `source:${stream.source}`,
  ];
  const keywordsMax = KEYWORDS_MAX - own.length;
  const record = resourceRecord(observation, { category: GATEWAY_CATEGORY, month, keywordsMax });
  return {
    ...record,
    keywords: [...new Set([...own, ...record.keywords])],
    nonce,
    ...(amends === null ? {} : { amends }),
  };
}
