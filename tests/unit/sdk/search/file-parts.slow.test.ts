import { expect, it, vi } from 'vitest';
import { SEARCH_TAG_BYTES, toHex, utf8 } from '#crypto';
import { CATEGORIES } from '#client/clinical';
import type { PhrClient } from '#client/sdk';
import { TagTable } from '#node/api';
import { TAG_PADDING } from '../../../../client/sdk/records/store/tag-padding.ts';
import { NOVEMBER, openClinic, type Clinic } from '../support/clinic.ts';
import { memoryFileSource } from '../support/file-bytes.ts';

/** The compartments of one year and one generation: twelve months and the year itself in each category. */
const YEAR = 13 * CATEGORIES.length;
const note = (month: string) => ({ category: 'document', month, resource: utf8(month), keywords: ['note'] });
const newDevice = ({ network }: Clinic): PhrClient => network.client(network.person('maria'));

const attach = (client: PhrClient, text: string, labels: string[] = []) =>
  client.files.upload({
    patient: client.keys.id,
    source: memoryFileSource(utf8(text)),
    mediaType: 'text/plain',
    describe: ({ url }) => ({ ...note(NOVEMBER), resource: utf8(url), labels }),
  });

/**
 * Lists the whole record on a new device, and records the tags that the device receives and how many it
 * tries.
 */
async function listAll(clinic: Clinic) {
  using find = vi.spyOn(TagTable.prototype, 'find');
  using add = vi.spyOn(TagTable.prototype, 'add');
  const query = { patient: clinic.maria.keys.id, categories: CATEGORIES, keywords: '*' };
  const { hits, complete } = await newDevice(clinic).records.search(query);
  expect(complete).toBe(true);
  return {
    months: hits.map(({ compartment }) => compartment.period).toSorted(),
    tried: find.mock.calls.length,
    tags: add.mock.calls.map(([words]) => toHex(new Uint8Array(words.buffer))),
  };
}

it('file parts from several devices do not make a search try other years, and their anchors look like ordinary anchors', async () => {
  const clinic = await openClinic();
  await attach(clinic.maria, 'first');
  await attach(newDevice(clinic), 'second');
  await attach(clinic.maria, 'third');
  const { months, tried, tags } = await listAll(clinic);
  expect(months).toHaveLength(3);
  expect(tried).toBeLessThan(YEAR);
  // Each file consists of three records: a part, a manifest and a listed record.
  expect(new Set(tags).size).toBe(9 * TAG_PADDING);
  expect(tags.filter(({ length }) => length === 2 * SEARCH_TAG_BYTES)).toHaveLength(9);
});

it('finds records from distant years when the chart also has marked and unmarked file parts', async () => {
  const clinic = await openClinic();
  const { maria } = clinic;
  await maria.records.upload({ patient: maria.keys.id, records: [note('1931-02'), note('2033-01')] });
  await attach(maria, 'marked');
  await attach(maria, 'unmarked', ['study-a', 'study-b', 'study-c', 'study-d']);
  expect((await listAll(clinic)).months).toEqual(['1931-02', NOVEMBER, NOVEMBER, '2033-01']);
});
