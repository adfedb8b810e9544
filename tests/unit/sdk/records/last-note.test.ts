import { expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { OTHER_PATIENT_TAG } from '../../../../client/clinical/identity/undone-merge.ts';
import { lastNote } from '../../../../client/sdk/reading/entries/last-note.ts';

const ID = new Uint8Array(32);

function note(date, { fields = {}, amendedBy = null, origin } = {}) {
  const content = [{ attachment: { contentType: 'text/plain' } }];
  const resource = { resourceType: 'DocumentReference', status: 'current', date, content, ...fields };
  return {
    hit: { recordId: ID, patient: ID, writer: ID, previous: null, amendedBy },
    mediaType: 'application/fhir+json',
    resource: utf8(JSON.stringify(resource)),
    writerRole: 'doctor',
    origin,
  };
}

const typed = (contentType) => ({ fields: { content: [{ attachment: { contentType } }] } });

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
])('takes a newer note that is %s as the last one: %s', (_, isLast, more) => {
  const [older, newer] = [note('2026-01-01'), note('2026-02-01', more)];
  expect(lastNote([older, newer])).toBe(isLast ? newer : older);
});
