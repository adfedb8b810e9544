/** A device's long lane is searched on the reader's device, from the part that each search needs. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { GLUCOSE, HEART_RATE, measure, monthAt, monthsBetween } from '#client/clinical';
import { resourceRecord, type Chart, type Hit, type PhrClient } from '#client/sdk';
import { DEVICE_RECORDS_MAX } from '../../../../client/sdk/network/ledger/long-lane.ts';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { byTier } from '../../../tier.ts';
import { useNetworkDate } from '../scale/network-date.ts';
import { clientOf, CLINICIANS, openInstitutions } from '../scale/realistic-world.ts';
import { failureCode } from '../support/clinic.ts';
import { FakeNetwork } from '../support/fake-network.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { administratorsAt, wait } from '../support/region.ts';
import { Sensor } from '../support/sensor.ts';

const ANCHOR_RECORDS = 50;
const allergy = (text: string) => ({ resourceType: 'AllergyIntolerance', code: { text } });
const monthsAround = (timeMs: number): string[] => [
  ...monthsBetween(monthAt(timeMs - 100 * DAY_MS), monthAt(timeMs + 100 * DAY_MS)),
  'all',
];
const idsOf = (hits: readonly Pick<Hit, 'recordId'>[]): string[] =>
  hits.map(({ recordId }) => toHex(recordId)).toSorted();

/** A network in which a sensor has filled its lane up to the limit over 200 days. */
async function buildNetwork() {
  const { network, register } = await openInstitutions({});
  using _ = useNetworkDate(network);
  const owner = await register(0);
  await owner.emergencies.allow(owner.keys.id);
  const sensor = new Sensor(network, owner);
  await sensor.enrol(monthsAround(network.timeMs + 200 * DAY_MS));
  for (let n = 0; n < DEVICE_RECORDS_MAX; n += ANCHOR_RECORDS) {
    const record = { month: monthAt((network.timeMs += 5 * DAY_MS)), keywords: [] };
    await sensor.anchorOnly(Array.from({ length: ANCHOR_RECORDS }, () => record));
  }
  return network.save();
}
const saved = await buildNetwork();
afterEach(() => void vi.restoreAllMocks());

async function openChart({ isLong = true } = {}) {
  const network = new FakeNetwork(await createNativeBackend());
  network.load({ ...saved, chain: [...saved.chain], heads: [...saved.heads] });
  vi.spyOn(Date, 'now').mockImplementation(() => network.timeMs);
  const owner = network.client(network.person('patient 0'));
  const [patient, sensor] = [owner.keys.id, new Sensor(network, owner)];
  while (network.recordLog.read(patient, [], 1) === undefined);
  const send = (daysAgo = 0, how?: Parameters<Sensor['write']>[1]) =>
    sensor.write([sensor.segment(GLUCOSE.code, Date.now() - daysAgo * DAY_MS, [6])], how);
  if (isLong) await send();
  return {
    network,
    owner,
    patient,
    sensor,
    send,
    query: { patient, categories: ['vital-signs'], keywords: '*' },
    months: [monthAt(Date.now())],
    doctor: () => clientOf(network, 'gp'),
    allow: (by: PhrClient, ...categories: string[]) =>
      by.care.giveKits(patient, {
        device: sensor.client.keys.id,
        categories,
        months: monthsAround(Date.now()),
      }),
    share: async (...categories: string[]): Promise<Chart> => {
      const terms = {
        delegate: network.person('colleague').id,
        categories,
        expiresAtMs: Date.now() + DAY_MS,
      };
      const { grant } = await owner.chart().share(terms);
      return clientOf(network, 'colleague').chart({ grant });
    },
  };
}
type Scene = Awaited<ReturnType<typeof openChart>>;

it('finds in a part of the lane what the whole lane has, from crossing the limit to renewed keys', async () => {
  const { owner, patient, send, query, months, doctor } = await openChart({ isLong: false });
  const windowed = doctor();
  const sinceMs = Date.now() - 7 * DAY_MS;
  await owner.records.search(query);
  await windowed.records.search({ ...query, sinceMs });
  const steps = {
    provisional: () => send(0, { isProvisional: true }),
    replaced: () => send(0, { isReplacing: true }),
    'renewed keys': () => owner.care.startGeneration(patient).then(() => send()),
    'a month late': () => send(28),
    'three months late': () => send(95),
  };
  for (const [step, write] of Object.entries(steps)) {
    const [written] = idsOf(await write());
    for (const keywords of ['*', 'glucose']) {
      const { hits } = await owner.records.search({ ...query, keywords });
      expect(idsOf(hits), step).toContain(written);
      for (const [window, expected] of [
        [{ months }, hits.filter(({ compartment }) => months.includes(compartment.period))],
        [{ sinceMs }, hits.filter(({ timeMs }) => timeMs >= sinceMs)],
      ] as const) {
        const found = await windowed.records.search({ ...query, keywords, ...window });
        expect([idsOf(found.hits), found.complete, found.matched], step).toEqual([
          idsOf(expected),
          true,
          'device',
        ]);
        if (step !== 'three months late') expect(found.proofs, step).toBeLessThan(DEVICE_RECORDS_MAX / 4);
      }
    }
  }
});

it('refuses a node that omits an anchor from the part, and asks it the same for every word', async () => {
  const { network, send, query, months, doctor } = await openChart();
  await send();
  const requestsFor = async (keywords: string): Promise<unknown[]> => {
    const bodies: unknown[] = [];
    const client = network.clientOver(network.person('patient 0'), (url, init) => {
      if (/\/(?:log|state)/.test(fetchUrl(url))) bodies.push(init?.body);
      return network.fetchOf()(url, init);
    });
    await client.records.search({ ...query, months, keywords });
    return bodies;
  };
  expect(new Set(await requestsFor('glucose'))).toEqual(new Set(await requestsFor('asthma')));
  for (const window of [{ months }, { sinceMs: Date.now() - DAY_MS }])
    for (const position of [0, 1, 2]) {
      const client = doctor();
      await client.records.search({ ...query, isByPeople: true });
      let omitted: string | undefined;
      network.tampering.log = (anchors) => {
        omitted ??= toHex(anchors[position]!);
        return anchors.filter((one) => toHex(one) !== omitted);
      };
      expect(await failureCode(client.records.search({ ...query, ...window }))).toBe('proof-invalid');
      network.tampering = {};
    }
});

it.each(byTier(['this release'], ['this release', '0.6.0']))(
  'finds a silent device in a log that %s stored',
  async (release) => {
    const { network, owner, patient, query, months } = await openChart();
    const note = { resource: new Uint8Array(2), category: 'administrative', month: '2020-01', keywords: [] };
    if (release === '0.6.0')
      await owner.records.upload({ patient, records: Array.from({ length: 64 }, () => note) });
    const disk = new Map<string, Uint8Array>();
    const cache = {
      get: async (name: string) => disk.get(name),
      keep: async (name: string, bytes: Uint8Array) => void disk.set(name, bytes),
    };
    const [keys, init] = [network.person('gp'), { keptKeyrings: async () => cache }];
    const reopen = (): PhrClient => network.clientOver(keys, network.fetchOf(), 0, init);
    const first = release === '0.6.0' ? await releasedClientOf(release, network, keys, init) : reopen();
    const { hits } = await first.records.search({ ...query, months });
    await vi.waitUntil(() => disk.keys().some((name) => /^log\/.*\/\w{64}$/.test(name)));
    const fetched = vi.fn((anchors: Uint8Array[]) => anchors);
    network.tampering.log = fetched;
    const found = await reopen().records.search({ ...query, months });
    expect([idsOf(found.hits), found.complete]).toEqual([idsOf(hits), true]);
    expect(fetched.mock.calls.length > 0).toBe(release === '0.6.0');
  },
);

it('keeps a restricted reading out of a share, and tells the colleague', async () => {
  const { sensor, patient, months, share } = await openChart();
  const taken = { subject: `Patient/${toHex(patient)}`, effective: new Date(Date.now()).toISOString() };
  const security = [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }];
  const resource = { ...measure(HEART_RATE, { value: 70 }, taken), meta: { security } };
  const { recordId } = await sensor.client.createResource(resource, { patient });
  const { hits, gap } = await (
    await share('vital-signs')
  ).records.find({ categories: ['vital-signs'], months });
  expect([hits.length > 0, idsOf(hits).includes(toHex(recordId)), gap]).toEqual([true, false, 'withheld']);
});

it('does not call a first look complete that stopped within its period', async () => {
  const { query, doctor } = await openChart();
  const [{ records }, sinceMs] = [doctor(), Date.now() - 150 * DAY_MS];
  const first = await records.search({ ...query, sinceMs, isFirstLook: true });
  const { hits } = await records.search({ ...query, sinceMs });
  expect([first.hits.length < hits.length, first.complete]).toEqual([true, false]);
});

async function openInEmergency({ network, patient }: Scene, summariser: PhrClient) {
  await summariser.emergencies.refresh(patient);
  const rescuer = clientOf(network, 'rescuer');
  const { emergency } = await rescuer.emergencies.request({
    patient,
    reason: 'ETREAT',
    text: 'Unconscious',
    lifetimeMs: DAY_MS,
  });
  await administratorsAt(network, CLINICIANS.rescuer.node)[0].emergencies.countersign(emergency);
  const { records } = await rescuer.emergencies.open(emergency);
  return { rescuer, text: records.map(({ resource }) => new TextDecoder().decode(resource)).join() };
}

it('has a clinical device’s blood group in the emergency summary and on the first screen', async () => {
  const scene = await openChart();
  const { network, owner, patient, sensor, allow } = scene;
  await allow(owner, 'vital-signs', 'allergy', 'laboratory');
  const system = 'http://terminology.hl7.org/CodeSystem/observation-category';
  const group = {
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ system, code: 'laboratory' }] }],
    code: { coding: [{ system: 'http://loinc.org', code: '882-1' }] },
    valueCodeableConcept: { text: 'AB negative' },
    effectiveDateTime: new Date(Date.now()).toISOString(),
  };
  await owner.chart().updateCheckpoint({ isForced: true });
  wait(network, DAY_MS);
  await network.client(sensor.client.keys).createResource(group, { patient });
  const firstScreen = async () =>
    JSON.stringify(
      (await scene.doctor().chart({ patient }).keyInformation()).sections.map(({ lines }) => lines),
    );
  expect(await firstScreen()).toContain('AB negative');
  await owner.chart().updateCheckpoint({ isForced: true });
  expect(await firstScreen()).toContain('AB negative');
  expect((await openInEmergency(scene, owner)).text).toContain('AB negative');
  expect(JSON.stringify(await (await scene.share('laboratory')).keyInformation())).toContain('AB negative');
});

it('has a blood group and an antibody that a device calls vital signs, if it may write results', async () => {
  const scene = await openChart();
  const { network, owner, patient, sensor, allow } = scene;
  const sign = (code: object, text: string) => ({
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ code: 'vital-signs' }] }],
    code,
    valueCodeableConcept: { text },
    effectiveDateTime: new Date(Date.now()).toISOString(),
  });
  const send = (resource: object) => network.client(sensor.client.keys).createResource(resource, { patient });
  // Without the keys of results, it is still stored.
  await send(sign({ text: 'Blood group' }, 'AB'));
  await allow(owner, 'vital-signs', 'laboratory');
  await send(sign({ coding: [{ system: 'http://loinc.org', code: '882-1' }] }, 'AB negative'));
  await send(sign({ text: 'Antibody screen' }, 'Anti-K'));
  await send(sign({ text: 'Age group' }, 'Adult'));
  const shared = await scene.share('laboratory');
  expect((await shared.search({})).entries).toHaveLength(2);
  for (const chart of [scene.doctor().chart({ patient }), shared])
    expect(JSON.stringify((await chart.keyInformation()).sections.map(({ lines }) => lines))).toMatch(
      /^(?=.*AB negative)(?=.*Anti-K)/,
    );
  await owner.chart().updateCheckpoint({ isForced: true });
  expect((await openInEmergency(scene, owner)).text).toContain('AB negative');

  const records = [resourceRecord(sign({ text: 'Blood group' }, 'AB Rh negative'))];
  await (await releasedClientOf('0.10.0', network, owner.keys)).records.uploadOnce({ patient, records });
  await owner.records.uploadOnce({ patient, records });
  const query = {
    patient,
    categories: ['vital-signs', 'laboratory'],
    keywords: 'type:finding',
    isByPeople: true,
  };
  expect(
    (await owner.records.search(query)).hits.filter(({ writer }) => toHex(writer) === toHex(patient)),
  ).toHaveLength(1);
});

it('has a device’s implant that a checkpoint of 0.10.0 left out', async () => {
  const scene = await openChart();
  const { network, owner, patient, sensor, allow } = scene;
  await allow(owner, 'vital-signs', 'device');
  const reference = `Patient/${toHex(patient)}`;
  const implant = {
    resourceType: 'Device',
    status: 'active',
    type: { text: 'Pacemaker' },
    patient: { reference },
  };
  await network.client(sensor.client.keys).createResource(implant, { patient });
  wait(network, DAY_MS);
  const released = await releasedClientOf('0.10.0', network, owner.keys);
  await released.createResource(allergy('Egg'));
  await released.chart().updateCheckpoint({ isForced: true });
  const hasImplant = async (chart: Chart) =>
    JSON.stringify(await chart.keyInformation()).includes('Pacemaker');
  expect(await hasImplant(released.chart())).toBe(false);
  const gp = scene.doctor();
  expect(await hasImplant(gp.chart({ patient }))).toBe(true);
  expect((await openInEmergency(scene, gp)).text).toContain('Pacemaker');
  expect(await hasImplant(await scene.share('device'))).toBe(true);
});

it('finds results older than the network after their device gets other months', async () => {
  const { network, owner, patient, sensor, allow, query } = await openChart({ isLong: false });
  const [category, month] = ['laboratory', monthAt(Date.now() - 400 * DAY_MS)];
  const categories = ['vital-signs', category];
  await owner.care.giveKits(patient, { device: sensor.client.keys.id, categories, months: [month] });
  const old = await sensor.write([{ resource: new Uint8Array(2), category, month, keywords: [] }]);
  await allow(owner, ...categories);
  const { hits, complete } = await network
    .client(owner.keys)
    .records.search({ ...query, categories: [category] });
  expect({ found: idsOf(hits), complete }).toEqual({ found: idsOf(old), complete: true });
});

describe('the key information', () => {
  const read = async (chart: Chart) => {
    const { sections, missing } = await chart.keyInformation();
    const gaps = missing.filter(({ reason }) => reason !== 'not-shared');
    return { hasLatex: JSON.stringify(sections.map(({ lines }) => lines)).includes('Latex'), gaps };
  };
  const disconnect = (by: PhrClient, { sensor }: Scene) => by.care.revokeDevice(sensor.client.keys.id);
  const FATES: Record<string, (scene: Scene, released: PhrClient) => Promise<unknown>> = {
    'disconnected by 0.6.0': (scene, released) => disconnect(released, scene),
    'limited to vital signs': ({ allow, owner }) => allow(owner, 'vital-signs'),
    disconnected: (scene) => disconnect(scene.owner, scene),
    'disconnected by her doctor': (scene) => disconnect(scene.doctor(), scene),
    connected: async () => undefined,
  };

  it.each(Object.keys(FATES).slice(0, byTier(1, Infinity)))(
    'has the allergy of a device that is %s',
    async (fate) => {
      const scene = await openChart();
      const { network, owner, patient, sensor, doctor, allow, share } = scene;
      await allow(owner, 'vital-signs', 'allergy');
      await network.client(sensor.client.keys).createResource(allergy('Latex'), { patient });
      wait(network, 40 * DAY_MS);
      const released = await releasedClientOf('0.6.0', network, owner.keys);
      await FATES[fate]!(scene, released);
      await released.createResource(allergy('Egg'));
      await released.chart().updateCheckpoint();
      expect(await read(released.chart())).toEqual({ hasLatex: false, gaps: [] });

      const gp = doctor();
      expect(await read(gp.chart({ patient }))).toEqual({ hasLatex: true, gaps: [] });
      const { rescuer, text } = await openInEmergency(scene, gp);
      expect(text).toContain('Latex');
      expect(await read(rescuer.chart({ patient }))).toMatchObject({ hasLatex: true });
      expect(await read(await share('allergy'))).toEqual({ hasLatex: true, gaps: [] });
    },
  );

  it('is complete without fetching the lane of an ordinary sensor, also after it is disconnected', async () => {
    const scene = await openChart();
    const { owner, patient, doctor } = scene;
    for (const isDisconnected of [false, true]) {
      if (isDisconnected) await disconnect(owner, scene);
      const gp = doctor();
      expect(await read(gp.chart({ patient }))).toEqual({ hasLatex: false, gaps: [] });
      const found = await gp.records.search({ patient, categories: ['allergy'], keywords: '*' });
      expect([found.complete, found.proofs < ANCHOR_RECORDS]).toEqual([true, true]);
    }
  });
});
