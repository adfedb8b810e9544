/** What a folder says where a copy's meaning lies in another record: the patient's name, a drug, and a merge. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex, wrapRoot } from '#crypto';
import { emptyProfile, resourceRecord, writeOwnerOnce } from '#client/sdk';
import { collectInto } from '../../../cli/commands/archive/collect.ts';
import { ArchiveFolder } from '../../../cli/commands/archive/folder.ts';
import { releasedClientOf, unpackReleasedPhr } from '../../support/released-programs.ts';
import { until } from '../../until.ts';
import { everyNth } from '../../tier.ts';
import { finding, openHospital } from '../sdk/support/archive.ts';
import { serveNode } from '../servers/fhir/serve-node.ts';
import { filesIn, textIn } from './archive-files.ts';
import { runExportIn } from './run-export.ts';
import { validationErrors } from './outside-reader.ts';
import { eraseAccount, eraseEntry } from '../sdk/support/erasure.ts';

const hospital = await openHospital();
const { network, gp, fresh } = hospital;
const scratch = mkdtempSync(join(tmpdir(), 'phr-archive-pages-'));
afterAll(() => rmSync(scratch, { recursive: true }));

async function openArchive(name: string) {
  const { clerk, archive } = await hospital.openOffice();
  const path = join(scratch, name);
  const fileOf = (patient, file: string) => textIn(join(path, 'patients', toHex(patient), file));
  return {
    ...(await hospital.openWard(archive)),
    clerk,
    id: archive.id,
    path,
    async collect() {
      using folder = new ArchiveFolder(path, toHex(archive.id));
      return await collectInto({ client: clerk, archive: archive.id, folder });
    },
    page: (patient) => fileOf(patient, 'index.html'),
    bundle: (patient) => JSON.parse(fileOf(patient, 'fhir.json')),
  };
}
const ward = await openArchive('ward');

const person = (given: string, family: string, birthDate: string) => ({
  resourceType: 'Patient',
  id: given,
  name: [{ family, given: [given] }],
  birthDate,
});
const OVE = person('Ove', 'Strand', '1951-03-14');
const BOB = person('Bob', 'Stone', '1980-01-02');
const order = (patient, drug: object) => ({
  resourceType: 'MedicationRequest',
  id: crypto.randomUUID(),
  status: 'active',
  intent: 'order',
  subject: { reference: `Patient/${toHex(patient)}` },
  dosageInstruction: [{ text: '1 daily' }],
  ...drug,
});
const WARFARIN = { medicationCodeableConcept: { text: 'Warfarin' } };
const first = async (chart, type: string) => (await chart.search({ type })).entries[0];

/** Ove, whose chart has no account record. */
async function admitOve({ team } = ward) {
  const self = await hospital.join('patient', 0, {
    given: 'Ove',
    family: 'Strand',
    birthDate: OVE.birthDate,
  } as never);
  const patient = self.keys.id;
  await self.carePeriods.open({ patient, team });
  return { self, patient };
}

it.each(['America/Los_Angeles', 'Pacific/Kiritimati'])('keeps a day a day in %s', async (zone) => {
  vi.stubEnv('TZ', zone);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { self, patient } = await admitOve();
  await ward.lead.chart({ patient }).import(new File(['Date,Weight (kg)\n2025-01-04,73.3\n'], 'diary.csv'));
  await ward.collect();
  const outputs = { page: ward.page(patient), archive: JSON.stringify(ward.bundle(patient)) };
  for (const format of ['bundle', 'ndjson', 'ips'] as const) {
    const pieces = [];
    const write = (bytes) => void pieces.push(bytes.slice());
    await runExportIn(scratch, { client: self, patient, format, write, timeMs: Date.now(), options: {} });
    outputs[format] = Buffer.concat(pieces).toString();
  }
  for (const [name, text] of Object.entries(outputs)) {
    const dates = text.match(/2025-01-\d\d(T\d\d)?|\d\d-Jan-2025( \d\d:)?/g) ?? ['none'];
    expect(
      dates.filter((date) => !['2025-01-04', '04-Jan-2025'].includes(date)),
      name,
    ).toEqual([]);
  }
});

describe('the name on a page', () => {
  const importAnyway = async (chart, content) =>
    await chart.import(content, { people: (await chart.previewImport(content)).people.map(({ id }) => id) });
  const asOwnProgram = async ({ self }) => {
    await self.createResource(OVE);
    await self.createResource({ ...finding('Gout'), subject: { reference: 'Patient/Ove' } });
  };
  it.each(
    everyNth(2, [
      ['a Patient that she imported', ({ self }) => self.chart().import(OVE), 'STRAND'],
      [
        'a Patient that a doctor imported',
        ({ patient }) => ward.lead.chart({ patient }).import(OVE),
        'STRAND',
      ],
      ['a Patient whom her entries are about', asOwnProgram, 'STRAND'],
      [
        'her Patient, and a newer one of a stranger',
        async ({ self }) => void (await self.chart().import(OVE), await self.createResource(BOB)),
        'STRAND',
      ],
      ['only a stranger’s Patient', ({ self }) => self.createResource(BOB), 'Name not known'],
      ['a stranger’s import', ({ self }) => importAnyway(self.chart(), BOB), 'STRAND'],
      [
        'details that she has erased',
        async ({ self, patient }) => {
          await writeOwnerOnce(self, patient);
          await self.chart().erase(await first(self.chart(), 'Patient'));
        },
        'Name not known',
      ],
    ]),
  )('of a chart with %s', async (_name, prepare, heading) => {
    const scene = await admitOve();
    const { patient } = scene;
    await prepare(scene);
    const doctor = fresh(ward.doctor);
    // A list shows any Patient, and that must not reach the copies.
    await doctor.worklist.list();
    await doctor.chart({ patient }).create(finding('Asthma'));
    await doctor.archives.fill(patient, ward.id);
    await ward.collect();
    expect(/<h1>.*/.exec(ward.page(patient))![0]).toContain(heading);
    expect(JSON.stringify(ward.bundle(patient))).not.toMatch(/stone/i);
  });

  it('is read when a program saves, and outlasts her erasure', async () => {
    const { self, patient } = await admitOve();
    await self.chart().import(OVE);
    const feed = fresh(ward.feed);
    // On a busy machine, the first copy may leave without it.
    await until(async () => {
      await feed.chart({ patient }).create(finding('Asthma'));
      await ward.collect();
      expect(ward.page(patient)).toContain('STRAND');
    });
    await eraseAccount(network, self);
    await ward.collect();
    expect(ward.bundle(patient).entry[0].resource).toMatchObject({
      name: [{ family: 'STRAND' }],
      birthDate: OVE.birthDate,
    });
  });

  it('never holds up the copy, and a fill brings it later', async () => {
    const { self, patient } = await admitOve();
    await self.chart().import(OVE);
    const { unnamed } = await ward.collect();
    const withoutLog = (url, init) =>
      /\/log\b/.test(url) ? new Promise(() => {}) : network.fetchOf(1)(url, init);
    const records = [
      resourceRecord({ resourceType: 'Procedure', status: 'completed', code: { text: 'zqsaved' } }),
    ];
    await network
      .clientOver(ward.doctor.keys, withoutLog, 1)
      .records.upload({ patient, records }, { summary: 'later' });
    await until(async () => expect(await ward.collect()).toMatchObject({ missing: 0, unnamed: unnamed + 1 }));
    await ward.lead.archives.fill(patient, ward.id);
    expect(await ward.collect()).toMatchObject({ added: 0, unnamed });
    expect(ward.page(patient)).toMatch(/<h1><bdi>STRAND, Ove.*zqsaved/s);
  });
});

const ELSEWHERE = 'a medicine named in an entry that is not in this archive';

async function prescribeByReference(patient, writer) {
  const id = crypto.randomUUID();
  await writer.chart({ patient }).create({ resourceType: 'Medication', id, code: { text: 'Dolutegravir' } });
  await gp
    .chart({ patient })
    .create(order(patient, { medicationReference: { reference: `Medication/${id}` } }));
}

async function stop(doctor, patient) {
  const chart = doctor.chart({ patient });
  await chart.stopMedication(await first(chart, 'MedicationRequest'), { reason: 'Bleeding' });
}

describe('a drug that another entry names', () => {
  it('is said to be elsewhere, and its name is in no version that the ward wrote', async () => {
    const { self, patient } = await hospital.admit(ward);
    await prescribeByReference(patient, gp);
    const chart = ward.doctor.chart({ patient });
    await chart.changeDose(await first(chart, 'MedicationRequest'), { dose: '2 daily' });
    await stop(ward.doctor, patient);
    await chart.confirmMedication();
    await ward.collect();
    expect(ward.page(patient)).toMatch(
      new RegExp(`Prescribed: ${ELSEWHERE}.*2 daily.*Stopped: ${ELSEWHERE}`, 's'),
    );
    expect(ward.page(patient)).not.toContain('unnamed');
    expect(
      filesIn(ward.path).filter((file) => textIn(join(ward.path, file)).includes('Dolutegravir')),
    ).toEqual([]);
    await eraseEntry(network, self.chart(), await first(self.chart(), 'Medication'));
    expect(JSON.stringify((await fresh(gp, 0).chart({ patient }).search({})).entries)).not.toContain(
      'Dolutegravir',
    );
  });

  /** A file whose prescription refers to `Medication/1`. */
  const fileWith = (drug: string, id = drug) => ({
    resourceType: 'Bundle',
    type: 'collection',
    entry: [
      { resourceType: 'Medication', id: '1', code: { text: drug } },
      {
        resourceType: 'MedicationRequest',
        id,
        status: 'active',
        intent: 'order',
        medicationReference: { reference: 'Medication/1' },
      },
    ].map((resource) => ({ resource })),
  });

  it.each([
    ['another writer’s file is not taken from the ward’s', () => gp, 'Apixaban', ELSEWHERE],
    ['the ward’s second file is taken from its first', () => ward.doctor, 'Warfarin', 'Warfarin'],
  ])('in %s, which has the same id', async (_name, writer, drug, printed) => {
    const { patient } = await hospital.admit(ward);
    const chart = ward.doctor.chart({ patient });
    await chart.import(fileWith('Warfarin'));
    await writer().chart({ patient }).import(fileWith(drug, 'second'));
    const { entries } = await chart.search({ type: 'MedicationRequest' });
    await chart.stopMedication(entries.find(({ resource }) => resource.id === 'second'));
    await ward.collect();
    expect(ward.page(patient)).toContain(`Stopped: ${printed}`);
    const baseOf = (id) =>
      ward
        .bundle(patient)
        .entry.find(({ resource }) => resource.id === id)
        .fullUrl.replace(/\w+\/\w+$/, '');
    expect([baseOf('Warfarin'), baseOf('second')].map((base) => base === baseOf('1'))).toEqual([
      true,
      printed !== ELSEWHERE,
    ]);
  });

  it('is not taken from the ward’s other file, if another writer had stored its own file’s', async () => {
    const { patient } = await hospital.admit(ward);
    const chart = ward.doctor.chart({ patient });
    await gp.chart({ patient }).import(fileWith('Apixaban', 'first'));
    await chart.import(fileWith('Warfarin'));
    await chart.import(fileWith('Apixaban', 'second'));
    await ward.collect();
    expect(ward.page(patient)).toContain(ELSEWHERE);
  });

  it.each([
    ['another writer', () => gp, ELSEWHERE],
    ['the ward', () => ward.doctor, 'Apixaban'],
  ])('is not taken from a version that %s has corrected', async (_name, writer, printed) => {
    const { patient } = await hospital.admit(ward);
    await prescribeByReference(patient, ward.doctor);
    const chart = writer().chart({ patient });
    const drug = await first(chart, 'Medication');
    await chart.update(drug, { ...drug.resource, code: { text: 'Apixaban' } });
    await stop(ward.doctor, patient);
    await ward.collect();
    expect(ward.page(patient)).toContain(`Stopped: ${printed}`);
  });

  it('is said to be elsewhere if a contained Medication has only that ingredient', async () => {
    const { patient } = await hospital.admit(ward);
    const ingredient = [{ itemReference: { reference: 'Medication/elsewhere' } }];
    const contained = [{ resourceType: 'Medication', id: 'mix', ingredient }];
    await ward.doctor
      .chart({ patient })
      .create(order(patient, { contained, medicationReference: { reference: '#mix' } }));
    await ward.collect();
    expect(ward.page(patient)).toContain(ELSEWHERE);
  });

  it('is named once that entry arrives', async () => {
    const { patient } = await hospital.admit(ward);
    await prescribeByReference(patient, fresh(ward.doctor, 2));
    await stop(ward.doctor, patient);
    expect(await ward.collect()).toMatchObject({ missing: 1 });
    expect(ward.page(patient)).toContain(`Stopped: ${ELSEWHERE}`);
    await ward.lead.archives.fill(patient, ward.id);
    await ward.collect();
    expect(ward.page(patient)).toContain('Stopped: Dolutegravir');
  });
});

it('calls a patient’s proposal a later version, and no change', async () => {
  const { self, patient } = await hospital.admit(ward);
  await ward.doctor.chart({ patient }).create(order(patient, WARFARIN));
  await stop(self, patient);
  await ward.collect();
  expect(ward.page(patient)).toMatch(/A later version was written on .* not in this archive/);
});

let enrolled = 0;
async function enrol(doctor, team) {
  const profile = {
    ...emptyProfile,
    given: 'Greta',
    family: 'Nyberg',
    birthDate: `${1940 + ++enrolled}-01-02`,
  };
  return (await doctor.cards.enrol({ profile, team, emergency: false })).patient;
}

async function close(doctor, duplicate, survivor) {
  for (const one of [doctor, hospital.administrators[1][0]])
    await one.cards.close(duplicate, survivor && { reason: 'duplicate', survivor });
  if (survivor) await doctor.cards.merge(duplicate);
}

const linksOf = (bundle) =>
  bundle.entry.flatMap(({ resource: { resourceType, link = [] } }) =>
    resourceType === 'Patient' ? link.map(({ type, other }) => [type, other.identifier.value].join(' ')) : [],
  );

it.each(['this release', '0.9.0'])('names a patient whom %s has only enrolled', async (release) => {
  const { keys } = ward.doctor;
  const doctor =
    release === '0.9.0' ? await releasedClientOf(release, network, keys, { node: 1 }) : ward.doctor;
  const patient = await enrol(doctor, ward.team);
  await ward.collect();
  expect(ward.page(patient)).toContain('<h1><bdi>NYBERG, Greta');
});

it('shows a merge on each page and in each Bundle, also through a second one, until it is undone', async () => {
  const { doctor, team } = ward;
  const [duplicate, middle, last] = [
    await enrol(doctor, team),
    await enrol(doctor, team),
    await enrol(doctor, team),
  ];
  await doctor.chart({ patient: duplicate }).create(order(duplicate, WARFARIN));
  await ward.collect();
  await close(doctor, duplicate, middle);
  await stop(doctor, middle);
  await doctor.archives.fill(middle, ward.id);
  expect(await ward.collect()).toMatchObject({ missing: 0 });
  expect(ward.page(duplicate)).toMatch(
    new RegExp(`closed as a duplicate.*href="../${toHex(middle)}/.*may have been stopped`),
  );
  expect(ward.page(middle)).toMatch(new RegExp(`href="../${toHex(duplicate)}/.*was merged into this record`));
  const bundles = [duplicate, middle].map(ward.bundle);
  expect(bundles.map(linksOf)).toEqual([[`replaced-by ${toHex(middle)}`], [`replaces ${toHex(duplicate)}`]]);
  expect(JSON.stringify(bundles)).not.toContain('"Flag"');
  expect(validationErrors(bundles)).toEqual([]);

  await close(doctor, middle, last);
  await ward.collect();
  expect(linksOf(ward.bundle(last))).toEqual([middle, duplicate].map((id) => `replaces ${toHex(id)}`));
  expect(ward.page(duplicate)).toContain(toHex(last));

  await close(doctor, middle, null);
  await ward.collect();
  expect([linksOf(ward.bundle(last)), ward.page(duplicate).includes(toHex(last))]).toEqual([[], false]);
  expect(ward.page(middle)).not.toContain('closed duplicate');
});

it('brings a folder that 0.9.0 began up to date, with the copies that 0.9.0 left waiting', async () => {
  const old = await openArchive('old');
  const node = await serveNode(network, 1);
  onTestFinished(() => node.server.close().closeAllConnections());
  const passphrase = 'the passphrase of a test';
  const keystore = await wrapRoot({ root: old.clerk.keys.root, passphrase });
  for (const [name, content] of Object.entries({ genesis: network.genesisBytes, passphrase, keystore }))
    writeFileSync(join(scratch, name), content, { mode: 0o600 });
  const line = `archive collect --node ${node.url} --genesis genesis --keystore keystore --passphrase-file passphrase --out old --team ${toHex(old.id)}`;
  const phr = unpackReleasedPhr('0.9.0', join(scratch, 'release'));
  const env = { ...process.env, PHR_STATE_DIR: scratch };
  const collectAsBefore = () =>
    promisify(execFile)(process.execPath, [phr, ...line.split(' ')], { cwd: scratch, env });

  const doctor = await releasedClientOf('0.9.0', network, old.doctor.keys, { node: 1 });
  const [duplicate, survivor] = [await enrol(doctor, old.team), await enrol(doctor, old.team)];
  await close(doctor, duplicate, survivor);
  const { patient } = await hospital.admit(old);
  await prescribeByReference(patient, gp);
  await stop(doctor, patient);
  await collectAsBefore();
  expect(old.page(patient)).toContain('Stopped: unnamed');
  const versionsIn = () => filesIn(old.path).filter((file) => file.includes('versions'));
  const before = versionsIn();
  await doctor.chart({ patient: survivor }).create(finding('zqwaiting'));

  expect(await old.collect()).toMatchObject({ added: 1, missing: 0, unopened: 0, waiting: 0 });
  expect(versionsIn()).toEqual(expect.arrayContaining(before));
  expect(old.page(patient)).toContain(`Stopped: ${ELSEWHERE}`);
  expect(old.page(survivor)).toMatch(/was merged into this record.*zqwaiting/s);
  expect(linksOf(old.bundle(duplicate))).toEqual([`replaced-by ${toHex(survivor)}`]);
});
