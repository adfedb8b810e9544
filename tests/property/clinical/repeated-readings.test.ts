import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { deviceReadingsOf, findRepeatedReadings } from '#client/clinical';
import { streamObservation, type StreamObject } from '../../../servers/gateway/upload/stream.ts';
import { fc } from '../../seeded.ts';

const START_MS = Date.UTC(2026, 10, 22);
const idOf = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);

function record(
  minutes: readonly number[],
  i: number,
  kind: StreamObject['kind'] = 'segment',
  source = 'cuff',
) {
  const samples = minutes.map((minute) => ({
    timeMs: START_MS + minute * 60_000,
    values: [120 + minute, 80],
    claimedMs: null,
  }));
  const stream = { source, code: '85354-9', day: '2026-11-22', flags: [] };
  const resource = streamObservation({ kind, stream, samples, covers: [], amends: null }, idOf(i), idOf(0));
  return { recordId: toHex(idOf(i)), writer: `writer ${i % 2}`, resource };
}

const readingsIn = (records: readonly { resource: unknown }[]): Set<string> =>
  new Set(records.flatMap(({ resource }) => [...deviceReadingsOf(resource)]));

it('hides no reading, keeps no record that adds none, and chooses the same in any order', async () => {
  const minutes = fc.uniqueArray(fc.nat(9), { minLength: 1, maxLength: 6 });
  await fc.assert(
    fc.property(fc.array(minutes, { maxLength: 7 }), (lists) => {
      const records = lists.map((list, i) => record(list, i));
      const repeated = findRepeatedReadings(records);
      const kept = records.filter((one) => !repeated.has(one));
      expect(readingsIn(kept).size).toBe(new Set(lists.flat()).size);
      for (const one of kept)
        expect(readingsIn(kept.filter((other) => other !== one)).size).toBeLessThan(readingsIn(kept).size);
      expect(findRepeatedReadings(records.toReversed())).toEqual(repeated);
    }),
  );
});

it('compares a spot reading with samples, but only within one source and one meaning', () => {
  const [spot, day] = [record([1], 1, 'spot'), record([1, 2], 2, 'day')];
  expect([...findRepeatedReadings([spot, day])]).toEqual([spot]);
  const changes = [
    { status: 'entered-in-error' },
    { subject: { reference: 'Patient/other' } },
    { modifierExtension: [{}] },
  ];
  const others = changes.map((change) => ({ ...day, resource: { ...day.resource, ...change } }));
  for (const other of [...others, record([1, 2], 2, 'day', 'watch')])
    expect(findRepeatedReadings([spot, other]).size).toBe(0);
});
