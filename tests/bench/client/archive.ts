/**
 * Measures `phr archive collect`: a first run, and a second after ten more versions. Each run is a new process, which
 * reaches the in-memory network over HTTP, so the figures are the collector's alone.
 *
 * `node tests/bench/client/archive.ts [versions] [patients] [port]`
 */
import assert from 'node:assert';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { createClient } from '#client/sdk';
import { collectInto } from '../../../cli/commands/archive/collect.ts';
import { ArchiveFolder } from '../../../cli/commands/archive/folder.ts';
import { peakMemoryBytes } from '../../../cli/terminal/peak-memory.ts';

const SAMPLE_MS = 2_000;
const BATCH = 10;
const megabytes = (bytes: number): number => Math.round(bytes / 1e6);

async function collectOnce(): Promise<void> {
  const [{ init, nowMs, archive, path }] = await once(process, 'message');
  const client = createClient({ ...init, backend: await createNativeBackend(), clock: { now: () => nowMs } });
  const liveMegabytes: Record<string, number[]> = {};
  let sampledMs = 0;
  const show = (line: () => string): void => {
    const samples = (liveMegabytes[line().split(/\W/)[0]] ??= []);
    if (samples.length > 0 && performance.now() < sampledMs + SAMPLE_MS) return;
    globalThis.gc();
    sampledMs = performance.now();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    samples.push(megabytes(heapUsed + arrayBuffers));
  };
  const before = process.cpuUsage();
  using folder = new ArchiveFolder(path, toHex(archive));
  const { added, missing } = await collectInto({ client, archive, folder }, { show });
  const { user, system } = process.cpuUsage(before);
  const seconds = Math.round((user + system) / 1e4) / 100;
  process.send({ added, missing, seconds, peakMegabytes: megabytes(peakMemoryBytes()), liveMegabytes }, () =>
    process.disconnect(),
  );
}

async function measure(versions = 20_000, patients = 100, port = 0): Promise<void> {
  const { fhirUploadRecord } = await import('../../unit/servers/fhir/router-fixture.ts');
  const { nameArchive } = await import('../../unit/sdk/support/archive.ts');
  const { ERNA, openRegion } = await import('../../unit/sdk/support/region.ts');
  const { network, gp, practice } = await openRegion();
  await nameArchive(network, practice, practice, gp);
  const ids: Uint8Array[] = [];
  for (let i = 0; i < patients; i += 1)
    ids.push(
      (await gp.cards.enrol({ profile: { ...ERNA, family: `Berg ${i}` }, team: practice, emergency: false }))
        .patient,
    );
  let written = 0;
  const write = async (patient: Uint8Array, length: number): Promise<void> => {
    const records = Array.from({ length }, () =>
      fhirUploadRecord({
        resourceType: 'Observation',
        id: crypto.randomUUID(),
        status: 'final',
        subject: { reference: `Patient/${toHex(patient)}` },
        code: { coding: [{ system: 'http://loinc.org', code: '2951-2', display: 'Sodium' }] },
        effectiveDateTime: new Date(network.timeMs - (written += 1) * 1_000).toISOString(),
        valueQuantity: { value: 135 + (written % 10), unit: 'mmol/L' },
      }),
    );
    await gp.records.upload({ patient, records });
  };
  for (let i = 0; i < versions / BATCH; i += 1)
    await write(ids[Math.floor((i * BATCH * patients) / versions)], BATCH);

  const traffic = { requests: 0, bytes: 0 };
  const serve = async (request, response): Promise<void> => {
    const { method, url, headers } = request;
    const sent = await buffer(request);
    const body = headers['content-type']?.includes('json') ? String(sent) : new Uint8Array(sent);
    const answer = await network.fetchOf(0)(`http://node.test${url}`, {
      method,
      headers,
      ...(sent.length > 0 && { body }),
    });
    const bytes = Buffer.from(await answer.arrayBuffer());
    traffic.requests += 1;
    traffic.bytes += bytes.length;
    response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(bytes);
  };
  const server = createServer((request, response) => void serve(request, response)).listen(port, '127.0.0.1');
  server.keepAliveTimeout = 600_000;
  await once(server, 'listening');
  const scratch = mkdtempSync(join(tmpdir(), 'phr-bench-archive-'));
  const run = async (name: string, expected: number): Promise<void> => {
    Object.assign(traffic, { requests: 0, bytes: 0 });
    const child = fork(import.meta.filename, { execArgv: ['--expose-gc'], serialization: 'advanced' });
    const baseUrl = `http://127.0.0.1:${server.address().port}`;
    const init = { baseUrl, genesis: network.genesisBytes, nodeId: toHex(gp.nodeId), keys: gp.keys };
    child.send({ init, nowMs: network.timeMs, archive: practice, path: join(scratch, 'archive') });
    let result;
    await once(
      child.on('message', (message) => (result = message)),
      'exit',
    );
    assert.ok(result?.added >= expected, `${name}: ${JSON.stringify(result)}`);
    console.log(name, JSON.stringify({ ...result, ...traffic }));
  };
  try {
    await run('first run', versions);
    for (let i = 0; i < 10; i += 1) await write(ids[i % patients], 1);
    await run('ten more', 10);
    await run('nothing new', 0);
  } finally {
    server.close();
    rmSync(scratch, { recursive: true });
  }
}

await (process.send ? collectOnce() : measure(...process.argv.slice(2).map(Number)));
