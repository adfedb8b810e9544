import { expect, it } from 'vitest';
import { AccessScopes } from '#servers/fhir';
import { unprovenChartView } from '../../../../servers/fhir/account/chart-cache.ts';
import { outlineOf, outlineTest } from '../../../../servers/fhir/institution/outline.ts';
import { parseCondition } from '../../../../servers/fhir/search/query-parser.ts';
import { findMatches } from '../../../../servers/fhir/search/search.ts';
import { fc } from '../../../seeded.ts';

const date = fc.constantFrom(
  '2023',
  '2024',
  '2024-05',
  '2024-05-01',
  '2024-05-02',
  '2024-05-01T23:30:00-02:00',
);
const coding = fc.record(
  { system: fc.constantFrom('s', 't'), code: fc.constantFrom('a', 'b') },
  { requiredKeys: [] },
);
const observation = fc.record({
  resourceType: fc.constant('Observation'),
  status: fc.constantFrom('final', 'amended'),
  code: fc.record({ coding: fc.array(coding, { maxLength: 2 }), text: fc.constant('secret') }),
  effectivePeriod: fc.record({ start: date, end: date }, { requiredKeys: [] }),
  valueCodeableConcept: fc.constant({ coding: [{ code: 'secret' }] }),
});
const filter = fc
  .oneof(
    fc.tuple(
      fc.constantFrom('date=', '_lastUpdated='),
      fc.constantFrom('', 'ne', 'gt', 'lt', 'ge', 'le', 'sa', 'eb'),
      date,
    ),
    fc.tuple(
      fc.constantFrom('code=', 'code:not=', 'code:text=', 'status='),
      fc.constantFrom('a', 's|a', '|b', 'a,b', 's|final', 'secret'),
    ),
  )
  .map((parts) => parts.join(''));

it('an outline never excludes a matching record, and holds no values or text', async () => {
  const seen = { matched: 0, ruledOut: 0 };
  const few = { minLength: 1, maxLength: 2 };
  await fc.assert(
    fc.property(fc.array(observation, few), fc.array(filter, few), (resources, filters) => {
      const chart = unprovenChartView(
        'p',
        resources.map((resource, i) => ({
          id: `r${i}`,
          versions: [{ resource, timeMs: Date.UTC(2024, 4, 1 + i) }],
        })),
      );
      const query = parseCondition('Observation', filters.join('&'), 'test');
      const stored = JSON.stringify(outlineOf(chart));
      const isRuledOut = outlineTest('Observation', query.filters)?.(JSON.parse(stored)) === false;
      const isMatched =
        findMatches({ charts: new Map([['p', chart]]), access: AccessScopes.whole }, query).length > 0;
      seen.matched += Number(isMatched);
      seen.ruledOut += Number(isRuledOut);
      expect(isMatched && isRuledOut).toBe(false);
      expect(stored).not.toContain('secret');
    }),
    { numRuns: 500 },
  );
  expect(Math.min(seen.matched, seen.ruledOut)).toBeGreaterThan(100);
});
