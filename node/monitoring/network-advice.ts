/**
 * Advice for the operator of a stopped network. It recommends `phr recover` only if that command can help.
 */
import { MINUTE_MS } from '#base';
import { MEMBERS_MIN, RULES } from '#consensus/ledger';
import type { NodeStatus } from '#node/api';
import { CLOCK_OFFSET_MS_MAX } from '../consensus/clock-guard.ts';
import { describeDuration, describeOffset, describeTime } from './time-text.ts';

type Members = NodeStatus['validators'];

export const namesOf = (members: Members): string => members.map(({ name }) => name).join(', ');

export const withLostVotes = ({ validators }: NodeStatus): Members =>
  validators.filter(({ silence }) => silence === 'lost-votes');

/** False for founders that are still waiting for each other. They have no votes to lose. */
const hasBlocks = ({ height, validators }: NodeStatus): boolean =>
  height > 0 || validators.some((member) => (member.height ?? 0) > 0);

/** Whether the network would stay stopped even if every offline member came back. */
export const needsRestart = (status: NodeStatus): boolean =>
  status.condition !== 'working' &&
  hasBlocks(status) &&
  status.validators.length - withLostVotes(status).length < status.quorum;

/** Whether the ledger rules in force allow a restart by agreement. */
export const allowsRestart = ({ rules }: NodeStatus): boolean =>
  (rules?.inForce ?? 0) >= RULES.networkRestart;

/**
 * The newest block, if it is also in the future by the other members' clocks, so that no block can follow it.
 */
export function blockingBlock({
  futureBlock,
  validators,
  othersAheadMs = 0,
}: Pick<NodeStatus, 'futureBlock' | 'validators' | 'othersAheadMs'>): NodeStatus['futureBlock'] {
  // A single other clock does not show that this one is behind.
  const behindMs = soleOtherClock({ validators }) ? 0 : Math.max(0, othersAheadMs);
  return futureBlock && futureBlock.aheadMs - behindMs > CLOCK_OFFSET_MS_MAX ? futureBlock : undefined;
}

const otherClocks = ({ validators }: Pick<NodeStatus, 'validators'>): Members =>
  validators.filter(
    ({ self, connected, silence, isClockPaused }) =>
      connected && !self && silence !== 'unresponsive' && !isClockPaused,
  );

/** The only member of a pilot to compare clocks with. A difference then does not tell which clock is wrong. */
export function soleOtherClock(status: Pick<NodeStatus, 'validators'>): Members[number] | undefined {
  const others = otherClocks(status);
  return others.length === 1 && status.validators.length < MEMBERS_MIN ? others[0] : undefined;
}

/** This node's clock against the others, such as "1.5 s behind the others"; undefined without any to compare. */
export function describeClock(status: NodeStatus): string | undefined {
  const sole = soleOtherClock(status);
  if (status.othersAheadMs === undefined || (!sole && otherClocks(status).length < 2)) return undefined;
  return `${describeOffset(-status.othersAheadMs)} ${sole ? `that of ${sole.name}` : 'the others'}`;
}

/** Advice for the operator of a network that has stopped or is about to; undefined when all is well. */
export function networkAdvice(status: NodeStatus): string | undefined {
  const advice = [otherGenesisAdvice(status), votingAdvice(status)].filter((text) => text !== undefined);
  return advice.length === 0 ? undefined : advice.join(' ');
}

function votingAdvice(status: NodeStatus): string | undefined {
  const { condition, validators, quorum, reachable, voting = reachable, sinceBlockMs = 0, rules } = status;
  const absent = validators.filter(({ connected, silence }) => !connected || silence === 'unresponsive');
  const paused = validators.filter((member) => member.isClockPaused === true && !absent.includes(member));
  const outdated = validators.filter(({ needsUpdate }) => needsUpdate);
  const notVoting = namesOf([...new Set([...absent, ...withLostVotes(status), ...paused, ...outdated])]);
  const away = absent.filter(({ hasOtherGenesis }) => !hasOtherGenesis);
  if (status.height > 0 && reachable === 0 && !validators.some(({ self }) => self))
    return `This node's institution is not a member after block ${status.height}, and no member answers. If it has left the network, that is expected. If it is joining, check this node's internet line and firewall.`;
  const block = blockingBlock(status);
  if (block !== undefined) return futureBlockAdvice(status, block);
  if (needsRestart(status)) return lostVotesAdvice(status);
  if (voting < quorum)
    return [
      `Not voting: ${notVoting}.`,
      ...(away.length > 0 ? [absenceAdvice(status, away)] : []),
      ...(outdated.length > 0
        ? [`The operators of ${namesOf(outdated)} must install the newest release.`]
        : []),
      ...(paused.length > 0
        ? [
            `The clock has jumped at ${namesOf(paused)}. Their operators must correct or confirm it: see "phr clock".`,
          ]
        : []),
    ].join(' ');
  if (condition === 'stopped' && (rules === undefined || rules.inForce <= rules.known))
    return `No block has arrived for ${describeDuration(sinceBlockMs)}, although enough members vote. Run "phr doctor" at every member, and compare the clocks.`;
  if (voting === quorum && voting < validators.length)
    return `One more failure would stop the network. Not voting: ${notVoting}.`;
  return undefined;
}

/** If no other member answers, one cut line explains it better than a failure at each of them. */
function absenceAdvice(status: NodeStatus, away: Members): string {
  const call = `the operators of ${namesOf(away)}: the network resumes automatically when they are back.`;
  if (!hasBlocks(status) || status.validators.some((member) => !member.self && !away.includes(member)))
    return `Call ${call}`;
  const twin = away.every(({ connected, height }) => connected && height === null)
    ? 'The members accept connections, but send nothing: if this node was restored on another machine, switch this one off for good. '
    : '';
  return `${twin}No other member answers, so check this node's own internet line and firewall first. If they work, call ${call}`;
}

/** A node cannot tell which genesis was agreed, so this blames neither side. */
function otherGenesisAdvice({ chainId, validators }: NodeStatus): string | undefined {
  const foreign = validators.filter(({ hasOtherGenesis }) => hasOtherGenesis);
  if (foreign.length === 0) return undefined;
  return `This node's genesis (chain id ${chainId.slice(0, 16)}) differs from that of ${namesOf(foreign)}. Compare chain ids by telephone. The node with the wrong one needs the agreed genesis file: see "Detecting mistakes and fraud" in GENESIS.md.`;
}

function lostVotesAdvice(status: NodeStatus): string {
  const problem = `Too many members have lost their vote journals (${namesOf(withLostVotes(status))}), so the network cannot resume on its own.`;
  if (allowsRestart(status)) return `${problem} Run "phr recover".`;
  return `${problem} ${NO_RESTART} The network resumes only if they get their original data directories back, with their journals. Keep all disks and backups.`;
}

function futureBlockAdvice(status: NodeStatus, block: NonNullable<NodeStatus['futureBlock']>): string {
  const { aheadMs, lastGoodHeight } = block;
  const problem = `The newest block is dated ${describeTime(status.timeMs)}, ${describeDuration(aheadMs)} in the future, and nothing can be saved before then.`;
  const caveat = "If this node's clock is the wrong one, correct it instead.";
  if (!allowsRestart(status) || aheadMs <= WORTH_WAITING_MS)
    return `${problem} ${allowsRestart(status) ? '' : `${NO_RESTART} `}The network resumes automatically at that time. ${caveat}`;
  const point = lastGoodHeight === undefined ? 'from before the jump' : `up to block ${lastGoodHeight}`;
  return `${problem} Either wait, or have every member restore a backup ${point} and restart by agreement: see "Wrong clocks" in RECOVERY.md. ${caveat}`;
}

export const NO_RESTART = `A restart by agreement needs version ${RULES.networkRestart} of the ledger rules, which this network has not adopted.`;
/** Below this delay, the advice is to wait, because restoring every member takes longer and loses blocks. */
const WORTH_WAITING_MS = 15 * MINUTE_MS;
