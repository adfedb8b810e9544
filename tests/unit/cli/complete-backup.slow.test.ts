import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { decodeRecordHeader, linkOf, parseLink, toHex, utf8, type CID } from '#crypto';
import { readRecord } from '#consensus/ledger';
import {
  DurableBlockstore,
  openBlockstore,
  openLedgerReader,
  openLedgerStore,
  StorageError,
  type LedgerStore,
} from '#storage';
import { updateContinuousBackup } from '../../../cli/commands/backup/continuous.ts';
import { createBackup } from '../../../cli/commands/backup/create.ts';
import { readBackupManifest } from '../../../cli/commands/backup/manifest.ts';
import type { BlockSupplier } from '../../../cli/commands/backup/records.ts';
import { restoreBackup } from '../../../cli/commands/backup/verify-and-restore.ts';
import type { ProgressContext } from '../../../cli/terminal/progress.ts';
import { readContinuousBackup } from '../../../node/backup/backup-log.ts';
import { answerBlockRequest, sealBlockRequest } from '../../../node/backup/block-request.ts';
import { BlockReferences } from '../../../node/retention/block-references.ts';
import { backend, node } from '../ledger/consortium.ts';
import { NOVEMBER, openClinic, type Clinic } from '../sdk/support/clinic.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { writeLedgerFiles, writeNodeFiles } from './node-files.ts';
import { phr } from './run-phr.ts';
import { holdsBlock, holdsBytes } from '../../support/packs.ts';

const NOTHING = { records: 0, attachments: 0, ledgerBlocks: 0 };
let clinic: Clinic;
let files: ReturnType<typeof writeNodeFiles>;
let store: LedgerStore;
let directory: string;
/** Blocks that no member gives. */
const withheld = new Set<string>();

/** The node holds no block itself, so everything comes from the other members. */
const supply: BlockSupplier = async (cids, target) => {
  for (const cid of cids)
    if (!withheld.has(String(cid))) await target.put(cid, clinic.network.blocks.get(String(cid))!);
};
const init = () => ({ ...files, directory, name: 'old', genesis: clinic.network.genesis, nowMs: 0, supply });
const update = (work?: ProgressContext) => updateContinuousBackup(init(), work);
const run = (...words: string[]) =>
  phr(['backup', ...words, '--config', files.config, '--backup', directory]);
const holds = (cid: CID, place = directory): boolean => holdsBlock(join(place, 'blocks'), cid);

/** Saves a record, commits its block at the node, and returns its header. */
async function write(bytes = 10): Promise<CID> {
  const { network, maria } = clinic;
  const before = new Map(Array.from(network.state.entries(), ([key, value]) => [toHex(key), toHex(value)]));
  const record = {
    resource: new Uint8Array(bytes),
    category: 'vital-signs',
    month: NOVEMBER,
    keywords: ['note'],
  };
  const [saved] = await maria.records.upload({ patient: maria.keys.id, records: [record] });
  const changes = [...network.state.entries()].filter(
    ([key, value]) => before.get(toHex(key)) !== toHex(value),
  );
  for (let height = store.head()!.height + 1; height <= network.height; height += 1)
    store.commit({ ...network.chain[height - 1]!, height, changes });
  return readRecord((key) => network.state.get(key), saved!.recordId)!.header;
}

const erase = (cid: CID): void => store.write([new BlockReferences(store).erased({ cid, claim: 1 }, true)]);

async function restore(from = directory) {
  const dataDir = scratchDirectory();
  const { findings } = await restoreBackup(
    { ...init(), backend, directory: from, list: readBackupManifest(from) },
    dataDir,
  );
  return { dataDir, problems: findings.filter(({ state }) => state !== 'ok') };
}

beforeEach(async () => {
  clinic = await openClinic();
  files = writeNodeFiles(clinic.network, scratchDirectory());
  writeLedgerFiles(clinic.network, files.ledger);
  store = openLedgerStore(files.ledger);
  directory = join(scratchDirectory(), 'backup');
  withheld.clear();
  vi.spyOn(globalThis, 'fetch').mockRejectedValue(new Error('the node is stopped'));
});
afterEach(() => {
  store.close();
  vi.restoreAllMocks();
});

describe('a backup', () => {
  it('holds every block of the network, including the parts of a large record', async () => {
    await write(1_100_000);
    expect((await createBackup(init())).missing).toEqual(NOTHING);
    const { dataDir, problems } = await restore();
    expect(problems).toEqual([]);
    expect([...clinic.network.blocks.keys()].filter((cid) => !holds(parseLink(cid), dataDir))).toEqual([]);
  });

  it('takes from an earlier one what the ledger still needs, and no part of an erased record', async () => {
    const [kept, erased] = [await write(), await write()];
    await createBackup(init());
    erase(erased);
    const later = join(scratchDirectory(), 'later');
    const made = await createBackup({
      ...init(),
      directory: later,
      earlier: directory,
      supply: () => Promise.resolve(),
    });
    expect([made.missing, holds(kept, later), (await restore(later)).problems]).toEqual([NOTHING, true, []]);
    const header = clinic.network.blocks.get(String(erased))!;
    for (const bytes of [header, clinic.network.blocks.get(String(decodeRecordHeader(header).bodyCid))!])
      expect([holdsBytes(directory, bytes), holdsBytes(later, bytes)]).toEqual([true, false]);
  });

  it('says what it lacks when it is made, verified and restored, and does not count what was erased', async () => {
    await write();
    erase(await write());
    for (const words of [['create'], ['verify'], ['restore', '--yes']])
      expect(await run(...words)).toMatchObject({
        code: 0,
        out: expect.stringMatching(/INCOMPLETE.*records: 1\b/),
      });
  });

  it('gets blocks from its node only with the key of that node', async () => {
    const bytes = utf8('sealed');
    const ask = (name: string) =>
      answerBlockRequest(
        { backend, keys: node('north') },
        { get: () => Promise.resolve(bytes) },
        sealBlockRequest({ backend, keys: node(name) }, [linkOf('raw', bytes)]),
        new AbortController().signal,
      );
    expect(await ask('north')).toEqual([bytes]);
    await expect(ask('east')).rejects.toMatchObject({ code: 'forbidden' });
  });
});

describe('a continuous backup', () => {
  beforeEach(() => mkdirSync(directory));

  it('can be restored after a kill at any step of an update, and then finishes its erasures', async () => {
    const erased = await write();
    store.put('advice-boxes', utf8('old'), utf8('note'));
    await update();
    expect(holds(erased)).toBe(true);
    const added = [await write(), await write()];
    erase(erased);
    store.update('advice-boxes', [
      [utf8('old'), null],
      [utf8('new'), utf8('note')],
    ]);
    const killed: string[] = [];
    const show = (): void => {
      killed.push(scratchDirectory());
      cpSync(directory, killed.at(-1)!, { recursive: true });
    };
    await update({ show });
    expect(killed).toHaveLength(5);
    for (const copy of killed) {
      expect((await restore(copy)).problems).toEqual([]);
      await updateContinuousBackup({ ...init(), directory: copy });
      expect([erased, ...added].map((cid) => holds(cid, copy))).toEqual([false, true, true]);
      expect(holdsBytes(copy, clinic.network.blocks.get(String(erased))!)).toBe(false);
      using ledger = openLedgerReader(join(copy, 'ledger'));
      expect(ledger.height).toBe(clinic.network.height);
      expect(ledger.range('advice-boxes', new Uint8Array(0), 9)).toEqual([[utf8('new'), utf8('note')]]);
    }
  });

  it('counts a record that no member gives, and fetches it later', async () => {
    withheld.add(String(await write()));
    expect((await update()).missing).toEqual({ ...NOTHING, records: 1 });
    await write();
    expect((await update()).missing.records).toBe(1);
    withheld.clear();
    expect(await update()).toMatchObject({ missing: NOTHING, gaps: [] });
  });

  it('stays usable on a full disk, and follows a node that has installed a snapshot', async () => {
    await update();
    await write();
    vi.spyOn(DurableBlockstore.prototype, 'put').mockRejectedValueOnce(new StorageError('disk-full'));
    await expect(update()).rejects.toMatchObject({ code: 'disk-full' });
    expect((await restore()).problems).toEqual([]);
    const { network } = clinic;
    network.commit([]);
    store.stagedSnapshot.replace(new Uint8Array(0), undefined, network.state.entries());
    store.installSnapshot({ ...network.chain.at(-1)!, height: network.height }, [], []);
    expect(await update()).toMatchObject({ height: network.height, missing: NOTHING });
    expect((await restore()).problems).toEqual([]);
  });

  it('never follows a node that went back or took another branch', async () => {
    const older = scratchDirectory();
    cpSync(files.dataDir, older, { recursive: true });
    await write();
    const manifest = await update();
    const follow = () => updateContinuousBackup({ ...init(), dataDir: older });
    await expect(follow()).rejects.toThrow('behind the backup');
    const branch = openLedgerStore(join(older, 'ledger'));
    branch.commit({ ...branch.head()!, height: manifest.height, changes: [] });
    branch.close();
    await expect(follow()).rejects.toThrow('given up');
    expect(readBackupManifest(directory)).toEqual(manifest);
  });

  it('that has lost a record fails its check, and is restored only on request', async () => {
    const header = await write();
    await update();
    await (await openBlockstore(join(directory, 'blocks'), { mode: 'archive' })).delete(header);
    expect(await run('verify')).toMatchObject({ code: 1 });
    expect(await run('restore', '--yes')).toMatchObject({
      code: 1,
      err: expect.stringContaining('--anyway'),
    });
    expect(await run('restore', '--yes', '--anyway')).toMatchObject({
      code: 0,
      out: expect.stringContaining('INCOMPLETE'),
    });
  });

  it('says what to do when the parent directory is missing, and creates nothing', async () => {
    const disk = join(directory, 'unmounted');
    const { code, err } = await phr([
      'backup',
      'follow',
      '--config',
      files.config,
      '--backup',
      join(disk, 'continuous'),
    ]);
    expect(code).toBe(2);
    expect(err).toContain(`${disk} does not exist: mount the backup disk, or create the directory`);
    expect([existsSync(disk), readContinuousBackup(files.dataDir)]).toEqual([false, undefined]);
  });

  it('writes neither into a directory with other files nor where its disk was mounted', async () => {
    mkdirSync(join(directory, 'other'));
    expect(await run('follow', '--once')).toMatchObject({ code: 2 });
    expect([readdirSync(directory), readContinuousBackup(files.dataDir)]).toEqual([['other'], undefined]);
    rmSync(join(directory, 'other'), { recursive: true });
    await update();
    expect(await run('follow', '--once')).toMatchObject({ code: 0 });
    const { atMs } = readContinuousBackup(files.dataDir)!;
    renameSync(directory, `${directory}-unmounted`);
    expect(await run('follow', '--once')).toMatchObject({ code: 1 });
    expect(existsSync(directory)).toBe(false);
    expect(readContinuousBackup(files.dataDir)).toMatchObject({
      atMs,
      error: expect.stringContaining('is gone'),
    });
  });
});
