import { expect, it, onTestFinished, vi } from 'vitest';
import { HealthMonitor } from '#node/monitoring/health-monitor.ts';
import { scratchDirectory } from '../../storage/scratch-directory.ts';

it('logs each of two problems with one part once, and their end', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const log: string[] = [];
  const note = (_: object, event: string): void => void log.push(event);
  const context = {
    config: { dataDir: scratchDirectory(), api: {} },
    clock: { now: () => 0, setTimeout: () => () => undefined },
    damage: { entries: () => [] },
    logger: { info: note, warn: note, error: note },
  };
  const probe = { start: () => undefined };
  const application = { height: 0, mempool: {}, head: () => ({ time: 0 }) };
  const parts = { application, writeProbe: probe, holderProbe: probe };
  const status = { condition: 'working', validators: [], disk: { damaged: 1 }, isFetchingAccounts: true };
  const monitor = new HealthMonitor(context as never, parts as never, () => status as never);
  now.mockReturnValue(60_000);
  for (let round = 0; round < 3; round++) await monitor.start();
  Object.assign(status, { disk: undefined, isFetchingAccounts: false });
  await monitor.start();
  expect(log).toEqual(['problem-found', 'problem-found', 'problem-ended']);
});
