import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SYNTHEA_BUNDLES } from '../clinical/synthea.ts';
import {
  sampleAllergy,
  sampleCondition,
  sampleObservation,
  samplePatient,
} from '../clinical/display/sample-resources.ts';
import { phr } from './run-phr.ts';

const NOW = ['--now', '2026-12-18T12:00:00Z'];
const record = [samplePatient(), sampleAllergy('Penicillin'), sampleCondition('Asthma')];
const bundle = {
  resourceType: 'Bundle',
  type: 'collection',
  entry: record.map((resource) => ({ resource })),
};
const XML = `<Bundle xmlns="http://hl7.org/fhir"><type value="collection"/>${[
  '<Patient><id value="p1"/><name><family value="Berger"/></name></Patient>',
  '<AllergyIntolerance><patient><reference value="Patient/p1"/></patient><code><text value="Penicillin"/></code></AllergyIntolerance>',
  '<Condition><subject><reference value="Patient/p1"/></subject><code><text value="Asthma"/></code></Condition>',
]
  .map((resource) => `<entry><resource>${resource}</resource></entry>`)
  .join('')}</Bundle>`;
const LINES = ['Allergy: Penicillin', 'Asthma'];

describe('phr read', () => {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'phr-read-'));
  });
  afterAll(() => rmSync(folder, { recursive: true }));
  const saved = (name: string, content: string | Uint8Array): string => {
    const file = join(folder, name);
    writeFileSync(file, content);
    return file;
  };

  it('reports a line only once, however many of its entries are skipped', async () => {
    const entry = [...bundle.entry, ...[1, 2, 3].map((id) => ({ resource: { id } }))];
    const { err } = await phr(['read', saved('one-line.json', JSON.stringify({ ...bundle, entry }))]);
    expect(err).toContain('line 1 (3 times)');
  });

  it('lists a sensor’s "Low" and "<40" as glucose in the dry run of an import', async () => {
    const table = [
      'Index,Timestamp (YYYY-MM-DDThh:mm:ss),Event Type,Glucose Value (mg/dL)',
      '1,2026-12-01T08:00:00,EGV,95',
      '2,2026-12-01T08:05:00,EGV,Low',
      '3,2026-12-01T08:10:00,EGV,<40',
    ].join('\n');
    const { out } = await phr(['import', saved('sensor.csv', table), '--dry-run', '--zone', 'UTC']);
    expect(out).toMatch(/glucose.* 2 {2}m/i);
    expect(out).not.toContain('Observation');
  });

  it('names the column that it leaves out, and why', async () => {
    const file = saved('target.csv', 'Date,Weight (kg),Target weight (kg)\n2026-01-02,70,60\n');
    expect((await phr(['read', file])).err).toMatch(/because of "target".*"Target weight \(kg\)"/i);
  });

  it('takes the alarm settings of a sensor for no fault', async () => {
    const table = 'Timestamp,Event Type,Glucose Value (mg/dL)\n,Alert,200\n2026-12-01T08:05:00Z,EGV,95\n';
    expect(await phr(['read', saved('alarms.csv', table)])).toMatchObject({
      code: 0,
      err: expect.stringContaining('is not a reading'),
    });
  });

  it('refuses a day that does not exist', async () => {
    expect((await phr(['read', '--now', '2026-02-30', folder])).code).toBe(2);
  });

  const text = JSON.stringify(bundle);
  it.each([
    ['as it is', text],
    ['behind a byte order mark', `\uFEFF${text}`],
    ['in UTF-16', Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['in UTF-16 with the high byte first', Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()],
    ['packed with gzip', gzipSync(text)],
    ['as one resource a line', record.map((resource) => JSON.stringify(resource)).join('\r\n')],
    ['as a list', JSON.stringify(record)],
    ['as XML', `<?xml version="1.0"?>${XML}`],
  ])('reads a file %s', async (name, content) => {
    const file = saved(`${name}.json`, content);
    const { code, out, err } = await phr(['read', '--as', 'list', ...NOW, file]);
    expect({ code, err }).toEqual({ code: 0, err: '' });
    expect(out.trim().split('\n').slice(1)).toEqual(LINES);
  });

  it('prints one line of JSON for each file, with the lines of every view', async () => {
    const [luna, johnnie] = SYNTHEA_BUNDLES.map(({ url }) => fileURLToPath(url));
    const { code, out } = await phr(['read', '--json', ...NOW, luna ?? '', johnnie ?? '']);
    const files = out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, string[]>);
    expect(code).toBe(0);
    expect(files.map(({ file }) => file)).toEqual([luna, johnnie]);
    for (const [i, file] of files.entries()) {
      expect(Object.keys(file)).toEqual([
        'file',
        'banner',
        'list',
        'values',
        'curve',
        'emergency',
        'summary',
        'sent',
      ]);
      expect(file['list']).toHaveLength(SYNTHEA_BUNDLES[i]?.entries ?? 0);
      expect(file['values']?.[0]).toMatch(/^Blood pressure: \d+\/\d+ mmHg/);
    }
  });

  it('keeps trailing zeros, and does not shift dates', async () => {
    const inr = JSON.stringify(
      sampleObservation('INR', {
        effectiveDateTime: '2026-12-10T23:30:00-05:00',
        valueQuantity: { value: 2 },
      }),
    );
    const file = saved('inr.json', inr.replace('"value":2', '"value":2.0'));
    expect((await phr(['read', '--as', 'list', file])).out).toBe(
      'INR: 2.0 (no range or flag), 10-Dec-2026 23:30 -05:00\n',
    );
  });

  it.each([
    ['empty', '', 'it is empty'],
    ['cut off at once', '{"resourceType":"Patient","id', 'cut off at line 1'],
    ['a letter', 'Dear colleague,\nshe is well.', 'not a table with headings'],
    ['a cut XML', '<Patient xmlns="http://hl7.org/fhir">\n<id', 'cut off at line 2'],
    ['a web page', '<!DOCTYPE html><html></html>', 'a web page'],
    ['an archive', 'PK\u0003\u0004', 'an archive'],
    ['other JSON', '{"a":1}', 'no FHIR resource'],
  ])('reports the problem with a file that is %s, and continues', async (name, content, fault) => {
    const good = saved('good.json', text);
    const { code, out, err } = await phr(['read', '--as', 'list', saved(`${name}.json`, content), good]);
    expect(code).toBe(1);
    expect(err).toContain(fault);
    expect(out).toContain(LINES[0]);
  });

  it('shows the records before the point where a file is truncated, and reports that point', async () => {
    const bundle = { resourceType: 'Bundle', type: 'collection', entry: [] };
    const entry = [sampleCondition('Gout'), sampleCondition('Asthma')].map((resource) => ({ resource }));
    const whole = JSON.stringify({ ...bundle, entry }, undefined, 2);
    const file = saved('cut.json', whole.slice(0, whole.indexOf('Asthma')));
    const { code, out, err } = await phr(['read', '--as', 'list', file]);
    expect({ code, out }).toEqual({ code: 1, out: 'Gout\n' });
    expect(err).toMatch(/cut off at line \d\d; only what comes before is shown\n$/);
  });

  it('reads a table, as an import does', async () => {
    const file = saved('pulse.csv', 'time,pulse\n2026-12-10T07:00:00Z,62\n');
    const { code, out } = await phr(['read', '--as', 'values', ...NOW, file]);
    expect([code, out]).toEqual([0, expect.stringMatching(/^Heart rate: 62/)]);
  });

  it('reads several files as one record, resolving each reference within its own file', async () => {
    const hospital = (drug: string, dose: string): string =>
      saved(
        `${drug}.json`,
        JSON.stringify([
          samplePatient(),
          { resourceType: 'Medication', id: '1', code: { text: drug } },
          {
            resourceType: 'MedicationRequest',
            status: 'active',
            intent: 'order',
            subject: { reference: 'Patient/p1' },
            medicationReference: { reference: 'Medication/1' },
            dosageInstruction: [{ text: dose }],
          },
        ]),
      );
    const files = [hospital('Warfarin', '3 mg'), hospital('Metformin', '1000 mg')];
    const { code, out } = await phr(['read', '--together', '--as', 'emergency', ...NOW, ...files]);
    expect(code).toBe(0);
    expect(out).toMatch(/Warfarin.*3 mg/);
    expect(out).toMatch(/Metformin.*1000 mg/);
    expect(out).not.toContain('==');
  });

  it('warns when part of a file is about someone else', async () => {
    const peanut = sampleAllergy('Peanut', { patient: { reference: 'Patient/p2', display: 'Nils' } });
    const { code, err } = await phr(['read', saved('family.json', JSON.stringify([...record, peanut]))]);
    expect(code).toBe(0);
    expect(err).toContain('1 of its records is about somebody else: Nils');
  });

  it('lists the lines that are not resources, without quoting them', async () => {
    const file = saved('some.ndjson', `${JSON.stringify(sampleCondition('Gout'))}\n{"secret\n\n[]\n`);
    const { code, out, err } = await phr(['read', '--as', 'list', file]);
    expect({ code, out }).toEqual({ code: 1, out: 'Gout\n' });
    expect(err).toMatch(/line 2, 4\n$/);
  });

  it.each([
    [['--as', 'everything'], 'banner, list'],
    [['--now', 'yesterday'], 'takes a time'],
  ])('refuses %j', async (options, fault) => {
    const { code, err } = await phr(['read', ...options, saved('good.json', text)]);
    expect(code).toBe(2);
    expect(err).toContain(fault);
  });
});
