/** Files that an import must not guess about: what it asks, and what the chart and her doctor get after the replies. */
import { beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { withAnswer } from '#client/clinical';
import { everyNth } from '../../../tier.ts';
import { workbook } from '../../clinical/import/workbook-inputs.ts';
import { openClinic, registerAndApprove, type Clinic } from '../support/clinic.ts';

const day = (daysAgo: number): string => new Date(Date.now() - daysAgo * DAY_MS).toISOString().slice(0, 10);
const [A, B, SOON] = [day(40), day(2), day(-20)];
const LAB = 'Date,Test,Result,Unit';
const PANELS = 'Date,Test,Component,Result,Unit';
const PULSE = `Date,Pulse|${B},64`;
const MARIA = { given: 'Maria', family: 'Rossi', birthDate: '1961-04-12' };

const json = JSON.stringify;
const sheets = (texts: Record<string, string>): Uint8Array =>
  workbook(
    Object.fromEntries(
      Object.entries(texts).map(([name, text]) => [name, text.split('|').map((row) => row.split(','))]),
    ),
  );

let clinic: Clinic;
let patients = 0;
beforeAll(async () => {
  clinic = await openClinic();
});

/** A new chart of Maria Rossi's, and a file whose rows end in `|`. */
async function prepare(content: string | Uint8Array, profile = MARIA) {
  const { network, alice, administrators } = clinic;
  patients += 1;
  const client = await registerAndApprove(network, `patient ${patients}`, 'patient', 0, profile);
  await administrators[0].care.assign(client.keys.id, alice.keys.id);
  await client.care.acceptAssignment(alice.keys.id);
  const chart = client.chart();
  const name =
    typeof content === 'string' ? (/^[[{]/.test(content) ? 'export.json' : 'export.csv') : 'export.xlsx';
  const file = new File([typeof content === 'string' ? content.replaceAll('|', '\n') : content], name);
  const stored = async (): Promise<string[]> => {
    const { entries } = await chart.search();
    const { alerts } = await alice.alerts.list({ patient: client.keys.id });
    const readings = entries.flatMap(({ resource }) =>
      resource?.resourceType === 'Observation' ? show(resource) : [],
    );
    return [...readings, ...alerts.flatMap(({ hits }) => hits.map(() => 'urgent'))].toSorted();
  };
  return { chart, file, stored };
}

function show({
  code,
  valueQuantity,
  valueString,
  component,
  referenceRange,
  effectiveDateTime: time,
}): string {
  const name = component ? 'BP' : (code.text ?? code.coding[0].display.replace(/ \[.*/, ''));
  const value =
    valueString ??
    (component ?? [{ valueQuantity }]).map((one) => +one.valueQuantity.value.toFixed(3)).join('/');
  return [name, value, referenceRange?.[0].text, time === B ? '' : time].filter(Boolean).join(' ');
}

// prettier-ignore
it.each<[string, string | Uint8Array, Record<string, string>, string[]]>(everyNth(4, [
  ['words and numbers as results', `Date,Test,Result,Value,Unit|${B},Potassium,Abnormal,7.1,mmol/L`, { Result: 'flag', Value: 'value' }, ['Potassium 7.1', 'urgent']],
  ['an empty section of urine', `Urinalysis|Specimen: Urine|Chemistry|${LAB}|${B},Potassium,7.1,mmol/L`, { Urinalysis: 'ignore', 'Specimen: Urine': 'ignore' }, ['Potassium 7.1', 'urgent']],
  ['an unknown line below a specimen', `Urine chemistry|Fasting: no|${LAB}|${B},Potassium,45,mmol/L`, { 'Urine chemistry': 'specimen' }, ['Potassium (Urine chemistry) 45']],
  ['the same further down', `${LAB}|${B},Sodium,140,mmol/L||Urine chemistry|Volume: 2 L|${B},Potassium,45,mmol/L`, { 'Urine chemistry': 'specimen', 'Volume: 2 L': 'ignore' }, ['Potassium (Urine chemistry) 45', 'Sodium 140']],
  ['a further page of urine', `Urine|${LAB}|${B},Sodium,80,mmol/L||${LAB}|${B},Potassium,45,mmol/L`, { 'Urine, continued at line 6': 'specimen' }, ['Potassium (Urine) 45', 'Sodium (Urine) 80']],
  ['vital signs in an unknown panel', `${PANELS}|${B},Nursing round,Pulse,190,/min|${B},Nursing round,Temperature,37,C`, { 'Nursing round': 'ignore' }, ['Body temperature 37', 'Heart rate 190', 'urgent']],
  ['a panel that is a specimen', `${PANELS}|${B},UA,Glucose,100,mg/dL|${B},BMP,Sodium,140,mmol/L`, { UA: 'specimen' }, ['Glucose (UA) 100', 'Sodium 140']],
  ['components that are no tests', `${PANELS}|${B},Pulse,Lying,80,bpm|${B},Pulse,Standing,190,bpm`, { Component: 'ignore' }, ['Heart rate 190', 'Heart rate 80', 'urgent']],
  ['two ranges', `${LAB},Range (male),Range (female)|${B},Hemoglobin,16.8,g/dL,13.5-17.5,12-15.5`, { 'Range (male)': 'ignore', 'Range (female)': 'reference range' }, ['Hemoglobin 16.8 12-15.5']],
  ['an old result', `Date,Test,Result (old),Result (new),Unit|${B},Sodium,131,140,mmol/L`, { 'Result (old)': 'ignore', 'Result (new)': 'value' }, ['Sodium 140']],
  ['the next date', `Date (next),Date (taken),Test,Result|${B},${A},Sodium,140`, { 'Date (next)': 'ignore', 'Date (taken)': 'time' }, [`Sodium 140 ${A}`]],
  ['the dates of a panel', `Test,Unit,${A}|Sodium,mmol/L,140|Haematology,,${B}|Hemoglobin,g/dL,13`, { [`Haematology ${B}`]: 'date' }, ['Hemoglobin 13', `Sodium 140 ${A}`]],
  ['a second report under a bare date', `Collected: ${A}|Test,Result|Sodium,140||${B}|Sodium,131`, { [B]: 'date' }, ['Sodium 131', `Sodium 140 ${A}`]],
  ['a report with its date in a title', `Results from ${B}|Test,Result|Sodium,140`, { [`Results from ${B}`]: 'date' }, ['Sodium 140']],
  ['a row of times', `Test,Unit,${A},${B}|Collected,,08:15,09:30|Sodium,mmol/L,140,138`, { 'Collected 08:15 09:30': 'ignore' }, ['Sodium 138', `Sodium 140 ${A}`]],
  ['medicines below a report', `Collected: ${B}|Test,Result,Unit|Sodium,140,mmol/L||Medicines|Magnesium,400,mg`, { Medicines: 'skip' }, ['Sodium 140']],
  ['both decimal marks', `${LAB},Range|${B},TSH,"1,125",mIU/L,0.4-4.0`, { Result: ',' }, ['TSH 1.125 0.4-4.0']],
  ['a comma in JSON', json([{ date: B, analyte: 'TSH', value: '1,125' }, { date: B, analyte: 'Urea', value: 4.2 }]), { value: ',' }, ['TSH 1.125', 'Urea 4.2']],
  ['a name between the rows', `Patient: Maria Rossi|${LAB}|${B},Sodium,140,mmol/L||Paolo Rossi|${A},Sodium,131,mmol/L`, { 'Paolo Rossi': 'skip' }, ['Sodium 140']],
  ['a name as the title', `Paolo Conti|${PULSE}`, { 'Paolo Conti': 'skip' }, []],
  ['a name within the title', `Blood pressure diary of Paolo Conti|${PULSE}`, { 'Blood pressure diary of Paolo Conti': 'skip' }, []],
  ['people under an unknown heading', `Date,Träger,Pulse|${B},Tom,64|${A},Ann,88`, { Träger: 'ignore' }, ['Heart rate 64', `Heart rate 88 ${A}`]],
  ['a child’s names', `child_first_name,child_last_name,weight_kg,date|Nora,Keller,5.2,${B}`, { child_first_name: 'ignore', child_last_name: 'ignore' }, ['Body weight 5.2']],
  ['a baby’s sheet', sheets({ Pulse: PULSE, 'Baby weight': `Date,Weight (kg)|${B},4.2` }), { 'Baby weight': 'skip' }, ['Heart rate 64']],
  ['a single sheet of targets', sheets({ 'Target weight': `Date,Weight (kg)|${B},60` }), { 'Target weight': 'skip' }, []],
  ['one measure in two unnamed sheets', sheets({ Sheet1: PULSE, Sheet2: `Date,Pulse|${A},88` }), { Sheet1: 'ignore', Sheet2: 'skip' }, ['Heart rate 64']],
  ['lists of two people', json({ maria: [{ date: B, pulse: 64 }], paolo: [{ date: B, weight_kg: 91 }] }), { maria: 'ignore', paolo: 'skip' }, ['Heart rate 64']],
  ['equal readings of a day', `Date,Repeat,Pulse|${B},1,64|${B},2,64|${B},2,64`, { Repeat: 'ignore', Pulse: 'keep' }, ['Heart rate 64', 'Heart rate 64']],
  ['a weight that every row repeats', `Date,Pulse,Weight (kg)|${B},64,70|${B},66,70`, { 'Weight (kg)': 'merge' }, ['Body weight 70', 'Heart rate 64', 'Heart rate 66']],
  ['equal readings in a morning and an evening', `Morning|${PULSE}|Evening|${PULSE}`, { Pulse: 'keep' }, ['Heart rate 64', 'Heart rate 64']],
  ['a row from the future', `${PULSE}|${SOON},190`, { Date: 'skip' }, ['Heart rate 64']],
  ['a column from the future', `Test,${B},${SOON}|Sodium,140,120`, { [SOON]: 'skip' }, ['Sodium 140']],
  ['an app’s entry from the future', json([B, SOON].map((one) => ({ type: 'sgv', sgv: 90, dateString: `${one}T08:00:00Z`, direction: 'Flat' }))), { '': 'skip' }, [`Glucose 4.996 ${B}T08:00:00Z`]],
  ['no headings', `${B},120/80,64,31`, { '#1': 'time', '#2': 'blood pressure', '#3': 'heart rate', '#4': 'test: Ferritin (µg/L)' }, ['BP 120/80', 'Ferritin 31', 'Heart rate 64']],
  ['unknown headings and an open order', 'Wann,Schläge|03/04/2024,64', { Wann: 'time', Schläge: 'heart rate', dateOrder: 'mdy' }, ['Heart rate 64 2024-03-04']],
  ['a date in unknown columns', 'Jahr,Monat,Tag,Puls|2024,März,14,64', { Jahr: 'year', Monat: 'month', Tag: 'day of month' }, ['Heart rate 64 2024-03-14']],
  ['dates without a year', 'Date,Pulse|30.12.,64|02.01.,66', { Date: '2023' }, ['Heart rate 64 2023-12-30', 'Heart rate 66 2024-01-02']],
  ['results that no column names', `name,loinc,loinc_desc,result,date|S1,2951-2,Sodium,140,${B}`, { name: 'ignore', loinc_desc: 'test name' }, ['Sodium 140']],
  ['types that are no known measures', `Date,Type,Value|${B},waist,80`, { Type: 'test name' }, ['waist 80']],
  ['two people who take turns', `Date,Weight (kg),Zq|${A},95,1|${B},55,2`, { Zq: 'ignore' }, ['Body weight 55', `Body weight 95 ${A}`]],
  ['two people as devices', `Date,Weight (kg),Device|${B},70,Paolo|${B},55,Maria`, { Device: 'ignore' }, ['Body weight 55', 'Body weight 70']],
  ...['Paolo Conti Health Report', 'Report for Paolo', 'paolo conti glucose log'].map((title): [string, string, Record<string, string>, string[]] => [`the title "${title}"`, `${title}|${PULSE}`, { [title]: 'skip' }, []]),
  ['a name as the footer', `${PULSE}|Paolo Conti`, { 'Paolo Conti': 'ignore' }, ['Heart rate 64']],
  ['a dated title', `${LAB}|${B},Urinalysis,,|${B},Potassium,45,mmol/L`, { Urinalysis: 'specimen' }, ['Potassium (Urinalysis) 45']],
  ['a row that is years ahead', `${PULSE}|${day(-900)},190`, { Date: 'skip' }, ['Heart rate 64']],
  ['a year that turns between distant rows', 'Date,Pulse|15.11.,60|20.02.,61|10.03.,62', { Date: '2023' }, ['Heart rate 60 2023-11-15', 'Heart rate 61 2024-02-20', 'Heart rate 62 2024-03-10']],
  ['two dates that may be in two years', 'Date,Pulse|20 Oct,60|15 Jan,61', { Date: '2023' }, ['Heart rate 60 2023-10-20']],
  ['pounds and ounces', `date,lbs,oz|${B},9,10`, { lbs: 'weight', oz: 'weight' }, ['Body weight 4.366']],
  ['a pressure beside a known column', `date,bp1,bp2,pulse|${B},142,87,64`, { bp1: 'systolic', bp2: 'diastolic' }, ['BP 142/87', 'Heart rate 64']],
  ['codes that may be two people’s', `Date,Gruppe,Pulse|${B},1,64|${B},2,88|${A},1,66`, { Gruppe: 'ignore' }, ['Heart rate 64', `Heart rate 66 ${A}`, 'Heart rate 88']],
  ['a column for each date under an unknown heading', `Messung,${A},${B}|Pulse,60,64`, { Messung: 'test name' }, [`Heart rate 60 ${A}`, 'Heart rate 64']],
]))('asks everything at once about %s, and stores nothing until then', async (_, content, replies, expected) => {
  const { chart, file, stored } = await prepare(content);
  await chart.import(file, { zone: 'UTC' }).catch((error) => expect(error.code).toMatch(/^no-|^table-unclear$/));
  expect(await stored()).toEqual([]);

  const { questions } = await chart.previewImport(file, { zone: 'UTC' });
  const nameOf = ({ answer, key }): string => (answer in replies ? answer : key);
  expect(questions.map(nameOf).toSorted()).toEqual(Object.keys(replies).toSorted());
  const answers = questions.reduce((all, one) => withAnswer(all, one, replies[nameOf(one)]), { zone: 'UTC' });
  await chart.import(file, answers);
  expect(await stored()).toEqual(expected);
  expect(await chart.import(file, answers)).toMatchObject({ stored: 0 });
});

// prettier-ignore
it.each<[string, string | Uint8Array, string[]]>(everyNth(4, [
  ['her name', `"Patient: ROSSI, Maria"|${PULSE}`, ['Heart rate 64']],
  ['her name as the title', `Diary of Maria Rossi|${PULSE}`, ['Heart rate 64']],
  ['ordinary titles', `Mount Sinai Hospital|Home Monitoring Record||# Source: Zebulo|${PULSE}`, ['Heart rate 64']],
  ['titles of panels', `Blood tests||Test,Unit,${B}|CBC|Hemoglobin,g/dL,13||Electrolytes|Potassium,mmol/L,7.1`, ['Hemoglobin 13', 'Potassium 7.1', 'urgent']],
  ['one test in each panel', `${PANELS}|${B},BMP,Potassium,7.1,mmol/L|${B},CBC,Hemoglobin,13,g/dL`, ['Hemoglobin 13', 'Potassium 7.1', 'urgent']],
  ['a pressure as components', `${PANELS}|${B},Blood pressure,Systolic,128,mmHg|${B},Blood pressure,Diastolic,82,mmHg`, ['BP 128/82']],
  ['a measure with its own date', json([{ date: A, weight: { value: 70, unit: 'kg', date: B }, pulse: { value: 64 } }]), ['Body weight 70', `Heart rate 64 ${A}`]],
  ['a unit that the first row lacks', json([{ date: A, weight: { value: '70 kg' }, pulse: { value: 64 } }, { date: B, weight: { value: 154, unit: 'lb' } }]), ['Body weight 69.853', `Body weight 70 ${A}`, `Heart rate 64 ${A}`]],
  ['a ratio', `Date,Test,Result|${B},Cholesterol (total/HDL),4.1|${B},Sodium,140`, ['Cholesterol (total/HDL) 4.1', 'Sodium 140']],
  ['limits under "Normal Min"', `${LAB},Normal Min,Normal Max|${B},Ferritin,9,ug/L,15,150`, ['Ferritin 9 15 - 150']],
  ['a unit in words', `Date,Weight(in lbs)|${B},154`, ['Body weight 69.853']],
  ['a unit joined to its name', `date,weightkg|${B},64.2`, ['Body weight 64.2']],
  ['a unit under a title', `Gewicht|Datum,kg,Puls|${B},64.2,66`, ['Body weight 64.2', 'Heart rate 66']],
  ...['marker_name', 'biomarkerName'].map((name): [string, string, string[]] => [`tests under "${name}"`, `date,${name},value|${B},Ferritin,31`, ['Ferritin 31']]),
  ['a score on each day', `Date,Stress,Pulse|${A},0,66|${B},0,64|${day(1)},2,65`, ['Heart rate 64', `Heart rate 65 ${day(1)}`, `Heart rate 66 ${A}`]],
  ['her name in two columns', `Patient first name,Patient last name,Date,Pulse|Maria,Rossi,${B},64`, ['Heart rate 64']],
  ['her name as the owner', json([{ owner: { name: 'Maria Rossi' }, date: B, pulse: 64 }]), ['Heart rate 64']],
  ['the year in a column', 'Date,Year,Pulse|14.03.,2024,64', ['Heart rate 64 2024-03-14']],
  ['every row in quotes', `"Date,Pulse"|"${B},64"`, ['Heart rate 64']],
  ['a date in three columns', 'Year,Month,Day,Time,Pulse|2024,3,14,08:10,64', ['Heart rate 64 2024-03-14T08:10:00Z']],
]))('reads a file with %s at once', async (_, content, expected) => {
  const { chart, file, stored } = await prepare(content);
  await chart.import(file, { zone: 'UTC' });
  expect(await stored()).toEqual(expected);
});

const about = (subject: object) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text: 'Ferritin' },
  effectiveDateTime: B,
  valueQuantity: { value: 30 },
  subject,
});
const called = (display: string) => about({ reference: 'Patient/9', display });
const person = (id: string, given?: string, birthDate?: string) => ({
  resourceType: 'Patient',
  id,
  ...(given && { name: [{ family: 'Rossi', given: [given] }], birthDate }),
});
const HER = person('9', 'Maria', MARIA.birthDate);
const bundle = (...resources: object[]): string =>
  json({ resourceType: 'Bundle', type: 'collection', entry: resources.map((resource) => ({ resource })) });
const LIBRE = `Device,Serial Number,Device Timestamp,Record Type,Historic Glucose mmol/L|FreeStyle Libre,A1,${B} 08:00,0,2.1`;

// prettier-ignore
const NAMED: [string, (name: string) => string][] = [
  ['a title', (name) => `Patient: ${name}|${PULSE}`],
  ['a footer', (name) => `${PULSE}|Patient: ${name}`],
  ['a title above her own name', (name) => `Patient: ${name}|Name,Date,Pulse|Maria Rossi,${B},64`],
  ['a column', (name) => `Name,Date,Pulse|${name},${B},64`],
  ['two columns', (name) => `First name,Last name,Date,Pulse|${name.replace(' ', ',')},${B},64`],
  ['her own columns', (name) => `Patient first name,Patient last name,Date,Pulse|${name.replace(' ', ',')},${B},64`],
  ['an owner', (name) => json([{ owner: { name }, date: B, pulse: 64 }])],
  ['an account', (name) => json({ account: { name }, readings: [{ date: B, pulse: 64 }] })],
  ['a numbered name', (name) => json({ name: `${name} (123)`, readings: [{ date: B, pulse: 64 }] })],
  ['a member beside her own name', (name) => json([{ user: 'Maria Rossi', name, date: B, pulse: 64 }])],
  ['LibreView', (name) => `Glucose Data,Generated on,${B} 09:00 UTC,Generated by,${name}|${LIBRE}`],
  ['LibreView in Swedish', (name) => `Glukosdata,Skapad den,${B} 09:00 UTC,Skapad av,${name}|${LIBRE}`],
  ['Dexcom', (name) => `Index,Timestamp (YYYY-MM-DDThh:mm:ss),Event Type,Event Subtype,Patient Info,Glucose Value (mg/dL),Transmitter ID|1,,FirstName,,${name.replace(' ', ',,|2,,LastName,,')},,|3,${B}T08:00:00,EGV,,,144,T1`],
  ['CareLink', (name) => `First Name;Last Name;Patient ID;Device|${name.replace(' ', ';')};;Guardian||Index;Date;Time;Sensor Glucose (mg/dL)|1;${B};08:00:00;144`],
  ['a reference', (name) => json(called(name))],
  ['a later reference', (name) => bundle(called('Maria Rossi'), called(name))],
  ['a reference to her Patient', (name) => bundle(HER, called(name))],
];

it.each(NAMED)('takes a file that names somebody in %s only if that is the patient', async (_, fileOf) => {
  const [his, hers] = [await prepare(fileOf('Paolo Rossi')), await prepare(fileOf('Maria Rossi'))];
  await expect(his.chart.import(his.file, { zone: 'UTC' })).rejects.toMatchObject({
    code: 'somebody-else',
  });
  expect(await his.stored()).toEqual([]);
  await hers.chart.import(hers.file, { zone: 'UTC' });
  expect(await hers.stored()).not.toEqual([]);
});

// prettier-ignore
it.each<[string, string, typeof MARIA?]>([
  ...['Bob Stone', 'Mr Rossi', 'Mariano Rossi', 'Paolo M. Rossi', 'Maria Bianchi', 'Baby Maria Rossi', 'Павел Иванов'].flatMap((name): [string, string][] => [
    [`a table of ${name}`, `Name,Date,Pulse|${name},${B},64`],
    [`a reference to ${name}`, json(called(name))],
  ]),
  ['a twin', `Patient: Johanna Rossi|DOB: 1961-04-12|${PULSE}`, { ...MARIA, given: 'Anna' }],
  ['a name in a later row only', `Name,Date,Pulse|,${A},60|Paolo Rossi,${B},64`],
  ['her husband’s download', json(called('Rossi, Paolo'))],
  ['her baby beside her', bundle(HER, person('b', 'Baby Girl Maria'), about({ reference: 'Patient/b' }))],
  ['a stranger under her id', bundle(person('9', 'Paolo', '1958-01-02'), about({ reference: 'Patient/9' }), person('9'), HER)],
])('stores no reading of %s', async (_, content, profile) => {
  const { chart, file, stored } = await prepare(content, profile);
  await chart.import(file, { zone: 'UTC' }).catch((error) => expect(error.code).toBe('somebody-else'));
  expect(await stored()).toEqual([]);
});

it('leaves out the table of a stranger below one that names nobody', async () => {
  const { chart, file, stored } = await prepare(`${PULSE}||Patient: Paolo Rossi|Date,Pulse|${A},88`);
  await chart.import(file).catch((error) => expect(error.code).toBe('somebody-else'));
  expect(await stored()).not.toContain(`Heart rate 88 ${A}`);
});

it('asks again before it reads on below rows that are left out', async () => {
  const { chart, file } = await prepare(`${PULSE}|Paolo|${A},88|Evening|${A},90`);
  const { questions } = await chart.previewImport(file, { lines: { Paolo: 'skip' } });
  expect(questions).toMatchObject([{ key: 'Evening', isBlocking: true }]);
});

it('names a stranger together with the other questions', async () => {
  const { chart, file } = await prepare(`Patient: Paolo Rossi|Date,Pulse|${B} 08:00,64`);
  expect(await chart.previewImport(file)).toMatchObject({
    questions: [{ answer: 'zone' }],
    people: [{ name: 'Paolo Rossi', isTaken: false }],
  });
});

it('finds a question at the end of a long table before it stores a row', async () => {
  const { chart, file, stored } = await prepare(
    `Date,Pulse|${`${A} 08:00,64|`.repeat(5_000)}${SOON} 08:00,64`,
  );
  await chart.import(file, { zone: 'UTC' }).catch((error) => expect(error.code).toBe('table-unclear'));
  expect(await stored()).toEqual([]);
});

it('does not read a table with headings by the positions that were given for another', async () => {
  const { chart, file } = await prepare(`Date,Beats|${B},60`);
  const preview = await chart.previewImport(file, { columns: { '#1': 'time', '#2': 'weight' } });
  expect(preview).toMatchObject({ records: 0, questions: [{ key: 'Beats' }] });
});
