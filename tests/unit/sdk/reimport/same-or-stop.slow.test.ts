/** A second import must double and revive nothing, so each table gives the bytes that 0.10.0 made of it, or stops. */
import { beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { openRecords } from '#client/clinical';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { everyNth } from '../../../tier.ts';
import { openClinic, registerAndApprove, type Clinic } from '../support/clinic.ts';

const SHAPES = [
  ['', 'Date,Test,Result', '2024-03-13,Sodium,140', '2024-03-13,Potassium,4'],
  ['Collected: 2024-03-13|', 'Test,Result', 'Sodium,140', 'Potassium,4'],
  ['', 'Test,Unit,2024-03-13', 'Sodium,mmol/L,140', 'Potassium,mmol/L,4'],
];
const LINES = [
  'Urine',
  'Specimen: Urine',
  'Specimen:,Urine',
  'Specimen: Serum',
  'Electrolytes',
  'Ferritin',
  'Collected: 2024-04-14',
  'Date: 2024-04-14',
  'Patient: Ida Ek',
  'Ward: 4',
  'City Lab',
];

let clinic: Clinic;
let patients = 0;
beforeAll(async () => {
  clinic = await openClinic();
});

const fileOf = (text: string): File =>
  new File([text.replaceAll('|', '\n')], text.startsWith('[') ? 'a.json' : 'a.csv');

/** A new chart into which 0.10.0 has imported a file, as today's client sees it. */
async function importedBefore(text: string) {
  patients += 1;
  const client = await registerAndApprove(clinic.network, `patient ${patients}`, 'patient');
  const released = await releasedClientOf('0.10.0', clinic.network, client.keys);
  await released
    .chart()
    .import(fileOf(text), { zone: 'UTC' })
    .catch((error) => expect(error.code).toMatch(/^no-/));
  const { entries } = await client.chart().search();
  const stored = entries.flatMap(({ resource }) =>
    resource?.resourceType === 'Observation' ? JSON.stringify(resource) : [],
  );
  return { stored, subject: `Patient/${toHex(client.keys.id)}` };
}

/** The forms of each reading in a file, today's first; undefined if the import asks instead. */
async function formsOf(text: string, options: object): Promise<string[][] | undefined> {
  const file = fileOf(text);
  const { items, form } = await openRecords([await file.bytes()], {
    name: file.name,
    subject: '',
    zone: 'UTC',
    ...options,
  });
  const all = await Array.fromAsync(items).catch(() => []);
  const records = all.filter(({ kind }) => kind === 'record');
  if (records.length === 0 && form.questions.length > 0) return undefined;
  return records.map(({ bytes, earlierForms = [] }) =>
    [bytes, ...earlierForms].map((one) => new TextDecoder().decode(one)),
  );
}

it.each(everyNth(4, LINES))(
  'makes the bytes of 0.10.0 or asks, wherever the line "%s" stands',
  async (line) => {
    let read = 0;
    for (const [top, head, first, second] of SHAPES)
      for (const rows of [
        [line, head, first],
        [line, '', head, first],
        [head, line, first],
        [head, first, line, second],
        [head, first, '', line, second],
        [head, first, '', line, head, second],
        [line, head, first, '', second],
        [head, first, line],
      ]) {
        const text = top + rows.join('|');
        if ((await formsOf(text, { subject: 'Patient/1' })) === undefined) continue;
        read += 1;
        const { stored, subject } = await importedBefore(text);
        const forms = await formsOf(text, { subject });
        expect({ text, made: forms.map(([own]) => own).toSorted() }).toEqual({
          text,
          made: stored.toSorted(),
        });
      }
    expect(read).toBeGreaterThan(0);
  },
);

it.each<[string, string, object?]>([
  ['limits that it left out', 'Date,Test,Result,Normal Min,Normal Max|2024-03-13,Ferritin,9,15,150'],
  [
    'a remark that it took for a unit',
    'Date,Test,Result|2024-03-13,Cholesterol (total/HDL),4.1|2024-03-13,Sodium,140',
  ],
  [
    'a decimal mark that it misread',
    'Date,Test,Result,Range|2024-03-13,TSH,"1,125",0.4-4.0',
    { decimalMark: ',' },
  ],
  ['a number that it stored as words', 'Date,Test,Result|2024-03-13,TSH,1.125', { decimalMark: '.' }],
  ['equal readings that it merged', 'Date,Morning pulse,Evening pulse|2024-03-13,64,64', { repeats: 'keep' }],
  [
    'equal pulses of one minute that it merged',
    'Date,Sys,Dia,Pulse|2024-03-13 07:49,144,88,61|2024-03-13 07:49,142,81,61',
    { repeats: 'keep' },
  ],
  [
    'a column without a unit beside the same readings in another',
    'Date,glucose,glucose (mmol/L)|2024-03-13 08:00,90,5.0',
    { units: [{ measure: 'glucose', unit: 'mg/dL' }] },
  ],
  ['a weight that it stored in both units', 'Date,Weight,Unit,Weight (lb)|2024-03-13,80,kg,176.4'],
  ['a status that it took for a flag', 'Date,Test,Result,Status|2024-03-13,Sodium,140,F|2024-03-13,K,.5,F'],
  ['a test whose answer is a date', 'Collected: 2024-03-13|Test,Result|LMP,2024-01-05|Hb,13'],
  ['breaths that it refused', 'Date,RR,Pulse|2024-03-13,28/min,60'],
  [
    'that status beside a comment',
    'Date,Test,Result,Unit,Status,Comment,Notes,Order No|2024-03-13,Sodium,140,mmol/L,F,ok,fasting,12',
  ],
  [
    'that number beside a comment',
    'Date,Test,Result,Comment,Notes,Order No|2024-03-13,TSH,1.125,ok,fasting,12',
    { decimalMark: '.' },
  ],
  ['a column that it left out', 'date,weightkg,pulse|2024-03-13,70,64'],
  [
    'dates that it exchanged',
    '[{"date":"2024-03-13","weight":{"value":70,"unit":"kg","date":"2024-04-14"},"pulse":{"value":64}}]',
  ],
])('recognises each record of 0.10.0 exactly once in a file with %s', async (_, text, answers) => {
  const { stored, subject } = await importedBefore(text);
  const forms = await formsOf(text, { subject, ...answers });
  expect(stored).not.toEqual([]);
  expect(stored.map((one) => forms.filter((own) => own.includes(one)).length)).toEqual(stored.map(() => 1));
});
