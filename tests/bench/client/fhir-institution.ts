/**
 * The costs of `phr fhir --index` in a small and a large hospital (Linux only):
 *
 *   node scripts/package/build.ts
 *   node tests/bench/client/fhir-institution.ts <directory> [patients ..., default 50 5000]
 *
 * The server is the built program in a process of its own. Its node is the in-memory network behind HTTP, so consensus and the
 * nodes' disks are not measured. Each hospital and its index stay in the directory for the next run.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { wrapRoot } from '#crypto';
import { serveNode } from '../../unit/fhir/serve-node.ts';
import type { FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { saveHospital, seedHospital } from './hospital-seed.ts';

const SYSTEM = 'urn:phr-mesh:office-number';
const PASSPHRASE = 'the passphrase of a benchmark';
const WARM_UP = 5;
const REQUESTS = 20;
const MS_PER_TICK = 10;
const [root, ...sizes] = process.argv.slice(2);
assert(root, 'name a directory for the hospitals');

async function startServer(directory: string, node: string) {
  const flags = `--node ${node} --genesis genesis --keystore keystore --passphrase-file passphrase --index running --port 0`;
  const child = spawn(
    process.execPath,
    [
      join(import.meta.dirname, '../../../lib/node/main.js'),
      'fhir',
      ...flags.split(' '),
      '--number-system',
      SYSTEM,
    ],
    { cwd: directory, env: { PHR_STATE_DIR: 'running/state' } },
  );
  process.once('exit', () => child.kill());
  child.once('exit', () => assert(child.killed, 'the server has stopped'));
  const indexed = Promise.withResolvers<void>();
  createInterface(child.stderr).on('line', (line) => {
    process.stderr.write(`${line}\n`);
    if (line.includes('"indexed"')) indexed.resolve();
  });
  const { url, token } = JSON.parse((await once(createInterface(child.stdout), 'line'))[0]);
  const proc = (file: string): string => readFileSync(`/proc/${child.pid}/${file}`, 'utf8');
  const headers = { authorization: `Bearer ${token}` };
  return {
    indexed: indexed.promise,
    cpuMs: () =>
      /\) (?:\S+ ){11}(\d+) (\d+)/
        .exec(proc('stat'))!
        .slice(1)
        .reduce((sum, ticks) => sum + Number(ticks) * MS_PER_TICK, 0),
    peakMb: () => Math.round((Number(/VmHWM:\s*(\d+)/.exec(proc('status'))![1]) * 1024) / 1e6),
    stop: async () => child.kill('SIGINT') && (await once(child, 'exit')),
    lookUp: async (patient: number) => {
      const answer = await fetch(`${url}/Patient?identifier=${SYSTEM}|MRN-${patient}`, { headers });
      assert.match(await answer.text(), new RegExp(`"complete".*"total":1,.*"Vogel ${patient}"`));
    },
    write: async (patient: number) => {
      const order = crypto.randomUUID();
      const answer = await fetch(`${url}/Observation`, {
        method: 'POST',
        headers: { ...headers, 'if-none-exist': `identifier=urn:orders|${order}` },
        body: JSON.stringify({
          resourceType: 'Observation',
          identifier: [{ system: 'urn:orders', value: order }],
          status: 'final',
          code: { text: 'Sodium' },
          subject: { identifier: { system: SYSTEM, value: `MRN-${patient}` } },
        }),
      });
      assert.equal(answer.status, 201, await answer.text());
    },
  };
}

async function buildIndex(directory: string, network: FakeNetwork, node: string): Promise<void> {
  writeFileSync(join(directory, 'genesis'), network.genesisBytes);
  writeFileSync(join(directory, 'passphrase'), PASSPHRASE, { mode: 0o600 });
  const keystore = await wrapRoot({ root: network.person('server').root, passphrase: PASSPHRASE });
  writeFileSync(join(directory, 'keystore'), keystore, { mode: 0o600 });
  const server = await startServer(directory, node);
  await server.indexed;
  writeFileSync(
    join(directory, 'first-start.json'),
    JSON.stringify({ indexingCpuMs: server.cpuMs(), indexingPeakMb: server.peakMb() }),
  );
  await server.stop();
  saveHospital(directory, network);
  renameSync(join(directory, 'running'), join(directory, 'index'));
}

async function measure(directory: string, patients: number): Promise<Record<string, number>> {
  const network = await seedHospital(directory, patients);
  // Wait until the record log is built, as it would be on a real node by the time a server starts.
  while (network.recordLog.read(network.chainId, [], 1) === undefined);
  const node = await serveNode(network);
  rmSync(join(directory, 'running'), { recursive: true, force: true });
  if (!existsSync(join(directory, 'index'))) await buildIndex(directory, network, node.url);
  cpSync(join(directory, 'index'), join(directory, 'running'), { recursive: true });

  const startMs = performance.now();
  const server = await startServer(directory, node.url);
  await server.lookUp(1);
  const restart = { restartWallMs: Math.round(performance.now() - startMs), restartCpuMs: server.cpuMs() };
  // Each request is for a different patient, whose keys the server has not loaded yet.
  const step = Math.floor(patients / (2 * (WARM_UP + REQUESTS)));
  let asked = 0;
  const cpuMsOf = async (request: (patient: number) => Promise<void>): Promise<number> => {
    for (let i = 0; i < WARM_UP; i += 1) await request(1 + step * asked++);
    const before = server.cpuMs();
    for (let i = 0; i < REQUESTS; i += 1) await request(1 + step * asked++);
    return (server.cpuMs() - before) / REQUESTS;
  };
  const costs = {
    lookUpCpuMs: await cpuMsOf(server.lookUp),
    writeCpuMs: await cpuMsOf(server.write),
    peakMb: server.peakMb(),
  };
  await server.stop();
  node.server.close();
  const firstStart = JSON.parse(readFileSync(join(directory, 'first-start.json'), 'utf8'));
  return { patients, ...costs, ...restart, ...firstStart, load: loadavg()[0] };
}

const rows: Record<string, number>[] = [];
for (const size of sizes.length > 0 ? sizes : ['50', '5000']) {
  rows.push(await measure(join(root, size), Number(size)));
  process.stdout.write(`${JSON.stringify(rows.at(-1))}\n`);
}
const [small, large] = [rows[0]!, rows.at(-1)!];
for (const cost of ['lookUpCpuMs', 'writeCpuMs'])
  assert(large[cost]! <= 2 * small[cost]!, `${cost} more than doubled`);
assert(Math.max(large['peakMb']!, large['indexingPeakMb']!) < 500, 'the server took 500 MB or more');
assert(large['restartCpuMs']! < 10_000, 'the first answer took 10 s of the processor or more');
