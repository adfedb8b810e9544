import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { zipSync } from 'fflate';
import { beforeAll, expect, it } from 'vitest';
import { Options } from '#cli';
import type { PhrClient } from '#client/sdk';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import { parseImportOptions } from '../../../cli/commands/import/options.ts';
import { formatPersonOutcome, openImportFile } from '../../../cli/commands/import/preview.ts';
import { promptForImport } from '../../../cli/commands/import/prompts.ts';
import type { OptionValues } from '../../../cli/options.ts';
import { openClinic } from '../sdk/support/clinic.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { phr } from './run-phr.ts';

let maria: PhrClient;
beforeAll(async () => {
  ({ maria } = await openClinic());
});

/** Writes the files. `run` imports them, on a terminal if it has a reply, and returns the output and the outcome. */
function withFiles(files: Record<string, string | Uint8Array>) {
  const [cwd, positionals] = [scratchDirectory(), Object.keys(files)];
  for (const [name, content] of Object.entries(files)) writeFileSync(join(cwd, name), content);
  const run = async (values: OptionValues = {}, reply?: string): Promise<string> => {
    let text = '';
    const out = (more: string): void => void (text += more);
    const ask = reply === undefined ? undefined : async () => reply;
    const io = { out, err: out, ask, cwd, signal: new AbortController().signal };
    const [options, inputs] = [new Options(values, cwd), await listImportInputs(cwd, positionals)];
    const outcome = await importFilesAs(
      { options, positionals, io },
      maria,
      inputs,
      parseImportOptions(options),
    ).catch((error: { code: string }) => error.code);
    return `${text}outcome ${outcome}`;
  };
  return { cwd, run };
}

const history = (entry: object): string =>
  JSON.stringify({
    resourceType: 'Bundle',
    type: 'history',
    entry: [{ fullUrl: 'https://north.example/fhir/Condition/c', ...entry }],
  });
const GOUT = history({
  resource: {
    resourceType: 'Condition',
    id: 'c',
    code: { text: 'Gout' },
    subject: { reference: 'Patient/m' },
  },
});

it('applies a file that only deletes, on a terminal too, and accepts it again', async () => {
  await withFiles({ 'a.json': GOUT }).run();
  const { cwd, run } = withFiles({
    'b.json': history({ request: { method: 'DELETE', url: 'Condition/c' } }),
  });
  expect(await run({}, '')).toMatch(/withdrawn +1/);
  expect(await run()).toContain('outcome 0');
  for (const more of [[], ['--json']])
    expect((await phr(['import', '--dry-run', 'b.json', ...more], { cwd })).code).toBe(0);
});

it('fails on a terminal if a file has nothing usable', async () => {
  expect(await withFiles({ 'a.csv': 'a,b\nx,y\n' }).run({}, '')).toContain('outcome nothing-found');
});

it.each([' n', 'cancel'])('does not take "%s" for yes', async (reply) => {
  expect(await withFiles({ 'a.json': GOUT }).run({}, reply)).toContain('nothing was stored');
});

const FAMILY = zipSync({
  'a.json': Buffer.from(GOUT),
  'b.csv': Buffer.from('User,Date,SYS,DIA\nPapa,2026-02-03,118,74\nMama,2026-02-03,119,75\n'),
});

it.each<[Record<string, string>, string | undefined]>([
  [{}, undefined],
  [{ 'c.json': GOUT }, ''],
])('applies --about to a table that an archive holds beside FHIR (%#)', async (more, reply) => {
  const text = await withFiles({ 'a.zip': FAMILY, ...more }).run({ about: ['m', 'Mama'] }, reply);
  expect(text).toMatch(/^about Mama: 1.*other-person +1 /ms);
});

it('says in which file a line was left out', async () => {
  expect(await withFiles({ 'a.zip': FAMILY, 'c.json': GOUT }).run()).toMatch(
    /^a.zip:\n.*b.csv, "User" \(line 2\).*\nc.json:\n/s,
  );
});

it('prints no placeholder in the totals', async () => {
  expect(await withFiles({ 'a.csv': 'Date,Pulse\n44632,70\n' }).run()).toContain('a spreadsheet counts\n');
});

it('does not advise resuming a file that would fail again', async () => {
  expect(await withFiles({ 'a.csv': 'a,b\nx,y\n' }).run()).not.toContain('resume');
});

it('takes a unit for a heading with a comma, also in a list', () => {
  expect(parseImportOptions(new Options({ unit: ['kg,Glucose, fasting=mg/dL,cm'] }, '/')).units).toEqual([
    { unit: 'kg' },
    { measure: 'Glucose, fasting', unit: 'mg/dL' },
    { unit: 'cm' },
  ]);
});

async function twoScales() {
  const { cwd } = withFiles({
    'a.zip': zipSync({
      'a.csv': Buffer.from('Date,Weight\n2026-02-03,70\n'),
      'b.csv': Buffer.from('Date,Body weight\n2026-02-04,154\n'),
    }),
  });
  const [file] = await listImportInputs(cwd, ['a.zip']);
  return { file, init: { subject: 'Patient/m', signal: new AbortController().signal } };
}

it.each([{ measure: 'Weight' }, {}])('prefers a column’s own unit to one for %j', async (wider) => {
  const { file, init } = await twoScales();
  const units = [
    { ...wider, unit: 'kg' },
    { measure: 'Body weight', unit: 'lb' },
  ];
  const items = await Array.fromAsync((await openImportFile(file, { ...init, units })).items);
  const kilograms = items.flatMap(({ resource }) => resource?.valueQuantity.value ?? []);
  expect(kilograms.map(Math.round)).toEqual([70, 70]);
});

it('asks for the unit of each column', async () => {
  const { file, init } = await twoScales();
  const replies = ['kg', 'lb'];
  const io = { out: () => {}, err: () => {}, ask: async () => replies.shift() ?? '' };
  expect((await promptForImport(io, file, { init, people: [] }))?.init.units).toEqual([
    { measure: 'Weight', unit: 'kg' },
    { measure: 'Body weight', unit: 'lb' },
  ]);
});

it('goes on if no checkpoint can be written beside the file', async () => {
  const { cwd, run } = withFiles({ 'a.ndjson': '{"resourceType":"Basic"}\n'.repeat(4_100) });
  mkdirSync(join(cwd, 'a.ndjson.phr-checkpoint.new'));
  expect(await run()).toContain('outcome 0');
});

it('reports an undo as JSON', async () => {
  const { run } = withFiles({ 'a.csv': 'Date,Pulse\n2026-02-04,70\n' });
  await run();
  expect(await run({ undo: true, json: true })).toContain('{"file":"a.csv","erased":1,');
});

it.each(['.', 'all.zip'])('previews %s without the entry that a later file deletes', async (name) => {
  const deletion = history({ request: { method: 'DELETE', url: 'Condition/c' } });
  const read = async (first: string, second: string): Promise<string> => {
    const files = { '1.json': Buffer.from(first), '2.json': Buffer.from(second) };
    const { cwd } = withFiles(name === '.' ? files : { [name]: zipSync(files) });
    return (await phr(['read', '--as', 'list', name], { cwd })).out;
  };
  expect(await read(GOUT, deletion)).toBe('(nothing)\n');
  expect(await read(deletion, GOUT)).toContain('Gout');
});

it('says in which file of a folder a preview left something out', async () => {
  const [bad, hl7] = ['{"resourceType":"Basic"}\n{}\n', 'MSH|^~\\&|A|B|C|D|20260101||ZZZ^Z01|1|P|2.5\r'];
  const zip = zipSync({ 'c.ndjson': Buffer.from(bad) });
  const { cwd } = withFiles({ 'a.ndjson': bad, 'b.zip': zip, 'd.hl7': hl7, 'e.pdf': '' });
  const { err } = await phr(['read', '.'], { cwd });
  expect(err).toMatch(/line 2 of \S+a.ndjson, 2 of \S+b.zip\/c.ndjson/);
  expect(err).toContain('d.hl7: is an HL7 message');
  expect(err).toContain('e.pdf: is empty');
});

it('fails on a terminal if --about names nobody, and lists the people', async () => {
  expect(await withFiles({ 'a.json': GOUT }).run({ about: ['typo'] }, '')).toMatch(
    /--about\s+"m".*uploaded +0.*outcome somebody-else/s,
  );
});

it('stores no other file after nobody was chosen for the import', async () => {
  const people = ['Nils', 'Omar'].map((id) => ({ resourceType: 'Patient', id, name: [{ text: id }] }));
  const { run } = withFiles({ 'a.json': JSON.stringify(people), 'b.csv': 'Date,Pulse\n2026-02-05,70\n' });
  expect(await run({}, '')).toBe('nothing was stored\noutcome 0');
});

it('does not doubt the patient if --about chose somebody else', () => {
  expect(formatPersonOutcome({ id: 'm', records: 1, isOther: false, isTaken: false })).toContain(
    'who was not chosen',
  );
});

it('imports a file whose name leaves no room for a suffix', async () => {
  expect(await withFiles({ [`${'ن'.repeat(121)}.json`]: GOUT }).run()).toContain('outcome 0');
});

it.each(['--label=A B', '--undo'])('warns of %s in a dry run', async (flag) => {
  const { cwd } = withFiles({ 'a.json': GOUT });
  const { code, err } = await phr(['import', '--dry-run', flag, 'a.json'], { cwd });
  expect([code, err]).toEqual([0, expect.stringMatching(/^Warning: .*--(?:label|undo)/)]);
});

it("fails in every mode for an unusable file beside a family's records", async () => {
  const people = ['m', 'n'].map((id) => ({ resourceType: 'Patient', id, name: [{ text: id }] }));
  const { cwd, run } = withFiles({
    'a.json': JSON.stringify(people),
    'b.csv': 'Date,Pulse\n2026-02-05,7000\n',
  });
  expect(await run({ about: ['m'] }, 'n')).toContain('outcome 1');
  for (const more of [[], ['--json']])
    expect((await phr(['import', '--dry-run', '--about', 'm', '.', ...more], { cwd })).code).toBe(1);
});

it('stores no other file if nobody in the import is the patient', async () => {
  const people = ['Nils', 'Omar'].map((id) => ({ resourceType: 'Patient', id, name: [{ text: id }] }));
  const { run } = withFiles({ 'a.json': JSON.stringify(people), 'b.csv': 'Date,Pulse\n2026-02-06,71\n' });
  expect(await run()).toMatch(/b.csv: Nobody .*outcome 1/s);
});

it("undoes an import whose file's name leaves room only for the journal", async () => {
  const { run } = withFiles({ [`${'x'.repeat(237)}.csv`]: 'Date,Pulse\n2026-02-07,72\n' });
  await run();
  expect(await run({ undo: true })).toContain('1 records removed');
});
