import { describe, expect, test } from 'vitest';
import { SIGHTS, type SimSight } from './oracle.ts';
import { runSchedule } from './schedule.ts';
import { byTier } from '../../tier.ts';

const SEED = Number(process.env['SIM_SEED'] ?? process.env['PHR_SEED'] ?? 20_261_122);
const ONLY = process.env['SIM_ONLY'] !== undefined;
const SCHEDULES = Number(process.env['SIM_SCHEDULES'] ?? byTier(500, 20_000));

const print = (line: string): boolean => process.stdout.write(`${line}\n`);

describe('a cluster simulated from one seed', () => {
  test('keeps every invariant of the protocol under crashes, loss, partitions and Byzantine validators', () => {
    const count = ONLY ? 1 : SCHEDULES;
    print(`simulation: ${count} schedules from SIM_SEED=${SEED}`);
    const seen = new Map<SimSight, number>();
    const sizes = new Map<number, number>();
    for (let seed = SEED; seed < SEED + count; seed++) {
      const outcome = runSchedule(seed, ONLY ? { trace: print } : {});
      if (outcome.violation !== undefined) {
        const { settings, violation } = outcome;
        const byzantine = [...settings.byzantine].map(([index, kind]) => `${index} ${kind}`).join(', ');
        print(`${violation.message}; n = ${settings.n}, Byzantine: ${byzantine || 'none'}`);
        throw new Error(`repeat with SIM_SEED=${seed} SIM_ONLY=1`, { cause: violation });
      }
      for (const [sight, times] of outcome.seen) seen.set(sight, (seen.get(sight) ?? 0) + times);
      sizes.set(outcome.settings.n, (sizes.get(outcome.settings.n) ?? 0) + 1);
    }
    print(`validators: ${[...sizes].map(([n, times]) => `${times} x ${n}`).join(', ')}`);
    print(SIGHTS.map((sight) => `${sight}: ${seen.get(sight) ?? 0}`).join(', '));
    // Mild schedules rarely reach these situations. A simulator that stopped reaching them would find no bugs.
    if (count >= 1_000)
      for (const sight of SIGHTS) expect(seen.get(sight) ?? 0, sight).toBeGreaterThan(count / 200);
  });

  test('the same seed gives the same schedule, step for step', () => {
    const traces = [1, 2].map(() => {
      const lines: string[] = [];
      for (const seed of [SEED, SEED + 1, SEED + 2]) runSchedule(seed, { trace: (line) => lines.push(line) });
      return lines;
    });
    expect(traces[0]?.length).toBeGreaterThan(100);
    expect(traces[0]).toEqual(traces[1]);
  });
});
