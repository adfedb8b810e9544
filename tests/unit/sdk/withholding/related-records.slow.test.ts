import { expect, it, vi } from 'vitest';
import { resourceRecord } from '#client/sdk';
import { areVersions, RelatedRecords } from '../../../../client/sdk/writing/withholding/related-records.ts';
import { bundle, everyWord, medicine, now, openScene, potassium, RESTRICTED, version } from './scene.ts';

const result = (id: string, effectiveDateTime: string) =>
  potassium({ id, effectiveDateTime, code: { text: id } });
const report = (...results: string[]) => ({
  resourceType: 'DiagnosticReport',
  id: 'zqreport',
  status: 'final',
  effectiveDateTime: '2024-02-01',
  result: results.map((id) => ({ reference: `Observation/${id}` })),
});

it("withholds a report's results from other months", async () => {
  using scene = await openScene();
  const results = [
    result('zqeve', '2024-01-31'),
    result('zqold', '2022-05-01'),
    result('zqopen', '2024-01-31'),
  ];
  await scene.own.import(bundle(report('zqeve', 'zqold', 'absent'), ...results));
  await scene.own.withhold(await scene.entry('zqreport'));
  expect(await everyWord((await scene.share()).shared)).toBe('zqopen');
});

it("withholds a report's results from another folder of its export", async () => {
  using scene = await openScene();
  const files = [report('zqhiv'), result('zqhiv', '2024-02-01')].map((one) => ({
    path: `export/${one.resourceType}/1.json`,
    file: new File([JSON.stringify(one)], '1.json'),
  }));
  await scene.own.import({ files });
  expect((await scene.own.withhold(await scene.entry('zqreport'))).entries).toHaveLength(2);
});

it('withholds the versions and repeats of a DSTU2 prescription', async () => {
  using scene = await openScene();
  const { own } = scene;
  const order = (name: string, year: number) =>
    medicine(name, { resourceType: 'MedicationOrder', ...version(name, year), dateWritten: `${year}-01-01` });
  await own.import(bundle(order('zqlithium', 2019), order('zqclozapine', 2019), order('zqopen', 2019)));
  await own.import(bundle(order('zqlithium', 2020)));
  await own.withhold(await scene.entry('zqlithium'));
  await own.withhold(await own.create(medicine('zqclozapine')), { withLine: true });
  await own.import(bundle(order('zqlithium', 2021)));
  expect(await everyWord((await scene.share()).shared)).toBe('zqopen');
});

it("withholds and erases a file whose address only ends in its Binary's id", async () => {
  using scene = await openScene();
  const { shared } = await scene.share();
  const id = '0b1f6c1e-5a52-4c0e-9d53-7f1e2a3b4c5d';
  const content = [{ attachment: { url: `https://example.org/files/${id}` } }];
  await scene.own.import(
    bundle(
      { resourceType: 'DocumentReference', id: 'zqletter', meta: RESTRICTED, content },
      { resourceType: 'Binary', id, contentType: 'text/plain', data: btoa('zqfile') },
    ),
  );
  expect.soft(await everyWord(shared)).toBe('');
  await scene.own.erase(await scene.entry('zqletter'));
  expect(await everyWord(scene.own)).toBe('');
});

it('withholds a file that is uploaded with a restricted HL7 report', async () => {
  using scene = await openScene();
  const { pat, patient } = scene;
  const records = [
    { ...report(), id: 'hl7-zqreport', meta: RESTRICTED, presentedForm: [{ url: 'Binary/scan' }] },
    { resourceType: 'Binary', id: 'scan', contentType: 'text/plain', data: btoa('zqfile') },
  ].map((one) => resourceRecord(one));
  await pat.records.upload({ patient, records });
  const { all } = await pat.records.marks({ patient });
  expect([...all.values()]).toEqual(['restricted', 'restricted']);
});

it('withholds the ingredients that only a restricted prescription has', async () => {
  using scene = await openScene();
  const { shared } = await scene.share();
  const mixture = (id: string, items: string[], meta = {}) => [
    {
      resourceType: 'MedicationRequest',
      id,
      meta,
      status: 'active',
      medicationReference: { reference: `Medication/${id}` },
    },
    {
      resourceType: 'Medication',
      id,
      ingredient: items.map((one) => ({ itemReference: { reference: `Medication/${one}` } })),
    },
  ];
  const drugs = Object.entries({ m: 'zqmethadone', s: 'zqsyrup' }).map(([id, text]) => ({
    resourceType: 'Medication',
    id,
    code: { text },
  }));
  await scene.own.import(bundle(...mixture('a', ['m', 's'], RESTRICTED), ...mixture('b', ['s']), ...drugs));
  expect(await everyWord(shared)).toBe('zqsyrup');
});

it.each([
  ['1', 2021],
  ['0b1f6c1e-5a52-4c0e-9d53-7f1e2a3b4c5d', 2020],
])('withholds and erases every imported version of Binary/%s', async (id, letterYear) => {
  using scene = await openScene();
  const { shared } = await scene.share();
  const [date, content] = [now(), [{ attachment: { url: `Binary/${id}` } }]];
  const send = (word: string, year: number) =>
    scene.own.import(
      bundle(
        {
          resourceType: 'DocumentReference',
          ...version('zqletter', Math.min(year, letterYear)),
          date,
          content,
        },
        { resourceType: 'Binary', ...version(id, year), contentType: 'text/plain', data: btoa(word) },
      ),
    );
  await send('zqdraft', 2020);
  await send('zqfinal', 2021);
  await scene.own.withhold(await scene.entry('zqletter'));
  expect.soft(await everyWord(shared)).toBe('');
  await scene.own.erase(await scene.entry('zqletter'));
  expect(await everyWord(scene.own)).toBe('');
});

it("names the clinician's entry when a search finds only its imported correction", async () => {
  using scene = await openScene();
  await scene.doctors.import(bundle(medicine('zqtheirs', version('a', 2020))));
  await scene.own.import(bundle(medicine('zqhers', version('a', 2021))));
  const { entries } = await scene.own.search({ text: 'zqhers' });
  expect(entries).toMatchObject([{ corrects: (await scene.entry('zqtheirs')).id }]);
});

it('takes an entry without an id and its correction for versions, in either order', () => {
  const record = (id: number, previous: Uint8Array | null = null) => ({
    hit: { recordId: Uint8Array.of(id), previous },
    keywords: [],
    mediaType: 'text/plain',
    resource: new Uint8Array(),
  });
  const [entry, correction, other] = [record(1), record(2, Uint8Array.of(1)), record(3)];
  expect(areVersions(entry, correction)).toBe(true);
  expect(areVersions(correction, entry)).toBe(true);
  expect(areVersions(correction, other)).toBe(false);
});

it('searches neither the other files nor the key information for the records that go with a file', async () => {
  const find = vi.fn<() => Promise<object>>(async () => ({ hits: [], complete: true }));
  const resource = new TextEncoder().encode(JSON.stringify({ resourceType: 'Binary', id: 'scan' }));
  const hit = { recordId: Uint8Array.of(1), previous: null, compartment: { period: 'all' } };
  const file = { hit, keywords: [], mediaType: 'application/fhir+json', resource };
  const related = new RelatedRecords({ find }, {}, {});
  const { records } = await related.collect([file], { also: (some) => related.endings(some) });
  expect(records).toEqual([file]);
  expect(find).not.toHaveBeenCalled();
});
