import { setTimeout as sleep } from 'node:timers/promises';
import { MINUTE_MS } from '#base';
import { ClientError, type NodeStatus } from '#client/sdk';
import { loadConfig, type Config } from '#node/config';
import { confirmClock } from '#node/consensus/clock-jump-files.ts';
import { describeClock } from '#node/monitoring/network-advice.ts';
import { findProblems } from '#node/monitoring/problems.ts';
import { describeDuration, describeTime } from '#node/monitoring/time-text.ts';
import { CONFIG_OPTION, EXIT, UsageError, type CliIo, type Command, type ExitCode } from '../command.ts';
import { fetchNodeStatus, localApiUrl } from '../fetch-status.ts';
import { printRow } from '../terminal/text.ts';
import { memberRow, problemRow } from './status.ts';
import { requireNodeUser } from '../files/owner.ts';

const STATUS_TIMEOUT_MS = 5_000;
/** Tolerance for a typed time, which allows for reading a watch and typing the command. */
const TYPED_TIME_OFFSET_MS_MAX = 5 * MINUTE_MS;
const POLL_MS = 250;
const POLLS_MAX = 60;

export const clockCommand: Command = {
  name: 'clock',
  summary: "compare the node's clock with the others, or confirm it after a jump",
  description: `
A running node pauses its votes when its clock jumps by more than 30 seconds, because one block from the future would stop
the network until that date. It votes again when the clock is set back, when the clock agrees with a voting quorum, or when
you confirm it.

Read the time for --confirm from your phone or watch, never from this machine. Run the command as the node's user.

Exit codes: 0 the clock needs no action; 3 it does; 4 the node does not answer.`,
  options: {
    ...CONFIG_OPTION,
    '--confirm <time>':
      'the correct current time, such as 2026-12-11T08:30+01:00; the node votes again if its clock is within five minutes of it',
  },
  async run({ options, io }) {
    const config = loadConfig(options.requiredPath('config'));
    const trueMs = options.time('confirm');
    if (trueMs !== undefined) requireNodeUser(config);
    const status = await fetchStatus(config, io);
    if (trueMs === undefined) return report(status, io);
    if (status.clockJump === undefined) {
      io.out('The node has not paused its votes, so there is nothing to confirm.\n');
      return report(status, io);
    }
    const { nowMs } = status.clockJump;
    if (Math.abs(nowMs - trueMs) > TYPED_TIME_OFFSET_MS_MAX)
      throw new UsageError(
        `the node's clock reads ${describeTime(nowMs)}, which is ${describeDuration(Math.abs(nowMs - trueMs))} from the time that you gave. Nothing was confirmed. Check your time zone, or correct the clock`,
      );
    confirmClock(config.dataDir, nowMs);
    for (let polls = 0; polls < POLLS_MAX; polls++) {
      await sleep(POLL_MS, undefined, { signal: io.signal });
      if ((await fetchStatus(config, io)).clockJump !== undefined) continue;
      io.out('The clock is confirmed, and the node votes again.\n');
      return EXIT.ok;
    }
    throw new Error('The node has not accepted the confirmation. See "phr status".');
  },
};

async function fetchStatus(config: Config, io: CliIo): Promise<NodeStatus> {
  const node = localApiUrl(config);
  const answer = await fetchNodeStatus(node, STATUS_TIMEOUT_MS, io.signal);
  if (!answer.ok) throw new ClientError('unreachable', { node, reason: answer.reason });
  return answer.status;
}

function report(status: NodeStatus, io: CliIo): ExitCode {
  const { validators, timeMs, futureBlock } = status;
  const problems = findProblems(status).filter(
    ({ part }) => part === 'clock' || (part === 'network' && futureBlock !== undefined),
  );
  const others = validators.filter(({ self }) => !self);
  const rows: ReturnType<typeof memberRow>[] = [
    ['clock', describeClock(status) ?? 'too few voting members to compare with'],
    ['last block', describeTime(timeMs)],
    ...problems.map(problemRow),
    ...others.map(memberRow),
  ];
  for (const [label, text, style] of rows) printRow(io, `${label.padEnd(12)} `, text, style);
  return problems.some(({ state }) => state === 'failed') ? EXIT.degraded : EXIT.ok;
}
