/** A result has the same effect on the worklist by every route. Numbers are written as laboratories write them. */
import { describe, expect, it } from 'vitest';
import { World } from '../../../sim/lifetimes/world.ts';
import { openRoutes, result, ROUTES, type Fact, type Outcome } from './result-routes.ts';

const POTASSIUM = ['2823-3', 'Potassium'] as const;
const HAEMOGLOBIN = ['718-7', 'Hemoglobin'] as const;

const RESULTS: readonly (readonly [string, Outcome, Fact])[] = [
  ['a limit with a decimal zero', 'review', result(POTASSIUM, '5.6', 'mmol/L', ['3.5', '5.0'])],
  ['a value with a decimal zero', 'review', result(HAEMOGLOBIN, '8.0', 'g/dL', ['12', '16'])],
  ['a normal value with zeros', 'none', result(POTASSIUM, '4.0', 'mmol/L', ['3.50', '5.00'])],
  ['an urgent value with zeros', 'urgent', result(POTASSIUM, '7.0', 'mmol/L', ['3.5', '5.0'])],
];

describe('the worklist', () => {
  it.each(ROUTES)('has what is abnormal or unjudged, and nothing normal, by %s', async (route) => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    await routes.send(route, Object.fromEntries(RESULTS.map(([name, , fact]) => [name, fact])));
    expect(await routes.outcomes()).toEqual(
      Object.fromEntries(RESULTS.map(([name, outcome]) => [name, outcome])),
    );
  });
});
