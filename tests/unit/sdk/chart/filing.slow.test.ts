import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { clinicalMonthOf, filingMonthOf } from '#client/clinical';
import { noteRecords, resourceRecord } from '#client/sdk';
import { openClinic } from '../support/clinic.ts';
import { NETWORK_START_MS } from '../support/fake-network.ts';
import { DAY_MS, wait } from '../support/region.ts';

const status = (code) => ({ clinicalStatus: { coding: [{ code }] } });
const allergy = (more = {}) => ({
  resourceType: 'AllergyIntolerance',
  code: { text: 'Penicillin' },
  onsetDateTime: '2010-05',
  ...more,
});
const warfarin = (more = {}) => ({
  resourceType: 'MedicationRequest',
  id: 'rx1',
  status: 'active',
  intent: 'order',
  medicationCodeableConcept: { text: 'Warfarin' },
  authoredOn: '2010-05-03',
  ...more,
});
const potassium = (effectiveDateTime, more = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ code: 'laboratory' }] }],
  code: { coding: [{ system: 'http://loinc.org', code: '2823-3', display: 'Potassium' }] },
  effectiveDateTime,
  ...more,
});
const version = (n) => ({ meta: { versionId: String(n) } });
const imported = (resource, init = {}) => ({
  ...resourceRecord(resource, init),
  origin: {
    server: 'https://portal.example/fhir',
    fullUrl: `https://portal.example/fhir/${resource.resourceType}/${resource.id}`,
  },
});

describe('the filing rule', () => {
  const condition = (more) => allergy({ resourceType: 'Condition', ...more });
  it.each([
    ['an allergy without a status', allergy(), '2026-11'],
    ['an undated allergy', allergy({ onsetDateTime: undefined }), '2026-11'],
    ['a resolved allergy', allergy(status('resolved')), '2010-05'],
    ['a cancer in remission', condition(status('remission')), '2026-11'],
    ['a condition that has abated', condition({ abatementDateTime: '2011' }), '2010-05'],
    ['a refuted condition', condition({ verificationStatus: { coding: [{ code: 'refuted' }] } }), '2010-05'],
    ['a result in the last year that is searched', potassium('2036-12-01'), '2036-12'],
    ['a result with a mistyped year', potassium('2062-11-01'), 'all'],
    ['a result with a placeholder date', potassium('0001-01-01'), 'all'],
    ['an active prescription', warfarin(), '2026-11'],
    ['a DSTU2 prescription', warfarin({ resourceType: 'MedicationOrder' }), '2026-11'],
    ['a paused prescription', warfarin({ status: 'on-hold' }), '2026-11'],
    ['a prescription of unknown status', warfarin({ status: 'unknown' }), '2026-11'],
    ['an order not to give a drug', warfarin({ doNotPerform: true }), '2026-11'],
    ...['stopped', 'completed', 'cancelled', 'entered-in-error'].map((one) => [
      `a prescription that is ${one}`,
      warfarin({ status: one }),
      '2010-05',
    ]),
    ['a result', potassium('2010-05-03'), '2010-05'],
    ['a message', { resourceType: 'Communication', sent: '2026-10-03T10:00:00Z' }, '2026-10'],
  ])('files %s', (_, resource, month) => {
    expect(filingMonthOf(resource, { nowMs: NETWORK_START_MS })).toBe(month);
  });

  it('files an entry that has just ended under today’s date, unless it is imported', () => {
    const resolved = allergy({ ...status('resolved'), recordedDate: '2026-11-22' });
    expect(filingMonthOf(resolved, { nowMs: NETWORK_START_MS })).toBe('2026-11');
    expect(filingMonthOf(resolved, { nowMs: NETWORK_START_MS, isImported: true })).toBe('2010-05');
  });
});

describe('filing in a chart', () => {
  let network, maria, alice, bob, patient;
  beforeEach(async () => {
    ({ network, maria, alice, bob } = await openClinic());
    patient = maria.keys.id;
    vi.spyOn(Date, 'now').mockImplementation(() => network.timeMs);
  });
  afterEach(() => vi.restoreAllMocks());

  const share = async (categories, months) => {
    const expiresAtMs = network.timeMs + 900 * DAY_MS;
    const { grant } = await maria.sharing.grant({
      patient,
      delegate: bob.keys.id,
      categories,
      months,
      expiresAtMs,
    });
    return bob.chart({ grant });
  };
  const read = async (chart, field, query = {}) =>
    (await chart.search(query)).entries.map(({ resource }) => resource[field]);
  const importAll = (client, ...records) => client.records.uploadOnce({ patient, records });

  it('uses an explicit month, and finds an entry by its clinical date wherever it is filed', async () => {
    const shared = await share(['allergy'], ['2026-11']);
    await maria.chart().create(allergy({ id: 'chosen' }), { month: '2010-05' });
    await maria.records.upload({
      patient,
      records: [{ ...resourceRecord(allergy({ id: 'changed' })), month: '2010-05' }],
    });
    await maria.chart().create(allergy({ id: 'derived' }));
    expect(await read(shared, 'id')).toEqual(['derived']);
    expect(await read(maria.chart(), 'id', { text: '2010-05' })).toHaveLength(3);
    await expect(maria.chart().create(allergy(), { month: 'May' })).rejects.toThrow('month must be');
  });

  it('files an entry that was queued offline under the month in which it arrives', async () => {
    const record = resourceRecord(allergy({ id: 'late' }));
    wait(network, 20 * DAY_MS);
    const shared = await share(['allergy'], ['2026-12']);
    await alice.outbox.save({ patient, records: [record] });
    expect(await read(shared, 'id')).toEqual(['late']);
  });

  it('makes every correction visible to readers of the first version and readers of the current month', async () => {
    const chart = alice.chart({ patient });
    let written = await chart.create(warfarin(), { month: '2010-05' });
    const first = await share(['medication'], ['2010-05']);
    for (let dose = 1; dose <= 6; dose += 1) {
      const present = await share(['medication'], [new Date(network.timeMs).toISOString().slice(0, 7)]);
      written = await chart.update(written, warfarin({ note: dose }));
      for (const reader of [first, present, network.client(maria.keys).chart()])
        expect(await read(reader, 'note', { text: 'warfarin' })).toEqual([dose]);
      wait(network, 31 * DAY_MS);
    }
    const { entries, complete } = await first.history(written);
    expect([entries.map(({ resource }) => resource.note), complete]).toEqual([
      [6, 5, 4, 3, 2, 1, undefined],
      true,
    ]);
  });

  it('shares the drug that an active prescription refers to, but not the drug of a stopped prescription', async () => {
    const shared = await share(['medication'], ['2026-11']);
    const prescribed = (state) => [
      { resourceType: 'Medication', id: state, code: { text: `Drug ${state}` } },
      warfarin({
        id: state,
        status: state,
        medicationCodeableConcept: undefined,
        medicationReference: { reference: `Medication/${state}` },
      }),
    ];
    await importAll(maria, ...['active', 'stopped'].flatMap(prescribed).map((one) => imported(one)));
    expect(await read(shared, 'code', { type: 'Medication' })).toEqual([{ text: 'Drug active' }]);
  });

  it('keeps a result visible to its readers when its date and category are corrected', async () => {
    const amends = await alice.createResource(potassium('2019-03-01', { category: undefined }), { patient });
    const [before, after] = [await share(['other'], ['2019-03']), await share(['laboratory'], ['2020-03'])];
    await alice.createResource(potassium('2020-03-01'), { patient, amends });
    for (const reader of [before, after])
      expect(await read(reader, 'effectiveDateTime')).toEqual(['2020-03-01']);
    expect(
      await read(network.client(maria.keys).chart(), 'effectiveDateTime', { categories: ['laboratory'] }),
    ).toEqual(['2020-03-01']);
  });

  it('tells a delegate about a correction that was filed outside the share', async () => {
    const written = await maria.chart().create(potassium('2019-03-01'));
    const shared = await share(['laboratory'], ['2019-03']);
    await maria.chart().update(written, potassium('2020-03-01'), { month: '2020-03' });
    expect(await shared.search()).toMatchObject({
      entries: [],
      complete: false,
      missing: [{ reason: 'replaced', records: [{ recordId: written.recordId }] }],
    });
  });

  it('keeps study labels when another is added, and through a correction by somebody else', async () => {
    await maria.chart().create(potassium('2026-11-01'), { labels: ['study-one'] });
    const [amends] = await maria.records.label((await maria.searchResources({ type: 'Observation' })).hits, [
      'study-two',
    ]);
    const studies = [await share(['study-one'], ['2026-11']), await share(['study-two'], ['2026-11'])];
    await alice.createResource(potassium('2026-11-01', { status: 'corrected' }), { patient, amends });
    for (const study of studies) expect(await read(study, 'status')).toEqual(['corrected']);
  });

  const [active, stopped] = [warfarin(version(1)), warfarin({ ...version(2), status: 'stopped' })];
  it.each([
    ['after', [[active], [stopped]], ['stopped']],
    ['before', [[stopped], [active]], []],
    ['with', [[active, stopped]], []],
  ])(
    'never shows a prescription as active if its discontinuation is imported %s it',
    async (_, files, seen) => {
      const shared = await share(['medication'], ['2026-11', '2026-12']);
      for (const file of files) {
        await importAll(maria, ...file.map((one) => imported(one)));
        wait(network, 20 * DAY_MS);
      }
      expect(await read(shared, 'status')).toEqual(seen);
      expect(await read(maria.chart(), 'status', { type: 'MedicationRequest' })).toEqual(['stopped']);
    },
  );

  it('does not return a superseded imported version, even if no other version matches the search', async () => {
    const named = (text, n) => imported(warfarin({ ...version(n), medicationCodeableConcept: { text } }));
    const result = (text, n) =>
      imported(potassium('2020-03-01', { ...version(n), id: 'k', valueCodeableConcept: { text } }));
    await importAll(maria, named('Mistaken', 1), result('Mistaken', 1));
    expect(await read(maria.chart(), 'id', { text: 'mistaken' })).toHaveLength(2);
    await importAll(maria, named('Right', 2), result('Right', 2));
    expect(await read(maria.chart(), 'id', { text: 'mistaken' })).toEqual([]);
    for (const entry of (await maria.chart().search({ text: 'right' })).entries)
      expect(
        (await maria.chart().history(entry)).entries.map(({ resource }) => resource.meta.versionId),
      ).toEqual(['2', '1']);
  });

  it.each([
    ['this release', () => ({})],
    ['an earlier release', (resource) => ({ month: clinicalMonthOf(resource) })],
  ])(
    'finds entries imported by %s months later, after a key change and as a different writer',
    async (_, filing) => {
      const file = [
        active,
        allergy({ id: 'a' }),
        { resourceType: 'Communication', id: 'c', sent: '2020-01-01' },
      ];
      await importAll(maria, ...file.map((one) => imported(one, filing(one))));
      await share(['allergy'], ['2026-11']);
      await maria.sharing.revoke((await bob.sharing.received())[0].id);
      wait(network, 100 * DAY_MS);
      for (const writer of [maria, alice])
        expect(await importAll(writer, ...file.map((one) => imported(one)))).toEqual({
          uploaded: [],
          anchored: 3,
        });
    },
  );

  it('serves nothing from its cache after an erasure or a revocation', async () => {
    const [one] = [
      await maria.chart().create(allergy({ id: 'one' })),
      await maria.chart().create(allergy({ id: 'two' })),
    ];
    const [shared, inCare] = [await share(['allergy'], ['2026-11']), alice.chart({ patient })];
    for (const chart of [shared, inCare])
      expect(await read(chart, 'id', { categories: ['allergy'] })).toHaveLength(2);
    await maria.erasure.erase(patient, [one.recordId]);
    await expect(inCare.records.get(one.recordId)).rejects.toMatchObject({ code: 'not-found' });
    expect(await read(shared, 'id')).toEqual(['two']);
    expect(shared.records.opened.size).toBe(1);
    await maria.sharing.revoke((await bob.sharing.received())[0].id);
    await expect(shared.search()).rejects.toMatchObject({ code: 'no-access' });
    expect(shared.records.opened.size).toBe(0);
  });
});

it('finds entries and documents that are dated outside the years that searches cover', async () => {
  const chart = (await openClinic()).maria.chart();
  await chart.create(potassium('2569-01-02'));
  for (const isFile of [true, false])
    await chart.addDocument(new File(['Dear colleague'], 'letter.txt'), { date: '1448-01-02', isFile });
  expect((await chart.search({ text: 'potassium' })).entries).toHaveLength(1);
  expect((await chart.search({ text: 'letter' })).entries).toHaveLength(2);
});

it('keeps a note with a mistyped year out of the emergency summary’s compartment', () => {
  const id = new Uint8Array(32);
  const note = { patient: id, title: 'Visit', text: 'Seen', date: '1026-01-02', isSummaryScope: true };
  expect(noteRecords({ keys: { id } }, note).map(({ month }) => month)).not.toContain('all');
});
