import { equalBytes, toBase64Url, toHex } from '#crypto';
import { faultBound, quorum } from '#consensus';
import type { InstitutionEntry } from '#consensus/ledger';
import type { CopyStatus, LostPart, NodeStatus } from '#node/api';
import { CLOCK_OFFSET_MS_MAX, type ClockJump } from '../consensus/clock-guard.ts';
import { PROPOSAL_AHEAD_MS_MAX } from '../consensus/proposals.ts';
import type { DriverStatus, RestartApproval } from '../consensus/ports.ts';
import type { RulesVersionGate } from '../ledger/rules-version-gate.ts';
import type { PeerVersion } from '../network/version-exchange.ts';
import { nodeVersion } from '../version.ts';
import type { MemberRates } from '../network/network.ts';
import { blockingBlock } from './network-advice.ts';
import { isReady } from './readiness.ts';
import { findSlowLines } from './slow-lines.ts';

/**
 * The time without a block after which the network counts as stopped. Even an idle network produces a block
 * every minute.
 */
const BLOCK_OVERDUE_MS = 180_000;
/**
 * The time without a height report after which a validator counts as unresponsive. Validators report every
 * second.
 */
const UNRESPONSIVE_MS = 15_000;
const APPROVALS_SHOWN_MAX = 256;

type ValidatorStatus = NodeStatus['validators'][number];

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
  nowMs: number;
  consensus: DriverStatus;
  restartApprovals: readonly RestartApproval[];
  connected: readonly Uint8Array[];
  mempool: number;
  fork: { height: number; file: Uint8Array } | undefined;
  copies: CopyStatus | undefined;
  /** The parts that were missing when the node started. */
  lost: readonly LostPart[];
  /** Whether the accounts were restored from other members. */
  hasAccounts: boolean;
  /** How many folders a restore or a repair has set aside. */
  setAside?: number;
  isFetchingAccounts?: boolean;
  /** The node has not yet learned the other members' heights. */
  mayBeBehind?: boolean;
  health?: Pick<
    NodeStatus,
    | 'disk'
    | 'backup'
    | 'bucket'
    | 'isErasureLate'
    | 'storageFault'
    | 'pages'
    | 'certificateStartsAtMs'
    | 'certificateExpiresAtMs'
    | 'unusableSettings'
    | 'droppedLogLines'
  >;
  clockJump?: ClockJump | undefined;
  /** Transactions have been waiting for a block for too long. */
  isStalled?: boolean;
  /** If the head is dated in the future, the height of the newest block that is not. */
  lastGoodHeight?: number | undefined;
  /** The error code with which another member refuses to store records. */
  refusalOf?(node: Uint8Array): string | undefined;
  rates?: readonly MemberRates[];
  joining?: NodeStatus['joining'];
  indexing?: NodeStatus['indexing'];
  counting?: NodeStatus['counting'];
  networkKey?: NodeStatus['networkKey'];
  pilot?: NodeStatus['pilot'];
  hasOtherGenesis?(node: Uint8Array): boolean;
  rules: ReturnType<RulesVersionGate['status']> & { heard(node: Uint8Array): PeerVersion | undefined };
}

/**
 * Builds the status for the API and dashboard. It has counts, ids and institutions' names, but no personal
 * data.
 */
export function buildNodeStatus(init: NodeStatusInit): NodeStatus {
  const { consensus } = init;
  const validators = init.nodes.map((node) => validatorStatus(node, init));
  const reachable = validators.filter(({ connected }) => connected).length;
  const voting = validators.filter(
    ({ connected, silence, isClockPaused, needsUpdate }) =>
      connected && silence === undefined && !isClockPaused && !needsUpdate,
  ).length;
  const needed = quorum(init.nodes.length);
  const { inForce, known, next } = init.rules;
  const isOutdated = inForce > known;
  const isSplit = reachable < needed && validators.some(({ hasOtherGenesis }) => hasOtherGenesis);
  const newest = next?.version ?? Math.max(known, ...validators.map(({ rules }) => rules ?? 0));
  const upcoming = newest > inForce ? newest : null;
  const lost = init.lost.filter((part) => !isBack(part, init));
  const futureBlock = futureBlockOf(init);
  const slowLines = findSlowLines(init.self, init.rates ?? []);
  const status: NodeStatus = {
    node: toHex(init.self),
    name: init.name,
    version: nodeVersion,
    nodejs: process.versions.node,
    chainId: toHex(init.chainId),
    network: init.network,
    devnet: init.devnet,
    height: init.head.height,
    hash: toHex(init.head.hash),
    stateRoot: toHex(init.stateRoot),
    timeMs: init.head.time,
    round: consensus.round,
    // A node that may have lost votes works normally but does not vote, which the operator needs to see.
    phase: isOutdated || (consensus.abstains && !consensus.syncing) ? 'not-voting' : consensus.phase,
    condition: conditionOf(
      init,
      isOutdated || isSplit,
      voting >= needed && !blockingBlock({ futureBlock, validators, othersAheadMs: consensus.othersAheadMs }),
    ),
    quorum: needed,
    reachable,
    voting,
    sinceBlockMs: consensus.sinceCommitMs,
    ...(consensus.journal && {
      restart: {
        term: consensus.term,
        journal: toHex(consensus.journal),
        approvals: init.restartApprovals
          .slice(-APPROVALS_SHOWN_MAX)
          .map(({ term, institution }) => ({ term, institution: toHex(institution) })),
      },
    }),
    validators,
    mempool: init.mempool,
    startedAtMs: init.startedAtMs,
    othersAheadMs: consensus.othersAheadMs,
    ...(init.clockJump && { clockJump: { byMs: init.clockJump.byMs, nowMs: init.nowMs } }),
    ...(futureBlock && { futureBlock }),
    ...(slowLines.length > 0 && { slowLines }),
    ...init.health,
    ...(init.copies && { copies: init.copies }),
    ...(lost.length > 0 && { lost }),
    ...(init.isFetchingAccounts && { isFetchingAccounts: true }),
    ...(init.setAside ? { setAside: init.setAside } : {}),
    ...progressOf(init),
    ...(init.networkKey && { networkKey: init.networkKey }),
    ...(init.pilot && { pilot: init.pilot }),
    rules: { inForce, known, next, coming: upcoming },
    ...(init.fork && { fork: { height: init.fork.height, evidence: toBase64Url(init.fork.file) } }),
  };
  status.isReady = isReady(status);
  return status;
}

function validatorStatus(
  { id, name }: NodeStatusInit['nodes'][number],
  init: NodeStatusInit,
): ValidatorStatus {
  const self = equalBytes(id, init.self);
  const answers = self || init.connected.some((other) => equalBytes(other, id));
  const hasOtherGenesis = answers && init.hasOtherGenesis?.(id) === true;
  const connected = answers && !hasOtherGenesis;
  const heard = init.consensus.lastSeen.find((peer) => equalBytes(peer.id, id));
  const hasLostVotes = self ? init.consensus.recalls : heard?.isSilent === true;
  const isUnresponsive = !self && init.nowMs - (heard?.seenAtMs ?? listeningSinceMs(init)) > UNRESPONSIVE_MS;
  const silence = isUnresponsive ? 'unresponsive' : hasLostVotes ? 'lost-votes' : undefined;
  const isClockPaused = self ? init.clockJump !== undefined : heard?.isPaused === true;
  const clockAheadMs = heard?.aheadMs ?? 0;
  const refusal = self ? ownRefusal(init) : init.refusalOf?.(id);
  return {
    id: toHex(id),
    name,
    self,
    connected,
    height: self ? init.head.height : (heard?.height ?? null),
    rules: init.rules.heard(id)?.rules ?? null,
    release: init.rules.heard(id)?.release ?? null,
    ...(hasOtherGenesis && { hasOtherGenesis }),
    ...(connected && {
      ...(silence && { silence }),
      ...(isClockPaused && { isClockPaused }),
      ...(isStuckAtRules(id, heard?.height, init) && { needsUpdate: true }),
      ...(Math.abs(clockAheadMs) > PROPOSAL_AHEAD_MS_MAX && { clockAheadMs }),
      ...(refusal && { refusal }),
    }),
  };
}

/** A member's report of its release can be half a minute old, so it counts only while that member is behind. */
const isStuckAtRules = (
  id: Uint8Array,
  height: number | undefined,
  { rules, head }: NodeStatusInit,
): boolean =>
  height !== undefined && height < head.height && (rules.heard(id)?.rules ?? rules.inForce) < rules.inForce;

/** A node that is still fetching its ledger does not listen to the members' height reports yet. */
const listeningSinceMs = ({ head, joining, nowMs, startedAtMs }: NodeStatusInit): number =>
  head.height === 0 || joining !== undefined ? nowMs : startedAtMs;

/** Whether at least one honest member has moved on while no block arrived here. */
function isLeftBehind({ consensus, head, nodes, nowMs }: NodeStatusInit): boolean {
  const ahead = consensus.lastSeen.filter(
    ({ height, seenAtMs }) => height > head.height + 1 && nowMs - seenAtMs <= UNRESPONSIVE_MS,
  );
  return consensus.sinceCommitMs > UNRESPONSIVE_MS && ahead.length > faultBound(nodes.length);
}

/** Indexing and counting wait for a snapshot sync, so only its progress is reported meanwhile. */
const progressOf = ({ joining, indexing, counting }: NodeStatusInit): Partial<NodeStatus> =>
  joining ? { joining } : { ...(indexing && { indexing }), ...(counting && { counting }) };

function ownRefusal({ health }: NodeStatusInit): string | undefined {
  if (health?.disk?.space === 'full') return 'disk-full';
  return health?.storageFault?.part === 'blocks' ? 'write-failed' : undefined;
}

function futureBlockOf({ head, nowMs, lastGoodHeight }: NodeStatusInit): NodeStatus['futureBlock'] {
  const aheadMs = head.time - nowMs;
  if (head.height === 0 || aheadMs <= CLOCK_OFFSET_MS_MAX) return undefined;
  return { aheadMs, ...(lastGoodHeight !== undefined && { lastGoodHeight }) };
}

function conditionOf(
  init: NodeStatusInit,
  cannotFollow: boolean,
  canDecide: boolean,
): NodeStatus['condition'] {
  const { consensus, joining, isStalled, mayBeBehind } = init;
  const { syncing, recalls, sinceCommitMs } = consensus;
  // The others use unknown rules or another genesis. This node cannot catch up, so for its users it has stopped.
  if (cannotFollow) return 'stopped';
  // A node without the older blocks can vote, but lacks records and directory lists.
  if (syncing || joining !== undefined) return 'syncing';
  if (!canDecide || isStalled === true || sinceCommitMs > BLOCK_OVERDUE_MS) return 'stopped';
  // Report `syncing` until this node votes again, because the network tolerates one fewer fault until then.
  return recalls || mayBeBehind === true || isLeftBehind(init) ? 'syncing' : 'working';
}

/** The lost parts to keep watching. Once a working node has a part back, a later lag is not a loss. */
export const stillLost = (lost: readonly LostPart[], status: NodeStatus): readonly LostPart[] =>
  status.condition === 'working' ? (status.lost ?? []) : lost;

/** Whether a part that was missing at start-up has been restored. */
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
