/** Episodes and silences, from a real gateway to the worklist. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { readAuditCount, readLimits } from '#consensus/ledger';
import { at, GLUCOSE, HEART_RATE, measure, objectsOf } from '#client/clinical';
import type { Gateway } from '#servers/gateway';
import type { PhrClient, WorkItem } from '#client/sdk';
import { alertCalls } from '../../../../dashboard/app/worker/alerts/calls.ts';
import { openResultsToReview } from '../../../../dashboard/app/worker/alerts/results-to-review.ts';
import { listDeviceReadings } from '../../../../dashboard/app/worker/patient/devices.ts';
import { WAIT_MS } from '../../../tier.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { failureCode, registerAndApprove } from '../../sdk/support/clinic.ts';
import { GatewayFixture } from './gateway-fixture.ts';

const [PULSE, SUGAR, PRESSURE] = [HEART_RATE.code, GLUCOSE.code, '85354-9'];
let fixture: GatewayFixture;
let gateway: Gateway;
let url: string;
let patient: Uint8Array;
let alice: PhrClient;
let n: number;

beforeEach(async () => {
  fixture = await GatewayFixture.open();
  [patient, alice, n] = [fixture.maria.keys.id, fixture.alice, 0];
  vi.setSystemTime(now());
  ({ gateway, url } = await fixture.gateway());
});
afterEach(async () => {
  vi.useRealTimers();
  await fixture.close();
});

const now = (): number => fixture.time.wallMs;
const get = (key: Uint8Array) => fixture.network.state.get(key);

function pass(ms: number): void {
  fixture.pass(ms);
  fixture.network.commit([]);
  vi.setSystemTime(now());
}

/** Lets the gateway write what it finds due, or with `isForced` everything. */
async function tick(isForced = false): Promise<void> {
  if (isForced) gateway.segment();
  gateway.segmentDue();
  await vi.waitFor(() => expect(gateway.status().waiting).toBe(0), { timeout: WAIT_MS, interval: 5 });
}

type Stretch = readonly [minutes: number, value: number];

/** Uploads at once the readings, five minutes apart, that end at `endMs`. */
async function upload(
  code: string,
  stretches: Stretch[],
  { endMs = now(), source = 'watch' } = {},
): Promise<void> {
  const values = stretches.flatMap(([minutes, value]) => Array.from({ length: minutes / 5 }, () => value));
  const readings = values.map((value, i) => ({
    n: ++n,
    timeMs: endMs - (values.length - 1 - i) * 5 * MINUTE_MS,
    code,
    value,
  }));
  expect((await fixture.post(url, source, readings)).body.accepted).toBe(values.length);
  await tick();
}

/** Lets each stretch pass, and uploads it at its end. */
async function live(code: string, ...stretches: Stretch[]): Promise<void> {
  for (const stretch of stretches) {
    pass(stretch[0] * MINUTE_MS);
    await upload(code, [stretch]);
  }
}

async function night(): Promise<void> {
  pass(DAY_MS - (now() % DAY_MS) + HOUR_MS);
  gateway.compact();
  await tick();
}

async function work<K extends WorkItem['kind']>(kind: K, doctor = alice) {
  const { items, complete } = await doctor.worklist.list({ kinds: [kind] });
  expect(complete).toBe(true);
  return items as Extract<WorkItem, { kind: K }>[];
}

const valueOf = ({ resource }: { resource: object }) =>
  at(resource, 'valueQuantity', 'value') ??
  at(objectsOf(at(resource, 'component'))[0], 'valueQuantity', 'value');

/** Each item's episodes as `worst minutes latest state`. */
const episodes = async (kind: 'urgent-value' | 'results' = 'urgent-value', doctor = alice) =>
  (await work(kind, doctor)).map((item) =>
    item.episodes.map(({ worst, latest, startMs, endMs, state }) =>
      [valueOf(worst), (endMs - startMs) / MINUTE_MS, valueOf(latest), state].join(' '),
    ),
  );

const newDevice = (): PhrClient => fixture.network.client(alice.keys);
const settle = (more: object = {}) =>
  alice.alerts.setLimits(patient, { limits: {}, settling: [PULSE], ...more });
const RUN: Stretch[] = [
  [60, 70],
  [25, 170],
  [20, 80],
];

async function colleague(months?: string[]): Promise<PhrClient> {
  const bob = await registerAndApprove(fixture.network, 'colleague', 'doctor');
  await fixture.maria.sharing.grant({
    patient,
    delegate: bob.keys.id,
    categories: ['vital-signs'],
    expiresAtMs: now() + 9 * DAY_MS,
    includeNew: true,
    ...(months && { months }),
  });
  return bob;
}

describe('the urgent list', () => {
  it('draws the hours before an episode, with a break where the readings stopped', async () => {
    pass(13 * HOUR_MS);
    await upload(PULSE, [[60, 70]]);
    pass(HOUR_MS);
    await upload(PULSE, [[5, 162]]);
    const [item] = await work('urgent-value');
    const { fromMs, toMs, runs } = item!.episodes[0]!.course!;
    expect([toMs - fromMs, toMs]).toEqual([115 * MINUTE_MS, now()]);
    expect(runs.map((run) => [...new Set(run.map(([, , high]) => high))])).toEqual([[70], [162]]);
  });

  it('names each device after its source, with its last reading', async () => {
    pass(13 * HOUR_MS);
    await upload(PULSE, [
      [30, 70],
      [5, 74],
    ]);
    await tick(true);
    const devices = await listDeviceReadings(fakeWorkerContext(fixture.maria));
    expect(devices).toMatchObject([{ sources: ['watch'], last: { when: now(), reading: { value: 74 } } }]);
  });

  it('leads with the last two hours at 158, and names the morning run that acknowledging closes too', async () => {
    pass(13 * HOUR_MS);
    await upload(PULSE, [
      [60, 70],
      [25, 176],
      [695, 70],
      [125, 158],
    ]);
    expect(await episodes()).toEqual([['158 120 158 continuing', '176 20 70 recovered']]);
    const [item] = await work('urgent-value');
    expect(item.timeMs).toBe(now());
    expect(item.text).toMatch(/158.*from 2026-11-22 20:00 UTC for 2 h 0 min, latest 158.*earlier: worst 176/);
    await alice.worklist.acknowledge(item);
    expect(await episodes()).toEqual([]);
  });

  it('needs two acknowledgements for three steady hours of high glucose, and the second shows the whole episode', async () => {
    await live(SUGAR, [60, 8]);
    const seen: string[][] = [];
    for (const minutes of [5, 15, 45, 55, 5, 55]) {
      await live(SUGAR, [minutes, 21]);
      seen.push(...(await episodes()));
      for (const item of await work('urgent-value')) await alice.worklist.acknowledge(item);
    }
    expect(seen).toEqual([['21 0 21 continuing'], ['21 120 21 continuing']]);
  });

  it('follows an episode through later records, midnight and the nightly merge, to its recovery', async () => {
    pass(13.75 * HOUR_MS);
    await live(PULSE, [60, 70], [5, 150]);
    const [{ id }] = await work('urgent-value');
    // Steady readings raise no alert, but do not wait long enough to look like silence.
    await live(PULSE, [5, 150], [10, 150]);
    expect(await episodes()).toEqual([['150 15 150 continuing']]);
    await live(PULSE, [20, 80]);
    expect(await episodes()).toEqual([['150 15 80 recovered']]);
    expect(await work('urgent-value')).toMatchObject([{ id }]);
    await night();
    expect(await episodes('urgent-value', newDevice())).toEqual([['150 15 80 recovered']]);
  });

  it('finds the start of an episode that began more than a day ago', async () => {
    await live(SUGAR, [60, 8], [14 * 60, 21], [14 * 60, 21]);
    await alice.worklist.acknowledge((await work('urgent-value'))[0]);
    await live(SUGAR, [120, 21]);
    expect(await episodes('urgent-value', newDevice())).toEqual([['21 1795 21 continuing']]);
  });

  it('says that a sensor has stopped during a low, without any write, and never calls that recovery', async () => {
    await settle({ settling: [SUGAR] });
    await live(SUGAR, [60, 6], [5, 2.9]);
    expect(await episodes()).toEqual([['2.9 0 2.9 continuing']]);
    pass(31 * MINUTE_MS);
    expect((await work('urgent-value'))[0].text).toContain('no readings since');
    pass(2 * DAY_MS);
    await upload(SUGAR, [[60, 6]]);
    await tick(true);
    expect(await episodes()).toEqual([['2.9 0 2.9 unknown']]);
  });

  it('alerts again after a restart and for late readings, and judges each source separately', async () => {
    await live(PULSE, [60, 70], [5, 150]);
    await alice.worklist.acknowledge((await work('urgent-value'))[0]);
    await fixture.stopAll();
    ({ gateway, url } = await fixture.gateway());
    await live(PULSE, [5, 150]);
    await upload(PULSE, [[60, 70]], { source: 'ring' });
    await tick(true);
    expect(await episodes()).toEqual([['150 5 150 continuing']]);
    const [before] = await work('urgent-value');
    await upload(PULSE, [[5, 140]], { endMs: now() - 5 * HOUR_MS });
    expect(await episodes()).toEqual([['150 5 150 continuing', '140 0 140 unknown']]);
    expect((await work('urgent-value'))[0].id).not.toBe(before.id);
    // The row as it was shown closes only its own records.
    await alice.worklist.acknowledge(before);
    expect(await episodes()).toEqual([['140 0 140 unknown']]);
  });

  it('learns of a recovery that follows a restart', async () => {
    await live(PULSE, [60, 70], [5, 150]);
    await fixture.stopAll();
    ({ gateway, url } = await fixture.gateway());
    await live(PULSE, [5, 80], [5, 80], [10, 80]);
    expect(await episodes()).toEqual([['150 0 80 recovered']]);
  });

  it('does not hide a pressure that is urgent only by its diastolic value behind an earlier one', async () => {
    const readings = [
      [205, 125],
      [170, 122],
    ].map((values, i) => ({ n: ++n, timeMs: now() + (i - 1) * 3 * HOUR_MS, code: PRESSURE, values }));
    await fixture.post(url, 'cuff', readings);
    await tick();
    expect(await episodes()).toEqual([['170 0 170 continuing', '205 0 205 unknown']]);
  });

  it('lists one episode for a pressure whose two values peak in different readings', async () => {
    const readings = [
      [225, 135],
      [240, 125],
    ].map((values, i) => ({ n: ++n, timeMs: now() + (i - 1) * 5 * MINUTE_MS, code: PRESSURE, values }));
    await fixture.post(url, 'cuff', readings);
    await tick();
    expect(await episodes()).toEqual([['240 5 240 continuing']]);
  });

  it('gives no time of day to a value that has only a date', async () => {
    for (const [value, day] of [
      [192, '2026-11-20'],
      [180, '2026-11-21'],
    ] as const) {
      const pulse = measure(
        HEART_RATE,
        { value },
        { subject: `Patient/${toHex(patient)}`, effective: new Date(now()).toISOString() },
      );
      await fixture.maria.chart().create({ ...pulse, effectiveDateTime: day });
    }
    const [{ text }] = await work('urgent-value');
    expect(text).toMatch(/earlier: worst 192 \S+ on 2026-11-20/);
    expect(text).not.toContain('00:00');
  });

  it('leads with the newest of the values that a patient has entered', async () => {
    for (const [value, hours] of [
      [192, 5],
      [140, 0],
    ]) {
      const effective = new Date(now() - hours * HOUR_MS).toISOString();
      await fixture.maria.createResource(measure(HEART_RATE, { value }, { subject: 'Patient/1', effective }));
    }
    expect(await episodes()).toEqual([['140 0 140 unknown', '192 0 192 unknown']]);
  });

  it('opens only the records around an alert, and each of them once', async () => {
    for (let day = 0; day < 3; day += 1) {
      await upload(PULSE, [[60, 70]]);
      await night();
    }
    pass(12 * HOUR_MS);
    await upload(SUGAR, [[60, 6]]);
    await live(PULSE, ...RUN);
    const doctor = newDevice();
    await doctor.alerts.list({ patient });
    const { lines } = await fixture.maria.audit.whoHasSeen(patient);
    const opened = new Set(lines.flatMap(({ records }) => records.map((id) => toHex(id))));
    const find = async (...keywords: string[]) =>
      (await fixture.maria.records.search({ patient, categories: ['vital-signs'], keywords })).hits.map(
        ({ recordId }) => toHex(recordId),
      );
    const ofRun = await find('day:2026-11-25', `loinc:${PULSE}`);
    expect((await find('*')).filter((id) => opened.has(id))).toEqual(ofRun);
    const count = readAuditCount(get, patient);
    await doctor.alerts.list({ patient });
    expect(readAuditCount(get, patient)).toBe(count);
  });

  it('stops quoting a reading that the patient has erased', async () => {
    await live(PULSE, [60, 70], [5, 150], [20, 83]);
    expect(await episodes()).toEqual([['150 0 83 recovered']]);
    const { hits } = await fixture.maria.records.search({
      patient,
      categories: ['vital-signs'],
      keywords: '*',
    });
    await fixture.maria.chart().erase(hits[0]);
    expect(await episodes()).toEqual([['150 0 150 continuing']]);
  });
});

describe('a brief episode', () => {
  it('is urgent until it has ended and a doctor has chosen otherwise, and then waits for review', async () => {
    await fixture.maria.alerts.setNotices(patient, true);
    await live(PULSE, ...RUN);
    expect([await episodes(), await episodes('results')]).toEqual([[['170 20 80 recovered']], []]);
    await settle();
    for (const doctor of [alice, newDevice(), await colleague(['all', '2026-11'])]) {
      // Its notice is still open, and must not be taken for a value that cannot be opened.
      expect((await doctor.worklist.list()).items.map(({ kind }) => kind)).toEqual(['results']);
      expect(await episodes('results', doctor)).toEqual([['170 20 80 recovered']]);
      const { charts } = await alertCalls['alerts.getWorklist'](fakeWorkerContext(doctor, 'doctor'));
      expect(charts).toMatchObject([{ review: { hasEpisodes: true } }]);
    }
    await live(PULSE, [60, 70], [10, 160]);
    expect(await episodes()).toEqual([['160 5 160 continuing']]);
    const records = (await work('results'))[0].records.map((id) => toHex(id));
    expect(
      await openResultsToReview(fakeWorkerContext(alice, 'doctor'), { patient: toHex(patient), records }),
    ).toMatchObject({ settled: [{ records }], left: 0 });
    await alice.worklist.acknowledge((await work('results'))[0]);
    expect([await episodes(), await episodes('results')]).toEqual([[['160 5 160 continuing']], []]);
  });

  it('is shown once to a colleague with two shares', async () => {
    await live(PULSE, ...RUN);
    await settle();
    const months = ['all', '2026-11'];
    const bob = await colleague(months);
    await fixture.maria.sharing.grant({
      patient,
      delegate: bob.keys.id,
      categories: ['vital-signs', 'laboratory'],
      months,
      expiresAtMs: now() + DAY_MS,
    });
    const grants = (await bob.sharing.currentReceived({})).map(({ id }) => toHex(id));
    const records = (await work('results'))[0].records.map((id) => toHex(id));
    expect(
      await openResultsToReview(fakeWorkerContext(bob, 'doctor'), {
        patient: toHex(patient),
        records,
        grants,
      }),
    ).toMatchObject({ settled: [{ records }], left: 0 });
  });

  it('stays urgent in a record that also holds another episode, or under limits that it no longer reaches', async () => {
    await settle();
    await upload(PULSE, [...RUN, [5, 35]]);
    expect((await episodes()).toSorted()).toEqual([['170 20 80 recovered'], ['35 0 35 continuing']]);
    for (const item of await work('urgent-value')) await alice.worklist.acknowledge(item);
    await live(PULSE, ...RUN);
    expect(await episodes()).toEqual([]);
    await alice.alerts.setLimits(patient, { limits: { [PULSE]: { low: 40, high: 175 } } });
    expect([await episodes(), await episodes('results')]).toEqual([[['170 0 170 unknown']], []]);
  });

  it('stays urgent for a colleague who cannot open the limits', async () => {
    await settle();
    const bob = await colleague(['2026-11']);
    await live(PULSE, ...RUN);
    expect(await episodes('urgent-value', bob)).toEqual([['170 20 80 unknown']]);
  });

  it('cannot settle for other measures or for a child', async () => {
    expect(await failureCode(settle({ settling: ['2708-6'] }))).toBe('input-invalid');
    await fixture.maria.createResource({ resourceType: 'Patient', birthDate: '2015-05-01' });
    expect(await failureCode(settle())).toBe('input-invalid');
  });
});

it('tells a patient to take sugar only if her glucose is low', async () => {
  await upload(SUGAR, [[5, 21]]);
  await upload(PULSE, [[5, 35]]);
  await live(SUGAR, [5, 2.9]);
  const { alerts } = await alertCalls['chart.getPatientAlerts'](fakeWorkerContext(fixture.maria), {
    patient: '',
  });
  expect(alerts.map(({ isLowGlucose }) => isLowGlucose)).toEqual([true, false, false]);
});

describe('a silence', () => {
  const silences = async (doctor = alice) =>
    (await work('silent-device', doctor)).map(({ timeMs }) => timeMs);

  async function cuff(source: string): Promise<void> {
    await fixture.post(url, source, [{ n: ++n, timeMs: now(), code: PRESSURE, values: [158, 96] }]);
    await upload(PULSE, [[5, 70]], { source });
    await tick(true);
  }

  it('counts from the last reading, whatever the gateway writes later', async () => {
    await live(SUGAR, [360, 6]);
    await tick(true);
    const [lastMs, bob] = [now(), await colleague()];
    await night();
    expect(await silences()).toEqual([]);
    pass(2 * HOUR_MS);
    expect([await silences(), await silences(bob)]).toEqual([[lastMs], [lastMs]]);
    await upload(SUGAR, [[5, 7]], { endMs: lastMs - 2 * DAY_MS });
    await tick(true);
    expect([await silences(), await silences(newDevice())]).toEqual([[lastMs], [lastMs]]);
  });

  it('stays acknowledged through the nightly merge', async () => {
    for (const minutes of [5, 5]) {
      await live(SUGAR, [minutes, 6]);
      await tick(true);
    }
    pass(13 * HOUR_MS);
    await alice.worklist.acknowledge((await work('silent-device'))[0]);
    await night();
    expect([await silences(), await silences(newDevice())]).toEqual([[], []]);
  });

  async function watchFor(hours: number): Promise<void> {
    pass(hours * HOUR_MS);
    await upload(PULSE, [[60, 70]]);
    await tick(true);
  }

  it('is found for a glucose sensor whose app goes on, and stays acknowledged until the next one', async () => {
    await live(SUGAR, [60, 6]);
    await tick(true);
    const [lastMs, bob] = [now(), await colleague()];
    await watchFor(11);
    expect(await silences()).toEqual([]);
    pass(2 * HOUR_MS);
    const [item] = await work('silent-device');
    expect([item, await silences(bob)]).toMatchObject([{ measure: 'glucose', timeMs: lastMs }, [lastMs]]);
    await alice.worklist.acknowledge(item);
    await night();
    await watchFor(2);
    expect([await silences(), await silences(newDevice())]).toEqual([[], []]);
    await live(SUGAR, [60, 6]);
    const nextMs = now();
    for (const hours of [84, 20 * 24]) {
      await watchFor(hours);
      expect([await silences(), await silences(newDevice())]).toEqual([[nextMs], [nextMs]]);
    }
    await live(SUGAR, [5, 6]);
    await tick(true);
    expect(await silences()).toEqual([]);
  });

  it('is not found for a glucose meter or a night’s oxygen beside a watch', async () => {
    await upload(SUGAR, [[5, 6]]);
    await upload('59408-5', [[60, 97]]);
    await watchFor(20);
    expect(await silences()).toEqual([]);
  });

  it('takes three days for an app with only spot readings, unless a doctor has stored a choice', async () => {
    await cuff('health-connect');
    const lastMs = now();
    await settle();
    pass(71 * HOUR_MS);
    expect([await silences(), readLimits(get, patient)?.silenceHours]).toEqual([[], null]);
    await settle({ silenceHours: 12 });
    expect(await silences()).toEqual([lastMs]);
    await settle({ silenceHours: null });
    expect(await silences()).toEqual([]);
    pass(HOUR_MS);
    expect(await silences()).toEqual([lastMs]);
  });

  it.each([
    ['an app that also relays a watch', 'health-connect', 60],
    ['a cuff that is not an app', 'cuff', 5],
  ])('takes 12 hours for %s', async (_, source, minutes) => {
    await upload(PULSE, [[minutes, 70]], { source, endMs: now() - HOUR_MS });
    await cuff(source);
    pass(12 * HOUR_MS);
    expect(await silences()).toHaveLength(1);
  });

  it('is shown beside a settled episode in the last record, which it cannot close', async () => {
    await settle();
    await upload(PULSE, RUN);
    pass(12 * HOUR_MS);
    expect(await work('silent-device')).toMatchObject([
      { hasSent: true, records: [], mayAcknowledge: false },
    ]);
  });

  it("opens none of a sending device's records while a recent reading is known", async () => {
    await upload(PULSE, [[5, 70]]);
    await tick(true);
    await silences();
    await live(PULSE, [60, 70]);
    await tick(true);
    const count = readAuditCount(get, patient);
    expect([await silences(), readAuditCount(get, patient)]).toEqual([[], count]);
  });
});
