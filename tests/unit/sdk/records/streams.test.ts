import { expect, it } from 'vitest';
import { openStreams } from '../../../../client/sdk/reading/measurements/streams.ts';

it('finds a streamed record from the first hours of a month east of UTC', async () => {
  const hits = ['2026-03-01T09:00:00Z', '2026-03-01T06:00:00+10:00'].map((time, i) => ({
    recordId: Uint8Array.of(i),
    writer: Uint8Array.of(0),
    compartment: { category: 'vital-signs', period: '2026-03' },
    timeMs: Date.parse(time),
  }));
  const find = async ({ months, sinceMs, isByPeople }) => ({
    matched: 'device',
    hits: hits.filter(({ timeMs }) => !isByPeople && months.includes('2026-03') && timeMs >= sinceMs),
  });
  const opened = { chart: { find, hasLongLanes: async () => true }, open: async () => {}, rest: () => [] };
  expect((await openStreams(opened, ['2026-03', '2026-04']))?.hits).toEqual(hits);
});
