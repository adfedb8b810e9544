import { expect, it } from 'vitest';
import { RESTRICTED_LABEL, withholdingOf } from '#client/clinical';

const labelled = (label: object) => ({ resourceType: 'Condition', meta: { security: [label] } });
const cda = {
  contentType: 'application/xml',
  data: btoa(`<ClinicalDocument xmlns="urn:hl7-org:v3"><confidentialityCode code="R"/><component><structuredBody>
    <component><section><text>Note</text></section></component></structuredBody></component></ClinicalDocument>`),
};

it.each([
  ['the CDA file of a report', { resourceType: 'DiagnosticReport', presentedForm: [cda] }],
  ['the CDA file of a message', { resourceType: 'Communication', payload: [{ contentAttachment: cda }] }],
  ['the CDA file of a Media', { resourceType: 'Media', content: cda }],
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
