import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { SAMPLE_ACCOUNTS_PATH } from '#node/api/sample-accounts.ts';
import { dataLayout, loadConfig, requireSameNetworkKind, type Config } from '#node/config';
import { CONFIG_OPTION, EXIT, UsageError, type Command } from '../command.ts';
import { isDevnetGenesis, readGenesisFile } from '../membership/genesis-file.ts';
import { readNodeKeyFile, type KeyLineage } from '#node/node-key.ts';
import { whenAborted, withTimeout } from '../wait.ts';
import { requireNodeUser } from '../files/owner.ts';
import { hasManifest } from './backup/manifest.ts';

/** The inputs needed to start a node. The caller of `runCli` supplies the backend and the logger. */
export interface NodeStartInputs {
  config: Config;
  /** Canonical genesis bytes. */
  genesis: Uint8Array;
  /** The node's 32-byte root key. */
  nodeRoot: Uint8Array;
  lineage: KeyLineage | undefined;
  /** The devnet's list of sample accounts. Only a development network's genesis gives a node one; no setting does. */
  sampleAccountsFile?: string;
}

export interface RunningNode {
  start(): Promise<void>;
  stop(): Promise<void>;
  dashboardUrl: string;
  /** Resolves with the reason if the node cannot continue, for example after a failed journal sync. */
  failure?: Promise<unknown>;
}

export type StartNode = (parts: NodeStartInputs) => Promise<RunningNode>;

/** How long a node may take to stop before the process exits anyway. */
export const STOP_TIMEOUT_MS = 2_500;

export function startCommand(startNode: StartNode): Command {
  return {
    name: 'start',
    summary: 'run the node in the foreground',
    description: `
Runs the node until SIGINT or SIGTERM, and logs JSON lines to standard output. A development network's genesis or key is
accepted only if the configuration says devnet: true, and a real one only if it does not.`,
    options: CONFIG_OPTION,
    isService: true,
    async run({ options, io }) {
      const parts = readNodeStartInputs(options.requiredPath('config'));
      requireNodeUser(parts.config);
      requireOwnDirectory(parts.config);
      const node = await startNode(parts);
      // A node holds ports and locks once it begins to start, so it must be stopped even if the start fails
      // midway.
      try {
        if (io.signal.aborted) return EXIT.ok;
        await node.start();
        const failed = await Promise.race([
          whenAborted(io.signal).then(() => undefined),
          ...(node.failure === undefined ? [] : [node.failure.then((reason) => ({ reason }))]),
        ]);
        if (failed !== undefined) throw failed.reason;
        return EXIT.ok;
      } finally {
        await withTimeout(node.stop(), STOP_TIMEOUT_MS);
      }
    },
  };
}

/** A backup has another lock than a node, so both could write to it. A journal shows that a node has taken it over. */
function requireOwnDirectory({ dataDir }: Config): void {
  if (hasManifest(dataDir) && !existsSync(dataLayout(dataDir).journal))
    throw new UsageError(
      `${dataDir} is a backup, and a node must not run in it. Give the node its own data directory, and fill it with "phr backup restore"`,
    );
}

/**
 * Reads the configuration, the genesis and the node key, and checks that they match.
 * @throws ConfigError, NodeKeyError, LedgerError
 */
export function readNodeStartInputs(configFile: string): NodeStartInputs {
  const config = loadConfig(configFile);
  const genesis = readGenesisFile(config.genesisFile);
  const key = readNodeKeyFile(config.nodeKeyFile);
  const isDevnet = isDevnetGenesis(genesis);
  requireSameNetworkKind(config, { genesis: isDevnet, nodeKey: key.devnet });
  const sample = isDevnet && { sampleAccountsFile: join(dirname(config.genesisFile), SAMPLE_ACCOUNTS_PATH) };
  return { config, genesis, nodeRoot: key.root, lineage: key.lineage, ...sample };
}
