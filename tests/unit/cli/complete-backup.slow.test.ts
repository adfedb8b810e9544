import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS, MINUTE_MS } from '#base';
import { decodeRecordHeader, linkOf, parseLink, sha256, toHex, utf8, type CID } from '#crypto';
import { decodeBlock } from '#consensus';
import { attachmentsOf, decodeTransaction, readRecord } from '#consensus/ledger';
import {
  DurableBlockstore,
  findChainFile,
  openBlockstore,
  openLedgerReader,
  openLedgerStore,
  StorageError,
  type LedgerStore,
} from '#storage';
import { updateContinuousBackup } from '../../../cli/commands/backup/continuous.ts';
import { changedLocalRows } from '../../../cli/commands/backup/changed-rows.ts';
import { BlockSet } from '../../../cli/commands/backup/block-set.ts';
import { copyContinuousBackup, dropUnlinkedBlocks } from '../../../cli/commands/backup/daily-copy.ts';
import { createBackup } from '../../../cli/commands/backup/create.ts';
import { findBackupManifest, readBackupManifest } from '../../../cli/commands/backup/manifest.ts';
import type { BlockSupplier } from '../../../cli/commands/backup/records.ts';
import { restoreBackup, verifyBackup } from '../../../cli/commands/backup/verify-and-restore.ts';
import type { ProgressContext } from '../../../cli/terminal/progress.ts';
import {
  announceBackupPause,
  recordContinuousBackup,
  readBackupStatus,
  readContinuousBackup,
} from '../../../node/backup/backup-log.ts';
import { answerBlockRequest, sealBlockRequest } from '../../../node/backup/block-request.ts';
import { recordFailedBackup } from '../../../node/backup/failed-backups.ts';
import { BlockReferences, REFERENCE_KIND } from '../../../node/retention/block-references.ts';
import { ORPHANED_BODIES } from '../../../node/retention/block-retention.ts';
import { withErasureStamps } from '../../../node/retention/erasure-stamps.ts';
import { backend, node } from '../ledger/consortium.ts';
import { NOVEMBER, openClinic, type Clinic } from '../sdk/support/clinic.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { writeLedgerFiles, writeNodeFiles } from './node-files.ts';
import { phr } from './run-phr.ts';
import { openBucket } from '../../../node/bucket/open-bucket.ts';
import { mockS3 } from '../../support/bucket/mock-s3.ts';
import { createTestBucket } from '../../support/bucket/test-bucket.ts';
import { holdsBlock, holdsBytes, packFiles } from '../../support/packs.ts';
import { FILE_FAULTS, flipBytesIn } from '../../support/file-damage.ts';
import { WrapStore } from '../../../dashboard/accounts/wrap-store.ts';

const NOTHING = { records: 0, attachments: 0, ledgerBlocks: 0 };
let clinic: Clinic;
let files: ReturnType<typeof writeNodeFiles>;
let store: LedgerStore;
let directory: string;
/** Blocks that no member will serve. */
const withheld = new Set<string>();

/** Supplies blocks as the other members would. The node under test stores no blocks itself. */
const supply: BlockSupplier = async (cids, target) => {
  for (const cid of cids)
    if (!withheld.has(String(cid))) await target.put(cid, clinic.network.everStored(cid)!);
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

const erase = (cid: CID): void =>
  store.write(withErasureStamps([new BlockReferences(store).erased({ cid, claim: 1 }, true)]));

async function restore(from = directory, options: Parameters<typeof restoreBackup>[3] = {}) {
  const dataDir = scratchDirectory();
  const { findings, height } = await restoreBackup(
    { ...init(), backend, directory: from, list: findBackupManifest(from) },
    dataDir,
    {},
    options,
  );
  return { dataDir, height, problems: findings.filter(({ state }) => state !== 'ok') };
}

const status = () => readBackupStatus(files.dataDir, Date.now());
const PASSKEYS = ['one', 'two'].map((name) => ({
  lookup: sha256(utf8(name)),
  kind: 'passkey' as const,
  box: sha256(utf8(`box ${name}`)),
  label: utf8(name),
}));

const firstAttachment = (): CID =>
  clinic.network.chain
    .flatMap(({ block }) => decodeBlock(block).transactions)
    .flatMap((wire) => attachmentsOf(decodeTransaction(wire).transaction))[0]!;

function addPasskeys(): void {
  const wraps = new WrapStore(join(files.dataDir, 'accounts', 'accounts.sqlite'), new Uint8Array(32));
  for (const passkey of PASSKEYS) wraps.put(clinic.maria.keys.id, passkey, 1);
  wraps.close();
}

/** Gives the node every block, so that commands need no other member. */
async function storeAllBlocks(): Promise<void> {
  await using blocks = await openBlockstore(join(files.dataDir, 'blocks'));
  await supply(
    [...clinic.network.blocks.keys()].map((cid) => parseLink(cid)),
    blocks,
  );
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

  it('reuses the blocks of an earlier backup that the ledger still needs, but no part of an erased record', async () => {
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
    const header = clinic.network.everStored(erased)!;
    for (const bytes of [header, clinic.network.blocks.get(String(decodeRecordHeader(header).bodyCid))!])
      expect([holdsBytes(directory, bytes), holdsBytes(later, bytes)]).toEqual([true, false]);
  });

  it('reports missing blocks on creation, verification and restore, without counting erased ones', async () => {
    await write();
    erase(await write());
    for (const words of [['create'], ['verify'], ['restore', '--yes']])
      expect(await run(...words)).toMatchObject({
        code: 0,
        out: expect.stringMatching(/INCOMPLETE.*records: 1\b/),
      });
  });

  it("can fetch blocks from its node only with that node's key", async () => {
    const bytes = utf8('sealed');
    const ask = (name: string) =>
      answerBlockRequest(
        { backend, keys: node('north') },
        { blocks: { get: () => Promise.resolve(bytes) }, retention: { seen: () => Promise.resolve() } },
        sealBlockRequest({ backend, keys: node(name) }, [linkOf('raw', bytes)]),
        { signal: new AbortController().signal },
      );
    expect(await ask('north')).toEqual([bytes]);
    await expect(ask('east')).rejects.toMatchObject({ code: 'forbidden' });
  });
});

describe('a continuous backup', () => {
  beforeEach(() => mkdirSync(directory));

  it('stays restorable if an update is killed at any step, and then completes pending erasures', async () => {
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
      expect(holdsBytes(copy, clinic.network.everStored(erased)!)).toBe(false);
      using ledger = openLedgerReader(join(copy, 'ledger'));
      expect(ledger.height).toBe(clinic.network.height);
      expect(ledger.range('advice-boxes', new Uint8Array(0), 9)).toEqual([[utf8('new'), utf8('note')]]);
    }
  });

  it.each(['extended', 'replaced'])(
    'tells a restored node the body of an erased record that it never held, if the ledger is %s',
    async (how) => {
      const [, erased] = [await write(), await write()];
      await update();
      erase(erased);
      if (how === 'replaced') recordFailedBackup(files.dataDir, directory, true);
      await update();
      recordFailedBackup(files.dataDir, directory, true);
      await update();
      await updateContinuousBackup({ ...init(), nowMs: DAY_MS });
      using ledger = openLedgerReader(join((await restore()).dataDir, 'ledger'));
      expect(ledger.range(ORPHANED_BODIES, new Uint8Array(0), 9).map(([, link]) => link)).toEqual([
        decodeRecordHeader(clinic.network.everStored(erased)!).bodyCid.bytes.slice(),
      ]);
    },
  );

  it('takes the node’s indexes each night, unless they are damaged', async () => {
    const [old, fresh] = [utf8('an old row'), utf8('a fresh row')];
    const restoredRows = async () => {
      using ledger = openLedgerReader(join((await restore()).dataDir, 'ledger'));
      return ledger.range('record-log', new Uint8Array(0), 9).map(([key]) => key);
    };
    store.put('record-log', old, old);
    await update();
    store.update('record-log', [
      [old, null],
      [fresh, fresh],
    ]);
    await update();
    expect(await restoredRows()).toEqual([old]);
    await updateContinuousBackup({ ...init(), nowMs: DAY_MS });
    expect([await restoredRows(), holdsBytes(directory, old)]).toEqual([[fresh], false]);
    store.scrub();
    store.close();
    flipBytesIn(join(files.ledger, 'ledger.sqlite'), fresh);
    await expect(updateContinuousBackup({ ...init(), nowMs: 2 * DAY_MS })).rejects.toThrow('phr check');
    expect(await restoredRows()).toEqual([fresh]);
  });

  it('takes nothing from the interrupted restore of an older backup', async () => {
    const [erased, older, dataDir] = [await write(), scratchDirectory(), scratchDirectory()];
    await update();
    cpSync(directory, older, { recursive: true, filter: (file) => !file.endsWith('hints.json') });
    erase(erased);
    await update();
    const from = (place: string) => ({
      ...init(),
      backend,
      directory: place,
      list: findBackupManifest(place),
    });
    const stop = new AbortController();
    const show = (line: () => string): void => void (line().startsWith('records:') && stop.abort());
    await expect(restoreBackup(from(older), dataDir, { signal: stop.signal, show })).rejects.toThrow(
      'aborted',
    );
    await restoreBackup(from(directory), dataDir);
    expect([holds(firstAttachment(), dataDir), holds(erased, dataDir)]).toEqual([true, false]);
  });

  it('is restored without going through its chain', async () => {
    await update();
    const lines: string[] = [];
    const backup = { ...init(), backend, list: findBackupManifest(directory) };
    const { height } = await restoreBackup(backup, scratchDirectory(), {
      show: (line) => lines.push(line()),
    });
    expect([height, lines.filter((line) => /^(?:state|records):/.test(line))]).toEqual([
      clinic.network.height,
      [],
    ]);
  });

  it('reads only the erasures near a new one', async () => {
    for (let i = 0; i < 20; i += 1) erase(linkOf('raw', Uint8Array.of(i)));
    await update();
    const cid = linkOf('raw', utf8('new'));
    erase(cid);
    using copy = openLedgerReader(join(directory, 'ledger'));
    const range = vi.spyOn(copy, 'range');
    const [first] = [
      ...changedLocalRows({ ledger: store, directory: files.ledger, ignoresStamps: false }, copy),
    ];
    expect(first?.[1]).toEqual(cid.multihash.digest);
    const reads = range.mock.calls.filter(([namespace]) => namespace === 'erased-blocks');
    expect(reads.map(([, prefix]) => prefix.length)).toEqual([2]);
  });

  it('rewrites no large pack for a replaced attachment, once it has moved them out', async () => {
    const { id } = clinic.maria.keys;
    store.write(new BlockReferences(store).link(id, id, [firstAttachment()], REFERENCE_KIND.attachment));
    await write(1_100_000);
    const record = await write();
    await update();
    erase(record);
    await update();
    const large = () => packFiles(join(directory, 'blocks')).filter((file) => statSync(file).size > 1e6);
    const [before, key] = [large(), firstAttachment()];
    erase(key);
    await update();
    expect([large(), holdsBytes(directory, clinic.network.everStored(key)!)]).toEqual([before, false]);
    expect((await restore()).problems).toEqual([]);
  });

  it('cannot serve as a node’s data directory', async () => {
    await update();
    cpSync(join(directory, 'backup.json'), join(files.dataDir, 'backup.json'));
    expect((await phr(['start', '--config', files.config])).err).toContain('is a backup');
    mkdirSync(join(directory, 'journal'));
    await expect(update()).rejects.toThrow('a node has run');
  });

  it('counts a record that no member serves as missing, and fetches it later', async () => {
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

  it('says that a node whose database is empty has no ledger', async () => {
    const dataDir = scratchDirectory();
    mkdirSync(join(dataDir, 'ledger'));
    writeFileSync(join(dataDir, 'ledger', 'ledger.sqlite'), '');
    await expect(updateContinuousBackup({ ...init(), dataDir })).rejects.toThrow('has no ledger yet');
  });

  it('refuses to follow a node that has rolled back or switched to another branch', async () => {
    const older = scratchDirectory();
    cpSync(files.dataDir, older, { recursive: true });
    await write();
    const manifest = await update();
    const follow = () => updateContinuousBackup({ ...init(), dataDir: older });
    await expect(follow()).rejects.toThrow('behind the backup');
    const branch = openLedgerStore(join(older, 'ledger'));
    branch.commit({ ...branch.head()!, height: manifest.height, changes: [] });
    branch.close();
    await expect(follow()).rejects.toThrow('has abandoned');
    expect(readBackupManifest(directory)).toEqual(manifest);
  });

  it('fails verification after losing a record, and then restores only with explicit confirmation', async () => {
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

  it('fails verification after losing a record of a block that already lacked another', async () => {
    const { network, maria } = clinic;
    const record = { resource: utf8('a'), category: 'vital-signs', month: NOVEMBER, keywords: ['note'] };
    const saved = await maria.records.upload({
      patient: maria.keys.id,
      records: [record, { ...record, resource: utf8('b') }],
    });
    for (let height = store.head()!.height + 1; height <= network.height; height += 1)
      store.commit({ ...network.chain[height - 1]!, height, changes: [...network.state.entries()] });
    const [absent, lost] = saved.map(
      ({ recordId }) => readRecord((key) => network.state.get(key), recordId)!.header,
    );
    withheld.add(String(absent));
    await update();
    expect((await run('verify')).code).toBe(0);
    await (await openBlockstore(join(directory, 'blocks'), { mode: 'archive' })).delete(lost!);
    expect((await run('verify')).code).toBe(1);
  });

  it('explains what to do when the parent directory is missing, and creates nothing', async () => {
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

  it('refuses to write into a directory with other files, or into the mount point of a missing disk', async () => {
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
    expect(status()?.isDamaged).toBe(true);
    await storeAllBlocks();
    expect(await run('follow', '--once', '--new')).toMatchObject({ code: 0 });
    expect(status()?.isDamaged).toBeUndefined();
  });
});

describe('a damaged continuous backup', () => {
  const inBackup = (path: string): string => join(directory, path);
  let header: CID;
  beforeEach(async () => {
    mkdirSync(directory);
    addPasskeys();
    await update();
    header = await write();
    await update();
  });

  it.each([
    ['its packs are deleted', () => packFiles(inBackup('blocks')).forEach(FILE_FAULTS.deleted)],
    ['its folder of blocks is deleted', () => rmSync(inBackup('blocks'), { recursive: true })],
    [
      'a bit of a record flips',
      () => flipBytesIn(packFiles(inBackup('blocks'))[0]!, clinic.network.everStored(header)!),
    ],
    [
      'a bit of a record’s body flips',
      () =>
        flipBytesIn(
          packFiles(inBackup('blocks'))[0]!,
          clinic.network.blocks.get(String(decodeRecordHeader(clinic.network.everStored(header)!).bodyCid))!,
        ),
    ],
    [
      'a bit of a keyring flips',
      () =>
        flipBytesIn(packFiles(inBackup('blocks'))[0]!, clinic.network.blocks.get(String(firstAttachment()))!),
    ],
    ['its chain is cut short', () => FILE_FAULTS.truncated(findChainFile(inBackup('ledger'))!)],
    [
      'a bit of an old block flips',
      () => flipBytesIn(inBackup('ledger/ledger.sqlite'), clinic.network.chain[0]!.certificate.subarray(-32)),
    ],
    ['its state’s pages are cut short', () => FILE_FAULTS.truncated(inBackup('ledger/state.pages'))],
    ['a bit of a passkey flips', () => flipBytesIn(inBackup('accounts/accounts.sqlite'), PASSKEYS[0]!.box)],
    [
      'a digit of its manifest changes',
      () => flipBytesIn(inBackup('backup.json'), utf8(readBackupManifest(directory).hash)),
    ],
  ])('repairs the backup on the next update when %s', async (_, spoil) => {
    spoil();
    expect((await restore()).problems).not.toEqual([]);
    const onDamage = vi.fn();
    expect((await updateContinuousBackup({ ...init(), onDamage })).missing).toEqual(NOTHING);
    expect(onDamage).toHaveBeenCalled();
    expect([(await restore()).problems, status()]).toEqual([[], undefined]);
  });

  it.each(['deleted', 'truncated'] as const)(
    'reports a damaged last record if the pack index is %s',
    async (fault) => {
      const { bodyCid } = decodeRecordHeader(clinic.network.everStored(await write())!);
      await update();
      FILE_FAULTS[fault](inBackup('blocks/index.sqlite'));
      flipBytesIn(packFiles(inBackup('blocks')).at(-1)!, clinic.network.everStored(bodyCid)!);
      expect((await restore()).problems).toMatchObject([{ part: 'records', state: 'failed' }]);
    },
  );

  it('stays marked as damaged after a failed verification until an update repairs it', async () => {
    packFiles(inBackup('blocks')).forEach(FILE_FAULTS.deleted);
    expect(await run('verify')).toMatchObject({ code: 1, out: expect.stringContaining('next update') });
    expect(status()?.isDamaged).toBe(true);
    expect(await run('follow', '--once')).toMatchObject({
      code: 3,
      out: expect.stringContaining('INCOMPLETE'),
    });
    await storeAllBlocks();
    expect(await run('follow', '--once')).toMatchObject({ code: 0 });
    expect(status()).toEqual({
      atMs: expect.any(Number),
      missing: 0,
      isContinuous: true,
      isLate: false,
      isOnDataDisk: true,
    });
    expect(await run('verify')).toMatchObject({ code: 0 });
  });

  it('still records a pack as lost if the next update fails', async () => {
    packFiles(inBackup('blocks')).forEach(FILE_FAULTS.deleted);
    vi.spyOn(DurableBlockstore.prototype, 'put').mockRejectedValueOnce(new StorageError('disk-full'));
    await expect(update()).rejects.toMatchObject({ code: 'disk-full' });
    expect(status()?.isDamaged).toBe(true);
    await update();
    expect([(await restore()).problems, status()]).toEqual([[], undefined]);
  });

  it("keeps its intact accounts when the node's accounts are damaged", async () => {
    flipBytesIn(join(files.dataDir, 'accounts', 'accounts.sqlite'), PASSKEYS[0]!.box);
    await expect(update()).rejects.toThrow('phr check --repair');
    await expect(createBackup({ ...init(), directory: `${directory}-new` })).rejects.toThrow(
      'phr check --repair',
    );
    expect((await restore()).problems).toEqual([]);
  });
});

describe('restoring a damaged backup', () => {
  const anyway = { despiteDamage: true };
  let headers: CID[];
  beforeEach(async () => {
    addPasskeys();
    headers = [await write(), await write()];
    store.put('advice-boxes', utf8('note'), utf8('a consultation'));
    store.put('record-log', utf8('row'), utf8('a row that the node derives'));
    await createBackup(init());
  });

  it('restores without the accounts if they are not requested, and otherwise restores the intact ones with --anyway', async () => {
    flipBytesIn(join(directory, 'accounts', 'accounts.sqlite'), PASSKEYS[0]!.box);
    expect((await restore(directory, { withAccounts: false })).problems).toEqual([]);
    expect(await run('restore', '--yes')).toMatchObject({
      code: 1,
      err: expect.stringContaining('--anyway'),
    });
    const { dataDir, problems } = await restore(directory, anyway);
    expect(problems).toMatchObject([{ part: 'accounts', state: 'warning' }]);
    const wraps = new WrapStore(join(dataDir, 'accounts', 'accounts.sqlite'), new Uint8Array(32));
    expect(PASSKEYS.map(({ lookup }) => wraps.find(lookup).isKnown)).toEqual([false, true]);
    wraps.close();
  });

  it('drops derived rows, and keeps the whole chain and the advice notes', async () => {
    flipBytesIn(join(directory, 'ledger', 'ledger.sqlite'), utf8('a row that the node derives'));
    const { dataDir, height, problems } = await restore();
    expect([height, problems]).toMatchObject([clinic.network.height, [{ part: 'files', state: 'warning' }]]);
    using ledger = openLedgerReader(join(dataDir, 'ledger'));
    expect([ledger.get('advice-boxes', utf8('note')), ledger.get('record-log', utf8('row'))]).toEqual([
      utf8('a consultation'),
      undefined,
    ]);
  });

  it('keeps the chain before a damaged block, and every record', async () => {
    const { chain, height: last } = clinic.network;
    flipBytesIn(join(directory, 'ledger', 'ledger.sqlite'), chain.at(-1)!.certificate.subarray(-32));
    const { dataDir, height, problems } = await restore(directory, anyway);
    expect([height, problems]).toMatchObject([
      last - 1,
      [{ text: expect.stringContaining(`up to block ${last - 1}`) }],
    ]);
    expect(headers.map((cid) => holds(cid, dataDir))).toEqual([true, true]);
  });

  it('names the lost record, and leaves the data directory unchanged unless told to continue', async () => {
    const header = clinic.network.blocks.get(String(headers[0]))!;
    flipBytesIn(packFiles(join(directory, 'blocks'))[0]!, header);
    expect(readdirSync((await restore()).dataDir)).toEqual([]);
    const { dataDir, problems } = await restore(directory, anyway);
    expect(problems).toMatchObject([{ missingIds: [toHex(decodeRecordHeader(header).recordId)] }]);
    expect(headers.map((cid) => holds(cid, dataDir))).toEqual([false, true]);
  });

  it('succeeds without the manifest, and the status reports the restore until a new backup is made', async () => {
    rmSync(join(directory, 'backup.json'));
    const { height, problems } = await restore(directory, anyway);
    expect([height, problems.length]).toEqual([clinic.network.height, 1]);
    expect([(await run('verify')).code, status()?.isDamaged]).toEqual([1, true]);
    directory = `${directory}-new`;
    await run('create');
    expect(status()?.isDamaged).toBeUndefined();
  });
});

describe('a continuous backup after a clock jump', () => {
  const YEAR_MS = 365 * 86_400_000;
  let before: number;
  let key: CID;
  let [kept, erased, later]: CID[] = [];

  function commitEmptyBlock(afterMs: number): void {
    const { network } = clinic;
    network.timeMs += afterMs;
    network.commit([]);
    store.commit({ ...network.chain.at(-1)!, height: network.height, changes: [] });
  }

  beforeEach(async () => {
    mkdirSync(directory);
    [kept, erased] = [await write(), await write()];
    before = (await update()).height;
    key = firstAttachment();
    commitEmptyBlock(YEAR_MS);
    later = await write();
    erase(erased);
    store.write([new BlockReferences(store).erased({ cid: key, claim: REFERENCE_KIND.attachment }, true)]);
  });

  it.each([false, true])(
    'can be restored to the last block before the jump, with the keys that were valid at that block (after a snapshot: %s)',
    async (hasSnapshot) => {
      const { network } = clinic;
      if (hasSnapshot) {
        network.commit([]);
        store.stagedSnapshot.replace(new Uint8Array(0), undefined, network.state.entries());
        store.installSnapshot({ ...network.chain.at(-1)!, height: network.height }, [], []);
      }
      const manifest = await updateContinuousBackup({ ...init(), nowMs: Date.now() + YEAR_MS });
      expect(manifest).toMatchObject({ height: network.height, jump: { height: before } });
      const { dataDir, height, problems } = await restore(directory, { heightMax: before });
      expect([height, problems]).toEqual([before, []]);
      expect([kept!, key, erased!, later!].map((cid) => holds(cid, dataDir))).toEqual([
        true,
        true,
        false,
        false,
      ]);
      using ledger = openLedgerReader(join(dataDir, 'ledger'));
      expect([ledger.height, new BlockReferences(ledger).isErased(key.multihash.digest)]).toEqual([
        before,
        false,
      ]);
    },
  );

  it('leaves the erased keys out of its daily copy', async () => {
    const copy = `${directory}-copy`;
    await copyContinuousBackup(init(), { directory: copy, earlier: undefined }, {});
    expect([holds(key), holdsBytes(copy, clinic.network.everStored(key)!)]).toEqual([true, false]);
    expect((await restore(copy)).problems).toEqual([]);
  });

  it('deletes replaced keys once the chain has advanced by three days', async () => {
    await update();
    for (let minutes = 0; minutes < 3 * 24 * 60; minutes += 9) commitEmptyBlock(9 * 60_000);
    expect(holds(key)).toBe(true);
    expect([(await update()).jump, holds(key)]).toEqual([undefined, false]);
  });
});

it('phr backup rotate keeps a fixed number of verified backups, regardless of the clock', async () => {
  await write();
  await storeAllBlocks();
  mkdirSync(join(directory, 'notes'), { recursive: true });
  const rotate = async () =>
    JSON.parse((await run('rotate', '--keep', '2', '--json')).out) as {
      directory: string;
      deleted: string[];
    };
  const [first, second] = [await rotate(), await rotate()];
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 365 * 86_400_000);
  const future = await rotate();
  now.mockRestore();
  expect([second.deleted, future.deleted]).toEqual([[], [first.directory]]);
  expect(status()?.atMs).toBeLessThan(Date.now());
  expect((await rotate()).deleted).toEqual([future.directory]);
  expect([existsSync(second.directory), existsSync(join(directory, 'notes'))]).toEqual([true, true]);
});

describe('a daily copy of the continuous backup', () => {
  let daily: string;
  let header: CID;
  const bodyOf = (cid: CID): Uint8Array =>
    clinic.network.everStored(decodeRecordHeader(clinic.network.everStored(cid)!).bodyCid)!;

  async function rotate(keep = 2) {
    const words = ['rotate', '--json', '--keep', String(keep), '--backup', daily];
    const { out, ...rest } = await phr(['backup', ...words, '--config', files.config]);
    const made = JSON.parse(out) as { directory: string; deleted: string[]; findings: { part: string }[] };
    return { ...made, ...rest, isVerified: made.findings.some(({ part }) => part === 'state') };
  }

  beforeEach(async () => {
    addPasskeys();
    header = await write();
    await storeAllBlocks();
    await run('follow', '--once');
    daily = `${directory}-daily`;
  });

  it('shares its packs, is verified before an older one is pruned, and loses erased records in turn', async () => {
    const [first, second] = [await rotate(), await rotate()];
    expect(statSync(packFiles(join(first.directory, 'blocks'))[0]!).nlink).toBe(3);
    erase(header);
    const [third, fourth, fifth] = [await rotate(), await rotate(), await rotate()];
    expect(
      [first, second, third, fourth, fifth].map(({ isVerified, deleted }) => [isVerified, ...deleted]),
    ).toEqual([
      [false],
      [false],
      [true, first.directory],
      [false, second.directory],
      [true, third.directory],
    ]);
    for (const bytes of [clinic.network.everStored(header)!, bodyOf(header)])
      expect([holdsBytes(daily, bytes), holdsBytes(directory, bytes)]).toEqual([false, false]);
    expect([(await restore(fifth.directory)).problems, status()?.delaysErasure]).toEqual([[], undefined]);
  });

  it.each([false, true])(
    'spares a record that is newer than the verified copy (its header is damaged: %s)',
    async (isDamaged) => {
      const list = await update();
      using needed = new BlockSet();
      await verifyBackup({ ...init(), backend, list, needed }, undefined);
      const newer = await write();
      await update();
      if (isDamaged)
        flipBytesIn(packFiles(join(directory, 'blocks')).at(-1)!, clinic.network.everStored(newer)!);
      await dropUnlinkedBlocks(init(), list, needed, {});
      expect([header, newer].map((cid) => holdsBytes(directory, bodyOf(cid)))).toEqual([true, true]);
    },
  );

  it('keeps the last verified copy and raises an alarm while later ones fail', async () => {
    await rotate(1);
    const verified = await rotate(1);
    const { network } = clinic;
    network.commit([]);
    const wrong = [sha256(utf8('key')), utf8('not in the state')] as const;
    store.commit({ ...network.chain.at(-1)!, height: network.height, changes: [wrong] });
    expect(await rotate(1)).toMatchObject({ code: 1, deleted: [] });
    expect(status()).toMatchObject({ isDamaged: true, delaysErasure: true });
    expect((await restore(verified.directory)).problems).toEqual([]);
  });

  it('finds damage in a linked pack, and repairs the continuous backup for an intact copy', async () => {
    const first = await rotate();
    flipBytesIn(packFiles(join(first.directory, 'blocks'))[0]!, bodyOf(header));
    const second = await rotate();
    expect(second).toMatchObject({ code: 0, isVerified: true, err: expect.stringContaining('may share') });
    const problems = [await restore(first.directory), await restore(second.directory), await restore()];
    expect(problems.map((one) => one.problems.length)).toEqual([1, 0, 0]);
  });

  it('is made from the node while the continuous backup is gone, and both kinds are pruned', async () => {
    const copy = await rotate(1);
    renameSync(directory, `${directory}-away`);
    const own = await rotate(1);
    expect(own).toMatchObject({ code: 0, isVerified: true, deleted: [copy.directory] });
    renameSync(`${directory}-away`, directory);
    expect(await rotate(1)).toMatchObject({ code: 0, isVerified: true, deleted: [own.directory] });
  });

  it('survives a kill at each step of the night', async () => {
    await write();
    erase(header);
    const night = (disk: string, work: ProgressContext = {}) =>
      copyContinuousBackup(
        { ...init(), directory: join(disk, 'backup') },
        { directory: join(disk, 'copy'), earlier: undefined },
        work,
      );
    const killed = new Map<string, string>();
    await night(join(directory, '..'), {
      show: (line) => {
        const step = line().replaceAll(/^checksums.*|\d/g, '');
        if (killed.has(step)) return;
        killed.set(step, scratchDirectory());
        cpSync(join(directory, '..'), killed.get(step)!, { recursive: true });
      },
    });
    expect([...killed.keys()]).toContain('copying the indexes');
    for (const disk of killed.values()) {
      expect([existsSync(join(disk, 'copy')), (await restore(join(disk, 'backup'))).problems]).toEqual([
        false,
        [],
      ]);
      expect(await night(disk)).toMatchObject({ list: { height: clinic.network.height, missing: NOTHING } });
      expect(holdsBytes(disk, clinic.network.everStored(header)!)).toBe(false);
    }
  });

  it('may pause the updates for an hour without an alarm', () => {
    const isLate = (minutes: number) =>
      readBackupStatus(files.dataDir, Date.now() + minutes * MINUTE_MS)?.isLate;
    const pause = announceBackupPause(files.dataDir);
    expect([isLate(30), isLate(90)]).toEqual([false, true]);
    pause[Symbol.dispose]();
    expect(isLate(30)).toBe(true);
  });
});

it('consecutive pauses share one hour without an alarm', () => {
  const [{ dataDir }, atMs] = [files, Date.now()];
  using now = vi.spyOn(Date, 'now').mockReturnValue(atMs);
  recordContinuousBackup(dataDir, { directory, intervalMs: MINUTE_MS, atMs, missing: 0, error: null });
  const alarms = [30, 60, 90].map((minutes) => {
    const pause = announceBackupPause(dataDir);
    now.mockReturnValue(atMs + minutes * MINUTE_MS);
    pause[Symbol.dispose]();
    return readBackupStatus(dataDir, Date.now())?.isLate;
  });
  expect(alarms).toEqual([false, false, true]);
});

it('a daily copy holds the records that the node has moved to a bucket', async () => {
  await storeAllBlocks();
  vi.mocked(fetch).mockRestore();
  const { settings } = await createTestBucket(mockS3());
  const id = new Uint8Array(32);
  const remote = openBucket({ dataDir: files.dataDir, bucket: settings }, { chainId: id, nodeId: id });
  await using blocks = await openBlockstore(join(files.dataDir, 'blocks'), { remote, packBytesMax: 1 });
  for (const { name } of blocks.packs()) await blocks.offload(name);
  expect(blocks.packs()).toMatchObject([{ place: 'remote' }]);
  mkdirSync(directory);
  const copy = { directory: `${directory}-copy`, earlier: undefined };
  await copyContinuousBackup({ ...init(), remote, supply: () => Promise.resolve() }, copy, {});
  expect((await restore(copy.directory)).problems).toEqual([]);
});
