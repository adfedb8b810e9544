import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ImportOverviewBuilder } from '../../../../client/clinical/import/overview.ts';
import {
  openRecords,
  previewResource,
  RecordsError,
  type ByteSource,
  type ImportItem,
  type ImportOptions,
} from '#client/clinical';
import { importAppleHealth, importBundle, importCsv, importNdjson } from './parsers.ts';
import { HL7_EXAMPLES } from '../fhir-validators.ts';
import { generateAppleHealthExport, inChunks } from './apple-health-generator.ts';
import { SYNTHEA_BUNDLES } from '../synthea.ts';

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
const subject = 'Patient/1';

async function all(items: AsyncIterable<ImportItem>): Promise<ImportItem[]> {
  const list: ImportItem[] = [];
  for await (const item of items) list.push(item);
  return list;
}
const records = (items: readonly ImportItem[]) => items.filter((item) => item.kind === 'record');
const said = (items: readonly ImportItem[]) =>
  items.map((item) => (item.kind === 'reject' ? [item.line, item.code] : [item.line, item.kind]));
const codeOf = async (items: AsyncIterable<ImportItem>): Promise<string> => {
  try {
    await all(items);
  } catch (error) {
    if (error instanceof RecordsError) return error.code;
    throw error;
  }
  return 'nothing thrown';
};

const CSV = [
  'time,heart_rate,systolic,diastolic,temperature [degF],weight (lb),remark',
  '2026-11-22T08:00:00+01:00,71,121,79,98.6,150,"said ""well"", he did"',
  '2026-11-22T08:00:00+01:00,71,121,79,98.6,150,again',
  '2026-11-22 09:00,71,,,,,no zone',
  '2026-11-22T09:05Z,abc,130,,,,half a pressure',
  '2026-11-22T09:10Z,900,,,,,',
  '2026-11-22T09:15Z,"72,,,,,',
  '',
  '2026-11-22T09:20:00Z,73,,,,,',
].join('\r\n');

const every = (
  [
    ['bundle', readFileSync(SYNTHEA_BUNDLES[0].url), (s: ByteSource, o: ImportOptions) => importBundle(s, o)],
    [
      'ndjson',
      utf8(
        '{"resourceType":"Patient"}\n{"resourceType":"Patient","id":"a"}\nx\n{"resourceType":"Patient"}\n',
      ),
      (s: ByteSource, o: ImportOptions) => importNdjson(s, o),
    ],
    [
      'apple-health',
      utf8(generateAppleHealthExport(40)),
      (s: ByteSource, o: ImportOptions) => importAppleHealth(s, { ...o, subject }),
    ],
    ['csv', utf8(CSV), (s: ByteSource, o: ImportOptions) => importCsv(s, { ...o, subject })],
  ] as const
).map(([format, bytes, run]) => ({ format, bytes, run }));

describe.each(every)('every importer: $format', ({ bytes, run }) => {
  it('gives the same result however the file is chunked', async () => {
    const whole = await all(run([bytes], {}));
    expect(whole.length).toBeGreaterThan(3);
    const plain = (items: readonly ImportItem[]) => items.map((item) => ({ ...item, bytesRead: 0 }));
    for (const size of [1, 7, 1000]) {
      if (bytes.length / size > 50_000) continue;
      expect(plain(await all(run(inChunks(bytes, size), {})))).toEqual(plain(whole));
    }
  });

  it('resumes from any checkpoint without repeating or skipping anything', async () => {
    const whole = await all(run([bytes], {}));
    const cuts = [0, 1, Math.floor(whole.length / 2), whole.length - 1];
    for (const cut of cuts) {
      const before = whole.slice(0, cut + 1);
      const checkpoint = JSON.parse(JSON.stringify(before.at(-1)?.checkpoint)) as ImportItem['checkpoint'];
      expect([...before, ...(await all(run([bytes], { checkpoint })))]).toEqual(whole);
    }
  });

  it('refuses the checkpoint of another file', async () => {
    const checkpoint = (await all(run([bytes], {})))[2]?.checkpoint;
    if (!checkpoint) return expect.unreachable();
    const other = { ...checkpoint, fingerprint: '0123456789abcdef' };
    expect(await codeOf(run([bytes], { checkpoint: other }))).toBe('checkpoint-mismatch');
    const beyond = { ...checkpoint, items: 1_000_000 };
    expect(await codeOf(run([bytes], { checkpoint: beyond }))).toBe('checkpoint-mismatch');
    const format = { ...checkpoint, format: checkpoint.format === 'csv' ? 'ndjson' : 'csv' } as const;
    expect(await codeOf(run([bytes], { checkpoint: format }))).toBe('checkpoint-mismatch');
  });

  it('stops when aborted', async () => {
    const ended = AbortSignal.abort(new Error('enough'));
    await expect(all(run([bytes], { signal: ended }))).rejects.toThrow('enough');
  });
});

describe('importBundle', () => {
  it.each(SYNTHEA_BUNDLES)('keeps every resource of $name byte for byte', async ({ url, entries }) => {
    const source = readFileSync(url);
    const items = records(await all(importBundle(inChunks(source, 65_536))));
    expect(items).toHaveLength(entries);
    let from = 0;
    for (const { bytes } of items) {
      const at = source.indexOf(bytes, from);
      expect(at).toBeGreaterThanOrEqual(from);
      from = at + bytes.length;
    }
  });

  it("keeps HL7's examples of every type byte for byte", async () => {
    expect(HL7_EXAMPLES.length).toBeGreaterThanOrEqual(20);
    // For a bundle or a message, the import stores the resources inside it.
    const sources = HL7_EXAMPLES.map(({ url }) => readFileSync(url, 'utf8').trim()).filter(
      (source) => !/^\{\s*"resourceType"\s*:\s*"(?:Bundle|OperationOutcome)"/.test(source),
    );
    const bundle = `{"resourceType":"Bundle","type":"collection","entry":[\n${sources.map((source) => `{"resource":${source}}`).join(',\n')}]}`;
    const items = await all(importBundle([utf8(bundle)]));
    expect(records(items).map(({ bytes }) => text(bytes))).toEqual(sources);
    expect(items).toHaveLength(sources.length);
  });

  it('reports bad entries and duplicates with their lines, and continues', async () => {
    const bundle = [
      '{"resourceType":"Bundle","entry":[',
      '{"resource":{"resourceType":"Patient"}},',
      '{"resource":{"no":"type"}},',
      '7,',
      '{"resource":{"resourceType":"A"},"resource":{"resourceType":"B"}},',
      '{"request":{"method":"DELETE"}},',
      '{"resource":',
      '{"resourceType":"Patient"}},',
      '{"resource":{"resourceType":"Group"}}]}',
    ].join('\n');
    expect(said(await all(importBundle([utf8(bundle)])))).toEqual([
      [2, 'record'],
      [3, 'not-a-resource'],
      [4, 'not-a-resource'],
      [5, 'ambiguous'],
      [8, 'duplicate'],
      [9, 'record'],
    ]);
  });

  it.each([
    ['no JSON', '{"resourceType":Bundle}', 'not-json'],
    ['cut off', '{"resourceType":"Bundle",', 'breaks-off'],
    ['no FHIR', '{"type":"Patient"}', 'not-a-bundle'],
    ['entries that are not a list', '{"resourceType":"Bundle","entry":{}}', 'not-a-bundle'],
  ])('refuses a file that is %s', async (_, source, code) => {
    expect(await codeOf(importBundle([utf8(source)]))).toBe(code);
  });
});

describe('importNdjson', () => {
  it('accepts CRLF, a byte order mark, empty lines and an unterminated last line', async () => {
    const source = '\uFEFF{"resourceType":"A"}\r\n\r\n  \n{"resourceType":"B"}';
    const items = await all(importNdjson([utf8(source)]));
    expect(said(items)).toEqual([
      [1, 'record'],
      [4, 'record'],
    ]);
    expect(records(items).map(({ bytes }) => text(bytes))).toEqual([
      '{"resourceType":"A"}',
      '{"resourceType":"B"}',
    ]);
  });

  it('reports non-resources and duplicates with their lines', async () => {
    const source = [
      '{"resourceType":"A"}',
      '[1]',
      '{',
      '{"resourceType":"A"}',
      '\u0000',
      '{"resourceType":"B"}',
    ];
    expect(said(await all(importNdjson([utf8(source.join('\n'))])))).toEqual([
      [1, 'record'],
      [2, 'not-a-resource'],
      [3, 'not-json'],
      [4, 'duplicate'],
      [5, 'not-json'],
      [6, 'record'],
    ]);
  });

  it('reports an overlong line without keeping it, and continues', async () => {
    const huge = function* (): Generator<Uint8Array> {
      yield utf8('{"resourceType":"A"}\n');
      for (let i = 0; i < 40; i += 1) yield new Uint8Array(1 << 19).fill(0x20);
      yield utf8('\n{"resourceType":"B"}\n');
    };
    expect(said(await all(importNdjson(huge())))).toEqual([
      [1, 'record'],
      [2, 'too-large'],
      [3, 'record'],
    ]);
  });
});

describe('importCsv', () => {
  it('creates Observations in our units, and reports rejected values with their rows', async () => {
    const items = await all(importCsv([utf8(CSV)], { subject }));
    expect(said(items)).toEqual([
      ...Array.from({ length: 4 }, () => [2, 'record']),
      ...Array.from({ length: 4 }, () => [3, 'duplicate']),
      [5, 'half-pressure'],
      [5, 'bad-value'],
      [6, 'implausible'],
      [7, 'bad-row'],
      [9, 'record'],
      [4, 'zone-missing'],
      [1, 'column-unknown'],
    ]);
    const values = records(items).map(({ resource }) => resource['valueQuantity']);
    expect(values).toContainEqual(expect.objectContaining({ value: 37, code: 'Cel' }));
    expect(values).toContainEqual(expect.objectContaining({ value: 68.0388555, code: 'kg' }));
  });

  it('reads semicolons with decimal commas', async () => {
    const german = 'Time;Temperature [°C];Glucose [mg/dl]\n2026-11-22T08:00:00+0100;37,4;90\n';
    const items = records(await all(importCsv([utf8(german)], { subject })));
    expect(items.map(({ resource }) => (resource['valueQuantity'] as { value: number }).value)).toEqual([
      37.4,
      expect.closeTo(4.99567, 4),
    ]);
  });

  it('parses spreadsheet serial dates only if exactly one of the two epochs gives dates in the past', async () => {
    const days = (year: number) =>
      importCsv([utf8('Date,Pulse\n46094,62\n')], { subject, nowMs: Date.UTC(year, 4) });
    const [item] = records(await all(days(2026)));
    expect(item?.resource['effectiveDateTime']).toBe('2026-03-13');
    // In 2031 the serial number is ambiguous: under the 1904 date system it means 13 March 2030, which is
    // also plausible.
    expect(await all(days(2031))).toMatchObject([{ kind: 'reject', code: 'date-number' }]);
  });

  it.each([
    ['', 'no-table'],
    ['heart rate\n71', 'no-table'],
    ['a,b,c\n1,2,3', 'no-time-column'],
    ['time,remark\n', 'no-measure-column'],
  ])('refuses a table with missing headings, and says which: %j', async (table, code) => {
    expect(await codeOf(importCsv([utf8(table)], { subject }))).toBe(code);
  });
});

describe('importAppleHealth', () => {
  const record = (extra: string, type = 'HeartRate'): string =>
    `<Record type="HKQuantityTypeIdentifier${type}" sourceName="Watch" startDate="2026-11-22 08:00:00 +0100" endDate="2026-11-22 08:00:00 +0100" ${extra}/>`;
  const importOf = (...lines: string[]) =>
    all(
      importAppleHealth([utf8(`<?xml version="1.0"?>\n<HealthData>\n${lines.join('\n')}\n</HealthData>`)], {
        subject,
      }),
    );

  it('creates Observations from a generated export, pairing blood pressures without duplicating correlations', async () => {
    const items = await all(
      importAppleHealth(inChunks(utf8(generateAppleHealthExport(200)), 999), { subject }),
    );
    const types = Object.groupBy(records(items), ({ resource }) =>
      JSON.stringify(resource['code']).slice(46, 56),
    );
    expect(Object.keys(types).length).toBeGreaterThanOrEqual(5);
    expect(items.filter(({ kind }) => kind === 'duplicate')).toHaveLength(0);
    expect(
      records(items).filter(({ resource }) => resource['component'] !== undefined).length,
    ).toBeGreaterThan(5);
  });

  it('converts units, fractions and time zones', async () => {
    const items = await importOf(
      record('unit="%" value="0.969"', 'OxygenSaturation'),
      record('unit="degF" value="98.6"', 'BodyTemperature'),
      record('unit="mmol&lt;180.1558800000541&gt;/L" value="5.5"', 'BloodGlucose'),
      record('unit="count" value="23.4"', 'BodyMassIndex'),
      record('unit="count" value="512"', 'StepCount'),
    );
    expect(said(items).map(([, kind]) => kind)).toEqual(Array.from({ length: 5 }, () => 'record'));
    expect(
      records(items).map(({ resource }) => (resource['valueQuantity'] as { value: number }).value),
    ).toEqual([96.9, 37, 5.5, 23.4, 512]);
    expect(records(items)[0]?.resource['effectiveDateTime']).toBe('2026-11-22T08:00:00+01:00');
    expect(records(items)[4]?.resource['effectivePeriod']).toBeDefined();
  });

  it('reports rejected values with their lines', async () => {
    const items = await importOf(
      record('unit="count/min" value="71"'),
      record('unit="count/min" value="71"'),
      record('unit="count/min" value="0x47"'),
      record('unit="kg" value="71"'),
      record('unit="count/min" value="9000"'),
      record('unit="kcal" value="1"', 'ActiveEnergyBurned'),
      '<Record type="HKQuantityTypeIdentifierHeartRate" startDate="yesterday" endDate="today" value="1"/>',
      record('unit="mmHg" value="120"', 'BloodPressureSystolic'),
    );
    expect(said(items)).toEqual([
      [3, 'record'],
      [4, 'duplicate'],
      [5, 'bad-value'],
      [6, 'unit-unknown'],
      [7, 'implausible'],
      [9, 'bad-time'],
      [10, 'half-pressure'],
      [8, 'measure-unknown'],
    ]);
  });

  it.each([
    ['another root', '<Other><Record/></Other>', 'format-unknown'],
    ['a truncated file', '<HealthData><Record type="x"', 'breaks-off'],
    ['no XML', 'hello', 'format-unknown'],
    [
      'a custom entity',
      '<!DOCTYPE HealthData [<!ENTITY a "b">]><HealthData><Record type="&a;"/></HealthData>',
      'breaks-off',
    ],
  ])('refuses %s without quoting it', async (_, source, code) => {
    expect(await codeOf(importAppleHealth([utf8(source)], { subject }))).toBe(code);
  });

  it('refuses an unterminated element before it fills memory', async () => {
    const endless = function* (): Generator<Uint8Array> {
      yield utf8('<HealthData><Record type="');
      for (let i = 0; i < 200; i += 1) yield new Uint8Array(1 << 16).fill(0x61);
    };
    expect(await codeOf(importAppleHealth(endless(), { subject }))).toBe('too-large');
  });

  it('uses constant memory', async () => {
    const before = process.memoryUsage().rss;
    let count = 0;
    let bytesRead = 0;
    const source = function* (): Generator<Uint8Array> {
      yield utf8('<HealthData>');
      for (let i = 0; i < 24; i += 1)
        yield utf8(generateAppleHealthExport(2_500, { seed: i, isFragment: true }));
      yield utf8('</HealthData>');
    };
    for await (const item of (await openRecords(source, { subject, name: 'export.xml' })).items) {
      if (item.kind === 'record') count += 1;
      bytesRead = item.bytesRead;
    }
    expect(bytesRead).toBeGreaterThan(12_000_000);
    expect(count).toBeGreaterThan(30_000);
    expect(process.memoryUsage().rss - before).toBeLessThan(200 * 1024 * 1024);
  });
});

it.each(['57,992\n3,1', '0,58\n1,3', '0;57,992\n1;3,1', '0,57.992\n1,3.1', '"57,992"\n"3,1"'])(
  'reads the ECG samples %j',
  async (samples) => {
    const file = utf8(`Recorded Date,2024-04-12 10:15:00 +0000\nSample Rate,512 hertz\n\n${samples}\n`);
    const { items } = await openRecords([file], { name: 'ecg.csv', subject });
    expect(await all(items)).toMatchObject([
      { resource: { component: [{ valueSampledData: { data: '58 3' } }] } },
    ]);
  },
);

describe('the standing of a Bundle entry', () => {
  const resource = { resourceType: 'MedicationRequest', id: '1' };
  const url = 'MedicationRequest/1';

  it('is a record if it was created again after an undated deletion', async () => {
    const version = (versionId: string) => ({ resource: { ...resource, meta: { versionId } } });
    const entry = [version('3'), { request: { method: 'DELETE', url } }, version('1')];
    const items = await all(
      importBundle([utf8(JSON.stringify({ resourceType: 'Bundle', type: 'history', entry }))]),
    );
    expect(items).toMatchObject([{ kind: 'record' }, { code: 'older-version' }, { code: 'older-version' }]);
  });

  it.each([
    [
      'document',
      { resource: { resourceType: 'Composition', confidentiality: 'R' } },
      { origin: { restricted: 'true' } },
    ],
    ['history', { request: { method: 'DELETE', url } }, { code: 'deleted' }],
  ])('holds in a truncated %s', async (type, first, expected) => {
    const bundle = { resourceType: 'Bundle', type, entry: [first, { resource }, { resource }] };
    const items = importBundle([utf8(JSON.stringify(bundle).slice(0, -9))]);
    await items.next();
    expect((await items.next()).value).toMatchObject(expected);
    expect(await codeOf(items)).toBe('breaks-off');
  });

  it('is not deleted by a request that failed, which is reported', async () => {
    const entry = [
      { request: { method: 'DELETE', url }, response: { status: '403 Forbidden' } },
      { resource },
    ];
    const bundle = { resourceType: 'Bundle', type: 'batch-response', entry };
    expect(said(await all(importBundle([utf8(JSON.stringify(bundle))])))).toEqual([
      [1, 'request-failed'],
      [1, 'record'],
    ]);
  });

  it('is reported if it is a conditional deletion, and deletes nothing that its condition names', async () => {
    const request = { method: 'DELETE', url: `MedicationAdministration?request=${url}` };
    const bundle = { resourceType: 'Bundle', type: 'transaction', entry: [{ request }, { resource }] };
    expect(said(await all(importBundle([utf8(JSON.stringify(bundle))])))).toEqual([
      [1, 'change-unapplied'],
      [1, 'record'],
    ]);
  });

  it.each([
    [
      'change-unapplied',
      { resourceType: 'Binary', contentType: 'application/json-patch+json', data: 'W10=' },
    ],
    ['change-unapplied', { resourceType: 'Parameters', parameter: [{ name: 'operation' }] }],
    ['record', resource],
  ])('is a %s if it is a PATCH with %j', async (code, body) => {
    const entry = [{ request: { method: 'PATCH', url }, resource: body }];
    const bundle = { resourceType: 'Bundle', type: 'history', entry };
    expect(said(await all(importBundle([utf8(JSON.stringify(bundle))])))).toEqual([[1, code]]);
  });

  it.each([
    ['deleted', { request: { method: 'DELETE', url: `${url}?_cascade=delete` } }],
    ['record', { resource, request: { method: 'PUT', url }, response: { status: '204 No Content' } }],
    ['deleted', { fullUrl: 'urn:uuid:1', request: { method: 'DELETE', url } }],
  ])('is %s after %j', async (standing, later) => {
    const bundle = { resourceType: 'Bundle', type: 'history', entry: [later, { resource }] };
    expect(said(await all(importBundle([utf8(JSON.stringify(bundle))])))[0]).toEqual([1, standing]);
  });
});

it('reads past a malformed Bundle in NDJSON', async () => {
  const lines = utf8('{"resourceType":"Bundle","entry":null}\n{"resourceType":"Patient"}\n');
  expect(await all(importNdjson([lines]))).toMatchObject([{ code: 'not-a-resource' }, { kind: 'record' }]);
});

describe('misleading tables', () => {
  const D = '2024-03-13';
  // prettier-ignore
  it.each<[string, string, string[], object?]>([
    ['patient numbers', `Patient ID,Date,Pulse\n1,${D},60\n2,${D},70`, ['person-missing|1|2']],
    ['one patient number', `MRN,Date,Pulse\n1,${D},60\n,${D},70`, ['Heart rate 60', 'Heart rate 70'], { people: ['p'] }],
    ['one family name', `Name,Vorname,Date,Pulse\nLund,Ida,${D},60\nLund,Bo,${D},70`, ['Heart rate 70', 'other-person'], { people: ['Lund Bo'] }],
    ['a row without a name', `Name,Date,Pulse\nIda,${D},60\nBo,${D},70\n,${D},71`, ['Heart rate 60', 'other-person', 'owner-unknown'], { people: ['Ida'] }],
    ['a section for each person', `Name,Date,Pulse\nIda,${D},60\n\nName,Date,Pulse\nBo,${D},70`, ['person-missing|Ida|Bo', 'person-missing|Ida|Bo']],
    ['a late second person', `MRN,Date,Pulse\n${`1,${D},\n`.repeat(2000)}2,${D},70`, ['person-missing|1|2']],
    ['panels and their tests', `Date,Test,Component,Result,Unit\n${D},BMP,Potassium,7.1,mmol/L\n${D},BMP,Urea,7.1,mmol/L\n${D},Urine panel,Sodium,40,mmol/L\n${D},TSH,,2,mU/L`, ['Potassium 7.1', 'Urea 7.1', 'Sodium (Urine panel) 40', 'TSH 2']],
    ['a panel of uncommon tests', `Date,Test,Component,Result\n${D},Hepatitis panel,HBsAg,0.2\n${D},Hepatitis panel,Anti-HBs,120`, ['HBsAg (Hepatitis panel) 0.2', 'Anti-HBs (Hepatitis panel) 120'], { lines: { 'Hepatitis panel': 'ignore' } }],
    ['components with general names', `Date,Test,Component,Result\n${D},Lyme serology,IgG,12\n${D},Lyme serology,IgM,3`, ['IgG (Lyme serology) 12', 'IgM (Lyme serology) 3'], { lines: { 'Lyme serology': 'ignore' } }],
    ['components that resemble vital signs', `Date,Test,Component,Result,Unit\n${D},Fetal ultrasound,Heart rate,150,bpm\n${D},Fetal ultrasound,Weight,2.1,kg`, ['Heart rate (Fetal ultrasound) 150', 'Weight (Fetal ultrasound) 2.1'], { lines: { 'Fetal ultrasound': 'specimen' } }],
    ['a panel of vital signs', `Date,Test,Component,Result,Unit\n${D},Vital signs,Pulse,180,bpm\n${D},Vital signs,Respiratory rate,32,/min`, ['Heart rate 180', 'Respiratory rate 32']],
    ['components of a vital sign', `Date,Test,Component,Result,Unit\n${D},Pulse,Lying,80,bpm\n${D},Pulse,Standing,150,bpm`, ['Heart rate 80', 'Heart rate 150'], { columns: { Component: 'ignore' } }],
    ['components of a common test beside a panel', `Date,Test,Component,Result,Unit\n${D},Troponin I,0 hour,5,ng/L\n${D},Troponin I,3 hour,900,ng/L\n${D},Thyroid screen,TSH,2,mU/L`, ['Troponin I 5', 'Troponin I 900', 'Thyroid screen 2'], { columns: { Component: 'ignore' } }],
    ['a panel that is named after one of its tests', `Date,Test,Component,Result,Unit\n${D},INR,Prothrombin time,14,s\n${D},INR,INR,1.1,`, ['Prothrombin time (INR) 14', 'INR 1.1'], { columns: { Component: 'test name' } }],
    ['a component that names no test', `Date,Test,Component,Result,Range\n${D},HIV screen,Result,12,\n${D},HIV screen,Cutoff,1,`, ['HIV screen 12', 'HIV screen 1'], { columns: { Component: 'ignore' } }],
    ['components that several panels have', `Date,Test,Component,Result,Range\n${D},CMV,IgG,12,\n${D},CMV,IgM,1,\n${D},EBV,IgG,2,`, ['CMV 12', 'CMV 1', 'EBV 2'], { columns: { Component: 'ignore' } }],
    ['a French blood pressure', `Date,PAS,PAD,Pouls\n${D},190,120,60`, ['Heart rate 60', 'column-qualified']],
    ['a PR interval', `Date,HR,PR,QRS\n${D},60,180,90`, ['Heart rate 60', 'column-qualified']],
    ['a German waist', `Datum,Gewicht (kg),Taille (cm)\n${D},80,102`, ['Body weight 80', 'column-qualified']],
    ['a Spanish day', `Fecha,Día,SYS,DIA\n${D},45,121,81`, ['Blood pressure 121/81']],
    ['a short year first', 'Date,Pulse\n26/03/21,60\n26/03/25,61', ['date-order-missing']],
    ['a heading against the guessed order', 'Date (YY/MM/DD),Pulse\n26/03/21,60', ['date-order-missing']],
    ['a confirmed short year first', 'Date,Pulse\n26/03/21,60\n26/03/25,61', ['Heart rate 60 2026-03-21', 'Heart rate 61 2026-03-25'], { dateOrder: 'ymd' }],
    ['a note that starts with a quotation', `Date,Pulse,Note\n${D},60,"big" meal\n${D},61,\n${D},62,"x"`, ['bad-row', 'Heart rate 61', 'Heart rate 62']],
    ['a short row of two lines', `Date,Pulse,Note,Mood\n${D},60,"a\nb"`, ['Heart rate 60']],
    ['years of the last century', 'Date,Pulse\n13/03/98,60\n13-Mar-99,61', ['Heart rate 60 1998-03-13', 'Heart rate 61 1999-03-13']],
    ['words before the time', 'Date,Pulse\n3/13/2024 at 8:00 AM,60\n2024-03-13 - 09:00,61', ['Heart rate 60 2024-03-13T08:00:00Z', 'Heart rate 61 2024-03-13T09:00:00Z']],
    ['one fast respiratory rate', `Date,RR\n${D},45\n${D},68\n${D},asleep`, ['Respiratory rate 45', 'Respiratory rate 68', 'bad-value']],
    ['a control time', `Date,Test name,Result,Unit,Control\n${D},Clotting,45,s,12.1`, ['Clotting 45']],
    ['a reason for a cancellation', `Date,Test,Result,Unit,Status\n${D},Potassium,7.1,mmol/L,Cancelled by lab`, ['not-a-reading']],
    ['one date for several results', `Date,Test,Result,Unit\n${D},Sodium,140,mmol/L\n,Potassium,7.1,mmol/L\n,Calcium,clotted,mmol/L\n${D},Urea,5,mmol/L`, ['Sodium 140', 'Potassium 7.1', 'Calcium clotted mmol/L', 'Urea 5']],
    ['tests that sound like summaries', `Test,Date,Result,Unit\nSodium,${D},140,mmol/L\nTotal bilirubin,,20,mg/dL\neGFR,,12,mL/min\nAverage,,4,`, ['Sodium 140', 'Total bilirubin 20', 'eGFR 12', 'bad-time']],
    ['hours after a meal', `Date,1 hr after breakfast,Lunch 2 Hr,Reading 1 HR\n${D},165,140,70`, ['Heart rate 70', 'column-qualified', 'column-qualified']],
    ['an iron saturation', `Date,Test,Result,Unit\n${D},Iron,180,ug/dL\n${D},% Saturation,62,%\n${D},SpO2,88,%`, ['Iron 180', '% Saturation 62', 'Oxygen saturation 88']],
    ['a venous saturation', `Date,Test,Result,Unit,Specimen\n${D},O2 Sat,65,%,Venous blood\n${D},O2 Sat,85,%,Arterial`, ['O2 Sat 65', 'Oxygen saturation 85']],
    ['a PR interval in a row', `Date,Parameter,Value\n${D},PR,180\n${D},QRS,90`, ['measure-unknown', 'measure-unknown']],
    ['weeks without a year', 'Date,Pulse\nMar 1-7,60\nMar 8 - Mar 14,61\n15-21 March,62\nMar-13-24,63', ['bad-time', 'bad-time', 'bad-time', 'Heart rate 63']],
    ['a German evening', `Datum,Uhrzeit am Abend,Puls\n${D},19:30,60`, ['Heart rate 60 2024-03-13T19:30:00Z']],
    ['a previous result', `Date,Test,Result,Result (previous),Unit\n${D},Potassium,6.9,4,mmol/L`, ['Potassium 6.9']],
    ...['old', 'last year', 'June 2023', '2023-06-01', '01/06/2023', '01.06.23'].map((remark): [string, string, string[], object] => [`another result under "${remark}"`, `Date,Test,Result,Result (${remark}),Unit\n${D},Potassium,4.1,6.9,mmol/L\n${D},Sodium,,118,mmol/L`, ['Potassium 4.1'], { columns: { [`Result (${remark})`]: 'ignore' } }]),
    ...['corrected', 'repeat', 'current'].map((remark): [string, string, string[], object] => [`a result under "${remark}"`, `Date,Test,Result,Result (${remark}),Unit\n${D},Potassium,4.1,6.9,mmol/L`, ['Potassium 4.1', 'Potassium 6.9'], { columns: { [`Result (${remark})`]: 'value' } }]),
    ['a result only in SI units', `Date,Test,Result,Result (SI)\n${D},Calcium,9.2 mg/dL,2.3 mmol/L\n${D},Potassium,,6.9 mmol/L`, ['Calcium 9.2', 'Calcium 2.3', 'Potassium 6.9'], { columns: { 'Result (SI)': 'value' } }],
    ['a result in two units', `Date,Test,Result,Unit,Result (SI),Unit (SI)\n${D},Calcium,9.2,mg/dL,2.3,mmol/L`, ['Calcium 9.2', 'Calcium 2.3'], { columns: { 'Result (SI)': 'value' } }],
    ['a second result of the day', `Date,Test,Result,Result (evening),Unit\n${D},Potassium,4.1,6.9,mmol/L`, ['Potassium 4.1', 'Potassium 6.9'], { columns: { 'Result (evening)': 'value' } }],
    ['a result in words and in numbers', `Date,Test,Result,Result (numeric),Unit\n${D},Potassium,,6.9,mmol/L\n${D},HIV,negative,,`, ['Potassium 6.9', 'HIV negative'], { columns: { 'Result (numeric)': 'value' } }],
    ['remarks with a slash', `Date,Sodium (serum/plasma) (mmol/L),Urea (mmol/L),Potassium (urine/24h) (mmol/L),Calcium (ionized/free) (mEq/L),Glucose (urine/24h) (mg/dL)\n${D},140,5,45,2.4,30`, ['Sodium 140', 'Urea 5', 'Potassium (urine/24h) 45', 'Calcium (ionized/free) 2.4', 'Glucose (urine/24h) 30']],
    ['a German noon', `Datum,Uhrzeit am Mittag,Puls\n${D},12:30,60\n${D},13:30,61`, ['Heart rate 60 2024-03-13T12:30:00Z', 'Heart rate 61 2024-03-13T13:30:00Z']],
    ['a comparator in its own column', `Date,Test,Operator,Result,Unit\n${D},CRP,<,5,mg/L\n${D},Urea,=,5,mmol/L`, [expect.stringMatching(/^CRP <\s?5/), 'Urea 5']],
    ['one cancelled test in a row', `Date,Potassium (mmol/L),Status,Sodium (mmol/L),Status\n${D},7.1,Final,140,Cancelled`, ['not-a-reading', 'Potassium 7.1']],
    ['checks of a meter', `Date,Type,Glucose (mg/dL)\n${D},Control,45\n${D},QC,44`, ['not-a-reading', 'not-a-reading']],
    ['a section for each number', `MRN,Date,Pulse\n1,${D},60\n\nMRN,Date,Pulse\n2,${D},70`, ['other-person', 'Heart rate 70'], { people: ['2'] }],
    ['compact and Japanese times', 'Date,Pulse\n20240313T080000Z,60\n2024/03/13 午後0:15,61', ['Heart rate 60 2024-03-13T08:00:00Z', 'Heart rate 61 2024-03-13T12:15:00Z']],
    ['a date of birth', `Date (birth),Pulse,Date\n1960-01-20,60,${D}`, ['Heart rate 60']],
    ['only a date of birth', `Date (birth),Pulse\n1960-01-20,60`, ['bad-time']],
    ['the date of an order', `Date (ordered),Collected,Test,Result\n2024-01-20,${D},Urea,5\n2024-04-02,,Urea,6`, ['Urea 5', 'Urea 6 2024-04-02']],
    ['hours and minutes', `Date,Hr,Min,Steps\n${D},21,30,500`, ['Steps 500', 'column-qualified', 'column-summary']],
    ['a pulse beside minutes', `Date,HR,Min\n${D},121,30`, ['Heart rate 121', 'column-summary']],
    ['oxygen that was given', `Date,O2 (%),SpO2\n${D},40,95`, ['Oxygen saturation 95', 'column-qualified']],
    ['changes and thresholds', `Date,Weight (kg),Weight +/- (kg),SpO2 <90%,SpO2 (>94%)\n${D},80,1.5,55,96`, ['Body weight 80', 'Oxygen saturation 96', 'column-qualified', 'column-qualified']],
    ['the limits of a test', `Date,Test,Result,Unit,Lower value,Upper value\n${D},Glucose,100,mg/dL,70,110`, ['Glucose 100', 'column-qualified', 'column-qualified']],
    ['the weight of a specimen', `Date,Test,Result,Unit,Specimen\n${D},Weight,1200,g,Stool\n${D},Temperature,33,C,Urine\n${D},Body weight,80,kg,Urine`, ['Weight (Stool) 1200', 'Temperature (Urine) 33', 'Body weight 80']],
    ['irregular stones and pounds', `Date;Weight (st);Weight (lb)\n${D};12;4,5\n${D};away;\n${D};12;6\n${D};12;172`, ['Body weight 78.244683825', 'bad-value', 'Body weight 78.92507238', 'bad-value']],
    ['withdrawn rows', `Date,Pulse,isDeleted,Status\n${D},60,true,\n${D},61,false,\n${D},62,,In Error\n${D},63,,Rejected`, ['not-a-reading', 'Heart rate 61', 'not-a-reading', 'not-a-reading']],
    ['a row of averages', `Date,Type,Pulse\n${D},Weekly average,60\n${D},Average,61`, ['not-a-reading', 'Heart rate 61']],
    ['a missing date', `Date,Time,Pulse\n${D},20:00,60\n,07:00,61\n,21:00,62`, ['Heart rate 60 2024-03-13T20:00:00Z', 'bad-time', 'bad-time']],
    ['a numbered reading without a year', `Date,Pulse\nMar 13 (2),60\n${D},61`, ['bad-time', 'Heart rate 61']],
    ['breaths in a row', `Date,Parameter,Value\n${D},RR,18\n${D},RR,120/80`, ['Respiratory rate 18', 'Blood pressure 120/80']],
    ['types before parameters', `Date,Type,Parameter,Value,Unit,Range\n${D},Lab,Potassium,7,mmol/L,3-5\n${D},Vital,Pulse,70,bpm,\n${D},Goal,Pulse,60,bpm,`, ['Potassium 7', 'Heart rate 70', 'not-a-reading']],
  ])('reads a table with %s', async (_, table, expected, answers = {}) => {
    const items = await all(importCsv([utf8(table)], { subject, zone: 'UTC', nowMs: Date.UTC(2026, 5), ...answers }));
    const shown = items.flatMap((item) => {
      if (item.kind === 'duplicate') return [];
      if (item.kind === 'reject') return item.code === 'column-unknown' ? [] : [item.code, ...(item.about?.choices ?? [])].join('|');
      const { what, value, time } = previewResource(item.resource);
      return `${what} ${value}${time === D ? '' : ` ${time}`}`;
    });
    expect(shown).toEqual(expected);
  });
});

it('does not count a stored message as left out', () => {
  const overview = new ImportOverviewBuilder(subject);
  const checkpoint = { format: 'hl7', items: 1, fingerprint: '' } as const;
  overview.add({ kind: 'reject', line: 1, code: 'hl7-problem', checkpoint, bytesRead: 0 });
  expect(overview.view('hl7').leftOutCount).toBe(0);
});

it('reports the lists in a JSON result', async () => {
  const rows = [{ date: '2024-03-13', analyte: 'Culture', result: ['E. coli'], flags: [{ level: 2 }] }];
  const { items } = await openRecords([utf8(JSON.stringify(rows))], { subject, name: 'a.json' });
  expect(await all(items)).toMatchObject([{ code: 'bad-value' }, { about: { column: 'flags' } }]);
});

it('stores nobody from a long table whose last row names a second person', async () => {
  const rows = `Ida,2024-03-13,60,${'x'.repeat(40)}\n`.repeat(2001);
  const bytes = utf8(`Name,Date,Pulse,Note\n${rows}Bo,2024-03-13,70,`);
  const { items } = await openRecords(() => [bytes], { subject, name: 'a.csv' });
  expect((await all(items))[0]).toMatchObject({ code: 'person-missing' });
});

it('reads the resources in the parts of Parameters', async () => {
  const [a, b] = ['a', 'b'].map((id) => ({ resource: { resourceType: 'Condition', id } }));
  const file = utf8(JSON.stringify({ resourceType: 'Parameters', parameter: [a, { part: [b] }] }));
  expect(await all(importBundle([file]))).toMatchObject([a, b]);
});

it('reads numbered ECG samples whose last line is cut', async () => {
  const file = utf8('Date,2024-04-12 10:15:00 +0000\nSample Rate,512 hertz\n\n0,58\n1,70\n2');
  const { items } = await openRecords([file], { name: 'ecg.csv', subject });
  expect(JSON.stringify(await all(items))).toContain('"data":"58 70');
});

it('reports a Bundle entry that lacks its wrapper, but not one that has only a request', async () => {
  const entry = [
    { resource: { resourceType: 'Basic' } },
    { resourceType: 'Basic' },
    { request: { method: 'GET' } },
  ];
  const text = JSON.stringify({ resourceType: 'Bundle', type: 'batch', entry });
  const { items } = await openRecords([utf8(text)], { name: 'a.json', subject: 'Patient/1' });
  expect(said(await all(items))).toEqual([
    [1, 'record'],
    [1, 'not-a-resource'],
  ]);
});
