import { expect, it } from 'vitest';
import { RESTRICTED_LABEL, withholdingOf } from '#client/clinical';

const labelled = (label: object) => ({ resourceType: 'Condition', meta: { security: [label] } });

it.each([
  ['a very restricted entry', labelled({ ...RESTRICTED_LABEL, code: 'V' })],
  ['a label of STU3', labelled({ system: 'http://hl7.org/fhir/v3/Confidentiality', code: 'R' })],
  ['a label without a system', labelled({ code: 'R' })],
  ['a contained resource', { resourceType: 'CarePlan', contained: [labelled(RESTRICTED_LABEL)] }],
  [
    'a Bundle that is stored whole',
    { resourceType: 'Bundle', entry: [{ resource: labelled(RESTRICTED_LABEL) }] },
  ],
])('recognises a restriction in %s', (_, resource) => expect(withholdingOf(resource)).toBe('restricted'));

it.each([
  ['the label “normal”', labelled({ ...RESTRICTED_LABEL, code: 'N' })],
  ['the code R of another system', labelled({ system: 'https://example.org/flags', code: 'R' })],
  ['a sensitive word', { resourceType: 'Condition', code: { text: 'HIV, restricted' } }],
  ['malformed labels', { resourceType: 'Condition', meta: 'R', securityLabel: [null, 7], entry: 'R' }],
])('withholds nothing for %s', (_, resource) => expect(withholdingOf(resource)).toBeUndefined());
