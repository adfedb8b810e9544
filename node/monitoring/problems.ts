/** The problems in a node's status that need an operator. `phr status`, `phr doctor`, `/readyz` and the log all say the same. */
import type { NodeStatus } from '#node/api';
import { bucketAdvice } from '../bucket/bucket-advice.ts';
import { CLOCK_OFFSET_MS_MAX } from '../consensus/head-statements.ts';

export interface Problem {
  readonly part: 'network' | 'clock' | 'disk' | 'damage' | 'backup' | 'bucket' | 'erasure';
  /** A failure needs action now, and makes `phr status` and `phr doctor` exit with 3. */
  readonly state: 'warning' | 'failed';
  /** What is wrong and what to do. */
  readonly text: string;
}

export function findProblems(status: NodeStatus): Problem[] {
  const { condition, othersAheadMs = 0, disk, backup, bucket } = status;
  const problems: Problem[] = [];
  const add = (part: Problem['part'], isFailure: boolean, text: string): void =>
    void problems.push({ part, state: isFailure ? 'failed' : 'warning', text });
  const advice = networkAdvice(status);
  if (advice !== undefined) add('network', condition === 'stopped', advice);
  if (Math.abs(othersAheadMs) > CLOCK_OFFSET_MS_MAX)
    add(
      'clock',
      true,
      `This node's clock is ${describeDuration(Math.abs(othersAheadMs))} ${othersAheadMs > 0 ? 'behind' : 'ahead of'} the others. Turn on NTP: "timedatectl set-ntp true".`,
    );
  if (disk?.space === 'full')
    add(
      'disk',
      true,
      'The disk is full, so this node takes no new records, and stops when the last byte is used. Free some space, but delete nothing in the data directory.',
    );
  if (disk?.space === 'low')
    add('disk', false, 'The disk is nearly full. Free some space or enlarge the volume.');
  if (disk?.unrepaired)
    add('damage', true, 'A file of the ledger is damaged. "phr doctor" names it and the remedy.');
  else if (disk?.damaged)
    add(
      'damage',
      false,
      `The node has replaced damaged files in the last week (${disk.damaged}). "phr doctor" names them. Check the disk.`,
    );
  if (backup?.isLate && backup.isContinuous)
    add(
      'backup',
      true,
      'The continuous backup is not keeping up. See that "phr backup follow" runs; "phr doctor" shows its last error.',
    );
  else if (backup?.isLate)
    add('backup', false, 'The last backup is more than two days old. Run "phr backup follow".');
  else if (backup?.missing)
    add(
      'backup',
      false,
      `The last backup lacks records or keys (${backup.missing}). Back up while this node and the other members are running.`,
    );
  if (bucket?.error !== undefined)
    add('bucket', true, `The bucket is not working (${bucket.error}). ${bucketAdvice(bucket.error)}`);
  if (status.isErasureLate)
    add(
      'erasure',
      true,
      'Deleted records have been waiting for removal for more than a day. Check the free space, and the bucket if there is one.',
    );
  return problems;
}

export function describeDuration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  for (const [unit, size] of [
    ['days', 86_400],
    ['hours', 3600],
    ['minutes', 60],
  ] as const)
    if (seconds >= 2 * size) return `${Math.round(seconds / size)} ${unit}`;
  return seconds === 1 ? '1 second' : `${seconds} seconds`;
}

export const withLostVotes = ({ validators }: NodeStatus): NodeStatus['validators'] =>
  validators.filter(({ silence }) => silence === 'lost-votes');

/** Whether the network would stay stopped even if every member that is away came back. */
export const needsRestart = (status: NodeStatus): boolean =>
  status.condition !== 'working' && status.validators.length - withLostVotes(status).length < status.quorum;

/** Advice for the operator of a network that has stopped or is about to; undefined when all is well. */
export function networkAdvice(status: NodeStatus): string | undefined {
  const { condition, validators, quorum, reachable, voting = reachable, sinceBlockMs = 0, rules } = status;
  const names = (members: NodeStatus['validators']): string => members.map(({ name }) => name).join(', ');
  const absent = validators.filter(({ connected, silence }) => !connected || silence === 'unresponsive');
  const notVoting = names([...absent, ...withLostVotes(status)]);
  if (needsRestart(status))
    return `Too many members have lost their votes (${names(withLostVotes(status))}), so the network cannot go on by itself. Run "phr recover".`;
  if (voting < quorum)
    return `Not voting: ${notVoting}. Call the operators of ${names(absent)}: the network goes on by itself when they are back.`;
  if (condition === 'stopped' && (rules === undefined || rules.inForce <= rules.known))
    return `No block has arrived for ${Math.floor(sinceBlockMs / 60_000)} minutes, although enough members vote. Run "phr doctor" at every member, and compare the clocks.`;
  if (voting === quorum && voting < validators.length)
    return `One more failure would stop the network. Not voting: ${notVoting}.`;
  return undefined;
}
