/** Every format that names a person refuses a stranger. The pages call `previewImport` and `import`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zipSync } from 'fflate';
import { expect, it, onTestFinished } from 'vitest';
import { Options } from '#cli';
import { utf8 } from '#crypto';
import { IMPORT_FORMATS, type ImportFormat } from '#client/clinical';
import { importFilesAs } from '../../../cli/commands/import/command.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import { workbook } from '../clinical/import/workbook-inputs.ts';
import { openClinic, registerAndApprove } from '../sdk/support/clinic.ts';

const HER = { given: 'Maria', family: 'Rossi', birthDate: '1961-04-12' };
const STRANGER = { given: 'Bob', family: 'Stone', birthDate: '1950-03-02' };
const DAY = '2024-03-13';
const UTC = { zone: 'UTC' };

const { network } = await openClinic();
let patients = 0;
const newPatient = () => registerAndApprove(network, `rossi ${(patients += 1)}`, 'patient', 0, HER);

const nameOf = ({ given, family }) => `${given} ${family}`;
const resourcesOf = ({ given, family, birthDate }) => [
  { resourceType: 'Patient', id: 'p', name: [{ given: [given], family }], birthDate },
  { resourceType: 'Condition', id: 'c', subject: { reference: 'Patient/p' }, code: { text: 'Asthma' } },
];
const rowsOf = (person) => [
  ['Patient name', 'Date of birth', 'Date', 'Test', 'Result', 'Unit'],
  [nameOf(person), person.birthDate, DAY, 'Potassium', '4.2', 'mmol/L'],
];
const tableOf = (person) => rowsOf(person).join('\n');
const phoneOf = ({ birthDate }) =>
  `<HealthData><Me HKCharacteristicTypeIdentifierDateOfBirth="${birthDate}"/><Record type="HKQuantityTypeIdentifierHeartRate" unit="count/min" startDate="${DAY} 07:00:00 +0100" endDate="${DAY} 07:00:00 +0100" value="62"/></HealthData>`;
const compact = (date: string) => date.replaceAll('-', '');
const file = (name: string, content) => new File([content], name);

const FILES: Record<ImportFormat, (person: typeof HER) => File | { files: object[] }> = {
  bundle: (person) =>
    file(
      'a.json',
      JSON.stringify({
        resourceType: 'Bundle',
        type: 'collection',
        entry: resourcesOf(person).map((resource) => ({ resource })),
      }),
    ),
  ndjson: (person) =>
    file(
      'a.ndjson',
      resourcesOf(person)
        .map((one) => `${JSON.stringify(one)}\n`)
        .join(''),
    ),
  'fhir-xml': ({ given, family, birthDate }) =>
    file(
      'a.xml',
      `<Patient xmlns="http://hl7.org/fhir"><id value="p"/><name><family value="${family}"/><given value="${given}"/></name><birthDate value="${birthDate}"/></Patient>`,
    ),
  cda: ({ given, family, birthDate }) =>
    file(
      'a.xml',
      `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Letter</title><effectiveTime value="${compact(DAY)}"/><recordTarget><patientRole><patient><name><given>${given}</given><family>${family}</family></name><birthTime value="${compact(birthDate)}"/></patient></patientRole></recordTarget><component><nonXMLBody><text>Asthma</text></nonXMLBody></component></ClinicalDocument>`,
    ),
  hl7: ({ given, family, birthDate }) =>
    file(
      'a.hl7',
      `MSH|^~\\&|LAB|EAST|||20240412120000+0000||ORU^R01|1|P|2.5.1\rPID|1||7^^^EAST^MR||${family}^${given}||${compact(birthDate)}\rOBR|1||A1|K|||20240412101500\rOBX|1|NM|2823-3^Potassium^LN||4.2|mmol/L|||||F\r`,
    ),
  'apple-health': (person) => file('export.xml', phoneOf(person)),
  ecg: (person) => {
    const born = new Date(person.birthDate).toLocaleDateString('en-US', {
      dateStyle: 'medium',
      timeZone: 'UTC',
    });
    return file(
      'ecg.csv',
      `Name,${nameOf(person)}\nDate of Birth,"${born}"\nRecorded Date,${DAY} 10:11:12 +0100\nClassification,Sinus Rhythm\nSample Rate,512 hertz\n\n1.5\n2.5\n3.5\n`,
    );
  },
  csv: (person) => file('a.csv', tableOf(person)),
  xlsx: (person) =>
    file(
      'a.xlsx',
      workbook({
        Pulse: [
          ['Date', 'Pulse'],
          [DAY, '60'],
        ],
        Results: rowsOf(person),
      }),
    ),
  json: ({ birthDate }) => file('a.json', JSON.stringify([{ birthDate, date: DAY, pulse: 60 }])),
  zip: (person) => file('export.zip', zipSync({ 'export/export.xml': utf8(phoneOf(person)) })),
  folder: (person) => ({ files: [{ path: 'a.csv', file: file('a.csv', tableOf(person)) }] }),
};

it('has a file of every format', () => {
  expect(Object.keys(FILES).toSorted()).toEqual([...IMPORT_FORMATS, 'folder'].toSorted());
});

it.each(Object.keys(FILES))(
  'refuses a stranger in %s until he is chosen, and takes her own',
  async (format) => {
    const chart = (await newPatient()).chart();
    const [his, hers] = [STRANGER, HER].map((person) => FILES[format](person));
    const preview = await chart.previewImport(his, UTC);
    expect(preview).toMatchObject({ format, people: [{ isOther: true, isTaken: false }] });
    await expect(chart.import(his, UTC)).rejects.toMatchObject({ code: 'somebody-else' });
    expect((await chart.search({ type: 'Observation' })).entries).toEqual([]);
    const chosen = await chart.import(his, { ...UTC, people: [preview.people[0].id] });
    expect(chosen).toMatchObject({ stored: preview.records, people: [{ isOther: true, isTaken: true }] });
    const own = await chart.import(hers, UTC);
    expect([own.stored + own.alreadyPresent, own.people.filter(({ isOther }) => isOther)]).toEqual([
      preview.records,
      [],
    ]);
  },
);

const reader = (await newPatient()).chart();

it.each([
  ['a nickname', `User,Date,Pulse|Papa,${DAY},60`, false],
  ['the name of a device’s user', `Name,Date,Pulse|Default User,${DAY},60`, false],
  ['her birth date under another name', `Name,DOB,Date,Pulse|Grandma,12/04/1961,${DAY},60`, false],
  ['her birth date, month first', `DOB (mm/dd/yy),Date,Pulse|4/12/61,${DAY},60`, false],
  ['her birth date without a century', `Born,Date,Pulse|12-Apr-61,${DAY},60`, false],
  ['her year of birth', `Birth year,Date,Pulse|1961,${DAY},60`, false],
  ['a placeholder', `DOB,Date,Pulse|1900-01-01,${DAY},60`, false],
  ['the birth of her child', `Baby's date of birth,Date,Pulse|2024-03-01,${DAY},60`, false],
  ['her earlier family name', `First name,Last name,Date,Pulse|Maria,Bianchi,${DAY},60`, false],
  ['his name in two columns', `First name,Last name,Date,Pulse|Bob,Stone,${DAY},60`, true],
  ['his birth date under her name', `Name,Geburtsdatum,Date,Pulse|Maria Rossi,02.03.1950,${DAY},60`, true],
  [
    'his birth date in a title',
    `Patient: Bob Stone,DOB: 02/03/1950|Collected: ${DAY}|Test,Result|Sodium,140`,
    true,
  ],
  ['his birth date after his name', `Patient: Bob Stone  DOB: 02/03/1950||Date,Pulse|${DAY},60`, true],
  ['his birth date in brackets', `Name: Bob Stone (born 2 March 1950)||Date,Pulse|${DAY},60`, true],
  ['his birth date before his sex', `DOB: 02/03/1950  Sex: M||Date,Pulse|${DAY},60`, true],
  ['his birth date below its label', `Name,Date of birth|Bob Stone,1950-03-02||Date,Pulse|${DAY},60`, true],
  ['her birth date after her name', `"Patient: Mum, DOB: April 12, 1961"||Date,Pulse|${DAY},60`, false],
  ['her child’s birth in a title', `Baby's date of birth: 2024-03-01||Date,Pulse|${DAY},60`, false],
  [
    'his birth date in a sensor’s rows',
    `Timestamp,Event Type,Info,Glucose (mg/dL)|,DateOfBirth,1950-03-02,|${DAY}T08:00:00,EGV,,100`,
    true,
  ],
])('judges a table with %s', async (_, text, isStranger) => {
  const { people, records } = await reader.previewImport(file('a.csv', text.replaceAll('|', '\n')), UTC);
  expect([records, people.some(({ isTaken }) => !isTaken)]).toEqual([1, isStranger]);
});

it.each([
  ['a later row', 'a.csv', `Name,DOB,Date,Pulse|Bob Stone,,${DAY},60|Bob Stone,1950-03-02,2024-03-14,61`],
  ['a later table', 'a.csv', `Date,Pulse|${DAY},60||DOB,Date,Weight (kg)|1950-03-02,${DAY},80`],
  ['a member beside the list', 'a.json', `{"dateOfBirth":"1950-03-02","all":[{"date":"${DAY}","pulse":60}]}`],
  [
    'an object beside the list',
    'a.json',
    `{"patient":{"birthDate":"1950-03-02"},"readings":[{"date":"${DAY}","pulse":60}]}`,
  ],
])('refuses a stranger whose birth date is in %s', async (_, name, text) => {
  await expect(reader.import(file(name, text.replaceAll('|', '\n')), UTC)).rejects.toMatchObject({
    code: 'somebody-else',
  });
});

it.each([
  'id_child',
  'child_id',
  'Child',
  'id_patient',
  'id_user',
  'Baby name',
  'Client no',
  'Date of birth',
])('asks whose rows to take if "%s" tells people apart', async (heading) => {
  const [first, second] = heading === 'Date of birth' ? ['2019-01-05', '2021-06-07'] : ['7a1', '9c4'];
  const table = file('a.csv', `${heading},date,weight (kg)\n${first},${DAY},23.5\n${second},${DAY},14.6\n`);
  const { records, leftOut } = await reader.previewImport(table, UTC);
  expect([records, leftOut.find(({ code }) => code === 'person-missing')?.about?.choices]).toEqual([
    0,
    [first, second],
  ]);
  expect(await reader.previewImport(table, { ...UTC, people: [second] })).toMatchObject({ records: 1 });
});

it('leaves only the stranger’s table out of a folder', async () => {
  const his = `${tableOf(STRANGER).replace('4.2', '7.2')}\n,,${DAY},Sodium,120,mmol/L`;
  const tables = { 'hers.csv': tableOf(HER), 'his.csv': his };
  const files = Object.entries(tables).map(([path, text]) => ({ path, file: file(path, text) }));
  const chart = (await newPatient()).chart();
  await chart.import({ files }, UTC);
  expect((await chart.search({ type: 'Observation' })).entries).toMatchObject([
    { resource: { valueQuantity: { value: 4.2 } } },
  ]);
});

it.each(['csv', 'ecg'])('names the stranger of a %s in phr, and needs --about', async (format) => {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-strangers-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, 'a.csv'), await FILES[format](STRANGER).text());
  const client = await newPatient();
  let said = '';
  const phr = async (answers) => {
    const io = { out: (text) => (said += text), err() {}, cwd, signal: new AbortController().signal };
    const args = { options: new Options({}, cwd), positionals: ['a.csv'], io };
    return await importFilesAs(args, client, await listImportInputs(cwd, ['a.csv']), answers);
  };
  await expect(phr({})).rejects.toMatchObject({ code: 'somebody-else' });
  expect(said.replaceAll(/\s+/g, ' ')).toMatch(/Bob Stone, born .*1950.*--about "Bob Stone"/);
  expect(await phr({ people: ['Bob Stone'] })).toBe(0);
  expect((await client.chart().search({ type: 'Observation' })).entries).toHaveLength(1);
});
