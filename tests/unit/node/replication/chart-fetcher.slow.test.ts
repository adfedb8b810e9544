import { expect, it, onTestFinished, vi } from 'vitest';
import { HOUR_MS } from '#base';
import { decodeRecordHeader } from '#crypto';
import { systemClock } from '#node/runtime/clock.ts';
import { ChartFetcher, type ChartFetcherInit } from '../../../../node/replication/chart-fetcher.ts';
import { openClinic, wearableReadings } from '../../sdk/support/clinic.ts';
import { WAIT_MS } from '../../../tier.ts';

/** Fetches `count` records, of which the second is erased while its header is in transit. */
async function fetchChart(count: number, hasBatches: boolean, hasHeaders = false) {
  const { network, maria } = await openClinic();
  const patient = maria.keys.id;
  const records = await maria.records.upload({ patient, records: wearableReadings(count) });
  const [kept, erased] = records.map(({ header }) => String(header));
  const elsewhere = new Map(network.blocks);
  const disk = new Map<string, Uint8Array>();
  const linked = new Set(records.map(({ header }) => String(header)));
  if (hasHeaders) for (const name of linked) disk.set(name, elsewhere.get(name)!);
  const warn = vi.fn<() => void>();
  const stored = vi.fn<ChartFetcherInit['stored']>();
  const requests: number[] = [];
  const receive = async (name: string): Promise<Uint8Array> => {
    if (name === erased) await maria.erasure.erase(patient, [records[1]!.recordId]);
    return disk.set(name, elsewhere.get(name)!).get(name)!;
  };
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
    losses: () => 0,
    ownersBy: () => [],
    has: async (cid) => disk.has(String(cid)),
    read: async (cid) => disk.get(String(cid)),
    fetch: async (cid) => {
      const name = String(cid);
      if (name === kept && warn.mock.calls.length < 2) throw new Error('nobody answers');
      requests.push(1);
      return await receive(name);
    },
    prefetch: async (cids) => {
      if (!hasBatches) throw new Error('nobody answers');
      requests.push(cids.length);
      for (const name of cids.map(String)) if (linked.has(name)) await receive(name);
    },
    linkBody: async (header) =>
      void linked.add(String(decodeRecordHeader(disk.get(String(header))!).bodyCid)),
    discard: async (cid) => void disk.delete(String(cid)),
    stored,
  });
  onTestFinished(() => fetcher.stop());
  fetcher.start();
  await expect.poll(() => stored.mock.calls.length, { timeout: WAIT_MS }).toBe(count);
  await fetcher.stop();
  return { blocks: disk.size, hasFirst: disk.has(kept!), warnings: warn.mock.calls.length, requests };
}

it('retries a failed fetch, and stores nothing of a record that is erased in transit', async () => {
  expect(await fetchChart(2, false)).toMatchObject({ blocks: 2, hasFirst: true, warnings: 2 });
});

it('fetches many records in two requests, and keeps nothing of one that is erased meanwhile', async () => {
  expect(await fetchChart(20, true)).toEqual({ blocks: 38, hasFirst: true, warnings: 0, requests: [20, 20] });
});

it('fetches the bodies in one request if their headers are here already', async () => {
  expect(await fetchChart(20, true, true)).toMatchObject({ blocks: 40, requests: [20] });
});

it.each(['care.open', 'care.extend'])('looks for older records after %s', async (kind) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const get = vi.fn<ChartFetcherInit['get']>();
  const init = {
    clock: systemClock,
    get,
    isReady: () => true,
    losses: () => 0,
    absent: () => ({ ids: [], next: 0 }),
  };
  const fetcher = new ChartFetcher(init as unknown as ChartFetcherInit);
  const events = [{ kind, patient: new Uint8Array(32), persons: [] }];
  fetcher.committed({ block: { header: { height: 1 }, transactions: [] }, events } as never);
  fetcher.start();
  await vi.advanceTimersByTimeAsync(1_000);
  await fetcher.stop();
  expect(get).toHaveBeenCalled();
});

it('goes through the absent records again after a loss, but not as time passes', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let [sweeps, losses] = [0, 0];
  const fetcher = new ChartFetcher({
    clock: systemClock,
    isReady: () => true,
    losses: () => losses,
    absent: (from: number) => {
      if (from === 0) sweeps += 1;
      return { ids: [], next: 1 };
    },
  } as unknown as ChartFetcherInit);
  fetcher.start();
  await vi.advanceTimersByTimeAsync(1.5 * HOUR_MS);
  expect(sweeps).toBe(1);
  losses += 1;
  await vi.advanceTimersByTimeAsync(HOUR_MS / 4);
  expect(sweeps).toBe(2);
  await fetcher.stop();
});
