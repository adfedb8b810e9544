import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { recoveryCodeOf, utf8 } from '#crypto';
import { createClient, type PhrClient, type Vault } from '#client/sdk';
import { loadConfig } from '#node/config';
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

const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-disaster-'));
const dataDir = join(scratch, 'data');
const plan = planDevnet({ seed: 'disaster', nodes: 4, basePort: await findFreeBasePort(4, 25_700) });
const NAMES = plan.nodes.map(({ name }) => name);
const WAIT = { timeout: WAIT_MS, interval: 300 };

const urlOf = (name: string): string => plan.nodes[NAMES.indexOf(name)]!.apiUrl;
const run = (...words: string[]) => phr(words, { cwd: scratch });
const operate = (name: string, ...words: string[]) =>
  run(...words, '--config', nodeFiles(dataDir, name).config);
const backup = (name: string, ...words: string[]) =>
  operate(name, 'backup', ...words, '--backup', join(scratch, name));
const look = async (name: string) =>
  JSON.parse((await run('recover', '--node', urlOf(name), '--json')).out || '{}');

function approve(name: string, point: string, node = name) {
  const code = join(scratch, `${name}.code`);
  writeFileSync(code, recoveryCodeOf(seededPersonRoot(plan.seed, `${name}-admin-1`)));
  const signIn = ['--node', urlOf(node), '--genesis', genesisFile(dataDir), '--recovery-code-file', code];
  return run('recover', '--approve', point, ...signIn);
}

/** A new program of the patient, which remembers nothing unless it is given a vault. */
let patient: (vault?: Vault) => PhrClient;

async function write(text: string, client = patient()): Promise<void> {
  const record = { resource: utf8(text), category: 'vital-signs', month: '2026-11', keywords: ['note'] };
  await client.records.upload({ patient: client.keys.id, records: [record] }, { patienceMs: WAIT_MS });
}

async function readAll(): Promise<string[]> {
  const client = patient();
  const query = {
    patient: client.keys.id,
    categories: ['vital-signs'],
    months: ['2026-11'],
    keywords: '*',
  } as const;
  const { hits } = await client.records.search(query);
  const opened = await Promise.all(hits.map((hit) => client.records.open(hit)));
  return opened.map(({ resource }) => new TextDecoder().decode(resource)).toSorted();
}

/** The nodes lose their disks together and start from their backups in this order. Gives the restart point. */
async function loseDisks(names: readonly string[]): Promise<string> {
  for (const name of names) await signalNode(dataDir, name, 'SIGKILL');
  for (const name of names) {
    rmSync(loadConfig(nodeFiles(dataDir, name).config).dataDir, { recursive: true });
    expect(await backup(name, 'restore', '--yes')).toMatchObject({ code: 0 });
    startDevnetNode(dataDir, name);
  }
  const views = async () =>
    (await Promise.all(NAMES.map(look))).map(({ needsRestart, point }) => needsRestart && point);
  await expect.poll(async () => [...new Set(await views())], WAIT).toEqual([expect.any(String)]);
  return (await look('north')).point;
}

async function restart(point: string, approvers: readonly string[]): Promise<void> {
  for (const name of approvers)
    await expect.poll(() => approve(name, point), WAIT).toMatchObject({ code: 0, err: '' });
  for (const name of NAMES) await expect.poll(async () => (await look(name)).condition, WAIT).toBe('working');
}

beforeAll(async () => {
  await startDevnet(dataDir, plan, {
    fresh: true,
    io: { out: () => undefined, signal: new AbortController().signal },
  });
  const genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));
  const { keys, connection } = (await admitPatients(plan, genesis, 1))[0]!;
  patient = (vault) =>
    createClient({ baseUrl: urlOf('north'), genesis, nodeId: connection.nodeId, backend, keys, vault });
});
afterAll(async () => {
  await stopNodes(dataDir);
  rmSync(scratch, { recursive: true, force: true });
});

describe('disaster recovery', { timeout: 4 * WAIT_MS }, () => {
  it('after two lost disks says that the network has stopped, and goes on with every record', async () => {
    await write('a');
    const refused = await approve('north', (await look('north')).point);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('needs no restart') });
    for (const name of ['south', 'west']) expect(await backup(name, 'create')).toMatchObject({ code: 0 });
    await write('b');
    const point = await loseDisks(['south', 'west']);

    const status = await operate('north', 'status');
    expect(status).toMatchObject({
      code: 3,
      out: expect.stringMatching(/lost their votes \((south, west|west, south)\)/),
    });
    expect(await approve('north', '1-0000000000000000')).toMatchObject({ code: 2 });
    await expect.poll(() => approve('north', point, 'east'), WAIT).toMatchObject({ code: 2 });
    await restart(point, ['north', 'east', 'south']);
    await write('c');
    expect(await readAll()).toEqual(['a', 'b', 'c']);
    expect(await patient().consortium.restarts()).toMatchObject([{ height: Number.parseInt(point, 10) }]);
  });

  it('after the loss of all disks goes on from the newest backup, which starts last', async () => {
    for (const name of NAMES) {
      rmSync(join(scratch, name), { recursive: true, force: true });
      expect(await backup(name, 'create')).toMatchObject({ code: 0 });
      await patient().submit('access.report', { patient: patient().keys.id, records: [], action: 'search' });
    }
    const running = patient();
    for (let i = 0; i < 5; i++) await write(`lost ${i}`, running);
    const stored = structuredClone(running.vault);
    const point = await loseDisks(NAMES);
    await restart(point, ['west', 'north', 'south']);
    await expect(write('refused', running)).rejects.toMatchObject({ code: 'network-restarted' });
    // A device that was switched off has seen a greater height than the network now has.
    expect((await patient().head()).height).toBeLessThan(stored.newestHeight);
    await write('d', patient(stored));
    expect(await readAll()).toEqual(['a', 'b', 'c', 'd']);
    expect(await patient().consortium.restarts()).toHaveLength(2);
  });
});
