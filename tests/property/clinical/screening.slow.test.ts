import { expect, test } from 'vitest';
import {
  ANALYTES,
  createRecordContext,
  displayResource,
  labResultSeries,
  MEASURED,
  screenRecord,
  seriesOf,
  type Resource,
} from '#client/clinical';
import { fc } from '../../seeded.ts';
import {
  flag,
  mdc,
  northCode,
  range,
  result,
  RESULT_TIME,
  SENSED,
  snomed,
} from '../../unit/clinical/results.ts';

const nowMs = Date.parse(RESULT_TIME);
const tests = fc.oneof(
  fc
    .constantFrom(...ANALYTES)
    .chain(({ name, aliases, codes, units }) =>
      fc.tuple(
        fc.constantFrom<string | object>(name, northCode('X', name), ...aliases, ...codes),
        fc.constantFrom(...Object.keys(units)),
      ),
    ),
  fc.constantFrom(...MEASURED.map(({ code, ucum }) => [code, ucum] as const)),
  fc.constantFrom<readonly [string | object, string]>(
    [snomed('364075005'), '/min'],
    [mdc('150456'), '%'],
    ['Ammonia', 'umol/L'],
    ['2828-2', 'mmol/L'],
  ),
);
const cases = fc.record({
  test: tests,
  otherUnit: fc.option(fc.constantFrom('', 'mg/dL', 'g/L', 'x10E3/uL', 'mEq/L', '%', 'furlongs'), {
    freq: 2,
  }),
  value: fc.integer({ min: 1, max: 4000 }).map((tenths) => tenths / 10),
  comparator: fc.constantFrom('', '', '<', '>'),
  isText: fc.boolean(),
  more: fc.subarray([flag('H'), flag('C'), range('1-50'), { specimen: { display: 'Urine' } }, SENSED], {
    maxLength: 2,
  }),
  birthDate: fc.constantFrom(undefined, '2026-11-20', '2020-01-01', '1958-04-12'),
});
/** Laboratory tests whose values are never urgent on their own. */
const ROUTINE = new Set([
  ...ANALYTES.filter(({ isRoutine }) => isRoutine).map(({ name }) => name),
  '29463-7',
  '8302-2',
  '39156-5',
  '55423-8',
]);

test('every result in a trend is either screened or marked as not checked', async () => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(
      cases,
      ({ test: [code, usualUnit], otherUnit, value, comparator, isText, more, birthDate }) => {
        const unit = otherUnit ?? usualUnit;
        const build = (number: number, sign: string, ...members: object[]): Resource =>
          result(code, isText ? `${sign}${number} ${unit}` : [number, unit, sign || undefined], ...members);
        const contextOf = (resource: Resource) => ({
          ...createRecordContext([resource], { nowMs }),
          birthDate,
        });
        const raisesAlert = (resource: Resource): boolean =>
          screenRecord(resource, contextOf(resource)).findings.length > 0;

        const resource = build(value, comparator, ...more);
        const [records, context] = [
          [{ recordId: '1', writer: '', isAmended: false, resource }],
          contextOf(resource),
        ];
        const points = [
          ...seriesOf(records, context).flatMap(({ sign, readings }) =>
            readings.map(({ outside, unchecked }) => ({ name: sign.code, flags: outside, unchecked })),
          ),
          ...labResultSeries(records, context).flatMap(({ name, results }) =>
            results.map((one) => ({ ...one, name })),
          ),
        ];
        for (const { name, flags, unchecked } of points) {
          const isCritical = flags.includes('critical');
          seen.add(isCritical ? 'urgent' : unchecked ? 'not-checked' : 'not-urgent');
          expect(displayResource(resource, context).flags.includes('critical')).toBe(isCritical);
          if (isCritical) expect(raisesAlert(resource)).toBe(true);
          else if (
            unchecked === undefined &&
            ![...ROUTINE].some((one) => JSON.stringify([name, code]).includes(one))
          ) {
            // The result counts as screened, so an extreme value in the same format must raise an alert.
            const specimen = more.filter((one) => 'specimen' in one);
            expect([0, 1e12].some((extreme) => raisesAlert(build(extreme / 10, '', ...specimen)))).toBe(true);
          }
        }
      },
    ),
    { numRuns: 600 },
  );
  expect(seen.size).toBe(3);
});
