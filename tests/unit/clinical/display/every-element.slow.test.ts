/** Every FHIR element is on its entry's line, or else listed in `off-the-line.txt` and shown under "Also sent". */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import {
  createRecordContext,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  renderDisplayLine,
  toR4,
  unshownElements,
} from '#client/clinical';
import { pressure, result } from '../results.ts';
import { PROBES } from './element-probes.ts';
import { SAMPLE_NOW } from './sample-resources.ts';

/** A line of the file has a type, and then its elements that do not change what an entry means. */
const OFF_THE_LINE = readFileSync(new URL('off-the-line.txt', import.meta.url), 'utf8')
  .trim()
  .split(/\n(?! )/)
  .flatMap((row) => {
    const [type, ...elements] = row.split(/\s+/);
    return elements.map((element) => `${type}.${element}`);
  });

function shown(resource: Record<string, unknown>, ...others: object[]) {
  const context = createRecordContext([resource, ...others], { nowMs: Date.parse(SAMPLE_NOW) });
  return {
    line: renderDisplayLine(displayResource(resource, context), ENGLISH_DISPLAY_MESSAGES),
    sent: unshownElements(resource, toR4(resource), context).map(({ label, text }) => `${label}: ${text}`),
  };
}

const unseen = PROBES.map(({ path, kind, pair }) => ({
  path,
  kind,
  views: pair.map((one) => shown(one)),
})).filter(({ views: [a, b] }) => a?.line === b?.line);
const pathsOf = (probes: typeof unseen) => [...new Set(probes.map(({ path }) => path))].toSorted();

it('puts every element on the line, apart from the listed ones', () => {
  expect(PROBES.length).toBeGreaterThan(1_400);
  expect(pathsOf(unseen)).toEqual(OFF_THE_LINE.toSorted());
});

it('shows every other element under "Also sent"', () => {
  expect(pathsOf(unseen.filter(({ views: [a, b] }) => a?.sent.join() === b?.sent.join()))).toEqual([
    // It only orders several instructions.
    'MedicationRequest.dosageInstruction.sequence',
  ]);
});

const request = (more: object) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  medicationCodeableConcept: { text: 'Prednisolone 30 mg' },
  ...more,
});

it('lists only what the line does not say, even if the line has the same number or words', () => {
  const dispenseRequest = { numberOfRepeatsAllowed: 30, quantity: { value: 30, unit: 'tablets' } };
  const dosageInstruction = [{ text: 'Not at night', route: { text: 'oral' } }];
  const more = {
    dispenseRequest,
    dosageInstruction,
    authoredOn: '2026-03-01',
    category: [{ text: 'Not oral' }],
  };
  expect(shown(request(more)).sent).toEqual([
    'Dispense request › number of repeats allowed: 30',
    'Dispense request › quantity: 30 tablets',
    'Category: Not oral',
  ]);
});

it('lists nothing for a typed blood pressure, a rounded value or a sender without a name', () => {
  const rounded = result('15074-8', [5.49523746087, 'mmol/L']);
  const message = { resourceType: 'Communication', sender: { type: 'Patient', identifier: { value: '1' } } };
  const code = { coding: [{ system: 'http://loinc.org', code: '85354-9', display: 'Blood pressure panel' }] };
  expect([{ ...pressure(120, 80), code }, rounded, message].flatMap((one) => shown(one).sent)).toEqual([]);
});

it('lists what the conversion of another version drops, and nothing of a withdrawn entry', () => {
  const order = { resourceType: 'MedicationOrder', status: 'active', prescriber: { display: 'Dr Ek' } };
  expect(shown(order).sent).toEqual(['Prescriber: Dr Ek']);
  expect(shown({ ...order, status: 'entered-in-error' }).sent).toEqual([]);
});

const specimen = (collection: object) => ({ resourceType: 'Specimen', id: 's', collection });
const glucose = {
  resourceType: 'Observation',
  code: { text: 'Glucose' },
  valueString: '9',
  specimen: { reference: 'Specimen/s' },
};

it.each<[string, Record<string, unknown>, ...object[]]>([
  [
    '(at once, for Adrenal insufficiency)',
    request({ priority: 'stat', reasonReference: [{ reference: 'Condition/c' }] }),
    { resourceType: 'Condition', id: 'c', code: { text: 'Adrenal insufficiency' } },
  ],
  [
    'Glucose (not fasting)',
    glucose,
    specimen({ fastingStatusCodeableConcept: { coding: [{ code: 'NF' }] } }),
  ],
  ['Glucose (Not fasting)', glucose, specimen({ fastingStatusCodeableConcept: { text: 'Not fasting' } })],
  ['Twin A, Twin B: Glucose', { ...glucose, focus: [{ display: 'Twin A' }, { display: 'Twin B' }] }],
  ['Glucose (Left graft)', { ...glucose, focus: [{ type: 'BodyStructure', display: 'Left graft' }] }],
  ['Medications (changes only)', { resourceType: 'List', mode: 'changes', title: 'Medications' }],
  [
    'SNOMED CT 1234567',
    {
      resourceType: 'AllergyIntolerance',
      code: {
        coding: [
          { system: 'https://north.example/codes', code: 'Q77' },
          { system: 'http://snomed.info/sct', code: '1234567' },
        ],
      },
    },
  ],
])('words a line with "%s"', (text, ...record) => expect(shown(...record).line).toContain(text));
