import { expect, it } from 'vitest';
import { GRANT_EXTENSIONS_MAX, readRunningGrant } from '#consensus/ledger';
import { CATEGORIES, monthsBetween } from '#client/clinical';
import { monthOf } from '../../../sim/lifetimes/entries.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';

it('a large running share survives more key changes than rules version 4 allows', async () => {
  using world = await World.open();
  await world.write('pat', 'allergy', 'zqlatex');
  const months = ['all', ...monthsBetween(monthOf(world.now - 3 * 365 * DAY_MS), monthOf(world.now))];
  const terms = { categories: CATEGORIES, months, expiresAtMs: world.now + 365 * DAY_MS };
  const grant = await world.share('pat', 'bob', terms);
  const running = () => readRunningGrant((key) => world.network.state.get(key), grant);
  const { care } = await world.as('pat');
  for (let i = 0; i <= GRANT_EXTENSIONS_MAX / running().parts; i++) await care.startGeneration(world.patient);
  expect(running().extensions.length).toBeGreaterThan(GRANT_EXTENSIONS_MAX);
  await world.write('pat', 'allergy', 'zqnuts');
  expect((await world.read('bob', { grant })).tokens).toEqual(['zqlatex', 'zqnuts']);
}, 900_000);
