import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { BackgroundTask } from '../../../node/runtime/background-task.ts';

it('runs only the newest of the requests that became due during a run', async () => {
  const task = new BackgroundTask({ setTimeout: (run) => (run(), () => undefined) });
  const long = Promise.withResolvers<void>();
  const runs: number[] = [];
  task.schedule(0, () => long.promise);
  await setImmediate();
  for (const number of [1, 2, 3]) task.schedule(0, async () => void runs.push(number));
  long.resolve();
  await setImmediate();
  expect(runs).toEqual([3]);
});
