/** Runs the commands of docs/RECOVERY.md for disks, files and backups against four real nodes. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { recoveryCodeOf, utf8 } from '#crypto';
import { createClient, type PhrClient } from '#client/sdk';
import { loadConfig } from '#node/config';
import { countBlocks, findChainFile, openBlockstore, openLedgerStore } from '#storage';
import { readBackupManifest } from '../../cli/commands/backup/manifest.ts';
import { startDevnet } from '../../scripts/devnet/commands/up.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../scripts/devnet/processes/lifecycle.ts';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { seededPersonRoot } from '../../scripts/devnet/seeded-keys.ts';
import { WAIT_MS } from '../tier.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { admitPatients, backend } from './support/transaction-sender.ts';

const RUNBOOK = readFileSync(new URL('../../docs/RECOVERY.md', import.meta.url), 'utf8');
const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-runbook-'));
const devnet = join(scratch, 'devnet');
const plan = planDevnet({ seed: 'runbook', nodes: 4, basePort: await findFreeBasePort(4, 26_900) });
const NAMES = plan.nodes.map(({ name }) => name);
const WAIT = { timeout: WAIT_MS, interval: 500 };
const CONTINUOUS = join(scratch, 'backup', 'continuous');
const following = new AbortController();
let follower: Promise<unknown> | undefined;
let patient: (node?: string) => Promise<PhrClient>;
const saved: string[] = [];

const urlOf = (name: string): string => plan.nodes[NAMES.indexOf(name)]!.apiUrl;
const dataOf = (name: string): string => loadConfig(nodeFiles(devnet, name).config).dataDir;

/** The lines of each shell block under a heading. */
function blocksUnder(heading: string): string[][] {
  const section = RUNBOOK.split('\n## ').find((text) => text.startsWith(`${heading}\n`))!;
  return Array.from(section.matchAll(/```sh\n([^`]*)```/g), ([, text]) => text!.trim().split(/\n\s*/));
}

/** Runs a line at a node, with the runbook's variables and this test's paths. */
async function type(name: string, line: string): Promise<{ code: number; out: string }> {
  const { config } = nodeFiles(devnet, name);
  vi.stubEnv('PHR_CONFIG', config);
  vi.stubEnv('PHR_GENESIS', genesisFile(devnet));
  vi.stubEnv('PHR_NODE_URL', urlOf(name));
  const [, ...words] = line.replaceAll(/ (?:\/mnt\/phr)?\/(backup|media)\b/g, ` ${scratch}/$1`).split(' ');
  if (words[0] === 'start') startDevnetNode(devnet, name);
  else if (words[1] === 'run')
    follower = phr([...words, '--config', config, '--interval', '1'], { signal: following.signal });
  else return await phr(words);
  return { code: 0, out: '' };
}

/** Repeats each line until it succeeds, as an operator would while a node starts. */
async function typeAll(name: string, lines: readonly string[] = []): Promise<void> {
  expect(lines).not.toEqual([]);
  for (const line of lines)
    await expect.poll(async () => JSON.stringify(await type(name, line)), WAIT).toMatch(/^{"code":0/);
}

async function kill(name: string): Promise<void> {
  await signalNode(devnet, name, 'SIGKILL');
  await expect.poll(async () => (await type(name, 'phr check')).out, WAIT).toContain('no process is using');
}

async function write(count: number): Promise<void> {
  const client = await patient();
  for (let i = 0; i < count; i += 1) {
    const text = `note ${saved.length}`;
    const record = { resource: utf8(text), category: 'vital-signs', month: '2026-11', keywords: ['note'] };
    await client.records.upload({ patient: client.keys.id, records: [record] }, { patienceMs: WAIT_MS });
    saved.push(text);
  }
}

async function expectAllOpen(name: string): Promise<void> {
  const readAll = async (): Promise<string[]> => {
    const { records, keys } = await patient(name);
    const { hits } = await records.search({
      patient: keys.id,
      categories: ['vital-signs'],
      months: ['2026-11'],
      keywords: '*',
    });
    return (await records.openAll(hits)).map(({ resource }) => new TextDecoder().decode(resource)).toSorted();
  };
  await expect.poll(readAll, WAIT).toEqual(saved.toSorted());
}

async function backedUp(): Promise<void> {
  const { height } = await (await patient()).head();
  await expect.poll(() => readBackupManifest(CONTINUOUS).height, WAIT).toBeGreaterThanOrEqual(height);
}

const blocksIn = async (directory: string): Promise<number> =>
  (await countBlocks(await openBlockstore(join(directory, 'blocks'), { mode: 'read' }))).count;

/**
 * Flushes the row log into the database table and corrupts the record log's rows there. A node does not read
 * those rows until it is running.
 */
function damageIndex(name: string): void {
  const store = openLedgerStore(join(dataOf(name), 'ledger'));
  while (!store.scrub());
  store.close();
  using database = new DatabaseSync(join(dataOf(name), 'ledger', 'ledger.sqlite'));
  database.exec("UPDATE private SET value = x'00' WHERE room = 'record-log'");
}

beforeAll(async () => {
  mkdirSync(join(scratch, 'backup'));
  await startDevnet(devnet, plan, {
    fresh: true,
    io: { out: () => undefined, signal: new AbortController().signal },
  });
  const genesis = new Uint8Array(readFileSync(genesisFile(devnet)));
  const { keys } = (await admitPatients(plan, genesis, 1))[0]!;
  patient = async (name = 'north') => {
    const { node } = (await (await fetch(`${urlOf(name)}/api/v1/status`)).json()) as { node: string };
    return createClient({ baseUrl: urlOf(name), genesis, nodeId: node, backend, keys });
  };
});
afterAll(async () => {
  following.abort();
  await follower;
  vi.unstubAllEnvs();
  await stopNodes(devnet);
  rmSync(scratch, { recursive: true, force: true });
});

describe('the runbook', { timeout: 4 * WAIT_MS }, () => {
  it('sets up backups that also cover records stored at other nodes, and removes erased records from them', async () => {
    await write(32);
    for (const lines of blocksUnder('Before a disaster')) await typeAll('west', lines);
    await backedUp();
    await expect
      .poll(async () => (await type('west', 'phr status')).out, WAIT)
      .toMatch(/backup +continuous, .* complete.*verification job last succeeded/s);
    const before = await blocksIn(CONTINUOUS);
    expect(await blocksIn(dataOf('west'))).toBeLessThan(before);
    const [daily] = readdirSync(join(scratch, 'backup', 'daily')).toSorted();
    expect(await blocksIn(join(scratch, 'backup', 'daily', daily!))).toBeGreaterThanOrEqual(before);

    const { records, erasure, keys } = await patient();
    const ids: Uint8Array[] = [];
    for (let i = 0; i < 8; i += 1) {
      const record = {
        resource: utf8(`mistake ${i}`),
        category: 'vital-signs',
        month: '2026-10',
        keywords: ['note'],
      };
      ids.push((await records.upload({ patient: keys.id, records: [record] }))[0]!.recordId);
    }
    await expect.poll(() => blocksIn(CONTINUOUS), WAIT).toBe(before + 2 * ids.length);
    await erasure.erase(keys.id, ids);
    await expect.poll(() => blocksIn(CONTINUOUS), WAIT).toBe(before);
  });

  it('lets a running node repair a damaged index by itself, and report it', async () => {
    await kill('south');
    damageIndex('south');
    await type('south', 'phr start');
    await expectAllOpen('south');
    await expect
      .poll(() => type('south', 'phr status'), WAIT)
      .toMatchObject({ code: 0, out: expect.stringContaining('damaged files') });
    expect((await type('south', 'phr doctor')).out).toMatch(/ledger\.sqlite was found damaged/);
  });

  it('repairs a damaged index at a stopped node', async () => {
    await kill('south');
    damageIndex('south');
    expect(await type('south', 'phr check')).toMatchObject({
      code: 1,
      out: expect.stringMatching(/ledger\.sqlite is damaged \(table private.*--repair/),
    });
    await typeAll('south', blocksUnder('Damaged files')[0]);
    await expectAllOpen('south');
  });

  it('replaces a damaged chain', async () => {
    await kill('south');
    const file = findChainFile(join(dataOf('south'), 'ledger'))!;
    writeFileSync(file, readFileSync(file).fill(0, 100, 200));
    expect(await type('south', 'phr check')).toMatchObject({
      code: 1,
      out: expect.stringContaining(`${file} is damaged (block 1,`),
    });
    await typeAll('south', blocksUnder('Damaged files')[0]);
    await expectAllOpen('south');
  });

  it('recovers from one lost disk', async () => {
    await typeAll('south', ['phr status']);
    await kill('east');
    rmSync(dataOf('east'), { recursive: true });
    await typeAll('east', blocksUnder('One disk')[0]);
    await expectAllOpen('east');
  });

  it('restores all four nodes from one backup, with every record', async () => {
    await write(8);
    await backedUp();
    following.abort();
    await follower;
    for (const name of NAMES) await signalNode(devnet, name, 'SIGKILL');
    for (const name of NAMES) rmSync(dataOf(name), { recursive: true, maxRetries: 5 });
    const [restore, [look] = [], [approve] = []] = blocksUnder('Several disks');
    for (const name of ['west', 'south']) await typeAll(name, restore);
    for (const name of ['west', 'south'])
      await expect.poll(() => type(name, 'phr status'), WAIT).toMatchObject({ code: 3 });
    for (const name of ['north', 'east']) await type(name, 'phr start');
    const view = async (name: string) => JSON.parse((await type(name, `${look} --json`)).out);
    const { point } = await view('west');
    for (const name of NAMES)
      await expect.poll(() => view(name), WAIT).toMatchObject({ point, needsRestart: true });
    for (const name of NAMES.slice(1)) {
      const code = join(scratch, `${name}.code`);
      writeFileSync(code, recoveryCodeOf(seededPersonRoot(plan.seed, `${name}-admin-1`)));
      await typeAll(name, [
        approve!.replace(/\d+-\w{16}/, point).replace('--account ingrid', `--recovery-code-file ${code}`),
      ]);
    }
    for (const name of NAMES) await typeAll(name, ['phr status']);
    await write(1);
    for (const name of NAMES) await expectAllOpen(name);
    const resume = ['backup', 'follow', '--once', '--backup', CONTINUOUS];
    expect(await phr([...resume, '--config', nodeFiles(devnet, 'west').config])).toMatchObject({ code: 0 });
  });
});
