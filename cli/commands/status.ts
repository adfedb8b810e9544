import { loadConfig } from '#node/config';
import { blockingBlock, withLostVotes } from '#node/monitoring/network-advice.ts';
import { describeRefusal, findProblems, rulesProblem, type Problem } from '#node/monitoring/problems.ts';
import { describeGuests, describeStandIn } from '#node/monitoring/stand-in-advice.ts';
import { isReady, savingObstacle } from '#node/monitoring/readiness.ts';
import { describeDuration, describeOffset } from '#node/monitoring/time-text.ts';
import {
  CONFIG_OPTION,
  EXIT,
  JSON_OPTION,
  jsonLine,
  type Command,
  type ExitCode,
  type TextStyle,
} from '../command.ts';
import { describeCertificateExpiry } from './doctor/certificate.ts';
import { diagnoseNetworkKey } from './doctor/network-key.ts';
import { DATA_LOSS_MESSAGES } from './check/data-loss-messages.ts';
import { fetchNodeStatus, localApiUrl } from '../fetch-status.ts';
import type { CopyStatus, NodeStatus } from '#client/sdk';
import { printRow } from '../terminal/text.ts';

const TIMEOUT_MS_DEFAULT = 5_000;
const CONDITION_STYLES = { working: 'green', syncing: 'yellow', stopped: 'red' } as const;

const SILENCE_TEXTS = {
  'lost-votes': 'not voting after a data loss',
  unresponsive: 'not responding',
} as const;

const FAILURE_LABELS: Partial<Record<Problem['part'], string>> = {
  fork: 'ALARM',
  copies: 'LOST',
  rules: 'UPDATE',
};

type Row = [label: string, text: string, style?: TextStyle];

export const statusCommand: Command = {
  name: 'status',
  summary: 'show the status of the node and the network',
  description: `
Asks the running node for its status.

Exit codes: 0 records can be saved through this node, and there are at most warnings; 3 they cannot, or a problem needs action now;
4 the node does not answer.`,
  options: {
    ...CONFIG_OPTION,
    '--timeout <ms>': `how long to wait for the answer (default: ${TIMEOUT_MS_DEFAULT})`,
    ...JSON_OPTION,
  },
  async run({ options, io }) {
    const timeoutMs = options.integer('timeout', { min: 1, max: 600_000 }) ?? TIMEOUT_MS_DEFAULT;
    const config = loadConfig(options.requiredPath('config'));
    const answer = await fetchNodeStatus(localApiUrl(config), timeoutMs, io.signal);
    if (!answer.ok) {
      io.signal.throwIfAborted();
      if (options.flag('json')) io.out(jsonLine({ name: config.name, unavailable: answer.reason }));
      else
        io.err(
          `${config.name} does not answer on port ${config.api.port} (${answer.reason})\n` +
            'If you have just started it, try again in a moment. Otherwise run "phr doctor",\n' +
            'and read the log of the service with "sudo journalctl -u phr-node".\n',
        );
      return EXIT.unavailable;
    }
    if (options.flag('json')) io.out(jsonLine(answer.status));
    else
      for (const [label, text, style] of statusRows(answer.status))
        printRow(io, `${label.padEnd(12)} `, text, style);
    return exitCodeForStatus(answer.status);
  },
};

/** Rows about the ledger's rules: their versions, pending upgrades, and members that do not support them. */
export function rulesRows(status: NodeStatus): Row[] {
  const { rules } = status;
  if (rules === undefined) return [];
  const next =
    rules.next === null ? '' : `; version ${rules.next.version} from height ${rules.next.fromHeight}`;
  const rows: Row[] = [['rules', `version ${rules.inForce}${next}`]];
  const outdated = rulesProblem(status);
  if (outdated !== undefined) rows.push(problemRow(outdated));
  const { coming } = rules;
  if (coming === null) return rows;
  const unready = status.validators.filter((validator) => (validator.rules ?? 0) < coming);
  if (unready.length > 0)
    rows.push(['not ready', `for version ${coming}: ${unready.map(unreadyText).join(', ')}`]);
  else if (rules.next === null) {
    const step =
      status.condition === 'working' ? '"phr member adopt" proposes it' : 'a vote needs a working network';
    rows.push(['ready', `every member knows version ${coming}: ${step}`]);
  }
  return rows;
}

/** Rows about the TLS certificate of the pages. */
function certificateRows(status: NodeStatus): Row[] {
  const { certificateStartsAtMs: startsAtMs, certificateExpiresAtMs: expiresAtMs } = status;
  if (expiresAtMs === undefined) return [];
  const { isGood, text, mend } = describeCertificateExpiry({ startsAtMs, expiresAtMs });
  return [
    isGood
      ? ['certificate', text]
      : ['CERTIFICATE', `${text}: browsers will refuse to load the pages after that. ${mend}`, 'red'],
  ];
}

const unreadyText = ({ name, release, rules }: NodeStatus['validators'][number]): string =>
  rules === null || rules === undefined
    ? `${name} (not reported)`
    : `${name} (release ${release ?? 'unknown'})`;

export const isNetworkWell = (status: NodeStatus): boolean =>
  isReady(status) && status.fork === undefined && (status.copies?.lost ?? 0) === 0;

export function exitCodeForStatus(status: NodeStatus): ExitCode {
  const hasFailure = findProblems(status).some(({ state }) => state === 'failed');
  return isNetworkWell(status) && !hasFailure ? EXIT.ok : EXIT.degraded;
}

/** The network's condition as one sentence. */
export function describeNetworkCondition(status: NodeStatus): string {
  const { reachable, voting = reachable, quorum, validators } = status;
  const votes = voting < reachable ? `${voting} voting, ` : '';
  const share = `${reachable} of ${validators.length} reachable, ${votes}${quorum} needed`;
  switch (status.condition) {
    case 'working': {
      const obstacle = savingObstacle(status);
      return `${obstacle === undefined ? 'working' : `this node is not ready: ${obstacle}`} (${share})`;
    }
    case 'stopped':
      if (blockingBlock(status)) return `stopped by a block from the future (${share})`;
      // Do not claim that nothing is lost while some members have lost their data.
      return `stopped${withLostVotes(status).length > 0 ? '' : ', nothing is lost'} (${share})`;
    case 'syncing': {
      if (status.joining !== undefined) return `${syncText(status.joining)} (${share})`;
      const newest = Math.max(status.height, ...status.validators.map(({ height }) => height ?? 0));
      return `catching up, block ${status.height} of ${newest} (${share})`;
    }
  }
}

/** Growth cannot undo this, and a node sees only its own people's passphrases and names. */
function formerPilotRows({ pilot }: NodeStatus): Row[] {
  if (pilot === undefined || pilot.pending.includes('members')) return [];
  return [
    [
      'pilot',
      'two members of the former pilot can still open what was dealt to them (see PILOT.md). ' +
        "Before a member is switched off, check each founder's status for warnings",
    ],
  ];
}

function bucketRows({ bucket }: NodeStatus): Row[] {
  if (bucket === undefined) return [];
  const { packs, bytes, waiting, orphans } = bucket;
  return [
    [
      'bucket',
      `packs: ${packs} (${(bytes / 1e9).toFixed(2)} GB), waiting to move: ${waiting}, orphans: ${orphans}`,
    ],
  ];
}

/** A stand-in that is not ready is among the problems, unless this node is only starting. */
function standInRows({ standIn, standsInFor = [] }: NodeStatus): Row[] {
  const isShown = standIn !== undefined && (standIn.fault === undefined || standIn.fault === 'starting');
  const texts = [...(isShown ? [describeStandIn(standIn).text] : []), ...standsInFor.map(describeGuests)];
  return texts.map((text) => ['stand-in', text]);
}

export function describeBackup(backup: NodeStatus['backup']): string {
  if (backup === undefined) return 'none recorded';
  const { atMs, missing, isContinuous, isDamaged } = backup;
  if (isDamaged) return 'a backup has failed';
  if (atMs === null) return isContinuous ? 'continuous, but no update has succeeded yet' : 'none recorded';
  const extent = missing === null ? "only this node's records" : missing === 0 ? 'complete' : 'incomplete';
  return `${isContinuous ? 'continuous, ' : ''}${describeDuration(Date.now() - atMs)} old, ${extent}`;
}

export const describeBackupJob = ({ name, atMs }: { name: string; atMs: number | null }): string =>
  `the ${name} job ${atMs === null ? 'has not succeeded yet' : `last succeeded ${describeDuration(Date.now() - atMs)} ago`}`;

export const problemRow = ({ part, state, text }: Problem): Row =>
  state === 'failed' ? [FAILURE_LABELS[part] ?? 'ACTION', text, 'red'] : ['WARNING', text, 'yellow'];

/** A member's row in `phr status`, `phr clock` and `phr recover`. */
export function memberRow(member: NodeStatus['validators'][number]): Row {
  const { name, self, connected, height, silence, isClockPaused, clockAheadMs, refusal } = member;
  if (member.hasOtherGenesis) return [`  ${name}`, 'has another genesis', 'red'];
  const place = self ? 'this node' : `${connected ? 'connected' : 'away'}, height ${height ?? 'not known'}`;
  const faults = [
    silence && SILENCE_TEXTS[silence],
    isClockPaused && 'not voting after a clock jump',
    member.needsUpdate && 'not voting until it is updated',
    clockAheadMs && `clock ${describeOffset(clockAheadMs)} this node's`,
    refusal && describeRefusal(refusal),
  ].filter((text) => typeof text === 'string');
  if (faults.length > 0) return [`  ${name}`, [place, ...faults].join(', '), 'red'];
  return self ? [`  ${name}`, place] : [`  ${name}`, place, connected ? 'green' : 'red'];
}

function statusRows(status: NodeStatus): Row[] {
  return [
    ['node', `${status.name} ${status.node.slice(0, 16)}`],
    ['release', `${status.version}${status.nodejs === undefined ? '' : `, on Node.js ${status.nodejs}`}`],
    [
      'network',
      `${status.network} ${status.chainId.slice(0, 16)}${status.devnet ? ' (development network)' : ''}`,
    ],
    [
      'condition',
      describeNetworkCondition(status),
      savingObstacle(status) ? 'red' : CONDITION_STYLES[status.condition],
    ],
    ...findProblems(status)
      .filter(({ part }) => part !== 'rules')
      .map(problemRow),
    ['height', `${status.height} (round ${status.round}, ${status.phase})`],
    ['block', status.hash],
    ['state root', status.stateRoot],
    ['waiting', `${status.mempool} transactions`],
    ['copies', copiesText(status)],
    ...(status.lost ?? []).map((part): Row => ['MISSING', DATA_LOSS_MESSAGES[part], 'red']),
    ['backup', describeBackup(status.backup)],
    ...(status.backup?.jobs ?? []).map((job): Row => ['', describeBackupJob(job)]),
    ...bucketRows(status),
    ...standInRows(status),
    ...certificateRows(status),
    ...diagnoseNetworkKey(status).map(({ text, mend }): Row =>
      mend === undefined ? ['key shares', text] : ['WARNING', `${text}. ${mend}`, 'red'],
    ),
    ...formerPilotRows(status),
    ...rulesRows(status),
    ...status.validators.map((member) => {
      const isAmbiguous = status.validators.some(({ id, name }) => name === member.name && id !== member.id);
      return memberRow(
        isAmbiguous ? { ...member, name: `${member.name} ${member.id.slice(0, 16)}` } : member,
      );
    }),
  ];
}

function syncText({ part, done, all }: NonNullable<NodeStatus['joining']>): string {
  const share = `${Math.floor((100 * done) / Math.max(1, all))} % is here`;
  return part === 'state'
    ? `fetching the ledger from the other members, ${share}`
    : `voting, and fetching older blocks from the other members, ${share}`;
}

function copiesText({ copies, counting, storageFault }: NodeStatus): string {
  if (storageFault?.part === 'blocks') return "not known while this node's storage is failing";
  if (counting !== undefined) return `not counted yet (${counting.done} of ${counting.all} records checked)`;
  return copies === undefined ? 'not counted yet' : replicationText(copies);
}

function replicationText({
  records,
  short,
  away,
  lost,
  secondsLeft,
  attachments = 0,
  assumed = 0,
}: CopyStatus): string {
  if (short + attachments + assumed === 0) return `complete (${records} records)`;
  const parts = short === 0 ? [] : [`${short} of ${records} records have too few copies`];
  if (attachments > 0)
    parts.push(`${attachments} keyrings and key shares are still being copied to this node`);
  if (away > 0) parts.push(`${away} are held only by unreachable institutions`);
  const isWorking = short > away + lost;
  if (isWorking && secondsLeft === null) parts.push('being copied, no estimate yet');
  if (isWorking && secondsLeft !== null)
    parts.push(`being copied, about ${Math.ceil(secondsLeft / 60)} min left`);
  if (assumed > 0)
    parts.push(`${assumed} of ${records} records have unconfirmed copies, until more members report`);
  return parts.join('; ');
}
