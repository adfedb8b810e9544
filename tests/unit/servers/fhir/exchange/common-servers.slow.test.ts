/** The pull against what common servers do, as far as the doctor's chart and worklist. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { fromHex } from '#crypto';
import { at } from '#client/clinical';
import { FhirServer, pullExport, PullState, RemoteServer } from '#servers/fhir';
import { responseResources } from '../router-fixture.ts';
import { openWard, person, result, to, type SentResource, type Ward } from '../ward.ts';
import { LiveSource } from './live-source.ts';

const TOKEN = 'a-token-of-a-test-that-is-long-enough-0123';
const MARK = 'no longer at the source';

let ward: Ward;
let server: FhirServer;
let ours: string;
let serial = 0;

const pass = (ms: number): void => void (ward.network.timeMs += ms);
const status = (code: number): Response => new Response(null, { status: code });

beforeAll(async () => {
  ward = await openWard();
  vi.spyOn(Date, 'now').mockImplementation(() => ward.network.timeMs);
  server = new FhirServer({ router: ward.router, port: 0, token: TOKEN, clients: [], onFailure: () => {} });
  ours = `http://127.0.0.1:${await server.start()}/fhir`;
});
afterAll(async () => {
  await server.stop();
  await ward.router.close();
  vi.restoreAllMocks();
});

const potassium = (): SentResource =>
  result('Patient/p', 'Potassium', {
    id: 'k',
    category: [
      {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' },
        ],
      },
    ],
    code: { coding: [{ system: 'http://loinc.org', code: '2823-3' }] },
    effectiveDateTime: new Date(Date.now()).toISOString(),
    valueQuantity: { value: 7.2, unit: 'mmol/L', system: 'http://unitsofmeasure.org', code: 'mmol/L' },
  });

const warfarin = (more = {}): SentResource => ({
  resourceType: 'MedicationRequest',
  id: 'w',
  status: 'active',
  intent: 'order',
  subject: to('Patient/p'),
  medicationCodeableConcept: { text: 'Warfarin' },
  dosageInstruction: [{ text: '5 mg daily' }],
  ...more,
});

const married = (patient: SentResource) => ({
  name: [{ family: 'Bianchi', given: at(patient, 'name', 'given') }],
});

/** A new patient, who has been pulled once with these resources. */
async function openFeed(...resources: SentResource[]) {
  serial += 1;
  const details = person(`Maria${'abcdefghijklmnopqrstuvwxyz'[serial % 26]?.repeat(3)}`, {
    identifier: [{ system: 'urn:mrn', value: `M${serial}` }],
    birthDate: `${1940 + serial}-04-12`,
  });
  const here = await ward.create(details);
  const patient = fromHex(here.replace('Patient/', ''));
  const chart = ward.alice.chart({ patient });
  const source = new LiveSource(`https://source-${serial}.test`);
  const feed = {
    source,
    chart,
    patient,
    there: { ...details, id: 'p' },
    state: new PullState(':memory:', 'test'),
    /** Set to answer `$match` as our server does while it cannot read a record. */
    isMatchIncomplete: false,
    problems: () => [...feed.state.problems()].map(({ item, reason }) => `${item} ${reason}`),
    alerts: async () => (await ward.alice.alerts.list({ patient })).alerts,
    stored: async (type: string) => responseResources(await ward.get(`${type}?patient=${here}`)),
    lines: async () => (await chart.keyInformation()).sections.flatMap(({ lines }) => lines).join('\n'),
    /** One night's run, which is stopped after a day of waiting. */
    async pull(options: { isFull?: boolean; isRestart?: boolean } = {}) {
      pass(20 * MINUTE_MS);
      const stop = new AbortController();
      const endMs = Date.now() + DAY_MS;
      const sleep = async (ms: number) => {
        pass(ms);
        if (Date.now() > endMs) stop.abort(new Error('the --hours limit'));
      };
      const init = { signal: stop.signal, sleep };
      const destination = new RemoteServer({ base: ours, token: async () => TOKEN, ...init });
      const request = destination.request.bind(destination);
      const outcome = {
        resourceType: 'OperationOutcome',
        issue: [{ severity: 'warning', code: 'incomplete' }],
      };
      destination.request = async (address, more) =>
        feed.isMatchIncomplete && address.endsWith('$match')
          ? Response.json({ resourceType: 'Bundle', entry: [{ resource: outcome }] })
          : await request(address, more);
      return await pullExport({ state: feed.state, source: source.connect(init), destination, ...options });
    },
  };
  onTestFinished(() => feed.state.close());
  source.put(feed.there, ...resources);
  pass(HOUR_MS);
  await feed.pull();
  return feed;
}

describe('what is written during an export', () => {
  it.each([0, 2 * HOUR_MS])(
    'is pulled although transactionTime is the end, with a clock %i ms behind',
    async (behindMs) => {
      const feed = await openFeed();
      const { source } = feed;
      source.behindMs = behindMs;
      source.editManifest = (manifest) => ({ ...manifest, transactionTime: source.now() });
      source.during = () => {
        pass(10 * MINUTE_MS);
        source.put(potassium());
        pass(30 * MINUTE_MS);
      };
      await feed.pull();
      await feed.pull();
      expect(await feed.alerts()).toHaveLength(1);
    },
  );

  it('is asked for from the earlier time of a delayed copy', async () => {
    const feed = await openFeed();
    const transactionTime = new Date(Date.now() - DAY_MS).toISOString();
    feed.source.editManifest = (manifest) => ({ ...manifest, transactionTime });
    expect(await feed.pull()).toMatchObject({ nextSince: transactionTime });
  });

  it('is fetched by the first run after the update, with a patient whom 0.10.0 has forgotten', async () => {
    const feed = await openFeed(warfarin());
    const copies = ['Patient/p', 'MedicationRequest/w'].map((key) => feed.state.copyOf(key)!);
    feed.source.put(potassium(), { ...feed.there, ...married(feed.there) });
    pass(DAY_MS);
    feed.state.close();
    feed.state = new PullState(':memory:', 'test');
    feed.state.remember(copies[1]!);
    feed.state.set('since', feed.source.now());
    expect(await feed.pull()).toMatchObject({ stored: 1, weekly: 'done' });
    expect(await feed.alerts()).toHaveLength(1);
    expect(await feed.pull()).not.toHaveProperty('weekly');
  });

  it('is asked for again if 0.10.0 left that export unfinished', async () => {
    const feed = await openFeed();
    const since = feed.state.get('since');
    feed.state.set('incremental-export', `${feed.source.base}/job/0`);
    expect(await feed.pull()).toMatchObject({ nextSince: since });
  });
});

describe('an entry that a whole export lacks', () => {
  it('is withdrawn by the weekly export if the source answers 410, also after the state was lost', async () => {
    const feed = await openFeed(potassium());
    feed.source.rows.delete('Observation/k');
    feed.source.intercept = ({ pathname }) => pathname === '/Observation/k' && status(410);
    feed.state.close();
    feed.state = new PullState(':memory:', 'test');
    feed.state.set('since', feed.source.now());
    expect(await feed.pull()).toMatchObject({ withdrawn: 1, marked: 0, weekly: 'done' });
    expect(await feed.stored('Observation')).toEqual([]);
  });

  it.each([403, 404])('stays and is marked after %i, until it returns', async (code) => {
    const allergy = {
      resourceType: 'AllergyIntolerance',
      id: 'a',
      patient: to('Patient/p'),
      code: { text: 'Latex' },
    };
    const feed = await openFeed(warfarin(), allergy);
    feed.source.rows.clear();
    feed.source.put(feed.there);
    feed.source.intercept = ({ pathname }) => /^\/(?:Med|All)/.test(pathname) && status(code);
    expect(await feed.pull()).toMatchObject({ marked: 0 });
    pass(7 * DAY_MS);
    expect(await feed.pull()).toMatchObject({ marked: 2, withdrawn: 0 });
    expect(await feed.lines()).toMatch(new RegExp(`Latex.*${MARK}[^]*Warfarin.*${MARK}.*5 mg daily`));
    expect(feed.problems()).toEqual([
      'AllergyIntolerance/a not-at-source',
      'MedicationRequest/w not-at-source',
    ]);
    expect(await feed.pull({ isFull: true })).toMatchObject({ marked: 0 });
    feed.source.put(warfarin(), allergy);
    await feed.pull();
    expect([await feed.lines(), feed.problems()]).toEqual([expect.not.stringContaining(MARK), []]);
  });

  it.each([true, false])('keeps its alert as it was, acknowledged: %s', async (isAcknowledged) => {
    const feed = await openFeed(potassium());
    const [alert] = await feed.alerts();
    if (isAcknowledged)
      await ward.alice.alerts.acknowledge(
        feed.patient,
        alert!.hits.map(({ recordId }) => recordId),
      );
    feed.source.rows.delete('Observation/k');
    expect(await feed.pull({ isFull: true })).toMatchObject({ marked: 1 });
    expect((await feed.alerts()).map(({ hit }) => hit.upheld !== undefined)).toEqual(
      isAcknowledged ? [] : [true],
    );
    const { bytes } = await (await feed.chart.export()).summary();
    expect(new TextDecoder().decode(bytes)).toMatch(new RegExp(`Potassium[^"]*${MARK}`));
  });

  it("keeps a doctor's dose, and loses the mark with her next one", async () => {
    const feed = await openFeed(warfarin());
    const change = async (dose: string) =>
      await feed.chart.changeDose((await feed.chart.search({ type: 'MedicationRequest' })).entries[0]!, {
        dose,
      });
    await change('3 mg daily');
    feed.source.rows.delete('MedicationRequest/w');
    await feed.pull({ isFull: true });
    expect(await feed.lines()).toMatch(new RegExp(`Warfarin.*${MARK}.*3 mg daily`));
    await change('2 mg daily');
    feed.source.put(warfarin());
    await feed.pull({ isFull: true });
    expect(await feed.lines()).toMatch(/Warfarin: 2 mg daily/);
  });

  it('is updated if the source exports only active entries, and still has it', async () => {
    const feed = await openFeed(warfarin());
    feed.source.rows.delete('MedicationRequest/w');
    feed.source.intercept = ({ pathname }) =>
      pathname === '/MedicationRequest/w' && Response.json(warfarin({ status: 'stopped' }));
    expect(await feed.pull({ isFull: true })).toMatchObject({ stored: 1, marked: 0 });
    expect(await feed.stored('MedicationRequest')).toMatchObject([{ status: 'stopped' }]);
  });

  it('is left alone if the export had an error, or its patient has left the Group', async () => {
    const feed = await openFeed(warfarin());
    feed.source.rows.delete('MedicationRequest/w');
    feed.source.intercept = ({ pathname }) => pathname.endsWith('/Patient') && new Response('<html>');
    expect(await feed.pull({ isFull: true })).toMatchObject({ marked: 0 });
    feed.source.rows.clear();
    expect(await feed.pull({ isFull: true })).toMatchObject({ marked: 0, withdrawn: 0 });
  });
});

it('stores changes while a slow weekly export is made, and does not let it undo them', async () => {
  const feed = await openFeed(warfarin());
  const { source } = feed;
  pass(7 * DAY_MS);
  source.intercept = ({ pathname }) => pathname === '/job/2' && status(202);
  expect(await feed.pull()).toMatchObject({ weekly: 'waiting' });
  source.put(potassium());
  source.rows.set(
    'MedicationRequest/w',
    warfarin({ status: 'stopped', meta: { lastUpdated: source.now() } }),
  );
  expect(await feed.pull()).toMatchObject({ stored: 2, weekly: 'waiting' });
  source.intercept = undefined;
  expect(await feed.pull()).toMatchObject({ stored: 0, marked: 0, weekly: 'done' });
  expect(await feed.stored('MedicationRequest')).toMatchObject([{ status: 'stopped' }]);
  expect(source.jobs.filter(({ since }) => since === null)).toHaveLength(2);
});

describe('a patient who was matched before', () => {
  it.each([
    ['another family name', married, []],
    ["her twin's name", () => ({ name: [{ family: 'Lind', given: ['Anna'] }] }), ['Patient/p lost-patient']],
    ['another date of birth', () => ({ birthDate: '1939-01-01' }), ['Patient/p lost-patient']],
  ])('arrives with %s', async (_, change, problems) => {
    const feed = await openFeed();
    feed.source.put({ ...feed.there, ...change(feed.there) });
    await feed.pull();
    feed.source.put(potassium());
    await feed.pull({ isFull: problems.length > 0 });
    expect(feed.problems().filter((line) => line.startsWith('Patient'))).toEqual(problems);
    expect(await feed.alerts()).toHaveLength(problems.length === 0 ? 1 : 0);
  });

  it('gets her results a night later if our server could not compare her', async () => {
    const feed = await openFeed();
    feed.source.put(feed.there, potassium());
    feed.isMatchIncomplete = true;
    expect(await feed.pull()).toMatchObject({ stored: 0 });
    feed.isMatchIncomplete = false;
    expect(await feed.pull()).toMatchObject({ stored: 1 });
    expect(feed.problems()).toEqual([]);
  });

  it('holds back the period for a week at most, and gets her results with the next full export', async () => {
    const feed = await openFeed();
    feed.source.put(feed.there, potassium());
    feed.isMatchIncomplete = true;
    pass(8 * DAY_MS);
    const { since, nextSince } = await feed.pull();
    expect([nextSince === since, feed.problems()]).toEqual([
      false,
      expect.arrayContaining(['Patient/p lost-patient']),
    ]);
    feed.isMatchIncomplete = false;
    pass(7 * DAY_MS);
    expect(await feed.pull()).toMatchObject({ stored: 1 });
  });
});

describe('an export that never ends', () => {
  const never = (job: string) => (url: URL) =>
    url.pathname === job && new Response(null, { status: 202, headers: { 'retry-after': '3600' } });

  it('is ended and replaced after three days, if it has only changes', async () => {
    const feed = await openFeed();
    feed.source.intercept = never('/job/1');
    for (const _ of ['first night', 'second night']) await expect(feed.pull()).rejects.toThrow('--hours');
    feed.source.put(potassium());
    expect(await feed.pull()).toMatchObject({ stored: 1 });
    expect(feed.source.released).toEqual([0, 1, 2]);
  });

  it('is replaced only on request, if it is a full one', async () => {
    const feed = await openFeed();
    feed.source.intercept = never('/job/1');
    for (let night = 0; night < 5; night++)
      await expect(feed.pull({ isFull: true })).rejects.toThrow('--hours');
    expect(feed.source.jobs).toHaveLength(2);
    await feed.pull({ isFull: true, isRestart: true });
    expect(feed.source.released).toContain(1);
  });
});

it.each<[string, (source: LiveSource) => void, string | undefined]>([
  [
    'a second page of the manifest',
    (source) => {
      source.editManifest = (manifest, url) =>
        url.search
          ? manifest
          : { ...manifest, output: [], link: [{ relation: 'next', url: `${url}?page=2` }] };
    },
    undefined,
  ],
  [
    'a failure under "outcome"',
    (source) => {
      const outcome = [{ type: 'OperationOutcome', url: '/failed' }];
      source.editManifest = (manifest) => ({ ...manifest, output: [], outcome });
      source.intercept = ({ pathname }) =>
        pathname === '/failed' &&
        Response.json({ resourceType: 'OperationOutcome', issue: [{ severity: 'error', code: 'timeout' }] });
    },
    'source-error',
  ],
  [
    'a Binary in place of a file',
    (source) => {
      source.intercept = ({ pathname }) =>
        pathname.endsWith('/Observation') && Response.json({ resourceType: 'Binary', id: 'b', data: '' });
    },
    'unreadable',
  ],
])('loses no result to %s', async (_, arrange, reason) => {
  const feed = await openFeed();
  feed.source.put(potassium());
  pass(HOUR_MS);
  arrange(feed.source);
  await feed.pull();
  expect([...feed.state.problems()].map((one) => one.reason)).toEqual(reason ? [reason] : []);
  Object.assign(feed.source, { editManifest: undefined, intercept: undefined });
  await feed.pull();
  expect(await feed.alerts()).toHaveLength(1);
});

it('reports a document that has neither a file nor a link', async () => {
  const content = [{ attachment: { contentType: 'application/pdf' } }];
  const feed = await openFeed({
    resourceType: 'DocumentReference',
    id: 'd',
    status: 'current',
    subject: to('Patient/p'),
    content,
  });
  expect(feed.problems()).toEqual(['DocumentReference/d attachment']);
});
