/** Tables that a careless parser would store as the wrong measurement or at the wrong time. */
import { strToU8, zipSync } from 'fflate';
import { csvText, type ImportTestCase } from './table-inputs.ts';
import { workbook } from './workbook-inputs.ts';

const ZONE = ['--zone', 'Europe/Berlin'];
const NOTHING = 'nothing-found';
const NO_MEASURE = 'no-measure-column';

/** Rows are separated by ` | `. */
const table = (
  name: string,
  rows: string,
  stored: readonly string[],
  leftOut: readonly string[] = [],
  more: Partial<ImportTestCase> = {},
): ImportTestCase => ({
  name,
  file: 'table.csv',
  content: csvText(...rows.split(' | ')),
  answers: ZONE,
  stored,
  leftOut,
  ...more,
});

const file = (
  name: string,
  fileName: string,
  content: string | Uint8Array,
  stored: readonly string[],
  leftOut: readonly string[] = [],
  answers = ZONE,
): ImportTestCase => ({ name, file: fileName, content, answers, stored, leftOut });

const json = (name: string, value: unknown, stored: readonly string[], leftOut: readonly string[] = []) =>
  file(name, 'app.json', JSON.stringify(value, null, 1), stored, leftOut);

const MORNING = '121/79 2026-03-13T08:10:00+01:00';
const EVENING = '148/96 2026-03-13T20:15:00+01:00';

// oxfmt-ignore
const NAMES: readonly ImportTestCase[] = [
  table('tests that share the unit of glucose', 'Date,Parameter,Value (mmol/L) | 2026-03-13,Potassium,2.9 | 2026-03-13,Glucose,5.4 | 2026-03-13,Ketones,1.4', ['Potassium 2.9 mmol/L', 'glucose 5.4 mmol/L', 'Ketones 1.4 mmol/L']),
  table('triglycerides in mg/dL', 'Date,Test,Result (mg/dL) | 2026-03-13,Triglycerides,410', ['Triglycerides 410 mg/dL laboratory']),
  table('a unit without a name', 'Date,Value (mmol/L) | 2026-03-13,2.9', [], ['Value (mmol/L) column-unknown', NO_MEASURE]),
  table('values in a file that is called after them', 'Date,Value (mmol/L) | 2026-03-13,5.4', ['glucose 5.4'], [], { file: 'glucose.csv' }),
  table('the skin temperature of Fitbit', 'timestamp,temperature celsius,data source | 2026-03-13T03:00:00Z,33.1,Wristband', [], ['temperature celsius column-qualified', 'data source column-unknown', NO_MEASURE], { file: 'body_temperature_2026-03-13.csv' }),
  table('the core temperature of Fitbit', 'timestamp,temperature celsius,data source | 2026-03-13T03:00:00Z,37.1,App', ['temperature 37.1'], ['data source column-unknown'], { file: 'core_body_temperature_2026-03-13.csv' }),
  table('the air temperature of a bike ride', 'time,heart rate,cadence,temperature | 2026-03-13T10:00:00Z,140,85,31', ['Heart rate 140'], ['cadence column-unknown', 'temperature column-qualified']),
  table('qualifiers that change the meaning', 'Date,Temperature (room) (°C),Glucose (target) [mg/dL],Target systolic,Pulse | 2026-03-13,26,110,130,66', ['Heart rate 66'], ['Temperature (room) (°C) column-qualified', 'Glucose (target) [mg/dL] column-qualified', 'Target systolic column-qualified']),
  table('qualifiers that do not', 'Date,"Glucose (fasting, mmol/L)",Temperature (ear),Morning weight (kg) | 2026-03-13,5.4,36.8,71.4', ['glucose 5.4', 'temperature 36.8', 'weight 71.4']),
  table('a qualified column that an answer names', 'Date,Weight (new scale) (kg) | 2026-03-13,71.4', ['weight 71.4'], [], { answers: ['--column', 'Weight (new scale) (kg)=weight'] }),
  table('a site in each row', 'Date,Site,Temperature (°C) | 2026-03-13,Ear,36.8 | 2026-03-13,Skin,33.1', [], ['Site column-unclear', 'table-unclear']),
  table('a goal in a row', 'Date,Type,Weight (kg) | 2026-03-13,Goal,75 | 2026-03-13,,91.2', ['weight 91.2'], ['Type not-a-reading']),
  table('ketones from a glucose meter', 'Date,Type,Glucose,Glucose unit | 2026-03-13,Ketone,1.4,mmol/L | 2026-03-13,,5.4,mmol/L', ['glucose 5.4'], ['Type not-a-reading']),
  table('lifted weights', 'Date,Exercise Name,Set Order,Weight (kg),Reps | 2026-03-13 18:00:00,Squat,1,120,5', [], ['Exercise Name column-unknown', 'Set Order column-unknown', 'Weight (kg) column-qualified', 'Reps column-unknown', NO_MEASURE]),
  table('body weight in a gym log', 'Date,Weight (kg),Reps,Body weight (kg) | 2026-03-13,120,5,71.4', ['weight 71.4'], ['Weight (kg) column-qualified', 'Reps column-unknown']),
  table('both pressures in rows of their own', 'Date,Type,Value | 2026-03-13,Systolic,121 | 2026-03-13,Diastolic,79 | 2026-03-14,Systolic,130', ['121/79'], ['Systolic half-pressure']),
  table('a unit that contradicts the heading', 'Date,Weight (kg),Unit | 2026-03-13,150,lb', [], ['Weight (kg) ambiguous', 'Unit column-unknown', NOTHING]),
  json('goals beside the values', [{ date: '2026-03-13', steps: 4210, weight_kg: 91.2, goals: { steps: 10_000, weight_kg: 75 } }], ['Steps 4210', 'weight 91.2'], ['goals.steps column-qualified', 'goals.weight_kg column-qualified']),
  json('goals in a list of their own', { goals: [{ date: '2026-03-13', steps: 10_000 }], days: [{ date: '2026-03-13', steps: 4210 }] }, ['Steps 4210'], ['goals not-a-reading']),
  json('values and units in objects', [{ date: '2026-03-13', weight: { value: 150, unit: 'lb' }, bloodPressure: { systolic: 121, diastolic: 79 }, tags: ['a'] }], ['121/79', 'weight 68.04'], ['tags column-unknown']),
  file('JSON below a comment', 'app.json', '// exported\n[{"date":"2026-03-13","steps":1}]', [], ['format-unknown']),
  json('readings behind a version', { version: 2, readings: [{ time: '2026-03-13T07:10:00Z', pulse: 66 }] }, ['Heart rate 66 2026-03-13T07:10:00Z']),
  json('readings behind another list', { devices: [{ id: 1, model: 'A' }], data: { readings: [{ time: '2026-03-13T07:10:00Z', pulse: 66 }] } }, ['Heart rate 66'], ['devices file-unknown']),
];

// oxfmt-ignore
const LABORATORY: readonly ImportTestCase[] = [
  table('a laboratory report', 'Date,Test,Result,Unit,Reference range,Flag | 2026-03-13,Na,139,mmol/L,135-145, | ,CRP,<5,mg/L,<5, | ,Urine culture,No growth,,, | ,Zonulin,41,ng/mL,,H', ['139 mmol/L 2026-03-13', '2026-03-13 laboratory', 'Urine culture No growth', 'Zonulin 41 ng/mL']),
  table('a column for each test', 'Date,Potassium (mmol/L),Creatinine (µmol/L),HbA1c (%) | 2026-03-13,2.9,88,6.1', ['Potassium 2.9 mmol/L', 'Creatinine 88', 'HbA1c 6.1 %']),
  table('a column for each date', 'Test;Einheit;Referenz;10.01.2026;13.03.2026 | Kalium;mmol/l;3,5-5,1;4,1;2,9 | TSH;mU/l;0,4-4,0;;1,8', ['4.1 2026-01-10', '2.9 2026-03-13', 'TSH 1.8 2026-03-13']),
  table('a report with its date in the title', 'Date of birth: 1970-05-02 | Collected: 2026-03-13 | Name,Value,Unit | Potassium,2.9,mmol/L | Sodium,139,mmol/L', ['Potassium 2.9 2026-03-13', 'Sodium 139 2026-03-13']),
  table('glucose in urine', 'Date,Parameter,Specimen,Value,Unit | 2026-03-13,Glucose,Urine,50,mg/dL', ['(Urine) 50 mg/dL']),
  table('a cancelled result', 'Date,Test,Value,Unit,Status | 2026-03-13,Potassium,7.9,mmol/L,Cancelled', [], ['Status not-a-reading', NOTHING]),
  table('minerals that were eaten', 'Date,Fat,Protein,Sodium,Potassium (mg),Steps | 2026-03-13,70,90,2300,3100,4210', ['Steps 4210'], ['Fat column-unknown', 'Protein column-unknown', 'Sodium column-unknown', 'Potassium (mg) column-unknown']),
];

const sgv = (value: number, minute: number) => ({
  dateString: `2026-03-13T07:${minute}:00.000Z`,
  sgv: value,
});

// oxfmt-ignore
const DEVICES: readonly ImportTestCase[] = [
  table('the lowest point of a night', 'Timestamp (YYYY-MM-DDThh:mm:ss),Event Type,Glucose Value (mg/dL),Transmitter ID | 2026-03-13T03:00:00,EGV,48, | 2026-03-13T03:05:00,EGV,Low, | 2026-03-13T03:10:00,EGV,52,', ['2.664', '< 2026-03-13T03:05:00+01:00', '2.886']),
  table('a meter beyond its range, and its error', 'Date,Glucose (mg/dL) | 2026-03-13,HI | 2026-03-14,>600 | 2026-03-15,E-3', ['HI 2026-03-13', '> 2026-03-14'], ['Glucose (mg/dL) device-error']),
  table('the codes of Glooko', 'Timestamp,CGM Glucose Value (mmol/l) | 2026-03-13 03:00,0.1 | 2026-03-13 09:00,111.1', ['Below range', 'Above range']),
  json('the error codes of a receiver', [sgv(104, 10), sgv(10, 15), sgv(12, 20), sgv(101, 25), sgv(39, 30)], ['5.773', '5.606', '<'], ['sgv device-error', 'sgv device-error']),
  table('the oxygen of Fitbit', 'timestamp,value | 2026-03-13T03:00:00Z,50.0 | 2026-03-13T03:01:00Z,96.1', ['96.1 %'], ['value device-error'], { file: 'Minute SpO2 - 2026-03-13.csv' }),
  table('LibreView in Spanish', 'Datos de glucosa,Generado el,20-03-2026 08:00 UTC,Generado por,Ana Prueba | Dispositivo,Sello de tiempo del dispositivo,Historial de glucosa mg/dL,Escaneo de glucosa mg/dL | ,13-03-2026 08:10,104, | ,13-03-2026 08:12,,99', ['5.773 2026-03-13T08:10:00+01:00', '5.495 2026-03-13T08:12:00+01:00']),
  table('LibreView in Dutch', 'Tijdstempel apparaat,Historische glucose mmol/l,Scan Glucose mmol/l | 13-03-2026 08:10,"5,8",', ['5.8 mmol/L']),
  table('xDrip', 'DAY;TIME;UDT_CGMS;BG_LEVEL;CH_GR | 13.03.2026;08:10;104;;', ['5.773 mmol/L']),
  table('xDrip at its limits', 'DAY;TIME;UDT_CGMS;BG_LEVEL;CH_GR | 13.03.2026;08:10;104;; | 13.03.2026;08:15;38;; | 13.03.2026;08:20;400;;', ['5.773', '< 2.2 mmol/L', '> 22.2 mmol/L']),
  table('Tandem', 'EventDateTime,Readings (CGM / BGM) | 2026-03-13T08:10:00,104', ['5.773 mmol/L'], [], { answers: [...ZONE, '--unit', 'mg/dL'] }),
  table('Whoop', 'Cycle start time,Cycle timezone,Skin temp (celsius),Blood oxygen % | 2026-03-13 22:10:00,UTC-07:00,33.4,96.5', ['96.5 % 2026-03-13T22:10:00-07:00'], ['Skin temp (celsius) column-qualified']),
  table('an oximeter that writes the clock first', 'Time,SpO2(%),Pulse Rate(bpm), | "10:48:26PM Mar 13, 2026",96,72, | "10:48:30PM Mar 13, 2026",255,65535,', ['96 % 2026-03-13T22:48:26+01:00', '72'], ['SpO2(%) implausible', 'Pulse Rate(bpm) implausible']),
];

const autumn = (...rows: readonly string[]): string =>
  ['Time,Pulse', ...rows.map((row) => `2026-10-25T${row}`)].join(' | ');
const [SUMMER, WINTER] = [':00+02:00', ':00+01:00'];
const at = (clock: string, zone: string): string => `2026-10-25T${clock}${zone}`;

// oxfmt-ignore
const TIMES: readonly ImportTestCase[] = [
  table('morning and evening in one row', 'Date,Time,Systolic,Diastolic,Time,Systolic,Diastolic | 2026-03-13,08:10,121,79,20:15,148,96', [MORNING, EVENING]),
  table('times behind their values', 'Date,SYS,DIA,Time,SYS,DIA,Time | 2026-03-13,121,79,08:10,148,96,20:15', [MORNING, EVENING]),
  table('times called after the part of the day', 'Date,Morning time,Morning BP,Evening time,Evening BP | 2026-03-13,8:10,121/79,8:15,148/96', [MORNING, EVENING]),
  table('two tables side by side', 'Date,Weight (kg),,Date,Pulse | 2026-03-13,71.4,,2026-04-20,66', ['71.4 2026-03-13', '66 2026-04-20']),
  table('a date beside the time of entry', 'Date,Pulse,Created at | 2026-03-13,66,2026-03-20T10:00:00Z', ['66 2026-03-13'], ['Created at column-unknown']),
  table('a zone in the heading', 'Time (UTC),Heart rate | 2026-03-13 07:10:00,66', ['66 2026-03-13T07:10:00Z']),
  table('a zone in the name', 'timestamp_utc,pulse | 2026-03-13 07:10:00,66', ['66 2026-03-13T07:10:00Z']),
  table('an offset and an order in headings', 'Date (DD/MM/YYYY),Time (GMT+3),Pulse | 03/04/2026,07:10,66', ['66 2026-04-03T07:10:00+03:00']),
  table('weekdays that look like months', 'Date;Poids (kg) | mar. 14 avr. 2026;71,4 | martes, 21 de abril de 2026;71,2 | mar 14 2026;71 | Fri 2026-03-13;70', ['2026-04-14', '2026-04-21', '2026-03-14', '2026-03-13']),
  table('the hour that repeats', autumn('01:55,65', '02:25,70', '02:55,90', '02:25,70', '02:55,60', '03:25,55'), [at('01:55', SUMMER), at('02:25', SUMMER), at('02:55', SUMMER), at('02:25', WINTER), at('02:55', WINTER), at('03:25', WINTER)]),
  table('the same, newest first', autumn('03:25,55', '02:25,70', '02:55,90', '02:25,70', '01:55,65'), [at('03:25', WINTER), at('02:25', WINTER), at('02:55', SUMMER), at('02:25', SUMMER), at('01:55', SUMMER)]),
  table('the same, once an hour', autumn('01:00,65', '02:00,70', '02:00,70'), [at('01:00', SUMMER), at('02:00', SUMMER), at('02:00', WINTER)]),
  table('a column for AM and PM', 'Date,Time,AM/PM,Systolic,Diastolic | 2026-03-13,8:10,AM,121,79 | 2026-03-13,8:15,PM,148,96', [MORNING, EVENING]),
  table('the same without a heading', 'Date,Time,,SYS,DIA | 2026-03-13,8:10,a.m.,121,79 | 2026-03-13,8:15,p.m.,148,96', [MORNING, EVENING]),
  table('PM before the clock', '日時,最高血圧,最低血圧 | 2026/03/13 午後8:15,148,96', [EVENING]),
  table('a day that is named once', 'Date,Time,SYS,DIA | 2026-03-13,08:10,121,79 | ,20:15,148,96 | ,07:00,130,80', [MORNING, EVENING], ['Date + Time bad-time']),
  table('a total below the days', 'Date,Steps | 2026-03-13,4000 | 2026-03-14,5000 | ,9000', ['4000', '5000'], ['Date bad-time']),
  table('a heading in two rows', 'Date,Blood pressure,,Pulse | ,Systolic,Diastolic, | 2026-03-13,121,79,66', ['121/79', '66']),
  table('parts of the day above the headings', 'Date,Morning,,,Evening,, | ,Time,SYS,DIA,Time,SYS,DIA | 2026-03-13,8:10,121,79,20:15,148,96', [MORNING, EVENING]),
];

const COUPLE = ',Maria,,Jonas, | Date,SYS,DIA,SYS,DIA | 2026-03-13,121,79,148,96';
const pressures = (day: string, upper: string) => [
  ['Date', 'SYS', 'DIA'],
  [day, upper, '79'],
];
const SHEETS = workbook({ Maria: pressures('2026-03-13', '121'), Jonas: pressures('2026-03-14', '148') });

// oxfmt-ignore
const CELLS_AND_PEOPLE: readonly ImportTestCase[] = [
  table('a cell too many', 'Date,Weight (kg),Pulse | 2026-03-12,71.5,64 | 2026-03-13,71,45,66', ['71.5', '64'], ['too-many-cells']),
  table('a cell pushed into the notes', 'Date,Weight (kg),Pulse,Notes | 2026-03-12,71.5,64, | 2026-03-13,71,45,66,', ['71.5', '64'], ['too-many-cells']),
  table('a comma in a note', 'Date,Pulse,Notes | 2026-03-12,64,tired, slept badly', ['64'], ['#4 column-unknown']),
  table('readings above the headings', '2026-03-12,64 | Date,Pulse | 2026-03-13,66', ['66'], ['no-heading']),
  table('two people side by side', COUPLE, [], ['Maria SYS person-missing', 'Jonas SYS person-missing', NOTHING]),
  table('one of them by name', COUPLE, ['148/96'], ['Maria SYS other-person'], { answers: ['--about', 'Jonas'] }),
  table('two names in brackets', 'Date,Pulse (Maria),Pulse (Jonas) | 2026-03-13,66,80', ['66'], ['Pulse (Jonas) other-person'], { answers: ['--about', 'Maria'] }),
  file('sheets that each name another person', 'family.xlsx', workbook({ Sheet1: [['Name', 'Date', 'Pulse'], ['Ida', '2026-03-13', '60']], Sheet2: [['Name', 'Date', 'Pulse'], ['Bo', '2026-03-14', '70']] }), [], ['Name person-missing', 'Name person-missing', NOTHING]),
  file('a sheet for each person', 'family.xlsx', SHEETS, [], ['Maria sheet-unclear', 'Jonas sheet-unclear', 'table-unclear']),
  file('the sheet of one of them', 'family.xlsx', SHEETS, ['121/79'], ['Jonas other-person'], ['--about', 'Maria']),
  file('a sheet for each month', 'diary.xlsx', workbook({ March: pressures('2026-03-13', '121'), April: pressures('2026-04-13', '148') }), ['121/79', '148/79']),
  file('two unnamed sheets with different values for one time', 'diary.xlsx', workbook({ Sheet1: pressures('2026-03-13', '121'), Sheet2: pressures('2026-03-13', '148') }), [], ['Sheet1 sheet-unclear', 'Sheet2 sheet-unclear', 'table-unclear']),
  file('a hidden sheet', 'template.xlsx', workbook({ Diary: pressures('2026-03-13', '121'), Old: pressures('2026-01-01', '185') }, '', { hidden: 'Old' }), ['121/79'], ['Old sheet-hidden']),
  file('dates with a clock beside the times', 'pulse.xlsx', workbook({ Pulse: [['Date', 'Time', 'Pulse'], [[46_094, 'moment'], [490 / 1440, 'clock'], '66'], [[46_094, 'moment'], [0.843_75, 'clock'], '70']] }), ['66 2026-03-13T08:10:00+01:00', '70 2026-03-13T20:15:00+01:00']),
  file('a merged date', 'diary.xlsx', workbook({ Diary: [['Date', 'Time', 'SYS', 'DIA'], [[46_094, 'day'], '20:15', '148', '96'], ['', '08:10', '121', '79']] }, '', { merged: 'A2:A3' }), [EVENING, MORNING]),
  file('a formula without its result', 'weights.xlsx', workbook({ Diary: [['Date', 'Weight (kg)'], ['2026-03-13', '71.4'], ['2026-03-14', '=B2-0.2']] }), ['71.4'], ['Weight (kg) formula-without-result']),
  file('the workbook of Tidepool', 'export.xlsx', workbook({ CGM: [['Zulu Time', 'Units', 'Value'], ['2026-03-13 07:10', 'mg/dL', '104']], SMBG: [['Zulu Time', 'Units', 'Value'], ['2026-03-13 07:10', 'mg/dL', '99']] }), ['5.773 2026-03-13T07:10:00Z', '5.495']),
];

const walk = (source: string, from: string, to: string, steps: number): string =>
  `<Record type="HKQuantityTypeIdentifierStepCount" sourceName="${source}" unit="count" startDate="2026-03-13 ${from}:00 +0100" endDate="2026-03-13 ${to}:00 +0100" value="${steps}"/>`;
const archive = (first: string, second: string): Uint8Array =>
  zipSync({
    'phone.csv': strToU8(`Time,Steps\n2026-03-13${first}\n`),
    'watch.csv': strToU8(`Time,Steps\n2026-03-13${second}\n`),
  });

// oxfmt-ignore
const STEPS: readonly ImportTestCase[] = [
  file('a phone on the table and a watch on a walk', 'export.xml', `<HealthData>${walk('Phone', '08:00', '08:59', 40)}${walk('Watch', '08:05', '08:15', 1100)}${walk('Watch', '08:15', '08:25', 1200)}${walk('Watch', '08:25', '08:35', 1150)}</HealthData>`, ['1100', '1200', '1150'], ['StepCount not-a-reading']),
  file('steps of the morning and of the evening', 'steps.zip', archive(' 08:00,300', ' 19:00,9000'), ['300', '9000']),
  file('two counts of one hour', 'steps.zip', archive(' 08:00,300', ' 08:05,3000'), ['3000'], ['Steps not-a-reading']),
  file('a part of a day before its total', 'steps.zip', archive(' 08:00,300', ',9300'), ['9300'], ['Steps not-a-reading']),
];

export const MEANING_INPUTS = [...NAMES, ...LABORATORY, ...DEVICES, ...TIMES, ...CELLS_AND_PEOPLE, ...STEPS];
