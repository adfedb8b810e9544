import { describe, expect, it } from 'vitest';
import {
  createRecordContext,
  displayResource,
  isKnownPregnant,
  isTooYoungForNews2,
  LOINC,
  news2EntryOf,
  news2Sets,
  scoreNews2,
  type Resource,
} from '#client/clinical';
import { scoredSets } from '../../../client/sdk/writing/alerts/early-warning.ts';

const nowMs = Date.UTC(2026, 10, 22, 12);
const coded = (code: string, system = LOINC) => ({ coding: [{ system, code }] });
const snomed = (code: string) => coded(code, 'http://snomed.info/sct');
const pregnancyWith = (valueCode: string) => ({
  text: 'Schwangerschaft',
  extension: [{ url: 'http://fhir.de/StructureDefinition/icd-10-gm-diagnosesicherheit', valueCode }],
});
const observation = (code: object, more: object = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  effectiveDateTime: '2026-11-22T11:00:00Z',
  code,
  ...more,
});
const measured = (code: string, value: number, unit: string, comparator?: string) =>
  observation(coded(code), { valueQuantity: { value, unit, comparator } });
const entriesOf = (resources: Resource[]) =>
  resources.flatMap((one) => news2EntryOf(one, createRecordContext([], { nowMs })) ?? []);
const total = (resources: Resource[], scale: 1 | 2 = 1) =>
  scoreNews2(entriesOf(resources), scale).score.total;
const pairs = (text: string) => text.split(' ').map((pair) => pair.split(':').map(Number));

describe('NEWS2', () => {
  it("adds the points of a feed's unmapped pulse, but does not call the set complete", () => {
    const others = [
      measured('9279-1', 16, '/min'),
      measured('2708-6', 98, '%'),
      measured('8480-6', 120, 'mmHg'),
      measured('8310-5', 37, 'Cel'),
      observation(coded('67775-7'), { valueString: 'Alert' }),
      measured('3151-8', 0, 'L/min'),
    ];
    const pulse = measured('8867-4', 120, '/min');
    const guessed = { ...pulse, code: { ...coded('P', 'urn:ward'), text: 'Pulse' } };
    expect([pulse, guessed].map((one) => scoreNews2(entriesOf([...others, one]), 1).score)).toMatchObject([
      { total: 2, isComplete: true },
      { total: 2, isComplete: false },
    ]);
  });

  it.each([
    ['9279-1', '/min', '8:3 9:1 11:1 12:0 20:0 21:2 24:2 25:3'],
    ['2708-6', '%', '91:3 92:2 93:2 94:1 95:1 96:0'],
    ['8480-6', 'mmHg', '90:3 91:2 100:2 101:1 110:1 111:0 219:0 220:3'],
    ['8867-4', '/min', '40:3 41:1 50:1 51:0 90:0 91:1 110:1 111:2 130:2 131:3'],
    ['8310-5', 'Cel', '35:3 35.1:1 36:1 36.1:0 38:0 38.04:0 38.1:1 39:1 39.1:2'],
    ['8310-5', '[degF]', '95:3 100.4:0 102.4:2'],
  ])('has the published points at every edge of %s in %s', (code, unit, edges) => {
    expect(pairs(edges).map(([value]) => [value, total([measured(code, value, unit)])])).toEqual(
      pairs(edges),
    );
  });

  it.each([
    ['722742002', '83:3 84:2 85:2 86:1 87:1 88:0 100:0'],
    ['371825009', '83:5 87:3 88:2 92:2 93:3 94:3 95:4 96:4 97:5'],
  ])('scores the second saturation scale beside the finding %s', (finding, edges) => {
    const totals = pairs(edges).map(([value]) => [
      value,
      total([measured('2708-6', value, '%'), observation(snomed(finding))], 2),
    ]);
    expect(totals).toEqual(pairs(edges));
  });

  it.each([
    ['a flow of oxygen', measured('3151-8', 2, 'L/min'), 2],
    ['no flow', measured('3151-8', 0, 'L/min'), 0],
    ['a flow under the code of a concentration', measured('3150-0', 2, 'L/min'), 2],
    ['the oxygen of room air', measured('3150-0', 21, '%'), 0],
    ['more oxygen than in air', measured('3150-0', 21, '%', '>'), 2],
    ['"not on air"', observation(snomed('722742002'), { valueBoolean: false }), 2],
    ['oxygen therapy', observation(snomed('57485005'), { valueBoolean: true }), 2],
    ['no oxygen therapy', observation(snomed('57485005'), { valueBoolean: false }), 0],
    ['oxygen therapy by name', observation(snomed('57485005'), { valueString: 'Oxygen' }), 2],
    ['oxygen therapy without an answer', observation(snomed('57485005')), 0],
    ['"on oxygen: yes"', observation(snomed('371825009'), { valueString: 'Yes' }), 2],
    ['"on air: yes"', observation(snomed('722742002'), { valueString: 'Yes' }), 0],
    ['"oxygen therapy: Y"', observation(snomed('57485005'), { valueString: 'Y' }), 2],
    ['a coded yes', observation(snomed('57485005'), { valueCodeableConcept: snomed('373066001') }), 2],
    ['a flow as therapy', { ...measured('3151-8', 2, 'L/min'), code: snomed('57485005') }, 2],
    ['room air as therapy', { ...measured('3150-0', 21, '%'), code: snomed('57485005') }, 0],
    ['a letter of ACVPU', observation(snomed('1104441000000107'), { valueString: 'V' }), 3],
    ['a pressure below 70', measured('8480-6', 70, 'mmHg', '<'), 3],
    ['a pressure above 70', measured('8480-6', 70, 'mmHg', '>'), 0],
    ['a withdrawn value', { ...measured('8867-4', 140, '/min'), status: 'entered-in-error' }, 0],
  ])('scores %s', (_, resource, points) => expect(total([resource])).toBe(points));

  it.each([
    ['4', 'Unresponsive', true, 3],
    ['4', 'U - Unresponsive', true, 3],
    ['4', 'U (Unresponsive)', true, 3],
    ['4', 'Unresponsive (U)', true, 3],
    ['4', 'Unresponsive.', true, 3],
    ['9', 'U (Unknown)', false, 0],
    ['3', 'Painful', true, 3],
    ['2', 'Confused', true, 3],
    ['V', 'Reagiert auf Ansprache', true, 3],
    ['5', 'Comatose', true, 0],
    ['1', 'Alert, not confused', false, 0],
    ['C', 'Conscious', false, 0],
    ['U', 'Unknown', false, 0],
  ])('reads the consciousness %s, named %s', (code, display, isUrgent, points) => {
    const valueCodeableConcept = { coding: [{ system: 'urn:ward', code, display }] };
    const resource = observation(coded('67775-7'), { valueCodeableConcept });
    expect([displayResource(resource).flags.includes('critical'), total([resource])]).toEqual([
      isUrgent,
      points,
    ]);
  });

  it('never adds up values that were measured far apart', () => {
    const breathing = (time: string) => ({
      ...measured('9279-1', 24, '/min'),
      effectiveDateTime: `2026-11-22T${time}:00Z`,
    });
    const setsWith = (time: string) =>
      news2Sets(entriesOf([measured('8867-4', 140, '/min'), breathing(time)])).length;
    expect(['11:05', '11:06'].map(setsWith)).toEqual([1, 0]);
  });

  it.each([
    ['8310-5', 37, 'Cel'],
    ['8867-4', 80, '/min'],
  ])('does not let an earlier value of %s split a set', (code, value, unit) => {
    const round = [
      measured(code, value, unit),
      measured('9279-1', 24, '/min'),
      measured('8867-4', 120, '/min'),
      measured('8480-6', 100, 'mmHg'),
    ].map((one, i) => ({ ...one, effectiveDateTime: `2026-11-22T11:0${[0, 4, 6, 7][i]}:00Z` }));
    expect(news2Sets(entriesOf(round)).map((set) => scoreNews2(set, 1).score.total)).toEqual([2, 6]);
  });

  it.each([
    [120, [2]],
    [80, [3, 2]],
  ])('never lowers the total of a round for a second pressure of %i', (again, totals) => {
    const records = [
      measured('9279-1', 24, '/min'),
      measured('8480-6', 120, 'mmHg'),
      measured('8310-5', 37, 'Cel'),
      measured('8480-6', again, 'mmHg'),
    ].map((one, i) => ({
      hit: { recordId: Uint8Array.of(i), writer: Uint8Array.of(1), timeMs: nowMs, amendedBy: null },
      keywords: [{ keyword: 'alert:news2/0/4/1/0/0' }],
      mediaType: 'application/fhir+json',
      resource: Buffer.from(JSON.stringify({ ...one, effectiveDateTime: `2026-11-22T11:0${i}:00Z` })),
    }));
    expect(scoredSets(records, createRecordContext([], { nowMs })).map((set) => set.total)).toEqual(totals);
  });

  it('applies from the sixteenth birthday', () => {
    const births = ['2010-11-22', '2010-11-23', '2025-05-01', '2026-11-23', undefined];
    expect(births.map((born) => isTooYoungForNews2(born, nowMs))).toEqual([false, true, true, true, false]);
  });
});

const condition = (text: string, more = {}) => ({
  resourceType: 'Condition',
  code: { text },
  recordedDate: '2026-08-01',
  ...more,
});
const status = (code: string) => observation(coded('82810-3'), { valueCodeableConcept: snomed(code) });
const diagnosis = (code: string, recordedDate: string, more = {}) =>
  condition('', {
    code: { coding: [{ system: 'http://hl7.org/fhir/sid/icd-10-cm', code }] },
    category: [coded('encounter-diagnosis')],
    recordedDate,
    ...more,
  });

it.each([
  ['week 39 a month ago', [diagnosis('Z3A.39', '2026-10-22')], true],
  ['week 39 in spring', [diagnosis('Z34.93', '2026-05-01'), diagnosis('Z3A.39', '2026-05-01')], false],
  ['week 12 in spring', [diagnosis('Z3A.12', '2026-05-01')], true],
  ['week 30, with an early onset', [diagnosis('Z3A30', '2026-11-01', { onsetDateTime: '2026-04-05' })], true],
  ['more than 42 weeks yesterday', [diagnosis('Z3A.49', '2026-11-21')], true],
  ['a pregnancy after week 39 of another', [diagnosis('Z3A.39', '2026-03-01'), condition('Pregnancy')], true],
  ['a condition', [condition('Pregnancy')], true],
  ['a coded status', [status('77386006')], true],
  ['a due date', [observation(coded('11778-8'), { valueDateTime: '2027-01-10' })], true],
  ['a past due date', [observation(coded('11778-8'), { valueDateTime: '2026-09-10' })], false],
  ['a later "not pregnant"', [condition('Pregnancy'), status('60001007')], false],
  ['a resolved condition', [condition('Pregnancy', { clinicalStatus: coded('resolved') })], false],
  ['one of last year', [condition('Pregnancy', { onsetDateTime: '2025-08-01' })], false],
  [
    'a birth later that day',
    [
      { ...status('77386006'), effectiveDateTime: '2026-11-01T03:00:00Z' },
      condition('Pregnancy', { abatementDateTime: '2026-11-01' }),
    ],
    false,
  ],
  [
    'an end without a date',
    [
      { ...status('77386006'), effectiveDateTime: '2026-06-01' },
      condition('Pregnancy', { onsetDateTime: '2026-03-01', clinicalStatus: coded('resolved') }),
    ],
    false,
  ],
  ['a past one', [condition('', { code: pregnancyWith('Z') })], false],
  ['a suspected one', [condition('', { code: pregnancyWith('V') })], false],
  ['an early end', [condition('Pregnancy', { abatementDateTime: '2027-02' }), status('60001007')], false],
  ['an old period', [condition('Pregnancy', { onsetPeriod: { start: '2015-01-01' } })], false],
  ['a mere mention', [condition('History of ectopic pregnancy'), condition('Not pregnant')], false],
])('knows whether %s means a pregnancy now', (_, resources, expected) => {
  expect(isKnownPregnant(createRecordContext(resources, { nowMs }))).toBe(expected);
});
