/** An output that cannot be written stops no long-running program. In this pilot of two, every save needs north. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { createClient, type NodeStatus, type PhrClient } from '#client/sdk';
import { NODE_ENTRY } from '../../scripts/devnet/entry-points.ts';
import { addStaff, foundTeam } from '../../scripts/devnet/found-team.ts';
import { planDevnet, type NodePlan } from '../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../scripts/devnet/prepare.ts';
import { signalProcess, waitForExit, type ProcessId } from '../../scripts/devnet/processes/process-table.ts';
import { childEnvironment, nodeFiles, spawnNode } from '../../scripts/devnet/processes/spawn.ts';
import { seededPersonKeys } from '../../scripts/devnet/seeded-keys.ts';
import { FAILING_OUTPUTS, type FailingOutput } from '../support/failing-outputs.ts';
import { healthConnectBody, sendAsApp } from '../support/phone-apps.ts';
import { HL7_SERVER_OPTIONS, sendCriticalResult, writeServerFolder } from '../support/servers.ts';
import { diagonal, WAIT_MS } from '../tier.ts';
import { LONG_RETRY } from './support/four-nodes.ts';

const SEED = 'failing-output';
const WAIT = { timeout: 2 * WAIT_MS, interval: 200 };
/** Distances from north's API port. */
const PORT = { monitor: 1, server: 2, serverMetrics: 3 };

const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-failing-output-'));
const dataDir = join(scratch, 'data');
const { config } = nodeFiles(dataDir, 'north');
const nodes = new Map<string, ProcessId>();
let north: NodePlan;
let clientOf: (name: string) => PhrClient;
let doctor: PhrClient;
let enrol: () => Promise<{ patient: Uint8Array; number: number }>;

const urlAt = (offset: number): string => `http://127.0.0.1:${north.apiPort + offset}`;
const textAt = async (url: string): Promise<string> => await (await fetch(url)).text();
const status = async () => JSON.parse(await textAt(`${north.apiUrl}/api/v1/status/details`)) as NodeStatus;
const untilNorthWorks = () =>
  vi.waitFor(
    async () => expect(await status()).toMatchObject({ isReady: true, networkKey: { settled: 1 } }),
    WAIT,
  );

async function stopNode(name: string): Promise<void> {
  const id = nodes.get(name);
  if (id === undefined) return;
  nodes.delete(name);
  signalProcess(id, 'SIGTERM');
  await waitForExit(id, WAIT_MS);
}

async function hire(name, role) {
  const person = clientOf(name);
  await person.people.register({ role, home: person.nodeId }, LONG_RETRY);
  for (const one of north.administrators) await clientOf(one).people.approve(person.keys.id, LONG_RETRY);
  return person;
}

beforeAll(async () => {
  const plan = planDevnet({ seed: SEED, nodes: 2, basePort: await findFreeBasePort(2, 26_200) });
  north = plan.nodes[0]!;
  await prepareDevnet(dataDir, plan);
  const backend = await createNativeBackend();
  const keysOf = (name: string) => seededPersonKeys(backend, SEED, name);
  const settings = {
    monitor: { port: north.apiPort + PORT.monitor },
    gatewayAccount: toHex(keysOf('apps').id),
  };
  writeFileSync(config, JSON.stringify({ ...JSON.parse(readFileSync(config, 'utf8')), ...settings }));
  for (const node of plan.nodes) nodes.set(node.name, spawnNode(dataDir, node));
  await untilNorthWorks();

  const [genesis, { node: nodeId }] = [readFileSync(genesisFile(dataDir)), await status()];
  clientOf = (name) => createClient({ baseUrl: north.apiUrl, genesis, nodeId, backend, keys: keysOf(name) });
  doctor = await hire('gp', 'doctor');
  const [feed, apps] = [await hire('feed', 'staff'), await hire('apps', 'staff')];
  const team = await foundTeam('Elm Street Practice', north.administrators.map(clientOf), [doctor], {});
  await addStaff(doctor, team, feed, 'program', {});
  let count = 0;
  enrol = async () => {
    const number = ++count;
    const profile = { given: 'Ove', family: 'Lindqvist', birthDate: '1951-03-14', number: String(number) };
    const { patient } = await doctor.cards.enrol({ profile, team, emergency: false }, LONG_RETRY);
    return { patient, number };
  };

  const [port, metricsPort] = [north.apiPort + PORT.server, north.apiPort + PORT.serverMetrics];
  const common = { node: north.apiUrl, 'metrics-port': metricsPort };
  const fhir = { ...common, ...HL7_SERVER_OPTIONS, 'hl7-port': port };
  writeServerFolder(join(scratch, 'fhir'), genesis, feed.keys.root, fhir);
  const gateway = { ...common, port, data: 'data', 'public-url': urlAt(PORT.server) };
  writeServerFolder(join(scratch, 'gateway'), genesis, apps.keys.root, gateway);
  mkdirSync(join(scratch, 'backup'));
}, 4 * WAIT_MS);

afterAll(async () => {
  await Promise.all([...nodes.keys()].map(stopNode));
  rmSync(scratch, { recursive: true, force: true });
});

const untilStored = async (patient: Uint8Array, code: string) =>
  await expect
    .poll(
      async () => JSON.stringify((await doctor.searchResources({ patient, type: 'Observation' })).resources),
      WAIT,
    )
    .toContain(code);

/** Each `work` has the program do its job, which also makes it log. */
const PROGRAMS = [
  {
    program: 'node',
    words: ['start', '--config', config],
    metricsAt: PORT.monitor,
    async work() {
      await untilNorthWorks();
      await clientOf('gp').signIn();
      await enrol();
    },
  },
  {
    program: 'fhir',
    words: ['fhir', '--options', join(scratch, 'fhir/options.json')],
    metricsAt: PORT.serverMetrics,
    async work() {
      const { patient, number } = await enrol();
      expect(await sendCriticalResult(`127.0.0.1:${north.apiPort + PORT.server}`, number)).toBe('AA');
      await untilStored(patient, '2823-3');
      // Only a message that it refuses is logged.
      const socket = connect(north.apiPort + PORT.server, '127.0.0.1');
      socket.write('\vnonsense\u001C\r');
      await once(socket, 'data');
      socket.destroy();
    },
  },
  {
    program: 'gateway',
    words: ['gateway', 'serve', '--options', join(scratch, 'gateway/options.json')],
    metricsAt: PORT.serverMetrics,
    async work() {
      const { patient } = await enrol();
      const { address } = await (await doctor.care.apps()).connect(patient, 'health-connect');
      await sendAsApp(address, healthConnectBody(Date.now() - 60_000, { heart_rate: { bpm: 175 } }));
      await untilStored(patient, '8867-4');
    },
  },
  {
    program: 'backup',
    words: ['backup', 'run', '--config', config, '--backup', join(scratch, 'backup'), '--interval', '1'],
    metricsAt: PORT.monitor,
    async work() {
      const nowMs = Date.now();
      await expect.poll(async () => (await status()).backup?.atMs ?? 0, WAIT).toBeGreaterThan(nowMs);
    },
  },
];

function start(words: readonly string[], { fd, launcher = [] }: FailingOutput) {
  const [command, ...rest] = [...launcher, process.execPath, NODE_ENTRY, ...words];
  const env = { ...childEnvironment(dataDir), PHR_STATE_DIR: join(scratch, 'state') };
  const child = spawn(command!, rest, { stdio: ['ignore', fd, fd], env });
  const exit = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exit;
  });
  return async () => {
    child.kill('SIGTERM');
    return await exit;
  };
}

describe.skipIf(process.platform !== 'linux').each(PROGRAMS)('$program', (one) => {
  const { program, words, metricsAt, work } = one;
  const dropped = async (): Promise<number> => {
    const line = new RegExp(`^phr_log_lines_dropped_total{program="${program}"} (\\d+)$`, 'm');
    return Number(line.exec(await textAt(`${urlAt(metricsAt)}/metrics`))?.[1]);
  };
  const readiness = () => fetch(`${urlAt(metricsAt)}/readyz`);

  async function startWith(output: FailingOutput) {
    if (program === 'node') await stopNode('north');
    else if (!nodes.has('north')) {
      nodes.set('north', spawnNode(dataDir, north));
      await untilNorthWorks();
    }
    const stop = start(words, output);
    await expect.poll(async () => (await readiness()).status, WAIT).toBe(200);
    return stop;
  }

  it.each(diagonal(Object.keys(FAILING_OUTPUTS), PROGRAMS.indexOf(one) + 1))(
    'works with %s, counts what it drops, logs again and stops on SIGTERM',
    async (failure) => {
      const output = FAILING_OUTPUTS[failure]();
      const stop = await startWith(output);
      const startedMs = Date.now();
      await work();
      await expect.poll(dropped, WAIT).toBeGreaterThan(0);
      // The node keeps the report of an earlier backup service until the new one has made an update.
      if (program === 'backup')
        await expect
          .poll(async () => (await status()).backup?.droppedLogLines?.atMs, WAIT)
          .toBeGreaterThan(startedMs);
      expect(await (await readiness()).text()).toContain('dropped log lines');

      const logged = output.repair?.();
      await work();
      if (logged)
        await expect.poll(logged, WAIT).toMatch(/"event":"log-lines-dropped","lines":[1-9]\d*}\n.+\n/);
      expect(await stop()).toEqual([0, null]);
    },
    6 * WAIT_MS,
  );

  it(
    'stops on SIGTERM while its lines wait for a full pipe',
    { timeout: 6 * WAIT_MS, skip: diagonal(PROGRAMS, 0).every((other) => other !== one) },
    async () => {
      const stop = await startWith(FAILING_OUTPUTS['a full pipe']());
      await work();
      expect(await stop()).toEqual([0, null]);
    },
  );
});
