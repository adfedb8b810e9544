/** What a contained resource says reaches the line of its container. */
import { expect, it } from 'vitest';
import { displayResource, ENGLISH_DISPLAY_MESSAGES, renderDisplayLine } from '#client/clinical';

const lineOf = (resource: object): string =>
  renderDisplayLine(displayResource(resource), ENGLISH_DISPLAY_MESSAGES);
const modifierExtension = [{ url: 'http://example.org/placebo', valueBoolean: true }];

it.each([
  [{ modifierExtension }, /^Cannot be read safely.*Warfarin/],
  [{}, /^Prescribed.*Warfarin/],
])('a prescription whose drug has %j reads %s', (more, line) => {
  const contained = [{ resourceType: 'Medication', id: 'm', code: { text: 'Warfarin' }, ...more }];
  const request = { resourceType: 'MedicationRequest', status: 'active', intent: 'order' };
  expect(lineOf({ ...request, contained, medicationReference: { reference: '#m' } })).toMatch(line);
});

it.each([
  [{}, true],
  [{ status: 'entered-in-error' }, false],
  [{ modifierExtension }, false],
])('a list names the conditions of a relative with %j: %s', (more, isNamed) => {
  const mother = {
    resourceType: 'FamilyMemberHistory',
    id: 'm',
    status: 'completed',
    relationship: { text: 'Mother' },
    condition: [{ code: { text: 'Breast cancer' } }],
    ...more,
  };
  const entry = [{ item: { reference: '#m', display: 'Mother' } }];
  const line = lineOf({ resourceType: 'List', status: 'current', contained: [mother], entry });
  expect(line).toContain('Mother');
  expect(line.includes('Mother (Breast cancer)')).toBe(isNamed);
});
