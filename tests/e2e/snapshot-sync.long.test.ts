import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { derivePersonKeys, fromHex, linkOf, nobleBackend, sha256, utf8 } from '#crypto';
import { createClient, type NodeStatus } from '#client/sdk';
import { openBlockstore } from '#storage';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { poll } from '../../scripts/devnet/poll.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { inspectNodes } from '../../scripts/devnet/processes/readiness.ts';
import { FIRST_HEADERS, prepareJoin } from '../bench/ledger/long-chain.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { holdsBlock } from '../support/packs.ts';

/** A ledger large enough that a node syncs from a snapshot instead of block by block. */
const LEDGER = { records: 20_480, together: 16, absence: { records: 16_384, idleBlocks: 1_500 } };
const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-joining-'));
const dataDir = join(scratch, 'data');
const { signal } = new AbortController();
const plan = planDevnet({ seed: 'joining', nodes: 4, basePort: await findFreeBasePort(4, 28_400) });
const [late = '', absent = '', ...others] = plan.nodes.map(({ name }) => name);

afterAll(async () => {
  await stopNodes(dataDir);
  rmSync(scratch, { recursive: true, force: true });
});

async function until(name: string, isThere: (status: NodeStatus) => boolean): Promise<NodeStatus> {
  const ask = async (): Promise<NodeStatus | undefined> =>
    (await inspectNodes(dataDir)).flatMap((view) =>
      view.answers && view.node.name === name && isThere(view.status) ? [view.status] : [],
    )[0];
  const status = await poll(ask, { timeoutMs: 120_000, signal });
  if (status === undefined) throw new Error(`${name}: not within two minutes`);
  return status;
}

it('a new node and a long-offline node both vote before they have the old blocks, and backfill them afterwards', async () => {
  const height = await prepareJoin(dataDir, plan, LEDGER);
  const blocks = join(nodeFiles(dataDir, absent).data, 'blocks');
  const held = await openBlockstore(blocks);
  for (const header of FIRST_HEADERS) await held.put(linkOf('dag-cbor', header), header);
  await held.close();
  const onDisk = (): boolean[] =>
    FIRST_HEADERS.map((header) => holdsBlock(blocks, linkOf('dag-cbor', header)));
  expect(onDisk()).toEqual([true, true]);

  for (const name of others) startDevnetNode(dataDir, name);
  for (const name of others) await until(name, ({ reachable }) => reachable === others.length);
  for (const name of [late, absent]) startDevnetNode(dataDir, name);
  const decides = ({ height: at, phase }: NodeStatus): boolean => at >= height && phase !== 'not-voting';
  const { node } = await until(absent, decides);
  const client = createClient({
    baseUrl: plan.nodes[1]?.apiUrl ?? '',
    genesis: new Uint8Array(readFileSync(genesisFile(dataDir))),
    nodeId: node,
    backend: nobleBackend,
    keys: derivePersonKeys(nobleBackend, sha256(utf8('somebody new'))),
  });
  await until(late, decides);
  for (const name of [late, absent])
    expect(readFileSync(nodeFiles(dataDir, name).log, 'utf8')).toContain('"event":"state-taken"');

  // A quorum now needs both of the nodes that caught up.
  await signalNode(dataDir, others[0] ?? '', 'SIGKILL');
  await client.people.register({ role: 'patient', home: fromHex(node) }, { patienceMs: 120_000 });

  for (const name of [late, absent])
    await until(
      name,
      ({ joining, copies }) => joining === undefined && copies?.records === LEDGER.records - 1,
    );
  expect(onDisk()).toEqual([false, true]);
  await stopNodes(dataDir);
  for (const name of [late, absent]) {
    const checked = await phr(['check', '--config', nodeFiles(dataDir, name).config], { cwd: scratch });
    expect(checked.out).toMatch(/ok +blocks +\d+ of \d+ checked: hash, parent, certificate\n/);
    expect(checked.out).toMatch(/ok +state /);
  }
});
