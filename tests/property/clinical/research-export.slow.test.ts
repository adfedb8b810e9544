import { readdirSync, readFileSync } from 'node:fs';
import { indexStructureDefinitionBundle, validateResource } from '@medplum/core';
import { readJson } from '@medplum/definitions';
import { expect, it } from 'vitest';
import { elementsOf, isObject, toR4 } from '#client/clinical';
import { fc } from '../../seeded.ts';
import { byTier } from '../../tier.ts';
import {
  exportCharts,
  linesOf,
  loinc,
  quantity,
  rxnorm,
  snomed,
} from '../../unit/clinical/research/dataset.ts';
import { readBundleEntries, SYNTHEA_BUNDLES } from '../../unit/clinical/synthea.ts';

const TABLES = [
  'measurements',
  'conditions',
  'allergies',
  'medicines',
  'vaccinations',
  'procedures',
  'visits',
];
const WORD = 'quillfeather';
const READING = new URL('../../fixtures/reading/', import.meta.url);

const resourcesIn = (value) =>
  typeof value?.resourceType === 'string' && value.resourceType !== 'Bundle'
    ? [toR4(value)]
    : Object.values(value instanceof Object ? value : {}).flatMap(resourcesIn);

const SYNTHEA = SYNTHEA_BUNDLES.map(({ url }) => readBundleEntries(url).map(({ resource }) => resource));
/** The charts on which the display is tested: every kind of status, value, version and subject. */
const AWKWARD = readdirSync(READING).flatMap((name) =>
  linesOf(readFileSync(new URL(name, READING), 'utf8')).map(resourcesIn),
);

/** Replaces the nth member of a resource, at any depth. */
function damaged(resource, nth, junk) {
  let seen = 0;
  const copy = JSON.parse(
    JSON.stringify(resource, (name, value) => (name !== '' && seen++ === nth ? junk : value)),
  );
  return { ...copy, resourceType: resource.resourceType };
}

it('exported rows and omissions add up to the shared entries', async () => {
  const junk = fc.constantFrom(undefined, null, WORD, [WORD], {}, [], -1, 1e300, true);
  const entry = fc
    .tuple(fc.constantFrom(...SYNTHEA.flat(), ...AWKWARD.flat()), fc.nat(60), junk)
    .map((one) => damaged(...one));
  const cohort = fc.array(fc.array(entry, { maxLength: 30, size: 'max' }), { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(cohort, fc.constantFrom('years', 'moved', 'times'), async (charts, dates) => {
      const file = await exportCharts(charts, dates);
      expect(file.participants).toHaveLength(charts.length);
      for (const [n, { person, entries }] of file.participants.entries()) {
        const hers = (table) => file[table].filter((row) => row.person === person);
        const ids = new Set(TABLES.flatMap(hers).map((row) => row.entry));
        const omitted = hers('omissions').reduce((sum, row) => sum + Number(row.entries), 0);
        expect([ids.size + omitted, Number(entries)]).toEqual([charts[n].length, charts[n].length]);
        const lines = file.resources.filter(
          (one) => (one.subject ?? one.patient)?.reference === `Patient/${person}`,
        );
        expect(new Set(lines.map(({ id }) => id.split('-')[0]))).toEqual(ids);
      }
      expect(file.text).not.toMatch(/quillfeather|NaN|undefined|\[object/);
    }),
    { numRuns: byTier(25, 3000) },
  );
});

it('writes valid FHIR with unique ids, even from invalid sources', async () => {
  for (const name of ['types', 'resources'])
    indexStructureDefinitionBundle(readJson(`fhir/r4/profiles-${name}.json`));
  const { resources } = await exportCharts([...SYNTHEA, ...AWKWARD], 'times');
  expect(new Set(resources.map(({ id }) => id)).size).toBe(resources.length);
  const errors = resources.flatMap((resource) => {
    try {
      return validateResource(resource).filter(({ severity }) => severity === 'error');
    } catch (error) {
      return `${String(error)} in ${JSON.stringify(resource)}`;
    }
  });
  expect(errors).toEqual([]);
});

it('exports every quantity, condition and prescription of two whole records', async () => {
  const { measurements, conditions, medicines } = await exportCharts(SYNTHEA);
  const ofType = (type) => SYNTHEA.flat().filter(({ resourceType }) => resourceType === type);
  const parts = ofType('Observation').flatMap((one) => [one, ...(one.component ?? [])]);
  expect(measurements.flatMap(({ value }) => (value === '' ? [] : Number(value)))).toEqual(
    parts.flatMap((part) => part.valueQuantity?.value ?? []),
  );
  expect(conditions.map(({ code }) => code)).toEqual(
    ofType('Condition').map(({ code }) => code.coding[0].code),
  );
  expect(medicines.map(({ code }) => code)).toEqual(
    ofType('MedicationRequest').map((one) => one.medicationCodeableConcept?.coding[0].code ?? ''),
  );
});

/** Valid values, so that the planted word is the only fault of its element. */
const SEEDS = {
  Coding: snomed('38341003').coding[0],
  ...Object.fromEntries(['Quantity', 'Age', 'Duration'].map((type) => [type, quantity(4, 'a')])),
  SampledData: { origin: quantity(0, 'mV'), period: 1, dimensions: 1, data: '1 2' },
  Ratio: { numerator: { value: 1 }, denominator: { value: 2 } },
  'Observation.component': { code: loinc('5195-3') },
};

/** One copy of `base` for each primitive element below it, with the word in that element. */
function* planted(type, base, depth = 0) {
  yield { ...base, id: WORD, extension: [{ url: WORD, valueString: WORD }] };
  for (const [name, { type: inner, isList }] of elementsOf(type)) {
    if (inner === '[x]' || depth > (inner === 'Identifier' ? 0 : 5)) continue;
    const values = elementsOf(inner)
      ? planted(inner, isObject(base[name]) ? base[name] : (SEEDS[inner] ?? {}), depth + 1)
      : [WORD, `2026-01-01T${WORD}`];
    const rest = name.startsWith('value') ? { ...base, valueInteger: undefined } : base;
    for (const value of values) yield { ...rest, [name]: isList ? [value] : value };
  }
}

it.each([
  ['Observation', { code: loinc('5195-3'), valueInteger: 1 }],
  ...['Condition', 'AllergyIntolerance', 'Procedure', 'Encounter', 'Immunization', 'Patient'].map((type) => [
    type,
    {},
  ]),
  ...['Request', 'Statement', 'Administration', 'Dispense'].map((kind) => [
    `Medication${kind}`,
    { medicationCodeableConcept: rxnorm('1') },
  ]),
])('a word planted in each element of %s never reaches the file', async (resourceType, base) => {
  const charts = [...planted(resourceType, { resourceType, ...base })].map((resource) => [resource]);
  const { text, csv, summary } = await exportCharts([...charts, [{ resourceType: 'Quillfeather' }]], 'times');
  expect((text + csv).match(/.*quillfeather.*/gi)).toBeNull();
  expect(summary.written).toBeGreaterThan(charts.length / 2);
});
