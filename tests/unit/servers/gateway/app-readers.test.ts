import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { utf8 } from '#crypto';
import { openRecords } from '#client/clinical';
import { toAppBatch } from '../../../../servers/gateway/intake/app-readings.ts';
import { decodeAppUpload } from '../../../../servers/gateway/intake/app-routes.ts';
import { appleMetric, autoExportBody, healthConnectBody, xdripEntry } from '../../../support/phone-apps.ts';

const NOW = Date.UTC(2026, 2, 13, 19, 57);
const MIDNIGHT = Date.UTC(2026, 2, 13);
const batchOf = (json: unknown, headers = {}) =>
  toAppBatch(decodeAppUpload({ headers }, utf8(JSON.stringify(json)), NOW), NOW);
const apple = (name: string, units: string, fields: object, timeMs = NOW) =>
  autoExportBody(appleMetric(name, units, [[timeMs, fields]]));
const android = (name: string, fields: object) => healthConnectBody(NOW, { [name]: fields });
const rounded = (values: readonly number[]): string =>
  values.map((value) => Number(value.toFixed(1))).join('/');

async function imported(json: unknown) {
  const { items } = await openRecords([utf8(JSON.stringify(json))], {
    name: 'upload.json',
    subject: 'Patient/1',
    nowMs: NOW,
  });
  const all = await Array.fromAsync(items);
  return {
    resources: all.flatMap((item) =>
      item.kind === 'record' ? [JSON.parse(new TextDecoder().decode(item.bytes))] : [],
    ),
    rejects: all.flatMap((item) => (item.kind === 'reject' ? [item.code] : [])),
  };
}

// oxfmt-ignore
const CASES: [string, unknown, string[]][] = [
  ['a sensor glucose', [xdripEntry(NOW, 45)], ['15074-8 2.5']],
  ['a meter glucose beside a calibration', [{ type: 'mbg', date: NOW, mbg: 90.1 }, { type: 'cal', date: NOW, slope: 900 }], ['15074-8 5']],
  ["a sensor's error code", [xdripEntry(NOW, 10), xdripEntry(NOW - 1, 108)], ['15074-8 6']],
  ['an Apple blood pressure', apple('blood_pressure', 'mmHg', { systolic: 212, diastolic: 124 }), ['85354-9 212/124']],
  ['a single pulse', apple('heart_rate', 'count/min', { Min: 64, Avg: 64, Max: 64 }), ['8867-4 64']],
  ['the extremes of a minute', apple('heart_rate', 'bpm', { Min: 61, Avg: 90, Max: 170 }), ['8867-4 61', '8867-4 170']],
  ['Fahrenheit', apple('body_temperature', 'degF', { qty: 104 }), ['8310-5 40']],
  ['pounds', apple('weight_body_mass', 'lb', { qty: 180 }), ['29463-7 81.6']],
  ["HealthKit's molar unit", apple('blood_glucose', 'mmol<180.1558800000541>/L', { qty: 2.4 }), ['15074-8 2.4']],
  ['saturation in percent', apple('blood_oxygen_saturation', '%', { qty: 96 }), ['2708-6 96']],
  ['saturation as a fraction', apple('blood_oxygen_saturation', '%', { qty: 0.84 }), ['2708-6 84']],
  ['a body mass index', apple('body_mass_index', 'count', { qty: 24 }), ['39156-5 24']],
  ['an Android glucose', android('blood_glucose', { mmol_per_liter: 2.4 }), ['15074-8 2.4']],
  ['an Android blood pressure', android('blood_pressure', { systolic: 212, diastolic: 124 }), ['85354-9 212/124']],
  ['an Android pulse', android('heart_rate', { bpm: 64 }), ['8867-4 64']],
  ['an Android temperature', android('body_temperature', { celsius: 37.1 }), ['8310-5 37.1']],
  ['an Android weight', android('weight', { kilograms: 81.4 }), ['29463-7 81.4']],
  ['a quoted number', android('weight', { kilograms: '81.4' }), ['29463-7 81.4']],
  ['metres', android('height', { meters: 1.8 }), ['8302-2 180']],
  ['breaths', android('respiratory_rate', { rate: 31 }), ['9279-1 31']],
  ['an interval that repeats its average', android('heart_rate', { avg: 80, min: 35, max: 170, bpm: 80 }), ['8867-4 35', '8867-4 170']],
  ['an interval', android('oxygen_saturation', { avg: 94, min: 82, max: 98 }), ['2708-6 82', '2708-6 98']],
  ["the test button's invented values", { ...android('heart_rate', { bpm: 72 }), test: true }, []],
];

it.each(CASES)('the gateway and the importer agree on %s', async (_, json, expected) => {
  expect(batchOf(json).readings.map(({ code, values }) => `${code} ${rounded(values)}`)).toEqual(expected);
  const lines = (await imported(json)).resources.map((one) => {
    const parts: { valueQuantity: { value: number } }[] = one.component ?? [one];
    return `${one.code.coding[0].code} ${rounded(parts.map((part) => part.valueQuantity.value))}`;
  });
  expect(lines).toEqual(expected);
});

it.each<[object, string[]]>([
  [{ sgv: 12 }, []],
  ...[13, 37, 38, 39].map((sgv): [object, string[]] => [{ sgv }, ['<2.2']]),
  [{ sgv: 45, isValid: false }, []],
  [{ sgv: 40 }, ['2.2']],
  [{ sgv: 40, device: 'loop://iPhone', condition: 'belowRange' }, ['<2.2']],
  [{ sgv: 399 }, ['22.1']],
  [{ sgv: 400 }, ['>22.2']],
  [{ sgv: 400, device: 'Juggluco' }, ['22.2']],
  [{ sgv: 500, device: 'loop://iPhone', condition: 'aboveRange' }, ['>27.8']],
  [{ sgv: 401 }, ['>22.2']],
  [{ type: 'mbg', mbg: 38, sgv: undefined }, ['2.1']],
])("the gateway and the importer agree on a sensor's limit: %j", async (fields, expected) => {
  const json = [{ ...xdripEntry(NOW, 0), ...fields }];
  const marks = { 'below-range': '<', 'above-range': '>' };
  expect(
    batchOf(json).readings.map(({ values, flags }) => `${marks[flags[0]] ?? ''}${rounded(values)}`),
  ).toEqual(expected);
  expect(
    (await imported(json)).resources.map(
      ({ valueQuantity: { comparator = '', value } }) => `${comparator}${rounded([value])}`,
    ),
  ).toEqual(expected);
});

describe('suspected averages', () => {
  const atMidnights = (name: string, units: string, ...days: object[]) =>
    appleMetric(
      name,
      units,
      days.map((fields, i) => [MIDNIGHT - i * DAY_MS, fields]),
    );
  const glucose = atMidnights('blood_glucose', 'mmol/L', { qty: 7 }, { qty: 8 });
  const weights = atMidnights('weight_body_mass', 'kg', { qty: 80 }, { qty: 81 });
  const cuff = appleMetric('blood_pressure', 'mmHg', [[NOW, { systolic: 205, diastolic: 125 }]]);
  const valuesOf = (metrics: object[], headers = {}) =>
    batchOf(autoExportBody(...metrics), headers).readings.map(({ values }) => rounded(values));

  it.each([
    ['several days', [glucose]],
    [
      'one day of pressure with fractions',
      [atMidnights('blood_pressure', 'mmHg', { systolic: 161.5, diastolic: 95 })],
    ],
    ['every measure of such an upload', [glucose, weights]],
  ])('are refused for %s', (_, metrics) => expect(() => valuesOf(metrics)).toThrow('readings-averaged'));

  it('are counted and cost no other reading, also in an import', async () => {
    const body = autoExportBody(glucose, weights, cuff);
    expect(valuesOf(body.data.metrics)).toEqual(['80', '81', '205/125']);
    expect(batchOf(body)).toMatchObject({ skipped: 2, averaged: 2 });
    const { resources, rejects } = await imported(body);
    expect([resources.length, rejects]).toEqual([3, ['column-summary']]);
  });

  it('do not include a lone reading at midnight, dated weights or an urgent value', () => {
    expect(valuesOf([atMidnights('blood_pressure', 'mmHg', { systolic: 150, diastolic: 90 })])).toEqual([
      '150/90',
    ]);
    expect(valuesOf([weights])).toEqual(['80', '81']);
    expect(valuesOf([atMidnights('blood_glucose', 'mmol/L', { qty: 7 }, { qty: 2.4 })])).toEqual(['2.4']);
  });

  it('include an upload of dated weights only if it is grouped by more than a day', async () => {
    for (const grouping of ['Hours', 'Days'])
      expect(valuesOf([weights], { 'automation-aggregation': grouping })).toEqual(['80', '81']);
    expect(() => valuesOf([weights], { 'automation-aggregation': 'Weeks' })).toThrow('readings-averaged');
    expect((await imported(autoExportBody(weights))).resources).toHaveLength(2);
  });

  it('include readings on the hour only if the header names that grouping', () => {
    const hourly = appleMetric(
      'heart_rate',
      'bpm',
      [1, 2].map((hours) => [MIDNIGHT + hours * HOUR_MS, { qty: 60 }]),
    );
    expect(valuesOf([hourly, cuff])).toEqual(['60', '60', '205/125']);
    expect(valuesOf([hourly, cuff], { 'automation-aggregation': 'Hours' })).toEqual(['205/125']);
  });
});

describe('the gateway', () => {
  it('counts ECGs and heart notifications, and refuses JSON that no app sends', () => {
    for (const name of ['ecg', 'heartRateNotifications'])
      expect(batchOf({ data: { [name]: [{}, {}] } })).toMatchObject({ readings: [], skipped: 2 });
    expect(() => batchOf({ data: { rows: [{}] } })).toThrow('message-malformed');
  });

  it('refuses a body with too many values before it parses it', () =>
    expect(() => decodeAppUpload({ headers: {} }, utf8('['.repeat(3e6)), NOW)).toThrow('message-too-large'));

  it.each([
    '2026-03-13 11:57:00 -0800',
    '2026-03-13 8:57:00\u202Fpm +0100',
    '2026-03-14 12:57:00 AM +0500',
    '2026-03-14 上午3:57:00 +0800',
    '٢٠٢٦-٠٣-١٣ ١٠:٥٧:٠٠ م +0300',
    '2026-03-13T19:57:00.000000001Z',
  ])('reads the time %s', (date) => {
    expect(batchOf(apple('heart_rate', 'bpm', { qty: 60, date })).readings).toMatchObject([
      { timeMs: NOW, flags: [] },
    ]);
  });

  it('counts what it cannot use, and keeps the rest', () => {
    const pulses = [{ qty: 60 }, { qty: null }, { qty: 61, date: '2026-03-13 10:00:00' }].map(
      (one) => [NOW, one] as const,
    );
    const body = autoExportBody(
      appleMetric('heart_rate', 'bpm', [...pulses, [NOW - 40 * DAY_MS, { qty: 190 }]]),
      appleMetric('blood_glucose', 'kg', [[NOW, { qty: 5 }]]),
      ...['apple_sleeping_wrist_temperature', 'constructor'].map((name) =>
        appleMetric(name, 'degC', [[NOW, { qty: 33 }]]),
      ),
    );
    expect(batchOf(body)).toMatchObject({ readings: [{ values: [60] }], skipped: 6 });
  });

  it('refuses hourly averages, but not a reading on the hour or an unused setting', () => {
    const onHour = apple('blood_glucose', 'mg/dL', { qty: 99 }, MIDNIGHT + HOUR_MS);
    const hours = { 'automation-aggregation': 'Hours' };
    expect(() => batchOf(onHour, hours)).toThrow('readings-averaged');
    expect(batchOf(onHour, { 'automation-aggregation': 'Default' }).readings).toHaveLength(1);
    expect(batchOf(apple('blood_glucose', 'mg/dL', { qty: 99 }), hours).readings).toHaveLength(1);
  });
});

describe('the importer', () => {
  it('reports daily averages instead of storing them as readings at midnight', async () => {
    expect(await imported(apple('blood_glucose', 'mg/dL', { qty: 99 }, MIDNIGHT))).toEqual({
      resources: [],
      rejects: ['column-summary'],
    });
  });

  it('treats a list about several people as any other table', async () => {
    const entries = ['Ann', 'Ben'].map((patient, i) => ({ ...xdripEntry(NOW - i * HOUR_MS, 100), patient }));
    const asTable = await imported({ entries });
    expect(asTable.rejects).toContain('person-missing');
    expect(await imported(entries)).toEqual(asTable);
  });

  it('keeps the records of lists that earlier releases read as tables', async () => {
    const lists = {
      heart_rate: { bpm: 64 },
      blood_pressure: { systolic: 120, diastolic: 80 },
      blood_glucose: { mmol_per_liter: 2.4 },
    };
    const body = healthConnectBody(NOW, lists);
    const asTables = (await imported({ ...body, app_version: undefined })).resources;
    expect(asTables).toHaveLength(2);
    expect((await imported(body)).resources).toEqual([...asTables, expect.anything()]);
    const entries = [xdripEntry(NOW, 39), xdripEntry(NOW - HOUR_MS, 100)];
    expect((await imported(entries)).resources).toEqual((await imported({ entries })).resources);
  });
});
