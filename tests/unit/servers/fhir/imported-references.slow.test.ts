import { expect, it } from 'vitest';
import { withOrigin } from '#client/clinical';
import { unprovenChartView } from '../../../../servers/fhir/account/chart-cache.ts';
import { withClientAssignedId } from '../../../../servers/fhir/write/meta-tags.ts';

const drug = { resourceType: 'Medication', id: '1', code: { text: 'Warfarin' } };

it.each([
  ['Observation/5', 'https://unknown-source.invalid/'],
  ['Condition/5', 'https://unknown-source.invalid/'],
  ['Encounter/5', 'https://unknown-source.invalid/'],
  ['Patient/5', 'https://unknown-source.invalid/'],
  ['Device/5', 'https://unknown-source.invalid/'],
  ['Practitioner/5', ''],
  ['#5', ''],
])('serves the missing target %s of an import under "%s"', (reference, prefix) => {
  const resource = withOrigin(
    { resourceType: 'ServiceRequest', supportingInfo: [{ reference }] },
    { file: 'b.json' },
  );
  const { byKey } = unprovenChartView('a'.repeat(64), [{ id: 'r', versions: [{ resource, timeMs: 1 }] }]);
  expect(byKey.get('ServiceRequest/r')!.resource['supportingInfo']).toEqual([
    { reference: prefix + reference },
  ]);
});

it.each(['Account', 'Contract'])('serves the implied subject of %s as a list', (resourceType) => {
  const patient = 'a'.repeat(64);
  const { byKey } = unprovenChartView(patient, [
    { id: 'r', versions: [{ resource: { resourceType }, timeMs: 1 }] },
  ]);
  expect(byKey.get(`${resourceType}/r`)!.resource['subject']).toEqual([{ reference: `Patient/${patient}` }]);
});

it.each([
  ['its own file', 'Medication/1', true, withOrigin(drug, { file: 'b.json' })],
  ['another file', 'Medication/1', false, withOrigin(drug, { file: 'a.json' })],
  ['another file', 'urn:uuid:1', false, withOrigin(drug, { file: 'a.json' })],
  ['a client, outside this record,', 'Medication/2', false, drug],
  ['a client', 'Medication/1', false, withClientAssignedId(drug, '1')],
])('links an import to the drug of %s by %s: %s', (_, reference, isLinked, target) => {
  const request = withOrigin(
    { resourceType: 'MedicationRequest', medicationReference: { reference } },
    { file: 'b.json', lacks: isLinked ? 'none' : reference },
  );
  const kept = [target, request].map((resource, i) => ({ id: `r${i}`, versions: [{ resource, timeMs: 1 }] }));
  const { byKey } = unprovenChartView('a'.repeat(64), kept);
  const link = byKey.get('MedicationRequest/r1')!.resource['medicationReference'] as { reference: string };
  expect(byKey.has(link.reference)).toBe(isLinked);
  expect(link.reference.startsWith('Medication/')).toBe(isLinked);
});
