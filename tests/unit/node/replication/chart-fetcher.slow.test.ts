import { expect, it, onTestFinished, vi } from 'vitest';
import { ChartFetcher, type ChartFetcherInit } from '../../../../node/replication/chart-fetcher.ts';
import { openClinic, wearableReadings } from '../../sdk/support/clinic.ts';
import { WAIT_MS } from '../../../tier.ts';

it('fetches a record again after a failure, and keeps nothing of one that is erased on its way', async () => {
  const { network, maria } = await openClinic();
  const patient = maria.keys.id;
  const records = await maria.records.upload({ patient, records: wearableReadings(2) });
  const [kept, erased] = records.map(({ header }) => String(header));
  const elsewhere = new Map(network.blocks);
  const disk = new Map<string, Uint8Array>();
  const warn = vi.fn<() => void>();
  const stored = vi.fn<ChartFetcherInit['stored']>();
  let nowMs = network.timeMs;
  const fetcher = new ChartFetcher({
    self: (await maria.people.myself())!.home,
    clock: {
      now: () => nowMs,
      setTimeout: (run, ms) => {
        nowMs += ms;
        const timer = setTimeout(run);
        return () => clearTimeout(timer);
      },
    },
    logger: { warn } as unknown as ChartFetcherInit['logger'],
    get: (key) => network.state.get(key),
    isReady: () => true,
    absent: (from) => ({ ids: records.slice(from).map(({ recordId }) => recordId), next: records.length }),
    ownersBy: () => [],
    has: async (cid) => disk.has(String(cid)),
    read: async (cid) => disk.get(String(cid)),
    fetch: async (cid) => {
      const name = String(cid);
      if (name === kept && warn.mock.calls.length < 2) throw new Error('nobody answers');
      if (name === erased) await maria.erasure.erase(patient, [records[1]!.recordId]);
      return disk.set(name, elsewhere.get(name)!).get(name)!;
    },
    discard: async (cid) => void disk.delete(String(cid)),
    stored,
  });
  onTestFinished(() => fetcher.stop());
  fetcher.start();
  await expect.poll(() => stored.mock.calls.length, { timeout: WAIT_MS }).toBe(2);
  expect([disk.size, disk.has(kept!), warn.mock.calls.length]).toEqual([2, true, 2]);
});
