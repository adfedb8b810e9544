import { expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { searchEmergencyText } from '../../../../client/sdk/reading/text/search-text.ts';

it.each([
  [{}, ['Form']],
  [{ type: 'Consent' }, ['Form']],
  [{ type: 'AllergyIntolerance' }, []],
  [{ categories: ['allergy'] }, []],
])('an emergency names only the unreadable files in the scope %j', async (scope, titles) => {
  const sourceAttachment = { contentType: 'image/png', title: 'Form', data: 'AAAA' };
  const id = new Uint8Array(32);
  const record = {
    hit: { recordId: id, patient: id, writer: id, previous: null, amendedBy: null, compartment: {} },
    keywords: [],
    mediaType: 'application/fhir+json',
    resource: utf8(JSON.stringify({ resourceType: 'Consent', status: 'active', sourceAttachment })),
  };
  const reading = { records: [record], missing: [], complete: true, urls: new Map() };
  const { unreadFiles } = await searchEmergencyText(reading, { ...scope, text: 'latex' });
  expect(unreadFiles.map(({ title }) => title)).toEqual(titles);
});
