import { expect, it } from 'vitest';
import { SEED } from '../../seeded.ts';
import { drawStory } from './draw.ts';
import { describeFinding, play } from './play.ts';

const SEEDS = Array.from({ length: 10 }, (_, i) => SEED + i);

it.each(SEEDS)('every place shows the facts of seed %i as they are', async (seed) => {
  const { findings } = await play(drawStory(seed));
  expect(findings.map(describeFinding), `to shrink it: npm run facts -- ${seed}`).toEqual([]);
});
