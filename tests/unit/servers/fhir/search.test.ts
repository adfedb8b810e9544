import { expect, it } from 'vitest';
import type { Resource } from '#client/clinical';
import { AccessScopes } from '#servers/fhir';
import { EMPTY_CHART, unprovenChartView } from '../../../../servers/fhir/account/chart-cache.ts';
import { proofTagOf } from '../../../../servers/fhir/handlers/response-bundles.ts';
import { parseFhirSearch, splitUrl } from '../../../../servers/fhir/search/query-parser.ts';
import { pageOf, searchCharts, subsetResource } from '../../../../servers/fhir/search/search.ts';

/** The ids of the matches and includes. A resource's id is its position in the list. */
function search(url: string, ...resources: Resource[]): string {
  const [type, query] = splitUrl(url);
  const stored = resources.map((resource, i) => ({ id: String(i), versions: [{ resource, timeMs: 1 }] }));
  const { matches, included } = searchCharts(
    { charts: new Map([['p', unprovenChartView('p', stored)]]), access: AccessScopes.whole },
    parseFhirSearch(type, new URLSearchParams(query), false),
  );
  return [...matches, ...included].map(({ key }) => key.split('/')[1]).join(' ');
}

it('sorts an open period by the date that it has', () => {
  const results = [
    { effectivePeriod: { start: '2019-01-01' } },
    { effectivePeriod: { start: '2020-01-01' } },
    { effectiveDateTime: '2021-01-01' },
    { effectivePeriod: { end: '2022-01-01' } },
  ].map((time) => ({ resourceType: 'Observation', ...time }));
  expect(search('Observation?_sort=-date', ...results)).toBe('3 2 1 0');
  expect(search('Observation?_sort=date', ...results)).toBe('0 1 2 3');
});

it.each([
  ['AllergyIntolerance?clinical-status=active', { status: 'confirmed' }, '0'],
  ['AllergyIntolerance?code=7980', { substance: { coding: [{ code: '7980' }] } }, '0'],
  ['Condition?subject=Patient/p', { patient: { reference: 'Patient/p' } }, '0'],
  ['DocumentReference?date=2020', { indexed: '2020-05-01T10:00:00Z' }, '0'],
  ['MedicationStatement?status=active', { status: 'active', taken: 'unk' }, '0'],
  ['MedicationStatement?status=active', { status: 'active', taken: 'n' }, ''],
  ['Immunization?status=completed', { status: 'completed', notGiven: true }, ''],
])('searches %s in an earlier version of FHIR by its meaning: %j', (url, elements, found) => {
  expect(search(url, { resourceType: url.split('?')[0], ...elements })).toBe(found);
});

it('includes every referring type for _revinclude=*', () => {
  expect(search('Patient?_revinclude=*', { resourceType: 'AllergyIntolerance' })).toBe('p 0');
});

it('follows a chain from one contained resource to another', () => {
  const mixture = {
    resourceType: 'MedicationRequest',
    medicationReference: { reference: '#mix' },
    contained: [
      { resourceType: 'Medication', id: 'mix', ingredient: [{ itemReference: { reference: '#part' } }] },
      { resourceType: 'Substance', id: 'part', code: { coding: [{ code: 'k' }] } },
    ],
  };
  expect(search('MedicationRequest?medication.ingredient.code=k', mixture)).toBe('0');
});

it.each([
  { resourceType: 'Immunization', isSubpotent: true },
  { resourceType: 'Patient', active: false, deceasedBoolean: true, link: [{ type: 'replaced-by' }] },
])('keeps the modifiers of a $resourceType in a subset', (resource) => {
  expect(subsetResource({ ...resource, meta: {} }, { summary: 'false', elements: ['id'] })).toMatchObject(
    resource,
  );
});

it("searches an identifier's type with :text", () => {
  const visit = { resourceType: 'Encounter', identifier: [{ type: { text: 'Visit number' }, value: '7' }] };
  expect(search('Encounter?identifier:text=visit', visit)).toBe('0');
});

it.each(['2026-02-30', '2026-02-30T10:00:00Z'])('refuses the date %s', (date) => {
  expect(() => search(`Observation?date=${date}`)).toThrow('must be a date');
});

it('follows an iterated include to its end, or refuses it', () => {
  const url = 'Location?_id=0&_include:iterate=Location:partof';
  const places = Array.from({ length: 40 }, (_, i) => ({
    resourceType: 'Location',
    partOf: { reference: `Location/${i + 1}` },
  }));
  expect(search(url, ...places.slice(0, 8))).toBe('0 1 2 3 4 5 6 7');
  expect(() => search(url, ...places)).toThrow('at most 32 links');
});

it('includes at most 5,000 resources', () => {
  const flagsOf = (length: number) =>
    Array.from({ length }, () => ({ resourceType: 'Flag', subject: { reference: 'Patient/p' } }));
  expect(search('Patient?_revinclude=Flag:patient', ...flagsOf(2))).toBe('p 0 1');
  expect(() => search('Patient?_revinclude=Flag:patient', ...flagsOf(5_001))).toThrow('too many resources');
});

it('refuses a later page of a list whose length has changed', () => {
  const query = parseFhirSearch('Flag', new URLSearchParams(), false);
  expect(pageOf([], { ...query, length: 0 })).toEqual([]);
  expect(() => pageOf([], { ...query, length: 1 })).toThrow('the list has changed');
});

it.each([
  ['subject.birthdate=01.02.1980', 'must be a date'],
  ['subject.colour=red', 'has no search parameter'],
])('explains the fault in %s', (query, message) => {
  expect(() => search(`Observation?${query}`)).toThrow(message);
});

it('tags a search through more patients than a call has room for arguments', () => {
  const charts = Array.from({ length: 200_000 }, () => EMPTY_CHART);
  expect(proofTagOf(charts)).toMatchObject({ tag: [{ code: 'incomplete' }] });
});

it.each([
  ['Flag?patient.name=Ann', 'Patient'],
  ['Patient?_has:Flag:patient:date=2026', 'Flag'],
  ['Flag?author.identifier=1', 'Practitioner'],
])('the chain in %s needs the scope to search %s', (url, hidden) => {
  const [type, query] = splitUrl(url);
  const resource = { resourceType: 'Flag', author: { reference: 'Practitioner/1' } };
  const charts = new Map([['p', unprovenChartView('p', [{ id: 'f', versions: [{ resource, timeMs: 1 }] }])]]);
  const searchWith =
    (...types: string[]) =>
    () =>
      searchCharts(
        { charts, access: new AccessScopes(types.map((one) => `system/${one}.rs`).join(' ')) },
        parseFhirSearch(type, new URLSearchParams(query), false),
      );
  expect(searchWith(type, 'Device')).toThrow(`does not have the scope ${hidden}.s`);
  expect(searchWith(type, hidden)).not.toThrow();
});
