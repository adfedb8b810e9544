import { expect, test } from 'vitest';
import { RestartableDriver } from '../../../../node/consensus/restartable-driver.ts';
import { ServingGate } from '../../../../node/retention/serving-gate.ts';
import type { ConsensusDriver } from '../../../../node/consensus/ports.ts';

/** Drivers that log their calls. With `isFailing`, each one fails while it is being stopped. */
function world({ isFailing = false } = {}) {
  const steps: string[] = [];
  let made = 0;
  const driver = new RestartableDriver(() => {
    const number = ++made;
    const { promise: failure, resolve } = Promise.withResolvers<string>();
    const note = (step: string) => async () => void steps.push(`${step} ${number}`);
    const stop = async (): Promise<void> => {
      if (isFailing) resolve('disk');
      await note('stop')();
    };
    return { failure, stop, start: note('start'), onFork: note('listen') } as unknown as ConsensusDriver;
  });
  driver.onFork(() => undefined);
  return { driver, steps, work: async () => void steps.push('work') };
}

test('no driver runs while the ledger is changed, and the next driver has the same listeners', async () => {
  const { driver, steps, work } = world();
  await driver.pauseWhile(work);
  await driver.stop();
  expect(steps).toEqual(['listen 1', 'stop 1', 'work', 'listen 2', 'start 2', 'stop 2']);
});

test('no driver starts after a change to the ledger has failed', async () => {
  const { driver, steps } = world();
  await expect(driver.pauseWhile(() => Promise.reject(new Error('half done')))).rejects.toThrow('half done');
  expect(steps).toEqual(['listen 1', 'stop 1']);
});

test('no driver starts after the previous one halted on a safety error', async () => {
  const { driver, steps, work } = world({ isFailing: true });
  await driver.pauseWhile(work);
  expect([steps, await driver.failure]).toEqual([['listen 1', 'stop 1'], 'disk']);
});

test('a running node that fell behind serves nothing until it has processed what it missed', () => {
  let isSettled = true;
  const gate = new ServingGate(() => true);
  gate.watch({ settled: () => isSettled });
  expect(gate.isOpen()).toBe(true);
  isSettled = false;
  expect(gate.isOpen()).toBe(true);
  gate.close();
  expect(gate.isOpen()).toBe(false);
  isSettled = true;
  expect(gate.isOpen()).toBe(true);
});
