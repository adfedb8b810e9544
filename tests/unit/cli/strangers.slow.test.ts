/** Every format that names a person refuses a stranger. The pages call `previewImport` and `import`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zipSync } from 'fflate';
import { expect, it, onTestFinished } from 'vitest';
import { Options } from '#cli';
import { utf8 } from '#crypto';
import { IMPORT_FORMATS, withAnswer, type ImportFormat } from '#client/clinical';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import { formatOpenQuestions } from '../../../cli/commands/import/questions.ts';
import { workbook } from '../clinical/import/workbook-inputs.ts';
import { openClinic, registerAndApprove } from '../sdk/support/clinic.ts';

const HER = { given: 'Maria', family: 'Rossi', birthDate: '1961-04-12' };
const STRANGER = { given: 'Bob', family: 'Stone', birthDate: '1950-03-02' };
const DAY = '2024-03-13';
const UTC = { zone: 'UTC' };

const { network } = await openClinic();
let patients = 0;
const newPatient = (birthDate = HER.birthDate) =>
  registerAndApprove(network, `rossi ${(patients += 1)}`, 'patient', 0, { ...HER, birthDate });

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
  json: ({ given, family, birthDate }) =>
    file('a.json', JSON.stringify([{ firstName: given, lastName: family, birthDate, date: DAY, pulse: 60 }])),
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

const byYear = (await newPatient('1961')).chart();
/** These formats have no name, so a year is all that can be compared. */
const NAMELESS = ['apple-health', 'zip'];

it.each(Object.keys(FILES))('tells a patient with only a year of birth from others in %s', async (format) => {
  const isTaken = async (person) =>
    (await byYear.previewImport(FILES[format](person), UTC)).people.every((one) => one.isTaken);
  const born = { birthDate: '1961-07-21' };
  const peers = [STRANGER, { ...HER, given: 'Bob' }, { ...HER, family: 'Stone' }];
  expect([await isTaken(HER), await isTaken({ ...HER, birthDate: '1950-04-12' })]).toEqual([true, false]);
  for (const peer of NAMELESS.includes(format) ? [] : peers)
    await expect(byYear.import(FILES[format]({ ...peer, ...born }), UTC)).rejects.toMatchObject({
      code: 'somebody-else',
    });
});

it.each([
  [`Patient: Bob Stone  DOB: 21/07/1961||Date,Pulse|${DAY},60`, true],
  [`Patient ID,Patient name,DOB,Date,Pulse|P17,Bob Stone,1961-07-21,${DAY},60`, true],
  [`Patient ID,Patient name,DOB,Date,Pulse|P17,"ROSSI, MARIA",1961-07-21,${DAY},60`, false],
  [`Name: Maria Rossi (born 21 July 1961)|User: nurse||Date,Pulse|${DAY},60`, false],
  [`Patient: Bob Stone|Date of birth: 21/07/1961||Date,Pulse|${DAY},60`, true],
  [`Name,Date of birth|Bob Stone,1961-07-21||Date,Pulse|${DAY},60`, true],
  [`Date,Pulse|${DAY},60||Patient: Bob Stone  DOB: 21/07/1961`, true],
  [`Date,Pulse|${DAY},60||Patient: Maria Rossi  DOB: 21/07/1961`, false],
  [`Patient ID,DOB,Date,Pulse|P17,1961-07-21,${DAY},60`, false],
  [`User,DOB,Date,Pulse|Maria,1961-07-21,${DAY},60`, false],
])('needs the name beside her year of birth in %s', async (text, isAsked) => {
  const { people } = await byYear.previewImport(file('a.csv', text.replaceAll('|', '\n')), UTC);
  expect(people.some(({ isTaken }) => !isTaken)).toBe(isAsked);
});

it('does not let 1 January, which may stand for a year, vouch for another full name', async () => {
  const chart = (await newPatient('1961-01-01')).chart();
  const peopleIn = async (person) =>
    (await chart.previewImport(FILES.csv({ ...person, birthDate: '1961-01-01' }), UTC)).people;
  expect(await peopleIn(STRANGER)).toMatchObject([{ isUnsure: true, isTaken: false }]);
  expect((await peopleIn(HER)).every(({ isTaken }) => isTaken)).toBe(true);
});

it('chooses the person of a JSON file by name or by date of birth, unless two share the date', async () => {
  const chart = (await newPatient()).chart();
  const { birthDate: dob } = STRANGER;
  const json = (pulse: number) =>
    file('a.json', JSON.stringify({ name: 'Bob', dob, all: [{ date: DAY, pulse }] }));
  const twins = file('a.csv', `Name,DOB,Date,Pulse\nBob,${dob},${DAY},70\nTom,${dob},${DAY},71`);
  const stored = async (input: File, chosen: string) =>
    (await chart.import(input, { ...UTC, people: [chosen] })).stored;
  expect([await stored(json(60), dob), await stored(json(61), 'Bob')]).toEqual([1, 1]);
  expect([await stored(twins, dob), await stored(twins, 'Bob')]).toEqual([0, 1]);
});

const reader = (await newPatient()).chart();

const { birthDate: HIS_BIRTH } = STRANGER;
it.each([
  [{ personalInfo: { dateOfBirth: HIS_BIRTH } }, true],
  [{ export: { account: { dob: HIS_BIRTH } } }, true],
  [{ ownerBirthDate: HIS_BIRTH }, true],
  [{ profile: { dob: { year: 1950, month: 3, day: 2 } } }, true],
  [{ profile: { dob: { year: 1961, month: 4, day: 12 } } }, false],
  [{ birthDate: { value: HIS_BIRTH } }, true],
  [{ profile: { dob: '1961', name: { first: 'Bob', last: 'Stone' } } }, true],
  [{ profile: { dob: '1961', name: { first: 'Maria', last: 'Rossi' } } }, false],
  [{ users: [{ birthday: HIS_BIRTH }] }, true],
  [{ dob: '0000-00-00', profile: { dob: HIS_BIRTH } }, true],
  [{ personalInfo: { firstName: 'Bob', lastName: 'Stone' } }, true],
  [{ personalInfo: { dateOfBirth: HER.birthDate } }, false],
  [{ mother: { dateOfBirth: HIS_BIRTH } }, false],
  [{ doctor: { dob: HIS_BIRTH }, patient: { dob: HER.birthDate } }, false],
  [{ doctor: { firstName: 'Bob', lastName: 'Stone' } }, false],
  [{ birthWeight: 1950 }, false],
  ...[Date.UTC(1950, 2, 2), Date.UTC(1988, 8, 23) / 1000, '23091988', '/Date(590976000000)/'].map((dob) => [
    { dob },
    true,
  ]),
  ...[Date.UTC(1961, 3, 11, 23), Date.UTC(1961, 3, 12) / 1000, '12041961'].map((dob) => [{ dob }, false]),
  ...[
    '0001-01-01',
    '0001-01-01T00:00:00',
    '1/1/0001 12:00:00 AM',
    '01.01.0001',
    '00010101',
    '/Date(-62135596800000)/',
    0,
  ].map((dob) => [{ dob }, false]),
  [{ dob: '12 kwietnia 1961' }, false],
  [{ dob: { seconds: Date.UTC(1961, 3, 12) / 1000, nanoseconds: 123_000_000 } }, false],
  [{ baby: { birthDate: '2023-12-01' } }, true],
  [{ user: { name: 'Maria Rossi' }, baby: { birthDate: '2023-12-01' } }, false],
  [{ user: { dob: HER.birthDate }, spouse: { name: 'Paolo Rossi', dob: HIS_BIRTH } }, false],
  [{ user: { dob: HER.birthDate }, patient: { dob: HIS_BIRTH } }, true],
  [{ user: { dob: HER.birthDate }, dependent: { dob: HIS_BIRTH } }, true],
  [{ user: { dob: HER.birthDate }, child: { dob: '2019-01-05' } }, true],
  [{ user: { dob: HER.birthDate }, profile: { dob: '12/04/1961' } }, false],
  [{ user: { name: 'Paolo Rossi', dob: HIS_BIRTH }, patient: { dob: HER.birthDate } }, false],
  [{ user: { name: 'Paolo Rossi' }, patient: { name: 'Maria Rossi' } }, false],
])('judges readings below %j', async (above, isStranger) => {
  const json = file('a.json', JSON.stringify({ ...above, weights: [{ date: DAY, weight_kg: 80 }] }));
  const { people, records } = await reader.previewImport(json, UTC);
  expect([records, people.some(({ isTaken }) => !isTaken)]).toEqual([1, isStranger]);
});

/** Previews a file with its doubted columns and lines ignored, which must hide no stranger. */
async function previewIgnoring(input: File) {
  const { questions } = await reader.previewImport(input, UTC);
  const doubts = questions.filter(({ answer }) => answer === 'columns' || answer === 'lines');
  return await reader.previewImport(
    input,
    doubts.reduce((answers, one) => withAnswer(answers, one, 'ignore'), UTC),
  );
}

it('names the other person of a carer’s export, and takes it once he is chosen', async () => {
  const chart = (await newPatient()).chart();
  const [user, caredFor] = [HER, STRANGER].map((one) => ({ name: nameOf(one), dob: one.birthDate }));
  const json = file('a.json', JSON.stringify({ user, caredFor, weights: [{ date: DAY, weight_kg: 80 }] }));
  expect((await chart.previewImport(json, UTC)).people).toMatchObject([
    { name: 'Bob Stone', isTaken: false },
  ]);
  expect(await chart.import(json, { ...UTC, people: ['Bob Stone'] })).toMatchObject({ stored: 1 });
});

it.each([
  [{ user: { name: 'Bob Stone', dob: HIS_BIRTH } }, true],
  [{ account: { dob: HIS_BIRTH } }, true],
  [{ user: { firstName: 'Paolo', lastName: 'Rossi' } }, true],
  [{ user: { name: 'Maria Rossi', dob: HER.birthDate } }, false],
  [{ mother: { dob: HIS_BIRTH } }, false],
  ...['Lucia', 'Maria'].flatMap((first) =>
    [
      { owner: { name: `${first} Rossi`, dob: HER.birthDate } },
      { profile: { name: `${first} Rossi` } },
      { user: { fullName: `${first} Rossi` } },
      { subject: { name: { first, last: 'Rossi' } } },
    ].map((inside) => [inside, first !== HER.given]),
  ),
  [{ name: 'Morning', user: { name: 'Lucia Rossi' } }, true],
  [{ User: 'Bob Stone', 'Patient name': 'Lucia Rossi' }, true],
  // Every name must be hers, and any word may be a name.
  [{ name: 'Morning', user: { name: 'Maria Rossi' } }, true],
  [{ User: 'Bob Stone', 'Patient name': 'Maria Rossi' }, true],
  [{ patient: { name: { given: ['Maria'], family: 'Rossi' } } }, false],
  [{ 'Profile name': 'Morning round', 'Birth year': '1961' }, false],
  [{ profile: { name: 'Default' }, birthYear: 1961 }, true],
])('judges readings that each have %j', async (inside, isStranger) => {
  const json = file('a.json', JSON.stringify([{ ...inside, date: DAY, weight_kg: 80 }]));
  const { people, records } = await previewIgnoring(json);
  expect([records, people.some(({ isTaken }) => !isTaken)]).toEqual([1, isStranger]);
});

it.each([
  [{ firstName: 'Bob', lastName: 'Stone' }, ['Bob Stone']],
  [{ user: { name: 'Bob Stone', dob: HIS_BIRTH } }, ['Bob Stone']],
  [{ user: { name: 'Maria Rossi', dob: '1961' } }, ['Maria Rossi']],
])('prefers %j to the account that owns each reading', async (above, strangers) => {
  const weights = [{ owner: { name: 'Home account' }, date: DAY, weight_kg: 80 }];
  const { people } = await reader.previewImport(file('a.json', JSON.stringify({ ...above, weights })), UTC);
  expect(people.filter(({ isTaken }) => !isTaken).map(({ id }) => id)).toEqual(strangers);
});

it.each([
  [{ name: 'Bob Stone' }, ['Bob Stone']],
  [{ personalInfo: { fullName: 'Bob Stone' } }, ['Bob Stone']],
  [{ profile: { name: 'Bob Stone', dob: HIS_BIRTH } }, ['Bob Stone']],
  [{ device: { name: 'Bathroom scale' } }, []],
])('shows the name in %j', async (above, names) => {
  const json = file('a.json', JSON.stringify({ ...above, weights: [{ date: DAY, weight_kg: 80 }] }));
  expect((await reader.previewImport(json, UTC)).people.map(({ name }) => name)).toEqual(names);
});

it.each([
  ['a nickname', `User,Date,Pulse|Papa,${DAY},60`, true],
  ['the name of a device’s user', `Name,Date,Pulse|Default User,${DAY},60`, true],
  ['her birth date under another name', `Name,DOB,Date,Pulse|Grandma,12/04/1961,${DAY},60`, true],
  ['her birth date, month first', `DOB (mm/dd/yy),Date,Pulse|4/12/61,${DAY},60`, false],
  ['her birth date without a century', `Born,Date,Pulse|12-Apr-61,${DAY},60`, false],
  ['her year of birth', `Birth year,Date,Pulse|1961,${DAY},60`, false],
  ['a placeholder', `DOB,Date,Pulse|1900-01-01,${DAY},60`, false],
  ['the birth of her child', `Baby's date of birth,Date,Pulse|2024-03-01,${DAY},60`, false],
  ['her earlier family name', `First name,Last name,Date,Pulse|Maria,Bianchi,${DAY},60`, true],
  ['her husband in one column', `Patient name,Date,Pulse|Paolo Rossi,${DAY},60`, true],
  ['her husband in a title', `Patient: Paolo Rossi||Date,Pulse|${DAY},60`, true],
  [
    'her husband in the patient’s columns',
    `Patient first name,Patient last name,Date,Pulse|Paolo,Rossi,${DAY},60`,
    true,
  ],
  ['her twin in one column', `Name,DOB,Date,Pulse|"Rossi, Lucia",1961-04-12,${DAY},60`, true],
  ...['Paolo_Rossi', 'paolo.rossi', 'Paolo Rossi (123)', 'ROSSI PAOLO [MRN 123]'].flatMap((name) => [
    [name, `Name,Date,Pulse|${name},${DAY},60`, true],
    [`${name} with her name`, `Name,Date,Pulse|${name.replace(/paolo/i, 'maria')},${DAY},60`, false],
  ]),
  ['a numbered user', `Name,Birth year,Date,Pulse|Default User (1),1961,${DAY},60`, true],
  ...['Mrs Rossi', 'Sig.ra Rossi', 'Frau M. Rossi', 'ROSSI MARIA', 'Nonna Maria'].map((name) => [
    name,
    `Name,Date,Pulse|${name},${DAY},60`,
    name !== 'ROSSI MARIA',
  ]),
  ['her married name of two words', `First name,Last name,Date,Pulse|Maria,De Luca,${DAY},60`, true],
  [
    'the name of a nurse',
    `Patient,User first name,User last name,Date,Pulse|Maria,Bob,Stone,${DAY},60`,
    true,
  ],
  ['a subscriber’s birth date', `Subscriber DOB,Date,Pulse|1950-03-02,${DAY},60`, false],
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
  ['her birth date after her name', `"Patient: Mum, DOB: April 12, 1961"||Date,Pulse|${DAY},60`, true],
  ['his month of birth', `DOB,Date,Pulse|1950-03,${DAY},60`, true],
  ['her month of birth', `DOB,Date,Pulse|1961-04,${DAY},60`, false],
  ['his birth date as a serial number', `DOB,Date,Pulse|18324,${DAY},60`, true],
  ['her birth date as a serial number', `DOB,Date,Pulse|22383,${DAY},60`, false],
  ['her birth date as five digits', `DOB,Date,Pulse|41261,${DAY},60`, false],
  ['her birth date as five digits, day first', `DOB,Date,Pulse|12461,${DAY},60`, false],
  ['his birth date in a footer', `Date,Pulse|${DAY},60||Patient: Bob Stone  DOB: 02/03/1950`, true],
  ['his birth date in the last cells', `Date,Pulse|${DAY},60|Date of birth,1950-03-02`, true],
  ['his birth date below a report', `Collected: ${DAY}|Test,Result|Sodium,140||DOB: 02/03/1950`, true],
  ['her birth date in a footer', `Date,Pulse|${DAY},60||DOB: 12/04/1961`, false],
  ['a birth in a reading’s note', `Date,Pulse,Note|${DAY},60,Born 1 March 2024`, false],
  ['her child’s birth in a title', `Baby's date of birth: 2024-03-01||Date,Pulse|${DAY},60`, false],
  [
    'his birth date in a sensor’s rows',
    `Timestamp,Event Type,Info,Glucose (mg/dL)|,DateOfBirth,1950-03-02,|${DAY}T08:00:00,EGV,,100`,
    true,
  ],
])('judges a table with %s', async (_, text, isStranger) => {
  const { people, records } = await previewIgnoring(file('a.csv', text.replaceAll('|', '\n')));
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
  'user_code',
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

it.each([
  [[STRANGER], true],
  [[HER], false],
  [[HER, STRANGER], true],
])('compares the cover sheet of %j', async (named, isStranger) => {
  const Cover = named.map(({ birthDate }) => ['Date of birth', birthDate]);
  const Pulse = [
    ['Date', 'Pulse'],
    [DAY, '60'],
  ];
  for (const sheets of [
    { Cover, Pulse },
    { Pulse, Cover },
  ]) {
    const { people, records } = await reader.previewImport(file('a.xlsx', workbook(sheets)), UTC);
    expect([records, people.some(({ isTaken }) => !isTaken)]).toEqual([1, isStranger]);
  }
});

it('finds a stranger beside a later list', async () => {
  const text = `{"pulse":[{"date":"${DAY}","pulse":60}],"more":{"dob":"1950-03-02","steps":[{"date":"${DAY}","steps":900}]}}`;
  await expect(reader.import(file('a.json', text), UTC)).rejects.toMatchObject({ code: 'table-unclear' });
  expect((await previewIgnoring(file('a.json', text))).people).toMatchObject([{ isTaken: false }]);
});

const rowsOn = (text: string) =>
  file('a.csv', text.replaceAll('|', '\n').replaceAll(/@(\d)/g, '2024-0$1-13'));

it.each([
  ['asks', 'Kid,Date,Weight (kg)|Anna,@1,23.5|Ben,@1,14.6'],
  ['asks', 'Date,Age,Height (cm),Zq|@1,7,121,1|@1,3,96,2|@9,8,124,1|@9,4,101,2'],
  ['asks', 'Kid,Date,Weight (kg)|Anna,@1,23.5|Anna,@3,24|Ben,@2,14.6|Ben,@4,15'],
  ['asks', 'Kid,Date,Measure,Value,Unit|Anna,@1,Weight,23.5,kg|Anna,@1,Height,121,cm|Ben,@1,Weight,14.6,kg'],
  ['asks', 'Kid,Date,Weight (kg)|Anna,@1,23.5|Ben,@1,14.6|Cleo,@1,14.6|Dan,@1,14.2'],
  ['asks', 'Kid,Date,Pulse|Anna,@1,80|Ben,@1,99', { Kid: 'person' }],
  ['asks', 'Slot,Date,Weight (kg)|1,@1,62|2,@1,95|1,@2,62.2|2,@2,95.1|,@3,62.1'],
  ['asks', 'Zq,Date,Weight (kg)|F,@1,62|M,@1,95'],
  ['asks', 'Kid,Date,Pulse|Anna,@1,80|Ben,@1,99'],
  ['asks', 'Wearer,Date,Pulse|Anna,@1,80|Ben,@1,99'],
  ['asks', 'Wearer,Date,Pulse|Anna,@1,80|Ben,@1,99|,@2,81'],
  ['asks', 'Zq,Date,Weight (kg)|,@1,75|Holiday,@1,57|,@2,75'],
  ['asks', 'Twin,Date,Weight (kg)|Anna,@1,14.1|Ben,@1,14.6'],
  ['reads', 'Date,Temperature (degrees C)|@1,38.5'],
  ['reads', 'Date,temp_degrees_f|@1,101'],
  ['reads', 'Arm,Date,Blood pressure|Left,@1,120/80|Right,@1,150/95'],
  ['reads', 'When,Date,Weight (kg)|Before,@1,74|After,@1,70.5'],
  ['asks', 'Nurse,Date,Pulse|Anna,@1,80|Ben,@2,99'],
  ['asks', 'Place,Date,Weight (kg)|Clinic,@1,3.2|Nursery,@2,4.4|Clinic,@4,6.3|Nursery,@9,8.9'],
  ['asks', 'Phase,Date,Weight (kg)|Start,@1,120|Finish,@9,85'],
  ['asks', 'Scale,Date,Weight|a,@1,75 kg|b,@1,165 lb'],
  ['asks', 'Scale,Date,Weight,Unit|a,@1,75,kg|b,@1,165,lb'],
  ['reads', 'Row,Date,Weight (kg)|1,@1,75|2,@2,74|3,@3,75'],
  ['asks', 'Row,Date,Weight (kg)|1,@1,75|2,@2,57|3,@3,75'],
  ['asks', 'Row,Date,Weight (kg)|1,@1,75|2,@1,57'],
  ['reads', 'Date,Weight (kg),Fat %|@1,75,21.5|@1,57,20.9'],
  ['asks', 'Scale,Date,Weight (kg)|a,@1,75|a,@2,75|b,@3,57|a,@4,75|b,@5,75|a,@6,75|b,@7,75'],
])('%s for %s', async (expected, text, columns = {}) => {
  const { records, questions } = await reader.previewImport(rowsOn(text), { ...UTC, columns });
  expect([questions.length > 0, records === 0]).toEqual([expected === 'asks', expected === 'asks']);
});

it('takes one child from every table with her column', async () => {
  const table = rowsOn('Kid,Date,Weight (kg)|Anna,@1,23.5|Ben,@1,14.6||Kid,Date,Pulse|Anna,@2,80|Ben,@3,99');
  expect(
    await reader.previewImport(table, { ...UTC, columns: { Kid: 'person' }, people: ['Ben'] }),
  ).toMatchObject({ records: 2 });
});

it('shows its advice on a column in the text of a dry run', async () => {
  const table = file(
    'a.csv',
    'ID,TimeStamp,BloodPressure\n1,21/11/2024 07:30,124/78\n1,22/11/2024 07:50,182/104\n',
  );
  expect(formatOpenQuestions('a.csv', await reader.previewImport(table, UTC), 200)).toContain(
    '--column "TimeStamp=time"',
  );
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
