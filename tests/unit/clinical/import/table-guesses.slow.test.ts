import { expect, it } from 'vitest';
import { formatSkippedItem } from '../../../../cli/commands/import/preview.ts';
import { parseCsv } from '../../../../client/clinical/import/table/csv-parser.ts';
import { StepSourceByDay } from '../../../../client/clinical/import/table/step-deduplication.ts';
import { parseXlsx } from '../../../../client/clinical/import/table/xlsx-parser.ts';
import { workbook } from './workbook-inputs.ts';

const [DAY, NEXT] = ['2024-03-13', '2024-04-14'];
const sheet = (heading: string, value: string) => [
  ['Date', heading],
  [DAY, value],
];

/** Parses a workbook, or a CSV text whose rows end in `|`. */
function parse(content: string | Uint8Array, options = {}) {
  const isText = typeof content === 'string';
  const source = (async function* () {
    yield isText ? new TextEncoder().encode(content.replaceAll('|', '\n')) : content;
  })();
  return (isText ? parseCsv : parseXlsx)(
    source,
    { subject: 'Patient/1', zone: 'UTC', ...options },
    { bytesRead: 0 },
  );
}

const show = ({ valueString, valueQuantity, component, effectiveDateTime: time }) =>
  `${valueString ?? valueQuantity?.value ?? component.map((one) => one.valueQuantity.value).join('/')}${time === DAY ? '' : ` ${time}`}`;

it.each<[string, string | Uint8Array, string[], object?]>([
  [
    'a first result in words beside a letter that is also a unit',
    `Collected: ${DAY}|Test,Result,Status|HIV,positive,F|Sodium,140,F`,
    ['positive', '140'],
  ],
  [
    'units under the headings of a report',
    `Collected: ${NEXT}|Test,Result|,mmol/L|Sodium,140`,
    [`140 ${NEXT}`],
  ],
  ['a date in the cell beside its label', `Collected:,${DAY}|Test,Result|Sodium,140`, ['140']],
  [
    'a heading that is repeated for each panel',
    `Collected: ${DAY}|Test,Result|Sodium,140||Test,Result|Hb,13`,
    ['140', '13'],
  ],
  [
    'two reports',
    `Collected: ${DAY}|Test,Result|Sodium,140||Collected: ${NEXT}||Test,Result|Sodium,120`,
    ['140', `120 ${NEXT}`],
  ],
  [
    'two reports under one heading',
    `Collected:,${DAY}|Test,Result|Sodium,140|Collected:,${NEXT}|Sodium,120`,
    ['140', `120 ${NEXT}`],
  ],
  [
    'a second report with a date of issue',
    `Collected: ${DAY}|Test,Result|Sodium,140|Collected: ${NEXT}|Report date: 2024-05-15|Test,Result|Sodium,120`,
    ['140', 'no-value', `120 ${NEXT}`],
  ],
  [
    'a date in the footer of a page',
    `Collected: ${DAY}|Test,Result|Sodium,140|Date: ${NEXT}|Hb,13`,
    ['140', '13', 'no-value'],
  ],
  [
    'a sheet for each user of a device',
    workbook({ 'User 1': sheet('Pulse', '60'), 'User 2': sheet('Pulse', '70') }),
    ['person-missing', 'person-missing'],
  ],
  [
    'a third person with another measure',
    workbook({ Maria: sheet('Pulse', '60'), Jonas: sheet('Pulse', '70'), Otto: sheet('Weight (kg)', '90') }),
    ['60', 'other-person', 'other-person'],
    { people: ['Maria'] },
  ],
  [
    'a table of goals under the readings',
    `Date,Pulse|${DAY},80||Goals|Date,Pulse|${NEXT},60`,
    ['80', 'not-a-reading'],
  ],
  [
    'pressures of one day, sorted by type',
    `Date,Type,Value|${DAY},Systolic,190|${DAY},Systolic,120|${DAY},Diastolic,110|${DAY},Diastolic,70`,
    Array(4).fill('half-pressure'),
  ],
  [
    'a systolic column without its diastolic',
    `Date,Systolic morning,Systolic evening,Diastolic evening|${DAY},190,120,70`,
    Array(3).fill('half-pressure'),
  ],
  [
    'a temperature that the user has confirmed',
    `Date,Temperature (°C),Location|${DAY},40,Emergency room`,
    ['40', 'column-unknown'],
    { columns: { 'Temperature (°C)': 'temperature' } },
  ],
  [
    'a decimal comma among whole numbers',
    `Date,Weight (kg),Pulse,Note|${DAY},71,45,60,|${DAY},71,60,`,
    ['too-many-cells', '71', '60'],
  ],
  [
    'a long number that is formatted as a date',
    workbook({
      A: [
        ['Date', 'Pulse', 'Phone'],
        [DAY, '60', [4915112345678, 'day']],
      ],
    }),
    ['60', 'column-unknown'],
  ],
  [
    'goals above an empty line and the readings',
    `Goals||Date,Pulse|${NEXT},60||Readings|Date,Pulse|${DAY},80`,
    ['80', 'not-a-reading'],
  ],
  [
    'the reports of two patients',
    `Patient:,Maria|Collected: ${DAY}|Test,Result|Cl,140|Patient:,Jonas|Test,Result|Cl,120`,
    ['120', 'other-person'],
    { people: ['Jonas'] },
  ],
  [
    'sheets with a patient in their titles',
    workbook({
      Sheet1: [['MRN: 1'], ...sheet('Pulse', '60')],
      Sheet2: [['MRN: 2'], ...sheet('Weight (kg)', '90')],
    }),
    ['person-missing', 'person-missing'],
  ],
  [
    'tables under two names',
    `Maria|Date,Pulse|${DAY},60|Jonas|Date,Pulse|${DAY},90`,
    ['person-missing', 'person-missing'],
  ],
  ['tables under two postures', `Sitting|Date,Pulse|${DAY},60|Standing|Date,Pulse|${DAY},90`, ['60', '90']],
  [
    'tables under two weekdays',
    `Monday|Date,Pulse|${DAY},60|Tuesday|Date,Pulse|${NEXT},90`,
    ['60', `90 ${NEXT}`],
  ],
  [
    'tables under two full names',
    `Maria Lopez|Date,Pulse|${DAY},60|Jonas Lopez|Date,Pulse|${DAY},90`,
    ['other-person', '90'],
    { people: ['Jonas Lopez'] },
  ],
  [
    'one name in two spellings',
    `Patient: Ida Ek|Date,Pulse|${DAY},60|Patient: EK IDA (continued)|Date,Pulse|${DAY},90`,
    ['60', '90'],
  ],
  ['the name of a doctor in the title', `Name: Ida|Name: Dr Ek|Date,Pulse|${DAY},60`, ['60']],
  ...['Surname: Ek|First name: ', 'User: nurse|Name: ', 'Patient,'].map(
    (title): [string, string, string[], object] => [
      `two people after "${title}"`,
      `${title}Ida|Date,Pulse|${DAY},60||${title}Bo|Date,Pulse|${DAY},90`,
      ['other-person', '90'],
      { people: ['Bo'] },
    ],
  ),
  [
    'a copied sheet with two readings a day',
    workbook({
      Sheet1: [...sheet('Pulse', '60'), [DAY, '70']],
      Sheet2: [...sheet('Pulse', '60'), [DAY, '70']],
    }),
    ['60', '70', '60', '70'],
  ],
  [
    'two people after a table that names nobody',
    `Date,Pulse|${DAY},50|${DAY},51|Date,Name,Pulse|${DAY},Ida,60|Date,Name,Pulse|${DAY},Bo,90`,
    ['50', '51', 'person-missing', 'person-missing'],
  ],
  [
    'names over different days',
    `Maria|Date,Pulse|${DAY},60|Jonas|Date,Pulse|${NEXT},90`,
    ['60', `90 ${NEXT}`, 'person-unclear'],
  ],
  [
    'names over different measures',
    workbook({ Maria: sheet('Pulse', '60'), Jonas: sheet('Weight (kg)', '90') }),
    ['60', 'person-unclear', '90', 'person-unclear'],
  ],
  [
    'a name under another label',
    `Patient: Maria|Date,Pulse|${DAY},60|Name: Jonas|Date,Pulse|${DAY},90`,
    ['60', '90', 'person-unclear'],
  ],
  ['tables of two devices', `Omron|Date,Pulse|${DAY},60|Withings|Date,Pulse|${DAY},90`, ['60', '90']],
  ['an average among the names', `Patient,Date,Pulse|Ida,${DAY},60|Average,,60`, ['60', 'other-person']],
  ['one flag after two tests', `Date,Potassium,Sodium,Flag|${DAY},7,140,HH`, ['7', '140', 'flag-unclear']],
  [
    'a decimal comma in a row of full width',
    `Date,Weight (kg),Pulse|${DAY},71.2|${DAY},71,45`,
    ['71.2', '71', '45', 'comma-unclear'],
  ],
  [
    'a whole weight beside a pulse',
    `Date,Weight (kg),Pulse|${DAY},71.2,60|${DAY},71,62`,
    ['71.2', '60', '71', '62'],
  ],
  [
    'a caption of urine without a gap',
    `Collected: ${DAY}|Test,Result|Cl,99|Urine chemistry|Cl,20`,
    ['99', '20', 'no-value', 'specimen-unclear'],
  ],
  [
    'a repeated heading below urine',
    `Collected: ${DAY}|Urine|Test,Result|Cl,20|Test,Result|K,7`,
    ['20', '7', 'specimen-unclear'],
  ],
  [
    'urine beside a mention of blood',
    `Specimen: Urine,Ward: Blood unit|Date,Test,Result|${DAY},Cl,20`,
    ['20', 'specimen-unclear'],
  ],
  ['a label of urine above the date', `Specimen: Urine|Collected: ${DAY}|Test,Result|Cl,20`, ['20']],
  ['a title of urine below a number', `Specimen: A123|Collected: ${DAY}|Urine|Test,Result|Cl,20`, ['20']],
  ['negative pounds', `Date,Weight (st),Weight (lb)|${DAY},11,-2`, ['bad-value']],
  ['the only time of day', `Date,Time (self-reported),Pulse|${DAY},08:00,60`, [`60 ${DAY}T08:00:00Z`]],
])('reads %s', async (_, content, expected, options = {}) => {
  const items = await Array.fromAsync(parse(content, options));
  expect(items.map((item) => (item.kind === 'record' ? show(item.resource) : item.code))).toEqual(expected);
});

it('compares daily steps that are stamped at midnight with the hours of their day', async () => {
  const files = [
    { name: 'days.csv', text: `Time,Steps|${DAY} 00:00,9000|${NEXT} 00:00,8000` },
    { name: 'hours.csv', text: `Time,Steps|${DAY} 00:00,10|${DAY} 11:00,5000` },
  ];
  const steps = await new StepSourceByDay().survey(files, async ({ text }) => parse(text));
  expect(steps.isCountedBy('days.csv', `${DAY}T00:00:00Z`)).toBe(true);
  expect(steps.isCountedBy('hours.csv', `${DAY}T11:00:00Z`)).toBe(false);
});

const COLLECTED = `Collected: ${DAY}`;
const [BELOW_REPORT, BELOW_TABLE] = [`${COLLECTED}|Test,Result|Cl,99|`, `Date,Test,Result|${DAY},Cl,99|`];

// A question mark stands for the warning that the specimen is unclear.
it.each([
  [`Urine chemistry|${COLLECTED}`, 'K (Urine chemistry)'],
  [`City Lab|Urine||Patient: Maria|Accession: A123|Ordering doctor: Dr Stone|${COLLECTED}|`, 'K (Urine)'],
  [`${BELOW_REPORT}|Urine chemistry|${COLLECTED}`, 'K (Urine chemistry)'],
  [`${BELOW_TABLE}|Urine chemistry|Accession: 123`, 'K (Urine chemistry)'],
  ['Sample: 1234,Specimen: Urine', 'K (Urine)'],
  ['Sample: A123  Specimen: Urine', 'K (Urine)'],
  ['Specimen: Urine|Sample: 1234', 'K (Urine)'],
  [`${BELOW_TABLE}|Sample: 1234|Urine|`, 'K (Urine)'],
  ['Sample: SST,Specimen: Urine', 'K'],
  ['Sample: 111|Specimen: Urine|Sample: 222', 'K?'],
  ['Urine|Result: no growth', 'K?'],
  [`Urine|${COLLECTED}|Renal panel`, 'K?'],
  [`Renal panel|Urine chemistry|${COLLECTED}`, 'K?'],
  [`${BELOW_REPORT}Urine electrolytes|${COLLECTED}`, 'K?'],
  [`${BELOW_REPORT}|Urine sodium|${COLLECTED}`, 'K?'],
  ['Specimen: Urine|No growth||Renal panel', 'K'],
  [`Urine culture|Specimen: Urine||Renal panel|${COLLECTED}`, 'K'],
  ['Specimen: Urine|Culture: pending||Chemistry', 'K?'],
  ['Specimen: Urine||Serum chemistry', 'K?'],
  ['Specimen: CSF|Haematology', 'K (CSF)?'],
  ['Specimen: CSF||Hematology', 'K (CSF)?'],
  ['Specimen: CSF|Appearance: clear||Hematology', 'K (CSF)?'],
  ['Specimen: Urine|Protein: negative|Nitrite: negative||Basic metabolic panel', 'K?'],
  ['Specimen: Urine|Status: cancelled||Renal panel', 'K?'],
  ['Specimen: Stool|Occult blood: negative||CBC', 'K?'],
  [`Specimen: Urine|${COLLECTED}||Renal panel`, 'K (Urine)?'],
  ['Specimen: Urine|No growth||High-sensitivity troponin', 'K?'],
  ['Specimen: Urine|Culture: E. coli||Antibiotic sensitivities', 'K (Urine)?'],
  ['Specimen: Urine|Volume: 1500 mL||Electrolytes', 'K (Urine)'],
  ['Specimen: Urine||Microscopy', 'K (Urine)?'],
  ['Specimen: Urine|Negative||Bone profile', 'K?'],
  ['Specimen: Urine|No growth|Bone profile', 'K?'],
  ['Specimen: Urine|Routine examination|Chemistry', 'K (Urine)?'],
  ['Specimen: CSF|Culture: pending|Chemistry', 'K (CSF)?'],
  ['Specimen: Urine|Culture: E. coli||Susceptibility', 'K (Urine)?'],
  ['Urine culture|Specimen: Urine||Microscopy', 'K (Urine)?'],
  ['Specimen: Urine|Order: Urinalysis with reflex to culture||Results', 'K (Urine)'],
  ['Urinalysis|Test name: Bone profile', 'K?'],
  ['Urinalysis|Lab comment: not received', 'K?'],
  ['Urinalysis|No specimen received: please repeat', 'K?'],
  ['Urine chemistry|Lab section: Blood sciences', 'K?'],
  ['Tests ordered:|Bone profile|Urinalysis|Patient: Maria', 'K?'],
])('finds the specimen below %s', async (titles, expected) => {
  const items = await Array.fromAsync(parse(`${titles}|Date,Test,Result|${DAY},K,7`));
  const { text } = items.findLast(({ kind }) => kind === 'record').resource.code;
  expect(text + (items.some(({ code }) => code === 'specimen-unclear') ? '?' : '')).toBe(expected);
});

const REPORT = `Collected: ${DAY}|Test,Result|Cl,140|`;

it.each<[string, string, string[]]>([
  [
    'a panel with other columns',
    `${REPORT}Test,Previous,Result|Hb,13,6|Test,Result|K,4`,
    ['Cl 140', 'Hb 6', 'K 4'],
  ],
  ['a panel with more columns', `${REPORT}Test,Result,Unit,Flag|Hb,6,g/dL,LL`, ['Cl 140', 'Hb 6 g/dL LL']],
  [
    'every unit of a second heading row',
    `Date,Hb,Platelets,MCV|,g/dL,G/L,fL|${DAY},13,20,90`,
    ['Hb 13 g/dL', 'Platelets 20 G/L', 'MCV 90 fL'],
  ],
  [
    'a specimen in the title',
    `Specimen:,Urine|${REPORT}Collected: ${NEXT}|K,7`,
    ['Cl (Urine) 140', `K 7 ${NEXT}`],
  ],
  ['a specimen above an empty line', `Urine||Date,Test,Result|${DAY},Cl,20`, ['Cl (Urine) 20']],
  [
    'the specimen of one panel',
    `${REPORT}Urine chemistry|Test,Result|Cl,20|Test,Result|K,7`,
    ['Cl 140', 'Cl (Urine chemistry) 20', 'K 7'],
  ],
  [
    'a report with another label',
    `${REPORT}Sample date: ${NEXT}||Test,Result|K,7`,
    ['Cl 140', `K 7 ${NEXT}`],
  ],
  ['nothing of a report without a date', `${REPORT}Collected: unknown|Test,Result|K,7`, ['Cl 140']],
  ['a report that gives its date twice', `Date: ${DAY}|${REPORT}`, ['Cl 140']],
  ['an INR beside the unit of another test', `Date,Hb,Unit,INR|${DAY},13,g/dL,7`, ['Hb 13 g/dL', 'INR 7']],
  [
    'a glucose with a critical status',
    `Date,Parameter,Value,Unit,Range,Status|${DAY},Glucose,58,mg/dL,70-99,LL`,
    ['Glucose 58 mg/dL LL'],
  ],
  [
    'target cells, but no target',
    `${REPORT}Target cells,present|INR target,2.5`,
    ['Cl 140', 'Target cells present'],
  ],
  ['a panel of unknown tests', `${REPORT}Test,Result,Flag|Colour,red,A`, ['Cl 140', 'Colour red A']],
  [
    'a date of collection beside another date',
    `Date: ${DAY}|Collected:,${NEXT}|Test,Result|K,7`,
    [`K 7 ${NEXT}`],
  ],
  [
    'a second report with two dates',
    `${REPORT}Collected: ${NEXT}|Date: 2024-05-15|Test,Result|K,7`,
    ['Cl 140', `K 7 ${NEXT}`],
  ],
  ['a report of two specimens', `Specimen: Serum|Specimen: Urine|${REPORT}`, ['Cl 140']],
  [
    'a report after one of urine',
    `${REPORT}Urine|Cl,20|Collected: ${NEXT}|K,7`,
    ['Cl 140', 'Cl (Urine) 20', `K 7 ${NEXT}`],
  ],
  [
    'serum after urine',
    `${REPORT}Urine|Cl,20|Specimen,Serum|K,7`,
    ['Cl 140', 'Cl (Urine) 20', 'Specimen Serum', 'K 7'],
  ],
  [
    'a panel of urine without a heading',
    `${REPORT}|Urine chemistry|Cl,20||K,7`,
    ['Cl 140', 'Cl (Urine chemistry) 20', 'K 7'],
  ],
  [
    'a panel with its own dates',
    `Test,Unit,${DAY}|Cl,mmol/L,99|Haematology,Unit,${NEXT}|Hb,g/dL,6`,
    ['Cl 99 mmol/L', `Hb 6 ${NEXT} g/dL`],
  ],
  ...['', 'Date'].flatMap((label): [string, string, string[]][] => [
    [
      `a panel whose dates follow "${label}"`,
      `Test,Unit,${DAY}|Cl,mmol/L,99||${label},,${NEXT},2024-05-15|Hb,g/dL,6,7`,
      ['Cl 99 mmol/L', `Hb 6 ${NEXT} g/dL`, 'Hb 7 2024-05-15 g/dL'],
    ],
    [
      `a panel without units whose dates follow "${label}"`,
      `Test,${DAY}|Cl,99||${label},${NEXT}|Hb,6`,
      ['Cl 99', `Hb 6 ${NEXT}`],
    ],
  ]),
  [
    'a test whose result is a date',
    `Test,Unit,${DAY}|Cl,mmol/L,99|LMP,,2024-02-20|Hb,g/dL,6`,
    ['Cl 99 mmol/L', 'LMP 2024-02-20', 'Hb 6 g/dL'],
  ],
  [
    'a creatinine before the unit of a urea',
    `Date,Creatinine,Urea,Unit|${DAY},80,5,mmol/L`,
    ['Creatinine 80', 'Urea 5 mmol/L'],
  ],
  [
    'no previous value as the result',
    `Collected: ${DAY}|Test,Result,Flag|Cl,140,|Test,Previous,Current|Hb,13,6|Test,Result|K,4`,
    ['Cl 140', 'K 4'],
  ],
  [
    'a flag beside a pending result',
    `Test,${DAY},${NEXT},Status|K,7,pending,HH`,
    ['K 7 HH', `K pending ${NEXT} HH`],
  ],
  ['a clotting time below a name', `Patient,Ida|${REPORT}Patient,14|K,7`, ['Cl 140', 'Patient 14', 'K 7']],
  ...['', 'Report date: 2024-05-15|'].map((title): [string, string, string[]] => [
    `dates with slashes after "${title}"`,
    `${title}Test,Unit,13/03/2024,14/04/2024|K,mmol/L,4,7`,
    ['K 4 mmol/L', `K 7 ${NEXT} mmol/L`],
  ]),
  [
    'dated columns past a repeated title',
    'Date: 2024-05-15|Test,13/03/2024|K,4|Date: 2024-05-15|Cl,99',
    ['K 4', 'Cl 99'],
  ],
])('describes %s', async (_, content, expected) => {
  const results = (await Array.fromAsync(parse(content))).flatMap((item) =>
    item.kind === 'record' ? [item.resource] : [],
  );
  const described = (one) =>
    [one.code.text, show(one), one.valueQuantity?.unit, one.interpretation?.[0].text]
      .filter(Boolean)
      .join(' ');
  expect(results.map(described)).toEqual(expected);
});

const itemsOf = async (content: string) => {
  const items: object[] = [];
  try {
    for await (const item of parse(content)) items.push(item);
  } catch (error) {
    items.push({ failure: error.code });
  }
  return items;
};

it.each([
  ['dates', `When,DOB,Pulse|${DAY},1961-04-12,60`, 'When', '--column "When=time"'],
  ['values', `Date,Beats,Mood|${DAY},60,calm`, 'Beats', '--column "Beats=..."'],
  ['tests', `Date,What,Result|${DAY},Sodium,140`, 'What', '--column "What=test name"'],
  [
    'dates beside those of a report',
    `Test,Result,Taken,Result date|Sodium,140,${DAY},${NEXT}`,
    'Taken',
    '--column "Taken=time"',
  ],
])('names the likely column of %s, and the option that settles it', async (_, table, column, option) => {
  const likely = (await itemsOf(table)).filter(({ about }) => about?.holds);
  expect(likely.map((item) => [item.about.column, formatSkippedItem(item)])).toEqual([
    [column, expect.stringContaining(option)],
  ]);
});

it.each(['Collected Date', 'Date of collection', 'Drawn Date', 'tested_at'])(
  'dates a result by "%s"',
  async (heading) => {
    const [item] = await itemsOf(`Test,Result,Result Date,${heading}|Sodium,140,${NEXT},${DAY}`);
    expect(show(item.resource)).toBe('140');
  },
);

it.each([
  [`Haematology,,${NEXT}`, true],
  [`Haematology,,${DAY}`, false],
  [`Haematology,Unit,${NEXT}`, false],
  [`Test,,${NEXT}`, false],
  [`Reported,,${NEXT}`, false],
  [`Date,${NEXT}`, false],
])('refuses the results below the row %s only if it may date them', async (row, isUnclear) => {
  const items = await itemsOf(`Test,Unit,${DAY}|Cl,mmol/L,99||${row}|Hb,g/dL,6`);
  expect(items.some(({ code }) => code === 'date-contradicted')).toBe(isUnclear);
  expect(items.some(({ resource }) => resource?.code.text === 'Hb')).toBe(!isUnclear);
});

it.each([
  [`Date,,${NEXT}|Hb,g/dL,6`, ['99'], ['date-contradicted']],
  [`LMP,,${NEXT}|Hb,g/dL,6`, ['99', '6'], ['panel-dates-unclear']],
  [
    `|Blood count,,${NEXT}|Hb,g/dL,6||Test,Unit,${NEXT}|Na,mmol/L,140`,
    ['99', `140 ${NEXT}`],
    ['date-contradicted'],
  ],
])('reads the results after %s only if their date is clear enough', async (rows, values, codes) => {
  const items = await itemsOf(`Test,Unit,${DAY}|Cl,mmol/L,99|${rows}`);
  expect(items.flatMap(({ resource }) => (resource?.valueQuantity ? show(resource) : []))).toEqual(values);
  expect(items.flatMap(({ code }) => code ?? [])).toEqual(codes);
});

it.each([
  [`Results from ${NEXT}`, []],
  [NEXT, []],
  [`Results from ${DAY}`, ['120']],
  ['13.03.2024', ['120']],
  ['Order 20240614', ['120']],
  ['Maria 1961-04-12', ['120']],
  [`Printed: ${NEXT}`, ['120']],
  [`Date: ${NEXT}|Printed 2024-05-15`, [`120 ${NEXT}`]],
])('gives a report under %s the first one’s date only if nothing contradicts it', async (title, values) => {
  const reports = [`Maria 1961-04-12|Date: ${DAY}`, title, 'Date: 2024-06-16'];
  const items = await itemsOf(
    reports.map((one, i) => `${one}|Test,Result|Sodium,${140 - 20 * i}`).join('||'),
  );
  const shown = items.flatMap(({ resource }) => (resource ? show(resource) : []));
  expect(shown).toEqual(['140', ...values, '100 2024-06-16']);
  expect(items.some(({ code }) => code === 'date-contradicted')).toBe(values.length === 0);
});

it('takes the order of day and month from beyond the first rows', async () => {
  const early = `${'01-02-2025,|'.repeat(2_000)}03-02-2025,60`;
  const [settled, open] = [
    await itemsOf(`Date,Pulse|${early}|13-02-2025,61`),
    await itemsOf(`Date,Pulse|${early}`),
  ];
  expect(settled.flatMap(({ resource }) => (resource ? show(resource) : []))).toEqual([
    '60 2025-02-03',
    '61 2025-02-13',
  ]);
  expect(open.map(({ code }) => code)).toContain('date-order-missing');
});

it('reads no footnote as a digit', async () => {
  expect(await itemsOf(`Date,Pulse|${DAY},6②`)).toMatchObject([{ kind: 'reject' }]);
});
