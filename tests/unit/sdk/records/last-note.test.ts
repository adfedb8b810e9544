import { expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { HL7_ID_PREFIX } from '#client/clinical';
import { OTHER_PATIENT_TAG } from '../../../../client/clinical/identity/undone-merge.ts';
import { lastNote } from '../../../../client/sdk/reading/entries/last-note.ts';

const ID = new Uint8Array(32);

function note(date, { fields = {}, amendedBy = null, origin, stored = date } = {}) {
  const content = [{ attachment: { contentType: 'text/plain' } }];
  const resource = { resourceType: 'DocumentReference', status: 'current', date, content, ...fields };
  return {
    hit: { recordId: ID, patient: ID, writer: ID, previous: null, amendedBy, timeMs: Date.parse(stored) },
    mediaType: 'application/fhir+json',
    resource: utf8(JSON.stringify(resource)),
    writerRole: 'doctor',
    origin,
  };
}

const typed = (contentType) => ({ fields: { content: [{ attachment: { contentType } }] } });
const by = (...author) => ({ fields: { author } });
const during = (period, id) => ({ fields: { id, context: { period } } });

it.each([
  ['ordinary', true, {}],
  ['from a merge that was undone', false, { fields: { meta: { tag: [OTHER_PATIENT_TAG] } } }],
  ['entered in error', false, { fields: { docStatus: 'entered-in-error' } }],
  ['replaced', false, { amendedBy: ID }],
  ['imported', true, { origin: { file: 'notes.ndjson' } }],
  [
    'the patient’s in an export',
    false,
    { origin: { file: 'a.json', author: { kind: 'patient', timeMs: 0 } } },
  ],
  ['of a visit', true, { fields: { context: { encounter: [{ reference: 'Encounter/1' }] } } }],
  ['in a named character set', true, typed('text/plain; charset=utf-8')],
  ['in HTML', true, typed('text/html')],
  ['a summary’s section', false, { fields: { context: { related: [{ reference: 'urn:uuid:1' }] } } }],
  ['a PDF', false, typed('application/pdf')],
  ['an uploaded file', false, { fields: { id: 'd-1', context: { period: { start: '2026-02-01' } } } }],
  ['an uploaded web page', false, { fields: { id: 'd-1', ...typed('text/html').fields } }],
  ['about an order', true, { fields: { author: [{ display: 'Dr Okafor' }], context: { related: [{}] } } }],
  ['by the patient', false, by({ reference: 'https://east.example/Patient/1' })],
  ['by a relative', false, by({ type: 'RelatedPerson', display: 'Her son' })],
  [
    'by a device',
    false,
    { fields: { contained: [{ resourceType: 'Device', id: 'pump' }], author: [{ reference: '#pump' }] } },
  ],
  ['by a doctor and a device', true, by({ reference: 'Device/1' }, { reference: 'Practitioner/1' })],
  ['taken over years after its visit', false, during({ start: '2019-03-01', end: '2019-03-01' })],
  ['sent by HL7 years after its visit', false, during({ start: '2019-03-01' }, `${HL7_ID_PREFIX}1`)],
  ['written during a long stay', true, during({ start: '2025-10-01' })],
  ['written after a long stay', true, during({ start: '2025-10-01', end: '2026-01-20' })],
  ['dated in the future, and was stored first', false, { stored: '2025-12-01' }],
  ['dated in the future, and was stored last', true, { stored: '2026-01-02' }],
])('takes a newer note that is %s as the last one: %s', (_, isLast, more) => {
  const [older, newer] = [note('2026-01-01'), note('2026-02-01', more)];
  expect(lastNote([older, newer])).toBe(isLast ? newer : older);
});
