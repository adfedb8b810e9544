import { describe, expect, test } from 'vitest';
import { everyNth } from '../../tier.ts';
import { MUTANTS } from './mutants.ts';
import { runSchedule } from './schedule.ts';

/** The simulator must detect each injected bug within this many schedules. */
const SCHEDULES_MAX = 1_000;
const SEED = 1;

describe('the simulator detects each injected consensus bug', () => {
  test.each(everyNth(2, MUTANTS))('$name', ({ faults, settings, invariants }) => {
    let found: string | undefined;
    let schedules = 0;
    while (found === undefined && schedules < SCHEDULES_MAX) {
      const options = settings === undefined ? { faults } : { faults, settings };
      found = runSchedule(SEED + schedules++, options).violation?.invariant;
    }
    process.stdout.write(`found by ${found ?? 'nothing'} after ${schedules} schedules\n`);
    expect(invariants).toContain(found);
  });

  test('control: the correct core breaks no invariant under the same settings', () => {
    for (const { settings } of MUTANTS) {
      if (settings === undefined) continue;
      for (let seed = SEED; seed < SEED + 100; seed++) {
        expect(runSchedule(seed, { settings }).violation?.message).toBeUndefined();
      }
    }
  });
});
