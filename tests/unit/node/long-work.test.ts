import { expect, it, onTestFinished, vi } from 'vitest';
import { sha256, uint32 } from '#crypto';
import { BlockReferences } from '#node/retention/block-references.ts';
import { BlockRetention, type BlockRetentionInit } from '#node/retention/block-retention.ts';
import { systemClock } from '#node/runtime/clock.ts';
import { createRebuildReporter } from '#node/startup/rebuild.ts';
import { openLedgerStore } from '#storage';
import { until } from '../../until.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const silent = { debug() {}, info() {}, warn() {}, error() {} };

it('deleting absent blocks lets other work run, and does not sync for each', async () => {
  const store = openLedgerStore(scratchDirectory());
  store.write(
    Array.from({ length: 30 }, (_, i) => ['leaving', sha256(uint32(i)), new Uint8Array(32)] as const),
  );
  const write = vi.spyOn(store, 'write');
  let released = 0;
  const now = vi.spyOn(performance, 'now').mockImplementation(() => 4 * released);
  onTestFinished(() => now.mockRestore());
  const seenByOthers = Promise.withResolvers<number>();
  const retention = new BlockRetention({
    store,
    references: new BlockReferences(store),
    clock: systemClock,
    logger: silent,
    height: () => 0,
    onRelease: () => {
      released += 1;
      setImmediate(() => seenByOthers.resolve(released));
    },
  } as unknown as BlockRetentionInit);
  retention.start();
  expect(await seenByOthers.promise).toBeLessThan(30);
  await until(() => expect(retention.settled()).toBe(true));
  await retention.stop();
  expect(write.mock.calls.length).toBeLessThan(3);
  store.close();
});

it('a rebuild reports its progress every five seconds', () => {
  const reported: number[] = [];
  let done = 0;
  const report = createRebuildReporter({
    clock: { ...systemClock, monotonicMs: () => 1000 * done },
    logger: silent,
    onRebuilding: (progress) => reported.push(progress.done),
  });
  for (; done < 12; done += 1) report({ part: 'state', done, all: 12 });
  expect(reported).toEqual([5, 10]);
});
