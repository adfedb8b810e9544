import { expect, it } from 'vitest';
import {
  createRecordContext,
  displayResource,
  encodeResource,
  ENGLISH_DISPLAY_MESSAGES,
  isSameDrug,
  keyInformationResource,
  recordBloodGroup,
  renderPhrase,
  toKeyInformationEntry,
} from '#client/clinical';
import { changedResource } from '../../../../client/clinical/fhir/changed-resource.ts';
import { downloadAll } from '../../../../dashboard/app/worker/patient/download.ts';
import { buildKeyInformationView } from '../../../../dashboard/app/worker/record/key-information.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { drug } from '../../sdk/treating/scene.ts';
import { letter } from '../../sdk/withholding/letters.ts';
import { fakeWorkerContext } from './helpers.ts';

const NOW = '2026-06-10T09:00:00Z';
const by = () => ({
  id: crypto.randomUUID(),
  subject: 'Patient/p',
  author: 'ab'.repeat(32),
  isProfessional: true,
  now: NOW,
});
const FORM = {
  kind: 'drug',
  detail: 'One daily',
  severity: '',
  since: '2026-06-10',
  isOver: false,
  note: '',
  isNone: false,
};
const entered = (name, more = {}) => keyInformationResource({ ...FORM, name, ...more }, by());
const edited = (before, more) =>
  keyInformationResource({ ...toKeyInformationEntry(before), ...more }, by(), before);

const linesOf = (resources, now = NOW) =>
  buildKeyInformationView(
    createRecordContext(resources, { nowMs: Date.parse(now) }),
    [],
    null,
  ).sections.flatMap(({ section, lines }) =>
    lines
      .filter(({ medicine }) => medicine)
      .map(({ head, medicine: { dose, warning, details } }) =>
        [section, head, dose, warning, details].map((one) => renderPhrase(one, ENGLISH_DISPLAY_MESSAGES)),
      ),
  );

it.each([
  ['Amoxicillin 500 mg capsules', 'amoxicillin', {}, true],
  ['Ferrous sulfate 200 mg', 'Ferrous sulphate', {}, true],
  ['Potassium chloride', 'Potassium chloride', {}, true],
  ['Vitamin D3 1000 units', 'Vitamin D', {}, true],
  ['Vitamin A, C and D drops', 'Vitamin D', {}, true],
  ['Vitamin D', 'Vitamin K', {}, false],
  ['Vitamin B6', 'Vitamin B12', {}, false],
  ['Ferrous sulfate 200 mg', 'Morphine sulfate', {}, false],
  ['Ferrous sulfate 200 mg', 'Sulfa', {}, false],
  ['Folic acid', 'Acetylsalicylic acid', {}, false],
  ['Amoxicillin', 'Amoxicillin', { isOver: true }, false],
])('%s with an allergy to %s %j is marked: %s', (medicine, allergen, more, isMarked) => {
  const [[, , , warning]] = linesOf([entered(medicine), entered(allergen, { kind: 'allergy', ...more })]);
  expect(warning).toBe(isMarked ? `matches a recorded allergy: ${allergen}` : '');
});

it.each([
  ['Active', true],
  ['Stopped', false],
])('a medicine that a letter lists as %s is marked by its allergy: %s', async (status, isMarked) => {
  const rows = [
    ['Medication', 'Status'],
    ['Amoxicillin 500 mg', status],
    ['Ramipril 5 mg', 'Active'],
  ].map((cells) => `<tr><td>${cells.join('</td><td>')}</td></tr>`);
  const data = btoa(await letter(2026, { Medicines: `<table>${rows.join('')}</table>` }).text());
  const content = [{ attachment: { contentType: 'application/xml', data } }];
  const resources = [
    { resourceType: 'DocumentReference', status: 'current', date: '2026-03-10T10:00:00Z', content },
    entered('Amoxicillin', { kind: 'allergy' }),
  ];
  const { sections } = buildKeyInformationView(
    createRecordContext(resources, { nowMs: Date.parse(NOW) }),
    [],
    null,
  );
  const quoted = sections.flatMap(({ lines }) => lines.flatMap(({ table }) => table?.rows ?? []));
  expect(quoted.map(({ name, allergy }) => [name, allergy !== undefined])).toEqual([
    ['Amoxicillin 500 mg', isMarked],
    ['Ramipril 5 mg', false],
  ]);
});

it('shows the name and the current dose, and leaves the former dose to the entry’s page', () => {
  const change = {
    action: 'dose',
    date: '2026-06-10',
    dose: '25 mg',
    reason: 'Dizzy',
    formerDose: 'One daily',
  };
  const changed = changedResource(entered('Metoprolol 50 mg', { note: 'With food' }), change, NOW);
  const [[, name, dose, , details]] = linesOf([changed]);
  expect([name, dose]).toEqual(['Metoprolol 50 mg', '25 mg']);
  expect(details).toMatch(/With food.*dose changed on 10-Jun-2026/);
  expect(details).not.toMatch(/One daily|Dizzy/);
  expect(renderPhrase(displayResource(changed).note, ENGLISH_DISPLAY_MESSAGES)).toContain(
    'before: One daily',
  );
});

it('says "from" until a medicine has begun', () => {
  const planned = [entered('Heparin', { since: '2026-06-20' })];
  expect(linesOf(planned)[0][4]).toMatch(/^from 20-Jun-2026.*not started yet/);
  expect(linesOf(planned, '2026-06-21')[0][4]).toMatch(/^since 20-Jun-2026/);
});

it('ends an entered course after its last day, but only remarks on an imported period', () => {
  const course = entered('Amoxicillin', { until: '2026-06-14' });
  expect(() => encodeResource(course)).not.toThrow();
  expect(linesOf([course])[0][4]).toContain('10-Jun-2026 to 14-Jun-2026');
  const sectionOf = (resource, now = '2026-06-16') => linesOf([resource], now)[0][0];
  expect(sectionOf(course, '2026-06-14T23:00:00-10:00')).toBe('drugs');
  expect(sectionOf(course)).toBe('drugs-ended');
  expect(sectionOf(edited(course, { since: '2026-06-09' }))).toBe('drugs-ended');
  expect(sectionOf(edited(course, { until: '' }))).toBe('drugs');
  expect(sectionOf({ ...course, extension: undefined })).toBe('drugs');
});

it('warns on both lines of one drug under two names, unless one has ended', () => {
  const warnings = (other) => linesOf([entered('Warfarin 5 mg'), other]).map((line) => line[3]);
  expect(warnings(entered('Coumadin'))).toEqual([
    'may be the same drug as Coumadin',
    'may be the same drug as Warfarin 5 mg',
  ]);
  expect(warnings(entered('Coumadin', { isOver: true }))).toEqual(['', '']);
  expect(warnings(entered('Warfarin 1 mg'))).toEqual(['', '']);
});

it.each([
  ['COUMADIN 2mg', 'warfarin sodium 5 MG Oral Tablet', true],
  ['Ramipril 5 mg', 'ramipril', true],
  ['Vitamin K 10 mg', 'Vitamin K', true],
  ['Calcium 500 mg', 'Calcium', true],
  ['Vitamin B1', 'Vitamin B6', false],
  ['Sodium chloride', 'Potassium chloride', false],
  ['Sodium valproate', 'Valproate', true],
  ['Vitamin D3', 'Vitamin D', true],
  ['Vitamin D', 'Vitamin B12', false],
  ['Insulin aspart', 'Insulin glargine', false],
  ['Omeprazole', 'Esomeprazole', false],
])('the form compares %s with %s', (one, other, isSame) => {
  expect(isSameDrug(one, other)).toBe(isSame);
});

it('does not call a plain blood group unchecked', () => {
  const group = recordBloodGroup('A+', { id: 'g', subject: 'Patient/p', effective: NOW });
  expect(displayResource(group).unchecked).toBeUndefined();
  expect(displayResource({ ...group, valueCodeableConcept: { text: 'Discrepancy' } }).unchecked).toBe('test');
});

it('puts the medicines into the summary that a patient downloads', async () => {
  const { maria } = await openClinic();
  await maria.chart().create(drug('Apixaban', '5 mg'));
  const { file, isComplete } = await downloadAll(fakeWorkerContext(maria), { patient: '', isSummary: true });
  const { type, entry } = JSON.parse(await file.text());
  expect([type, entry[0].resource.title, isComplete]).toEqual(['document', 'Patient summary', true]);
  expect(JSON.stringify(entry[0].resource.section)).toContain('Apixaban');
});
