import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Command } from '#cli';
import { plainNeedles } from '../../../scripts/devnet/canary/needles.ts';
import { scanMemory } from '../../../scripts/devnet/canary/scan-memory.ts';
import { addNodeCommand } from '../../../scripts/devnet/commands/add-node.ts';
import { faultCommand } from '../../../scripts/devnet/commands/fault.ts';
import { startAppGateway, startFhirServers } from '../../../scripts/devnet/hospital/services.ts';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { startDevnetNode } from '../../../scripts/devnet/processes/lifecycle.ts';
import type { ProcessId } from '../../../scripts/devnet/processes/process-table.ts';
import { requireDevnetState, writeDevnetState } from '../../../scripts/devnet/state-file.ts';

/** A pretended network without processes or sockets. */
const network = vi.hoisted(() => ({
  running: new Set<string>(),
  condition: 'working',
  proposals: 0,
  passphrases: [] as string[],
  lastCommand: '',
}));

vi.mock('#cli', () => ({
  EXIT: { ok: 0 },
  DEVNET_NAME_PREFIX: 'devnet-',
  loadNativeBackend: async () => (await import('#crypto/native')).createNativeBackend(),
  fetchNodeStatus: async () => ({
    ok: true,
    status: { height: 20, quorum: 2, condition: network.condition, validators: [{ self: true }] },
  }),
}));
vi.mock('#client/sdk', () => ({
  TRUST_NODE: 'trust-node',
  emptyProfile: {},
  emptyVault: () => ({}),
  createClient: ({ baseUrl }: { baseUrl: string }) => ({
    chainId: new Uint8Array(32),
    head: async () => ({ height: 1, time: 0 }),
    people: { register: () => Promise.reject(new Error('already registered')) },
    account: {
      addPassphrase: async ({ name }: { name: string }) => network.passphrases.push(`${name} ${baseUrl}`),
    },
    consortium: {
      view: async () => ({ members: plan.nodes.map(() => ({ id: new Uint8Array(32), addresses: [] })) }),
      admit: async () => ({ hash: (network.proposals += 1) }),
      vote: async () => ({ proposal: { effectiveHeight: network.running.size === 3 ? 11 : null } }),
    },
  }),
}));
vi.mock('../../../scripts/devnet/commands/up.ts', () => ({ DATA_OPTION: {}, dataDirOption: () => dataDir }));
vi.mock('../../../scripts/devnet/canary/scan-files.ts', () => ({
  scanRange: () => ({ hits: [], bytes: 0, parts: 1, skipped: ['reading stopped'] }),
}));
vi.mock('../../../scripts/devnet/ports.ts', () => ({ requireFreePorts: async () => undefined }));
vi.mock('../../../scripts/devnet/processes/process-table.ts', () => ({
  processState: ({ owner }: ProcessId) => (network.running.has(owner.name) ? 'running' : 'gone'),
}));
vi.mock('../../../scripts/devnet/processes/spawn.ts', async (original) => ({
  ...(await original<object>()),
  spawnPhr: (_: string, name: string, words: string[]) => {
    network.lastCommand = words.join(' ');
    return { pid: 1, startTicks: 0, owner: { name } };
  },
  spawnNode: (_: string, { name }: { name: string }) => ({
    pid: network.running.add(name).size,
    startTicks: 0,
  }),
}));

const plan = planDevnet({ seed: 'demo', nodes: 3, basePort: 9000 });
let dataDir: string;

beforeEach(async () => {
  Object.assign(network, { running: new Set(), condition: 'working', proposals: 0, passphrases: [] });
  dataDir = mkdtempSync(join(tmpdir(), 'phr-devnet-'));
  await prepareDevnet(dataDir, plan);
  for (const { name } of plan.nodes) startDevnetNode(dataDir, name);
});
afterEach(() => rmSync(dataDir, { recursive: true }));

async function run(command: Command, positionals: string[] = [], signal = new AbortController().signal) {
  let text = '';
  const io = { out: (line: string) => void (text += line), signal };
  await command.run?.({ options: { integer: () => undefined }, positionals, io } as never);
  return text;
}

it('add-node keeps the scenario', async () => {
  writeDevnetState(dataDir, { ...requireDevnetState(dataDir), scenario: 'clinic' });
  await run(addNodeCommand);
  expect(requireDevnetState(dataDir)).toMatchObject({ scenario: 'clinic', plan: { nodes: { length: 4 } } });
});

it('add-node gives the new administrators their passphrases, at their own node', async () => {
  await run(addNodeCommand);
  expect(network.passphrases).toEqual([1, 2].map((n) => `west-admin-${n} http://127.0.0.1:9031`));
});

it('add-node opens no proposal that the running nodes cannot decide', async () => {
  network.running.delete('south');
  await expect(run(addNodeCommand)).rejects.toThrow('3 institutions');
  expect(network.proposals).toBe(0);
});

it("add-node does not take over somebody's folder", async () => {
  mkdirSync(join(dataDir, 'west'));
  await expect(run(addNodeCommand)).rejects.toMatchObject({ code: 'data-foreign' });
  expect(network.proposals).toBe(0);
});

it('fault restart does not wait for a quorum that is not running', async () => {
  network.running.clear();
  network.condition = 'stopped';
  expect(await run(faultCommand, ['restart', 'north'])).toContain('too few nodes');
});

it('fault restart stops waiting at Ctrl-C', async () => {
  network.running.delete('north');
  await expect(run(faultCommand, ['restart', 'north'], AbortSignal.abort())).rejects.toThrow('aborted');
});

const quiet = { out: () => undefined, signal: new AbortController().signal };

it("up says how to go on after the gateway's set-up was interrupted", async () => {
  await expect(startAppGateway({ dataDir, plan, io: quiet })).rejects.toThrow(
    /already registered\s+.*--fresh/,
  );
});

it("up names the passphrase file of a server that exits, and keeps the user's change to it", async () => {
  const file = join(dataDir, 'fhir', 'passphrase');
  const start = () => startFhirServers({ dataDir, plan, io: quiet }).catch(String);
  const message = await start();
  writeFileSync(file, 'changed on the pages');
  await start();
  expect(readFileSync(file, 'utf8')).toBe('changed on the pages');
  expect(message).toContain(`alice-berg, put the new one in ${file}`);
  expect(message).toContain(
    `north-admin-1, put the new one in ${join(dataDir, 'fhir', 'registrar-passphrase')}`,
  );
});

it("up lets the clinic's servers accept members that joined later", async () => {
  await expect(startFhirServers({ dataDir, plan, io: quiet })).rejects.toMatchObject({ code: 'node-ended' });
  expect(network.lastCommand).toContain('--members trust-node');
});

it('demo reports a gap if every read of memory fails', () => {
  expect(scanMemory(process.pid, plainNeedles('word')).skipped).toHaveLength(1);
});
