import { expect, it } from 'vitest';
import { byTier } from '../../tier.ts';
import { play } from './play.ts';

const SEEDS = Array.from({ length: byTier(2, 200) }, (_, i) => i + 1);
/** Seeds that once failed. They draw other faults once a fault is added. */
const REGRESSIONS = [60, 236, 255, 311];
/** Seeds that fail if a reading does not report a damaged entry, or a damaged version. */
const UNREADABLE = [42, 57];

it.each([...new Set([...SEEDS, ...REGRESSIONS, ...UNREADABLE])])(
  'a faulty writer fails no reading, and hides nobody else’s entry without a word: seed %i',
  async (seed) => {
    const { story, failure } = await play(seed);
    expect(failure, story.join('\n')).toBeUndefined();
  },
);
