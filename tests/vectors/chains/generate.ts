/**
 * Records the chain of a stopped node: `node tests/vectors/chains/generate.ts <data directory> <genesis file>
 * <name>`. Run it once per release, on the devnet scenario "clinic". Never regenerate a recording, because
 * the chain that a release wrote must always replay.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openLedgerStore } from '#storage';
import { encodeChain } from './recorded-chain.ts';

const [dataDir, genesisFile, name] = process.argv.slice(2);
if (dataDir === undefined || genesisFile === undefined || name === undefined)
  throw new Error('usage: generate.ts <data directory> <genesis file> <name>');
const store = openLedgerStore(join(dataDir, 'ledger'));
const blocks = Array.from({ length: store.head()?.height ?? 0 }, (_, i) => store.blockAt(i + 1)).flatMap(
  (block) => block ?? [],
);
store.close();
const recorded = encodeChain({ genesis: new Uint8Array(readFileSync(genesisFile)), blocks, refusals: [] });
writeFileSync(new URL(`${name}.chain`, import.meta.url), recorded, { flag: 'wx' });
process.stdout.write(`${blocks.length} blocks, ${recorded.length} bytes\n`);
