/** The same files give the same chart and the same share, however they arrive. The pages pass them to `chart.import`. */
import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { gzipSync, unzipSync, zipSync } from 'fflate';
import { describe, expect, it, onTestFinished } from 'vitest';
import { DAY_MS } from '#base';
import { Options } from '#cli';
import { toHex } from '#crypto';
import { CATEGORIES } from '#client/clinical';
import { listAttachedFiles, writeOwnerOnce } from '#client/sdk';
import { runExport } from '../../../cli/commands/export/run.ts';
import { FileSpool } from '../../../cli/commands/export/spool.ts';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import { openJournalFile } from '../../../cli/commands/import/undo-journal.ts';
import { writeFileAtomically } from '../../../cli/files/atomic-write.ts';
import { releasedClientOf } from '../../support/released-programs.ts';
import { byTier, diagonal } from '../../tier.ts';
import { dicomFile } from '../clinical/import/document-inputs.ts';
import { openClinic, registerAndApprove } from '../sdk/support/clinic.ts';

function writeFolder(files): string {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-routes-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, 'in', path)), { recursive: true });
    writeFileSync(join(cwd, 'in', path), content);
  }
  return cwd;
}

async function openScene(files) {
  const { network, bob } = await openClinic();
  const maria = await registerAndApprove(network, 'rossi', 'patient', 0, {
    given: 'Maria',
    family: 'Rossi',
    birthDate: '1961-04-12',
  });
  await writeOwnerOnce(maria, maria.keys.id);
  const cwd = writeFolder(files);
  const phr = async (names, flags = {}, ask?, exitCode = 0) => {
    const io = { out() {}, err() {}, cwd, ask, signal: new AbortController().signal };
    const args = { options: new Options(flags, cwd), positionals: names, io };
    expect(await importFilesAs(args, maria, await listImportInputs(cwd, names), {})).toBe(exitCode);
  };
  return { network, maria, bob, cwd, files, phr };
}

/** The words that begin with "zq-" in what a chart opens. */
async function markersIn(chart, query = {}): Promise<string> {
  const resources = (await chart.search(query)).entries.map(({ resource }) => resource);
  const text = JSON.stringify(resources, (name, value) => (name === 'data' ? atob(value) : value));
  return [...new Set(text.match(/(?<=\bzq[- ])[a-z]+|METADATA|[0-9a-f]{60}[^"]*\.png/g))]
    .toSorted()
    .join(' ');
}

const zipOf = (files) =>
  zipSync(Object.fromEntries(Object.entries(files).map(([path, one]) => [path, Buffer.from(one)])));
const folderOf = (files, nameOf = (path) => path) => ({
  files: Object.entries(files).map(([path, one]) => ({
    path: nameOf(path),
    file: new File([one], basename(path)),
  })),
});

const ROUTES = {
  'a zip file in the SDK': ({ maria, files }) => maria.chart().import(new File([zipOf(files)], 'in.zip')),
  'a folder in phr': ({ phr }) => phr(['in']),
  'a list in phr, on a terminal': ({ phr, files }) =>
    phr(
      Object.keys(files).map((path) => `in/${path}`),
      {},
      async () => '',
    ),
  ...byTier(
    {},
    {
      'a folder in the SDK': ({ maria, files }) => maria.chart().import(folderOf(files)),
      'a wildcard in phr': ({ phr, cwd }) => phr(readdirSync(join(cwd, 'in')).map((name) => `in/${name}`)),
      'a zip file in phr': ({ phr, cwd, files }) => {
        writeFileSync(join(cwd, 'in.zip'), zipOf(files));
        return phr(['in.zip']);
      },
    },
  ),
};

const picture = (number) => Uint8Array.of(0x89, 0, number);
const to = (reference) => ({ reference });
const entry = (key, marker, more = {}) => {
  const [resourceType, id] = key.split('/');
  return { resourceType, id, ...(marker && { code: { text: `zq-${marker}` } }), ...more };
};
const binary = (id, marker, more = {}) =>
  entry(`Binary/${id}`, '', { contentType: 'text/plain', data: btoa(`zq-${marker}`), ...more });
const letter = (id, subject, url) =>
  entry(`DocumentReference/${id}`, '', { status: 'current', subject, content: [{ attachment: { url } }] });
const number = (value) => ({ system: 'urn:mrn', value });
const MARIA = entry('Patient/1', '', {
  name: [{ given: ['Maria'], family: 'Rossi' }],
  birthDate: '1961-04-12',
  identifier: [number('11')],
});
const ULF = entry('Patient/2', '', {
  name: [{ given: ['Ulf'], family: 'Sandvik' }],
  birthDate: '1958-04-09',
});
const [HER, HIM] = [to('Patient/1'), to('Patient/2')];
const bundle = (resources, server?) =>
  JSON.stringify({
    resourceType: 'Bundle',
    type: 'collection',
    entry: resources.map((resource) => ({
      fullUrl: server && `${server}/${resource.resourceType}/${resource.id}`,
      resource,
    })),
  });
const byType = (resources) =>
  Object.fromEntries(
    [...Map.groupBy(resources, (one) => one.resourceType)].map(([type, all]) => [
      `${type}.ndjson`,
      all.map((one) => `${JSON.stringify(one)}\n`).join(''),
    ]),
  );

const PRACTICE = [
  binary('1', 'letter'),
  binary('2', 'hisletter'),
  binary('3', 'hiscontext', { securityContext: HIM }),
  binary('4', 'unlinked'),
  entry('Appointment/1', 'visit', { participant: [{ actor: to('Practitioner/1') }, { actor: HER }] }),
  entry('Appointment/2', 'hisvisit', { participant: [{ actor: HIM }, { actor: to('Practitioner/1') }] }),
  entry('Appointment/3', 'both', { participant: [{ actor: HER }, { actor: HIM }] }),
  entry('Condition/1', 'numbered', { subject: { identifier: number('11') } }),
  entry('Condition/2', 'hisnumber', { subject: to('Patient?identifier=urn:mrn|22') }),
  entry('Coverage/2', 'hiscover', { beneficiary: HIM }),
  letter('1', HER, 'Binary/1'),
  letter('2', HIM, 'https://ehr.example/fhir/Binary/2'),
  letter('3', HIM, 'scans/zq-hisscan.png'),
  entry('Group/1', 'register', { member: [{ entity: HER }, { entity: HIM }] }),
  entry('Medication/1', 'drug', { manufacturer: to('Organization/1') }),
  entry('Medication/2', 'hisdrug'),
  entry('MedicationRequest/1', '', { subject: HER, medicationReference: to('Medication/1') }),
  entry('MedicationRequest/2', '', { subject: HIM, medicationReference: to('Medication/2') }),
  entry('Organization/1', 'maker'),
  entry('Practitioner/1', 'doctor'),
  entry('Provenance/1', 'source', { target: [to('MedicationRequest/1')] }),
  entry('Provenance/2', 'hissource', { target: [to('MedicationRequest/2')] }),
  MARIA,
  ULF,
];
const HERS = 'doctor drug letter maker numbered source visit';

const described = (name, code) =>
  `<ExtrinsicObject id="${name}"><Slot name="URI"><ValueList><Value>${name}</Value></ValueList></Slot><Classification classificationScheme="urn:uuid:f4f85eac-e6cb-4883-b524-f2705394840f" nodeRepresentation="${code}"/></ExtrinsicObject>`;

/** An export archive with an allergy, a withheld diagnosis and a withheld picture. */
async function exportArchive(): Promise<Buffer> {
  const { network, maria, cwd } = await openScene({});
  const chart = maria.chart();
  await chart.create({ resourceType: 'AllergyIntolerance', code: { text: 'zq-latex' } });
  await chart.withhold(await chart.create({ resourceType: 'Condition', code: { text: 'zq-secret' } }));
  await chart.import(folderOf({ 'zq-scan.png': picture(1) }));
  await chart.withhold((await chart.search({ type: 'DocumentReference' })).entries[0].id);
  const path = join(cwd, 'record.tar');
  const run = {
    client: maria,
    patient: maria.keys.id,
    format: 'archive',
    timeMs: network.timeMs,
    options: {},
  };
  const spool = new FileSpool(`${path}.spool`, maria.keys, undefined);
  await writeFileAtomically(path, (write) => runExport({ ...run, spool, write }));
  spool.close({ isKept: false });
  return readFileSync(path);
}
let archive: Promise<Buffer> | undefined;

const CASES = [
  {
    name: "a practice's export",
    files: () => ({ ...byType(PRACTICE), 'scans/zq-hisscan.png': picture(1) }),
    chart: HERS,
  },
  { name: "a practice's Bundle", files: () => ({ 'all.json': bundle(PRACTICE) }), chart: HERS },
  {
    name: 'her Bundle with entries about an absent stranger',
    files: () => ({
      'her.json': bundle([
        MARIA,
        ...PRACTICE.filter(({ resourceType }) => /Condition|Group/.test(resourceType)),
      ]),
    }),
    chart: 'numbered',
  },
  {
    name: "two people's files with the same ids",
    files: () => ({
      'a/record.json': bundle([
        { ...ULF, id: '1' },
        binary('1', 'his'),
        entry('Medication/1', 'drug'),
        entry('Condition/1', 'hisgout', { subject: HER }),
      ]),
      'b/record.json': bundle([
        MARIA,
        binary('1', 'hers'),
        entry('Medication/1', 'drug'),
        entry('Condition/1', 'gout', { subject: HER }),
      ]),
    }),
    chart: 'drug gout hers',
  },
  {
    name: "two people's files from one server, with the same drug and the same stray letter",
    files: () => {
      const record = (patient, own) =>
        bundle(
          [
            patient,
            own,
            entry('Medication/1', 'drug'),
            binary('1', 'stray'),
            entry(`MedicationRequest/${patient.id}`, '', {
              subject: to(`Patient/${patient.id}`),
              medicationReference: to('Medication/1'),
            }),
          ],
          'https://ehr.example/fhir',
        );
      return {
        'a.json': record(ULF, entry('Medication/2', 'hisdrug')),
        'b.json': record(MARIA, entry('Practitioner/1', 'doctor')),
      };
    },
    chart: 'doctor drug',
  },
  {
    name: 'a result that a report in another file dates',
    files: () =>
      byType([
        entry('DiagnosticReport/1', 'report', {
          subject: HER,
          effectiveDateTime: '2024-03-05',
          result: [to('Observation/1')],
        }),
        entry('Observation/1', 'result', { subject: HER }),
      ]),
    query: { months: ['2024-03'] },
    chart: 'report result',
  },
  {
    name: 'a package with restricted files',
    files: () => ({
      'IHE_XDM/S/METADATA.XML': `<List>${['letter.xml', 'more.zip', 'scans/zq-sealed.png'].map((name) => described(name, 'V')).join('')}${described('zq-open.png', 'N')}</List>`,
      'IHE_XDM/S/letter.xml':
        '<ClinicalDocument xmlns="urn:hl7-org:v3"><title>zq-letter</title><effectiveTime value="20240305"/><component><structuredBody><component><section><text>Rest</text></section></component></structuredBody></component></ClinicalDocument>',
      'IHE_XDM/S/more.zip': zipOf({ 'a.json': bundle([entry('Condition/1', 'packed')]) }),
      'IHE_XDM/S/scans/zq-sealed.png': picture(1),
      'IHE_XDM/S/zq-open.png': picture(2),
    }),
    chart: 'letter open packed sealed',
    shared: 'open',
  },
  {
    name: 'our own archive, compressed',
    files: async () => ({
      'record.tar.gz': gzipSync(await (archive ??= exportArchive())),
      'zq-note.png': picture(2),
    }),
    chart: 'latex note scan secret',
    shared: 'latex note',
  },
  {
    name: 'our own archive, unpacked',
    async files() {
      const cwd = writeFolder({});
      execFileSync('tar', ['-x', '-f', '-'], { cwd, input: await (archive ??= exportArchive()) });
      const paths = ['bundle.json', ...readdirSync(join(cwd, 'files')).map((name) => `files/${name}`)];
      return Object.fromEntries(paths.map((path) => [path, readFileSync(join(cwd, path))]));
    },
    chart: 'latex scan secret',
    shared: 'latex',
  },
];

describe.each(CASES)('$name', ({ name, files, query, chart, shared }) => {
  const row = CASES.findIndex((one) => one.name === name);
  // Restricted files and our own archives take every route in every tier.
  const routes = /restricted|archive/.test(name)
    ? Object.keys(ROUTES)
    : diagonal(Object.keys(ROUTES), row + 1);

  it.each(routes)('gives the right chart and share as %s', async (route) => {
    const scene = await openScene(await files());
    const { network, maria, bob } = scene;
    await ROUTES[route](scene);
    expect(await markersIn(maria.chart(), query)).toBe(chart);
    if (shared === undefined) return;
    const { records } = maria.chart();
    for (const file of listAttachedFiles(await records.open((await records.find({})).hits)))
      expect((await maria.chart().openFile(file)).size).toBe(picture(1).length);
    const { grant } = await maria.chart().share({
      delegate: bob.keys.id,
      categories: CATEGORIES.filter((one) => one !== 'emergency'),
      expiresAtMs: network.timeMs + DAY_MS,
    });
    expect(await markersIn(bob.chart({ grant }))).toBe(shared);
  });
});

it("previews a chosen person's records as they are stored, and reports an entry of nobody", async () => {
  const chart = (await openScene({})).maria.chart();
  const folder = folderOf(byType(PRACTICE));
  const { records, people } = await chart.previewImport(folder, { people: ['Maria Rossi'] });
  const report = await chart.import(folder, { peopleInFile: people });
  expect(report).toMatchObject({ stored: records, rejectedByCode: { 'owner-unknown': 1 } });
});

it.each([[['SE1/IM1', 'SE2/IM1']], [['SE1', 'SE2']]])(
  'keeps the folders of DICOM images named as %o',
  async (names) => {
    const cwd = writeFolder({ 'SE1/IM1': dicomFile(), 'SE2/IM1': dicomFile({ image: 2 }) });
    const [{ rest }] = await listImportInputs(join(cwd, 'in'), names);
    const zip = await rest.documents[0].open();
    expect(Object.keys(unzipSync(await zip.read(0, zip.size)))).toEqual(['SE1/IM1', 'SE2/IM1']);
  },
);

const documentsOf = async (person) => (await person.chart().search({ type: 'DocumentReference' })).entries;

it("tells her attachment from a stranger's of the same name", async () => {
  const { maria, files } = await openScene({
    'all.json': bundle([MARIA, ULF, letter('1', HER, '1/scan.png'), letter('2', HIM, '2/scan.png')]),
    '1/scan.png': picture(1),
    '2/scan.png': picture(2),
  });
  expect((await maria.chart().import(folderOf(files))).documents).toMatchObject([{ name: '1/scan.png' }]);
});

describe('DICOM series that 0.6.0 packed differently', () => {
  const files = Object.fromEntries(
    ['SE1/IM1', 'SE1/IM2', 'SE2/IM1', 'SE2/IM2', 'SE3/IM1'].map((path, image) => [
      path,
      dicomFile({ image }),
    ]),
  );
  const series = (name) =>
    Object.fromEntries(Object.entries(files).filter(([path]) => path.startsWith(name)));
  const importEarlier = async ({ network, maria, cwd }, path, folder) => {
    const journal = await openJournalFile({ path: join(cwd, 'in', path) }, toHex(maria.keys.id), {});
    await (await releasedClientOf('0.6.0', network, maria.keys)).chart().import(folder, { journal });
  };

  it('adds only a new folder beside an erased and a withheld one, and undoes them all', async () => {
    const scene = await openScene(files);
    const { maria, phr } = scene;
    await importEarlier(scene, 'SE1/', folderOf(series('SE1')));
    await maria.chart().erase((await documentsOf(maria))[0].id);
    await importEarlier(scene, 'SE2/', folderOf(series('SE2')));
    const [{ id }] = await documentsOf(maria);
    await maria.chart().withhold(id);
    const names = ['in/SE1', 'in/SE2', 'in/SE3'];
    await phr(names);
    const added = (await documentsOf(maria)).filter((one) => one.id !== id);
    expect(added.map(({ resource }) => resource.content[0].attachment.size)).toEqual([
      files['SE3/IM1'].length,
    ]);
    await phr(names, { undo: true });
    expect(await documentsOf(maria)).toEqual([]);
  });

  it('packs named images anew only after an undo', async () => {
    const scene = await openScene(files);
    const { maria, phr } = scene;
    await importEarlier(scene, 'SE1/IM1', folderOf(files, basename));
    const names = Object.keys(files).map((path) => `in/${path}`);
    await phr(names);
    await maria.chart().erase((await documentsOf(maria))[0].id);
    await phr(names);
    expect(await documentsOf(maria)).toEqual([]);
    await phr(names, { undo: true });
    await phr(names);
    expect(await documentsOf(maria)).toHaveLength(1);
  });
});

it('keeps a document erased when its copy has another date', async () => {
  const { network, maria, cwd, files, phr } = await openScene({ 'zq-a.png': picture(1) });
  const earlier = await releasedClientOf('0.6.0', network, maria.keys);
  await earlier.chart().import(folderOf(files));
  await earlier.chart().erase((await documentsOf(earlier))[0].id);
  utimesSync(join(cwd, 'in/zq-a.png'), new Date('2020-02-02'), new Date('2020-02-02'));
  await phr(['in']);
  expect(await documentsOf(maria)).toEqual([]);
});

describe('two named files with different patient ids', () => {
  const [first, second] = [
    entry('Condition/1', 'a', { subject: HER }),
    entry('Procedure/1', 'b', { subject: HIM }),
  ];
  const pair = (a, b) => ({ 'a.json': bundle([...a, first]), 'b.json': bundle([...b, second]) });
  const called = (given, family) => ({
    ...ULF,
    birthDate: MARIA.birthDate,
    name: [{ given: [given], family }],
  });

  it.each([
    ['no names', pair([], []), 'a b'],
    ['one name, on a terminal', pair([MARIA], []), 'a b', async () => ''],
    ['her earlier name', pair([MARIA], [called('Maria', 'Bianchi')]), 'a', undefined, 1],
    ['her earlier name, confirmed', pair([MARIA], [called('Maria', 'Bianchi')]), 'a b', async () => 'y'],
    ['her twin', pair([MARIA], [called('Lucia', 'Rossi')]), 'a', undefined, 1],
    ['one source', byType([MARIA, first, second]), 'a'],
  ])('judges files with %s', async (_, files, chart, ask?, exitCode?) => {
    const { maria, phr } = await openScene(files);
    await phr(
      Object.keys(files).map((path) => `in/${path}`),
      {},
      ask,
      exitCode,
    );
    expect(await markersIn(maria.chart())).toBe(chart);
  });
});

describe('undoing one of several documents', () => {
  const files = { 'zq-a.png': picture(1), 'zq-b.png': picture(2), 'zq-c.png': picture(3) };
  const [a, b, c] = Object.keys(files).map((name) => `in/${name}`);

  it('erases only that one, whatever the order of the arguments', async () => {
    const { maria, phr } = await openScene(files);
    await phr([a, b, c]);
    await phr([a], { undo: true });
    expect(await markersIn(maria.chart())).toBe('b c');
    await phr([c, b, a]);
    await phr([c, b], { undo: true });
    expect(await markersIn(maria.chart())).toBe('a');
  });

  it('asks first if 0.6.0 kept one journal for them all', async () => {
    const { network, maria, cwd, phr } = await openScene(files);
    const journal = await openJournalFile({ path: join(cwd, a) }, toHex(maria.keys.id), {});
    await (await releasedClientOf('0.6.0', network, maria.keys)).chart().import(folderOf(files), { journal });
    await expect(phr([a], { undo: true, yes: true })).rejects.toThrow(/erased too.*zq.b/);
    await phr([a], { undo: true }, async () => '');
    expect(await markersIn(maria.chart())).toBe('a b c');
    await phr([c, b, a], { undo: true });
    expect(await markersIn(maria.chart())).toBe('');
    await phr([a, b, c]);
    expect(await markersIn(maria.chart())).toBe('a b c');
  });
});

it.each([
  ['1,2026-02-03,61\n2,2026-02-03,62', []],
  ['2,2026-02-03,62', [62]],
])("tells a table's user from a Patient with the same id (%#)", async (rows, pulses) => {
  const conditions = [
    entry('Condition/1', 'hers', { subject: HER }),
    entry('Condition/2', 'his', { subject: HIM }),
  ];
  const { maria, files } = await openScene({
    'a.json': bundle([MARIA, ULF, ...conditions]),
    'b.csv': `User,Date,Pulse\n${rows}\n`,
  });
  const chart = maria.chart();
  await chart.import(folderOf(files));
  // The pages pass the ids from the preview.
  const { people } = await chart.previewImport(folderOf(files));
  const chosen = people.filter(({ isTaken }) => isTaken).map(({ id }) => id);
  expect(await chart.import(folderOf(files), { people: chosen })).toMatchObject({ stored: 0 });
  const { entries } = await chart.search({ type: 'Observation' });
  expect(entries.map(({ resource }) => resource.valueQuantity.value)).toEqual(pulses);
  expect(await markersIn(chart)).toBe('hers');
});
