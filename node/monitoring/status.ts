import { equalBytes, toBase64Url, toHex } from '#crypto';
import { quorum } from '#consensus';
import type { InstitutionEntry } from '#consensus/ledger';
import type { CopyStatus, LostPart, NodeStatus } from '#node/api';
import type { RulesVersionGate } from '../ledger/rules-version-gate.ts';
import type { PeerVersion } from '../network/version-exchange.ts';
import { nodeVersion } from '../version.ts';

export interface NodeStatusInit {
  name: string;
  network: string;
  devnet: boolean;
  self: Uint8Array;
  nodes: readonly Pick<InstitutionEntry, 'id' | 'name'>[];
  chainId: Uint8Array;
  startedAtMs: number;
  head: { height: number; hash: Uint8Array; time: number };
  stateRoot: Uint8Array;
  consensus: {
    round: number;
    phase: string;
    syncing: boolean;
    abstains: boolean;
    recalls: boolean;
    othersAheadMs: number;
  };
  connected: readonly Uint8Array[];
  /** Newest height heard from a validator's signed head statement. */
  heightOf(node: Uint8Array): number | undefined;
  mempool: number;
  fork: { height: number; file: Uint8Array } | undefined;
  copies: CopyStatus | undefined;
  /** What was missing when the node started. */
  lost: readonly LostPart[];
  /** Whether others gave the accounts back. */
  hasAccounts: boolean;
  joining?: NodeStatus['joining'];
  rules: ReturnType<RulesVersionGate['status']> & { heard(node: Uint8Array): PeerVersion | undefined };
}

/** The node's status as its API and dashboard give it: counts, ids and names of institutions, nothing of people. */
export function buildNodeStatus(init: NodeStatusInit): NodeStatus {
  const validators = init.nodes.map((node) => {
    const self = equalBytes(node.id, init.self);
    return {
      id: toHex(node.id),
      name: node.name,
      self,
      connected: self || init.connected.some((id) => equalBytes(id, node.id)),
      height: self ? init.head.height : (init.heightOf(node.id) ?? null),
      rules: init.rules.heard(node.id)?.rules ?? null,
      release: init.rules.heard(node.id)?.release ?? null,
    };
  });
  const reachable = validators.filter(({ connected }) => connected).length;
  const needed = quorum(init.nodes.length);
  const { inForce, known, next } = init.rules;
  const isOutdated = inForce > known;
  const newest = next?.version ?? Math.max(known, ...validators.map(({ rules }) => rules ?? 0));
  const coming = newest > inForce ? newest : null;
  const lost = init.lost.filter((part) => !isBack(part, init));
  return {
    node: toHex(init.self),
    name: init.name,
    version: nodeVersion,
    chainId: toHex(init.chainId),
    network: init.network,
    devnet: init.devnet,
    height: init.head.height,
    hash: toHex(init.head.hash),
    stateRoot: toHex(init.stateRoot),
    timeMs: init.head.time,
    round: init.consensus.round,
    // A node that may have forgotten what it signed is at work in all but its votes; an operator has to see that.
    phase:
      isOutdated || (init.consensus.abstains && !init.consensus.syncing)
        ? 'not-voting'
        : init.consensus.phase,
    condition: conditionOf(init, isOutdated, reachable < needed),
    quorum: needed,
    reachable,
    validators,
    mempool: init.mempool,
    startedAtMs: init.startedAtMs,
    othersAheadMs: init.consensus.othersAheadMs,
    ...(init.copies && { copies: init.copies }),
    ...(lost.length > 0 && { lost }),
    ...(init.joining && { joining: init.joining }),
    rules: { inForce, known, next, coming },
    ...(init.fork && { fork: { height: init.fork.height, evidence: toBase64Url(init.fork.file) } }),
  };
}

function conditionOf(
  { consensus: { syncing, recalls }, joining }: NodeStatusInit,
  isOutdated: boolean,
  isAlone: boolean,
): NodeStatus['condition'] {
  // The network went on, this node can not: for whoever uses it that is a stop, and nothing it could catch up with.
  if (isOutdated) return 'stopped';
  // Without the older blocks it decides, and lacks records and lists.
  if (syncing || joining !== undefined) return 'syncing';
  if (isAlone) return 'stopped';
  // Until it votes again nobody else can be spared: an operator waits for it before the next disk may fail.
  return recalls ? 'syncing' : 'working';
}

/** Whether a part that was missing at the start is whole again. */
function isBack(part: LostPart, { consensus, copies, hasAccounts }: NodeStatusInit): boolean {
  switch (part) {
    case 'ledger':
      return !consensus.syncing;
    case 'journal':
      return !consensus.abstains;
    case 'accounts':
      return hasAccounts;
    case 'blocks':
      return copies !== undefined && copies.short + (copies.attachments ?? 0) === 0;
  }
}
