/** Which results the stored emergency summary holds. */
import { expect, it } from 'vitest';
import { encodeSummary } from '#client/clinical';

const urlOf = (i: number) => `urn:uuid:00000000-0000-4000-8000-00000000000${i}`;
const entryAt = (i: number) => [{ reference: urlOf(i) }];
const result = (text: string, members: object) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ code: 'laboratory' }] }],
  code: { text },
  effectiveDateTime: '2026-03-01',
  ...members,
});
const report = (text: string, members: object) => ({
  ...result(text, members),
  resourceType: 'DiagnosticReport',
});

function summaryOf(resources, isStored = true): string {
  const bytes = encodeSummary({
    documentId: urlOf(7),
    compositionId: urlOf(8),
    patient: { fullUrl: urlOf(9), resource: { resourceType: 'Patient' } },
    author: urlOf(9),
    timeMs: Date.parse('2026-03-13'),
    isStored,
    entries: resources.map((resource, i) => ({ fullUrl: urlOf(i), resource })),
  });
  return new TextDecoder().decode(bytes);
}

it.each([
  [
    'Known anti-K',
    report('Blood group and antibody screen', { result: entryAt(1), conclusion: 'Known anti-K' }),
  ],
  [
    'Jka found',
    report('Antibody identification', {
      contained: [result('Interpretation', { id: 'a', valueString: 'Jka found' })],
      result: [{ reference: '#a' }],
    }),
  ],
  [
    'O negative',
    result('Transfusion panel', { component: [{ code: { text: 'ABO and Rh' }, valueString: 'O negative' }] }),
  ],
  ['Anti-K, Anti-E', result('Antibodies', { valueString: 'Anti-K, Anti-E' })],
  ['Unknown location', report('Ultrasound in pregnancy', { conclusion: 'Unknown location' })],
])('keeps "%s"', (text, resource) => {
  expect(summaryOf([resource, result('Screen', { valueString: 'Negative' })])).toContain(text);
});
