import { afterEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import {
  GLUCOSE,
  HEART_RATE,
  measure,
  measureBloodPressure,
  OXYGEN_SATURATION,
  recordBedsideFinding,
  RESPIRATION,
  TEMPERATURE,
  WEIGHT,
  type Resource,
} from '#client/clinical';
import { deviceAnswer, resourceRecord } from '#client/sdk';
import { FhirRouter, PersonAccount } from '../../../servers/fhir/index.ts';
import {
  EMPTY_OBSERVATIONS,
  validateObservations,
} from '../../../dashboard/app/pages/entry/observation-fields.ts';
import {
  addObservations,
  assessObservations,
} from '../../../dashboard/app/worker/record/measurements/add-observations.ts';
import { getLatestObservations } from '../../../dashboard/app/worker/team/latest-observations.ts';
import { fakeWorkerContext } from '../dashboard-app/worker/helpers.ts';
import { createFhirClient } from '../servers/fhir/ward.ts';
import { NOVEMBER, openClinic, registerAndApprove } from './support/clinic.ts';

afterEach(() => void vi.useRealTimers());

async function practice() {
  const clinic = await openClinic();
  const { network, maria, alice } = clinic;
  vi.setSystemTime(network.timeMs);
  const [patient, id, nowMs] = [maria.keys.id, toHex(maria.keys.id), network.timeMs];
  const taken = (agoMs = 0) => ({
    subject: `Patient/${id}`,
    effective: new Date(nowMs - agoMs).toISOString(),
  });
  const page = fakeWorkerContext(alice, 'doctor');
  return {
    ...clinic,
    patient,
    id,
    nowMs,
    taken,
    page,
    /** Scores 9, although no value is urgent by itself. */
    set: ({ pulse = 124, agoMs = 0 } = {}) => [
      measure(HEART_RATE, { value: pulse }, taken(agoMs)),
      measureBloodPressure({ value: 94 }, { value: 58 }, taken(agoMs)),
      measure(RESPIRATION, { value: 24 }, taken(agoMs)),
      measure(OXYGEN_SATURATION, { value: 92 }, taken(agoMs)),
      measure(TEMPERATURE, { value: 38.9 }, taken(agoMs)),
    ],
    write: (resources: Resource[], writer = alice) =>
      writer.records.upload({ patient, records: resources.map((one) => resourceRecord(one)) }),
    urgent: async () =>
      (await alice.worklist.list({ kinds: ['urgent-value'] })).items.map(
        ({ resource }) => resource.valueQuantity,
      ),
    row: async () => (await getLatestObservations(page, { patients: [id] }))[id],
  };
}

const atLeast = (value: number) => ({ value, comparator: '>=' });

describe('NEWS2', () => {
  it('gives no time to a set that has only a day', async () => {
    const { alice, nowMs, set, write, row } = await practice();
    const date = new Date(nowMs).toISOString().slice(0, 10);
    await write(set().map((one) => ({ ...one, effectiveDateTime: date })));
    expect((await alice.worklist.list({ kinds: ['urgent-value'] })).items).toMatchObject([{ date }]);
    expect(await row()).toMatchObject({ news2: { total: 9, when: date }, moments: [{ when: date }] });
  });

  it('makes one urgent row of a set from the pages, which one acknowledgement closes', async () => {
    const { alice, id, page, taken, urgent } = await practice();
    const readings = Object.entries({
      '85354-9': 94,
      '8867-4': 124,
      '9279-1': 24,
      '2708-6': 92,
      '8310-5': 38.9,
    }).map(([code, value]) => ({ code, value, second: 58 }));
    const saved = await addObservations(page, {
      patient: id,
      effective: taken().effective,
      readings,
      findings: ['confusion', 'oxygen'],
    });
    expect(saved).toMatchObject({ news2: { total: 14, isComplete: true } });
    expect(await urgent()).toEqual([{ value: 14 }]);
    const [item] = (await alice.worklist.list()).items;
    expect(item!.text).toMatch(/NEWS2:? 14 \(critical, high\).*94\/58 mmHg \(low\)/);
    await alice.worklist.acknowledge(item!);
    expect((await alice.worklist.list()).items).toEqual([]);
  });

  it.each(['one upload', 'one panel', 'separate calls', 'separate FHIR requests'])(
    'gives the same lower bound for %s',
    async (how) => {
      const { alice, patient, set, write, urgent, row } = await practice();
      const resources = set({ pulse: 140 });
      if (how === 'one upload') await write(resources);
      else if (how === 'separate calls')
        for (const one of resources) await alice.chart({ patient }).create(one);
      else if (how === 'one panel') {
        const component = resources.flatMap(
          (one) => one.component ?? { code: one.code, valueQuantity: one.valueQuantity },
        );
        await write([{ ...resources[1]!, code: { text: 'Vital signs' }, component }]);
      } else {
        const router = new FhirRouter({
          version: '1',
          account: new PersonAccount(alice, vi.fn()),
          onFailure: vi.fn(),
        });
        for (const body of resources) await createFhirClient(router).call('POST', 'Observation', { body });
        await router.close();
      }
      expect(await urgent()).toEqual([atLeast(10)]);
      expect(await row()).toMatchObject({ news2: { total: 10, isComplete: false } });
    },
  );

  it('is urgent from 5, and keeps one row for several sets', async () => {
    const { set, write, urgent } = await practice();
    await write(set({ agoMs: 2 * HOUR_MS }).slice(0, 2));
    expect(await urgent()).toEqual([]);
    await write(set({ agoMs: HOUR_MS }).slice(2));
    expect(await urgent()).toEqual([atLeast(5)]);
    await write(set());
    expect(await urgent()).toEqual([atLeast(9)]);
  });

  it.each(['a child', 'the patient’s own entry', 'last week’s set'])('does not score %s', async (what) => {
    const { maria, alice, set, write } = await practice();
    if (what === 'a child') await write([{ resourceType: 'Patient', birthDate: '2011-06-01' }], maria);
    const written = await write(
      set({ agoMs: what === 'last week’s set' ? 8 * DAY_MS : 0 }),
      what === 'the patient’s own entry' ? maria : alice,
    );
    expect(written.flatMap(({ screening }) => screening?.news2 ?? [])).toEqual([]);
  });

  it('alerts in a pregnancy, which may be over, but gives no low total that could reassure', async () => {
    const { taken, set, write, urgent } = await practice();
    await write([{ resourceType: 'Condition', code: { text: 'Pregnancy' } }]);
    const hypertensive = [
      measureBloodPressure({ value: 172 }, { value: 104 }, taken(HOUR_MS)),
      measure(HEART_RATE, { value: 80 }, taken(HOUR_MS)),
    ];
    expect((await write(hypertensive)).flatMap(({ screening }) => screening?.news2 ?? [])).toEqual([]);
    await write(set());
    expect(await urgent()).toContainEqual(atLeast(9));
  });

  it('does not hide an urgent value behind another set’s higher total', async () => {
    const { alice, set, taken, write } = await practice();
    await write(set({ agoMs: HOUR_MS }));
    await write([...set({ pulse: 190 }).slice(0, 2), recordBedsideFinding('unresponsive', taken())]);
    const texts = (await alice.worklist.list({ kinds: ['urgent-value'] })).items.map(({ text }) => text);
    for (const shown of [/NEWS2/, /190/, /unresponsive/i]) expect(texts.join()).toMatch(shown);
    expect(texts).toHaveLength(3);
  });

  it('uses the second saturation scale only after a doctor has chosen it', async () => {
    const { alice, patient, set, write } = await practice();
    const limits = { '2708-6': { low: 85, high: null } };
    const totals = [];
    for (const saturationScale of [undefined, 2, 1] as const) {
      await alice.alerts.setLimits(patient, { limits, saturationScale });
      totals.push((await write(set()))[0]!.screening!.news2!.total);
    }
    expect(totals).toEqual([9, 7, 9]);
  });

  it('uses her scale and her pregnancy for a colleague who treats through a share', async () => {
    const { maria, alice, bob, patient, id, nowMs, taken, write, urgent } = await practice();
    await alice.alerts.setLimits(patient, { limits: {}, saturationScale: 2 });
    const categories = ['allergy', 'medication', 'vital-signs', 'condition'] as const;
    const { grant } = await maria
      .chart()
      .share({ delegate: bob.keys.id, categories, expiresAtMs: nowMs + DAY_MS, mayTreat: true });
    const page = fakeWorkerContext(bob, 'doctor');
    const input = {
      patient: id,
      grant: toHex(grant),
      effective: taken().effective,
      readings: [{ code: '2708-6', value: 98 }],
      findings: ['alert', 'oxygen'],
    } as const;
    expect(await addObservations(page, input)).toMatchObject({ news2: { total: 5, saturationScale: 2 } });
    expect(await assessObservations(page, input)).toHaveLength(1);
    expect(await urgent()).toEqual([atLeast(5)]);
    await write([{ resourceType: 'Condition', code: { text: 'Pregnancy' } }]);
    const mild = { ...input, findings: ['alert', 'air'] } as const;
    expect(await addObservations(page, mild)).toMatchObject({ news2: undefined });
  });

  it('keeps a total when its set is sent again with a change', async () => {
    const { alice, patient, set, write, urgent } = await practice();
    const first = await write(set());
    const records = set({ pulse: 128 }).map((one, i) => ({
      ...resourceRecord({ ...one, status: 'amended' }),
      amends: first[i]!,
    }));
    await alice.records.upload({ patient, records });
    expect(await urgent()).toContainEqual(atLeast(9));
  });

  it('keeps a total when another urgent result of its moment is corrected', async () => {
    const { alice, patient, set, taken, write, urgent } = await practice();
    const glucose = (value: number) => measure(GLUCOSE, { value }, taken());
    const [low] = await write([glucose(1.8), ...set()]);
    await alice.chart({ patient }).update(low!, glucose(5.8));
    expect(await urgent()).toContainEqual(atLeast(9));
  });

  it('adds up values that are sent concurrently', async () => {
    const { set, write, urgent } = await practice();
    await Promise.all(set().map((one) => write([one])));
    expect(await urgent()).toEqual([atLeast(9)]);
  });

  it('adds up a set across an update of the visit', async () => {
    const { alice, patient, set, write, urgent } = await practice();
    const visit = { resourceType: 'Encounter', status: 'arrived' };
    const [first] = await write([visit, ...set().slice(0, 2)]);
    await alice.chart({ patient }).update(first!, { ...visit, status: 'in-progress' });
    await write(set().slice(2, 4));
    expect(await urgent()).toEqual([atLeast(8)]);
  });

  it('adds up a set across a second pulse of the same moment', async () => {
    const { set, write, urgent } = await practice();
    await write(set().slice(0, 2));
    await write(set({ pulse: 122 }).slice(0, 1));
    await write(set().slice(2, 3));
    expect(await urgent()).toEqual([atLeast(6)]);
  });

  it.each(['together', 'singly'])(
    'adds up a cuff’s values and an oximeter’s, each with a pulse, that are sent %s',
    async (how) => {
      const { taken, write, urgent } = await practice();
      const resources = [
        measureBloodPressure({ value: 95 }, { value: 60 }, taken(60_000)),
        measure(HEART_RATE, { value: 100 }, taken(60_000)),
        measure(HEART_RATE, { value: 101 }, taken()),
        measure(OXYGEN_SATURATION, { value: 93 }, taken()),
      ];
      for (const some of how === 'together' ? [resources] : resources.map((one) => [one])) await write(some);
      expect(await urgent()).toEqual([atLeast(5)]);
    },
  );

  it('adds up two rounds whose values are sent in turns', async () => {
    const { set, write, urgent } = await practice();
    const [earlier, later] = [set({ agoMs: HOUR_MS }), set({ pulse: 80 })];
    for (const one of [0, 1, 2].flatMap((i) => [earlier[i]!, later[i]!])) await write([one]);
    expect(await urgent()).toEqual([atLeast(6)]);
  });

  it('adds up a set across a correction', async () => {
    const { alice, patient, set, taken, write, urgent } = await practice();
    const [, , warm] = await write([...set().slice(0, 2), measure(TEMPERATURE, { value: 37 }, taken())]);
    await alice.chart({ patient }).update(warm!, measure(TEMPERATURE, { value: 37.2 }, taken()));
    await write(set().slice(2, 3));
    expect(await urgent()).toEqual([atLeast(6)]);
  });

  it.each([
    ['corrected', 'amended', [atLeast(6)]],
    ['withdrawn', 'entered-in-error', []],
  ])('judges a set again after one of its values is %s', async (_, status, expected) => {
    const { alice, patient, set, taken, write, urgent } = await practice();
    const [, , breathing] = await write([...set().slice(0, 2), measure(RESPIRATION, { value: 14 }, taken())]);
    await alice.chart({ patient }).update(breathing!, { ...set()[2]!, status });
    expect(await urgent()).toEqual(expected);
  });

  it.each([
    ['a later value', false],
    ['a correction', true],
    ['the next day’s correction', true],
  ])('adds up a set across a restart before %s', async (what, isCorrection) => {
    const { network, alice, patient, set, taken, write, urgent } = await practice();
    const slow = isCorrection ? [measure(RESPIRATION, { value: 14 }, taken())] : [];
    const [, , breathing] = await write([...set().slice(0, 2), ...slow]);
    expect(await urgent()).toEqual([]);
    if (what.includes('next day')) {
      network.timeMs += DAY_MS;
      vi.setSystemTime(network.timeMs);
    }
    const restarted = network.client(alice.keys);
    if (isCorrection) await restarted.chart({ patient }).update(breathing!, set()[2]!);
    else await write(set().slice(2, 3), restarted);
    expect(await urgent()).toEqual([atLeast(6)]);
  });

  it('adds no value of an earlier round, or a withdrawn one, after a restart', async () => {
    const { network, alice, patient, set, write, urgent } = await practice();
    await write(set({ agoMs: HOUR_MS }).slice(0, 2));
    const [pulse] = await write(set().slice(0, 2));
    await alice.chart({ patient }).update(pulse!, { ...set()[0]!, status: 'entered-in-error' });
    await write(set().slice(2, 3), network.client(alice.keys));
    expect(await urgent()).toEqual([]);
  });

  it('marks a value that only its sender’s flag or her own limits make urgent', async () => {
    const { alice, patient, set, write } = await practice();
    await alice.alerts.setLimits(patient, { limits: { [HEART_RATE.code]: { low: null, high: 120 } } });
    const [pulse, pressure, ...others] = set();
    await write([pulse!, { ...pressure!, interpretation: [{ coding: [{ code: 'LL' }] }] }, ...others]);
    const [item, ...more] = (await alice.worklist.list({ kinds: ['urgent-value'] })).items;
    expect([item!.text.match(/[\d/]+ \S+ \(critical, \w+\)/g)?.toSorted(), more]).toEqual([
      ['124 beats/minute (critical, high)', '94/58 mmHg (critical, low)'],
      [],
    ]);
  });

  it.each(['its writer', 'a colleague'])(
    'raises an open alert’s total when %s corrects a value without points',
    async (who) => {
      const { network, administrators, maria, alice, patient, set, taken, write, urgent } = await practice();
      const carl = await registerAndApprove(network, 'carl', 'doctor');
      await administrators[0]!.care.assign(patient, carl.keys.id);
      await maria.care.acceptAssignment(carl.keys.id);
      const [breathing] = await write([
        measure(RESPIRATION, { value: 14 }, taken()),
        ...set().toSpliced(2, 1),
      ]);
      expect(await urgent()).toEqual([atLeast(7)]);
      await (who === 'its writer' ? alice : carl).chart({ patient }).update(breathing!, set()[2]!);
      expect(await urgent()).toEqual([atLeast(9)]);
    },
  );

  it('follows a corrected value', async () => {
    const { alice, patient, set, write, urgent, row } = await practice();
    const [pulse] = await write(set());
    await alice.chart({ patient }).update(pulse!, set({ pulse: 64 })[0]!);
    expect(await row()).toMatchObject({ news2: { total: 7 } });
    expect(await urgent()).not.toContainEqual(atLeast(9));
  });

  it.each([
    ['Z3A.39', 4],
    ['Z3A.12', undefined],
  ])('gives a low total only past term, ten weeks after the diagnosis %s', async (code, expected) => {
    const { nowMs, set, write } = await practice();
    const coding = [{ system: 'http://hl7.org/fhir/sid/icd-10-cm', code }];
    const recordedDate = new Date(nowMs - 70 * DAY_MS).toISOString();
    await write([{ resourceType: 'Condition', code: { coding }, recordedDate }]);
    const [pulse] = await write(set().slice(0, 2));
    expect(pulse!.screening?.news2?.total).toBe(expected);
  });

  it('scores despite a pregnancy that may be another patient’s', async () => {
    const { set, write } = await practice();
    const meta = { tag: [{ system: 'urn:phr-mesh:merge', code: 'undone' }] };
    await write([{ resourceType: 'Condition', meta, code: { text: 'Pregnancy' } }]);
    const [pulse] = await write(set().slice(0, 2));
    expect(pulse!.screening?.news2?.total).toBe(4);
  });

  it('raises an alert for an unresponsive patient without any other value', async () => {
    const { taken, write, urgent } = await practice();
    await write([
      recordBedsideFinding('alert', taken(HOUR_MS)),
      recordBedsideFinding('unresponsive', taken()),
    ]);
    expect(await urgent()).toHaveLength(1);
  });
});

it('screens a resource that is stored as plain JSON', async () => {
  const { alice, patient, set, urgent } = await practice();
  const record = { ...resourceRecord(set({ pulse: 190 })[0]!), mediaType: 'application/json' };
  await alice.records.upload({ patient, records: [record] });
  expect(await urgent()).toMatchObject([{ value: 190 }]);
});

it('does not call an urgent value corrected until its content changes', async () => {
  const { alice, maria, patient, set, write } = await practice();
  await write(set({ pulse: 190 }).slice(0, 1), maria);
  const items = async () => (await alice.worklist.list({ kinds: ['urgent-value'] })).items;
  const [alert] = (await maria.alerts.list({ patient })).alerts;
  const [labelled] = await maria.records.label(alert!.hits, ['study-heart']);
  expect(await items()).toMatchObject([{ isCorrected: false }]);
  await maria.chart().update(labelled!, set({ pulse: 90 })[0]!);
  expect(await items()).toMatchObject([{ isCorrected: true }]);
});

it('the form accepts exactly the pressures that can be stored', async () => {
  const { id, page, taken } = await practice();
  for (const [value, second, isValid] of [
    [55, 15, true],
    [35, 22, false],
    [120, 15, false],
  ] as const) {
    const faults = validateObservations({
      ...EMPTY_OBSERVATIONS,
      systolic: String(value),
      diastolic: String(second),
    });
    const saving = addObservations(page, {
      patient: id,
      effective: taken().effective,
      readings: [{ code: '85354-9', value, second }],
    });
    expect([faults.length === 0, await saving.then(Boolean, () => false)]).toEqual([isValid, isValid]);
  }
});

it('a patient’s row has the latest value of each sign, however much a wearable has sent since', async () => {
  const { network, maria, patient, nowMs, taken, write, row } = await practice();
  const keys = network.person('watch');
  const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, keys);
  await maria.care.enrolDevice({ ...answer, categories: ['vital-signs'], months: [NOVEMBER] });
  expect(await row()).toBe('none');
  await write([measure(WEIGHT, { value: 70 }, taken(DAY_MS))], maria);
  const newestFirst = Array.from({ length: 30 }, (_, i) =>
    measure(HEART_RATE, { value: i === 0 ? 162 : 70 }, { ...taken(i * 60_000), device: 'Device/1' }),
  );
  await write(newestFirst, network.client(keys));
  expect((await row()).moments).toMatchObject([
    { when: nowMs, values: [{ code: HEART_RATE.code, flags: ['critical', 'high'] }] },
    { when: nowMs - DAY_MS, values: [{ code: WEIGHT.code }] },
  ]);
});
