import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { DAY_MS, MINUTE_MS } from '#base';
import { parseLink } from '#crypto';
import { readBackupStatus } from '#node/backup/backup-log.ts';
import { loadConfig } from '#node/config';
import { findProblems } from '#node/services';
import { lockDirectory, openBlockstore } from '#storage';
import { readBackupManifest, writeBackupManifest } from '../../../cli/commands/backup/manifest.ts';
import { isDue } from '../../../cli/commands/backup/schedule.ts';
import { diagnoseStorage } from '../../../cli/commands/doctor/storage.ts';
import { requireMounted } from '../../../cli/files/disks.ts';
import { FakeServices } from '../dashboard/fake-services.ts';
import { openClinic, type Clinic } from '../sdk/support/clinic.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { writeLedgerFiles, writeNodeFiles } from './node-files.ts';
import { actAsRootOn } from './other-user.ts';
import { phr } from './run-phr.ts';

let network: Clinic['network'];
let files: ReturnType<typeof writeNodeFiles>;
let disk: string;

beforeAll(async () => void ({ network } = await openClinic()));
beforeEach(async () => {
  files = writeNodeFiles(network, scratchDirectory());
  writeLedgerFiles(network, files.ledger);
  await using blocks = await openBlockstore(join(files.dataDir, 'blocks'));
  for (const cid of [...network.blocks.keys()].map((text) => parseLink(text)))
    await blocks.put(cid, network.everStored(cid)!);
  disk = join(scratchDirectory(), 'disk');
  mkdirSync(disk);
  vi.spyOn(globalThis, 'fetch').mockRejectedValue(new Error('the node is stopped'));
});
afterEach(() => void vi.restoreAllMocks().useRealTimers().unstubAllEnvs());

const run = (line: string) => phr([...line.replace('DISK', disk).split(' '), '--config', files.config]);
const SERVICE = 'backup run --once --backup DISK';
// The units of release 0.4.0 run these three commands.
const FOLLOW = 'backup follow --once --backup DISK/continuous';
const ROTATE = 'backup rotate --backup DISK/daily --keep 7';
const VERIFY = 'backup verify --backup DISK/continuous';
const HEALTHY = /^warning A backup is on the node's own disk/;

function problem(): string {
  const backup = readBackupStatus(files.dataDir, Date.now())!;
  const found = findProblems(new FakeServices().statusWith(4, { backup })).find(
    ({ part }) => part === 'backup',
  );
  return `${found?.state} ${found?.text}`;
}

it('one command makes the continuous and the daily backup and verifies them, each when it is due', async () => {
  vi.setSystemTime(new Date(2030, 0, 7, 12));
  for (const [days, count] of [
    [0, 1],
    [0, 1],
    [1, 2],
  ] as const) {
    vi.setSystemTime(Date.now() + days * DAY_MS);
    expect(await run(SERVICE)).toMatchObject({ code: 0, err: '' });
    expect(readdirSync(join(disk, 'daily')).filter((name) => name.endsWith('Z'))).toHaveLength(count);
  }
  expect(readBackupStatus(files.dataDir, Date.now())?.jobs).toEqual([
    { name: 'daily', atMs: Date.now(), isLate: false },
    { name: 'verification', atMs: Date.now() - DAY_MS, isLate: false },
  ]);
  const at = (day: number, hour: number): number => new Date(2030, 0, day, hour).getTime();
  const dueAt = (day: number, hour: number) =>
    isDue('verification', at(7, 12), at(day, hour), 30 * MINUTE_MS);
  expect([dueAt(13, 4), dueAt(13, 5), dueAt(16, 0), dueAt(6, 12)]).toEqual([false, true, true, true]);
});

it('a job that no longer runs becomes overdue, although the continuous backup is fresh', async () => {
  for (const line of [FOLLOW, ROTATE, VERIFY]) expect(await run(line)).toMatchObject({ code: 0 });
  vi.setSystemTime(Date.now() + 10 * DAY_MS);
  await run(FOLLOW);
  expect(problem()).toMatch(/^failed The daily backup/);
  await run(ROTATE);
  expect(problem()).toMatch(/^warning The verification/);
  await run(VERIFY);
  expect(problem()).toMatch(HEALTHY);
});

it('a nightly backup that fails before it begins is reported until that job succeeds', async () => {
  await run(FOLLOW);
  writeFileSync(join(disk, 'daily'), '');
  expect([(await run(ROTATE)).code, (await run('backup create --backup DISK/one')).code]).toEqual([1, 0]);
  expect(problem()).toMatch(/^failed The daily backup/);
  expect(diagnoseStorage(loadConfig(files.config), false)).toContainEqual(
    expect.objectContaining({ state: 'failed', text: expect.stringContaining('EEXIST') }),
  );
  rmSync(join(disk, 'daily'));
  await run(SERVICE);
  expect((await run('backup rotate --backup DISK/mis/typed')).code).toBe(2);
  expect(problem()).toMatch(HEALTHY);
});

it.each([FOLLOW, ROTATE])('after "%s", nothing is written into the empty mount point', async (first) => {
  await run(first);
  renameSync(disk, `${disk}-away`);
  mkdirSync(disk);
  for (const line of [ROTATE, FOLLOW, SERVICE, 'backup create --backup DISK/one']) {
    const { code, err } = await run(line);
    expect([code === 0, err, readdirSync(disk)]).toEqual([false, expect.stringContaining('is gone'), []]);
    expect(problem()).toMatch(/^failed/);
  }
  expect(await run(`${SERVICE} --new`)).toMatchObject({ code: 0 });
  expect(problem()).toMatch(HEALTHY);
});

it("another network's backup with the node's name is neither reported as damage nor pruned", async () => {
  const other = join(disk, 'daily', '2001-01-01T000000.000Z');
  await run(`backup create --backup ${other}`);
  writeBackupManifest(other, { ...readBackupManifest(other), chainId: 'ab'.repeat(32), createdAtMs: 0 });
  expect((await run(`backup verify --backup ${other}`)).out).toMatch(/another network\n$/);
  expect.soft(readBackupStatus(files.dataDir, Date.now())?.isDamaged).toBeUndefined();
  expect([(await run(`${ROTATE} --keep 1`)).code, existsSync(other)]).toEqual([0, true]);
});

it('a damaged off-site copy does not get the intact daily backup deleted', async () => {
  const { directory } = JSON.parse((await run(`${ROTATE} --json`)).out);
  cpSync(directory, join(disk, 'copy'), { recursive: true });
  rmSync(join(disk, 'copy', 'ledger'), { recursive: true });
  expect((await run('backup verify --backup DISK/copy')).code).toBe(1);
  expect(problem()).toMatch(/^failed/);
  expect([(await run(ROTATE)).code, existsSync(directory)]).toEqual([0, true]);
});

it('a restore to a height warns against starting early, even if the backup is older', async () => {
  await run(FOLLOW);
  const { out } = await run(`backup restore --yes --backup DISK/continuous --height ${network.height + 1}`);
  expect(out).toContain(`no running member has a block after ${network.height + 1}`);
});

it('promises no repair of a damaged copy that nothing updates', async () => {
  await run(FOLLOW);
  cpSync(join(disk, 'continuous'), join(disk, 'copy'), { recursive: true });
  rmSync(join(disk, 'copy', 'ledger'), { recursive: true });
  expect((await run('backup verify --backup DISK/copy')).out).toContain('make a new backup');
});

it('a failed update of a mistyped directory leaves the status of the real backup', async () => {
  await run(FOLLOW);
  expect((await run(`backup follow --once --backup ${files.config}`)).code).toBe(1);
  expect((await run('backup follow --once --backup DISK')).err).toContain('holds no continuous backup');
  expect(problem()).toMatch(HEALTHY);
});

it.each([FOLLOW, SERVICE])('"%s" exits with 130 if it is interrupted', async (line) => {
  const words = [...line.replace('DISK', disk).split(' '), '--config', files.config];
  expect((await phr(words, { signal: AbortSignal.abort() })).code).toBe(130);
});

it('a new disk gets a daily backup, although the old one had one today', async () => {
  vi.setSystemTime(new Date(2030, 0, 7, 12));
  await run(SERVICE);
  renameSync(disk, `${disk}-away`);
  mkdirSync(disk);
  expect([(await run(`${SERVICE} --new`)).code, existsSync(join(disk, 'daily'))]).toEqual([0, true]);
});

it('the daily backup is not due early on the night when summer time skips its hour', () => {
  vi.stubEnv('TZ', 'Europe/London');
  const dueAt = (time: string) => isDue('daily', Date.parse('2030-03-30T01:30Z'), Date.parse(time), 0);
  expect([dueAt('2030-03-31T00:10Z'), dueAt('2030-03-31T01:10Z')]).toEqual([false, true]);
});

it('rotation deletes the work of an interrupted verification, but not of a running one', async () => {
  const places = ['daily', 'daily', 'work'].map((folder, i) =>
    join(disk, folder, `phr-verify-${String(i).repeat(16)}`),
  );
  const [releaseRunning, ...others] = places.map((place) => lockDirectory(place));
  for (const release of others) release();
  await run(`${ROTATE} --scratch ${join(disk, 'work')}`);
  releaseRunning!();
  expect(places.map((place) => existsSync(place))).toEqual([true, false, false]);
});

it('the key backup can be copied back if the configuration gives its files other names', async () => {
  const names = { nodeKeyFile: 'north.key', genesisFile: 'region.cbor' };
  const home = dirname(files.config);
  renameSync(join(home, 'node.key'), join(home, names.nodeKeyFile));
  renameSync(join(home, 'genesis.cbor'), join(home, names.genesisFile));
  writeFileSync(
    files.config,
    JSON.stringify({ ...JSON.parse(readFileSync(files.config, 'utf8')), ...names }),
  );
  await run('backup key --backup DISK');
  expect((await phr(['backup', 'key', '--confirm', '--config', join(disk, 'config.json')])).err).toBe('');
});

it('a file in place of the backup directory is not blamed on the data directory', async () => {
  expect((await run(`backup key --backup ${files.config}`)).err).toContain('Correct the path');
});

it('refuses a disk that fstab lists and that has never been mounted, also through a link', async () => {
  const [table, point] = [join(disk, 'fstab'), join(disk, 'our backups')];
  mkdirSync(point);
  symlinkSync(point, join(disk, 'link'));
  writeFileSync(
    table,
    `/dev/vda / ext4 defaults\n#old ${disk} nfs\n/srv ${disk} none bind\nnas:/phr\t${disk}/our\\040backups nfs nofail\n`,
  );
  for (const target of [point, join(disk, 'link', 'daily')])
    await expect(requireMounted(target, table)).rejects.toThrow('is not mounted');
  await expect(requireMounted(`${point} elsewhere`, table)).resolves.toBeUndefined();
});

it("commands that write refuse a user who does not own the node's files", async () => {
  actAsRootOn(files.ledger);
  const contents = () => [disk, dirname(files.config)].map((one) => readdirSync(one, { recursive: true }));
  const before = contents();
  for (const line of [
    SERVICE,
    FOLLOW,
    ROTATE,
    VERIFY,
    'backup create --backup DISK/one',
    'backup restore --yes --backup DISK',
    'start',
    'check --repair',
    'compact',
    'clock --confirm 2030-01-01',
    'member new-key --out DISK/request',
  ])
    expect(await run(line), line).toMatchObject({
      code: 2,
      err: expect.stringContaining('nothing was changed'),
    });
  expect(contents()).toEqual(before);
});

it('the key backup has the files that the configuration names, and names one that it cannot read', async () => {
  const outside = join(scratchDirectory(), 'codes.json');
  const mail = {
    host: '127.0.0.1',
    from: 'phr@hospital.example',
    user: 'phr',
    passwordFile: 'mail.password',
  };
  writeFileSync(
    files.config,
    JSON.stringify({ ...JSON.parse(readFileSync(files.config, 'utf8')), mail, localCodesFile: outside }),
  );
  writeFileSync(outside, '{}');
  expect(await run('backup key --backup DISK/first')).toMatchObject({
    code: 3,
    out: expect.stringMatching(/NOT COPIED: \S+mail.password/),
  });
  writeFileSync(join(dirname(files.config), 'mail.password'), 'secret');
  expect(await run('backup key --backup DISK/second')).toMatchObject({ code: 0 });
  const copies = ['first/node.key', 'second/mail.password', `second/elsewhere${outside}`];
  expect(copies.filter((name) => !existsSync(join(disk, name)))).toEqual([]);
});

it('the key backup has the next key, which the members may be voting for', async () => {
  await run('member new-key --out DISK/request');
  await run('backup key --backup DISK');
  expect(readdirSync(disk)).toContain('node.key.next');
});
