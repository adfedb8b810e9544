/** Quoting must not change what the emergency summary says of its own entries. */
import { expect, it } from 'vitest';
import { encodeSummary, withQuotedFields, type Resource, type SummaryEntry } from '#client/clinical';

const timeMs = Date.parse('2026-11-10');
const subject = { reference: 'Patient/p' };
const patient = { fullUrl: 'https://x.test/Patient/p', resource: { resourceType: 'Patient', id: 'p' } };
const identifier = { system: 'urn:x', value: '1' };
const loinc = (code: string, text: string) => ({ coding: [{ system: 'http://loinc.org', code }], text });
const narrative = (status: string, words: string) => ({
  status,
  div: `<div xmlns="http://www.w3.org/1999/xhtml">${words}</div>`,
});
const order = (id: string, status: string, authoredOn: string, more = {}) => ({
  resourceType: 'MedicationRequest',
  id,
  status,
  intent: 'order',
  authoredOn,
  medicationCodeableConcept: { text: 'Warfarin' },
  ...more,
});
const statement = (status: string, text: string, link: object) => ({
  resourceType: 'MedicationStatement',
  id: 'said',
  status,
  dateAsserted: '2026-10-01',
  basedOn: [link],
  medicationCodeableConcept: { text },
});
const observation = (code: object, more: object) => ({
  resourceType: 'Observation',
  id: 'o',
  status: 'final',
  effectiveDateTime: '2026-10-05',
  code,
  ...more,
});
const group = (more: object) => observation(loinc('882-1', 'Blood group'), more);
const part = (text: string, valueString: string) => ({ code: { text }, valueString });
const valve = { resourceType: 'Condition', id: 'c', code: { text: 'Mechanical mitral valve' } };
const forValve = { reasonReference: [{ reference: 'Condition/c' }] };
const toTest = { reference: 'Observation/h', display: 'HIV antibody reactive' };

const entriesOf = (resources: readonly Resource[]): SummaryEntry[] =>
  resources.map((resource) => ({
    fullUrl: `https://x.test/${resource.resourceType}/${String(resource['id'])}`,
    resource: { ...resource, subject },
  }));

function linesOf(entries: readonly SummaryEntry[]): string {
  const ids = { documentId: 'urn:uuid:1', compositionId: 'urn:uuid:2', author: patient.fullUrl };
  const bytes = encodeSummary({ ...ids, patient, timeMs, isStored: true, entries });
  const { entry } = JSON.parse(new TextDecoder().decode(bytes));
  return JSON.stringify(entry[0].resource.section);
}

it.each<[string, Resource[]]>([
  [
    'Disputed',
    [
      order('rx', 'active', '2026-10-05'),
      statement('not-taken', 'Warfarin', { reference: 'MedicationRequest/rx' }),
    ],
  ],
  [
    'another entry stops',
    [
      order('rx', 'active', '2026-01-05', { identifier: [identifier] }),
      statement('stopped', 'Blood thinner', { identifier }),
    ],
  ],
  [
    'Warfarin',
    [
      order('old', 'completed', '2026-01-05'),
      order('stop', 'stopped', '2026-10-05', { basedOn: [{ reference: 'MedicationRequest/old' }] }),
      order('new', 'active', '2026-10-05'),
    ],
  ],
  ['for Mechanical', [valve, order('rx', 'active', '2026-10-05', forValve)]],
  [
    'for Mechanical',
    [
      valve,
      { resourceType: 'Procedure', id: 's', status: 'completed', code: { text: 'Bypass' }, ...forValve },
    ],
  ],
  [
    'Gestational age',
    [
      observation(loinc('82810-3', 'Pregnancy status'), {
        valueString: 'Pregnant',
        component: [
          part('Gestational age', '31 weeks'),
          { code: loinc('11878-6', 'Twins'), valueInteger: 2 },
        ],
      }),
    ],
  ],
  [
    'anaphylaxis',
    [
      observation(
        { text: 'Allergy' },
        { valueString: 'Penicillin', component: [part('Reaction', 'anaphylaxis')] },
      ),
    ],
  ],
  ['O negative', [group({ text: narrative('generated', 'O negative') })]],
  [
    'Splenectomy',
    [
      {
        resourceType: 'Procedure',
        id: 's',
        status: 'completed',
        text: narrative('generated', 'Splenectomy'),
      },
    ],
  ],
])('keeps the line with "%s" as it is (%#)', (words, resources) => {
  const entries = entriesOf(resources);
  expect(linesOf(entries)).toContain(words);
  expect(linesOf(withQuotedFields(entries, timeMs))).toBe(linesOf(entries));
});

it.each<[string, Resource]>([
  ['Warfarin', order('rx', 'active', '2026-10-05', { reasonReference: [{ ...toTest, identifier }] })],
  ['Warfarin', order('rx', 'active', '2026-10-05', { reasonReference: [{ display: toTest.display }] })],
  ['O negative', group({ valueString: 'O negative', extension: [{ url: 'urn:x', valueString: 'HIV' }] })],
  ['other parts', group({ valueString: 'O negative', text: narrative('additional', 'HIV reactive') })],
  [
    'other parts',
    observation(loinc('82810-3', 'Pregnancy status'), {
      valueString: 'Pregnant',
      component: [part('HIV', 'reactive')],
    }),
  ],
  [
    'says more',
    {
      ...group({ presentedForm: [{ contentType: 'text/plain', title: 'HIV', data: btoa('reactive') }] }),
      resourceType: 'DiagnosticReport',
    },
  ],
])('says "%s" and names no other test (%#)', (words, resource) => {
  const quoted = withQuotedFields(entriesOf([resource]), timeMs);
  expect(JSON.stringify(quoted)).not.toContain('HIV');
  expect(linesOf(quoted)).toContain(words);
  expect(withQuotedFields(quoted, timeMs)).toEqual(quoted);
});

it.each([
  { implicitRules: 'https://x.test/rules' },
  {
    extension: [
      {
        url: 'http://hl7.org/fhir/StructureDefinition/observation-focusCode',
        valueCodeableConcept: { text: 'Fetus' },
      },
    ],
  },
])('does not turn a result with %j into her own blood group', (more) => {
  const entries = entriesOf([group({ valueString: 'A positive', ...more })]);
  expect(linesOf(withQuotedFields(entries, timeMs))).toBe(linesOf(entries));
});
