import type { Backend } from '#crypto';
import { chainIdOf, decodeGenesis } from '#consensus/ledger';
import { openBucket } from '#node/bucket/open-bucket.ts';
import { nodeKeysOf } from '#node/node-key.ts';
import type { PackBucket } from '#storage';
import { readNodeStartInputs } from './commands/start.ts';

/** The bucket of the node with this configuration file, if it has one. */
export function openNodeBucket(
  configFile: string,
  backend: Backend,
  signal?: AbortSignal,
  secretAccessKey?: () => string | undefined,
): PackBucket | undefined {
  const { config, genesis, nodeRoot, lineage } = readNodeStartInputs(configFile);
  const owner = {
    chainId: chainIdOf(decodeGenesis(genesis)),
    nodeId: nodeKeysOf(backend, nodeRoot, lineage).id,
  };
  return openBucket(config, owner, { signal, ...(secretAccessKey && { secretAccessKey }) });
}
