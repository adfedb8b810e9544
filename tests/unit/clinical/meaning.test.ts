import { expect, it } from 'vitest';
import { absenceStatement, writtenAbsence } from '../../../client/clinical/meaning/absence.ts';
import { isDirective } from '../../../client/clinical/meaning/directive.ts';
import { isKnownPregnant } from '../../../client/clinical/meaning/pregnancy.ts';
import { createRecordContext } from '../../../client/clinical/meaning/record-context.ts';
import { isSameDrug } from '../../../client/clinical/meaning/same-drug.ts';
import { standingOf } from '../../../client/clinical/meaning/standing.ts';
import { hasOnlyKnownModifiers, statusRuleOf } from '../../../client/clinical/meaning/status.ts';

const nowMs = Date.parse('2026-11-22T12:00:00Z');
const coded = (code) => ({ coding: [{ code }] });
const named = (resourceType, text, more = {}) => ({ resourceType, code: { text }, ...more });
const IN_ERROR = { verificationStatus: coded('entered-in-error') };

it.each([
  [named('AllergyIntolerance', 'Latex'), 'current'],
  [named('AllergyIntolerance', 'Latex', IN_ERROR), 'void'],
  [named('Condition', 'Asthma', IN_ERROR), 'void'],
  [named('AllergyIntolerance', 'No known allergies'), 'excluded'],
])('the standing of %j is %s', (resource, standing) => {
  expect(standingOf(resource, nowMs)).toBe(standing);
});

it.each([
  ['Unknown', 'allergies', 'no-information'],
  ['Unknown', 'conditions', undefined],
  ['No latex allergy', 'allergies', 'none'],
  ['No latex allergy', 'drugs', undefined],
  [`No allergy to ${'x'.repeat(80)}`, 'allergies', undefined],
  ['None', 'conditions', 'none'],
  ['NKDA', 'allergies', 'none'],
  ['No known procedures', 'procedures', 'none'],
])('the absence that "%s" states under %s is %s', (text, section, kind) => {
  expect(writtenAbsence(text, section)?.kind).toBe(kind);
});

it.each([
  named('AllergyIntolerance', 'Unknown', { criticality: 'high' }),
  named('Observation', 'No known allergies'),
])('%j states no absence', (resource) => {
  expect(absenceStatement(resource)).toBeUndefined();
});

const finding = (text, more) =>
  named('Observation', text, { status: 'final', effectiveDateTime: '2026-11-01', ...more });
const YES = { valueBoolean: true };

it.each([
  [finding('Pregnancy status', YES), true],
  [finding('Pregnancy status', { ...YES, status: 'entered-in-error' }), false],
  [finding('Pregnancy status', { ...YES, effectiveDateTime: '2025-01-01' }), false],
  [finding('Pregnancy status', { ...YES, resourceType: 'Procedure', status: 'completed' }), false],
  [finding('Smoker', YES), false],
  [finding('', { code: coded('11778-8'), valueDateTime: '2027-03-01' }), true],
  [named('Condition', 'Pregnancy', { recordedDate: '2026-11-01' }), true],
  [named('Condition', 'Pregnancy', { recordedDate: '2026-11-01', ...IN_ERROR }), false],
])('whether %j states a pregnancy is %s', (resource, isPregnant) => {
  expect(isKnownPregnant(createRecordContext([resource], { nowMs }))).toBe(isPregnant);
});

it.each([
  [{ resourceType: 'Consent', scope: coded('treatment'), policyRule: coded('OPTOUT') }, true],
  [{ resourceType: 'Consent', scope: coded('research'), policyRule: coded('OPTOUT') }, false],
  [finding('Note', { valueString: 'Not for CPR' }), true],
  [
    finding('Note', {
      valueString: 'Not for CPR. We also spoke at length about her depression and her debts.',
    }),
    false,
  ],
])('whether %j is a directive is %s', (resource, isSo) => {
  expect(isDirective(resource)).toBe(isSo);
});

it('knows two names of one substance', () => {
  expect(['Acetaminophen', 'Ibuprofen'].map((name) => isSameDrug(name, 'Paracetamol'))).toEqual([
    true,
    false,
  ]);
});

it('adds no remark for a missing status', () => {
  expect(statusRuleOf({ resourceType: 'Observation' })).toEqual({ standing: 'current' });
});

it('notices an unknown modifier on an element', () => {
  expect(hasOnlyKnownModifiers({ dosage: [{ modifierExtension: [{ url: 'urn:unknown' }] }] })).toBe(false);
});

it('looks for modifiers in a deeply nested resource without overflowing the stack', () => {
  let resource = {};
  for (let depth = 0; depth < 20_000; depth++) resource = { item: resource };
  expect(() => hasOnlyKnownModifiers(resource)).not.toThrow();
});
