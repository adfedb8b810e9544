import { equalBytes, type Backend, type NodeKeys } from '#crypto';
import { deriveHardeningKeys } from '#crypto/hardening';
import { deriveIdentityKeys, type IdentityKeys } from '#crypto/identity';
import { chainIdOf, decodeGenesis, nodesOf, type Genesis } from '#consensus/ledger';
import { consumeUnusedKeyMarker, nodeKeysOf, type KeyLineage } from '../node-key.ts';
import type { Config } from '../config.ts';
import { DamageLog } from '../monitoring/damage-log.ts';
import { StartRefused } from '../runtime/start-refused.ts';
import { systemClock, type Clock } from '../runtime/clock.ts';
import type { Logger } from '../runtime/logger.ts';
import { withSignatureCache } from '../consensus/signature-cache.ts';

export interface NodeInit {
  config: Config;
  /** Canonical genesis bytes. */
  genesis: Uint8Array;
  /** 32 bytes: every key of the node comes from it. */
  nodeRoot: Uint8Array;
  lineage?: KeyLineage | undefined;
  backend: Backend;
  logger: Logger;
  clock?: Clock;
  /** Called when the node is about to fail on damage that its next start repairs. */
  onRestartNeeded?: () => void;
}

/** Who this node is, and who the others are. */
export interface NodeContext {
  readonly config: Config;
  readonly backend: Backend;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly damage: DamageLog;
  readonly genesisBytes: Uint8Array;
  readonly genesis: Genesis;
  readonly chainId: Uint8Array;
  readonly keys: NodeKeys;
  /** Replaced keys, to open what was sealed to them. */
  readonly formerKeys: readonly NodeKeys[];
  readonly identityKeys: IdentityKeys;
  readonly hardeningKeys: IdentityKeys;
  readonly formerHardeningKeys: readonly IdentityKeys[];
  /** True at the first start of a key that was made here: it can have signed nothing yet. Asked once. */
  takeUnused(): boolean;
}

/**
 * A node that joins later is not named by the genesis: it needs peers in its configuration to learn the rest from.
 * @throws StartRefused `not-a-member` when it is neither, `key-of-another` when the genesis gives the key another name; LedgerError `genesis-malformed`
 */
export function createNodeContext(init: NodeInit): NodeContext {
  const { config, logger, clock = systemClock } = init;
  const genesis = decodeGenesis(init.genesis);
  const keys = nodeKeysOf(init.backend, init.nodeRoot, init.lineage);
  const formerRoots = init.lineage?.formerRoots ?? [];
  const backend = withSignatureCache(init.backend, keys.validator);
  const named = nodesOf(genesis).find(({ id }) => equalBytes(id, keys.id));
  if (named === undefined && config.peers.length === 0) throw new StartRefused('not-a-member');
  // A key that was copied to the wrong machine would vote against its owner.
  if (named !== undefined && named.name !== config.name) throw new StartRefused('key-of-another');
  return {
    config,
    backend,
    logger,
    clock,
    damage: new DamageLog(config.dataDir, logger, () => clock.now()),
    genesisBytes: init.genesis,
    genesis,
    chainId: chainIdOf(genesis),
    keys,
    formerKeys: formerRoots.map((root) => nodeKeysOf(init.backend, root, init.lineage)),
    // Patients are found by tags of this key, so it changes only when it is lost.
    identityKeys: deriveIdentityKeys(formerRoots[0] ?? init.nodeRoot),
    hardeningKeys: deriveHardeningKeys(init.nodeRoot),
    formerHardeningKeys: formerRoots.map(deriveHardeningKeys),
    takeUnused: () => consumeUnusedKeyMarker(config.nodeKeyFile, init.nodeRoot),
  };
}
