/** Invented charts, as a practice's old system exports them. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { DAY_MS } from '#base';

const GIVEN = ['Anna', 'Bo', 'Cleo', 'Dag', 'Eli', 'Fay', 'Gro'];
const FAMILY = ['Lunde', 'Holm', 'Sandvik', 'Berg', 'Dahl'];

export const identityAt = (i: number) => ({
  givenNames: GIVEN[i % GIVEN.length]!,
  familyName: FAMILY[i % FAMILY.length]!,
  birthDate: new Date(Date.UTC(1940, 0, 2) + i * 11 * DAY_MS).toISOString().slice(0, 10),
});

export function patientAt(i: number, changes: object = {}) {
  const { givenNames, familyName, birthDate } = identityAt(i);
  return {
    resourceType: 'Patient',
    id: `p${i}`,
    identifier: [{ system: 'urn:old', value: `P-${i}` }],
    name: [{ family: familyName, given: [givenNames] }],
    birthDate,
    telecom: [{ system: 'phone', value: `555 0${i}` }],
    ...changes,
  };
}

/** Four records: a Patient, an allergy, a condition and a result. */
export function chartAt(i: number, changes: object = {}): object[] {
  const subject = { reference: `Patient/p${i}` };
  return [
    patientAt(i, changes),
    { resourceType: 'AllergyIntolerance', id: `a${i}`, patient: subject, code: { text: 'Penicillin' } },
    { resourceType: 'Condition', id: `c${i}`, subject, code: { text: 'Type 2 diabetes' } },
    {
      resourceType: 'Observation',
      id: `o${i}`,
      status: 'final',
      subject,
      code: { coding: [{ system: 'http://loinc.org', code: '59261-8' }], text: 'HbA1c' },
      effectiveDateTime: '2025-03-04',
      valueQuantity: { value: 40 + (i % 40), unit: 'mmol/mol' },
    },
  ];
}

export function writeBundle(path: string, resources: readonly object[]): void {
  mkdirSync(dirname(path), { recursive: true });
  const entry = resources.map((resource) => ({ resource }));
  writeFileSync(path, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }));
}
