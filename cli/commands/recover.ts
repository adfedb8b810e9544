import { setTimeout as sleep } from 'node:timers/promises';
import { DAY_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { TERM_MAX } from '#consensus';
import { membershipMajority, readPerson, stateKeys } from '#consensus/ledger';
import { ClientError, type NodeStatus, type PhrClient } from '#client/sdk';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  UsageError,
  type Command,
  type CommandContext,
  type ExitCode,
} from '../command.ts';
import { readApproval, saveApproval } from '../approved-restart.ts';
import { openPersonClient, parseNodeOrigin, PERSON_OPTIONS } from '../connect.ts';
import { fetchNodeStatus, localApiUrl } from '../fetch-status.ts';
import { Options } from '../options.ts';
import { printRow } from '../terminal/text.ts';
import { describeNetworkCondition, memberRow } from './status.ts';
import { loadConfig } from '#node/config';
import {
  allowsRestart,
  blockingBlock,
  needsRestart,
  networkAdvice,
  NO_RESTART,
} from '#node/monitoring/network-advice.ts';

const STATUS_TIMEOUT_MS = 10_000;
const POLL_MS = 250;
/** How long the final approval waits for the first block before it refers the operator to `phr status`. */
const FIRST_BLOCK_TIMEOUT_MS = 60_000;
/**
 * How far another member's proposed term may exceed this member's own. Without a limit, one member could
 * exhaust the range of terms.
 */
const TERM_SLACK = 8;

type RestartStatus = NodeStatus & { readonly restart: NonNullable<NodeStatus['restart']> };

export const recoverCommand: Command = {
  name: 'recover',
  summary: 'restart a network by agreement, after too many members have lost or restored their data',
  description: `
A node that has lost its data does not vote until the others commit new blocks. If too many lose theirs at once, the network
stops. A restart lets it continue from the newest block that any member still has. Records, accounts and shares up to that
block stay; whatever was saved after it is lost, and each person's device tells them what to enter again.

First restore and start every node. Then run this command with only --node or --config: it shows the restart point. Compare that
with the other institutions by telephone. One administrator from each of more than two thirds of the members then runs
it with --approve at their own node. docs/RECOVERY.md describes the procedure.

Exit codes: 0 the network is working, or your approval was accepted; 3 the network is stopped; 4 the node does not answer.`,
  options: {
    '--approve <point>': 'approve a restart from this point, such as 182-9f3a61c07b2e44d1',
    '--anyway': 'approve even if a member is unreachable or claims a newer block; any newer blocks are lost',
    '--term <number>':
      'the lowest term number to use for the restart; needed only when the same backups are restored twice on one day, from other machines',
    '--config <file>': {
      description: "the node's configuration; use it instead of --node",
      env: 'PHR_CONFIG',
    },
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
    '--node <url>': { ...PERSON_OPTIONS['--node <url>'], replacedBy: ['config'] },
  },
  async run({ options, io }) {
    const context = { options: new Options({ ...options.values, node: nodeUrlOf(options) }, io.cwd), io };
    const point = context.options.text('approve');
    const status = await fetchRestartStatus(context);
    if (point === undefined) {
      report(status, context, 'No restart is needed.');
      return status.condition === 'working' ? EXIT.ok : EXIT.degraded;
    }
    checkRestartPoint(status, point, context.options.flag('anyway'));
    return await approve(await openPersonClient(context), status, context);
  },
};

/**
 * Formats a node's newest block as its height and the start of its hash, which is short enough to read aloud.
 */
const restartPointOf = ({ height, hash }: NodeStatus): string => `${height}-${hash.slice(0, 16)}`;

function nodeUrlOf(options: Options): string {
  const config = options.text('node') === undefined ? options.path('config') : undefined;
  return config === undefined
    ? parseNodeOrigin(options.requiredText('node'))
    : localApiUrl(loadConfig(config));
}

async function fetchRestartStatus({ options, io }: CommandContext): Promise<RestartStatus> {
  const node = options.requiredText('node');
  const answer = await fetchNodeStatus(node, STATUS_TIMEOUT_MS, io.signal);
  io.signal.throwIfAborted();
  if (!answer.ok) throw new ClientError('unreachable', { node, reason: answer.reason });
  const { restart } = answer.status;
  if (restart === undefined)
    throw new Error(
      'The node is still fetching its ledger, or runs a release without "phr recover". See "phr status".',
    );
  return { ...answer.status, restart };
}

/** @throws if approving would have no effect, or would abandon blocks that may still exist */
function checkRestartPoint(status: RestartStatus, point: string, isForced: boolean): void {
  const refuse = (reason: string | undefined): void => {
    if (reason !== undefined) throw new Error(`${reason} Nothing was sent.`);
  };
  if (status.condition === 'working') refuse('The network is working and needs no restart.');
  refuse(restartObstacle(status));
  if (point.toLowerCase() !== restartPointOf(status))
    throw new UsageError(
      `this node's restart point is ${restartPointOf(status)}. If yours is newer, wait until the node has caught up`,
    );
  if (!isForced) refuse(restartPointDoubt(status));
}

/** The reason why a restart from this node's newest block cannot work, if there is one. */
function restartObstacle(status: RestartStatus): string | undefined {
  if (blockingBlock(status))
    return `A restart now would keep the newest block, so it cannot help. ${networkAdvice(status)}`;
  if (allowsRestart(status)) return undefined;
  return needsRestart(status) ? networkAdvice(status) : `${NO_RESTART} ${networkAdvice(status) ?? ''}`.trim();
}

/** The reason why blocks newer than the restart point may exist, if there is one. */
function restartPointDoubt({ validators, height: own }: RestartStatus): string | undefined {
  for (const { name, connected, height } of validators) {
    if (!connected || height === null)
      return `${name} is unreachable and may have newer blocks. Wait for it, or approve with --anyway to continue without those blocks.`;
    if (height > own)
      return `${name} reports block ${height}. Wait until this node has caught up, or approve with --anyway if it never does.`;
  }
  return undefined;
}

/**
 * Joins the approvals that are already waiting, or else proposes a term. A term is at least the network's age in days, so
 * that a network restored from a backup older than its last restart does not use that restart's term again.
 */
function chooseTerm({ restart }: RestartStatus, genesisTimeMs: number, least: number): number {
  const own = Math.max(least, Math.floor((Date.now() - genesisTimeMs) / DAY_MS));
  const waiting = restart.approvals
    .map(({ term }) => term)
    .filter((term) => term >= least && term <= own + TERM_SLACK);
  return waiting.length > 0 ? Math.max(...waiting) : own;
}

async function approve(client: PhrClient, before: RestartStatus, context: CommandContext): Promise<ExitCode> {
  const { signal } = context.io;
  const { get } = await client.read([stateKeys.person(client.keys.id)], { signal });
  const home = readPerson(get, client.keys.id)?.home;
  if (home !== undefined && toHex(home) !== before.node)
    throw new UsageError(`--node is ${before.name}; approve at the node of your own institution`);
  const { height, hash, restart } = before;
  const last = readApproval(context.io, client.chainId, before.node);
  const isForgotten = last !== undefined && last.height >= height && last.journal !== restart.journal;
  const asked = context.options.integer('term', { min: 1, max: TERM_MAX }) ?? 0;
  const least = Math.max(restart.term + 1, asked, last === undefined ? 0 : last.term + (isForgotten ? 1 : 0));
  const term = chooseTerm(before, client.genesis.timeMs, least);
  saveApproval(context.io, client.chainId, before.node, { term, height, journal: restart.journal });
  const body = { term, height, hash: fromHex(hash), journal: fromHex(restart.journal) };

  // The call returns only when the network restarts, which may take hours, so use the node's status to decide
  // when to stop waiting.
  const [done, refused] = [new AbortController(), new AbortController()];
  client.consortium.approveRestart(body, { signal: done.signal }).catch((error: unknown) => {
    if (!(error instanceof ClientError && error.api?.code === 'not-committed-in-time')) refused.abort(error);
  });
  try {
    const deadlineMs = Date.now() + FIRST_BLOCK_TIMEOUT_MS;
    for (;;) {
      await sleep(POLL_MS, undefined, { signal });
      refused.signal.throwIfAborted();
      const status = await fetchRestartStatus(context);
      const approvers = approversOf(status, term);
      const isIn = approvers.some(({ self }) => self);
      const isWaitingForOthers = isIn && approvers.length < membershipMajority(status.validators.length);
      // Members report their new state shortly after the first block. Until then, the status still says that
      // a restart is needed.
      const hasRestarted = status.height > height && isRunning(status);
      if (!hasRestarted && !isWaitingForOthers && Date.now() < deadlineMs) continue;
      if (!context.options.flag('json')) printRow(context.io, 'term'.padEnd(15), String(term));
      report(status, context, 'The network is running again. Check "phr status".');
      return hasRestarted || isWaitingForOthers ? EXIT.ok : EXIT.degraded;
    }
  } finally {
    done.abort();
  }
}

const isRunning = (status: NodeStatus): boolean => status.condition !== 'stopped' && !needsRestart(status);

const approversOf = ({ validators, restart }: RestartStatus, term: number): NodeStatus['validators'] =>
  validators.filter(({ id }) => restart.approvals.some((one) => one.term === term && one.institution === id));

function report(status: RestartStatus, { options, io }: CommandContext, ifRunning: string): void {
  const groups = status.restart.approvals.map(({ term }) => approversOf(status, term));
  const approvedBy = (groups.toSorted((a, b) => b.length - a.length)[0] ?? []).map(({ name }) => name);
  const needed = membershipMajority(status.validators.length);
  const point = restartPointOf(status);
  const { condition, timeMs } = status;
  const obstacle = isRunning(status) ? undefined : restartObstacle(status);
  if (options.flag('json'))
    return io.out(
      jsonLine({
        condition,
        needsRestart: needsRestart(status),
        point,
        timeMs,
        approvedBy,
        needed,
        obstacle,
      }),
    );
  const row = (label: string, ...rest: [text: string, style?: Parameters<typeof printRow>[3]]): void =>
    printRow(io, `${label.padEnd(14)} `, ...rest);
  row('condition', describeNetworkCondition(status));
  if (isRunning(status)) return row('next', ifRunning, 'green');
  if (obstacle !== undefined) {
    for (const member of status.validators) row(...memberRow(member));
    return row('next', obstacle, 'red');
  }
  row('restart point', point, 'bold');
  row('last block', `${new Date(timeMs).toISOString()}; a restart loses whatever was saved after it`);
  for (const member of status.validators) row(...memberRow(member));
  row(
    'approvals',
    `${approvedBy.length} of ${needed}${approvedBy.length > 0 ? `: ${approvedBy.join(', ')}` : ''}`,
  );
  row('next', nextStep(status, approvedBy.length, needed));
}

function nextStep(status: RestartStatus, approvals: number, needed: number): string {
  if (approvals >= needed)
    return 'Enough institutions have approved. If no block arrives within a minute, they must all approve again.';
  if (approvals === 0 && !needsRestart(status))
    return `A restart is probably not needed. ${networkAdvice(status) ?? ''}`.trim();
  const doubt = restartPointDoubt(status);
  if (doubt !== undefined) return doubt;
  const missing = needed - approvals;
  return (
    `Compare the restart point with the other institutions. Then an administrator of ` +
    `${missing === 1 ? '1 more institution' : `each of ${missing} more institutions`} runs "phr recover --approve ${restartPointOf(status)}" at their own node.`
  );
}
