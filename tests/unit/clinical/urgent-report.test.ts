import { expect, it } from 'vitest';
import { HEART_RATE, measure, urgentResults } from '#client/clinical';

it('lists the low and the high value of one report as separate alerts', () => {
  const about = { subject: 'Patient/1', effective: '2026-01-01T08:00:00Z' };
  const contained = [25, 70, 192].map((value) => measure(HEART_RATE, { value }, about));
  const results = urgentResults({ resourceType: 'DiagnosticReport', contained }, [
    'alert:8867-4-low',
    'alert:8867-4-high',
  ]);
  expect(results.map(({ resource }) => resource.valueQuantity.value)).toEqual([25, 192]);
  expect(new Set(results.map(({ run }) => run)).size).toBe(2);
});
