/** The latest values of a long chart equal those of all its records, through a walk, a checkpoint's list or a share. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import {
  ENGLISH_DISPLAY_MESSAGES,
  monthAt,
  renderPhrase,
  type Phrase,
  type Resource,
} from '#client/clinical';
import { deviceAnswer, resourceRecord, type PhrClient } from '#client/sdk';
import { listOf } from '../../../../client/sdk/reading/measurements/latest-list.ts';
import { DEVICE_RECORDS_MAX } from '../../../../client/sdk/network/ledger/long-lane.ts';
import { chartOf } from '../../../../dashboard/app/worker/record/chart-access.ts';
import {
  getLatestMeasurements,
  type LatestView,
} from '../../../../dashboard/app/worker/record/measurements/latest.ts';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { byTier, IS_LONG } from '../../../tier.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { openClinic } from '../support/clinic.ts';
import { wait } from '../support/region.ts';
import { openScene } from '../withholding/scene.ts';
import { eraseEntry } from '../support/erasure.ts';

afterEach(() => vi.useRealTimers());

const TESTS = {
  sodium: ['2951-2', 'mmol/L', 'laboratory'],
  potassium: ['2823-3', 'mmol/L', 'laboratory'],
  glucose: ['2345-7', 'mg/dL', 'laboratory'],
  egfr: ['62238-1', 'mL/min/{1.73_m2}', 'laboratory'],
  weight: ['29463-7', 'kg', 'vital-signs'],
  pulse: ['8867-4', '/min', 'vital-signs'],
} as const;
type Test = keyof typeof TESTS;

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const text = (phrase: Phrase): string => renderPhrase(phrase, ENGLISH_DISPLAY_MESSAGES);

function coded(test: Test, value: number) {
  const [code, unit] = TESTS[test];
  return {
    code: { coding: [{ system: 'http://loinc.org', code }] },
    valueQuantity: { value, unit, system: 'http://unitsofmeasure.org', code: unit },
  };
}

/** Each value as `name newest previous`, with vital signs named by their codes. */
const linesOf = ({ vitals, results }: LatestView): string[] =>
  [
    ...vitals.map((one) => ({ ...one, name: one.code })),
    ...results.map((one) => ({ ...one, name: text(one.course.name) })),
  ]
    .map(({ name, value, previous }) =>
      [name, ...[value, previous?.value].flatMap((one) => (one ? Number.parseFloat(text(one)) : []))].join(
        ' ',
      ),
    )
    .toSorted();

/** A chart with a sodium and a weight every 20 days for three years, and an eGFR that was last measured nine weeks ago. */
async function openChart() {
  const { network, maria, alice, bob } = await openClinic();
  const patient = maria.keys.id;
  const pass = (ms: number): void => (wait(network, ms), void vi.setSystemTime(network.timeMs));
  pass(1000);
  const result = (test: Test, value: number, days: number, more: object = {}): Resource => ({
    resourceType: 'Observation',
    status: 'final',
    category: [
      {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: TESTS[test][2] },
        ],
      },
    ],
    effectiveDateTime: new Date(network.timeMs - days * DAY_MS).toISOString(),
    ...coded(test, value),
    // A result without a range or flag would make readers open its test's other newest results.
    ...(TESTS[test][2] === 'laboratory' && { interpretation: [{ coding: [{ code: 'N' }] }] }),
    ...more,
  });
  const write = (resources: Resource[], writer = alice) =>
    writer.records.upload(
      { patient, records: resources.map((one) => resourceRecord(one)) },
      { summary: 'later' },
    );
  const egfr = await write([result('egfr', 24, 63), result('egfr', 31, 700), result('egfr', 45, 1_500)]);
  await write(
    times(55, (i) => [result('sodium', 140 - i / 10, 20 * i), result('weight', 70 + i, 20 * i)]).flat(),
  );
  pass(3 * DAY_MS);

  /** Reads on a new device of the patient, unless a client is given. */
  const read = async (input: object = {}, client: PhrClient = network.client(maria.keys)) => {
    const isOwn = toHex(client.keys.id) === toHex(patient);
    const context = fakeWorkerContext(client, isOwn ? 'patient' : 'doctor');
    const view = await getLatestMeasurements(context, { patient: isOwn ? '' : toHex(patient), ...input });
    return { ...view, lines: linesOf(view), opened: chartOf({ client, patient }).records.opened.size };
  };
  const list = async () => listOf((await network.client(maria.keys).checkpoints.load(patient)).checkpoint);
  const share = async (months?: string[]) => {
    const terms = {
      delegate: bob.keys.id,
      categories: ['laboratory', 'vital-signs'],
      ...(months && { months }),
    };
    return toHex((await maria.chart().share({ ...terms, expiresAtMs: network.timeMs + 300 * DAY_MS })).grant);
  };
  const enrol = async (category: string) => {
    const device = network.client(network.person('device'));
    const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, device.keys);
    const months = times(8, (i) => monthAt(network.timeMs + (1 - i) * 28 * DAY_MS));
    await maria.care.enrolDevice({ ...answer, categories: [category], months: [...new Set(months)] });
    return device;
  };
  const doctor = alice.chart({ patient });
  const renew = (client = alice) => client.chart({ patient }).updateCheckpoint({ isForced: true });
  const released = () => releasedClientOf('0.5.0', network, alice.keys);
  return {
    network,
    maria,
    alice,
    bob,
    patient,
    doctor,
    egfr,
    pass,
    result,
    write,
    read,
    list,
    share,
    enrol,
    renew,
    released,
  };
}

const FIRST = ['29463-7 70 71', 'Sodium 140 139.9', 'eGFR 24 31'];

it('keeps a number behind two failed repeats, in a walk and in a checkpoint’s list', async () => {
  const { result, write, pass, read, renew, list } = await openChart();
  const failed = { valueQuantity: undefined, valueString: 'Haemolysed', interpretation: undefined };
  await write([result('potassium', 5.9, 2, { interpretation: [{ coding: [{ code: 'H' }] }] })]);
  pass(DAY_MS);
  await write([result('potassium', 0, 0.6, failed), result('potassium', 0, 0.5, failed)]);
  pass(40 * DAY_MS);
  const potassium = async () =>
    (await read()).results
      .filter(({ course }) => text(course.name) === 'Potassium')
      .map(({ value, previous }) => [text(value), previous]);
  const shown = [
    ['5.9 mmol/L', undefined],
    ['Haemolysed', expect.anything()],
  ];
  expect(await potassium()).toEqual(shown);
  await renew();
  expect(await list()).toBeDefined();
  expect(await potassium()).toEqual(shown);
});

it('names the period first, then walks, and lists its result for the next device, also after 0.5.0', async () => {
  const { read, list, renew, released, patient } = await openChart();
  const recent = await read({ isRecent: true });
  expect([recent.lines, recent.periods?.results.since]).toEqual([FIRST.slice(0, 2), expect.any(String)]);
  expect(await list()).toBeUndefined();

  expect(await read()).toMatchObject({ lines: FIRST, periods: { results: {} }, hasUnopenedResults: true });
  expect((await list())?.entries).toHaveLength(6);
  expect(await read()).toMatchObject({ lines: FIRST, opened: recent.opened + 2, hasUnopenedResults: true });

  const installed = await released();
  expect((await installed.chart({ patient }).keyInformation({ isWhole: true })).complete).toBe(true);
  expect(await renew(installed)).toBe(true);
  expect(await list()).toBeUndefined();
  expect((await read()).lines).toEqual(FIRST);
  expect(await list()).toBeDefined();
});

it('replaces a list of 0.8.0, which lacks a test filed as a vital sign', async () => {
  const { network, alice, result, write, read, list, renew, pass } = await openChart();
  await write([result('egfr', 12, 62, { category: [{ coding: [{ code: 'vital-signs' }] }] })]);
  pass(200 * DAY_MS);
  await read();
  const installed = await releasedClientOf('0.8.0', network, alice.keys);
  expect([await renew(installed), await list()]).toEqual([true, undefined]);
  expect((await read()).lines).toContain('eGFR 12 24');
});

it('shows an old test that is filed as a procedure, whoever wrote the checkpoint', async () => {
  const { network, alice, result, write, read, list, renew, pass } = await openChart();
  const installed = () => releasedClientOf('0.9.0', network, alice.keys);
  const isMarked = async () => (await list())?.hasNoneElsewhere === true;
  await read();
  await renew();
  expect(await isMarked()).toBe(true);
  await renew(await installed());
  expect([await isMarked(), (await read()).lines, await isMarked()]).toEqual([false, FIRST, true]);

  await write([result('potassium', 4.4, 1_400, { category: [{ coding: [{ code: 'procedure' }] }] })]);
  for (const upkeep of [async () => undefined, renew, async () => renew(await installed())]) {
    pass(70 * DAY_MS);
    await upkeep();
    expect((await read()).lines).toContain('Potassium 4.4');
  }
  const { height, hasNoneElsewhere } = (await list())!;
  await read();
  expect([hasNoneElsewhere, (await list())!.height]).toEqual([false, height]);
});

it('lets writers keep the list, and leaves the walk for a withdrawn value’s predecessor to a reader', async () => {
  const { network, alice, patient, doctor, egfr, result, write, read, list, renew } = await openChart();
  await read();
  await doctor.update(egfr[0]!, result('egfr', 25, 66));
  await write([result('potassium', 4.1, 900), result('sodium', 133, 10)]);
  await renew();
  expect((await list())?.entries).toHaveLength(7);
  expect((await read()).lines).toEqual([FIRST[0], 'Potassium 4.1', 'Sodium 140 133', 'eGFR 25 31']);

  await doctor.update(egfr[1]!, result('egfr', 31, 703, { status: 'entered-in-error' }));
  const writer = network.client(alice.keys).chart({ patient });
  await writer.updateCheckpoint({ isForced: true });
  expect([await list(), writer.records.opened.size]).toEqual([undefined, 8]);
  expect((await read()).lines).toContain('eGFR 25 45');
});

it('opens an old panel on request, and keeps its rare test in the list', async () => {
  const { result, write, read } = await openChart();
  const component = [coded('sodium', 128), coded('potassium', 5.9)];
  await write([
    result('sodium', 0, 2_000, { code: { text: 'Renal panel' }, valueQuantity: undefined, component }),
  ]);
  expect(await read()).toMatchObject({ lines: FIRST, hasUnopenedResults: true });
  const whole = await read({ isWhole: true });
  expect(whole).toMatchObject({ unopened: 0, hasUnopenedResults: false });
  expect(whole.lines).toContain('Potassium 5.9');
  expect((await read()).lines).toEqual(whole.lines);
});

it('finds old results that share a code or a month with repeated ones', async () => {
  const { result, write, read } = await openChart();
  const fasting = { code: { ...coded('glucose', 0).code, text: 'Fasting glucose' } };
  const named = (name: string, more: object) => ({ code: { text: name }, valueQuantity: undefined, ...more });
  const report = (name: string, days: number, more: object) =>
    result('sodium', 0, days, named(name, { resourceType: 'DiagnosticReport', ...more }));
  await write([
    ...times(3, (i) => result('glucose', 100 + i, 30 * i)),
    result('glucose', 130, 1_900, fasting),
    result('sodium', 131, 1_800),
    report('Histology', 1_800, { conclusion: '3 polyps' }),
    result(
      'sodium',
      0,
      1_700,
      named('Creatinine', { id: 'c', valueQuantity: { value: 120, unit: 'mg/dL' } }),
    ),
    report('Urine chemistry', 1_700, { result: [{ reference: 'Observation/c' }] }),
    result('potassium', 6, 100, { status: 'preliminary' }),
    ...times(3, (i) => result('potassium', 4 + i / 10, 1_200 + 100 * i)),
  ]);
  const [walked, listed, whole] = [await read(), await read(), await read({ isWhole: true })];
  expect(whole.lines).toEqual(
    expect.arrayContaining([
      'Glucose (fasting) 130',
      'Histology 3',
      'Creatinine (urine) 120',
      'Potassium 6 4',
      'Potassium 4 4.1',
    ]),
  );
  expect([walked.lines, listed.lines]).toEqual([whole.lines, whole.lines]);
  expect(listed.opened).toBeLessThan(walked.opened);
});

describe('a colleague', () => {
  it('gets the newest values of the shared months, which the view names', async () => {
    const { network, bob, share, read } = await openChart();
    const months = [...new Set(times(6, (i) => monthAt(network.timeMs - i * 28 * DAY_MS)))].toSorted();
    expect(await read({ grant: await share(months) }, bob)).toMatchObject({
      lines: [FIRST[0], FIRST[1], 'eGFR 24'],
      periods: { results: { shared: months } },
    });
  });

  it('gets no previous value while a withheld record could lie between', async () => {
    const { maria, bob, egfr, share, read } = await openChart();
    const grant = await share();
    expect((await read({ grant }, bob)).lines).toEqual(FIRST);
    await maria.chart().withhold(egfr[1]!);
    expect(await read({ grant }, bob)).toMatchObject({
      lines: ['29463-7 70', 'Sodium 140', 'eGFR 24'],
      proof: { gap: 'withheld' },
    });
  });

  it.runIf(IS_LONG)('is told the month that a walk through uncoded tests has reached', async () => {
    const { bob, result, write, share, read } = await openChart();
    await write(times(300, (i) => result('sodium', i + 1, 2 * i, { code: { text: 'Marker Q' } })));
    const { lines, periods } = await read({ grant: await share() }, bob);
    expect([lines, periods?.results.since]).toEqual([
      [FIRST[0], 'Marker Q 1 2', FIRST[1], 'eGFR 24'],
      expect.any(String),
    ]);
  });
});

describe('a device', () => {
  it('has its permanent records listed', async () => {
    const { result, write, read, enrol, pass, renew } = await openChart();
    await write([result('potassium', 5.1, 100)], await enrol('laboratory'));
    await read();
    pass(100 * DAY_MS);
    await renew();
    const { lines, opened } = await read();
    expect([lines, opened]).toEqual([[FIRST[0], 'Potassium 5.1', FIRST[1], FIRST[2]], 7]);
  });

  it.each(['replaced', 'made permanent'])('keeps its provisional readings when they are %s', async (fate) => {
    const { patient, result, read, list, enrol, pass } = await openChart();
    const device = await enrol('vital-signs');
    const records = [resourceRecord(result('pulse', 88, 100))];
    await device.records.upload({ patient, records, isProvisional: true });
    pass(2 * DAY_MS);
    await read();
    expect(await list()).toMatchObject({ entries: { length: 6 }, provisionalDays: 4 });
    await device.records.upload(
      fate === 'replaced'
        ? { patient, records, isReplacing: true }
        : { patient, records: [resourceRecord(result('pulse', 61, 130))] },
    );
    const { lines, opened } = await read();
    expect(lines).toContain(fate === 'replaced' ? '8867-4 88' : '8867-4 88 61');
    expect(opened).toBeLessThan(20);
  });

  it.runIf(IS_LONG)('that streams is read by month, and hides no older result of others', async () => {
    const { result, write, read, enrol } = await openChart();
    const pulses = times(DEVICE_RECORDS_MAX + 1, (i) => result('pulse', 60 + (i % 30), 80 + i / 24));
    await write(pulses, await enrol('vital-signs'));
    for (const { lines, periods, opened } of [await read(), await read()]) {
      expect(lines).toEqual([FIRST[0], '8867-4 60 61', FIRST[1], FIRST[2]]);
      expect([periods?.vitals.streamedSince, opened < 700]).toEqual([expect.any(String), true]);
    }
  });
});

it.each(times(byTier(1, 8), (i) => i + 1))('follows a history of changes (seed %i)', async (seed) => {
  const { network, maria, doctor, pass, result, write, read, renew, released } = await openChart();
  let state = seed;
  const random = (below: number): number => (state = (state * 48_271) % 2_147_483_647) % below;
  const draw = () => ({
    value: (300 + random(300)) / 100,
    timeMs: network.timeMs - (1 + random(40_000)) * HOUR_MS,
  });
  const resourceOf = ({ value, timeMs }: ReturnType<typeof draw>, more?: object): Resource =>
    result('potassium', value, (network.timeMs - timeMs) / DAY_MS, more);
  const model: (ReturnType<typeof draw> & { id: Uint8Array })[] = [];
  const add = async (one = draw()) =>
    model.push({ ...one, id: (await write([resourceOf(one)]))[0]!.recordId });
  const takeShown = () => model.splice(random(2), 1)[0]!;
  const replace = async (change: (one: ReturnType<typeof draw>) => object) => {
    const old = takeShown();
    const next = { ...old, ...change(old) };
    model.push({ ...next, id: (await doctor.update(old.id, resourceOf(next))).recordId });
  };
  const events: Record<string, () => Promise<unknown>> = {
    arrives: add,
    corrected: () => replace(() => ({ value: draw().value })),
    redated: () => replace(({ timeMs }) => ({ timeMs: timeMs - 600 * DAY_MS })),
    async withdrawn() {
      const old = takeShown();
      await doctor.update(old.id, resourceOf(old, { status: 'entered-in-error' }));
    },
    erased: () => eraseEntry(network, maria.chart(), takeShown().id),
  };
  const upkeep = [async () => undefined, renew, async () => renew(await released())];
  for (let i = 0; i < 8; i += 1) await add();
  const open = network.client(maria.keys);
  await read({}, open);
  for (const [name, happen] of [
    ...Object.entries(events),
    ...byTier([], Object.entries(events).toReversed()),
  ]) {
    model.sort((a, b) => b.timeMs - a.timeMs);
    await happen();
    pass(random(20) * DAY_MS + HOUR_MS);
    await upkeep[random(3)]!();
    const [newest, previous] = model.toSorted((a, b) => b.timeMs - a.timeMs);
    const expected = [...FIRST, `Potassium ${newest!.value} ${previous!.value}`].toSorted();
    const readers = [open, network.client(maria.keys)];
    for (const client of random(2) === 0 ? readers : readers.toReversed())
      expect((await read({}, client)).lines, name).toEqual(expected);
  }
});

it('finds the results inside a report without a category, and shares no conclusion with them', async () => {
  using scene = await openScene();
  vi.setSystemTime(scene.world.now);
  const taken = { status: 'final', effectiveDateTime: new Date(scene.world.now).toISOString() };
  const code = { coding: [{ system: 'http://loinc.org', code: '2823-3' }] };
  const report = (value: number) => ({
    resourceType: 'DiagnosticReport',
    ...taken,
    code: { text: 'Panel' },
    contained: [
      { resourceType: 'Observation', id: 'a', ...taken, code, valueQuantity: { value, unit: 'mmol/L' } },
    ],
    result: [{ reference: '#a' }],
  });
  await scene.own.create(report(6.9));
  await scene.own.create({ ...report(4.2), conclusion: 'Private' });
  const view = await getLatestMeasurements(fakeWorkerContext(scene.pat, 'patient'), { patient: '' });
  expect(linesOf(view)).toEqual([expect.stringContaining('6.9')]);
  const { shared } = await scene.share('laboratory');
  expect((await shared.records.find({ categories: ['laboratory'] }, {})).hits).toHaveLength(1);
});

it('draws a long chart’s curves from the recent months, which every opening has', async () => {
  const { result, write, read, list, pass } = await openChart();
  const curve = async (input?: object) =>
    (await read(input)).vitals[0]!.course?.runs.flat().map(([, low]) => low);
  pass(100 * DAY_MS);
  expect([await curve(), (await list())?.entries.length, await curve()]).toEqual([undefined, 6, undefined]);
  expect((await curve({ isWhole: true }))?.slice(-3)).toEqual([72, 71, 70]);

  // The list omits two weights between this one and its own.
  await write([result('weight', 50, 170)]);
  expect(await curve()).toBeUndefined();

  await write(times(3, (i) => result('weight', 67 + i, i)));
  expect(await curve()).toEqual([69, 68, 67]);
});
