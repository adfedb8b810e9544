import { zipSync } from 'fflate';
import { expect, it } from 'vitest';
import { openRecords, RecordsError } from '#client/clinical';
import { ImportForm } from '../../../../client/clinical/import/questions.ts';
import { parseCsv } from '../../../../client/clinical/import/table/csv-parser.ts';
import { StepSourceByDay } from '../../../../client/clinical/import/table/step-deduplication.ts';
import { parseXlsx } from '../../../../client/clinical/import/table/xlsx-parser.ts';
import { decodeTextStream } from '../../../../client/clinical/streams/text-decoding.ts';
import { workbook } from './workbook-inputs.ts';

const [DAY, NEXT] = ['2024-03-13', '2024-04-14'];
const sheet = (heading: string, value: string) => [
  ['Date', heading],
  [DAY, value],
];

/** Parses a workbook, or a CSV text whose rows end in `|`. */
function parse(content: string | Uint8Array, options = {}) {
  const all = { subject: 'Patient/1', zone: 'UTC', ...options };
  if (typeof content !== 'string') return parseXlsx([content], all);
  return parseCsv(() => decodeTextStream([Buffer.from(content.replaceAll('|', '\n'))]), all);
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
  ['an estimated time', `Time (est.),Pulse|${DAY} 08:00,60`, [`60 ${DAY}T08:00:00Z`]],
  ['a date that ends in a point', 'Date,Pulse|2024.03.13.,60', ['60']],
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
    ['140', `120 ${NEXT}`],
  ],
  [
    'a third person with another measure',
    workbook({ Maria: sheet('Pulse', '60'), Jonas: sheet('Pulse', '70'), Otto: sheet('Weight (kg)', '90') }),
    ['60', 'other-person', 'other-person'],
    { people: ['Maria'] },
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
  ['tables under two postures', `Sitting|Date,Pulse|${DAY},60|Standing|Date,Pulse|${DAY},90`, ['60', '90']],
  [
    'tables under two weekdays',
    `Monday|Date,Pulse|${DAY},60|Tuesday|Date,Pulse|${NEXT},90`,
    ['60', `90 ${NEXT}`],
  ],
  [
    'tables under two full names',
    `Maria Lopez|Date,Pulse|${DAY},60|Jonas Lopez|Date,Pulse|${DAY},90`,
    ['90', 'not-a-reading'],
    { people: ['Jonas Lopez'] },
  ],
  [
    'one name in two spellings',
    `Patient: Ida Ek|Date,Pulse|${DAY},60|Patient: EK IDA (continued)|Date,Pulse|${DAY},90`,
    ['60', '90'],
  ],
  ...['Surname: Ek|First name: ', 'User: nurse|Name: ', 'Patient,'].map(
    (title): [string, string, string[], object] => [
      `two people after "${title}"`,
      `${title}Ida|Date,Pulse|${DAY},60||${title}Bo|Date,Pulse|${DAY},90`,
      ['other-person', '90'],
      { people: ['Bo'] },
    ],
  ),
  [
    'two people after a table that names nobody',
    `Date,Pulse|${DAY},50|${DAY},51|Date,Name,Pulse|${DAY},Ida,60|Date,Name,Pulse|${DAY},Bo,90`,
    ['50', '51', 'person-missing', 'person-missing'],
  ],
  [
    'a name under another label',
    `Patient: Maria|Date,Pulse|${DAY},60|Name: Jonas|Date,Pulse|${DAY},90`,
    ['person-missing', 'person-missing'],
  ],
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
  ['a label of urine above the date', `Specimen: Urine|Collected: ${DAY}|Test,Result|Cl,20`, ['20']],
  [
    'a test whose answer is a date',
    `Collected: ${DAY}|Test,Result|LMP,2024-01-05|Hb,13`,
    ['2024-01-05', '13'],
  ],
  ['breaths with their unit under "RR"', `Date,RR|${DAY},28/min|${DAY},18`, ['28', '18']],
  ['people under "Profile"', `Date,Profile,Test,Result|${DAY},Ida,LDL,3|${DAY},Bo,Hb,13`, ['person-missing']],
  [
    'numbered people under "Profile"',
    `Date,Profile,Test,Result|${DAY},Profile 1,LDL,3|${DAY},Profile 2,LDL,5`,
    ['person-missing'],
  ],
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

it.each([
  [`Urine chemistry|${COLLECTED}`, 'K (Urine chemistry)'],
  ['Sample: 1234,Specimen: Urine', 'K (Urine)'],
  ['Patient: Ida Ek,Specimen: Urine', 'K (Urine)'],
  ['Sample: A123  Specimen: Urine', 'K (Urine)'],
  [`${BELOW_REPORT}|Urine chemistry|${COLLECTED}`, 'K (Urine chemistry)', 'Urine chemistry'],
  [`${BELOW_TABLE}|Urine chemistry|Accession: 123`, 'K (Urine chemistry)', 'Urine chemistry'],
  ['Specimen: Urine||Microscopy', 'K (Urine)', 'Specimen: Urine'],
  ['Specimen: CSF|Appearance: clear||Hematology', 'K (CSF)', 'Specimen: CSF'],
])('finds the specimen below %s', async (titles, expected, answered?: string) => {
  const lines = answered && { [answered]: 'specimen' };
  const items = await Array.fromAsync(parse(`${titles}|Date,Test,Result|${DAY},K,7`, { lines }));
  expect(items.findLast(({ kind }) => kind === 'record').resource.code.text).toBe(expected);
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
  ['a specimen above an empty line', `Urine||Date,Test,Result|${DAY},Cl,20`, ['Cl (Urine) 20']],
  [
    'a report with another label',
    `${REPORT}Sample date: ${NEXT}||Test,Result|K,7`,
    ['Cl 140', `K 7 ${NEXT}`],
  ],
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
  ['tests with a colon', `${REPORT}Ferritin:,20|HIV:,negative`, ['Cl 140', 'Ferritin: 20', 'HIV: negative']],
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
  [
    'a creatinine before the unit of a urea',
    `Date,Creatinine,Urea,Unit|${DAY},80,5,mmol/L`,
    ['Creatinine 80', 'Urea 5 mmol/L'],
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
  ['dates', `When,DOB,Pulse|${DAY},1961-04-12,60`, { key: 'When', proposed: 'time' }],
  ['values', `Date,Beats,Mood|${DAY},60,calm`, { key: 'Beats', samples: ['60'] }],
  ['tests', `Date,What,Result|${DAY},Sodium,140`, { key: 'What', proposed: 'test name' }],
  [
    'dates beside those of a report',
    `Test,Result,Taken,Result date|Sodium,140,${DAY},${NEXT}`,
    { key: 'Taken', proposed: 'time' },
  ],
])('asks only about the likely column of %s', async (_, table, question) => {
  const form = new ImportForm();
  await expect(Array.fromAsync(parse(table, { form }))).rejects.toThrow(RecordsError);
  expect(form.questions).toMatchObject([question]);
});

it.each([
  [`Date,current_weight|${DAY},195.5`, ['current_weight weight', 'current_weight undefined']],
  [`Date,value|${DAY},144`, ['value weight', 'value undefined'], { name: 'weight_data.csv' }],
  [
    `Date,glucoseId,max_hr,min_hr|${DAY},14,145,58`,
    ['glucoseId undefined', 'max_hr undefined', 'min_hr undefined'],
  ],
  [`Date,goal_weight|${DAY},195.5`, ['goal_weight undefined']],
  [`Date,Count|${DAY},14`, ['Count undefined'], { columns: { Count: 'glucose' } }],
  [
    `a@example.org,${DAY},60|b@example.org,${DAY},70`,
    ['#1 person', '#2 time', '#3 undefined', '#1 undefined'],
  ],
])('has all the questions about %s on one screen', async (table, expected, options = {}) => {
  const form = new ImportForm();
  await Array.fromAsync(parse(table, { form, ...options })).catch(() => undefined);
  expect(form.questions.map(({ key, proposed }) => `${key} ${proposed}`)).toEqual(expected);
});

it.each(['Collected Date', 'Date of collection', 'Drawn Date', 'tested_at'])(
  'dates a result by "%s"',
  async (heading) => {
    const [item] = await itemsOf(`Test,Result,Result Date,${heading}|Sodium,140,${NEXT},${DAY}`);
    expect(show(item.resource)).toBe('140');
  },
);

const [PULSES, LATER] = [`Date,Pulse|${DAY},60`, `Date,Pulse|${NEXT},90`];
const DATED = `Test,Unit,${DAY}|Cl,mmol/L,99|`;

it.each([
  `${REPORT}Date: ${NEXT}|Hb,13`,
  `${REPORT}Collected: unknown|Test,Result|K,7`,
  `${REPORT}|Results from ${NEXT}|Test,Result|K,7`,
  `${REPORT}Test,Previous,Current|Hb,13,6`,
  `${REPORT}Urine chemistry|Cl,20`,
  `${REPORT}Specimen:,Urine`,
  `Specimen: Serum|Specimen: Urine|${REPORT}`,
  `Specimen:,Urine|${REPORT}Collected: ${NEXT}|K,7`,
  `Specimen: Urine,Ward: Blood unit|${REPORT}`,
  `Specimen: Urine|No growth||Renal panel|${REPORT}`,
  `Urine|${REPORT}Test,Result|K,7`,
  ...['', 'Date', 'Haematology', 'LMP'].map((label) => `${DATED}${label},,${NEXT}|Hb,g/dL,6`),
  `${PULSES}||Goals|${LATER}`,
  `Goals||${PULSES}`,
  `Maria|${PULSES}|Jonas|${LATER}`,
])('stores nothing of %s without an answer', async (content) => {
  const items = await itemsOf(content);
  expect(new Set(items.map(({ code, failure }) => code ?? failure))).toEqual(
    new Set(['line-unclear', 'table-unclear']),
  );
});

const HER = [{ resourceType: 'Patient', name: [{ given: ['Maria'], family: 'Rossi' }] }];
const measuredBy = (heading: string, ...cells: string[]): string =>
  [`Date,Pulse,${heading}`, ...cells.map((cell, i) => `2024-03-1${i},6${i},${cell}`)].join('|');

it.each([
  ...['Paolo report', 'Export Paolo 2024', 'Omron export Bianchi', 'J. Abbott', 'Braun, H.'].map((title) => [
    true,
    `${title}|${PULSES}`,
  ]),
  ...['Maria Rossi report', 'Omron export', 'SmartBP report', 'Pulse report', 'Riverside Clinic report'].map(
    (title) => [false, `${title}|${PULSES}`],
  ),
  ...[
    'Paolo’s iPhone',
    'Paolo Bianchi',
    'Paolo',
    'Apple Watch Paolo’s',
    'Paolo Garmin',
    'Fitbit Paolo',
    'John Abbott',
    'Apple Watch von Paolo',
    'PAOLO',
  ].flatMap((cell) => [
    [true, measuredBy('Device', cell)],
    [true, measuredBy('sourceName', 'iPhone', cell)],
  ]),
  ...['Apple Watch', 'Omron Evolv', 'FreeStyle Libre 3', 'manual', 'Manual', 'Automatic', 'BM57'].map(
    (cell) => [false, measuredBy('Source', cell, 'iPhone')],
  ),
  [true, measuredBy('Tag', 'P1', 'P2', 'P1', 'P2')],
  [true, measuredBy('Key', '1', '2', '1', '2')],
  [true, measuredBy('id', '1503960366', '1503960366', '1927972279', '1927972279')],
  [true, measuredBy('Key', '1001', '1001', '1002')],
  ...['Paolo', '吳建佑', 'Павел'].map((name) => [true, measuredBy('Kto', name, name)]),
  ...['Fasting', 'left', 'Normal', 'PASS', 'FreeStyle LibreLink'].map((word) => [
    false,
    measuredBy('Kto', word, word),
  ]),
  [true, measuredBy('Nom', 'Patient_1_73a4', 'Patient_2_b20f')],
  [false, measuredBy('Lab Tech', 'Zed', 'Zed')],
  [false, measuredBy('log id', '1462233599000', '1462319999000', '1462406399000')],
  [false, measuredBy('Stress', ...'1 2 3 4 5 6 7 3 3'.split(' '))],
])('asks (%s) whether somebody else is named in %s', async (isAsked, table) => {
  const form = new ImportForm();
  await Array.fromAsync(parse(table, { form, knownOf: async () => HER })).catch(() => undefined);
  expect(form.questions).toHaveLength(Number(isAsked));
});

it('keeps the specimen below a title that the user has dismissed', async () => {
  const table = `Acme Zebulo|Specimen: Urine|Date,Test,Result|${DAY},K,7`;
  const [item] = await Array.fromAsync(parse(table, { lines: { 'Acme Zebulo': 'ignore' } }));
  expect(item.resource.code.text).toMatch(/Urine/);
});

it.each(['', 'Date', 'Haematology'])('dates a panel by the row "%s" if the user says so', async (label) => {
  const row = [label, NEXT, '2024-05-15'];
  const lines = { [row.join(' ').trim()]: 'date' };
  const items = await Array.fromAsync(
    parse(`${DATED}|${row.toSpliced(1, 0, '').join()}|Hb,g/dL,6,7`, { lines }),
  );
  expect(items.map(({ resource }) => show(resource))).toEqual(['99', `6 ${NEXT}`, '7 2024-05-15']);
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

it('proposes the date, and neither the row numbers nor a long id', async () => {
  const form = new ImportForm();
  const table = `,id,activity_date,steps|1,1503960366,${DAY},900|2,1503960366,${NEXT},800`;
  await Array.fromAsync(parse(table, { form })).catch(() => undefined);
  expect(form.questions).toMatchObject([{ key: 'activity_date', proposed: 'time' }]);
});

it('stores every row of a column that the user calls the name of a test', async () => {
  const table = `Date,Test,Result|${DAY},Recovery,61|${DAY},Strain,14`;
  const items = await Array.fromAsync(parse(table, { columns: { Test: 'test name' } }));
  expect(items.map(({ resource }) => show(resource))).toEqual(['61', '14']);
});

const stamped = (last: string): string =>
  `timestamp,dateText,timeText,Pulse|1710316800,${DAY},09:00,60|1710320400,${DAY},10:00,61|1710324000,${DAY},${last},62`;

it.each<[string, string, object, string[]]>([
  ['fast breaths under "RR"', `Date,RR|${DAY},64`, { RR: 'respiratory rate' }, ['64']],
  [
    'times that contradict a Unix time',
    stamped('13:40'),
    { timestamp: 'ignore', dateText: 'time', timeText: 'time' },
    [`60 ${DAY}T09:00:00Z`, `61 ${DAY}T10:00:00Z`, `62 ${DAY}T13:40:00Z`],
  ],
  [
    'times that agree with it',
    stamped('11:00'),
    {},
    [`60 ${DAY}T08:00:00Z`, `61 ${DAY}T09:00:00Z`, `62 ${DAY}T10:00:00Z`],
  ],
])('reads %s with the proposed answers', async (_, table, columns, expected) => {
  const form = new ImportForm();
  await Array.fromAsync(parse(table, { form })).catch(() => undefined);
  expect(Object.fromEntries(form.questions.map(({ key, proposed }) => [key, proposed]))).toEqual(columns);
  const items = await Array.fromAsync(parse(table, { columns }));
  expect(items.flatMap(({ resource }) => (resource ? show(resource) : []))).toEqual(expected);
});

it('asks about a table without headings if an archive has no other data', async () => {
  const read = async (names: string[], columns = {}) => {
    const zip = zipSync(
      Object.fromEntries(names.map((name) => [name, Buffer.from(`${DAY},61\n${NEXT},62\n`)])),
    );
    const { items, form } = await openRecords([zip], { name: 'a.zip', subject: 'Patient/1', columns });
    const values = (await Array.fromAsync(items)).flatMap(({ resource }) => (resource ? show(resource) : []));
    return [...values, ...form.questions.map(({ key }) => key)];
  };
  expect(await read(['a.csv'])).toEqual(['#1', '#2']);
  expect(await read(['a.csv'], { '#1': 'time', '#2': 'heart rate' })).toEqual(['61', `62 ${NEXT}`]);
  expect(await read(['a.csv', 'b.csv'])).toEqual([]);
});

const RESULTED = `Result date,Collected,Test,Value|${DAY},${DAY},Sodium,140`;
const CUFF = `Date,Sys,Dia,Pulse|${DAY} 07:49,144,88,61|${DAY} 07:49,142,81,61`;
const AT = `${DAY}T07:49:00Z`;
const NUMBERED = `Date,Test,Value,test_id|${DAY},Sodium,140,1|${DAY},Urea,4,1|${DAY},Ferritin,30,2`;
const withColumn = (table: string, heading: string, cell: string): string =>
  `${heading},${table.replaceAll('|', `|${cell},`)}`;

it.each<[string, string, string[], object?]>([
  ['an empty date beside the same result date', `${RESULTED}|${DAY},,Urea,4`, ['140', '4']],
  [
    'an empty date beside another result date',
    `${RESULTED}|${NEXT},,Urea,4|,,Ferritin,30`,
    ['140', 'bad-time', 'bad-time'],
  ],
  [
    'an empty date beside another date in an unread column',
    `Date,Test,Value,Issued|${DAY},Sodium,140,${DAY}|,Urea,4,${NEXT}`,
    ['140', 'bad-time'],
  ],
  [
    'an empty date beside the dates of a second table',
    `Date,Time,Pulse,Date,Weight (kg)|${DAY},07:00,60,,|,07:49,61,${NEXT},80`,
    [`60 ${DAY}T07:00:00Z`, `61 ${AT}`, `80 ${NEXT}`],
  ],
  [
    'one reading in two units, of which the user gave one',
    `Date,weight,weight (lb)|${DAY},80,176.4`,
    ['80'],
    { units: [{ measure: 'weight', unit: 'kg' }] },
  ],
  [
    'two readings in one unit, which the user gave for one',
    `Date,weight,evening weight (kg)|${DAY},80,80.1`,
    ['80', '80.1'],
    { units: [{ measure: 'weight', unit: 'kg' }] },
  ],
  ['equal pulses of one minute', CUFF, ['repeat-unclear?']],
  [
    'such pulses far down',
    CUFF.replace('|', '|2024-01-01,120,80,60'.repeat(2_001) + '|'),
    ['repeat-unclear?'],
  ],
  [
    'such pulses that the user keeps',
    CUFF,
    ['144/88', '61', '142/81', '61'].map((value) => `${value} ${AT}`),
    { repeats: 'keep' },
  ],
  ['an unknown unit', `Datum,Puls (slag/min)|${DAY},68`, ['unit-missing?']],
  ['an unknown unit of both pressures', `Date,BP (mm/kvs)|${DAY},120/80`, ['unit-missing?']],
  [
    'an unknown unit that the user gave',
    `Datum,Puls (slag/min)|${DAY},68`,
    ['68'],
    { units: [{ unit: '/min' }] },
  ],
  ['an odd word under a known unit', `Date,Weight (kg)|${DAY},180 pfunt`, ['unit-unknown']],
  ['a test that is joined to its unit', `date,weight_kg,crp_mg_l|${DAY},80,3`, ['test: crp (mg/L)?']],
  ['other headings of that form', `date,weight_kg,water_ml,target_mg_dl|${DAY},80,250,100`, ['80']],
  [
    'a column that is named with its unit',
    `date,actual|${DAY},81`,
    ['81'],
    { columns: { actual: 'weight (kg)' } },
  ],
  [
    'a unit against its heading',
    `date,actual (kg)|${DAY},81`,
    ['81'],
    { columns: { actual: 'weight (lb)' } },
  ],
  ['a preamble without colons', `Gender;Male|End;${NEXT}|Category|Date;Pulse|${DAY};60`, ['60']],
  ['ids beside the name of the patient', withColumn(NUMBERED, 'Patient', 'Ida Ek'), ['140', '4', '30']],
  ['ids beside the name of an account', withColumn(NUMBERED, 'User', 'Ida Ek'), ['column-unclear?']],
  [
    'unknown numbers beside an empty known column',
    `Date,Sukker (mmol/L),Weight (kg)|${DAY},"3,2",`,
    ['laboratory result?'],
  ],
  [
    'such numbers if the known column is filled far down',
    `Date,Sukker (mmol/L),Weight (kg)${`|${DAY},3,`.repeat(2_001)}|${DAY},3,80`,
    ['80'],
  ],
  ['an unknown date beside a time of day', `Dato,Time,Pulse|${DAY},07:49,60`, ['time?']],
  [
    'hour 12 under a heading with AM',
    `Date,Time (AM),Pulse|${DAY},07:49,60|${DAY},12:10,61|${DAY},12:10 AM,62`,
    [`60 ${AT}`, 'bad-time', `62 ${DAY}T00:10:00Z`],
  ],
  ['hour 12 beside a cell with AM', `Date,Time,AM/PM,Pulse|${DAY},12:10,AM,61`, [`61 ${DAY}T00:10:00Z`]],
  [
    'pulses of 0 in one minute',
    CUFF.replaceAll(',61', ',0'),
    [`144/88 ${AT}`, 'implausible', `142/81 ${AT}`, 'implausible'],
  ],
  [
    'equal pulses far down in a table without headings',
    `${`${DAY};07:00;120;80;70|`.repeat(120)}${DAY};18:00;132;60;65|${DAY};18:00;127;87;65`,
    ['time?', 'time?', 'systolic?', 'diastolic?', 'heart rate?', 'repeat-unclear?'],
  ],
  [
    'a later question after several columns of words',
    `date,signal,value,context,group${`|${DAY},lol,1,fine,`.repeat(120)}|${DAY},gym,1,tired,habits`,
    ['undefined?', 'undefined?', 'undefined?', 'column-unclear?'],
  ],
  [
    'people who each have their own tests',
    `Date,Section,Test,Value|${DAY},Ida,INR,2|${NEXT},Ida,INR,3|${DAY},Bo,Urea,4`,
    ['column-unclear?'],
  ],
  [
    'a row without a date after hour 12, which may be the next day',
    `Date,Time (AM),Pulse|${DAY},07:49,60|,12:10,61|,08:00,62`,
    [`60 ${AT}`, 'bad-time', 'bad-time'],
  ],
  [
    'people whose first known measure is far down',
    `Date,Type,Value,Wearer${`|${DAY} 08:00,Mood,3,Tom`.repeat(2_001)}|${DAY} 08:00,Pulse,60,Ann`,
    ['column-unclear?', 'person-missing?'],
  ],
  [
    'people whose first known measure follows many headings',
    `${`Date,Type,Value,Wearer|${DAY},Mood,3,Tom|`.repeat(21)}Date,Type,Value,Wearer|${DAY},Pulse,60,Ann`,
    ['column-unclear?', 'person-missing?'],
  ],
  [
    'one of the people whom two columns name together',
    `Date,Team,Seat,Pulse|${DAY},A,1,60|${DAY},A,2,70|${DAY},B,1,80`,
    ['60', 'other-person'],
    { columns: { Team: 'person', Seat: 'person' }, people: ['A 1'] },
  ],
  [
    'the categories of a cuff',
    `Date,BP,Category|${DAY},150/95,Hypertension Stage 2|${NEXT},125/75,Elevated`,
    ['150/95', `125/75 ${NEXT}`],
  ],
  [
    'offsets in quotation marks, once their column is named',
    `Time,Pulse,tzOffset|${DAY} 07:49,60,“-04:00”`,
    [`60 ${DAY}T07:49:00-04:00`],
    { columns: { tzOffset: 'time zone' } },
  ],
  [
    'an upper and a lower pressure whose values recur',
    `Date,upper,lower,Pulse|${DAY},146,83,71|${DAY},131,83,68|${NEXT},146,79,73`,
    ['systolic?', 'diastolic?'],
  ],
])('reads or asks about %s', async (_, table, expected, answers) => {
  const form = new ImportForm();
  const items = await Array.fromAsync(parse(table, { form, ...answers })).catch(() => []);
  const asked = form.questions.map(({ code, proposed }) => `${code === 'column-unknown' ? proposed : code}?`);
  const read = items
    .filter(({ code }) => !/^column-|^unit-missing$/.test(code))
    .map(({ resource, code }) => (resource ? show(resource) : code));
  expect([...read, ...asked]).toEqual(expected);
});
