import { describe, expect, it } from 'vitest';
import { convertFhirXml, elementsOf } from '#client/clinical';
import { validateStructure } from '../../../../servers/fhir/format/structure.ts';
import { encodeFhirXml } from '../../../../servers/fhir/format/xml-encoder.ts';

const issuesOf = (resource: object): string[] =>
  validateStructure(resource as never).map(({ diagnostics }) => diagnostics);

describe('validation', () => {
  const task = { resourceType: 'Task', status: 'draft', intent: 'order' };

  it('accepts every type of a choice element, and requires one of them', () => {
    const type = { text: 'scan' };
    expect(issuesOf({ ...task, input: [{ type, valueBase64Binary: 'AA==' }] })).toEqual([]);
    expect(issuesOf({ ...task, input: [{ type }] })).toEqual(['Task.input[0].value is missing']);
  });

  it.each(['2026-02-30', '2026-02-30T10:00:00Z'])('rejects the date %s', (authoredOn) => {
    expect(issuesOf({ ...task, authoredOn })).toEqual([expect.stringContaining('valid FHIR dateTime')]);
  });

  it('rejects a code that is in the code system but not in the value set', () => {
    expect(issuesOf({ ...task, intent: 'directive' })).toEqual([expect.stringContaining('must be one of')]);
  });

  it.each([
    ['Meta', 'project'],
    ['Binary', 'url'],
    ['ResearchStudy', 'studyDesign'],
  ])('rejects %s.%s, which Medplum adds to R4', (type, name) => {
    expect(elementsOf(type)?.has(name)).toBe(false);
  });
});

it.each([
  { resourceType: 'ExplanationOfBenefit', adjudication: [{ amount: { value: 12.5 }, value: 0.8 }] },
  { resourceType: 'MolecularSequence', coordinateSystem: 0, variant: [{ start: 1, end: 2 }] },
  { resourceType: 'Subscription', channel: { type: 'rest-hook', header: ['Accept: */*'] } },
  {
    resourceType: 'Patient',
    meta: { profile: ['urn:a'], tag: [{ code: '1', userSelected: true }] },
    extension: [{ url: 'urn:b', extension: [{ url: 'c', valueAge: { value: 3 } }] }],
  },
])('preserves the lists and numbers of $resourceType through XML', async (resource) => {
  const json = await convertFhirXml([new TextEncoder().encode(encodeFhirXml(resource))]);
  expect(JSON.parse(new TextDecoder().decode(json))).toEqual(resource);
});

it.each([
  [
    '<text><div xmlns="http://www.w3.org/1999/xhtml"><![CDATA[INR < 2]]></div></text>',
    { text: { div: expect.stringContaining('INR &lt; 2') } },
  ],
  ['<birthDate><extension url="u"/></birthDate>', { _birthDate: { extension: [{ url: 'u' }] } }],
  [
    '<name><given><extension url="u"/></given></name>',
    { name: [{ given: [null], _given: [{ extension: [{ url: 'u' }] }] }] },
  ],
])('converts the XML %s', async (xml, members) => {
  const json = await convertFhirXml([new TextEncoder().encode(`<Patient>${xml}</Patient>`)]);
  expect(JSON.parse(new TextDecoder().decode(json))).toEqual({ resourceType: 'Patient', ...members });
});

it.each([
  [{ code: { text: 'K', coding: [{ code: '1' }] } }, 'code coding code text'],
  [{ meta: { profile: ['urn:a'], versionId: '1' } }, 'meta versionId profile'],
  [{ status: 'final', text: { div: '<div>K</div>', status: 'generated' } }, 'text status div status'],
  [
    { extension: [{ url: 'u', valueCoding: { code: '1', system: 's' } }] },
    'extension valueCoding system code',
  ],
  [{ fhir_comments: ['checked'], status: 'final' }, 'status'],
])('writes %j in the order of the XML schema', (members, names) => {
  const xml = encodeFhirXml({ resourceType: 'Observation', ...members });
  expect(xml.match(/(?<=<)\w+/g)?.join(' ')).toBe(`Observation ${names}`);
});

it.each(['<?xml version="1.0"?>\n', '<!DOCTYPE html>'])('drops %j before a narrative', (prolog) => {
  const xml = encodeFhirXml({ resourceType: 'Patient', text: { div: `${prolog}<div>Ann</div>` } });
  expect(xml).toContain('<text><div xmlns="http://www.w3.org/1999/xhtml">Ann</div></text>');
});
