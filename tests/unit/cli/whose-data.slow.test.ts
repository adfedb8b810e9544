/** One table of people, through every route by which somebody's data can reach a chart. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { Options } from '#cli';
import { toHex } from '#crypto';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import { Census } from '../../../servers/hl7/census.ts';
import { World } from '../../sim/lifetimes/world.ts';
import { firstRows } from '../../tier.ts';
import { openHospital } from '../sdk/support/hospital.ts';

const BORN = '1961-04-12';
const UTC = { zone: 'UTC' };

/** Reads "Given names/Family name/date of birth". Without the last part, she was born on `BORN`. */
function who(text: string) {
  const [given, family, birthDate = BORN] = text.split('/');
  return { given, family, birthDate };
}

/** The routes that store each kind. The others ask, hold or refuse. */
const APPS = ['table', 'JSON', 'table by a script'];
const SCRIPTS = ['FHIR by a script', 'CDA by a script'];
const FILES = ['FHIR', 'CDA', 'HL7', 'HL7 by a script'];
const SERVERS = ['feed', 'FHIR server', 'pull'];
const STORED_BY = {
  same: [...APPS, ...SCRIPTS, ...FILES, ...SERVERS],
  reordered: [...APPS, ...SCRIPTS, ...FILES],
  placeholder: APPS,
  alike: [],
  contradicted: [],
};

/** The kind, the patient, and the person whom the data names. */
const PEOPLE = [
  ['same', 'Maria/Rossi', 'Maria/Rossi'],
  ['contradicted', 'Maria/Rossi', 'Bob/Stone/1950-03-02'],
  ['contradicted', 'Maria/Rossi', 'Paolo/Rossi/'],
  ['contradicted', 'Maria/Rossi', 'Lucia/Rossi'],
  ['alike', 'Maria/Rossi', 'Maria/Bianchi'],
  ['reordered', 'Maria/Rossi', 'Мария/Росси'],
  ['alike', 'Jürgen/Müller', 'JUERGEN/MUELLER'],
  ['placeholder', 'Maria/Rossi', 'Maria/Rossi/1900-01-01'],
  ['alike', 'Anna Maria/Rossi', 'AM/Rossi'],
  ['contradicted', 'Maria/Rossi', 'Paolo/Rossi/0001-01-01'],
  ['same', 'Maria/Rossi', 'Maria Teresa/Rossi'],
  ['alike', 'Maria/Rossi', 'Maria/Rosso'],
  ['alike', 'Maria/Rossi', 'Maria/Bianchi/'],
  ['alike', 'Maria/Rossi', 'Maria Teresa/De Luca/'],
  ['alike', 'Søren/Holm', 'Soren/Holm'],
  ['alike', 'Sofia/Rossi', 'Sophia/Rossi'],
  ['alike', 'Elizabeth/Rossi', 'Beth/Rossi'],
  ['alike', 'Alexandra/Rossi', 'Alex/Rossi/'],
  ['contradicted', 'Robert/Stone', 'Bob/Stone'],
  ['contradicted', 'Maria/Rossi', 'Bob/Stone'],
  ['contradicted', 'Maria/Rossi', 'Bob/Stone/'],
  ['contradicted', 'Maria/Rossi', 'Maria/Rossi/1988-09-23'],
  ['contradicted', 'Maria/Rossi', 'Paolo M./Rossi/'],
  ['contradicted', 'Maria/Rossi', 'Mario/Rossi'],
  ['contradicted', 'Paula/Rossi', 'Paul/Rossi'],
  ['contradicted', 'Maria Teresa/Rossi', 'Maria Lucia/Rossi'],
  ['contradicted', 'Twin I/Rossi', 'Twin II/Rossi'],
  ['contradicted', '明/李', '明华/李'],
];

const world = await World.open();
const cwd = mkdtempSync(join(tmpdir(), 'phr-people-'));
afterAll(() => {
  world[Symbol.dispose]();
  rmSync(cwd, { recursive: true });
});
const gp = await world.as('gp');
const enrol = async (profile) =>
  (await gp.cards.enrol({ profile, team: await world.team('practice'), emergency: false })).patient;

const patientOf = ({ given, family, birthDate }) => ({
  resourceType: 'Patient',
  id: 'p',
  name: [{ given: given.split(' '), family }],
  ...(birthDate && { birthDate }),
});
const pulse = (value: number) => ({
  resourceType: 'Observation',
  id: `o${value}`,
  status: 'final',
  subject: { reference: 'Patient/p' },
  code: { text: 'Pulse' },
  valueQuantity: { value },
});
const digits = (date: string) => date.replaceAll('-', '');
const pid = ({ given, family, birthDate }) =>
  `PID|1||77^^^EAST^MR||${family}^${given.replace(' ', '^')}||${digits(birthDate)}`;
const order = (value: number) => [
  `OBR|1||A${value}|K|||20240412101500`,
  `OBX|1|NM|K^Test||${value}|mmol/L|||||F`,
];

/** Each file has a value of its own, so that no import finds it stored already. */
const FORMATS = {
  table: ({ given, family, birthDate }, value) => [
    'csv',
    `Surname;First name;DOB;Date;Pulse\n${family};${given};${birthDate};2024-03-13;${value}\n`,
  ],
  JSON: ({ given, family, birthDate }, value) => [
    'json',
    JSON.stringify({
      user: { firstName: given, lastName: family, dob: birthDate },
      readings: [{ date: '2024-03-13', pulse: value }],
    }),
  ],
  FHIR: (person, value) => [
    'json',
    JSON.stringify({
      resourceType: 'Bundle',
      type: 'collection',
      entry: [patientOf(person), pulse(value)].map((resource) => ({ resource })),
    }),
  ],
  CDA: ({ given, family, birthDate }, value) => [
    'xml',
    `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Letter ${value}</title><effectiveTime value="20240313"/><recordTarget><patientRole><patient><name><given>${given}</given><family>${family}</family></name>${birthDate && `<birthTime value="${digits(birthDate)}"/>`}</patient></patientRole></recordTarget><component><nonXMLBody><text>Seen.</text></nonXMLBody></component></ClinicalDocument>`,
  ],
  HL7: (person, value) => [
    'hl7',
    [`MSH|^~\\&|LAB|WEST|||20240412120000+0000||ORU^R01|${value}|P|2.5.1`, pid(person), ...order(value)].join(
      '\r',
    ),
  ],
};

/** Runs `phr import --json` on a patient's folder, as `nightly-import.sh` does. */
async function nightly(patient: Uint8Array, folder: string, files: object, answers = {}) {
  mkdirSync(join(cwd, folder), { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, folder, name), text);
  let [uploaded, err] = [0, ''];
  const io = {
    out: (line) => (uploaded += JSON.parse(line).uploaded),
    err: (text) => (err += text),
    cwd,
    signal: new AbortController().signal,
  };
  const options = new Options({ json: true, patient: toHex(patient) }, cwd);
  const inputs = await listImportInputs(cwd, [folder]);
  const exit = await importFilesAs({ options, positionals: [folder], io }, gp, inputs, {
    ...UTC,
    ...answers,
  }).catch(({ code }) => code);
  return { exit, uploaded, err };
}

const ifRefused = (error) => {
  if (error.code !== 'somebody-else' && !/the message is held/.test(error.message)) throw error;
};

it.each(firstRows(PEOPLE, 10))('%s: %s gets data about %s', async (kind, her, named) => {
  const [patient, person] = [await enrol(who(her)), who(named)];
  const chart = gp.chart({ patient });
  let value = 60;
  const fileOf = (format: string) => {
    const [extension, text] = FORMATS[format](person, (value += 1));
    return new File([text], `a.${extension}`);
  };
  const bySdk = (format: string) => () => chart.import(fileOf(format), UTC).catch(ifRefused);
  const byScript = (format: string) => async () => {
    const file = fileOf(format);
    await nightly(patient, `${toHex(patient)}-${value}`, { [file.name]: await file.text() });
  };
  // Each patient has a number of her own, because one server serves them all.
  const number = toHex(patient).slice(0, 12);
  await using hospital = await openHospital(gp, patient, number);
  const sent = { ...patientOf(person), identifier: [{ system: 'urn:mrn', value: number }] };
  const { id: _, ...anonymous } = sent;
  const routes = {
    feed: () =>
      hospital
        .send('ORU^R01', '2024-04-12T12:00:00', pid(person).replace('77', number), ...order(1))
        .catch(ifRefused),
    'FHIR server': () =>
      hospital.transaction(
        {
          fullUrl: 'urn:uuid:p',
          resource: anonymous,
          request: { method: 'POST', url: 'Patient', ifNoneExist: `identifier=urn:mrn|${number}` },
        },
        {
          resource: { ...pulse(2), subject: { reference: 'urn:uuid:p' } },
          request: { method: 'POST', url: 'Observation' },
        },
      ),
    pull: () => hospital.pull([pulse(3)], [], { about: sent }),
    ...Object.fromEntries(Object.keys(FORMATS).map((format) => [format, bySdk(format)])),
    ...Object.fromEntries(
      ['HL7', 'table', 'FHIR', 'CDA'].map((format) => [`${format} by a script`, byScript(format)]),
    ),
  };
  const count = async () =>
    (await chart.records.find({ anyOf: ['type:Observation', 'type:DocumentReference'] }, {})).hits.length;
  const stored: string[] = [];
  let before = 0;
  for (const [route, send] of Object.entries(routes)) {
    await send();
    const after = await count();
    if (after > before) stored.push(route);
    before = after;
  }
  expect(stored.toSorted()).toEqual(STORED_BY[kind].toSorted());
});

/** The feed holds a message for staff if it may be about a patient in care, and otherwise parks it. */
it.each([
  ["Sean/O'Brien/1958", 'SEAN/OBRIEN/1958', true],
  ['Jürgen/Müller/1958', 'JUERGEN/MUELLER/1958-05-06', true],
  ['Maria/De Luca/1958', 'Maria/Deluca/1958', true],
  ['Sofia/Rossi', 'Sophia/Rossi', true],
  ['فاطمة/حسن/1955', 'Fatima/Hassan/1955', true],
  ['فاطمة/حسن/1955', 'Fatima/Hassan/1955-01-01', true],
  ['فاطمة/حسن/1955', 'Bob/Stone/1955-05-06', false],
  ["Sean/O'Brien/1958", 'Sean/Stone/1958', false],
  ['Maria/Rossi', 'Lucia/Rossi', false],
])('without a known number, %s may be %s: %s', async (her, named, isHeld) => {
  const census = new Census(['urn:mrn'], {});
  const chart = { byKey: new Map([['Patient/a', { resource: patientOf(who(her)) }]]), isComplete: true };
  const records = {
    census: async () => new Map([['a', chart]]),
    repository: { account: {} },
  };
  await census.refresh(records, () => undefined);
  const sent = { ...patientOf(who(named)), identifier: [{ system: 'urn:mrn', value: '77' }] };
  expect(census.resembles(sent)).toBe(isHeld);
});

it.each([
  ['FHIR', 'Bob/Stone/1950-03-02', 'Maria/Rossi'],
  ['table', 'Paolo/Rossi/', 'Maria/Rossi'],
])(
  'names a misfiled %s about %s on two nights, and imports the files about %s',
  async (format, his, hers) => {
    const patient = await enrol(who('Maria/Rossi'));
    const [extension, misfiled] = FORMATS[format](who(his), 150);
    const folder = toHex(patient);
    const files = {
      [`a.${extension}`]: misfiled.replaceAll(/(?<=Patient\/|"id":")p/g, 'q'),
      'b.json': FORMATS.FHIR(who(hers), 61)[1],
      'c.csv': 'Date,Pulse\n2024-03-13,62\n',
    };
    const first = await nightly(patient, folder, files);
    const second = await nightly(patient, folder, { 'd.csv': 'Date,Pulse\n2024-03-14,63\n' });
    const refusal = {
      err: expect.stringMatching(new RegExp(`${folder}/a\\.${extension} was not imported.*--about`)),
    };
    expect([first, second]).toMatchObject([
      { ...refusal, uploaded: 3 },
      { ...refusal, uploaded: 1 },
    ]);
    const { entries } = await gp.chart({ patient }).search({ type: 'Observation' });
    expect(entries.map(({ resource }) => resource.valueQuantity.value).toSorted((a, b) => a - b)).toEqual([
      61, 62, 63,
    ]);
  },
);

it('names a folder’s only file if it refuses it, and stores it with --about', async () => {
  const patient = await enrol(who('Robert/Stone'));
  const files = { 'a.json': FORMATS.FHIR(who('Bob/Stone'), 61)[1] };
  expect(await nightly(patient, 'stone', files)).toMatchObject({
    uploaded: 0,
    err: expect.stringMatching(/stone\/a\.json was not imported.*--about/),
  });
  expect(await nightly(patient, 'stone', files, { people: ['p'] })).toMatchObject({ exit: 0, uploaded: 2 });
});

it('fails a night on which a name that may be hers is left out, and imports the other files', async () => {
  const patient = await enrol(who('Maria/Rossi'));
  const files = {
    'a.csv': FORMATS.table(who('Maria/Bianchi'), 60)[1],
    'b.json': FORMATS.FHIR(who('Maria/Rossi'), 61)[1],
  };
  expect(await nightly(patient, 'bianchi', files)).toMatchObject({
    exit: 1,
    uploaded: 2,
    err: expect.stringContaining('bianchi/a.csv'),
  });
});
