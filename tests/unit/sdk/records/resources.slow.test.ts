import { beforeAll, describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { emptyProfile, resourceRecord, type PhrClient } from '#client/sdk';
import { searchChart } from '../../../../dashboard/app/worker/record/search.ts';
import { failureCode, openClinic, registerAndApprove, type Clinic } from '../support/clinic.ts';

const DAY_MS = 86_400_000;
const observation = (
  category: string,
  coding: object,
  effectiveDateTime: unknown,
  valueQuantity: object,
) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [
    { coding: [{ system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: category }] },
  ],
  code: { coding: [{ system: 'http://loinc.org', ...coding }] },
  effectiveDateTime,
  valueQuantity: { system: 'http://unitsofmeasure.org', ...valueQuantity },
});
const hba1c = (date: unknown, value = 6.1) =>
  observation('laboratory', { code: '4548-4', display: 'Hemoglobin A1c' }, date, { value, code: '%' });
const pulse = (value: number) =>
  observation('vital-signs', { code: '8867-4', display: 'Heart rate' }, '2026-11-02', {
    value,
    code: '/min',
  });
const chartOf = (client: PhrClient, patient: Uint8Array) => ({
  client,
  patient,
  options: { signal: new AbortController().signal, onProgress: () => undefined },
});

let clinic: Clinic;
let patient: Uint8Array;
beforeAll(async () => {
  clinic = await openClinic();
  patient = clinic.maria.keys.id;
  await clinic.maria.createResource(hba1c('2019-03-04'));
  await clinic.alice.createResource(hba1c(new Date('2026-10-05T08:00:00Z')), { patient });
  for (const value of [100, 101]) await clinic.maria.createResource(pulse(value));
});

describe('createResource', () => {
  it('files a result so that the doctor’s page finds it by a word of its name', async () => {
    const { hits, similar } = await searchChart(chartOf(clinic.alice, patient), {}, ['hemoglobin']);
    expect(similar).toBeNull();
    const places = hits.map(({ compartment }) => `${compartment.category} ${compartment.period}`);
    expect(places.toSorted()).toEqual(['laboratory 2019-03', 'laboratory 2026-10']);
  });

  const circular: Record<string, unknown> = { resourceType: 'Basic' };
  circular['self'] = circular;
  it.each([
    ['an object with a resourceType', undefined],
    ['an object with a resourceType', JSON.stringify(pulse(60))],
    ['an object with a resourceType', { resourceType: 'observation' }],
    ['entries of a Bundle', { resourceType: 'Bundle' }],
    ['as JSON', circular],
    ['too large', { resourceType: 'Binary', data: 'A'.repeat(17 * 2 ** 20) }],
    ['another patient', { ...pulse(60), subject: { reference: `Patient/${'ab'.repeat(32)}` } }],
  ])('rejects an invalid resource with "%s"', async (message, resource) => {
    await expect(clinic.maria.createResource(resource)).rejects.toThrow(message);
  });

  it.each(['1448-01', '2569-01'])('rejects the month %s, which no search reaches', async (month) => {
    await expect(clinic.maria.createResource(pulse(60), { month })).rejects.toThrow('month must be');
  });

  it('lets only the patient write to a category that has no keys yet', async () => {
    const { alice, maria } = clinic;
    const where = { category: 'study-unused', months: ['all'] };
    expect(await maria.records.canWrite(maria.keys.id, where)).toBe(true);
    expect(await alice.records.canWrite(maria.keys.id, where)).toBe(false);
  });

  it('requires a doctor to name the patient and hold the patient’s keys', async () => {
    const { alice, bob } = clinic;
    await expect(alice.createResource(pulse(60))).rejects.toThrow('patient is required');
    await expect(alice.createResource(pulse(60), { patient: toHex(patient) })).rejects.toThrow('32 bytes');
    expect(await failureCode(bob.createResource(pulse(60), { patient }))).toBe('no-access');
  });
});

describe('searchResources', () => {
  it('returns exactly the resources that match', async () => {
    const { maria, alice } = clinic;
    expect(await maria.searchResources({ text: 'hemoglobin 2019-03-04' })).toMatchObject({
      resources: [hba1c('2019-03-04')],
      hits: [{ writer: patient }],
      complete: true,
    });
    expect((await alice.searchResources({ patient, text: '8867-4>100' })).resources).toEqual([pulse(101)]);
    expect((await maria.searchResources({ type: 'Observation' })).resources).toHaveLength(4);
    expect(await maria.searchResources({ type: 'Condition' })).toEqual({
      resources: [],
      hits: [],
      complete: true,
    });
    expect((await maria.searchResources({ limit: 1 })).complete).toBe(false);
  });

  it('returns only the newest version, and is incomplete if a record is malformed', async () => {
    const zoe = await registerAndApprove(clinic.network, 'zoe', 'patient');
    const first = await zoe.createResource(pulse(600));
    await zoe.createResource(pulse(60), { amends: first });
    expect(await zoe.searchResources()).toMatchObject({ resources: [pulse(60)], complete: true });
    const records = [resourceRecord(pulse(70), { bytes: utf8('{') })];
    await zoe.records.upload({ patient: zoe.keys.id, records });
    expect(await zoe.searchResources()).toMatchObject({ resources: [pulse(60)], complete: false });
  });

  it.each([
    ['a query has only', { code: '4548-4' }],
    ['a query has only', 'Observation'],
    ['either patient or grant', { patient: new Uint8Array(32), grant: new Uint8Array(32) }],
    ['resource type', { type: 'lab results' }],
    ['nothing to search for', { text: '?' }],
    ['cannot be searched by range', { text: '4548-4>=6' }],
    ['CATEGORIES', { categories: ['labs'] }],
    ['YYYY-MM', { months: ['2026-13'] }],
    ['YYYY-MM', { months: [] }],
    ['positive integer', { limit: 0 }],
  ])('rejects an invalid query with "%s"', async (message, query) => {
    await expect(clinic.maria.searchResources(query)).rejects.toThrow(message);
  });
});

it.each(['upload', 'uploadOnce'])('records.%s reports a missing or malformed patient', async (method) => {
  const { maria } = clinic;
  for (const wrong of [undefined, 'ab'.repeat(32), new Uint8Array(31)])
    await expect(maria.records[method]({ patient: wrong, records: [] })).rejects.toThrow(
      'patient must be an id',
    );
});

it.each(['Flag', 'Observation'])(
  'a wordy %s keeps its writer’s keywords in every slot that filing adds',
  async (resourceType) => {
    const { maria } = await openClinic();
    const text = Array.from({ length: 35 }, (_, i) => `word${'abcdefg'[i % 7]}${'hijkl'[i % 5]}`).join(' ');
    const keywords = ['myapp', 'case:17'];
    const record = resourceRecord({ resourceType, status: 'active', code: { text } }, { keywords });
    await maria.records.upload({ patient: maria.keys.id, records: [record] });
    const { hits } = await maria.records.search({ patient: maria.keys.id, categories: ['other'], keywords });
    expect(hits).toHaveLength(1);
    expect((await maria.searchResources({ text: 'wordgl' })).resources).toHaveLength(1);
  },
);

describe('a grant without months and purpose', () => {
  const init = () => ({
    patient,
    delegate: clinic.bob.keys.id,
    categories: ['laboratory'],
    expiresAtMs: clinic.network.timeMs + DAY_MS,
  });

  it('shares all records of its categories for treatment, and no others', async () => {
    const { alice, bob } = clinic;
    const { grant } = await alice.sharing.grant(init());
    expect((await bob.sharing.open(grant)).terms.purpose).toBe('TREAT');
    const { resources, complete } = await bob.searchResources({ grant });
    expect(resources).toHaveLength(2);
    expect(resources).toContainEqual(hba1c('2019-03-04'));
    expect(complete).toBe(true);
    expect(await failureCode(bob.searchResources({ grant, categories: ['vital-signs'] }))).toBe('no-access');
  });

  it.each([
    ['laboratory', 'AllergyIntolerance', 'not-shared'],
    ['laboratory', 'MedicationRequest', 'not-shared'],
    ['allergy', 'Observation', 'not-shared'],
    ['allergy', 'AllergyIntolerance', undefined],
    ['laboratory', 'Observation', undefined],
    ['laboratory', 'DiagnosticReport', undefined],
  ])('a grant of %s makes a search for %s report the gap %s', async (category, type, expected) => {
    const { grant } = await clinic.alice.sharing.grant({ ...init(), categories: [category] });
    const { complete, gap } = await clinic.bob.searchResources({ grant, type });
    expect({ complete, gap }).toEqual({ complete: expected === undefined, gap: expected });
  });

  it('requires known categories and an end date', async () => {
    const { grant } = clinic.maria.sharing;
    await expect(grant({ ...init(), categories: ['labs'] })).rejects.toThrow(/CATEGORIES.*laboratory/);
    await expect(grant({ ...init(), expiresAtMs: new Date() })).rejects.toThrow('expiresAtMs');
  });
});

describe('accepting a doctor', () => {
  it.each([
    [{ writeName: true }, [[{ use: 'official', family: 'Keller', given: ['Pia'] }]]],
    [{}, []],
  ])(
    'accepting with %o shares the expected names with the doctor, even when repeated',
    async (options, names) => {
      const { network, alice, administrators } = clinic;
      const pia = network.client(network.person(`pia ${names.length}`));
      const profile = { ...emptyProfile, given: 'Pia', family: 'Keller' };
      await pia.people.register({ role: 'patient', home: pia.nodeId, profile });
      await administrators[0]!.people.approve(pia.keys.id);
      await administrators[0]!.care.assign(pia.keys.id, alice.keys.id);
      await pia.care.acceptAssignment(alice.keys.id, options);
      await pia.care.acceptAssignment(alice.keys.id, options);
      const { resources } = await alice.searchResources({ patient: pia.keys.id, type: 'Patient' });
      expect(resources.map(({ name }) => name)).toEqual(names);
    },
  );
});
