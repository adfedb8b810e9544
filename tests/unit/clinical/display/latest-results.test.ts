/** A summary and `$lastn` leave out a result only if a later one says what it said. */
import { describe, expect, it } from 'vitest';
import { HOUR_MS } from '#base';
import {
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
  lastResults,
  LOINC,
  patientSummarySections,
  type Resource,
} from '#client/clinical';

const nowMs = Date.UTC(2026, 10, 22, 12);
const coded = (code: string) => ({ code: { coding: [{ system: LOINC, code }] } });
const named = (text: string) => ({ code: { text } });
const amount = (value: number | undefined, unit: string) => ({ valueQuantity: { value, unit } });
const potassium = (value?: number) => ({ ...coded('2823-3'), ...amount(value, 'mmol/L') });
const SODIUM = { ...coded('2951-2'), ...amount(140, 'mmol/L') };
const PULSE = { ...coded('8867-4'), ...amount(150, '/min') };
const TEMPERATURE = { ...coded('8310-5'), ...amount(37, 'Cel') };
const VITAL = { category: [{ coding: [{ code: 'vital-signs' }] }] };

const result = (members: object) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ code: 'laboratory' }] }],
  ...members,
});
const panel = (...component: object[]) => ({ ...named('Chemistry'), component });
const signs = (...component: object[]) => ({ ...VITAL, ...coded('85353-1'), component });
const pressure = (upper?: number, lower?: number, ...more: object[]) => ({
  ...VITAL,
  ...coded('85354-9'),
  component: [
    { ...coded('8480-6'), ...amount(upper, 'mmHg') },
    { ...coded('8462-4'), ...amount(lower, 'mmHg') },
    ...more,
  ],
});
const report = (...results: object[]) => ({
  resourceType: 'DiagnosticReport',
  ...named('Laboratory report'),
  contained: results.map((one, i) => result({ ...one, id: `r${i}` })),
  result: results.map((_, i) => ({ reference: `#r${i}` })),
});

/** The positions of the results that are shown, which are an hour apart and oldest first. */
function shown(...oldestFirst: object[]): string {
  const resources: Resource[] = oldestFirst.map((one, i) => ({
    ...result(one),
    id: String(i),
    effectiveDateTime: new Date(nowMs - (9 - i) * HOUR_MS).toISOString(),
  }));
  const context = createRecordContext(resources, { nowMs });
  const idsOf = (some: readonly Resource[]) => resources.flatMap((one, i) => (some.includes(one) ? i : []));
  const summary = patientSummarySections(context, ENGLISH_DISPLAY_MESSAGES).flatMap((one) => one.resources);
  expect(idsOf(lastResults(resources, context, { max: 1, hasUndone: false }))).toEqual(idsOf(summary));
  return idsOf(summary).join(' ');
}

describe('an earlier panel', () => {
  const SITTING = { ...coded('8361-8'), valueString: 'Sitting' };
  it.each([
    ['stays for a test that the next one lacks', [panel(potassium(6.8), SODIUM), panel(SODIUM)], '0 1'],
    [
      'stays for a vital sign that the next one lacks',
      [signs(PULSE, TEMPERATURE), signs(TEMPERATURE)],
      '0 1',
    ],
    ['stays if it is a report with other results inside', [report(potassium(6.8)), report(SODIUM)], '0 1'],
    ['goes if the next one has all its tests', [panel(potassium(6.8)), panel(potassium(4), SODIUM)], '1'],
    ['goes if its tests were repeated singly', [report(potassium(6.8)), potassium(4), report(SODIUM)], '1 2'],
    ['goes if only a detail was not repeated', [pressure(150, 90, SITTING), pressure(120, 80)], '1'],
  ])('%s', (_, results, expected) => expect(shown(...results)).toBe(expected));
});

it.each([
  ['a unit without a number', [potassium(6.8), potassium()]],
  ['a pressure without numbers', [pressure(210, 120), pressure()]],
])('%s does not replace the last value', (_, results) => expect(shown(...results)).toBe('0 1'));

it.each([
  ['%', '0 1'],
  ['10^9/L', '1'],
])('a count is replaced by a result of its name only in its unit: %s', (unit, expected) => {
  const cells = (value: number, of: string) => ({ ...named('Blasts'), ...amount(value, of) });
  expect(shown(cells(12, '10^9/L'), cells(2, unit))).toBe(expected);
});

it('a negative culture does not replace a positive one if only their interpretations say so', () => {
  const culture = (code: string) => ({ ...coded('600-7'), interpretation: [{ coding: [{ code }] }] });
  expect(shown(culture('POS'), culture('NEG'))).toBe('0 1');
});
