import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { createClient, type PhrClient } from '#client/sdk';
import { startDevnet } from '../../scripts/devnet/commands/up.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../scripts/devnet/processes/lifecycle.ts';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { Disaster, Writer } from './support/disaster.ts';
import { NODE_NAMES, type NodeName } from './support/four-nodes.ts';
import { admitPatients, backend } from './support/transaction-sender.ts';

const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-disaster-'));
const dataDir = join(scratch, 'data');
const plan = planDevnet({ seed: 'disaster', nodes: 4, basePort: await findFreeBasePort(4, 25_700) });
const start = async (name: NodeName): Promise<void> => void startDevnetNode(dataDir, name);
const stop = async (name: NodeName): Promise<void> => void (await signalNode(dataDir, name, 'SIGKILL'));
const disaster = new Disaster({ plan, dataDir, start, stop });

/** Creates a new client for the patient, with no stored state. */
let patient: () => PhrClient;
/** One client that keeps running through all disasters. */
let writer: Writer;

async function backUpInTurn(): Promise<void> {
  for (const name of NODE_NAMES) {
    await writer.write(4);
    await disaster.backUp(name);
  }
}

async function writeAndCount(): ReturnType<Writer['expectOpenOrReported']> {
  await writer.write(1);
  return await writer.expectOpenOrReported(patient());
}

beforeAll(async () => {
  await startDevnet(dataDir, plan, {
    fresh: true,
    io: { out: () => undefined, signal: new AbortController().signal },
  });
  const genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));
  const { keys, connection } = (await admitPatients(plan, genesis, 1))[0]!;
  patient = () =>
    createClient({ baseUrl: disaster.urlOf('north'), genesis, nodeId: connection.nodeId, backend, keys });
  writer = new Writer(patient());
});
afterAll(async () => {
  await stopNodes(dataDir);
  rmSync(scratch, { recursive: true, force: true });
});

describe('disaster recovery', () => {
  it('reports that the network has stopped after two disks are lost, and then recovers every record', async () => {
    await writer.write(1);
    const refused = await disaster.approve('north', (await disaster.look('north')).point);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('needs no restart') });
    for (const name of ['south', 'west'] as const) await disaster.backUp(name);
    await writer.write(1);
    const point = await disaster.loseDisks(['south', 'west']);

    expect(await disaster.operate('north', 'status')).toMatchObject({
      code: 3,
      out: expect.stringMatching(/lost their vote journals \((south, west|west, south)\)/),
    });
    expect(await disaster.approve('north', '1-0000000000000000')).toMatchObject({ code: 2 });
    await expect.poll(() => disaster.approve('north', point, 'east')).toMatchObject({ code: 2 });
    await disaster.restart(point);
    expect(await writeAndCount()).toEqual({ open: 3, undone: 0, unavailable: 0 });
    expect(await patient().consortium.restarts()).toMatchObject([{ height: Number.parseInt(point, 10) }]);
  });

  it('continues from the newest backup after all disks are lost, even if that node starts last', async () => {
    await backUpInTurn();
    await writer.write(5);
    await disaster.restart(await disaster.loseDisks(NODE_NAMES));
    expect(await writeAndCount()).toMatchObject({ undone: 5 });
  });

  it('supports a second restart from the same backups, starting with the newest backup', async () => {
    const order = NODE_NAMES.toReversed();
    await disaster.restart(await disaster.loseDisks(order));
    expect(await writeAndCount()).toMatchObject({ undone: 6 });
  });

  it('reports lost records to the command line and a running FHIR server when one node has no backup', async () => {
    const { root, id } = writer.client.keys;
    const run = (...words: string[]) => disaster.act(root, 'north', words);
    const subject = { reference: `Patient/${toHex(id)}` };
    const condition = (text: string) =>
      JSON.stringify({ resourceType: 'Condition', subject, code: { text } });
    const [token, port, stopping] = [
      't'.repeat(32),
      await findFreeBasePort(1, 25_780),
      new AbortController(),
    ];
    writeFileSync(join(scratch, 'token'), token, { mode: 0o600 });
    const server = disaster.act(
      root,
      'north',
      ['fhir', '--port', `${port}`, '--token-file', 'token'],
      stopping.signal,
    );
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/fhir+json' };
    const request = (init: RequestInit = {}) =>
      fetch(`http://127.0.0.1:${port}/fhir/Condition`, { headers, ...init });
    const total = async () => ((await (await request()).json()) as { total: number }).total;

    await expect.poll(total).toBe(0);
    await backUpInTurn();
    disaster.loseBackup('east');
    expect((await request({ method: 'POST', body: condition('Asthma') })).status).toBe(201);
    expect(await total()).toBe(1);
    await disaster.restart(await disaster.loseDisks(['east', 'north', 'west', 'south']));
    expect(await writeAndCount()).toMatchObject({ undone: 6 });

    expect(await total()).toBe(0);
    expect(await run('lost')).toMatchObject({
      code: 3,
      out: expect.stringMatching(/enter again \(1\):\n.*Asthma/),
    });
    expect((await run('member', 'list')).err).toContain('phr lost');
    expect((await request({ method: 'POST', body: condition('Asthma') })).status).toBe(201);
    expect(await total()).toBe(1);
    stopping.abort();
    expect((await server).err).toContain('"event":"network-restarted"');
    expect(await run('lost', '--dismiss')).toMatchObject({ code: 0 });
    expect(await run('member', 'list')).toMatchObject({ code: 0, err: '' });
  });

  it('restarts without an offline member, whose node halts when it returns and can then rejoin', async () => {
    await backUpInTurn();
    await stop('west');
    const others = NODE_NAMES.slice(0, 3);
    await disaster.restart(await disaster.loseDisks(others, others), others);
    expect(await writeAndCount()).toMatchObject({ undone: 10 });
    // The new chain outgrows West's, so that no announced head is one that West can compare with its own.
    for (let i = 0; i < 12; i++) await writer.write(1);

    await start('west');
    await expect
      .poll(() => readFileSync(nodeFiles(dataDir, 'west').log, 'utf8'))
      .toContain('branch-abandoned');
    // The node may already have exited.
    await stop('west').catch(() => undefined);
    for (const part of ['ledger', 'journal'])
      rmSync(join(disaster.dataOf('west'), part), { recursive: true });
    await start('west');
    await disaster.untilWorking('west');
    expect(await writeAndCount()).toMatchObject({ undone: 10 });
  });
});
