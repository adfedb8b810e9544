import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { IS_LONG } from '../../tier.ts';
import type { Outcome, Topic } from './outcome.ts';
import { findObstacle, Player } from './player.ts';
import type { Schedule } from './schedule.ts';

const FOLDER = join(import.meta.dirname, 'schedules');

interface StoredSchedule extends Schedule {
  /** What must hold. It is the test's name. */
  readonly claim: string;
  /** Counts that must not be zero, or else the schedule no longer reaches its case. */
  readonly reaches: Partial<Record<Topic, string[]>>;
  readonly isInSlowTier?: boolean;
}

const read = (file: string): StoredSchedule => JSON.parse(readFileSync(join(FOLDER, file), 'utf8'));
const obstacle = findObstacle();

describe('whole nodes in the simulator', () => {
  let player: Player | undefined;
  const outcomes = new Map<string, Outcome>();
  afterAll(async () => await player?.[Symbol.asyncDispose]());

  async function play(file: string): Promise<Outcome> {
    if (!outcomes.has(file)) outcomes.set(file, await (player ??= new Player()).play(read(file)));
    return outcomes.get(file)!;
  }

  for (const file of readdirSync(FOLDER).filter((one) => IS_LONG || read(one).isInSlowTier))
    test(`${read(file).claim} (${file})`, async ({ skip }) => {
      skip(obstacle !== undefined, obstacle);
      const { failure, counts } = await play(file);
      expect(failure).toBeUndefined();
      for (const [topic, names] of Object.entries(read(file).reaches))
        expect(Object.keys(counts[topic as Topic])).toEqual(expect.arrayContaining(names));
    });

  test('the same seed gives the same digest in two processes, whatever they played before', async ({
    skip,
  }) => {
    skip(obstacle !== undefined, obstacle);
    const [other, outcome] = [await play('late-copy.json'), await play('restore.json')];
    expect(await Player.playAlone(read('restore.json'))).toEqual(outcome);
    expect(outcome.digest).not.toBe(other.digest);
  });
});
