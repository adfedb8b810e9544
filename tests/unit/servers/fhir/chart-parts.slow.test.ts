/** An institution's server opens only a part of a chart for most requests, and answers as the whole chart would. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { fromHex, toHex, utf8 } from '#crypto';
import { EarlierRecords } from '#client/clinical';
import { ChartCache } from '../../../../servers/fhir/account/chart-cache.ts';
import { fc, SEED } from '../../../seeded.ts';
import { byTier } from '../../../tier.ts';
import { adt, hour, message, msh, obr, obx, pid, potassium } from '../hl7/messages.ts';
import { openHospital, type Hospital } from './hospital.ts';
import { fhirUploadRecord, responseResources, type FhirTestResponse } from './router-fixture.ts';
import { postEntry, putEntry, to, type SentResource } from './ward.ts';

let hospital: Hospital, server: Awaited<ReturnType<Hospital['start']>>;

beforeAll(async () => {
  hospital = await openHospital();
  server = await hospital.start();
}, 180_000);
afterEach(() => void vi.restoreAllMocks());
afterAll(() => server.router.close());

const original = Object.getOwnPropertyDescriptor(ChartCache.prototype, 'read')?.value as ChartCache['read'];

/** Runs requests on whole charts, or else as if none were in memory. @returns also whether a whole one was needed */
async function on<T>(extent: 'whole' | 'part', run: () => Promise<T>): Promise<[T, boolean]> {
  let isWhole = false;
  const spy = vi.spyOn(ChartCache.prototype, 'read').mockImplementation(async function (
    this: ChartCache,
    options,
  ) {
    const reading = await original.call(this, options);
    const whole: typeof reading.whole = (given) => {
      isWhole = true;
      return reading.whole(given);
    };
    return { ...reading, whole, isBuilt: extent === 'whole' };
  });
  return [await run().finally(() => spy.mockRestore()), isWhole];
}

type Opened = Promise<{ resource: Uint8Array }[]>;
const decoder = new TextDecoder();
const uuid = (n: number): string => `00000000-0000-4000-8000-${String(n).padStart(12, '0')}`;
const CODES = ['2951-2', '2823-3', '718-7'];
const lab = (subject: string, n: number, more = {}): SentResource => ({
  resourceType: 'Observation',
  status: 'final',
  category: [
    {
      coding: [{ system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' }],
    },
  ],
  code: { coding: [{ system: 'http://loinc.org', code: CODES[n % CODES.length] }] },
  subject: to(subject),
  effectiveDateTime: `2020-01-${10 + (n % 9)}T08:00:00Z`,
  valueString: `Value ${n}`,
  ...more,
});
const visit = (subject: string, more = {}): SentResource => ({
  resourceType: 'Encounter',
  status: 'finished',
  class: { code: 'AMB' },
  subject: to(subject),
  ...more,
});

/** A file with one visit. Files share ids, so they replace each other, clash, or refer to what they lack. */
function exportFile(given: string, n: number, results = 2): Uint8Array {
  const [isUuid, base] = [n % 2 === 0, n % 3 === 0 ? 'https://east.example/fhir/' : undefined];
  const idOf = (i: number): string => (isUuid ? uuid(i) : String(i));
  const nameOf = (type: string, i: number): string => (isUuid ? `urn:uuid:${uuid(i)}` : `${type}/${i}`);
  const [subject, encounter] = [nameOf('Patient', 100), to(nameOf('Encounter', n % 5 === 4 ? 9 : 1))];
  const name = [{ family: 'Lind', given: [given] }];
  const resources: SentResource[] = [
    { resourceType: 'Patient', id: idOf(100), name, birthDate: '1970-02-02' },
    visit(subject, { id: idOf(1), meta: { versionId: String(n + 1) } }),
    ...Array.from({ length: results }, (_, i) =>
      lab(subject, n + i, { id: idOf(200 + i + (n % 2)), meta: { versionId: String(n + 1) }, encounter }),
    ),
  ];
  const entry = resources.map((resource) => ({
    fullUrl: isUuid ? `urn:uuid:${resource.id}` : base && `${base}${resource.resourceType}/${resource.id}`,
    resource,
  }));
  return utf8(JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }));
}

const KINDS = ['import', 'type', 'create', 'put', 'link', 'update', 'delete', 'withhold', 'repeat'] as const;
const steps = fc.array(fc.tuple(fc.constantFrom(...KINDS), fc.nat(11)), { minLength: 9, maxLength: 12 });

/** A bundle has its own id, time and block, and its links have a cursor. */
const comparable = ({ status, body, text }: FhirTestResponse): unknown =>
  body.resourceType === 'Bundle'
    ? [status, body.total, body.meta.tag?.[0]?.code, body.entry]
    : [status, body, text];

it.each((await fc.sample(steps, { numRuns: byTier(1, 24), seed: SEED })).map((plan, i) => ({ plan, i })))(
  'answers from a part of generated chart $i as from the whole',
  async ({ plan, i }) => {
    const given = `Gen${'abcdefghijklmnopqrstuvwxyz'[i]}`;
    const { id: patient, reference } = await hospital.admit(given);
    const chart = hospital.consultant.chart({ patient });
    await chart.import(exportFile(given, i));
    const pick = async (type: string, n: number): Promise<SentResource> => {
      const [found] = await on('whole', () => server.get(`${type}?patient=${reference}`));
      const all = responseResources(found);
      return { ...(all[n % all.length] ?? { resourceType: type }) };
    };
    /** What a part has planned is what the whole chart would plan, so sending it again changes nothing. */
    const write = async (send: () => Promise<FhirTestResponse>): Promise<void> => {
      const [first] = await on('part', send);
      const [again] = await on('whole', send);
      expect([again.status, again.body]).toEqual([first.status === 201 ? 200 : first.status, first.body]);
    };
    let parts = 0;
    for (const [step, [kind, n]] of plan.entries()) {
      const [result, stay] = [await pick('Observation', n), await pick('Encounter', n)];
      const encounter = to(`Encounter/${stay.id}`);
      const identifier = [{ system: 'urn:lab', value: `${i}-${n % 3}` }];
      const actions = {
        import: () => chart.import(exportFile(given, n)),
        type: () => {
          const typed = lab(reference, n, { id: uuid(200 + n), encounter: to(`urn:uuid:${uuid(1)}`) });
          return hospital.consultant.records.upload({ patient, records: [fhirUploadRecord(typed)] });
        },
        create: () => write(() => server.post(lab(reference, n, { encounter, identifier }))),
        put: () => write(() => server.put(lab(reference, step, { id: `own-${i}-${n % 2}`, encounter }))),
        link: () =>
          server.transaction(
            postEntry(visit(reference, { priority: { text: `Step ${step}` } }), 'urn:uuid:visit'),
            postEntry(lab(reference, n, { encounter: to('urn:uuid:visit') })),
          ),
        update: () => write(() => server.put({ ...lab(reference, n + 1), id: result.id ?? 'none' })),
        delete: () => server.call('DELETE', `Observation/${result.id}`),
        withhold: () => chart.withhold(fromHex(result.id ?? '')).catch(() => undefined),
        repeat: () =>
          write(() =>
            server.put(lab(reference, step, { identifier }), `Observation?identifier=${i}-${n % 3}`),
          ),
      };
      if (kind !== 'withhold' || result.id?.length === 64) await actions[kind]();
      const searches = [
        `code=${CODES[n % 3]}`,
        `code:not=${CODES[0]}&date=ge2020-01-13&_sort=date&_count=2`,
        `identifier=urn:lab|${i}-${n % 3}`,
        `encounter=${stay.id}`,
      ];
      for (const address of [
        ...searches.map((search) => `Observation?patient=${reference}&${search}`),
        `${reference}/Encounter`,
        `Observation/${result.id}`,
        reference,
      ]) {
        const [whole] = await on('whole', () => server.get(address));
        const [part, isWhole] = await on('part', () => server.get(address));
        expect(comparable(part), `${kind} ${n}: ${address}`).toEqual(comparable(whole));
        parts += Number(!isWhole);
      }
    }
    expect(parts).toBeGreaterThan(plan.length * 5);
    expect(hospital.failures).toEqual([]);
  },
);

const chartsOf = Object.getOwnPropertyDescriptor(EarlierRecords.prototype, 'charts')
  ?.value as EarlierRecords['charts'];

/** Makes HL7 imports open all earlier results. */
const openAllResults = () =>
  vi.spyOn(EarlierRecords.prototype, 'charts').mockImplementation(function (this: EarlierRecords, rehearse) {
    return chartsOf.call(this, (copy) => Object.assign(rehearse(copy), { isWholeChart: true }));
  });

const sender = pid('Ann', { 7: '19700202' });
/** One of three orders, each from its own month. */
const orderOf = (n: number) => ({ 3: `A${n % 3}`, 7: hour(-900 * (n % 3)) });
const HL7_MESSAGES = {
  result: (at: number, n: number) => potassium(at, n < 4 ? 'P' : 'F', `4.${n}`, orderOf(n), sender),
  late: (_: number, n: number) => potassium(9, 'P', '3.9', orderOf(n), sender),
  correction: (at: number, n: number) => potassium(at, 'C', '5', { ...orderOf(n), 7: hour(-20 * n) }, sender),
  withdrawal: (at: number, n: number) => potassium(at, 'W', '5', orderOf(n), sender),
  statusOnly: (at: number, n: number) => potassium(at, 'U', '', orderOf(n), sender),
  other: (at: number) => potassium(at, 'F', '4', { 3: `B${at}` }, sender),
  restricted: (at: number, n: number) =>
    message(msh({ 7: hour(at), 8: 'R', 10: `S${at}` }), sender, obr(orderOf(n)), obx()),
  visit: (at: number, n: number) => adt(at, n % 2 ? 'A01' : 'A03', sender, `AL1|1||Drug ${n % 2}`),
  visitResult: (at: number, n: number) => adt(at, 'A08', sender, obr(orderOf(n)), obx({ 5: '3.6', 11: 'C' })),
};
const hl7Steps = fc.array(
  fc.tuple(fc.constantFrom(...Object.values(HL7_MESSAGES)), fc.nat(11), fc.constantFrom(0, 0, 0, 1, 2)),
  { minLength: 8, maxLength: 10 },
);

it.each((await fc.sample(hl7Steps, { numRuns: byTier(1, 24), seed: SEED })).map((plan, i) => ({ plan, i })))(
  'imports the HL7 files of generated chart $i into a part as into the whole',
  async ({ plan, i }) => {
    const importAll = async (name: string): Promise<unknown[]> => {
      const { id: patient } = await hospital.admit('Ann', `${name}${i}`);
      const chart = hospital.consultant.chart({ patient });
      const texts = [0, 1].map((n) => HL7_MESSAGES.result(10, n));
      const outcomes: unknown[] = [];
      const importFiles = async (...some: string[]): Promise<void> => {
        const files = some.map((text, n) => ({ path: `${n}.hl7`, file: new File([text], `${n}.hl7`) }));
        const { stored, alreadyPresent, skipped } = await chart.import({ files }, { zone: 'UTC' });
        const { entries } = await chart.search({ categories: ['laboratory', 'encounter', 'allergy'] });
        const own = entries.filter(({ resource }) => resource.resourceType !== 'Patient');
        outcomes.push([stored, alreadyPresent, skipped, new Set(own.map(({ resource }) => resource))]);
      };
      await importFiles(...texts);
      for (const [step, [make, n, variant]] of plan.entries()) {
        texts.push(make(11 + step, n));
        // A new order comes first in a folder, so that the part grows after it. Or an earlier file is repeated.
        const before = [[], [HL7_MESSAGES.other(40 + step)], [texts[n % texts.length] ?? '']][variant] ?? [];
        await importFiles(...before, ...texts.slice(-1));
      }
      return outcomes;
    };
    const inParts = await importAll('Part');
    openAllResults();
    expect(inParts).toEqual(await importAll('Whole'));
  },
);

it('opens no earlier result of another month for the import of a new order', async () => {
  const { id: patient } = await hospital.admit('Ann');
  const earlier = Array.from({ length: 12 }, (_, n) =>
    potassium(9, 'F', '4', { 3: `A${n}`, 7: hour(-900 * (n + 1)) }, sender),
  );
  const openedBy = async (text: string): Promise<string[]> => {
    const client = hospital.network.clientOver(hospital.consultant.keys, hospital.network.fetchOf(1), 1);
    const chart = client.chart({ patient });
    const open = vi.spyOn(chart.records, 'openReadable');
    await chart.import(utf8(text), { zone: 'UTC' });
    const records = (await Promise.all(open.mock.results.map(({ value }) => value as Opened))).flat();
    return records.flatMap(
      ({ resource }) => /"resourceType":"(Obs|Doc)/.exec(decoder.decode(resource))?.[1] ?? [],
    );
  };
  await openedBy(message(...earlier));
  expect(await openedBy(potassium(10, 'F', '4', { 3: 'NEW' }, sender))).toEqual([]);
  expect(await openedBy(potassium(11, 'C', '5', { 3: 'NEW' }, sender))).toHaveLength(2 * 13);
});

it('opens only what a search finds, and what a write refers to', async () => {
  const { id: patient, reference } = await hospital.admit('Long');
  await hospital.consultant.chart({ patient }).import(exportFile('Long', 0, 30));
  const [stay] = responseResources(await server.get(`${reference}/Encounter`));
  const encounter = to(`Encounter/${stay?.id}`);
  const openedBy = async (request: () => Promise<FhirTestResponse>): Promise<number> => {
    const open = vi.spyOn(ChartCache.prototype, 'view');
    const [{ status }, isWhole] = await on('part', async () => {
      const answer = await request();
      await server.get(reference);
      return answer;
    });
    expect([status < 300, isWhole, open.mock.calls]).toEqual([true, false, []]);
    return status;
  };
  await openedBy(() => server.get(`Observation?patient=${reference}&code=${CODES[0]}`));
  expect(await openedBy(() => server.post(lab(reference, 1, { encounter })))).toBe(201);
  expect(await openedBy(() => server.post(lab(reference, 1, { encounter })))).toBe(200);
  await openedBy(() => server.transaction(putEntry(lab(reference, 2, { id: 'long', encounter }))));
  await openedBy(() => server.put(lab(reference, 3, { id: 'long', encounter })));
  await openedBy(() => server.call('DELETE', 'Observation/long'));
});

it('shows a correction that makes a result look like a namesake with a higher version', async () => {
  const { id: patient, reference } = await hospital.admit('Namesake');
  const chart = hospital.consultant.chart({ patient });
  for (const n of [1, 11]) await chart.import(exportFile('Namesake', n, 1));
  const served = async () => responseResources(await server.get(`Observation?patient=${reference}`));
  const id = (await served()).find(({ valueString }) => valueString === 'Value 1')?.id;
  expect(await server.put(lab(reference, 11, { id, valueString: 'New' }))).toMatchObject({ status: 200 });
  const { entries } = await chart.search({ categories: ['laboratory'] });
  for (const all of [await served(), entries.map(({ resource }) => resource)])
    expect(new Set(all.map(({ valueString }) => valueString))).toEqual(new Set(['New', 'Value 11']));
});

it("finds a patient's correction by the status with which it is served", async () => {
  const { consultant, ward } = hospital;
  const maria = await hospital.join('maria', 'patient', 0);
  const patient = maria.keys.id;
  await maria.carePeriods.open({ patient, team: ward });
  const system = 'http://terminology.hl7.org/CodeSystem/allergyintolerance-verification';
  const allergy = {
    resourceType: 'AllergyIntolerance',
    code: { text: 'Latex' },
    verificationStatus: { coding: [{ system, code: 'confirmed' }] },
  };
  const { recordId } = await consultant.chart({ patient }).create(allergy);
  await maria.chart().update(recordId, { ...allergy, code: { text: 'Rubber' } });
  for (const search of [`patient=${toHex(patient)}&`, '']) {
    const address = `AllergyIntolerance?${search}verification-status=unconfirmed`;
    const [found] = await on('part', () => server.get(address));
    expect(responseResources(found), address).toMatchObject([{ code: { text: 'Rubber' } }]);
  }
});

it('still knows the latest writes to a chart after a restart', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'phr-chart-parts-'));
  const start = (): ReturnType<Hospital['start']> => hospital.start(join(directory, 'index.sqlite'));
  const { reference } = await hospital.admit('Again');
  const search = `Observation?patient=${reference}&code=${CODES[0]}`;
  const first = await start();
  for (const [id, n] of [
    ['kept', 0],
    ['changed', 1],
    ['changed', 3],
  ] as const)
    await first.put(lab(reference, n, { id }));
  // `on` also sees the indexing of other patients and by other servers, so none may be left.
  for (const one of [first, server]) {
    await one.get(search);
    await one.repository.account.settle();
  }
  await first.router.close();
  const second = await start();
  const [found, isWhole] = await on('part', () => second.get(search));
  await second.router.close();
  rmSync(directory, { recursive: true });
  expect([
    responseResources(found)
      .map(({ id }) => id)
      .toSorted(),
    isWhole,
  ]).toEqual([['changed', 'kept'], false]);
});

it('serves other patients while a long chart is being indexed, and written to', async () => {
  const other = await hospital.admit('Other');
  await server.get(other.reference);
  const { gp, practice, dayNurse, ward } = hospital;
  const profile = { family: 'Lind', given: 'Slow', birthDate: '1970-02-02', number: 'Slow' };
  const { patient, card } = await gp.cards.enrol({ profile, team: practice, emergency: false });
  const subject = `Patient/${toHex(patient)}`;
  const records = Array.from({ length: 64 }, (_, n) => fhirUploadRecord(lab(subject, n)));
  await gp.records.upload({ patient, records });
  const gate = Promise.withResolvers<void>();
  const openAvailable = server.client.records.openAvailable.bind(server.client.records);
  vi.spyOn(server.client.records, 'openAvailable').mockImplementation(async (hits, options) => {
    if (hits.length >= records.length) await gate.promise;
    return await openAvailable(hits, options);
  });
  // A poll during the admission would find her before her keys, and rightly call searches incomplete.
  const admitted = dayNurse.carePeriods.admit({ card, team: ward });
  const listChanged = server.client.changes.patients.bind(server.client.changes);
  vi.spyOn(server.client.changes, 'patients').mockImplementation(async (...given) => {
    await admitted;
    return await listChanged(...given);
  });
  await admitted;
  try {
    const complete = { total: 1, meta: { tag: [{ code: 'complete' }] } };
    expect((await server.get('Patient?identifier=Other')).body).toMatchObject(complete);
    for (const n of [1, 2]) {
      await gp.records.upload({ patient, records: [fhirUploadRecord(lab(subject, records.length + n))] });
      expect((await server.get('Patient?identifier=Other')).body).toMatchObject(complete);
    }
    expect(await server.put(lab(other.reference, 1, { id: 'meanwhile' }))).toMatchObject({ status: 201 });
    expect(await server.get('Observation/meanwhile')).toMatchObject({ status: 200 });
    const waiting = [server.total('Patient?identifier=Slow'), server.total(`${subject}/Observation`)];
    gate.resolve();
    expect(await Promise.all(waiting)).toEqual([1, records.length + 2]);
  } finally {
    gate.resolve();
  }
});
