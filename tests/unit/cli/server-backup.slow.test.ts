import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { recoveryCodeOf } from '#crypto';
import { QueueDatabase } from '#servers/gateway';
import { KNOWN_DEVICE_BYTES, type PhrClient } from '#client/sdk';
import { refusalResponse } from '#testing/fake-responses.ts';
import type { CliIo } from '../../../cli/command.ts';
import { Options } from '../../../cli/options.ts';
import { ServerBackup } from '../../../cli/servers/server-backup.ts';
import { withServerState } from '../../../cli/servers/server-state.ts';
import { healthConnectBody, sendAsApp } from '../../support/phone-apps.ts';
import {
  HL7_SERVER_OPTIONS,
  sendCriticalResult,
  startServer,
  writeServerFolder,
} from '../../support/servers.ts';
import { WAIT_MS } from '../../tier.ts';
import { serveNode } from '../servers/fhir/serve-node.ts';
import { readBack } from '../servers/gateway/gateway-fixture.ts';
import { openRegion } from '../sdk/support/region.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { actAsRootOn } from './other-user.ts';
import { phr } from './run-phr.ts';

const WAIT = { timeout: WAIT_MS };
let region: Awaited<ReturnType<typeof openRegion>>;
let node: string;
let folder: string;
let disk: string;
let file: string;

beforeAll(async () => {
  region = await openRegion();
  vi.setSystemTime(region.network.timeMs);
  const { url, server } = await serveNode(region.network);
  node = url;
  return () => {
    vi.useRealTimers();
    server.close().closeAllConnections();
  };
});

async function install({ keys, account }: PhrClient, options: object): Promise<void> {
  await account.addRecoveryCode();
  [folder, disk] = [join(scratchDirectory(), 'server'), join(scratchDirectory(), 'backup')];
  mkdirSync(disk);
  file = writeServerFolder(folder, region.network.genesisBytes, keys.root, {
    ...options,
    node,
    backup: disk,
    'metrics-port': 0,
  });
}

const backup = (...words: string[]) => phr(['backup', ...words, '--options', file]);

/** Leaves only what the key backup has, and the secret that the operator keeps apart. */
async function loseDisk({ keys }: PhrClient): Promise<void> {
  const drive = scratchDirectory();
  expect(await backup('key', '--backup', drive)).toMatchObject({ code: 0 });
  rmSync(folder, { recursive: true });
  cpSync(drive, folder, { recursive: true });
  writeFileSync(join(folder, 'code'), recoveryCodeOf(keys.root), { flag: 'wx' });
}

describe('the backup of a FHIR server', () => {
  const start = () => startServer(['fhir', '--options', file]);
  const ask = (url: string, init = {}) =>
    fetch(url, {
      ...init,
      headers: { authorization: `Bearer ${readFileSync(join(folder, 'token'), 'utf8').trim()}` },
    });
  let practitioner: string;

  async function expectHeld(count: number) {
    const server = await start();
    await expect.poll(() => server.monitor('metrics'), WAIT).toContain(`\nphr_hl7_held_urgent ${count}\n`);
    return server;
  }

  beforeEach(async () => {
    await install(region.gp, { ...HL7_SERVER_OPTIONS, 'token-file': 'token' });
    const server = await start();
    for (const number of [1, 2, 3]) await sendCriticalResult(server.hl7, number);
    const body = Buffer.from(
      JSON.stringify({ resourceType: 'Practitioner', name: [{ family: 'Okafor-Reyes' }] }),
    );
    practitioner = (await (await ask(`${server.url}/Practitioner`, { method: 'POST', body })).json()).id;
    await server.stop();
  });

  it('brings acknowledged results and shared resources back after a lost disk, and holds no plaintext', async () => {
    const copies = readdirSync(disk, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
    expect(copies.map((one) => readFileSync(join(one.parentPath, one.name), 'latin1')).join()).not.toMatch(
      /Lindqvist|Okafor-Reyes/,
    );
    await loseDisk(region.gp);
    await expect(start()).rejects.toThrow('phr backup restore');
    expect([(await backup('verify')).code, (await backup('restore')).code]).toEqual([0, 2]);
    expect(await backup('restore', '--yes')).toMatchObject({ code: 0 });
    const server = await expectHeld(3);
    expect(await (await ask(`${server.url}/Practitioner/${practitioner}`)).text()).toContain('Okafor-Reyes');
    expect(await backup('restore', '--yes')).toMatchObject({
      code: 1,
      err: expect.stringContaining('Stop it first'),
    });
    await server.stop();
  });

  it('keeps a subscription without --subscriptions, also after a lost disk', async () => {
    const first = await start();
    const channel = { type: 'rest-hook', endpoint: `${first.url}/hook` };
    const subscription = {
      resourceType: 'Subscription',
      criteria: 'urn:phr-mesh:topic:record-changed',
      channel,
    };
    const body = Buffer.from(JSON.stringify(subscription));
    const { id } = await (await ask(`${first.url}/Subscription`, { method: 'POST', body })).json();
    await first.stop();
    await loseDisk(region.gp);
    expect(await backup('restore', '--yes')).toMatchObject({ code: 0 });
    const second = await start();
    expect((await ask(`${second.url}/Subscription/${id}`)).status).toBe(200);
    await second.stop();
  });

  it('leaves the known-device entry out of a named offline directory, but not its queued lines', async () => {
    await install(region.gp, { ...HL7_SERVER_OPTIONS, 'offline-dir': 'offline' });
    mkdirSync(join(folder, 'offline'));
    writeFileSync(join(folder, 'offline', 'aa'), new Uint8Array(KNOWN_DEVICE_BYTES));
    writeFileSync(join(folder, 'offline', 'bb'), new Uint8Array(KNOWN_DEVICE_BYTES + 100));
    await (await start()).stop();
    await loseDisk(region.gp);
    await backup('restore', '--yes');
    expect(readdirSync(join(folder, 'offline'))).toEqual(['bb']);
  });

  it('is overwritten neither by a server that lost a part of its data nor by an old image of its disk', async () => {
    cpSync(folder, `${folder}-image`, { recursive: true });
    const server = await start();
    expect(await sendCriticalResult(server.hl7, 4)).toBe('AA');
    await server.stop();
    for (const fault of [
      () => rmSync(join(folder, 'index'), { recursive: true }),
      () => truncateSync(join(folder, 'inbox', 'inbox.sqlite')),
      () => cpSync(`${folder}-image`, folder, { recursive: true }),
    ]) {
      fault();
      vi.setSystemTime(Date.now() + 1);
      await expect(start()).rejects.toThrow('phr backup restore');
      expect(await backup('restore', '--yes')).toMatchObject({
        code: 0,
        out: expect.stringContaining('previous data'),
      });
    }
    await (await expectHeld(4)).stop();
  });

  it('starts on a mount whose every call fails, as a stale one does, and takes results', async () => {
    renameSync(disk, `${disk}-away`);
    symlinkSync(disk, disk);
    const server = await start();
    await expect.poll(() => server.monitor('readyz'), WAIT).toContain('There is no recent backup');
    expect(await sendCriticalResult(server.hl7, 4)).toBe('AA');
  });

  it('reports a disk that is not mounted, still takes results, and catches up', async () => {
    renameSync(disk, `${disk}-away`);
    mkdirSync(disk);
    const server = await start();
    await expect.poll(() => server.monitor('readyz'), WAIT).toContain('is gone');
    expect(await server.monitor('metrics')).toContain('phr_backup_job_late{backup="fhir"} 1');
    expect([await sendCriticalResult(server.hl7, 4), readdirSync(disk)]).toEqual(['AA', []]);
    renameSync(`${disk}-away`, disk);
    await server.stop();
    await loseDisk(region.gp);
    await backup('restore', '--yes');
    await (await expectHeld(4)).stop();
  });

  it('writes a file again after a start only if its copy has decayed', async () => {
    const copy = join(disk, 'files', readdirSync(join(disk, 'files'))[0]!);
    const { mtimeMs } = statSync(copy);
    await (await start()).stop();
    expect(statSync(copy).mtimeMs).toBe(mtimeMs);
    writeFileSync(copy, 'decayed');
    await (await start()).stop();
    expect(await backup('verify')).toMatchObject({ code: 0 });
  });

  it('names what is damaged, and restores the rest only when asked to', async () => {
    await loseDisk(region.gp);
    writeFileSync(join(disk, 'server-backup.json'), '{');
    writeFileSync(join(disk, 'files', readdirSync(join(disk, 'files'))[0]!), 'decayed');
    expect(await backup('verify')).toMatchObject({ code: 1, out: expect.stringContaining('shared/') });
    cpSync(disk, `${disk}-snapshot`, { recursive: true });
    expect((await backup('verify', '--backup', `${disk}-snapshot`)).out).toMatch(/is damaged\n$/);
    expect((await backup('verify', '--backup', disk)).out).toContain('restart the server');
    expect(await backup('restore', '--yes')).toMatchObject({ code: 1 });
    expect(existsSync(join(folder, 'inbox', 'inbox.sqlite'))).toBe(false);
    expect((await backup('restore', '--yes', '--anyway')).out).toContain('NOT RESTORED: shared/');
    await (await expectHeld(3)).stop();
    expect(await backup('verify')).toMatchObject({ code: 0 });
    for (const bytes of [8192, 0]) {
      truncateSync(join(disk, 'database.sqlite'), bytes);
      expect(await backup('restore', '--yes')).toMatchObject({
        code: 1,
        err: expect.stringContaining('the database'),
      });
    }
    actAsRootOn(join(folder, 'inbox', 'inbox.sqlite'));
    await expect(start()).rejects.toThrow('belongs to another user');
    expect(await backup('restore', '--yes', '--anyway')).toMatchObject({ code: 2 });
  });
});

it("a gateway's backup brings back its apps and the readings that it had not written", async () => {
  const { network } = region;
  const [account, maria] = [
    await region.join('gateway', 'staff', 0),
    await region.join('maria', 'patient', 0),
  ];
  vi.setSystemTime(network.timeMs);
  network.gateway.configure(account.keys.id);
  await install(account, { data: 'data', port: 0, 'public-url': 'http://127.0.0.1' });
  const start = () => startServer(['gateway', 'serve', '--options', file]);
  let server = await start();
  const { address } = await (await maria.care.apps()).connect(maria.keys.id, 'health-connect');
  const pulse = (bpm: number) =>
    sendAsApp(
      address.replace('127.0.0.1', `127.0.0.1:${server.port}`),
      healthConnectBody(network.timeMs - 1000 * bpm, { heart_rate: { bpm } }),
    );
  const stored = async () =>
    (await readBack(maria, maria.keys.id, '*')).readings.map((line) => line.split(' ')[3]);
  const outage = vi
    .spyOn(network, 'fetchOf')
    .mockReturnValue(async () => refusalResponse(503, 'unavailable'));
  expect(await pulse(71)).toMatchObject({ status: 200 });
  await server.stop();
  outage.mockRestore();
  expect(await stored()).toEqual([]);

  await loseDisk(account);
  await expect(start()).rejects.toThrow('phr backup restore');
  expect(await backup('restore', '--yes')).toMatchObject({ code: 0 });
  server = await start();
  await expect.poll(stored, WAIT).toEqual(['71']);
  expect(await pulse(72)).toMatchObject({ status: 200 });
  expect(await server.monitor('metrics')).toMatch(
    /^phr_gateway_ready 1$.*^phr_gateway_enrolments_failing 0$/ms,
  );
  await server.stop();

  // An unsent object of a backup may have been sent since, so it must take no more readings.
  const copy = new QueueDatabase(join(disk, 'database.sqlite'));
  copy.run("UPDATE objects SET state = 'ready'");
  copy.close();
  await backup('restore', '--yes');
  const queue = new QueueDatabase(join(folder, 'data', 'queue.sqlite'));
  expect(queue.all('SELECT DISTINCT state FROM objects')).toEqual([{ state: 'sending' }]);
  queue.close();
});

describe('the start of a backup', () => {
  async function open(cwd: string, state: string, isUpdated = false): Promise<string> {
    let log = '';
    const io = { err: (text: string) => void (log += text), stateDir: join(cwd, state) } as CliIo;
    const options = new Options({ options: 'my fhir.json', index: 'index', backup: 'disk' }, cwd);
    using opened = await ServerBackup.open({ kind: 'fhir', options }, io);
    if (isUpdated) ServerBackup.start(opened, undefined);
    await opened?.stop();
    return log;
  }

  it('advises a command that a shell can run', async () => {
    const cwd = scratchDirectory();
    const note = { id: 'a', sequence: 1, atMs: 1, parts: ['shared'], directory: join(cwd, 'disk') };
    mkdirSync(join(cwd, 'my fhir.state'));
    writeFileSync(join(cwd, 'my fhir.state', 'backup.json'), JSON.stringify(note));
    await expect(open(cwd, 'my fhir.state')).rejects.toThrow(`--options '${cwd}/my fhir.json' --yes`);
  });

  it('tells an empty directory in the place of its data from one that the server has emptied', async () => {
    const cwd = scratchDirectory();
    const shared = join(cwd, 'index', 'shared');
    for (const path of [shared, join(cwd, 'disk')]) mkdirSync(path, { recursive: true });
    writeFileSync(join(shared, 'a'), 'a');
    await open(cwd, 'my fhir.state', true);
    rmSync(join(shared, 'a'));
    expect(await open(cwd, 'my fhir.state')).toBe('');
    renameSync(shared, `${shared}-lost`);
    mkdirSync(shared);
    const outcome = await open(cwd, 'my fhir.state', true).catch(String);
    expect(readdirSync(join(cwd, 'disk', 'files'))).toHaveLength(1);
    expect(outcome).toContain('phr backup restore');
  });

  it('takes an earlier journal into the state directory, once', () => {
    const cwd = scratchDirectory();
    const former = join(cwd, 'home', 'journal');
    mkdirSync(former, { recursive: true });
    const options = new Options({ options: 'my fhir.json', backup: 'disk' }, cwd);
    for (const name of ['earlier', 'later']) {
      writeFileSync(join(former, name), name);
      const { stateDir } = withServerState({ kind: 'fhir', options }, {
        stateDir: join(cwd, 'home'),
      } as CliIo);
      expect(stateDir).toBe(join(cwd, 'my fhir.state'));
      expect(readdirSync(join(stateDir!, 'journal'))).toEqual(['earlier']);
    }
  });
});
