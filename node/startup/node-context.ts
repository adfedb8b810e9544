import { equalBytes, type Backend, type NodeKeys } from '#crypto';
import { deriveHardeningKeys } from '#crypto/hardening';
import { deriveIdentityKeys, type IdentityKeys } from '#crypto/identity';
import { chainIdOf, decodeGenesis, nodesOf, type Genesis } from '#consensus/ledger';
import { consumeUnusedKeyMarker, nodeKeysOf, type KeyLineage } from '../node-key.ts';
import type { Config } from '../config.ts';
import { DamageLog } from '../monitoring/damage-log.ts';
import { StartRefused } from '../runtime/start-refused.ts';
import { systemClock, type Clock } from '../runtime/clock.ts';
import type { DroppedLines, Logger } from '../runtime/logger.ts';
import { SettingWatcher } from '../runtime/setting-watcher.ts';
import { withSignatureCache } from '../consensus/signature-cache.ts';
import type { RebuildProgress } from './rebuild.ts';

export interface NodeInit {
  config: Config;
  /** Canonical genesis bytes. */
  genesis: Uint8Array;
  /** The 32-byte root from which all of the node's keys are derived. */
  nodeRoot: Uint8Array;
  lineage?: KeyLineage | undefined;
  backend: Backend;
  logger: Logger;
  /** What the logger's destination has dropped, if anything. */
  droppedLines?: (() => DroppedLines | undefined) | undefined;
  clock?: Clock;
  /** Called when the node is about to fail on damage that its next start repairs. */
  onRestartNeeded?: () => void;
  /** Called every few seconds while a rebuild delays the start. */
  onRebuilding?: (progress: RebuildProgress) => void;
}

/** A node's identity, configuration and shared dependencies. */
export interface NodeContext {
  readonly config: Config;
  readonly backend: Backend;
  readonly logger: Logger;
  readonly droppedLines: NodeInit['droppedLines'];
  readonly clock: Clock;
  readonly damage: DamageLog;
  readonly settings: SettingWatcher;
  readonly onRebuilding: NodeInit['onRebuilding'];
  readonly genesisBytes: Uint8Array;
  readonly genesis: Genesis;
  readonly chainId: Uint8Array;
  readonly keys: NodeKeys;
  /** Replaced keys, kept to open data that was sealed to them. */
  readonly formerKeys: readonly NodeKeys[];
  readonly identityKeys: IdentityKeys;
  readonly hardeningKeys: IdentityKeys;
  readonly formerHardeningKeys: readonly IdentityKeys[];
  /**
   * True at the first start of a newly created key, which cannot have signed anything. It is true only once.
   */
  takeUnused(): boolean;
}

/**
 * Builds the context. A node that joins later is not in the genesis, and needs `peers` in its configuration.
 * @throws StartRefused `not-a-member` if it is not in the genesis and has no peers, `key-of-another` if the
 * genesis gives its key another name; LedgerError `genesis-malformed`
 */
export function createNodeContext(init: NodeInit): NodeContext {
  const { config, logger, clock = systemClock } = init;
  const genesis = decodeGenesis(init.genesis);
  const keys = nodeKeysOf(init.backend, init.nodeRoot, init.lineage);
  const formerRoots = init.lineage?.formerRoots ?? [];
  const backend = withSignatureCache(init.backend, keys.validator);
  const named = nodesOf(genesis).find(({ id }) => equalBytes(id, keys.id));
  if (named === undefined && config.peers.length === 0) throw new StartRefused('not-a-member');
  // A key that was copied to the wrong machine would cast votes that conflict with its owner's.
  if (named !== undefined && named.name !== config.name) throw new StartRefused('key-of-another');
  return {
    config,
    backend,
    logger,
    droppedLines: init.droppedLines,
    clock,
    damage: new DamageLog(config.dataDir, logger, () => clock.now()),
    settings: new SettingWatcher({ clock, logger }),
    onRebuilding: init.onRebuilding,
    genesisBytes: init.genesis,
    genesis,
    chainId: chainIdOf(genesis),
    keys,
    formerKeys: formerRoots.map((root) => nodeKeysOf(init.backend, root, init.lineage)),
    // Derive this key from the oldest available root. Patient lookup depends on tags made with it, so it
    // changes only if that root is lost.
    identityKeys: deriveIdentityKeys(formerRoots[0] ?? init.nodeRoot),
    hardeningKeys: deriveHardeningKeys(init.nodeRoot),
    formerHardeningKeys: formerRoots.map(deriveHardeningKeys),
    takeUnused: () => consumeUnusedKeyMarker(config.nodeKeyFile, init.nodeRoot),
  };
}
