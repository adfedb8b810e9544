/**
 * Four real nodes that continue the chain of a realistic ward. The ward is built in memory, where years can
 * be simulated.
 */
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deriveNodeKeys, nobleBackend, parseLink } from '#crypto';
import { decodeBlock, decodeCertificate } from '#consensus';
import { DEVNET_NAME_PREFIX } from '#cli';
import { peerIdFromSeed } from '#node/network/peer-key.ts';
import { createNodeKeyFile } from '#node/node-key.ts';
import { openBlockstore, openLedgerStore } from '#storage';
import { LedgerApplication } from '../../../node/ledger/ledger-application.ts';
import { planDevnet, type DevnetPlan } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { waitReady } from '../../../scripts/devnet/processes/readiness.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import type { RealisticWorld } from '../../unit/sdk/scale/realistic-world.ts';
import { fakeNodeRoot, type FakeNetwork, type Founding } from '../../unit/sdk/support/fake-network.ts';
import { DAY_MS } from '../../unit/sdk/support/region.ts';

export interface WardDevnet extends RealisticWorld {
  readonly plan: DevnetPlan;
}

export interface History {
  readonly lengthMs: number;
  build(founding: Founding): Promise<RealisticWorld>;
}

/** Starts four nodes on a new copy of the history, with this entry point or the default one. */
export type StartWard = (cleanup: AsyncDisposableStack, entry?: string) => Promise<WardDevnet>;

/** Builds a history that ended yesterday, in which every node stores every record. Run one devnet of it at a time. */
export async function prepareWard(cleanup: AsyncDisposableStack, history: History): Promise<StartWard> {
  const plan = planDevnet({ seed: 'ward', nodes: 4, basePort: await findFreeBasePort(4, 27_700) });
  const peers = await Promise.all(
    plan.nodes.map(async ({ name, listen }, i) => ({
      name,
      peerId: await peerIdFromSeed(deriveNodeKeys(nobleBackend, fakeNodeRoot(i)).peerSeed),
      addresses: [listen],
    })),
  );
  const startMs = Date.now() - history.lengthMs - DAY_MS;
  const world = await history.build({ name: `${DEVNET_NAME_PREFIX}${plan.seed}`, startMs, peers });
  const template = temporaryFolder(cleanup);
  await writeNodeData(world.network, template);

  return async (running, entry) => {
    const dataDir = temporaryFolder(running);
    await prepareDevnet(dataDir, plan);
    writeFileSync(genesisFile(dataDir), world.network.genesisBytes);
    const names = plan.nodes.map(({ name }) => name);
    for (const [i, name] of names.entries()) {
      const { data, key } = nodeFiles(dataDir, name);
      cpSync(template, data, { recursive: true });
      rmSync(key);
      createNodeKeyFile(key, { root: fakeNodeRoot(i), devnet: true });
    }
    running.defer(async () => void (await stopNodes(dataDir)));
    for (const name of names) startDevnetNode(dataDir, name, entry);
    await waitReady(dataDir, names);
    return { ...world, plan };
  };
}

const temporaryFolder = (cleanup: AsyncDisposableStack): string =>
  cleanup.adopt(mkdtempSync(join(tmpdir(), 'phr-ward-')), (folder) =>
    rmSync(folder, { recursive: true, force: true }),
  );

async function writeNodeData(network: FakeNetwork, directory: string): Promise<void> {
  const { backend, genesis, chainId } = network;
  await using blocks = await openBlockstore(join(directory, 'blocks'));
  await blocks.putBatch([...network.blocks].map(([cid, bytes]) => ({ cid: parseLink(cid), bytes })));
  const store = openLedgerStore(join(directory, 'ledger'));
  const application = new LedgerApplication({
    backend,
    genesis,
    chainId,
    store,
    now: Date.now,
    logger: { debug() {}, info() {}, warn() {}, error() {} },
    rulesKnownBy: () => undefined,
  });
  for (const { block, certificate } of network.chain)
    await application.commit(decodeBlock(block), decodeCertificate(certificate));
  store.close();
}
