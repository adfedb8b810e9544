import { strToU8, zipSync } from 'fflate';
import { DIARY_INPUTS, TABLE_CONVENTION_INPUTS } from './diary-inputs.ts';
import { MEANING_INPUTS } from './meaning-inputs.ts';
import {
  csvText,
  latin1Bytes,
  SAMSUNG_DAYS,
  SAMSUNG_WALKS,
  TABLE_INPUTS,
  type ImportTestCase,
} from './table-inputs.ts';
import { PULSE_WORKBOOK, WORKBOOK_INPUTS } from './workbook-inputs.ts';

const record = (type: string, time: string, value: number | string, more = 'unit="count/min"'): string =>
  `<Record type="HKQuantityTypeIdentifier${type}" sourceName="Health" ${more} startDate="2026-02-03 ${time} +0100" endDate="2026-02-03 ${time} +0100" value="${value}"/>`;
const steps = (source: string, from: string, to: string, count: number): string =>
  `<Record type="HKQuantityTypeIdentifierStepCount" sourceName="${source}" unit="count" startDate="2026-02-03 ${from} +0100" endDate="2026-02-03 ${to} +0100" value="${count}"/>`;
const phone = (...records: readonly string[]): string =>
  csvText(
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<HealthData locale="en_GB">',
    ...records,
    '</HealthData>',
  );
const half = (name: string) => (time: string, value: number) =>
  record(`BloodPressure${name}`, time, value, 'unit="mmHg"');
const [upper, lower] = [half('Systolic'), half('Diastolic')];
const together = (...records: readonly string[]): string =>
  `<Correlation type="HKCorrelationTypeIdentifierBloodPressure">${records.join('')}</Correlation>`;

const PHONES: readonly ImportTestCase[] = [
  {
    name: 'an attribute whose name has spaces',
    file: 'export.xml',
    content: phone(
      record('HeartRate', '07:00:00', 62),
      record('BodyMass', '07:01:00', 64.3, 'unit="kg" Scale App Version="2.6"'),
    ),
    stored: ['Heart rate 62', 'Body weight 64.3 kg'],
  },
  {
    name: 'an export that was cut off',
    file: 'export.xml',
    content: phone(
      record('HeartRate', '07:00:00', 62),
      record('HeartRate', '07:01:00', 63),
      record('HeartRate', '07:02:00', 64),
    ).slice(0, -90),
    stored: ['Heart rate 62', 'Heart rate 63'],
    leftOut: ['breaks-off'],
  },
  {
    name: 'the molar mass of glucose in its unit',
    file: 'export.xml',
    content: phone(record('BloodGlucose', '07:00:00', 6.1, 'unit="mmol&lt;180.15588000005408&gt;/L"')),
    stored: ['Blood glucose 6.1 mmol/L'],
  },
  {
    name: 'a walk that the phone and the watch counted, and one of the phone alone',
    file: 'export.xml',
    content: phone(
      steps('Watch', '07:00:00', '07:09:00', 870),
      steps('Phone', '07:01:00', '07:10:00', 840),
      steps('Phone', '09:00:00', '09:05:00', 410),
      steps('Watch', '09:04:40', '09:15:00', 950),
      steps('Diary', '00:00:00', '23:59:00', 2100),
    ),
    stored: ['Steps 870', 'Steps 410', 'Steps 950'],
    leftOut: ['StepCount not-a-reading'],
  },
  {
    name: 'pressures written a second apart',
    file: 'export.xml',
    content: phone(upper('07:00:00', 118), lower('07:00:01', 74)),
    stored: ['Blood pressure 118/74 mmHg'],
  },
  {
    name: 'the lower value of a pressure first',
    file: 'export.xml',
    content: phone(lower('07:00:00', 74), upper('07:00:00', 118)),
    stored: ['Blood pressure 118/74 mmHg'],
  },
  {
    name: 'two pressures of one minute',
    file: 'export.xml',
    content: phone(
      upper('07:00:00', 141),
      upper('07:00:00', 133),
      lower('07:00:00', 91),
      lower('07:00:00', 86),
      together(upper('07:00:00', 141), lower('07:00:00', 91)),
      together(upper('07:00:00', 133), lower('07:00:00', 86)),
    ),
    stored: ['Blood pressure 141/91', 'Blood pressure 133/86'],
  },
  {
    name: 'two pressures of one minute that nothing joins',
    file: 'export.xml',
    content: phone(
      upper('07:00:00', 141),
      upper('07:00:00', 133),
      lower('07:00:00', 91),
      lower('07:00:00', 86),
    ),
    stored: [],
    leftOut: [
      'BloodPressure ambiguous',
      'BloodPressure ambiguous',
      'BloodPressure ambiguous',
      'BloodPressure ambiguous',
      'nothing-found',
    ],
  },
  {
    name: 'characters that XML forbids',
    file: 'export.xml',
    content: phone(
      record('HeartRate', '07:00:00', 62),
      record('HeartRate', '07:01:00', 63).replace('Health"', 'My\u000BWatch&#11;"'),
    ),
    stored: ['Heart rate 62', 'Heart rate 63'],
  },
];

const latex = {
  resourceType: 'AllergyIntolerance',
  id: 'a1',
  code: { text: 'Latex' },
  patient: { reference: 'Patient/p1' },
  recordedDate: '2026-02-03',
};
const condition = (id: string, text: string) => ({
  resourceType: 'Condition',
  id,
  code: { text },
  onsetDateTime: '2019-11-02',
});
const bundle = (type: string, entry: readonly object[], more: object = {}) => ({
  resourceType: 'Bundle',
  type,
  ...more,
  entry,
});

const RECORDS: readonly ImportTestCase[] = [
  {
    name: 'a Bundle within a Bundle',
    file: 'answers.json',
    content: JSON.stringify(
      bundle('batch-response', [
        { response: { status: '200' }, resource: bundle('searchset', [{ resource: latex }]) },
      ]),
      null,
      1,
    ),
    stored: ['Latex allergy 2026-02'],
  },
  {
    name: 'one page of a search, with a remark of the server',
    file: 'everything.json',
    content: JSON.stringify(
      bundle(
        'searchset',
        [
          { resource: condition('c1', 'Asthma') },
          { resource: { resourceType: 'OperationOutcome' }, search: { mode: 'outcome' } },
        ],
        { link: [{ relation: 'next', url: 'https://fhir.example/2' }] },
      ),
    ),
    stored: ['Asthma condition 2019-11'],
    leftOut: ['more-pages', 'server-remark'],
  },
  {
    name: 'a history with a deletion and an older version',
    file: 'history.json',
    content: JSON.stringify(
      bundle('history', [
        { resource: condition('c1', 'Asthma, mild') },
        { resource: condition('c1', 'Asthma') },
        { request: { method: 'DELETE', url: 'Condition/c2' } },
        { resource: condition('c2', 'Migraine') },
      ]),
    ),
    stored: ['Asthma, mild'],
    leftOut: ['older-version', 'deleted', 'deleted'],
  },
  {
    name: 'a record a line under another name',
    file: 'Condition.json',
    content: csvText(JSON.stringify(condition('c1', 'Asthma')), JSON.stringify(condition('c2', 'Migraine'))),
    stored: ['Asthma', 'Migraine'],
  },
  {
    name: 'a list of records',
    file: 'records.json',
    content: JSON.stringify([latex, condition('c1', 'Asthma')], null, 1),
    stored: ['Latex', 'Asthma'],
  },
  {
    name: 'a single record',
    file: 'condition.json',
    content: JSON.stringify(condition('c1', 'Asthma'), null, 2),
    stored: ['Asthma'],
  },
  {
    name: 'a Bundle a line',
    file: 'patients.ndjson',
    content: csvText(
      JSON.stringify(bundle('collection', [{ resource: latex }, { resource: condition('c1', 'Asthma') }])),
    ),
    stored: ['Latex', 'Asthma'],
  },
  {
    name: 'a Bundle that was cut off',
    file: 'bundle.json',
    content: JSON.stringify(
      bundle('collection', [
        { resource: condition('c1', 'Asthma') },
        { resource: condition('c2', 'Migraine') },
      ]),
    ).slice(0, -60),
    stored: ['Asthma'],
    leftOut: ['breaks-off'],
  },
  {
    name: 'FHIR as XML',
    file: 'condition.xml',
    content:
      '<?xml version="1.0"?><Condition xmlns="http://hl7.org/fhir"><id value="c1"/><code><text value="Asthma"/></code><onsetDateTime value="2019-11-02"/></Condition>',
    stored: ['Asthma condition 2019-11'],
  },
  {
    name: 'a type that is written as none of FHIR',
    file: 'bundle.json',
    content: JSON.stringify({ resourceType: 'bundle', entry: [{ resource: latex }] }),
    stored: [],
    leftOut: ['not-a-resource', 'nothing-found'],
  },
  {
    name: 'a picture',
    file: 'scan.csv',
    content: latin1Bytes('GIF89a\u0001\u0000'),
    stored: [],
    leftOut: ['format-unknown'],
  },
  {
    name: 'bytes that are no text, whatever they are called',
    file: 'photo.jpg',
    content: Uint8Array.from({ length: 600 }, (_, i) => (i * i * 31 + i * 7 + (i >> 3)) % 256),
    stored: [],
    leftOut: ['format-unknown'],
  },
];

/** The same archive with its first file marked as password-protected. */
const locked = (archive: Uint8Array): Uint8Array => archive.with(6, 1);

const ARCHIVES: readonly ImportTestCase[] = [
  {
    name: 'an archive with a password',
    file: 'locked.zip',
    content: locked(zipSync({ 'pulse.csv': strToU8('time,pulse\n2026-02-03T07:00:00Z,62\n') })),
    stored: [],
    leftOut: ['format-unknown'],
  },
  {
    name: 'an archive in which three tables count the steps of a day',
    file: 'samsung.zip',
    content: zipSync({
      'com.samsung.shealth.activity.day_summary.20260215.csv': strToU8(
        csvText(
          'com.samsung.shealth.activity.day_summary,7006003,6',
          'step_count,day_time',
          '9001,2026-02-03',
        ),
      ),
      'com.samsung.shealth.step_daily_trend.20260215.csv': strToU8(SAMSUNG_DAYS),
      'com.samsung.shealth.tracker.pedometer_step_count.20260215.csv': strToU8(SAMSUNG_WALKS),
    }),
    stored: [
      'Steps 9001 steps 2026-02-03',
      'Steps 3300 steps 2026-02-04',
      'Steps 98 2026-02-06T00:10:00+01:00',
    ],
    leftOut: ['count not-a-reading', 'com.samsung.health.step_count.count not-a-reading'],
  },
  {
    name: 'workbooks that lie unpacked in an archive',
    file: 'export.zip',
    content: zipSync({ 'pulse.xlsx': [PULSE_WORKBOOK, { level: 0 }] }),
    stored: ['Heart rate 62 beats/minute 2009-10-08'],
  },
  {
    name: 'sugar that was eaten',
    file: 'day.csv',
    content: csvText('date,weight_kg,carbs_g,protein_g,Sugar', '2026-02-03,64.3,250,120,40'),
    stored: ['Body weight 64.3 kg'],
    leftOut: ['carbs_g column-unknown', 'protein_g column-unknown', 'Sugar column-qualified'],
  },
];

/** All the test files, with their expected results. */
export const IMPORT_INPUTS: readonly ImportTestCase[] = [
  ...TABLE_INPUTS,
  ...DIARY_INPUTS,
  ...TABLE_CONVENTION_INPUTS,
  ...WORKBOOK_INPUTS,
  ...MEANING_INPUTS,
  ...ARCHIVES,
  ...PHONES,
  ...RECORDS,
];
