import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { Options } from '#cli';
import { decodeGenesis, verifyGenesis } from '#consensus/ledger';
import { deriveNodeKeys, nobleBackend, toHex } from '#crypto';
import { loadConfig } from '#node/config';
import { readNodeKeyFile } from '../../../node/node-key.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { startStandIns } from '../../../scripts/devnet/hospital/services.ts';
import { urlOf } from '../../../scripts/devnet/hospital/layout.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { planDevnet, plannedPorts } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort, requireFreePorts } from '../../../scripts/devnet/ports.ts';
import { devnetGenesis, genesisFile, prepareDevnet, removeDevnet } from '../../../scripts/devnet/prepare.ts';
import { processState, signalProcess } from '../../../scripts/devnet/processes/process-table.ts';
import { inspectNodes } from '../../../scripts/devnet/processes/readiness.ts';
import { seededNodeRoot } from '../../../scripts/devnet/seeded-keys.ts';
import { readDevnetState, requireDevnetState } from '../../../scripts/devnet/state-file.ts';
import { addNode } from '../../../scripts/devnet/commands/add-node.ts';
import { envCommand } from '../../../scripts/devnet/commands/inspect.ts';
import { planFromOptions, startDevnet } from '../../../scripts/devnet/commands/up.ts';
import { IS_LONG } from '../../tier.ts';

const ENTRY = join(import.meta.dirname, 'fake-node.ts');
const directories: string[] = [];
function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'phr-devnet-'));
  directories.push(directory);
  return join(directory, 'data');
}
afterEach(async () => {
  for (const directory of directories.splice(0)) {
    if (readDevnetState(join(directory, 'data')) !== undefined) await stopNodes(join(directory, 'data'));
    rmSync(directory, { recursive: true, force: true });
  }
});
const silent = (lines: string[] = []) => ({
  out: (text: string) => void lines.push(text),
  signal: new AbortController().signal,
});

describe('plan and genesis', () => {
  it('derives the same keys and genesis from the same seed, and different ones from another seed', async () => {
    const plan = (seed: string) => planDevnet({ seed, nodes: 4, basePort: 9000 });
    const [one, again, other] = await Promise.all([
      devnetGenesis(plan('demo')),
      devnetGenesis(plan('demo')),
      devnetGenesis(plan('other')),
    ]);
    expect(toHex(again)).toBe(toHex(one));
    expect(toHex(other)).not.toBe(toHex(one));
    expect(deriveNodeKeys(nobleBackend, seededNodeRoot('demo', 'north')).id).toEqual(
      deriveNodeKeys(nobleBackend, seededNodeRoot('demo', 'north')).id,
    );
  });

  it('makes a genesis with valid keys for two administrators per institution', async () => {
    const genesis = decodeGenesis(
      await devnetGenesis(planDevnet({ seed: 'demo', nodes: 5, basePort: 9000 })),
    );
    expect(() => verifyGenesis(nobleBackend, genesis)).not.toThrow();
    expect(genesis.name).toBe('devnet-demo');
    expect(genesis.institutions.map(({ name }) => name).toSorted()).toEqual([
      'east',
      'n5',
      'north',
      'south',
      'west',
    ]);
    expect(genesis.institutions.every(({ administrators }) => administrators.length === 2)).toBe(true);
  });

  it.each(['4', '5'])('resumes an added node too with --nodes %s', (nodes) => {
    const grown = planDevnet({ seed: 'demo', nodes: 5, founders: 4, basePort: 9000 });
    expect(planFromOptions(new Options({ nodes }, '/'), grown)).toEqual(grown);
  });

  it('assigns no port twice', () => {
    const ports = plannedPorts(planDevnet({ seed: 'x', nodes: 16, basePort: 7400 })).map(({ port }) => port);
    expect(new Set(ports).size).toBe(32);
  });

  it('writes configs, keys and genesis that a node accepts, and keeps them on a second run', async () => {
    const dataDir = scratch();
    const plan = planDevnet({ seed: 'demo', nodes: 4, basePort: 9000 });
    await prepareDevnet(dataDir, plan);
    for (const node of plan.nodes) {
      const files = nodeFiles(dataDir, node.name);
      expect(loadConfig(files.config)).toMatchObject({
        name: node.name,
        devnet: true,
        genesisFile: genesisFile(dataDir),
      });
      expect(readNodeKeyFile(files.key)).toEqual({ root: seededNodeRoot('demo', node.name), devnet: true });
      expect(statSync(files.key).mode & 0o777).toBe(0o600);
    }
    const before = statSync(genesisFile(dataDir)).mtimeMs;
    await prepareDevnet(dataDir, plan);
    expect(statSync(genesisFile(dataDir)).mtimeMs).toBe(before);
    await expect(
      prepareDevnet(dataDir, planDevnet({ seed: 'other', nodes: 4, basePort: 9000 })),
    ).rejects.toMatchObject({ code: 'wrong-plan' });
  });

  it("removes only the devnet's own files", async () => {
    const dataDir = scratch();
    await prepareDevnet(dataDir, planDevnet({ seed: 'demo', nodes: 1, basePort: 9000 }));
    removeDevnet(dataDir);
    expect(existsSync(dataDir)).toBe(false);
    const foreign = join(dataDir, '..');
    writeFileSync(join(foreign, 'thesis.txt'), 'years of work');
    expect(() => removeDevnet(foreign)).toThrow(/holds no devnet/);
    expect(readFileSync(join(foreign, 'thesis.txt'), 'utf8')).toBe('years of work');
  });

  it.each([
    ['project', ['project', 'project/thesis.txt']],
    ['.devnet', []],
  ])('deletes other files only from the default folder: %s', async (name, left) => {
    const parent = scratch();
    const dataDir = join(parent, name);
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(join(dataDir, 'thesis.txt'), 'years of work');
    await prepareDevnet(dataDir, planDevnet({ seed: 'demo', nodes: 1, basePort: 9000 }));
    removeDevnet(dataDir);
    expect(readdirSync(parent, { recursive: true })).toEqual(left);
  });

  it('does not delete the default folder while the demo runs in it', async () => {
    const dataDir = join(scratch(), '.devnet');
    const demo = join(dataDir, 'demo');
    const plan = planDevnet({ seed: 'demo', nodes: 1, basePort: await findFreeBasePort(1, 22_500) });
    for (const folder of [dataDir, demo]) await prepareDevnet(folder, plan);
    const id = startDevnetNode(demo, 'north', ENTRY);
    try {
      expect(() => removeDevnet(dataDir)).toThrow(`already running in ${demo}`);
      expect(existsSync(genesisFile(dataDir))).toBe(true);
      await stopNodes(demo);
    } finally {
      signalProcess(id, 'SIGKILL');
    }
    removeDevnet(dataDir);
    expect(existsSync(dataDir)).toBe(false);
  });

  it.each(['north', 'traffic'])("does not take over somebody's folder named %s", async (name) => {
    const dataDir = scratch();
    mkdirSync(join(dataDir, name), { recursive: true });
    const plan = planDevnet({ seed: 'demo', nodes: 1, basePort: 9000 });
    await expect(prepareDevnet(dataDir, plan)).rejects.toMatchObject({ code: 'data-foreign' });
    expect(readdirSync(dataDir, { recursive: true })).toEqual([name]);
  });

  it.each(['before', 'after'])(
    'refuses a folder named apps, made %s the devnet, only for the clinic',
    async (when) => {
      const dataDir = scratch();
      const plan = planDevnet({ seed: 'demo', nodes: 1, basePort: 9000 });
      if (when === 'after') await prepareDevnet(dataDir, plan);
      mkdirSync(join(dataDir, 'apps'), { recursive: true });
      await prepareDevnet(dataDir, plan);
      await expect(prepareDevnet(dataDir, plan, { hasHospital: true })).rejects.toThrow('overwrite apps');
      removeDevnet(dataDir);
      expect(readdirSync(dataDir)).toEqual(['apps']);
    },
  );

  it("starts afresh in a folder that holds only the demo's data", async () => {
    const dataDir = scratch();
    mkdirSync(join(dataDir, 'demo'), { recursive: true });
    const plan = planDevnet({ seed: 'demo', nodes: 1, basePort: await findFreeBasePort(1, 22_500) });
    await startDevnet(dataDir, plan, { fresh: true, io: silent(), entry: ENTRY });
    expect(readdirSync(dataDir)).toEqual(expect.arrayContaining(['demo', 'north']));
  });
});

it.each([
  ['fhir', 'clinic'],
  ['stand-ins', undefined],
])("reads the scenario that 0.6.0's add-node dropped from the process %s as %s", (name, scenario) => {
  const dataDir = join(scratch(), '..');
  const state = { format: 'phr-mesh/devnet/1', seed: 'demo', nodes: 5, basePort: 9000, founders: 4 };
  const processes = { [name]: { pid: process.pid, startTicks: 0 } };
  writeFileSync(join(dataDir, 'devnet.json'), JSON.stringify({ ...state, processes }));
  expect(requireDevnetState(dataDir).scenario).toBe(scenario);
});

it('prints shell variables for a folder with an apostrophe', async () => {
  const data = join(scratch(), "Sam's Projects");
  await prepareDevnet(data, planDevnet({ seed: 'demo', nodes: 2, basePort: 9000 }));
  const lines: string[] = [];
  await envCommand.run({ options: new Options({ data }, '/'), io: { ...silent(lines), cwd: '/' } });
  const input = `${lines.join('')}printf %s "$PHR_GENESIS"`;
  expect(execFileSync('sh', { input, encoding: 'utf8' })).toBe(genesisFile(data));
});

it.runIf(IS_LONG)("lets staff sign in through OpenID at both of the home node's addresses", async () => {
  const dataDir = scratch();
  const plan = planDevnet({ seed: 'demo', nodes: 1, basePort: await findFreeBasePort(1, 22_600) });
  await prepareDevnet(dataDir, plan);
  await startStandIns({ dataDir, plan, io: silent() });
  const statusAt = async (origin: string) => {
    const query = new URLSearchParams({
      client_id: 'phr-pages',
      redirect_uri: `${origin}/sign-in/callback`,
      response_type: 'code',
      scope: 'openid',
      code_challenge: 'a'.repeat(43),
      code_challenge_method: 'S256',
    });
    return (await fetch(`${urlOf(plan, 'openid')}/auth?${query.toString()}`, { redirect: 'manual' })).status;
  };
  const { dashboardUrl, apiUrl } = plan.nodes[0]!;
  expect(await Promise.all([dashboardUrl, apiUrl].map(statusAt))).toEqual([303, 303]);
});

describe('ports', () => {
  it('reports a port that is in use, its purpose and its holder', async () => {
    const basePort = await findFreeBasePort(4, 21_000);
    const server = createServer();
    await new Promise<void>((done) => server.listen(basePort + 11, '127.0.0.1', done));
    try {
      const refused = requireFreePorts(planDevnet({ seed: 'x', nodes: 4, basePort }));
      await expect(refused).rejects.toMatchObject({ code: 'ports-taken' });
      await expect(refused).rejects.toThrow(
        new RegExp(`${basePort + 11} \\(for east API\\) is taken by another process`),
      );
      const dataDir = scratch();
      await prepareDevnet(dataDir, planDevnet({ seed: 'x', nodes: 1, basePort }));
      await expect(addNode(dataDir, { io: silent() })).rejects.toMatchObject({ code: 'ports-taken' });
      expect(await findFreeBasePort(4, basePort)).toBeGreaterThan(basePort);
    } finally {
      server.close();
    }
  });

  it("does not reuse the ports of another network's node that has not joined yet", async () => {
    const five = await findFreeBasePort(5, 21_500);
    expect(await findFreeBasePort(4, five)).toBeGreaterThanOrEqual(five + 50);
  });
});

describe('processes', () => {
  it("never signals an unrelated process that inherited a dead node's pid", () => {
    const stranger = { pid: process.pid, startTicks: 1, owner: { dataDir: scratch(), name: 'north' } };
    expect(processState(stranger)).toBe('gone');
    expect(signalProcess(stranger, 'SIGKILL')).toBe(false);
  });

  it('starts, kills, restarts, pauses, resumes and stops nodes, and records their state', async () => {
    const dataDir = scratch();
    const basePort = await findFreeBasePort(4, 22_000);
    const plan = planDevnet({ seed: 'test', nodes: 4, basePort });
    const lines: string[] = [];
    await startDevnet(dataDir, plan, { fresh: false, io: silent(lines), entry: ENTRY });
    expect(lines.filter((line) => line.includes('ready at height 3'))).toHaveLength(4);

    // Starting a second devnet in the same directory fails, and the error lists the pids of the first.
    const pid = requireDevnetState(dataDir).processes.get('north')?.pid;
    await expect(startDevnet(dataDir, plan, { fresh: true, io: silent(), entry: ENTRY })).rejects.toThrow(
      `north (pid ${pid})`,
    );

    await signalNode(dataDir, 'north', 'SIGKILL');
    await expect(signalNode(dataDir, 'north', 'SIGKILL')).rejects.toMatchObject({ code: 'not-running' });
    expect((await inspectNodes(dataDir)).find((view) => view.node.name === 'north')).toMatchObject({
      process: 'gone',
      answers: false,
    });
    startDevnetNode(dataDir, 'north', ENTRY);
    expect(() => startDevnetNode(dataDir, 'north', ENTRY)).toThrow(/north is already running as pid/);

    await signalNode(dataDir, 'south', 'SIGSTOP');
    await expect
      .poll(
        async () => (await inspectNodes(dataDir, 100)).find((view) => view.node.name === 'south')?.process,
      )
      .toBe('stopped');
    await signalNode(dataDir, 'south', 'SIGCONT');
    await signalNode(dataDir, 'east', 'SIGSTOP');

    // East is paused and west ignores SIGTERM, but both are stopped anyway.
    const ids = [...requireDevnetState(dataDir).processes.values()];
    const { ended, forced } = await stopNodes(dataDir);
    expect(ended.toSorted()).toEqual(['east', 'north', 'south', 'west']);
    expect(forced).toContain('west');
    expect(ids.map(processState)).toEqual(['gone', 'gone', 'gone', 'gone']);
  });

  it('reports immediately that a node exited, with its last log lines, and leaves no node running', async () => {
    const dataDir = scratch();
    const plan = planDevnet({ seed: 'test', nodes: 5, basePort: await findFreeBasePort(5, 23_000) });
    const failed = startDevnet(dataDir, plan, { fresh: false, io: silent(), entry: ENTRY });
    await expect(failed).rejects.toMatchObject({ code: 'node-ended' });
    await expect(failed).rejects.toThrow(/ended-on-purpose/);
    expect([...requireDevnetState(dataDir).processes.values()].map(processState)).toEqual(
      Array.from({ length: 5 }, () => 'gone'),
    );
  });
});
