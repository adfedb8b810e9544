/**
 * Files, disk and memory of a node that holds many records: `node tests/bench/network/pack-store.ts [records]`. Linux only.
 *
 * Each record is a header and a body of made-up bytes, written straight into one node's block store. They are not on the
 * ledger, whose growth `tests/bench/ledger/state-size.ts` measures. The node then compacts packs and serves a sample.
 */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deriveNodeKeys, linkOfDigest, toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { createClient } from '#client/sdk';
import { forEachBlock, openBlockstore } from '#storage';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { poll } from '../../../scripts/devnet/poll.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { waitReady } from '../../../scripts/devnet/processes/readiness.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { seededNodeRoot, seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';

const records = Number(process.argv[2] ?? 1_000_000);
const [HEADER_BYTES, BODY_BYTES] = [600, 2100];
const [BATCH_RECORDS, SAMPLE_RECORDS, DELETED_RECORDS] = [10_000, 500, 16];
const [FILES_MAX, MEMORY_BYTES_MAX] = [1000, 500e6];

function blockOf(codec: 'dag-cbor' | 'raw', length: number, number: number) {
  const bytes = Buffer.allocUnsafe(length).fill(`${number} `);
  return { cid: linkOfDigest(codec, hash('sha256', bytes, 'buffer')), bytes };
}
const recordOf = (number: number) => [
  blockOf('dag-cbor', HEADER_BYTES, number),
  blockOf('raw', BODY_BYTES, number),
];
const spread = (length: number): number[] =>
  Array.from({ length }, (_, i) => Math.floor((i * records) / length));

await using cleanup = new AsyncDisposableStack();
const dataDir = cleanup.adopt(mkdtempSync(join(tmpdir(), 'phr-packs-')), (it) =>
  rmSync(it, { recursive: true }),
);
const plan = planDevnet({ seed: 'packs', nodes: 4, basePort: await findFreeBasePort(4, 23_700) });
await prepareDevnet(dataDir, plan);
const { name, apiUrl } = plan.nodes[0]!;
const { data } = nodeFiles(dataDir, name);
const deleted = spread(DELETED_RECORDS);
{
  await using store = await openBlockstore(join(data, 'blocks'));
  let micros = 0;
  for (let first = 0; first < records; first += BATCH_RECORDS) {
    const length = Math.min(BATCH_RECORDS, records - first);
    const blocks = Array.from({ length }, (_, i) => recordOf(first + i)).flat();
    const before = process.cpuUsage();
    await store.putBatch(blocks);
    const { user, system } = process.cpuUsage(before);
    micros += user + system;
  }
  await store.deleteBatch(deleted.flatMap(recordOf).map(({ cid }) => cid));
  console.log(
    `${records} records written: ${(micros / records / 2).toFixed(0)} µs of processor time a block`,
  );
}

cleanup.defer(async () => void (await stopNodes(dataDir)));
const names = plan.nodes.map((node) => node.name);
const [pid] = names.map((one) => startDevnetNode(dataDir, one).pid);
await waitReady(dataDir, names, { signal: new AbortController().signal });
const backend = await createNativeBackend();
const client = createClient({
  baseUrl: apiUrl,
  genesis: new Uint8Array(readFileSync(genesisFile(dataDir))),
  nodeId: toHex(deriveNodeKeys(backend, seededNodeRoot(plan.seed, name)).id),
  backend,
  keys: seededPersonKeys(backend, plan.seed, `${name}-admin-1`),
});
const sample = spread(SAMPLE_RECORDS).filter((number) => !deleted.includes(number));
await forEachBlock(sample.flatMap(recordOf), async ({ cid, bytes }) =>
  assert.ok(bytes.equals(await client.get(cid))),
);

const listFiles = () =>
  readdirSync(data, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
const isCompacted = () =>
  Promise.resolve(listFiles().every((file) => !file.name.endsWith('.deleted')) || undefined);
assert.ok(await poll(isCompacted, { timeoutMs: 300_000 }), 'the node did not compact its packs');
const files = listFiles();
const diskBytes = files.reduce(
  (sum, file) => sum + statSync(join(file.parentPath, file.name)).blocks * 512,
  0,
);
const peakBytes = 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
console.log(
  `${files.length} files; ${(diskBytes / records).toFixed(0)} bytes for a record of ${HEADER_BYTES + BODY_BYTES}`,
);
console.log(
  `peak memory of the node, compacting and serving ${sample.length} records: ${(peakBytes / 1e6).toFixed(0)} MB`,
);
assert.ok(files.length < FILES_MAX && peakBytes < MEMORY_BYTES_MAX, 'a goal was missed');
