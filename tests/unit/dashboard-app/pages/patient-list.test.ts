import { expect, it } from 'vitest';
import {
  isInFilter,
  mergePatients,
  onlyWard,
  recordPath,
} from '../../../../dashboard/app/pages/doctor/patient-list.ts';
import { findPatients } from '../../../../dashboard/app/pages/common/find-patients.ts';

const person = (name: string) => ({ name, born: '1941-03-02', number: 'P-2041' });
const inCare = (id: string, name: string, more: object) => ({
  id,
  person: person(name),
  state: null,
  teams: [],
  ...more,
});
const onWard = { teams: [{ team: 'ward', untilMs: 1 }] };
const share = (patient: string, name: string, state: string) => ({
  id: `g-${patient}`,
  patient,
  person: person(name),
  state,
});

const rows = mergePatients(
  [
    inCare('own', 'SANDVIK, Greta', { state: 'in-charge' }),
    inCare('left', 'ÅBERG, Ove', { state: 'ended' }),
    inCare('ward', '', onWard),
  ],
  [
    share('ward', 'BERG, Erna', 'running'),
    share('opinion', 'HOLM, Nils', 'running'),
    share('over', 'DAHL, Eva', 'expired'),
  ],
  [{ patient: 'found', person: person(''), expiresAtMs: null }],
);
const idsIn = (filter: string): string[] => rows.filter((row) => isInFilter(row, filter)).map(({ id }) => id);

it('each patient has one row, which links to the fullest view of the record that the user can access', () => {
  expect(rows.map((row) => [row.id, recordPath(row)])).toEqual([
    ['left', undefined],
    ['ward', '/doctor/patients/ward'],
    ['over', undefined],
    ['opinion', '/doctor/shared/g-opinion'],
    ['own', '/doctor/patients/own'],
    ['found', '/doctor/emergency'],
  ]);
});

it('the filters narrow the list, and former patients are listed separately', () => {
  expect(['all', 'own', 'ward', 'shared', 'former'].map(idsIn)).toEqual([
    ['ward', 'opinion', 'own', 'found'],
    ['own'],
    ['ward'],
    ['ward', 'over', 'opinion'],
    ['left', 'over'],
  ]);
});

it('the search matches a number without its spaces', () => {
  const patient = { name: 'BERG, Anna', born: '', number: '943 476 5919' };
  expect(findPatients([patient], '9434765919', (one) => one).found).toEqual([patient]);
});

it.each(['4/3/24', '10 11 12 345'])('the search finds a patient born in 1924 by %s', (query) => {
  const patient = { name: 'BERG, Anna', born: '1924-03-04', number: '10 11 12 345' };
  expect(findPatients([patient], query, (one) => one).found).toEqual([patient]);
  expect(findPatients([patient], '4/3/2024', (one) => one).found).toEqual([]);
});

it('the search matches part of a name or number', () => {
  const found = (query: string): string[] =>
    findPatients(rows, query, ({ person }) => person).found.map(({ id }) => id);
  expect([found('berg'), found('ndvi 204'), found('ndvi 999')]).toEqual([['left', 'ward'], ['own'], []]);
});

it.each([
  [
    'exactly',
    [
      'muller',
      'Mueller, J',
      '04-Mar-1958',
      '04-Ma',
      '4/3/58',
      '3/4/1958',
      'jürgen 4 March 1958',
      '04031958',
      '١٩٥٨',
    ],
  ],
  ['not', ['Sam 4/3/1958', 'Sun 1958-03-04']],
  ['as similar', ['Muler', 'Mülelr', 'Miller 4.3.1958', 'Jurgne']],
  [
    'not',
    ['Schmidt', 'Schmidt 04-Mar-1958', 'Marta 04-Mar-1958', '5 March 1958', 'Müller 1959', '20418', 'mar'],
  ],
])('the search finds a patient %s by %j', (how, queries) => {
  const patient = { name: 'MÜLLER, Jürgen', born: '1958-03-04', number: '20417' };
  for (const query of queries) {
    const { found, isSimilar } = findPatients([patient], query, (one) => one);
    expect(found.length === 0 ? 'not' : isSimilar ? 'as similar' : 'exactly', query).toBe(how);
  }
});

it("the list is filtered to a ward by default only when all of the user's patients are on that ward", () => {
  const practice = { teams: [{ team: 'practice', untilMs: null }] };
  const startOf = (...all: object[]) =>
    onlyWard(
      mergePatients(
        all.map((more, i) => inCare(`${i}`, 'A', more)),
        [],
        [],
      ),
    );
  expect([
    startOf(onWard, onWard),
    startOf(practice, practice),
    startOf(onWard, practice),
    startOf(),
  ]).toEqual(['ward', undefined, undefined, undefined]);
});

it('finds a patient with only a year of birth by a full date beside her name', () => {
  const amina = { name: 'WARSAME, Amina', born: '1950' };
  const counts = ['Warsame 01.01.1950', '1950', '01.01.1950', 'Warsame 01.01.1951'].map(
    (query) => findPatients([amina], query, (one) => one).found.length,
  );
  expect(counts).toEqual([1, 1, 0, 0]);
});
