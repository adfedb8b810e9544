import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { changeCredential } from '../../client/sdk/people/account/credentials.ts';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { poll } from '../../scripts/devnet/poll.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { inspectNodes } from '../../scripts/devnet/processes/readiness.ts';
import { startDevnet } from '../../scripts/devnet/commands/up.ts';
import { sha256, toHex, utf8 } from '#crypto';
import { createClient } from '#client/sdk';
import { loadConfig } from '#node/config';
import { openLedgerStore } from '#storage';
import { wrapsSchema } from '../../node/api/schemas/accounts.ts';
import type { Connection } from '../../client/sdk/network/connection.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { admitPatients, backend } from './support/transaction-sender.ts';
import { packFiles } from '../support/packs.ts';

const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-backup-'));
const dataDir = join(scratch, 'data');
const signal = new AbortController().signal;
const plan = planDevnet({ seed: 'backup', nodes: 4, basePort: await findFreeBasePort(4, 24_700) });
const { config } = nodeFiles(dataDir, 'north');
const backup = join(scratch, 'backup');

const run = async (verb: string, directory: string, ...more: string[]) => {
  const words = ['backup', verb, '--config', config, '--backup', directory, '--json', ...more];
  const answer = await phr(words, { cwd: scratch });
  return { ...answer, json: answer.out === '' ? {} : (JSON.parse(answer.out) as Record<string, unknown>) };
};

/** The system releases a killed process's locks only when its last thread has exited. */
const restoreOnceFree = async () => {
  const done = await poll(
    async () => {
      const answer = await run('restore', backup, '--yes');
      return answer.err.includes('another process') ? undefined : answer;
    },
    { timeoutMs: 30_000, signal },
  );
  if (done === undefined) throw new Error('the data directory stays locked');
  return done;
};

let connection: Connection;

const heightOf = async (name: string): Promise<number | undefined> => {
  const view = (await inspectNodes(dataDir)).find(({ node }) => node.name === name);
  return view?.answers === true && view.status.condition === 'working' ? view.status.height : undefined;
};

beforeAll(async () => {
  await startDevnet(dataDir, plan, { fresh: true, io: { out: () => undefined, signal } });
  const genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));
  const [patient] = await admitPatients(plan, genesis, 1);
  if (patient === undefined) throw new Error('nobody was admitted');
  ({ connection } = patient);
  await connection.blocks.put([{ codec: 'raw', bytes: new Uint8Array(5_000).fill(7) }]);
  const { keys } = patient;
  const { nodeId } = connection;
  const client = createClient({ baseUrl: plan.nodes[0]?.apiUrl ?? '', genesis, nodeId, backend, keys });
  const record = { resource: utf8('note'), category: 'vital-signs', month: '2026-11', keywords: ['note'] };
  await client.records.upload({ patient: keys.id, records: [record] });
  const wayIn = { lookup: toHex(sha256(utf8('way in'))), kind: 'passkey', box: 'AAAA', label: 'BBBB' };
  await changeCredential(connection, '/wraps', wayIn, {});
});
afterAll(async () => {
  await stopNodes(dataDir);
  rmSync(scratch, { recursive: true, force: true });
});

/** Returns how many of the patient's credentials north stores, or 0 while she cannot sign in there. */
const waysIn = async (): Promise<number> => {
  await connection.session.signIn();
  const { wraps } = await connection.api.json({ method: 'GET', path: '/wraps' }, wrapsSchema, {});
  return wraps.length;
};

/** Whether another institution holds a backup of accounts. */
const isKeptAt = (name: string): boolean => {
  const store = openLedgerStore(join(loadConfig(nodeFiles(dataDir, name).config).dataDir, 'ledger'));
  try {
    return [...store.list('kept-for')].length > 0;
  } finally {
    store.close();
  }
};

const kept = async (): Promise<true | undefined> =>
  (await waysIn().catch(() => 0)) === 1 ? true : undefined;

describe("partial data loss on a node's disk", () => {
  it('the node reports the loss with advice, and restores the data from the other institutions', async () => {
    expect(await poll(() => isKeptAt('east') || undefined, { timeoutMs: 120_000, signal })).toBe(true);
    await signalNode(dataDir, 'north', 'SIGKILL');
    const { dataDir: own } = loadConfig(config);
    for (const part of ['accounts', 'blocks']) rmSync(join(own, part), { recursive: true });
    const check = async () => await phr(['check', '--config', config], { cwd: scratch });
    const checked = await poll(
      async () =>
        ((found) => (found.out.includes('the node is running as') ? undefined : found))(await check()),
      { timeoutMs: 30_000, signal },
    );
    expect(checked?.code).toBe(1);
    expect(checked?.out).toMatch(/failed +accounts +the accounts are gone/);
    expect(checked?.out).toMatch(/failed +records +the sealed records are gone/);
    startDevnetNode(dataDir, 'north');
    expect(await poll(kept, { timeoutMs: 120_000, signal })).toBe(true);
    const whole = await poll(
      async () => {
        const status = await phr(['status', '--config', config], { cwd: scratch });
        return status.code === 0 && !/MISSING|unconfirmed/.test(status.out) ? status.out : undefined;
      },
      { timeoutMs: 120_000, signal },
    );
    expect(whole).toContain('copies       complete');
  });
});

describe('a backup', () => {
  it('backs up a running node, and verifies the backup without modifying it', async () => {
    const made = await run('create', backup);
    expect(made.code).toBe(0);
    expect(made.json).toMatchObject({ name: 'north' });
    expect(made.json['height']).toBeGreaterThan(0);
    // The backup contains neither the journal nor the key, and other users cannot read it.
    const files = readdirSync(backup, { recursive: true }).map(String);
    expect(files.filter((file) => /journal|node\.key|-wal|-shm/.test(file))).toEqual([]);
    const before = readdirSync(join(backup, 'ledger'));
    const checked = await run('verify', backup);
    expect(checked.code).toBe(0);
    expect(checked.json).toMatchObject({ isWhole: true });
    const parts = (checked.json['findings'] as { part: string; state: string }[]).map(({ part }) => part);
    expect(parts).toEqual(['files', 'chain', 'ledger', 'blocks', 'state', 'records']);
    expect(readdirSync(join(backup, 'ledger'))).toEqual(before);
    expect((await run('create', backup)).code).toBe(2);

    // An incremental backup shares unchanged data with the first backup, but does not depend on it.
    const next = join(scratch, 'next');
    expect(await run('create', next, '--since', backup)).toMatchObject({ code: 0, json: { name: 'north' } });
    expect(packFiles(join(next, 'blocks')).map((file) => statSync(file).nlink)).toContain(2);
    expect((await run('create', join(scratch, 'none'), '--since', scratch)).code).toBe(2);
    expect((await run('verify', next)).json).toMatchObject({ isWhole: true });
    rmSync(next, { recursive: true });
  });

  it('fails verification when one byte is changed', async () => {
    const files = readdirSync(backup, { recursive: true, withFileTypes: true });
    const wanted = files.filter(
      (entry) => entry.isFile() && (entry.name === 'ledger.sqlite' || entry.name.endsWith('.car')),
    );
    expect(wanted.some(({ name }) => name !== 'ledger.sqlite')).toBe(true);
    for (const { parentPath, name } of [
      wanted.find((one) => one.name === 'ledger.sqlite'),
      wanted.find((one) => one.name !== 'ledger.sqlite'),
    ].filter((one) => one !== undefined)) {
      const copy = join(scratch, 'changed');
      cpSync(backup, copy, { recursive: true });
      const file = join(copy, parentPath.slice(backup.length), name);
      const bytes = readFileSync(file);
      bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
      writeFileSync(file, bytes);
      const checked = await run('verify', copy);
      expect([name, checked.code]).toEqual([name, 1]);
      rmSync(copy, { recursive: true });
    }
  });

  it('refuses to restore without confirmation, or into a running node', async () => {
    expect((await run('restore', backup)).code).toBe(2);
    const running = await run('restore', backup, '--yes');
    expect(running.code).toBe(1);
    expect(running.err).toContain('another process uses this data directory');
  });

  it('restores a node that lost its disk, which abstains, catches up and then votes again', async () => {
    await signalNode(dataDir, 'north', 'SIGKILL');
    const { dataDir: own } = loadConfig(config);
    for (const part of ['ledger', 'blocks', 'journal', 'accounts'])
      rmSync(join(own, part), { recursive: true, force: true });
    const restored = await restoreOnceFree();
    expect([restored.code, restored.err]).toEqual([0, '']);
    expect(existsSync(join(own, 'journal'))).toBe(false);
    const elsewhere = await heightOf('east');
    startDevnetNode(dataDir, 'north');
    const back = await poll(
      async () => {
        const height = await heightOf('north');
        return height !== undefined && height >= (elsewhere ?? 0) ? height : undefined;
      },
      { timeoutMs: 120_000, signal },
    );
    expect(back).toBeGreaterThanOrEqual(Number(restored.json['height']));
  });

  it('a restore moves the existing data aside and keeps the existing journal', async () => {
    await signalNode(dataDir, 'north', 'SIGKILL');
    const { dataDir: own } = loadConfig(config);
    const journal = readdirSync(join(own, 'journal'));
    const restored = await restoreOnceFree();
    expect(restored.code).toBe(0);
    expect(existsSync(join(String(restored.json['aside']), 'ledger', 'ledger.sqlite'))).toBe(true);
    expect(readdirSync(join(own, 'journal'))).toEqual(journal);
    startDevnetNode(dataDir, 'north');
    expect(await poll(async () => heightOf('north'), { timeoutMs: 120_000, signal })).toBeGreaterThan(0);
  });
});
