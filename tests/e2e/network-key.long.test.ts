import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { derivePersonKeys, fromHex, nobleBackend as backend } from '#crypto';
import { readNetworkKey, STATE, stateKeys } from '#consensus/ledger';
import { createClient, type PhrClient } from '#client/sdk';
import { addNode, voteUntilDecided } from '../../scripts/devnet/commands/add-node.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../scripts/devnet/prepare.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../scripts/devnet/processes/lifecycle.ts';
import { inspectNodes, waitReady } from '../../scripts/devnet/processes/readiness.ts';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { seededPersonRoot } from '../../scripts/devnet/seeded-keys.ts';
import { phr } from '../unit/cli/run-phr.ts';

const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-network-key-'));
const dataDir = join(scratch, 'data');
const { signal } = new AbortController();
const plan = planDevnet({ seed: 'network-key', nodes: 4, basePort: await findFreeBasePort(5, 29_400) });
const THREE = ['north', 'east', 'south'];
const WAIT = { timeout: 120_000, interval: 250 };

afterAll(async () => {
  await stopNodes(dataDir);
  rmSync(scratch, { recursive: true, force: true });
});

async function viewOf(name: string) {
  const view = (await inspectNodes(dataDir, 10_000)).find(({ node }) => node.name === name);
  if (!view?.answers) throw new Error(`${name} does not answer`);
  return view;
}

async function administrator(home: string, which = 1): Promise<PhrClient> {
  const { node, status } = await viewOf(home);
  const keys = derivePersonKeys(backend, seededPersonRoot(plan.seed, `${home}-admin-${which}`));
  const genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));
  return createClient({
    baseUrl: node.apiUrl,
    nodeId: status.node,
    genesis,
    backend,
    keys,
    members: 'trust-node',
  });
}

async function printed(command: string): Promise<string> {
  const { out } = await phr([command, '--config', nodeFiles(dataDir, 'north').config]);
  return out.replaceAll(/\s+/g, ' ');
}

test('nodes generate the network key despite a crash, re-share it to a new member, and renew it when an offline member is removed', async () => {
  await prepareDevnet(dataDir, plan);
  for (const name of THREE) startDevnetNode(dataDir, name);
  await waitReady(dataDir, THREE);
  const client = await administrator('north');
  const read = async () =>
    (await client.read([stateKeys.keyDealing(1), stateKeys.networkKey(1), stateKeys.reshared()])).get;
  const progress = async () => (await viewOf('north')).status.networkKey;
  await expect.poll(async () => STATE.keyDealing.read(await read(), 1)?.confirmations.length, WAIT).toBe(3);
  for (const command of ['status', 'doctor'])
    expect(await printed(command)).toMatch(/no network key yet.*waiting for west\)/);

  await signalNode(dataDir, 'east', 'SIGKILL');
  for (const name of ['east', 'west']) startDevnetNode(dataDir, name);
  await waitReady(dataDir, [...THREE, 'west']);
  expect(await printed('status')).toContain('every member holds a share of network key 1');
  const { publicKey, seal } = readNetworkKey(await read(), 1)!;

  const west = (await viewOf('west')).status.node;
  await addNode(dataDir, { io: { out: () => undefined, signal } });
  await signalNode(dataDir, 'west', 'SIGKILL');
  await expect.poll(async () => readNetworkKey(await read(), 1)?.epoch, WAIT).toBe(1);
  await expect.poll(async () => (await progress())?.waitingFor.filter((id) => id !== west), WAIT).toEqual([]);
  await expect.poll(async () => STATE.reshared.read(await read())?.nodes.length, WAIT).toBeGreaterThan(3);

  const voters = await Promise.all(
    [...THREE, 'n5'].flatMap((home) => [1, 2].map((which) => administrator(home, which))),
  );
  const fromHeight = (await client.head()).height + 10;
  const { hash } = await voters[0]!.consortium.remove({ institution: fromHex(west), fromHeight });
  await voteUntilDecided(voters, hash, signal);
  await expect.poll(progress, WAIT).toEqual({ settled: 2, pending: 0, waitingFor: [] });
  expect(readNetworkKey(await read(), 1)).toMatchObject({ publicKey, seal, epoch: 2, threshold: 3 });
});
