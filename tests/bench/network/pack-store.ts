/**
 * Files, disk and memory of a node that holds many records: `node tests/bench/network/pack-store.ts [records]`. Linux only.
 *
 * The records are anchored on a real chain and written straight into the node's block store. Each is a well-formed header
 * and a body of made-up bytes. The node runs without its peers: it indexes the whole chain, counts its copies, compacts packs
 * and serves a sample.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  decode,
  deriveCompartment,
  deriveNodeKeys,
  encode,
  linkOf,
  sealRecord,
  toHex,
  writerKit,
} from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { createClient, type NodeStatus } from '#client/sdk';
import { forEachBlock, openBlockstore } from '#storage';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { seededNodeRoot, seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import { makeChain } from '../ledger/long-chain.ts';
import { cpuSeconds } from './cpu-time.ts';

const records = Number(process.argv[2] ?? 1_000_000);
const [BODY_BYTES, SAMPLE_RECORDS, DELETED_RECORDS] = [2100, 500, 16];
const REPORTED_RECORDS = 20 * 1024;
const [FILES_MAX, MEMORY_BYTES_MAX] = [1000, 600e6];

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
const backend = await createNativeBackend();
const genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));
const keys = seededPersonKeys(backend, plan.seed, `${name}-admin-1`);
const compartment = deriveCompartment(backend, keys.id, {
  category: 'laboratory',
  generation: 0,
  period: '2026-01',
});
const sealed = await sealRecord(backend, {
  chainId: keys.id,
  recordId: keys.id,
  patient: keys.id,
  sequence: 0,
  previous: null,
  writer: { id: keys.id, secretKey: keys.sign.secretKey },
  slots: [writerKit(backend, compartment, keys.id, 0)],
  plaintext: new Uint8Array(BODY_BYTES),
});
const template = decode(sealed.header, sealed.header.length) as object;

function recordOf(number: number) {
  const bytes = Buffer.allocUnsafe(BODY_BYTES).fill(`${number} `);
  const body = { cid: linkOf('raw', bytes), bytes };
  const header = Buffer.from(encode({ ...template, body: body.cid }));
  return [{ cid: linkOf('dag-cbor', header), bytes: header }, body];
}

const deleted = spread(DELETED_RECORDS);
let written = 0;
{
  await using store = await openBlockstore(join(data, 'blocks'));
  const blocks: ReturnType<typeof recordOf> = [];
  await makeChain({
    backend,
    plan,
    genesis,
    directory: join(data, 'ledger'),
    records,
    together: 16,
    nextHeader: () => {
      blocks.push(...recordOf(written++));
      return blocks.at(-2)!.cid;
    },
    afterBlock: async () => {
      await store.putBatch(blocks.splice(0));
      if (written > 0 && written % REPORTED_RECORDS === 0)
        console.log(`${written} of ${records} records written`);
    },
  });
  await store.deleteBatch(deleted.flatMap(recordOf).map(({ cid }) => cid));
}
console.log(`${written} records written`);

cleanup.defer(async () => void (await stopNodes(dataDir)));
const { pid } = startDevnetNode(dataDir, name);
const proc = (file: string): string => readFileSync(`/proc/${pid}/${file}`, 'utf8');
const peakBytes = (): number => 1024 * Number(/VmHWM:\s+(\d+)/.exec(proc('status'))?.[1]);
for (let isDone = false; !isDone;) {
  await sleep(10_000);
  const status = await fetch(`${apiUrl}/api/v1/status/details`).then(
    (answer) => answer.json(),
    () => ({}),
  );
  const { height, indexing, counting, copies } = status as Partial<NodeStatus>;
  isDone = indexing === undefined && (copies?.records ?? 0) >= written;
  const progress =
    height === undefined
      ? 'no answer'
      : `${indexing?.done ?? height} of ${height} blocks indexed, ${copies?.records ?? counting?.done ?? 0} records counted`;
  console.log(
    `${progress} after ${cpuSeconds(pid)} processor seconds; peak ${(peakBytes() / 1e6).toFixed(0)} MB`,
  );
}
const nodeId = toHex(deriveNodeKeys(backend, seededNodeRoot(plan.seed, name)).id);
const client = createClient({ baseUrl: apiUrl, genesis, nodeId, backend, keys });
const sample = spread(SAMPLE_RECORDS).filter((number) => !deleted.includes(number));
await forEachBlock(sample.flatMap(recordOf), async ({ cid, bytes }) =>
  assert.ok(bytes.equals(await client.get(cid))),
);

const files = readdirSync(data, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
const diskBytes = files.reduce(
  (sum, file) => sum + statSync(join(file.parentPath, file.name)).blocks * 512,
  0,
);
console.log(
  `${files.length} files; ${(diskBytes / 1e9).toFixed(2)} GB; peak memory ${(peakBytes() / 1e6).toFixed(0)} MB`,
);
assert.ok(
  files.every((file) => !file.name.endsWith('.deleted')),
  'the node did not compact its packs',
);
assert.ok(files.length < FILES_MAX && peakBytes() < MEMORY_BYTES_MAX, 'a goal was missed');
