import { expect, it } from 'vitest';
import { displayResource } from '#client/clinical';

it.each([
  ['bis 1,2', 1.9, ['high']],
  ['bis 1,2', 1.2, []],
  ['Bis zu 1,2 mg/dL', 1.9, ['high']],
  ['up to 1.2', 1.9, ['high']],
  ['jusqu’à 1,2', 1.9, ['high']],
  ['0,2 à 1,2', 0.1, ['low']],
  ['0.2..1.2', 1.9, ['high']],
  ['2..12', 1.9, ['low']],
  ['0.2...1.2', 1.1, []],
  ['ab 40', 35, ['low']],
  ['über 40', 45, []],
  ['bis 12 Jahre', 45, []],
  ['over 18 years: see report', 1, []],
  ['bis 12 Jahre: 0,3-0,7', 45, []],
])('marks a value against the range "%s": %d is %j', (text, value, flags) => {
  const result = {
    resourceType: 'Observation',
    status: 'final',
    code: { text: 'A test' },
    valueQuantity: { value, unit: 'mg/dL' },
    referenceRange: [{ text }],
  };
  expect(displayResource(result).flags).toEqual(flags);
});
