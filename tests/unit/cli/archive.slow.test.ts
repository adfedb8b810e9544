/** `phr archive` on the in-memory network: naming an archive, and collecting it at home and at a stand-in. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { Options } from '#cli';
import { toHex, wrapRoot } from '#crypto';
import { ClientError, emptyProfile } from '#client/sdk';
import { collectInto } from '../../../cli/commands/archive/collect.ts';
import { ARCHIVE_ACTIONS } from '../../../cli/commands/archive/command.ts';
import { ArchiveFolder } from '../../../cli/commands/archive/folder.ts';
import { nameArchive } from '../sdk/support/archive.ts';
import { administratorsAt, createTeam, openRegion } from '../sdk/support/region.ts';
import { serveNode } from '../servers/fhir/serve-node.ts';
import { textIn } from './archive-files.ts';
import { validationErrors } from './outside-reader.ts';
import { phr } from './run-phr.ts';

const { network, gp, partner, consultant, practice, ward, patient } = await openRegion();
const [first, second] = administratorsAt(network, 0);
const path = mkdtempSync(join(tmpdir(), 'phr-archive-'));
const folder = new ArchiveFolder(path, toHex(practice));
afterAll(() => {
  folder[Symbol.dispose]();
  rmSync(path, { recursive: true });
});

const team = toHex(practice);
const subject = { reference: `Patient/${toHex(patient)}` };
const write = (client, text: string) =>
  client.createResource({ resourceType: 'Condition', subject, code: { text } }, { patient });
const collect = (more = {}) => collectInto({ client: gp, archive: practice, folder, ...more });
const fileOf = (name: string) => textIn(join(path, 'patients', toHex(patient), name));

async function run(client, action: string, ...positionals: string[]): Promise<string> {
  let out = '';
  const io = { out: (text: string) => void (out += text), signal: new AbortController().signal };
  await ARCHIVE_ACTIONS[action](client, { options: new Options({}, path), positionals, io });
  return out;
}

it('takes two administrators and a lead, and approves no other change on the way', async () => {
  await write(gp, 'zqearlier');
  expect(await run(first, 'list')).toMatch(new RegExp(`Practice  no archive\n.*${toHex(gp.keys.id)}`, 's'));
  await expect(run(first, 'name', team, 'office')).rejects.toThrow('there is no team office');
  await first.teams.propose({
    team: practice,
    name: 'Elm Street Practice',
    leads: [partner.keys.id],
    archive: practice,
  });
  for (const _ of [1, 2]) expect(await run(second, 'name', team, team)).toContain('A second administrator');
  expect(await run(first, 'name', team, team)).toMatch(/is named.*A lead of the team must agree/s);
  expect(await collect()).toMatchObject({ added: 0, awaitingConsent: [team] });
  await expect(run(partner, 'agree', team, team)).rejects.toMatchObject({ reason: 'not-a-lead' });
  expect(await run(gp, 'agree', team, team)).toContain('now gets a copy');
  expect(await run(first, 'list')).toContain(toHex(partner.keys.id));
  await partner.teams.accept(practice);
  expect(await run(first, 'list')).toMatch(/archive: Elm Street Practice\n$/);
});

it('leaves the copies at the node if the folder cannot take them, and names an earlier entry until it is filled', async () => {
  await write(partner, 'zqlater');
  vi.spyOn(folder, 'save').mockImplementationOnce(() => expect.unreachable('disk full'));
  await expect(collect()).rejects.toThrow('disk full');
  expect((await collect()).missing).toBeGreaterThan(0);
  expect(fileOf('index.html').match(/zq\w+/g)).toEqual(['zqlater']);
  await gp.archives.fill(patient, practice);
  expect(await collect()).toMatchObject({ missing: 0, unopened: 0 });
  expect(fileOf('index.html')).toMatch(/BERG, Erna.*zqearlier.*zqlater/s);
  expect(validationErrors([JSON.parse(fileOf('fhir.json'))])).toEqual([]);
});

it('collects at the stand-in, and names its entries as missing while that is away', async () => {
  network.copies.standIns.set(toHex(gp.nodeId), 2);
  const guest = network.client(gp.keys, { node: 2 });
  await write(guest, 'zqaway');
  await expect(collect({ standIn: () => Promise.reject(new Error('disk full')) })).rejects.toThrow(
    'disk full',
  );
  const away = await collect({ standIn: () => Promise.reject(new ClientError('unreachable')) });
  expect(away).toMatchObject({ added: 0, standInFault: 'unreachable' });
  expect(away.missing).toBeGreaterThan(0);
  expect(await collect({ standIn: async () => guest })).toMatchObject({
    added: 1,
    missing: 0,
    standInFault: null,
  });
  expect(fileOf('index.html')).toContain('zqaway');
});

it('bundles only the newest of its versions, also if another institution’s lies between them', async () => {
  await gp.carePeriods.open({ patient, team: ward });
  const version = (text: string) => ({ resourceType: 'Condition', id: 'c', subject, code: { text } });
  let { recordId } = await gp.chart({ patient }).create(version('zvfirst'));
  for (const [client, text] of [
    [consultant, 'zvtheirs'],
    [gp, 'zvlast'],
  ])
    ({ recordId } = await client.chart({ patient }).update(recordId, version(text)));
  expect(await collect()).toMatchObject({ missing: 0 });
  expect(fileOf('fhir.json').match(/zv\w+/g)).toEqual(['zvlast']);
  expect(fileOf('index.html')).toMatch(/Replaced by.*A later version was written.*zvfirst.*zvlast/s);
});

it('misses what a member wrote for another team as soon as that team has the archive too', async () => {
  const branch = await createTeam(network, 'Branch', 0, [gp, partner]);
  const profile = { ...emptyProfile, family: 'Holm', given: 'Nils', birthDate: '1950-01-01' };
  const enrolled = await gp.cards.enrol({ profile, team: branch, emergency: false });
  await gp
    .chart({ patient: enrolled.patient })
    .create({ resourceType: 'Condition', code: { text: 'zqbranch' } });
  expect(await collect()).toMatchObject({ added: 0, missing: 0 });
  await nameArchive(network, branch, practice, gp);
  for (const _ of [1, 2]) expect(await collect()).toMatchObject({ added: 0, missing: 2 });
  await gp.archives.fill(enrolled.patient, practice);
  expect(await collect()).toMatchObject({ added: 2, missing: 0 });
});

it('reports a team that no longer has the archive, until that is accepted', async () => {
  for (const administrator of [first, second]) await run(administrator, 'name', team, 'none');
  expect(await collect()).toMatchObject({ formerTeams: [team] });
  folder.release(team, 'Closed');
  expect(await collect()).toMatchObject({ formerTeams: [] });
});

it('claims no folder for a mistyped team, or for a member who is not its lead', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'phr-collector-'));
  const node = await serveNode(network);
  onTestFinished(() => {
    node.server.close().closeAllConnections();
    rmSync(cwd, { recursive: true });
  });
  const passphrase = 'the passphrase of a test';
  const keystore = await wrapRoot({ root: gp.keys.root, passphrase });
  for (const [name, content] of Object.entries({ genesis: network.genesisBytes, passphrase, keystore }))
    writeFileSync(join(cwd, name), content, { mode: 0o600 });
  const collectFor = async (id: string) => {
    const line = `archive collect --node ${node.url} --genesis genesis --keystore keystore --passphrase-file passphrase --out out --team ${id}`;
    return [(await phr(line.split(' '), { cwd })).err, existsSync(join(cwd, 'out'))];
  };
  const office = toHex(await createTeam(network, 'Office', 0, [partner, gp]));
  expect(await collectFor('0'.repeat(64))).toEqual([expect.stringContaining('is not a team'), false]);
  expect(await collectFor(office)).toEqual([expect.stringContaining('only a lead or a program'), false]);
  expect(await collectFor(team)).toEqual([expect.any(String), true]);
});
