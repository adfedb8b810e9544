/**
 * Deletes, truncates and corrupts each kind of file in a node and its backups, on four real nodes. The kinds
 * are discovered from the directories, so new kinds are covered automatically. The test acts as an operator
 * would: it follows only the advice in the product's messages, and once the product reports a healthy state,
 * every operation must succeed.
 */
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sha256, toHex, utf8 } from '#crypto';
import { connect, type PhrClient } from '#client/sdk';
import { loadConfig } from '#node/config';
import { countBlocks, openBlockstore, openLedgerReader } from '#storage';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { FILE_FAULTS, filesBelow, fingerprintFiles, flipBytesIn } from '../support/file-damage.ts';
import { holdsBlock } from '../support/packs.ts';
import { WAIT_MS } from '../tier.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { FourNodes, LONG_RETRY, type NodeName } from './support/four-nodes.ts';

const WAIT = { timeout: WAIT_MS, interval: 200 };
const PASSKEY = sha256(utf8('passkey'));
const FAULTS = Object.keys(FILE_FAULTS) as (keyof typeof FILE_FAULTS)[];
const saved: string[] = [];
let nodes: FourNodes;
let patient: PhrClient;
let [config, home, dataDir, scratch] = ['', '', '', ''];

const run = (...words: string[]) => phr([...words, '--config', config]);
const kindOf = (path: string): string => path.replaceAll(/[0-9a-f]{16}|\d{10,}/g, '*');
const kindsBelow = (directory: string): string[] => [...new Set(filesBelow(directory).map(kindOf))];
const fileOfKind = (directory: string, kind: string): string =>
  join(directory, filesBelow(directory).find((path) => kindOf(path) === kind) ?? `no ${kind}`);

async function save(client = patient) {
  const text = `note ${toHex(nodes.backend.random(8))}`;
  const record = { resource: utf8(text), category: 'vital-signs', month: '2026-11', keywords: ['note'] };
  const [uploaded] = await client.records.upload({ patient: client.keys.id, records: [record] }, LONG_RETRY);
  saved.push(text);
  return uploaded!;
}

async function saveAndErase() {
  const record = await save();
  saved.pop();
  return { ...record, erase: () => patient.erasure.erase(patient.keys.id, [record.recordId], LONG_RETRY) };
}

/**
 * Waits until `phr status` reports a healthy node. After that, a sign-in, a save and every read must work
 * immediately.
 */
async function expectWorking(): Promise<void> {
  const status = async () => {
    // Produce blocks by saving: a node that has lost its vote history waits for two blocks, and an idle
    // network makes only one a minute.
    if (nodes.status('west')?.validators.some(({ self, silence }) => self && silence === 'lost-votes'))
      await save(nodes.client(patient.keys, 'north'));
    return await run('status');
  };
  await expect.poll(status, WAIT).toMatchObject({ code: 0 });
  const client = await connect({
    node: nodes.plan.nodes[3]!.apiUrl,
    genesis: nodes.genesisBytes,
    backend: nodes.backend,
    unlock: { kind: 'passkey', prf: PASSKEY.slice() },
  });
  await client.signIn();
  await save(client);
  const { hits } = await client.records.search({
    patient: client.keys.id,
    categories: ['vital-signs'],
    months: ['2026-11'],
    keywords: '*',
  });
  const opened = await client.records.openAll(hits);
  expect(opened.map(({ resource }) => new TextDecoder().decode(resource)).toSorted()).toEqual(
    saved.toSorted(),
  );
}

/** Returns whether a member stores a backup of any accounts. */
function isKeptAt(name: NodeName): boolean {
  using ledger = openLedgerReader(join(nodes.directoryOf(name), 'data', 'ledger'));
  return ledger.range('kept-for', new Uint8Array(0), 1).length > 0;
}

/** Runs one case. A failure is reported with its name, and the next case starts after `reset`. */
async function attempt(name: string, test: () => Promise<void>, reset?: () => Promise<void>): Promise<void> {
  try {
    await test();
  } catch (error) {
    expect.soft(error, name).toBeUndefined();
    await reset?.();
  }
}

async function replaceDisk(): Promise<void> {
  await nodes.stop('west');
  rmSync(dataDir, { recursive: true });
  cpSync(join(scratch, 'key'), home, { recursive: true, filter: (path) => !path.endsWith('.cbor') });
  await nodes.start('west');
  await expectWorking();
}

/** Stops the node, and leaves its files as a crash would have. */
async function crash(): Promise<void> {
  const image = join(scratch, 'image');
  cpSync(dataDir, image, { recursive: true });
  await nodes.stop('west');
  rmSync(dataDir, { recursive: true });
  renameSync(image, dataDir);
}

/** Runs `phr check`, and follows its advice. */
async function checkAndFollowAdvice(file: string): Promise<void> {
  // Ignore SQLite's shared memory file, an empty write-ahead log and the lock file, which any process that
  // opens the database may create.
  const isData = (path: string): boolean =>
    !/-shm$|\block\./.test(path) && !(path.endsWith('-wal') && statSync(join(home, path)).size === 0);
  const contents = () => Object.entries(fingerprintFiles(home)).filter(([path]) => isData(path));
  const before = contents();
  const { code, out, err } = await run('check');
  expect(contents()).toEqual(before);
  const said = out + err;
  if (code === 0) return;
  if (said.includes('"phr backup key"')) {
    copyFileSync(join(scratch, 'key', basename(file)), file);
    expect(await run('check')).toMatchObject({ code: 0 });
  } else if (said.includes('"phr check --repair"'))
    expect((await run('check', '--repair')).out).not.toContain('--repair');
  else expect(said).toMatch(/Start the node|(?:when it|while the node) runs|by itself/);
}

beforeAll(async () => {
  nodes = await FourNodes.open('file-damage', 28_300);
  ({ config, directory: home } = nodeFiles(nodes.dataDir, 'west'));
  ({ dataDir } = loadConfig(config));
  scratch = dirname(nodes.dataDir);
  patient = await nodes.admit('ulla', 'patient', 'west');
  await patient.account.addPasskey({ prf: PASSKEY.slice(), label: 'ward' });
  for (let i = 0; i < 3; i += 1) await save();
}, 4 * WAIT_MS);
afterAll(() => nodes.close(false));

describe('a node with a backup', { timeout: 20 * WAIT_MS }, () => {
  it('restores a damaged passkey from the other members', async () => {
    await expect.poll(() => isKeptAt('east') && isKeptAt('north') && isKeptAt('south'), WAIT).toBe(true);
    await nodes.stop('west');
    flipBytesIn(join(dataDir, 'accounts', 'accounts.sqlite'), utf8('passkey'));
    expect(await run('check')).toMatchObject({ code: 1, out: expect.stringMatching(/failed +accounts/) });
    await nodes.start('west');
    await expectWorking();
  });

  it('deletes erased records from the data that a restore moved aside', async () => {
    const { header, erase } = await saveAndErase();
    const backup = ['--backup', join(scratch, 'earlier')];
    expect(await run('backup', 'create', ...backup)).toMatchObject({ code: 0 });
    await nodes.stop('west');
    const { aside } = JSON.parse((await run('backup', 'restore', '--yes', '--json', ...backup)).out);
    expect(holdsBlock(join(aside, 'blocks'), header)).toBe(true);
    await nodes.start('west');
    expect((await run('status')).out).toContain('may hold erased records');
    await erase();
    await expect
      .poll(() => readdirSync(dataDir).filter((name) => /before-restore|damaged/.test(name)), WAIT)
      .toEqual([]);
    await expectWorking();
  });

  it.each(FAULTS)('recovers after each kind of file was %s', async (fault) => {
    const pending = async (): Promise<void> => {
      await (await saveAndErase()).erase();
      await expect.poll(() => kindsBelow(home).some((kind) => kind.endsWith('.deleted')), WAIT).toBe(true);
    };
    /**
     * Actions that create the status files and the list of deletions, which do not exist until they are first
     * written.
     */
    const writers: Record<string, () => Promise<unknown>> = {
      '.deleted': pending,
      'backups.json': () => run('backup', 'rotate', '--backup', join(scratch, 'daily')),
      'backup-daily.json': () => run('backup', 'rotate', '--backup', join(scratch, 'daily')),
      'continuous-backup.json': () =>
        run('backup', 'follow', '--once', '--backup', join(scratch, 'followed')),
      'backup-pause.json': () => writers['continuous-backup.json']!().then(writers['backups.json']),
      '.backed-up': () => run('backup', 'key', '--confirm'),
    };
    for (const write of Object.values(writers)) await write();
    if (!existsSync(join(scratch, 'key'))) await run('backup', 'key', '--backup', join(scratch, 'key'));
    const genesis = loadConfig(config).genesisFile;
    const running = kindsBelow(home).filter((kind) => !/-damaged|damaged\.|-shm$/.test(kind));
    expect(running).toEqual(
      expect.arrayContaining(['node.key', 'data/ledger/chain-*.log', 'data/blocks/packs/*-*.car']),
    );
    for (const kind of [...running, genesis]) {
      const isThere = (): boolean => kind === genesis || kindsBelow(home).includes(kind);
      const test = async (): Promise<void> => {
        if (!isThere()) await Object.entries(writers).find(([end]) => kind.endsWith(end))?.[1]();
        await (/-wal$|-journal$|\.holder$/.test(kind) ? crash() : nodes.stop('west'));
        const file = kind === genesis ? genesis : fileOfKind(home, kind);
        FILE_FAULTS[fault](file);
        await checkAndFollowAdvice(file);
        await nodes.start('west');
        await expectWorking();
      };
      await attempt(`${kind} was ${fault}`, test, replaceDisk);
    }
    await nodes.stop('west');
    expect(await run('check')).toMatchObject({ code: 0 });
    await nodes.start('west');
    await expectWorking();
  });
});

describe('a backup', { timeout: 20 * WAIT_MS }, () => {
  /** Restores on a new machine of the same member, and returns what was restored. */
  async function restore(backup: string, ...flags: string[]) {
    const machine = join(scratch, 'machine');
    rmSync(machine, { recursive: true, force: true });
    mkdirSync(machine);
    for (const name of ['config.json', 'node.key']) cpSync(join(home, name), join(machine, name));
    cpSync(loadConfig(config).genesisFile, loadConfig(join(machine, 'config.json')).genesisFile);
    const words = ['backup', 'restore', '--yes', '--json', '--backup', backup, ...flags];
    const { code, out, err } = await phr([...words, '--config', join(machine, 'config.json')]);
    if (code !== 0) return { refusal: out + err };
    const { height, problems } = JSON.parse(out) as { height: number; problems: { part: string }[] };
    await using store = await openBlockstore(join(machine, 'data', 'blocks'), { mode: 'read' });
    const hasAccounts = existsSync(join(machine, 'data', 'accounts', 'accounts.sqlite'));
    return { contents: { height, blocks: (await countBlocks(store)).count, hasAccounts }, problems };
  }

  /**
   * Damages one kind of file, and checks that verification, status and restore report the same result.
   * Returns whether the damage was harmless.
   */
  async function expectTruth(backup: string, spoil: () => void, whole: object | undefined): Promise<boolean> {
    spoil();
    const verified = await run('backup', 'verify', '--backup', backup);
    const restored = await restore(backup);
    if (verified.code === 0) {
      expect(restored).toEqual({ contents: whole, problems: [] });
      return true;
    }
    expect(verified).toMatchObject({ code: 1, out: expect.stringMatching(/next update|new backup/) });
    await expect.poll(() => nodes.status('west')?.backup?.isDamaged, WAIT).toBe(true);
    expect((await run('status')).code).toBe(3);
    if (restored.refusal === undefined) expect(restored.contents).toEqual(whole);
    else {
      expect(restored.refusal).toContain('--anyway');
      const { contents, problems = [] } = await restore(backup, '--anyway', '--own-accounts');
      const named = new Set(problems.map(({ part }) => part));
      expect(named.size).toBeGreaterThan(0);
      const { height, blocks, hasAccounts } = contents!;
      // Every part that is not reported as a problem was restored in full.
      expect(whole).toMatchObject({
        ...(!named.has('files') && { height }),
        ...((!named.has('records') || height === 0) && { blocks }),
        ...(!named.has('accounts') && { hasAccounts }),
      });
    }
    return false;
  }

  it.each(FAULTS)('a continuous backup repairs itself after each kind of file was %s', async (fault) => {
    const backup = join(scratch, 'continuous');
    const update = async () =>
      expect(await run('backup', 'follow', '--once', '--backup', backup)).toMatchObject({ code: 0 });
    await update();
    await save();
    await update();
    // Test the chain file first, because repairing a ledger moves its blocks from that file into the
    // database.
    for (const kind of kindsBelow(backup).toSorted(
      (a, b) => Number(b.includes('chain')) - Number(a.includes('chain')),
    )) {
      await attempt(`${kind} was ${fault}`, async () => {
        await expectTruth(
          backup,
          () => FILE_FAULTS[fault](fileOfKind(backup, kind)),
          (await restore(backup)).contents,
        );
        await update();
        expect((await restore(backup)).problems).toEqual([]);
        await expect.poll(() => nodes.status('west')?.backup?.isDamaged, WAIT).toBeUndefined();
      });
    }
  });

  it.each(FAULTS)(
    'the intact parts of a one-time backup can be restored after each kind of file was %s',
    async (fault) => {
      const [original, backup] = [join(scratch, `once-${fault}`), join(scratch, 'spoiled')];
      expect(await run('backup', 'create', '--backup', original)).toMatchObject({ code: 0 });
      const { contents } = await restore(original);
      for (const kind of kindsBelow(original)) {
        cpSync(original, backup, { recursive: true });
        await attempt(`${kind} was ${fault}`, async () => {
          if (!(await expectTruth(backup, () => FILE_FAULTS[fault](fileOfKind(backup, kind)), contents)))
            expect(
              await run('backup', 'rotate', '--keep', '1', '--backup', join(scratch, 'daily')),
            ).toMatchObject({ code: 0 });
          await expect.poll(() => nodes.status('west')?.backup?.isDamaged, WAIT).toBeUndefined();
        });
        rmSync(backup, { recursive: true });
      }
    },
  );
});

it(
  'after the repairs, every record is replicated and backed up, and no set-aside data remains',
  { timeout: 20 * WAIT_MS },
  async () => {
    // Allow extra time, because members take turns of one minute to replicate records.
    const wait = { ...WAIT, timeout: WAIT_MS + 120_000 };
    await expect.poll(() => nodes.status('west')?.copies?.short, wait).toBe(0);
    await expect.poll(() => nodes.status('west')?.setAside, WAIT).toBeUndefined();
    expect((await run('backup', 'rotate', '--backup', join(scratch, 'daily'))).out).toMatch(
      /ok +records .* complete/,
    );
  },
);
