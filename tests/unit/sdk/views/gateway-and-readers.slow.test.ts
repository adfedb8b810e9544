/**
 * The real gateway against every reader of its readings. Each acknowledged reading counts once, and nothing that the
 * gateway does later undoes what a person did. A pulse above 130 is urgent, and so is stored for good at once.
 */
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { fromBase64Url, toHex } from '#crypto';
import { decodeTransaction } from '#consensus/ledger';
import { Gateway } from '#servers/gateway';
import { parseRecordResource } from '#client/sdk';
import { until } from '../../../until.ts';
import { fetchUrl, refusalResponse } from '../support/fake-responses.ts';
import { loadReleasedGateway, MonitoredPatient, PRESSURE, valuesIn, WEIGHT } from './monitored-patient.ts';
import { completeRequests } from '../support/erasure.ts';

const offline = (): Promise<never> => Promise.reject(new TypeError('offline'));
const online = (_path: string, send: () => Promise<Response>): Promise<Response> => send();

async function retract(home: MonitoredPatient, value: number): Promise<void> {
  const record = await home.recordOf(value);
  const resource = { ...parseRecordResource(record)!, status: 'entered-in-error' };
  await home.fixture.alice.chart({ patient: home.patient }).update(record.hit, resource);
}

const alertsOf = async ({ fixture, patient }: MonitoredPatient): Promise<number[]> =>
  (await fixture.alice.alerts.list({ patient })).alerts.map(({ hits }) => hits.length);

describe("this release's gateway", () => {
  it('stores each reading once, with late readings, urgent ones and the turn of a month', async () => {
    await using home = await MonitoredPatient.open();
    await home.nextMorning(8);
    const noonMs = home.nowMs + 3 * HOUR_MS;
    for (const value of [60, 61, 177, 62, 63]) await home.measure(value);
    await home.measure(81.5, { code: WEIGHT });
    await home.measure(64);
    // The last segments of November and the first of December are replaced together.
    home.fixture.pass(DAY_MS - (home.nowMs % DAY_MS) - 90_000);
    for (const value of [65, 66, 67, 68]) await home.measure(value);
    await home.nextMorning(0);
    await home.measure(69, { timeMs: noonMs });
    await home.measure(150, { timeMs: noonMs, code: PRESSURE });
    await home.measure(70);
    await home.nextMorning();
    const all = [60, 61, 62, 63, 64, 65, 66, 67, 68, 69, 70, 81.5, 150, 177];
    expect(await home.stored()).toEqual(all);
    await home.expectViews(all);
    expect((await home.records()).filter(({ hit }) => hit.previous)).toEqual([]);
    expect(await alertsOf(home)).toEqual([1]);
  });

  it('never undoes an erasure, a withholding or a retraction, and goes on after each', async () => {
    await using home = await MonitoredPatient.open();
    const chart = home.fixture.maria.chart();
    const firstMs = home.nowMs;
    const acts = [
      async (value: number) => await chart.erase((await home.recordOf(value)).hit),
      async (value: number) => await chart.withhold((await home.recordOf(value)).hit),
      (value: number) => retract(home, value),
    ];
    for (const [i, act] of acts.entries()) {
      for (const value of [60 + i, 70 + i]) await home.measure(value);
      await act(60 + i);
      await home.nextMorning();
    }
    await home.expectViews([61, 70, 71, 72], [70, 71, 72]);
    const dayMs = home.nowMs;
    // The first record makes the kept segments permanent, and the next two become the day's.
    for (const value of [79, 80, 81]) await home.measure(value);
    await home.nextMorning();
    await acts[0]!(80);
    await home.measure(82, { timeMs: dayMs + HOUR_MS });
    await home.measure(83, { timeMs: firstMs + HOUR_MS });
    await home.nextMorning();
    await home.measure(175);
    await home.expectViews([61, 70, 71, 72, 79, 82, 83, 175], [70, 71, 72, 79, 82, 83, 175]);
    expect(await alertsOf(home)).toEqual([1]);
  });

  it('keeps a segment whose erasure is waiting, so that the erasure can be completed', async () => {
    await using home = await MonitoredPatient.open();
    for (const value of [60, 61]) await home.measure(value);
    const { recordId } = (await home.recordOf(60)).hit;
    await home.fixture.maria.erasure.request(home.patient, [recordId]);
    await home.nextMorning();
    await home.fixture.maria.chart().erase(recordId);
    expect(await home.stored()).toEqual([61]);
  });

  it('deletes nothing after its folder is restored, and what is sent again counts once', async () => {
    await using home = await MonitoredPatient.open();
    await home.measure(60);
    const restore = home.copyFolder();
    const later = [
      [61, { timeMs: home.nowMs, n: 101 }],
      [75.5, { timeMs: home.nowMs, n: 102, code: WEIGHT }],
      [62, { timeMs: home.nowMs + 1000, n: 103 }],
    ] as const;
    for (const [value, reading] of later) await home.measure(value, reading);
    await restore();
    for (const [value, reading] of later) await home.post(value, reading);
    home.gateway.segment();
    await home.settled();
    await home.measure(63, { n: 104 });
    await home.nextMorning();
    await home.expectViews([60, 61, 62, 63, 75.5]);
    expect((await home.stored()).filter((value) => value === 75.5)).toHaveLength(1);
  });

  it('keeps the readings that a segment gained after the copy of the folder was made', async () => {
    await using home = await MonitoredPatient.open();
    home.fixture.wire = offline;
    await home.post(60);
    home.gateway.segment();
    const restore = home.copyFolder();
    await home.post(61);
    home.gateway.segment();
    home.fixture.wire = online;
    await home.settled();
    await restore();
    await home.measure(62);
    await home.nextMorning();
    expect(await home.stored()).toEqual([60, 61, 62]);
  });

  it.each(['before', 'after'])('loses nothing if it is killed %s any of its anchors', async (when) => {
    await using home = await MonitoredPatient.open();
    await home.nextMorning(8);
    home.fixture.pass(DAY_MS - (home.nowMs % DAY_MS) - 90_000);
    const killDuring = async (work: () => Promise<void> | void): Promise<void> => {
      let restore: (() => Promise<void>) | undefined;
      home.fixture.wire = async (path, send) => {
        if (restore) return await offline();
        if (!path.endsWith('/transactions')) return await send();
        if (when === 'after') await send();
        restore = home.copyFolder();
        return await offline();
      };
      await work();
      await until(() => expect(restore).toBeDefined());
      await home.fixture.stopAll();
      home.fixture.wire = online;
      await restore!();
    };
    const post = (value: number, code?: string) => async () => {
      await home.post(value, code === undefined ? {} : { code });
      home.gateway.segment();
    };
    for (const value of [60, 61, 62]) await home.measure(value);
    await killDuring(() => home.passNight(0));
    expect(await home.records()).toHaveLength(2);
    for (const work of [post(63), post(177), post(120, PRESSURE)]) await killDuring(work);
    await home.nextMorning();
    expect(await home.stored()).toEqual([60, 61, 62, 63, 120, 177]);
    expect(await alertsOf(home)).toEqual([1]);
  });

  it('sends the other objects while one is refused', async () => {
    await using home = await MonitoredPatient.open();
    const { network } = home.fixture;
    const send = network.fetchOf();
    let refused: string | undefined;
    let isRefusing = true;
    const spy = vi.spyOn(network, 'fetchOf').mockReturnValue(async (url, init) => {
      if (!fetchUrl(url).endsWith('/transactions')) return await send(url, init);
      const sent = JSON.parse(init!.body as string) as { transaction: string };
      const { transaction } = decodeTransaction(fromBase64Url(sent.transaction));
      const nonces =
        transaction.kind === 'record.anchor' ? transaction.body.records.map(({ nonce }) => toHex(nonce)) : [];
      refused ??= nonces[0];
      return isRefusing && nonces.includes(refused!)
        ? refusalResponse(400, 'malformed')
        : await send(url, init);
    });
    await home.start();
    spy.mockRestore();
    await home.post(60);
    await home.post(80, { code: WEIGHT });
    home.gateway.segment();
    await until(() => expect(home.gateway.status()).toMatchObject({ waiting: 1, failure: 'malformed' }));
    await home.post(175);
    home.gateway.segment();
    await until(() => expect(home.gateway.status()).toMatchObject({ waiting: 1, anchored: 2 }));
    expect([await home.stored(), await alertsOf(home)]).toEqual([[80, 175], [1]]);
    isRefusing = false;
    await home.settled();
    expect(await home.stored()).toEqual([60, 80, 175]);
  });

  it('stores a pressure as an ordinary Observation, and every record can be found by its words', async () => {
    await using home = await MonitoredPatient.open();
    const { alice } = home.fixture;
    const { patient, nowMs } = home;
    await home.measure(205, { code: PRESSURE });
    await home.measure(140, { code: PRESSURE });
    await home.measure(71.5, { code: WEIGHT });
    for (const value of [60, 177]) await home.measure(value);
    await home.nextMorning();
    const found = async (text: string): Promise<number[]> =>
      valuesIn((await alice.chart({ patient }).search({ text })).entries.map(({ resource }) => resource));
    expect([await found('blood pressure'), await found('heart rate'), await found('8480-6>=200')]).toEqual([
      [140, 205],
      [60, 177],
      [205],
    ]);
    expect(parseRecordResource(await home.recordOf(205))).toMatchObject({
      effectiveDateTime: new Date(nowMs).toISOString(),
      component: [{ valueQuantity: { value: 205 } }, { valueQuantity: { value: 125 } }],
    });
    expect(await home.fhir.total(`Observation?patient=${toHex(patient)}&value-quantity=71.5`)).toBe(1);
    expect((await alice.alerts.list({ patient })).alerts).toHaveLength(2);
    await retract(home, 205);
    await home.expectViews([60, 71.5, 140, 177]);
  });
});

describe('the gateway of release 0.5.0', () => {
  let released: Awaited<ReturnType<typeof loadReleasedGateway>>;
  beforeAll(async () => {
    released = await loadReleasedGateway();
    return released.remove;
  });

  /** Its day's record repeats three permanent segments, and is the only one with 62. */
  async function withCopies(): Promise<MonitoredPatient> {
    const home = await MonitoredPatient.open(released.Class);
    for (const value of [60, 140, 177, 62]) await home.measure(value);
    await home.nextMorning();
    expect(await home.stored()).toEqual([60, 60, 62, 140, 140, 177, 177]);
    return home;
  }

  it("counts its copies once, and keeps each segment's alert and FHIR address", async () => {
    await using home = await withCopies();
    await home.expectViews([60, 62, 140, 177]);
    const id = toHex((await home.recordOf(177)).hit.recordId);
    expect((await home.fhir.get(`Observation/${id}`)).status).toBe(200);
    expect(await home.fhir.total(`Observation?_id=${id}`)).toBe(1);
    expect((await alertsOf(home)).reduce((sum, records) => sum + records)).toBe(2);
  });

  it('loses every record of an erased reading, and the dry run names the rest', async () => {
    await using home = await withCopies();
    const chart = home.fixture.maria.chart();
    const { hit } = await home.recordOf(177);
    expect(await chart.erase(hit, { dryRun: true })).toMatchObject({
      erased: [{ kind: 'readings' }, { kind: 'version' }],
      otherReadings: 1,
    });
    await chart.erase(hit);
    await home.expectViews([60, 140]);
  });

  it('loses the segments and the earlier version of an erased day', async () => {
    await using home = await withCopies();
    await home.measure(63, { timeMs: home.nowMs - 20 * HOUR_MS });
    await home.nextMorning();
    await home.fixture.maria.chart().erase((await home.recordOf(63)).hit);
    expect(await home.records()).toEqual([]);
  });

  it('has every record of a withheld reading kept out of shares, until the last of them is allowed', async () => {
    await using home = await withCopies();
    const chart = home.fixture.maria.chart();
    const [first, second] = [(await home.recordOf(140)).hit, (await home.recordOf(177)).hit];
    const { entries, otherReadings } = await chart.withhold(second, { dryRun: true });
    expect([entries.length, otherReadings]).toEqual([2, 1]);
    for (const hit of [first, second]) await chart.withhold(hit);
    await chart.stopWithholding(first);
    await home.expectViews([60, 62, 140, 177], [60, 140]);
    await chart.stopWithholding(second);
    await home.expectViews([60, 62, 140, 177]);
  });

  it.each(['the SDK', 'FHIR'])('has every record of a reading retracted through %s', async (through) => {
    await using home = await withCopies();
    const { hit } = await home.recordOf(177);
    expect(await home.fixture.alice.chart({ patient: home.patient }).readingCopies(hit)).toMatchObject({
      entries: [{}],
      otherReadings: 1,
    });
    if (through === 'the SDK') await retract(home, 177);
    else
      expect((await home.fhir.call('DELETE', `Observation/${toHex(hit.recordId)}`)).status).toBeLessThan(300);
    await home.expectViews([60, 140]);
  });

  it('loses the copy that a person holds of an erased reading, whatever its keywords', async () => {
    await using home = await withCopies();
    const { maria, alice } = home.fixture;
    const record = await home.recordOf(177);
    await alice.chart({ patient: home.patient }).create({ ...parseRecordResource(record)!, id: 'copy' });
    await maria.chart().erase(record.hit);
    await completeRequests(home.fixture.network, maria);
    expect(await home.stored()).toEqual([60, 140]);
  });

  it('leaves a queue that is stuck on an erased day, which this release sends without that day', async () => {
    await using home = await MonitoredPatient.open(released.Class);
    const lateMs = home.nowMs + HOUR_MS;
    await home.measure(60);
    await home.nextMorning();
    await home.fixture.maria.chart().erase((await home.recordOf(60)).hit);
    await home.measure(61, { timeMs: lateMs });
    await home.measure(62);
    home.passNight();
    await until(() => expect(home.gateway.status().failure).toBe('record-erased'));
    await home.post(63);
    home.passNight();
    await home.post(175);
    home.gateway.segment();
    await home.start(Gateway);
    await home.nextMorning();
    expect(await home.stored()).toEqual([61, 62, 63, 175]);
    expect(await alertsOf(home)).toEqual([1]);
    expect(home.gateway.file.waitingReadings.readings).toBe(0);
  });

  it.each([
    ['was never sent', 0, false],
    ['was stored without an answer', 0, true],
    ['has removed the segments of the other month', 1, false],
  ])('leaves a merge at the turn of a month that %s', async (_what, answered, isStored) => {
    await using home = await MonitoredPatient.open(released.Class);
    await home.nextMorning(8);
    home.fixture.pass(DAY_MS - (home.nowMs % DAY_MS) - 90_000);
    for (const value of [60, 61, 62, 63]) await home.measure(value);
    let anchors = 0;
    home.fixture.wire = async (path, send) => {
      if (anchors > answered) return await offline();
      if (!path.endsWith('/transactions') || ++anchors <= answered) return await send();
      if (isStored) await send();
      return await offline();
    };
    await home.post(64, { timeMs: home.nowMs - HOUR_MS });
    home.passNight(0);
    await until(() => expect(anchors).toBeGreaterThan(answered));
    await home.fixture.stopAll();
    home.fixture.wire = online;
    await home.start(Gateway);
    await home.settled();
    await home.nextMorning();
    expect(await home.stored()).toEqual([60, 61, 62, 63, 64]);
    expect(home.gateway.file.waitingReadings.readings).toBe(0);
  });
});
