import { describe, expect, it } from 'vitest';
import {
  changedResource,
  dosageToChange,
  renderPhrase,
  correctHistoryEntry,
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
  keyInformationResource,
  resourceListLines,
  toKeyInformationEntry,
  type KeyInformationEntry,
  type Resource,
} from '#client/clinical';

const now = '2026-06-10T09:00:00Z';
const by = { id: 'a', subject: 'Patient/p', author: 'ab'.repeat(32), isProfessional: true, now };
const allergy = { resourceType: 'AllergyIntolerance', code: { text: 'Antibiotics' } };
const condition = { resourceType: 'Condition', code: { text: 'Asthma' } };
const statement = { resourceType: 'MedicationStatement', status: 'active' };
const drug = { ...statement, medicationCodeableConcept: { text: 'Warfarin' } };

const lineOf = (resource: Resource): string =>
  resourceListLines(
    createRecordContext([resource], { nowMs: Date.parse(now) }),
    ENGLISH_DISPLAY_MESSAGES,
  ).join();
const corrected = (before: Resource, change: Partial<KeyInformationEntry>): string =>
  lineOf(keyInformationResource({ ...toKeyInformationEntry(before)!, ...change }, by, before));

it('corrects entries of other FHIR versions', () => {
  const taking = { code: { coding: [{ code: 'taking' }] } };
  const r5 = {
    ...statement,
    status: 'recorded',
    medication: { concept: { text: 'Warfarin' } },
    adherence: taking,
  };
  expect(corrected(r5, { name: 'Apixaban' })).toBe('Apixaban');
  expect(corrected(r5, { isOver: true })).toMatch(/^Completed/);
  expect(corrected({ ...drug, taken: 'n' }, { isOver: false })).toBe('Warfarin');
  expect(toKeyInformationEntry({ ...condition, clinicalStatus: 'resolved' })?.isOver).toBe(true);
});

it('keeps the parts of a reaction that were not corrected', () => {
  const reaction = {
    substance: { text: 'Amoxicillin' },
    manifestation: [{ text: 'Rash' }],
    description: 'Throat swelled',
    note: [{ text: 'Needed adrenaline' }],
  };
  const before = { ...allergy, reaction: [reaction] };
  expect(corrected(before, { severity: 'severe' })).toMatch(
    /Amoxicillin.*Rash, Throat swelled, severe.*adrenaline/,
  );
  expect(toKeyInformationEntry(before)?.detail).toBe('Rash, Throat swelled');
  expect(corrected(before, { detail: 'Hives' })).toMatch(/Amoxicillin.*Hives, Needed adrenaline/);
  expect(corrected(before, { detail: '' })).toContain('Amoxicillin');
  const plain = { ...allergy, reaction: [{ manifestation: reaction.manifestation }] };
  expect(corrected(plain, { detail: '' })).toBe(lineOf(allergy));
});

it('shows only the corrected dose', () => {
  const url =
    'http://hl7.org/fhir/5.0/StructureDefinition/extension-MedicationStatement.renderedDosageInstruction';
  const before = {
    ...drug,
    extension: [{ url, valueMarkdown: '10 mg daily' }],
    dosage: [{ text: '10 mg daily' }],
  };
  expect(corrected(before, { detail: '1 mg daily' })).not.toContain('10 mg');
  expect(corrected(before, { detail: '1 mg daily', until: '2026-07-01' })).not.toContain('10 mg');
});

it('keeps instructions apart that are typed on separate lines', () => {
  expect(corrected(drug, { detail: 'Take 1\n2 at night;\nwith food\n' })).toBe(
    'Warfarin: Take 1; 2 at night; with food',
  );
});

const ending = (text: string, end: string) => ({ text, timing: { repeat: { boundsPeriod: { end } } } });

it('adds no semicolon where imported instructions were only wrapped', () => {
  const before = { ...drug, dosage: [{ text: 'Take 5 mg\r\nevery day with\nfood' }] };
  expect(corrected(before, { detail: 'Take 3 mg\neach day with\nfood' })).toBe(
    'Warfarin: Take 3 mg each day with food',
  );
  expect(corrected(before, { detail: 'Take 5 mg\nevery day with\nfood\nand 1 mg\n2 on Sunday' })).toBe(
    'Warfarin: Take 5 mg every day with food; and 1 mg; 2 on Sunday',
  );
});

const correctedPart = (before: Resource, i: number, change: object): Resource => {
  const { parts = [], ...entry } = toKeyInformationEntry(before)!;
  return keyInformationResource({ ...entry, parts: parts.with(i, { ...parts[i]!, ...change }) }, by, before);
};

it('corrects one step of a taper, and keeps the dates of each', () => {
  const dosage = [ending('5 mg', '2026-06-01'), ending('3 mg', '2026-06-05')];
  const before = { ...drug, dosage };
  expect(JSON.stringify(toKeyInformationEntry(before)?.parts?.[1]?.about)).toContain('2026-06-05');
  const after = correctedPart(before, 1, { detail: '2 mg' });
  expect(after['dosage']).toEqual([dosage[0], ending('2 mg', '2026-06-05')]);
  expect(lineOf(after)).toBe(lineOf(before).replace('3 mg', '2 mg'));
  expect(correctedPart(before, 0, { detail: '' })['dosage']).toEqual([dosage[1]]);
});

it('offers and corrects each reaction of an allergy', () => {
  const rash = { manifestation: [{ coding: [{ code: '271807003', display: 'Rash' }] }], severity: 'mild' };
  const before = {
    ...allergy,
    reaction: [rash, { manifestation: [{ text: 'Wheeze' }], severity: 'moderate' }],
  };
  expect(toKeyInformationEntry(before)?.parts).toMatchObject([
    { detail: 'Rash', severity: 'mild' },
    { detail: 'Wheeze', severity: 'moderate' },
  ]);
  expect(correctedPart(before, 1, { detail: 'Stridor', severity: 'severe' })['reaction']).toEqual([
    rash,
    { manifestation: [{ text: 'Stridor' }], severity: 'severe' },
  ]);
  expect(correctedPart(before, 1, { detail: '', severity: '' })['reaction']).toEqual([rash]);
});

it('names a code without a name as its line does, and keeps the code', () => {
  const code = { coding: [{ system: 'http://snomed.info/sct', code: '123456789' }] };
  const entry = toKeyInformationEntry({ ...condition, code })!;
  expect(entry.name).toMatch(/^SNOMED.* 123456789$/);
  expect(keyInformationResource({ ...entry, note: 'Checked' }, by, { ...condition, code })['code']).toEqual(
    code,
  );
});

it.each<[string, object[], string]>([
  ['5 mg morning; 10 mg evening', [{ text: '5 mg morning' }, { text: '10 mg evening' }], ''],
  [
    '5 mg; then 3 mg',
    [
      { sequence: 2, text: '3 mg' },
      { sequence: 1, text: '5 mg' },
    ],
    '',
  ],
  ['5 mg; 3 mg', [ending('5 mg', '2026-06-20'), ending('3 mg', '2026-06-20')], ', until 20-Jun-2026'],
  [
    '5 mg, until 15-Jun-2026; 3 mg, until 20-Jun-2026',
    [ending('5 mg', '2026-06-15'), ending('3 mg', '2026-06-20')],
    '',
  ],
])('offers and replaces every instruction of "%s"', (shown, dosage, dates) => {
  const before = { ...drug, dosage };
  const entry = toKeyInformationEntry(before)!;
  expect(entry.detail).toBe(shown);
  for (const detail of ['5 mg twice daily', shown.replace('5', '6')])
    expect(corrected(before, { detail })).toBe(`Warfarin: ${detail}${dates}`);
  expect(corrected(before, { detail: '' })).toBe('Warfarin');
  expect(keyInformationResource({ ...entry, note: 'Checked' }, by, before)['dosage']).toEqual(dosage);
});

it.each([
  { abatementAge: { value: 12, unit: 'a' } },
  { abatementBoolean: true },
  { abatementDateTime: '2001' },
])('reopens a condition with %o, and keeps its onset', (end) => {
  const open = { ...condition, onsetString: 'childhood' };
  const clinicalStatus = { coding: [{ system: 'urn:test', code: 'resolved' }] };
  expect(corrected({ ...open, ...end, clinicalStatus }, { isOver: false })).toBe(lineOf(open));
});

it('keeps a narrative that says more than the elements, as a note that can be corrected', () => {
  const before = { ...allergy, text: { status: 'additional', div: '<div>Anaphylaxis in theatre</div>' } };
  expect(corrected(before, { since: '2019' })).toContain('Anaphylaxis in theatre');
  expect(corrected(before, { note: '' })).toBe(lineOf(allergy));
});

it('keeps the coming start and end of a prescription whose dose changes', () => {
  const changed = (...periods: object[]): unknown => {
    const dosageInstruction = periods.map((boundsPeriod) => ({
      timing: { repeat: { frequency: 2, boundsPeriod } },
    }));
    const before = { ...drug, resourceType: 'MedicationRequest', dosageInstruction };
    return changedResource(before, { action: 'dose', date: now, dose: '5 mg' }, now)['dosageInstruction'];
  };
  const bounded = (boundsPeriod: object) => [{ text: '5 mg', timing: { repeat: { boundsPeriod } } }];
  const [past, start, end] = ['2026-06-01', '2026-06-20', '2026-06-30'];
  expect(changed({ start, end })).toEqual(bounded({ start, end }));
  expect(changed({ start: past, end: start }, { start, end })).toEqual(bounded({ end }));
  expect(changed({ end }, { start: end })).toEqual([{ text: '5 mg' }]);
  expect(changed({ end: past })).toEqual([{ text: '5 mg' }]);
});

describe('a change of dose', () => {
  const [route, additionalInstruction] = [{ text: 'oral' }, [{ text: 'With food' }]];
  const request = (...dosageInstruction: object[]) => ({
    ...drug,
    resourceType: 'MedicationRequest',
    dosageInstruction,
  });
  const change = { action: 'dose', date: now, dose: '5 mg' } as const;
  const doseAndRate = [{ doseQuantity: { value: 2, unit: 'tablets' } }];
  const lasting = { route, additionalInstruction, asNeededBoolean: true, patientInstruction: 'Do not drive' };

  it.each<[string, object[], object]>([
    ['the route and the instructions', [{ text: '10 mg', ...lasting }], lasting],
    ['no advice that repeats the old dose', [{ doseAndRate, patientInstruction: 'Take two tablets' }], {}],
    ...['Take one tablet twice a day', 'Take 30 minutes before food'].flatMap((advice) => {
      const labelled = `Written before the dose changed, so check that it still applies: ${advice}`;
      return [advice, labelled].map((patientInstruction): [string, object[], object] => [
        `"${patientInstruction}" as advice to check`,
        [{ text: '500 mg BID', patientInstruction }],
        { patientInstruction: labelled },
      ]);
    }),
    ['no advice that is the only dose', [{ patientInstruction: 'One at night' }], {}],
    [
      'what several steps agree on',
      [{ route, asNeededBoolean: true }, { additionalInstruction }],
      { route, additionalInstruction },
    ],
    ['neither of two routes', [{ route }, { route: { text: 'rectal' } }], {}],
  ])('keeps %s', (_, dosages, kept) => {
    expect(changedResource(request(...dosages), change, now)['dosageInstruction']).toEqual([
      { text: '5 mg', ...kept },
    ]);
  });

  it('offers the old dose apart from the instructions, which can be dropped', () => {
    const before = request({ doseAndRate, ...lasting });
    const { dose, instructions } = dosageToChange(before);
    expect([dose, renderPhrase(instructions, ENGLISH_DISPLAY_MESSAGES)]).toEqual([
      '2 tablets',
      'Do not drive, oral, as needed, With food',
    ]);
    expect(changedResource(before, change, now, true)['dosageInstruction']).toEqual([{ text: '5 mg' }]);
  });
});

it('offers the label of a referenced medicine as its name', () => {
  const medicationReference = { reference: 'Medication/1', display: 'Warfarin' };
  expect(toKeyInformationEntry({ ...statement, medicationReference })?.name).toBe('Warfarin');
});

it('keeps the start of a medicine that is stopped on its first day', () => {
  const date = now.slice(0, 10);
  const stopped = changedResource({ ...drug, effectiveDateTime: now }, { action: 'stop', date }, now);
  expect(stopped['effectivePeriod']).toEqual({ start: date, end: date });
});

it('keeps the words that only a narrative had through every change', () => {
  const text = { status: 'additional', div: '<div>Bled in 2020</div>' };
  const nameless = { resourceType: 'Condition', text: { ...text, status: 'generated' } };
  for (const after of [
    changedResource({ ...drug, text }, { action: 'dose', date: now, dose: '5 mg' }, now),
    changedResource(nameless, { action: 'resolve', date: now }, now),
    correctHistoryEntry(
      { resourceType: 'Procedure', text },
      { kind: 'operation', name: 'Biopsy', date: '' },
      by,
    ),
  ])
    expect(lineOf(after)).toContain('Before the change: Bled in 2020');
  expect(
    changedResource({ ...nameless, ...condition }, { action: 'resolve', date: now }, now),
  ).not.toHaveProperty('note');
});

it('keeps the onset of a relative’s condition whose name is corrected', () => {
  const before = { resourceType: 'FamilyMemberHistory', condition: [{ onsetString: 'at 35' }] };
  const after = correctHistoryEntry(before, { kind: 'family', name: 'Stroke', relationship: 'Mother' }, by);
  expect(lineOf(after)).toMatch(/Stroke.*at 35/);
});

const course = { timing: { repeat: { boundsPeriod: { end: '2026-06-20' } } }, text: '5 mg' };

it('offers the whole instruction for correction, and keeps its dates', () => {
  const before = { ...drug, dosage: [{ ...course, route: { text: 'IV' }, asNeededBoolean: true }] };
  const detail = toKeyInformationEntry(before)!.detail.replace('5', '6');
  for (const part of ['6 mg', 'IV', 'as needed', 'until 20-Jun-2026'])
    expect(corrected(before, { detail }).split(part)).toHaveLength(2);
});

it('replaces the end in the instructions of a medicine that is extended or resumed', () => {
  const before = { ...drug, dosage: [course] };
  expect(corrected(before, { until: '2026-09-01' })).toBe('Warfarin: 5 mg, until 01-Sep-2026');
  expect(corrected({ ...before, status: 'completed' }, { isOver: false })).toBe('Warfarin: 5 mg');
});

it('keeps the last day that is entered again for a reopened medicine', () => {
  const before = { ...drug, status: 'stopped', effectivePeriod: { end: '2026-06-10' } };
  expect(corrected(before, { isOver: false, until: '2026-06-10' })).toBe('Warfarin, until 10-Jun-2026');
  expect(corrected(before, { isOver: false, until: '' })).toBe('Warfarin');
});

it.each([allergy.code, undefined])('corrects an allergen that a reaction names, with the code %o', (code) => {
  const before = {
    ...allergy,
    code,
    reaction: [{ substance: allergy.code, manifestation: [{ text: 'Rash' }] }],
  };
  expect(corrected(before, { name: 'Latex' })).toBe('Allergy: Latex: Rash');
});

it('reopens whatever the list shows as resolved or ruled out', () => {
  for (const end of [{ abatementDateTime: '2001' }, { clinicalStatus: { coding: [{ code: '413322009' }] } }])
    expect(corrected({ ...condition, ...end }, { isOver: false })).toBe('Asthma');
  const refuted = changedResource(allergy, { action: 'refute', date: now }, now);
  expect(corrected(refuted, { isOver: false })).toBe(lineOf(allergy));
  expect(corrected(refuted, { note: 'Tested' })).toMatch(/^Ruled out/);
});

it.each([
  ['2026-06-08', true],
  ['2026-05-08', false],
])('keeps the length of a course from %s with a new dose: %s', (authoredOn, isKept) => {
  const dosageInstruction = [{ timing: { repeat: { boundsDuration: { value: 7, code: 'd' } } } }];
  const before = { ...drug, resourceType: 'MedicationRequest', authoredOn, dosageInstruction };
  const line = lineOf(changedResource(before, { action: 'dose', date: now, dose: '5 mg' }, now));
  expect(line.includes('for 7 days')).toBe(isKept);
});

it('keeps the certainty and side of a German diagnosis until they are changed', () => {
  const letter = (name: string, code: string) => ({
    url: `http://fhir.de/StructureDefinition/${name}`,
    valueCoding: { code },
  });
  const diagnosis = (certainty: string): Resource => {
    const extension = [letter('icd-10-gm-diagnosesicherheit', certainty), letter('seitenlokalisation', 'L')];
    return { ...condition, code: { text: 'TVT', coding: [{ code: 'I80.28', extension }] } };
  };
  expect(corrected(diagnosis('A'), { name: 'Thrombosis' })).toBe('Ruled out: Thrombosis (left, refuted)');
  expect(corrected(diagnosis('V'), { name: 'Thrombosis' })).toMatch(/^Suspected/);
  expect(corrected(diagnosis('A'), { isOver: false })).toBe('TVT (left)');
  expect(corrected(diagnosis('A'), { name: 'Thrombosis', isOver: false })).toBe('Thrombosis (left)');
  expect(
    lineOf(changedResource(diagnosis('V'), { action: 'refute', date: '2026-06-10' }, now)),
  ).not.toContain('Suspected');
});

it('reopens an allergy that is stated as an exposure without risk', () => {
  const url = 'http://hl7.org/fhir/StructureDefinition/allergyintolerance-substanceExposureRisk';
  const extension = [
    { url: 'substance', valueCodeableConcept: { text: 'Latex' } },
    { url: 'exposureRisk', valueCodeableConcept: { coding: [{ code: 'no-known-reaction-risk' }] } },
  ];
  const before = { resourceType: 'AllergyIntolerance', extension: [{ url, extension }] };
  expect(corrected(before, { isOver: false })).toBe('Allergy: Latex');
  expect(toKeyInformationEntry(before)?.name).toBe('Latex');
});
