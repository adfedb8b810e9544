import { describe, expect, it } from 'vitest';
import {
  clinicalMonthOf,
  filingMonthOf,
  isCurrentEntry,
  KEY_INFORMATION_KEYWORDS,
  keywordsOf,
  partReferencesOf,
  sharingCategoryOf,
} from '#client/clinical';
import { ADDED_BY_TYPE } from '../../../client/clinical/category.ts';
import { keyInformationSectionFor } from '../../../client/clinical/meaning/sections.ts';
import { absenceStatement } from '../../../client/clinical/meaning/absence.ts';
import { allergenNames } from '../../../client/clinical/meaning/allergy-match.ts';
import { SHAREABLE_CATEGORIES } from '../../../dashboard/app/pages/sharing/share-values.ts';

const nowMs = Date.parse('2026-11-22T12:00:00Z');
const coded = (code, system = 'http://loinc.org') => ({ coding: [{ system, code }] });
const of = (resourceType, more = {}) => ({ resourceType, ...more });
const result = (code, more = {}) => of('Observation', { code, valueString: 'x', ...more });

it.each([
  [of('Consent', { scope: coded('adr', '') }), 'directives'],
  [
    of('Observation', {
      code: { text: 'Casts' },
      valueCodeableConcept: { text: 'DNR' },
      specimen: { display: 'Urine' },
    }),
    undefined,
  ],
  [result({ text: 'Goals of care' }, { valueString: 'Do not resuscitate' }), 'directives'],
  [result({ text: 'Goals of care' }, { valueString: 'DNR' }), 'directives'],
  [result({ text: 'Casts' }, { valueString: 'DNR' }), undefined],
  [result({ text: 'Note' }, { valueString: 'Her husband is not for CPR' }), undefined],
  [of('ServiceRequest', { code: { text: 'For resuscitation' } }), 'directives'],
  [of('ServiceRequest', { code: { text: 'Code status: limited' } }), 'directives'],
  [of('ServiceRequest', { code: { text: 'Fluids for resuscitation' } }), undefined],
  [of('ServiceRequest', { code: { text: 'DNI' } }), 'directives'],
  [of('DocumentReference', { type: { text: 'DNI' } }), undefined],
  [of('DocumentReference', { type: { text: 'POLST form' } }), 'directives'],
  ...['ABORh', 'Type and screen', 'Anti-S'].map((text) => [result({ text }), 'blood-group']),
  [result({ text: 'Anti-S SARS-CoV-2' }), undefined],
  [result({ text: 'Comment' }, { valueString: 'Anti-K' }), 'blood-group'],
  [result({ text: 'Given' }, { valueString: 'Anti-D' }), undefined],
  [result({ text: 'Comment' }, { valueString: 'Pregnant' }), 'pregnancy'],
  [result({ text: 'Comment' }, { valueString: 'Her sister is pregnant' }), undefined],
  [of('DocumentReference', { description: 'DNACPR form 2024' }), 'directives'],
  [of('DocumentReference', { description: 'Letter about depression and a living will' }), undefined],
  [result({ text: 'Rai stage' }), undefined],
  [result({ text: 'RAI' }), 'blood-group'],
  ...['Antibody ID', 'Ab screen', 'Anti-Kp(a)'].map((text) => [result({ text }), 'blood-group']),
  [
    of('Observation', { valueCodeableConcept: { text: 'Do not attempt cardiopulmonary resuscitation' } }),
    'directives',
  ],
  [of('Condition', { code: { text: 'Do-not-resuscitate status' } }), 'directives'],
  [of('Condition', { code: coded('304252001', 'http://snomed.info/sct') }), 'directives'],
  [of('Flag', { code: { text: 'Penicillin allergy' }, category: [coded('ADR', 'urn:local')] }), 'alerts'],
  [
    of('Flag', { code: coded('acd', 'http://terminology.hl7.org/CodeSystem/consentcategorycodes') }),
    'directives',
  ],
  [of('Condition', { code: { text: 'ACD' } }), 'conditions'],
  [of('Condition', { code: { text: 'Tensor fascia lata syndrome' } }), 'conditions'],
  [of('Flag', { code: { text: 'Décision de LATA' } }), 'directives'],
])('lists %j under %s', (resource, section) => {
  expect(keyInformationSectionFor(resource)).toBe(section);
});

it.each([
  [{ abatementString: 'Ongoing' }, true],
  [{ abatementString: 'unknown' }, true],
  [{ abatementDateTime: '0001-01-01' }, true],
  [{ abatementString: 'persists' }, true],
  [{ abatementString: '2019' }, false],
  [{ abatementString: 'in childhood', clinicalStatus: coded('resolved') }, false],
  [{ abatementString: 'unknown', clinicalStatus: coded('resolved') }, false],
])('knows whether a condition with %j goes on', (end, isCurrent) => {
  expect(isCurrentEntry(of('Condition', { code: { text: 'Epilepsy' }, ...end }), nowMs)).toBe(isCurrent);
});

it.each(['Blood type', 'ABORh', 'DNAR', 'Living will'])('the key information finds "%s"', (text) => {
  const keywords = keywordsOf(result({ text }), { category: 'laboratory', month: '2026-11' });
  expect(keywords.some((one) => KEY_INFORMATION_KEYWORDS.includes(one))).toBe(true);
});

it('keeps a coded allergen whose text is "Unknown."', () => {
  const code = { text: 'Unknown.', coding: [{ system: 'urn:local', code: '1', display: 'Penicillin' }] };
  expect(absenceStatement(of('AllergyIntolerance', { code }))).toBeUndefined();
});

it.each([
  of('AllergyIntolerance', {
    code: { text: 'NKA' },
    clinicalStatus: coded('73425007', 'http://snomed.info/sct'),
  }),
  of('Flag', { code: { text: 'No known allergies' }, status: 'inactive' }),
  of('MedicationStatement', { medicationCodeableConcept: { text: 'No medications' }, status: 'stopped' }),
])('an ended $resourceType states no absence', (resource) => {
  expect(absenceStatement(resource)).toBeUndefined();
});

it('names an allergen by a code without a display', () => {
  const code = { ...coded('91936005', 'http://snomed.info/sct'), text: 'Antibiotic' };
  expect(allergenNames(of('AllergyIntolerance', { code })).join()).toMatch(/penicillin/i);
});

describe('the category by which a resource is shared', () => {
  it.each([
    ['a potassium', result(coded('2823-3')), 'laboratory'],
    ['a potassium by name', result({ text: 'Potassium' }), 'laboratory'],
    ['a blood group', result(coded('882-1')), 'laboratory'],
    ['a pressure under SNOMED CT', result(coded('271649006', 'http://snomed.info/sct')), 'vital-signs'],
    ['an unknown finding', result({ text: 'Mood' }), 'document'],
    [
      'an examination with a pulse',
      result({ text: 'Visit' }, { component: [{ code: coded('8867-4') }, { code: { text: 'Mood' } }] }),
      'document',
    ],
    ['an answer about allergies', result({ text: 'Allergies' }), 'allergy'],
    ['a code status', result({ text: 'Code status' }), 'condition'],
    ['an advance directive', of('Consent', { scope: coded('adr') }), 'condition'],
    ['an order not to resuscitate', of('ServiceRequest', { doNotPerform: true }), 'condition'],
    ['an order not to give a drug', of('MedicationRequest', { doNotPerform: true }), 'medication'],
    ['an alert', of('Flag'), 'condition'],
    ['a consent about data', of('Consent', { scope: coded('patient-privacy') }), 'other'],
    ...['Communication', 'AuditEvent', 'Provenance', 'Invoice'].map((type) => [type, of(type), 'other']),
  ])('of %s', (_, resource, category) => {
    expect(sharingCategoryOf(resource)).toBe(category);
  });

  it('is on the share form for every clinical type', () => {
    expect(SHAREABLE_CATEGORIES).toEqual(expect.arrayContaining(Object.values(ADDED_BY_TYPE)));
  });
});

it.each([
  [of('Consent', { dateTime: '2014-03-10' }), '2014-03'],
  [of('Condition', { abatementDateTime: '2014-03-10' }), '2014-03'],
  [of('MedicationStatement', { status: 'completed', effectivePeriod: { end: '2014-03' } }), '2014-03'],
  [of('DocumentReference', { content: [{ attachment: { creation: '2014-03-10' } }] }), '2014-03'],
  [of('Specimen', { collection: { collectedPeriod: { start: '2014-03-10' } } }), '2014-03'],
  [of('Observation', { effectiveTiming: { event: ['2014-03-10'] } }), '2014-03'],
  [of('Procedure', { performedDateTime: '2014' }), '2014-01'],
  [of('Procedure', { meta: { lastUpdated: '2014-03-10T00:00:00Z' } }), 'all'],
  [of('Goal', { target: [{ dueDate: '2031-01-01' }] }), 'all'],
  [of('FamilyMemberHistory', { bornDate: '1950-01-01' }), 'all'],
  [of('RelatedPerson', { period: { start: '2014-03-10' } }), 'all'],
])('files %j under %s, and still derives its id from no month', (resource, month) => {
  expect([filingMonthOf(resource, { nowMs }), clinicalMonthOf(resource)]).toEqual([month, 'all']);
});

it.each([
  [of('Flag', { status: 'active', period: { start: '2014' } }), true],
  [of('Flag', { status: 'active', period: { end: '2014' } }), false],
  [of('Consent', { status: 'proposed', scope: coded('adr') }), true],
  [of('Consent', { status: 'inactive', scope: coded('adr') }), false],
  [of('ServiceRequest', { status: 'active' }), false],
])('counts %j as current: %s', (resource, isCurrent) => {
  expect(isCurrentEntry(resource, nowMs)).toBe(isCurrent);
});

it('finds the references to parts, and no others', () => {
  const resource = of('DiagnosticReport', {
    subject: { reference: 'urn:uuid:patient' },
    extension: [{ url: 'https://example.org/extension' }],
    contained: [{ medicationReference: { reference: 'urn:uuid:drug' } }],
    presentedForm: ['Binary/a', 'https://example.org/files/0123456789abcdef', '#inside'].map((url) => ({
      url,
    })),
  });
  expect(partReferencesOf(resource).toSorted()).toEqual([
    'Binary/0123456789abcdef',
    'Binary/a',
    'urn:uuid:drug',
  ]);
});
