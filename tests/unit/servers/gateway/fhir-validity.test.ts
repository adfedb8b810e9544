import { describe, expect, it } from 'vitest';
import { linkOf } from '#crypto';
import { streamObservation, type StreamObject } from '../../../../servers/gateway/upload/stream.ts';
import { fhirPackageErrors, medplumErrors } from '../../clinical/fhir-validators.ts';

const START_MS = Date.UTC(2026, 10, 22, 8);
const id = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
const sample = (offset: number, values: number[], claimedMs: number | null = null) => ({
  timeMs: START_MS + offset,
  values,
  claimedMs,
});
const stream = { source: 'watch-1', code: '8867-4', day: '2026-11-22', flags: [] };
const segment: StreamObject = {
  kind: 'segment',
  stream,
  samples: [sample(0, [60]), sample(1000, [61]), sample(3000, [62])],
  covers: [],
  amends: null,
};
/**
 * The only validator error that is tolerated. Constraint vs-1 is about dates, and holds for a Period under
 * FHIRPath's rules (empty is not false), but this validator treats empty as a failure.
 */
const PERIOD = /^OperationOutcomeError: Constraint vs-1 not met[^;]*$/;
const header = linkOf('dag-cbor', new Uint8Array(3));

describe("two external validators accept a gateway's output as FHIR R4", () => {
  it.each([
    ['a row on a grid', segment],
    ['one reading', { ...segment, samples: [sample(0, [60])] }],
    [
      'readings at odd times',
      { ...segment, samples: [sample(0, [60]), sample(7, [61]), sample(99_991, [62])] },
    ],
    [
      'blood pressure',
      { ...segment, stream: { ...stream, code: '85354-9' }, samples: [sample(0, [120, 80])] },
    ],
    [
      'a spot pressure',
      { ...segment, kind: 'spot', stream: { ...stream, code: '85354-9' }, samples: [sample(0, [120, 80])] },
    ],
    [
      'a spot weight with a wrong clock',
      {
        ...segment,
        kind: 'spot',
        stream: { ...stream, code: '29463-7', flags: ['clock'] },
        samples: [sample(0, [71.5], 0)],
      },
    ],
    ['saturation', { ...segment, stream: { ...stream, code: '2708-6' }, samples: [sample(0, [97])] }],
    [
      'a flagged stream with claimed times',
      { ...segment, stream: { ...stream, flags: ['clock'] }, samples: [sample(0, [60], 0)] },
    ],
    [
      'a day that restores a lost one and covers segments',
      { ...segment, kind: 'day', covers: [id(1), id(2)], amends: { recordId: id(3), header } },
    ],
  ] as [string, StreamObject][])('%s', (_what, object) => {
    const observation = streamObservation(object, id(7), id(8));
    expect(fhirPackageErrors(observation)).toEqual([]);
    expect(medplumErrors(observation).filter((fault) => !PERIOD.test(fault))).toEqual([]);
    // Control: the validators do reject invalid input.
    expect(medplumErrors({ ...observation, status: undefined })).not.toEqual([]);
  });
});
