import { randomInt } from 'node:crypto';
import { expect, test } from 'vitest';
import { MINUTE_MS } from '#base';
import { runCampaign } from './campaign.ts';
import { findObstacle } from './player.ts';

const MINUTES = 30;
/** Shrinking a failure plays its schedule a dozen times more. */
const TIMEOUT_MS = 2 * MINUTES * MINUTE_MS;

test(
  `whole nodes survive ${MINUTES} minutes of fresh schedules`,
  { timeout: TIMEOUT_MS },
  async ({ skip }) => {
    const obstacle = findObstacle();
    skip(obstacle !== undefined, obstacle);
    const print = (line: string): void => void process.stdout.write(`${line}\n`);
    const summary = await runCampaign({ firstSeed: randomInt(1e9), minutes: MINUTES, print });
    print(String(summary));
    expect(summary.failedSeeds).toEqual([]);
    expect(summary.schedules).toBeGreaterThan(0);
  },
);
