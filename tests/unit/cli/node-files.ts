import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dataLayout, loadConfig } from '#node/config';
import { openLedgerStore, type LedgerStore, type StateRow } from '#storage';
import { createNodeKeyFile } from '../../../node/node-key.ts';
import type { FakeNetwork } from '../sdk/support/fake-network.ts';

/** Writes the files of a node of a fake network into an existing directory, and returns their paths. */
export function writeNodeFiles(network: FakeNetwork, directory: string, port = 7401) {
  const config = join(directory, 'config.json');
  const peers = [{ node: '0'.repeat(64), peerId: 'peer-0', addresses: ['/ip4/127.0.0.1/tcp/7410'] }];
  const listen = ['/ip4/127.0.0.1/tcp/7400'];
  writeFileSync(config, JSON.stringify({ name: 'old', listen, api: { port }, peers }));
  writeFileSync(join(directory, 'genesis.cbor'), network.genesisBytes);
  createNodeKeyFile(join(directory, 'node.key'), { root: new Uint8Array(32).fill(99), devnet: false });
  const { dataDir } = loadConfig(config);
  return { config, dataDir, ledger: dataLayout(dataDir).ledger };
}

/**
 * Writes the network's chain to disk. The rows of its current state are distributed over the blocks, so the
 * result has the head's root.
 *
 * @param changesAt additional rows for a block
 */
export function writeLedgerFiles(
  network: FakeNetwork,
  directory: string,
  changesAt: (height: number, store: LedgerStore) => readonly StateRow[] = () => [],
): void {
  const rows = [...network.state.entries()];
  const each = Math.ceil(rows.length / network.height);
  const store = openLedgerStore(directory);
  for (const [i, block] of network.chain.entries()) {
    const changes = [...rows.slice(i * each, (i + 1) * each), ...changesAt(i + 1, store)];
    store.commit({ ...block, height: i + 1, changes });
  }
  store.close();
}
